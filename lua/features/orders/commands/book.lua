--- The commands that reserve seats: hold, book, best, extend and confirm.
---
--- Nearly every request is a `hold` or `book` that succeeds, so these call `tx` directly. Only if that fails do they
--- check whether the customer already has these seats, or whether other seats nearby are available.
---
--- If a request names only a few seats and they are free, the engine runs a C version of the built-in `hold` and `book`
--- instead (src/policy/engine/direct_take.c). A policy may define its own copy of these commands. Such a copy
--- always runs in Lua.
local alternatives = require "engine.alternatives"
local helpers = require "engine.order_helpers"
local order_features = require "engine.order_features"
local overrides = require "features.access.overrides"
local quoted_price = require "engine.quoted_price"
local party_search = require "engine.party_search"
local plugins = require "engine.active_plugins"
local staff = require "features.access.staff"
local wheelchair_spaces = require "engine.wheelchair_spaces"
local pcall = pcall -- A local is faster to look up than a global.

local NEARBY_BLOCKS = 6 -- The maximum number of nearby seat blocks to evaluate as an alternative.

-- Returns the ticket type of each seat or standing ticket in `places`, keyed by "EVENT:LABEL". A ticket without a type
-- has the value "".
local function tickets_of(places)
    local out = {}
    for _, place in ipairs(places) do out[place.event.id .. ":" .. place.label] = place.type or "" end
    return out
end

--- Returns the customer's order that has exactly the requested seats and ticket types, or nil.
local function own_order(req)
    local order
    for _, place in ipairs(req.seats) do
        local seat = place.seat
        local seat_order = seat and seat.order
        if not seat_order or seat_order.customer ~= req.customer or (order and seat_order ~= order) then return nil end
        order = seat_order
    end
    if not order or #order.seats ~= #req.seats then return nil end
    local requested_types = tickets_of(req.seats)
    for seat, ticket_type in pairs(tickets_of(order.seats)) do
        if requested_types[seat] ~= ticket_type then return nil end
    end
    return order
end

-- Returns whether the policy would allow `seats` instead of the requested seats, with the same ticket types. `hold_ms`
-- is the hold's duration, or nil for a booking.
local function is_allowed(tx, req, hold_ms, seats)
    local places = {}
    for k, seat in ipairs(seats) do places[k] = { seat = seat, type = req.seats[k].type } end
    -- `price = true` also calls the policy's price function, which can reject seats just as a rule can.
    return tx:judge { verb = "take", customer = req.customer, seats = places, hold = hold_ms and hold_ms .. "ms",
        metadata = req.metadata, price = true }
end

-- Formats seats as command arguments with the requested ticket types, such as "A1=child". A seat at an event other
-- than `req.event` gets the prefix "EVENT:". The caller sets `all_at_req_event` if it knows that there is no such seat.
local function seat_arguments(req, seats, all_at_req_event)
    local words = json.list {}
    for k, seat in ipairs(seats) do
        local label, ticket_type = seat.label, req.seats[k].type
        if not all_at_req_event and seat.event ~= req.event then label = seat.event.id .. ":" .. label end
        words[k] = ticket_type and label .. "=" .. ticket_type or label
    end
    return words
end

--- Finds free seats near the requested ones that the policy would allow, and returns them formatted as command
--- arguments. Returns nil if it finds none, or if the request includes a standing ticket. The search is not exhaustive:
--- it tries a few nearby groups of adjacent seats, and then scans the seating chart once. `hold_ms` is the hold's
--- duration, or nil for a booking.
local function alternative_to(tx, req, hold_ms)
    local event, is_one_event = req.seats[1].event, true
    for _, place in ipairs(req.seats) do
        if not place.seat then return nil end
        if place.event ~= event then is_one_event = false end
    end
    local settings = tx:settings(event)
    -- Whether all requested seats belong to the event that the command names.
    local all_at_req_event = is_one_event and event == req.event
    -- A policy that has no rules and no price function accepts any free seats, so the candidates need no check.
    local accepts_any = is_one_event and #settings.rules == 0 and settings.price == nil
    -- Try nearby groups of seats first.
    if is_one_event then
        for _, seats in ipairs(alternatives.near(tx, req.seats, { most = accepts_any and 1 or NEARBY_BLOCKS })) do
            if accepts_any or is_allowed(tx, req, hold_ms, seats) then
                return seat_arguments(req, seats, all_at_req_event)
            end
        end
    end
    local seats = alternatives.find(tx, req.seats,
        { customer = req.customer, hold = hold_ms and hold_ms .. "ms", metadata = req.metadata })
    if not seats then return nil end
    if accepts_any or is_allowed(tx, req, hold_ms, seats) then return seat_arguments(req, seats, all_at_req_event) end
    return nil
