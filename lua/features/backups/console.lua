--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = { ["backup-verify"] = { adds_dry_run = true, writes_with = { ["--repair"] = true } } },
}
