--- What was used of a cancelled gift card, pass or voucher stays on its order's bill, and is credited when the tickets
--- that it has paid for are cancelled too. This module lets an undo of that cancellation charge it again.
local stored = require "features.items.stored"

local M = {}

local CARDS = stored.sold_cards.prefix

--- Names a CancelledCard by its `code`, or else a UsedItem.
---@alias KeptName { order: string, code?: string, item?: string, number?: integer }

---@class KeptCredit: OrderCredit
---@field code? string
---@field item? string
---@field number? integer

---@param name KeptName|KeptCredit
---@return CancelledCard|UsedItem|nil
---@return SoldCards? record That of its order.
function M.find(tx, name)
    local record = name.order and tx:get(CARDS .. name.order)
    for _, kept in ipairs(record and record[name.code and "cancelled" or "used"] or {}) do
        if kept.code == name.code and (name.code or kept.item == name.item and kept.number == (name.number or 1)) then
            return kept, record
        end
    end
end

--- Call it before a cancellation. It returns the function that appends to a list what has been credited since.
---@param tx Tx
---@param names KeptName[]
---@return fun(credits: KeptCredit[]?): KeptCredit[]?
function M.watch(tx, names)
    local watched, seen = {}, {}
    for _, name in ipairs(names) do
        local kept = M.find(tx, name)
        local key = kept and (name.code or ("%s\1%s\1%d"):format(name.order, kept.item, kept.number))
        if kept and key and not seen[key] then
            seen[key] = true
            table.insert(watched,
                { order = name.order, code = name.code, item = kept.item, number = kept.number, amount = kept.billed })
        end
    end
    return function(credits)
        credits = credits or {}
        for _, one in ipairs(watched) do
            one.amount = one.amount - assert(M.find(tx, one)).billed
            if one.amount > 0 then credits[#credits + 1] = one end
        end
        return credits[1] and credits or nil
    end
end

--- Puts back on their bills what was credited at the time `at`. A refund that is still owed for it is withdrawn.
---@param tx Tx
---@param credits KeptCredit[]
---@param at integer
function M.charge_again(tx, credits, at)
    for _, credit in ipairs(credits) do
        local order, kept, record = tx:order(credit.order), M.find(tx, credit)
        if order and kept then
            kept.billed = kept.billed + credit.amount
            tx:set(CARDS .. order.id, record)
            tx:reinstate(order, nil, -credit.amount, { at = at, unpaid = true })
        end
    end
end

return M
