--- Measures a node that has a coach company's year: its memory, the work that reads the whole state, a restart, joining
--- and a failover. Redis and Tarantool then restart with equivalent data.
---
---     ./dev bench year [EVENTS [ORDERS]]
---
--- The default is 250,000 events with eight orders each, which needs 10 GB of memory and 15 GB of disk. Each figure is
--- a line of JSON. `cpu_seconds` includes the client, and `stall_ms` is the longest wait for a PING.
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local node_cpu = require "tests.bench.node_cpu"
local peers = require "tests.bench.year.peers"
local process = require "spec.support.process"

cluster.usher = os.getenv "USHER" or "build/release/usher"
local events = math.tointeger(tonumber(arg[1] or 250000))
local orders = events and math.tointeger(tonumber(arg[2] or events * 8))
if not orders or events < 100 or orders < events or orders > 20 * events then
    io.stderr:write "usage: ./dev bench year [EVENTS [ORDERS]], with at least 100 events and 1 to 20 orders for each\n"
    os.exit(2)
end
local year = require "tests.bench.year.data"(events, orders, os.time())

local SECONDS_MAX, BATCH, LAST_TRIP = 3600, 1000, year.event(events - 1).id
local SNAPSHOTS, AFTER_PREVIEW_SECONDS = 5, 60
local POLICY = [[local rules = require "usher.rules"
return policy { rules = { rules.max_per_customer(20) }, price = rules.price_zones { default = 1900 },
    charges = { { text = "Service", per = "order", price = 100 }, { text = "VAT", percent = 7, included = true } } }]]

local c = cluster.new { start = false }
local _ <close> = setmetatable({}, { __close = function() c:close() end })
local function pid_of(i) return c.nodes[i].process.pid end

-- ---- Measuring ----

local function megabytes(pid) return files.read(("/proc/%d/status"):format(pid)):match "VmRSS:%s*(%d+)" // 1024 end

--- Returns the CPU time of the first node, and of this program's children that have ended.
local function cpu_seconds()
    local own, kernel = files.read "/proc/self/stat":match("%) " .. ("%S+ "):rep(13) .. "(%d+) (%d+)")
    return node_cpu.process_seconds(pid_of(1)) + (own + kernel) / 100
end

local function report(figure, began, members, ...)
    print(('{"figure":"%s","seconds":%.2f' .. members .. "}"):format(figure, process.now() - began, ...))
    io.stdout:flush()
end

local function report_process(figure, pid, began)
    report(figure, began, ',"cpu_seconds":%.2f,"memory_mb":%d', node_cpu.process_seconds(pid), megabytes(pid))
end

local failures = 0

--- The filling takes minutes, so one failure must not cost the other figures.
local function attempt(what, work, ...)
    local ok, problem = pcall(work, ...)
    if ok then return end
    failures = failures + 1
    io.stderr:write(("%s failed: %s\n"):format(what, problem))
end

--- Sends PING to the first node until `is_done` returns true, and returns the longest wait in seconds.
local function ping_until(what, is_done)
    local stall, link = 0, assert(c:connect(1, SECONDS_MAX))
    process.wait_for(what, SECONDS_MAX, function()
        local sent = process.now()
        assert(link:call "PING")
        stall = math.max(stall, process.now() - sent)
        return is_done()
    end)
    link:close()
    return stall
end

--- Runs `usher` with these arguments, whose output must contain `expected`.
local function run_client(figure, expected, ...)
    local began, cpu = process.now(), cpu_seconds()
    os.remove(c.dir .. "/output")
    local client = process.start({ cluster.usher, ... },
        { out = c.dir .. "/output", env = { USHER_ADDR = c.nodes[1].address, TMPDIR = c.dir } })
    local stall = ping_until(figure, function() return client:ended() end)
    assert(client:ended() == 0 and client:output():find(expected, 1, true), client:output())
    report(figure, began, ',"cpu_seconds":%.2f,"stall_ms":%.0f', cpu_seconds() - cpu, stall * 1000)
end

local function measure(figure, ...) attempt(figure, run_client, figure, ...) end

local function await(i, ...)
    local words = { ... }
    process.wait_for(words[1], SECONDS_MAX, function()
        assert(c:running(i), c:logs())
        return c:call(i, table.unpack(words))
    end)
end

-- ---- The year ----

local function stamp(seconds) return os.date("!%Y-%m-%dT%H:%M:%SZ", seconds) end

