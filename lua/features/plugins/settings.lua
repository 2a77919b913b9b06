--- The settings of plugins. A plugin's schema validates the values of `--set`, and describes a form for them.
local bank_codes = require "base.bank_codes"
local contains = require("base.collections").contains
local did_you_mean = require "base.did_you_mean"
local policy = require "engine.policy"
local shapes = require "base.shapes"

local M = {}

--- One entry of a plugin's `settings`, such as `{ "int", default = 3, min = 1, help = "how often to try" }`. Its first
--- element is the type: `"string"`, `"int"`, `"number"`, `"bool"`, `"duration"`, `"url"`, `"json"`, `"iban"`,
--- `"bic"`, `"money"`, or a list of the allowed strings. A duration is given as text such as `"15m"`, and the plugin
--- reads it in milliseconds. Money is an `int` of minor units, which the staff page shows in major units.
---@class PluginSetting
---@field label? Label Only for a policy: its name on the staff page.
---@field help? string What the setting means. `plugin show` prints it.
---@field default? any The value that applies until an operator sets one.
---@field optional? boolean True if the setting may have no value. Otherwise it needs a default or `--set`.
---@field min? number The smallest value of an `int` or a `number`.
---@field max? number The largest value of an `int` or a `number`.

local VALUE_BYTES_MAX = 4096
local BOOLEANS = { ["true"] = true, yes = true, on = true, ["false"] = false, no = false, off = false }

local is_text = shapes.utf8.accepts

local function text_where(name, accepts)
    return shapes.where(name, function(value) return is_text(value) and accepts(value) end)
end

local TYPES = {
    string = shapes.utf8, int = shapes.int, bool = shapes.boolean,
    money = shapes.where("a whole number of minor units, such as 150 for 1.50", shapes.int.accepts),
    number = shapes.where("a number", function(value) return type(value) == "number" and value - value == 0 end),
    duration = shapes.where("a duration such as 15m", policy.duration),
    url = text_where("an http:// or https:// address",
        function(text) return text:find "^https?://[^/%s%c][^%s%c]*$" end),
    iban = text_where("a valid IBAN; look for a typing error", bank_codes.is_iban),
    bic = text_where("a BIC of 8 or 11 characters", bank_codes.is_bic),
    json = shapes.where("JSON", function(value) return value ~= nil end),
}

local function parse_int(text) return text:find "^%-?%d+$" and tonumber(text) end

--- The parsers of the types whose value is not the text itself.
local PARSE = { int = parse_int, money = parse_int, number = tonumber, bool = function(text) return BOOLEANS[text] end,
    json = function(text) return (json.decode(text)) end }

--- Validates a value for a plugin's setting. Returns nil if it is valid, and otherwise the end of an error message,
--- such as "must be at least 1".
---@param field table An entry of the schema.
---@param value any
---@return string|nil
function M.fault(field, value)
    if field.choices then
        return not contains(field.choices, value) and "must be one of " .. table.concat(field.choices, ", ") or nil
    end
    local shape = TYPES[field.type]
    if not shape.accepts(value) then return "must be " .. shape.name end
    if field.min and value < field.min then return "must be at least " .. field.min end
    if field.max and value > field.max then return "must be at most " .. field.max end
    if #json.encode(value) > VALUE_BYTES_MAX then return ("must have at most %d bytes"):format(VALUE_BYTES_MAX) end
end

local SETTING = shapes.record { true, help = shapes.of "string", default = true, optional = shapes.of "boolean",
    min = shapes.of "number", max = shapes.of "number" }

