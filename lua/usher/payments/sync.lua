--- Brings a payment attempt up to date with its provider. The webhook, the buyer's return and the polling job all do
--- this in the same way, so their order does not matter, and none of them is trusted for the outcome.
local refunds = require "usher.payments.refunds"

local M = {}

local EXTENSION_MS_MIN = 60000 -- A smaller difference between the two expiry times is only a clock offset.
local ATTEMPT_MS_MAX = 29 * 86400000 -- This stays below the limit of `set-payment`.

--- Makes an open attempt last until the time at which the provider's checkout ends, if that is later.
---@param attempt table A response of `payment`.
---@param expires_at? integer
function M.follow_expiry(ctx, attempt, expires_at)
    expires_at = math.min(expires_at or 0, attempt.started_at + ATTEMPT_MS_MAX)
    if attempt.status == "open" and expires_at > math.max(attempt.expires_at, ctx.now()) + EXTENSION_MS_MIN then
        assert(ctx.usher.set_payment { attempt.payment, ttl = expires_at - ctx.now() .. "ms" })
    end
end

--- Settles an attempt with the payment that the provider reports, and logs an outcome that staff should know about.
local function settle(ctx, attempt, payment)
    -- The webhook for an early refund may have been ignored, because the payment's ID was not known yet.
    if payment.has_returns then ctx:enqueue("poll", { payment = attempt.payment, returns = true }) end
    local settled = assert(ctx.usher.settle { attempt.payment, payment.amount, payment.currency,
        reference = payment.reference })
    if settled.status ~= "paid" and not settled.already then
        ctx.log.warn(("payment %s is %s: %s"):format(settled.payment, settled.status, settled.reason))
    end
    return settled
end

--- Fetches an attempt from the provider and records what has happened. Raises an error if either step fails.
---@param provider PaymentProvider
---@param attempt table A response of `payment`.
---@return table attempt The attempt afterward.
---@return boolean is_final False while money can still arrive.
function M.attempt(provider, ctx, attempt)
    if attempt.received then return attempt, true end
    -- Without a reference the buyer never got the checkout's address, so it cannot be paid.
    local unstarted = { status = attempt.expires_at > ctx.now() and attempt.status == "open" and "open" or "expired" }
    local state = attempt.reference and provider.fetch(ctx, attempt) or unstarted
    if state.status == "paid" then return settle(ctx, attempt, state), true end
    if state.status == "open" then
        M.follow_expiry(ctx, attempt, state.expires_at)
        return attempt, false
    end
    assert(state.status == "failed" or state.status == "expired", "the provider's fetch returned an unknown status")
    return assert(ctx.usher.expire_payment { attempt.payment, failed = state.status == "failed" }), true
end

--- Like `attempt`, but also records the refunds and chargebacks of an attempt that has been paid.
---@param provider PaymentProvider
---@param attempt table A response of `payment`.
function M.attempt_and_returns(provider, ctx, attempt)
    local was_paid = attempt.received ~= nil
    attempt = M.attempt(provider, ctx, attempt)
    if was_paid then refunds.record_external(provider, ctx, attempt) end
end

--- Starts polling an attempt, unless a job already does.
---@param id string The attempt's ID.
function M.start_polling(ctx, id) ctx:enqueue("poll", { payment = id }, { key = id, delay = ctx.settings.poll }) end

--- Returns the handler of the job that polls an attempt until its outcome is final. A job with `returns` instead waits
--- until the attempt is settled, and then records its refunds and chargebacks.
---@param provider PaymentProvider
function M.job(provider)
    return function(ctx, job)
        local attempt, message, code = ctx.usher.payment { job.data.payment }
        if code == "NOTFOUND" then return end -- The attempt was discarded.
        assert(attempt, message)
        if job.data.returns then
            if not attempt.received then return job:repeat_after(ctx.settings.poll) end
            return refunds.record_external(provider, ctx, attempt)
        end
        local _, is_final = M.attempt(provider, ctx, attempt)
        if not is_final then job:repeat_after(ctx.settings.poll) end
    end
end

--- Starts polling every open attempt. This covers a node that stopped between starting an attempt and adding its job.
function M.poll_all_open(ctx)
    for attempt in ctx.usher.each("payments", { open = ctx.name }) do M.start_polling(ctx, attempt.payment) end
end

return M
