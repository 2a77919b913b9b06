--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        ["expire-payment payment payments set-payment settle start-payment transfer-received"] = {
            times = "held_until",
        },
        transfers = {
            csv = "reference payment status orders name amount due refund_owed currency expires_at instalments"
                .. " lapsed",
        },
        ["latest-payment"] = { csv = "order payment provider status" },
        ["import-statement"] = { files = "text", reads = true, writes_with = { ["--record"] = true } },
        reconcile = {
            adds_dry_run = true, writes_with = { ["--record"] = true, ["--refund"] = true },
            confirm = { "refund every payment that has no order, and cancel refunded bookings", option = "refund" },
        },
    },
}
