--- The fees for changing the date, which the venue keeps when the buyer cancels or resells tickets.
---
--- A fee is a named line of the bill. Version 1.0 made it part of the order's adjustment, which stays until the
--- last ticket goes. That amount is stored under the key fee/ORDER.
local sold_terms = require "sold_terms"

local M = {}

local function key_of(order) return "fee/" .. order.id end

local function count_tickets(order)
    local count = 0
    for _, place in ipairs(order.seats) do count = count + place.count end
    return count
end

local function in_adjustment(tx, order) return tx:get(key_of(order)) or 0 end

--- Returns the fees that the price of some tickets contains.
---@param tx Tx
---@param order Order
---@param seats? SeatLike[] The default is the whole order.
---@return integer total
---@return integer unnamed The part of the total that is in the order's adjustment.
function M.of(tx, order, seats)
    local unnamed, named = seats and 0 or in_adjustment(tx, order), 0
    sold_terms.each_share(tx:terms(order, seats), function(charge, amount)
        if charge.source == "plugin:" .. tx.plugin.name then named = named + amount end
    end)
    return named + unnamed, unnamed
end

--- Adds a change fee to an order's price, in equal shares for its tickets.
---@param tx Tx
---@param order Order
---@param fee integer
function M.charge(tx, order, fee)
    tx:add_line(order, { text = tx.plugin.settings.change_fee_text, amount = fee, evenly = true })
end

--- The hook `split`, which runs after some tickets of `order` were moved to the new order `part`. It divides the fees
--- for changing the date between the two orders, in proportion to their numbers of tickets.
---@param tx Tx
---@param order Order
---@param part Order
function M.split(tx, order, _, part)
    local total, moved = in_adjustment(tx, order), count_tickets(part)
    if total == 0 then return end
    local share = total * moved // (moved + count_tickets(order))
    tx:set(key_of(order), total - share)
    tx:set(key_of(part), share)
end

--- Deletes the record of an order's fees for changing the date, if the whole order has been cancelled.
---@param tx Tx
---@param order Order
function M.delete_if_cancelled(tx, order)
    if order.status == "cancelled" and tx:get(key_of(order)) then tx:set(key_of(order), nil) end
end

return M
