--- Imports a cinema's theaters, movies and showtimes as charts and events:
---     usher run lua/scripts/import-cinema.lua @lua/scripts/cinema.json [Europe/Helsinki | 2026-05-01+03:00]
--- Each theater becomes the chart `theater-ID`, and each showtime the event `ID`. Paid seats become bookings of the
--- customer `import`. Running the script again adds only what is new.
---
--- A showtime's time becomes the attribute `start`, which time-based rules use. A local time is in the given zone, or
--- else in UTC. If a date with an offset is given instead, all showtimes are shifted by whole days so that the first
--- one is on that date. The demo uses this to start today.
if not arg[1] then
    print("usage: usher run import-cinema.lua @cinema.json [ZONE | DATE+OFFSET]")
    exit(2)
end

local cinema, why = json.decode(arg[1])
if type(cinema) ~= "table" then return nil, "the cinema file is not valid JSON: " .. tostring(why), "BADARG" end

-- An argument such as "2026-05-01+03:00" gives the date to move the earliest showtime to, followed by a UTC offset.
local first, offset = (arg[2] or ""):match "^(%d%d%d%d%-%d%d%-%d%d)([+-]%d%d:%d%d)$"
local zone = not first and arg[2] or nil
local added, kept, booked, lapsed = 0, 0, 0, 0

--- Converts an ID to text. Some programs write the ID 1 as 1.0.
local function id_of(value) return tostring(value ~= nil and math.tointeger(value) or value) end

--- Takes the results of an add command, and counts the chart or event `what` as added or as already existing.
--- Returns true if it was added. Raises an error if the command failed for any other reason.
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

--- Returns the event attribute `start` for a showtime, or rejects an invalid time. A local time is converted from the
--- given zone, and a time that has its own offset or zone is returned unchanged.
local function start_of(showtime)
    local text = showtime.time
    if not first and (text == nil or math.type(text) == "integer") then return text end
    local what = ("showtime %s: the time %s"):format(id_of(showtime.id), text == nil and "null" or json.encode(text))
    if type(text) ~= "string" or not pcall(time, text) then
        reject(what .. " is not valid", 'write it as "2027-07-01 19:00"')
    end
    local is_local = pcall(time, text, "+00:00") -- This call fails if the text already has an offset or zone.
    if not zone or not is_local then return text end
    local exists, ms = pcall(time, text, zone)
    if not exists then reject(("%s does not exist in %s"):format(what, zone), "the clocks go forward at that time") end
    local utc = date(ms)
    return ("%sT%sZ"):format(utc.date, utc.time)
end

--- Validates the zone or date argument and all showtimes, so that a bad time stops the import before anything is added.
local function check_input()
    local known, problem = pcall(date, 0, zone)
    if not known then reject(problem) end
    if first and not pcall(time, first .. "T00:00" .. offset) then reject(arg[2] .. " is not a date with an offset") end
    for i, showtime in ipairs(cinema.showtimes or {}) do
        if type(showtime) ~= "table" or showtime.id == nil or showtime.theaterId == nil then
            reject(("showtime number %d needs an id and a theaterId"):format(i))
        end
        start_of(showtime)
    end
end

--- Shifts all showtimes by whole days, so that the earliest is on the requested date.
local function move_showtimes(showtimes)
    local earliest = math.huge
    for _, showtime in ipairs(showtimes) do earliest = math.min(earliest, time(showtime.time:sub(1, 10))) end
    for _, showtime in ipairs(showtimes) do
        local moved = date(time(showtime.time) - earliest + time(first))
        showtime.time = ("%sT%s%s"):format(moved.date, moved.time, offset)
    end
end

--- Creates the event for a showtime and books its paid seats, unless the event already exists.
local function add_showtime(showtime, movie)
    local id, theater = id_of(showtime.id), id_of(showtime.theaterId)
    local about = { title = movie.title, duration = tonumber(movie.duration) or movie.duration, time = showtime.time,
        start = start_of(showtime), zone = zone, theater = showtime.theaterId }
    local chart = "theater-" .. theater
    if not is_new("showtime " .. id, usher.add_event { id = id, chart = chart, attributes = about }) then return end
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
        -- is_new() is called here only to count the chart in the summary, or to raise an error if adding it failed.
        is_new(id, usher.add_chart { id = id, plan = theater.seats })
    end
    -- `first` is the date from the command line, if any, to which the earliest showtime is shifted.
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
