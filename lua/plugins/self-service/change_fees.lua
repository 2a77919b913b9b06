--- Records how much of an order's price consists of fees for changing the date, so that the venue keeps these fees when
--- the buyer cancels or resells the order's last ticket. The amount is stored under the key fee/ORDER.
local M = {}

local function key_of(order) return "fee/" .. order.id end

local function count_tickets(order)
    local count = 0
    for _, place in ipairs(order.seats) do count = count + place.count end
    return count
end

--- Returns how much of an order's price consists of fees for changing the date.
---@param tx Tx
---@param order Order
---@return integer
function M.of(tx, order) return tx:get(key_of(order)) or 0 end

--- Adds a change fee to an order's price.
---@param tx Tx
---@param order Order
---@param fee integer
function M.charge(tx, order, fee)
    tx:amend(order, { price = order.price + fee })
    tx:set(key_of(order), M.of(tx, order) + fee)
end

--- The hook `split`, which runs after some tickets of `order` were moved to the new order `part`. It divides the fees
--- for changing the date between the two orders, in proportion to their numbers of tickets.
---@param tx Tx
---@param order Order
---@param part Order
function M.split(tx, order, _, part)
    local total, moved = M.of(tx, order), count_tickets(part)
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
