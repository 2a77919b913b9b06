--- What the client knows about these commands (base/console_declarations.lua).
---@type FeatureConsole
return {
    commands = {
        key = { confirm = { "revoke the key WHAT", verb = "revoke" } },
        people = { confirm = { "remove the login of WHAT", verb = "remove" } },
        commands = { columns = "name access summary" },
        audit = { columns = "number time user kind action subject details" },
        ["invite people key"] = { times = "created" },
        ["login-change"] = { times = "now" },
        ["people key"] = { reads = { [""] = true, list = true } },
        permissions = { reads = true },
    },
}
