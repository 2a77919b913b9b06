--- The shapes of configuration keys, with what the reference says about them. They expand any shorthand in a value. The
--- keys themselves are declared in node/config/keys.lua and in the features' config.lua.
local collections = require "base.collections"
local shapes = require "base.shapes"

local M = {}

---@alias ConfigType Shape

---@class (partial) Shape
---@field kind? "record"|"list"|"map"
---@field keys? ConfigKey[] The keys of a record.
---@field item? ConfigType The type of the items of a list or map.
---@field is_path? boolean A relative value starts at the profile's folder (node/config/paths.lua).
---@field is_written? boolean The node writes to the path.
---@field may_be_shipped? boolean The path may name a policy or a script that is built in.
---@field written_as? ConfigType The type of the table in the file, if `check` converts that to another kind.

---@class ConfigKey
---@field [1] string The key's name.
---@field [2] ConfigType
---@field help string
---@field default? any The value that the node uses if the key is absent.
---@field default_text? string Describes the default in the reference.
---@field required? string Makes the key mandatory. The text is an example value for the error message.
---@field example? string A value for `help`, in Lua's syntax, if neither `required` nor the default gives one.
---@field per_node? boolean The value may differ between nodes. `doctor` compares all other keys.
---@field rotates? boolean The value is a list of secrets, which has the old and the new one during a rotation.
---@field reload? string How a change takes effect without a restart, if it can.
---@field reloaded? boolean The command `reload` applies a change.
---@field show? false|fun(value: any): any Hides the value from `config show`, or converts it.
---@field show_default? boolean `config show` prints the default if the key is absent.
---@field storable? { order?: number, host?: string[] } The cluster can store the keys of this table
--- (features/settings/catalog.lua). `order` is its place in `settings`, and `host` is that of a SettingGroup.
---@field shown_as? string The name in `config show`, if it differs.

local fail, expect = shapes.fail, shapes.expect
M.fail, M.expect, M.sorted_keys, M.suggestion = fail, expect, collections.sorted_keys, shapes.suggestion

local BOOLEANS = { ["true"] = true, yes = true, on = true, ["1"] = true, ["false"] = false, no = false, off = false,
    ["0"] = false }

--- Returns the boolean that a text such as "false" or "0" stands for, and any other value as it is. `env` and `file`
--- return only text.
---@param value any
---@return any
function M.as_boolean(value)
    if type(value) ~= "string" or BOOLEANS[value:lower()] == nil then return value end
    return BOOLEANS[value:lower()]
end

--- Like `as_boolean`, for a number.
---@param value any
---@return any
function M.as_number(value) return type(value) == "string" and tonumber(value) or value end

local function converting(convert, shape)
    return { name = shape.name, check = function(path, value) return shape.check(path, convert(value)) end }
end

M.boolean = converting(M.as_boolean, shapes.of "boolean")

---@param low integer
---@param high integer
---@return ConfigType
function M.integer(low, high) return converting(M.as_number, shapes.integer(low, high)) end

--- Returns a metatable with which every operator and every method of strings gives `result(operand, operand)`.
---@param result fun(a: any, b: any): any
---@return table
function M.absorbing(result)
    local metatable = { __len = function() return 0 end, __index = function(_, name) return string[name] end }
    for _, operator in ipairs { "concat", "add", "sub", "mul", "div", "idiv", "mod", "pow", "unm", "shl", "shr" } do
        metatable["__" .. operator] = result
    end
    return metatable
end

-- The metatable of the placeholders for missing values (node/config/missing_values.lua). Validation skips placeholders,
-- because a missing value is an error only in the profile that is in use.
local Unset = M.absorbing(function(a, b) return M.is_unset(a) and a or b end)

---@param problem string The error message if the value is needed.
---@return table placeholder
function M.unset(problem) return setmetatable({ problem = problem }, Unset) end

---@param value any
---@return boolean
function M.is_unset(value) return getmetatable(value) == Unset end

