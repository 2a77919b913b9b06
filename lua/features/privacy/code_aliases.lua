--- Replaces secret codes with their aliases (`aliased_by` in engine/stored_data.lua), for contact_scan.lua.
local stored_data = require "engine.stored_data"

local M = {}

---@param data StoredData
---@return Aliasing
local function aliasing_of(data) return stored_data.own(data, "erasure", data.aliased_by).alias end

--- Changes a table in place, so that a list stays one.
local function renamed(tx, alias, value)
    if type(value) == "string" then return alias(tx, value) or value end
    if type(value) ~= "table" then return value end
    local names = {}
    for name in pairs(value) do names[#names + 1] = name end
    for _, name in ipairs(names) do
        local member = value[name]
        value[name] = nil
        value[renamed(tx, alias, name)] = renamed(tx, alias, member)
    end
    return value
end

--- Renames the codes in a key and in its value.
---@param tx Tx
---@param key string
function M.in_key(tx, key)
    local data, rest = stored_data.find(key)
    local alias, value = aliasing_of(assert(data)), tx:get(key)
    local function rename(word) return alias(tx, word) end
    local new_rest = rest:gsub("[^\1]+", function(part) return rename(part) or (part:gsub("[^/]+", rename)) end)
    tx:set(key, nil)
    tx:set(key:sub(1, #key - #rest) .. new_rest, renamed(tx, alias, value))
end

--- Renames the codes that were entered for an order.
---@param tx Tx
---@param order Order
function M.in_order(tx, order)
    local codes = tx:order_field(order, "codes")
    if not (codes and codes[1]) then return end
    for _, data in ipairs(stored_data.with "aliased_by") do renamed(tx, aliasing_of(data), codes) end
    tx:set_order_field(order, "codes", codes)
end

return M