--- Validates the definition (`spec`) of the plugin setting called `name`, and returns its normalized form for the
--- schema. Raises an error if the definition is invalid. A plain string is short for `{ TYPE }`.
local function read_field(name, spec)
    local function fail(text, ...) error(("settings.%s: "):format(tostring(name)) .. text:format(...), 0) end
    if type(name) ~= "string" or not name:find "^%a[%w_]*$" then fail "a name has letters, digits and underscores" end
    if type(spec) == "string" then spec = { spec } end
    if type(spec) ~= "table" then fail 'a table such as { "string", help = "..." } is expected' end
    shapes.need(SETTING, ("settings.%s:"):format(name), spec)
    local field = { name = name, type = spec[1], help = spec.help, default = spec.default, min = spec.min,
        max = spec.max, required = spec.default == nil and not spec.optional }
    if type(field.type) == "table" then
        field.type, field.choices = "choice", json.list { table.unpack(field.type) }
        if not field.choices[1] then fail "the list of choices is empty" end
        for _, choice in ipairs(field.choices) do
            if not is_text(choice) then fail "each choice must be a string" end
        end
    elseif not TYPES[field.type] then
        fail("unknown type '%s'%s", tostring(field.type), did_you_mean.hint(field.type, TYPES))
    end
    if (field.min or field.max) and field.type ~= "int" and field.type ~= "number" and field.type ~= "money" then
        fail "min and max apply only to an int or a number"
    end
    local fault = field.default ~= nil and M.fault(field, field.default)
    if fault then fail("the default %s", fault) end
    return field
end

--- Validates the definitions of a plugin's settings, and raises an error if one is invalid. Returns the schema, which
--- is the list of normalized definitions, sorted by name.
---@param specs table<string, PluginSetting|string>
---@return table[] schema
function M.schema(specs)
    local schema = json.list {}
    for name, spec in pairs(specs) do schema[#schema + 1] = read_field(name, spec) end
    table.sort(schema, function(a, b) return a.name < b.name end)
    return schema
end

--- Returns the definition of the setting `name` from a plugin's settings schema, or nil and an error message.
---@param schema table[]
---@param name string
---@return table|nil field, string|nil message
function M.find(schema, name)
    local known = {}
    for _, field in ipairs(schema) do known[field.name] = field end
    if known[name] then return known[name] end
    return nil, ("there is no setting '%s'%s"):format(name, schema[1] and did_you_mean.hint(name, known) or "")
end

--- Returns an error message if the new value of a duration is text without a unit. Such a value that is already stored
--- means seconds, and stays valid.
---@param field table An entry of the schema.
---@param value any
---@param stored any The setting's present value.
---@return string|nil
function M.missing_unit(field, value, stored)
    local number = field.type == "duration" and type(value) == "string" and value ~= stored and tonumber(value)
    if not number or number == 0 then return nil end
    return ("the setting '%s' needs a unit, as in 30s, 15m, 2h or 7d"):format(field.name)
end

--- Reads `NAME=VALUE` into `values`. Returns true, or nil and an error message. The message never repeats the value.
---@param schema table[]
---@param assignment string
---@param values table<string, any>
---@return true|nil ok, string|nil message
function M.assign(schema, assignment, values)
    local name, text = assignment:match "^([^=]+)=(.*)$"
    if not name then return nil, "a setting is written as NAME=VALUE" end
    local field, unknown = M.find(schema, name)
    if not field then return nil, unknown end
    local value = text
    if PARSE[field.type] then value = PARSE[field.type](text) end
    local fault = M.fault(field, value)
    if fault then return nil, ("the setting '%s' %s"):format(name, fault) end
    local no_unit = M.missing_unit(field, value, values[name])
    if no_unit then return nil, no_unit end
    values[name] = value
    return true
end

--- Returns a plugin's settings with defaults filled in and durations in milliseconds. `values` has the values that an
--- operator has set. If a setting is missing or invalid, returns nil, an error message and the setting's name.
---@param schema table[]
---@param values table<string, any>
---@return table<string, any>|nil settings, string|nil message, string|nil name
function M.resolve(schema, values)
    local out = {}
    for _, field in ipairs(schema) do
        local value = values[field.name]
        if value == nil then value = field.default end
        local fault
        if value ~= nil then
            fault = M.fault(field, value)
        elseif field.required then
            fault = "needs a value" .. (field.help and (" (%s)"):format(field.help) or "")
        end
        if fault then return nil, ("the setting '%s' %s"):format(field.name, fault), field.name end
        local duration_ms = value and field.type == "duration" and policy.duration(value)
        out[field.name] = duration_ms or value -- Values of all other types are unchanged.
    end
    return out
end

return M
