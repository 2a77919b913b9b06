--- Forgets which plugin has kept seats, once their hold has expired, and deletes what migrations have replaced.
local stored = require "features.plugins.stored"

local function delete_replaced(tx)
    require("features.plugins.replaced").delete_expired(tx, function(name)
        local store = require("features.plugins.records").open(tx, name)
        return store and store.layout.restoring
    end)
end

---@return TimedWork, TimedWork
return function()
    return { prefix = stored.kept.prefix, at_key_time = true,
        run = function(tx) require("features.plugins.granting").delete_expired(tx) end },
        { prefix = stored.replaced.prefix, run = delete_replaced }
end
