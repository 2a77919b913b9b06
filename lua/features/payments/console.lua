--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        ledger = { columns = "entry order kind amount currency method at event refund_owed",
            deciding = "refund_owed open",
            columns_with = { ["--owed"] = "order open refund_owed currency automatic event at entry" } },
    },
}