end

-- Adds a suggestion of other seats or another standing area to `denial`, the error that reports a taken seat or a full
-- area. `hold_ms` is the hold's duration, or nil for a booking.
local function add_alternatives(tx, req, hold_ms, denial)
    -- `suggested` lists the seats or areas to suggest, written as command arguments.
    local suggested = denial.alternative or alternative_to(tx, req, hold_ms)
    local response_field, hint_prefix = "free_nearby", "free nearby: "
    if not suggested then -- There are no seats to suggest. If an area is full, suggest another standing area.
        local request = { verb = "take", customer = req.customer, seats = req.seats, gains = req.seats,
            hold = hold_ms and hold_ms .. "ms", metadata = req.metadata, home = req.event }
        suggested = alternatives.area(tx, request, denial.seat)
        response_field, hint_prefix = "possible", "possible: "
    end
    denial.alternative = suggested
    if not suggested then return end
    denial.hint = hint_prefix .. table.concat(suggested, " ")
    -- src/policy/response/rejection.c copies the suggested seats from `offered` to the error response.
    denial.offered = { [response_field] = suggested, hint = denial.hint }
end

--- Rejects payment details for an order that is already booked, unless they repeat a payment that is recorded.
local function check_repeated_payment(tx, order, req)
    if not req.method then return end -- A request without a payment method reports no payment.
    -- Accept the request for a fully paid order, provided that the order was free or the request has no reference.
    -- In all other cases, the order's ledger must already have a payment with this method and reference.
    if order.balance == 0 and (order.price == 0 or not req.reference) then return end
    for _, entry in ipairs(req.reference and tx:ledger(order) or {}) do
        if (entry.method or ""):lower() == req.method:lower() and entry.reference == req.reference then return end
    end
    deny { code = "CONFLICT", reason = "already_booked",
        message = "the order is already booked, so this payment was not recorded",
        hint = "record it with pay" }
end

--- Warns if a repeated request has other metadata than its order. A late retry must not undo a later `set-order`, so
--- the order keeps its own.
local function metadata_warnings(tx, order, req)
    if not req.metadata or (tx.user and tx.user.guest) then return nil end
    if json.encode(json.decode(req.metadata)) == json.encode(json.decode(order.metadata or "{}")) then return nil end
    return json.list { "the order keeps its earlier metadata; change it with set-order" }
end

--- Handles `denial`, the error of the new order. If the request repeats a hold or booking that the customer already
--- has, returns the existing order. Otherwise raises the error again, with a better hint if the seats are taken.
--- `hold_ms` is the duration of the requested hold, or nil for a booking.
local function handle_rejection(tx, req, hold_ms, denial)
    if type(denial) ~= "table" or denial.code ~= "TAKEN" then error(denial, 0) end
    local order = own_order(req)
    if order and order.status == (hold_ms and "held" or "booked") then
        check_repeated_payment(tx, order, req)
        return helpers.with(tx, order, { already = true, warnings = metadata_warnings(tx, order, req) })
    end
    if order then
        denial.hint = order.status == "held"
            and "this customer already holds exactly these seats: confirm that order"
            or "this customer has already booked exactly these seats"
    else
        add_alternatives(tx, req, hold_ms, denial)
    end
    error(denial, 0)
end

local function answers() return require "engine.answers" end

--- Implements `hold`, which reserves seats for a limited time.
local function hold(tx, req)
    if req.answers then answers().check(tx, req.seats, req.answers) end
    local ok, order_or_error = pcall(tx.hold, tx,
        { customer = req.customer, seats = req.seats, ttl = req.ttl and req.ttl .. "ms", metadata = req.metadata })
    if ok then return order_or_error end
    return handle_rejection(tx, req, req.ttl or helpers.hold_ttl(tx, req.seats), order_or_error)
