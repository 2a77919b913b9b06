--- Waits for the members' status reports, which are up to a few seconds old.
-- luacheck: read globals sleep
local M = {}

local POLL_MS, WAIT_MS = 20, 4000
local COMPARED = { "profile_hash", "users_hash", "limits_hash", "scripts_hash", "policy_hash", "secret_id",
    "second_secret_id" }

--- Returns node.members() once no member that responds is awaited, or after a few seconds.
---@param node table
---@param is_awaited fun(member: table, waited_ms: integer): any
---@param limit_ms? number
---@param index? integer For node.members().
---@return table[]
function M.await(node, is_awaited, limit_ms, index)
    for waited_ms = 0, math.min(limit_ms or WAIT_MS, WAIT_MS), POLL_MS do
        local members, waits = node.members(index), false
        for _, member in ipairs(members) do
            waits = waits or member.reachable and not member.deaf and is_awaited(member, waited_ms)
        end
        if not waits then return members end
        sleep(POLL_MS / 1000)
    end
    return node.members(index)
end

local function differ(ours, theirs)
    for _, key in ipairs(COMPARED) do
        if ours[key] ~= theirs[key] then return true end
    end
    for path, fingerprint in pairs(ours.settings and theirs.settings or {}) do
        if fingerprint ~= ours.settings[path] then return true end
    end
end

--- Returns node.members(). A report that differs from this node's was sent after the call, and so after any `reload`.
---@param node table
---@return table[]
function M.comparable(node)
    local own
    for _, member in ipairs(node.members()) do own = member.self and member.vitals or own end
    return M.await(node, function(member, waited_ms)
        return own and member.vitals and member.vitals.age_ms > waited_ms and differ(own, member.vitals)
    end)
end

return M
