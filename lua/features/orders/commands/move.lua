--- The commands that change existing orders: move, set-seats, add-seats, swap, split and give.
local free_tickets = require "features.bills.free_tickets"
local helpers = require "engine.order_helpers"
local named_tickets = require "engine.named_tickets"
local overrides = require "features.access.overrides"
local plugins = require "engine.active_plugins"
local rule_runner = require "engine.rule_runner"
local ticket_answers = require "engine.ticket_answers"

local function admissions() return require "engine.admissions" end

--- Computes the result of a move. `seats` lists each old seat followed by its replacement. Standing areas are accepted
--- as well as seats. By default, a replacement inherits the old ticket's type and data. Returns three lists: what the
--- order has after the move, what the order gives up, and the replacements.
local function read_pairs(order, seats)
    if #seats % 2 ~= 0 then
        deny { code = "BADARG", message = "seats must be given in pairs: FROM TO [FROM TO]...",
            hint = "for example: move 7H2K A1 B1 A2 B2" }
    end
    local from, to = {}, {}
    for i = 1, #seats, 2 do
        local old, new = seats[i], seats[i + 1]
        if old.count ~= new.count then
            deny { code = "BADARG", message = ("%s has %d places but %s has %d"):format(old.label, old.count,
                new.label, new.count) }
        end
        from[#from + 1], to[#to + 1] = old, new
    end
    local places_after, given_up = helpers.without(order, from)
    local index, replacements = 0, {}
    for _, place in ipairs(to) do
        -- `place` replaces the next `place.count` tickets in `given_up`. This can take several entries of `given_up`,
        -- because standing tickets have one entry per ticket type.
        local tickets_left = place.count
        while tickets_left > 0 do
            index = index + 1
            replacements[index] = { seat = place.seat, area = place.area, event = place.event,
                count = given_up[index].count, type = place.type or given_up[index].type,
                data = place.data or given_up[index].data }
            places_after[#places_after + 1] = replacements[index]
            tickets_left = tickets_left - given_up[index].count
        end
    end
    return places_after, given_up, replacements
end

--- Calls tx:move for the results of read_pairs. Returns true if the answers have followed their tickets.
local function move_pairs(tx, order, places, from, to)
    local ticket_origins = require "features.bills.ticket_origins"
    if not to[2] and to[1].type == from[1].type and order.status == "held" then
        tx:move(order, places)
        return false
    end
    local origins, is_exact = ticket_origins.find(order, places, from), ticket_origins.are_needed(tx, order)
    local _ <close> = ticket_origins.begin_retyping(tx, order, places, origins)
    tx:move(order, places, { origins = is_exact and origins or nil })
    return is_exact
end

--- Implements `move`, which replaces some of an order's seats. Each ticket keeps its check-in and the buyer's answers
--- to the event's questions.
local function move(tx, req)
    local order = req.order
    helpers.need_live(order)
    local places_before, check_ins = order.seats, admissions().read(tx, order)
    local places_after, from, to = read_pairs(order, req.seats)
    local answers = ticket_answers.read(order)
    local account_before = req.method and { balance = order.balance, refund_owed = order.refund_owed }
    if named_tickets.any(from) then -- The answers follow the codes.
        named_tickets.follow(tx, order, from, to, function() move_pairs(tx, order, places_after, from, to) end)
    elseif not move_pairs(tx, order, places_after, from, to) and answers then
        ticket_answers.follow(tx, order, answers, from, to)
    end
    admissions().follow(tx, order, check_ins, places_before, from, to)
    -- --price is the total that was quoted to the customer, and must match the new total. With --method, the price
    -- difference is recorded as paid or refunded.
    if req.price then require("engine.counter").check_total(req, order) end
    if req.method then require("engine.counter").settle_difference(tx, order, account_before, req) end
    return order
end

--- Returns the entries of `seats` whose seat or standing area the order does not have yet.
local function new_places(order, seats)
    local has, added = {}, {}
    for _, place in ipairs(order.seats) do has[place.seat or place.area] = true end
    for _, place in ipairs(seats) do
        if not has[place.seat or place.area] then added[#added + 1] = place end
    end
    return added
end

--- Returns the nearest block of free seats that the rules would allow instead of `new_seats`, or nil. `seats` lists all
--- seats that were requested for the order, and `new_seats` lists the ones that the order does not have yet. The result
--- is always nil if `new_seats` includes a standing area or spans several events.
local function nearest(tx, order, seats, new_seats)
    local index_of = {} -- Maps a seat's label, such as "A1", to its index in `new_seats`.
    for i, place in ipairs(new_seats) do
        if not place.seat or place.event ~= new_seats[1].event then return nil end
        index_of[place.label] = i
    end
    for _, block in ipairs(require("engine.alternatives").near(tx, new_seats, { most = 6 })) do
        -- `block` lists alternative seats. Copy `seats`, and replace each `new_seats[n]` with `block[n]`.
        local candidate = {}
        for i, place in ipairs(seats) do
            -- A seat that the order already has is not in `index_of`, so it gets no substitute.
            local substitute = place.event == new_seats[1].event and block[index_of[place.label]]
            candidate[i] = substitute and { seat = substitute, type = place.type } or place
        end
        if tx:judge { verb = "reseat", order = order, customer = order.customer, seats = candidate, price = true } then
            return block
        end
    end
end

--- Adds a suggestion of free seats to `denial`, and returns `denial`. `denial` is the error from a failed move of the
--- order to `seats`. Only a TAKEN error that has no suggestion yet is changed.
local function add_alternatives(tx, order, seats, denial)
    local added = new_places(order, seats)
    if type(denial) ~= "table" or denial.code ~= "TAKEN" or denial.alternative or #added == 0 then return denial end
    local suggested = nearest(tx, order, seats, added)
        or require("engine.alternatives").find(tx, added, { customer = order.customer, order = order })
    if not suggested then return denial end
    local words = json.list {}
    for i, seat in ipairs(suggested) do words[i] = seat.label .. (added[i].type and "=" .. added[i].type or "") end
    denial.alternative, denial.hint = words, "free nearby: " .. table.concat(words, " ")
    -- src/policy/response/rejection.c builds the response field `free_nearby` from `offered`.
    denial.offered = { free_nearby = words, hint = denial.hint }
    return denial
end

--- Implements `set-seats`, which replaces the seats of a hold. The hold keeps its ID and its expiry time.
local function set_seats(tx, req)
    local order = req.order
    helpers.need_live(order)
    if order.status == "booked" then
        deny { code = "CONFLICT", reason = "already_booked", message = "the order is booked",
            hint = "use move to change its seats, add-seats to add some, or cancel to free some" }
    elseif order.expires_at <= tx.now then
        deny { code = "EXPIRED", message = "the hold has expired", hint = "hold the seats again" }
    end
    local seats = req.add and helpers.with_added(order, req.seats) or req.seats
    local ok, order_or_error = pcall(tx.move, tx, order, seats)
    if ok then return order_or_error end
    error(add_alternatives(tx, order, seats, order_or_error), 0)
end

--- Returns the order's tickets once more for each of `events` at which it has none. The order must have the same
--- tickets at all of its events.
local function same_at(order, events)
    local words_at, tickets, added = {}, {}, {}
    for _, place in ipairs(order.seats) do
        words_at[place.event] = words_at[place.event] or {}
        for _ = 1, place.count do table.insert(words_at[place.event], place.label .. "=" .. (place.type or "")) end
        tickets[#tickets + 1] = place.event == order.seats[1].event and place or nil
    end
    local first
    for _, words in pairs(words_at) do
        table.sort(words)
        first = first or table.concat(words, " ")
        if table.concat(words, " ") ~= first then
            deny { code = "CONFLICT", message = "the order has different tickets at its events",
                hint = "name the seats to add, as in EVENT:SEAT" }
        end
    end
    for _, event in ipairs(events) do
        for _, place in ipairs(words_at[event] and {} or tickets) do
            local seat, area = place.seat and event:seat(place.label), place.area and event:area(place.label)
            if not seat and not area then
                deny { code = "NOTFOUND", message = ("event %s has no SEAT"):format(event.id), seat = place.label }
            end
            added[#added + 1] = { event = event, seat = seat, area = area, count = place.count, type = place.type,
                data = place.data }
        end
        words_at[event] = {}
    end
    return added
end

--- Returns the entries of `seats` without the seats that the order has already.
local function not_yet_in(order, seats)
    local own, added = {}, {}
    for _, place in ipairs(order.seats) do own[place.seat or place.area] = place end
    for _, place in ipairs(seats) do
        local has = place.seat and own[place.seat]
        if has and place.type and place.type ~= has.type then
            deny { code = "CONFLICT", message = "the order has SEAT with another ticket type", seat = place.label,
                hint = "use move to change the type" }
        end
        added[#added + 1] = not has and place or nil
    end
    return added
end

--- Rejects new seats for a hold that lasts longer than a new hold of them could, such as a renewal or a reservation.
--- Staff can reserve seats for that long anyway.
local function check_hold_time(tx, order, event)
    if tx.user.access == "operator" or tx.user.access == "admin" then return end
    local most = tx:settings(event).hold_max
    if order.status == "held" and order.expires_at - tx.now > most then
        deny { code = "LIMIT", message = ("a hold can last at most %d seconds at event %s, and this one lasts longer")
            :format(most // 1000, event.id), hint = "confirm the order first" }
    end
end

--- Implements `add-seats`, which is both a move of the order and a sale.
local function add_seats(tx, req)
    local order, same_events = req.order, req.same_at or {}
    if (req.seats[1] == nil) == (same_events[1] == nil) then
        deny { code = "BADARG", message = "give either seats or --same-at" }
    end
    free_tickets.check_request(req)
    if req.reference and not req.method then deny { code = "BADARG", message = "--reference needs --method" } end
    helpers.need_live(order)
    if not order.seats[1] then
        deny { code = "CONFLICT", message = "the order has no tickets", hint = "book the seats as a new order" }
    end
    local added = req.seats[1] and not_yet_in(order, req.seats) or same_at(order, same_events)
    local counter = require "engine.counter"
    if not added[1] then
        if req.waive_price then
            deny { code = "CONFLICT", message = "the order has these seats already", hint = "use waive-price" }
        end
        if req.method then
            deny { code = "CONFLICT", message = "the order has these seats already, so this payment was not recorded",
                hint = "record it with pay" }
        end
        counter.check_total(req, order)
        return helpers.with(tx, order, { already = true })
    end
    local events, account_before = {}, { balance = order.balance, refund_owed = order.refund_owed }
    for _, place in ipairs(added) do
        if not events[place.event] then
            check_hold_time(tx, order, place.event)
            events[place.event], events[#events + 1] = true, place.event
        end
    end
    local places_before, check_ins = order.seats, admissions().read(tx, order)
    order = (req.waive_price and free_tickets.move or tx.move)(tx, order, helpers.with_added(order, added))
    admissions().follow(tx, order, check_ins, places_before, {}, {}) -- Drops those of cancelled tickets.
    rule_runner.enforce_as_new(tx, order, events)
    if req.waive_price then free_tickets.waive_added(tx, order, added) end
    counter.check_total(req, order)
    if req.method then counter.settle_difference(tx, order, account_before, req) end
    return order
end

--- Implements `swap`, which exchanges a seat or standing places between two orders. Check-ins stay with their orders.
local function swap(tx, req)
    if req.order == req.other then
        deny { code = "BADARG", reason = "swap_with_itself", message = "cannot swap an order with itself" }
    end
    helpers.need_live(req.order)
    helpers.need_live(req.other)
    -- These two calls only validate. They reject the request if an order does not have the seat to be swapped.
    helpers.without(req.order, { req.seat })
    helpers.without(req.other, { req.other_seat })
    local seats, check_ins = req.order.seats, admissions().read(tx, req.order)
    local other_seats, other_check_ins = req.other.seats, admissions().read(tx, req.other)
    local order, other_order = tx:swap(req.order, { req.seat }, req.other, { req.other_seat })
    -- In each order, move any check-in from the old seat to the new seat.
    admissions().follow(tx, order, check_ins, seats, { req.seat }, { req.other_seat })
    admissions().follow(tx, other_order, other_check_ins, other_seats, { req.other_seat }, { req.seat })
    return { orders = json.list { order, other_order } }
end

--- Implements `split`, which moves some of an order's seats and their check-ins to a new order.
local function split(tx, req)
    helpers.need_live(req.order)
    local staying, leaving = helpers.without(req.order, req.seats)
    if #staying == 0 then
        deny { code = "BADARG", message = "cannot split off all seats of an order" }
    end
    return { orders = json.list { req.order, tx:split(req.order, leaving) } }
end

--- Implements `give`, which transfers an order to another customer.
local function give(tx, req)
    helpers.need_live(req.order)
    if req.order.customer == req.customer then return helpers.with(tx, req.order, { already = true }) end
    plugins.announce(tx, req.order, "passing")
    return tx:give(req.order, req.customer)
end

local ORDER = { "order", "order", means = "live_order", help = "the order's ID" }
local CODE = { "code", "string", secret = true, means = "code", many = true,
    help = "a presale, discount or other code that the policy checks" }

local LIMIT = "The result would exceed a limit of the policy."
local DENIED = "A rule rejects the change."
local EXPIRED = "The hold has expired."
local ENDED = "The order was released or cancelled."

return {
    command {
        name = "move", group = "orders", kind = "transaction", access = "client",
        since = "0.1.0", response = "Order",
        summary = "Move an order to other seats",
        example = "move 7H2K A1 B1",
        description = [[Replaces seats of a held or booked order in one step. Give the seats in pairs, each with the old
            seat followed by the new one. The old seat of one pair may be the new seat of another. Ticket types and
            check-ins move with the seats. A booked ticket that keeps its event, category and type keeps its terms, and
            costs only the difference between today's prices of the two seats. Other moved tickets get today's prices.

            To exchange tickets for another date, name the new seats with their event, as in `move 7H2K A1 2:A1`. With
            `--method`, the price difference is recorded as paid or refunded. Without `--method`, the difference remains
            to be paid or refunded, unless the order was paid outside Usher, as after a `book` without `--method` or
            `--unpaid`. The difference then counts as settled there too.]],
        args = {
            ORDER,
            { "seats", "seat", means = "own_or_free_seat", many = true, pairs = true, meta = "FROM TO",
                help = "pairs of a current seat or ticket code, and its replacement" },
        },
        options = {
            CODE,
            { "method", "string", means = "method",
                help = "how the price difference was paid or refunded, such as cash" },
            { "price", "money", help = "the new total that was quoted; fails if the order costs another" },
            helpers.OVERRIDE, helpers.AS_QUOTED,
        },
        errors = {
            BADARG = "The seats are not in pairs, or the two sides of a pair differ in size.",
            NOTFOUND = "The order or a seat does not exist, or a source seat is not part of the order.",
            TAKEN = "A target seat is not free.",
            LIMIT = LIMIT,
            DENIED = DENIED,
            EXPIRED = EXPIRED,
            CONFLICT = "The order was released or cancelled, or its new price differs from `--price`.",
        },
        run = named_tickets.reporting(overrides.wrap(move)),
    },
    command {
        name = "set-seats", group = "orders", kind = "transaction", access = "client",
        since = "0.2.0", response = "Order",
        summary = "Replace the seats and ticket types of a hold",
        example = "set-seats 7H2K A1 A2=child",
        description = [[Changes a hold while the customer is still choosing. The hold can grow, shrink or change its
            ticket types. The hold keeps its ID and its expiry time.]],
        args = { ORDER, { "seats", "seat", means = "own_or_free_seat", many = true,
            help = "all seats that the hold should have afterwards" } },
        options = { CODE, { "add", "bool", help = "add the seats to the hold instead of replacing its seats" } },
        guest = { args = { "order", "seats", "code" }, order = "order", reserves = true },
        errors = {
            NOTFOUND = "The order or a seat does not exist.",
            TAKEN = "A new seat is not free. The error suggests alternatives if there are any.",
            LIMIT = LIMIT,
            DENIED = DENIED,
            EXPIRED = EXPIRED,
            CONFLICT = "The order is booked, released or cancelled.",
        },
        run = set_seats,
    },
    command {
        name = "add-seats", group = "orders", kind = "transaction", access = "client",
        since = "0.6.0", response = "Order",
        summary = "Add seats or events to an order",
        example = "add-seats 7H2K B1",
        description = [[Adds tickets to a booking or a hold. Either all are added or none is. They get today's prices,
            and the order's fixed fees are not charged again. A hold keeps its expiry time. The difference in price is
            settled as for `move`. If the order has all these seats already, it is returned with `"already": true`.

            The rules on `reseat` judge the change, and the `reseat` hooks run. At each event that gains tickets, the
            rules that are only on `take` judge the whole order, as if it were bought now.]],
        args = {
            ORDER,
            { "seats", "seat", selects = true, means = "free_seat", many = true, optional = true,
                help = "the seats to add, such as A3 or 2:A1" },
        },
        options = {
            { "same-at", "event", selects = true, many = true, meta = "EVENT",
                help = "add the order's seats at this event too" },
            CODE,
            { "method", "string", means = "method", help = "how the price difference was paid, such as cash" },
            { "reference", "string", means = "reference",
                help = "the provider's ID of that payment, or a receipt number" },
            { "price", "money", help = "the new total that was quoted; fails if the order costs another" },
            helpers.OVERRIDE, helpers.AS_QUOTED, free_tickets.OPTION,
        },
        errors = {
            BADARG = "Both seats and `--same-at` are given, or neither is.",
            NOPERM = "`--waive-price` needs a cashier or an operator.",
            NOTFOUND = "The order, an event or a seat does not exist.",
            TAKEN = "A seat is not free, or an area is full.",
            LIMIT = LIMIT,
            DENIED = "A rule rejects the change, or the event is closed.",
            EXPIRED = EXPIRED,
            CONFLICT = "The order has ended or is being paid, its new price differs from `--price`, or `--same-at` "
                .. "finds different tickets at its events.",
        },
        run = overrides.wrap(add_seats),
    },
    command {
        name = "swap", group = "orders", kind = "transaction", access = "client",
        since = "0.1.0", response = "OrderPair",
        summary = "Exchange a seat between two orders",
        example = "swap 7H2K A1 9X3M B1",
        description = [[Exchanges two seats between two orders in one step, and returns both orders. Either may also be
            a standing place, such as `FLOOR*1`, even if its area is full. A seat cannot move from an older hold to a
            newer one, because the seat could then stay held beyond its time limit.]],
        args = {
            ORDER,
            { "seat", "seat", help = "a seat or ticket code of the first order" },
            { "other", "order", means = "live_order", meta = "ORDER", help = "the second order's ID" },
            { "other_seat", "seat", meta = "SEAT", help = "a seat or ticket code of the second order" },
        },
        options = { CODE, helpers.OVERRIDE, helpers.AS_QUOTED },
        errors = {
            BADARG = "Both orders are the same.",
            NOTFOUND = "An order does not exist, or a seat is not part of its order.",
            LIMIT = LIMIT,
            DENIED = DENIED,
            EXPIRED = EXPIRED,
            CONFLICT = ENDED,
        },
        run = named_tickets.reporting(overrides.wrap(swap)),
    },
    command {
        name = "split", group = "orders", kind = "transaction", access = "client",
        since = "0.1.0", response = "OrderPair",
        summary = "Split seats off into a new order",
        example = "split 7H2K A2",
        description = [[Moves some seats of an order into a new order with the same customer and status. Returns the
            original order first and the new order second.]],
        args = { ORDER, { "seats", "seat", many = true, help = "the seats or ticket codes of the new order" } },
        options = { helpers.OVERRIDE },
        errors = {
            BADARG = "No seat would remain in the original order.",
            NOTFOUND = "The order does not exist, or a seat is not part of it.",
            DENIED = DENIED,
            EXPIRED = EXPIRED,
            CONFLICT = ENDED,
        },
        run = named_tickets.reporting(overrides.wrap(split)),
    },
    command {
        name = "give", group = "orders", kind = "transaction", access = "client",
        since = "0.2.0", response = "Order",
        summary = "Transfer an order to another customer",
        example = "give 7H2K bob",
        description = [[Changes the customer of an order, for example when a guest creates an account or a ticket is
            resold. The policy's limits apply to the new customer. To transfer only some seats, `split` the order first.
            If the order already belongs to that customer, it is returned with `"already": true`.]],
        args = { ORDER, { "customer", "customer", help = "the new customer's ID" } },
        options = { CODE, helpers.OVERRIDE },
        errors = {
            NOTFOUND = "The order does not exist.",
            LIMIT = LIMIT,
            DENIED = DENIED,
            EXPIRED = EXPIRED,
            CONFLICT = ENDED,
        },
        run = overrides.wrap(give),
    },
}
