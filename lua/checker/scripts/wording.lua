--- Parts of the messages about mistakes in scripts.
local codecs = require "base.codecs"
local expressions = require "checker.expressions"
local sorted_keys = require("base.collections").sorted_keys

local M = {}

M.KINDS = { string = "a string", number = "a number", boolean = "a boolean", object = "an object", list = "a list",
    map = "a table with names as keys", table = "a table", ["function"] = "a function" }

--- Returns an expression as the script has it, if it is short.
---@param e Expression
---@return string
function M.shown(e)
    if e.kind == "constant" then
        return type(e.value) == "string" and ('"%.40s"'):format(e.value) or tostring(e.value)
    end
    local owner = (e.kind == "call" or e.kind == "field" and not e.name) and expressions.text(e.of)
    return expressions.text(e) or owner and owner .. (e.kind == "call" and "(...)" or "[...]")
        or e.name and ("'%s'"):format(e.name) or "the value"
end

--- Returns the name from which `word` differs so little that it is hardly a name of its own.
---@param word string
---@param names table<string, any>
---@return string?
function M.misspelled(word, names)
    local edits_max = #word < 4 and 0 or #word < 9 and 1 or 2
    for _, name in ipairs(sorted_keys(names)) do
        local is_numbered = name:gsub("%d", "") == word:gsub("%d", "")
        if not is_numbered and codecs.distance(word, name) <= edits_max then return name end
    end
    return nil
end

return M
