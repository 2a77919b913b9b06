--- The checks of `doctor` that the recovery key alone brings back the backups and the stored secrets.
local proof = require "features.backups.node.proof"
local row = require("base.health").row
local stale_secrets = require "features.setup.node.stale_secrets"

local function check_backup_key(view)
    local id, is_hidden = view.node.master_key()
    return id and is_hidden and row("backup", "warn",
        "`backup_key` encrypts the backups, so the recovery key alone cannot restore them",
        "if it is an old master key, move it to `former_master_keys`, restart, and run `encrypt-again`; "
            .. "if you keep both keys, list the master key last in `backup_key`")
end

local function check_secrets(view)
    if not view.node.master_key() then return nil end
    local rows, former, lost = {}, {}, {}
    local is_reported = {} -- By the check of the stored settings.
    for _, setting in ipairs((view.node.settings())) do is_reported[setting.name] = setting.problem end
    for _, secret in ipairs(stale_secrets(view.node) or {}) do
        if not is_reported[secret.name] then table.insert(secret.plain and former or lost, secret) end
    end
    local function warn(secrets, problem, advice)
        if not secrets[1] then return end
        local more = secrets[2] and (" and %d more"):format(#secrets - 1) or ""
        rows[#rows + 1] = row("settings", "warn", problem .. secrets[1].name .. more, advice)
    end
    local mixed = proof.mixed_keys(view.node)
    warn(former, "only a former master key opens ", mixed and mixed.hint or "run `encrypt-again`")
    warn(lost, "no master key opens ", "add the old key to `former_master_keys`, and run `reload` and `encrypt-again`; "
        .. "without it, enter the setting again, or use `people remove` and `invite`")
    return rows
end

return { order = 70, check_backup_key, check_secrets }
