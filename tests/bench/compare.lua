--- Compares two Usher binaries by alternating the same load between them, which works on a busy machine.
---
---     lua5.4 tests/bench/compare.lua OLD NEW [--rounds N] [--seconds N] [--pin] [--policy] [--batch N]
---         [--case CLIENTSxPIPELINE]...
---
--- Each binary runs a cluster of three nodes. The main result is the ratio of CPU time per booking within a round,
--- because other load affects that less than the rate. With --pin, the leader's event loop gets its own core. With
--- --policy, the clusters have the policy of policies.lua. --batch puts N bookings into each request.
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local json = require "cjson"
local uv = require "luv"
local node_cpu = require "tests.bench.node_cpu"

local options = { rounds = 7, seconds = 2, batch = 1 }
local programs, cases = {}, {}
do
    local i = 1
    while arg[i] do
        local name, value = arg[i]:match("^%-%-(%a+)$"), arg[i + 1]
        if name == "case" and value and value:match("^%d+x%d+$") then
            cases[#cases + 1] = value
        elseif name == "pin" or name == "policy" then
            options[name] = true
            i = i - 1
        elseif options[name] and tonumber(value) then
            options[name] = tonumber(value)
        elseif not name then
            programs[#programs + 1] = arg[i]
            i = i - 1
        else
            programs = {}
            break
        end
        i = i + 2
    end
    if #programs ~= 2 then
        io.stderr:write("usage: lua5.4 tests/bench/compare.lua OLD NEW [--rounds N] [--seconds N] [--pin] ",
            "[--policy] [--batch N] [--case 8x64]...\n")
        os.exit(2)
    end
end
if #cases == 0 then cases = { "1x1", "64x1", "8x64" } end

--- Restricts a process's main thread, and the threads that it starts later, to the given cores.
local function pin(pid, cores)
    local status, _, err = process.run { "taskset", "-pc", cores, ("%d"):format(pid) }
    assert(status == 0, err)
end

local function load_once(c, program, case)
    local clients, pipeline = case:match("(%d+)x(%d+)")
    local own, kernel = node_cpu.seconds(c)
    local leader = c:leader()
    local loop = node_cpu.loop_seconds(c, leader)
    local status, out, err = process.run({ program, "bench", "--at", c:addresses(), "--clients", clients,
        "--pipeline", pipeline, "--batch", tostring(options.batch), "--seconds", tostring(options.seconds),
        "--requests", "1000000", "-w", "json", "--keep" }, { seconds = 120 })
    if status ~= 0 then error(out .. err) end
    local own_after, kernel_after = node_cpu.seconds(c)
    local r = json.decode(out)
    return { rate = r.per_second, own = (own_after - own) * 1e6 / r.requests,
        p99 = r.p99_us, loop = (node_cpu.loop_seconds(c, leader) - loop) * 1e6 / r.requests,
        kernel = (kernel_after - kernel) * 1e6 / r.requests }
end

local function middle(list)
    list = { table.unpack(list) }
    table.sort(list)
    return list[(#list + 1) // 2], list[1], list[#list]
end

local function spread(list) return ("%.3f (%.3f to %.3f)"):format(middle(list)) end

local clusters = {}
if options.pin then pin(uv.os_getpid(), "1-" .. #uv.cpu_info() - 1) end
for i, program in ipairs(programs) do
    cluster.usher = program
    clusters[i] = cluster.new()
    if options.policy then
        clusters[i]:must(clusters[i]:leader(), "deploy-policy", require "tests.bench.policies".SOURCE)
    end
    if options.pin then pin(clusters[i].nodes[clusters[i]:leader()].process.pid, "0") end
end
for _, case in ipairs(cases) do
    local cpu, loop, rate, p99, parts = {}, {}, {}, {}, { {}, {}, {}, {}, {}, {} }
    for _ = 1, 2 do load_once(clusters[1], programs[1], case); load_once(clusters[2], programs[2], case) end
    for round = 1, options.rounds do
        local r = {}
        for turn = 0, 1 do -- Alternate which binary runs first.
            local i = (round + turn) % 2 + 1
            r[i] = load_once(clusters[i], programs[i], case)
        end
        cpu[round] = (r[2].own + r[2].kernel) / (r[1].own + r[1].kernel)
        loop[round] = r[2].loop / r[1].loop
        rate[round] = r[2].rate / r[1].rate
        p99[round] = r[2].p99 / r[1].p99
        for k, value in ipairs { r[1].own, r[1].kernel, r[2].own, r[2].kernel, r[1].loop, r[2].loop } do
            parts[k][round] = value
        end
    end
    print(("%-7s new / old: CPU a booking %s, rate %s, p99 %s"):format(case, spread(cpu), spread(rate), spread(p99)))
    print(("        CPU a booking: old %.1f us + %.1f in the kernel, new %.1f + %.1f"):format(
        (middle(parts[1])), (middle(parts[2])), (middle(parts[3])), (middle(parts[4]))))
    print(("        of it the leader's loop: old %.1f us, new %.1f, new / old %s"):format((middle(parts[5])),
        (middle(parts[6])), spread(loop)))
end
for _, c in ipairs(clusters) do c:close() end
