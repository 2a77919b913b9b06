--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        ["remove-language"] = { confirm = { "delete the translations of the language WHAT" } },
    },
}
