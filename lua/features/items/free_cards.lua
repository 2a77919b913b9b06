--- Lets only a manager pay for a gift card with the method `comp`, which creates money as `set-code` does.
local audit = require "features.access.audit"
local money = require "usher.money"
local staff = require "features.access.staff"

local M = {}

local METHOD = "comp"

--- Checks and audits the complimentary money that has begun to cover an order's unissued gift cards. That happens
--- through a payment, or when complimentary tickets of the same order are cancelled. Returns the new `covered`.
---@param tx Tx
---@param order Order
---@param unissued integer The value of the cards that wait for their payment.
---@param covered? integer The result of the previous call for this order.
---@return integer? covered How much of `unissued` is paid, if the order has complimentary money.
function M.follow(tx, order, unissued, covered)
    local now_covered = math.min(unissued, unissued - order.balance)
    if now_covered <= 0 or order.paid <= 0 then return nil end
    local entries = tx:ledger(order)
    local free, newest = money.paid_by(entries, METHOD), entries[#entries]
    if newest and newest.kind == "payment" then
        free = newest.method == METHOD and newest.amount or 0
    end
    local amount = math.min(now_covered - (covered or 0), free)
    if amount > 0 then
        -- A program with access `client` reports payments of any method, and is trusted with this one too.
        if tx.user.staff_role or tx.user.guest then staff.require_role(tx, "manager", "a gift card at no charge") end
        audit.record(tx, "code", "given", order.id, { amount = amount, currency = order.currency })
    end
    return money.paid_by(entries, METHOD) > 0 and now_covered or nil
end

return M
