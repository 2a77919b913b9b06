--- The requests that run plugins' jobs and timers. A job gets its data from a request that enqueues it.
local prepared = require "spec.shop.policy.size.prepared"
local script_side = require "usher.house.script_side"

local M = {}

local DAY_MS = 86400000

local function waiting_counts(venue)
    local counts = {}
    for _, row in ipairs(venue:must "usher:jobs") do counts[row.queue] = row.waiting end
    return counts
end

local function waiting(venue, queue)
    return waiting_counts(venue)[queue] and venue:must("usher:jobs list " .. queue .. " --state waiting") or {}
end

local function run(venue, queue, job)
    if not job then return false, "INTERNAL no such job waits" end
    local side, owner, name = script_side.of(venue.house), queue:match "^([^/]*)/(.*)$"
    local outcome = side:finish(side:ready():job(owner, name, job.id)).outcome
    local problem = outcome.failed or outcome.gave_up
    return not problem, problem and "INTERNAL " .. problem or "{}"
end

--- Without a `cause`, the request runs a job that the venue's set-up has left.
local function job_request(venue, queue, cause)
    local request, job = { name = "job " .. queue, line = "after " .. (cause and cause.line or "the set-up") }, nil
    function request.prepare()
        local is_old = {}
        if cause then
            for _, row in ipairs(waiting(venue, queue)) do is_old[row.id or ""] = true end
            if cause.prepare then cause.prepare() end
            cause.send()
        end
        job = nil
        for _, row in ipairs(waiting(venue, queue)) do
            job = job or row.id and not is_old[row.id] and row or nil
        end
        venue.house.now = math.max(venue.house.now, job and job.due_at or 0)
        script_side.of(venue.house):ready()
    end
    function request.send() return run(venue, queue, job) end
    return request
end

--- Runs the last job that waits in a queue.
function M.run_last(venue, queue)
    local jobs = waiting(venue, queue)
    return run(venue, queue, jobs[#jobs])
end

--- Returns a request for each of the `queues`, which are named PLUGIN/JOB.
---@param causes table[] The requests that may enqueue jobs.
function M.jobs(venue, queues, causes)
    local before, cause_of, list = waiting_counts(venue), {}, {}
    for _, cause in ipairs(causes) do
        if not (cause.is_rejected or cause.command and cause.command.read) then
            venue:measure(cause, function()
                for queue, count in pairs(waiting_counts(venue)) do
                    if count > (before[queue] or 0) then cause_of[queue] = cause_of[queue] or cause end
                end
            end)
        end
    end
    for i, queue in ipairs(queues) do
        local lines = prepared["job " .. queue]
        list[i] = job_request(venue, queue, lines and venue:prepared(queue, lines) or cause_of[queue])
    end
    return list
end

--- Returns a request that runs all timers, of which the plugins declare `count`.
function M.timers(venue, count)
    local due = venue.house.now
    return { name = "plugins' timers", line = "their time comes", send = function()
        due = due + DAY_MS -- Undoing the store does not rewind the timers.
        venue.house.now = due
        local ran = venue.house:run_timers()
        return ran >= count, ("%d timers ran"):format(ran)
    end }
end

return M
