--- Implements `usher bench`. It creates its own chart and events, lets src/console/programs/bench send requests to the
--- leader, and reports. It then removes the events, because their bookings would dwarf the real data of a cluster.
local cluster = require "console.connection.cluster"
local host = require "base.host"
local native = require "console.native"
local program = require "console.program"

local HELP = [[
usage: usher bench [--mode book|hold|hot|seats] [--clients N] [--pipeline N] [--batch N]
                   [--seconds N] [--requests N] [--stages] [--json] [--keep] [--at ADDR]
                   [--user NAME]
Sends requests to the leader and prints throughput and latency. It creates its own events
and removes them unless you pass --keep. Modes: book and hold reserve each seat once, hot
competes for the same ten seats, and seats reads a seat map. --batch sends N requests in
each BATCH. --stages shows each node's time per request by stage, and where requests waited.
Defaults: book, 64 clients, pipeline 1, no BATCH, 5 seconds, at most 1,000,000 requests.
]]

local SEATS_PER_EVENT, SEATS_PER_ROW = 20000, 100 -- The same as in bench_load.h.
local FLAGS = { json = true, keep = true, stages = true }
local MAXIMA = { seconds = 3600, requests = 50000000, clients = 10000, pipeline = 10000, batch = 10000 }
local MODES = { book = true, hold = true, hot = true, seats = true }

local function option_value(name, word)
    if name == "mode" then return MODES[word] and word end
    local number = MAXIMA[name] and program.integer(word)
    return number and number >= 1 and number <= MAXIMA[name] and number
end

---@return table
local function read_settings(o)
    local now_us = os.time() * 1000000 + math.floor(native.now_ms() * 1000) % 1000000
    local settings = { mode = "book", clients = 64, pipeline = 1, batch = 1, requests = 1000000, seconds = 5,
        json = o.format == "json", user = o.user, password = o.password, progress = native.is_terminal(io.stderr),
        run = ("%x"):format(now_us) }
    while o.args[1] do
        local word = table.remove(o.args, 1)
        local name = word:match "^%-%-(.*)$"
        settings[name] = FLAGS[name] or option_value(name, table.remove(o.args, 1)) or program.fail_with_usage(
            ("usher bench: %s is not an option, or its value is missing or invalid\n%s"):format(word, HELP))
    end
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
        measure(connection, settings)
    end)
    if events[1] and not settings.keep then remove_events(connection, chart, events) end
    if problem then error(problem) end
end

---@type Program
return {
    position = 60,
    usage = "usher bench [--at ADDR] [--mode MODE] [--clients N]...   measure speed (usher bench --help)\n",
    help = HELP,
    run = function(o)
        cluster.resolve(o)
        program.amending(program.as_failure, run, o, read_settings(o))
    end,
}
