--- Forgets which plugin has kept seats, once their hold has expired.
local stored = require "features.plugins.stored"

---@return TimedWork
return function()
    return { prefix = stored.kept.prefix, at_key_time = true,
        run = function(tx) require("features.plugins.granting").delete_expired(tx) end }
end
