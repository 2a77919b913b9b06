--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        ledger = { columns = "entry order kind amount currency method at event refund_owed" },
    },
}
