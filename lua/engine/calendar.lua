--- Dates of the Gregorian calendar, as days and seconds since 1970 in UTC. Pure: numbers in, numbers out.
local M = {}

--- Days from 1970-01-01 to a date. A month outside of 1 to 12 is one of another year, and a day outside
--- of its month one of another month: day 0 is the last one of the month before.
--- The algorithm is Howard Hinnant's "days_from_civil".
---@param year integer
---@param month integer
---@param day integer
---@return integer days
function M.days(year, month, day)
    year, month = year + (month - 1) // 12, (month - 1) % 12 + 1
    if month <= 2 then year = year - 1 end -- years begin in March here: a leap day ends one
    local era = year // 400
    local year_of_era = year - era * 400
    local day_of_year = (153 * (month + (month > 2 and -3 or 9)) + 2) // 5 + day - 1
    return era * 146097 + year_of_era * 365 + year_of_era // 4 - year_of_era // 100 + day_of_year - 719468
end

--- The date that many days after 1970-01-01 ("civil_from_days").
---@param days integer
---@return integer year
---@return integer month
---@return integer day
function M.date(days)
    days = days + 719468
    local era = days // 146097
    local day_of_era = days - era * 146097
    local year_of_era = (day_of_era - day_of_era // 1460 + day_of_era // 36524 - day_of_era // 146096) // 365
    local day_of_year = day_of_era - (365 * year_of_era + year_of_era // 4 - year_of_era // 100)
    local month = (5 * day_of_year + 2) // 153
    local day = day_of_year - (153 * month + 2) // 5 + 1
    month = month < 10 and month + 3 or month - 9
    return year_of_era + era * 400 + (month <= 2 and 1 or 0), month, day
end

--- How many days a month has.
---@param year integer
---@param month integer
---@return integer days
function M.month_days(year, month) return M.days(year, month + 1, 1) - M.days(year, month, 1) end

--- "+03:00", "+0300" or "+03" in seconds; nil when it is none.
local function offset_of(text)
    local sign, hours, minutes = text:match "^([+-])(%d%d):?(%d%d)$"
    if not sign then
        sign, hours = text:match "^([+-])(%d%d)$"
        minutes = "0"
    end
    local h, m = math.tointeger(hours), math.tointeger(minutes)
    if not sign or h > 23 or m > 59 then return nil end
    local seconds = h * 3600 + m * 60
    return sign == "-" and -seconds or seconds
end

--- ":30.250+03:00", each part or none: seconds, ms, and the offset, false without one; nil when it is wrong.
local function clock_end(text)
    local second, ms = "0", 0
    local found, rest = text:match "^:(%d%d)(.*)$"
    if found then
        second, text = found, rest
        local fraction, behind = text:match "^[%.,](%d+)(.*)$"
        if fraction then ms, text = math.tointeger((fraction .. "00"):sub(1, 3)), behind end
    end
    if text == "" then return math.tointeger(second), ms, false end
    local offset = (text == "Z" or text == "z") and 0 or offset_of(text)
    if not offset then return nil end
    return math.tointeger(second), ms, offset
end

--- Reads "2026-05-01", "2026-05-01 10:00" and what RFC 3339 has: "2026-05-01T10:00:30.250Z", with an offset such
--- as +03:00 in place of the Z. text_date_parse() in C accepts the same forms.
---@param text string
---@return integer|nil seconds since 1970, as if a text without an offset were UTC; nil when it is no time that exists
---@return boolean|nil utc whether a Z or an offset is there: the seconds are UTC then
---@return integer|nil ms of the second that has begun, when there are any
function M.parse(text)
    local year, month, day, rest = text:match "^(%d%d%d%d)%-(%d%d)%-(%d%d)(.*)$"
    if not year then return nil end
    local hour, minute, second, ms, offset = "0", "0", 0, 0, false
    if rest ~= "" then
        hour, minute, rest = rest:match "^[Tt ](%d%d):(%d%d)(.*)$"
        if not hour then return nil end
        second, ms, offset = clock_end(rest)
        if not second then return nil end
    end
    local y, m, d = math.tointeger(year), math.tointeger(month), math.tointeger(day)
    local h, min = math.tointeger(hour), math.tointeger(minute)
    if m < 1 or m > 12 or d < 1 or d > M.month_days(y, m) or h > 23 or min > 59 or second > 59 then return nil end
    return M.days(y, m, d) * 86400 + h * 3600 + min * 60 + second - (offset or 0), offset ~= false, ms > 0 and ms or nil
end

return M
