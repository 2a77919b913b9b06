--- What vouchers, gift cards and other codes add to orders. engine/order_features.lua describes the functions.
local code_data = require "features.codes.code_data"
local code_uses = require "features.code_uses.code_uses"
local gift_cards = require "features.code_uses.gift_cards"
local money = require "usher.money"
local stored = require "features.code_uses.stored"

local function begin_paid_booking(order) return code_uses.begin_paid_hold(order, order.balance) end

local function usable_codes(tx, event, wait)
    return code_uses.usable(tx, wait.codes or {}, wait.customer, event, wait.count)
end

local function card_paid(tx, order)
    local has_cards = order.paid > 0 and tx:get(stored.payments.key)
    local total = has_cards and money.paid_by(tx:ledger(order), "gift-card") or 0
    return total > 0 and total or nil
end

--- The stored line of a voucher has its whole code, with which a reader could buy.
local function masked_text(tx, text)
    local name = text:match "^Voucher (.+)$"
    if not name or not code_data.find(tx, name) then return nil end
    local ending = code_data.last_characters(name)
    return ending == "" and "Voucher" or "Voucher " .. ending
end

return {
    ---@type OrderCards
    cards = { paid = card_paid, has_paid = gift_cards.has_paid, refund_without_order = gift_cards.refund,
        follow_items = gift_cards.follow, return_money = gift_cards.return_excess },
    ---@type OrderCodes
    codes = { usable = usable_codes, masked_text = masked_text, begin_paid_booking = begin_paid_booking,
        begin_gift = code_uses.begin_gift, follow_deposit = code_uses.reserve,
        end_deposit = code_uses.end_reservation },
}
