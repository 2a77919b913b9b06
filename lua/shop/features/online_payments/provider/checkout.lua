--- The HTTP routes of a payment plugin: the routes that the shop calls, the route that buyers return to after the
--- checkout, and the provider's webhook.
local budget = require "features.online_payments.provider.budget"
local limits = require "features.online_payments.provider.limits"
local mode = require "features.online_payments.provider.mode"
local pacing = require "features.online_payments.provider.pacing"
local rules = require "features.online_payments.checkout_rules"
local steps = require "features.online_payments.provider.steps"
local sync = require "features.online_payments.provider.sync"
local turns = require "features.online_payments.turns"

local M = {}

local ORDERS_MAX = 50
-- How many times the background job `outage` tries to ping an unreachable provider. The tries span about a week.
local OUTAGE_ATTEMPTS = 1000
-- A `start` that raises an error is tried again, with the same attempt, unless the buyer has waited this long.
local START_TRIES_MAX, START_MS_MAX = 3, 3000
local TURN_MS_MAX = turns.NEAR_MS -- A buyer whose turn is further away is told to ask again.
local RETRY_MS_MIN = 250
local RETURN_DELAY = "3s" -- How long after a provider's webhook its buyer has usually returned.
local HTTP_STATUSES = { BADARG = 400, DENIED = 403, NOTFOUND = 404, CONFLICT = 409, LIMIT = 409, TAKEN = 409,
    EXPIRED = 410, BUSY = 429 }

--- Returns an error response in the form that the shop's own routes use.
local function problem(code, detail)
    return { status = HTTP_STATUSES[code] or 503, body = { code = code, detail = detail } }
end

--- Returns the response for a command that has failed. The text of an error in the venue's code goes only to the log.
local function command_failed(ctx, code, message, shown_code)
    if code == "INTERNAL" then
        ctx.log.error("a request has failed: " .. tostring(message))
        message = "the request failed"
    end
    return problem(shown_code or code, message)
end

--- Handles an unreachable payment provider: logs the reason and returns the error response for the buyer. If the
--- provider has a `ping` function, the background job `outage` is enqueued too. That job keeps failing until the
--- provider responds to a ping, so the `doctor` command reports the outage on every node.
local function provider_unavailable(provider, ctx, why)
    ctx.log.warn("the provider is unavailable: " .. tostring(why))
    if provider.ping then pcall(ctx.enqueue, ctx, "outage", nil, { key = "outage", attempts = OUTAGE_ATTEMPTS }) end
    local response =
        problem("NOTREADY", "the payment provider is not available right now; please try again in a few minutes")
    response.body.reason = "provider_down" -- The shop repeats a request after any other NOTREADY.
    return response
end

--- Returns the fields of a payment attempt that a guest may see.
local function guest_view(attempt)
    local orders, details = json.list(), attempt.status == "open" and attempt.data or {}
    for i, part in ipairs(attempt.parts) do orders[i] = part.order end
    local status = attempt.status
    if status == "failed" and (attempt.data or {}).replaced then status = "paid" end -- It was paid in another way.
    return { payment = attempt.payment, status = status, orders = orders, amount = attempt.amount,
        currency = attempt.currency, expires_at = attempt.expires_at, processing = details.processing,
        url = not details.processing and details.url or nil, instructions = details.instructions }
end

--- Returns the HTTP response for a failed lookup of a payment. An unknown or malformed ID gives NOTFOUND. So does a nil
--- `code`, which means that the payment exists but belongs to someone else. Any other error is temporary and gives
--- NOTREADY, for example when the cluster has no leader.
local function lookup_failed(ctx, message, code)
    if code and code ~= "NOTFOUND" and code ~= "BADARG" then return command_failed(ctx, code, message, "NOTREADY") end
    return problem("NOTFOUND", "there is no such payment")
end

--- Returns the payment attempt whose ID is in the request's URL path, if it belongs to this provider. Otherwise returns
--- nil and an error response.
local function attempt_in_path(ctx, req)
    local attempt, message, code = ctx.usher.payment { req.params.payment }
    if attempt and attempt.provider == ctx.name then return attempt end
    return nil, lookup_failed(ctx, message, code)
end

