--- Writes the calendar file of an order (RFC 5545).
local time = require "usher.time"

local LINE_BYTES_MAX = 75

--- Escapes text for an iCalendar TEXT value. Backslashes, semicolons and commas get a backslash, and each line break
--- becomes `\n`. Other control characters become spaces, because iCalendar does not allow them.
local function escape(text)
    if not text:find "[%c\\;,]" then return text end
    return (text:gsub("[\\;,]", "\\%0"):gsub("\r\n?", "\n"):gsub("\n", "\\n"):gsub("%c", " "))
end

--- Splits a line that exceeds LINE_BYTES_MAX into iCalendar continuation lines, without splitting a UTF-8 character.
local function fold(line)
    if #line <= LINE_BYTES_MAX then return line end
    local parts = {}
    while #line > LINE_BYTES_MAX do
        local cut = utf8.offset(line, 0, LINE_BYTES_MAX + 1) -- The start of the first character that does not fit.
        parts[#parts + 1], line = line:sub(1, cut - 1), " " .. line:sub(cut)
    end
    parts[#parts + 1] = line
    return table.concat(parts, "\r\n")
end

--- Formats a time as an iCalendar date and time in UTC, such as 20260501T180000Z.
local function utc(ms)
    local date = time.date(ms)
    return ("%04d%02d%02dT%02d%02d%02dZ"):format(date.year, date.month, date.day, date.hour, date.minute, date.second)
end

---@class CalendarEntry
---@field uid string The same in every mail about this order and event, so that a calendar replaces the entry.
---@field revision integer
---@field starts_at integer
---@field minutes? integer
---@field title string
---@field place? string The event's location.
---@field description? string
---@field cancelled? boolean Whether a calendar should drop the entry.

--- Returns the text of an iCalendar file with these entries.
---@param entries CalendarEntry[]
---@param now_ms integer
---@return string
return function(entries, now_ms)
    local lines = { "BEGIN:VCALENDAR", "VERSION:2.0", "PRODID:-//Usher//Tickets//EN" }
    local function add(name, value)
        if value then lines[#lines + 1] = fold(name .. ":" .. value) end
    end
    for _, entry in ipairs(entries) do
        add("BEGIN", "VEVENT")
        add("UID", escape(entry.uid))
        add("DTSTAMP", utc(now_ms))
        add("SEQUENCE", math.min(entry.revision, 0x7fffffff))
        add("STATUS", entry.cancelled and "CANCELLED" or "CONFIRMED")
        add("DTSTART", utc(entry.starts_at))
        add("DURATION", entry.minutes and ("PT%dM"):format(entry.minutes))
        add("SUMMARY", escape(entry.title))
        add("LOCATION", entry.place and escape(entry.place))
        add("DESCRIPTION", entry.description and escape(entry.description))
        add("END", "VEVENT")
    end
    add("END", "VCALENDAR")
    return table.concat(lines, "\r\n") .. "\r\n"
end
