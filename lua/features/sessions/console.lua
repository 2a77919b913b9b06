--- What the client knows about these commands (console/declared.lua).
---@type FeatureConsole
return {
    commands = {
        complete = { reads = true },
        scripts = { times = "loaded", reads = { [""] = true, list = true, hooks = true } },
    },
}
