--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        complete = { reads = true },
        scripts = { times = "loaded", reads = { [""] = true, list = true, hooks = true } },
    },
}
