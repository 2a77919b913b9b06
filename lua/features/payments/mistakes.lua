--- Decides which ledger entries staff can have recorded by mistake, and takes such a payment back.
local deny = require("engine.policy").deny
local payment_methods = require "base.payment_methods"
local plugins = require "engine.active_plugins"

local M = {}

local AT_THE_TILL = { cash = true, card = true }

---@param method string
---@return boolean?
function M.is_recorded_by_hand(method)
    return payment_methods.of(method:lower()).is_counted and not plugins.providers[method]
end

--- Any other payment with a reference must go on matching a bank's statement or a provider's records.
---@param entry table A ledger entry with a method.
---@return boolean?
function M.is_correctable(entry)
    return M.is_recorded_by_hand(entry.method) and (AT_THE_TILL[entry.method] or not entry.reference)
        and entry.at >= entry.recorded_at -- Another system has taken an imported payment.
end

--- Returns the order's payment with this number, unless some of it has been refunded or moved since.
---@return table?
local function untouched_payment(tx, order, number)
    local found
    for _, entry in ipairs(tx:ledger(order)) do
        if entry.entry == number and entry.kind == "payment" then found = entry end
        if entry.payment == number then return nil end
    end
    return found
end

--- Implements `refund --mistake`. No money goes back, so it waives no fee.
---@param tx Tx
---@param req table
---@return Order? order It is nil if the order has been deleted.
---@return LedgerEntry entry
function M.take_back(tx, req)
    if not req.payment or req.amount or req.method or req.reference or req.owed or req.of then
        deny { code = "BADARG", message = "--mistake needs --payment, and takes no amount and no other option" }
    end
    local payment = untouched_payment(tx, req.order, req.payment)
    if not (payment and M.is_correctable(payment)) then
        deny { code = "CONFLICT", message = "the order has no such payment that staff have recorded and that is whole",
            hint = ("`ledger %s` lists its entries"):format(req.order) }
    end
    return tx:refund(req.order, { amount = assert(payment).amount, payment = req.payment, mistake = true })
end

return M
