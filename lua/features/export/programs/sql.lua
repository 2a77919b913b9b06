--- Implements `usher sql`, which runs one query on an export, or on a temporary export of a backup or the cluster.
local console_copy = require "features.export.console_copy"
local exporter = require "features.export.exporter"
local json = require("base.host").json
local native = require "console.native"
local printers = require "console.output.printer"
local program = require "console.program"
local queries = require "features.export.query"

local USAGE = "usher sql QUERY|@FILE [VALUE...] [--from EXPORT|BACKUP] [--contacts] [--fresh]\n"
    .. "          [--field PLUGIN.KIND.FIELD]... [--at ADDR] [-w FORMAT]\n"
local OPTIONS = { ["--contacts"] = "contacts?", ["--field"] = "fields*", ["--fresh"] = "fresh?", ["--from"] = "from",
    ["--copy-to"] = "copy_to" }
local CONSOLE_OPTIONS = { ["--contacts"] = "contacts?", ["--field"] = "fields*", ["--fresh"] = "fresh?",
    ["-w"] = "format" }

--- Converts a word to a number only if nothing is lost, so that "007" stays a text.
local function parameter(word)
    local number = tonumber(word)
    return number and tostring(number) == word and number or word
end

--- Runs the query that `o.args` have, on the database that `open` returns for it.
local function print_result(o, printer, open)
    local query = native.read_argument(o.args[1] or program.usage_error(o, "sql needs a query"))
    if query:find "^%a+$" then program.usage_error(o, "put the whole query in quotes") end
    local values = {}
    for i = 2, #o.args do values[i - 1] = parameter(o.args[i]) end
    local db = open(query)
    local rows, columns = queries.run(db, query, table.unpack(values))
    exporter.note_retired(db)
    printer:print(rows, json.encode(columns))
end

local function run(o)
    if o.copy_to then return console_copy.write(o, o.copy_to) end
    print_result(o, printers.new(o.format), function(query)
        local _ <close> = native.catch_interrupts()
        return queries.open(o, query)
    end)
end

--- Answers from the console's copy. A line that names another source is left to a process of its own.
local function run_in_console(session, words, run_usher)
    local o = { word = words[1], usage = USAGE, args = {} } --[[@as Invocation]]
    program.parse_options(o, program.from(words, 2), CONSOLE_OPTIONS)
    for _, word in ipairs(o.args) do
        if word:find "^%-%-%S*$" then return run_usher(words) end
    end
    local _, problem = program.try(print_result, o, o.format and printers.new(o.format) or session.printer,
        function() return console_copy.open(session, o, run_usher) end)
    if not problem then return program.DONE end
    return program.report(native.was_interrupted() and not problem.text and { text = "interrupted\n" } or problem)
end

return exporter.subcommand({ position = 126, usage = USAGE, run = run, run_in_console = run_in_console }, OPTIONS)
