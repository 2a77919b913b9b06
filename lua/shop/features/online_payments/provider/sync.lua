--- Updates a payment attempt from its provider. The webhook, the buyer's return from the checkout and the polling job
--- all fetch the status from the provider in the same way, so it does not matter which of them runs first. The status
--- is never taken from an incoming request.
local account = require "features.online_payments.provider.account"
local budget = require "features.online_payments.provider.budget"
local limits = require "features.online_payments.provider.limits"
local mode = require "features.online_payments.provider.mode"
local pacing = require "features.online_payments.provider.pacing"
local polls = require "features.online_payments.polls"
local returns = require "features.online_payments.provider.returns"

local M = {}

local DAY_MS = 86400000
-- If the provider's checkout expires later than the payment attempt, the attempt is extended. A difference of up to
-- this many ms is ignored as clock skew.
local EXTENSION_MS_MIN = 60000
-- The longest time that a payment attempt may stay open. It is below the limit of 30 days that `set-payment` enforces.
local ATTEMPT_MS_MAX = 29 * DAY_MS
local QUICK_ATTEMPT_MS_MAX = 3600000 -- The same for an attempt that was not allowed to use slow methods.
local POLLING_MS_MAX = 100 * DAY_MS -- After this time, only a webhook or `reconcile` notices a payment.
local DISPUTE_MS_MAX = 400 * DAY_MS -- A chargeback is watched for a reversal as long as its attempt is surely kept.
local SEARCHED, ALL_PAYMENTS = "returns-searched", "all"

--- Extends an open payment attempt for as long as the provider's checkout lasts, within the limits above. The engine
--- ends the attempt's holds earlier if their event is near.
---@param provider PaymentProvider
---@param attempt table A response of `payment`.
---@param state { expires_at?: integer, processing?: boolean } What the provider has reported.
function M.follow_expiry(provider, ctx, attempt, state)
    if attempt.status ~= "open" then return end
    local data = attempt.data or {}
    if state.processing and not data.processing then
        assert(ctx.usher.set_payment { attempt.payment, data = { processing = true } })
    end
    local is_quick = provider.slow_for_ms and not data.slow and not state.processing
    local expires_at = math.min(state.expires_at or state.processing and math.maxinteger or 0,
        attempt.started_at + (is_quick and QUICK_ATTEMPT_MS_MAX or ATTEMPT_MS_MAX))
    if expires_at > math.max(attempt.expires_at, ctx.now()) + EXTENSION_MS_MIN then
        assert(ctx.usher.set_payment { attempt.payment, ttl = (expires_at - ctx.now()) .. "ms" })
    end
end

--- Runs the command `settle` to record the money that the provider has `reported`. Returns the updated payment attempt.
--- Logs a warning if the new status is not "paid", unless the attempt had already been settled.
---@param attempt table A response of `payment`.
---@param reported ProviderStatus|ProviderPayment
---@return table attempt
function M.settle(ctx, attempt, reported)
    -- If the payment already has refunds, add a job that records them. The webhooks about those refunds may have been
    -- ignored, because Usher did not know the payment's ID yet.
    if reported.has_returns then
        ctx:enqueue("poll", { payment = attempt.payment, returns = true, since = ctx.now() })
    end
    local settled = assert(ctx.usher.settle { attempt.payment, reported.amount, reported.currency,
        reference = reported.reference })
    if settled.status ~= "paid" and not settled.already then
        ctx.log.warn(("payment %s is %s: %s"):format(settled.payment, settled.status, settled.reason))
    end
    return settled
end

--- Returns whether the money that is authorized for an attempt would now buy its tickets.
local function would_book(ctx, attempt, state)
    -- The buyer may have cancelled while the provider was being asked.
    local current = assert(ctx.usher.payment { attempt.payment })
    if current.status ~= "open" then return current.status == "paid" end
    return assert(ctx.usher.settle { attempt.payment, state.amount or attempt.amount,
        state.currency or attempt.currency, reference = state.reference, dry_run = true }).status == "paid"
