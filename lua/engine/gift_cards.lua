--- Pays for orders with gift cards, and credits refunds back to the cards. The ledger divides a card's payment when an
--- order is split, and decides from which payment a refund is made. This module therefore stores only which card made
--- each payment:
---   \1code-payment:ENTRY  { code = CODE, amount = the part that has not been refunded }
---   \1code-payments       the number of payments, which makes their references unique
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
    tx:set(PAYMENT .. entry.entry, { code = name, amount = amount })
    return true
end

--- Implements the `refund` hook for payments that were made with a gift card. If the ledger entry says that a refund is
--- owed, the hook makes the refund immediately. If the entry is a refund with the method "gift-card", the hook credits
--- the card. A refund that staff pay out by another method is not credited.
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
    payment.amount = payment.amount - entry.amount
    tx:set(key, payment.amount > 0 and payment or nil)
end

return M
