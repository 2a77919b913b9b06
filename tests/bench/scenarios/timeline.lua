--- Compares timelines with a backup, at a tenth of the orders and at all, and measures whether they delay bookings.
---
---     ./dev bench timeline [ORDERS]
---
--- One node with an encrypted archive sells 40 seats of each coach. Each order is held and confirmed, and every tenth
--- is cancelled. A passenger who has moved into a seat is the worst case, because the node reads its history twice.
--- CPU time is that of the node and the client together. Each result is one JSON line.
package.path = "./?.lua;" .. package.path
local archives = require "spec.functional.backups.archive_setup"
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local node_cpu = require "tests.bench.node_cpu"
local process = require "spec.support.process"
local json = require "cjson"

cluster.usher = os.getenv "USHER" or "build/release/usher"
local SEATS, ROUNDS = 40, 3
local coaches = tonumber(arg[1] or 80000) // SEATS

local c = archives.start(1, ("backup_key = %q"):format(("ab"):rep(32)))
local _ <close> = setmetatable({}, { __close = function() c:close() end })

local function usher(...)
    local options = { seconds = 1800, env = { USHER_ADDR = c:addresses() } }
    local status, out, err = process.run({ cluster.usher, ... }, options)
    assert(status == 0, out .. err)
    return out
end

--- Returns the ID of each request's order.
local function pipelined(connection, requests)
    local orders = {}
    local batch = { write = table.insert } -- One write for all, because the client is slower than the node.
    for _, words in ipairs(requests) do connection.send(batch, table.unpack(words)) end
    assert(connection:write(table.concat(batch)))
    for i in ipairs(requests) do orders[i] = assert(connection:receive()):match '"order":"(%w+)"' end
    return orders
end

local function sell(first, last)
    local connection = c:connect(1, 60)
    for coach = first, last do
        local event, holds, changes = "coach-" .. coach, {}, {}
        assert(connection:call("add-event", event, "coach", "--currency", "EUR"))
        for seat = 1, SEATS do
            holds[seat] = { "hold", event, ("rider-%d-%d"):format(coach // 4, seat), "A" .. seat, "--metadata",
                ('{"stop":%d}'):format(seat), "--request", event .. "-" .. seat }
        end
        for seat, order in ipairs(pipelined(connection, holds)) do
            changes[#changes + 1] = { "confirm", order }
            changes[#changes + 1] = seat % 10 == 0 and { "cancel", order } or nil
        end
        pipelined(connection, changes)
    end
    archives.wait_archived(c, 1, c:must(1, "status").applied)
end

--- A client counts once it has ended.
local function cpu_seconds()
    local own, kernel = node_cpu.seconds(c)
    local user_ticks, kernel_ticks = files.read "/proc/self/stat":match("%) " .. ("%S+ "):rep(13) .. "(%d+) (%d+)")
    return own + kernel + (user_ticks + kernel_ticks) / 100
end

local function measure(orders, ...)
    local seconds, cpu = 0, 0
    for round = 1, ROUNDS do
        os.remove(c.dir .. "/backup")
        if ... == "backup" then c:must(1, "set", "round", tostring(round)) end -- Or it would reuse the last snapshot.
        local began, cpu_before = process.now(), cpu_seconds()
        usher(...)
        seconds, cpu = seconds + process.now() - began, cpu + cpu_seconds() - cpu_before
    end
    print(json.encode { scenario = "timeline", orders = orders, command = table.concat({ ... }, " "),
        ms = math.floor(seconds / ROUNDS * 1000), cpu_ms = math.floor(cpu / ROUNDS * 1000) })
end

local function measure_all(orders)
    local event, customer = "coach-" .. orders // SEATS, ("rider-%d-1"):format(orders // SEATS // 4)
    local order = c:must(1, "book", event, customer, "A41").order
    c:must(1, "move", order, "A41", "A42")
    measure(orders, "backup", c.dir .. "/backup")
    files.write(c.dir .. "/remind.lua", [[for order in usher.each("orders", { event = arg[1], status = "booked" }) do
        assert(usher.set_order { order.id, metadata = { reminded = true } }) end]])
    usher("run", "--yes", c.dir .. "/remind.lua", event)
    measure(orders, "timeline", "seat", event, "A10")
    measure(orders, "timeline", "seat", event, "A42")
    measure(orders, "timeline", "order", order)
    measure(orders, "timeline", "customer", customer)
    measure(orders, "timeline", "key", "round")
    measure(orders, "timeline", "run", ("%d"):format(c:must(1, "runs")[1].run))
end

local function p99_ms()
    local result = usher("bench", "-w", "json", "--clients", "4", "--requests", "10000", "--seconds", "10")
    return json.decode(result).p99_us / 1000
end

local function p99_beside_timelines()
    local loop = 'while [ ! -e "$2" ]; do "$0" timeline seat coach-1 A10 --at "$1" || exit; done'
    local timelines = process.start { "sh", "-c", loop, cluster.usher, c:addresses(), c.dir .. "/stop" }
    local result = p99_ms()
    files.write(c.dir .. "/stop", "")
    assert(timelines:wait(300) == 0)
    return result
end

usher("add-chart", "coach", "A 1-50")
sell(1, coaches // 10)
measure_all(coaches // 10 * SEATS)
sell(coaches // 10 + 1, coaches)
measure_all(coaches * SEATS)
print(json.encode { scenario = "timeline", p99_alone_ms = p99_ms(), p99_beside_ms = p99_beside_timelines() })
