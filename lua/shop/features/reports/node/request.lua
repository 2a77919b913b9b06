--- What the report commands share: their time zone and period, the wait for the ledger, and paging.
-- luacheck: read globals usher date time now
local days = require "base.days"
local ledger = require "features.payments.node.ledger"
local reject = require("base.errors").reject

local M = {}

local DAY_MS = 86400000
local DAYS_MAX = 36600 -- The longest period that can be grouped by day, about a century.

M.DAY = days.OPTION
M.FROM = { "from", "string", selects = true, means = "day", meta = "DAY",
    help = "the first day, such as 2026-05-01, `yesterday` or `today` (the "
    .. "default), or a time such as '2026-05-01 18:00'" }
M.TO = { "to", "string", selects = true, means = "day", meta = "DAY",
    help = "the last day, which is included, or the time at which the period "
    .. "ends; the default is `today`" }
M.ZONE = { "zone", "string", means = "zone",
    help = "the time zone of the days; the default is `web.shop.time_zone`, or else UTC" }
M.CSV = { "csv", "bool", help = "return a CSV file for a spreadsheet, as a string" }
M.NOTREADY, M.await_ledger = ledger.NOTREADY, ledger.await

--- Returns the time zone of a report. The request's zone is preferred, then the shop's zone, then UTC.
function M.zone(node, req)
    local zone = req.zone or days.venue_zone(node) or "UTC"
    if not pcall(date, 0, zone) then
        reject("BADARG", ("'%s' is not a known time zone"):format(zone), "use a name such as Europe/Berlin")
    end
    return zone
end

--- Returns the number of the local day that contains a moment. Day 0 is 1970-01-01.
local function day_at(ms, zone) return time(date(ms, zone).date .. " 00:00") // DAY_MS end

--- Parses the value of --from or --to, and returns a start and an end timestamp. For a day,
--- they span that whole day in `zone`. For a date with a time of day, both timestamps are that moment.
---@return integer first_ms The start, which is included.
---@return integer end_ms The end, which is excluded.
function M.bound(option, text, zone)
    local day = days.parse(text, zone, now())
    if day then return days.start_ms(day, zone), days.start_ms(day + 1, zone) end
    local has_zone = text:find "[%a%]]$" or text:find ":.*[+-]" -- It ends in a zone name or Z, or has an offset.
    local default_zone = not has_zone and zone or nil
    local valid, ms = pcall(time, text, default_zone)
    if not valid then
        reject("BADARG", ("--%s: '%s' is not a day or a time in %s"):format(option, text, zone),
            "write 2026-05-01, '2026-05-01 18:00', today or yesterday")
    end
    return ms, ms
end

--- Splits a report's period into intervals that are summed separately. `by` is the set of field names to group by. If
--- it contains `day` or `month`, each day or month is one interval. Otherwise the whole period is one interval. Returns
--- the timestamps that delimit the intervals, and the first local day of each interval, such as "2026-05-01".
function M.intervals(req, zone, by)
    local from, to
    if req.day then
        from, to = days.period(req, zone, now())
    else
        from, to = M.bound("from", req.from or "today", zone), select(2, M.bound("to", req.to or "today", zone))
    end
    if to <= from then reject("BADARG", "the period must end after it starts", "give both --from and --to") end
    local first_day, last_day = day_at(from, zone), day_at(to - 1, zone)
    -- For a single interval, treat the period as one day. The loop below then adds no further intervals.
    if not by.day and not by.month then last_day = first_day end
    if last_day - first_day >= DAYS_MAX then
        reject("BADARG", ("a report by day or month can cover at most %d days"):format(DAYS_MAX),
            "leave out `day` and `month` in --by")
    end
    local bounds, dates = { from }, { date(first_day * DAY_MS).date }
    for day = first_day + 1, last_day do
        local text = date(day * DAY_MS).date
        -- A report by day starts a new interval every day. A report by month starts one on the first of each month.
        if by.day or text:find "%-01$" then
            bounds[#bounds + 1], dates[#dates + 1] = days.start_ms(day, zone), text
        end
    end
    bounds[#bounds + 1] = to
    return bounds, dates
end

--- Calls `node.totals`, and ends the command if that fails. `query.by` and `query.only` are optional.
---@return table[] rows
---@return integer last The last ledger entry that the rows cover.
function M.totals(node, query)
    query.by, query.only = query.by or {}, query.only or {}
    local rows, last_or_message, code = node.totals(query)
    if not rows then reject(code or "BADARG", last_or_message, "choose a shorter period, or fewer groups with --by") end
    return rows, last_or_message
end

--- Returns the row that ends a page. It has the command that lists the rows after the cursor `after`.
---@param name string The command's name.
---@param after integer|string
function M.more(name, req, after)
    local words = { name, req.titles and "--titles" or nil }
    words[#words + 1] = req.totals and "--totals" or nil
    for _, option in ipairs { "day", "from", "to", "zone", "by", "production", "event", "recorded-by", "user",
        "method", "order", "limit" } do
        local value = req[option:gsub("-", "_")]
        if type(value) == "string" then value = ('"%s"'):format(value:gsub('["\\]', "\\%0")) end
        if value then words[#words + 1] = ("--%s %s"):format(option, value) end
    end
    return { more = true, next = table.concat(words, " ") .. " --after " .. after }
end

--- Rejects a request for one page of a CSV file.
function M.check_csv(req)
    if req.csv and (req.limit or req.after) then
        reject("BADARG", "--csv returns the whole report, so it cannot be combined with --limit or --after")
    end
end

--- Returns a report as CSV text. It modifies `rows`: amounts become decimals, and start times become local dates and
--- times.
---@param rows table[]
---@param columns string[]
---@param report string The command's name.
---@return string
function M.csv(rows, columns, report)
    local amounts = require("node.report_amounts")[report]
    local csv, money = require "usher.csv", require "usher.money"
    for _, row in ipairs(rows) do
        for _, name in ipairs(amounts) do row[name] = row[name] and money.decimal(row[name], row.currency) end
        local start = row.starts_at and date(row.starts_at --[[@as integer]], row.zone)
        row.starts_at = start and start.date .. " " .. start.time
    end
    return csv.encode(rows, { columns = columns, bom = true })
end

return M
