--- Follows the gift cards that were cancelled after some of their price was spent. That part stays on their order's
--- bill, and a refund of tickets can put it back on the card. It is then worth only what the bill still has.
local code_data = require "features.codes.code_data"
local collections = require "base.collections"
local kept_credits = require "features.items.kept_credits"
local stored = require "features.items.stored"

local M = {}

local CARDS = stored.sold_cards.prefix

---@class CancelledCard
---@field code string
---@field item string
---@field amount integer Its price.
---@field rest integer What it had beyond its price.
---@field billed integer How much of its price is still on the bill.

--- Returns how much the order's bill has kept of cancelled gift cards, and the text of such a line.
---@param tx Tx
---@param order Order
---@param item? string
---@return integer
---@return string?
function M.billed(tx, order, item)
    local sum, text = 0, nil
    for _, line in ipairs(tx:bill(order, { summed = true })) do
        if line.kept and line.liability then
            sum, text = sum + line.gross, line.item == item and line.text or text
        end
    end
    return sum, text
end

--- Returns how much of what is billed for a card has come back to it.
---@param card CancelledCard
local function returned_to(tx, card)
    return math.max(card.billed - math.max(code_data.used(tx, card.code) - card.rest, 0), 0)
end

--- Returns how much of what is billed for an order's cancelled cards has come back to them.
---@param tx Tx
---@param order Order
---@return integer
function M.refilled(tx, order)
    local sum = 0
    for _, card in ipairs((tx:get(CARDS .. order.id) or {}).cancelled or {}) do sum = sum + returned_to(tx, card) end
    return sum
end

--- Takes off the cards what has been credited on the bill since, as far as it is not spent. A card that was cancelled
--- with a loss becomes valid once nothing of the loss is left. Returns whether `cards` has changed.
---@param tx Tx
---@param order Order
---@param cards CancelledCard[]
---@return boolean
function M.follow(tx, order, cards)
    local excess, has_changed = cards[1] and -M.billed(tx, order) or 0, false
    for _, card in ipairs(cards) do excess = excess + card.billed end
    for _, card in ipairs(cards) do
        local code, credited = tx:get(code_data.PREFIX .. card.code), math.min(excess, returned_to(tx, card))
        credited = math.max(credited, 0)
        card.billed, excess, has_changed = card.billed - credited, excess - credited, has_changed or credited > 0
        if code and code.kind == "gift-card" and (credited > 0 or code.ended) then
            local worth = card.rest + card.billed
            code.amount = math.max(code.amount - credited, math.min(code.amount, worth))
            if code.ended and excess <= 0 and order.balance <= 0 then code.amount = math.max(code.amount, worth) end
            code.ended = code.ended and code_data.used(tx, card.code) > code.amount or nil
            code_data.put(tx, card.code, (code.amount > 0 or code.ended) and code or nil)
        end
    end
    return has_changed
end

--- Lowers the debt of a card's order by what has come back to the card, because nobody has paid for that.
---@param tx Tx
---@param order Order
---@param card CancelledCard
function M.lower_debt(tx, order, card)
    local code, amount = code_data.find(tx, card.code), math.min(order.balance, returned_to(tx, card))
    if amount <= 0 or not code or code_data.status(tx, code) == "active" then return end
    -- The order is locked while its debt is being paid, which must not stop the refund.
    tx:attempt(tx.waive, tx, order, amount, nil, (select(2, M.billed(tx, order, card.item))))
end

--- What the refund of a cancellation that can be undone has done to a cancelled card.
---@class CardRefill
---@field code StoredCodeSpec As it was before, but with the `amount` that it has lost.
---@field loss integer How much more than its amount had been spent of it.

--- Call it before a cancellation. It returns the function that notes in a RemovalPart what that has done to cards.
---@param tx Tx
---@param names table<any, string> The cards that have paid for the order.
---@return fun(part: RemovalPart)
function M.watch(tx, names)
    local refills, cards = {}, {}
    for _, payment in ipairs(collections.sorted_keys(names)) do
        local name = names[payment]
        local code = tx:get(code_data.PREFIX .. name)
        local card = code and { order = code.order, code = name }
        if card and (code.ended or kept_credits.find(tx, card)) then
            refills[name] = { code = code, loss = math.max(code_data.used(tx, name) - code.amount, 0) }
            cards[#cards + 1] = card
        end
    end
    local add_credits = kept_credits.watch(tx, cards)
    return function(part)
        for name, refill in pairs(refills) do
            refill.code.amount = refill.code.amount - (tx:get(code_data.PREFIX .. name) or { amount = 0 }).amount
        end
        part.refills, part.credits = next(refills) and refills or nil, add_credits(part.credits)
    end
end

--- Gives cards their amounts back. They also get their losses, so that they can pay again, until you call the result.
---@param tx Tx
---@param refills table<string, CardRefill>
---@return fun()
function M.undo(tx, refills)
    local names, losses = collections.sorted_keys(refills), {}
    for _, name in ipairs(names) do
        local refill, code = refills[name], tx:get(code_data.PREFIX .. name)
        local amount = code and code.amount or 0
        losses[name] = refill.loss + math.max(code_data.used(tx, name) - amount, 0) -- Other undos may have come first.
        code = code or collections.copy(refill.code)
        code.amount, code.ended = amount + refill.code.amount + losses[name], nil
        code_data.put(tx, name, code)
    end
    return function()
        for _, name in ipairs(names) do
            local code = tx:get(code_data.PREFIX .. name) or refills[name].code
            code.amount = math.max(code.amount - losses[name], 0)
            code.ended = refills[name].code.ended and code_data.used(tx, name) > code.amount or nil
            code_data.put(tx, name, (code.amount > 0 or code.ended) and code or nil)
        end
    end
end

return M
