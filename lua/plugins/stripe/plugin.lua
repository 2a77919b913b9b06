-- Takes payments with Stripe Checkout. See docs/sell/payments.md.
local crypto = require "usher.crypto"
local payments = require "usher.payments"
local url = require "usher.url"

-- Every request specifies this version of Stripe's API, so the Stripe account's default version does not matter.
local API_VERSION = "2025-09-30.clover"
local TOLERANCE_SECONDS = 300
local SESSION_TTL = "35m" -- How long a Stripe checkout page stays open. Stripe's minimum is 30 minutes.
-- Bank debits, transfers and vouchers, whose money arrives days after the checkout.
local SLOW_METHODS = { "acss_debit", "au_becs_debit", "bacs_debit", "boleto", "customer_balance", "konbini",
    "multibanco", "nz_bank_account", "oxxo", "sepa_debit", "sofort", "us_bank_account" }
local LOCALES = " bg cs da de el en en-GB es es-419 et fi fil fr fr-CA hr hu id it ja ko lt lv ms mt nb nl pl pt pt-BR "
    .. "ro ru sk sl sv th tr vi zh zh-HK zh-TW "

-- ---- Requests ----

--- Sends a request and returns the decoded response, or nil, an error message, the HTTP status and Stripe's error.
local function send(ctx, method, path, fields, idempotency_key)
    local query = url.query(fields or {})
    -- A GET request has the fields in its URL, and a POST request has them in its body.
    local url_suffix = method == "GET" and query ~= "" and "?" .. query or ""
    local response = payments.send(ctx, http, {
        method = method, body = method == "POST" and query or nil,
        url = ctx.settings.api .. path .. url_suffix,
        headers = { Authorization = "Bearer " .. ctx.secrets.key, ["Stripe-Version"] = API_VERSION,
            ["Content-Type"] = "application/x-www-form-urlencoded", ["Idempotency-Key"] = idempotency_key },
    })
    local is_json, body = pcall(json.decode, response.body)
    if response.status == 200 and is_json then return body end
    local problem = is_json and type(body) == "table" and body.error
    local reason = problem and problem.message or "no details"
    return nil, ("Stripe responded to %s %s with status %d: %s"):format(method, path, response.status, reason),
        response.status, problem or {}
end

local function request(...) return (assert(send(...))) end

--- Calls `visit` for each object of the paginated Stripe list at `path`. `filter` has the query parameters.
local function each(ctx, path, filter, visit)
    filter.limit = 100
    repeat
        local page = request(ctx, "GET", path, filter)
        for _, object in ipairs(page.data) do
            visit(object)
            filter.starting_after = object.id
        end
    until not page.has_more
end

-- ---- Amounts ----

-- For these currencies, Stripe's unit differs from the minor unit of ISO 4217. Each entry gives the same amount of
-- money in both units. For example, 100 in Stripe's unit for ISK equals 1 minor unit.
local SCALES = { ISK = { stripe = 100, minor = 1 }, UGX = { stripe = 100, minor = 1 },
    MGA = { stripe = 1, minor = 100 } }

--- Converts an amount in minor units to Stripe's unit, which differs for a few currencies.
local function to_stripe(amount, currency)
    local scale = SCALES[currency] or { stripe = 1, minor = 1 }
    if amount * scale.stripe % scale.minor ~= 0 then error("Stripe accepts only whole amounts of " .. currency, 0) end
    return amount * scale.stripe // scale.minor
end

--- Converts an amount in Stripe's unit to minor units.
local function from_stripe(amount, currency)
    local scale = SCALES[currency:upper()] or { stripe = 1, minor = 1 }
    return amount * scale.minor // scale.stripe
end

-- ---- Payments ----

--- Returns Stripe's locale for a language tag. Without one, Stripe uses the language of the browser.
local function locale_of(language)
    for _, tag in ipairs { language or "", (language or ""):match "^%a*":lower() } do
        if LOCALES:find(" " .. tag .. " ", 1, true) then return tag end
    end
end

