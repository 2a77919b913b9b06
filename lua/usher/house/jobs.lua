--- The test fixture's methods for listing and running durable background jobs. They use the same commands as the leader
--- node of a real cluster.
local json = require("usher.house.core").json
local attempt_job = require "features.jobs.attempt"
local script_side = require "usher.house.script_side"

local ADMIN = { user = { name = "test", access = "admin" } }
--- House:run_jobs repeatedly runs all jobs that are due. It raises an error after this many passes, because handlers
--- that keep enqueuing new jobs would make it loop forever.
local ROUNDS_MAX = 100

---@class (partial) House
local House = {}

--- Runs a command in the fixture as an admin and returns its response. A rejection raises an error.
local function run(self, line)
    local response, rejection = self:run(line, ADMIN)
    if not response then error(("%s: %s %s"):format(line[1], rejection.code, rejection.message), 0) end
    return response
end

--- Appends to `list` the full record of each job in `queue` that has the given state. Reads all pages of `jobs list`.
local function add_jobs(self, list, queue, state)
    local line = { "usher:jobs", "list", queue, "--state", state }
    repeat
        local after
        for _, row in ipairs(run(self, line)) do
            if row.more then
                -- This row is not a job. `row.next` is the command for the next page, and its last word is the cursor.
                after = row.next:match "%S+$"
            else
                list[#list + 1] = run(self, { "usher:jobs", "show", row.id })
            end
        end
        line[6], line[7] = "--after", after -- Put the cursor after the command's five fixed arguments.
    until not after
end

--- Returns the stored jobs, sorted by the time for which they were originally scheduled.
---@param filter? { due: boolean } With `due = true`, only jobs that the leader would start now.
---@return table[] jobs Each has `id`, `queue`, `name`, `data`, `state`, `attempt` and the other fields of `jobs show`.
function House:jobs(filter)
    local due, all, list = filter and filter.due, {}, {}
    for _, queue in ipairs(run(self, { "usher:jobs" })) do
        for _, state in ipairs { "waiting", "failing", "dead" } do
            if not (due and queue.state == "paused") then add_jobs(self, all, queue.queue, state) end
        end
    end
    for _, job in ipairs(all) do
        job.attempt = job.failures + 1 -- The number of the next attempt.
        job.index = nil -- The log index is part of the command's response, not of the job.
        if not due or job.due_at and job.due_at <= self.now then list[#list + 1] = job end
    end
    table.sort(list, function(a, b) return a.id < b.id end) -- An ID starts with the job's originally scheduled time.
    return list
end

--- Records the outcome of an attempt to run a job. In a real cluster, the leader node does this after each attempt.
---@param job table A job from `house:jobs`.
---@param outcome? { error?: string, last?: boolean, repeat_ms?: integer } The default is success. `error` marks
--- the attempt as failed, and `last` prevents further retries. `repeat_ms` runs the job again after that delay.
function House:finish_job(job, outcome)
    outcome = outcome or {}
    run(self, { "usher:finish-jobs", json.encode { { queue = job.queue, id = job.id, attempt = job.attempt,
        error = outcome.error, last = outcome.last, repeat_ms = outcome.repeat_ms } } })
end

--- Runs one attempt with the handler of a plugin or a node script. Returns its outcome, or nil if there is no handler.
local function run_in_host(self, job)
    local side, owner, name = script_side.of(self), job.queue:match "^([^/]*)/(.*)$"
    local id = side:ready():job(owner, name, job.id)
    local outcome = id and side:finish(id).outcome
    return outcome and not outcome.interrupted and { error = outcome.failed or outcome.gave_up,
        last = outcome.gave_up and true, repeat_ms = outcome.repeat_ms } or nil
end

--- Runs every job that is due, including those that the handler enqueues, and records the outcomes.
---@param handler? fun(job: table) The function that runs a job. An error makes the attempt fail. By default, each
--- job is run by the handler that its plugin or node script defines. A job that has no handler stays in its queue.
---@return table[] attempts The jobs that were run. Each has `error` if this attempt failed.
function House:run_jobs(handler)
    local attempts = {}
    for _ = 1, ROUNDS_MAX do
        local earlier_attempts = #attempts
        for _, job in ipairs(self:jobs { due = true }) do
            local outcome = handler and attempt_job(handler,
                { id = job.id, queue = job.queue, name = job.name, data = job.data, attempt = job.attempt })
                or run_in_host(self, job)
            if outcome then
                self:finish_job(job, outcome)
                job.error = outcome.error
                attempts[#attempts + 1] = job
            end
        end
        if #attempts == earlier_attempts then return attempts end
    end
    error(("jobs are still due after %d rounds"):format(ROUNDS_MAX), 2)
end

return House
