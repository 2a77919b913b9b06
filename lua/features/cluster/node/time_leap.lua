--- Notices that the cluster has started much later than its last change. A starting node cannot tell a wrong clock from
--- a long pause, so only an admin can say which it was.
-- luacheck: read globals now
local M = {}

local DAY_MS = 86400000
-- A quiet venue may change nothing for some days.
local LEAP_MS_MIN = 7 * DAY_MS
local REPORT_MS = DAY_MS

---@class TimeLeap
---@field from integer The time of the last change before the leap, in ms since 1970.
---@field to integer The time after it.

--- What the log showed when this node became ready. It is kept, because a purge may remove those entries.
---@type TimeLeap|false|nil
local found

--- Returns the time of the first entry from `index` to `stop` that has one.
local function time_from(node, index, stop, step)
    for i = index, stop, step do
        local time = (node.entry(i) or {}).time
        if time then return time end
    end
end

---@return TimeLeap|false
local function search_log(node, status)
    local first, last = node.log_range()
    local old, recent = first - 1, last + 1 -- Ends as the entries on both sides of the start of REPORT_MS.
    while recent - old > 1 do
        local middle = (old + recent) // 2
        if (time_from(node, middle, first, -1) or 0) < now() - REPORT_MS then old = middle else recent = middle end
    end
    local to = time_from(node, recent, last, 1)
    local from = time_from(node, old, first, -1) or not to and status.time_ms > 0 and status.time_ms
    to = to or now() - status.uptime_ms
    return from and to - from > LEAP_MS_MIN and { from = from, to = to }
end

--- Searches the log once, as soon as the node is ready.
---@param node table The functions that C provides to built-in commands.
function M.look(node)
    local status = found == nil and node.status()
    if status and status.ready then found = search_log(node, status) end
end

--- Returns the leap of the last day, unless an admin has confirmed the time, or a member has run since before it.
---@param node table
---@return TimeLeap?
function M.unconfirmed(node)
    M.look(node)
    local function is_recent(ms) return math.abs(now() - ms) < REPORT_MS end
    if not (found and is_recent(found.to)) or is_recent(node.status().clock_accepted_ms) then return nil end
    for _, member in ipairs(node.members()) do
        if member.vitals and member.vitals.uptime_ms > REPORT_MS then return nil end
    end
    return found
end

return M
