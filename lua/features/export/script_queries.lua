--- Runs the queries of `script.sql`. The script runs on a node, which sends each query to this client. A node must not
--- choose which of the client's files are read or written.
local json = require("base.host").json
local native = require "console.native"
local program = require "console.program"

local M = {}

local ANSWER_BYTES_MAX = 8 << 20
local READS = { SELECT = true, WITH = true, VALUES = true } -- ATTACH and VACUUM would reach other files.

local function first_word(query)
    local rest = query:match "^%s*%-%-[^\n]*(.*)" or query:match "^%s*/%*.-%*/(.*)"
    if rest then return first_word(rest) end
    return query:match "^%s*(%a*)":upper()
end

local function check_file(script, path)
    if (script.named or {})[path] then
        return native.file_kind(path) == "file" or program.fail("NOTFOUND", "there is no file " .. path)
    end
    program.fail("NOPERM", "a script can query only a file that is one of its arguments", "pass it to `usher run`")
end

local function answer(o, script, databases, text)
    local queries, asked = require "features.export.query", json.decode(text)
    if not READS[first_word(asked.query)] then
        program.fail("BADARG", "a script's query must start with SELECT, WITH or VALUES")
    end
    if asked.from then check_file(script, asked.from) end
    local source = { from = asked.from, contacts = asked.contacts, fields = asked.fields }
    local key = json.encode(source)
    databases[key] = databases[key] or queries.open(setmetatable(source, { __index = o }))
    local rows = queries.run(databases[key], asked.query, table.unpack(asked.values))
    if #rows > ANSWER_BYTES_MAX then
        program.fail("TOOBIG", "the query's result has more than 8 MiB", "read it in parts, with LIMIT and OFFSET")
    end
    return '{"rows":' .. rows .. "}"
end

local function close_all(databases)
    for _, db in pairs(databases) do local _ <close> = db end
end

--- Answers a waiting script with the JSON that `f` returns, or with the error that it raises.
---@param connection Connection
---@param f fun(): string
function M.send_answer(connection, f)
    local ok, result = pcall(f)
    if ok then return connection:answer(result) end
    if native.was_interrupted() then return end -- The script is about to be stopped.
    local problem = type(result) == "table" and result or { code = "INTERNAL", message = result }
    -- The script waits for an answer, even if the message cannot be encoded.
    local is_encoded, encoded = pcall(json.encode, problem)
    connection:answer(is_encoded and encoded or '{"code":"BADARG","message":"the request has failed on the client"}')
end

--- Runs a script like `connection:run_script`, and answers its queries. Ctrl-C must be caught.
---@param o Invocation
---@param connection Connection
---@param script ScriptFile
---@param hooks ConnectionHooks
---@return integer, Problem?
function M.run_script(o, connection, script, hooks)
    local on_frame, databases <close> = assert(hooks.on_frame), setmetatable({}, { __close = close_all })
    function hooks.on_frame(kind, text, columns)
        if kind ~= "sql" then return on_frame(kind, text, columns) end
        M.send_answer(connection, function() return answer(o, script, databases, text) end)
    end
    return connection:run_script(script, hooks)
end

return M
