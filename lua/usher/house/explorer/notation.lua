--- Writes commands and the options of a house as a spec has them.
local M = {}

local function quoted(word)
    if word:find "^[%w$:=*.@_/,-]+$" then return word end
    return word:find "'" and ("%q"):format(word) or "'" .. word .. "'"
end

--- Returns a command line.
---@param words string[]
---@return string
function M.line(words)
    local line = {}
    for i, word in ipairs(words) do line[i] = quoted(word) end
    return table.concat(line, " ")
end

--- Returns plain data as Lua code on one line.
---@param value any
---@return string
function M.literal(value)
    if type(value) ~= "table" then return type(value) == "string" and ("%q"):format(value) or tostring(value) end
    local parts = {}
    for key, member in pairs(value) do
        local name = type(key) == "string" and (key:find "^%a%w*$" and key or ("[%q]"):format(key))
        parts[#parts + 1] = name and name .. " = " .. M.literal(member) or nil
    end
    table.sort(parts)
    for i = #value, 1, -1 do table.insert(parts, 1, M.literal(value[i])) end
    if not parts[1] then return "{}" end
    return "{ " .. table.concat(parts, ", ") .. " }"
end

return M
