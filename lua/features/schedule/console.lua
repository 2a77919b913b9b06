--- What the client knows about these commands (console/declared.lua).
---@type FeatureConsole
return {
    commands = {
        events = { columns = "event title starts_at status free held booked blocked chart" },
        ["remove-event"] = {
            confirm = { "cancel every order of event WHAT and remove it", option = "cancel-orders", dry_run = true },
        },
    },
}
