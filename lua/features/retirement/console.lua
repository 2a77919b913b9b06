--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        ["retirements retire-plan"] = { times = "before" },
    },
}
