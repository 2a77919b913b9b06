--- Tells whether a request is declared to change nothing.
local declared = require "base.console_declarations"
local request_words = require "base.request_words"

local function is_value(definition, words, position)
    for _, value in ipairs(request_words.values(definition, words)) do
        if value.position == position then return true end
    end
    return false
end

--- The word may also be the value of another option.
local function has_flag(definition, words, flag)
    for i = 2, #words do
        if words[i] == flag and not is_value(definition, words, i) then return true end
    end
    return false
end

local function is_declared(definition, words)
    local facts, line = declared.command(definition.name), request_words.read(definition, words)
    if facts.reads_with and has_flag(definition, words, facts.reads_with) then return true end
    if facts.reads == true and not facts.writes_with then return true end
    local options = request_words.arguments_of(definition)
    for option in pairs(line.options) do
        if not options[option] or facts.writes_with and facts.writes_with[option] then return false end
    end
    local reads = facts.reads
    if type(reads) == "table" then return reads[line.given[1] or ""] == true end
    return reads == true
end

---@param host table
---@param definition table
---@param words string[]
---@return boolean
return function(host, definition, words)
    if definition.read or definition.read_only then return true end
    local is_dry_run = has_flag(definition, words, "--dry-run")
    if definition.kind ~= "node" and is_dry_run then return true end
    if not (is_dry_run or is_declared(definition, words)) then return false end
    return json.encode(host.define("usher:" .. definition.name) or false) == json.encode(definition) -- Not a user's.
end
