-- Lets buyers pay by bank transfer until a deadline. Staff record the money with `transfer-received` when it arrives.
-- See docs/sell/payments.md.

--- Returns a creditor reference (ISO 11649) for an attempt. Its check digits let banks catch a typing error.
local function creditor_reference(attempt_id)
    local body, remainder = attempt_id:sub(-12), 0
    -- Compute the check digits as the standard prescribes. Append "RF00" to the body, and replace each letter with two
    -- digits (A = 10 to Z = 35). The check digits are 98 minus the remainder of the resulting number modulo 97.
    for char in (body .. "RF00"):gmatch "." do
        local value = tonumber(char, 36)
        remainder = (remainder * (value < 10 and 10 or 100) + value) % 97
    end
    return ("RF%02d%s"):format(98 - remainder, body)
end

--- Returns the bank transfer instructions for a payment attempt. Returns nil and a message if the event starts before
--- the payment deadline.
local function start(ctx, attempt, checkout)
    if checkout.starts_at and checkout.starts_at < attempt.expires_at then
        return nil, "the event is too soon for a bank transfer; please choose another way to pay"
    end
    local reference, account = creditor_reference(attempt.payment), ctx.settings
    return { reference = reference, instructions = { holder = account.holder, iban = account.iban, bic = account.bic,
        reference = reference, amount = attempt.amount, currency = attempt.currency, ["until"] = attempt.expires_at } }
end

--- Reports a payment attempt as open until its deadline, and as expired afterward. There is no provider to query,
--- because staff record the transfers.
local function fetch(_, attempt)
    local is_open = attempt.status == "open" and attempt.expires_at > now()
    return { status = is_open and "open" or "expired" }
end

return plugin(require("usher.payments").definition {
    name = "transfer", version = "1.1", summary = "Takes payments by bank transfer", label = "Bank transfer",
    settings = {
        holder = { "string", help = "the name of the account's holder" },
        iban = { "iban", help = "the account's IBAN" },
        bic = { "bic", optional = true, help = "the bank's BIC" },
        deadline = { "duration", default = "7d", help = "how long the seats are held, at most 30 days" },
        poll = { "duration", default = "1h", help = "how often to check whether the deadline has passed" },
    },
    slow = true, ttl = function(ctx) return ctx.settings.deadline .. "ms" end,
    start = start, fetch = fetch,
})