--- Creates a Stripe Checkout session for a payment attempt, and returns its reference and URL. Returns nil and a
--- message for the buyer if Stripe rejects it. The attempt's ID, `attempt.payment`, serves as the idempotency key.
local function start(ctx, attempt, checkout)
    local fields = {
        mode = "payment", client_reference_id = attempt.payment, customer_email = checkout.email,
        success_url = checkout.return_url, cancel_url = checkout.return_url, expires_at = attempt.expires_at // 1000,
        locale = locale_of(checkout.language),
        -- A new account otherwise makes Stripe the seller, which requires a tax code and adds tax to the price.
        managed_payments = { enabled = false },
        excluded_payment_method_types = not checkout.allow_slow and SLOW_METHODS or nil,
        -- Stripe allows no negative line items for discounts, so the whole amount is sent as one item.
        line_items = { { quantity = 1, price_data = { currency = attempt.currency:lower(),
            unit_amount = to_stripe(attempt.amount, attempt.currency),
            product_data = { name = checkout.description } } } },
        payment_intent_data = { description = checkout.description, metadata = { usher_payment = attempt.payment } },
    }
    local session, message, status, problem = send(ctx, "POST", "/v1/checkout/sessions", fields, attempt.payment)
    if problem and problem.code == "email_invalid" then -- Stripe's page then asks the buyer for an address.
        fields.customer_email = nil
        session, message, status = send(ctx, "POST", "/v1/checkout/sessions", fields, attempt.payment .. "-2")
    end
    if status == 400 then -- For example, the amount is below Stripe's minimum.
        ctx.log.warn(message)
        return nil, "the payment provider does not accept this payment; please contact the box office", message
    end
    assert(session, message)
    return { reference = session.id, url = session.url, test = session.livemode == false }
end

local function has_returns(charge) return charge.amount_refunded > 0 or charge.disputed end

--- Asks Stripe whether an attempt's Checkout session is open, paid, failed or expired.
local function fetch(ctx, attempt)
    local session, message, status = send(ctx, "GET", "/v1/checkout/sessions/" .. url.encode(attempt.reference),
        { expand = { "payment_intent.latest_charge" } })
    if status == 404 then return { status = "missing" } end
    assert(session, message)
    local intent = session.payment_intent or {}
    if session.payment_status == "paid" then
        return { status = "paid", reference = intent.id, currency = session.currency:upper(),
            amount = from_stripe(session.amount_total, session.currency),
            has_returns = intent.latest_charge and has_returns(intent.latest_charge),
            has_chargebacks = intent.latest_charge and intent.latest_charge.disputed }
    end
    if session.status == "expired" then return { status = "expired" } end
    -- With a bank debit, the Checkout session is "complete" at once, but the payment succeeds or fails days later.
    local has_failed = intent.status == "requires_payment_method" or intent.status == "canceled"
    if session.status ~= "complete" then return { status = "open" } end
    return has_failed and { status = "failed" } or { status = "open", processing = true }
end

--- Expires an attempt's Checkout session, so that it can no longer be paid.
local function cancel(ctx, attempt)
    request(ctx, "POST", "/v1/checkout/sessions/" .. url.encode(attempt.reference) .. "/expire")
end

