--- Reads dates and times of day as people and spreadsheets write them. A date with two readings is never guessed.
local calendar = require "base.calendar"
local report = require "base.cells.report"
local words = require "base.cells.words"

local M = {}

---@alias DateOrder "dmy"|"mdy"|"ymd"

local ORDERS = { "dmy", "mdy", "ymd" }
local TEXT_BYTES_MAX = 100

-- English, German, French, Spanish, Italian, Portuguese, Dutch and Swedish, without accents. Any beginning of a name
-- stands for it.
local MONTHS = { "january januari janvier enero gennaio janeiro",
    "february februari fevrier febrero febbraio fevereiro", "march marz mrz mars marzo marco maart mrt",
    "april avril abril aprile", "may mai mayo maggio maio mei maj",
    "june juni juin junio giugno junho", "july juli juillet julio luglio julho", "august aout agosto augustus augusti",
    "september septembre septiembre settembre setembro", "october oktober octobre octubre ottobre outubro",
    "november novembre noviembre novembro", "december dezember decembre diciembre dicembre dezembro" }
local WEEKDAYS = { "monday montag lundi lunes", "tuesday dienstag mardi martes",
    "wednesday mittwoch mercredi miercoles", "thursday donnerstag jeudi jueves", "friday freitag vendredi viernes",
    "saturday samstag samedi sabado", "sunday sonntag dimanche domingo" }
local CET = " Europe/Berlin" -- People write CET in summer too, and the time zone database agrees.
local OFFSETS = { z = "Z", utc = "Z", gmt = "Z", cet = CET, cest = "+02:00" }
local FILLERS = { at = "", of = "", um = "", uhr = "", de = "", las = "" }

