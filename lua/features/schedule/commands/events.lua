--- The commands that add, change, remove and show events.
local audit = require "features.access.audit"
local budget = require "engine.budget"
local conversion = require "features.charts.conversion"
local event_features = require "engine.event_features"
local event_times = require "engine.event_times"
local kept_rules = require "engine.kept_rules"
local plugins = require "engine.active_plugins"
local helpers = require "engine.order_helpers"
local rule_runner = require "engine.rule_runner"

-- A start time in this range was probably given in seconds instead of milliseconds. As seconds since 1970, the range
-- covers the years 2001 to 5138. As milliseconds, it ends before 1974.
local SECONDS_MIN, SECONDS_MAX = 1000000000, 100000000000
-- The earliest and latest valid start times, in milliseconds since 1970. They span the years 0 to 9999.
local START_MIN_MS, START_MAX_MS = -62167219200000, 253402300799999
local START_HINT = [[write "2026-05-01 20:00 Europe/Helsinki", "2026-05-01T20:00+03:00", or ms since 1970]]

local function zones() return require "base.time_zone" end

--- Returns the names of the policy's rulesets, for tab completion.
local function ruleset_names(tx)
    local names = {}
    for name in pairs(tx:rulesets()) do names[#names + 1] = name end
    return names
end

--- Converts any attribute value to a string of at most 60 bytes.
local function short_text(value)
    return (type(value) == "table" and json.encode(value) or tostring(value)):sub(1, 60)
end

--- Rejects the request because the event attribute `start` is not a valid time.
local function deny_start(start, hint)
    deny { code = "BADARG", message = ("the attribute start is not a valid time: '%s'"):format(short_text(start)),
        hint = hint or START_HINT }
end

--- Rejects the request if `zone` is not a known time zone. `attribute` is the name of the event attribute that the
--- error message blames.
local function check_zone(attribute, zone)
    local known, message, _, hint = zones().check(short_text(zone))
    if not known then
        deny { code = "BADARG", message = ("the attribute %s: %s"):format(attribute, message), hint = hint }
    end
end

--- Rejects a numeric start time unless it is a plausible number of milliseconds since 1970.
local function check_numeric_start(start)
    local ms = math.tointeger(start)
    if start >= SECONDS_MIN and start < SECONDS_MAX then
        deny_start(start, ("that looks like seconds since 1970; in milliseconds it is %d"):format(start * 1000 // 1))
    elseif not ms or ms < START_MIN_MS or ms > START_MAX_MS then
        deny_start(start)
    end
end

--- Validates the string `attributes.start`, and rejects the request if it is not a valid time.
--- If the string ends in a time zone name, such as "Europe/Helsinki", the name is replaced by its UTC offset, because
--- other programs cannot read zone names. The name is also stored in `attributes.zone`, unless that is
--- already set.
local function normalize_start(attributes)
    local start, time_zone = attributes.start, zones()
    -- Parse the string on its own first, ignoring `attributes.zone`.
    local parsed = time_zone.resolve(start)
    local _, suffix = time_zone.split(start) -- `suffix` is the zone name at the end of the string, valid or not.
    -- If the text ends in something like "Europe/Berlim", report the unknown zone instead of a general error.
    if not parsed and suffix and suffix:find "/" then check_zone("start", suffix) end
    if not parsed then deny_start(start) end
    ---@cast parsed -nil
    attributes.zone = attributes.zone or parsed.zone
    -- Use the time zone that `start` names. If `start` has neither a zone name nor a UTC offset (`is_local`), use
    -- `attributes.zone`. Without a time zone, there is nothing more to check.
    local zone = parsed.zone or parsed.is_local and attributes.zone
    if not zone then return end
    check_zone("zone", zone)
    local time = assert(time_zone.resolve(start, zone))
    if time.skipped then
        deny { code = "BADARG", message = ("the attribute start, '%s', does not exist in %s"):format(start, zone),
            hint = "the clocks go forward at that time; choose a time before or after the change" }
    end
    if parsed.zone then attributes.start = time_zone.format(zone, time.ms) end
end

--- Validates and normalizes the event attributes `start` and `zone`, because time-based rules need a valid start.
--- `stored` holds the event's current attributes. An unchanged value is accepted even if it is invalid, so that the
--- event's other attributes can still be edited.
---@return boolean changed whether `attributes` was modified
local function check_time(attributes, stored)
    local start, zone = attributes.start, attributes.zone
    -- Compare the values as JSON, because they may be tables. The enclosing list lets nil be encoded too.
    local function is_new(name) return json.encode { attributes[name] } ~= json.encode { stored[name] } end
    if not is_new "start" and not is_new "zone" then return false end
    if zone ~= nil and is_new "zone" then check_zone("zone", zone) end
    if type(start) == "string" then
        -- An unchanged `start` is checked against the new time zone too, but only if it can be parsed.
        local must_check = is_new "start" or zones().resolve(start)
        if must_check then normalize_start(attributes) end
    elseif start ~= nil and is_new "start" then
        if type(start) == "number" then check_numeric_start(start) else deny_start(start) end
    end
    return attributes.start ~= start or attributes.zone ~= zone
end

--- Validates an event's attributes, given as JSON text, and returns the text to store, or nil if `text` is nil. `event`
--- is the existing event, or nil for a new one.
local function attributes_of(text, event)
    text = helpers.object_text(text, "attributes")
    if not text then return nil end
    local attributes = json.decode(text)
    -- check_time() also normalizes the start time and time zone in `attributes`, and returns true if it changed them.
    local was_normalized = check_time(attributes, event and event.attributes or {})
    if not was_normalized then return text end
    return helpers.merge_text(text, json.encode { start = attributes.start, zone = attributes.zone })
end

--- Applies the JSON object `merge` to a copy of the event's attributes, and returns the result as JSON. Each field of
--- `merge` replaces the attribute with that name, and a null value removes the attribute. Returns nil if `merge` is
--- nil.
local function merged(event, merge)
    if not merge then return nil end
    return attributes_of(helpers.merge_text(event.attributes_text, helpers.object_text(merge, "merge")), event)
end

--- Returns a true value if `text` is a seating plan rather than a chart ID. IDs never start with a bracket or contain a
--- space.
local function is_plan(text)
    return text:find("^%s*[%[{]") -- JSON
        or text:find("[\r\n]") -- several lines, such as CSV
        or text:find("^%S*%s.*%w%s*%-%s*%a?%d") -- a row name and a range of seat numbers, such as "A 1-20"
        or text:find("^data:") -- a file as a data URL
end

--- Returns the ID of a new event's chart. If the request has a seating plan instead of a chart ID, it stores the plan
--- as a new chart, and also returns the parser's warnings.
local function chart_for(tx, req)
    if not is_plan(req.chart) then
        if req.hall or req.sheet or req.columns then
            deny { code = "BADARG", message = "--hall, --sheet and --columns need a plan instead of a chart's ID" }
        end
        if not tx:chart(req.chart) then
            deny { code = "NOTFOUND", message = ("there is no chart '%s'"):format(req.chart),
                hint = "add it with add-chart, or give the rows as JSON" }
        end
        return req.chart
    end
    local id, n = req.id, 1
    -- Name the chart after the event. A removed event may have left a chart with that ID, so add a number if needed.
    while tx:chart(id) do
        n = n + 1
        id = ("%s-%d"):format(req.id, n)
    end
    return id, conversion.add(tx, id, req.chart, req).notes
end

--- Builds the response that describes an event, including its seat counts, categories and standing areas.
local function describe_event(tx, event)
    local areas, area_totals = json.list {}, { free = 0, held = 0, booked = 0 }
    local attributes = event.attributes_text ~= "" and event.attributes_text or "{}"
    for i, area in ipairs(event:areas()) do
        areas[i] = { area = area.label, category = area.category, capacity = area.capacity,
            held = area.held, booked = area.booked, free = area.free,
            blocked = area.blocked > 0 and area.blocked or nil }
        area_totals.free = area_totals.free + math.max(area.free, 0)
        area_totals.held, area_totals.booked = area_totals.held + area.held, area_totals.booked + area.booked
        if area.blocked > 0 then area_totals.blocked = (area_totals.blocked or 0) + area.blocked end
    end
    return {
        event = event.id, status = event.status, attributes = tx:raw(attributes), counts = event.counts,
        chart = event.chart, ruleset = helpers.or_null(tx, event.ruleset),
        currency = helpers.or_null(tx, event.currency), seats = event.seats_total,
        categories = json.list(event:categories()), areas = areas,
        area_counts = #areas > 0 and area_totals or nil,
        starts_at = event.starts_at, time_zone = event.time_zone, utc_offset_ms = event.utc_offset_ms,
    }
end

--- Returns a note if the event's start counts as UTC, and the venue's clocks show another time.
local function zone_note(event)
    local start = event.attributes.start
    if event.attributes.zone or type(start) ~= "string" or (event.utc_offset_ms or 0) == 0 then return nil end
    local time = zones().resolve(start)
    if not (time and time.is_local) then return nil end
    return ("the start '%s' has no zone, so it is in UTC; for the venue's time, set the attribute zone to %s")
        :format(start, event.time_zone)
end

--- Returns the response for an added or changed event. It has `notes` and the features' warnings, if there are any.
local function with_notes(tx, event, notes)
    if event.starts_at and event_times.has_unknown_length(event) then
        notes[#notes + 1] = ("the duration '%s' is not understood, so the event is sold as one of three hours, and is "
            .. "never erased or retired; write minutes, or as in 365d"):format(short_text(event.attributes.duration))
    end
    notes[#notes + 1] = zone_note(event)
    event_features.each("warn", tx, event, notes)
    if #notes == 0 then return event end
    local response = describe_event(tx, event)
    response.notes = json.list(notes)
    return response
end

--- Implements `add-event`, which creates an event and returns it. If the request contains a seating plan, any warnings
--- from parsing the plan are returned in the field `notes`.
local function add_event(tx, req)
    if tx:event(req.id) then
        deny { code = "CONFLICT", message = ("event '%s' already exists"):format(req.id),
            hint = "change it with set-event" }
    end
    local chart, notes = chart_for(tx, req)
    local attributes = attributes_of(req.attributes)
    if req.draft then
        -- This attribute marks any event as a draft, even one that belongs to no production.
        attributes = helpers.merge_text(attributes, '{"production_draft":true}')
    end
    local event = tx:event_put {
        id = req.id, chart = chart, open = not req.draft, attributes = attributes,
        ruleset = req.rules, currency = req.currency,
    }
    event_features.each("added", tx, event)
    audit.record(tx, "date", "created", event.id) -- The audit trail calls an event a "date".
    return with_notes(tx, event, notes or {})
end

--- Summarizes the effect of a new seating chart on the occupied seats: how many are kept, and which are moved, renamed
--- or lost.
local function summary_of(changes)
    return { kept = changes.kept, moved = json.list(changes.moved), renamed = json.list(changes.renamed),
        lost = json.list(changes.lost), recategorized = json.list(changes.recategorized) }
end

--- Returns the event's bookings that break a rule which must hold always, and true if some remain unchecked.
local function broken_bookings(tx, event)
    local list, more, after = json.list {}, rule_runner.has_rules(tx, event, "always"), nil
    while more do
        local orders
        orders, more = tx:orders { status = "booked", event = event, after = after }
        for _, order in ipairs(orders) do
            if #list >= helpers.LIST_MAX or budget.is_spent(tx, "atomic") then return list, true end
            kept_rules.list_broken(tx, order, event, list)
            after = order.id
        end
    end
    return list
end

--- Returns the notes that tell what a new chart has done to the taken seats.
local function chart_notes(changes)
    local notes = {}
    for _, list in ipairs { "moved", "renamed", "recategorized" } do
        local first = changes[list][1]
        notes[#notes + 1] = first and ("taken seats were %s, such as %s%s"):format(list, first.seat,
            first.to ~= first.seat and " (now " .. first.to .. ")" or "")
    end
    return notes
end

--- Switches the event to the seating chart `req.chart`, and carries its orders over to the matching seats of that
--- chart. Returns which seats were kept, moved, renamed or lost. A seat is lost if it is occupied or blocked and the
--- new chart lacks it. Lost seats cause the request to be rejected, except in a dry run.
--- Returns nil and changes nothing if the request has no new chart.
local function change_chart(tx, req)
    if not req.chart or req.chart == req.event.chart then return nil end
    local changes = tx:event_rechart(req.event, req.chart)
    if #changes.lost == 0 or tx.dry_run then return changes end
    local lost_labels, listed_max = {}, 5
    for i = 1, math.min(#changes.lost, listed_max) do
        local lost = changes.lost[i]
        lost_labels[i] = lost.order and ("%s (order %s)"):format(lost.seat, lost.order) or lost.seat .. " (blocked)"
    end
    local and_more = #changes.lost > listed_max and (" and %d more"):format(#changes.lost - listed_max) or ""
    deny { code = "CONFLICT",
        reason = "chart_lacks_seats", values = { seats = table.concat(lost_labels, ", ") },
        message = ("the new chart has no seat for %s%s"):format(table.concat(lost_labels, ", "), and_more),
        hint = "--dry-run lists them; move or unblock them first, or name their new seats with tx:event_rechart in a "
            .. "command of your policy" }
end

--- Returns the settings of an event whose changes the audit trail records.
local function audited_settings(event)
    local attributes = event.attributes
    return { title = attributes.title and short_text(attributes.title),
        start = attributes.start and short_text(attributes.start), chart = event.chart, rules = event.ruleset,
        currency = event.currency }
end

--- Adds an entry about a changed event to the audit trail. The entry lists the settings that differ from `before`.
local function record_change(tx, event, before)
    local after, details = audited_settings(event), {}
    for _, name in ipairs { "title", "start", "chart", "rules", "currency" } do
        if after[name] ~= before[name] then details[name] = { from = before[name], to = after[name] } end
    end
    audit.record(tx, "date", "changed", event.id, details) -- The audit trail calls an event a "date".
end

--- Implements `set-event`, which changes an event's attributes, rules, currency or chart.
local function set_event(tx, req)
    if not (req.attributes or req.merge or req.rules or req.currency or req.chart) then
        deny { code = "BADARG", message = "nothing to set",
            hint = "give --attributes, --merge, --rules, --currency or --chart" }
    elseif req.attributes and req.merge then
        deny { code = "BADARG", message = "--attributes and --merge cannot be combined" }
    end
    local old_settings = audited_settings(req.event)
    event_features.each("check_change", tx, req.event, { ruleset = req.rules, currency = req.currency })
    local previous_start = req.event.starts_at
    local seat_changes = change_chart(tx, req)
    if req.attributes or req.merge or req.rules or req.currency then
        local attributes = attributes_of(req.attributes, req.event) or merged(req.event, req.merge)
        event_features.each("check_change", tx, req.event, { attributes = attributes })
        tx:event_set(req.event, { attributes = attributes, ruleset = req.rules, currency = req.currency })
    end
    event_features.each("changed", tx, req.event)
    record_change(tx, req.event, old_settings)
    if req.event.starts_at ~= previous_start then
        require("features.orders.deadlines").follow_event(tx, req.event, previous_start)
        event_features.each("rescheduled", tx, req.event, previous_start, req)
        plugins.run_reschedule_hooks(tx, req.event, previous_start)
    end
    if seat_changes and tx.dry_run then
        local broken, unchecked = json.list {}, true ---@type table[], boolean?
        if not seat_changes.lost[1] then broken, unchecked = broken_bookings(tx, req.event) end
        return { event = req.event.id, chart = req.chart, seats = summary_of(seat_changes), broken = broken,
            unchecked = unchecked }
    end
    return with_notes(tx, req.event, seat_changes and chart_notes(seat_changes) or {})
end

--- Implements `open-event`, which starts or resumes the sale at the box office and online.
local function open_event(tx, req)
    local event, attributes = req.event, req.event.attributes
    require("features.removals.removed_events").check_finished(tx, event)
    event_features.each("check_opening", tx, event)
    -- Remove the attributes that say that the event is not on sale.
    local is_cancelled = attributes.cancelled == true
    local withheld = attributes.online_sale == "closed" or attributes.production_draft or is_cancelled
    if event.status ~= "open" or withheld then
        local changes = '{"online_sale":null,"production_draft":null' .. (is_cancelled and ',"cancelled":null}' or "}")
        local text = withheld and merged(event, changes) or nil
        tx:event_set(event, { open = true, attributes = text })
        audit.record(tx, "date", "opened", event.id)
    end
    return event
end

--- Implements `close-event`, which stops all sales, or with --online only the online sale.
local function close_event(tx, req)
    local event = req.event
    if req.online and event.attributes.online_sale ~= "closed" then
        tx:event_set(event, { attributes = merged(event, '{"online_sale":"closed"}') })
        audit.record(tx, "date", "closed", event.id, { online = true }) -- The audit trail calls an event a "date".
    elseif not req.online and event.status == "open" then
        tx:event_set(event, { open = false })
        audit.record(tx, "date", "closed", event.id)
    end
    return event
end

--- Implements `event`, which describes an event.
local function event(tx, req)
    local out = describe_event(tx, req.event)
    event_features.each("describe", tx, req.event, out)
    return out
end

local EVENT = { "event", "event", help = "the event's ID" }
local ATTRIBUTES = { "attributes", "json", means = "attributes",
    help = "a JSON object that describes the event, such as its title and start" }

--- Returns a JSON list of the labels of the seats that `req.customer` holds or has booked at the event. Returns nil if
--- the request names no customer. Only operators and admins are allowed to name a customer.
local function own_seats(tx, req)
    if not req.customer then return nil end
    if tx.user.access ~= "operator" and tx.user.access ~= "admin" then
        deny { code = "NOPERM", message = "only an operator can see which seats a customer has",
            hint = "leave out --customer" }
    end
    local labels = json.list {}
    for _, order in ipairs(tx:orders { customer = req.customer, event = req.event, status = "live" }) do
        for _, place in ipairs(order.seats) do
            if place.event == req.event and place.seat then labels[#labels + 1] = place.label end
        end
    end
    return json.encode(labels)
end

return {
    command {
        name = "add-event", group = "events", kind = "transaction", access = "operator",
        since = "0.1.0", response = "Event",
        summary = "Add an event and open it for sale",
        example = [[add-event 2 hall --attributes '{"title":"Dune"}']],
        description = [[Creates an event with all seats free. If a seating plan is given instead of a chart's ID, the
            plan is stored as a new chart that is named after the event.

            Rules and pages read the event's start time from the attribute `start`, so it must be a valid time. A local
            time is in the time zone that the attribute `zone` names, or else in UTC. An unknown zone is rejected.]],
        args = {
            { "id", "string", means = "id", help = "the new event's ID" },
            { "chart", "string", means = "chart_or_plan", meta = "CHART|PLAN|@FILE",
                help = "a chart's ID, or a seating plan as for `add-chart`" },
        },
        options = {
            ATTRIBUTES,
            { "rules", "string", means = "ruleset", meta = "RULESET", complete = ruleset_names,
                help = "the name of one of the policy's rulesets" },
            { "currency", "string", means = "currency",
                help = "an ISO 4217 code for the prices; it cannot be added after the first order" },
            { "hall", "string", means = "text", meta = "NAME", help = "with a plan, as for `add-chart`" },
            { "sheet", "string", means = "text", meta = "NAME", help = "with a plan, as for `add-chart`" },
            { "columns", "string", means = "text", meta = "ROLES", help = "with a plan, as for `add-chart`" },
            { "draft", "bool", help = "keep the event closed, and visible only to operators, until `open-event`" },
        },
        errors = {
            BADARG = "The plan cannot be read, or an attribute or the currency is invalid.",
            NOTFOUND = "The chart or the ruleset does not exist.",
            CONFLICT = "An event with this ID already exists.",
        },
        run = add_event,
        again = function(tx, req) return tx:event(req.id) end,
    },
    command {
        name = "set-event", group = "events", kind = "transaction", access = "operator",
        since = "0.1.0", response = "Event|ChartChange",
        summary = "Change the attributes, ruleset or chart of an event",
        example = [[set-event 1 --merge '{"title":"Arrival"}']],
        description = [[Changes an event, even while it is on sale. If you change the chart, every order keeps its
            seats: Usher finds each seat in the new chart by its alias, position or label. With `--chart` and
            `--dry-run`, the response lists the seats that would be moved, renamed, lost or in another category, and
            the bookings that would break a rule with `on = "always"`. Such bookings do not prevent the change.

            If the start time changes, the [mail plugin](../sell/mail.md) notifies the ticket holders, and reservations
            end by the new start. After a move to another day, tickets that were checked in admit again.]],
        args = { EVENT },
        options = {
            ATTRIBUTES,
            { "merge", "json", means = "object", help = "change only these attributes; null removes an attribute" },
            { "rules", "string", means = "ruleset", meta = "RULESET",
                complete = ruleset_names,
                help = "one of the policy's rulesets, or an empty string for its main rules" },
            { "chart", "chart", help = "the new chart's ID" },
            { "currency", "string", means = "currency",
                help = "an ISO 4217 code; it cannot change after the first order" },
            { "keep-check-ins", "bool", help = "on a move to another day, leave used tickets used" },
        },
        errors = {
            BADARG = "No option is given, both `--attributes` and `--merge` are, or an attribute is invalid.",
            NOTFOUND = "The event, the chart or the ruleset does not exist.",
            CONFLICT = "The new chart lacks a taken seat, the currency would change after the first order, or the "
                .. "change would detach a date from its production.",
        },
        run = set_event,
        again = function(_, req) return req.event end,
    },
    command {
        name = "open-event", group = "events", kind = "transaction", access = "operator",
        since = "0.1.0", response = "Event",
        summary = "Open an event for sale",
        example = "open-event 1",
        description = [[Resumes the sale of a closed event, at the box office and online, or publishes an event that
            was added with `--draft`. It has no effect on an event that is already open. A cancelled event loses its
            attribute `cancelled`, but its orders stay cancelled; `uncancel-event` would bring them back.]],
        args = { EVENT },
        errors = { NOTFOUND = "The event does not exist.", CONFLICT = "The event's production is a draft." },
        run = open_event,
        again = function(_, req) return req.event end,
    },
    command {
        name = "close-event", group = "events", kind = "transaction", access = "operator",
        since = "0.1.0", response = "Event",
        summary = "Stop selling an event",
        example = "close-event 1",
        description = [[Closes an event. A closed event accepts no new holds or bookings, and orders cannot be moved to
            it from other events. Existing holds can still be confirmed, and existing orders can still move to other
            seats of the event.

            With `--online`, the event stays open and gets the attribute `"online_sale": "closed"`. Guests
            then cannot reserve more seats. If the event belongs to a production, this restriction applies to all users
            below the operator level.]],
        args = { EVENT },
        options = { { "online", "bool", help = "stop only the online sale, so that the box office can still sell" } },
        errors = {
            NOTFOUND = "The event does not exist.",
        },
        run = close_event,
        again = function(_, req) return req.event end,
    },
    command {
        name = "remove-event", group = "events", kind = "transaction", access = "operator",
        since = "0.1.0", response = "EventRemoved",
        summary = "Remove an event that has no active orders",
        example = "remove-event 1",
        description = [[Deletes an event with its waiting list and its queue. With `--cancel-orders`, an order that
            spans several events keeps its seats at the other events. If you use `--cancel-orders`, `restore-event` can
            undo the removal for 7 days, so online payments are refunded only after those 7 days. Mails and other jobs
            wait for 10 minutes. Fees that are not refundable are kept. If the event will not take place, use
            `cancel-event` instead, which refunds them too.

            If the orders, the waiting list or the queue are too many for one transaction, the command closes the event
            and works [in steps](steps.md) until `removed` is true.]],
        args = { EVENT },
        options = {
            { "cancel-orders", "bool", help = "first cancel all held and booked orders" },
            { "now", "bool", help = "with `--cancel-orders`, send the mails without waiting" },
            { "after", "string", means = "cursor", meta = "CURSOR", help = "continue a dry run with its `after`" },
        },
        errors = {
            NOTFOUND = "The event does not exist.",
            CONFLICT = "The event has held or booked orders, and `--cancel-orders` is not given.",
        },
        run = function(tx, req) return require("features.schedule.removal").run(tx, req) end,
        again = function(tx, req) return require("features.schedule.removal").again(tx, req) end,
    },
    command {
        name = "events", group = "events", kind = "transaction", access = "public", read = "local",
        since = "0.1.0", response = "Events",
        summary = "List the events",
        example = "events",
        description = [[Lists all events, open and closed, with their attributes and seat counts. Only operators see the
            events of unpublished productions.

            The events are in the order of their creation. With a filter, they are in the order of their start times,
            and those without a start come last. A guest gets the open events that have not ended.]],
        options = {
            require("base.days").OPTION,
            { "from", "time", selects = true, meta = "TIME", help = "only events that start at or after this time" },
            { "to", "time", selects = true, meta = "TIME", help = "only events that start before this time" },
            { "upcoming", "bool", help = "only events that have not ended" },
            { "status", { "open", "closed" }, selects = true, meta = "STATUS", help = "only events with this status" },
            { "where", "string", selects = true, means = "attribute_value", many = true, meta = "NAME=VALUE",
                help = "only events whose attribute has this value" },
            { "limit", "int", help = "the maximum number of events, from 1 to 1000" },
            { "after", "string", means = "cursor", meta = "EVENT", help = "continue the list after this event" },
        },
        errors = { BADARG = "A filter or `--limit` is invalid.", NOTFOUND = "The event of `--after` does not exist." },
        guest = { route = false, args = { "after", "min-index" }, access = "public", statuses = { "open" } },
        run = function(tx, req) return require("features.schedule.event_list").page(tx, req) end,
    },
    command {
        name = "event", group = "events", kind = "transaction", access = "public", read = "local",
        since = "0.1.0", response = "Event",
        summary = "Show an event",
        example = "event 1",
        description = [[Returns one event. In addition to the fields that `events` lists, the response has the event's
            categories and general admission areas.]],
        args = { EVENT },
        errors = { NOTFOUND = "The event does not exist." },
        guest = { route = false, args = { "event", "min-index" }, access = "public" },
        run = event,
    },
    command {
        name = "seats", group = "events", kind = "transaction", access = "public", read = "local",
        since = "0.1.0", response = "Seats",
        summary = "Show which seats of an event are taken",
        example = "seats 1 --full",
        description = [[Returns the status of every seat that is not free. With `--full`, the command also returns every
            seat row by row, which the console draws as a map. To follow later changes, subscribe to the event, starting
            from the log index in the response's field `index`.]],
        args = { EVENT },
        options = {
            { "full", "bool", help = "include every seat, row by row" },
            { "customer", "customer", selects = true, help = "also list this customer's seats; needs operator access" },
        },
        errors = {
            NOTFOUND = "The event does not exist.",
            NOPERM = "A user below the operator level gave `--customer`.",
        },
        guest = { route = false, args = { "event", "min-index" }, access = "public" },
        run = function(tx, req) return tx:seats_view(req.event, req.full or false, own_seats(tx, req)) end,
    },
}
