--- The command `encrypt-again`, the part of `usher replace-recovery-key` that runs on a node. It can be repeated.
local node = ...
local must = node.require("base.errors").must
local offsite_files = node.require "features.backups.offsite_files"
local reject = node.require("base.errors").reject
local rollback = node.require "features.backups.node.rollback"
local stale_secrets = node.require "features.setup.node.stale_secrets"
local uploader = node.require "features.backups.node.uploader"

local POLL_MS, REPORTS_MS, TIMEOUT_MS = 100, 5000, 600000

--- Calls `is_done` with a lower bound of the time that has passed, until it returns true or that reaches `ms`.
local function poll(ms, is_done)
    for waited_ms = 0, ms, POLL_MS do
        if is_done(waited_ms) then return true end
        sleep(POLL_MS / 1000)
    end
    return false
end

--- Returns the addresses of the members with another master key, or nil and a member whose key is unknown.
local function with_other_keys(age_ms_max)
    local members, own, others = node.members(), nil, json.list()
    for _, member in ipairs(members) do
        if member.self then own = member.vitals end
    end
    for _, member in ipairs(members) do
        local vitals = member.vitals
        if not (own and own.settings and vitals and vitals.settings and vitals.age_ms < age_ms_max
            and vitals.secret_id == own.secret_id) then
            return nil, member.address
        end
        if vitals.settings.master_key ~= own.settings.master_key then others[#others + 1] = member.address end
    end
    return others
end

--- Waits for the members' next reports, because a node may just have reloaded.
local function compare_keys()
    local others, unknown
    poll(REPORTS_MS, function(waited_ms)
        others, unknown = with_other_keys(waited_ms)
        return others
    end)
    return others or reject("CONFLICT", ("the master key of %s is unknown"):format(unknown),
        "start that node or remove it, and finish any rotation of `secret`")
end

local function reseal(result)
    for _, secret in ipairs(must(stale_secrets(node))) do
        if secret.plain then
            local change = { key = secret.key, old = secret.text, new = must(node.seal(secret.purpose, secret.plain)) }
            must(usher.call("usher:reseal-step", { json.encode { change } }))
            result.secrets = result.secrets + 1
        else
            table.insert(result.unreadable, secret.name)
        end
    end
    return must(usher.call("usher:reseal-step", { "[]", last = true })).resealed_at
end

local function archived_base(index)
    for name in must(node.read_archive()):gmatch "(%S+) %d+" do
        local file = offsite_files.new("", name)
        if file and file.is_base and file.index >= index and file.cluster == node.status().cluster then return name end
    end
end

--- Waits for a full backup that has the entry `index`, also in the off-site store.
local function back_up(result, index, timeout_ms)
    if not node.archive() then
        result.backup = must(node.backup(("encrypted-again-%d.usher"):format(index))).file
        return
    end
    local state = uploader.state(node)
    local rounds_before, name = state and state.rounds, nil
    local function failure()
        if state and state.failure and state.rounds > rounds_before then return state.failure end
        return not name and node.archive().error and { message = node.archive().error }
    end
    local is_done = poll(timeout_ms, function()
        name = name or archived_base(index)
        if state and name then uploader.hurry(state) end
        return failure() or name and (not state or state.base_index >= index)
    end)
    local problem = failure() or not is_done and { message = "it takes longer than --timeout" }
    if problem then
        reject(is_done and "CONFLICT" or "LIMIT", "the full backup is not complete: " .. problem.message,
            "keep the old recovery key until `encrypt-again` succeeds")
    end
    result.backup, result.offsite = node.archive().folder .. "/" .. name, state and state.account.url
end

local function run(ctx, req)
    local id, is_hidden = node.master_key()
    if not id then reject("CONFLICT", "the profile has no `master_key`", "run `usher config recovery-key`") end
    must(node.read())
    local put_back = rollback.problem(node) -- Only the present key opens the later history.
    if put_back then reject("CONFLICT", put_back.message, put_back.hint) end
    local result = { key = node.require("usher.crypto").hex(id), other_keys = compare_keys(), secrets = 0,
        unreadable = json.list(), needs_backup_key = is_hidden }
    if req.check then return result end
    if result.other_keys[1] then
        reject("CONFLICT", "these nodes have another master key: " .. table.concat(result.other_keys, ", "),
            "run `usher replace-recovery-key` on each of their machines, and give it the new key")
    end
    must(node.read()) -- A secret that was sealed before the last node had the key must not be missed.
    local index = reseal(result)
    ctx:progress "writing a full backup"
    back_up(result, index, req.timeout or TIMEOUT_MS)
    return result
end

return {
    command {
        name = "encrypt-again", kind = "node", group = "cluster", access = "admin",
        since = "0.5.0", response = "EncryptedAgain",
        summary = "Encrypt the secrets with the current master key, and write a full backup",
        example = "encrypt-again",
        description = [[Encrypts the stored secrets that need one of `former_master_keys` again, including one-time
            codes. It returns when this node's archive and the off-site store have a new full backup. Without an
            archive, the backup is written to `backups/` in the node's data directory. `usher replace-recovery-key`
            runs this command.]],
        options = {
            { "check", "bool", help = "only compare the nodes' master keys" },
            { "timeout", "duration", help = "how long to wait for the backup; defaults to 10m" },
        },
        errors = {
            CONFLICT = "A node is down or has another master key, or the backup fails.",
            LIMIT = "The backup takes longer than `--timeout`.",
        },
        run = run,
    },
}
