--- Pays for orders with gift cards, and credits refunds back to the cards.
---
--- This module stores only which card made each payment. The payment ledger divides a payment between the parts of a
--- split order, and chooses which payment to refund. In the keys below, ENTRY is the ID of the payment's ledger entry.
---   \1code-payment:ENTRY  { code = CODE, amount = the part that has not been refunded, paid_out = true if a refund
---                         did not go back to the card }
---   \1code-payments       a counter that gives each payment a unique reference
local code_data = require "features.codes.code_data"
local deny = require("engine.policy").deny
local guest_changes = require "features.guests.changes"
local productions = require "features.productions.productions"
local sold_items = require "features.items.sold_items"
local stored = require "features.code_uses.stored"

local M = {}

local METHOD = "gift-card"
local PAYMENT, PAYMENTS = stored.payment.prefix, stored.payments.key

--- Returns whether a card is valid for an order without tickets, whose events cannot be checked.
local function pays_for_items(tx, order, name, card)
    local currency = code_data.currency(tx, name, card)
    return not (card.events or card.price_list) and (not currency or currency == order.currency)
end

--- Pays as much of the order's balance as a gift card covers, except for other gift cards, which would escape its
--- restrictions. Returns whether it paid anything.
---@param order Order
---@param name string The card's code, as code_data.normalize returns it.
---@param card CodeSpec
---@param most? integer The largest amount to pay.
---@return boolean
function M.pay(tx, order, name, card, most)
    local due = order.balance - sold_items.unissued(tx, order)
    local amount = math.min(due, card.amount - code_data.used(tx, name), most or math.maxinteger)
    if amount <= 0 or not (order.seats[1] or pays_for_items(tx, order, name, card)) then return false end
    if tx.user.guest then guest_changes.count_card_payment(tx, name) end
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

local function has_future_event(tx, ids)
    for _, id in ipairs(ids) do
        local event = tx:event(id)
        local is_called_off = not event or event.attributes.cancelled == true or event.attributes.removed_until
        if not is_called_off and tx.now < (productions.ends_at(event) or math.maxinteger) then return true end
    end
    return false
end

--- Returns why the buyer could not spend a refund in `currency` that is credited to the card `name`, or nil.
local function credit_obstacle(tx, name, currency)
    local card = code_data.find(tx, name)
    if not card or card.kind ~= "gift-card" then return "has been removed" end
    if card.to and tx.now >= card.to then return "has expired" end
    if card.amount < code_data.used(tx, name) then return "has a lower amount than it has already paid" end
    if card.currency and card.currency ~= currency then return "is now in another currency" end
    if card.events and not has_future_event(tx, card.events) then return "is not valid for any future event" end
end

--- Implements the `refund` hook for payments that were made with a gift card. An `entry` of the kind "refund_owed"
--- means that money is due to the buyer, and the hook then makes that refund immediately. Any other entry is a
--- completed refund. The hook credits a completed refund to the card only if the refund's method is "gift-card".
--- If the buyer could not spend the credit, the refund stays owed, and a refund to the card is rejected.
---@param order Order
---@param entry table The ledger entry.
function M.refund(tx, order, entry)
    local key = PAYMENT .. (entry.payment or "")
    local payment = tx:get(key)
    if not payment then return end
    local obstacle = credit_obstacle(tx, payment.code, entry.currency)
    if entry.kind == "refund_owed" then
        -- tx:refund calls M.refund again.
        if not obstacle then tx:refund(order, { payment = entry.payment, amount = entry.amount }) end
        return
    end
    if entry.method == METHOD then
        if obstacle then
            deny { code = "CONFLICT", message = "the gift card that paid for the order " .. obstacle,
                hint = "refund in another way with --method, or make the card valid again with set-code" }
        end
        code_data.add_used(tx, payment.code, -entry.amount)
    end
    M.count_refund(tx, key, payment, entry)
end

--- Lowers the refundable part of the record `payment`, and deletes the record once all has gone back to the card.
--- Otherwise `carry-over` still needs it to know which card was debited.
---@param key string The record's key.
---@param payment table
---@param entry table The refund's ledger entry.
function M.count_refund(tx, key, payment, entry)
    payment.amount, payment.paid_out = payment.amount - entry.amount, payment.paid_out or entry.method ~= METHOD or nil
    tx:set(key, (payment.amount > 0 or payment.paid_out) and payment or nil)
end

--- Returns the gift cards that have paid for the order, by the number of the payment's ledger entry as a string.
---@param order Order
---@return table<string, string>
function M.of(tx, order)
    local cards = {}
    for _, entry in ipairs(tx:get(PAYMENTS) and tx:ledger(order) or {}) do
        local number = tostring(entry.payment or entry.entry)
        cards[number] = (tx:get(PAYMENT .. number) or {}).code
    end
    return cards
end

--- Takes back a refund of `amount` that was credited to the card `name`, as far as it has not been spent.
---@param order Order
---@param name string
---@param amount integer
function M.pay_again(tx, order, name, amount)
    local card = code_data.find(tx, name)
    if card and card.kind == "gift-card" then M.pay(tx, order, name, card, amount) end
end

return M
