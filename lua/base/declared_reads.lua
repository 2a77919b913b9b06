--- Tells from a feature's console.lua whether a request of a built-in command changes nothing.
local declared = require "base.console_declarations"
local request_words = require "base.request_words"

local M = {}

local function is_value(definition, words, position)
    for _, value in ipairs(request_words.values(definition, words)) do
        if value.position == position then return true end
    end
    return false
end

--- The word may also be the value of another option.
---@param definition table The command, as `commands` lists it.
---@param words string[]
---@param flag string
---@return boolean
function M.has_flag(definition, words, flag)
    for i = 2, #words do
        if words[i] == flag and not is_value(definition, words, i) then return true end
    end
    return false
end

---@param definition table The command, as `commands` lists it.
---@param words string[]
---@return boolean
function M.is_read(definition, words)
    local facts = declared.command(definition.name)
    if facts.reads_with and M.has_flag(definition, words, facts.reads_with) then return true end
    if not facts.reads then return false end
    if facts.reads == true and not facts.writes_with then return true end
    local line, options = request_words.read(definition, words), request_words.arguments_of(definition)
    for option in pairs(line.options) do
        if not options[option] or facts.writes_with and facts.writes_with[option] then return false end
    end
    local reads = facts.reads
    if type(reads) == "table" then return reads[line.given[1] or ""] == true end
    return reads == true
end

--- Like `is_read`, and also true for a report that writes only incidentally.
---@param definition table The command, as `commands` lists it.
---@param words string[]
---@return boolean
function M.is_report(definition, words)
    local facts = declared.command(definition.name)
    if not facts.adds_dry_run then return M.is_read(definition, words) end
    for option in pairs(request_words.read(definition, words).options) do
        if facts.writes_with and facts.writes_with[option] then return false end
    end
    return true
end

return M
