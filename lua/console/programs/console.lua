--- Implements `usher console`.
local cluster = require "console.connection.cluster"
local program = require "console.program"

---@type Program
return {
    position = 20, since = "0.1.0", summary = "Type commands and Lua",
    description = "Opens an interactive [console](../program/console.md) that accepts commands and "
        .. "Lua.",
    example = "usher console -c events -c '= #usher.events()'",
    args = { { "addr", "string", optional = true, help = "the nodes to connect to, as for `--at`" } },
    options = {
        { "c", "string", many = true, key = "commands", meta = "COMMAND",
            help = "run this line and exit instead of prompting. May be repeated" },
        { "read-only", "bool", help = "refuse every write, also from Lua" },
    },
    run = function(o)
        if not o.at and o.args[1] and o.args[1]:find ":" then o.at = table.remove(o.args, 1) end
        cluster.resolve(o)
        if o.args[1] then program.usage_error(o, "console accepts only one ADDR; unexpected argument " .. o.args[1]) end
        return require("console.prompt.session").run(o)
    end,
}
