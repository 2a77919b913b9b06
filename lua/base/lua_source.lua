--- Reads Lua source as text, in any VM. The text need not compile: an unfinished string or comment ends with its line,
--- or with the text if it is a long one. For what the code means, the client has checker/expressions.lua.
local set_of = require("base.collections").set_of

local M = {}

M.KEYWORDS = set_of "and break do else elseif end false for function goto if in local nil not or repeat return then \z
    true until while"

--- Returns whether a value can be the name of a variable, or a table's key without brackets.
---@param value any
---@return boolean
function M.is_name(value)
    return type(value) == "string" and value:find "^[%a_][%w_]*$" ~= nil and not M.KEYWORDS[value]
end

local function end_of_long(source, at)
    local level = source:match("^%[(=*)%[", at)
    return level and (select(2, source:find("]" .. level .. "]", at, true)) or #source)
end

local function end_of_quoted(source, at)
    local quote = source:match("^[\"']", at)
    if not quote then return nil end
    local stops = "[\\\n" .. quote .. "]"
    local stop = source:find(stops, at + 1)
    while stop and source:sub(stop, stop) == "\\" do
        local after_escape = source:match("^z%s*()", stop + 1) or source:match("^\r\n()", stop + 1) or stop + 2
        stop = source:find(stops, after_escape)
    end
    return stop or #source
end

--- Returns the position of the last byte of the comment or string that starts at `at`, and which of the two it is.
local function end_of_text(source, at)
    if source:find("^%-%-", at) then
        return end_of_long(source, at + 2) or select(2, source:find("^[^\n]*", at)), "comment"
    end
    return end_of_long(source, at) or end_of_quoted(source, at), "string"
end

local function end_of_token(source, at)
    local word = source:match("^[%a_][%w_]*", at)
    if word then return at + #word - 1, M.KEYWORDS[word] and "keyword" or "name" end
    local number = source:match("^%d%w*%.%w+", at) or source:match("^%d%w*", at)
    if number then return at + #number - 1, "number" end
    local stop, kind = end_of_text(source, at)
    if stop then return stop, kind end
    local operator = source:match("^%.%.+", at) or source:match("^[=~<>]=", at)
    return operator and at + #operator - 1 or at, "symbol"
end

--- Iterates over the tokens, with the positions of their first and last bytes. Only white space is between them.
---@param source string
---@return fun(): integer, integer, "comment"|"string"|"number"|"keyword"|"name"|"symbol"
function M.tokens(source)
    local to, kind = 0, "symbol"
    return function()
        local from = source:find("%S", to + 1)
        if from then to, kind = end_of_token(source, from) end
        return from --[[@as integer]], to, kind
    end
end

---@param source string
---@return string
function M.without_comments(source)
    local parts, at = {}, 1
    for from, to, kind in M.tokens(source) do
        if kind == "comment" then parts[#parts + 1], at = source:sub(at, from - 1), to + 1 end
    end
    return table.concat(parts) .. source:sub(at)
end

--- Returns a function that tells whether a position is outside comments and strings. The positions must not decrease.
local function code_test(source)
    local scanned = 0
    return function(position)
        while scanned < position do
            local at = source:find("[-[\"']", scanned + 1)
            if not at or at > position then return true end
            scanned = end_of_text(source, at) or at
        end
        return false
    end
end

--- Calls `describe` for each match of `pattern` in the Lua files, apart from specs, with its capture. Each text that
--- it returns is appended to `findings` as "FILE:LINE: TEXT", unless the match starts in a comment or a string.
---@param findings string[]
---@param files table<string, string>
---@param pattern string
---@param describe fun(capture: string): string|false|nil
function M.search(findings, files, pattern, describe)
    local paths = {}
    for path in pairs(files) do
        if path:find "%.lua$" and not path:find "_spec%.lua$" then paths[#paths + 1] = path end
    end
    table.sort(paths)
    for _, path in ipairs(paths) do
        local source, is_code = files[path], code_test(files[path])
        for at, capture in source:gmatch("()" .. pattern) do
            ---@cast at +integer, -string
            local text = describe(capture)
            if text and is_code(at) then
                local _, newlines = source:sub(1, at):gsub("\n", "")
                findings[#findings + 1] = ("%s:%d: %s"):format(path, newlines + 1, text)
            end
        end
    end
end

return M
