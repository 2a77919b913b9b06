--- Books the holds of a payment or a plugin with a replaced or wrapped `confirm`.
---
--- The command gets the provider and the reference if it declares those options. Whatever it declares, the ledger gets
--- the provider's payment, and never one that was "paid outside Usher".
local order_features = require "engine.order_features"
local reject = require("base.errors").reject

local M = {}

---@class HoldPayment
---@field method? string
---@field reference? string
---@field unpaid? boolean Whether the caller records the money itself.

--- Returns whether payments run a `confirm` of the policy.
---@param tx Tx
---@return boolean
function M.is_used(tx) return tx:replacement "confirm" ~= nil end

--- Returns a view of `tx` in which only `payment` can pay for the booking of `order`.
local function paying_with(tx, order, payment)
    local function with_payment(options)
        local copy = {}
        for key, value in pairs(options or {}) do copy[key] = value end
        copy.unpaid = payment.unpaid or copy.unpaid
        copy.method = not copy.unpaid and payment.method or nil
        copy.reference = not copy.unpaid and payment.reference or nil
        return copy
    end
    local function is_own(other) return other == order or other == order.id end
    local view = {}
    function view.confirm(_, hold, options)
        return tx:confirm(hold, is_own(hold) and with_payment(options) or options)
    end
    function view.pay(_, paid, options)
        if not (is_own(paid) and options and options.method == payment.method) then return tx:pay(paid, options) end
        if payment.unpaid then return order, {} end
        return tx:pay(paid, with_payment(options))
    end
    return setmetatable(view, { __index = function(_, name)
        local member = tx[name]
        if type(member) ~= "function" then return member end
        return function(_, ...) return member(tx, ...) end
    end })
end

--- Runs the policy's `confirm` for a hold, and raises its rejection.
---@param payment HoldPayment
local function confirm(tx, order, payment)
    local run, takes = tx:replacement "confirm"
    assert(run and takes)
    local words = {}
    for _, name in ipairs { "method", "reference" } do
        if takes[name] and payment[name] then table.move({ "--" .. name, payment[name] }, 1, 2, #words + 1, words) end
    end
    if takes.unpaid and not payment.method then words[#words + 1] = "--unpaid" end
    table.move({ "--", order.id }, 1, 2, #words + 1, words)
    do
        local _ <close> = order_features.codes.begin_paid_booking(order)
        local response, problem, code = run(paying_with(tx, order, payment), tx:parse("confirm", table.unpack(words)))
        if response == nil and type(problem) == "string" then reject(code or "DENIED", problem) end
        if response == nil and problem ~= nil then error(problem, 0) end
    end
    if order.status ~= "booked" then
        reject("CONFLICT", ("the policy's `confirm` has not booked order %s"):format(order.id))
    end
end

--- Books a hold, and records all that it costs as paid. Call it only if M.is_used.
---@param tx Tx
---@param order Order
---@param payment HoldPayment
function M.confirm_and_pay(tx, order, payment)
    if payment.unpaid then return confirm(tx, order, payment) end
    local is_paid, problem = tx:attempt(function()
        confirm(tx, order, payment)
        if order.balance > 0 then error(payment, 0) end
    end)
    if is_paid then return end
    if problem ~= payment then error(problem, 0) end
    -- The command leaves a balance. Refunds need the payment as one ledger entry, so it is recorded after the command.
    confirm(tx, order, { method = payment.method, reference = payment.reference, unpaid = true })
    tx:pay(order, { method = assert(payment.method), reference = payment.reference })
end

--- Implements `tx:confirm_sale`.
---@param tx Tx
---@param order Order
---@param method? string
---@return Order
function M.confirm_sale(tx, order, method)
    if order.balance > 0 then require("features.payments.methods").check_payment(tx, method) end
    local payment = { method = method, unpaid = not method or nil }
    if order.status ~= "held" or not M.is_used(tx) then return tx:confirm(order, payment) end
    M.confirm_and_pay(tx, order, payment)
    return order
end

return M
