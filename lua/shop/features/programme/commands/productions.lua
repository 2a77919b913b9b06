--- The commands that add, change and remove productions, and add performances ("dates") to them.
local audit = require "features.access.audit"
local broken_seats = require "features.box_office.broken_seats"
local code_data = require "features.codes.code_data"
local date_patterns = require "features.productions.date_patterns"
local date_prices = require "features.price_data.date_prices"
local halls = require "features.halls.halls"
local house_seats = require "features.events.house_seats"
local overlaps = require "features.halls.overlaps"
local pictures = require "features.productions.pictures"
local former_prices = require "features.price_data.former_prices"
local price_lists = require "features.price_data.price_lists"
local productions = require "features.productions.productions"
local programme = require "features.programme.programme"
local queue = require "usher.queue"
local reject = require("base.errors").reject
local time_zone = require "base.time_zone"
local waiting_list = require "features.waiting_list.queue"

local ID_BYTES_MAX, TITLE_CHARACTERS_MAX, TEXT_CHARACTERS_MAX, CODE_BYTES_MAX = 60, 200, 4000, 40
local PRICE_LIST_ID_BYTES_MAX = 128
local ZONE_BYTES_MAX = 100 -- A longer time zone name is truncated before it is looked up.
local MINUTES_MAX = 30 * 24 * 60

-- ---- Reading the options ----------------------------------------------------------

--- Returns the value of a text option without surrounding spaces. Rejects the request if the text is not valid UTF-8,
--- is too long, or matches the pattern `forbidden`.
local function checked_text(option, text, characters_max, forbidden)
    if (utf8.len(text) or math.huge) > characters_max or text:find(forbidden) then -- utf8.len fails on invalid UTF-8.
        reject("BADARG", ("--%s must be text of up to %d characters, without control characters"):format(option,
            characters_max))
    end
    local first_nonspace = text:find "%S"
    return first_nonspace and text:match("^.*%S", first_nonspace) or "" -- Trim both ends.
end

--- Validates an option that is a number of minutes, and returns its value. It returns nil for 0, which removes the
--- setting.
local function checked_minutes(option, minutes)
    if minutes < 0 or minutes > MINUTES_MAX then
        reject("BADARG", ("--%s must be from 0 to %d minutes"):format(option, MINUTES_MAX))
    end
    return minutes > 0 and minutes or nil
end

--- Validates the request's title, chart, currency, time zone, price list and duration, and sets them in `production`.
local function read_details(req, production)
    local control_characters = "%c" -- They are not allowed in a title.
    production.title = req.title and checked_text("title", req.title, TITLE_CHARACTERS_MAX, control_characters)
        or production.title
    production.chart = req.chart or production.chart
    production.currency = req.currency and req.currency:upper() or production.currency
    production.zone = req.zone or production.zone
    production.price_list = req.price_list or production.price_list
    if req.duration then production.duration = checked_minutes("duration", req.duration) end
    for _, name in ipairs { "title", "chart", "currency", "zone" } do
        if (production[name] or "") == "" then reject("BADARG", ("a production needs --%s"):format(name)) end
    end
    if not production.currency:find "^[A-Z][A-Z][A-Z]$" then
        reject("BADARG", "--currency must be an ISO 4217 code, such as EUR")
    end
    if #production.price_list == 0 or #production.price_list > PRICE_LIST_ID_BYTES_MAX then
        reject("BADARG", "--price-list must be the ID of a price list")
    end
    local known, message, _, hint = time_zone.check(production.zone:sub(1, ZONE_BYTES_MAX))
    if not known then reject("BADARG", "--zone: " .. message, hint) end
end

