--- Deletes what was stored to undo a cancellation or a removal, once that is no longer possible.
local stored = require "features.removals.stored"

---@return TimedWork
return function()
    return { prefix = stored.removed.prefix,
        run = function(tx) require("features.removals.removed_events").delete_expired(tx) end }
end
