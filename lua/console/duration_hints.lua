--- Finds durations without a unit. A bare number means seconds in some places and milliseconds in others.
--- Only copies of the programs of version 0.4.0 require this file. The current ones use console/check/mistakes.lua.
local lua_source = require "base.lua_source"

local KEYS = { hold_ttl = "seconds", hold_max = "seconds", wait_ttl = "seconds", ttl = "seconds", every = "seconds",
    timeout = "seconds", hold = "milliseconds", delay = "milliseconds" }
local FUNCTIONS = { sleep = "seconds", every = "seconds", repeat_after = "milliseconds" }

--- Returns the warning about `written`, if `expression` is a number other than 0 or a product of such numbers.
local function hint(written, expression, unit)
    local value = 1
    for factor in expression:gmatch "[^*]+" do value = value * (tonumber(factor) or 0) end
    return value ~= 0 and ('%s means %s %s: add a unit, such as "10m"'):format(written, value, unit)
end

--- Returns one warning for each duration without a unit.
---@param files table<string, string>
---@return string[]
return function(files)
    local hints = {}
    lua_source.search(hints, files, "%f[%w_]([%l_]+) *= *(%d[%d.* ]*)%f[-,;})\r\n\0]", function(key, expression)
        return KEYS[key] and hint(("%s = %s"):format(key, expression:match "^(.-) *$"), expression, KEYS[key])
    end)
    lua_source.search(hints, files, "%f[%w_]([%l_]+) *%( *(%d[%d.* ]*)[,)]", function(name, expression)
        return FUNCTIONS[name] and hint(("%s(%s)"):format(name, expression), expression, FUNCTIONS[name])
    end)
    return hints
end
