--- An order stays while it shows its buyer a gift card with money on it.
local code_data = require "features.codes.code_data"
local sold_items = require "features.items.sold_items"
local stored = require "features.items.stored"

local CARDS, AT_EVENT = stored.sold_cards.prefix, stored.at_event.prefix

---@type Retiring
return {
    prepare = function(tx) return tx:key_at(CARDS, 1) or tx:key_at(AT_EVENT, 1) end,
    keep = function(tx, one)
        for _, sold in ipairs((tx:get(CARDS .. one.id) or {}).cards or {}) do
            local card = code_data.gift_card(tx, sold.code)
            if card and card.left > 0 and (card.to or math.huge) > tx.now then return "a gift card is not spent" end
        end
    end,
    drop = function(tx, one)
        for _, item in ipairs(one.items) do
            if item.event then tx:set(AT_EVENT .. item.event .. "\1" .. one.id, nil) end
        end
    end,
    keep_event = function(tx, event) return sold_items.all_orders_at(tx, event)[1] end,
}
