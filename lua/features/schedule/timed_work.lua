--- Finishes the removals that their clients have left.
local stored = require "features.schedule.stored"

---@return TimedWork
return function()
    return { prefix = stored.removal_due.prefix, at_key_time = true,
        run = function(tx) require("features.schedule.removal").take_over(tx) end }
end
