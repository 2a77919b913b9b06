--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        checklist = { wraps = true, reads = true },
        ["encrypt-again"] = { reads_with = "--check" },
    },
}
