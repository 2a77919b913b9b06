--- Creates the events of a season from a CSV file or a workbook. It checks every row before it creates an event, and it
--- skips events that already exist, so it can be run again.
---
---     usher run lua/scripts/create-season.lua @season.csv --chart hall --zone Europe/Berlin --currency EUR
local script = require "usher.script"

script.repeatable()

local NOTES_SHOWN = 20
local SYNONYMS = { start = { "start_date", "date", "day", "start_time" }, date = { "start_date", "day" },
    time = { "start_time" } }

local request = script.arguments {
    summary = "Creates an event for each row. Other columns, such as title, become its attributes.",
    args = { { "season", "file", help = "a list with the columns event and start (2027-05-01 19:30)" } },
    options = {
        { "chart", "string", help = "the chart of rows without a cell `chart`" },
        { "zone", "string", help = "the time zone of rows without a cell `zone`" },
        { "date-order", "string", meta = "dmy|mdy|ymd", help = "how to read a date such as 01/05/2027" },
        { "currency", "string", help = "the currency of rows without a cell `currency`" },
        { "rules", "string", help = "the ruleset of rows without a cell `rules`" },
        { "columns", "string", meta = "NAME=COLUMN,...", help = "the file's own names, such as start=When" },
        { "sheet", "string", help = "the sheet of a workbook" },
        { "ids", "string", meta = "PREFIX", help = "without a column `event`: IDs such as PREFIX-20270501-1930" },
    },
}

local rows, others = script.rows(request.season, request.ids and { "start" } or { "event", "start" }, {
    optional = { "event", "date", "time" }, synonyms = SYNONYMS, columns = request.columns, sheet = request.sheet })
local date_order = request.date_order or script.date_order(rows, "start") or script.date_order(rows, "date")

--- Returns a row's start, which may be spread over a column for the day and one for the time, or nil and a message.
local function start_of(row)
    local day, clock = row.start, row.time
    if row.date and script.clock(row.start) then day, clock = row.date, row.start end
    local start, problem = script.iso_date(day, date_order)
    if not start then return nil, problem end
    local own, separate = start:sub(12), clock and script.clock(clock)
    local lacks_time = own == "" or own:find "^00:00[:0]*$" -- Spreadsheets add midnight to a plain day.
    if separate and lacks_time then return start:sub(1, 10) .. " " .. separate end
    if separate and separate:sub(1, 5) ~= own:sub(1, 5) then
        return nil, ("the start `%s` and the time `%s` disagree"):format(day, clock)
    elseif lacks_time and clock and clock ~= day then
        return nil, ("`%s` is not a time of day; write it like 19:30"):format(clock)
    end
    for _, name in ipairs(own == "" and others or {}) do
        if row[name] and row[name]:find "%d:%d%d" and script.clock(row[name]) then
            return nil, ("the start has no time of day, but the column `%s` has one; use --columns time=%s")
                :format(name, name)
        end
    end
    return start
end

--- Returns the `add-event` command for a row, or nil and a message.
local function command_of(row, id, start)
    local chart, attributes = row.chart or request.chart, { zone = request.zone }
    if not chart then return nil, "no chart is given; add a column `chart`, or use --chart" end
    local command = { "add-event", "--attributes", attributes } -- `attributes` is filled in below.
    for _, option in ipairs { "currency", "rules" } do
        local value = row[option] or request[option]
        if value then table.move({ "--" .. option, value }, 1, 2, #command + 1, command) end
    end
    for name, value in pairs(row) do attributes[name] = value end -- Each column becomes an attribute.
    attributes.start = start
    attributes.event, attributes.chart, attributes.currency, attributes.rules = nil, nil, nil, nil -- Not attributes.
    return table.move({ "--", id, chart }, 1, 3, #command + 1, command)
end

--- Returns the cell that marks a row as cancelled, or nil.
local function cancellation_of(row)
    for name, cell in pairs(row) do
        if name:find "status" and script.status(cell) == "ended" then return cell end
    end
end

local commands, notes, seen, existing = {}, {}, {}, 0
local ids_by_row, counts = {}, {}

--- Returns the ID for --ids. Different rows with the same start are numbered, and equal rows get the same ID.
local function generated_id(row, start)
    local id, contents = request.ids .. "-" .. start:sub(1, 16):gsub("[:-]", ""):gsub("[ T]", "-"), json.encode(row)
    if not ids_by_row[contents] then
        counts[id] = (counts[id] or 0) + 1
        ids_by_row[contents] = counts[id] > 1 and id .. "-" .. counts[id] or id
    end
    return ids_by_row[contents]
end

--- Adds a row's command to `commands`, unless its event exists. Returns a message if the row is invalid.
local function add_row(number, row)
    local function note(text, ...) notes[#notes + 1] = ("data row %d: " .. text):format(number, ...) end
    if cancellation_of(row) then return note("left out, because it is marked `%s`", cancellation_of(row)) end
    local start, problem = start_of(row)
    if not start then return problem end
    local id = request.ids and generated_id(row, start) or row.event
    if seen[id] then return ("event %s is also in data row %d"):format(id, seen[id]) end
    seen[id] = number
    local event = usher.call("event", "--", id)
    if event then
        existing = existing + 1
        local stored = (event.attributes or {}).start
        if stored ~= start then note("event %s exists, and keeps its start (%s)", id, stored or "none") end
        return nil
    end
    local command, why = command_of(row, id, start)
    if not command then return why end
    if #start == 10 then note("%s has no time of day, so it starts at 00:00", start) end
    commands[#commands + 1] = command
    return (select(2, usher.call("add-event", "--dry-run", table.unpack(command, 2))))
end

for number, row in ipairs(rows) do
    local problem = add_row(number, row)
    if problem then return nil, ("data row %d: %s; nothing was created"):format(number, problem), "BADARG" end
end

local failures = script.batch(commands)
for i = 1, math.min(#notes, NOTES_SHOWN) do print(notes[i]) end
if #notes > NOTES_SHOWN then print(("and %d more notes"):format(#notes - NOTES_SHOWN)) end
print(("events created: %d, already there: %d"):format(#commands - #failures, existing))
if failures[1] then return nil, failures[1].message, failures[1].code, failures[1].hint end
