--- Serves the standard input, the standard error and the files of a script that runs on a node. A node must not choose
--- which of the client's files are read or written, so a script can open only what the user has named.
local crypto = require("base.codecs").crypto
local kept_lines = require "base.kept_lines"
local native = require "console.native"
local program = require "console.program"

local M = {}

local STDIN, STDERR = 0, 2
local CHUNK_BYTES = 1 << 16
local ENOENT = 2

--- The open files of one script, which a `<close>` variable can hold.
---@class ScriptStreams
---@field script ScriptFile
---@field printer Printer
---@field files table<integer, { path: string, handle: file*?, failure: string?, reviewed: table[]?, kept: KeptLines? }>
---@field last_id integer
local Streams = {}
Streams.__index = Streams

local function lines_in(path)
    local old <close> = native.file_kind(path) == "file" and io.open(path) or nil
    local text = old and old:read "a" or ""
    return text ~= "" and kept_lines.new(text) or nil
end

local function open(streams, path, mode, keep)
    local script = streams.script
    if not (script.named or {})[path] then
        program.fail("NOPERM", ("%s is not one of the script's arguments, so it cannot be opened"):format(path),
            "pass it to `usher run`")
    end
    local is_skipped = script.dry_run and mode ~= "r"
    if is_skipped then streams.printer:error_output(("dry run: %s is not written\n"):format(path)) end
    local handle, why, number = io.open(is_skipped and "/dev/null" or path, mode)
    if not handle then program.fail(number == ENOENT and "NOTFOUND" or "IO", "cannot open " .. why) end
    streams.last_id = streams.last_id + 1
    local kept = keep and not is_skipped and lines_in(path) or nil
    if kept then streams.printer:error_output(("%s keeps the lines that the run has written\n"):format(path)) end
    streams.files[streams.last_id] = { path = path, handle = handle, kept = kept }
    return { id = streams.last_id, new_id = kept and -streams.last_id }
end

--- Nothing stays in a buffer, because a client that is killed must not lose the lines of finished units.
local function append(file, text)
    file.failure = file.failure or select(2, file.handle:write(text)) or select(2, file.handle:flush())
end

local function read(file, is_dry_run)
    if not file.handle then return { data = "" } end
    if file.reviewed and file.reviewed[1] and not is_dry_run then return table.remove(file.reviewed, 1) end
    local data, why = native.read_available(file.handle, CHUNK_BYTES)
    if not data then return program.fail("IO", ("cannot read %s: %s"):format(file.path, why)) end
    local answer = { data = crypto.base64(data) }
    if file.reviewed and is_dry_run then table.insert(file.reviewed, answer) end
    return answer
end

local function close(streams, id)
    local file = streams.files[id]
    streams.files[id] = nil
    if file.kept then append(file, file.kept:rest()) end
    local _, why = file.handle:close()
    why = file.failure or why
    if why then program.fail("IO", ("cannot write %s: %s"):format(file.path, why)) end
    return { closed = true }
end

--- Returns the answer to a frame `file`, or raises a Problem.
---@param request table
---@return table
function Streams:answer(request)
    if request.open then return open(self, crypto.unbase64(request.open), request.mode, request.keep) end
    return request.read and read(self.files[request.read], self.script.dry_run) or close(self, request.close)
end

--- Handles a frame `write`. Closing the file reports a failure. A negative ID marks text that cannot be a repetition.
---@param frame string
function Streams:write(frame)
    local number, text = frame:match "^(%-?%d+) (.*)$"
    local id = math.tointeger(tonumber(number)) or 0
    if id == STDERR then return self.printer:error_output(text) end
    local file = self.files[math.abs(id)]
    append(file, file.kept and file.kept:add(text, id < 0) or text)
end

--- Closes the files that the script has left open, and returns the first Problem.
---@return Problem?
function Streams:close()
    local first
    for id in pairs(self.files) do
        local problem = id ~= STDIN and select(2, program.try(close, self, id)) or nil
        first = first or problem
    end
    return first
end
Streams.__close = Streams.close

---@param script ScriptFile
---@param printer Printer
---@param input? file* Without it, standard input is empty.
---@param reviewed? table[] A dry run adds what it reads from standard input, and a real run reads that first.
---@return ScriptStreams
function M.new(script, printer, input, reviewed)
    return setmetatable({ script = script, printer = printer, last_id = STDERR,
        files = { [STDIN] = { path = "standard input", handle = input, reviewed = reviewed } } }, Streams)
end

return M
