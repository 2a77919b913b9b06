--- The timer with which the leader adds the scheduled jobs of a script or a plugin (features/jobs/schedules.lua).
local timetables = require "features.jobs.timetable"

local RETRY_MS = 5000
local PAUSE_MS_MAX = 3600000 -- The venue's time zone may change meanwhile.

--- Returns the timer, whose result is when it must run again. An invalid schedule raises an error in the script.
---@param host table The `host` of the script runtime.
---@param name string The job's name.
---@param schedule any
---@return function
return function(host, name, schedule)
    local _, problem = timetables.read(schedule)
    if problem then error("on_job: schedule: " .. problem, 3) end
    return function()
        local asked_at = host.now()
        local scheduled, message = host.call("usher:schedule-job", "--", name, schedule)
        if not scheduled then host.log("warn", ("cannot schedule the job %s yet: %s"):format(name, message)) end
        return scheduled and math.min(scheduled.due_at, asked_at + PAUSE_MS_MAX) or asked_at + RETRY_MS
    end
end
