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

--- Returns whether the order still has one of the codes that it has issued up to the number `serial`.
local function keeps_a_code(tx, order, serial)
    for _, ticket in ipairs(tx:order_field(order, "tickets") or {}) do
        if ticket and ticket.issuer == order.id and (ticket.serial or 0) <= serial then return true end
    end
end

--- An erasure also changes the customer, but unlike a transfer, it replaces no codes.
---@param tx Tx
---@param order Order
---@param earlier OrderHolder
---@return boolean
function M.has_changed(tx, order, earlier)
    local now = M.of(tx, order)
    local is_only_erased = order.customer:find "^forgotten%-"
        and (now.serial == earlier.serial or keeps_a_code(tx, order, earlier.serial or 0))
    return now.hash ~= earlier.hash and not is_only_erased
end

return M
