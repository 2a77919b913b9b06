--- The orders that change while a script waits for its approval.
require "usher.house.core"
local changed_orders = require "node.scripts.runs.changed_orders"

--- Each entry of `log` is an order's ID and its mark, or false if the node has dropped it.
local function run_with(log)
    local host = { applied = function() return #log end, sleep = function() end }
    function host.orders_in_log(after, _, marks)
        local entry = log[after + 1]
        if not entry then return nil end
        marks[entry[1]] = marks[entry[1]] or entry[2]
        return after + 1
    end
    return { context = { host = host }, start_index = #log, call = function() return {} end,
        must = function(_, response) return response end, stop = function(_, _, code) error(code, 0) end }
end

it("leaves out what has changed before the start, and the sales during the question", function()
    local log = { { "early", "changed" } }
    local run = run_with(log)
    log[2] = { "read", "created" }
    local list = changed_orders.watch(run)
    log[3], log[4], log[5] = { "new", "created" }, { "new", "changed" }, { "paid", "changed" }
    assert.same({ "paid", "read" }, list())
end)

it("stops the run if the log lacks an entry", function()
    local log = {}
    local list = changed_orders.watch(run_with(log))
    log[1] = false
    assert.has_error(list, "CONFLICT")
end)

it("records many orders in several writes", function()
    local run, recorded, writes = run_with {}, {}, 0
    function run.record(_, _, details)
        writes = writes + 1
        table.move(details.changed, 1, #details.changed, #recorded + 1, recorded)
    end
    local ids = {}
    for i = 1, 1001 do ids[i] = "o" .. i end
    run.changed_orders = ids
    changed_orders.record(run)
    assert.same({ 3, ids }, { writes, recorded })
end)
