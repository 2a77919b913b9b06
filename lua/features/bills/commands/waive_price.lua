--- The command `waive-price`, which makes tickets of an existing order free.
local capabilities = require "engine.capabilities"
local changes = require "features.bills.staff_changes"
local helpers = require "engine.order_helpers"
local named_tickets = require "engine.named_tickets"
local staff = require "features.access.staff"

local function waive_price(tx, order, req)
    capabilities.need(tx, "free_tickets", "a free ticket")
    helpers.need_live(order)
    local price, paid = order.price, order.paid
    tx:waive_price(order, { seats = req.seats and req.seats[1] and req.seats or nil })
    if order.paid < paid then staff.require_role(tx, "manager", "waiving a price that has been paid") end
    return { amount = order.price - price }
end

return command {
    name = "waive-price", group = "orders", kind = "transaction", access = "operator", staff_role = "cashier",
    since = "0.7.0", response = "Order",
    summary = "Make an order or some of its tickets free",
    example = "waive-price 7H2K --reason press",
    description = [[Gives held or booked tickets the discount "Free ticket". They then have no fee or tax, and stay free
        when they are moved or get another type. Without seats, the order's items become free too, except gift cards.
        If that gives money back, it needs a manager. `set-price` gives a free ticket a price again.]],
    args = {
        { "order", "order", help = "the order's ID" },
        { "seats", "seat", many = true, optional = true,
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
        NOPERM = "Money would go back, and the sender is no manager.",
        EXPIRED = "The hold has expired.",
        CONFLICT = "The order has ended, a payment is in progress, or a node runs a version before 0.7.0.",
    },
    run = named_tickets.reporting(changes.command("price-waived", waive_price), true),
}
