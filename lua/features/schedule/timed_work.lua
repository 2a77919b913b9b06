--- Finishes the removals, cancellations and undos that their clients have left.
local removal_keys = require "features.removals.stored"
local stored = require "features.schedule.stored"

local function continue(tx, event, step)
    if step.undo then return require("features.cancellations.bringing_back").continue(tx, event) end
    return require("features.cancellations.calling_off").continue(tx, event, step)
end

---@return TimedWork, TimedWork
return function()
    return { prefix = stored.removal_due.prefix, at_key_time = true,
        run = function(tx) require("features.schedule.removal").take_over(tx) end },
        { prefix = removal_keys.call_off_due.prefix, at_key_time = true,
            run = function(tx) require("features.cancellations.next_steps").take_over(tx, continue) end }
end
