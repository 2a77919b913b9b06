local function nothing() end

return plugin(require("usher.payments").definition {
    name = "full-provider", label = "Card", http = true, secrets = { "key", "webhook_secret?" },
    start = nothing, fetch = nothing, ttl = nothing, ping = nothing, cancel = nothing, webhook = nothing,
    refund = nothing, refunds = nothing, chargebacks = nothing, each_payment = nothing,
})
