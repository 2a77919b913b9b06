--- The check of `doctor` that shows when each scheduled job last succeeded.
local health = require "base.health"
local stored = require "features.jobs.stored"
local time_zone = require "base.time_zone"

local LATE_MINUTES = 5
local ASK_LEADER = "the leader must run the script or plugin too: see `doctor` and the log there"

local function local_time(zone, ms) return (time_zone.format(zone, ms):sub(1, 16):gsub("T", " ")) end

---@param record StoredSchedule
---@param queue? table The job's queue, if it has jobs.
local function row_of(name, record, queue)
    local zone, succeeded_at = record.zone, record.succeeded_at
    local past = succeeded_at and "last succeeded at " .. local_time(zone, succeeded_at)
        or record.added_at and "has not succeeded yet" or "has not run yet"
    local is_late = record.due_at < now() - LATE_MINUTES * 60000
    local text = ("%s %s, and %s at %s (%s)"):format(name, past, is_late and "was due" or "is next due",
        local_time(zone, record.due_at), zone)
    if is_late then return health.row("schedules", "warn", text, ASK_LEADER) end
    local has_failed = queue and queue.failing + queue.dead > 0 and (record.added_at or 0) > (succeeded_at or 0)
    if has_failed then return health.row("schedules", "warn", text, ("`jobs list %s` shows the error"):format(name)) end
    return health.row("schedules", "ok", text)
end

---@type HealthCheck
return function(view)
    local rows, by_name = {}, {}
    local queues, _, _, scheduled = view.node.jobs()
    for _, queue in ipairs(queues) do by_name[queue.queue] = queue end
    table.sort(scheduled)
    for i, name in ipairs(scheduled) do
        local record = view.node.stored(stored.schedule.prefix .. name)
        rows[i] = record and row_of(name, record, by_name[name])
            or health.row("schedules", "warn", name .. " is not scheduled yet", ASK_LEADER, LATE_MINUTES)
    end
    return rows
end
