-- Takes payments with Mollie's hosted checkout. See docs/sell/payments.md.
local money = require "usher.money"
local payments = require "usher.payments"
local time = require "usher.time"
local url = require "usher.url"

-- The methods whose money can arrive days after the checkout.
local SLOW_METHODS = { bacs = true, banktransfer = true, directdebit = true, multibanco = true, paybybank = true }
-- A payment cannot name these methods. The checkout offers Google Pay with `creditcard`, and the others require the
-- order's lines or the buyer's postal address.
local UNNAMED_METHODS = { googlepay = true, alma = true, billie = true, billink = true, in3 = true, klarna = true,
    riverty = true, voucher = true }
-- A language's first locale is its default.
local LOCALES = "en_GB en_US en_BE en_NL nl_NL nl_BE fr_FR fr_BE fr_LU de_DE de_AT de_CH de_LU es_ES ca_ES pt_PT it_IT "
    .. "nb_NO sv_SE fi_FI da_DK is_IS hu_HU pl_PL cs_CZ sk_SK lv_LV lt_LT"

-- ---- Requests ----

--- Sends a request and returns the decoded response, or nil, an error message and the HTTP status.
local function send(ctx, method, path, body, idempotency_key)
    local response = payments.send(ctx, http, { method = method, url = ctx.settings.api .. path, body = body,
        headers = { Authorization = "Bearer " .. ctx.secrets.key, ["Idempotency-Key"] = idempotency_key } })
    local is_json, decoded = pcall(json.decode, response.body)
    if response.status < 300 and is_json then return decoded end
    local reason = is_json and type(decoded) == "table" and decoded.detail or "no details"
    return nil, ("Mollie responded to %s %s with status %d: %s"):format(method, path, response.status, reason),
        response.status
end

local function request(...) return (assert(send(...))) end

--- Calls `visit` for each object of the paginated Mollie list at `path`, newest first. It stops when `visit` returns
--- false.
local function each(ctx, path, visit)
    local query = "limit=250"
    while query do
        local page = request(ctx, "GET", path .. "?" .. query)
        -- In Mollie's response, the list's name is the last segment of the path, such as "refunds".
        local list_name = path:match "%a+$"
        for _, object in ipairs(page._embedded[list_name]) do
            if visit(object) == false then return end
        end
        query = page._links.next and page._links.next.href:match "%?(.*)"
    end
end

local function path_of(reference) return "/v2/payments/" .. url.encode(reference) end

local function to_mollie(amount, currency) return { currency = currency, value = money.decimal(amount, currency) } end

local function from_mollie(amount) return amount and assert(money.parse(amount.value, amount.currency)) or 0 end

--- Returns a field of a Mollie object's metadata, or nil. The metadata need not be a table, because other programs that
--- use the Mollie account may store any JSON value there.
local function metadata_field(object, name) return type(object.metadata) == "table" and object.metadata[name] or nil end

-- ---- Payments ----

--- Returns Mollie's locale for a language tag. Without one, Mollie uses the language of the browser.
local function locale_of(language)
    local code, region = (language or ""):match "^(%a%a)%f[%A]%-?(%a*)"
    return code and (LOCALES:match(("%s_%s%%f[%%A]"):format(code:lower(), region:upper()))
        or LOCALES:match(code:lower() .. "_%u%u"))
end

