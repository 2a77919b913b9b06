--- Tells the renderer what the declared response types (node/api/declare.lua) say about a value. The response of a
--- user's command and a Lua value have no declared type, so most answers hold for all types.
local computed_columns = require "console.output.computed_columns"

local M = {}

--- The fields whose members are columns without a prefix.
M.INNER = { "counts", "attributes", "contact" }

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

--- Returns the alternatives of a type expression, with aliases resolved.
local function alternatives_of(expression, found)
    local flat = expression:gsub("%b()", function(group) return (group:gsub("|", "\0")) end)
    for alternative in flat:gmatch "[^|]+" do
        local alias = (indexed().by_name[alternative] or {}).is
        if alias then alternatives_of(alias, found) else table.insert(found, (alternative:gsub("\0", "|"))) end
    end
    return found
end

local function is_rows(expression)
    if not expression:find "%[%]$" then return false end
    return expression:find "^table<" ~= nil or next(M.fields_of((expression:gsub("|More", "")))) ~= nil
end

--- Returns the field of an object that has its rows: the one that it pages, or else its only list of objects.
local function rows_field(declaration)
    if declaration.paging then return declaration.paging.rows end
    local found
    for name, expression in pairs(M.fields_of(declaration.name)) do
        if is_rows(expression) then
            if found then return nil end
            found = name
        end
    end
    return found
end

--- Returns the type of the rows in a response, or nil if it has none. The second result is the field that has them, if
--- the response is an object.
---@param response string A type expression.
---@return string? rows, string? field
function M.rows_of(response)
    local alternatives, lists = alternatives_of(response, {}), {}
    for _, alternative in ipairs(alternatives) do
        if is_rows(alternative) then table.insert(lists, (alternative:gsub("|More", ""))) end
    end
    if lists[1] then return table.concat(lists, "|") end
    local declaration = not alternatives[2] and indexed().by_name[alternatives[1]]
    if not declaration then return nil end
    local field = rows_field(declaration)
    if not field then return nil end
    local rows = M.fields_of(declaration.name)[field]
    if is_rows(rows) then return rows, field end
end

--- Returns the type of a column such as `price`, `free` or `contact.email`, or nil if the rows' type does not have it.
---@param rows string A type expression.
---@param column string
---@return string?
function M.column_type(rows, column)
    local expression = rows ---@type string?
    for name in column:gmatch "[^.%[%]]+" do
        if expression and not tonumber(name) then expression = M.fields_of(expression)[name] end
    end
    for _, inner in ipairs(M.INNER) do
        expression = expression or M.fields_of(M.fields_of(rows)[inner] or "")[column]
    end
    local computed = computed_columns[column]
    if not expression and computed and M.fields_of(rows)[computed.from] then return computed.type end
    return expression
end

--- Returns all values that a type allows, or nil unless it lists them.
---@param expression string
---@return string[]?
function M.choices_of(expression)
    local choices = alternatives_of(expression, {})
    for i, alternative in ipairs(choices) do
        choices[i] = alternative:match "^'(.*)'$"
        if not choices[i] then return nil end
    end
    return choices[1] and choices
end

--- Returns the name of the first field with a time that the rows' type declares.
---@param rows string A type expression.
---@return string?
function M.first_time(rows)
    for name in rows:gmatch "%u%w*" do
        local declaration = indexed().by_name[name] or {}
        local inherited = M.first_time(declaration.extends or declaration.is or "")
        if inherited then return inherited end
        for _, field in ipairs(declaration.fields or {}) do
            if field[2]:find "^time%f[%W]" then return field[1]:match "^[^?]*" end
        end
    end
end

local zone_fields = {}

--- Returns the name of the field that has the time zone of a type's times, or false if it declares none.
---@param expression string
---@return string|false
function M.zone_field(expression)
    if zone_fields[expression] ~= nil then return zone_fields[expression] end
    zone_fields[expression] = false
    for name in expression:gmatch "%u%w*" do
        local declaration = indexed().by_name[name] or {}
        zone_fields[expression] = zone_fields[expression] or declaration.zone
            or M.zone_field(declaration.is or declaration.extends or "")
    end
    return zone_fields[expression]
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
