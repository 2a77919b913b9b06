--- Follows the passes and vouchers that were cancelled unpaid after they had paid for tickets. The share of those uses
--- stays on their order's bill, and is credited when the tickets are cancelled too.
local code_data = require "features.codes.code_data"
local kept_credits = require "features.items.kept_credits"
local purchases = require "features.purchases.purchases"
local stored = require "features.items.stored"

local M = {}

local CARDS = stored.sold_cards.prefix

--- One cancelled item, with all the codes that it has bought.
---@class UsedItem
---@field item string
---@field number integer Which of the order's items with this ID it was.
---@field price integer
---@field uses integer How many uses it had, or 0 for any number.
---@field count integer How many of them are taken.
---@field billed integer How much of its price is on the bill.

--- What has bought a code.
---@alias CodePurchase { order: string, item: string, number?: integer }

---@param used UsedItem
local function share_of(used)
    if used.count <= 0 then return 0 end
    return used.count < used.uses and used.price * used.count // used.uses or used.price
end

---@return UsedItem?
local function find_in(list, item, number)
    for _, used in ipairs(list or {}) do
        if used.item == item and used.number == (number or 1) then return used end
    end
end

local function price_of(tx, order, item)
    local gross = 0
    for _, line in ipairs(tx:bill(order, { summed = true })) do
        if line.item == item and not line.kept then gross = gross + line.gross end
    end
    return gross // purchases.count_in(order, item)
end

---@alias SoldTerms { item?: string, number?: integer, uses?: integer }

--- Returns the terms of a code that an order has bought. If the code has been used, the terms of the sale outlast its
--- definition, which staff can remove or replace.
---@param tx Tx
---@param record SoldCards
---@param name string
---@return SoldTerms?
function M.terms(tx, record, name)
    local code = code_data.find(tx, name)
    if code and code.item then return { item = code.item, number = code.number, uses = code.uses } end
    return code_data.used(tx, name) > 0 and (record.terms or {})[name] or nil
end

--- Returns a booking's items that have bought codes, with their uses. Call it before a cancellation.
---@param tx Tx
---@param order Order
---@return UsedItem[]
function M.list(tx, order)
    local list, record = {}, tx:get(CARDS .. order.id) or {}
    for _, name in ipairs(record.codes or {}) do
        local code = M.terms(tx, record, name)
        if code and purchases.count_in(order, code.item) >= (code.number or 1) then
            local used = find_in(list, code.item, code.number)
            if not used then
                used = { item = code.item, number = code.number or 1, price = price_of(tx, order, code.item),
                    uses = 0, count = 0, billed = 0 }
                list[#list + 1] = used
            end
            used.uses, used.count = used.uses + (code.uses or 0), used.count + code_data.used(tx, name)
        end
    end
    return list
end

--- Notes the items of `list` that the order has lost, and returns the value of their uses.
---@param tx Tx
---@param order Order
---@param list UsedItem[]
---@return integer
function M.keep(tx, order, list)
    local record, sum = tx:get(CARDS .. order.id), 0
    for _, used in ipairs(list) do
        used.billed = share_of(used)
        local is_new = not find_in(record.used, used.item, used.number)
        if is_new and used.billed > 0 and purchases.count_in(order, used.item) < used.number then
            record.used, sum = record.used or {}, sum + used.billed
            table.insert(record.used, used)
        end
    end
    if sum > 0 then tx:set(CARDS .. order.id, record) end
    return sum
end

--- Returns how much the order's bill has kept for the uses of cancelled codes.
---@param tx Tx
---@param order Order
---@return integer
function M.billed(tx, order)
    local sum = 0
    for _, used in ipairs((tx:get(CARDS .. order.id) or {}).used or {}) do sum = sum + used.billed end
    return sum
end

--- Follows a change in the uses of a code. Its own counter cannot tell, because a plugin may have revoked the code.
---@param tx Tx
---@param bought CodePurchase
---@param change integer
function M.count(tx, bought, change)
    local used, record = kept_credits.find(tx, bought)
    if not used or change == 0 then return end
    used.count = used.count + change
    tx:set(CARDS .. bought.order, record)
end

--- Credits the uses that have ended. It is apart from `count`, because a split ends uses only to count them again.
---@param tx Tx
---@param bought CodePurchase
function M.credit(tx, bought)
    local used, record = kept_credits.find(tx, bought)
    ---@cast used UsedItem?
    local order, amount = used and tx:order(bought.order), used and used.billed - share_of(used) or 0
    if not (used and order) or amount <= 0 then return end
    -- The order is locked while its debt is being paid, which must not stop the cancellation of the tickets.
    local is_done, waived = tx:attempt(tx.waive, tx, order, amount, nil, "retained")
    if not is_done or waived == 0 then return end
    used.billed = used.billed - waived
    tx:set(CARDS .. bought.order, record)
end

return M
