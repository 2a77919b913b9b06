--- Measures the booking rate while requests are being debugged, as a ratio to the rate without.
---
---     ./dev bench debugger [SECONDS [ROUNDS]]
---
--- Each measurement uses a new cluster of three nodes with 20,000 orders. A debugging session downloads a snapshot and
--- the log from the leader, and steps through a rejection. The first case is ordinary use: one session starts with
--- the measurement and runs 20 commands per second until its end. In the other cases, sessions start back to back,
--- at the lowest CPU priority and at the nodes' priority. Each result is one JSON line.
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local json = require "cjson"

cluster.usher = os.getenv "USHER" or "build/release/usher"
local seconds, rounds = arg[1] or "4", tonumber(arg[2] or 5)

--- Books seats and returns the result of `usher bench`.
local function book(c, ...)
    local status, out, err = process.run({ cluster.usher, "bench", "--at", c:addresses(), "-w", "json", "--keep", ... },
        { seconds = 120 })
    assert(status == 0, out .. err)
    return json.decode(out)
end

-- Both shell scripts debug request $1 on node $2 until the file $3 exists.
local ONE_SESSION = [[{ echo decision; while [ ! -e "$3" ]; do printf 'back\nlocals\nstep\nlocals\n'; sleep 0.2;
    done; } | "$0" policy debug "$1" --at "$2"]]
local BACK_TO_BACK = [[while [ ! -e "$3" ]; do printf 'decision\nlocals\nback\nlocals\n' |
    "$0" policy debug "$1" --at "$2" || exit; done]]

--- Starts a shell that debugs the newest rejection with the case's script and priority.
local function start_sessions(c, leader, case)
    local _, listed = c:run("policy", "requests", "--rejected", "--last", "1", "-w", "json")
    return process.start({ "nice", "-n", case.niceness, "sh", "-c", case.script, cluster.usher,
        json.decode(listed)[1].request, c.nodes[leader].address, c.dir .. "/stop" }, { out = c.dir .. "/sessions" })
end

--- Returns the bookings per second, and the number of debugging sessions that were started in that time.
---@param case? { script: string, niceness: string } Without it, nothing is debugged.
local function measure(case)
    local c = cluster.new { profile = "replay_bytes = 1 << 30" }
    local _ <close> = setmetatable({}, { __close = function() c:close() end })
    local leader = c:leader()
    c:must(leader, "policy", "deploy", files.read "spec/data/debugger/policy.lua")
    book(c, "--requests", "20000", "--batch", "64", "--clients", "8")
    c:must(leader, "snapshot")
    c:must(leader, "add-event", "1", '[{"row":"A","seats":10}]')
    assert(not c:call(leader, "book", "1", "bob", "A1", "A2", "A3"))
    local sessions = case and start_sessions(c, leader, case)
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

local cases = {
    { name = "one session", script = ONE_SESSION, niceness = "0" },
    { name = "back to back, lowest priority", script = BACK_TO_BACK, niceness = "19" },
    { name = "back to back, same priority", script = BACK_TO_BACK, niceness = "0" },
}
for round = 1, rounds do
    local alone = measure()
    for _, case in ipairs(cases) do
        local rate, sessions = measure(case)
        case[round], case.sessions = rate / alone, (case.sessions or 0) + sessions
    end
end
for _, case in ipairs(cases) do
    print(json.encode { scenario = "debugger", client = case.name, sessions = case.sessions,
        ratio = math.floor(median(case) * 100 + 0.5) / 100 })
end
