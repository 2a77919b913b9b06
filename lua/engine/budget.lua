--- Tells work over many things when to stop, so that it neither fails at the transaction's limit nor delays sales. Code
--- names the kind of its work, and only this module has the numbers. See "Work in steps" in contributing.md.
local M = {}

---@alias WorkKind
---| "background" # One of many steps that follow each other while nobody waits for a single one.
---| "side" # Cleaning up, or an extra that the request can do without.
---| "step" # One step of a command that is repeated. A single item may be costly, and hooks run afterward.
---| "page" # One page of a list, or a step with small items. The rest suffices for the response.
---| "atomic" # Work that should fit into one transaction, which has more to do afterward.
---| "last" # The same, with almost nothing to do afterward.

--- The percentage of the transaction's budget at which each kind of work stops.
---@type table<WorkKind, integer>
local SHARES = { background = 3, side = 10, step = 30, page = 50, atomic = 60, last = 85 }

--- Returns whether the work must take no further item.
---@param tx Tx
---@param kind WorkKind
---@return boolean
function M.is_spent(tx, kind) return tx:used() >= SHARES[kind] end

--- Like `is_spent`, for work that gets its whole share even after other work. The share starts now.
---@param tx Tx
---@param kind WorkKind
---@return fun(): boolean is_spent
function M.from_now(tx, kind)
    local limit = tx:used() + SHARES[kind]
    return function() return tx:used() >= limit end
end

--- Like `is_spent`, for the next of several tasks that divide what is left of the share.
---@param tx Tx
---@param kind WorkKind
---@param tasks? integer The default is 1.
---@return fun(): boolean is_spent
function M.part(tx, kind, tasks)
    local limit = tasks and tx:used() + math.max(1, (SHARES[kind] - tx:used()) // tasks) or SHARES[kind]
    return function() return tx:used() >= limit end
end

return M