--- Returns the account's methods for an attempt without the slow ones, because Mollie cannot exclude a method. If
--- Mollie does not reveal them to this key, only cards are offered.
local function quick_methods(ctx, attempt)
    local page, message, status = send(ctx, "GET", "/v2/methods?" .. url.query {
        amount = to_mollie(attempt.amount, attempt.currency), includeWallets = "applepay" })
    if status == 403 or status == 404 or status == 422 then
        ctx.log.warn(message)
        return { "creditcard" }
    end
    local quick = {}
    for _, method in ipairs(assert(page, message)._embedded.methods) do
        if not (SLOW_METHODS[method.id] or UNNAMED_METHODS[method.id]) then quick[#quick + 1] = method.id end
    end
    return quick
end

local REFUSAL = "the payment provider does not accept this payment; please contact the box office"

--- Creates a Mollie payment for a payment attempt, and returns its reference and checkout URL. Returns nil and a
--- message for the buyer if Mollie rejects it. The attempt's ID, `attempt.payment`, serves as the idempotency key.
local function start(ctx, attempt, checkout)
    local methods = not checkout.allow_slow and quick_methods(ctx, attempt) or nil
    if methods and #methods == 0 then
        local reason = "the Mollie account has no quick method for this amount; enable one, or set slow_methods"
        ctx.log.warn(reason)
        return nil, REFUSAL, reason
    end
    local payment, message, status = send(ctx, "POST", "/v2/payments", {
        amount = to_mollie(attempt.amount, attempt.currency), description = checkout.description,
        redirectUrl = checkout.return_url, webhookUrl = ctx.settings.webhooks and checkout.webhook_url or nil,
        metadata = { usher_payment = attempt.payment }, method = methods, locale = locale_of(checkout.language),
    }, attempt.payment)
    if status == 422 then -- For example, no payment method accepts the amount, or Mollie cannot reach the webhook.
        ctx.log.warn(message)
        return nil, REFUSAL, message
    end
    assert(payment, message)
    return { reference = payment.id, url = payment._links.checkout.href, test = payment.mode == "test",
        expires_at = payment.expiresAt and time.ms(payment.expiresAt) }
end

local STATUSES = { paid = "paid", expired = "expired", failed = "failed", canceled = "failed" }

--- Returns whether a Mollie payment has any refund or chargeback.
local function has_returns(payment)
    -- The charged-back amount counts whether it is reported as a positive or a negative number.
    return from_mollie(payment.amountRefunded) > 0 or from_mollie(payment.amountChargedBack) ~= 0
end

--- Asks Mollie for the current status and amount of an attempt's payment.
local function fetch(ctx, attempt)
    local payment, message, status = send(ctx, "GET", path_of(attempt.reference))
    if status == 404 then return { status = "missing" } end
    assert(payment, message)
    return { status = STATUSES[payment.status] or "open", amount = from_mollie(payment.amount),
        currency = payment.amount.currency, has_returns = has_returns(payment),
        has_chargebacks = from_mollie(payment.amountChargedBack) ~= 0,
        processing = payment.status == "pending" and SLOW_METHODS[payment.method],
        expires_at = payment.expiresAt and time.ms(payment.expiresAt) }
end

--- Cancels a payment. Mollie allows that only for some methods, and otherwise responds with an error.
local function cancel(ctx, attempt) request(ctx, "DELETE", path_of(attempt.reference)) end

--- Calls `visit` for each completed Mollie payment that Usher has created since the time `from`.
local function each_payment(ctx, from, visit)
    each(ctx, "/v2/payments", function(payment)
        -- Mollie lists the newest payment first, so the first payment older than `from` ends the iteration (by
        -- returning false). The times are compared in whole seconds.
        if time.ms(payment.createdAt) // 1000 < from // 1000 then return false end
        local attempt = metadata_field(payment, "usher_payment")
        if payment.status ~= "paid" or not attempt then return true end
        visit { reference = payment.id, attempt = attempt, amount = from_mollie(payment.amount),
            currency = payment.amount.currency, has_returns = has_returns(payment), description = payment.description }
        return true
    end)
end

-- ---- Refunds and chargebacks ----

local REFUND_STATUSES = { refunded = "made", failed = "failed", canceled = "failed" }

--- Converts a Mollie refund to the form that usher.payments expects.
local function describe_refund(refund)
    return { reference = refund.id, amount = from_mollie(refund.amount),
        status = REFUND_STATUSES[refund.status] or "pending", key = metadata_field(refund, "usher_refund"),
        cancelled = refund.status == "canceled",
        waits_for = refund.status == "queued" and "a sufficient balance at Mollie; add funds there" or nil }
end

--- Asks Mollie to make the refund that `wanted` describes.
local function refund(ctx, wanted)
    local made, message, status = send(ctx, "POST", path_of(wanted.reference) .. "/refunds",
        { amount = to_mollie(wanted.amount, wanted.currency), metadata = { usher_refund = wanted.key },
            description = "Refund " .. wanted.key:gsub("%-%d+$", "") }, -- The key starts with the order's ID.
        wanted.idempotency_key)
    if status == 409 then return { status = "pending" } end -- Mollie refunds the same amount only once an hour.
    if status == 422 then return nil, message end -- For example, gift cards and paysafecard have no refunds.
    return describe_refund(assert(made, message))
end

--- Returns all refunds of the Mollie payment with this reference.
local function refunds(ctx, reference)
    local list = {}
    each(ctx, path_of(reference) .. "/refunds", function(one) list[#list + 1] = describe_refund(one) end)
    return list
end

--- Returns all chargebacks of the Mollie payment with this reference. A chargeback has the status "made" if the money
--- was taken from the venue, or "failed" if the chargeback was reversed.
local function chargebacks(ctx, reference)
    local list = {}
    each(ctx, path_of(reference) .. "/chargebacks", function(one)
        list[#list + 1] = { reference = one.id, amount = math.abs(from_mollie(one.amount)),
            status = one.reversedAt and "failed" or "made" }
    end)
    return list
end

return plugin(payments.definition {
    name = "mollie", version = "1.2", summary = "Takes payments with Mollie",
    label = "Pay online", http = true,
    settings = {
        api = { "url", default = "https://api.mollie.com", help = "the address of Mollie's API" },
        webhooks = { "bool", default = true, help = "whether Mollie can reach the shop; if not, Usher only polls" },
    },
    secrets = { "key" }, slow_for = "14d", -- A bank transfer stays open for 12 days, and 2 more.
    ping = function(ctx) request(ctx, "GET", "/v2/payments?limit=1") end,
    start = start, fetch = fetch, cancel = cancel,
    -- Mollie does not sign webhooks. That is safe, because Usher reads only the payment's ID from the request,
    -- and then asks Mollie for the payment's status.
    webhook = function(_, req) return req.form.id end,
    refund = refund, refunds = refunds, chargebacks = chargebacks, each_payment = each_payment,
})