end

--- Captures or releases an authorized payment, and returns the provider's status afterward.
local function decide_authorized(provider, ctx, attempt, state, is_abandoned)
    assert(provider.capture, "the provider's fetch returned `authorized`, so it needs a function `capture`")
    if is_abandoned or not would_book(ctx, attempt, state) then
        if provider.cancel then provider.cancel(ctx, attempt) end
        return { status = "failed" }
    end
    local captured = provider.capture(ctx, attempt) or provider.fetch(ctx, attempt)
    return captured.status == "authorized" and { status = "open" } or captured
end

--- Returns an attempt's status at the provider, which is "open", "paid", "failed" or "expired".
local function state_of(provider, ctx, attempt, is_abandoned)
    local is_open = attempt.expires_at > ctx.now() and attempt.status == "open"
    local local_state = { status = is_open and "open" or "expired" }
    -- An attempt without a `reference` has no stored checkout, so the buyer never received a URL at which to pay.
    if not attempt.reference then return local_state end
    if mode.is_left_over(provider, ctx, attempt) then
        account.mark(ctx, attempt, false)
        return { status = "expired" }
    end
    local state = provider.fetch(budget.for_question(ctx, attempt), attempt) or local_state
    limits.learn_questions(ctx)
    account.mark(ctx, attempt, state.status == "missing")
    if state.status == "authorized" then return decide_authorized(provider, ctx, attempt, state, is_abandoned) end
    if state.status ~= "missing" then return state end
    if (attempt.data or {}).test == false and mode.is_test(provider, ctx) then
        error(("payment %s is a live one, but this node has a test key"):format(attempt.payment), 0)
    end
    return local_state
end

--- Fetches the status of a payment attempt from the provider, and settles, extends or expires the attempt accordingly.
--- Raises an error if the fetch or the update fails. An attempt whose money was already received is returned unchanged.
---@param provider PaymentProvider
---@param attempt table A response of `payment`.
---@param is_abandoned? boolean True if the buyer is cancelling the attempt, so that nothing may be captured.
---@return table attempt The attempt afterward.
---@return boolean is_final False while money can still arrive.
function M.attempt(provider, ctx, attempt, is_abandoned)
    if attempt.received then return attempt, true end
    local state = state_of(provider, ctx, attempt, is_abandoned)
    if state.status == "paid" then return M.settle(ctx, attempt, state), true end
    if state.status == "open" then
        M.follow_expiry(provider, ctx, attempt, state)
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
    if was_paid then returns.record_all(provider, ctx, attempt) end
end

--- Adds a job that polls the provider about a payment attempt, unless such a job already exists.
---@param id string The attempt's ID.
function M.start_polling(ctx, id) ctx:enqueue("poll", polls.job(id, ctx.settings.poll)) end

--- Returns the delay before the next poll of an attempt. One poll comes just before the attempt's holds end.
local function next_poll_delay(ctx, attempt)
    local delay, left = pacing.poll_delay(ctx, attempt.started_at), attempt.expires_at - ctx.now()
    return left > 0 and math.min(delay, math.max(left - ctx.settings.poll, ctx.settings.poll)) or delay
end

--- Handles an error while an attempt is polled. If the attempt is overdue and the provider works otherwise, the
--- provider has probably lost it, so it ends. The job still fails, because only test money can be given up unseen.
local function poll_failed(provider, ctx, attempt, problem)
    if attempt.expires_at <= ctx.now() and provider.ping and pcall(provider.ping, ctx) then
        assert(ctx.usher.expire_payment { attempt.payment })
        if (attempt.data or {}).test then return end
    end
    error(problem, 0)
end

