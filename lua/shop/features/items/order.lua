--- What items add to orders. engine/order_features.lua describes the functions.
local cancelled_cards = require "features.items.cancelled_cards"
local sold_items = require "features.items.sold_items"
local used_codes = require "features.items.used_codes"

return {
    begin_correction = require("features.items.package_prices").begin,
    hint = function(problem) return problem == "goodwill_for_items" and "refund items with cancel-items" or nil end,
    ---@type OrderItemUse
    items = {
        spent = sold_items.spent,
        in_use = sold_items.in_use,
        kept_value = function(tx, order) return cancelled_cards.billed(tx, order) + used_codes.billed(tx, order) end,
        refilled_value = cancelled_cards.refilled,
    },
}
