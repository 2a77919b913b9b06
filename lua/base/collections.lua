--- Lists, sets and maps.
local M = {}

--- Returns the set of a list's elements, or of the words of a text. It is empty for nil.
---@param members any[]|string|nil
---@return table<any, true>
function M.set_of(members)
    local set = {}
    if type(members) == "string" then
        for word in members:gmatch "%S+" do set[word] = true end
    else
        for _, member in ipairs(members or {}) do set[member] = true end
    end
    return set
end

---@param list any[]?
---@param value any
---@return boolean
function M.contains(list, value)
    for _, element in ipairs(list or {}) do
        if element == value then return true end
    end
    return false
end

--- Appends the elements of `more` to `list`, and returns `list`.
---@generic T
---@param list T[]
---@param more T[]
---@return T[]
function M.append(list, more) return table.move(more, 1, #more, #list + 1, list) end

--- Returns a table with the same keys and values, and without a metatable. It is empty for nil.
---@param map table?
---@return table
function M.copy(map)
    local copy = {}
    for key, value in pairs(map or {}) do copy[key] = value end
    return copy
end

local function by_text(a, b) return tostring(a) < tostring(b) end

--- Returns the keys in the order of their texts, so 10 comes before 9. There are none for nil.
---@param map table?
---@return any[]
function M.sorted_keys(map)
    local keys, are_strings = {}, true
    for key in pairs(map or {}) do keys[#keys + 1], are_strings = key, are_strings and type(key) == "string" end
    table.sort(keys, not are_strings and by_text or nil)
    return keys
end

--- Returns a new list with the elements of all the given lists.
---@param ... any[]
---@return any[]
function M.join(...)
    local all = {}
    for _, list in ipairs { ... } do table.move(list, 1, #list, #all + 1, all) end
    return all
end

return M
