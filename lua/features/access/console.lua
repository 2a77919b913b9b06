--- What the client knows about these commands (console/declared.lua).
---@type FeatureConsole
return {
    commands = {
        ["invite people key"] = { times = "created" },
        ["login-change"] = { times = "now" },
        permissions = { reads = true },
    },
}
