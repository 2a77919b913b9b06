--- Turns the terminal's bytes into characters, escape sequences and pasted text.
local native = require "console.native"

local M = { PASTE = "\27[200~" }

local PASTE_END = "\27[201~"
local SEQUENCE_MS = 100 -- The longest gap between the bytes of one escape sequence, allowing for slow links.
local SEQUENCE_BYTES_MAX = 15

--- The keys of each libedit function. Terminals differ in what they send.
M.BINDINGS = {
    ["ed-prev-history"] = { "\27[A", "\27OA" },
    ["ed-next-history"] = { "\27[B", "\27OB" },
    ["ed-next-char"] = { "\27[C", "\27OC" },
    ["ed-prev-char"] = { "\27[D", "\27OD" },
    ["em-next-word"] = { "\27[1;5C", "\27[1;3C", "\27Oc" },
    ["ed-prev-word"] = { "\27[1;5D", "\27[1;3D", "\27Od" },
    ["ed-move-to-beg"] = { "\27[H", "\27OH", "\27[1~", "\27[7~" },
    ["ed-move-to-end"] = { "\27[F", "\27OF", "\27[4~", "\27[8~" },
    ["ed-delete-next-char"] = { "\27[3~" },
    ["em-delete-next-word"] = { "\27[3;5~" },
    ["ed-search-prev-history"] = { "\27[5~" },
    ["ed-search-next-history"] = { "\27[6~" },
    ["ed-delete-prev-word"] = { "^W" },
    ["em-inc-search-prev"] = { "^R" },
    ["usher-action"] = { "^I", M.PASTE },
}

local function is_bound(text)
    for _, sequences in pairs(M.BINDINGS) do
        for _, sequence in ipairs(sequences) do
            if sequence == text then return true end
        end
    end
    return false
end

--- Reads what follows ESC. A special key without a binding gives "", because libedit would insert its tail. A lone ESC,
--- or Alt with a key, is always passed on.
local function read_sequence()
    local text = "\27"
    repeat
        local byte = native.read_byte(SEQUENCE_MS) or ""
        text = text .. byte
    until byte == "" or #text == SEQUENCE_BYTES_MAX or byte:find(#text == 2 and "[^[O]" or "[@-~]")
    return (#text <= 2 or is_bound(text)) and text or ""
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
        text = byte == "\27" and read_sequence() or text .. byte
        if text ~= "" and utf8.len(text) then return text end
        if not is_incomplete(text) then text = "" end
    end
end

--- Returns the text up to the end of a paste, with `\n` as its line ending. Other control characters except tabs are
--- removed, so that a paste cannot trigger editing keys. Returns nil if `next_byte` does.
---@param next_byte fun(): string?
---@return string?
function M.read_paste(next_byte)
    local bytes = {}
    for byte in next_byte do
        bytes[#bytes + 1] = byte
        local length = #bytes - #PASTE_END
        if byte == "~" and length >= 0 and table.concat(bytes, "", length + 1) == PASTE_END then
            return (table.concat(bytes, "", 1, length):gsub("\r\n?", "\n"):gsub("[\0-\8\11-\31\127]", ""))
        end
    end
end

return M
