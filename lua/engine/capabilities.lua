--- What a cluster may do only from a certain feature level on, because a member of an earlier release would fail on it
--- or mishandle it. Only this module compares feature levels. It needs no `tx`, so it runs anywhere.
local M = {}

--- The feature level of each capability, in alphabetical order.
---@type table<string, integer>
local LEVELS = {
    new_code = 10, -- An older node would give a policy or a plugin that declares no version its own behaviours.
}

--- The release that introduced each feature level.
local VERSIONS = { [10] = "0.10.0" }

local function level_of(name) return LEVELS[name] or error(("there is no capability '%s'"):format(name), 3) end

--- Returns whether the cluster has a capability.
---@param cluster Tx|{ feature_level: integer } A transaction, or the node's status.
---@param name string
---@return boolean
function M.has(cluster, name) return cluster.feature_level >= level_of(name) end

--- Rejects the request with CONFLICT unless the cluster has a capability.
---@param tx Tx
---@param name string
---@param what string The subject of the message, such as "a package".
function M.need(tx, name, what)
    if M.has(tx, name) then return end
    -- The command also ends a hold of the level, which would outlast the upgrade.
    deny { code = "CONFLICT", message = ("%s needs version %s on every node"):format(what, VERSIONS[level_of(name)]),
        hint = "upgrade every node, then run `feature-level raise`" }
end

return M
