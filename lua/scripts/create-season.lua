--- Creates the events of a season from a CSV file. It checks every row before it creates an event, and it skips events
--- that already exist, so it can be run again.
---
---     usher run lua/scripts/create-season.lua @season.csv --chart hall --zone Europe/Berlin --currency EUR
local script = require "usher.script"

local request = script.arguments {
    summary = "Creates an event for each row. Other columns, such as title, become its attributes.",
    args = { { "season", "file", help = "a CSV file with the columns event and start (2027-05-01 19:30)" } },
    options = {
        { "chart", "string", help = "the chart of rows without a cell `chart`" },
        { "zone", "string", help = "the time zone of rows without a cell `zone`" },
        { "date-order", "string", meta = "dmy|mdy", help = "how to read a date such as 01/05/2027" },
        { "currency", "string", help = "the currency of rows without a cell `currency`" },
        { "rules", "string", help = "the ruleset of rows without a cell `rules`" },
    },
}

--- Returns the `add-event` command for one row of the input file, or nil and an error message.
local function command_of(row)
    local chart, attributes = row.chart or request.chart, { zone = request.zone }
    if not chart then return nil, "no chart is given; add a column `chart`, or use --chart" end
    local command = { "add-event", "--attributes", attributes } -- `attributes` is filled in below.
    for _, option in ipairs { "currency", "rules" } do
        local value = row[option] or request[option]
        if value then table.move({ "--" .. option, value }, 1, 2, #command + 1, command) end
    end
    for name, value in pairs(row) do attributes[name] = value end -- Each column becomes an attribute.
    local start, problem = script.iso_date(row.start, request.date_order)
    if not start then return nil, problem end
    attributes.start = start
    attributes.event, attributes.chart, attributes.currency, attributes.rules = nil, nil, nil, nil -- Not attributes.
    return table.move({ "--", row.event, chart }, 1, 3, #command + 1, command)
end

local rows, commands, seen = script.rows(request.season, { "event", "start" }), {}, {}
for number, row in ipairs(rows) do
    local command, problem = command_of(row)
    if seen[row.event] then
        problem = ("event %s is also in data row %d"):format(row.event, seen[row.event])
    elseif command and not usher.call("event", "--", row.event) then
        problem = select(2, usher.call("add-event", "--dry-run", table.unpack(command, 2)))
        commands[#commands + 1] = command
    end
    if problem then return nil, ("data row %d: %s; nothing was created"):format(number, problem), "BADARG" end
    seen[row.event] = number
end

local failures = script.batch(commands)
print(("events created: %d, already there: %d"):format(#commands - #failures, #rows - #commands))
if failures[1] then return nil, failures[1].message, failures[1].code, failures[1].hint end
