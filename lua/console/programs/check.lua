--- Implements `usher check DATADIR`, which reports what a stopped node's files contain and whether they are intact. The
--- exit status is 1 if they are damaged, in use or unreadable.
local host = require "base.host"
local native = require "console.native"
local ordered = require "console.output.ordered_json"
local printers = require "console.output.printer"
local program = require "console.program"

-- The node and its cluster, then what the files contain, and then the result of the check.
local COLUMNS = { "directory", "node", "address", "cluster", "members", "term", "vote", "vote_copies", "segments",
    "entries", "first_index", "last_index", "last_term", "log_bytes", "torn_bytes", "snapshots", "index", "digest",
    "charts", "events", "seats", "orders_live", "orders_ended", "kv", "results", "unfinished", "other_files", "result",
    "damage" }

local KEYS = "directory #node address #cluster term #vote vote_copies segments entries first_index last_index "
    .. "last_term log_bytes torn_bytes snapshots members index #digest charts events seats orders_live orders_ended kv "
    .. "results unfinished other_files result damage"

--- Returns the damage and the report. Partly written files and unknown files are not damage.
local function check(directory)
    local found, others, messages = native.inspect_data(directory, true), {}, {}
    for name in found.others:gmatch "[^\0]+" do others[#others + 1] = name end
    for i, problem in ipairs(found.problems) do messages[i] = problem.message end
    if found.cluster == 0 then found.cluster = ordered.NULL end
    if found.vote == 0 then found.vote = ordered.NULL end
    found.directory, found.node, found.index = directory, found.node or ordered.NULL, found.index or ordered.NULL
    found.last_index = found.first_index and found.first_index + found.entries - 1
    found.snapshots = ordered.list(found.snapshots, "index term bytes whole")
    found.members = found.members and { json = found.members }
    found.other_files = others[1] and ordered.list(others)
    found.result, found.damage = messages[1] and "damaged" or "good", messages[1] and ordered.list(messages)
    return found.problems, "{" .. ordered.members(found, KEYS) .. "}"
end

---@type Program
return {
    position = 150, since = "0.1.0", summary = "Verify a stopped node's files",
    description = "Verifies the log, the snapshots and the state of a stopped node without changing anything. It exits "
        .. "with status 1 if it finds damage.",
    example = "usher check data/default/localhost:6000",
    args = { { "datadir", "file", help = "the node's data directory" } },
    run = function(o)
        local damage, report = program.amending(program.as_failure, check, o.args[1])
        printers.new(o.format):print(report, host.json.encode(COLUMNS))
        for _, problem in ipairs(damage) do native.print_error(problem) end
        return damage[1] and program.FAILED
    end,
}
