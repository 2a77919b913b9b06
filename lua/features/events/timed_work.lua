--- Puts house seats on sale when they are due.
local stored = require "features.events.stored"

---@return TimedWork
return function()
    return { prefix = stored.house.prefix,
        run = function(tx) require("features.events.house_seats").release_due(tx) end }
end
