--- Tells whether an order has gone to another person since it lost tickets. What comes back must not go with it.
local erasures = require "features.erasures.erasures"

local M = {}

--- Stands for an order's customer, without naming them.
---@class OrderHolder
---@field hash string
---@field serial? integer The number of the order's last ticket code.

---@param tx Tx
---@param order Order
---@return OrderHolder
function M.of(tx, order)
    return { hash = erasures.hash(order.id .. order.customer),
        serial = (tx:order_field(order, "ticket_state") or {}).serial }
end

--- An erasure also changes the customer, but unlike a transfer, it issues no new codes.
---@param tx Tx
---@param order Order
---@param earlier OrderHolder
---@return boolean
function M.has_changed(tx, order, earlier)
    local now = M.of(tx, order)
    local is_only_erased = order.customer:find "^forgotten%-" and now.serial == earlier.serial
    return now.hash ~= earlier.hash and not is_only_erased
end

return M
