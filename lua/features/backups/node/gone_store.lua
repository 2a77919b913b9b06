--- The check of `doctor` that an off-site store has gone from the profile or the settings. The node remembers in a file
--- that it had one, because a profile changes with a restart. A restore from a store writes that file too.
-- luacheck: read globals now
local M = {}

local FILE = "last-offsite"
local TICK_MS, SAVE_MS, DAY_MS, WARNING_DAYS = 250, 3600000, 86400000, 30

local seen_ms ---@type integer? When this node last had a store, to within SAVE_MS.

--- Starts the timer. Call it while the node starts, because it blocks.
---@param node table
function M.watch(node)
    seen_ms = node.saved_number(FILE)
    node.every(TICK_MS, function()
        if not node.offsite() or seen_ms and math.abs(now() - seen_ms) < SAVE_MS then return end
        seen_ms = now()
        node.replace_file(FILE, ("%d\n"):format(seen_ms))
    end)
end

---@type HealthCheck
function M.check(view)
    local days = seen_ms and (now() - seen_ms) // DAY_MS
    if view.node.config().trial then return end
    -- A node that is not ready may not have read the stored settings yet.
    if not days or days >= WARNING_DAYS or view.node.offsite() or not view.status.ready then return end
    for _, setting in ipairs((view.node.settings())) do
        if setting.name == "offsite.url" and setting.problem then
            return { check = "offsite", status = "warn", advice = "see the check `settings`",
                text = "this node cannot use the settings of the off-site store, so it copies no new sales there" }
        end
    end
    return { check = "offsite", status = "warn",
        text = "the off-site store is no longer configured, so new sales have no copy outside the cluster, and this "
            .. "node cannot tell whether its original or a clone runs",
        advice = ("set `offsite` again, in config.lua or with `settings-set`; otherwise this warning ends in %d days")
            :format(WARNING_DAYS - math.max(days, 0)) }
end

return M
