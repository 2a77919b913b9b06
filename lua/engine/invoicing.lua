--- Asks the plugins that issue invoices, which listen to `usher.invoices`. lua/usher/types/grants.lua has the types.
local plugins = require "engine.active_plugins"

local M = {}

--- Returns the answers of all plugins as one list.
---@param tx Tx
---@param query InvoiceQuery
---@return PayableInvoice[]
function M.find(tx, query)
    local found = {}
    for _, listener in ipairs(plugins.listeners["usher.invoices"] or {}) do
        for _, one in ipairs(listener(tx, { order = query.order, text = query.text, after = query.after }) or {}) do
            if type(one.number) ~= "string" or type(one.orders) ~= "table" or type(one.orders[1]) ~= "string" then
                error("a listener of usher.invoices must return a list of { number, orders }", 0)
            end
            found[#found + 1] = one
        end
    end
    return found
end

--- Returns whether the order's balance is on an invoice that is not overdue, so that the door does not ask for it.
---@param tx Tx
---@param order Order
---@return boolean
function M.is_on_account(tx, order)
    if order.status ~= "booked" or order.balance <= 0 then return false end
    local has_answered, found = pcall(M.find, tx, { order = order.id }) -- A broken plugin must not close the door.
    local due_at = has_answered and found[1] and found[1].due_at
    return math.type(due_at) == "integer" and tx.now < due_at
end

return M
