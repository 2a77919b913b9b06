--- Implements `usher sql`, which runs one query on an export, or on a temporary export of a backup or the cluster.
local console_copy = require "features.export.console_copy"
local exporter = require "features.export.exporter"
local forms = require "console.forms"
local json = require("base.host").json
local native = require "console.native"
local printers = require "console.output.printer"
local program = require "console.program"
local queries = require "features.export.query"
local syntax = require "console.syntax"

local definition ---@type Program

--- Converts a word to a number only if nothing is lost, so that "007" stays a text.
local function parameter(word)
    local number = tonumber(word)
    return number and tostring(number) == word and number or word
end

--- Runs the query that `o.args` have, on the database that `open` returns for it.
local function print_result(o, printer, open)
    local query = native.read_argument(o.args[1])
    if query:find "^%a+$" then program.usage_error(o, "put the whole query in quotes") end
    local values = {}
    for i = 2, #o.args do values[i - 1] = parameter(o.args[i]) end
    local db = open(query)
    local rows, columns = queries.run(db, query, table.unpack(values))
    exporter.note_retired(db)
    printer.command = "sql"
    printer:print(rows, json.encode(columns))
end

local function run(o)
    exporter.find_source(o)
    if o.copy_to then return console_copy.write(o, o.copy_to) end
    print_result(o, printers.new(o.format), function(query)
        local _ <close> = native.catch_interrupts()
        return queries.open(o, query)
    end)
end

--- Answers from the console's copy. A line that names another source is left to a process of its own.
local function run_in_console(session, words, run_usher)
    local o, args = { word = words[1], args = {} } --[[@as Invocation]], program.from(words, 2)
    for option in pairs(forms.match(definition, args, forms.CLIENT_OPTIONS).options) do
        if option == "--from" or option ~= "-w" and forms.CLIENT_OPTIONS[option] then return run_usher(words) end
    end
    syntax.take_client_options(o, args)
    syntax.parse(definition, args, o)
    local printer = o.format and printers.new(o.format) or session.printer
    if session.output then printer:set_output(session.output) end
    local _, problem = program.try(print_result, o, printer,
        function() return console_copy.open(session, o, run_usher) end)
    if not problem then return program.DONE end
    return program.report(native.was_interrupted() and not problem.text and { text = "interrupted\n" } or problem)
end

definition = exporter.subcommand {
    position = 126, reads = true, since = "0.4.0", summary = "Run an SQL query on the sales",
    description = "Runs one [query](../operate/sql.md) on a fresh export. The values are bound to its parameters."
        .. " `SELECT name FROM sqlite_schema` lists the tables.",
    example = "usher sql 'SELECT count(*) FROM orders WHERE status = ?' booked",
    args = {
        { "query", "string", meta = "QUERY|@FILE", help = "the query in quotes, or a file with it" },
        { "value", "string", optional = true, many = true, help = "the value of a parameter" },
    },
    options = {
        { "from", "file", meta = "FILE", help = "read this export or backup instead of the cluster" },
        exporter.CONTACTS, exporter.FIELD,
        { "fresh", "bool", help = "in the console, make a new export instead of using that of an earlier query" },
        { "copy-to", "file" },
    },
    run = run, run_in_console = run_in_console,
}
return definition
