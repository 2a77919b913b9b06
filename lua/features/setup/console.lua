--- What the client knows about these commands (console/declared.lua).
---@type FeatureConsole
return {
    commands = {
        checklist = { wraps = true },
    },
}