---@param path string
---@param key string|integer
---@return string
function M.path_to(path, key) return path .. (math.type(key) and ("[%d]"):format(key) or "." .. tostring(key)) end

--- Returns a shape that leaves a placeholder unchanged.
local function or_unset(shape)
    return { name = shape.name, check = function(path, value)
        return M.is_unset(value) and value or shape.check(path, value)
    end }
end

---@type ConfigType
M.string = {
    name = "string",
    check = function(path, value)
        if expect(path, value, "string") == "" then fail(path, "must not be empty") end
        return value
    end,
}

---@type ConfigType
M.path = { name = "path", check = M.string.check, is_path = true }
---@type ConfigType
M.data_path = { name = "path", check = M.string.check, is_path = true, is_written = true }
---@type ConfigType
M.code_path = { name = "path", check = M.string.check, is_path = true, may_be_shipped = true }

--- Returns a configuration type that accepts a string if it matches `valid`, which is a pattern or a predicate.
---@param name string A noun, such as "origin".
---@param valid string|fun(text: string): any A Lua pattern or a predicate.
---@param advice string Tells the user what to write instead.
---@return ConfigType
function M.text(name, valid, advice)
    return {
        name = name,
        check = function(path, value)
            expect(path, value, "string")
            local ok = type(valid) == "string" and value:find(valid) or type(valid) == "function" and valid(value)
            if ok then return value end
            local is_address = name:find "URL" or name:find "host" or name == "origin"
            local has_foreign_host = is_address and value:gsub("^%a+://", ""):find "^[^/]*[\128-\255]"
            fail(path, "`%s` is not a valid %s; %s", value, name,
                has_foreign_host and "write the host's punycode form, which has xn--" or advice)
        end,
    }
end

--- Returns a type that accepts one of the given strings.
---@param noun string What the strings are, for error messages.
---@param names string[]
---@return ConfigType
function M.choice(noun, names)
    return {
        name = '`"' .. table.concat(names, '"`, `"') .. '"`',
        check = function(path, value)
            expect(path, value, "string")
            for _, name in ipairs(names) do
                if name == value then return value end
            end
            fail(path, "`%s` is not a valid %s%s", value, noun, M.suggestion(value, names))
        end,
    }
end

