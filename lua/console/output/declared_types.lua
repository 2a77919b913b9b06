--- Tells the renderer what the declared response types (node/api/declare.lua) say about a value. The response of a
--- user's command and a Lua value have no declared type, so most answers hold for all types.
local M = {}

---@class TypeIndex
---@field by_name table<string, ApiType>
---@field stored table<string, true> The fields that hold what a user has stored.
---@field places table<string, string>[] The fields of each type that describes a seat or an area.

local index ---@type TypeIndex?
local fields_by_expression = {}

local function add_fields(fields, expression, by_name, seen)
    for name in expression:gmatch "%u%w*" do
        local declaration = not seen[name] and by_name[name]
        seen[name] = true
        if declaration then
            add_fields(fields, declaration.is or declaration.extends or "", by_name, seen)
            for _, field in ipairs(declaration.fields or {}) do
                local key = field[1]:match "^[^?]*"
                fields[key] = (fields[key] or field[2]) == field[2] and field[2] or fields[key] .. "|" .. field[2]
            end
        end
    end
    return fields
end

---@return TypeIndex
local function indexed()
    if index then return index end
    index = { by_name = {}, stored = {}, places = {} }
    local place_names = {}
    for _, declaration in ipairs(require "node.api.types") do
        index.by_name[declaration.name] = declaration
        for _, field in ipairs(declaration.fields or {}) do
            local name = field[1]:match "^[^?]*"
            if field.is_stored then index.stored[name] = true end
            if name == "seat" or name == "area" then place_names[declaration.name] = true end
        end
    end
    for name, declaration in pairs(index.by_name) do
        if place_names[name] or place_names[declaration.extends] then
            table.insert(index.places, add_fields({}, name, index.by_name, {}))
        end
    end
    return index
end

--- Returns the type expression of each field that a value of this type may have. Those of alternatives are joined.
---@param expression string
---@return table<string, string>
function M.fields_of(expression)
    fields_by_expression[expression] = fields_by_expression[expression]
        or add_fields({}, expression, indexed().by_name, {})
    return fields_by_expression[expression]
end

local stored_tables = setmetatable({}, { __mode = "k" })

--- Remembers the tables in a response that hold users' data, for `is_stored`.
---@param value any
---@param is_stored? boolean
function M.find_stored(value, is_stored)
    if type(value) ~= "table" then return end
    if is_stored then stored_tables[value] = true end
    for key, member in pairs(value) do
        if type(member) == "table" then
            M.find_stored(member, is_stored or type(key) == "string" and indexed().stored[key])
        end
    end
end

--- Users' data has no shape of Usher's, whatever its fields are called.
---@param value any
---@return boolean
function M.is_stored(value) return stored_tables[value] == true end

local function has_only(value, fields)
    for key in pairs(value) do
        if not fields[key] then return false end
    end
    return true
end

--- Tells whether a value describes a seat or an area, which its label can stand for.
---@param value any
---@return boolean
function M.is_place(value)
    if type(value) ~= "table" or stored_tables[value] then return false end
    if type(value.seat or value.area) ~= "string" then return false end
    if has_only(value, M.fields_of "Seat") then return true end
    for _, fields in ipairs(indexed().places) do
        if has_only(value, fields) then return true end
    end
    return false
end

--- Tells whether a table has the numbers of seats by their status.
---@param value table
---@return boolean
function M.is_counts(value)
    return value.free ~= nil and not stored_tables[value] and has_only(value, M.fields_of "Counts")
end

return M
