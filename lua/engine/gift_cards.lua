--- Pays for orders with gift cards, and credits refunds back to the cards.
---
--- This module stores only which card made each payment. The payment ledger divides a payment between the parts of a
--- split order, and chooses which payment to refund. In the keys below, ENTRY is the ID of the payment's ledger entry.
---   \1code-payment:ENTRY  { code = CODE, amount = the part that has not been refunded }
---   \1code-payments       a counter that gives each payment a unique reference
local code_data = require "engine.code_data"

local M = {}

local METHOD = "gift-card"
local PAYMENT, PAYMENTS = "\1code-payment:", "\1code-payments"

--- Pays as much of the order's balance as a gift card covers. Returns whether it paid anything.
---@param order Order
---@param name string The card's code, as code_data.normalize returns it.
---@param card CodeSpec
---@return boolean
function M.pay(tx, order, name, card)
    local amount = math.min(order.balance, card.amount - code_data.used(tx, name))
    if amount <= 0 then return false end
    local number = (tx:get(PAYMENTS) or 0) + 1 -- This counter makes the payment's reference unique.
    tx:set(PAYMENTS, number)
    code_data.add_used(tx, name, amount)
    code_data.set_currency(tx, name, order.currency)
    local _, entry = tx:pay(order, { method = METHOD, amount = amount,
        reference = ("%s#%d"):format(code_data.last_characters(name), number) })
    -- Store the card and the amount under the ledger entry's ID, so that a refund can go back to the card.
    tx:set(PAYMENT .. entry.entry, { code = name, amount = amount })
    return true
end

--- Implements the `refund` hook for payments that were made with a gift card. An `entry` of the kind "refund_owed"
--- means that money is due to the buyer, and the hook then makes that refund immediately. Any other entry is a
--- completed refund. The hook credits a completed refund to the card only if the refund's method is "gift-card".
---@param order Order
---@param entry table The ledger entry.
function M.refund(tx, order, entry)
    local key = PAYMENT .. (entry.payment or "")
    local payment = tx:get(key)
    if not payment then return end
    if entry.kind == "refund_owed" then
        tx:refund(order, { payment = entry.payment, amount = entry.amount }) -- This calls M.refund again.
        return
    end
    if entry.method == METHOD then code_data.add_used(tx, payment.code, -entry.amount) end
    -- Track how much of the payment is still refundable. Delete the record once nothing is left.
    payment.amount = payment.amount - entry.amount
    tx:set(key, payment.amount > 0 and payment or nil)
end

return M
