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

object("BillTax", "A tax on one line of a bill, or the total of one tax.", {
    { "name", "string", "The tax's name, such as `VAT`." },
    { "percent?", "number", "The rate. A fixed tax has none." },
    { "included?", "boolean", "On a line, whether the advertised price included the tax." },
    { "base", "money", "The amount that is taxed." },
    { "amount", "money", "The tax." },
})

object("BillLine", "One line of a bill. In a credit, the count and all amounts have the opposite sign.", {
    { "kind", "'ticket'|'item'|'fee'|'discount'", "What the line is for." },
    { "text?", "string", "The name of an item, fee or discount." },
    { "event?", "string", "The event under which the line is reported." },
    { "seat?", "string", "The seat or standing area of the line's ticket." },
    { "category?", "string", "The category of that seat." },
    { "type?", "string", "The type of that ticket." },
    { "item?", "string", "The ID of the line's item." },
    { "source", "string", "`price-list`, `policy`, `code`, `plugin:NAME` or `staff:NAME`. Guests get no `:NAME`." },
    { "count", "integer", "The number of tickets or items. It is 0 if only their amount has changed." },
    { "net", "money", "The amount without taxes." },
    { "gross", "money", "The amount with taxes." },
    { "taxes", "BillTax[]", "The line's taxes." },
    { "refundable", "boolean", "Whether a cancellation by the customer refunds the line." },
    { "credit?", "boolean", "True if the line takes back all or part of an earlier one." },
    { "kept?", "boolean", "True if the venue kept this amount when tickets or items were cancelled." },
    { "liability?", "boolean", "True for a gift card, which is no revenue." },
    { "unmarked?", "boolean", "True for an added percentage whose charge does not say whether it is a tax." },
    { "entry?", "integer", "The ledger entry that added the line. The lines of a hold have none." },
    { "at?", "time", "The time of that entry." },
    { "opening?", "boolean", "True if the line restates a sale from before version 0.4.0." },
})

object("Bill", "Everything that was charged and credited for an order.", {
    { "order", "string", "The order's ID." },
    { "status", "OrderStatus", "The order's status." },
    { "currency?", "string", "The ISO 4217 code, unless the event has no currency." },
    { "lines", "BillLine[]", "The lines, oldest first. An order that has always been free has none." },
    { "taxes", "BillTax[]", "The total for each tax name and rate." },
    { "net", "money", "The total without taxes." },
    { "tax", "money", "The total of all taxes." },
    { "gross", "money", "The total with taxes: the order's price plus the fees that the venue has kept." },
    declare.INDEX,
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
