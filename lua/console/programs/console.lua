--- Implements `usher console`.
local cluster = require "console.connection.cluster"
local formats = require "console.output.formats"
local program = require "console.program"

---@type Program
return {
    position = 20,
    usage = "usher console [ADDR] [-c COMMAND]... [--stop-on-error] [--read-only] [-w " .. formats.USAGE .. "]\n",
    options = setmetatable({ ["-c"] = "commands*", ["--stop-on-error"] = "stop_on_error?",
        ["--read-only"] = "read_only?" }, { __index = program.CLIENT_OPTIONS }),
    run = function(o)
        if not o.at and o.args[1] and o.args[1]:find ":" then o.at = table.remove(o.args, 1) end
        cluster.resolve(o)
        if o.args[1] then program.usage_error(o, "console accepts only one ADDR; unexpected argument " .. o.args[1]) end
        return require("console.prompt.session").run(o)
    end,
}
