--- `require "cjson"`: the interface of lua-cjson 2.1.0 on top of the sandbox's JSON library. That library counts toward
--- the time and memory limits, and produces the same text on every node. docs/program/scripts.md lists the differences
--- from lua-cjson.

--- The sandbox's JSON library. Only this module passes the optional second argument of `encode` and `decode`.
---@type { encode: (fun(value: any, settings: table): string), decode: function, [string]: any }
local json = json

local NULL = json.decode("null", true)
local INT_MAX = (1 << 31) - 1

-- ---- Settings. Each reader returns the value to store, or nil and what it expected.

--- Returns a validator for an integer setting. The validator returns the value, or nil and a description of what is
--- expected.
local function integer(min, max)
    return function(value)
        value = math.tointeger(tonumber(value))
        if value and value >= min and value <= max then return value end
        return nil, ("an integer between %d and %d"):format(min, max)
    end
end

--- Returns a validator for an on/off setting, which may also accept the string `third_choice`.
local function switch(third_choice)
    return function(value)
        if type(value) == "boolean" then return value and "on" or "off" end
        if value == "on" or value == "off" or value == third_choice then return value end
        return nil, third_choice and ('true, false or "%s"'):format(third_choice) or "true or false"
    end
end

--- Maps each cjson configuration function to a list of its arguments. Each argument is { setting name, validator }.
local SETTERS = {
    encode_sparse_array = { { "convert", switch() }, { "ratio", integer(0, INT_MAX) },
        { "safe", integer(0, INT_MAX) } },
    encode_max_depth = { { "encode_depth", integer(1, INT_MAX) } },
    decode_max_depth = { { "decode_depth", integer(1, INT_MAX) } },
    encode_number_precision = { { "precision", integer(1, 14) } },
    encode_keep_buffer = { { "keep_buffer", switch() } },
    encode_invalid_numbers = { { "encode_invalid", switch "null" } },
    decode_invalid_numbers = { { "decode_invalid", switch() } },
}

--- Returns the settings of a new cjson instance, which the encoder in src/sandbox/lua_json_encode.c reads. An array
--- is too sparse to encode if its highest index exceeds both `safe` and (number of elements) * `ratio` + `slack`.
--- The defaults match the lua-cjson library, with two exceptions:
--- - `slack` does not exist in lua-cjson.
--- - `precision` is unset, so that floats keep all their digits.
local function default_settings()
    return { dialect = "cjson", convert = "off", ratio = 2, safe = 10, slack = 64, encode_depth = 1000,
        decode_depth = 1000, keep_buffer = "on", encode_invalid = "off", decode_invalid = "on" }
end

--- Returns a setting as lua-cjson reports it, with "on" and "off" as booleans.
local function reported(settings, field)
    local value = settings[field]
    if value == "on" or value == "off" then return value == "on" end
    return value or 14 -- `precision` is the only setting that can be nil. Report lua-cjson's default of 14 digits.
end

--- Returns the cjson configuration function called `name`. That function stores its arguments in `settings`, and
--- returns the resulting values. A nil argument leaves its setting unchanged.
local function setter(name, settings)
    return function(...)
        local results = {}
        for i, parameter in ipairs(SETTERS[name]) do
            local field, validate, argument = parameter[1], parameter[2], select(i, ...)
            if argument ~= nil then
                local value, expected = validate(argument)
                if not value then error(("bad argument #%d to '%s' (expected %s)"):format(i, name, expected), 2) end
                settings[field] = value
                -- `slack` is added to the limit for sparse arrays. Clear it, so the caller's limit applies exactly.
                if name == "encode_sparse_array" then settings.slack = 0 end
            end
            results[i] = reported(settings, field)
        end
        return table.unpack(results)
    end
end

-- ---- Instances

--- Returns whether `value` has tables nested more than `depth` levels deep.
local function is_deeper_than(value, depth)
    if type(value) ~= "table" then return false end
    if depth == 0 then return true end
    for _, item in pairs(value) do
        if is_deeper_than(item, depth - 1) then return true end
    end
    return false
end

-- The decoder itself rejects JSON that is nested more deeply than this (JSON_READ_DEPTH_MAX).
local DECODER_DEPTH_MAX = 128

--- Returns a new cjson module with its own settings, which start at the defaults.
---@return table cjson
local function new_instance()
    local settings = default_settings()
    ---@type table<string, any>
    local M = { _NAME = "cjson", _VERSION = "2.1.0", null = NULL }
    for name in pairs(SETTERS) do M[name] = setter(name, settings) end

    --- Decodes JSON text, with cjson.null for null. Raises an error if the text is invalid.
    ---@param text string
    ---@return any
    function M.decode(text)
        local value, message, code = json.decode(text, true) -- `true` keeps null values.
        if value == nil and code then error(message, 2) end
        if settings.decode_depth < DECODER_DEPTH_MAX and is_deeper_than(value, settings.decode_depth) then
            error(("JSON: nested more than %d levels deep"):format(settings.decode_depth), 2)
        end
        return value
    end

    --- Encodes a value as JSON. Raises an error that names the position of anything that cannot be encoded.
    ---@param value any
    ---@return string
    function M.encode(value) return json.encode(value, settings) end

    --- Returns an independent instance with the default settings.
    ---@return table cjson
    M.new = new_instance

    return M
end

return new_instance()