end

--- Adds the request's payment details to `options`, the argument table for tx:book or tx:confirm, and returns that
--- table.
local function with_payment(req, options)
    options.method, options.reference, options.unpaid = req.method, req.reference, req.unpaid or nil
    return options
end

--- Implements `book`, which books seats without a hold.
local function book(tx, req)
    if req.answers then answers().check(tx, req.seats, req.answers) end
    if req.set_price or req.booked_at then staff.require_role(tx, "manager", "--set-price or --booked-at") end
    local ok, order_or_error = pcall(tx.book, tx, with_payment(req, { customer = req.customer, seats = req.seats,
        metadata = req.metadata, price = req.set_price, booked_at = req.booked_at }))
    if ok then return order_or_error end
    return handle_rejection(tx, req, nil, order_or_error)
end

-- ---- best ---------------------------------------------------------------------

--- Returns the events in a comma-separated list of IDs. Rejects unknown and repeated IDs.
local function events_of(tx, text)
    local out, seen = {}, {}
    for id in (text .. ","):gmatch("([^,]*),") do
        local event = tx:event(id)
        if not event then deny { code = "NOTFOUND", reason = "unknown_event", values = { event = id },
            message = ("there is no event '%s'"):format(id) } end
        if seen[id] then deny { code = "BADARG", message = ("event '%s' is listed twice"):format(id) } end
        seen[id] = true
        out[#out + 1] = event
    end
    return out
end

-- Returns the default duration of a hold that spans these events, which is the shortest `hold_ttl` among the events.
local function shortest_ttl(tx, events)
    local least = math.huge
    for _, event in ipairs(events) do least = math.min(least, tx:settings(event).hold_ttl) end
    return least
end

-- Raises the error for a `best` request that found no seats. `reason` and `rejection` are results of tx:best. `reason`
-- is the default error message. `rejection` is nil unless the policy's rules rejected the free seats.
local function deny_best(req, count, reason, rejection)
    -- If a single rule rejected all candidates, `denial` is that rule's error. Its fields override the defaults.
    local denial = rejection and rejection.denial or {}
    local default_code = rejection and "DENIED" or "TAKEN"
    local default_hint = denial.message and not denial.seat and "no free seats meet this rule; change the request"
        or req.split and "try fewer seats or another category" or "try fewer seats, another category, or --split"
    local hint = denial.hint
    -- `otherwise` is the rule's fallback hint. If the error names a seat, that hint advises changing the selection.
    -- Skip the hint in that case, because `best` selects the seats automatically.
    if not hint and not denial.seat then hint = denial.otherwise end
    local cause = denial.message and denial
        or { reason = "no_seats", values = { count = count }, message = reason }
    deny { code = denial.code or default_code, message = cause.message, reason = cause.reason, values = cause.values,
        rule = rejection and rejection.rule, policy = denial.policy, seat = denial.seat, hint = hint or default_hint }
end

--- Implements `best`, which holds or books the best available seats, or standing tickets if no seats fit.
local function best(tx, req)
    local count, types = req.count, nil
    -- Arguments such as 1=child add to the count. `types` then lists the type of each ticket.
    if #(req.tickets or {}) > 0 then count, types = helpers.party(count, req.tickets) end
    if count < 1 or req.count < 0 then deny { code = "BADARG", message = "the count must be at least 1" } end
    if req.book and req.ttl then
        deny { code = "BADARG", message = "--ttl and --book cannot be combined",
            hint = "a booking does not expire" }
    end
    local events = events_of(tx, req.events)
    local settings = tx:settings(events[1]).best or {}
    local ttl
    if not req.book then ttl = req.ttl or shortest_ttl(tx, events) end
    local search = { event = #events > 1 and events or events[1],
        customer = req.customer, count = count, types = types, category = req.category, split = req.split,
        hold = ttl and ttl .. "ms", metadata = req.metadata, score = settings.score, orphans = settings.orphans }
    local wheelchairs = wheelchair_spaces.needed(tx, events[1], search)
    local seats, reason, rejection = party_search.best(tx, search, wheelchairs)
    -- Anonymous shop visitors from one IP network can hold a seat only for a limited total time. If a chosen seat has
    -- reached that limit, req.seats_to_avoid returns a list. Search again without those seats.
    search.avoid = seats and req.seats_to_avoid and req.seats_to_avoid(seats)
    if search.avoid then seats, reason, rejection = party_search.best(tx, search, wheelchairs) end
    if seats and tx.user.guest and wheelchair_spaces.are_unwanted(tx, seats, search) then
        seats, reason = nil, ("a party of %d fits only with wheelchair spaces or companion seats"):format(count)
    end
    local choices -- The alternatives to try in turn. Each is a list of seats or standing tickets.
    if seats then
        choices = { types and helpers.with_types(seats, types) or seats }
    else
        choices = #events == 1 and wheelchairs == 0 and helpers.areas_for(events[1], req.category, count, types) or {}
    end
    if #choices == 0 then deny_best(req, count, reason, rejection) end
    if req.answers then answers().check(tx, choices[1], req.answers) end
    local order, denial = helpers.take_first(tx, choices,
        with_payment(req, { customer = req.customer, ttl = search.hold, metadata = req.metadata }))
    -- `rejection` is the rules' error for the numbered seats. If no standing area could be booked either, report that
    -- error, because the command prefers numbered seats.
    if not order and rejection then deny_best(req, count, reason, rejection) end
    return order or error(denial, 0)
end

-- ---- extend and confirm ---------------------------------------------------------

--- Implements `extend`, which postpones the expiry of a hold. With --until, which needs operator access, it sets the
--- given deadline without checking the policy's rules.
local function extend(tx, req)
    local order = req.order
    helpers.need_live(order)
    if order.status == "booked" then
        deny { code = "CONFLICT", reason = "already_booked",
            message = "the order is booked, so there is no hold to extend" }
    end
    if req["until"] then
        if tx.user.access ~= "operator" and tx.user.access ~= "admin" then
            deny { code = "NOPERM", message = "only an operator can use --until" }
        end
        if req.ttl then deny { code = "BADARG", message = "--ttl and --until cannot be combined" } end
        helpers.check_deadline(tx, req["until"])
        tx:extend(order, req["until"], { rules = false })
        plugins.announce(tx, order, "extended")
        return order
    end
    local ends_at = tx.now + (req.ttl or helpers.hold_ttl(tx, order.seats))
    -- If the hold already lasts longer, return the order unchanged, with the extra field `already`.
    if ends_at < order.expires_at then return helpers.with(tx, order, { already = true }) end
    return tx:extend(order, ends_at)
end

--- Returns whether a hold's time is up. That can be the case shortly before the order's status becomes "expired".
local function has_expired(tx, order)
    return order.status == "expired" or (order.status == "held" and order.expires_at <= tx.now)
end

-- Rejects the confirmation of an expired hold unless all of its events set `late_confirm`.
local function check_late(tx, order)
    local event = helpers.never_late(tx, order) -- An event without `late_confirm`.
    if not order.seats[1] then -- For an item without an event, the policy's own setting decides.
        local is_late = event ~= nil
        for _, item in ipairs(order.items) do is_late = is_late or not (item.event or tx:settings().late_confirm) end
        if is_late then deny { code = "EXPIRED", message = "the hold has expired", hint = "hold the items again" } end
    end
    if not event then return end
    local is_only_event = true
    for _, place in ipairs(order.seats) do is_only_event = is_only_event and place.event == event end
    deny { code = "EXPIRED", hint = "hold the seats again",
        message = is_only_event and "the hold has expired and its seats were released"
            or ("the hold has expired, and event %s does not allow late confirmation"):format(event.id) }
end

--- Books a held order. If the hold has expired but the event allows late confirmation, books the same seats again.
--- An order that is already booked is returned unchanged. Passing metadata or a new payment for such an order is an
--- error.
local function confirm_order(tx, order, req)
    local metadata = helpers.metadata_of(order, req)
    -- If the hold has not expired, first store the customer's answers to the event's questions. They can affect the
    -- price.
    if req.answers and order.status == "held" and not has_expired(tx, order) then
        answers().update(tx, order, req.answers)
    elseif req.answers then
        answers().check(tx, order.seats, req.answers) -- Only validate the answers here.
    end
    if order.status == "booked" and not metadata then
        check_repeated_payment(tx, order, req)
        return helpers.with(tx, order, { already = true })
    elseif order.status == "booked" then
        deny { code = "CONFLICT", reason = "already_booked", message = "the order is already booked",
            hint = "use set-order to change its metadata" }
    elseif not has_expired(tx, order) then
        helpers.need_live(order) -- Rejects an order that was released or cancelled.
        tx:confirm(order, with_payment(req, { metadata = metadata }))
        order_features.follow_payment(tx, order)
        return order
    end
    check_late(tx, order)
    return tx:book(with_payment(req, { late = order, metadata = metadata }))
end

--- Rejects the request if `wanted`, the amount that the shop has charged (--price), differs from the order's `price`.
--- `booked` is true if the order was already booked before this request. It affects only the error's hint.
local function check_price(wanted, price, booked)
    if wanted and wanted ~= price then
        deny { code = "CONFLICT", reason = "amount_changed", values = { due = price, given = wanted },
            message = ("the order costs %d, not %d"):format(price, wanted),
            hint = booked and "it is already booked" or ("confirm it with --price %d"):format(price) }
    end
end

-- Returns the orders of a `confirm` request and their total price. Rejects the request if it names an order twice, or
-- if the orders have different currencies.
local function basket(req)
    local orders, sum, seen = json.list { req.order, table.unpack(req.others) }, 0, {}
    for _, order in ipairs(orders) do
        if seen[order.id] then deny { code = "BADARG", message = ("order %s is listed twice"):format(order.id) } end
        if order.currency ~= orders[1].currency then
            deny { code = "CONFLICT", message = "these orders have different currencies",
                hint = "confirm them one by one" }
        end
        seen[order.id], sum = true, sum + order.price
    end
    return { orders = orders, price = sum }
end

--- Confirms one or more orders. Either all of them are booked or none is.
local function confirm(tx, req)
    if #(req.others or {}) == 0 then
        local was_booked = req.order.status == "booked"
        local answer = confirm_order(tx, req.order, req)
        quoted_price.check(req, function() check_price(req.price, answer.price, was_booked) end)
        return answer
    end
    if req.answers then
        deny { code = "BADARG", message = "--answers works for one order only",
            hint = order_features.hint "answers_of_several" }
    end
    local were_all_booked = true
    for _, order in ipairs(basket(req).orders) do -- basket() returns the request's orders and their total price.
        were_all_booked = were_all_booked and order.status == "booked"
        -- Skip a booked order, unless the request has metadata (`metadata`, `merge`) or a payment (`method`).
        if order.status ~= "booked" or req.metadata or req.merge or req.method then confirm_order(tx, order, req) end
    end
    local answer = basket(req) -- Add up the prices again, now that the orders are confirmed.
    quoted_price.check(req, function() check_price(req.price, basket(req).price, were_all_booked) end)
    answer.already = were_all_booked or nil
    return answer
end

local EVENT = { "event", "event", help = "the event's ID" }
local ORDER = { "order", "order", means = "held_order", help = "the order's ID" }
local CUSTOMER = { "customer", "customer", help = "the customer's ID, which you choose" }
local SEATS = { "seats", "seat", means = "free_seat", many = true,
    help = "the seats, such as A1, A1..A8, FLOOR*3 or A1=child" }
local CODE = { "code", "string", secret = true, means = "code", many = true,
    help = "a presale, discount or other code that the policy checks" }
local METADATA = { "metadata", "json", personal = true, means = "object",
    help = "a JSON object that is stored with the order and returned unchanged" }
local METHOD = { "method", "string", selects = true, means = "method",
    help = "how the booking was paid: cash, card, transfer or a provider's name" }
local REFERENCE = { "reference", "string", means = "reference",
    help = "the provider's ID of the payment, or a receipt number" }
local UNPAID = { "unpaid", "bool", help = "book the seats with an open balance, which `pay` settles later" }
local ANSWERS = { "answers", "json", personal = true, means = "answers",
    help = [[the answers to the event's questions, such as {"note":"late","tickets":[{"meal":"fish"}]}]] }
local TTL = { "ttl", "duration", help = "how long the hold lasts; defaults to the policy's `hold_ttl`" }

local LIMIT = "The request exceeds a limit of the policy."
local DENIED = "A rule rejects the request, or the event is closed."
local TAKEN = "A seat is not free, or an area is full. The error suggests alternatives if there are any."

--- Wraps a command's function so that it rejects metadata that is not a JSON object, and supports --override.
local function with_common_options(run)
    run = overrides.wrap(run)
    return function(tx, req)
        if req.metadata then helpers.object_text(req.metadata, "metadata") end
        return run(tx, req)
    end
end

return {
    command {
        name = "hold", group = "orders", kind = "transaction", access = "client",
        since = "0.1.0", response = "Order",
        summary = "Hold seats for a customer for a limited time",
        example = "hold 1 ann A1 A2 --ttl 10m",
        description = [[Reserves seats while the customer pays. Either all seats are held or none is. The hold expires
            automatically unless `confirm` turns it into a booking. A hold with seats at several events lasts for the
            shortest of those events' `hold_ttl` settings.

            If the customer already holds exactly these seats with these ticket types, the command returns that order
            with `"already": true`. The order keeps its metadata, which `set-order` changes.]],
        args = { EVENT, CUSTOMER, SEATS },
        options = { TTL, CODE, METADATA, ANSWERS, helpers.OVERRIDE },
        guest = { args = { "event", "seats", "code", "answers" }, customer = "customer", reserves = true },
        errors = { NOTFOUND = "The event or a seat does not exist.", TAKEN = TAKEN, LIMIT = LIMIT, DENIED = DENIED },
        run = with_common_options(hold),
    },
    command {
        name = "book", group = "orders", kind = "transaction", access = "client",
        since = "0.1.0", response = "Order",
        summary = "Book seats immediately, without a hold",
        example = "book 1 ann A1 A2",
        description = [[Books seats in one step, for example at the box office. Either all seats are booked or none is.
            Without `--method` or `--unpaid`, the booking is recorded as paid outside Usher. Only an operator can use
            `--set-price` and `--booked-at`.

            If the customer has already booked exactly these seats with these ticket types, the command returns that
            order with `"already": true`. The order keeps its metadata, which `set-order` changes.]],
        args = { EVENT, CUSTOMER, SEATS },
        options = {
            CODE, METADATA, ANSWERS, METHOD, REFERENCE, UNPAID,
            { "set-price", "money", meta = "PRICE", help = "for an import: the total price, instead of the policy's" },
            { "booked-at", "time", meta = "TIME", help = "for an import: when the seats were originally booked" },
            helpers.OVERRIDE,
        },
        guest = { args = { "event", "seats", "code", "answers" }, customer = "customer", contact = "metadata",
            reserves = true, books = true },
        errors = { NOTFOUND = "The event or a seat does not exist.", TAKEN = TAKEN, LIMIT = LIMIT, DENIED = DENIED },
        run = with_common_options(book),
    },
    command {
        name = "best", group = "orders", kind = "transaction", access = "client",
        since = "0.1.0", response = "Order",
        summary = "Hold or book the best available seats",
        example = "best 1 ann 4 --category stalls",
        description = [[Finds the best block of adjacent free seats that the policy's rules allow, and holds it. The
            command prefers blocks that do not leave an isolated empty seat, and ranks the blocks by the policy's `best`
            setting. If no block of seats is available, the command uses standing places in a general admission area.

            Each `N=TYPE` argument requests N seats of that ticket type, in addition to COUNT. For example,
            `best 1 ann 2 1=child` asks for three seats, one of them for a child.

            If the chart has wheelchair spaces, each ticket of the type `wheelchair`, or of the type that the rule
            `accessible` names, gets one. The others sit beside it, on companion seats if possible, or else in the
            nearest rows. For other parties, wheelchair spaces and companion seats come last. Guests then need a
            category without other seats, or the rule `accessible`, to get them.]],
        args = {
            { "events", "string", means = "event", meta = "EVENT[,EVENT...]",
                help = "the event; with several, the same seats are taken at each" },
            CUSTOMER,
            { "count", "int", help = "the number of seats without a ticket type" },
            { "tickets", "string", selects = true, means = "party", many = true, optional = true, meta = "N=TYPE",
                help = "further seats with a ticket type, such as 1=child" },
        },
        options = {
            { "category", "category", selects = true, help = "only seats of this category" },
            TTL,
            { "book", "bool", help = "book the seats instead of holding them" },
            { "split", "bool", help = "split the party if it cannot sit together" },
            CODE,
            METADATA, ANSWERS,
            METHOD, REFERENCE, UNPAID,
        },
        guest = { args = { "events", "count", "tickets", "category", "split", "code", "answers" },
            customer = "customer", reserves = true },
        errors = {
            BADARG = "The count is less than 1, an event is listed twice, or both `--ttl` and `--book` are given.",
            NOTFOUND = "An event or the category does not exist.",
            TAKEN = "There are not enough adjacent free seats.",
            LIMIT = LIMIT,
            DENIED = DENIED,
        },
        run = with_common_options(best),
    },
    command {
        name = "extend", group = "orders", kind = "transaction", access = "client",
        since = "0.1.0", response = "Order",
        summary = "Extend a hold",
        example = "extend 7H2K --ttl 5m",
        description = [[Extends a hold. The new expiry is counted from now. Without `--until`, it is never earlier than
            the current expiry, and never later than `hold_max` after the hold was created. Returns the order. The
            response has `"already": true` if the hold already lasts longer than requested.]],
        args = { ORDER },
        options = { TTL,
            { "until", "time", meta = "TIME", help = "for an operator: the new deadline, regardless of `hold_max`" } },
        guest = { args = { "order" }, order = "order" },
        errors = {
            NOTFOUND = "The order does not exist.",
            LIMIT = "The hold cannot last any longer.",
            DENIED = "A rule rejects the extension.",
            EXPIRED = "The hold has expired.",
            CONFLICT = "The order is booked, released or cancelled.",
        },
        run = extend,
    },
    command {
        name = "confirm", group = "orders", kind = "transaction", access = "client",
        since = "0.1.0", response = "Confirmed",
        summary = "Turn one or more holds into bookings",
        example = "confirm 7H2K",
        description = [[Books the seats of a hold, usually after the customer has paid. If you pass several orders,
            either all are booked or none is, and `--price` refers to their combined price. Confirming an order that is
            already booked returns it with `"already": true`. With `--method`, the amount due is recorded as paid by
            that method. With `--unpaid`, the amount remains due. With neither option, the order is recorded as paid
            outside Usher.

            An expired hold can be confirmed only if the policy sets `late_confirm`. A late confirmation counts as a new
            sale: the seats must still be free, the rules are checked again, and any codes must be given again.]],
        args = {
            ORDER,
            { "others", "order", selects = true, means = "held_order", many = true, optional = true, meta = "ORDER",
                help = "further orders to confirm in the same transaction" },
        },
        options = {
            CODE,
            METADATA, ANSWERS,
            { "merge", "json", personal = true, means = "object",
                help = "change only these fields of the metadata; null removes a field" },
            { "price", "money",
                help = "the amount that was charged; fails if the order costs a different amount" },
            METHOD, REFERENCE, UNPAID,
            helpers.OVERRIDE,
        },
        guest = { args = { "order", "price", "code", "answers" }, order = "order", contact = "metadata",
            books = true },
        errors = {
            BADARG = "An order is listed twice, or both `--metadata` and `--merge` are given.",
            NOTFOUND = "An order does not exist.",
            TAKEN = "The hold has expired and another customer has one of its seats.",
            LIMIT = LIMIT,
            DENIED = "A rule rejects the confirmation.",
            EXPIRED = "The hold has expired.",
            CONFLICT = "The order has ended, the price differs from `--price`, or the currencies differ.",
        },
        run = with_common_options(confirm),
        again = function(_, req) return #(req.others or {}) > 0 and basket(req) or req.order end,
    },
}
