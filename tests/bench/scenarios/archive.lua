--- Compares bookings on three nodes with and without a log archive, which is on the same disk as the data.
---
---     ./dev bench archive [SECONDS] [ROUNDS] [BUILD_FOLDER]
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local node_cpu = require "tests.bench.node_cpu"
local process = require "spec.support.process"
local json = require "cjson"

local seconds, rounds, build = arg[1] or "4", tonumber(arg[2] or 3), arg[3] or "build/release"
cluster.usher = build .. "/usher"

local LOADS = { { name = "64 clients", clients = "64", pipeline = "1" },
    { name = "8 x 64 pipelined", clients = "8", pipeline = "64" } }

local function cpu_seconds(c)
    local own, kernel = node_cpu.seconds(c)
    return own + kernel
end

--- Waits until every node has archived all entries that the leader has applied.
local function wait_archived(c)
    local index = c:must(c:leader(), "status").applied
    for i = 1, c.n do
        process.wait_for("the archive is whole", 60, function() return c:must(i, "status").archive.index >= index end)
    end
end

--- Runs a load on a new cluster, prints the result as JSON, and returns it. The CPU time includes the archiving that is
--- left when the load ends.
local function measure(load, archiving)
    local dir = cluster.directory()
    local c = cluster.new { profile = archiving and ("archive = { dir = %q }"):format(dir) or nil }
    local ok, result = pcall(function()
        local before = cpu_seconds(c)
        local status, out, err = process.run({ cluster.usher, "bench", "--at", c:addresses(), "--clients", load.clients,
            "--pipeline", load.pipeline, "--seconds", seconds, "--requests", "3000000", "-w", "json", "--keep" },
            { seconds = 300 })
        assert(status == 0, out .. err)
        if archiving then wait_archived(c) end
        local result = json.decode(out:match "{[^\n]+")
        result.cpu_us = (cpu_seconds(c) - before) * 1e6 / result.requests
        return result
    end)
    c:close()
    os.execute(("rm -rf '%s'"):format(dir))
    assert(ok, result)
    print(('{"load":"%s","archive":%s,"per_second":%.0f,"p99_us":%.0f,"cpu_us":%.2f}'):format(load.name, archiving,
        result.per_second, result.p99_us, result.cpu_us))
    return result
end

local function median(list)
    table.sort(list)
    return list[(#list + 1) // 2]
end

for _, load in ipairs(LOADS) do
    local rates, cpu_times = {}, {}
    for round = 1, rounds do
        local without, with = measure(load, false), measure(load, true)
        rates[round], cpu_times[round] = with.per_second / without.per_second, with.cpu_us / without.cpu_us
    end
    print(("%s, with an archive / without, the median of %d: %.2f bookings per second, %.2f CPU time per booking")
        :format(load.name, rounds, median(rates), median(cpu_times)))
end
