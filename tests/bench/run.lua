--- Implements `./dev bench`. It measures a three-node release cluster, and PostgreSQL, Redis, etcd and libraft doing
--- the same job on the same disk. It prints JSON lines as it goes, and finally the ratios within each round.
---
--- Options: --seconds N (per measurement, default 4), --rounds N (default 3; the median is reported), --quick (one
--- short round without etcd) and --no-etcd. `./dev bench NAME [ARG...]` runs only scenarios/NAME.lua.
package.path = "./?.lua;" .. package.path
if arg[1] and not arg[1]:find "^%-" then
    local scenario = assert(loadfile(("tests/bench/scenarios/%s.lua"):format(table.remove(arg, 1))))
    return scenario(table.unpack(arg))
end

local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local loads = require "tests.bench.loads"
local policies = require "tests.bench.policies"
local results = require "tests.bench.results"
local venue = require "tests.bench.venue"

local options = { seconds = 4, rounds = 3, etcd = true }
do
    local i = 1
    while arg[i] do
        if arg[i] == "--quick" then
            options.seconds, options.rounds, options.etcd = 2, 1, false
        elseif arg[i] == "--no-etcd" then
            options.etcd = false
        elseif (arg[i] == "--seconds" or arg[i] == "--rounds") and tonumber(arg[i + 1]) then
            options[arg[i]:sub(3)] = tonumber(arg[i + 1])
            i = i + 1
        else
            io.stderr:write("usage: ./dev bench [--seconds N] [--rounds N] [--quick] [--no-etcd]\n")
            os.exit(2)
        end
        i = i + 1
    end
end

cluster.usher = "build/release/usher"
local disk = cluster.directory()

local function note(...) io.stderr:write(("== " .. string.format(...)) .. "\n") end

local record, record_load, lines_of = results.record, results.record_load, results.lines_of
local cpu_of, ratio = loads.cpu_seconds, results.print_ratio

local CASES = {
    { "1 client", "book", 1, 1 },
    loads.CLIENTS,
    { "256 clients", "book", 256, 1 },
    { "8 x 64 pipelined", "book", 8, 64 },
    loads.BATCHES,
    { "64 clients, hot event", "hot", 64, 1 },
}

local function load_cluster(c, case, suffix) loads.usher(case[1] .. (suffix or ""), c, case, options.seconds) end

--- Writes a policy with the given fields, and returns its folder.
local function write_policy(c, name, members)
    local dir = c.dir .. "/" .. name
    os.execute("mkdir -p '" .. dir .. "'")
    cluster.write(dir .. "/policy.lua",
        ('local rules = require "usher.rules" return policy { name = %q, %s }'):format(name, members))
    return dir
end

--- Starts a rehearsal of 100,000 recorded bookings, and returns a function that stops it.
local function rehearse(c)
    local dir = write_policy(c, "candidate", "rules = { rules.max_per_customer(4), rules.no_orphans() }")
    local rehearsal = process.start({ cluster.usher, "--at", c:addresses(), "policy", "rehearse", dir, "--last",
        "100000" }, { out = dir .. "/report" })
    return function()
        assert(not rehearsal:ended(), "the rehearsal ended before the load did (with fewer --seconds it does not):\n"
            .. rehearsal:output())
        rehearsal:kill()
        rehearsal:wait(10)
    end
end

--- Measures how much a rehearsal slows down bookings, compared with the same load on the same store just before.
local function rehearsal_round(c)
    -- Record enough bookings to rehearse, but too few to trigger a snapshot during one of the measurements.
    lines_of({ cluster.usher, "bench", "--at", c:addresses(), "--clients", "8", "--pipeline", "64",
        "--requests", "150000", "--seconds", "60", "-w", "json", "--keep" }, function() end)
    for i = 1, 2 do
        load_cluster(c, CASES[i], ", used store")
        local stop = rehearse(c)
        load_cluster(c, CASES[i], ", used store, rehearsing")
        stop()
    end
end

--- Runs the "64 clients" load over HTTP instead of RESP.
local function load_http(c, port, tls)
    local before, name = cpu_of(c), tls and "64 clients, HTTPS" or "64 clients, HTTP"
    lines_of({ "build/release/bench_http", tostring(port + c:leader() - 1), "64", tostring(options.seconds), tls },
        function(r)
            assert(r.refused == 0, "bookings over HTTP were refused")
            record_load(name, r)
            record(name .. " cpu us", (cpu_of(c) - before) * 1e6 / r.requests)
        end)
end

--- Calls `work` with a new cluster and its first HTTP port.
local function with_cluster(work)
    local port = cluster.free_port(3)
    local c = cluster.new { profile = ([[web = { listen = "localhost:%d" }, tls = "auto",
        secret = "for a benchmark on this machine"]]):format(port) }
    local ok, why = pcall(work, c, port)
    c:close()
    assert(ok, why)
end

--- Measures Usher and Redis for each case. Both start empty and run seconds apart, because the speed of a shared
--- machine varies.
local function usher_round()
    for _, case in ipairs(CASES) do
        with_cluster(function(c)
            if case[2] == "book" then loads.redis(case[1], case, options.seconds, "book") end
            if case[2] == "book" then loads.ping(case[1] .. ", PING", c, case, options.seconds) end
            load_cluster(c, case)
        end)
        if case[1] == "64 clients" then
            with_cluster(load_http)
            with_cluster(function(c, port) load_http(c, port, "tls") end)
        end
    end
    policies.round(options.seconds)
    with_cluster(rehearsal_round)