--- Returns the payment attempt whose ID is in the URL path, if it is for the guest's own order. Otherwise returns nil
--- and an error response.
local function guests_attempt(ctx, req)
    local attempt, message, code = ctx.usher.payment { req.params.payment, checkout = true }
    local owner = attempt and attempt.provider == ctx.name and attempt.checkout.customer
    if owner and (owner == req.guest or (req.guests or {})[owner]) then return attempt end
    return nil, lookup_failed(ctx, message, code)
end

-- ---- Starting a payment ----

---@return CheckoutDetails
local function checkout_details(provider, ctx, req, attempt, buyer)
    return { email = buyer.email, language = buyer.language, starts_at = buyer.starts_at,
        description = "Tickets " .. attempt.parts[1].order,
        webhook_url = ("%s/x/%s/webhook"):format(req.site, ctx.name),
        return_url = ("%s/x/%s/return/%s"):format(req.site, ctx.name, attempt.payment),
        allow_slow = provider.slow_for_ms ~= nil and ctx.settings.slow_methods == true
            and ctx.now() + provider.slow_for_ms <= (buyer.starts_at or math.maxinteger) }
end

local is_down = setmetatable({}, { __mode = "k" }) -- Whether the last `start` of each provider raised an error.

--- The outcome of the provider's `start`.
---@class StartOutcome
---@field is_reached boolean False if it has raised an error.
---@field started? StartedCheckout
---@field message? string For the buyer, why the provider has rejected the payment.
---@field reason? any The provider's reason, or the error.
---@field is_forbidden? boolean
---@field pause_ms? integer Only if a rate limit has caused the error.

--- Calls the provider's `start`. One error does not turn the buyer away, and one refusal does not cost the turn. During
--- an outage, each buyer causes only one request.
---@return StartOutcome
local function try_start(provider, ctx, attempt, details, has_turn)
    local deadline, view, was_refused = ctx.now() + START_MS_MAX, budget.for_checkout(ctx, has_turn), false
    local try = 0
    while true do
        try = try + 1
        local is_reached, result, asked_ms = limits.try(ctx, function()
            local started, message, reason = provider.start(view, attempt, details)
            return { is_reached = true, started = started, message = message, reason = reason }
        end)
        limits.learn_checkouts(ctx)
        if is_reached then
            is_down[provider] = false
            return result
        end
        local failure = { is_reached = false, reason = result, pause_ms = asked_ms,
            is_forbidden = pacing.was_forbidden(view) }
        local pause_ms = math.max(pacing.retry_pause(try), failure.pause_ms or 0)
        if failure.pause_ms then
            local needs_turn = not has_turn and limits.per_second(ctx, true)
            if was_refused or needs_turn or ctx.now() + pause_ms > deadline then return failure end
            was_refused = true
        elseif is_down[provider] or try >= START_TRIES_MAX or ctx.now() > deadline then
            is_down[provider] = true
            return failure
        end
        ctx.sleep(pause_ms .. "ms")
    end
end

