--- Measures durable jobs on three nodes: `./dev bench jobs [enqueue|deliver|backlog] [SCALE]`. Without a name, it runs
--- all three parts. SCALE multiplies every count and duration, and defaults to 1. Each result is one JSON line.
---
--- * `enqueue` compares the booking rate with a hook that enqueues a delayed job and with an empty hook.
--- * `deliver` measures how many jobs per second run and are recorded, with an empty handler and with an HTTP request.
--- * `backlog` compares bookings, `jobs`, `doctor` and `/metrics` with and without 1,000,000 waiting jobs.
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local process = require "spec.support.process"
local receiver = require "spec.support.receiver"
local node_cpu = require "tests.bench.node_cpu"
local json = require "cjson"

cluster.usher = os.getenv "USHER" or "build/release/usher"
local scale = tonumber(arg[#arg]) or 1
local only = not tonumber(arg[1]) and arg[1]

local EMPTY_HOOK = "function() end"
local ENQUEUE_HOOK = 'function(tx, order) tx:enqueue("remind", { order = order.id }, { delay = "1h" }) end'
local POLICY = [[return policy { name = "bench", hooks = { take = %s }, commands = {
    command { name = "fill", kind = "transaction", access = "admin", summary = "Enqueue 1,000 jobs",
        args = { { "name", "string" }, { "delay", "duration" } },
        run = function(tx, req)
            local options = { delay = req.delay .. "ms" }
            for _ = 1, 1000 do tx:enqueue(req.name, { order = "7H2K7H2K7H2K7" }, options) end
            return {}
        end },
} }]]
local SCRIPT = [[
on_job("nothing", function() end)
on_job("remind", function() end)
on_job("post", function(job) assert(assert(http { url = %q, body = job.data }).status == 204) end)]]

local function round(number) return math.floor(number * 100 + 0.5) / 100 end

local function median(list)
    table.sort(list)
    return list[(#list + 1) // 2]
end

--- Calls `work(cluster, http_port)` with a new cluster whose `take` hook is `hook`, and returns its results.
local function with_cluster(hook, work)
    local server, dir, port = receiver.start(function() return 204 end), cluster.directory(), cluster.free_port(3)
    cluster.write(dir .. "/policy.lua", POLICY:format(hook))
    cluster.write(dir .. "/jobs.lua", SCRIPT:format(server.url))
    local c = cluster.new { profile = ("policy = %q, scripts = { %q }, outgoing = { %q }, web = { listen = %q }")
        :format(dir .. "/policy.lua", dir .. "/jobs.lua", server.url, "localhost:" .. port) }
    process.wait_for("the cluster accepts jobs", 20, function() return c:call(1, "jobs", "resume") end)
    local results = table.pack(pcall(work, c, port))
    c:close()
    server.close()
    os.execute(("rm -r '%s'"):format(dir))
    assert(results[1], results[2])
    return table.unpack(results, 2, results.n)
end

--- Books seats, and returns the bookings per second and the CPU microseconds of all nodes per booking.
local function book(c, clients, pipeline)
    local function cpu() local own, kernel = node_cpu.seconds(c) return own + kernel end
    local before = cpu()
    local status, out, err = c:run("bench", "--clients", tostring(clients), "--pipeline", tostring(pipeline),
        "--seconds", "2", "--requests", tostring(math.ceil(400000 * scale)), "-w", "json", "--keep")
    assert(status == 0, out .. err)
    local result = json.decode(out)
    assert(result.refused == 0 and result.failed == 0, out)
    return result.per_second, (cpu() - before) * 1e6 / result.requests
end

--- Enqueues `count` jobs, rounded up to whole thousands, and returns their number.
local function fill(c, name, count, delay)
    local client, thousands = assert(c:connect(c:leader(), 60)), math.ceil(count * scale / 1000)
    for _ = 1, thousands do assert(client:call("fill", name, delay)) end
    client:close()
    return thousands * 1000
end

local parts = {}

function parts.enqueue()
    for _, load in ipairs { { 64, 1 }, { 8, 64 } } do
        local function measure(c) return book(c, load[1], load[2]) end
        local ratios, empty, enqueuing, empty_us, enqueuing_us = {}, nil, nil, nil, nil
        for i = 1, scale < 1 and 1 or 3 do
            empty, empty_us = with_cluster(EMPTY_HOOK, measure)
            enqueuing, enqueuing_us = with_cluster(ENQUEUE_HOOK, measure)
            ratios[i] = enqueuing / empty
        end
        print(json.encode { part = "enqueue", clients = load[1], pipeline = load[2],
            median_ratio = round(median(ratios)), empty_hook_per_second = empty, enqueuing_per_second = enqueuing,
            empty_hook_cpu_us = round(empty_us), enqueuing_cpu_us = round(enqueuing_us) })
    end
end

function parts.deliver()
    with_cluster(EMPTY_HOOK, function(c)
        for _, name in ipairs { "nothing", "post" } do
            c:must(1, "jobs", "pause")
            local count, start = fill(c, name, 20000, "0"), process.now()
            c:must(1, "jobs", "resume")
            process.wait_for("all jobs are done", 120, function() return #c:must(1, "jobs") == 0 end)
            print(json.encode { part = "deliver", handler = name, jobs = count,
                per_second = math.floor(count / (process.now() - start)) })
        end
    end)
end

--- Returns the median time of a call in milliseconds.
local function time_ms(call)
    local times = {}
    for i = 1, 21 do
        local start = process.now()
        assert(call())
        times[i] = (process.now() - start) * 1000
    end
    return round(median(times))
end

function parts.backlog()
    for _, count in ipairs { 1000, 1000000 } do
        with_cluster(ENQUEUE_HOOK, function(c, port)
            local result, leader = { part = "backlog", waiting = fill(c, "remind", count, "1d") }, c:leader()
            local client = assert(c:connect(leader, 60))
            result.jobs_ms = time_ms(function() return client:call "jobs" end)
            result.first_page_ms = time_ms(function() return client:call("jobs", "list", "--state", "waiting") end)
            result.doctor_ms = time_ms(function() return client:call "doctor" end)
            result.metrics_with_curl_ms = time_ms(function() return curl.new(port):get(leader, "/metrics") == 200 end)
            client:close()
            result.bookings_per_second = book(c, 64, 1)
            result.pipelined_per_second = book(c, 8, 64)
            print(json.encode(result))
        end)
    end
end

if only and not parts[only] then
    io.stderr:write("usage: ./dev bench jobs [enqueue|deliver|backlog] [SCALE]\n")
    os.exit(2)
end
for _, name in ipairs(only and { only } or { "enqueue", "deliver", "backlog" }) do parts[name]() end
