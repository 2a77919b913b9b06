--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        ["cancel-event uncancel-event"] = { in_scratch = true },
        ["removed-events"] = { times = "restorable_until" },
        ["cancel-event"] = {
            times = "restorable_until",
            confirm = { "call off event WHAT and refund its buyers", dry_run = true },
        },
    },
}
