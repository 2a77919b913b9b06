--- Compares timelines with a backup, at a tenth of the orders and at all, and measures whether they delay bookings.
---
---     ./dev bench timeline [ORDERS]
---
--- One node with an encrypted archive sells 40 seats of each coach. Each order is held and confirmed, and every tenth
--- is cancelled. CPU time is that of the node and the client together. Each result is one JSON line.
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
    for _, words in ipairs(requests) do connection:send(table.unpack(words)) end
    for i in ipairs(requests) do orders[i] = assert(connection:receive()):match '"order":"(%w+)"' end
    return orders
end

local function sell(first, last)
    local connection = c:connect(1, 60)
    for coach = first, last do
        local event, holds, changes = "coach-" .. coach, {}, {}
        c:must(1, "add-event", event, "coach", "--currency", "EUR")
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
        c:must(1, "set", "round", tostring(round)) -- Otherwise a backup would reuse the last snapshot.
        local began, cpu_before = process.now(), cpu_seconds()
        usher(...)
        seconds, cpu = seconds + process.now() - began, cpu + cpu_seconds() - cpu_before
    end
    print(json.encode { scenario = "timeline", orders = orders, command = table.concat({ ... }, " "),
        ms = math.floor(seconds / ROUNDS * 1000), cpu_ms = math.floor(cpu / ROUNDS * 1000) })
end

local function measure_all(orders)
    measure(orders, "backup", c.dir .. "/backup")
    measure(orders, "timeline", "seat", "coach-" .. orders // SEATS, "A10")
    measure(orders, "timeline", "key", "round")
end

local function p99_ms()
    local result = usher("bench", "--json", "--clients", "4", "--requests", "10000", "--seconds", "10")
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
