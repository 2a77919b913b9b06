--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        settings = { reads = true },
        ["settings-set"] = { reads_with = "--check" },
    },
}
