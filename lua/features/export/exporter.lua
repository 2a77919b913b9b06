--- What `usher export` and `usher sql` share. Both read a backup, which is consistent and costs a node little.
local cluster = require "console.connection.cluster"
local files = require "console.files"
local native = require "console.native"
local program = require "console.program"
local progress_line = require "console.output.progress_line"
local record_fields = require "features.export.record_fields"
local rows = require "features.export.rows"
local schema = require "features.export.schema"

local M = {}

local ALWAYS_FILLED = { export = true, retirements = true }

--- Starts the transaction that fills a new database. After a failure the database is deleted, so it needs no journal.
M.BEGIN = "PRAGMA page_size = 16384; PRAGMA journal_mode = OFF; BEGIN"

---@return LoadedBackup
local function load_file(o, path, progress)
    progress:stage "loading the backup"
    local backup = native.load_backup(path)
    if backup then return backup end
    local keys <close> = native.load_profile(o.file, o.profile).handle
    return native.load_backup(path, keys) or program.fail("BADARG", "the backup is encrypted",
        "use --file and --config to choose a profile that has its key")
end

local function download(o, progress)
    local connection <close> = cluster.connect(o)
    local folder, _ <close> = files.temporary_folder "usher-export-"
    connection:backup(folder .. "/backup", "--temporary")
    return load_file(o, folder .. "/backup", progress)
end

--- Gives the writers the rows of the backup `o.from`, or else of the cluster. Ctrl-C must be caught.
---@param o Invocation
---@param writers table<string, TableWriter>
---@param only? ExportSelection
---@return integer last_entry
function M.write_rows(o, writers, only)
    -- Only `contacts` has personal data in a season's file, so that an erasure finds all of it.
    local fields = record_fields.chooser(o.fields or {}, o.contacts and not only)
    local progress <close> = progress_line.start "exporting"
    local backup <close> = o.from and load_file(o, o.from, progress) or download(o, progress)
    progress:stage "exporting events, orders and ledger entries"
    return rows.copy(backup, writers, { fields = fields, with_contacts = o.contacts, only = only, progress = progress })
end

--- Fills an empty database in the same way.
---@param o Invocation
---@param db Database
---@param query? string If the database is for this query alone, the tables that it does not read stay empty.
function M.fill(o, db, query)
    db:execute(M.BEGIN)
    local all <close>, wanted = schema.create(db), {}
    for name, writer in pairs(all) do
        if not query or ALWAYS_FILLED[name] or schema.may_read(query, name) then wanted[name] = writer end
    end
    M.write_rows(o, wanted)
    for _, writer in pairs(all) do writer:finish() end
    db:execute "COMMIT"
end

--- Tells the user which files have the orders that an export lacks.
---@param db Database
function M.note_retired(db)
    local has_table <close> = assert(db:prepare "SELECT 1 FROM sqlite_schema WHERE name = 'retirements'")
    if not has_table:rows()[1] then return end -- Version 0.4.0 has written the export.
    local retired <close> = assert(db:prepare "SELECT orders, file FROM retirements WHERE orders > 0 ORDER BY number")
    local places = {}
    for i, row in ipairs((retired:rows())) do places[i] = ("%d in %s"):format(row[1], row[2]) end
    if not places[1] then return end
    program.note(("Retired orders are not included: %s. Query such a file with `usher sql --from FILE`.")
        :format(table.concat(places, ", ")))
end

M.CONTACTS = { "contacts", "bool", help = "include customer IDs and contact details" }
M.FIELD = { "field", "string", many = true, key = "fields", meta = "PLUGIN.KIND.FIELD",
    help = "include this field of your own plugin's records. It can be repeated" }

--- Fails early if the file of --from, or else the cluster, cannot be found.
---@param o Invocation
function M.find_source(o)
    if not o.from then return cluster.resolve(o) end
    if native.file_kind(o.from) ~= "file" then
        program.fail("NOTFOUND", "there is no file " .. program.shell_word(o.from))
    end
end

--- Completes the definition of a subcommand that works with such files.
---@param definition Program
---@return Program
function M.subcommand(definition)
    definition.yields = require("console.command").is_users
    -- A line such as `sql = 3` is Lua.
    definition.in_console = function(args)
        return args[1] and (args[1]:find "^%.*/" or args[1]:find "^%-*[%w_@'\"\128-\255]")
    end
    definition.yields_to_user = true
    return definition
end

return M