--- Adds a job for each payment that has refunds or chargebacks at the provider, whose webhooks may never arrive.
local function find_returns(provider, ctx)
    provider.each_payment(ctx, math.max(ctx.now() - DISPUTE_MS_MAX, 0), function(payment)
        local attempt = payment.has_returns and returns.attempt_of(ctx, payment.reference)
        if not attempt then return end
        ctx:enqueue("poll", { payment = attempt.payment, returns = true }, { key = "returns " .. attempt.payment })
    end)
end

--- Starts find_returns once a day. Its job names no attempt, so a leader that does not know it drops it.
local function schedule_search(ctx)
    local last = ctx:get(SEARCHED)
    if last and math.abs(ctx.now() - last) < DAY_MS then return end
    if last then ctx:enqueue("poll", { payment = ALL_PAYMENTS }, { key = ALL_PAYMENTS }) end
    ctx:set(SEARCHED, ctx.now())
end

--- Returns the handler of the job `poll`, which asks the provider about a payment attempt until its outcome is final.
--- A job with the flag `data.returns` has another task: it records the payment's refunds and chargebacks. Such a job
--- first waits until the payment itself has been recorded. One with `data.notified` stands for a webhook or a
--- buyer's return, and asks once.
---@param provider PaymentProvider
function M.job(provider)
    return function(ctx, job)
        if job.data.payment == ALL_PAYMENTS then return provider.each_payment and find_returns(provider, ctx) end
        local attempt, message, code = ctx.usher.payment { job.data.payment }
        if code == "NOTFOUND" then return end -- The attempt was discarded.
        assert(attempt, message)
        if attempt.received and not job.data.returns then return end
        local is_last_chance = attempt.status == "open" and attempt.expires_at <= ctx.now() + 2 * ctx.settings.poll
        local is_urgent = job.data.notified or is_last_chance
        if not (is_urgent or budget.admits(provider, ctx, job, attempt.reference)) then return end
        if job.data.returns then
            if attempt.received then return returns.record_all(provider, ctx, attempt) end
            return job:repeat_after(pacing.poll_delay(ctx, job.data.since or attempt.started_at) .. "ms")
        end
        if not budget.admits_question(ctx, job, attempt, is_last_chance) then return end
        local synced, result, pause_ms = limits.try(ctx, function()
            return select(2, M.attempt(provider, ctx, attempt))
        end)
        if pause_ms then error(result, 0) end
        if not synced then return poll_failed(provider, ctx, attempt, result) end
        if result or job.data.notified then return end -- The outcome is final, or the job asks only once.
        local is_recent = ctx.now() < attempt.started_at + POLLING_MS_MAX
        if is_recent then return job:repeat_after(next_poll_delay(ctx, attempt) .. "ms") end
        assert(ctx.usher.expire_payment { attempt.payment })
    end
end

--- Adds a job for each standing chargeback, because not every provider sends a webhook when one is reversed.
local function watch_disputes(ctx)
    for attempt in ctx.usher.each("payments", { disputed = true }) do
        local since = attempt.data.dispute.since
        if attempt.provider == ctx.name and ctx.now() < since + DISPUTE_MS_MAX then
            returns.watch_dispute(ctx, attempt.payment, since)
        end
    end
end

--- Returns the plugin's timer. It also starts polling every open payment attempt, because an attempt that was not
--- started with --poll may have no job.
---@param provider PaymentProvider
function M.timer(provider)
    local has_run = setmetatable({}, { __mode = "k" }) -- By `ctx.secrets`. A new key restarts the plugin.
    return { every = "10m", at_start = true, run = function(ctx)
        mode.publish(provider, ctx)
        for attempt in ctx.usher.each("payments", { open = ctx.name }) do M.start_polling(ctx, attempt.payment) end
        watch_disputes(ctx)
        if provider.each_payment then schedule_search(ctx) end
        if not has_run[ctx.secrets] then account.ask_again(ctx) end
        has_run[ctx.secrets] = true
    end }
end

return M
