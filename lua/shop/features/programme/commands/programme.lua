--- The commands that list upcoming performances and productions: programme, productions and production.
local budget = require "engine.budget"
local calendar = require "base.calendar"
local pictures = require "features.productions.pictures"
local productions = require "features.productions.productions"
local programme = require "features.programme.programme"
local sale_dates = require "features.productions.sale_dates"
local staff = require "features.access.staff"
local titles = require "features.productions.titles"

local DAY_MS, DAY_SECONDS = 86400000, 86400
local LIMIT_MAX, MONTHS_MAX, DAYS_MAX, EVENTS_PER_READ = 200, 60, 31, 25

--- Rejects the request if the page size in --limit is out of range.
local function check_limit(req)
    if req.limit < 1 or req.limit > LIMIT_MAX then
        deny { code = "BADARG", message = ("--limit must be from 1 to %d"):format(LIMIT_MAX) }
    end
end

--- Returns the local date of an event's start in days since 1970, or nil if it has no start.
local function local_day(event)
    local start = event.starts_at
    return start and (start + (event.utc_offset_ms or 0)) // DAY_MS
end

--- Returns the first and last day that --day or --month selects, as days since 1970. Returns nil without these options.
local function selected_days(tx, req)
    if req.day then
        local days = require "base.days"
        days.check_alone(req, "month")
        local day = days.need("--day", req.day, require("base.time_zone").venue(), tx.now)
        return day, day
    end
    if not req.month then return nil end
    local seconds = #req.month == #"YYYY-MM" and calendar.parse(req.month .. "-01")
    if not seconds then deny { code = "BADARG", message = "--month: expected a month such as 2027-03" } end
    local first_day = seconds // DAY_SECONDS
    local year, month = calendar.date(first_day)
    return first_day, calendar.days(year, month + 1, 0) -- Day 0 of the next month is this month's last day.
end

--- Returns whether the `programme` command lists an event. A closed event is listed only if it belongs to a production
--- or the user is box office staff. Only they see an `unlisted` one.
local function is_listed(tx, event)
    if event.attributes.unlisted == true then return sale_dates.is_box_office(tx.user) end
    return event.status == "open" or sale_dates.is_box_office(tx.user) or productions.of_event(tx, event) ~= nil
end

--- Iterates over all events in order of start time. `filter` has the same fields as the argument of tx:events_by_start.
local function each_event(tx, filter)
    local page, at = {}, 0
    filter.limit = EVENTS_PER_READ
    return function()
        if at == #page then -- Read the next page, which starts after the last event returned.
            filter.after = page[at] or filter.after
            page, at = tx:events_by_start(filter), 0
        end
        at = at + 1
        return page[at]
    end
end

--- Iterates over `events`, the sorted performances of one production. It starts after the event `filter.after`, and
--- skips events that have ended by the time `filter.ends_after`.
local function each_date(events, filter)
    local at = 0
    for i, event in ipairs(events) do
        if event == filter.after then at = i end
    end
    return function()
        repeat
            at = at + 1
            local event = events[at]
            -- An event without an end time counts as ended. After the last event, `event` is nil and the loop stops.
            local has_ended = event and filter.ends_after and (productions.ends_at(event) or 0) <= filter.ends_after
        until not has_ended
        return events[at]
    end
end

--- Returns the first event from a month's second day on, if it is listed and in that month. In an event's time zone, a
--- month can begin up to a day earlier or later than in UTC, so this spares the search through those days.
local function sample_of(tx, year, month, ends_after)
    local from = calendar.days(year, month, 2) * DAY_MS
    local event = tx:events_by_start { from = from, ends_after = ends_after, limit = 1 }[1]
    local day = event and is_listed(tx, event) and local_day(event)
    return day and day < calendar.days(year, month + 1, 1) and event or nil
end

