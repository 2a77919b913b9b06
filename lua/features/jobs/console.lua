--- What the client knows about these commands (console/declared.lua).
---@type FeatureConsole
return {
    commands = {
        webhooks = { times = "next", reads = { [""] = true } },
    },
}
