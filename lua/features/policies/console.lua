--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    text = function(context, value)
        local is_rehearsal = value.not_rebuilt and value.refused_now and value.serving
        if not is_rehearsal or context.piped then return nil end
        return require("console.output.rehearsal_text").text(value)
    end,
    commands = {
        policy = { times = "now", reads_with = "--check",
            reads = { [""] = true, list = true, show = true, check = true, test = true, diff = true, rehearse = true,
                profile = true, explore = true, requests = true, debug = true, download = true } },
        ["rehearse-policy-settings"] = { reads = true },
        set = { confirm = { "delete the key WHAT, because no value follows it", arguments = 1 } },
    },
}
