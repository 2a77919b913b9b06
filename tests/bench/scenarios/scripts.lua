--- Measures what an admin's script costs on three nodes, beside its limit: the same commands from a client.
---
---     ./dev bench scripts [ORDERS [CREDITED [FOLDER]]]
---
--- The state has ORDERS orders (200,000), and each script credits CREDITED of them (5,000, in hundreds). The program is
--- that in build/release. The ratios of dry runs leave out the start, which copies the state.
package.path = "./?.lua;" .. package.path
local cluster = require "spec.support.cluster"
local json = require "cjson"
local node_cpu = require "tests.bench.node_cpu"
local process = require "spec.support.process"

local EVENTS_MIN, PIPELINE = 4, 250
local READ_ROUNDS = 7 -- The first copy of the state is slower, because it gets its memory from the kernel.
local orders, credited = math.tointeger(tonumber(arg[1] or 200000)), math.tointeger(tonumber(arg[2] or 5000))
if not (orders and credited and credited > 0 and credited % 100 == 0 and orders >= EVENTS_MIN * credited) then
    io.stderr:write("usage: ./dev bench scripts [ORDERS [CREDITED [FOLDER]]], with four times as many ORDERS or more\n")
    os.exit(2)
end
cluster.usher = (arg[3] or "build/release") .. "/usher"

local COMMANDS = [[local commands = {}
    for order in usher.each("orders", { event = arg[1], status = "booked" }) do
        commands[#commands + 1] = { "goodwill", order.id, order.price // 10, "--reason", "Late" }
    end ]]
local SCRIPTS = {
    units = [[local script = require "usher.script"
        for order in script.units("credit", usher.each("orders", { event = arg[1], status = "booked" })) do
            assert(usher.goodwill { order.id, order.price // 10, reason = "Late" })
        end]],
    batch = COMMANDS .. 'assert(#require("usher.script").batch(commands) == 0)',
    unsent = COMMANDS .. 'assert(usher.set { "note", #commands })',
    one = [[assert(usher.set { "note", 1 })]],
    sum = [[local sum = 0
        for order in usher.each("orders", { status = "booked" }) do sum = sum + order.price end
        print(sum)]],
}

local c = cluster.new {}
local _ <close> = setmetatable({}, { __close = function() c:close() end })
local leader = c:leader()
local client = assert(c:connect(leader, 300))

--- Sends `words_of(i)` for each order of an event, `depth` requests at a time, and returns the IDs of the orders.
local function send(depth, words_of)
    local ids = {}
    for first = 1, credited, depth do
        local last, part = math.min(first + depth - 1, credited), { write = table.insert }
        for i = first, last do client.send(part, table.unpack(words_of(i))) end
        assert(client:write(table.concat(part)))
        for i = first, last do ids[i] = assert(client:receive()):match '"order":"(%w+)"' end
    end
    return ids
end

local function sell(event)
    c:must(leader, "add-event", event, "hall", "--currency", "EUR")
    return send(PIPELINE, function(i)
        return { "book", event, event .. "-" .. i, ("R%d-%d"):format((i - 1) // 100 + 1, (i - 1) % 100 + 1),
            "--method", "card" }
    end)
end

local function credit(ids, depth)
    send(depth, function(i) return { "goodwill", ids[i], "250", "--reason", "Late", "--request", depth .. ids[i] } end)
end

local function run(name, event, ...)
    local path = ("%s/%s.lua"):format(c.dir, name)
    cluster.write(path, SCRIPTS[name])
    local argv = { cluster.usher, "run", "--yes", "--at", c.nodes[leader].address, ... }
    table.move({ path, event }, 1, 2, #argv + 1, argv)
    local status, _, err = process.run(argv, { seconds = 600 })
    assert(status == 0, err)
end

---@return { seconds: number, cpu: number } cost The medians of the rounds. `cpu` is the leader's, in seconds.
local function measure(name, count, rounds, work, ...)
    local pid, seconds, cpu = c.nodes[leader].process.pid, {}, {}
    for i = 1, rounds do
        local began, before = process.now(), node_cpu.process_seconds(pid)
        work(...)
        seconds[i], cpu[i] = process.now() - began, node_cpu.process_seconds(pid) - before
    end
    table.sort(seconds)
    table.sort(cpu)
    local cost = { seconds = seconds[(rounds + 1) // 2], cpu = cpu[(rounds + 1) // 2] }
    print(("%-34s %7.2f s %10.1f us each   the leader's CPU %6.2f s"):format(name, cost.seconds,
        cost.seconds / count * 1e6, cost.cpu))
    return cost
end

local function print_ratio(text, a, b, start)
    start = start or { seconds = 0, cpu = 0 }
    print(("%-34s %7.2f in time, %.2f in the leader's CPU"):format(text, (a.seconds - start.seconds) / b.seconds,
        (a.cpu - start.cpu) / b.cpu))
end

local rows = {}
for i = 1, credited // 100 do rows[i] = { row = ("R%d-"):format(i), seats = 100 } end
c:must(leader, "add-chart", "hall", json.encode(rows))
c:must(leader, "deploy-policy", "return policy { price = function() return 2500 end }")
local ids = sell "e1"
for i = 2, orders // credited do sell("e" .. i) end

local pipelined = measure("credits, pipelined by a client", credited, 1, credit, ids, PIPELINE)
local singly = measure("the same, one at a time", credited, 1, credit, ids, 1)
local batch = measure("credits, by script.batch", credited, 1, run, "batch", "e2")
local units = measure("credits, by a script with units", credited, 1, run, "units", "e3")
local unsent = measure("the batch's start and reading", credited, READ_ROUNDS, run, "unsent", "e4")
local start = measure("a dry run of one write", 1, READ_ROUNDS, run, "one", nil, "--dry-run")
local dry_batch = measure("a dry run of the batch", credited, READ_ROUNDS, run, "batch", "e4", "--dry-run")
local dry_units = measure("a dry run of the units", credited, READ_ROUNDS, run, "units", "e4", "--dry-run")
measure("a sum over all orders", orders // credited * credited, READ_ROUNDS, run, "sum")
print ""
print_ratio("script.batch / pipelined", batch, pipelined)
print_ratio("the same, after start and reading", batch, pipelined, unsent)
print_ratio("units / one at a time", units, singly)
print_ratio("the batch: dry run / real run", dry_batch, batch, start)
print_ratio("the units: dry run / real run", dry_units, units, start)
