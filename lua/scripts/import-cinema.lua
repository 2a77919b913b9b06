--- Imports a cinema's theaters, movies and showtimes as charts and events:
---     usher run lua/scripts/import-cinema.lua @lua/scripts/cinema.json [Europe/Helsinki | 2026-05-01+03:00]
--- Each theater becomes the chart `theater-ID`, and each showtime the event `ID`. Paid seats become bookings of the
--- customer `import`. Running the script again adds only what is new.
---
--- Each event gets its start time in the attribute `start`. The optional second argument is the time zone of the file's
--- local times (UTC by default). That argument can also be a date with a UTC offset. The script then shifts all
--- showtimes by whole days, so that the first showtime is on that date. A third argument is the events' currency, such
--- as EUR, without which nobody can pay online.
local time = require "usher.time"
require("usher.script").repeatable()

if not arg[1] then
    print("usage: usher run import-cinema.lua @cinema.json [ZONE | DATE+OFFSET] [CURRENCY]")
    exit(2)
end

local cinema, why = json.decode(arg[1])
if type(cinema) ~= "table" then return nil, "the cinema file is not valid JSON: " .. tostring(why), "BADARG" end

-- Parse a date with a UTC offset, such as "2026-05-01+03:00". The showtimes are shifted to start on that date.
local first, offset = (arg[2] or ""):match "^(%d%d%d%d%-%d%d%-%d%d)([+-]%d%d:%d%d)$"
local zone = not first and arg[2] or nil
local added, kept, booked, lapsed = 0, 0, 0, 0

--- Converts an ID to text. Some programs write the ID 1 as 1.0.
local function id_of(value) return tostring(value ~= nil and math.tointeger(value) or value) end

--- Checks and counts the result of adding a chart or event. Returns true if it was added, and false if it already
--- exists. Any other failure raises an error whose message starts with `what`.
local function is_new(what, made, message, code, hint)
    if made then
        added = added + 1
    elseif code == "CONFLICT" then
        kept = kept + 1
    else
        error({ message = what .. ": " .. message, code = code, hint = hint }, 0)
    end
    return made ~= nil
end

--- Stops the import with a BADARG error.
local function reject(message, hint) error({ message = message, code = "BADARG", hint = hint }, 0) end

--- Returns the event attribute `start` for a showtime, or rejects an invalid time. A local time is converted to UTC if
--- the command line gave a `zone`. If the command line gave a date (`first`), the time must be a string.
local function start_of(showtime)
    local text = showtime.time
    if not first and (text == nil or math.type(text) == "integer") then return text end
    local what = ("showtime %s: the time %s"):format(id_of(showtime.id), text == nil and "null" or json.encode(text))
    if type(text) ~= "string" or not pcall(time.ms, text) then
        reject(what .. " is not valid", 'write it as "2027-07-01 19:00"')
    end
    local is_local = pcall(time.ms, text, "+00:00") -- This call fails if the text already has an offset or zone.
    if not zone or not is_local then return text end
    local exists, ms = pcall(time.ms, text, zone)
    if not exists then reject(("%s does not exist in %s"):format(what, zone), "the clocks go forward at that time") end
    local utc = time.date(ms)
    return ("%sT%sZ"):format(utc.date, utc.time)
end

--- Validates all showtimes and the second argument (a time zone or a date). It runs before anything is imported.
local function check_input()
    local known, problem = pcall(time.date, 0, zone)
    if not known then reject(problem) end
    if first and not pcall(time.ms, first .. "T00:00" .. offset) then
        reject(arg[2] .. " is not a date with an offset")
    end
    for i, showtime in ipairs(cinema.showtimes or {}) do
        if type(showtime) ~= "table" or showtime.id == nil or showtime.theaterId == nil then
            reject(("showtime number %d needs an id and a theaterId"):format(i))
        end
        start_of(showtime)
    end
end

--- Shifts all showtimes by whole days, so that the earliest is on the date `first`. Adds the UTC offset `offset`.
local function move_showtimes(showtimes)
    local earliest = math.huge
    for _, showtime in ipairs(showtimes) do earliest = math.min(earliest, time.ms(showtime.time:sub(1, 10))) end
    for _, showtime in ipairs(showtimes) do
        local moved = time.date(time.ms(showtime.time) - earliest + time.ms(first))
        showtime.time = ("%sT%s%s"):format(moved.date, moved.time, offset)
    end
end

--- Creates the event for a showtime and books its paid seats, unless the event already exists.
local function add_showtime(showtime, movie)
    local id, theater = id_of(showtime.id), id_of(showtime.theaterId)
    local about = { title = movie.title, duration = tonumber(movie.duration) or movie.duration, time = showtime.time,
        start = start_of(showtime), zone = zone, theater = showtime.theaterId }
    local chart = "theater-" .. theater
    local event = { id = id, chart = chart, attributes = about, currency = arg[3] }
    if not is_new("showtime " .. id, usher.add_event(event)) then return end
    for seat, reserved in pairs(showtime.reservedSeats or {}) do
        if reserved.paid then
            local order, message, code, hint = usher.book { id, "import", seat }
            if not order then error({ message = "showtime " .. id .. ": " .. message, code = code, hint = hint }, 0) end
            booked = booked + 1
        else
            lapsed = lapsed + 1
        end
    end
end

--- Adds the cinema's theaters as charts and its showtimes as events.
local function import()
    check_input()
    local movies = {}
    for _, movie in ipairs(cinema.movies or {}) do movies[id_of(movie.id)] = movie end
    for _, theater in ipairs(cinema.theaters or {}) do
        local id = "theater-" .. id_of(theater.id)
        -- Add the chart. is_new() counts it for the final summary, or raises an error if it could not be added.
        is_new(id, usher.add_chart { id = id, plan = theater.seats })
    end
    -- If the command line gave a date (`first`), shift all showtimes so that the earliest one falls on that date.
    if first then move_showtimes(cinema.showtimes or {}) end
    for _, showtime in ipairs(cinema.showtimes or {}) do
        add_showtime(showtime, movies[id_of(showtime.movieId)] or {})
    end
end

local done, problem = pcall(import)
if not done and type(problem) == "table" then return nil, problem.message, problem.code, problem.hint end
if not done then error(problem, 0) end
print(("%d charts and events added, %d already existed; %d seats booked, %d unpaid reservations skipped")
    :format(added, kept, booked, lapsed))
