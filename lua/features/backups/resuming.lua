--- Keeps sales, jobs and refunds from resuming after a put-back while changes are missing.
local restored = require "features.backups.restored"

---@type FeatureResuming
return {
    check = function(tx)
        local problem = restored.objection(function(key) return tx:get(key) end)
        if problem then deny(problem) end
    end,
}
