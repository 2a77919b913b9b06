--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        policy = { times = "now", reads = { list = true, show = true, diff = true, rehearse = true, profile = true } },
        set = { confirm = { "delete the key WHAT, because no value follows it", arguments = 1 } },
    },
}
