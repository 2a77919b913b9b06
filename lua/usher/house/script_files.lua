--- The standard input, the standard error and the files of a client script, in memory. It answers the same frames as
--- console/scripts/streams.lua.
local core = require "usher.house.core"
local kept_lines = require "base.kept_lines"

local crypto, json = core.codecs.crypto, core.json

local M = {}

local STDIN, STDERR = 0, 2
local CHUNK_BYTES = 1 << 16

---@class ScriptFiles
---@field named table<string, true> The paths that the script may open.
---@field read_file fun(path: string): string?
---@field written table<string, string[]> The parts of each file that the script has opened to write.
---@field handles table<integer, table> An input has `text` and `at`, and an output is a list of parts.
---@field kept table<table, KeptLines> For each output that a resumed run continues.
---@field last_id integer
local Files = {}
Files.__index = Files

---@param path string
---@return string?
function Files:text(path)
    local parts = self.written[path]
    if not parts then return self.read_file(path) end
    if self.kept[parts] then table.insert(parts, self.kept[parts]:rest()) end
    return table.concat(parts)
end

---@return string
function Files:errors() return table.concat(self.handles[STDERR]) end

local function open(files, path, mode, keep)
    if not files.named[path] then
        return { code = "NOPERM",
            message = ("%s is not one of the script's arguments, so it cannot be opened"):format(path) }
    end
    local text = mode ~= "w" and files:text(path) or nil
    if mode ~= "r" then
        files.written[path] = { text }
    elseif not text then
        return { code = "NOTFOUND", message = ("cannot open %s: No such file or directory"):format(path) }
    end
    files.last_id = files.last_id + 1
    files.handles[files.last_id] = mode == "r" and { text = text, at = 1 } or files.written[path]
    if keep and text then files.kept[files.written[path]] = kept_lines.new(text) end
    return { id = files.last_id, new_id = keep and -files.last_id }
end

local function read(handle)
    handle.at = handle.at + CHUNK_BYTES
    return { data = crypto.base64(handle.text:sub(handle.at - CHUNK_BYTES, handle.at - 1)) }
end

--- Handles a frame if it concerns a file, and returns the answer if the script waits for one.
---@param kind string
---@param text string
---@return string?
function Files:frame(kind, text)
    if kind == "write" then
        local sign, id, part = text:match "^(%-?)(%d+) (.*)$"
        local parts = self.handles[tonumber(id)]
        table.insert(parts, self.kept[parts] and self.kept[parts]:add(part, sign == "-") or part)
    elseif kind == "sql" then
        return json.encode { code = "BADARG", message = "a test has no client that could run SQL" }
    elseif kind == "file" then
        local request = json.decode(text)
        if request.open then
            return json.encode(open(self, crypto.unbase64(request.open), request.mode, request.keep))
        end
        return json.encode(request.read and read(self.handles[request.read]) or { closed = true })
    end
end

---@param named table<string, true>
---@param input? string
---@param read_file fun(path: string): string? Returns what a file has before the script starts.
---@return ScriptFiles
function M.new(named, input, read_file)
    return setmetatable({ named = named, read_file = read_file, written = {}, kept = {}, last_id = STDERR,
        handles = { [STDIN] = { text = input or "", at = 1 }, [STDERR] = {} } }, Files)
end

return M
