--- Lets a script and its preview read the same input from a pipe or a terminal, which can be read only once.
local native = require "console.native"

local CHUNK_BYTES = 1 << 16
local KEPT_BYTES_MAX = 64 << 20

---@class InputTape
---@field handle file*
---@field chunks table<integer, string> The last is "" once the input has ended.
---@field count integer
---@field bytes integer
local Tape = {}
Tape.__index = Tape

--- Returns the chunk with this number, or "" at the end, or nil and an error. With `wait_ms`, it returns nothing if
--- the input is unfinished or too large to be read twice.
---@param number integer
---@param is_shared boolean Whether another reader may still need it.
---@param wait_ms? integer
---@return string?, string?
function Tape:read(number, is_shared, wait_ms)
    if wait_ms and self:is_full() then return nil end
    if number > self.count then
        if self.chunks[self.count] == "" then return "" end
        local data, why = native.read_available(self.handle, CHUNK_BYTES, wait_ms)
        if not data then return nil, why end
        self.chunks[number], self.count, self.bytes = data, number, self.bytes + #data
    end
    local data = self.chunks[number]
    if not is_shared then self.chunks[number] = nil end
    return data
end

---@return boolean
function Tape:is_full() return self.bytes > KEPT_BYTES_MAX end

---@param handle file*
---@return InputTape
return function(handle) return setmetatable({ handle = handle, chunks = {}, count = 0, bytes = 0 }, Tape) end
