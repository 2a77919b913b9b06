--- Guards the payment methods that move no money. `gift-card` stands for a change of a card's balance, and `comp`
--- for a gift, so naming one with --method must not make a debt disappear that neither has settled.
local deny = require("engine.policy").deny
local order_features = require "engine.order_features"
local payment_methods = require "base.payment_methods"
local plugins = require "engine.active_plugins"

local M = {}

local REFUND_HINTS = {
    ["gift-card"] = "to refund with a new gift card, record both the refund and the card's sale in cash",
    comp = "if the customer gives up the refund, use waive-refund",
}

--- Rejects a payment by gift card that no card makes. A program with access `client` may keep cards of its own.
---@param tx Tx
---@param method? string
function M.check_payment(tx, method)
    if not payment_methods.of((method or ""):lower()).is_prepaid or tx.user.access == "client" then return end
    deny { code = "BADARG", message = "the method gift-card takes no money from any card",
        hint = "give the card's code with --code; for a card of another system, name another method" }
end

local BY_HAND = { cash = true, card = true, transfer = true, imported = true }

--- Returns whether only staff pay the refunds of a payment. A provider's plugin starts one at once, and so may the
--- program that has recorded a payment with its own method and reference.
--- src/policy/tx/orders/money/order_money.c calls this function.
---@param payment { method: string, reference?: string }
---@return boolean
function M.is_refunded_by_hand(payment)
    if BY_HAND[payment.method] then return true end
    return not payment.reference and payment_methods.of(payment.method).is_counted == true
        and not plugins.providers[payment.method]
end

local function entry_at(tx, number) return tx:ledger_page { after = number - 1, limit = 1 }[1] end

--- Checks the ledger entries of a built-in command that has got one of these methods. src/policy/engine/evaluate.c
--- calls this function.
---@param tx Tx
---@param first integer The number of the request's first entry.
---@param count integer
function M.check(tx, first, count)
    for number = first, first + count - 1 do
        local entry = entry_at(tx, number)
        local is_refund = entry.kind == "refund" or entry.kind == "refund_owed"
        local method, is_import = (entry.method or ""):lower(), entry.at < entry.recorded_at
        if entry.kind == "payment" and not is_import and not order_features.cards.has_paid(tx, number) then
            M.check_payment(tx, entry.method)
        elseif is_refund and not payment_methods.of(method).moves_money then
            local paid_by = entry_at(tx, entry.payment).method
            if paid_by ~= entry.method then
                deny { code = "CONFLICT", hint = REFUND_HINTS[method],
                    message = ("a refund by %s would not reach the customer, who has paid by %s")
                        :format(entry.method, paid_by) }
            end
        end
    end
end

return M
