--- The response types for searches and reports.
local declare = require "node.api.declare"
local section, alias, object = declare.section, declare.alias, declare.object

section "Searches and reports"

alias("FoundOrders", "(FoundOrder|More)[]", "The orders that match a search, newest first.")

object("FoundOrder", "An order that matches a search. To get all of the order's fields, use the command `order`.", {
    { "order", "string", "The order's ID." },
    { "status", "OrderStatus", "The order's status." },
    declare.CUSTOMER,
    { "name?", "string", "The buyer's name, from the order's contact details or its metadata." },
    { "email?", "string", "The buyer's email address." },
    { "phone?", "string", "The buyer's phone number." },
    { "seats", "Seat[]", "The order's seats." },
    { "price", "money", "The total price." },
    { "currency?", "string", "The ISO 4217 code, unless the event has no currency." },
})

object("ReportGroup", "The fields by which the rows of a report are grouped. Each row has the fields that `--by` "
    .. "names, but omits a field that has no value for that row.", {
    { "day?", "string", "The day in the report's time zone, such as `2026-05-01`." },
    { "month?", "string", "The month in the report's time zone, such as `2026-05`." },
    { "production?", "string", "The production's ID. It is absent for events without a production." },
    { "title?", "string", "With `--titles`, the title of the event or production, if it still exists." },
    { "starts_at?", "time", "With `--titles`, when the event starts." },
    { "user?", "string", "The user who recorded the entries. It is absent for the shop's guests." },
    { "event?", "string", "The event's ID. Money and charges belong to the first event of their order." },
    { "currency?", "string", "The ISO 4217 code, unless the event has no currency." },
    { "zone", "string", "The report's time zone." },
})

object("Takings", "The payments and refunds of one report row.", {
    extends = "ReportGroup",
    { "method?", "string", "The payment method, such as `cash`, or `elsewhere` if the client gave none." },
    { "payments", "integer", "The number of payments." },
    { "received", "money", "The sum of the payments." },
    { "refunded", "money", "The sum of the refunds that were made." },
    { "net", "money", "`received` less `refunded`." },
    { "test_net?", "money", "The part of `net` that was paid in test mode, so that no money has moved." },
})

object("Sales", "The sales of one report row, minus cancellations. Any of the sums can be negative.", {
    extends = "ReportGroup",
    { "category?", "string", "The price category." },
    { "type?", "string", "The ticket type." },
    { "tickets", "integer", "The number of tickets." },
    { "test_tickets?", "integer", "How many of them were paid in test mode." },
    { "ticket_prices", "money", "The sum of the tickets' prices." },
    { "charges", "money", "The sum of fees, added taxes, discounts and adjustments." },
    { "total", "money", "`ticket_prices` plus `charges`." },
})

return true
