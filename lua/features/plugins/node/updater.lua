--- Lets the leader update the shipped plugins once an upgrade is final.
-- luacheck: read globals log now usher
local capabilities = require "engine.capabilities"
local update = require "features.plugins.update"

local M = { TICK_MS = 250 }

local RETRY_MS = 60000

local is_done, retry_at = false, 0
local raised_by ---@type integer? A log index by which the level has risen.

local function call(words) return usher.call(table.unpack(words)) end

---@param node table
function M.tick(node)
    if is_done or now() < retry_at then return end
    local status = node.status()
    local is_final = status.role == "leader" and capabilities.has(status, "new_code")
    raised_by = is_final and (raised_by or status.last) or nil
    -- The status shows the level before it is committed, and a read would then list no plugin.
    if not raised_by or status.commit < raised_by then return end
    local updates = update(call)
    if not updates then return end
    is_done = true
    for _, one in ipairs(updates) do
        if one.problem then
            is_done, retry_at = false, now() + RETRY_MS
            log.warn(("cannot update the shipped plugin %s: %s"):format(one.name, one.problem))
        else
            log.info("updated the shipped plugin " .. one.name)
        end
    end
end

return M
