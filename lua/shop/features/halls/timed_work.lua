--- Tells the remaining buyers of a date that has changed halls, and gives the remaining dates a hall's new name.
local stored = require "features.halls.stored"

---@return TimedWork, TimedWork
return function()
    return { prefix = stored.change.prefix, at_key_time = true,
        run = function(tx) require("features.halls.notices").continue(tx) end },
        { prefix = stored.renaming.prefix, at_key_time = true,
            run = function(tx) require("features.halls.halls").continue(tx) end }
end
