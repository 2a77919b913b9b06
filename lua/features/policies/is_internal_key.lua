--- Recognizes the keys of waiting lists and webhooks, which are older than the internal prefix and so are among the
--- policy's.
local waiting_list_keys = require "features.waiting_list.stored"

--- Each entry is { key pattern, test }. The optional test checks that the stored value is Usher's, in case a user has
--- chosen the same key.
local INTERNAL = {
    { "^wait:.+:" .. ("%d"):rep(12) .. "$" }, { "^wait::." }, { "^waitc:.+:." },
    { "^wait$", function(value, values) return value == values:get(waiting_list_keys.next.key) end },
    { "^waitc$", function(value) return type(value) == "table" and value.from and value.to end },
    { "^webhooks/[^/]+$", function(value) return type(value) == "table" and value.index and value.state end },
    { "^webhooks/[^/]+/retry$", function(value) return math.type(value) == "integer" end },
}

--- Returns a true value if `key` holds Usher's own data.
---@param key string
---@param values Tx|{ get: fun(self: table, key: string): any }
---@return any
return function(key, values)
    if key:sub(1, 1) ~= "w" then return false end -- All internal keys start with "w".
    for _, entry in ipairs(INTERNAL) do
        local key_pattern, is_internal_value = entry[1], entry[2]
        if key:find(key_pattern) then return not is_internal_value or is_internal_value(values:get(key), values) end
    end
    return false
end
