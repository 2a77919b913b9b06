--- The configuration key `webhooks`.
local types = require "node.config.types"

local fail = types.fail

--- Returns the number of bytes that a secret of the form "whsec_BASE64" encodes, or 0 if it is malformed.
local function secret_bytes(secret)
    local digits, padding = secret:match "^whsec_([%w+/]+)(=*)$"
    if not digits or #padding > 2 then return 0 end
    local length = #digits + #padding
    if length % 4 ~= 0 then return 0 end
    return length // 4 * 3 - #padding
end

-- A signing secret in the format of the Standard Webhooks specification. The error message must not reveal the value.
local webhook_secret = {
    name = "string",
    check = function(path, value)
        local bytes = secret_bytes(types.expect(path, value, "string"))
        if bytes < 24 or bytes > 64 then
            fail(path, "is not a valid secret; generate one with: echo whsec_$(head -c 32 /dev/urandom | base64)")
        end
        return value
    end,
}

local WEBHOOK_EVENTS = { "held", "booked", "released", "expired", "cancelled", "moved", "changed", "served", "event" }
-- All kinds of webhook messages. Messages about payments, refunds and check-ins are sent only to a webhook that lists
-- them in its `events`.
local ALL_WEBHOOK_EVENTS = table.move({ "admitted", "payment", "refund_owed", "refund" }, 1, 4, #WEBHOOK_EVENTS + 1,
    { table.unpack(WEBHOOK_EVENTS) })

local webhook = types.record {
    { "url", types.url, required = '"https://shop.example/usher"', help = "The URL that receives the messages." },
    types.CA,
    { "secret", types.with_short_form("string or list", types.list(webhook_secret, { nonempty = true }),
        function(path, value) return type(value) == "table" and value or { webhook_secret.check(path, value) } end),
        required = 'env "SOME_VARIABLE"', show = false, rotates = true,
        help = "The signing secret: `whsec_` followed by 24 to 64 bytes in base64. With a list, each message is "
            .. "signed with every secret, so that you can rotate them." },
    { "events", types.list(types.choice("webhook event", ALL_WEBHOOK_EVENTS), { nonempty = true }),
        default = WEBHOOK_EVENTS, default_text = "all except `admitted`, `payment`, `refund_owed` and `refund`",
        show_default = true, example = '{ "booked", "cancelled" }', help = "The events to deliver." },
}

---@type FeatureConfig
return {
    order = 70,
    { "webhooks", types.map(webhook, function(name) return name:find "^[%w_-]+$" and #name <= 32 end,
        "a webhook needs a name of up to 32 letters, digits, `_` and `-`: write shop = { ... }"),
        show = types.unless_empty, help = "The servers that are notified about orders and events." },
}
