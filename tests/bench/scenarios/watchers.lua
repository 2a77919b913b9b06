--- Measures live seat maps on the leader of three nodes: how much watchers slow down a sale, how soon the last watcher
--- sees a booking, and the size and speed of the seat states of a half-sold event.
---
---     ./dev bench watchers [SECONDS] [ROUNDS] [BUILD_FOLDER] [PATTERN]
---
--- SECONDS is the length of each sale. PATTERN selects the measurements whose names match it.
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local node_cpu = require "tests.bench.node_cpu"
local process = require "spec.support.process"
local results = require "tests.bench.results"
local json = require "cjson"

local seconds, rounds, build, pattern = arg[1] or "2", tonumber(arg[2] or 3), arg[3] or "build/release", arg[4] or ""
cluster.usher = build .. "/usher"

--- At full speed, 20,000 seats would be gone after one or two updates, so the fastest sale has a larger event. The
--- scattered sale has the largest messages.
local SALES = {
    { name = "64 clients at full speed", clients = 64, seats = 200000, order = "ordered", crowds = { 1, 1000, 10000 } },
    { name = "1 client at full speed", clients = 1, seats = 20000, order = "ordered", crowds = { 1, 1000, 10000 } },
    { name = "scattered sell-out", clients = 64, seats = 20000, order = "scattered", crowds = { 10000 } },
}
local HOUSE = 20000
local record = results.record

local function name_of(sale, streams) return ("%s, watchers: %d"):format(sale.name, streams) end

--- Runs one of the benchmark's programs, and returns the JSON that it prints.
local function run(program, ...)
    local argv = { build .. "/" .. program }
    for i, word in ipairs { ... } do argv[i + 1] = tostring(word) end
    local status, out, err = process.run(argv, { seconds = 150 })
    assert(status == 0, out .. err)
    return json.decode(out), out
end

--- Calls `work` with a new cluster whose event "1" has `seats` seats, the leader's number and the leader's HTTP port.
local function with_event(seats, work)
    local port, rows = cluster.free_port(3), {}
    for i = 1, seats // 100 do rows[i] = { row = ("R%d-"):format(i), seats = 100 } end
    local c = cluster.new { profile = ('web = { listen = "localhost:%d" }'):format(port) }
    local ok, why = pcall(function()
        local leader = c:leader()
        c:must(leader, "add-event", "1", json.encode(rows))
        work(c, leader, port + leader - 1)
    end)
    c:close()
    assert(ok, why)
end

--- Runs a sale once for each number of watchers, each time on a new cluster.
local function measure_sale(sale)
    for _, streams in ipairs(sale.crowds) do
        local name = name_of(sale, streams)
        if name:find(pattern) then
            with_event(sale.seats, function(c, leader, port)
                local before = node_cpu.loop_seconds(c, leader)
                local result, text = run("bench_streams", port, c.nodes[leader].port, "1", streams, sale.clients,
                    sale.seats, seconds, sale.order)
                print((text:gsub("}\n", (',"leader_cpu_s":%.2f}'):format(node_cpu.loop_seconds(c, leader) - before))))
                record(name .. " /s", result.per_second)
                record(name .. ", p99 delay ms", result.delay_p99_ms)
            end)
        end
    end
end

--- Measures `seats` and the compact map for an event in which a random half of the pairs of seats is booked.
local function measure_states(c, leader, port)
    local pairs_of_seats = {}
    math.randomseed(1)
    for i = 1, HOUSE // 2 do
        local row, seat = (i - 1) // 50 + 1, (i - 1) % 50 * 2 + 1
        table.insert(pairs_of_seats, math.random(i), ("R%d-%d..R%d-%d"):format(row, seat, row, seat + 1))
    end
    for i = 1, HOUSE // 4, 100 do c:must(leader, "book", "1", "u" .. i, table.unpack(pairs_of_seats, i, i + 99)) end
    for _ = 1, rounds do
        for _, route in ipairs { "seats", "map" } do
            local path = "/shop/events/1/" .. route
            local _, _, headers = curl.new(port):get(1, path)
            record(("half-sold, GET %s: bytes"):format(path), tonumber(headers["content-length"]))
            record(("half-sold, GET %s: responses/s"):format(path), run("bench_get", port, path, 64, 1).per_second)
        end
    end
end

for _ = 1, rounds do
    for _, sale in ipairs(SALES) do measure_sale(sale) end
end
if ("half-sold"):find(pattern) then with_event(HOUSE, measure_states) end

print(("\nmedians of %d round(s)"):format(rounds))
results.print_medians()
print "\nratios within a round, the median"
for _, sale in ipairs(SALES) do
    for i = 2, #sale.crowds do
        local name = name_of(sale, sale.crowds[i])
        results.print_ratio(name .. ": bookings / with 1", name .. " /s", name_of(sale, 1) .. " /s")
    end
end
