--- The calendar and the clock of the venue. `tx.now` and `event.start` are ms since 1970, the same everywhere; what a
--- clock on the wall shows depends on the zone. Zones come from the system's tzdata.
---
---     local time = require "usher.time"
---     local opens = time.ms("2026-05-01 10:00", "Europe/Helsinki")
---     local today = time.date(tx.now, "Europe/Helsinki") -- { year=, month=, day=, hour=, minute=, weekday= ... }
local dates = require "engine.dates"

local M = {}

local ms_of, date_of = dates.new { time = "time.ms", date = "time.date", depth = 1 }

--- The moment of a date: of a text such as "2026-05-01 10:00" or "2026-05-01T10:00:00+03:00", which may end with the
--- zone's name, or of a table with year, month, day and perhaps hour, minute, second. What is beyond a month or a day
--- counts on: { year = 2026, month = 5, day = 32 } is the first of June. A time that the clocks leap over is an
--- error, one that comes twice is the first.
---@param date string|table
---@param zone? string such as "Europe/Helsinki"; UTC when not given
---@return integer ms since 1970
function M.ms(date, zone)
    local ms = ms_of(date, zone)
    return ms
end

--- What the calendar and the clock show at a moment: `year month day hour minute second`, `weekday` from 1, Monday, to
--- 7, `date` such as "2026-05-01" and `time` such as "10:00:00".
---@param ms integer since 1970
---@param zone? string such as "Europe/Helsinki"; UTC when not given
---@return Date
function M.date(ms, zone)
    local date = date_of(ms, zone)
    return date
end

return M
