--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        ["explain-times watch"] = { reads = true },
        ["explain-times"] = { times = "from to" },
    },
}
