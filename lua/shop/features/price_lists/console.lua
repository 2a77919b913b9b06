--- What the client knows about these commands (base/console_declarations.lua).

local function read_price_list_ids(ask)
    local ids, page = {}, ask("usher:price-lists")
    while true do
        for _, entry in ipairs(page) do ids[#ids + 1] = entry.price_list end
        if not page[1] or page[#page].price_list then return ids end
        page = ask("usher:price-lists", "--after", ids[#ids])
    end
end

local function searches(ask, chosen)
    local found = {}
    for i, id in ipairs(chosen[1] and chosen or read_price_list_ids(ask)) do
        found[i] = { heading = "The price list " .. id,
            price_list = require("base.host").json.encode(ask("usher:price-list", id).definition) }
    end
    return found
end

---@type FeatureConsole
return {
    commands = {
        ["remove-price-list"] = { confirm = { "delete the price list WHAT with its promotion codes" } },
        ["date-prices"] = { csv = "category type type_name usual price currency" },
    },
    explore_option = function()
        return { "price-list", "string", many = true, key = "lists", meta = "ID",
            help = "install the cluster's plugins, and search only this price list" }
    end,
    price_lists = searches,
}
