--- Pays for orders with gift cards, and credits refunds back to the cards.
---
--- This module stores only which card made each payment. The payment ledger divides a payment between the parts of a
--- split order, and chooses which payment to refund. In the keys below, ENTRY is the ID of the payment's ledger entry.
---   \1code-payment:ENTRY  { code = CODE, amount = the part that has not been refunded, paid_out = true if a refund
---                         did not go back to the card }
---   \1code-payments       a counter that gives each payment a unique reference
local code_data = require "features.codes.code_data"
local comps = require "features.payments.comps"
local deny = require("engine.policy").deny
local guest_changes = require "features.guests.changes"
local productions = require "features.productions.productions"
local sold_items = require "features.items.sold_items"
local staff = require "features.access.staff"
local stored = require "features.code_uses.stored"

local M = {}

local METHOD = "gift-card"
local PAYMENT, PAYMENTS = stored.payment.prefix, stored.payments.key

--- Returns whether a card is valid for an order without tickets, whose events cannot be checked.
local function pays_for_items(tx, order, name, card)
    local currency = code_data.currency(tx, name, card)
    return not (card.events or card.price_list) and (not currency or currency == order.currency)
end

--- Pays as much of `due` as a gift card covers. Returns whether it paid anything.
local function pay(tx, order, name, card, due, undoes)
    local amount = math.min(due, card.amount - code_data.used(tx, name))
    if amount <= 0 or not (order.seats[1] or pays_for_items(tx, order, name, card)) then return false end
    -- What a card has booked stays valid when its purchase becomes unpaid, also through an undo.
    if not undoes and code_data.status(tx, card) ~= "active" then return false end
    if tx.user.guest then guest_changes.count_card_payment(tx, name) end
    local number = (tx:get(PAYMENTS) or 0) + 1 -- This counter makes the payment's reference unique.
    tx:set(PAYMENTS, number)
    code_data.add_used(tx, name, amount)
    code_data.set_currency(tx, name, order.currency)
    if order.status == "held" then sold_items.note_hold(tx, card, name, order) end
    local _, entry = tx:pay(order, { method = METHOD, amount = amount, undoes = undoes,
        reference = ("%s#%d"):format(code_data.last_characters(name), number) })
    -- Store the card and the amount under the ledger entry's ID, so that a refund can go back to the card.
    tx:set(PAYMENT .. entry.entry, { code = name, amount = amount })
    return true
end

--- Pays as much of the order's balance as a gift card covers, except for other gift cards, which would escape its
--- restrictions. Returns whether it paid anything.
---@param order Order
---@param name string The card's code, as code_data.normalize returns it.
---@param card StoredCodeSpec
---@param most? integer The largest amount to pay.
---@return boolean
function M.pay(tx, order, name, card, most)
    return pay(tx, order, name, card, math.min(order.balance - sold_items.unissued(tx, order), most or math.maxinteger))
end

--- Returns whether a gift card has made the payment with this ledger entry, and has not got all of it back.
---@param entry integer
---@return boolean
function M.has_paid(tx, entry) return tx:get(PAYMENT .. entry) ~= nil end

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
    if card.ended and card.amount < code_data.used(tx, name) then return nil end -- The refund lowers the loss.
    if card.to and tx.now >= card.to then return "has expired" end
    if card.amount < code_data.used(tx, name) then return "has a lower amount than it has already paid" end
    if card.currency and card.currency ~= currency then return "is now in another currency" end
    if card.events and not has_future_event(tx, card.events) then return "is not valid for any future event" end
end

--- Returns whether the order that has bought the card `name` lacks money, also if that order has been deleted.
local function is_unpaid(tx, name)
    local card = code_data.find(tx, name)
    if not card then return false end
    if code_data.status(tx, card) ~= "active" then return true end
    local sold, paid = 0, 0
    for _, entry in ipairs(card.order and tx:ledger(card.order) or {}) do sold, paid = sold + entry.sold, entry.paid end
    return paid < sold
end

--- Implements the `refund` hook for payments that were made with a gift card. An `entry` of the kind "refund_owed"
--- means that money is due to the buyer, and the hook then makes that refund immediately. Any other entry is a
--- completed refund. The hook credits a completed refund to the card only if the refund's method is "gift-card".
--- If the buyer could not spend the credit, the refund stays owed, and a refund to the card is rejected.
--- Only a manager can refund in another way what an unpaid card has paid, because the venue never got that money.
---@param order Order|string The ID, if the order has been deleted.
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
        sold_items.follow_credit(tx, payment.code)
    elseif not staff.has_role(tx.user, "manager") and is_unpaid(tx, payment.code) then
        deny { code = "NOPERM", message = "the gift card that paid for the order has not been paid for itself",
            hint = "leave out --method, so that the refund goes back to the card, or ask a manager" }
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

--- Returns what gift cards have paid towards the gift cards that the order buys, and their payments, newest first.
--- That happens when the order loses the tickets that they have paid for.
local function paid_for_cards(tx, order)
    local value, payments, left = 0, {}, {}
    for _, item in ipairs(order.items) do value = value + (item.gift_card and item.total or 0) end
    if value == 0 or order.status ~= "held" and order.status ~= "booked" then return 0, payments end
    local paid, excess, entries = 0, value - order.paid - order.balance, tx:ledger(order)
    for _, entry in ipairs(entries) do
        local number = entry.payment or entry.entry
        if tx:get(PAYMENT .. number) then
            if not left[number] then
                left[number] = { payment = number, amount = 0 }
                table.insert(payments, 1, left[number])
            end
            left[number].amount, excess = left[number].amount + entry.paid - paid, excess + entry.paid - paid
        end
        paid = entry.paid
    end
    return payments[1] and excess + comps.beside_cards(tx, order.id, entries) or 0, payments
end

--- Runs after each change of an order's items or ledger.
---@param order Order
function M.follow(tx, order) sold_items.follow(tx, order, paid_for_cards(tx, order) > 0, M.of) end

--- Gives gift cards back what they have paid towards other gift cards.
---@param order Order
function M.return_excess(tx, order)
    local excess, payments = paid_for_cards(tx, order)
    for _, one in ipairs(payments) do
        local amount = math.min(excess, one.amount)
        if amount > 0 then tx:refund(order, { payment = one.payment, amount = amount, owed = true }) end
        excess = excess - amount
    end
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

--- Takes back a refund of `amount` that was credited to the card `name`, as far as it has not been spent. The money
--- pays for the restored tickets, so it does not matter whether the order's own gift cards are paid for.
---@param order Order
---@param name string
---@param amount integer
---@param refund? integer The number of the refund's ledger entry.
function M.pay_again(tx, order, name, amount, refund)
    local card = code_data.find(tx, name)
    if card and card.kind == "gift-card" then pay(tx, order, name, card, math.min(order.balance, amount), refund) end
end

return M
