--- The kinds of arguments that name or define price lists.
local kinds = require "base.argument_kinds"

---@type table<string, ArgumentKind>
return {
    price_list = { help = "a price list's ID", values = kinds.sorted("price-lists", "price_list", "name"),
        examples = { "evening" } },
    price_list_definition = { help = "the definition of a price list", shape = "PriceListDefinition", examples = {
        '{"currency":"EUR","prices":{"default":"12.50"}}',
        '{"currency":"EUR","prices":{"default":"20"},"fees":[{"text":"Booking fee","amount":"1"}]}' } },
    date_prices = { help = "the prices in which a date differs from its price list", shape = "DatePricesDefinition",
        examples = { '{"prices":{"default":"15"}}', "{}" } },
    category_tickets = { help = "tickets of a category, as CATEGORY[*COUNT][=TYPE]", examples = { "default*2" } },
}
