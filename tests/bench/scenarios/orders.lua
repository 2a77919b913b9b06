--- Compares bookings in batches with version 0.2.0, which wrote no ledger, and reports the bytes per order.
---
---     ./dev bench orders [--rounds N] [--requests N] [--old PROGRAM] [--new PROGRAM]
---
--- Each measurement books the same number of seats on a new cluster of three nodes, and the two versions take turns.
--- The first run builds version 0.2.0 from the Git history.
package.path = "./?.lua;" .. package.path
local build_release = require "tests.bench.build_release"
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local json = require "cjson"
local node_cpu = require "tests.bench.node_cpu"
local policies = require "tests.bench.policies"
local process = require "spec.support.process"

local RELEASE = "b86cdf2"
local POLICIES = {
    { name = "default policy", target = 0.9 },
    { name = "limit, price and fee", target = 1.1, source = policies.SOURCE },
}

local options = { rounds = "3", requests = "150000", old = false, new = "build/release/usher" }
for i = 1, #arg, 2 do
    local name = arg[i]:match "^%-%-(%a+)$"
    if options[name] == nil or not arg[i + 1] then
        io.stderr:write("usage: ./dev bench orders [--rounds N] [--requests N] [--old PROGRAM] [--new PROGRAM]\n")
        os.exit(2)
    end
    options[name] = arg[i + 1]
end

--- Books seats in batches of 64 over 8 connections, and returns the result of `usher bench`.
local function book(c, requests)
    local status, out, err = process.run({ options.new, "bench", "--at", c:addresses(), "--clients", "8", "--batch",
        "64", "--seconds", "120", "--requests", tostring(requests), "-w", "json", "--keep" }, { seconds = 150 })
    assert(status == 0, out .. err)
    return json.decode(out)
end

--- Measures one version under one policy.
---@return { rate: number, cpu_us: number, state_bytes: number, log_bytes: number } figures The bytes are per order.
local function measure(program, policy)
    local port = cluster.free_port(3)
    local c = cluster.new { program = program, profile = ('web = { listen = "localhost:%d" }'):format(port) }
    local _ <close> = setmetatable({}, { __close = function() c:close() end })
    local leader = c:leader()
    process.wait_for("the feature level rises", 20, function() return c:must(leader, "status").feature_level > 1 end)
    if policy.source then c:must(leader, "deploy-policy", policy.source) end
    local function state_bytes()
        return tonumber(select(2, curl.new(port):get(leader, "/metrics")):match "\nusher_state_bytes (%S+)")
    end
    local state, log, own, kernel = state_bytes(), c:must(leader, "status").log_bytes, node_cpu.seconds(c)
    local result = book(c, options.requests)
    local own_after, kernel_after = node_cpu.seconds(c)
    return { rate = result.per_second, cpu_us = (own_after + kernel_after - own - kernel) * 1e6 / result.requests,
        state_bytes = (state_bytes() - state) / result.requests,
        log_bytes = (c:must(leader, "status").log_bytes - log) / result.requests }
end

--- Returns the median of `value(round)` over all rounds.
local function median(rounds, value)
    local list = {}
    for i, round in ipairs(rounds) do list[i] = value(round) end
    table.sort(list)
    return list[(#list + 1) // 2]
end

options.old = options.old or build_release(RELEASE)
for _, policy in ipairs(POLICIES) do
    local rounds = {}
    for n = 1, tonumber(options.rounds) do
        rounds[n] = {}
        for _, version in ipairs(n % 2 == 1 and { "old", "new" } or { "new", "old" }) do
            rounds[n][version] = measure(options[version], policy)
        end
    end
    print(("%s: %.2f times the rate of %s (the target is %.1f)"):format(policy.name,
        median(rounds, function(round) return round.new.rate / round.old.rate end), RELEASE, policy.target))
    for _, version in ipairs { "old", "new" } do
        local function figure(name) return median(rounds, function(round) return round[version][name] end) end
        print(("  %s: %.0f bookings/s; per order %.1f us of CPU, %.0f bytes of memory and %.0f bytes of log"):format(
            version, figure "rate", figure "cpu_us", figure "state_bytes", figure "log_bytes"))
    end
end
