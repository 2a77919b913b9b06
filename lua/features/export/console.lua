--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        sql = { has_chosen_columns = true },
    },
}