--- Validates the options that schedule the online sale, and sets them in `production`. An empty value removes a
--- setting.
local function read_sale_dates(req, production)
    -- --on-sale sets `production.on_sale_at`, and --presale sets `production.presale_at`.
    for option, text in pairs { on_sale = req.on_sale, presale = req.presale } do
        local flag = "--" .. option:gsub("_", "-")
        production[option .. "_at"] = text ~= "" and date_patterns.time(flag, text, production.zone) or nil
    end
    if req.presale == "" then production.presale_code = nil end
    if req.presale_code then
        -- The pattern "%c" forbids control characters.
        local code = code_data.normalize(checked_text("presale-code", req.presale_code, CODE_BYTES_MAX, "%c"))
        production.presale_code = code ~= "" and code or nil
    end
    local before = req.online_until and checked_minutes("online-until", req.online_until)
    local after = req.online_after and checked_minutes("online-after", req.online_after)
    if before and after then reject("BADARG", "--online-until and --online-after cannot be combined") end
    if req.online_until or after then production.online_until = before end
    if req.online_after or req.online_until then production.online_after = after end
    local has_presale_time, has_presale_code = production.presale_at ~= nil, production.presale_code ~= nil
    if has_presale_time ~= has_presale_code then
        reject("BADARG", "a presale needs both --presale and --presale-code")
    elseif production.presale_at and production.presale_at >= (production.on_sale_at or math.mininteger) then
        -- Without `on_sale_at`, the general sale is already open. math.mininteger then rejects every presale.
        reject("BADARG", "a presale must start before the general sale", "give a later --on-sale")
    end
end

--- Applies the request's options to `production`, and stores its description and picture. The caller must save the
--- production itself.
local function read_options(tx, req, production)
    read_details(req, production)
    read_sale_dates(req, production)
    if req.text then
        local forbidden = "[\0-\8\11\12\14-\31]" -- Control characters other than tabs and line breaks.
        productions.set_text(tx, production.id, checked_text("text", req.text, TEXT_CHARACTERS_MAX, forbidden))
    end
    if req.picture then -- An empty value removes the picture.
        if production.picture then pictures.delete(tx, production.picture) end
        production.picture = req.picture ~= "" and pictures.store(tx, production.id, req.picture) or nil
    end
end

-- ---- Adding and changing a production ---------------------------------------------

--- Returns a new draft production, which is not stored yet. It copies the settings of the production `source`, or has
--- the defaults if `source` is nil.
local function new_draft(id, source)
    source = source or { zone = time_zone.venue(), price_list = id }
    return { id = id, status = "draft", dates_added = 0, title = source.title, chart = source.chart,
        currency = source.currency, zone = source.zone, price_list = source.price_list, duration = source.duration,
        online_until = source.online_until, online_after = source.online_after }
end

--- Implements `add-production`, which creates a draft production, optionally as a copy of another one.
local function add_production(tx, req)
    if #req.id > ID_BYTES_MAX or not req.id:find "^[A-Za-z0-9][A-Za-z0-9_-]*$" then
        reject("BADARG", ("a production's ID has up to %d ASCII letters, digits, - and _"):format(ID_BYTES_MAX))
    elseif productions.get(tx, req.id) then
        reject("CONFLICT", ("production '%s' already exists"):format(req.id), "change it with set-production")
    end
    local source = req.from and programme.need(tx, req.from)
    local production = new_draft(req.id, source)
    -- Use the price list's currency by default. An overlong ID is truncated here, and read_options rejects it below.
    local list_id = (req.price_list or production.price_list):sub(1, PRICE_LIST_ID_BYTES_MAX)
    local list = price_lists.get(tx, list_id)
    production.currency = list and list.currency or production.currency
    if source then -- Copy the source's text and picture, unless the request has its own.
        req.text = req.text or productions.text(tx, source.id)
        req.picture = req.picture or source.picture and pictures.data_url(tx, source.picture)
    end
    read_options(tx, req, production)
    productions.save(tx, production)
    audit.record(tx, "production", "created", production.id, { title = production.title })
    return programme.describe(tx, production)
end

--- Rejects the request if one of the events has an order, including an ended order that has not been deleted yet.
local function need_no_orders(tx, events, hint)
    for _, event in ipairs(events) do
        if tx:orders { event = event, limit = 1 }[1] then
            deny { code = "CONFLICT", reason = "production_has_orders", values = { event = event.id },
                message = ("event '%s' of this production has orders"):format(event.id), hint = hint }
        end
    end
end

--- Returns whether a date has left the hall of its production, and so does not follow the production's chart.
local function is_elsewhere(tx, event, production)
    local hall = halls.name(tx, event.chart)
    return hall ~= nil and hall ~= halls.name(tx, production.chart)
end