--- Returns the numbers of the entries of `names` that have a name starting with `word`.
local function numbers_of(names, word)
    local found = {}
    for number, spellings in ipairs(names) do
        if (" " .. spellings):find(" " .. word, 1, true) then found[#found + 1] = number end
    end
    return found
end

local function month_of(word)
    local found = #word >= 3 and numbers_of(MONTHS, word) or {}
    return not found[2] and found[1] or nil
end

--- Returns the text in lower case, without accents and filler words, and with single spaces.
local function simplified(text)
    text = words.fold((text:gsub("\u{a0}", " "):gsub("\u{202f}", " "))):gsub("([ap])%. ?m%.?", "%1m")
    return (text:gsub("%a+", FILLERS):gsub("%s+", " "):match "^ ?(.-) ?$")
end

--- Splits the UTC offset off a time of day. Returns nil for a text such as "10:00-12:00", which may be a period.
local function split_offset(text, is_iso)
    local clock, name = text:match "^(.-) ?(%a+)$"
    if OFFSETS[name] then return clock, OFFSETS[name] end
    local sign, hours, minutes
    clock, sign, hours, minutes = text:match "^(%d+:[%d:.,]+) ?([+-])(%d%d):?(%d?%d?)$"
    if not clock then return text, "" end
    local may_be_period = sign == "-" and not is_iso and not clock:find ":.*:"
        and (tonumber(hours) >= tonumber(clock:match "%d+") or tonumber(hours) < 3)
    if may_be_period or #minutes == 1 then return nil end
    return clock, ("%s%s:%s"):format(sign, hours, minutes ~= "" and minutes or "00")
end

--- Converts a simplified time of day to the form "19:30", with any seconds and offset. Returns nil if it is none.
local function read_clock(text, is_iso)
    local clock, offset = split_offset(text, is_iso)
    local hour, rest, unit = (clock or ""):match "^(%d%d?)([:.h]?[%d:.,]*) ?(%a*)$"
    hour = tonumber(hour)
    if not hour then return nil end
    if unit == "am" or unit == "pm" or unit == "a" or unit == "p" then
        if hour < 1 or hour > 12 then return nil end
        hour, unit = hour % 12 + (unit:find "p" and 12 or 0), "h"
    end
    if rest == "h" or rest == "" and unit == "h" then rest = ":00" end
    local minute, seconds = rest:match "^[:.h]([0-5]%d)(.*)$"
    local has_valid_seconds = minute and (seconds == "" or seconds:gsub("[.,]%d+$", ""):find "^:[0-5]%d$")
    if hour > 23 or not has_valid_seconds or unit ~= "" and unit ~= "h" then return nil end
    local start = ("%02d:%s%s"):format(hour, minute, seconds)
    return start .. (split_offset(start .. offset) and "" or ":00") .. offset -- Seconds tell an offset from a period.
end

---@param digits string|integer
---@return integer
local function integer_of(digits) return (assert(math.tointeger(tonumber(digits)))) end

--- Adds a reading to `days` if that date exists. A year of two digits is in this century.
local function add_reading(days, order, year, month, day)
    if #year ~= 2 and #year ~= 4 or #day > 2 then return end
    local y, m, d = integer_of(year) + (#year == 2 and 2000 or 0), integer_of(month), integer_of(day)
    if m >= 1 and m <= 12 and d >= 1 and d <= calendar.month_days(y, m) then days[order] = calendar.days(y, m, d) end
end

--- Reads the date at the start of a simplified text. Returns its readings in days since 1970, by order, and the rest of
--- the text. A date whose form fixes the order has the single reading `any`. One with dots has `dotted`.
local function read_day(text)
    local days = {}
    local first, separator, second, third, rest = text:match "^(%d%d?%d?%d?)([./-]) ?(%d%d?)%2 ?(%d+)%.?(.*)$"
    if first and #first == 4 then
        add_reading(days, "any", first, second, third)
    elseif first then
        add_reading(days, "dmy", third, second, first)
        add_reading(days, "mdy", third, first, second)
        add_reading(days, "ymd", first, second, third)
        days.dotted = separator == "."
    else
        local day, name, year
        day, name, year, rest = text:match "^(%d%d?)%a?%a?%.?[ /-]+(%a+)[.,]*[ /-]+(%d+)(.*)$"
        if not day then day, name, year, rest = text:match "^(%d%d?)(%a%a%a)(%d+)(.*)$" end
        if not day then name, day, year, rest = text:match "^(%a+)%.? (%d%d?)%a?%a?,? (%d%d%d%d)(.*)$" end
        local month = name and month_of(name)
        if not month then return nil end
        add_reading(days, "any", year, month, day)
    end
    return days, rest
end

--- Returns the readings of a date, and its time of day or "". Returns nil if the text is not a date.
local function readings_of(text)
    text = #text <= TEXT_BYTES_MAX and simplified(text) or ""
    local days, rest = read_day(text)
    if not days then
        local weekday, date = text:match "^(%a%a+)[., ]+(.*)$"
        days, rest = read_day(date or "")
        if not days then return nil end
        local named = table.concat(numbers_of(WEEKDAYS, weekday))
        for _, order in ipairs { "any", table.unpack(ORDERS) } do -- 1970-01-01 was a Thursday.
            if days[order] and not named:find(tostring((days[order] + 3) % 7 + 1)) then days[order] = nil end
        end
    end
    ---@cast rest -nil
    if rest == "" then return days, "" end
    local clock = rest:match "^t(%d.*)$" or rest:match "^[ ,;@][ ,;@a-]*(%d.*)$"
    clock = clock and read_clock(clock, rest:find "^t")
    return clock and days, clock
end

--- Converts a time of day, such as "7:30 PM" or "19.30", to the form "19:30". Returns nil for any other text.
---@param text string
---@return string?
function M.clock(text) return #text <= TEXT_BYTES_MAX and read_clock(simplified(text)) or nil end

--- Returns whether a text is a date in any order.
---@param text string
---@return boolean
function M.is_date(text)
    if #text < 6 or #text > TEXT_BYTES_MAX or not text:find "%d%D+%d" then return false end
    local days = readings_of(text:match "^(.-%d)[ %[]%a+/[%w_/+-]+%]?$" or text) or {}
    return (days.any or days.dmy or days.mdy or days.ymd) ~= nil
end

--- Returns the only order in which all numeric dates among `texts` exist, or nil if there is no single one.
---@param texts string[]
---@return DateOrder?
function M.order_of(texts)
    local excluded, seen = {}, {}
    for _, text in ipairs(texts) do
        local day = text:match "^%D*%d%d?[/-]%d%d?[/-]%d+"
        if day and not seen[day] then
            seen[day] = true
            local days = readings_of(day) or {}
            local exists = days.dmy or days.mdy or days.ymd
            for _, order in ipairs(ORDERS) do excluded[order] = excluded[order] or exists and not days[order] end
        end
    end
    local left = {}
    for _, order in ipairs(ORDERS) do left[#left + 1] = not excluded[order] and order or nil end
    return not left[2] and left[1] or nil
end

--- Converts a date, with or without a time of day, to the form "2027-05-01 19:30". It keeps seconds, an offset and a
--- zone's name. Without `order`, a date with dots starts with the day, and another one must have only one reading.
---@param text string
---@param order? DateOrder
---@return string? date
---@return string? message Why the text was rejected.
function M.read(text, order)
    if text:find "^%d%d%d%d%-%d%d%-%d%d[ T]%d%d:[%d:.Z+]*$" and calendar.parse(text) then return text end
    local date, zone = text:match "^(.-%d)([ %[]%a+/[%w_/+-]+%]?)$"
    local days, clock = readings_of(#text <= TEXT_BYTES_MAX and date or text)
    if not days then return nil, report.quote(text) .. " is not a date; write it like 2027-05-01 19:30" end
    order = order or days.dotted and "dmy" or nil
    local day = days.any or days[order]
    for _, other in ipairs(not order and ORDERS or {}) do
        if day and days[other] and days[other] ~= day then
            return nil, report.quote(text) .. " can be read in several ways; use --date-order dmy, mdy or ymd"
        end
        day = day or days[other]
    end
    if not day then
        return nil, ("%s is not a day of the calendar%s; correct it, or check --date-order")
            :format(report.quote(text), order and " in the order " .. order or "")
    end
    date = ("%04d-%02d-%02d"):format(calendar.date(day)) .. (clock ~= "" and " " .. clock or "")
    local offset = date:find(CET, 1, true) and select(3, require("base.time_zone").parse(date))
    return offset and ("%s+%02d:00"):format(date:sub(1, -#CET - 1), offset // 3600) or date .. (zone or "")
end

--- Raises BADARG unless `order` is a DateOrder or nil.
---@param order? string
function M.check_order(order)
    if order == nil or order == "dmy" or order == "mdy" or order == "ymd" then return end
    error({ code = "BADARG", message = "the order of dates must be dmy, mdy or ymd, not " .. report.quote(order) }, 0)
end

return M
