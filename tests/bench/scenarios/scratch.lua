--- Measures how long a scratch copy takes to open, its memory, and whether it delays bookings.
---
---     ./dev bench scratch [ORDERS [ROUNDS]]
---
--- Four clients book at a cluster of three nodes, first alone and then while one copy after another is opened. The
--- result is one JSON line with medians.
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local json = require "cjson"

cluster.usher = os.getenv "USHER" or "build/release/usher"
local orders, rounds = arg[1] or "200000", tonumber(arg[2] or 3)

local c = cluster.new {}
local _ <close> = setmetatable({}, { __close = function() c:close() end })
local leader = c.nodes[c:leader()].address

local function book(...)
    local status, out, err = process.run({ cluster.usher, "bench", "--at", leader, "-w", "json", ... },
        { seconds = 300 })
    assert(status == 0, out .. err)
    return json.decode(out)
end

--- Returns the seconds until a copy is open, and the console's memory then and at its peak, in MB.
local function open_copy()
    local began, out = process.now(), c.dir .. "/console"
    os.remove(out)
    local console = process.start({ cluster.usher, "console", "--at", leader, "-c", "scratch", "-c", 'print "is open"',
        "-c", "while true do end" }, { out = out })
    process.wait_for("the copy opens", 60, function() return console:output():find "is open", console:output() end)
    local seconds, status = process.now() - began, files.read(("/proc/%d/status"):format(console.pid))
    console:kill()
    return seconds, status:match "VmRSS:%s*(%d+)" // 1000, status:match "VmHWM:%s*(%d+)" // 1000
end

local function book_beside_copies()
    local stop = c.dir .. "/stop"
    os.remove(stop)
    local loop = 'while [ ! -e "$2" ]; do "$0" console --at "$1" -c scratch || exit; done'
    local copies = process.start { "sh", "-c", loop, cluster.usher, leader, stop }
    local result = book("--clients", "4", "--seconds", "4")
    files.write(stop, "")
    assert(copies:wait(60) == 0)
    return result
end

local figures = {}
local function note(values)
    for name, value in pairs(values) do
        figures[name] = figures[name] or {}
        table.insert(figures[name], value)
    end
end

book("--requests", orders, "--seconds", "300", "--batch", "100", "--keep")
for _ = 1, rounds do
    local seconds, memory, peak = open_copy()
    note { open_seconds = seconds, memory_mb = memory, peak_mb = peak }
end
for _ = 1, rounds do
    local alone, beside = book("--clients", "4", "--seconds", "4"), book_beside_copies()
    note { p99_alone_ms = alone.p99_us / 1000, p99_beside_ms = beside.p99_us / 1000,
        longest_alone_ms = alone.max_us / 1000, longest_beside_ms = beside.max_us / 1000 }
end
local medians = { scenario = "scratch", orders = tonumber(orders) }
for name, values in pairs(figures) do
    table.sort(values)
    medians[name] = math.floor(values[(#values + 1) // 2] * 100 + 0.5) / 100
end
print(json.encode(medians))
