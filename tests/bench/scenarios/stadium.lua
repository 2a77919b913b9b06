--- Measures the longest stall of a node's event loop at a stadium of 60,000 seats, as the longest wait for a PING.
---
---     ./dev bench stadium
---
--- The node blocks 1,000 seats while 2,000 RESP clients watch, and moves the 25,000 orders of a match to another hall.
--- Before that, its CPU time for `best` is measured. It needs 2,100 open files. $USHER names another program.
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local json = require "cjson"
local node_cpu = require "tests.bench.node_cpu"
local process = require "spec.support.process"
local uv = require "luv"

local ROWS, ROW_SEATS, SOLD_ROWS, BLOCKED_ROWS, WATCHERS, SECONDS_MAX = 600, 100, 500, 10, 2000, 60
local SEARCHES, PIPELINE = 10000, 100

cluster.usher = os.getenv "USHER" or "build/release/usher"
local c = cluster.new { n = 1 }
local _ <close> = setmetatable({}, { __close = function() c:close() end })
local function connect() return assert(c:connect(1, SECONDS_MAX)) end

local function add_hall(id, letter)
    local rows = {}
    for i = 1, ROWS do rows[i] = { row = ("%s%d-"):format(letter, i), seats = ROW_SEATS } end
    c:must(1, "add-chart", id, json.encode(rows))
end

local function sell()
    local link = connect()
    for row = 1, SOLD_ROWS do
        local part = { write = table.insert }
        for seat = 1, ROW_SEATS, 2 do
            link.send(part, "book", "match", ("fan-%d-%d"):format(row, seat), ("R%d-%d"):format(row, seat),
                ("R%d-%d"):format(row, seat + 1))
        end
        assert(link:write(table.concat(part)))
        for _ = 1, #part do assert(link:receive()) end
    end
end

--- Sends a command, and pings until its response and a message to each of the `listeners` have begun to arrive.
local function measure(name, listeners, words)
    local link, pinger, began, stall = connect(), connect(), process.now(), 0
    local waiting = { link, table.unpack(listeners) }
    assert(link:send(table.unpack(words)))
    while waiting[1] do
        local sent = process.now()
        assert(pinger:call "PING" and sent < began + SECONDS_MAX, name .. " does not end")
        stall = math.max(stall, process.now() - sent)
        while waiting[1] and waiting[#waiting]:fill(0) do table.remove(waiting) end
        uv.sleep(1)
    end
    print(("%-40s %6.2f s   the longest stall %4.0f ms"):format(name, process.now() - began, stall * 1000))
    assert(link:receive())
end

--- Measures dry runs of `best`, so that each search finds the same seats free.
local function search(party)
    local link, part, pid = connect(), { write = table.insert }, c.nodes[1].process.pid
    for _ = 1, PIPELINE do link.send(part, "best", "match", "ann", tostring(party), "--book", "--dry-run") end
    local before = node_cpu.process_seconds(pid)
    for _ = 1, SEARCHES // PIPELINE do
        assert(link:write(table.concat(part)))
        for _ = 1, PIPELINE do assert(link:receive()) end
    end
    print(("%-40s %6.0f us of the node's CPU time"):format("best for a party of " .. party,
        (node_cpu.process_seconds(pid) - before) / SEARCHES * 1e6))
    link:close()
end

local function block_under_watchers()
    local watchers, words = {}, { "block", "match" }
    for i = 1, WATCHERS do
        watchers[i] = connect()
        assert(watchers[i]:call("SUBSCRIBE", "event:match"))
    end
    for row = ROWS - BLOCKED_ROWS + 1, ROWS do
        words[#words + 1] = ("R%d-1..R%d-%d"):format(row, row, ROW_SEATS)
    end
    measure("blocking 1,000 seats for 2,000 watchers", watchers, words)
    for _, watcher in ipairs(watchers) do watcher:close() end
end

add_hall("old", "R")
add_hall("new", "S")
c:must(1, "add-event", "match", "old")
sell()
search(4)
search(12)
block_under_watchers()
measure("change-hall --dry-run", {}, { "change-hall", "match", "new", "--dry-run" })
measure("change-hall", {}, { "change-hall", "match", "new" })
