--- Colors Lua code and command lines for a terminal. It only inserts escape sequences, and accepts unfinished text.
local command_line = require "base.command_line"

local M = {}

local KEYWORD, STRING, NUMBER, COMMENT, COMMAND, OPTION, VALUE = "35", "32", "36", "90", "1", "36", "35"

local KEYWORDS = {}
for word in ([[and break do else elseif end false for function goto if in local nil not or repeat return then true
    until while]]):gmatch "%a+" do KEYWORDS[word] = true end

--- Each line is colored separately, because the pager may stop after any.
local function painted(text, color) return color and text:gsub("[^\n]+", "\27[" .. color .. "m%0\27[0m") or text end

local function after_quoted(code, at)
    local stops = "[\\\n" .. code:sub(at, at) .. "]"
    repeat
        at = code:find(stops, at + 1) or #code
        local is_escape = code:sub(at, at) == "\\"
        if is_escape then at = at + 1 end
    until not is_escape or at >= #code
    return at + 1
end

--- Returns the position after the token that starts at `at`, and its color.
local function token(code, at)
    local dashes, level = code:match("^(%-?%-?)%[(=*)%[", at)
    if level and dashes ~= "-" then
        return (select(2, code:find("]" .. level .. "]", at, true)) or #code) + 1, dashes == "" and STRING or COMMENT
    end
    if code:find("^%-%-", at) then return code:match("^[^\n]*()", at), COMMENT end
    if code:find("^[\"']", at) then return after_quoted(code, at), STRING end
    if code:find("^%d", at) then return code:match("^%w+%.%w+()", at) or code:match("^%w+()", at), NUMBER end
    local word, after = code:match("^([%a_][%w_]*)()", at)
    if word then return after, KEYWORDS[word] and KEYWORD or nil end
    return code:match("^.[^%w_\"'[-]*()", at)
end

---@param code string
---@return string
function M.lua(code)
    local parts, at = {}, 1
    while at <= #code do
        local after, color = token(code, at)
        parts[#parts + 1], at = painted(code:sub(at, after - 1), color), after
    end
    return table.concat(parts)
end

---@param line string A line whose first word is a command.
---@return string
function M.command(line)
    local parts, at, _, _, starts = {}, 1, command_line.split(line)
    for i, from in ipairs(starts) do
        local word, after = line:sub(from, (starts[i + 1] or 0) - 1):match "^(.*%S)()"
        local color = i == 1 and COMMAND or word:find "^%-%-" and OPTION or word:find "^[$@]" and VALUE
            or word:find "^[\"'{[]" and STRING
        parts[i], at = line:sub(at, from - 1) .. painted(word, color), from + after - 1
    end
    return table.concat(parts) .. line:sub(at)
end

return M
