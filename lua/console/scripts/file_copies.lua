--- Lets a script and its preview read the same text from a file, even if somebody replaces it during the question.
local native = require "console.native"
local program = require "console.program"

local CHUNK_BYTES = 1 << 16

--- It is read like an InputTape.
---@class FileCopy
---@field text file*
---@field modified_ns number
local Copy = {}
Copy.__index = Copy

---@param number integer
---@return string chunk It is "" at the end.
function Copy:read(number)
    self.text:seek("set", (number - 1) * CHUNK_BYTES)
    return self.text:read(CHUNK_BYTES) or ""
end

local function copy_of(path)
    local modified_ns, original <close> = native.modified_ns(path), io.open(path)
    if not original then return nil end
    local text, why = io.tmpfile()
    for chunk in original:lines(CHUNK_BYTES) do
        if text and not why then why = select(2, text:write(chunk)) end
    end
    if text and not why then why = select(2, text:flush()) end
    if why then program.fail("IO", ("cannot copy %s for the preview: %s"):format(path, why)) end
    return setmetatable({ text = text, modified_ns = modified_ns }, Copy)
end

---@class FileCopies
---@field by_path table<string, FileCopy>
--- Until a preview starts, the copies follow their files, because the script may wait for a change. Without a state,
--- no preview bounds the run, which then reads the files themselves.
---@field state? "following"|"fixed"
local Copies = {}
Copies.__index = Copies

--- Returns what to read instead of a file, if anything, or raises a Problem.
---@param path string
---@return FileCopy?
function Copies:of(path)
    if not self.state then return nil end
    local copy = self.by_path[path]
    if copy and (self.state == "fixed" or copy.modified_ns == native.modified_ns(path)) then return copy end
    self.by_path[path] = native.file_kind(path) == "file" and copy_of(path) or nil
    return self.by_path[path]
end

---@param state? "following"|"fixed"
---@return FileCopies
return function(state) return setmetatable({ by_path = {}, state = state }, Copies) end