--- Calls `visit` for each successful Stripe charge that Usher has created since the time `from`.
local function each_payment(ctx, from, visit)
    each(ctx, "/v1/charges", { created = { gte = from // 1000 } }, function(charge)
        local attempt = (charge.metadata or {}).usher_payment
        if charge.status ~= "succeeded" or not attempt then return end
        visit { reference = charge.payment_intent, attempt = attempt, currency = charge.currency:upper(),
            amount = from_stripe(charge.amount, charge.currency), has_returns = has_returns(charge),
            description = charge.description, email = (charge.billing_details or {}).email }
    end)
end

-- ---- Refunds and disputes ----

local REFUND_STATUSES = { succeeded = "made", failed = "failed", canceled = "failed" }

--- Converts a Stripe refund to the form that usher.payments expects.
local function describe_refund(refund)
    return { reference = refund.id, amount = from_stripe(refund.amount, refund.currency),
        status = REFUND_STATUSES[refund.status] or "pending", key = (refund.metadata or {}).usher_refund,
        disputed = refund.failure_reason == "charge_for_pending_refund_disputed",
        cancelled = refund.status == "canceled" }
end

-- The errors after which a later try can succeed, or finds that the buyer already has the money.
local PASSING_ERRORS = { balance_insufficient = true, charge_already_refunded = true, charge_disputed = true,
    refund_disputed_payment = true, idempotency_error = true }

--- Asks Stripe to make the refund that `wanted` describes. Returns the refund in the form that usher.payments expects.
local function refund(ctx, wanted)
    local made, message, status, problem = send(ctx, "POST", "/v1/refunds", { payment_intent = wanted.reference,
        amount = to_stripe(wanted.amount, wanted.currency), metadata = { usher_refund = wanted.key } },
        wanted.idempotency_key)
    if problem and (status == 400 or status == 402) and not PASSING_ERRORS[problem.code or problem.type] then
        return nil, message
    end
    return describe_refund(assert(made, message))
end

--- Returns all refunds of the Stripe payment intent with this reference.
local function refunds(ctx, reference)
    local list = {}
    each(ctx, "/v1/refunds", { payment_intent = reference }, function(one) list[#list + 1] = describe_refund(one) end)
    return list
end

-- Maps the status of a Stripe dispute to Usher's chargeback status. "made" means that the money was taken from the
-- venue, which Stripe does as soon as a dispute opens. "failed" means that the venue has the money. Apart from
-- "prevented", Stripe's other statuses belong to open inquiries, which move no money.
local DISPUTE_STATUSES = { needs_response = "made", under_review = "made", lost = "made", won = "failed",
    warning_closed = "failed" }

--- Stripe prevents a dispute by blocking it, or by paying the buyer back. Only its balance transactions tell which.
local function status_of(dispute)
    if dispute.status ~= "prevented" then return DISPUTE_STATUSES[dispute.status] or "pending" end
    local change = 0
    for _, one in ipairs(dispute.balance_transactions or {}) do change = change + one.amount end
    return change < 0 and "made" or "failed"
end

--- Returns all disputes of the Stripe payment intent with this reference.
local function chargebacks(ctx, reference)
    local list = {}
    each(ctx, "/v1/disputes", { payment_intent = reference }, function(dispute)
        list[#list + 1] = { reference = dispute.id, amount = from_stripe(dispute.amount, dispute.currency),
            status = status_of(dispute) }
    end)
    return list
end

-- ---- Webhooks ----

--- Returns whether the header Stripe-Signature is recent and matches the body. While the signing secret is being
--- replaced, the header has several signatures.
local function is_signed(secret, req)
    -- The header has the form "t=SECONDS,v1=SIGNATURE,...". With a comma in front, every field starts with a comma.
    local header = "," .. (req.headers["stripe-signature"] or "")
    local seconds = header:match ",%s*t=(%d+)"
    if not seconds or math.abs(now() // 1000 - tonumber(seconds)) > TOLERANCE_SECONDS then return false end
    local expected = crypto.hex(crypto.hmac_sha256(secret, seconds .. "." .. req.body))
    for signature in header:gmatch ",%s*v1=(%x+)" do
        if crypto.equal(signature, expected) then return true end
    end
    return false
end

--- Returns the ID of the Checkout session or payment intent that a Stripe webhook request is about. Returns false if
--- the request's signature is invalid or no signing secret is set. Only the ID is used, because the format of the
--- other fields depends on Stripe's API version.
local function webhook(ctx, req)
    if not ctx.secrets.webhook_secret or not is_signed(ctx.secrets.webhook_secret, req) then return false end
    local object = ((req.json or {}).data or {}).object or {}
    -- Stripe gives an object's type in the field `object`.
    return object.object == "checkout.session" and object.id or object.payment_intent
end

return plugin(payments.definition {
    name = "stripe", version = "1.2", summary = "Takes payments with Stripe Checkout",
    label = "Card", http = true, checkouts_per_second = 25, -- Stripe's limit for each endpoint.
    settings = { api = { "url", default = "https://api.stripe.com", help = "the address of Stripe's API" } },
    secrets = { "key", "webhook_secret?" },
    ttl = function() return SESSION_TTL end, slow_for = "14d",
    ping = function(ctx) request(ctx, "GET", "/v1/charges", { limit = 1 }) end,
    start = start, fetch = fetch, cancel = cancel, webhook = webhook,
    refund = refund, refunds = refunds, chargebacks = chargebacks, each_payment = each_payment,
})
