--- Generates values of the declared response types (lua/node/api/types.lua).
local schema = require "node.api.schema"

local M = {}

local DEPTH_MAX = 6

local declared = { ErrorCode = { is = "string" } }
for _, declaration in ipairs(require "node.api.types") do declared[declaration.name] = declaration end

---@class SampleRecipe
---@field text fun(): string Returns each string, and each key that a type leaves open.
---@field any fun(): any Returns each value of the type `any`.
---@field choice integer Selects one of each type's alternatives.
---@field is_full boolean Whether optional fields are present.

local sample

local function object(declaration, recipe, depth)
    local value = declaration.extends and object(declared[declaration.extends], recipe, depth) or {}
    for _, field in ipairs(declaration.fields) do
        local name, mark = field[1]:match "^(.-)([?*]?)$"
        if mark == "" or recipe.is_full and depth < DEPTH_MAX then
            value[mark == "*" and name .. recipe.text() or name] = sample(schema.of(field[2]), recipe, depth + 1)
        end
    end
    return value
end

local SCALARS = { integer = 7, number = 1.5, boolean = true }

function sample(of, recipe, depth)
    local declaration = of["$ref"] and declared[of["$ref"]:match "%w+$"]
    if declaration and declaration.is then return sample(schema.of(declaration.is), recipe, depth) end
    if declaration then return object(declaration, recipe, depth) end
    if of.anyOf then return sample(of.anyOf[(recipe.choice - 1) % #of.anyOf + 1], recipe, depth) end
    if of.enum then return of.enum[(recipe.choice - 1) % #of.enum + 1] end
    local kind = type(of.type) == "table" and of.type[1] or of.type
    if kind == "array" then return { depth < DEPTH_MAX and sample(of.items, recipe, depth + 1) or nil } end
    if kind == "object" then return { [recipe.text()] = sample(of.additionalProperties, recipe, depth + 1) } end
    if kind == "string" then return recipe.text() end
    if kind then return SCALARS[kind] end
    return recipe.any()
end

---@param expression string A type expression, such as "Order[]".
---@param recipe SampleRecipe
---@return any
function M.of(expression, recipe) return sample(schema.of(expression), recipe, 1) end

return M
