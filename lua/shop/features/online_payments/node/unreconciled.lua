--- Knows which providers have not been compared with the ledger since a restore or a recovery. Either may have lost the
--- last sales and refunds, and only the provider can tell.
-- luacheck: read globals now usher
local rollback = require "features.backups.node.rollback"
local row = require("base.health").row
local mandate = require "features.backups.node.mandate"
local stored = require "features.plugins.stored"

local M = {}

local PREFIX = "usher.reconciled/" -- With a provider's name: the time of the last restore that has been dealt with.

--- The default period of `reconcile`. The warning ends when that no longer reaches the restore.
M.PERIOD_MS = 30 * 86400000

local function recent_restore(node)
    local restored_at = node.stored(stored.restored_at.key)
    return restored_at and now() - restored_at < M.PERIOD_MS and restored_at or nil
end

--- Returns the time of the restore, if the provider has not been compared since.
local function pending(node, provider)
    local restored_at = recent_restore(node)
    if not restored_at then return nil end
    local done = usher.call("usher:get", { key = PREFIX .. provider, ["local"] = true }) or {}
    return done.value ~= restored_at and restored_at or nil
end

--- Returns the names of the enabled plugins that have a command NAME-reconcile, or only `wanted` if it is one of them.
---@param wanted? string
---@return string[]
function M.providers(wanted)
    local names = {}
    for _, definition in ipairs(assert(usher.call "usher:commands")) do
        local name = definition.name:match "^(.+)%-reconcile$"
        if name and (not wanted or name == wanted) then names[#names + 1] = name end
    end
    return names
end

--- Notes that nothing is left to do about a provider's payments from the time `from` until now. If that cannot be
--- stored, the warning stays.
---@param node table
---@param provider string
---@param from integer
function M.settle(node, provider, from)
    local restored_at = pending(node, provider)
    if restored_at and from < restored_at then
        usher.call("usher:set", { key = PREFIX .. provider, value = ("%d"):format(restored_at) })
    end
end

--- While later changes can still come back, their buyers must not be refunded. The check `restore` reports that.
---@type HealthCheck
function M.check(view)
    local node, rows = view.node, {}
    if not recent_restore(node) or mandate.problem(node) or rollback.problem(node) then return end
    local status = usher.call("usher:restore-status", { ["local"] = true })
    if not status or status.cluster and status.conflicts ~= 0 then return end
    local is_original_gone = false
    for _, rival in ipairs(mandate.judgement().rivals) do
        if rival.sign.cluster ~= view.status.cluster then
            is_original_gone = rival.runs == false
            if not is_original_gone then break end
        end
    end
    for _, provider in ipairs(M.providers()) do
        rows[#rows + 1] = pending(node, provider) and row("payments", "warn",
            ("the ledger has not been compared with %s since the restore, so buyers may have paid for lost orders")
                :format(provider),
            ("%srun %s`reconcile %s --refund`, and do what its rows say"):format(
                is_original_gone and "" or "if the original is gone for good, ",
                select(3, node.jobs()) and "`jobs resume` and " or "", provider)) or nil
    end
    return rows
end

return M
