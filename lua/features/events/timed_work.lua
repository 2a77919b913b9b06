--- Puts house seats on sale when they are due.
local stored = require "features.events.stored"

---@return TimedWork, TimedWork
return function()
    return { prefix = stored.house.prefix,
        run = function(tx) require("features.events.house_seats").release_due(tx) end },
        { prefix = stored.house_due.prefix, at_key_time = true,
            run = function(tx) require("features.events.house_seats").release_scheduled(tx) end }
end