local function send_all(count, line_of)
    local link = assert(c:connect(1, SECONDS_MAX))
    for first = 0, count - 1, BATCH do
        local lines = {}
        for i = first, math.min(first + BATCH, count) - 1 do lines[#lines + 1] = line_of(i) end
        assert(link:write(table.concat(lines, "\r\n") .. "\r\nPING\r\n"))
        repeat -- Decoding the responses would take longer than the requests. Later steps count the orders.
            link.buffer = link.buffer:sub(-6)
            assert(link:fill(process.now() + SECONDS_MAX))
        until link.buffer:sub(-7) == "+PONG\r\n"
    end
    link:close()
end

local function fill()
    local began = process.now()
    await(1, "deploy-policy", POLICY)
    c:must(1, "add-chart", "coach", "A 1-10; B 1-10; C 1-10; D 1-10; E 1-10")
    send_all(events, function(e)
        local event = year.event(e)
        return ([[add-event %s coach --currency EUR --attributes '{"title":"%s","route":"%s","start":"%s"}']])
            :format(event.id, event.title, event.route, stamp(event.start))
    end)
    send_all(orders, function(o)
        local order = year.order(o)
        return ("book %s %s %s --metadata '%s' --method card --reference %s --booked-at %s"):format(order.event,
            order.customer, table.concat(order.seats, " "), order.metadata, order.reference, stamp(order.paid_at))
    end)
    report_process("filling", pid_of(1), began)
end

local function file(name, text)
    files.write(c.dir .. "/" .. name, text)
    return c.dir .. "/" .. name
end

--- Measures two dry runs, and the node's memory before them and a minute after the first. The pings go on during that
--- minute, because the node frees its copy after the client has ended.
local function preview()
    local script = file("book.lua", ('assert(usher.call("book", %q, "ann", "E1"))'):format(LAST_TRIP))
    local before = megabytes(pid_of(1))
    run_client("dry run", "booked", "run", "--dry-run", script)
    local began = process.now()
    local stall = ping_until("a minute has passed", function() return process.now() > began + AFTER_PREVIEW_SECONDS end)
    report("after the dry run", began, ',"stall_ms":%.0f,"memory_mb":%d,"before_mb":%d', stall * 1000,
        megabytes(pid_of(1)), before)
    run_client("next dry run", "booked", "run", "--dry-run", script)
end

local function read_everything()
    for i = 1, SNAPSHOTS do
        c:must(1, "set", "snapshots", tostring(i)) -- An unchanged state would need no snapshot.
        measure("snapshot", "", "snapshot")
    end
    measure("script over all orders", tostring(orders), "run",
        file("count.lua", 'local n = 0 for _ in usher.each "orders" do n = n + 1 end print(n)'))
    measure("backup", "is complete", "backup", c.dir .. "/year.usher")
    measure("SQL query", tostring(orders * year.price), "sql", "SELECT sum(amount) FROM payments", "-w", "csv")
    measure("export", tostring(orders), "export", c.dir .. "/year.db", "--contacts", "-w", "json")
    attempt("the dry runs", preview)
    measure("scratch", "booked", "console", "-c", "scratch", "-c", ("book %s ann E1"):format(LAST_TRIP))
    measure("policy deploy", "", "policy", "deploy", file("policy.lua", (POLICY:gsub("20", "21"))), "--yes")
end

local function restart()
    c.nodes[1].process:terminate()
    c.nodes[1].process:wait(SECONDS_MAX)
    local began = process.now()
    c:start(1)
    await(1, "event", LAST_TRIP, "--linearizable")
    report_process("restart", pid_of(1), began)
end

local function join(i)
    c:start(i)
    await(i, "status")
    local began = process.now()
    run_client("add-node, on the leader", "", "add-node", c.nodes[i].address, "--timeout", "600s")
    await(i, "event", LAST_TRIP)
    report_process("joining", pid_of(i), began)
end

local function fail_over()
    c:ready(SECONDS_MAX)
    c:lead(3)
    local began = process.now()
    c.nodes[3].process:kill()
    await(1, "book", LAST_TRIP, "ann", "E1", "--request", "after-the-kill")
    report("failover", began, "")
    c:kill(3)
    c:lead(1)
end

local all_nodes = files.read(c.config)
files.write(c.config, (all_nodes:gsub('(nodes = { "[^"]*")[^}]*', "%1")))
c:start(1)
fill()
read_everything()
attempt("the feed", require "tests.bench.year.feed", c, year, report)
restart()
files.write(c.config, all_nodes)
attempt("the cluster", function()
    join(2)
    join(3)
    fail_over()
end)
measure("retiring a quarter", "orders", "retire", c.dir .. "/old.db", "--yes",
    "--before", os.date("!%Y-%m-%d", year.first_quarter_ends))
for i = 1, #c.nodes do
    if c:running(i) then c:kill(i) end
end
attempt("Redis", peers.redis, year, c.dir, report_process)
attempt("Tarantool", peers.tarantool, year, c.dir, report_process)
assert(failures == 0, "some figures are missing")