end

local function raft_round()
    lines_of({ "build/release/bench_raft_uv", "--dir", disk, "--seconds", tostring(options.seconds) }, function(r)
        record(("bare libraft, %d in flight /s"):format(r.in_flight), r.commits_per_s)
        record(("bare libraft, %d in flight p50 us"):format(r.in_flight), r.p50_us)
        record(("bare libraft, %d in flight p99 us"):format(r.in_flight), r.p99_us)
    end)
end

--- Measures Usher's journal, transport and cluster without RESP and Lua, for comparison with libraft's own.
local function cluster_round()
    local dir = cluster.directory()
    lines_of({ "build/release/bench_cluster", dir, "256", tostring(options.seconds) }, function(r)
        record(("our cluster, %d in flight /s"):format(r.in_flight), r.commits_per_s)
        record(("our cluster, %d in flight p50 us"):format(r.in_flight), r.p50_us)
        record(("our cluster, %d in flight p99 us"):format(r.in_flight), r.p99_us)
    end)
    os.execute("rm -rf '" .. dir .. "'")
end

local function etcd_round()
    return lines_of({ "tests/bench/bench_etcd.sh", "build/release/bench_etcd", "--dir", disk, "--seconds",
        tostring(options.seconds) }, function(r)
        record(("etcd, %d clients /s"):format(r.clients), r.bookings_per_s)
        record(("etcd, %d clients p50 us"):format(r.clients), r.p50_us)
    end, 3)
end

local function machine()
    local function first(path, pattern)
        local file = io.open(path)
        local text = file and file:read("a") or ""
        if file then file:close() end
        return text:match(pattern) or "?"
    end
    local _, cores = process.run { "nproc" }
    local _, where = process.run { "df", "--output=source,fstype", disk }
    print(("machine: %s, %s cores, Linux %s, data on %s"):format(
        first("/proc/cpuinfo", "model name%s*:%s*([^\n]+)"), (cores:gsub("%s", "")),
        first("/proc/version", "version (%S+)"), (where:match("\n(.-)\n") or "?"):gsub("%s+", " ")))
    local _, kind = process.run { "stat", "-f", "-c", "%T", disk }
    assert(not kind:find("tmpfs"), "the benchmark needs a real disk, and " .. disk .. " is on tmpfs")
end

machine()
policies.verify()
for round = 1, options.rounds do
    note("round %d of %d", round, options.rounds)
    note("round %d: a venue, and PostgreSQL alone", round)
    venue.round { seconds = options.seconds, build = "build/release" }
    local peers = { { "bare libraft", raft_round }, { "our cluster alone", cluster_round } }
    for i = 1, 2 do -- Alternate which system runs first.
        local peer = peers[(round + i) % 2 + 1]
        note("round %d: %s", round, peer[1])
        peer[2]()
    end
    if options.etcd then
        note("round %d: etcd", round)
        options.etcd = etcd_round()
    end
    note("round %d: usher, and Redis alone", round)
    usher_round()
end
note("store")
lines_of({ "build/release/bench_store" }, function() end)
note("policy")
lines_of({ "build/release/bench_policy" }, function(r) record("policy: " .. r.figure .. " us", r.us_each) end)

print(("\nmedians of %d round(s), %s s each"):format(options.rounds, options.seconds))
results.print_medians()
print("\nratios within a round, the median")
venue.print_ratios()
ratio("one client, p50: usher / bare libraft commit", "1 client p50 us",
    "bare libraft, 1 in flight p50 us")
for _, n in ipairs { 1, 64, 256 } do
    ratio(("%d in flight: our cluster / bare libraft, commits"):format(n),
        ("our cluster, %d in flight /s"):format(n), ("bare libraft, %d in flight /s"):format(n))
    ratio(("%d in flight: our cluster / bare libraft, p99"):format(n),
        ("our cluster, %d in flight p99 us"):format(n), ("bare libraft, %d in flight p99 us"):format(n))
end
ratio("64 clients: usher / etcd", "64 clients /s", "etcd, 64 clients /s")
ratio("64 clients: HTTP / RESP", "64 clients, HTTP /s", "64 clients /s")
ratio("64 clients: HTTPS / RESP", "64 clients, HTTPS /s", "64 clients /s")
for _, name in ipairs { "64 clients", "256 clients", "8 x 64 pipelined", loads.BATCHES[1] } do
    loads.print_redis_ratios(name, name)
end
for _, case in ipairs(CASES) do
    ratio(case[1] .. ": a booking / an empty round trip", case[1] .. " /s", case[1] .. ", PING /s")
end
policies.print_ratios()
ratio("one client: usher / etcd", "1 client /s", "etcd, 1 clients /s")
for _, clients in ipairs { "1 client", "64 clients" } do
    for _, what in ipairs { "p50", "p99" } do
        local name = clients .. ", used store"
        ratio(("%s, %s: while a policy is rehearsed / without"):format(clients, what),
            ("%s, rehearsing %s us"):format(name, what), ("%s %s us"):format(name, what))
    end
end
ratio("8 connections: BATCH of 64 / 64 pipelined", "8 x BATCH of 64 /s", "8 x 64 pipelined /s")
os.execute("rm -rf '" .. disk .. "'")
