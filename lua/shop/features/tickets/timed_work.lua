--- Deletes what was stored for the offline doors of past events, and continues to undo the check-ins of moved ones.
local stored = require "features.tickets.stored"

---@return TimedWork, TimedWork
return function()
    return { prefix = stored.door_end.prefix, at_key_time = true,
        run = function(tx) require("features.tickets.doors").delete_old(tx) end },
        { prefix = stored.new_day.prefix, at_key_time = true,
            run = function(tx) require("features.tickets.new_day").continue(tx) end }
end
