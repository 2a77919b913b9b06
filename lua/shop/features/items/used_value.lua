--- Finds what the buyer has already had of a booking that is cancelled with a balance: the uses of its passes and,
--- after a chargeback, the tickets that were checked in. That stays on the bill, so that money which arrives later, as
--- when the venue wins the dispute, pays for it instead of going back to the buyer.
local admissions = require "engine.admissions"
local code_data = require "features.codes.code_data"
local purchases = require "features.purchases.purchases"
local scans = require "features.tickets.scans"
local sums = require "features.bills.sums"
local used_codes = require "features.items.used_codes"

local M = {}

local function price_key(event, label, ticket_type) return ("%s\1%s\1%s"):format(event, label, ticket_type or "") end

local function prices_of(tx, order)
    local prices = {}
    for _, row in ipairs(sums.tickets(order, (tx:bill(order, { summed = true })))) do
        prices[price_key(row.event, row.seat, row.type)] = row.gross
    end
    return prices
end

--- Returns the number and the value of the order's tickets that were scanned, or checked in with `admit`.
local function admitted(tx, order, prices)
    if order.status ~= "booked" then return 0, 0 end
    local places, count, value = scans.places(order), 0, 0
    for position in pairs(scans.entries(tx, order, admissions.read(tx, order))) do
        local place = places[position]
        count, value = count + 1, value + (prices[price_key(place.event.id, place.label, place.type)] or 0)
    end
    return count, value
end

--- Call it before a cancellation. It returns the function that gives the value once the order has lost its tickets
--- and items. src/policy/tx/orders/tx_order.c calls both.
---@param tx Tx
---@param order Order
---@return fun(): integer
function M.begin(tx, order)
    local is_disputed = code_data.has_chargeback(tx, order) and purchases.of(tx, order).status == "suspended"
    local items = used_codes.list(tx, order)
    if not is_disputed then return function() return used_codes.keep(tx, order, items) end end
    local prices = prices_of(tx, order)
    local count, value = admitted(tx, order, prices)
    return function()
        local count_left, value_left = admitted(tx, order, prices)
        return used_codes.keep(tx, order, items) + (count_left < count and math.max(value - value_left, 0) or 0)
    end
end

return M
