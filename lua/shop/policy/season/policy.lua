-- Season tickets. The command `renewals 2026 2027 --until YYYY-MM-DD` holds last season's seats for their previous
-- owners. At the deadline, any unconfirmed seats go to the waiting list.
--
-- Passes are for customers who want no fixed seat. `season-pass ANN-2027 --matches 10` creates one, and `book 7 ann A1
-- --code ANN-2027` then uses it to book a seat at no charge. Cancelling that booking restores one use of the pass.
local codes = require "usher.codes"
local rules = require "usher.rules"

--- Returns the seats of event `new` that are free and have the same labels as the order's seats at event `old`.
local function seats_of(order, old, new)
    local seats = {}
    for _, place in ipairs(order.seats) do
        local seat = place.event == old and place.seat and new:seat(place.label)
        if seat and seat.status == "free" then seats[#seats + 1] = { seat = seat, type = place.type } end
    end
    return seats
end

--- Implements `renewals`: for each booking at the event `req.old`, it holds the same seats at `req.new`. Once half of
--- the transaction's budget is used, it stops and returns `next`, the order after which to continue.
local function renew(tx, req)
    local held = 0
    if req["until"] <= tx.now then deny { code = "BADARG", message = "--until must be in the future" } end
    for order in tx:each_order { event = req.old, status = "booked", after = req.after } do
        local seats = seats_of(order, req.old, req.new)
        if #seats > 0 then -- Skip the rules, so that the hold can last longer than hold_max. `confirm` runs the rules.
            local new = tx:hold { customer = order.customer, seats = seats, ttl = (req["until"] - tx.now) .. "ms",
                rules = false }
            -- Notify the node scripts, so that one of them can email the customer about the renewal.
            tx:emit("renewal", { order = new.id, customer = new.customer, price = new.price })
            held = held + 1
        end
        if tx:used() > 50 then return { held = held, next = order.id } end -- Continue later with --after.
    end
    return { held = held }
end

return policy {
    name = "season",
    rules = { rules.max_per_customer(8) },
    price = rules.price_zones { default = { 45000, junior = 20000 } },
    codes = {}, -- Enables discount codes, with none predefined. The command `season-pass` adds codes later.
    commands = { command {
        name = "season-pass", group = "orders", access = "operator",
        summary = "Create a pass for one seat at each of several matches",
        example = "season-pass ANN-2027 --matches 10",
        args = { { "code", "string" } },
        options = { { "matches", "int", default = "17" } },
        run = function(tx, req)
            return codes.set(tx, req.code, { kind = "pass", uses = req.matches, per_event = 1, text = "Season pass" })
        end,
    }, command {
        name = "renewals", group = "orders", access = "operator",
        summary = "Hold last season's seats for their previous owners",
        example = "renewals 2026 2027 --until YYYY-MM-DD",
        args = { { "old", "event" }, { "new", "event" } },
        options = { { "until", "time" }, { "after", "string", help = "continue after this order" } },
        run = renew,
    } },
}
