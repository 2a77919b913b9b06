--- Turns the terminal's bytes into characters, escape sequences and pasted text.
local native = require "console.native"

local M = { PASTE = "\27[200~" }

local PASTE_END = "\27[201~"
local SEQUENCE_MS = 100 -- The longest gap between the bytes of one escape sequence, allowing for slow links.
local SEQUENCE_BYTES_MAX = 15
local BURST_GAP_MS = 20

-- The input that has arrived at once, as an unmarked paste does, and how many of its bytes have been read.
local burst, taken = "", 0

--- Like `native.read_byte`, but it also keeps the bytes that have arrived with that one.
---@param ms integer
---@param other_descriptor? integer
---@return string?
function M.byte(ms, other_descriptor)
    if taken == #burst then
        local bytes, byte = {}, native.read_byte(ms, other_descriptor)
        while byte and byte ~= "" do bytes[#bytes + 1], byte = byte, native.read_byte(0) end
        if not bytes[1] then return byte end
        burst, taken = table.concat(bytes):gsub("\r\n", "\r"), 0
    end
    taken = taken + 1
    return burst:sub(taken, taken)
end

--- Replaces the kept bytes, and returns the earlier ones.
---@param bytes string
---@return string
function M.swap_burst(bytes)
    local unread = burst:sub(taken + 1)
    burst, taken = bytes, 0
    return unread
end

--- Drops the kept bytes, and tells whether they had any text.
---@return boolean
function M.discard_burst()
    local has_text = M.swap_burst(""):find "%S" ~= nil
    while has_text and (native.read_byte(BURST_GAP_MS) or "") ~= "" do end -- A long paste arrives in parts.
    return has_text
end

--- Reads what follows ESC: a special key, a key with Alt, or nothing.
local function read_sequence()
    local text = "\27"
    repeat
        local byte = M.byte(SEQUENCE_MS) or ""
        if byte == "\27" then text = byte else text = text .. byte end
    until byte == "" or #text == SEQUENCE_BYTES_MAX or byte:find(#text == 2 and "[^[O]" or "[@-~]")
    return text
end

local function is_incomplete(text)
    return text:find "[\xC2-\xF4]$" or text:find "[\xE0-\xF4][\x80-\xBF]$"
        or text:find "[\xF0-\xF4][\x80-\xBF][\x80-\xBF]$"
end

--- Returns the next character or escape sequence, and skips invalid UTF-8. Returns nil if `next_byte` does.
---@param next_byte fun(): string?
---@return string?
function M.read(next_byte)
    local text = ""
    for byte in next_byte do
        if not byte:find "[\x80-\xBF]" then text = "" end
        text = byte == "\27" and read_sequence() or text .. byte
        if utf8.len(text) then return text end
        if not is_incomplete(text) then text = "" end
    end
end

--- Returns text as the editor can show it: as valid UTF-8, with no control characters other than `\n` and tabs.
---@param text string
---@return string
function M.printable(text)
    local parts, at = {}, 1
    while true do
        local _, invalid = utf8.len(text, at)
        parts[#parts + 1] = text:sub(at, (invalid or 0) - 1)
        if not invalid then break end
        at = invalid + 1
    end
    return (table.concat(parts, "\u{FFFD}"):gsub("\r\n?", "\n"):gsub("[\0-\8\11-\31\127]", "")
        :gsub("\xC2[\x80-\x9F]", ""):gsub("^\u{FEFF}", ""))
end

--- Returns the printable text up to the end of a paste, or nil if `next_byte` does.
---@param next_byte fun(): string?
---@return string?
function M.read_paste(next_byte)
    local bytes = {}
    for byte in next_byte do
        bytes[#bytes + 1] = byte
        local length = #bytes - #PASTE_END
        if byte == "~" and length >= 0 and table.concat(bytes, "", length + 1) == PASTE_END then
            return M.printable(table.concat(bytes, "", 1, length))
        end
    end
end

return M
