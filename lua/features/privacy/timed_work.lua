--- Erases contact details after their retention time, continues erasures, and starts a purge that is due.
local stored = require "features.erasures.stored"

---@return TimedWork, TimedWork, TimeRepair
return function(settings)
    local keep_ms = settings.keep_contacts_ms
    return { prefix = stored.purge_due.key, always = keep_ms > 0,
        run = function(tx) require("features.privacy.retention").tick(tx, keep_ms) end },
        { prefix = require("features.privacy.stored").pending.prefix, at_key_time = true,
            run = function(tx) require("features.privacy.pending_erasures").continue(tx) end },
        { set_back = function(tx) require("features.privacy.retention").set_back(tx) end }
end
