--- What payment attempts add to orders. engine/order_features.lua describes the functions.
local attempts = require "features.online_payments.attempts"

local M = {}

function M.follow_payment(tx, order) require("features.online_payments.instalments").follow_payment(tx, order) end

local function makes_refunds(queue) return queue:find "/refund$" and true or nil end

---@type OrderAttempts
M.attempts = { update_lock = attempts.update_lock, follow_start = attempts.follow_event, makes_refunds = makes_refunds }

function M.hint(problem)
    if problem == "payment_lock" then
        return "finish or cancel the payment first; staff can end it with expire-payment"
    end
end

return M
