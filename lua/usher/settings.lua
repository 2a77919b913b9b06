--- Lets a policy name the numbers that a manager may change on the staff page, without editing code.
local is_label = require("engine.questions").is_label
local schemas = require "features.plugins.settings"

local M = {}

local function resolve(specs, values)
    if type(specs) ~= "table" then error('settings.declare needs a table such as { limit = { "int" } }', 3) end
    local unlabelled = {}
    for name, spec in pairs(specs) do
        unlabelled[name] = type(spec) == "table" and {} or spec
        for key, value in pairs(type(spec) == "table" and spec or {}) do
            if key ~= "label" then unlabelled[name][key] = value end
        end
    end
    local schema = schemas.schema(unlabelled)
    for _, field in ipairs(schema) do
        local spec = specs[field.name]
        field.label = type(spec) == "table" and spec.label or nil
        if not is_label(field.label) then error(("settings.%s: label must be text"):format(field.name), 3) end
    end
    local resolved, problem = schemas.resolve(schema, values)
    if not resolved then
        error(problem .. "; give it a default, or a valid value with `set-policy-settings` or in setting_values.lua", 3)
    end
    for _, field in ipairs(schema) do -- A policy's options need a duration as text.
        if field.type == "duration" then
            local given = values[field.name] or field.default
            resolved[field.name] = type(given) == "number" and given .. "s" or given
        end
    end
    return setmetatable(resolved, { __index = function(_, name)
        local field, unknown = schemas.find(schema, tostring(name))
        if not field then error(unknown, 2) end
    end }), schema
end

--- Declares the policy's settings as a plugin's `settings` does, and returns their values. Call it once, while the
--- policy loads. A duration stays text such as `"15m"`. Reading an undeclared name raises an error.
---@param specs table<string, PluginSetting|string> The declarations, by name.
---@return table<string, any> values The values, by name.
function M.declare(specs) return (resolve(specs, {})) end

--- Returns the module for one policy, whose stored values `read` returns. It fills `declared` for the engine.
---@param read fun(): any
---@param declared { schema?: table[], values?: table }
local function bind(read, declared)
    return { declare = function(specs)
        if declared.schema then error("the settings are already declared; share them through a module", 2) end
        local values = read()
        if type(values) ~= "table" then error("setting_values.lua must return a table", 2) end
        local resolved, schema = resolve(specs, values)
        declared.schema, declared.values = schema, values
        return resolved
    end }
end

return setmetatable(M, { __call = function(_, read, declared) return bind(read, declared) end })
