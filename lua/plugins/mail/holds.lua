--- Remembers which unpaid orders were confirmed by mail: reservations, and orders that await a bank transfer. Unlike a
--- basket, such a hold gets a mail when it changes or ends. The key held/ORDER has its Promise.
local M = {}

local GRACE_MS = 31 * 24 * 3600 * 1000 -- A payment attempt can extend a hold by up to 30 days.

---@class BankDetails
---@field iban string
---@field holder? string
---@field bic? string
---@field reference? string
---@field amount? integer
---@field currency? string
---@field until? integer

---@class Promise
---@field expires_at integer
---@field bank? BankDetails
---@field orders? string[] The orders that the transfer is for.

local function key_of(order) return "held/" .. order.id end

---@param tx Tx
---@param order Order
---@return Promise?
function M.promise(tx, order) return tx:get(key_of(order)) end

--- Returns the known fields of a payment attempt's `instructions`, which a provider's plugin has written.
local function bank_details(instructions)
    local bank = {}
    for _, name in ipairs { "iban", "holder", "bic", "reference", "currency" } do
        bank[name] = type(instructions[name]) == "string" and instructions[name] or nil
    end
    for _, name in ipairs { "amount", "until" } do
        bank[name] = math.type(instructions[name]) == "integer" and instructions[name] or nil
    end
    return bank
end

--- Stores or renews an order's Promise.
---@param tx Tx
---@param order Order
---@param instructions? table Those of a payment attempt.
---@param orders? string[] The attempt's orders.
function M.keep(tx, order, instructions, orders)
    local promise = M.promise(tx, order) or {}
    if instructions then promise.bank, promise.orders = bank_details(instructions), orders end
    promise.expires_at = (order.expires_at or tx.now) + GRACE_MS
    tx:set(key_of(order), promise)
end

---@param tx Tx
---@param order Order
function M.drop(tx, order)
    if M.promise(tx, order) then tx:set(key_of(order), nil) end
end

--- Returns whether a payment for the order is in progress.
---@param tx Tx
---@param order Order
---@return boolean
function M.is_paying(tx, order) return tx:order_field(order, "payment_lock") ~= nil end

--- Returns whether the transfer that the buyer was asked for is still awaited. The order's lock ends earlier if the
--- buyer has changed to another way to pay.
---@param tx Tx
---@param order Order
---@return boolean
function M.awaits_transfer(tx, order)
    local bank, lock = (M.promise(tx, order) or {}).bank, tx:order_field(order, "payment_lock")
    return bank ~= nil and lock ~= nil and lock.expires_at >= (bank["until"] or 0)
end

return M