--- Tells a buyer, whose attempt keeps the seats, to send the same request again shortly before the turn.
local function not_yet(wait_ms)
    local response = problem("BUSY", "many buyers are paying right now; your seats stay reserved")
    local retry_ms = math.max(wait_ms - TURN_MS_MAX // 2, RETRY_MS_MIN)
    response.body.reason, response.body.retry_ms = "payment_turn", retry_ms
    response.headers = { ["Retry-After"] = tostring(retry_ms // 1000) }
    return response
end

--- Asks the provider to create a checkout for a new payment attempt, and returns the HTTP response for the buyer. If
--- no checkout is created, the attempt is closed, so that the buyer can try again at once. If the provider was
--- unreachable, the attempt is also deleted, so that it does not count toward the limit on attempts.
--- It returns nil if the provider has rejected a continued attempt, for which it may have seen other details before.
--- It returns nil and the `refusal` for steps.start if the attempt needs a new turn.
local function create_checkout(provider, ctx, req, attempt)
    local buyer = attempt.checkout
    local details, has_turn = checkout_details(provider, ctx, req, attempt, buyer), buyer.wait_ms ~= nil
    attempt.checkout = nil
    local outcome = try_start(provider, ctx, attempt, details, has_turn)
    if outcome.pause_ms then
        limits.assume_limit(ctx)
        if has_turn then ctx.log.warn("the provider allows fewer checkouts a second: " .. tostring(outcome.reason)) end
        if limits.per_second(ctx, true) then return nil, { pause_ms = outcome.pause_ms, had_turn = has_turn } end
    end
    local started = outcome.started
    if not started then
        local closed, message, code = steps.fail(ctx, attempt, { is_reached = outcome.is_reached,
            is_forbidden = outcome.is_forbidden or false, reason = outcome.reason or outcome.message })
        if not closed then return command_failed(ctx, code, message) end
        if not outcome.is_reached then return provider_unavailable(provider, ctx, outcome.reason) end
        return not attempt.already and problem("DENIED", outcome.message) or nil
    end
    local is_noted, is_test = pcall(mode.publish, provider, ctx, started.test)
    if not is_noted then return command_failed(ctx, "INTERNAL", is_test, "NOTREADY") end
    local stored, message, code = ctx.usher.set_payment { attempt.payment, reference = started.reference,
        data = { url = started.url, instructions = started.instructions, slow = details.allow_slow or nil,
            temporary_url = started.url and true, _site = started.url and req.site, test = is_test } }
    if not stored then return command_failed(ctx, code, message) end
    local is_followed, why = pcall(sync.follow_expiry, provider, ctx, stored, started)
    if not is_followed then ctx.log.warn("the next poll must extend the payment: " .. tostring(why)) end
    return { body = guest_view(stored) }
end

--- Handles a guest's request to pay for one or more orders. Reuses a matching open payment attempt, or starts a new one
--- with the provider.
local function pay(provider, ctx, req)
    local ids = type(req.json) == "table" and req.json.orders
    if type(ids) ~= "table" or #ids < 1 or #ids > ORDERS_MAX or math.type(req.json.amount) ~= "integer" then
        return problem("BADARG", "the body needs a list of `orders` and the `amount` that the buyer saw")
    end
    local orders, customers = {}, { req.guest }
    for i = 1, #ids do orders[i] = tostring(ids[i]) end
    for customer in pairs(req.guests or {}) do customers[#customers + 1] = customer ~= req.guest and customer or nil end
    ---@type WantedPayment
    local wanted = { orders = orders, amount = req.json.amount, customers = customers,
        ttl_ms = provider.ttl and provider.ttl(ctx), is_slow = provider.slow }
    local deadline = ctx.now() + pacing.RETRIES_MS_MAX
    local response
    repeat
        local attempt, message, code = steps.start(ctx, wanted)
        if code == "BUSY" and wanted.refusal then return not_yet(turns.WAIT_MS_MAX // 10) end
        -- A guest must not learn whether another guest's order exists.
        if not attempt then return command_failed(ctx, code, code == "NOTFOUND" and rules.NO_ORDER or message) end
        if attempt.reference then return { body = guest_view(attempt) } end
        local wait_ms = attempt.checkout.wait_ms or 0
        if wait_ms > TURN_MS_MAX or wanted.refusal and ctx.now() + wait_ms > deadline then return not_yet(wait_ms) end
        if wait_ms > 0 then ctx.sleep(wait_ms .. "ms") end
        response, wanted.refusal = create_checkout(provider, ctx, req, attempt)
    until response
    return response
end

-- ---- Following a payment ----

--- Responds with the status of the guest's own payment attempt. An open one also has `held_until`, the end of its first
--- hold, which is 0 if a hold has ended.
local function show_status(_, ctx, req)
    local attempt, rejection = guests_attempt(ctx, req)
    if not attempt then return rejection end
    local view = guest_view(attempt)
    view.held_until = attempt.checkout.held_until
    return { body = view }
end

--- Handles a guest's request to abandon a payment attempt. The attempt is closed unless the provider reports that the
--- guest has already paid. Errors from the provider are ignored, because the background job that polls the provider
--- still notices a later payment.
local function cancel(provider, ctx, req)
    local attempt, rejection = guests_attempt(ctx, req)
    if not attempt then return rejection end
    if attempt.status ~= "open" then return { body = guest_view(attempt) } end
    attempt.checkout = nil
    if provider.cancel and attempt.reference then pcall(provider.cancel, ctx, attempt) end
    -- Check with the provider whether the guest has already paid. If so, `expire_payment` below changes nothing.
    steps.await_question(ctx, attempt, budget.BUYER_WITHIN_MS) -- This question cannot be left for later.
    pcall(sync.attempt, provider, ctx, attempt, true)
    local closed, message, code = ctx.usher.expire_payment { attempt.payment, failed = true }
    return closed and { body = guest_view(closed) } or command_failed(ctx, code, message)
end

--- Asks the provider about the attempt of a buyer who has returned. If that is not possible now, a job asks, because
--- the usual poll waits while buyers are busy. Returns false if that job could not be added.
local function ask_for_buyer(provider, ctx, attempt)
    if steps.await_question(ctx, attempt, budget.BUYER_WITHIN_MS) then
        local synced, why, pause_ms = limits.try(ctx, sync.attempt, provider, ctx, attempt)
        if synced then return true end
        if pause_ms then limits.assume_limit(ctx) else provider_unavailable(provider, ctx, why) end
        if not limits.per_second(ctx) then return true end
    end
    local id = attempt.payment
    return (pcall(ctx.enqueue, ctx, "poll", { payment = id, notified = true }, { key = "return " .. id }))
end

--- Handles the buyer's return from the provider's checkout: updates the payment attempt and redirects to the shop. If
--- the provider cannot be asked, the shop shows the payment as still pending.
local function buyer_returns(provider, ctx, req)
    local attempt, rejection = attempt_in_path(ctx, req)
    if rejection and rejection.status == 404 then return { status = 404, body = "There is no such payment." } end
    if not (attempt and ask_for_buyer(provider, ctx, attempt)) then
        return { status = 503, headers = { Refresh = "2" }, body = "Checking your payment. Please wait." }
    end
    return { redirect = ("%s/?payment=%s&provider=%s"):format(req.site, attempt.payment, ctx.name) }
end

--- Handles the provider's webhook. The handler reads only the payment's reference from the request, and then asks the
--- provider for the payment's status. After a temporary failure, the handler responds with HTTP 503, so that the
--- provider sends the webhook again.
local function webhook(provider, ctx, req)
    local reference = provider.webhook(ctx, req)
    if reference == false then return { status = 400, body = "The signature is invalid or too old." } end
    if type(reference) ~= "string" or reference == "" then return { body = "Ignored." } end
    local attempt, message, code = ctx.usher.payment { reference, provider = ctx.name }
    if code == "NOTFOUND" or code == "BADARG" then return { body = "Ignored." } end
    if not attempt then return command_failed(ctx, code, message, "NOTREADY") end
    -- The buyer's return asks the provider the same question.
    if not budget.is_busy(ctx, reference) and steps.await_question(ctx, attempt, budget.WEBHOOK_WITHIN_MS) then
        local synced, why, pause_ms = limits.try(ctx, sync.attempt_and_returns, provider, ctx, attempt)
        if synced then return { body = "Received." } end
        if not pause_ms then return provider_unavailable(provider, ctx, why) end
        limits.assume_limit(ctx)
    end
    local id, is_paid = attempt.payment, attempt.received ~= nil
    local data = { payment = id, returns = is_paid or nil, notified = not is_paid or nil, since = ctx.now() }
    ctx:enqueue("poll", data, { delay = RETURN_DELAY })
    return { body = "Received." }
end

--- Returns the routes of a provider's plugin.
---@param provider PaymentProvider
---@return table[]
function M.routes(provider)
    -- Builds a route whose handler `run` also receives the provider. `rate` is an optional rate limit.
    local function route(method, path, access, run, rate)
        local spec = { method, path, access = access, rate = rate,
            run = function(ctx, req) return run(provider, ctx, req) end }
        -- The buyer gets a slow provider's instructions by mail. A plugin cannot declare `mails` itself.
        return run == pay and provider.slow and setmetatable(spec, { __index = { mails = true } }) or spec
    end
    local webhook_rate = 60000 -- requests per minute
    return {
        route("POST", "/pay", "guest", pay),
        route("GET", "/status/:payment", "guest", show_status),
        route("POST", "/cancel/:payment", "guest", cancel),
        route("GET", "/return/:payment", "public", buyer_returns),
        provider.webhook and route("POST", "/webhook", "public", webhook, webhook_rate),
    }
end

return M
