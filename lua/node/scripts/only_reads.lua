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
local function is_dry_run(definition, words)
    for i = 2, #words do
        if words[i] == "--dry-run" and not is_value(definition, words, i) then return true end
    end
    return false
end

--- Returns the first argument. With only options, it returns one of those.
local function action_of(definition, words)
    for _, value in ipairs(request_words.values(definition, words)) do
        if value.argument and not value.argument.option then return value.text end
    end
    return words[2] or ""
end

---@param host table
---@param definition table
---@param words string[]
---@return boolean
return function(host, definition, words)
    if definition.read or definition.read_only or definition.about_node == "reports" then return true end
    if definition.kind ~= "node" and is_dry_run(definition, words) then return true end
    local reads = declared.command(definition.name).reads
    if not (reads == true or reads and reads[action_of(definition, words)] or is_dry_run(definition, words)) then
        return false
    end
    return json.encode(host.define("usher:" .. definition.name) or false) == json.encode(definition) -- Not a user's.
end
