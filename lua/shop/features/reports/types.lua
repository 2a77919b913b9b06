--- The response types for searches and reports.
local LINE_FIELDS = require("features.bills.types").LINE_FIELDS
local declare = require "node.api.declare"
local section, object = declare.section, declare.object

section "Searches and reports"

object("ReportGroup", "The fields by which the rows of a report are grouped. Each row has the fields that `--by` "
    .. "names, but omits a field that has no value for that row.", {
    zone = "zone",
    { "day?", "string", "The day in the report's time zone, such as `2026-05-01`." },
    { "month?", "string", "The month in the report's time zone, such as `2026-05`." },
    { "production?", "string", "The production's ID. It is absent for events without a production." },
    { "title?", "string", "With `--titles`, the title of the event or production, if it still exists." },
    { "starts_at?", "time", "With `--titles`, when the event starts." },
    { "user?", "string", "The user who recorded the entries. It is absent for the shop's guests." },
    { "event?", "string", "The event's ID. Payments and refunds are divided among the events that they are for." },
    { "currency?", "string", "The ISO 4217 code, unless the event has no currency." },
    { "zone", "string", "The report's time zone." },
    { "total_of?", "string", "Marks a row of `--totals`, which adds up the rows with its currency and its value of "
        .. "this group. It leaves out those with the `method` `comp`." },
})

object("Takings", "The payments and refunds of one report row.", {
    report = "takings",
    extends = "ReportGroup",
    { "method?", "string", "The payment method, such as `cash`, or `elsewhere` if the client gave none." },
    { "payments", "integer", "The number of payments." },
    { "received", "money", "The sum of the payments." },
    { "refunded", "money", "The sum of the refunds that were made." },
    { "net", "money", "`received` less `refunded`." },
    { "test_net?", "money", "The part of `net` that was paid in test mode, so that no money has moved." },
})

object("Sales", "The sales of one report row, minus cancellations. Any of the sums can be negative. The fields from "
    .. "`net` on are absent if all of the row's sales are from before version 0.4.0.", {
    report = "sales",
    extends = "ReportGroup",
    { "category?", "string", "The price category." },
    { "type?", "string", "The ticket type." },
    { "tickets", "integer", "The number of tickets." },
    { "test_tickets?", "integer", "How many of them were paid in test mode." },
    { "ticket_prices", "money", "The sum of the tickets' prices." },
    { "charges", "money", "All other revenue: fees, added taxes, discounts, adjustments and items." },
    { "total", "money", "`ticket_prices` plus `charges`." },
    { "net?", "money", "The tickets, items, fees and discounts together, without taxes." },
    { "tax?", "money", "Their taxes, both included and added." },
    { "gross?", "money", "`net` plus `tax`." },
    { "tickets_net?", "money", "The tickets without taxes." },
    { "tickets_gross?", "money", "The tickets with taxes." },
    { "items_net?", "money", "The items without taxes." },
    { "items_gross?", "money", "The items with taxes." },
    { "fees_net?", "money", "The fees without taxes." },
    { "fees_gross?", "money", "The fees with taxes." },
    { "discounts_net?", "money", "The discounts without taxes, as a negative amount." },
    { "discounts_gross?", "money", "The discounts with taxes, as a negative amount." },
    { "tickets_tax?", "money", "In a row of `--totals`, the taxes on the tickets." },
    { "items_tax?", "money", "The same for the items." },
    { "fees_tax?", "money", "The same for the fees." },
    { "discounts_tax?", "money", "The same for the discounts." },
    { "gift_cards?", "money", "The gift cards that were sold. They are no revenue, and count in no other field." },
    { "not_recorded?", "money", "The part of `total` from before version 0.4.0, which `gross` leaves out." },
    { "test_gross?", "money", "The part of `gross` from orders with a payment in test mode." },
    { "free_tickets?", "integer", "How many tickets were given away. They count for the `user` who gave them." },
    { "free_value?", "money", "What those would have cost, with taxes and without fees. It is part of the discounts." },
})

object("TaxRow", "One row of the tax report. A `not_recorded` row has no amounts except `gross`.", {
    report = "tax",
    extends = "ReportGroup",
    { "kind", "'tax'|'untaxed'|'unmarked'|'not_recorded'|'total'", "A tax; the amounts without a tax; an added "
        .. "percentage that is not marked as a tax or a fee; the sales from before version 0.4.0; or a total." },
    { "name?", "string", "The name of the tax or of the unmarked percentage." },
    { "percent?", "number", "The tax rate. A fixed tax has none." },
    { "sold_base?", "money", "The taxed amount of what was charged." },
    { "sold_tax?", "money", "The tax on it." },
    { "cancelled_base?", "money", "The taxed amount of what was credited, as a negative amount." },
    { "cancelled_tax?", "money", "The tax on it." },
    { "base?", "money", "`sold_base` plus `cancelled_base`." },
    { "tax?", "money", "`sold_tax` plus `cancelled_tax`." },
    { "net?", "money", "The revenue without taxes. A line with several taxes counts only under the first." },
    { "gross", "money", "`net` plus `tax`. The rows add up to the `total` of `sales`." },
    { "test_gross?", "money", "The part of `gross` from orders with a payment in test mode." },
    { "test_tax?", "money", "The part of `tax` from orders with a payment in test mode." },
    { "note?", "string", "An explanation of an `unmarked` or `not_recorded` row." },
    { "comp_base?", "money", "The taxed amount that the method `comp` has settled in the period." },
    { "comp_tax?", "money", "The tax on it." },
})

