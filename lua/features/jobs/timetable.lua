--- Reads the schedule of a job, such as "03:00" or "Mon-Fri 07:30 Europe/Berlin", and computes its times.
local calendar = require "base.calendar"
local time_zone = require "base.time_zone"

local M = {}

local DAY_MS = 86400000
local WEEKDAYS = { mon = 0, tue = 1, wed = 2, thu = 3, fri = 4, sat = 5, sun = 6,
    monday = 0, tuesday = 1, wednesday = 2, thursday = 3, friday = 4, saturday = 5, sunday = 6 }
local FORMS = 'write a time such as "03:00", "03:00 Europe/Berlin", "Sun 03:00" or "Mon-Fri 07:30"'

---@class Timetable
---@field time string The local time, as "03:00".
---@field weekdays table<integer, true> Monday is 0.
---@field zone? string

local function read_weekdays(text)
    local set = {}
    for part in (text:lower() .. ","):gmatch " *([^,]*)," do
        local from, to = part:match "^(%a+)%-(%a+)$"
        local first, last = WEEKDAYS[from or part], WEEKDAYS[to or part]
        if not (first and last) then return nil end
        for day = first, first + (last - first) % 7 do set[day % 7] = true end
    end
    return set
end

---@param text any
---@return Timetable? timetable
---@return string? problem
function M.read(text)
    if type(text) ~= "string" or #text > 200 then return nil, FORMS end
    local days, hour, minute, zone = text:match "^(%D-) *(%d%d?):(%d%d)%f[ \0] *(%S*)$"
    local weekdays = days and read_weekdays(days == "" and "mon-sun" or days)
    if not weekdays or tonumber(hour) > 23 or tonumber(minute) > 59 then
        return nil, ("'%s' is not a schedule; %s"):format(text, FORMS)
    end
    if zone ~= "" then
        local is_known, message, _, hint = time_zone.check(zone)
        if not is_known then return nil, message .. (hint and "; " .. hint or "") end
    end
    return { time = ("%02d:%s"):format(tonumber(hour), minute), weekdays = weekdays, zone = zone ~= "" and zone or nil }
end

--- Returns a schedule with the short names of days, as it is stored and compared.
---@param text string
---@return string
function M.shortened(text)
    return (text:gsub("^%D*", function(days) return (days:gsub("(%a%a%a)%a+", "%1")) end))
end

--- Reads the time of day that a script's `every` takes.
---@param text string
---@return { period_ms: integer, time_ms: integer, zone: string }? daily
---@return string? problem
function M.read_daily(text)
    local period, hour, minute, rest = text:match "^(%w+) at (%d%d?):(%d%d)(.*)$"
    local zone = period and (rest == "" and "UTC" or rest:match "^ +(%S+)$")
    local is_daily = zone and require("base.codecs").duration(period) == DAY_MS
    if not is_daily or tonumber(hour) > 23 or tonumber(minute) > 59 then
        return nil, 'every takes a time of day as "24h at 03:00" (UTC) or "24h at 03:00 Europe/Berlin"'
    end
    local is_known, message, _, hint = time_zone.check(zone)
    if not is_known then return nil, "every: " .. message .. (hint and "; " .. hint or "") end
    return { period_ms = DAY_MS, time_ms = (tonumber(hour) * 60 + tonumber(minute)) * 60000, zone = zone }
end

--- Returns the first time after `ms` or, with the `step` -1, the last one up to `ms`. A time that the clocks repeat
--- counts once, and one that they skip is later by the length of the gap.
---@param timetable Timetable
---@param zone string
---@param ms integer
---@param step 1|-1
---@return integer ms
---@return string date The local date for which that time is scheduled.
function M.nearest(timetable, zone, ms, step)
    local day = ms // DAY_MS - 2 * step -- Two days allow for any offset from UTC.
    while true do
        if timetable.weekdays[(day + WEEKDAYS.thu) % 7] then -- The year 1970 began on a Thursday.
            local date = ("%04d-%02d-%02d"):format(calendar.date(day))
            local at = assert(time_zone.resolve(date .. " " .. timetable.time, zone)).ms
            if (at > ms) == (step > 0) then return at, date end
        end
        day = day + step
    end
end

return M
