--- The changes that staff make to a bill for a reason: move-free, change-type, set-price, goodwill, waive-fee and
--- waive-refund. They leave the order's other tickets as they are.
local changes = require "features.bills.staff_changes"
local counter = require "engine.counter"
local helpers = require "engine.order_helpers"
local kept_money = require "features.payments.kept_money"
local moves = require "features.bills.staff_moves"
local named_tickets = require "engine.named_tickets"
local order_features = require "engine.order_features"
local overrides = require "features.access.overrides"
local ticket_prices = require "engine.ticket_prices"

local ROUNDING_MAX = 3 -- Equal tickets can differ by a minor unit for each charge that they share.

local function is_live(order) return order.status == "held" or order.status == "booked" end

local function need_positive(amount)
    if amount <= 0 then deny { code = "BADARG", message = "the amount must be positive" } end
end

local function describe(change)
    return { tickets = { from = moves.words(change.from), to = moves.words(change.to) } }
end

--- Returns a function that accepts the tickets that `place` names. Without a type, these are standard tickets, and then
--- the order's first others there, as for `move`.
local function selector(change, place)
    local wanted, left = {}, place.count
    for pass = 1, place.type and 1 or 2 do
        for _, ticket in ipairs(change.old) do
            if left > 0 and not ticket.leaves and ticket.event == place.event and ticket.label == place.label
                and (ticket.type == place.type) == (pass == 1) then
                wanted[ticket.type or ""], left = (wanted[ticket.type or ""] or 0) + 1, left - 1
            end
        end
    end
    return function(ticket)
        local kind = ticket.type or ""
        wanted[kind] = (wanted[kind] or 0) - 1
        return wanted[kind] >= 0
    end
end

--- Returns the function for moves.replace that gives a ticket the place `new`.
local function keeping_type(new)
    return function(ticket)
        if new.type and new.type ~= ticket.type then
            deny { code = "BADARG", message = "a free move keeps the ticket type", hint = "use change-type" }
        end
        return new, ticket.type
    end
end

local function move_free(tx, order, req)
    if #req.seats % 2 ~= 0 then
        deny { code = "BADARG", message = "seats must be given in pairs: FROM TO [FROM TO]..." }
    end
    local change = moves.begin(order)
    for i = 1, #req.seats, 2 do
        local old, new = req.seats[i], req.seats[i + 1]
        if old.count ~= new.count then
            deny { code = "BADARG",
                message = ("%s has %d places but %s has %d"):format(old.label, old.count, new.label, new.count) }
        end
        if old.ticket then moves.replace_named(change, old, keeping_type(new)) end
    end
    for i = 1, #req.seats, 2 do
        local old, new = req.seats[i], req.seats[i + 1]
        if not old.ticket then moves.replace(change, old, selector(change, old), keeping_type(new)) end
    end
    moves.apply_free(tx, order, change)
    return describe(change)
end

--- Returns the type of the tickets that `place` is to replace, or "" for tickets without a type.
local function old_type(order, place, wanted)
    if wanted then return wanted end
    local found
    for _, own in ipairs(order.seats) do
        if own.event == place.event and own.label == place.label and own.type ~= place.type then
            if found and found ~= (own.type or "") then
                deny { code = "BADARG", message = "the order has several ticket types for SEAT", seat = place.label,
                    hint = 'name the old one with --from, where "" means no type' }
            end
            found = own.type or ""
        end
    end
    return found or place.type or ""
end

--- Returns whether `place` counts all of the order's tickets there that have another type.
local function takes_all(order, place)
    local count = 0
    for _, own in ipairs(order.seats) do
        local is_other = own.event == place.event and own.label == place.label and own.type ~= place.type
        count = count + (is_other and own.count or 0)
    end
    return count == place.count
end

--- Rejects a count that could mean tickets with different prices.
local function need_equal_prices(change, terms, place, accepts)
    local count, price, differ = 0, nil, false
    for _, ticket in ipairs(change.old) do
        if not ticket.leaves and ticket.event == place.event and ticket.label == place.label and accepts(ticket) then
            local total = ticket_prices.total(terms, ticket.position)
            differ = differ or math.abs(total - (price or total)) > ROUNDING_MAX
            count, price = count + 1, price or total
        end
    end
    if differ and count > place.count then
        deny { code = "BADARG", reason = "tickets_differ", seat = place.label,
            message = "the order's tickets for SEAT have different prices",
            hint = ("name the ticket by its code, as in CODE=child; `tickets %s` lists them"):format(change.order.id) }
    end
end

