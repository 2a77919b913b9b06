--- Stores the ticket prices in which single dates differ from their production's price list. A record outlives
--- `remove-event`, so that `restore-event` brings the date back with its prices.
local former_prices = require "features.price_data.former_prices"
local shared_values = require "engine.shared_values"
local stored = require "features.price_data.stored"

local M = {}

---@class OwnPrices
---@field prices table<string, integer> The standard prices, by category.
---@field types table<string, table<string, integer>> The prices of each ticket type, by category.

local function prefix_of(production_id) return stored.date_prices.prefix .. production_id .. ":" end
local function key_of(event) return prefix_of(shared_values.attributes(event).production) .. event.id end

--- The caller must not change the result.
---@param event Event A date of a production.
---@return OwnPrices?
function M.get(tx, event) return shared_values.get(tx, key_of(event)) end

---@param event Event A date of a production.
---@param own? OwnPrices
function M.set(tx, event, own)
    former_prices.note(tx, "date:" .. event.id, tx:get(key_of(event)), own)
    tx:set(key_of(event), own)
end

---@param own? OwnPrices
---@param category string
---@param kind? string The ticket type.
---@return integer?
function M.price(own, category, kind)
    local prices = own and (kind == nil and own.prices or own.types[kind])
    return prices and prices[category]
end

---@param production_id string
---@return boolean
function M.exist(tx, production_id) return tx:keys(prefix_of(production_id), nil, 1)[1] ~= nil end

---@param production_id string
function M.clear(tx, production_id)
    while M.exist(tx, production_id) do
        for _, key in ipairs(tx:keys(prefix_of(production_id))) do tx:set(key, nil) end
    end
end

return M
