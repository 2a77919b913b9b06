--- The checks of `doctor` for faults that this node's view of the moment does not show.
local row = require("base.health").row
local write_faults = require "features.cluster.node.write_faults"

---@type table<string, HealthCheck>
local M = {}

local CRASHES_WARN, FLAPS_WARN = 3, 5
local NETWORK = "check the network and the firewalls in both directions"

function M.links(view)
    local rows = {}
    for i, text in ipairs(write_faults.broken_links(view.members)) do
        rows[i] = row("reach", "warn", text, NETWORK .. "; until then, stop only a node that `health` permits")
    end
    for _, member in ipairs(view.members) do
        rows[#rows + 1] = member.flaps >= FLAPS_WARN and row("links", "warn",
            ("the link from %s to %s keeps breaking: %d times"):format(view.status.address, member.address,
                member.flaps), NETWORK .. ", and the load of both machines") or nil
    end
    return rows
end

--- An unreachable member's last report counts too, or each further crash would end the alarm.
function M.crashes(view)
    local rows = {}
    for _, member in ipairs(view.members) do
        local count = member.vitals and member.vitals.age_ms < 3600000 and member.vitals.crashes or 0
        rows[#rows + 1] = count >= CRASHES_WARN and row("crashes", "warn",
            ("%s has crashed or was killed %d times in the last hour"):format(member.address, count),
            "read its log, and look for a lack of memory with `journalctl -k`") or nil
    end
    return rows
end

return M
