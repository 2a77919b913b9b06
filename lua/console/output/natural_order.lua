--- Orders texts as people expect: D4 comes before D10, and case and accents make no difference.
local fold = require("base.codecs").fold

local M = {}

local function by_magnitude(digits) return ("0%03d%s"):format(#digits, digits) end

--- Returns a text whose bytes are in that order.
---@param text string
---@return string
function M.key(text) return (fold(text):gsub("0*(%d+)", by_magnitude)) end

---@param map table<string, any>
---@return string[]
function M.sorted_keys(map)
    local names, keys = {}, {}
    for name in pairs(map) do names[#names + 1], keys[name] = name, M.key(name) .. "\0" .. name end
    table.sort(names, function(a, b) return keys[a] < keys[b] end)
    return names
end

return M