object("JournalEntry", "The fields that every row of the journal has.", {
    { "entry", "integer", "The ledger entry. One entry can have several rows." },
    { "at", "time", "When it happened." },
    { "day", "string", "The day in the report's time zone, such as `2026-05-01`." },
    { "time", "string", "The time of day in that zone." },
    { "zone", "string", "The report's time zone." },
    { "order", "string", "The order's ID." },
    { "currency?", "string", "The ISO 4217 code, unless the event has no currency." },
    { "user?", "string", "The user who caused the entry. It is absent for the shop's guests." },
    { "test?", "boolean", "True if the row stems from a payment in test mode." },
})

local journal_row = {
    extends = "JournalEntry",
    { "kind", "'ticket'|'item'|'fee'|'discount'|'payment'|'refund'|'transfer_out'|'transfer_in'|'not_recorded'",
        "The kind of line or of money. The two transfers move money to an order that was split off. `not_recorded` is "
        .. "a whole sale from before version 0.4.0." },
    { "tax?", "money", "The sum of a line's taxes." },
    { "received?", "money", "The money that the order has received, or given up if it is negative." },
    { "method?", "string", "The method of a payment or refund." },
    { "reference?", "string", "The provider's ID of the payment or refund, or a receipt number." },
    { "bank_day?", "string", "For an imported transfer, the day on the bank's statement. The CSV file has it in "
        .. "`reference` if the buyer has quoted an invoice, and otherwise in `text`." },
    { "correction?", "boolean", "True for the entries of `correct-method` and `refund --mistake`, which move no "
        .. "money. Their `text` is `correction`." },
}
for _, field in ipairs(LINE_FIELDS) do
    table.insert(journal_row, { field[1]:match "[^?]+" .. "?", field[2], field[3] })
end
journal_row.report = "journal"
object("JournalRow", "A line of a bill, a payment or a refund.", journal_row)

object("JournalPart", "A part of the journal's CSV file.", {
    paging = { rows = "lines" },
    { "lines", "string[]", "The rows with their line endings. The first part begins with the headings." },
    { "total", "integer", "The number of rows in the file." },
    { "after?", "string", "Present if rows remain. Pass it as `--after`." },
})

object("Liabilities", "What the venue owed its customers in one currency.", {
    report = "liabilities",
    { "day", "string", "The day in the report's time zone." },
    { "zone", "string", "The report's time zone." },
    { "currency?", "string", "The ISO 4217 code. A gift card that was set without one has none until it is used." },
    { "gift_cards", "money", "What was left on the gift cards that had not expired." },
    { "refunds_owed", "money", "The refunds that were owed and not yet made." },
    { "total", "money", "`gift_cards` plus `refunds_owed`." },
    { "expired", "money", "What was left on expired gift cards. It is not part of `total`." },
    { "test_refunds_owed?", "money", "The part of `refunds_owed` that is for payments in test mode." },
    { "uncertain_cards?", "integer", "The number of cards whose value on that day was not recorded. Each counts with "
        .. "its earliest known value." },
    { "note?", "string", "An explanation of `uncertain_cards`." },
})

object("SalesPoint", "The sales of a production up to a number of days before its dates.", {
    { "days", "integer", "The days before the date. The point covers only the dates that are that close, or over." },
    { "tickets", "integer", "The tickets that had been sold for those dates by the end of that day." },
    { "capacity", "integer", "The places of those dates that are not blocked." },
})

object("SalesCurve", "How a production has sold.", {
    { "production", "string", "The production's ID." },
    { "title", "string", "Its title." },
    { "ended", "boolean", "Whether its last date is over." },
    { "next_at?", "time", "The start of its next date." },
    { "tickets", "integer", "The tickets that are sold for all of its dates." },
    { "capacity", "integer", "The places of all of its dates that are not blocked." },
    { "points", "SalesPoint[]", "One for each day, from the earliest to the latest." },
})

-- These keep the parameters with which they were released. Later reports need no entry; see `report_route`.
local ROUTES = {
    { "GET", "/v1/reports/takings.csv", "getTakingsCsv", summary = "Download the takings for a spreadsheet",
        media = "text/csv", command = "takings", arguments = "day from to zone by event recorded-by method" },
    { "GET", "/v1/reports/sales.csv", "getSalesCsv", summary = "Download the sales for a spreadsheet",
        media = "text/csv", command = "sales", arguments = "day from to zone by event recorded-by" },
    { "GET", "/v1/reports/tax.csv", "getTaxCsv", summary = "Download the taxes for a spreadsheet",
        media = "text/csv", command = "tax", arguments = "day from to zone by event recorded-by" },
    { "GET", "/v1/reports/journal.csv", "getJournalCsv", summary = "Download the journal for a spreadsheet",
        media = "text/csv", command = "journal", arguments = "day from to zone order" },
    { "GET", "/v1/reports/liabilities.csv", "getLiabilitiesCsv", summary = "Download the liabilities for a spreadsheet",
        media = "text/csv", command = "liabilities", arguments = "day zone" },
}

--- Returns the route that downloads a report, unless ROUTES has it or the command is no report. A report is a
--- built-in node command with the option --csv.
---@param command table A definition, as `commands` lists it.
---@return ApiRoute?
local function report_route(command)
    local path, names, has_csv = ("/v1/reports/%s.csv"):format(command.name), {}, false
    for _, argument in ipairs(command.args) do
        if argument.name == "csv" then has_csv = true else names[#names + 1] = argument.name end
    end
    if not (has_csv and command.since and command.kind == "node") then return nil end
    for _, route in ipairs(ROUTES) do
        if route[2] == path then return nil end
    end
    return { "GET", path, (("get-%s-csv"):format(command.name):gsub("%-(.)", string.upper)), media = "text/csv",
        summary = ("Download the report %s for a spreadsheet"):format(command.name), command = command.name,
        arguments = table.concat(names, " ") }
end

declare.routes(ROUTES, report_route)
