--- The report commands `takings` and `sales`. This file determines a report's period, the fields to group by, and the
--- columns. `node.totals` computes the sums from the ledger.
local node = ...

local DAY_MS = 86400000
local DAYS_MAX = 36600 -- The longest period that can be grouped by day, about a century.
local ROWS_MAX = 50000 -- As REPORT_ROWS_MAX in src/script/queries/ledger_totals.h.

local function reject(message, hint) error({ code = "BADARG", message = message, hint = hint }, 0) end

-- ---- Periods -------------------------------------------------------------------------

--- Returns the time zone of a report. The request's zone is preferred, then the shop's zone, then UTC.
local function zone_of(req)
    local web = node.config().web
    local shop_zone = web and web.shop and web.shop.time_zone
    local zone = req.zone or shop_zone or "UTC"
    if not pcall(date, 0, zone) then
        reject(("'%s' is not a known time zone"):format(zone), "use a name such as Europe/Berlin")
    end
    return zone
end

--- Returns the number of the local day that contains a moment. Day 0 is 1970-01-01.
local function day_at(ms, zone) return time(date(ms, zone).date .. " 00:00") // DAY_MS end

--- Returns the time in milliseconds at which a day starts in the time zone `zone`. `day` counts days since 1970. A day
--- does not always start at midnight, because daylight saving skips midnight in some zones.
local function start_of_day(day, zone)
    -- Try midnight, and then every quarter of an hour. `time` raises an error for a local time that does not exist.
    for skipped_ms = 0, DAY_MS, 15 * 60000 do
        local exists, ms = pcall(time, date(day * DAY_MS + skipped_ms), zone)
        if exists then return ms end
    end
    error(("%s has no day %s"):format(zone, date(day * DAY_MS).date))
end

--- Parses the value of --from or --to, and returns a start and an end timestamp. For a date, "today" or "yesterday",
--- they span that whole day in `zone`. For a date with a time of day, both timestamps are that moment.
---@return integer first_ms The start, which is included.
---@return integer end_ms The end, which is excluded.
local function parse_bound(option, text, zone)
    local days_from_today = ({ today = 0, yesterday = -1 })[text]
    local day -- The number of days since 1970, or nil if `text` does not name a whole day.
    if days_from_today then
        day = days_from_today + day_at(now(), zone)
    elseif text:find "^%d%d%d%d%-%d%d%-%d%d$" then
        local valid, ms = pcall(time, text .. " 00:00")
        day = valid and ms // DAY_MS or nil
    end
    if day then return start_of_day(day, zone), start_of_day(day + 1, zone) end
    local has_zone = text:find "[%a%]]$" or text:find ":.*[+-]" -- It ends in a zone name or Z, or has an offset.
    local default_zone = not has_zone and zone or nil
    local valid, ms = pcall(time, text, default_zone)
    if not valid then
        reject(("--%s: '%s' is not a day or a time in %s"):format(option, text, zone),
            "write 2026-05-01, '2026-05-01 18:00', today or yesterday")
    end
    return ms, ms
end

