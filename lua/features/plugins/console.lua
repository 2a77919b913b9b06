--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        ["plugin-checks"] = { wraps = true },
        plugins = { columns = "name version enabled revision error summary", deciding = "error" },
        ["plugin-set"] = { confirm = { "delete data of the plugin WHAT, because no value follows", arguments = 2 } },
        ["plugin plugins plugin-changes install-plugin change-plugin"] = { times = "kept_until undo_until" },
        ["deploy-together rehearse-together"] = { times = "kept_until" },
        ["rehearse-together"] = { reads = true },
        ["change-plugin"] = { confirm = { "delete the plugin WHAT with all its data", option = "purge" } },
        plugin = { reads_with = "--check",
            confirm = { "delete the plugin WHAT with all its data", verb = "remove", option = "purge" },
            reads = { [""] = true, list = true, show = true, check = true, rehearse = true } },
    },
}
