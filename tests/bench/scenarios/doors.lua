--- Thirty doors admit a stadium's crowd while three nodes sell. After each scan, a door asks for the count, as its page
--- does. The scenario prints the cost of the first and the last thousand scans, and fails if there is an election.
---
---     ./dev bench doors [PEOPLE]
---
--- PEOPLE is 50,000 by default. They come in pairs, and each door also sells one seat of the same event for every tenth
--- of its scans.
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local json = require "cjson"
local node_cpu = require "tests.bench.node_cpu"
local process = require "spec.support.process"

cluster.usher = os.getenv "USHER" or "build/release/usher"
local DOORS, NODES, ROW_SEATS, MEASURED, SCANS_PER_SALE = 30, 3, 100, 1000, 10
local PEOPLE = math.tointeger(tonumber(arg[1] or 50000)) or 0
assert(PEOPLE >= 2 * MEASURED and PEOPLE % 2 == 0, "usage: ./dev bench doors [PEOPLE], an even number from 2000 on")

local c = cluster.new { n = NODES }
local _ <close> = setmetatable({}, { __close = function() c:close() end })
local doors, sold = {}, 0

local function next_seat()
    sold = sold + 1
    return ("R%d-%d"):format((sold - 1) // ROW_SEATS + 1, (sold - 1) % ROW_SEATS + 1)
end

--- Runs `job(call, n)` for each number from `first` to `last`. Every door has one request under way at a time.
local function at_all_doors(first, last, job)
    local running = {}
    for i, door in ipairs(doors) do
        local function call(...)
            assert(door:send(...))
            coroutine.yield(true)
            return json.decode((assert(door:receive())))
        end
        running[i] = coroutine.wrap(function()
            for n = first + i - 1, last, DOORS do job(call, n) end
        end)
    end
    while next(running) do
        for i, resume in pairs(running) do running[i] = resume() and resume or nil end
    end
end

local function count(call)
    local page = call("event-totals", "final")
    local admitted = page.admitted
    while page.after do
        page = call("event-totals", "final", "--after", page.after)
        admitted = admitted + page.admitted
    end
    return admitted
end

local function loop_seconds()
    local sum = 0
    for i = 1, NODES do sum = sum + node_cpu.loop_seconds(c, i) end
    return sum
end

local leader, rows, codes = c:leader(), {}, {}
process.wait_for("the feature level rises", 20, function() return c:must(leader, "status").feature_level > 1 end)
for i = 1, DOORS do doors[i] = assert(c:connect(i % NODES + 1, 60)) end
for i = 1, (PEOPLE + PEOPLE // SCANS_PER_SALE) // ROW_SEATS + 2 do
    rows[i] = { row = ("R%d-"):format(i), seats = ROW_SEATS }
end
c:must(leader, "deploy-policy", "return policy { price = function() return 1900 end }")
c:must(leader, "add-event", "final", json.encode(rows), "--currency", "EUR")
at_all_doors(1, PEOPLE // 2, function(call, n)
    local order = call("book", "final", "fan" .. n, next_seat(), next_seat(), "--method", "card").order
    for _, ticket in ipairs(call("tickets", order).tickets) do codes[#codes + 1] = ticket.code end
end)

local function admit(call, n)
    call("scan", codes[n], "--event", "final", "--door", "gate" .. n % DOORS)
    count(call)
    if n // DOORS % SCANS_PER_SALE == 0 then call("book", "final", "late" .. n, next_seat(), "--method", "card") end
end

local function measure(name, first, last, job)
    local cpu, started = loop_seconds(), process.now()
    at_all_doors(first, last, job)
    print(("%-28s %6.0f ms of the three event loops, in %.1f s"):format(name, (loop_seconds() - cpu) * 1000,
        process.now() - started))
end

local term = c:must(leader, "status").term
measure("the doors open and count", 1, DOORS, count)
measure("the first thousand scans", 1, MEASURED, admit)
measure("the scans in between", MEASURED + 1, PEOPLE - MEASURED, admit)
measure("the last thousand scans", PEOPLE - MEASURED + 1, PEOPLE, admit)
local admitted = count(function(...) return c:must(leader, ...) end)
local elections = c:must(leader, "status").term - term
print(("%d people were admitted, with %d elections"):format(admitted, elections))
assert(admitted == PEOPLE and elections == 0)
