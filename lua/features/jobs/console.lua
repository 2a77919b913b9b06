--- What the client knows about these commands (console/declared.lua).
---@type FeatureConsole
return {
    commands = {
        jobs = { reads = { [""] = true, list = true, show = true } },
        webhooks = { times = "next", reads = { [""] = true } },
    },
}