local function without_false(value)
    if type(value) ~= "table" or shapes.list_fault(value) then return value end
    local kept = {}
    for _, entry in ipairs(value) do kept[#kept + 1] = entry or nil end
    return kept
end

--- Returns a list type. An entry that is `false` is left out, as such a key is, unless the positions are `numbered`.
---@param item ConfigType
---@param options? { nonempty?: boolean, unique?: boolean, numbered?: boolean }
---@return ConfigType
function M.list(item, options)
    local list = shapes.list(or_unset(item), options)
    if not (options and options.numbered) then list = converting(without_false, list) end
    return { name = list.name, kind = "list", item = item, check = list.check }
end

--- Returns the configuration type for a table whose keys are names that the user chooses, and whose values all have the
--- type `item`.
---@param item ConfigType
---@param valid_name fun(name: string): any
---@param advice string The error message for an invalid name.
---@return ConfigType
function M.map(item, valid_name, advice)
    local map = shapes.map(or_unset(item), valid_name, advice)
    return { name = map.name, kind = "map", item = item, check = map.check }
end

--- Raises an error if `record` lacks one of the required `keys`.
---@param path string
---@param record table
---@param keys ConfigKey[]
function M.check_required(path, record, keys)
    for _, key in ipairs(keys) do
        local name, example = key[1], key.required -- `key.required` is an example value, or nil for an optional key.
        if example and record[name] == nil then
            fail(path .. "." .. name, "is missing; write %s = %s", name, example)
        end
    end
end

--- Validates each key that the table `value` has against the declarations in `keys`, and returns a copy with shorthand
--- expanded. It does not check for missing keys.
---@param path string
---@param value any
---@param keys ConfigKey[]
---@return table
function M.check_keys(path, value, keys)
    local fields = {}
    for _, key in ipairs(keys) do fields[key[1]] = or_unset(key[2]) end
    return shapes.record(fields, { sorted = true }).check(path, value)
end

--- Returns the sentences that the reference and `help` have about a key, apart from its own `help` and `reload`.
---@param key ConfigKey
---@param is_nested boolean
---@param default string How to write `key.default`, as a format such as "`%q`".
---@return string
function M.facts(key, is_nested, default)
    local text = key.default_text or key.default and default:format(key.default) or "not set"
    local facts = { ("Type: %s."):format(key[2].name), key.required and "Required." or ("Default: %s."):format(text) }
    if not is_nested and not key.per_node then facts[#facts + 1] = "Must be the same on all nodes." end
    if is_nested and key.per_node then facts[#facts + 1] = "May differ between nodes." end
    if key.reloaded then facts[#facts + 1] = "`reload` applies a change." end
    return table.concat(facts, " ")
end

--- Returns the configuration type for a table with fixed keys.
---@param keys ConfigKey[]
---@return ConfigType
function M.record(keys)
    return {
        name = "table", kind = "record", keys = keys,
        check = function(path, value)
            local out = M.check_keys(path, value, keys)
            M.check_required(path, out, keys)
            return out
        end,
    }
end

--- Returns a configuration type like `base` that also accepts a shorthand, such as a string in place of a table.
---@param name string
---@param base ConfigType
---@param expand fun(path: string, value: any): any Converts a shorthand to the form that `base` accepts. If it
--- returns false, the key's value is false and `base` does not validate it.
---@return ConfigType
function M.with_short_form(name, base, expand)
    return {
        name = name, kind = base.kind, keys = base.keys, item = base.item,
        check = function(path, value)
            local long = expand(path, value)
            return long and base.check(path, long)
        end,
    }
end

---@param text string
function M.is_address(text)
    local port = tonumber(text:match "^%[[%x:%.%%%w]+%]:(%d+)$" or text:match "^[%w%.%-_]+:(%d+)$")
    return port and port >= 1 and port <= 65535
end

-- ---- What the keys of several features share ----

--- A URL that the node requests.
M.url = M.text("URL", function(text)
    return text:find "^https?://[^%s/@]+$" or text:find "^https?://[^%s/@]+/[^%s]*$"
end, "write https://hooks.example")

function M.without_slash(path, value) return (expect(path, value, "string"):gsub("/$", "")) end

M.retention = {
    name = "duration, 1 s to 3,650 days",
    check = function(path, value)
        local number, unit = expect(path, value, "string"):match "^(%d+)([smhd])$"
        local seconds = number and tonumber(number) * ({ s = 1.0, m = 60.0, h = 3600.0, d = 86400.0 })[unit] or 0
        if seconds < 1 or seconds > 3650 * 86400 then
            fail(path, "must be a duration of up to 3650 days, such as \"90d\", not \"%s\"", value)
        end
        return math.tointeger(seconds * 1000)
    end,
}

--- The key `ca` of a table that describes a server. `config show` prints only SHOWN_CA.
M.CA = { "ca", M.path, per_node = true, show = false, default_text = "the system's certificate authorities",
    example = '"/etc/usher/ca.pem"',
    help = "A PEM file with the certificate authority to trust when connecting to this server." }
M.SHOWN_CA = { "ca", M.path, per_node = true, default_text = M.CA.default_text,
    example = M.CA.example, help = M.CA.help }

-- The type of a backup key or master key. The encryption key is derived from it with a fast hash, so it must be too
-- long to guess. Error messages must not reveal the value.
M.long_key = {
    name = "string",
    check = function(path, value)
        if #expect(path, value, "string") < 32 then
            fail(path, "must have at least 32 characters; generate a key with: openssl rand -hex 32")
        end
        return value
    end,
}

function M.unless_empty(t) return t and next(t) and t or nil end

return M