--- Splits a report's period into intervals that are summed separately. `by` is the set of field names to group by. If
--- it contains `day` or `month`, each day or month is one interval. Otherwise the whole period is one interval. Returns
--- the timestamps that delimit the intervals, and the first local day of each interval, such as "2026-05-01".
local function intervals_of(req, zone, by)
    local from = parse_bound("from", req.from or "today", zone)
    local _, to = parse_bound("to", req.to or "today", zone)
    if to <= from then reject("the period must end after it starts", "give both --from and --to") end
    local first_day, last_day = day_at(from, zone), day_at(to - 1, zone)
    -- For a single interval, treat the period as one day. The loop below then adds no further intervals.
    if not by.day and not by.month then last_day = first_day end
    if last_day - first_day >= DAYS_MAX then
        reject(("a report by day or month can cover at most %d days"):format(DAYS_MAX),
            "leave out `day` and `month` in --by")
    end
    local bounds, days = { from }, { date(first_day * DAY_MS).date }
    for day = first_day + 1, last_day do
        local text = date(day * DAY_MS).date
        -- A report by day starts a new interval every day. A report by month starts one on the first of each month.
        if by.day or text:find "%-01$" then bounds[#bounds + 1], days[#days + 1] = start_of_day(day, zone), text end
    end
    bounds[#bounds + 1] = to
    return bounds, days
end

-- ---- Rows ----------------------------------------------------------------------------

---@class ReportKind
---@field sales boolean Whether it adds up tickets instead of money.
---@field groups string[] The names that --by accepts.
---@field by string The default of --by.
---@field count string The column that counts items.
---@field amounts string[] The columns with amounts of money.
---@field test string The column with the part that was paid in test mode. Only a report with such a part has it.
---@field sums fun(totals: table): table Converts the sums of a row of node.totals to those columns.

---@type ReportKind
local TAKINGS = {
    sales = false, groups = { "day", "month", "user", "method", "production", "event", "currency" },
    by = "day,user,method",
    count = "payments", amounts = { "received", "refunded", "net" }, test = "test_net",
    sums = function(t)
        return { payments = t.payments, received = t.received, refunded = t.refunded, net = t.received - t.refunded }
    end,
}

---@type ReportKind
local SALES = {
    sales = true, groups = { "production", "event", "category", "type", "day", "month", "user", "currency" },
    by = "event,category,type",
    count = "tickets", amounts = { "ticket_prices", "charges", "total" }, test = "test_tickets",
    sums = function(t)
        return { tickets = t.tickets, ticket_prices = t.ticket_prices, charges = t.charges,
            total = t.ticket_prices + t.charges }
    end,
}

--- Parses --by into a list of names and a set of the same names. Amounts in different currencies cannot be added, so
--- every report is grouped by currency.
local function parse_groups(kind, text)
    local allowed, names, chosen = {}, {}, {}
    for _, name in ipairs(kind.groups) do allowed[name] = true end
    for name in (text .. ",currency"):gmatch "[^,%s]+" do
        if not allowed[name] then
            reject(("--by: this report cannot be grouped by '%s'"):format(name),
                "choose from " .. table.concat(kind.groups, ", "))
        end
        if not chosen[name] then names[#names + 1], chosen[name] = name, true end
    end
    return names, chosen
end

--- Returns a sorted copy of list[first..last]. Unlike table.sort, it can be paused to run other requests.
local function merge_sort(list, first, last)
    if last <= first then return { list[first] } end
    local middle = (first + last) // 2
    local left, right = merge_sort(list, first, middle), merge_sort(list, middle + 1, last)
    local merged, i, j = {}, 1, 1
    for at = 1, last - first + 1 do
        -- Take from the left half if the right half is used up, or if the left value is smaller.
        if right[j] == nil or left[i] ~= nil and left[i] < right[j] then
            merged[at], i = left[i], i + 1
        else
            merged[at], j = right[j], j + 1
        end
    end
    return merged
end

--- Converts the result of node.totals to report rows, sorted by the fields named in `groups`. `days` has the first day
--- of each of the report's time intervals. A row is omitted if all of its sums are zero.
local function sorted_rows(kind, totals, groups, zone, days)
    local by_key, keys, rows = {}, {}, json.list()
    for _, total in ipairs(totals) do
        local row, key = kind.sums(total), {}
        total.day, total.month = days[total.interval], days[total.interval]:sub(1, 7)
        -- Skip a row whose numbers are all 0. `kind.amounts[3]` is not tested, because it is derived from the other
        -- two.
        if row[kind.count] ~= 0 or row[kind.amounts[1]] ~= 0 or row[kind.amounts[2]] ~= 0 then
            for i, name in ipairs(groups) do row[name], key[i] = total[name], total[name] or "" end
            row.zone, row[kind.test] = zone, total.test
            -- Join the fields into one sort key. "\1" sorts before every printable character, so the rows are ordered
            -- by the first field, then by the second, and so on.
            keys[#keys + 1] = table.concat(key, "\1")
            by_key[keys[#keys]] = row
        end
    end
    for i, key in ipairs(merge_sort(keys, 1, #keys)) do rows[i] = by_key[key] end
    return rows
end

--- Adds to each row the title of its event or production, and the event's start time. A removed event or production has
--- no title.
local function add_titles(rows)
    local cache = {}
    for _, row in ipairs(rows) do
        -- Look up `row.event` with the command `event`, or else `row.production` with the command `production`.
        local command = row.event and "event" or row.production and "production"
        if command then
            local key = command .. " " .. row[command]
            -- The option --local reads this node's state without contacting the leader. A failure is cached as {}.
            cache[key] = cache[key] or usher.call("usher:" .. command, { row[command], ["local"] = true }) or {}
            local found = cache[key]
            local attributes = found.attributes or {}
            local title = found.title or attributes.title or attributes.name
            row.title = type(title) == "string" and title or nil
            row.starts_at = found.starts_at
        end
    end
end

--- Returns the page of `rows` that --after and --limit select, and the position of its last row if more follow.
local function page_of(rows, req)
    local first = (req.after or 0) + 1
    local last = req.limit and math.min(#rows, first + req.limit - 1) or #rows
    return table.move(rows, first, last, 1, json.list()), last < #rows and last or nil
end

--- Returns the command that lists the rows after `position`.
local function next_command(name, req, position)
    local words = { name, req.titles and "--titles" or nil }
    for _, option in ipairs { "from", "to", "zone", "by", "production", "event", "user", "method", "limit" } do
        local value = req[option]
        if type(value) == "string" then value = ('"%s"'):format(value:gsub('["\\]', "\\%0")) end
        if value then words[#words + 1] = ("--%s %s"):format(option, value) end
    end
    return table.concat(words, " ") .. " --after " .. position
end

--- Returns a report's column names. `groups` lists the fields that the report is grouped by. `kind` supplies the names
--- of the count column and the amount columns.
local function columns_of(kind, groups, with_titles)
    local columns = table.move(groups, 1, #groups, 1, {})
    if with_titles then table.move({ "title", "starts_at" }, 1, 2, #columns + 1, columns) end
    columns[#columns + 1] = kind.count
    table.move(kind.amounts, 1, #kind.amounts, #columns + 1, columns)
    columns[#columns + 1] = "zone"
    return columns
end

--- Returns a report as CSV text. It modifies `rows`: amounts in minor units, such as cents, become decimal amounts, and
--- start times become local dates and times.
local function as_csv(kind, rows, columns)
    local csv, money = require "usher.csv", require "usher.money"
    local amounts = { "test_net", table.unpack(kind.amounts) }
    for _, row in ipairs(rows) do
        for _, name in ipairs(amounts) do row[name] = row[name] and money.decimal(row[name], row.currency) end
        local start = row.starts_at and date(row.starts_at, row.zone)
        row.starts_at = start and start.date .. " " .. start.time
    end
    return csv.encode(rows, { columns = columns, bom = true })
end

--- Returns the `run` function of a report's command.
---@param kind ReportKind
local function report(kind)
    return function(_, req)
        local zone = zone_of(req)
        local groups, by = parse_groups(kind, req.by) -- The fields to group by, as a list and as a set.
        local bounds, days = intervals_of(req, zone, by)
        local limit, after = req.limit or 1, req.after or 0 -- An omitted option gets a value that passes the check.
        if limit < 1 or after < 0 or math.max(limit, after) > ROWS_MAX then
            reject(("--limit must be from 1 to %d, and --after from 0 to %d"):format(ROWS_MAX, ROWS_MAX))
        elseif req.csv and (req.limit or req.after) then
            reject "--csv returns the whole report, so it cannot be combined with --limit or --after"
        end
        -- Wait until this node has applied the caller's earlier writes, so that the report includes them. The call
        -- below looks up no orders, and is made only for that wait.
        local ready, message, code, hint = usher.call("usher:lookup-orders", {})
        if not ready then return nil, message, code, hint end
        if node.status().feature_level < 3 then
            return nil, "reports need the ledger, which starts at feature level 3", "NOTREADY", "upgrade all nodes"
        end
        local query = { sales = kind.sales, bounds = bounds, by = by,
            only = { production = req.production, event = req.event, user = req.user, method = req.method } }
        local totals
        totals, message, code = node.totals(query)
        if not totals then return nil, message, code, "choose a shorter period, or fewer groups with --by" end
        local has_tests = node.require("node.test_totals").add(totals, query)
        local rows, position = page_of(sorted_rows(kind, totals, groups, zone, days), req)
        local columns = columns_of(kind, groups, req.titles)
        columns[#columns + 1] = has_tests and kind.test or nil
        if req.titles then add_titles(rows) end
        if req.csv then return as_csv(kind, rows, columns) end
        if position then
            rows[#rows + 1] = { more = true, next = next_command(kind.sales and "sales" or "takings", req, position) }
        end
        return rows, { columns = columns }
    end
end

-- ---- Definitions ---------------------------------------------------------------------

--- Returns the options that the commands `takings` and `sales` share, followed by the option `extra`. `kind` describes
--- the report: `kind.groups` lists the possible groupings, and `kind.by` is the default grouping.
local function options_of(kind, extra)
    return {
        { "from", "string", meta = "DAY", help = "the first day, such as 2026-05-01, `yesterday` or `today` (the "
            .. "default), or a time such as '2026-05-01 18:00'" },
        { "to", "string", meta = "DAY", help = "the last day, which is included, or the time at which the period "
            .. "ends; the default is `today`" },
        { "zone", "string", help = "the time zone of the days; the default is `web.shop.time_zone`, or else UTC" },
        { "by", "string", meta = "GROUP[,GROUP...]", default = kind.by,
            help = "the groups, in sort order: any of " .. table.concat(kind.groups, ", ") },
        { "production", "string", meta = "ID", help = "only the dates of this production" },
        { "event", "event", help = "only this event, which may have been removed" },
        { "user", "string", meta = "NAME", help = "only what this user recorded" },
        { "titles", "bool", help = "add the title of each row's production or event, and the event's start" },
        { "limit", "int", meta = "N", help = "return at most this many rows" },
        { "after", "int", meta = "N", help = "skip this many rows" },
        { "csv", "bool", help = "return a CSV file for a spreadsheet, as a string" },
        extra,
    }
end

local ERRORS = {
    BADARG = "The period, the time zone, a group or the page is invalid.",
    LIMIT = "The report has more than 50,000 rows.",
    NOTREADY = "The cluster has not reached feature level 3.",
}

return {
    command {
        name = "takings", kind = "node", group = "orders", access = "operator",
        staff_role = "cashier",
        since = "0.3.0", response = "(Takings|More)[]|string",
        summary = "Report the money received and refunded, by day, user and method",
        example = "takings --from 2026-05-01 --to 2026-05-31 --zone Europe/Berlin",
        description = [[Adds up the ledger's payments and refunds in a period, separately for each currency. Each
            payment and refund is counted at the time when it was made, not at the time of the booking. The report
            includes orders and events that have since been deleted.]],
        options = options_of(TAKINGS, { "method", "string", help = "only this payment method" }),
        errors = ERRORS,
        run = report(TAKINGS),
    },
    command {
        name = "sales", kind = "node", group = "orders", access = "operator",
        staff_role = "manager",
        since = "0.3.0", response = "(Sales|More)[]|string",
        summary = "Report the tickets sold, by event, category and ticket type",
        example = "sales --from 2026-01-01 --by event,category",
        description = [[Adds up the tickets that were booked in a period, whether or not they are paid, separately for
            each currency. Cancelled tickets are subtracted in the period in which they were cancelled. The report shows
            fees, taxes and discounts in a separate row, which has no seat category or ticket type. The report includes
            orders and events that have since been deleted.]],
        options = options_of(SALES),
        errors = ERRORS,
        run = report(SALES),
    },
}
