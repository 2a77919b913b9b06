--- Keeps a provider's background work within what buyers leave of its rate limit. features/online_payments/turns.lua
--- paces the buyers.
local crypto = require "usher.crypto"
local limits = require "features.online_payments.provider.limits"
local pacing = require "features.online_payments.provider.pacing"
local steps = require "features.online_payments.provider.steps"

local M = {}

local BACKGROUND_SHARE = 0.4 -- Buyers count as busy once they use half of the limit.

-- The longest queue of questions that each kind of caller joins. A webhook mostly repeats a buyer's question.
M.BUYER_WITHIN_MS, M.WEBHOOK_WITHIN_MS = 5000, 250
local JOB_WITHIN_MS = 1000

local next_request = setmetatable({}, { __mode = "k" }) -- For each provider, when a job may next ask it.

--- Returns whether buyers need most of the provider's limit.
---@param reference string The provider's ID of any checkout or payment.
---@return boolean
function M.is_busy(ctx, reference)
    local attempt = limits.per_second(ctx) and ctx.usher.payment { reference, provider = ctx.name, checkout = true }
    return attempt and attempt.checkout.is_busy or false
end

--- Returns the `ctx` with which to ask about an attempt's status, so that each retry takes a turn.
---@param attempt table A response of `payment`.
---@return PluginContext
function M.for_question(ctx, attempt)
    if not limits.per_second(ctx) then return ctx end
    local function await_turn() return steps.await_question(ctx, attempt, M.BUYER_WITHIN_MS) end
    return pacing.with_rules(ctx, { await_turn = await_turn })
end

--- Returns the `ctx` with which to create a checkout. A buyer without a turn stops as soon as there are turns.
---@param has_turn boolean
---@return PluginContext
function M.for_checkout(ctx, has_turn)
    return pacing.with_rules(ctx, { may_send = function() return has_turn or not limits.per_second(ctx, true) end })
end

local function put_off(job, delay_ms) job:repeat_after(delay_ms * (256 + crypto.random(1):byte()) // 512 .. "ms") end

--- Returns a job's handler that waits, instead of failing, while the provider refuses requests.
---@param handler fun(ctx: PluginContext, job: RunningJob): any
---@return fun(ctx: PluginContext, job: RunningJob): any
function M.patient(handler)
    return function(ctx, job)
        local is_done, problem, pause_ms = limits.try(ctx, handler, ctx, job)
        if is_done then return end
        if not pause_ms or job.attempt > 1 then error(problem, 0) end -- A repeat would forget the earlier failures.
        put_off(job, 2 * pause_ms + 4 * JOB_WITHIN_MS)
    end
end

--- Waits until a job may ask the provider, and returns true. If buyers are busy, it instead returns false, and repeats
--- the job later.
---@param provider PaymentProvider
---@param reference? string Without one, the job has nothing to ask the provider.
---@return boolean
function M.admits(provider, ctx, job, reference)
    local rate = limits.per_second(ctx)
    if not (rate and reference) then return true end
    if M.is_busy(ctx, reference) then
        put_off(job, ctx.settings.poll)
        return false
    end
    local now = ctx.now()
    local wait_ms = math.min(math.max((next_request[provider] or 0) - now, 0), 30000)
    next_request[provider] = now + wait_ms + math.ceil(1000 / (rate * BACKGROUND_SHARE))
    if wait_ms > 0 then ctx.sleep(wait_ms .. "ms") end
    return true
end

--- Waits for a job's turn to ask about an attempt's status, and returns true. If too many questions are waiting, it
--- instead returns false, and repeats the job soon.
---@param attempt table A response of `payment`.
---@param is_last_chance boolean Whether the attempt's holds are about to end.
---@return boolean
function M.admits_question(ctx, job, attempt, is_last_chance)
    if steps.await_question(ctx, attempt, is_last_chance and M.BUYER_WITHIN_MS or JOB_WITHIN_MS) then return true end
    put_off(job, 4 * JOB_WITHIN_MS)
    return false
end

return M
