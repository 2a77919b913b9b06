--- Finds the orders that change while a script waits for its approval, so that the leader can stop the run at them. The
--- log tells which, because neither a payment nor a check-in changes an order's own index.
local sorted_keys = require("base.collections").sorted_keys

local M = {}

local PAGE = 500 -- The orders that one transaction records.

--- Returns an index that covers all that the leader has committed.
local function present_index(run)
    run:must(run.call("usher:events", "--limit", "1", "--linearizable"))
    run:must(run.call("usher:events", "--limit", "1")) -- It waits until this node has caught up.
    return run.context.host.applied()
end

local function marks_between(run, after, last)
    local host, marks = run.context.host, {}
    while after < last do
        after = host.orders_in_log(after, last, marks) or run:stop("the log no longer tells what has changed since "
            .. "the script started; nothing was changed", "CONFLICT", "run the same command again")
        host.sleep(0)
    end
    return marks
end

--- Call it at the pause, and its result after the approval. The script cannot have read an order that is created in
--- between, so new sales do not count.
---@param run ActiveRun
---@return fun(): string[]
function M.watch(run)
    if not run.start_index then return function() return {} end end
    local pause_index = present_index(run)
    local changed = marks_between(run, run.start_index, pause_index)
    return function()
        for id, mark in pairs(marks_between(run, pause_index, present_index(run))) do
            if mark == "changed" then changed[id] = mark end
        end
        return sorted_keys(changed)
    end
end

--- Tells the leader of them. The run must have begun.
---@param run ActiveRun
function M.record(run)
    local ids = run.changed_orders or {}
    for first = 1, #ids, PAGE do
        run:must(run:record("limit", { changed = table.move(ids, first, math.min(first + PAGE - 1, #ids), 1, {}) }))
    end
    run.changed_orders = nil
end

return M
