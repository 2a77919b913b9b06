--- The box office's command for unpaid reservations: reserve.
local basket = require "features.box_office.basket"
local helpers = require "engine.order_helpers"
local overrides = require "features.access.overrides"
local plugins = require "engine.active_plugins"

--- Implements `reserve`, which holds seats until a fixed deadline. The policy's time limit for holds does not apply.
local function reserve(tx, req)
    if not req["until"] then
        deny { code = "BADARG", message = "a reservation needs a deadline",
            hint = "add --until, or use book --unpaid for a booking without one" }
    end
    helpers.check_deadline(tx, req["until"])
    basket.prepare(tx, req)
    local order = basket.hold(tx, req)
    -- tx:hold has created a hold of the default duration, and checked the policy's rules for it. Now extend the hold to
    -- the deadline. This step skips the rules, so that they cannot limit the duration.
    tx:extend(order, req["until"], { rules = false })
    plugins.announce(tx, order, "reserved")
    return order
end

local EVENT = { "event", "event", help = "the event's ID" }

return {
    command {
        name = "reserve", group = "orders", kind = "transaction", access = "operator",
        staff_role = "cashier",
        since = "0.3.0", response = "Order",
        summary = "Reserve seats until a date, unpaid",
        example = "reserve 1 ann A1 A2 --until YYYY-MM-DD --name Ann",
        description = [[Holds seats until a deadline, for example for a customer who orders by phone. The policy's time
            limit for holds, `hold_max`, does not apply to the deadline. When the customer pays, book the order with
            `collect`. Otherwise the order expires at the deadline like any hold. `extend --until` changes the
            deadline.]],
        args = {
            EVENT,
            { "customer", "customer", help = "the customer's ID, which you choose" },
            { "seats", "seat", many = true, help = "the seats, such as A1, A1..A8, FLOOR*3 or A1=child" },
        },
        options = {
            { "until", "time", meta = "TIME",
                help = "when the reservation expires, at most two years ahead; required" },
            { "name", "string", personal = true, means = "name", help = "the customer's name" },
            { "email", "string", personal = true, means = "email", help = "the customer's e-mail address" },
            { "phone", "string", personal = true, means = "phone", help = "the customer's phone number" },
            { "code", "string", secret = true, means = "code", many = true,
                help = "a discount or other code that the policy checks" },
            { "metadata", "json", personal = true, means = "object",
                help = "a JSON object that is stored with the order and returned unchanged" },
            { "language", "string", means = "language", meta = "TAG",
                help = "the language of mails to the customer, such as de" },
            { "answers", "json", personal = true, means = "answers",
                help = "the answers to the event's `questions`, as for `set-answers`" },
            { "unblock", "bool", help = "also reserve blocked seats, such as house seats" },
            { "set-price", "money", meta = "PRICE", help = "for a manager: the total, instead of the usual one" },
            { "reason", "string", means = "text", help = "why `--set-price` is given, for the audit trail" },
            helpers.OVERRIDE, basket.GOODS,
        },
        errors = {
            BADARG = "The deadline is missing, past or too far ahead, or a detail, an answer or a good is invalid.",
            NOTFOUND = "The event, a seat or a good does not exist.",
            TAKEN = "A seat is not free, or an area is full.",
            LIMIT = "The request exceeds a limit of the policy.",
            DENIED = "A rule rejects the request, or the event is closed.",
        },
        run = overrides.wrap(reserve),
    },
}
