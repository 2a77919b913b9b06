--- Converts type expressions to JSON Schema. The syntax is a subset of LuaCATS:
---
---   Order                  a type from types.lua, or ErrorCode
---   string, integer, number, boolean, null, any
---   time                   an integer: milliseconds since 1970
---   money                  an integer: minor units of a currency
---   'held', true           exactly this value
---   Seat[]                 a list
---   table<string, Seat>    an object with arbitrary keys
---   Order|More, (...)      alternatives, and grouping
local types = require "node.api.types"

local M = {}

local SCALARS = { string = "string", integer = "integer", number = "number", boolean = "boolean", null = "null",
    time = "integer", money = "integer" }
local UNITS = { time = " In milliseconds since 1970.", money = " In minor units, such as cents." }

local declared = { ErrorCode = {} }
for _, declaration in ipairs(types) do declared[declaration.name] = declaration end

-- Returns a JSON Schema that accepts any of the schemas in `choices`. It uses `enum` or a list of types where possible,
-- because client generators handle those better than `anyOf`.
local function union_of(choices)
    if #choices == 1 then return choices[1] end
    local enum_values, type_names = {}, {}
    for _, choice in ipairs(choices) do
        if choice.enum then
            table.move(choice.enum, 1, #choice.enum, #enum_values + 1, enum_values)
        elseif type(choice.type) == "string" and next(choice, next(choice)) == nil then -- `type` is its only field.
            type_names[#type_names + 1] = choice.type
        else
            return { anyOf = choices }
        end
    end
    if #type_names == 0 then return { type = "string", enum = enum_values } end
    return #enum_values == 0 and { type = type_names } or { anyOf = choices }
end

--- Returns the JSON Schema of a type expression. Raises an error if it is malformed or names an unknown type.
---@param expression string
---@return table
function M.of(expression)
    local at = 1
    -- Consumes `pattern` if it comes next, and returns its capture or true. Otherwise returns nil.
    local function accept(pattern)
        local _, last, capture = expression:find("^%s*" .. pattern, at)
        if last then at = last + 1 end
        return last and (capture or true)
    end
    local function expect(pattern)
        return accept(pattern) or error(("the type '%s' is malformed at character %d"):format(expression, at), 0)
    end

    local read_until
    -- Parses one type, without any "[]" or "|" that follows it, and returns its schema.
    local function read_single()
        if accept "%(" then return read_until "%)" end
        if accept "table<string," then return { type = "object", additionalProperties = read_until ">" } end
        local literal = accept "'([^']*)'"
        if literal then return { type = "string", enum = { literal } } end
        local name = expect "(%a+)"
        if name == "any" then return {} end
        if name == "true" then return { type = "boolean", const = true } end
        if SCALARS[name] then return { type = SCALARS[name] } end
        if not declared[name] then error(("there is no type '%s'"):format(name), 0) end
        return { ["$ref"] = "#/components/schemas/" .. name }
    end
    -- Parses one or more types separated by "|", such as "a|b[]", and returns their schema. The text after the last
    -- type must match the pattern `closing`.
    function read_until(closing)
        local choices = {}
        repeat
            local schema = read_single()
            while accept "%[%]" do schema = { type = "array", items = schema } end
            choices[#choices + 1] = schema
        until not accept "|"
        expect(closing)
        return union_of(choices)
    end
    return read_until "$" -- "$" matches the end of the expression.
end

--- Returns the fields of an object type, starting with the inherited ones.
---@param declaration ApiType
---@return string[][]
function M.fields(declaration)
    local all = declaration.extends and M.fields(declared[declaration.extends]) or {}
    return table.move(declaration.fields, 1, #declaration.fields, #all + 1, all)
end

--- Returns the JSON Schema of an object with the given fields. The schema also allows fields that are not listed,
--- because later versions of Usher may add fields.
---@param fields string[][] Each field is { name, type expression, description }.
---@return table
function M.object(fields)
    local schema, required = { type = "object", properties = {} }, {}
    for _, field in ipairs(fields) do
        -- A name of the form "NAME?" declares an optional field. "PREFIX*" declares all fields that start with PREFIX.
        local name, mark = field[1]:match "^(.-)([?*]?)$"
        local expression, meaning = field[2], field[3]
        local property = M.of(expression)
        -- The description of a time or an amount of money ends with a sentence about the unit.
        property.description = meaning .. (UNITS[expression:match "^%a*"] or "")
        if mark == "*" then
            schema.patternProperties = { ["^" .. name] = property }
        else
            schema.properties[name] = property
            if mark == "" then required[#required + 1] = name end
        end
    end
    schema.required = required[1] and required -- An empty list is left out.
    return schema
end

--- Returns the JSON Schema of every declared type, by name.
---@param error_codes string[]
---@return table<string, table>
function M.all(error_codes)
    local schemas = {
        ErrorCode = { type = "string", enum = error_codes, description = "An error code. The codes never change." },
    }
    for _, declaration in ipairs(types) do
        -- An alias has a type expression in its field `is`. Any other declaration describes an object.
        local schema = declaration.is and M.of(declaration.is) or M.object(M.fields(declaration))
        schema.description = declaration.description
        schemas[declaration.name] = schema
    end
    return schemas
end

return M
