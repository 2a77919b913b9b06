--- The file of a retired season: the part of an export that is retired, with the period's journal and the documents.
--- Its table `pending` lists the work for the cluster, until the retirement has ended. This module runs in the client.
local exporter = require "features.export.exporter"
local files = require "console.files"
local json = require("base.host").json
local native = require "console.native"
local program = require "console.program"
local progress_line = require "console.output.progress_line"
local schema = require "features.export.schema"

local M = {}

--- A row of `pending` is an event, or a group with JSON lists of its orders and entries.
local PENDING = { "pending", "entry:int mark orders entries event" }
local DOCUMENTS = { "documents", "name order_id expires_at:time body" }
local OWN_TABLES = { PENDING, DOCUMENTS, { "retirement", "data" },
    { "journal", "entry:int at:time order_id kind text event seat category type item source user count:int currency "
        .. "net:int tax:int gross:int received:int method reference credit:int liability:int taxes line:int" } }

local COPIED_ROWS = 500 -- At a time, because the documents together may not fit into memory.

local OF_ORDERS = "order_id IN (SELECT value FROM main.pending, json_each(orders))"
local OF_ENTRIES = "entry IN (SELECT value FROM main.pending, json_each(entries))"
local OF_EVENTS = "event IN (SELECT event FROM main.pending)"

--- The tables that have rows of the pending work, with the condition for those rows.
local TABLES = {
    { "orders", OF_ORDERS }, { "contacts", OF_ORDERS }, { "tickets", OF_ORDERS }, { "check_ins", OF_ORDERS },
    { "documents", OF_ORDERS }, { "records", OF_ORDERS .. " OR " .. OF_EVENTS },
    { "taxes", "line IN (SELECT line FROM main.lines WHERE " .. OF_ENTRIES .. ")" },
    { "lines", OF_ENTRIES }, { "ticket_sales", OF_ENTRIES }, { "ledger", OF_ENTRIES },
}

--- Runs one statement, and returns its rows.
---@param db Database
---@param sql string
---@return any[][]
function M.query(db, sql, ...)
    local statement <close> = assert(db:prepare(sql))
    return (statement:rows(...))
end
local query = M.query

local function value(db, sql, ...) return query(db, sql, ...)[1][1] end

--- A plan, before its file is written. It is for a `<close>` variable.
---@class SeasonDraft: ExportSelection
---@field db Database A temporary one, with the tables `pending` and `documents`.
---@field insert table<string, TableWriter>

---@return SeasonDraft
function M.draft()
    local db = native.open_database("", true)
    db:execute(exporter.BEGIN)
    local draft = { db = db, insert = schema.create(db, { PENDING, DOCUMENTS }),
        orders = {}, events = {}, entries = {} }
    return setmetatable(draft, { __close = function() db:close() end })
end

--- Adds a response of `retire-plan` to a draft.
---@param draft SeasonDraft
function M.add_page(draft, page)
    for _, id in ipairs(page.events) do
        draft.insert.pending:run(nil, nil, nil, nil, id)
        draft.events[id] = true
    end
    for _, group in ipairs(page.groups) do
        draft.insert.pending:run(group.entry, group.mark, json.encode(group.orders), json.encode(group.entries), nil)
        for _, id in ipairs(group.orders) do draft.orders[id] = true end
        for _, entry in ipairs(group.entries) do draft.entries[entry] = true end
        for _, file in ipairs(group.files) do
            draft.insert.documents:run(file.name, file.order, file.expires_at, file.body)
        end
    end
end

local function damaged(what)
    program.fail("IO", ("the season's file is damaged or incomplete (%s)"):format(what),
        "nothing more was retired; check the disk")
end

