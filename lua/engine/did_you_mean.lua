--- "Did you mean": the known name that an unknown one is probably meant to be.
local M = {}

-- Is `word` short for `name`, as "msg" is for "message"?
local function abbreviates(word, name)
    if #word < 3 or word:byte() ~= name:byte() then return false end
    local at = 0
    for i = 1, #word do
        at = name:find(word:sub(i, i), at + 1, true)
        if not at then return false end
    end
    return true
end

--- Returns the string keys of `names` whose values are true, in sorted order.
local function sorted(names)
    local out = {}
    for name, shown in pairs(names) do
        if shown and type(name) == "string" then out[#out + 1] = name end
    end
    table.sort(out)
    return out
end

--- The name nearest to `word`, or nil when none is near.
---@param word string
---@param names table<string, any> a set; names whose value is false are not offered
---@return string|nil
function M.nearest(word, names)
    local best, least, short = nil, #word // 3 + 2, nil
    if #word > 63 then return nil end -- it costs as much as both are long
    -- This is required late, so that plain Lua needs the C library only when there is a suggestion to make.
    local distance = require("engine.codecs").distance
    for _, name in ipairs(sorted(names)) do
        local d = distance(word, name)
        if d < least then best, least = name, d end
        if abbreviates(word, name) then short = short or name end
    end
    return best or short
end

--- The end of an error about an unknown name: "; did you mean 'rules'?", or all that there is.
---@param word any
---@param names table<string, any>
---@return string
function M.hint(word, names)
    local near = type(word) == "string" and M.nearest(word, names)
    if near then return ("; did you mean '%s'?"):format(near) end
    return "; known are " .. table.concat(sorted(names), ", ")
end

return M
