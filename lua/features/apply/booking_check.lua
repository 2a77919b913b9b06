--- Checks the existing bookings against a plan's rules. The rehearsal sees only recent requests, and a restored
--- staging copy has none.
local copies = require "console.scratch.copy"
local note_broken = require "features.policies.broken_bookings"
local program = require "console.program"
local window = require "console.debugger.window"

local M = {}

local SNAPSHOT_BYTES_MAX = 32 << 20 -- The client may share its machine's memory with a node.

---@param plan ApplyPlan
local function may_have_rules(plan) return table.concat(plan.transactions):find("always", 1, true) ~= nil end

---@param plan ApplyPlan
local function check_copy(plan)
    local copy = copies.new(copies.ADMIN, window.current_state(SNAPSHOT_BYTES_MAX))
    local function send(words)
        local ok, result, message, hint = copy.store:run(copy.vm, words, copy.now, copies.ADMIN)
        return ok and result or program.fail(result, message, hint)
    end
    for _, changes in ipairs(plan.transactions) do send { "usher:deploy-together", changes } end
    copy:use(plan.policy_files or copy.files)
    note_broken(send, "`broken-rules` lists them after `scratch FOLDER` in the console, or once this is applied")
end

--- Checks them on a private copy of the state. Returns whether that was done.
---@param o Invocation
---@param plan ApplyPlan
---@return boolean
function M.before(o, plan)
    if not may_have_rules(plan) then return false end
    window.invocation = o
    local _, problem = program.try(check_copy, plan)
    if problem then program.note("the existing bookings are checked only afterwards: " .. problem.message) end
    return not problem
end

--- Checks them in the cluster.
---@param plan ApplyPlan
function M.after(plan)
    if may_have_rules(plan) then note_broken(plan.send) end
end

return M
