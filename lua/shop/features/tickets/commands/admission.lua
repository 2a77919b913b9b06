--- The check-in commands `scan` and `admit`, and the commands that report check-ins: `admissions`, `guest-list` and
--- `event-totals`. See features/tickets/scans.lua and engine/admissions.lua for how check-ins are stored.
local budget = require "engine.budget"
local helpers = require "engine.order_helpers"

local function admissions() return require "engine.admissions" end
local function attendance() return require "features.tickets.attendance" end
local function door_lists() return require "features.tickets.door_lists" end
local function door_rules() return require "features.tickets.door_rules" end
local function event_features() return require "engine.event_features" end
local function scans() return require "features.tickets.scans" end

-- Formats milliseconds since 1970 as "2026-05-01T19:42:10Z".
local function format_time(ms)
    local calendar, seconds = require "base.calendar", ms // 1000
    local year, month, day = calendar.date(seconds // 86400)
    return ("%04d-%02d-%02dT%02d:%02d:%02dZ"):format(year, month, day, seconds // 3600 % 24, seconds // 60 % 60,
        seconds % 60)
end

--- Returns the event that the request is about. If the order spans several events, the request must name one.
local function event_of(req)
    if req.event then return req.event end
    if #req.seats > 0 then return req.seats[1].event end
    if not req.order.seats[1] then deny { code = "NOTFOUND", message = "the order has no tickets, only items" } end
    local event = req.order.seats[1].event
    for _, place in ipairs(req.order.seats) do
        if place.event ~= event then
            deny { code = "BADARG", message = "the order spans several events",
                hint = ("specify one, for example --event %s"):format(event.id) }
        end
    end
    return event
end

-- Returns the seats and standing tickets that the request names, or else all that the order has at the event.
local function places_of(req, event)
    if #req.seats > 0 then
        -- The second result is the order's tickets that match `req.seats`. The call rejects seats that the order lacks.
        local _, found = helpers.without(req.order, req.seats)
        return found
    end
    local out = {}
    for _, place in ipairs(req.order.seats) do
        if place.event == event then out[#out + 1] = place end
    end
    if #out == 0 then
        deny { code = "NOTFOUND", message = ("the order has no seat at event %s"):format(event.id),
            hint = "its seats are: " .. helpers.words(req.order.seats) }
    end
    return out
end

--- Rejects the request because the ticket for the seat or standing area `place` was already used. The error gives the
--- time and door of the check-in `earlier`, and lists the order's unused tickets for `event`. `admitted` is the result
--- of attendance.by_place. `why_not` is the message of a rule that has refused re-entry.
local function deny_used_ticket(order, event, admitted, place, earlier, why_not)
    local unused = {}
    for _, item in ipairs(order.seats) do
        local used = admitted[admissions().key(item)]
        local count = item.count - (used and used.count or 0) -- The number of unused tickets.
        if item.event == event and count > 0 then
            local type_suffix = item.type and "=" .. item.type or ""
            -- List a seat by its label, and standing tickets as AREA*COUNT or AREA*COUNT=TYPE.
            unused[#unused + 1] = item.seat and item.label or ("%s*%d%s"):format(item.label, count, type_suffix)
        end
    end
    -- `deny` replaces the word SEAT in the message with the label of `seat`.
    deny { code = "CONFLICT", seat = place.seat or place.area.label,
        reason = "already_admitted", values = { at = earlier.at, door = earlier.door, reentry = why_not },
        message = ("SEAT was admitted at %s%s"):format(format_time(earlier.at),
            earlier.door and ", door " .. earlier.door or ""),
        hint = why_not or #unused > 0 and ("not admitted yet: %s"):format(table.concat(unused, " "))
            or "each ticket can be used only once; admit --undo reverts a check-in" }
end

--- Checks in the order's tickets for the seats and areas in `places`. Rejects the request if a ticket is already used.
local function check_in(tx, req, event, places)
    -- `admitted` counts the entries recorded by the commands `scan` and `admit`. `check_ins` covers only `admit`.
    local admitted, check_ins = attendance().by_place(tx, req.order), admissions().read(tx, req.order)
    for _, place in ipairs(places) do
        local key = admissions().key(place)
        local earlier = admitted[key]
        -- admissions().places_of returns how many tickets the order has for this seat or standing area.
        if earlier and earlier.count + place.count > admissions().places_of(req.order.seats, key) then
            deny_used_ticket(req.order, event, admitted, place, earlier)
        end
    end
    local attempt = { command = req.is_scan and "scan" or "admit", order = req.order, event = event,
        places = places, door = req.door }
    door_lists().claim(tx, attempt, req.device)
    door_rules().check(tx, attempt)
    for _, place in ipairs(places) do
        local key = admissions().key(place)
        local before = check_ins[key] and check_ins[key].count or 0
        check_ins[key] = { at = tx.now, door = req.door, count = before + place.count }
    end
    admissions().write(tx, req.order, check_ins)
end

--- Lets one holder of the tickets in `places` in again: of those whom `scan` would admit, the one who entered first.
--- Returns that ticket's place.
local function reenter(tx, req, event, places)
    local order, refusal = req.order, nil
    for _, used in ipairs(attendance().used_tickets(tx, order, places)) do
        local attempt = { command = "admit", order = order, event = event, places = { used.place }, door = req.door,
            ticket = used.position, entered = used.entry }
        local allowed, why_not = door_rules().may_reenter(tx, attempt)
        if allowed then
            door_lists().claim(tx, attempt, req.device)
            door_rules().check(tx, attempt)
            -- While some of a standing party are missing, this ticket's code may be theirs, and must stay unused.
            if attendance().use_of(tx, order, used.position) then
                attendance().record_scan(tx, order, used.position, { at = tx.now, door = req.door }, used.entry)
            end
            return used.place
        end
        refusal = refusal or { place = used.place, entry = used.entry, why_not = why_not }
    end
    if not refusal then
        deny { code = "CONFLICT", message = "none of these tickets has been used", hint = "leave out --reenter" }
    end
    deny_used_ticket(order, event, attendance().by_place(tx, order), refusal.place, refusal.entry, refusal.why_not)
end

local DOOR_BYTES_MAX = 64

-- Rejects the request if the entrance name in --door is invalid, or if the order is not booked.
local function check_request(req, order)
    if req.door and (#req.door > DOOR_BYTES_MAX or req.door:find "%c") then
        deny { code = "BADARG", message = ("--door must be a name of at most %d bytes"):format(DOOR_BYTES_MAX) }
    end
    helpers.need_live(order)
    if order.status == "held" then
        deny { code = "CONFLICT", message = "the order is only held, so its tickets are not valid yet",
            hint = ("confirm %s"):format(order.id) }
    end
end

local OPENS_BEFORE_MS = 3600000 -- As in src/shop/page/staff/door/showings.js.

--- Rejects a scan that names no event, unless the ticket's event is admitting now or has no start.
local function check_admitting(tx, req, event)
    if req.event or req.undo or not event.starts_at then return end
    local is_early = tx.now < event.starts_at - OPENS_BEFORE_MS
    if is_early or require("engine.event_times").has_surely_ended(event, tx.now) then
        deny { code = "DENIED", hint = ("to admit it anyway, add --event %s"):format(event.id),
            message = ("the ticket is for event %s, which %s"):format(event.id,
                is_early and "starts at " .. format_time(event.starts_at) or "is over") }
    end
end

--- Returns whether a device has already uploaded the change that it names with --tap. Its scans have one time for
--- each ticket, because their order matters.
local function is_uploaded(tx, req, event, places)
    if not req.tap then return false end
    local doors = require "features.tickets.doors"
    if not (req.device and doors.load(tx, event.id).saved_at) then
        deny { code = "BADARG", message = "--tap needs the --device of a door that has joined with `sync-door`" }
    end
    local device, time = doors.hash(req.device), req.tap
    for _, place in ipairs(places) do
        for _ = 1, place.count do
            if not doors.claim_tap(tx, event.id, device, time, "online") then return true end
            time = time + 1
        end
    end
    return false
end

-- Records the scan of the ticket at `position` in the order, or rejects the request. Returns true for a re-entry.
local function scan_ticket(tx, req, order, position, place)
    local entry = attendance().use_of(tx, order, position)
    local attempt = { command = "scan", order = order, event = place.event, places = { place }, door = req.door,
        ticket = position, entered = entry }
    if entry then
        local allowed, why_not = door_rules().may_reenter(tx, attempt)
        if not allowed then
            deny_used_ticket(order, place.event, attendance().by_place(tx, order), place, entry, why_not)
        end
    end
    door_lists().claim(tx, attempt, req.device)
    door_rules().check(tx, attempt)
    attendance().record_scan(tx, order, position, { at = tx.now, door = req.door }, entry)
    return entry and true
end

--- Treats the tickets that `admit` names by their codes as `scan` does. Returns the other places.
local function scan_named(tx, req, places)
    local counted = {}
    for _, place in ipairs(places) do
        local position = place.ticket and select(2, tx:ticket(place.ticket))
        if not position then
            counted[#counted + 1] = place
        elseif req.undo then
            attendance().undo_ticket(tx, req.order, position)
        else
            scan_ticket(tx, req, req.order, position, attendance().ticket_place(req.order, position))
        end
    end
    return counted
end

--- Implements `admit`: checks in an order's tickets, or undoes that with --undo, and returns the admission status.
local function admit(tx, req)
    check_request(req, req.order)
    local event = event_of(req)
    if req.is_scan then check_admitting(tx, req, event) end
    local places = places_of(req, event)
    if is_uploaded(tx, req, event, places) then return attendance().status(tx, req.order, event), req.order end
    if req.undo and req.reenter then deny { code = "BADARG", message = "a re-entry cannot be undone" } end
    local counted = scan_named(tx, req, places)
    if req.undo then
        attendance().undo(tx, req.order, counted)
    elseif counted[1] and req.reenter then
        places = { reenter(tx, req, event, counted) }
    elseif counted[1] then
        check_in(tx, req, event, counted)
    end
    return attendance().report(tx, req, req.order, event, places, req.reenter or nil), req.order
end

--- Adds the scanned ticket's seat and type to the admission status `status`, and returns `status`.
local function with_ticket(tx, order, status, place)
    status.ticket = { seat = (place.seat or place.area).label, type = place.type,
        old_seat = require("features.tickets.old_seats").of_place(tx, order, place) }
    return status
end

--- Converts a `scan` request whose code is an order's ID into an `admit` request. The empty list `seats` selects all of
--- that order's seats.
local function whole_order(req, order)
    return { order = order, seats = {}, event = req.event, door = req.door, undo = req.undo, is_scan = true,
        device = req.device }
end

--- Implements `scan`: checks in the ticket with this code, or the whole order if the code identifies an order.
local function scan(tx, req)
    local order, position = scans().find_at_door(tx, req)
    if not position then return admit(tx, whole_order(req, order)) end
    check_request(req, order)
    local place = attendance().ticket_place(order, position)
    if req.event and req.event ~= place.event then
        deny { code = "NOTFOUND", message = ("the ticket is for event %s"):format(place.event.id) }
    end
    check_admitting(tx, req, place.event)
    local is_reentry
    if req.undo then
        attendance().undo_ticket(tx, order, position)
    else
        is_reentry = scan_ticket(tx, req, order, position, place)
    end
    return with_ticket(tx, order, attendance().report(tx, req, order, place.event, { place }, is_reentry), place), order
end

--- Returns the response to a retried `scan`, without checking anyone in again.
local function repeat_scan(tx, req)
    local order, position = scans().find_at_door(tx, req, not req.undo)
    if not position then -- The scanned code identifies a whole order, not a single ticket.
        local event = event_of(whole_order(req, order))
        return attendance().status(tx, order, event), order
    end
    local place = attendance().ticket_place(order, position) -- The ticket's seat or standing area.
    return with_ticket(tx, order, attendance().status(tx, order, place.event), place), order
end

--- Implements `admissions`, which returns one page of the orders that have check-ins, oldest first. The page ends early
--- if the command has used much of its execution budget. With --order, it returns only that order, even if the order
--- has no check-ins.
local function list_admitted(tx, req)
    if req.order then
        return json.list { attendance().status(tx, req.order, req.event) }
    end
    local list, last, more = {}, nil, false
    for order in tx:each_order { event = req.event, status = "booked", checked_in = true, after = req.after } do
        if #list == helpers.LIST_MAX or budget.is_spent(tx, "page") then
            more = true
            break
        end
        last = order.id
        local status = attendance().status(tx, order, req.event)
        if status.admitted > 0 then list[#list + 1] = status end
    end
    return helpers.list(list, more, more and ("admissions %s --after %s"):format(req.event.id, last))
end

--- Returns the answers of each of an order's tickets for one event that has any, or nil.
local function answered_tickets(order, event)
    local all, list, position = order.ticket_answers, json.list {}, 0
    for _, place in ipairs(all and order.seats or {}) do
        for i = position + 1, position + place.count do
            if place.event == event and all[i] and next(all[i]) then
                list[#list + 1] = { seat = place.label, type = place.type, answers = all[i] }
            end
        end
        position = position + place.count
    end
    return list[1] and list
end

--- Returns an order's items for one event or for no particular one, without gift cards, or nil.
local function extras_of(order, event)
    local list = json.list {}
    for _, item in ipairs(order.items) do
        if not item.gift_card and (item.event or event.id) == event.id then
            list[#list + 1] = { text = item.text, count = item.count }
        end
    end
    return list[1] and list
end

--- Returns the row that describes an order in an event's guest list.
local function guest_row(tx, order, event)
    local status, metadata = attendance().status(tx, order, event), order.metadata and json.decode(order.metadata)
    ---@type table<string, any>
    local row = { order = status.order, status = order.status, customer = order.customer, seats = json.list {},
        places = status.places, admitted = status.admitted, price = order.price, balance = order.balance,
        currency = order.currency, extras = extras_of(order, event), answers = order.answers,
        answered_tickets = answered_tickets(order, event) }
    row.on_account = order.status == "booked" and order.balance > 0 and not status.balance or nil
    for _, name in ipairs { "name", "email", "phone" } do
        local value = (order.contact or {})[name] or type(metadata) == "table" and metadata[name]
        row[name] = type(value) == "string" and value or nil
    end
    for i, seat in ipairs(status.seats) do
        row.seats[i] = { event = event.id, seat = seat.seat, count = seat.count, type = seat.type }
        if seat.admitted_at then row.admitted_at = math.max(row.admitted_at or 0, seat.admitted_at) end
    end
    return row
end

local GUESTS_PER_PAGE = 100

local function has_ticket(order, event)
    for _, place in ipairs(order.seats) do
        if place.event == event then return true end
    end
    return false
end

--- Returns whether a cursor of `guest-list` is among the orders without tickets, and the ID of its order. The cursor in
--- `next` says which part it is in, because its order can lose or gain tickets between two pages.
local function read_cursor(tx, event, cursor)
    local part, id = (cursor or ""):match "^(%a+):(.+)$"
    if part == "tickets" or part == "items" then return part == "items", id end
    local order = cursor and tx:order(cursor)
    for _, item in ipairs(order and order.items or {}) do
        if item.event == event.id then return not has_ticket(order, event), cursor end
    end
    return false, cursor
end

--- Returns up to `limit` live orders of an event, and whether more follow. Those with only items for it come last.
local function guest_orders(tx, event, cursor, limit)
    local orders, is_in_items, after = {}, read_cursor(tx, event, cursor)
    if not is_in_items then
        local more
        orders, more = tx:orders { event = event, status = "live", after = after, limit = limit }
        if more then return orders, true end
        after = nil
    end
    repeat
        local page
        page, after = event_features().first("seatless_orders", tx, event, after)
        for _, order in ipairs(page or {}) do
            if #orders == limit then return orders, true end
            orders[#orders + 1] = order
        end
    until not after
    return orders, false
end

--- Implements `guest-list`, which returns one row for each order that the request names. If the request names none, it
--- returns one page of the event's held and booked orders.
local function guest_list(tx, req)
    local rows, limit, event = {}, req.limit or GUESTS_PER_PAGE, req.event
    if limit < 1 or limit > helpers.LIST_MAX or #req.orders > helpers.LIST_MAX then
        deny { code = "BADARG", message = ("a page has 1 to %d orders"):format(helpers.LIST_MAX) }
    end
    for i, order in ipairs(req.orders) do rows[i] = guest_row(tx, order, event) end
    if #rows > 0 then return json.list(rows) end
    local orders, more = guest_orders(tx, event, req.after, limit)
    for i, order in ipairs(orders) do
        -- End the page early if the execution budget runs low, but return at least one row.
        if i > 1 and budget.is_spent(tx, "page") then break end
        rows[i] = guest_row(tx, order, event)
    end
    if not more and #rows == #orders then return json.list(rows) end
    local part = rows[#rows].places > 0 and "tickets" or "items"
    return helpers.list(rows, true,
        ("guest-list %s --limit %d --after %s:%s"):format(event.id, limit, part, orders[#rows].id))
end

-- For each kind of ledger entry, whether its amount adds to (1) or subtracts from (-1) what was paid for the order.
local COMP_SIGNS = { payment = 1, transfer_in = 1, refund = -1, transfer_out = -1 }

--- Returns what an order's tickets cost with their fees and discounts: those for one event, and all.
local function ticket_shares(tx, order, event)
    local own, all = 0, 0
    for _, line in ipairs(tx:bill(order, { summed = true })) do
        if line.kind ~= "item" and not line.kept then
            own, all = own + (line.event == event.id and line.gross or 0), all + line.gross
        end
    end
    return own, all
end

--- Returns how much money was paid for an order's tickets to one event, without the payment method "comp". Payments
--- count for tickets before items, and are divided between the events like the bill. `is_only_event` is false if the
--- order also has tickets for other events.
local function paid_for(tx, order, event, is_only_event)
    local own, all = order.price, order.price
    if not is_only_event or order.items[1] then own, all = ticket_shares(tx, order, event) end
    if all <= 0 then return 0 end
    local paid = math.min(order.price - order.balance, all)
    for _, entry in ipairs(tx:ledger(order)) do
        if entry.method == "comp" then paid = paid - entry.amount * (COMP_SIGNS[entry.kind] or 0) end
    end
    return math.floor(own / all * math.max(paid, 0) + 0.5)
end

--- Implements `event-totals`, which adds up the tickets, check-ins and payments of an event's bookings. The store
--- remembers what `measure` returns until the order or its ledger changes, so the numbers may depend on nothing else.
local function event_totals(tx, req)
    local event, measured = req.event, 0
    local function measure(order)
        if measured == helpers.LIST_MAX or measured > 0 and budget.is_spent(tx, "page") then return end
        measured = measured + 1
        local tickets, admitted, is_only_event = 0, 0, true
        local entries = scans().entries(tx, order, admissions().read(tx, order))
        for i, place in ipairs(scans().places(order)) do
            if place.event == event then
                tickets, admitted = tickets + 1, admitted + (entries[i] and 1 or 0)
            else
                is_only_event = false
            end
        end
        return 1, tickets, admitted, paid_for(tx, order, event, is_only_event)
    end
    local sums, after = tx:tally(event, "event-totals", measure, req.after)
    return { event = event.id, bookings = sums[1], tickets = sums[2], admitted = sums[3], paid = sums[4],
        after = after }
end

--- Wraps a check-in command, so that a device that also works offline learns which tickets are now used.
--- `run` returns the response and the order.
local function with_list_entry(run)
    return function(tx, req)
        local status, order = run(tx, req)
        if req.device then
            status.listed = door_lists().entry(tx, require("features.tickets.doors").load(tx, status.event), order)
        end
        return status
    end
end

local DEVICE = { "device", "string", means = "token", secret = true,
    help = "the secret of a device that has joined with `sync-door`" }
local DOOR = { "door", "string", means = "door", meta = "NAME", help = "the name of the entrance, up to 64 bytes" }
local UNDO = { "undo", "bool", help = "undo the check-in, so that the tickets are valid again" }

return {
    command {
        name = "scan", group = "orders", kind = "transaction", access = "operator",
        staff_role = "door",
        since = "0.3.0", secret = true, response = "Admission",
        summary = "Check in the ticket that a code identifies",
        example = "scan HF9F9-ZR5BX-Z3PSX-4VPZA --event 1 --door north",
        description = [[Checks in the holder of one ticket. Each ticket is admitted only once, unless a rule or
            `set-reentry` allows re-entry. Case, hyphens and spaces in the code do not matter. If the order is not fully
            paid, the response has its `balance`. The barcode of an imported ticket is accepted with `--event`.
            Without `--event`, a ticket admits from an hour before its event's start until the event's end.

            An order's ID is accepted in place of a code only if the order was booked before the upgrade to 0.3.0 and
            has not been given away or reissued since. Scanning such an order ID admits all tickets of the order.]],
        args = { { "code", "string", secret = true, means = "ticket", help = "the ticket's code" } },
        options = { { "event", "event", selects = true,
            help = "admit only to this event, at any time" }, DOOR, UNDO, DEVICE },
        errors = {
            BADARG = "The door name is invalid, or the ID of an order with several events is given without `--event`.",
            NOTFOUND = "No ticket has this code, or the ticket is for another event.",
            DENIED = "The code is void or the ID of an order that has ticket codes, a rule rejects the ticket, or "
                .. "`--event` is missing and the ticket's event is not admitting now.",
            EXPIRED = "The order is a hold that has expired.",
            CONFLICT = "The ticket was already admitted or belongs to another gate, or its order is not booked.",
        },
        run = with_list_entry(scan),
        again = with_list_entry(repeat_scan),
    },
    command {
        name = "admit", group = "orders", kind = "transaction", access = "operator",
        staff_role = "door",
        since = "0.2.0", response = "Admission",
        summary = "Check in the tickets of a booked order",
        example = "admit 7H2K A1 A2 --door north",
        description = [[Checks in an order's tickets without scanning their codes. Staff use this command for a customer
            who cannot show a ticket. Each ticket is admitted only once, even across different doors and nodes. A second
            attempt fails and reports when and where the ticket was first used. If the order is not fully paid, the
            response has its `balance`.]],
        args = {
            { "order", "order", help = "the order's ID" },
            { "seats", "seat", selects = true, many = true, optional = true, empty_is_all = true,
                help = "only these seats; defaults to all" },
        },
        options = {
            { "event", "event", selects = true, help = "the event, if the order spans several" },
            { "reenter", "bool", help = "let one guest in again, if a rule or `set-reentry` allows it" },
            DOOR, UNDO, DEVICE,
            { "tap", "int", meta = "MS",
                help = "the time of the first scan that the device uploads instead if it gets no response" },
        },
        errors = {
            BADARG = "The order spans several events and none is specified, or the door name is invalid.",
            NOTFOUND = "The order does not exist, or it does not include the seat or the event.",
            DENIED = "A rule rejects the check-in.",
            EXPIRED = "The order is a hold that has expired.",
            CONFLICT = "A ticket was already admitted or belongs to another gate, or the order is not booked.",
        },
        run = with_list_entry(admit),
        again = with_list_entry(function(tx, req)
            return attendance().status(tx, req.order, event_of(req)), req.order
        end),
    },
    command {
        name = "admissions", group = "orders", kind = "transaction", access = "operator", read = "local",
        staff_role = "door",
        since = "0.2.0", response = "Admissions",
        summary = "List the check-ins of an event",
        example = "admissions 1",
        description = [[Lists the booked orders of an event that have at least one admitted ticket, in the order in
            which they were sold.]],
        args = { { "event", "event", help = "the event's ID" } },
        options = {
            { "order", "order", selects = true, help = "only this order, even if none of its tickets is admitted" },
            { "after", "string", means = "cursor", meta = "ORDER", help = "continue the list after this order" },
        },
        errors = { NOTFOUND = "The event or the order does not exist." },
        run = list_admitted,
    },
    command {
        name = "guest-list", group = "orders", kind = "transaction", access = "operator", read = "local",
        staff_role = "cashier",
        since = "0.3.0", response = "GuestList",
        summary = "List the orders of an event with names, balances and check-ins",
        example = "guest-list 1",
        description = [[Lists the held and booked orders of an event, oldest first, with the details that staff need at
            the door. Orders that have items but no tickets for the event come last.]],
        args = {
            { "event", "event", help = "the event's ID" },
            { "orders", "order", selects = true, many = true, optional = true, meta = "ORDER",
                empty_is_all = true, help = "only these orders" },
        },
        options = {
            { "limit", "int", help = "the maximum number of orders, from 1 to 1000; defaults to 100" },
            { "after", "string", means = "cursor", meta = "ORDER", help = "continue the list after this order" },
        },
        errors = { BADARG = "`--limit` is out of range.", NOTFOUND = "The event or an order does not exist." },
        run = guest_list,
    },
    command {
        name = "event-totals", group = "events", kind = "transaction", access = "operator", read = "local",
        staff_role = "door",
        since = "0.3.0", response = "EventTotals", audience = "pages",
        summary = "Count the tickets, check-ins and payments of an event",
        example = "event-totals 1",
        description = [[Adds up an event's bookings. A node remembers the totals, and counts only the bookings that
            have changed, up to 1,000 in one request. If the response has the field `after`, repeat the command with
            that value as `--after`, and add up the totals.]],
        args = { { "event", "event", help = "the event's ID" } },
        options = { { "after", "string", means = "cursor", meta = "ORDER",
            help = "the `after` of the previous response" } },
        errors = { NOTFOUND = "The event does not exist." },
        run = event_totals,
    },
}
