--- What the client knows about these commands (console/declared.lua).
---@type FeatureConsole
return {
    commands = {
        policy = { times = "now", reads = { list = true, show = true, diff = true, rehearse = true, profile = true } },
        set = { confirm = { "delete the key WHAT, because no value follows it", arguments = 1 } },
    },
}
