--- What the client knows about these commands (console/declared.lua).
---@type FeatureConsole
return {
    commands = {
        ["explain-times watch"] = { reads = true },
    },
}
