--- Lets a manager skip the rules that reject a sale, with the option --override, and records that in the audit trail.
local audit = require "features.access.audit"
local kept_rules = require "engine.kept_rules"
local policy = require "engine.policy"
local staff = require "features.access.staff"

local M = {}

local REASON_CHARACTERS_MAX = 200

--- State of the request that is running with --override: its `tx.user` and the rules that were skipped. Each request
--- gets a new `tx.user` table, so that table identifies the request.
local current = { user = nil, rules = {} }

--- Returns true if a rejection by `rule` is to be ignored because the current request has --override. The rule is then
--- recorded for the audit trail. The rules for promotion codes and overbooking cannot be overridden, because they are
--- the only limits on code use and overbooking.
---@param tx Tx
---@param rule Rule
---@return boolean
function M.skips(tx, rule)
    -- `current.user` equals `tx.user` only if this request has --override.
    if not current.user or current.user ~= tx.user or rule.name == "codes" or rule.overbook then return false end
    -- `current.rules` lists the names of the skipped rules. Each name is also a key, to avoid duplicates.
    if not current.rules[rule.name] then table.insert(current.rules, rule.name) end
    current.rules[rule.name] = true
    return true
end

--- Runs a command's function `run` while rules may be overridden, and returns its response. If rules were skipped for
--- an order, it records them in the audit trail with the reason from req.override.
local function run_overriding(tx, req, run)
    staff.require_role(tx, "manager", "--override")
    -- Reject a reason that is blank, too long or not valid UTF-8.
    if not req.override:find "%S" or (utf8.len(req.override) or math.huge) > REASON_CHARACTERS_MAX then
        policy.deny { code = "BADARG",
            message = ("--override needs a reason of up to %d characters"):format(REASON_CHARACTERS_MAX) }
    end
    current = { user = tx.user, rules = {} }
    local response = run(tx, req)
    kept_rules.enforce(tx)
    -- Find the affected order. It is the command's argument `order`, or else the response if that is an order object
    -- (a userdata).
    local order = req.order or type(response) == "userdata" and response ---@type any
    if order and current.rules[1] then
        audit.record(tx, "override", "overridden", order.id, { reason = req.override,
            rules = table.concat(current.rules, ", "), event = order.event and order.event.id })
    end
    current = { user = nil, rules = {} }
    return response
end

--- Wraps a command's function so that it obeys the option --override.
---@param run fun(tx: Tx, req: table): any
---@return fun(tx: Tx, req: table): any
function M.wrap(run)
    return function(tx, req)
        if req.override then return run_overriding(tx, req, run) end
        return run(tx, req)
    end
end

return M
