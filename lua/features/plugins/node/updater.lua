--- Lets the leader update the shipped plugins once an upgrade is final.
-- luacheck: read globals log now usher
local capabilities = require "engine.capabilities"
local update = require "features.plugins.update"

local M = { TICK_MS = 250 }

local RETRY_MS = 60000

local is_done, retry_at = false, 0

local function call(words) return usher.call(table.unpack(words)) end

---@param node table
function M.tick(node)
    if is_done or now() < retry_at then return end
    local status = node.status()
    if status.role ~= "leader" or not capabilities.has(status, "new_code") then return end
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
