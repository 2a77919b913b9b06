--- Runs queries on an export, or on a temporary export of a backup or the cluster.
local exporter = require "features.export.exporter"
local json = require("base.host").json
local native = require "console.native"
local program = require "console.program"

local M = {}

local function is_database(path)
    local file <close> = io.open(path, "rb")
    return file and file:read(16) == "SQLite format 3\0"
end

local function encode(value, column)
    if value == math.huge or value == -math.huge or type(value) == "string" and not utf8.len(value) then
        program.fail("BADARG", ("the column %s has binary data or an infinite number"):format(column),
            "convert it with quote()")
    end
    if math.type(value) == "integer" then return tostring(value) end
    return value == nil and "null" or json.encode(value)
end

--- Returns a JSON list of objects, whose members are in the order of the columns.
local function as_json(rows, columns)
    local keys, seen = {}, {}
    for i, column in ipairs(columns) do
        if seen[column] then
            program.fail("BADARG", ("the result has two columns named %s"):format(column), "rename one with AS")
        end
        keys[i], seen[column] = encode(column, i) .. ":", true
    end
    for at, row in ipairs(rows) do
        for i, key in ipairs(keys) do row[i] = key .. encode(row[i], columns[i]) end
        rows[at] = "{" .. table.concat(row, ",") .. "}"
    end
    return "[" .. table.concat(rows, ",") .. "]"
end

--- Returns a read-only database with the tables of `o.from`, or else of the cluster. Ctrl-C must be caught.
---@param o Invocation
---@param query? string The only query that will run.
---@return Database
function M.open(o, query)
    local file = o.from and is_database(o.from) and native.absolute_path(o.from)
    if file and (o.contacts or o.fields) then
        program.fail("BADARG", "--contacts and --field cannot add to an existing export", "give them to `usher export`")
    end
    local db = native.open_database(file or "", not file)
    if not file then exporter.fill(o, db, query) end
    db:execute "PRAGMA query_only = ON; PRAGMA trusted_schema = OFF"
    return db
end

---@param db Database
---@param query string
---@param ... string|number The values of the parameters.
---@return string rows As JSON.
---@return string[] columns
function M.run(db, query, ...)
    local statement <close>, rest = db:prepare(query)
    if not statement or db:prepare(rest) then program.fail("BADARG", "sql runs exactly one statement") end
    local rows, columns = assert(statement):rows(...)
    return as_json(rows, columns), columns
end

return M