local function change_type(tx, order, req)
    local change, counted = moves.begin(order), {}
    for _, place in ipairs(req.seats) do
        if place.ticket then moves.replace_named(change, place, function() return place, place.type end) end
        counted[#counted + 1] = not place.ticket and place or nil
    end
    for _, place in ipairs(counted) do
        local from = (req.from or not takes_all(order, place)) and old_type(order, place, req.from)
        local function accepts(ticket) return (ticket.type or "") == from or not from and ticket.type ~= place.type end
        if place.area and order.status == "booked" then need_equal_prices(change, tx:terms(order), place, accepts) end
        moves.replace(change, place, accepts, function() return place, place.type end)
    end
    local details = moves.correct(tx, order, change)
    counter.check_total(req, order)
    return details
end

local function set_price(tx, order, req)
    helpers.need_live(order)
    return { amount = changes.set_price(tx, order, req.amount, req.seats and req.seats[1] and req.seats or nil) }
end

local function goodwill(tx, order, req)
    need_positive(req.amount)
    local discount = is_live(order) and math.min(req.amount, tx:terms(order).total, order.price) or 0
    if discount > 0 then tx:add_line(order, { text = "Goodwill", amount = -discount, source = changes.source(tx) }) end
    local given = math.max(discount, 0) + kept_money.waive(tx, order, req.amount - math.max(discount, 0))
    if given < req.amount then
        deny { code = "CONFLICT", message = ("at most %d can be given back, not %d"):format(given, req.amount),
            hint = is_live(order) and (order.items or {})[1] and order_features.hint "goodwill_for_items" or nil }
    end
    return { amount = -given }
end

--- Lists the fees on the order's bill, or the one called `text`, each with what tickets still pay and what is kept.
local function fees_of(tx, order, text)
    local fees, by_text = {}, {}
    for _, line in ipairs(tx:bill(order, { summed = true })) do
        if line.kind == "fee" and (line.kept or line.seat) and line.text == (text or line.text) then
            if not by_text[line.text] then
                fees[#fees + 1] = { text = line.text, live = 0, kept = 0 }
                by_text[line.text] = fees[#fees]
            end
            local fee, part = by_text[line.text], line.kept and "kept" or "live"
            fee[part] = fee[part] + line.gross
        end
    end
    return fees
end

local function waive_fee(tx, order, req)
    local price, kept, is_found = order.price, 0, false
    for _, fee in ipairs(fees_of(tx, order, req.text)) do
        if fee.live > 0 and is_live(order) then
            tx:remove_line(order, { text = fee.text })
            is_found = true
        end
        local amount = kept_money.fee_in(tx, order, fee.text, fee.kept, req.text ~= nil)
        kept = kept + kept_money.waive(tx, order, amount, fee.text)
    end
    if kept == 0 and not is_found then
        deny { code = "NOTFOUND",
            message = req.text and ("the order has no fee called '%s'"):format(req.text) or "the order has no fees",
            hint = ("`bill %s` lists its lines"):format(order.id) }
    end
    return { fee = req.text, amount = order.price - price - kept }
end

local function waive_refund(tx, order, req)
    if req.amount then need_positive(req.amount) end
    if order.refund_owed == 0 then deny { code = "CONFLICT", reason = "no_refund_owed",
        message = "no refund is owed" } end
    local amount = req.amount or order.refund_owed
    kept_money.waive_refund(tx, order, amount, changes.source(tx))
    return { amount = amount }
end

local ORDER = { "order", "order", help = "the order's ID" }
local REASON = { "reason", "string", means = "text", help = "why the change is made, for the audit trail; required" }
local METHOD = { "method", "string", means = "method",
    help = "how the difference was paid or refunded at the counter, such as cash" }
local REFERENCE = { "reference", "string", means = "reference", help = "a receipt number" }

local NO_REASON = "The reason is missing"
local BUSY = "a payment is in progress."
local EXPIRED = "The hold has expired."
local LIMIT = "The result would exceed a limit of the policy."
local DENIED = "A rule rejects the change."

return {
    command {
        name = "move-free", group = "orders", kind = "transaction", access = "operator",
        since = "0.4.0", response = "Order",
        summary = "Move tickets to other seats at no charge",
        example = "move-free 7H2K A1 B1 --reason broken",
        description = [[Replaces seats like `move`, but each ticket keeps its type, price, fees and taxes, so the total
            stays the same.]],
        args = {
            ORDER,
            { "seats", "seat", many = true, pairs = true, meta = "FROM TO",
                help = "pairs of a current seat or ticket code, and its replacement" },
        },
        options = { REASON, helpers.OVERRIDE, helpers.AS_QUOTED },
        errors = {
            BADARG = NO_REASON .. ", the seats are not in pairs of one size, or a new seat has another ticket type.",
            NOTFOUND = "The order or a seat does not exist, or a source seat is not part of the order.",
            TAKEN = "A target seat is not free.",
            LIMIT = LIMIT, DENIED = DENIED, EXPIRED = EXPIRED,
            CONFLICT = "The order has ended or already has these seats, " .. BUSY,
        },
        run = named_tickets.reporting(overrides.wrap(changes.command("moved", move_free))),
    },
    command {
        name = "change-type", group = "orders", kind = "transaction", access = "operator", staff_role = "cashier",
        since = "0.4.0", response = "Order",
        summary = "Give sold seats another ticket type",
        example = "change-type 7H2K A1=child --reason mistake",
        description = [[Gives tickets another ticket type. A seat without `=TYPE` becomes a standard ticket. The order
            then costs what it would have if it had been sold so, with the price list, fees, codes and tax rates of its
            sale. A price from `set-price` stays with its ticket, as that command describes. The new type must still be
            on sale today.]],
        args = {
            ORDER,
            { "seats", "seat", many = true, meta = "SEAT=TYPE",
                help = "such as A1=child, FLOOR*2=child or CODE=child" },
        },
        options = {
            REASON, METHOD, REFERENCE,
            { "from", "string", means = "ticket_type", meta = "TYPE",
                help = "the old type, if standing tickets have several" },
            { "code", "string", secret = true, means = "code", many = true,
                help = "a code for the new type, such as a voucher that saved nothing on the old one" },
            { "price", "money", help = "the new total that was quoted; fails if the order costs another" },
            helpers.OVERRIDE, helpers.AS_QUOTED,
        },
        errors = {
            BADARG = NO_REASON .. ", the type does not exist, or `--from` or a ticket's code is needed.",
            NOTFOUND = "The order does not exist, or has no such ticket.",
            LIMIT = LIMIT, DENIED = DENIED, EXPIRED = EXPIRED,
            CONFLICT = "The order has ended or already has these types, its new price differs from `--price`, " .. BUSY,
        },
        run = named_tickets.reporting(overrides.wrap(changes.command("retyped", change_type))),
    },
    command {
        name = "set-price", group = "orders", kind = "transaction", access = "operator",
        since = "0.4.0", response = "Order",
        summary = "Give an order or some of its tickets a manager's price",
        example = "set-price 7H2K 2000 --reason school",
        description = [[Sets what a held or booked order costs, or some of its tickets, including fees and taxes. The
            difference becomes the line "Manager's price". After a move or a change of type, each ticket costs the lower
            of this price and its usual one. An upgrade adds the difference between the two list prices.]],
        args = {
            ORDER,
            { "amount", "money", help = "the new price in minor units" },
            { "seats", "seat", selects = true, many = true, optional = true, empty_is_all = true,
                help = "the tickets that cost this amount together" },
        },
        options = { REASON, METHOD, REFERENCE, helpers.AS_QUOTED },
        errors = {
            BADARG = NO_REASON .. ", or the price is negative.",
            NOTFOUND = "The order does not exist, or a seat is not part of it.",
            EXPIRED = EXPIRED,
            CONFLICT = "The order has ended, " .. BUSY,
        },
        run = named_tickets.reporting(changes.command("repriced", set_price), true),
    },
    command {
        name = "goodwill", group = "orders", kind = "transaction", access = "operator",
        since = "0.4.0", response = "Order",
        summary = "Give money back without cancelling tickets",
        example = "goodwill 7H2K 500 --reason draught",
        description = [[Lowers what the customer pays for an order, with the taxes in proportion. The amount becomes the
            discount "Goodwill" on the order's tickets. What exceeds their price is taken from the money that the venue
            has kept of cancelled tickets. Items keep their prices.

            The amount first lowers an open balance. The rest is refunded as after a cancellation.]],
        args = { ORDER, { "amount", "money", help = "the amount in minor units" } },
        options = { REASON, METHOD, REFERENCE, helpers.AS_QUOTED },
        errors = {
            BADARG = NO_REASON .. ", or the amount is not positive.",
            NOTFOUND = "The order does not exist.",
            CONFLICT = "The amount exceeds what the customer was charged, " .. BUSY,
        },
        run = changes.command("compensated", goodwill),
    },
    command {
        name = "waive-fee", group = "orders", kind = "transaction", access = "operator",
        since = "0.4.0", response = "Order",
        summary = "Take fees off an order",
        example = "waive-fee 7H2K --reason regular",
        description = [[Credits a fee with its taxes, or all fees. That includes fees that the venue has kept of
            cancelled tickets. What was paid for them is refunded as after a cancellation.]],
        args = { ORDER, { "text", "string", selects = true, means = "fee", optional = true,
            help = "the fee's name; defaults to all fees" } },
        options = { REASON, METHOD, REFERENCE, helpers.AS_QUOTED },
        errors = {
            BADARG = NO_REASON .. ".",
            NOTFOUND = "The order does not exist, or has no such fee.",
            CONFLICT = "A payment is in progress.",
        },
        run = changes.command("fee-waived", waive_fee),
    },
    command {
        name = "waive-refund", group = "orders", kind = "transaction", access = "operator",
        since = "0.4.0", response = "Order",
        summary = "Record that a customer gives up a refund",
        example = "waive-refund 7H2K --reason donation",
        description = [[Ends a refund that is owed, for example because the customer donates it after a cancelled event.
            The venue keeps the money on the line "Waived refund", which has no tax, unless the order has a balance for
            it to pay. A refund that goes back through a payment provider can be waived only while the event can be
            restored, or after its job has given up.

            If the customer wants the money after all, run `waive-fee ORDER "Waived refund"`.]],
        args = { ORDER, { "amount", "money", selects = true, optional = true,
            help = "in minor units; defaults to the amount owed" } },
        options = { REASON, helpers.AS_QUOTED },
        errors = {
            BADARG = NO_REASON .. ", or the amount is not positive.",
            NOTFOUND = "The order does not exist.",
            CONFLICT = "Less is owed, the refund is already on its way, " .. BUSY,
        },
        run = changes.command("refund-waived", waive_refund),
    },
}