local function copy_table(draft, name, writer)
    draft.insert[name]:finish()
    local page <close> = assert(draft.db:prepare(("SELECT * FROM %s WHERE rowid > ? LIMIT ?"):format(name)))
    for after = 0, value(draft.db, "SELECT count(*) FROM " .. name), COPIED_ROWS do
        local rows, columns = page:rows(after, COPIED_ROWS)
        for _, row in ipairs(rows) do writer:run(table.unpack(row, 1, #columns)) end
    end
end

--- Returns the checksum of each table.
local function fill(o, draft, path, retirement, previous)
    local db <close> = native.open_database(path, true)
    db:execute(exporter.BEGIN)
    local writers <close>, checksums = schema.create(db), {}
    for name, writer in pairs(schema.create(db, OWN_TABLES)) do writers[name] = writer end
    checksums.retirements, writers.retirements = writers.retirements:finish(), nil -- It stays empty.
    for name in pairs(draft.insert) do copy_table(draft, name, writers[name]) end
    draft.period = { from = previous.before or 0, before = retirement.before, after_entry = previous.last_entry or 0 }
    retirement.last_entry = math.max(exporter.write_rows(o, writers, draft), previous.last_entry or 0)
    writers.retirement:run(json.encode(retirement))
    for name, writer in pairs(writers) do checksums[name] = writer:finish() end
    db:execute "COMMIT"
    return checksums
end

local function read_back(path, checksums)
    local db <close> = native.open_database(path)
    local progress <close> = progress_line.start "reading the file back"
    for name, checksum in pairs(checksums) do
        progress:update()
        local all <close> = assert(db:prepare(("SELECT * FROM %s ORDER BY rowid"):format(name)))
        if all:checksum() ~= checksum then damaged(name) end
    end
end

--- Writes the planned part of the cluster to a new file. The file gets its name only when it has been read back.
---@param o Invocation
---@param draft SeasonDraft
---@param path string
---@param retirement table It gets `last_entry`.
---@param previous table The retirement before it, or an empty table.
function M.write(o, draft, path, retirement, previous)
    local folder, why = native.make_temporary_folder(path .. ".part-")
    if not folder then program.fail("BADARG", "cannot create " .. why, "choose a folder that you can write to") end
    local _ <close> = setmetatable({}, { __close = function() files.remove(folder) end })
    local part = native.absolute_path(folder) .. "/season"
    read_back(part, fill(o, draft, part, retirement, previous))
    if native.file_kind(path) then program.fail("CONFLICT", path .. " was created meanwhile", "choose another name") end
    local renamed, problem = os.rename(part, path)
    if not renamed then program.fail("IO", ("cannot create %s: %s"):format(path, problem)) end
end

--- Opens a season's file, and returns it with its retirement.
---@param path string
---@return Database, table
function M.open(path)
    local absolute = native.absolute_path(path) or program.fail("NOTFOUND", ("there is no file %s"):format(path))
    local db = native.open_database(absolute, true)
    local rows, problem = program.try(query, db, "SELECT data FROM retirement")
    if not (rows and rows[1]) then
        program.fail("CONFLICT", ("%s is not the file of a retired season (%s)")
            :format(path, problem and problem.message or "it is empty"), "choose another name")
    end
    db:execute "PRAGMA synchronous = EXTRA; PRAGMA secure_delete = ON; PRAGMA trusted_schema = OFF"
    return db, json.decode(rows[1][1])
end

--- Checks the file and makes it durable. Returns its pending work, with the events last, or nil if it is complete.
---@param db Database
---@return { row: integer, item: table|string }[]?
function M.pending(db)
    if not query(db, "SELECT 1 FROM sqlite_schema WHERE name = 'pending'")[1] then return nil end
    if value(db, "PRAGMA integrity_check") ~= "ok" then damaged "its structure" end
    if query(db, "SELECT 1 FROM pending, json_each(entries) WHERE value NOT IN (SELECT entry FROM ledger)")[1] then
        damaged "ledger"
    end
    db:execute "PRAGMA user_version = 1" -- A commit also syncs the folder, and with it the file's name.
    local work = {}
    for i, row in ipairs(query(db, "SELECT rowid, event, entry, mark FROM pending ORDER BY event, entry")) do
        work[i] = { row = row[1], item = row[2] or { entry = row[3], mark = row[4] } }
    end
    return work
end

--- Deletes the rows of the work that has stayed in the cluster, so that no order is in two files.
---@param db Database
---@param stayed { row: integer }[]
function M.complete(db, stayed)
    local rows = json.list {}
    for i, one in ipairs(stayed) do rows[i] = one.row end
    db:execute "BEGIN"
    if rows[1] then
        query(db, "DELETE FROM pending WHERE rowid NOT IN (SELECT value FROM json_each(?))", json.encode(rows))
        for _, part in ipairs(TABLES) do db:execute(("DELETE FROM %s WHERE %s"):format(part[1], part[2])) end
    end
    db:execute "DROP TABLE pending; COMMIT"
end

return M
