--- The command `waive-price`, which makes tickets of an existing order free.
local changes = require "features.bills.staff_changes"
local helpers = require "engine.order_helpers"
local named_tickets = require "engine.named_tickets"
local staff = require "features.access.staff"

--- Asking whether money goes back is not enough, because it can also pay for something else in the order.
local function has_had_payment(tx, order)
    for _, entry in ipairs(tx:ledger(order)) do
        if entry.paid > 0 then return true end
    end
    return order.paid > 0
end

local function waive_price(tx, order, req)
    helpers.need_live(order)
    if has_had_payment(tx, order) then staff.require_role(tx, "manager", "waiving a price after a payment") end
    local price = order.price
    tx:waive_price(order, { seats = req.seats and req.seats[1] and req.seats or nil })
    return { amount = order.price - price }
end

return command {
    name = "waive-price", group = "orders", kind = "transaction", access = "operator", staff_role = "cashier",
    since = "0.7.0", response = "Order",
    summary = "Make an order or some of its tickets free",
    example = "waive-price 7H2K --reason press",
    description = [[Gives held or booked tickets the discount "Free ticket". They then have no fee or tax, and stay free
        when they are moved or get another type. Without seats, the order's items become free too, except gift cards.
        Once the order has had a payment, this needs a manager. `set-price` gives a free ticket a price again.]],
    args = {
        { "order", "order", help = "the order's ID" },
        { "seats", "seat", selects = true, many = true, optional = true, empty_is_all = true,
            help = "seats or ticket codes; the default is the whole order" },
    },
    options = {
        { "reason", "string", means = "text", help = "why the change is made, for the audit trail; required" },
        { "method", "string", means = "method", help = "how you have paid the refund, such as cash" },
        { "reference", "string", means = "reference", help = "a receipt number" },
        helpers.AS_QUOTED,
    },
    errors = {
        BADARG = "The reason is missing.",
        NOTFOUND = "The order does not exist, or a seat is not part of it.",
        NOPERM = "The order has had a payment, and the sender is no manager.",
        EXPIRED = "The hold has expired.",
        CONFLICT = "The order has ended, or a payment is in progress.",
    },
    run = named_tickets.reporting(changes.command("price-waived", waive_price), true),
}
