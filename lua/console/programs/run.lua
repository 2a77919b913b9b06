--- Implements `usher run`, which runs a script on a node and exits with the script's status.
local cluster = require "console.connection.cluster"
local native = require "console.native"
local options = require "console.scripts.options"
local own_node = require "console.connection.own_node"
local printers = require "console.output.printer"
local program = require "console.program"
local script_file = require "console.scripts.file"
local script_run = require "console.scripts.run"

local function run(o)
    cluster.resolve(o)
    local line, mistake = options.parse(o.args)
    if mistake then program.usage_error(o, mistake) end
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

local USAGE = "usher run [--dry-run|--review] [--resume RUN] SCRIPT.lua [ARG...] [--at ADDR] [-w FORMAT] [-- ARG...]\n"

---@type Program
return {
    position = 30,
    usage = USAGE,
    help = USAGE .. [[
Runs a script on a node. Before `usher "0.8"`, these options must come before the script's name:
  --dry-run           list what it would change, and change nothing
  --review            sum up a dry run, ask, and then do at most that
  --yes               with --review, do not ask
  --max-writes N      stop before it makes more writes
  --max-money AMOUNT  stop before it moves more money, in minor units
  --resume RUN        finish an interrupted run, which `usher runs` lists
  --element old|new   with --resume and corrected input: what the interrupted unit goes on with
  --again             start unfinished work from the beginning
]],
    run = run,
}
