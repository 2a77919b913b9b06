--- Implements `usher node`, which runs node N of a profile.
local native = require "console.native"
local node_choice = require "console.machine.node_choice"
local own_data = require "console.machine.own_data"
local program = require "console.program"

---@type Program
return {
    position = 10,
    usage = "usher node --id N [--config PROFILE] [--file config.lua] [--data DIR] [--no-console] [--user NAME] "
        .. "[--found] [--rebuild] [--copy] [--raise-level] [--shift-ports N]\n",
    options = { ["--id"] = "id", ["--config"] = "profile", ["--file"] = "file", ["--data"] = "data",
        ["--no-console"] = "no_console?", ["--found"] = "found?", ["--rebuild"] = "rebuild?", ["--user"] = "user",
        ["--copy"] = "copy?", ["--raise-level"] = "raises_level?", ["--shift-ports"] = "shift" },
    run = function(o)
        native.ignore_output_errors() -- A node must keep running even if writing to stdout fails.
        if o.args[1] then program.usage_error(o, "node does not accept the argument " .. o.args[1]) end
        if not o.id then
            program.usage_error(o, "node needs --id N, the position of its address in the profile, starting at 0")
        end
        local profile, id, directory = node_choice.find(o, own_data.position)
        for _, warning in ipairs(profile.warnings) do program.note("warning: " .. warning) end
        -- A demo whose ports are in use starts another cluster beside its earlier one.
        o.found = o.found or #profile.nodes == 1 and os.getenv(node_choice.DEMO_VARIABLE) ~= nil
        program.amending(program.as_wrong_name, native.adopt_owner, directory)
        if not (o.found or o.shift or os.getenv(node_choice.DEMO_VARIABLE)) then
            program.amending(program.as_failure, own_data.check_not_moved, o, profile, id, directory)
        end
        local moved_or_copied = require "console.machine.moved_or_copied"
        if o.copy then moved_or_copied.mark_as_copy(directory) else moved_or_copied.ask(directory) end
        o.rejoin = o.rebuild
            and program.amending(program.as_failure, require("console.machine.rebuild").prepare, o, profile, id,
                directory)
        program.amending(program.as_failure, native.run_node, profile, id, directory, o)
    end,
}
