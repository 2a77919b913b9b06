--- The steps of a checkout that concern the cluster. Each is one command with the option --checkout.
local checkout_failures = require "features.online_payments.checkout_failures"
local limits = require "features.online_payments.provider.limits"

local M = {}

local TTL_MS = 30 * 60000 -- The default of `start-payment`.

--- Waits for a turn to ask the provider about an attempt. Returns false if the cluster has given none.
---@param attempt table A response of `payment`.
---@param within_ms integer The longest queue to join.
---@return boolean
function M.await_question(ctx, attempt, within_ms)
    local rate = attempt.reference and not attempt.received and limits.per_second(ctx)
    if not rate then return true end
    local response = ctx.usher.set_payment { attempt.payment, rate = rate, within = within_ms .. "ms" }
    local wait_ms = response and (response.checkout or {}).wait_ms
    if wait_ms and wait_ms > 0 then ctx.sleep(wait_ms .. "ms") end
    return wait_ms ~= nil
end

--- Closes an attempt that got no checkout, and tells `doctor` why. It returns what `expire-payment` does.
---@param failure { is_reached: boolean, is_forbidden: boolean, reason: any }
function M.fail(ctx, attempt, failure)
    local reason = tostring(failure.reason or ""):gsub("^%S+%.lua:%d+: ", "")
    return ctx.usher.expire_payment { attempt.payment, failed = true, discard = not failure.is_reached,
        forbidden = failure.is_forbidden, reason = checkout_failures.line_of(reason):match "[^%s-].*" }
end

--- What a buyer wants to pay.
---@class WantedPayment
---@field orders string[]
---@field amount integer
---@field customers string[] The customers whose orders the buyer may use.
---@field ttl_ms? integer
---@field is_slow? boolean
---@field refusal? { pause_ms: integer, had_turn: boolean } The attempt's last request was refused.

--- Tells a malformed ID from the buyer's other mistakes, which have the same code.
local function lacks_order(ctx, ids)
    for _, id in ipairs(ids) do
        local _, _, code = ctx.usher.order { id }
        if code == "NOTFOUND" or code == "BADARG" then return true end
    end
    return false
end

--- Starts a payment attempt, or finds one whose checkout the buyer can continue. Only the latter has a `reference`.
---@param wanted WantedPayment
---@return table? attempt A new one has the field `checkout`, and its job `poll`. The provider must not be asked
--- before `checkout.wait_ms` have passed.
---@return string? message
---@return string? code
function M.start(ctx, wanted)
    assert(wanted.customers[1], "the request has no guest") -- Without --customer, all orders could be paid.
    local arguments = { orders = json.list(wanted.orders), provider = ctx.name, amount = wanted.amount,
        require_answers = true, ttl = wanted.ttl_ms and wanted.ttl_ms .. "ms", checkout = true,
        customer = wanted.customers, slow = wanted.is_slow, poll = ctx.settings.poll .. "ms",
        rate = limits.per_second(ctx, true) }
    if arguments.rate then arguments.ttl = arguments.ttl or TTL_MS .. "ms" end
    if arguments.rate and wanted.refusal then
        arguments.requeue, arguments.slower = wanted.refusal.pause_ms .. "ms", wanted.refusal.had_turn or nil
    end
    local sent_at = ctx.now()
    local attempt, message, code = ctx.usher.start_payment(arguments)
    if code == "BADARG" and lacks_order(ctx, wanted.orders) then code = "NOTFOUND" end
    if not attempt then return nil, message, code end
    local wait_ms = assert(attempt.checkout, "the policy's `start-payment` has ignored --checkout").wait_ms
    if wait_ms and wait_ms > 0 then
        -- The wait began before the commit, whose varying time would bunch the requests. The bounds allow for a node
        -- whose clock is wrong.
        local left_ms = attempt.expires_at - (wanted.ttl_ms or TTL_MS) - ctx.now()
        attempt.checkout.wait_ms = math.max(math.min(left_ms, wait_ms), wait_ms - (ctx.now() - sent_at), 0)
    end
    return attempt
end

return M
