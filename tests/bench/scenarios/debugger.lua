--- Measures the booking rate while requests are being debugged, as a ratio to the rate without.
---
---     ./dev bench debugger [SECONDS [ROUNDS]]
---
--- Each measurement uses a new cluster of three nodes with 20,000 orders. While it runs, one debugging session after
--- another downloads a snapshot and the log from the leader, and steps through a rejection. The sessions would
--- normally run on another machine, so they are measured twice: at the lowest CPU priority, and competing with the
--- nodes for their cores. Each result is one JSON line.
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local json = require "cjson"

cluster.usher = os.getenv "USHER" or "build/release/usher"
local seconds, rounds = arg[1] or "2", tonumber(arg[2] or 3)

--- Books seats and returns the result of `usher bench`.
local function book(c, ...)
    local status, out, err = process.run({ cluster.usher, "bench", "--at", c:addresses(), "--json", "--keep", ... },
        { seconds = 120 })
    assert(status == 0, out .. err)
    return json.decode(out)
end

--- Starts a shell that debugs the newest rejection until the file `stop` exists.
local function start_sessions(c, leader, niceness)
    local _, listed = c:run("policy", "requests", "--rejected", "--last", "1", "-w", "json")
    local script = [[while [ ! -e "$3" ]; do printf 'decision\nlocals\nback\nlocals\n' |
        "$0" policy debug "$1" --at "$2" || exit; done]]
    return process.start({ "nice", "-n", niceness, "sh", "-c", script, cluster.usher, json.decode(listed)[1].request,
        c:addresses():match(("[^,]+,"):rep(leader - 1) .. "([^,]+)"), c.dir .. "/stop" },
        { out = c.dir .. "/sessions" })
end

--- Returns the bookings per second, and the number of debugging sessions that were started in that time.
---@param niceness? string The sessions' priority. Without it, nothing is debugged.
local function measure(niceness)
    local c = cluster.new { profile = "replay_bytes = 1 << 30" }
    local _ <close> = setmetatable({}, { __close = function() c:close() end })
    local leader = c:leader()
    c:must(leader, "policy", "deploy", files.read "spec/data/debugger/policy.lua")
    book(c, "--requests", "20000", "--batch", "64", "--clients", "8")
    c:must(leader, "snapshot")
    c:must(leader, "add-event", "1", '[{"row":"A","seats":10}]')
    assert(not c:call(leader, "book", "1", "bob", "A1", "A2", "A3"))
    local sessions = niceness and start_sessions(c, leader, niceness)
    local rate = book(c, "--seconds", seconds).per_second
    if not sessions then return rate, 0 end
    local _, started = sessions:output():gsub("reproduces the recorded decision", "")
    cluster.write(c.dir .. "/stop", "")
    assert(sessions:wait(60) == 0, sessions:output())
    return rate, started
end

local function median(list)
    table.sort(list)
    return list[(#list + 1) // 2]
end

local cases = { { name = "lowest priority", niceness = "19" }, { name = "same priority", niceness = "0" } }
for round = 1, rounds do
    local alone = measure()
    for _, case in ipairs(cases) do
        local rate, sessions = measure(case.niceness)
        case[round], case.sessions = rate / alone, (case.sessions or 0) + sessions
    end
end
for _, case in ipairs(cases) do
    print(json.encode { scenario = "debugger", client = case.name, sessions = case.sessions,
        ratio = math.floor(median(case) * 100 + 0.5) / 100 })
end
