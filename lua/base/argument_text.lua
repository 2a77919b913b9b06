local QUANTITIES = { int = true, money = true, duration = true, time = true }

--- Returns the word for a Lua value other than a table. A division gives a float, which Lua would write as "300.0".
---@param value any
---@param argument? { type?: string, means?: string } Its declaration.
---@return string
return function(value, argument)
    argument = argument or {}
    if math.type(value) ~= "float" or argument.type == "json" or argument.means == "any" then return tostring(value) end
    if not QUANTITIES[argument.type] and argument.means ~= "time" then
        return tostring(math.tointeger(value) or value)
    end
    local text = tostring(value) -- Its 14 digits also drop the rounding error of 19.99 * 100.
    local whole = math.tointeger(value) or text:match "^(-?%d+)%.0$"
    local ms = not whole and argument.type == "duration" and math.tointeger((value * 1000 + 0.5) // 1)
    return ms and ms .. "ms" or tostring(whole or text)
end
