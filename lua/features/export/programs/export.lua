--- Implements `usher export`. The database gets its name only when it is complete.
local exporter = require "features.export.exporter"
local files = require "console.files"
local json = require("base.host").json
local native = require "console.native"
local printers = require "console.output.printer"
local program = require "console.program"

local function need_new(path)
    if native.file_kind(path) then
        program.fail("CONFLICT", path .. " already exists", "choose another name, or remove that file")
    end
end

--- Writes the database, and returns its numbers of events, orders and ledger entries.
local function write(o, path)
    local db <close> = native.open_database(path, true)
    exporter.fill(o, db)
    exporter.note_retired(db)
    local counts <close> = assert(db:prepare [[SELECT (SELECT count(*) FROM events), (SELECT count(*) FROM orders),
        (SELECT count(*) FROM ledger)]])
    return table.unpack(counts:rows()[1])
end

local function run(o)
    exporter.find_source(o)
    local path, printer = o.args[1], printers.new(o.format)
    need_new(path)
    local _ <close> = native.catch_interrupts()
    local folder, why = native.make_temporary_folder(path .. ".part-")
    if not folder then program.fail("BADARG", "cannot create " .. why, "choose a folder that you can write to") end
    local _ <close> = setmetatable({}, { __close = function() files.remove(folder) end })
    local part = native.absolute_path(folder) .. "/export"
    local events, orders, entries = write(o, part)
    need_new(path)
    local renamed, problem = os.rename(part, path)
    if not renamed then program.fail("IO", ("cannot create %s: %s"):format(path, problem)) end
    printer:print(json.encode { events = events, orders = orders, entries = entries })
end

return exporter.subcommand {
    position = 125, reads = true, since = "0.4.0", summary = "Write the sales to an SQLite database",
    description = "Writes the sales to a new [SQLite database](../operate/sql.md).",
    example = "usher export sales.db",
    args = { { "file", "file", min = 1, help = "the database to create" } },
    options = {
        { "from", "file", meta = "BACKUP", help = "read this backup file instead of the cluster" },
        exporter.CONTACTS, exporter.FIELD,
    },
    run = run,
}
