--- The kinds of arguments that name or define items and packages.
local kinds = require "base.argument_kinds"

local items = kinds.sorted("items", "item", "name")

local function items_of_order(call, given)
    return kinds.from_rows((given.order and call("order", given.order) or {}).items, "item", "text")
end

local function item_currency(call, word)
    local item = (call("usher:items", "--linearizable", "--", word:match "^[^*=]*") or {})[1]
    return item and item.currency
end

local function package_currency(call, id)
    local rows = call("usher:packages", "--linearizable")
    while rows do
        for _, row in ipairs(rows) do
            if row.package == id then return row.currency end
        end
        local has_more = rows[1] and rows[#rows].more
        rows = has_more and call("usher:packages", "--linearizable", "--after=" .. rows[#rows - 1].package)
    end
end

---@type table<string, ArgumentKind>
return {
    item = { help = "an item's ID", values = items, examples = { "programme" }, currency = item_currency },
    item_choice = { help = "an item to buy, as ITEM, ITEM*COUNT or ITEM=AMOUNT", narrows = "item", values = items,
        amount_after = "=" },
    order_item = { help = "an item of the order", narrows = "item", values = items_of_order },
    item_definition = { help = "the definition of an item", shape = "ItemDefinition", examples = {
        '{"name":"Programme","price":400,"currency":"EUR","taxes":[{"name":"VAT","percent":7,"included":true}]}',
        '{"name":"Donation","minimum":100,"currency":"EUR"}',
        '{"name":"Gift card","price":5000,"currency":"EUR","gift_card":true}' } },
    package = { help = "a package's ID", values = kinds.sorted("packages", "package", "name"),
        examples = { "spring" }, currency = package_currency },
    package_definition = { help = "the definition of a package", shape = "PackageDefinition",
        examples = { '{"name":"Spring season","dates":["1","2"],"price":9000}' } },
}