--- Rejects an invalid change from the production `before` to `production`. A published production cannot change its
--- currency or time zone, nor its chart without `keep_orders`. It can return to a draft only if none of its `events`
--- has orders. It also needs a usable price list.
local function check_change(tx, before, production, events, keep_orders)
    for _, name in ipairs(keep_orders and { "currency", "zone" } or { "chart", "currency", "zone" }) do
        if production[name] ~= before[name] and before.status ~= "draft" and production.status ~= "draft" then
            deny { code = "CONFLICT", reason = "production_is_published", values = { setting = name },
                message = ("the %s of a published production cannot change"):format(name),
                hint = name == "chart" and "add --keep-orders to change it for the future dates"
                    or "return it to a draft with --status draft, or change single dates with set-event" }
        end
    end
    if production.status == "draft" and before.status ~= "draft" then
        need_no_orders(tx, events, "stop the sale with close-event, or call it off with cancel-production")
    elseif production.status ~= "draft"
        and (before.status == "draft" or production.price_list ~= before.price_list
            or production.chart ~= before.chart) then
        local is_checked = {}
        halls.need_prices(tx, production, production.chart)
        for _, event in ipairs(events) do
            if not is_checked[event.chart] and event.starts_at > tx.now and is_elsewhere(tx, event, before) then
                halls.need_prices(tx, production, event.chart)
                is_checked[event.chart] = true
            end
        end
    end
end

--- Changes the seating chart of an event. Rejects the request if a taken seat does not exist in the new chart.
local function change_chart(tx, event, chart)
    local changes = event.chart ~= chart and tx:event_rechart(event, chart)
    if changes and changes.lost[1] then
        deny { code = "CONFLICT", reason = "chart_lacks_seats", values = { seats = changes.lost[1].seat },
            message = ("the new chart has no seat for %s of event '%s'"):format(changes.lost[1].seat, event.id),
            hint = changes.lost[1].order and "move its order first" or "unblock it first" }
    end
end

--- Applies a production's changed settings to one of its events. `before` is the production before the change. If the
--- time zone changes, the event keeps its local start time.
local function update_date(tx, event, before, production)
    local attributes, changes = event.attributes, {}
    local old_json = json.encode(attributes)
    for _, name in ipairs { "title", "duration", "online_after" } do
        if production[name] ~= before[name] then attributes[name] = production[name] end
    end
    if production.zone ~= before.zone then
        -- Keep the date and time, such as "2026-05-01T19:30:00" (19 bytes), and cut off the UTC offset.
        local local_start = time_zone.format(event.time_zone or before.zone, event.starts_at):sub(1, 19)
        attributes.zone = production.zone
        local start_ms = date_patterns.time("--zone", local_start, production.zone)
        attributes.start = time_zone.format(production.zone, start_ms)
    end
    if production.status ~= before.status then
        attributes.production_draft = production.status == "draft" or nil
        changes.open = production.status ~= "draft" and attributes.cancelled ~= true
    end
    local follows = (before.status == "draft" or production.status == "draft") and not is_elsewhere(tx, event, before)
        or event.chart == before.chart and event.starts_at > tx.now
    if production.chart ~= before.chart and follows then change_chart(tx, event, production.chart) end
    if production.currency ~= before.currency then changes.currency = production.currency end
    if json.encode(attributes) ~= old_json then changes.attributes = json.encode(attributes) end
    if next(changes) then tx:event_set(event, changes) end
    if production.chart ~= before.chart then halls.follow(tx, event) end
end

local AUDITED = { "title", "status", "chart", "currency", "zone", "price_list", "duration", "on_sale_at", "presale_at",
    "online_until", "online_after" }

--- Records the production's changed settings in the audit trail. The values of the description, the picture and the
--- presale code are left out.
local function record_changes(tx, before, production, has_new_text)
    local details = { text = has_new_text or nil, picture = production.picture ~= before.picture or nil,
        presale_code = production.presale_code ~= before.presale_code or nil }
    for _, name in ipairs(AUDITED) do
        if production[name] ~= before[name] then details[name] = { from = before[name], to = production[name] } end
    end
    local published = before.status == "draft" and production.status ~= "draft"
    if next(details) then audit.record(tx, "production", published and "published" or "changed", before.id, details) end
end

