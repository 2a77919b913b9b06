--- Finishes the removals and cancellations that their clients have left.
local removal_keys = require "features.removals.stored"
local stored = require "features.schedule.stored"

---@return TimedWork, TimedWork
return function()
    return { prefix = stored.removal_due.prefix, at_key_time = true,
        run = function(tx) require("features.schedule.removal").take_over(tx) end },
        { prefix = removal_keys.call_off_due.prefix, at_key_time = true,
            run = function(tx) require("features.cancellations.calling_off").take_over(tx) end }
end
