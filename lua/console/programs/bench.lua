--- Implements `usher bench`. It creates its own chart and events, lets src/console/programs/bench send requests to the
--- leader, and reports. It then removes the events, because their bookings would dwarf the real data of a cluster.
local cluster = require "console.connection.cluster"
local host = require "base.host"
local native = require "console.native"
local program = require "console.program"

local SEATS_PER_EVENT, SEATS_PER_ROW = 20000, 100 -- The same as in bench_load.h.

local function settings_of(o)
    local now_us = os.time() * 1000000 + math.floor(native.now_ms() * 1000) % 1000000
    local settings = require("base.collections").copy(o)
    settings.json, settings.progress = o.format == "json", native.is_terminal(io.stderr)
    settings.run = ("%x"):format(now_us)
    return settings
end

--- Appends the ID of each event that it has created to `events`.
local function create_events(connection, settings, chart, events)
    local rows = {}
    for i = 1, SEATS_PER_EVENT // SEATS_PER_ROW do rows[i] = { row = "R" .. i .. "-", seats = SEATS_PER_ROW } end
    connection:call { "add-chart", chart, host.json.encode(rows) }
    local seats_needed = (settings.mode == "book" or settings.mode == "hold") and settings.requests or 1
    for i = 1, math.ceil(seats_needed / SEATS_PER_EVENT) do
        local event = chart .. "-" .. i
        connection:call { "add-event", event, chart }
        events[i] = event
    end
end

local function remove_events(connection, chart, events)
    for _, event in ipairs(events) do
        local words = { "remove-event", event, "--cancel-orders" }
        local _, problem = program.try(function()
            return require "console.connection.remaining_steps"(connection, words, connection:call(words))
        end)
        if problem then
            program.note(("could not remove the events %s-*:"):format(chart))
            return native.print_error(problem)
        end
    end
    program.try(connection.call, connection, { "remove-chart", chart })
end

--- Nothing takes a payment out of the ledger again, so a booking must be free.
local function check_books(connection, settings, event)
    if settings.keep or settings.mode == "hold" or settings.mode == "seats" then return end
    local trial = program.try(connection.call, connection, { "book", event, "u0", "R1-1", "--dry-run" })
    local price = trial and host.json.decode(trial).price
    if (price or 0) == 0 then return end
    program.fail("CONFLICT", "the policy gives the bookings a price, so their payments would stay in the ledger",
        "use --mode hold or --mode seats, or measure a staging copy with --keep")
end

local function measure(connection, settings)
    local report, stages = require "console.bench.report", require "console.bench.stages"
    settings.address = host.json.decode(connection:call { "status" }).leader
        or program.fail("NOQUORUM", "the cluster has no leader")
    local nodes, problem
    local result = native.generate_load(settings, function()
        nodes = settings.stages and stages.begin(connection, settings)
    end)
    if result.broken then
        problem = { code = "IO", message = settings.address .. ": " .. result.broken }
    elseif nodes then
        problem = select(2, program.try(stages.fetch, nodes))
    end
    program.say(report[settings.json and "json" or "text"](settings, result, nodes))
    if problem then error(problem) end
    if result.failed > 0 then
        program.fail("INTERNAL", ("%d requests failed: %s"):format(result.failed, result.first_failure))
    end
end

local function run(o, settings)
    local connection <close> = cluster.connect(o)
    local chart, events = "bench-" .. settings.run, {}
    local _, problem = program.try(function()
        create_events(connection, settings, chart, events)
        check_books(connection, settings, events[1])
        measure(connection, settings)
    end)
    if events[1] and not settings.keep then remove_events(connection, chart, events) end
    if problem then error(problem) end
end

---@type Program
return {
    position = 60, since = "0.1.0", summary = "Measure throughput and latency",
    description = "Generates load on a running cluster and prints the throughput and latencies. It creates its own "
        .. "events and removes them afterwards. It refuses to book seats that have a price, unless you pass `--keep`.",
    example = "usher bench --clients 4 --requests 1000",
    options = {
        { "mode", { "book", "hold", "hot", "seats" }, default = "book", help = "`book` and `hold` take each seat once. "
            .. "In `hot`, all clients compete for ten seats. `seats` reads a seat map" },
        { "clients", "int", min = 1, max = 10000, default = 64, help = "the number of connections" },
        { "pipeline", "int", min = 1, max = 10000, default = 1,
            help = "the number of outstanding requests on each connection" },
        { "batch", "int", min = 1, max = 10000, default = 1, help = "send N requests in each `BATCH`" },
        { "seconds", "int", min = 1, max = 3600, default = 5, help = "the duration" },
        { "requests", "int", min = 1, max = 50000000, default = 1000000, help = "the maximum number of requests" },
        { "stages", "bool", help = "also show how long each node spent in each stage of a request" },
        { "keep", "bool", help = "leave the events in the cluster, and their payments in its ledger" },
    },
    run = function(o)
        cluster.resolve(o)
        program.amending(program.as_failure, run, o, settings_of(o))
    end,
}