--- Implements `set-production`, which changes a production and all of its events.
local function set_production(tx, req)
    -- Read two copies. `before` stays unchanged for comparison.
    local before, production = programme.need(tx, req.id), programme.need(tx, req.id)
    local events, text = productions.events(tx, req.id), productions.text(tx, req.id)
    production.status = req.status or production.status
    read_options(tx, req, production) -- Updates `production`, and stores any new description text and picture.
    check_change(tx, before, production, events, req.keep_orders)
    if production.currency ~= before.currency then date_prices.clear(tx, production.id) end
    former_prices.note(tx, "production:" .. production.id, before.price_list, production.price_list)
    for _, event in ipairs(events) do update_date(tx, event, before, production) end
    if production.picture then pictures.set_public(tx, production.picture, production.status ~= "draft") end
    productions.save(tx, production)
    local has_new_text = productions.text(tx, req.id) ~= text
    record_changes(tx, before, production, has_new_text)
    return programme.describe(tx, production)
end

--- Implements `remove-production`, which deletes a production and its events, unless one of the events has orders.
local function remove_production(tx, req)
    local production, events = programme.need(tx, req.id), productions.events(tx, req.id)
    need_no_orders(tx, events, "call it off with cancel-production")
    for _, event in ipairs(events) do
        -- clear() returns false if the list is too long to delete in one transaction.
        if not (waiting_list.clear(tx, event) and queue.clear(tx, event)) then
            reject("CONFLICT", ("event '%s' has a long waiting list"):format(event.id), "remove-event " .. event.id)
        end
        productions.link(tx, production, event.id, nil) -- nil removes the event from the production.
        tx:event_remove(event)
    end
    if production.picture then pictures.delete(tx, production.picture) end
    house_seats.set_for_production(tx, production.id, {}) -- Clear the list of seats withheld from sale.
    broken_seats.clear(tx, production.id)
    date_prices.clear(tx, production.id)
    productions.delete(tx, production)
    audit.record(tx, "production", "removed", production.id, { title = production.title })
    return { production = production.id, removed = true }
end

-- ---- Dates ------------------------------------------------------------------------

--- Creates the event for a new performance of a production. The event's ID is "PRODUCTION-N", where N comes from the
--- counter `production.dates_added`. This function increments the counter, so the caller must save the production.
local function create_date(tx, production, start, chart, hall)
    local id
    repeat
        production.dates_added = production.dates_added + 1
        id = ("%s-%d"):format(production.id, production.dates_added)
    until not tx:event(id)
    local is_draft = production.status == "draft"
    productions.link(tx, production, id, true) -- true adds the event to the production.
    require("features.tickets.doors").reset(tx, id)
    return tx:event_put { id = id, chart = chart, open = not is_draft, currency = production.currency,
        ruleset = price_lists.RULESET,
        attributes = json.encode { production = production.id, title = production.title, zone = production.zone,
            start = time_zone.format(production.zone, start), duration = production.duration,
            online_after = production.online_after,
            production_draft = is_draft or nil, hall = hall } }
end

--- Returns the response of `add-dates` for these events.
local function added_dates(tx, id, events)
    local describe, dates = programme.date_describer(tx), json.list {}
    for i, event in ipairs(events) do dates[i] = describe(event) end
    local notes = overlaps.notes(tx, events)
    return { production = id, dates = dates, notes = notes[1] and json.list(notes) }
end

--- Returns the chart of the dates that the request adds.
local function chart_of_dates(tx, req, production)
    return req.hall and halls.need_chart(tx, req.hall, production.chart) or production.chart
end

--- Returns whether an event takes place, in the hall of `chart`. Charts without a name count as any hall.
local function is_held_in(tx, event, chart)
    local own, other = halls.name(tx, event.chart), halls.name(tx, chart)
    return event.attributes.cancelled ~= true and (own == other or not own or not other)
end

