--- Erases contact details after their retention time, and starts a purge that is due.
local stored = require "features.erasures.stored"

---@return TimedWork, TimeRepair
return function(settings)
    local keep_ms = settings.keep_contacts_ms
    return { prefix = stored.purge_due.key, always = keep_ms > 0,
        run = function(tx) require("features.privacy.retention").tick(tx, keep_ms) end },
        { set_back = function(tx) require("features.privacy.retention").set_back(tx) end }
end
