--- Makes other people's text safe to show. src/base/safe_text.h decides which characters are not.
local safe = require("base.codecs").safe_text

local M = {}

local ASCII_CONTROLS = "\1\2\3\4\5\6\7\8\9\10\11\12\13\14\15\16\17\18\19\20\21\22\23\24\25\26\27\28\29\30\31\127"

--- For a value or a name, which must stay on its line.
---@param text string
---@param replacement? string One byte. The default is "?".
---@return string
function M.line(text, replacement) return safe(text, replacement or "?", "") end

--- For a message or a file, whose line breaks and tabs stay.
---@param text string
---@return string
function M.lines(text) return safe(text, "?", "\n\t") end

--- For what a script prints. Its own colors and cursor movements stay, and so does a character that it writes in parts.
---@param text string
---@return string
function M.printed(text) return utf8.len(text) and safe(text, "?", ASCII_CONTROLS) or text end

local function escaped(source, format)
    return (source:gsub("[\127\194-\244][\128-\191]*", function(character)
        if M.line(character) ~= character and utf8.len(character) == 1 then
            return format:format(utf8.codepoint(character))
        end
    end))
end

--- For JSON, which keeps its value.
---@param json string
---@return string
function M.json(json) return escaped(json, "\\u%04x") end

--- For Lua values as source code, which keep their values.
---@param source string
---@return string
function M.lua(source) return escaped(source, "\\u{%X}") end

local function unused_key(key, ...)
    for _, taken in ipairs { ... } do
        if taken[key] ~= nil then return unused_key(key .. "?", ...) end
    end
    return key
end

--- Applies `line` to all strings and keys of decoded JSON. It copies only the tables that change.
---@generic T
---@param value T
---@return T
function M.value(value)
    if type(value) == "string" then return safe(value, "?", "") end
    if type(value) ~= "table" then return value end
    local copy
    for key, member in pairs(value) do
        local safe_key, safe_member = M.value(key), M.value(member)
        if safe_key ~= key or safe_member ~= member then
            if not copy then
                copy = {}
                for old_key, old_member in pairs(value) do copy[old_key] = old_member end
            end
            copy[key] = nil
            copy[safe_key == key and key or unused_key(safe_key, value, copy)] = safe_member
        end
    end
    return copy or value
end

return M
