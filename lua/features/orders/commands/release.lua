--- The commands that free seats: release, cancel and cancel-seat.
local helpers = require "engine.order_helpers"
local kept_rules = require "engine.kept_rules"
local named_tickets = require "engine.named_tickets"
local overrides = require "features.access.overrides"

--- Looks up the list `seats` in the order, and returns the matching seats and standing tickets. Returns nil if the
--- request applies to the whole order, which means that `seats` is empty or lists everything in the order.
local function selected_places(order, seats)
    if #seats == 0 then return nil end
    local rest, found = helpers.without(order, seats)
    return (#rest > 0 or order.items[1]) and found or nil
end

--- Frees `places`, which are some of the seats or standing tickets of a held order. Numbered seats are first split off
--- into a new order, and that order is released. This leaves a record of who held each seat and for how long. The rule
--- `rehold` needs that record to stop a customer from holding a seat again and again.
local function release_some(tx, order, places)
    local seats, area_places = {}, {}
    for _, place in ipairs(places) do
        local list = place.seat and seats or area_places
        list[#list + 1] = place
    end
    if #area_places > 0 then tx:release(order, area_places) end
    -- The customer did not request this split, so skip the policy's rules and its `split` hook.
    if #seats > 0 then tx:release(tx:split(order, seats, { rules = false, hook = false })) end
    return order
end

--- Ends an order with `new_status`, which is "released" or "cancelled", and frees its seats. If `seats` lists some but
--- not all of the order's seats, those seats are freed, and the order keeps its status and its other seats.
local function release_or_cancel(tx, order, new_status, seats)
    if order.status == new_status and #seats == 0 then return helpers.with(tx, order, { already = true }) end
    helpers.need_live(order)
    if new_status == "released" and order.status == "booked" then
        deny { code = "CONFLICT", reason = "already_booked",
            message = "the order is booked, and only holds can be released",
            hint = "use cancel instead" }
    end
    local selected = selected_places(order, seats)
    if selected and new_status == "released" then return release_some(tx, order, selected) end
    return new_status == "released" and tx:release(order) or tx:cancel(order, selected)
end

--- Implements `cancel`.
local function cancel(tx, req)
    if req.with_others and req.seats[1] then
        deny { code = "BADARG", message = "--with-others cancels all tickets, so it takes no seats" }
    end
    for _, event in ipairs(req.with_others and kept_rules.events_of(req.order) or {}) do
        for _, other in ipairs((tx:orders { customer = req.order.customer, event = event, status = "booked" })) do
            local places = {}
            for _, place in ipairs(other.seats) do places[#places + 1] = place.event == event and place or nil end
            if other ~= req.order then release_or_cancel(tx, other, "cancelled", places) end
        end
    end
    return release_or_cancel(tx, req.order, "cancelled", req.seats)
end

local LEVELS = { public = 1, client = 2, operator = 3, admin = 4 }

--- Implements `cancel-seat`, which frees one seat and returns the order that had the seat. Users below the operator
--- level must name the seat's customer with --customer. Otherwise the response could show them another customer's
--- order.
local function cancel_seat(tx, req)
    local seat, customer = req.seat.seat, req.customer
    if not (seat or req.seat.ticket) then
        deny { code = "BADARG", message = "cancel-seat does not work for places in an area",
            hint = ("give the ticket's code, or use cancel ORDER %s*%d"):format(req.seat.label, req.seat.count) }
    end
    if not customer and LEVELS[tx.user.access] < LEVELS.operator then
        deny { code = "NOPERM", message = "only an operator can cancel a seat without --customer",
            hint = "name the seat's customer with --customer" }
    end
    local order = req.seat.ticket and tx:ticket(req.seat.ticket) or seat.order
    if not order then
        deny { code = "CONFLICT", message = ("SEAT is %s, so there is nothing to cancel"):format(seat.status),
            seat = seat }
    elseif customer and order.customer ~= customer then
        deny { code = "NOPERM", message = "SEAT belongs to another customer", seat = seat or req.seat.label }
    end
    if not seat then return release_or_cancel(tx, order, "cancelled", { req.seat }) end
    -- A hold keeps its other seats and its items.
    local has_more = #order.seats > 1 or order.items[1] ~= nil
    if order.status == "held" and has_more then return release_some(tx, order, { seat }) end
    -- A booking also loses only this seat. An order that has nothing else ends.
    return order.status == "held" and tx:release(order) or tx:cancel(order, has_more and { seat } or nil)
end

local function order_of(kind) return { "order", "order", means = kind, help = "the order's ID" } end
local SEATS = { "seats", "seat", selects = true, many = true, optional = true, empty_is_all = true,
    help = "only these seats; defaults to all" }

return {
    command {
        name = "release", group = "orders", kind = "transaction", access = "client",
        since = "0.1.0", response = "Order",
        summary = "Release a hold, or some of its seats",
        example = "release 7H2K",
        description = [[Frees held seats before the hold expires. If only some seats are released, the response is the
            order with its remaining seats. Releasing an order again returns it with `"already": true`. Use `cancel` for
            a booked order.]],
        args = { order_of "held_order", SEATS },
        options = { helpers.AS_QUOTED },
        guest = { args = { "order", "seats" }, order = "order" },
        errors = {
            NOTFOUND = "The order does not exist, or a seat is not part of it.",
            EXPIRED = "The hold has expired.",
            CONFLICT = "The order is booked or cancelled, or its policy version cannot price what remains.",
        },
        run = function(tx, req) return release_or_cancel(tx, req.order, "released", req.seats) end,
    },
    command {
        name = "cancel", group = "orders", kind = "transaction", access = "client",
        since = "0.1.0", response = "Order",
        summary = "Cancel an order, or some of its seats",
        example = "cancel 7H2K A2",
        description = [[Cancels a held or booked order and frees its seats. If only some seats are cancelled, the
            response is the order with its remaining seats. For a booking, `refunds` in the response shows the amount to
            refund. Cancelling an order again returns it with `"already": true`.

            To cancel one particular standing ticket, give its code in place of a seat. After a count such as `FLOOR*1`,
            `taken` in the response says which tickets are void.]],
        args = { order_of "live_order", SEATS },
        options = { { "with-others", "bool", help = "also cancel the customer's other booked tickets for its events" },
            helpers.OVERRIDE, helpers.AS_QUOTED },
        errors = {
            BADARG = "`--with-others` was given with seats.",
            NOTFOUND = "The order does not exist, or a seat is not part of it.",
            DENIED = "The policy's `cancel` hook rejects the request, or the remaining tickets would break a rule.",
            EXPIRED = "The hold has expired.",
            CONFLICT = "The order was released, or the policy version that sold it cannot price what remains.",
        },
        run = named_tickets.reporting(overrides.wrap(cancel)),
    },
    command {
        name = "cancel-seat", group = "orders", kind = "transaction", access = "client",
        since = "0.1.0", response = "Order",
        summary = "Free a seat without knowing its order",
        example = "cancel-seat 1 A1 --customer ann",
        description = [[Finds the order that contains a seat, removes the seat from it, and returns that order. A held
            seat is released and a booked seat is cancelled. Users below the operator level must identify the order's
            customer with `--customer`.]],
        args = { { "event", "event", help = "the event's ID" },
            { "seat", "seat", means = "taken_seat", help = "the seat, such as A1, or a ticket's code" } },
        options = { { "customer", "customer", selects = true, help = "fail unless the seat belongs to this customer" },
            helpers.OVERRIDE },
        errors = {
            BADARG = "The seat is a place in a general admission area. Use `cancel` instead.",
            NOTFOUND = "The event or the seat does not exist.",
            CONFLICT = "The seat is free or blocked.",
            NOPERM = "The seat belongs to another customer, or a client omitted `--customer`.",
        },
        run = overrides.wrap(cancel_seat),
    },
}
