--- Updates a payment attempt from its provider. The webhook, the buyer's return from the checkout and the polling job
--- all fetch the status from the provider in the same way, so it does not matter which of them runs first. The status
--- is never taken from an incoming request.
local refunds = require "usher.payments.refunds"

local M = {}

-- If the provider's checkout expires later than the payment attempt, the attempt is extended. A difference of up to
-- this many ms is ignored as clock skew.
local EXTENSION_MS_MIN = 60000
-- The longest time that a payment attempt may stay open. It is below the limit of 30 days that `set-payment` enforces.
local ATTEMPT_MS_MAX = 29 * 86400000

--- Extends an open payment attempt to `expires_at`, the time at which the provider's checkout ends. An attempt never
--- lasts longer than ATTEMPT_MS_MAX in total. Does nothing unless the attempt would gain more than EXTENSION_MS_MIN.
---@param attempt table A response of `payment`.
---@param expires_at? integer
function M.follow_expiry(ctx, attempt, expires_at)
    expires_at = math.min(expires_at or 0, attempt.started_at + ATTEMPT_MS_MAX)
    if attempt.status == "open" and expires_at > math.max(attempt.expires_at, ctx.now()) + EXTENSION_MS_MIN then
        assert(ctx.usher.set_payment { attempt.payment, ttl = (expires_at - ctx.now()) .. "ms" })
    end
end

--- Runs the command `settle` to record the money that the provider has `reported`. Returns the updated payment attempt.
--- Logs a warning if the new status is not "paid", unless the attempt had already been settled.
local function settle(ctx, attempt, reported)
    -- If the payment already has refunds, add a job that records them. The webhooks about those refunds may have been
    -- ignored, because Usher did not know the payment's ID yet.
    if reported.has_returns then ctx:enqueue("poll", { payment = attempt.payment, returns = true }) end
    local settled = assert(ctx.usher.settle { attempt.payment, reported.amount, reported.currency,
        reference = reported.reference })
    if settled.status ~= "paid" and not settled.already then
        ctx.log.warn(("payment %s is %s: %s"):format(settled.payment, settled.status, settled.reason))
    end
    return settled
end

--- Fetches the status of a payment attempt from the provider, and settles, extends or expires the attempt accordingly.
--- Raises an error if the fetch or the update fails. An attempt whose money was already received is returned unchanged.
---@param provider PaymentProvider
---@param attempt table A response of `payment`.
---@return table attempt The attempt afterward.
---@return boolean is_final False while money can still arrive.
function M.attempt(provider, ctx, attempt)
    if attempt.received then return attempt, true end
    -- An attempt without a `reference` has no stored checkout, so the buyer never received a URL at which to pay. For
    -- such an attempt, use Usher's own status instead of asking the provider.
    local is_open = attempt.expires_at > ctx.now() and attempt.status == "open"
    local local_state = { status = is_open and "open" or "expired" }
    local state = attempt.reference and provider.fetch(ctx, attempt) or local_state
    if state.status == "paid" then return settle(ctx, attempt, state), true end
    if state.status == "open" then
        M.follow_expiry(ctx, attempt, state.expires_at)
        return attempt, false
    end
    assert(state.status == "failed" or state.status == "expired", "the provider's fetch returned an unknown status")
    local has_failed = state.status == "failed"
    local ended_attempt = assert(ctx.usher.expire_payment { attempt.payment, failed = has_failed })
    return ended_attempt, true
end

--- Brings a payment attempt up to date with the provider. For an unpaid attempt, this function fetches and records the
--- status. For an attempt that was paid before this call, it records the returns (refunds and chargebacks).
---@param provider PaymentProvider
---@param attempt table A response of `payment`.
function M.attempt_and_returns(provider, ctx, attempt)
    local was_paid = attempt.received ~= nil
    attempt = M.attempt(provider, ctx, attempt)
    if was_paid then refunds.record_external(provider, ctx, attempt) end
end

--- Adds a job that polls the provider about a payment attempt, unless such a job already exists.
---@param id string The attempt's ID.
function M.start_polling(ctx, id) ctx:enqueue("poll", { payment = id }, { key = id, delay = ctx.settings.poll }) end

--- Returns the handler of the job `poll`, which asks the provider about a payment attempt until its outcome is final.
--- A job with the flag `data.returns` has another task: it records the payment's refunds and chargebacks. Such a job
--- first waits until the payment itself has been recorded.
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

--- Starts polling every open payment attempt. This is needed if a node stopped after it started an attempt but before
--- it added the polling job.
function M.poll_all_open(ctx)
    for attempt in ctx.usher.each("payments", { open = ctx.name }) do M.start_polling(ctx, attempt.payment) end
end

return M
