--- An order stays while it shows its buyer a gift card with money on it. The keys are those of sold_items.lua and
--- catalogue.lua.
local code_data = require "features.codes.code_data"

local CARDS, AT_EVENT, STOCK = "\1sold-cards:", "\1item-event:", "\1item-stock:"

---@type Retiring
return {
    keep = function(tx, one)
        for _, sold in ipairs((tx:get(CARDS .. one.id) or {}).cards or {}) do
            local card = code_data.gift_card(tx, sold.code)
            if card and card.left > 0 and (card.to or math.huge) > tx.now then return "a gift card is not spent" end
        end
    end,
    drop = function(tx, one)
        if tx:get(CARDS .. one.id) then tx:set(CARDS .. one.id, nil) end
        for _, item in ipairs(one.items) do
            -- The store counts the items of live orders, so it would sell these again.
            local stock = tx:get(STOCK .. item.item)
            if stock then tx:set(STOCK .. item.item, stock - item.count) end
            if item.event then tx:set(AT_EVENT .. item.event .. "\1" .. one.id, nil) end
        end
    end,
    clear = function(tx, event) return require("engine.order_helpers").drop_keys(tx, AT_EVENT .. event.id .. "\1") end,
}
