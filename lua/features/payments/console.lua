--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        ledger = { columns = "entry order kind at method amount currency event refund_owed",
            deciding = "amount open",
            columns_with = { ["--owed"] = "order open refund_owed currency automatic event at entry" } },
    },
}
