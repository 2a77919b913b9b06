--- Implements `usher run`, which runs a script on a node and exits with the script's status.
local cluster = require "console.connection.cluster"
local kept_runs = require "console.scripts.kept_runs"
local native = require "console.native"
local options = require "console.scripts.options"
local own_node = require "console.connection.own_node"
local printers = require "console.output.printer"
local program = require "console.program"
local script_file = require "console.scripts.file"
local script_run = require "console.scripts.run"

local function run(o)
    local line = kept_runs.recall(o, options.parse(o.words, o.word))
    cluster.resolve(o)
    local script = script_file.of_line(line)
    local printer = printers.new(o.format)
    local hooks = printer:hooks()
    function hooks.on_waiting()
        program.note "still waiting for the node to stop the script; press Ctrl-C again to quit"
    end
    local connection <close> = cluster.connect(o)
    if own_node.is_elsewhere(o, connection) and o.own[1] then
        program.note(("there is no connection to this machine's node, so the script runs on %s")
            :format(connection:address()))
    end
    local caught <close>, why = native.catch_interrupts()
    if not caught then program.fail("INTERNAL", why --[[@as string]]) end
    local status, problem, note = script_run(o, connection, script, hooks, printer, io.stdin)
    if problem then program.report(problem) end
    if note then program.note(note) end
    return status < 0 and program.FAILED or status
end

local definition = require("base.collections").copy(options.FORM) ---@type Program
definition.position, definition.is_raw, definition.run = 30, true, run
return definition