--- Returns the sorted list of the months that have events in the programme, as text such as "2027-03". Events that have
--- ended by the time `ends_after` are ignored. `iterate(filter)` returns an iterator over the events. `can_seek` is
--- true if `iterate` supports the start time `filter.from`, which lets this function skip the rest of a month.
local function months_of(tx, iterate, ends_after, can_seek)
    local months, seen, next_event = json.list {}, {}, iterate { ends_after = ends_after }
    local event = next_event()
    -- The caller may have spent the share of a page.
    while event and event.starts_at and #months < MONTHS_MAX and not budget.is_spent(tx, "atomic") do
        local year, month = calendar.date(local_day(event))
        local name, sample = ("%04d-%02d"):format(year, month), nil
        if not seen[name] and is_listed(tx, event) then
            months[#months + 1], seen[name] = name, true
            sample = can_seek and sample_of(tx, year, month + 1, ends_after)
            local next_month = calendar.days(year, month + 1, 0) * DAY_MS
            if sample then
                next_event = iterate { ends_after = ends_after, after = sample }
            elseif can_seek and next_month > event.starts_at then
                next_event = iterate { ends_after = ends_after, from = next_month }
            end
        end
        event = sample or next_event()
    end
    table.sort(months)
    return months
end

--- Returns the first days that have a date which is still to come or still on sale, as sorted texts such as
--- "2027-03-05". `events` iterates in the order of the start.
local function days_of(tx, events)
    local days, seen = json.list {}, {}
    for event in events do
        local day = local_day(event)
        if not day or #days == DAYS_MAX or budget.is_spent(tx, "step") then break end
        if not seen[day] and is_listed(tx, event) and (event.starts_at > tx.now
            or sale_dates.state(tx, event, productions.of_event(tx, event)).state == "on_sale") then
            days[#days + 1], seen[day] = ("%04d-%02d-%02d"):format(calendar.date(day)), true
        end
    end
    table.sort(days)
    return days
end

--- Rejects uses of the option --code that would make presale codes easy to guess. The request must have --event, so
--- that it cannot test a code against many events at once. A caller with only public access must be a guest of the shop
--- (`tx.user.guest`), because wrong guesses by other anonymous callers are not counted.
local function check_code_option(tx, req)
    if not req.event then deny { code = "BADARG", message = "--code needs --event" } end
    if tx.user.access == "public" and not tx.user.guest then
        deny { code = "NOPERM", message = "--code needs access `client`" }
    end
end

--- Implements `programme`, which returns one page of performances, and the months that have performances. With --event,
--- it returns only that performance. If that performance is in presale, the response also says whether a code in --code
--- is accepted.
local function list_dates(tx, req)
    local describe = programme.date_describer(tx)
    local has_codes = req.code and req.code[1]
    if has_codes then check_code_option(tx, req) end
    if req.event then
        local date = describe(req.event)
        if has_codes and date.sale.state == "presale" then
            date.sale.code_accepted = sale_dates.accepts_codes(tx, req.event, req.code)
        end
        return { dates = json.list { date }, months = json.list {} }
    end
    check_limit(req)
    if req.past and not sale_dates.is_box_office(tx.user) then
        deny { code = "NOPERM", message = "--past needs access `operator`" }
    end
    local production_dates = req.production and productions.events(tx, programme.need(tx, req.production).id)
    local function iterate(filter)
        return production_dates and each_date(production_dates, filter) or each_event(tx, filter)
    end
    local first_day, last_day = selected_days(tx, req)
    local ends_after = not req.past and tx.now or nil
    local dates, last_examined = json.list {}, nil
    local response = { dates = dates, days = req.by_day and days_of(tx, iterate { ends_after = tx.now }) or nil }
    if response.days and response.days[1] and not first_day then
        first_day, last_day = selected_days(tx, { day = response.days[1] })
    end
    -- Start one day early, because a day can begin earlier in an event's time zone than in UTC.
    local from = first_day and (first_day - 1) * DAY_MS
    local has_title, where
    if req.title then has_title, where = titles.search(tx, req.title) end
    for event in iterate { from = from, after = req.after, ends_after = ends_after, where = where } do
        local is_selected = true
        if first_day then
            local day = local_day(event) or math.maxinteger -- An event without a start time ends the search.
            -- Events are sorted by their start in UTC, but `day` is in the event's own time zone. The local days of two
            -- simultaneous events can differ by up to two, so the search must go on two days past `last_day`.
            if day > last_day + 2 then break end
            is_selected = day >= first_day and day <= last_day
        end
        local wanted = is_selected and is_listed(tx, event) and (not has_title or has_title(event))
        local overflows_page = wanted and #dates == req.limit
        -- End the page if it is full or the execution budget runs low. `after` tells the client where to continue.
        if overflows_page or (last_examined and budget.is_spent(tx, "page")) then
            response.after = assert(last_examined).id
            break
        end
        if wanted then dates[#dates + 1] = describe(event) end
        last_examined = event
    end
    local can_seek = not production_dates -- Only each_event() can skip ahead to a start time.
    response.months = months_of(tx, iterate, ends_after, can_seek)
    return response
end

--- Implements `productions`, which returns one page of productions. Only box office staff see productions without
--- performances. Only they get the field `latest`, the ID of the newest production. If the page is full or the
--- execution budget runs low, the response's field `after` tells the client where to continue.
local function list_productions(tx, req)
    check_limit(req)
    local is_staff = sale_dates.is_box_office(tx.user)
    local response = { productions = json.list {}, latest = is_staff and productions.latest(tx) or nil }
    local list, last_cursor = response.productions, nil
    for production, cursor in productions.each(tx, req.past, req.after) do
        if programme.may_see(tx, production) and (is_staff or productions.has_dates(production)) then
            if #list == req.limit or (last_cursor and budget.is_spent(tx, "page")) then
                response.after = last_cursor
                break
            end
            list[#list + 1], last_cursor = programme.describe(tx, production), cursor
        end
    end
    return response
end

--- Implements `production`, which describes one production. With --picture-data, the response includes the picture as a
--- data URL. Box office staff also get the IDs of the events that have not started yet, and whether any of the
--- production's events has orders.
local function show_production(tx, req)
    local production = programme.need(tx, req.id)
    local response = programme.describe(tx, production)
    if req.picture_data then
        staff.require_role(tx, "cashier", "--picture-data")
        response.picture_data = production.picture and pictures.data_url(tx, production.picture)
    end
    if sale_dates.is_box_office(tx.user) then
        response.upcoming, response.has_orders = json.list {}, false
        for _, event in ipairs(productions.events(tx, production.id)) do
            if (event.starts_at or math.maxinteger) > tx.now then table.insert(response.upcoming, event.id) end
            response.has_orders = response.has_orders or tx:orders { event = event, limit = 1 }[1] ~= nil
        end
    end
    return response
end

return {
    command {
        name = "programme", group = "events", kind = "transaction", access = "public", read = "local",
        since = "0.3.0", response = "Programme",
        summary = "List the upcoming dates with their prices and availability",
        example = "programme --limit 20",
        description = [[Lists the events that have not ended, sorted by start time, each with the state of its online
            sale. Events without a start time come last. Filters by day or month use each event's own time zone.

            Two kinds of events are listed only for operators: drafts, and closed events that belong to no
            production.]],
        options = {
            { "month", "string", selects = true, means = "month", meta = "YYYY-MM", help = "only dates in this month" },
            { "day", "string", selects = true, means = "relative_day", meta = "DAY",
                help = "only dates on this day: a date, `today`, `tomorrow` or `yesterday`" },
            { "production", "string", selects = true, means = "production", meta = "ID",
                help = "only the dates of this production" },
            { "event", "event", selects = true, meta = "EVENT",
                help = "only this event, even if it is over or closed" },
            { "code", "string", secret = true, means = "code", many = true,
                help = "with --event: check whether this opens its presale" },
            { "past", "bool", help = "include events that are over; needs operator access" },
            { "after", "event", meta = "EVENT", help = "the `after` of the previous page" },
            { "limit", "int", default = 50, help = "the number of dates on a page, up to 200" },
            { "by-day", "bool", help = "add `days`; without --day or --month, list only the first of them" },
            { "title", "string", selects = true, means = "text", meta = "TEXT",
                help = "only dates whose title contains this text, or that have this ID" },
        },
        errors = {
            BADARG = "The month, the day or the limit is invalid, or `--code` is given without `--event`.",
            NOTFOUND = "The production or the event does not exist.",
            NOPERM = "A user below the operator level gave `--past`, or a public user outside the shop gave `--code`.",
        },
        guest = { args = { "month", "day", "production", "event", "code", "after", "limit", "by-day", "title",
            "min-index" }, access = "public" },
        run = list_dates,
    },
    command {
        name = "productions", group = "events", kind = "transaction", access = "public", read = "local",
        since = "0.3.0", response = "Productions",
        summary = "List the productions",
        example = "productions",
        description = [[Lists the productions that have not ended, in the order of their last dates. Only operators
            see drafts and productions without dates.]],
        options = {
            { "past", "bool", help = "list the productions that have ended instead, the most recent first" },
            { "after", "string", means = "cursor", meta = "CURSOR", help = "the `after` of the previous page" },
            { "limit", "int", default = 24, help = "the number of productions on a page, up to 200" },
        },
        errors = { BADARG = "The limit is invalid." },
        guest = { args = { "after", "limit", "min-index" }, access = "public" },
        run = list_productions,
    },
    command {
        name = "production", group = "events", kind = "transaction", access = "public", read = "local",
        since = "0.3.0", response = "Production",
        summary = "Show a production",
        example = "production hamlet",
        description = [[Returns one production. `programme --production` lists its dates. Only operators see a draft
            and the presale code.]],
        args = { { "id", "string", means = "production", help = "the production's ID" } },
        options = { { "picture-data", "bool", help = "include the picture as a data: URL; needs operator access" } },
        errors = {
            NOTFOUND = "The production does not exist.",
            NOPERM = "A user below the operator level gave `--picture-data`.",
        },
        guest = { args = { "id", "min-index" }, access = "public" },
        run = show_production,
    },
}
