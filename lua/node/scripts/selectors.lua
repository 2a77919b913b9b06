--- Keeps a nil from widening what a command lists or changes (docs/program/lua.md#omit-an-argument).
local nil_keys = require "node.scripts.nil_keys"
local set_of = require("base.collections").set_of

local M = {}

-- The defaults for users' commands that do not declare `selects`. They must not change.
local SUBJECTS = set_of "event order seat customer category production"
local NEVER = set_of "after limit bool json any cursor internal token language zone currency encoding contents"
local PERIODS = set_of "time day month"
local NO_FILTERS = set_of "int money code method"

local function has_pages(definition)
    for _, argument in ipairs(definition.args) do
        if argument.name == "after" then return true end
    end
    return false
end

--- Tells whether an optional argument narrows what its command lists or changes.
---@param definition table
---@param argument table
---@return boolean
function M.is_selector(definition, argument)
    if argument.selects ~= nil then return argument.selects end
    local kind = argument.means or argument.type
    if argument.required or (argument.default or "") ~= "" then return false end
    if NEVER[argument.name] or NEVER[argument.type] or NEVER[kind] then return false end
    if definition.kind == "node" and PERIODS[kind] then return true end -- Reports are node commands.
    if SUBJECTS[kind] or SUBJECTS[argument.type] then return true end
    if definition.read or has_pages(definition) then return not NO_FILTERS[kind] end
    return not argument.option and kind ~= "text" and kind ~= "duration"
end

local function is_nil(values, key) return nil_keys.of[values] and nil_keys.of[values][key] and values[key] == nil end

--- Tells whether a table that was given for a list, or for names and values, has lost its values or one of its names.
local function is_emptied(values, argument)
    local keys = nil_keys.of[values]
    if not keys then return false end
    for key in pairs(argument.has_pairs and keys or {}) do
        if type(key) == "string" and values[key] == nil then return true end
    end
    return next(values) == nil
end

local function is_affected(accepted, given)
    if nil_keys.of[given] then return true end
    for i = 1, #given do
        if nil_keys.of[given[i]] then return true end
    end
    local list_keys = accepted.list_keys
    for i = 1, #list_keys do
        if nil_keys.of[given[list_keys[i]]] then return true end
    end
    return false
end

---@class AcceptedArguments
---@field [integer] table Each has `key`, and may have `flag`, `many`, `has_pairs` and `selects`.
---@field list_keys string[] The keys of those with `many`.

--- Returns an error message if the source of a call's table names a selector that the table lacks.
---@param name string
---@param accepted AcceptedArguments
---@param given table
---@return string?
function M.problem(name, accepted, given)
    if not is_affected(accepted, given) then return nil end
    local position = 0
    for _, argument in ipairs(accepted) do
        local value, is_missing = given[argument.key], is_nil(given, argument.key)
        if value == nil and not argument.flag then
            position = position + 1
            value = given[position]
            is_missing = value == nil and (is_missing or M.last_position(given) >= position)
        end
        if argument.selects and (is_missing or argument.many and is_emptied(value, argument)) then
            local remedy = argument.means == "any" and "leave it out of the table" -- There, false is a value.
                or ("write `%s = VALUE or false`"):format(argument.key)
            return ("`%s` of %s is nil; to omit it on purpose, %s"):format(argument.key, name, remedy)
        end
    end
    return nil
end

--- Returns the position of the nil with which a list was written to end, or 0.
---@param list table
---@return integer
function M.last_position(list)
    if not nil_keys.of[list] then return 0 end
    for key in pairs(nil_keys.of[list]) do
        if math.type(key) then return key --[[@as integer]] end
    end
    return 0
end

return M
