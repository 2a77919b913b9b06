--- Implements `usher node`, which runs node N of a profile.
local native = require "console.native"
local node_choice = require "console.machine.node_choice"
local own_data = require "console.machine.own_data"
local program = require "console.program"

---@type Program
return {
    position = 10, client = "config file user", since = "0.1.0", summary = "Run a node",
    description = "Runs one node of a profile until it receives SIGTERM or Ctrl-C. In a terminal it also opens a "
        .. "console, where Ctrl-C must be pressed twice at an empty prompt. The word `node` may be left out, as in "
        .. "`usher --id 0`. SIGHUP runs `reload` and `scripts reload`, and reloads the TLS certificate. `--user` is "
        .. "the user for the console and for `--rebuild`.",
    example = "usher node --id 0",
    options = {
        { "id", "string", required = true, meta = "N",
            help = "the position of the node's address in the profile's `nodes`, starting at 0. If that address is not "
            .. "this machine's, and the machine has the data of one other node, that node starts" },
        { "data", "file", meta = "DIR", help = "the node's data directory. Defaults to `data/PROFILE/ADDRESS`" },
        { "no-console", "bool", help = "do not open a console" },
        { "found", "bool", help = "bootstrap a new cluster with only a majority of the profile's nodes. Add the others "
            .. "later. A single node needs it if it has had data before" },
        { "rebuild", "bool", help = "move a damaged data directory aside, and get the data from the other nodes" },
        { "copy", "bool", help = "make the node a [copy](../operate/copies.md), until `usher promote`" },
        { "moved", "bool", help = "declare that the data has [moved](../operate/copies.md#move-a-server) here, and "
            .. "replaces its original" },
        { "raise-level", "bool", key = "raises_level",
            help = "open data whose feature level is held below 9, and raise it to 9" },
        { "shift-ports", "string", key = "shift", meta = "N", help = "add N to every port in the profile" },
    },
    run = function(o)
        native.ignore_output_errors() -- A node must keep running even if writing to stdout fails.
        local profile, id, directory = node_choice.find(o, own_data.position)
        for _, warning in ipairs(profile.warnings) do program.note("warning: " .. warning) end
        -- A demo whose ports are in use starts another cluster beside its earlier one.
        o.found = o.found or #profile.nodes == 1 and os.getenv(node_choice.DEMO_VARIABLE) ~= nil
        program.amending(program.as_wrong_name, native.adopt_owner, directory)
        if not (o.found or o.shift or os.getenv(node_choice.DEMO_VARIABLE)) then
            program.amending(program.as_failure, own_data.check_not_moved, o, profile, id, directory)
            if not o.rebuild then program.amending(program.as_failure, own_data.check_not_lost, profile, directory) end
        end
        require("console.machine.moved_or_copied").before_start(o, directory)
        local rebuild = require "console.machine.rebuild"
        o.rejoin = program.amending(program.as_failure, o.rebuild and rebuild.prepare or rebuild.pending_join, o,
            profile, id, directory)
        program.amending(program.as_failure, native.run_node, profile, id, directory, o)
    end,
}