--- Implements `add-dates`, which adds a performance to a production for each start time in the request. If any start
--- time is rejected, no performance is added.
local function add_dates(tx, req)
    local production, existing = programme.need(tx, req.id), productions.events(tx, req.id)
    local taken, events = {}, {} -- `taken` is the set of start times that already have a performance.
    local chart = chart_of_dates(tx, req, production)
    local is_usual, hall = chart == production.chart, halls.shown_name(tx, chart)
    if not is_usual and production.status ~= "draft" then halls.need_prices(tx, production, chart) end
    for _, event in ipairs(existing) do
        if is_held_in(tx, event, chart) then taken[event.starts_at or 0] = true end
    end
    local new_dates_max = productions.DATES_MAX - #existing
    for i, start in ipairs(date_patterns.starts(req, production.zone, new_dates_max)) do
        local shown = time_zone.format(production.zone, start):sub(1, 16):gsub("T", " ") -- "2026-05-01 19:30"
        if start <= tx.now then
            deny { code = "BADARG", reason = "date_in_past", values = { date = shown },
                message = ("%s is in the past"):format(shown) }
        end
        if taken[start] then
            deny { code = "CONFLICT", reason = "duplicate_date", values = { date = shown },
                message = ("the production would have %s twice"):format(shown) }
        end
        events[i], taken[start] = create_date(tx, production, start, chart, hall), true
    end
    productions.save(tx, production)
    if is_usual then -- In another chart, the labels would mean other seats.
        broken_seats.block_at_new_dates(tx, production.id, events)
        house_seats.keep_at_new_dates(tx, production.id, events)
    end
    audit.record(tx, "date", "created", production.id,
        { count = #events, first = events[1].attributes.start, last = events[#events].attributes.start })
    return added_dates(tx, production.id, events)
end

--- Rebuilds the response of `add-dates` for a repeated request.
local function repeat_add_dates(tx, req)
    local production, wanted, events = programme.need(tx, req.id), {}, {}
    for _, start in ipairs(date_patterns.starts(req, production.zone, productions.DATES_MAX)) do
        wanted[start] = true
    end
    local chart = chart_of_dates(tx, req, production)
    for _, event in ipairs(productions.events(tx, req.id)) do
        if wanted[event.starts_at] and is_held_in(tx, event, chart) then events[#events + 1] = event end
    end
    return added_dates(tx, production.id, events)
end

--- Rebuilds the response of `add-production` or `set-production` for a repeated request.
local function describe_again(tx, req) return programme.describe(tx, programme.need(tx, req.id)) end

local ID = { "id", "string", means = "production", help = "the production's ID" }

--- Returns the option definitions that `add-production` and `set-production` share, followed by its arguments.
local function options_and(...)
    return {
        { "title", "string", means = "text", help = "the title, up to 200 characters" },
        { "text", "string", means = "text", help = "the description, as plain text of up to 4,000 characters" },
        { "picture", "string", means = "contents", meta = "@FILE|URL",
            help = "a PNG, JPEG or WebP file of up to 512 KiB, or its data: URL; empty for none" },
        { "chart", "chart", help = "the seating chart's ID" },
        { "price-list", "string", means = "price_list", meta = "ID",
            help = "the price list's ID; defaults to the production's ID" },
        { "currency", "string", means = "currency", help = "an ISO 4217 code; defaults to the price list's currency" },
        { "zone", "string", means = "zone",
            help = "the time zone of all local times; defaults to `web.shop.time_zone`" },
        { "duration", "int", meta = "MINUTES", help = "the length of a performance; 0 for the default of three hours" },
        { "on-sale", "string", means = "time", meta = "TIME",
            help = "when the online sale starts; empty for no delay" },
        { "presale", "string", means = "time", meta = "TIME",
            help = "when the sale starts for buyers with the code; empty for none" },
        { "presale-code", "string", secret = true, means = "code", meta = "CODE",
            help = "the code for the presale; case does not matter" },
        { "online-until", "int", meta = "MINUTES",
            help = "how long before a date its online sale ends; defaults to 0" },
        { "online-after", "int", meta = "MINUTES",
            help = "how long after a date's start its online sale continues instead, at most until its end" },
        ...,
    }
end

local TOOBIG = "The picture is larger than 512 KiB, or than 4,096 pixels on one side."

return {
    command {
        name = "add-production", group = "events", kind = "transaction", access = "operator",
        since = "0.3.0", response = "Production",
        summary = "Add a production as a draft, or copy one",
        example = "add-production hamlet --title Hamlet --chart hall --currency GBP --zone Europe/London",
        description = [[Creates a production, which only operators can see until `set-production --status published`
            publishes it. A production needs a title, a chart, a currency and a time zone. Add its dates with
            `add-dates`.

            If you copy an existing production, the copy uses the same price list. The performance dates and the sale
            schedule are not copied.]],
        args = { { "id", "string", means = "id", help = "the new production's ID: ASCII letters, digits, - and _" } },
        options = options_and { "from", "string", selects = true, means = "production", meta = "ID",
            help = "copy this production" },
        errors = {
            BADARG = "The ID or an option is invalid, or a required option is missing.",
            NOTFOUND = "The chart or the production to copy does not exist.",
            CONFLICT = "The production already exists.",
            TOOBIG = TOOBIG,
        },
        run = add_production,
        again = describe_again,
    },
    command {
        name = "set-production", group = "events", kind = "transaction", access = "operator",
        since = "0.3.0", response = "Production",
        summary = "Change or publish a production",
        example = "set-production hamlet --title 'Hamlet, Prince of Denmark' --on-sale '2027-01-15 10:00'",
        description = [[Changes the given settings of a production and of all its dates. A production can be published
            only if every seat category of its chart has a price. A published production can be turned back into a draft
            only if it has no orders. Even released, expired and cancelled orders count, until they are deleted
            (see `keep_ended`). The currency and time zone can be changed only in a draft, and so can the chart without
            `--keep-orders`.]],
        args = { ID },
        options = options_and({ "status", "one_of", choices = { "draft", "published" },
            help = "whether the public can see the production" },
            { "keep-orders", "bool", help = "let `--chart` change the future dates of a published production" }),
        errors = {
            BADARG = "An option is invalid.",
            NOTFOUND = "The production or the chart does not exist.",
            CONFLICT = "Prices are missing, or the change is impossible once it is published or has orders.",
            TOOBIG = TOOBIG,
        },
        run = set_production,
        again = describe_again,
    },
    command {
        name = "remove-production", group = "events", kind = "transaction", access = "operator",
        since = "0.3.0", response = "ProductionRemoved",
        summary = "Remove a production that has no orders",
        example = "remove-production hamlet",
        description = [[Deletes a production with its dates and its picture. Its price list is kept. A production that
            has orders cannot be removed. Even released, expired and cancelled orders count, until they are deleted (see
            `keep_ended`).]],
        args = { ID },
        errors = { NOTFOUND = "The production does not exist.", CONFLICT = "One of its dates has an order." },
        run = remove_production,
        again = function(_, req) return { production = req.id, removed = true } end,
    },
    command {
        name = "add-dates", group = "events", kind = "transaction", access = "operator",
        since = "0.3.0", response = "DatesAdded",
        summary = "Add dates to a production, from a list or a weekly pattern",
        example = "add-dates hamlet --from 2099-03-03 --to 2099-03-14 --days tue-sat --times 19:30",
        description = [[Creates an event for each date. If any date is invalid, no events are created. Times are local
            times in the production's time zone, so 19:30 stays 19:30 when the clocks change. A time that is skipped by
            a daylight saving change is rejected, and a time that occurs twice means its first occurrence. `--dry-run`
            shows the dates. `add-dates ID @FILE` reads a text file or a workbook with one date and time on each line.
            It may have a header and further columns.

            The events get the IDs `ID-1`, `ID-2` and so on. Reschedule an event with `set-event --merge`, and cancel it
            with `cancel-event`.]],
        args = { ID,
            { "dates", "string", selects = true, means = "time", many = true, optional = true, meta = "TIME",
                help = "such as '2027-03-05 19:30'" } },
        options = {
            { "from", "string", means = "day", meta = "DAY",
                help = "the first day of the pattern, such as 2027-03-02" },
            { "to", "string", means = "day", meta = "DAY", help = "the last day of the pattern" },
            { "days", "string", means = "weekdays", many = true,
                help = "the weekdays, such as tue,thu-sat; defaults to every day" },
            { "times", "string", means = "times_of_day", many = true, help = "the times of day, such as 14:30,19:30" },
            { "except", "string", means = "day", many = true, meta = "DAY", help = "days to leave out" },
            { "date-order", "string", means = "date_order", meta = "dmy|mdy|ymd",
                help = "how to read a listed date such as 01/05/2027" },
            { "hall", "string", means = "hall", meta = "HALL|CHART",
                help = "where they take place; defaults to the production's chart" },
        },
        errors = {
            BADARG = "A date is invalid, does not exist or is in the past, or the pattern has no dates.",
            NOTFOUND = "The production or the hall does not exist.",
            CONFLICT = "The production would have the same date twice in one hall, or the hall lacks prices.",
            LIMIT = "The production would have more than 500 dates.",
        },
        run = add_dates,
        again = repeat_add_dates,
    },
}
