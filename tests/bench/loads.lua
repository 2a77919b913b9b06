--- Puts the same load of bookings on a cluster, on Redis or on Tarantool, and records the results. The programs come
--- from the folder of `cluster.usher`.
local cluster = require "spec.support.cluster"
local node_cpu = require "tests.bench.node_cpu"
local redis_peer = require "tests.bench.redis_peer"
local results = require "tests.bench.results"
local tarantool_peer = require "tests.bench.tarantool_peer"

local M = {}

local ALONE = "%s alone, %s"

--- A load: its name, the mode of `usher bench`, the connections, their requests in flight, and the size of a BATCH.
---@alias LoadCase { [1]: string, [2]: string, [3]: integer, [4]: integer, [5]: integer? }

M.CLIENTS = { "64 clients", "book", 64, 1 }
M.BATCHES = { "8 x BATCH of 64", "book", 8, 1, 64 }

--- Returns the CPU time, in seconds, that a cluster's nodes have used.
---@return number
function M.cpu_seconds(c)
    local own, kernel = node_cpu.seconds(c)
    return own + kernel
end

--- Runs a load against the cluster `c`, and records the results under `name`.
---@param name string
---@param case LoadCase
---@param seconds integer
function M.usher(name, c, case, seconds)
    local _, mode, clients, pipeline, batch = table.unpack(case)
    local before = M.cpu_seconds(c)
    results.lines_of({ cluster.usher, "bench", "--at", c:addresses(), "--mode", mode, "--clients", tostring(clients),
        "--pipeline", tostring(pipeline), "--batch", tostring(batch or 1), "--seconds", tostring(seconds),
        "--requests", "3000000", "-w", "json", "--keep" }, function(r)
        results.record_load(name, r)
        results.record(name .. " cpu us", (M.cpu_seconds(c) - before) * 1e6 / r.requests)
    end)
end

--- Sends PING to the leader of `c` in place of a load's bookings, and records the results under `name`.
---@param name string
---@param case LoadCase
---@param seconds integer
function M.ping(name, c, case, seconds)
    local _, _, clients, pipeline, batch = table.unpack(case)
    results.lines_of({ (cluster.usher:gsub("usher$", "bench_ping")), c.nodes[c:leader()].address, tostring(clients),
        tostring(pipeline), tostring(batch or 1), tostring(seconds) }, function(r) results.record_load(name, r) end)
end

--- Runs a load against a new Redis, and against a new Valkey if there is one. It records the results under names such
--- as "Redis alone, NAME". A pipeline takes the place of BATCH.
---@param name string
---@param case LoadCase
---@param seconds integer
---@param fn "book"|"sell" The function of redis_functions.lua that books a seat.
function M.redis(name, case, seconds, fn)
    local _, _, clients, pipeline, batch = table.unpack(case)
    for _, peer in ipairs(redis_peer.names()) do
        local redis <close>, result = redis_peer.start(peer), ALONE:format(peer, name)
        results.lines_of({ (cluster.usher:gsub("usher$", "bench_redis")), tostring(redis.port), tostring(clients),
            tostring(batch or pipeline), tostring(seconds), fn }, function(r)
            results.record_load(result, r)
            results.record(result .. " cpu us", node_cpu.process_seconds(redis.pid) * 1e6 / r.requests)
        end)
    end
end

--- Prints the ratios of Usher's rate under `name` to those that `redis` has recorded under it.
---@param text string
---@param name string
function M.print_redis_ratios(text, name)
    for _, peer in ipairs(redis_peer.names()) do
        results.print_ratio(("%s: usher / %s alone"):format(text, peer), name .. " /s",
            ALONE:format(peer, name) .. " /s")
    end
end

--- Runs a load against three new Tarantool nodes, and records the results under `name`. A pipeline takes the place of
--- BATCH.
---@param name string
---@param case LoadCase
---@param seconds integer
function M.tarantool(name, case, seconds)
    local _, _, clients, pipeline, batch = table.unpack(case)
    local peer <close> = tarantool_peer.start()
    local before = M.cpu_seconds(peer)
    results.lines_of({ (cluster.usher:gsub("usher$", "bench_tarantool")), tostring(peer.port), tostring(clients),
        tostring(batch or pipeline), tostring(seconds) }, function(r)
        results.record_load(name, r)
        results.record(name .. " cpu us", (M.cpu_seconds(peer) - before) * 1e6 / r.requests)
    end)
end

return M
