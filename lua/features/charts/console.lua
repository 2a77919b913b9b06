--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        ["remove-chart"] = { confirm = { "delete the chart WHAT" } },
    },
}
