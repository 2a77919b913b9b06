--- Deletes what was stored to undo a cancellation or a removal, once that is no longer possible.
---@return TimedWork
return function()
    return { prefix = "\1removed/",
        run = function(tx) require("features.cancellations.removed_events").delete_expired(tx) end }
end
