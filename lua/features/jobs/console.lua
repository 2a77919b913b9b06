--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        jobs = { reads = { [""] = true, list = true, show = true },
            confirm = { "delete the jobs that WHAT selects, without running them", verb = "drop" } },
        webhooks = { times = "next", reads = true, writes_with = { ["--retry"] = true, ["--test"] = true } },
    },
}
