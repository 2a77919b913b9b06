--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        ["undo-import"] = { reads = true, writes_with = { ["--write"] = true },
            confirm = { "delete the imported WHAT", option = "write" } },
        ["exchange-gift-card"] = {
            times = "from to",
            csv = "code kind declared counter_only used left amount percent per uses unlimited per_customer per_event"
                .. " events price_list from to currency text uncertain list order item status loss index categories",
        },
        ["import-booking"] = { csv = "order status already index", csv_key = "already" },
    },
}
