--- Lets the tickets of a package keep their shares when their type changes, because a package has one price for all
--- types.
local ticket_prices = require "engine.ticket_prices"

local M = {}

local SOURCE = "price-list"

--- The correction that is running. Each request gets a new `tx.user` table, so that table identifies the request.
---@type { user: User, order: string, text: string, prices: (integer|false)[] }?
local running

local ENDING = setmetatable({}, { __close = function() running = nil end })

--- See OrderFeature.begin_correction.
---@param tx Tx
---@param order Order
---@param origins (integer|false)[]
---@return table
function M.begin(tx, order, origins)
    local tickets, prices, text = ticket_prices.list(tx, order, SOURCE), {}, nil
    for position, origin in ipairs(origins) do
        local old = tickets[origin] or {}
        prices[position], text = old.line ~= nil and old.price, text or old.line
    end
    running = text and { user = tx.user, order = order.id, text = text, prices = prices } or nil
    return ENDING
end

--- The hook `reseat`. After the move, the difference would already be settled.
---@param tx Tx
---@param order Order
function M.follow_move(tx, order)
    if running and running.user == tx.user and running.order == order.id then
        ticket_prices.set(tx, order, { text = running.text, source = SOURCE, is_usual = true }, running.prices)
    end
end

return M
