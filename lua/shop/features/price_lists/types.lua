--- The response types for price lists.
local declare = require "node.api.declare"
local section, object = declare.section, declare.object
local INDEX, EVENT, CATEGORY = declare.INDEX, declare.EVENT, declare.CATEGORY

section "Price lists"

local ID = { "price_list", "string", "The price list's ID." }
local CURRENCY = { "currency", "string", "The ISO 4217 code." }
local WARNINGS = { "warnings", "string[]", "Categories that have no price, and prices that match no category." }

local PRICES = "table<string, string|number>"

object("PriceListDefinition", "What `set-price-list` takes. Its amounts are in major units.", {
    { "name?", "string", "The list's name." },
    CURRENCY,
    { "prices", PRICES, "The standard price of each category. `default` covers all others." },
    { "types?", "table<string, any>[]", "The ticket types, each with a `name` and its `prices`." },
    { "fees?", "table<string, any>[]", "The fees, each with a `text` and an `amount` or a `percent`." },
    { "taxes?", "table<string, any>[]", "The taxes, each with `text`, `percent` and `included`." },
    { "codes?", "table<string, any>[]", "The promotion codes, each with a `code` and an `amount` or a `percent`." },
    { "stack_codes?", "boolean", "Whether an order can use several of the codes." },
    { "full_price_name?", "string", "What the pages call a ticket without a type, such as `Adult`." },
})

object("DatePricesDefinition", "What `set-date-prices` takes. Its amounts are in major units.", {
    { "prices?", PRICES, "The standard price of each category that differs." },
    { "types?", ("table<string, %s>"):format(PRICES), "Such prices for each ticket type." },
})

object("StoredPriceList", "A price list, with the productions that use it.", {
    ID,
    { "definition", "table<string, any>", "The definition, in the form that `set-price-list` accepts." },
    { "code_uses", "table<string, integer>", "For each promotion code, its uses by held and booked orders." },
    { "productions", "PriceListUser[]", "The productions that use the list and have not ended." },
    WARNINGS,
    INDEX,
})

object("PriceListUser", "A production that uses a price list.", {
    { "production", "string", "The production's ID." },
    { "title", "string", "Its title." },
})

object("PriceListSummary", "An entry in the list of price lists.", {
    ID,
    { "name", "string", "The list's name, or its ID if it has none." },
    CURRENCY,
    { "changed_at", "time", "When the list was last stored." },
})

object("RemovedPriceList", "A price list that was deleted.", { ID, { "removed", "boolean", "Always true." }, INDEX })

object("DatePrice", "The price of one ticket on one date, without charges.", {
    CATEGORY,
    { "type?", "string", "The ticket type, unless it is the standard ticket." },
    { "type_name?", "string", "The ticket type's name." },
    { "usual", "money", "The price in the price list." },
    { "price?", "money", "The date's own price." },
    CURRENCY,
})

object("DatePrices", "The first of the dates whose prices were set.", {
    EVENT, { "tickets", "DatePrice[]", "Its prices." }, INDEX,
})

object("PricePreview", "What buyers would pay under a price list.", {
    CURRENCY,
    { "prices", "TicketPrice[]", "One price for each category and ticket type." },
    { "order?", "PreviewOrder", "The bill for the tickets that the request named." },
    WARNINGS,
    INDEX,
})

object("PreviewOrder", "The bill for an order that was not placed.", {
    { "price", "money", "What the buyer would pay." },
    { "lines", "PreviewLine[]", "The tickets, followed by the discount, the fees and the taxes." },
})

object("PreviewLine", "One line of a previewed bill.", {
    { "category?", "string", "The category of the tickets." },
    { "type?", "string", "Their ticket type, unless they are standard tickets." },
    { "count?", "integer", "The number of tickets." },
    { "text?", "string", "The name of a discount, fee or tax." },
    { "total", "money", "What the line adds to the price." },
    { "included?", "money", "The amount of a tax that the prices include." },
})
