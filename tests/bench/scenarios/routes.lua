--- Compares a plugin's route that returns a small JSON body with `GET /v1/events/ID`, on one node with 64 clients.
---
---     ./dev bench routes [SECONDS] [ROUNDS] [BUILD_FOLDER]
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local node_cpu = require "tests.bench.node_cpu"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local json = require "cjson"

local seconds, rounds, build = arg[1] or "4", tonumber(arg[2] or 3), arg[3] or "build/release"
cluster.usher = build .. "/usher"

local PLUGIN = [[return plugin { name = "bench", routes = {
    { "GET", "/events/:id", access = "public", rate = 1000000000, run = function(_, req)
        return { body = { event = req.params.id, status = "open", free = 100 } }
    end } } }]]

local function cpu_seconds(c)
    local own, kernel = node_cpu.seconds(c)
    return own + kernel
end

--- Requests a path for the given time, prints the result as JSON, and returns the requests per second.
local function measure(c, path)
    local before = cpu_seconds(c)
    local status, out, err = process.run({ build .. "/bench_get", tostring(c.port), path, "64", seconds },
        { seconds = 300 })
    assert(status == 0, err)
    local result = json.decode(out)
    print(('{"path":"%s","per_second":%.0f,"cpu_us":%.2f}'):format(path, result.per_second,
        (cpu_seconds(c) - before) * 1e6 / result.requests))
    return result.per_second
end

local c = plugin_cluster.new { n = 1 }
local ok, why = pcall(function()
    c:must(1, "add-event", "1", '[{"row":"A","seats":100}]')
    plugin_cluster.install(c, "bench", PLUGIN)
    local ratios = {}
    for round = 1, rounds do ratios[round] = measure(c, "/x/bench/events/1") / measure(c, "/v1/events/1") end
    table.sort(ratios)
    print(("plugin route / GET /v1/events/ID, the median of %d: %.2f"):format(rounds, ratios[(rounds + 1) // 2]))
end)
c:close()
assert(ok, why)
