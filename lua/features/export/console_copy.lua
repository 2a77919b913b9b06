--- The export that a console keeps for its next queries. A child process writes it, because that takes as much memory
--- as a node. The console deletes the file as soon as it has opened it, so no copy outlives the console.
local exporter = require "features.export.exporter"
local files = require "console.files"
local json = require("base.host").json
local native = require "console.native"
local program = require "console.program"
local queries = require "features.export.query"

local M = {}

---@class ConsoleCopy
---@field db Database
---@field key string The copy is valid as long as this stays the same.
---@field made_at integer In seconds since 1970.

--- The part of the child process.
---@param o Invocation
---@param path string
function M.write(o, path)
    if native.file_kind(path) then program.fail("CONFLICT", path .. " already exists") end
    local _ <close> = native.catch_interrupts()
    local db <close> = native.open_database(path, true)
    exporter.fill(o, db)
end

local function options_of(o)
    local words = { o.contacts and "--contacts" or nil }
    for _, field in ipairs(o.fields or {}) do words[#words + 1] = "--field=" .. field end
    return words
end

local function ask(connection, ...) return json.decode(connection:call { "usher:policy", "download", ... }) end

--- A purge ends every copy. A program that feeds the console through a pipe cannot heed a note about the copy's age,
--- so any change ends its copy.
local function key_of(session, options)
    local is_pipe = not (session.typed or session.o.commands)
    local index = is_pipe and ask(session.connection, "window", tostring(math.maxinteger)).commit
    return json.encode { options, ask(session.connection, "purge").purge, index }
end

local function age_text(seconds)
    if seconds < 120 then return program.counted(math.max(0, seconds), "second") end
    return seconds < 7200 and program.counted(seconds // 60, "minute") or program.counted(seconds // 3600, "hour")
end

--- Returns the database for a query with the options `o`.
---@param session ConsoleSession
---@param o Invocation
---@param run_usher fun(words: string[]): integer
---@return Database
function M.open(session, o, run_usher)
    local options, copy = options_of(o), session.cached --[[@as ConsoleCopy?]]
    local key = program.try(key_of, session, options)
    if copy and key and copy.key == key and not o.fresh then
        program.note(("This is from a copy that was made %s ago. Add --fresh for a new one.")
            :format(age_text(os.time() - copy.made_at)))
        return copy.db
    end
    session:drop_cached()
    local folder, _ <close> = files.temporary_folder "usher-export-"
    local made_at, path = os.time(), folder .. "/copy"
    local status = run_usher(program.join({ "usher:sql", "", "--copy-to", path }, options))
    if status ~= program.DONE then error { text = "", status = status } end -- The child has said why.
    local db = queries.open { from = path, word = o.word, form = o.form, args = {} }
    session.cached = { db = db, key = key, made_at = made_at, close = function() db:close() end }
    return db
end

return M
