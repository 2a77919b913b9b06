--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        search = { in_scratch = true, deciding = "customer",
            columns = "order status name event seats price currency customer" },
        orders = { columns = "order event status customer seats price currency balance expires_at",
            deciding = "balance" },
        ["orders my-orders"] = { day = "booked_at" },
    },
}
