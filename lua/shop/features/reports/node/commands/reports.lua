--- The report commands `takings`, `sales` and `tax`. This file groups, sorts and pages their rows. `node.totals`
--- computes the sums from the ledger, and features/reports/node/kinds.lua defines the columns.
local node = ...
local append = node.require("base.collections").append

local kinds = node.require "features.reports.node.kinds"
local reject = node.require("base.errors").reject
local request = node.require "features.reports.node.request"

local ROWS_MAX = 50000 -- As REPORT_ROWS_MAX in src/script/queries/ledger_totals.h.

--- Parses --by into a list of names and a set of the same names. Amounts in different currencies cannot be added, so
--- every report is grouped by currency.
local function parse_groups(kind, text)
    local allowed, names, chosen = {}, {}, {}
    for _, name in ipairs(kind.groups) do allowed[name] = true end
    for name in (text .. ",currency"):gmatch "[^,%s]+" do
        if not allowed[name] then
            reject("BADARG", ("--by: this report cannot be grouped by '%s'"):format(name),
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
        local row, rank = kind.row(total, total.test)
        total.day, total.month = days[total.interval], days[total.interval]:sub(1, 7)
        if row then
            local key = {}
            for i, name in ipairs(groups) do row[name], key[i] = total[name], total[name] or "" end
            row.zone, key[#key + 1] = zone, rank
            -- Join the fields into one sort key. "\1" sorts before every printable character, so the rows are ordered
            -- by the first field, then by the second, and so on.
            keys[#keys + 1] = table.concat(key, "\1")
            by_key[keys[#keys]] = row
        end
    end
    for i, key in ipairs(merge_sort(keys, 1, #keys)) do rows[i] = by_key[key] end
    return rows
end

--- Returns a total for each currency. If there are several other groups, it also returns one for each of their values.
local function total_rows(kind, rows, groups)
    local totals, by_key = {}, {}
    for _, group in ipairs(#groups > 2 and groups or { "currency" }) do
        for _, row in ipairs(rows) do
            local key = ("%s\1%s\1%s"):format(group, row[group] or "", row.currency)
            if not by_key[key] then
                by_key[key] = { total_of = group, [group] = row[group], currency = row.currency, zone = row.zone }
                totals[#totals + 1] = by_key[key]
            end
            kind.add(by_key[key], row)
        end
    end
    return totals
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
            cache[key] = cache[key] or usher.call("usher:" .. command, { row[command], ["local"] = true })
                or node.require("features.reports.node.retired").event(node, row.event) or {}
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

--- Returns a report's column names. `groups` lists the fields that the report is grouped by.
local function columns_of(kind, groups, rows, with_titles)
    local columns = table.move(groups, 1, #groups, 1, {})
    if with_titles then append(columns, { "title", "starts_at" }) end
    append(columns, kind.columns)
    columns[#columns + 1] = "zone"
    for _, set in ipairs(kind.optional) do
        for _, row in ipairs(rows[1] and rows or { kind.usual_row }) do
            if row[set[1]] then
                append(columns, set)
                break
            end
        end
    end
    return columns
end

--- Returns the `run` function of a report's command.
---@param kind ReportKind
local function report(kind)
    return function(_, req)
        local zone = request.zone(node, req)
        local groups, by = parse_groups(kind, req.by) -- The fields to group by, as a list and as a set.
        local bounds, days = request.intervals(req, zone, by)
        local limit, after = req.limit or 1, req.after or 0 -- An omitted option gets a value that passes the check.
        if limit < 1 or after < 0 or math.max(limit, after) > ROWS_MAX then
            reject("BADARG", ("--limit must be from 1 to %d, and --after from 0 to %d"):format(ROWS_MAX, ROWS_MAX))
        end
        request.check_csv(req)
        request.await_ledger()
        for _, name in ipairs(kind.fields or {}) do by[name] = true end
        local query = { report = kind.name, bounds = bounds, by = by,
            only = { production = req.production, event = req.event, user = req.recorded_by,
                method = req.method } }
        local totals = node.require("features.reports.node.sums")(node, query)
        local all = sorted_rows(kind, totals, groups, zone, days)
        if req.totals then append(all, total_rows(kind, all, groups)) end
        local columns = columns_of(kind, groups, all, req.titles)
        if req.totals then table.insert(columns, 1, "total_of") end
        local rows, position = page_of(all, req)
        if req.titles then add_titles(rows) end
        if req.csv then return request.csv(rows, columns, kind.name) end
        if position then rows[#rows + 1] = request.more(kind.name, req, position) end
        return rows, { columns = columns }
    end
end

-- ---- Definitions ---------------------------------------------------------------------

--- Returns the options that the commands of this file all share, followed by the option `extra`. `kind` describes
--- the report: `kind.groups` lists the possible groupings, and `kind.by` is the default grouping.
local function options_of(kind, extra)
    return {
        request.DAY, request.FROM, request.TO, request.ZONE,
        { "by", "string", means = "report_group", meta = "GROUP[,GROUP...]", default = kind.by,
            help = "the groups, in sort order: any of " .. table.concat(kind.groups, ", ") },
        { "production", "string", selects = true, means = "production", meta = "ID",
            help = "only the dates of this production" },
        { "event", "event", selects = true, help = "only this event, which may have been removed" },
        { "recorded-by", "string", selects = true, means = "user", meta = "NAME",
            help = "only what this user recorded" },
        { "titles", "bool", help = "add the title of each row's production or event, and the event's start" },
        { "totals", "bool", help = "add rows with the totals of each currency and of each group" },
        { "limit", "int", meta = "N", help = "return at most this many rows" },
        { "after", "int", meta = "N", help = "skip this many rows" },
        request.CSV,
        extra,
    }
end

local ERRORS = {
    BADARG = "The period, the time zone, a group or the page is invalid.",
    LIMIT = "The report has more than 50,000 rows.",
    NOTREADY = request.NOTREADY,
}

return {
    command {
        name = "takings", kind = "node", group = "orders", access = "operator",
        staff_role = "cashier",
        since = "0.3.0", response = "(Takings|More)[]|string", in_dry_run = "run",
        summary = "Report the money received and refunded, by day, user and method",
        example = "takings --from 2026-05-01 --to 2026-05-31 --zone Europe/Berlin",
        description = [[Adds up the ledger's payments and refunds in a period, separately for each currency. Each
            payment and refund is counted at the time when it was made, not at the time of the booking. The report
            includes orders and events that have since been deleted.]],
        options = options_of(kinds.takings, { "method", "string", means = "method",
            help = "only this payment method" }),
        errors = ERRORS,
        run = report(kinds.takings),
    },
    command {
        name = "sales", kind = "node", group = "orders", access = "operator",
        staff_role = "manager",
        since = "0.3.0", response = "(Sales|More)[]|string", in_dry_run = "run",
        summary = "Report the tickets sold, by event, category and ticket type",
        example = "sales --from 2026-01-01 --by event,category",
        description = [[Adds up the tickets that were booked in a period, whether or not they are paid, separately for
            each currency. Cancelled tickets are subtracted in the period in which they were cancelled. The report shows
            items, fees and discounts in a separate row, which has no seat category or ticket type. Gift cards that were
            sold are no revenue, and have their own column. The report includes orders and events that have since been
            deleted.]],
        options = options_of(kinds.sales),
        errors = ERRORS,
        run = report(kinds.sales),
    },
    command {
        name = "tax", kind = "node", group = "orders", access = "operator",
        staff_role = "manager",
        since = "0.4.0", response = "(TaxRow|More)[]|string", in_dry_run = "run",
        summary = "Report the base and the amount of each tax",
        example = "tax --from 2026-05-01 --to 2026-05-31",
        description = [[Adds up the taxes of everything that was sold or cancelled in a period, for each name and rate
            and separately for each currency. Amounts without a tax have their own rows, so the column `gross` adds up
            to the `total` of `sales`. Taxes on sales from before version 0.4.0 were not recorded, and the report does
            not estimate them.]],
        options = options_of(kinds.tax),
        errors = ERRORS,
        run = report(kinds.tax),
    },
}
