--- The commands for durable background jobs: `enqueue`, `jobs` and `finish-jobs`. The leader calls `finish-jobs` to
--- record whether the jobs that it ran succeeded. A queue's name has the form OWNER/NAME, where OWNER is a plugin's
--- name or "policy". A `scope` selects queues. It is a queue's name, an OWNER for all of that owner's queues, or "" for
--- all queues.
local helpers = require "engine.order_helpers"
local run_records = require "features.runs.records"
local schedules = require "features.jobs.schedules"

---@class StoredJob
---@field queue string
---@field id string
---@field name string
---@field state string
---@field due_at? integer Absent for a dead job, which has `failed_at`.
---@field failed_at? integer
---@field failures integer
---@field attempts integer
---@field error? string
---@field key? string Only with `with_data`.
---@field data? any Only with `with_data`.

--- The internal methods that act on any queue. src/policy/tx/tx_jobs.c describes them.
---@class (partial) Tx
---@field job_queues fun(tx: Tx): table[]
---@field job fun(self: Tx, queue: string, id: string, with_data?: boolean): StoredJob?
---@field job_with_key fun(self: Tx, queue: string, key: string, with_data?: boolean): string?, any
---@field job_add fun(self: Tx, queue: string, data?: any, options?: JobOptions): string, boolean
---@field job_change fun(self: Tx, queue: string, action: string, id_or_state?: string, count?: integer)

--- The maximum number of jobs that one `jobs drop` or `jobs retry` changes. Changing that many takes about 20 ms.
local CHANGED_MAX = 20000
local STATES = { "waiting", "failing", "dead" }

--- Rejects the request unless the user is an admin. `what` names the action in the message.
local function need_admin(tx, what)
    if tx.user.access ~= "admin" then deny { code = "NOPERM", message = what .. " needs access `admin`" } end
end

-- ---- enqueue -------------------------------------------------------------------------

--- Returns the full name (OWNER/NAME) of the queue for `enqueue NAME`. If the caller is a plugin, that plugin is always
--- the owner. Any other caller must be an admin, and may include an owner in `name`. The default owner is "policy".
local function queue_for(tx, name)
    local plugin = tx.user.name:match "^plugin:(.+)$"
    if plugin and name == "usher.mailbox" then return "mail/keep" end -- The exception; only the demo acts on it.
    if plugin then return plugin .. "/" .. name end
    need_admin(tx, "`enqueue`")
    return name:find("/", 1, true) and name or "policy/" .. name
end

--- Implements `enqueue`, which adds a job unless it duplicates an existing one.
local function enqueue(tx, req)
    local queue = queue_for(tx, req.name)
    local options = { at = req.not_before, delay = req.delay and req.delay .. "ms", key = req.key,
        attempts = req.attempts }
    local data = req.data and json.decode(req.data)
    if not req.data then data = schedules.data_for_now(tx, queue) end
    local id, new = tx:job_add(queue, data, options)
    return { id = id, queue = queue, already = not new or nil }
end

local function schedule_job(tx, req)
    local queue = queue_for(tx, req.name)
    if req["end"] then return { queue = queue, due_at = schedules.finish(tx, queue) } end
    return { queue = queue, due_at = schedules.advance(tx, queue, req.schedule) }
end

-- ---- jobs ----------------------------------------------------------------------------

--- Returns the job queues that `scope` selects, sorted by name. `scope` is a queue's full name (OWNER/NAME), just the
--- OWNER part, or "" for all queues.
local function queues_in(tx, scope)
    local list = json.list {}
    for _, queue in ipairs(tx:job_queues()) do
        if scope == "" or queue.queue == scope or queue.queue:match "^[^/]*" == scope then list[#list + 1] = queue end
    end
    table.sort(list, function(a, b) return a.queue < b.queue end)
    return list
end

local function is_id(text) return #text == 26 and text:find "^%d[%u%d]+$" ~= nil end

--- Returns the job with this ID from whichever queue has it, or rejects the request.
local function find(tx, id)
    for _, queue in ipairs(tx:job_queues()) do
        local with_data = true
        local job = tx:job(queue.queue, id, with_data)
        if job then return job end
    end
    deny { code = "NOTFOUND", message = ("there is no job '%s'"):format(id),
        hint = "a job is deleted when it succeeds" }
end

--- Returns one page of the jobs in `state`, from the queues that `scope` selects. `after` is nil for the first page.
--- Otherwise it names the last job of the previous page, as QUEUE/ID.
local function list_jobs(tx, scope, state, after)
    local after_queue, after_id = "", ""
    if after then after_queue, after_id = after:match "^(.+)/([^/]+)$" end
    if not after_queue then deny { code = "BADARG", message = "--after must be a cursor from a previous list" } end
    local list = {}
    for _, queue in ipairs(queues_in(tx, scope)) do
        if queue.queue >= after_queue then -- The field `queue` is the queue's name.
            local from = queue.queue == after_queue and after_id or ""
            -- Collect up to one job more than a page holds, to find out whether another page follows.
            local page = tx:job_list(queue.queue, state, from, helpers.LIST_MAX + 1 - #list)
            table.move(page, 1, #page, #list + 1, list)
        end
    end
    if #list <= helpers.LIST_MAX then return helpers.list(list, false) end
    list[#list] = nil -- The extra job only shows that there is another page.
    local last, scope_argument = list[#list], scope ~= "" and scope .. " " or ""
    local next_command = ("jobs list %s--state %s --after %s/%s"):format(scope_argument, state, last.queue, last.id)
    return helpers.list(list, true, next_command)
end

--- Drops or retries up to CHANGED_MAX jobs whose state is listed in `states`. `scope` is a queue's full name
--- (OWNER/NAME), just the OWNER part, or "" for all queues. Returns the number of changed jobs, and whether more are
--- left.
local function change_scope(tx, action, scope, states)
    local changed, more = 0, false
    for _, queue in ipairs(queues_in(tx, scope)) do
        for _, state in ipairs(states) do
            local count = math.min(queue[state], CHANGED_MAX - changed) -- queue[state] is a number of jobs.
            if count > 0 then tx:job_change(queue.queue, action, state, count) end
            changed, more = changed + count, more or count < queue[state]
        end
    end
    return changed, more
end

--- Drops or retries jobs. The request selects either one job or whole queues. For whole queues, only jobs in one of the
--- given `states` are affected. The option --state overrides `states`.
local function change(tx, req, states)
    local action, target = req.action, req.target or ""
    if is_id(target) then
        local job = find(tx, target)
        if req.state and job.state ~= req.state then
            deny { code = "CONFLICT", message = ("job %s is %s"):format(job.id, job.state) }
        end
        tx:job_change(job.queue, action, job.id)
        return { action = action, changed = 1 }
    end
    local changed, more = change_scope(tx, action, target, req.state and { req.state } or states)
    local next_command = "jobs " .. action .. (req.target and " " .. target or "")
        .. (req.state and " --state " .. req.state or "")
    return { action = action, changed = changed, next = more and next_command or nil }
end

local actions = {}

--- Implements `jobs list`, which lists the queues, or the jobs in the state given with --state.
function actions.list(tx, req)
    if req.state then return list_jobs(tx, req.target or "", req.state, req.after) end
    return queues_in(tx, req.target or "")
end

--- Implements `jobs show`, which returns one job with its data.
function actions.show(tx, req)
    need_admin(tx, "showing a job's data")
    if not req.target then deny { code = "BADARG", message = "`jobs show` needs a job's ID" } end
    return find(tx, req.target)
end

--- Implements `jobs retry`, which reruns jobs in the state "failing" or "dead".
function actions.retry(tx, req)
    if req.state == "waiting" then
        deny { code = "BADARG", message = "only failing and dead jobs can be retried" }
    end
    return change(tx, req, { "failing", "dead" })
end

--- Implements `jobs drop`, which deletes jobs. It requires a target or a state, so that a user cannot delete all jobs
--- by accident.
function actions.drop(tx, req)
    need_admin(tx, "`jobs drop`")
    if (req.target or "") == "" and not req.state then
        deny { code = "BADARG", message = "`jobs drop` needs a job, a queue, an owner or --state",
            hint = "jobs drop --state dead" }
    end
    return change(tx, req, STATES)
end

--- Pauses or resumes the selected queues, according to req.action, and lists them.
function actions.pause(tx, req)
    local scope = req.target or ""
    if is_id(scope) or req.state then
        deny { code = "BADARG", message = ("`jobs %s` applies to whole queues"):format(req.action) }
    end
    tx:job_change(scope, req.action)
    return queues_in(tx, scope)
end

--- What a feature's file `resuming.lua` returns.
---@class FeatureResuming
---@field check fun(tx: Tx) Rejects the request if jobs must not resume yet.

function actions.resume(tx, req)
    require("base.feature_files").caller "resuming".each("check", tx)
    return actions.pause(tx, req)
end

--- Returns the response when a client resends a `jobs` request that was already applied. Changes nothing.
local function jobs_again(tx, req)
    if req.action == "drop" or req.action == "retry" then
        return { action = req.action, changed = 0, already = true }
    end
    return (req.action == "show" and actions.show or actions.list)(tx, req)
end

-- ---- finish-jobs ---------------------------------------------------------------------

local OUTCOME_FIELDS = { queue = "string", id = "string", attempt = "number", error = "string?", last = "boolean?",
    repeat_ms = "number?" }

--- Rejects a job outcome whose fields do not have the types in OUTCOME_FIELDS, where "?" means optional.
local function check_outcome(outcome)
    if type(outcome) ~= "table" then deny { code = "BADARG", message = "an outcome must be a JSON object" } end
    for field, kind in pairs(OUTCOME_FIELDS) do
        local given = type(outcome[field])
        local has_type = kind == given or kind == given .. "?"
        local is_omitted_optional = given == "nil" and kind:sub(-1) == "?"
        if not has_type and not is_omitted_optional then
            deny { code = "BADARG", message = ("an outcome's `%s` must be a %s"):format(field, kind:match "%a+") }
        end
    end
end

--- Replaces a job with one that has the same data and runs after `delay` milliseconds. That can fail, for example if
--- too many jobs exist. The old job then stays, and the failure is recorded on it unless it is dead (no longer
--- retried). No error is raised, so that the same request can still record the results of other jobs.
local function repeat_job(tx, job, delay)
    local ok, problem = tx:attempt(function()
        tx:job_change(job.queue, "drop", job.id)
        tx:job_add(job.queue, job.data, { delay = delay .. "ms", key = job.key, attempts = job.attempts })
    end)
    if not ok and job.state ~= "dead" then
        tx:job_fail(job.queue, job.id, type(problem) == "table" and problem.message or problem)
    end
end

--- Records the outcome of one attempt to run a job. A failure is counted against the job. After a success, the job is
--- deleted, or is scheduled again if `outcome.repeat_ms` is set. Returns false if the outcome is stale, because the job
--- is gone or that attempt is already recorded.
local function record(tx, outcome)
    local with_data = outcome.repeat_ms ~= nil -- Repeating a job needs its data.
    local job = tx:job(outcome.queue, outcome.id, with_data)
    if not job then return false end
    if outcome.error then
        if job.state == "dead" or job.failures + 1 ~= outcome.attempt then return false end
        local is_final = outcome.last or outcome.attempt >= job.attempts -- `last` means "do not retry".
        tx:job_fail(job.queue, job.id, outcome.error, is_final)
    elseif outcome.repeat_ms then
        repeat_job(tx, job, outcome.repeat_ms)
    else
        tx:job_change(job.queue, "drop", job.id)
        schedules.note_success(tx, job.queue)
    end
    local run = run_records.last_of(tx, run_records.work_of(job))
    if run then run_records.finish(tx, run, tx:job(job.queue, job.id) and "failed" or "finished") end
    return true
end

--- Implements `finish-jobs`, which records the outcomes of job attempts and returns how many it recorded.
local function finish(tx, req)
    local outcomes, recorded = json.decode(req.outcomes), 0
    if type(outcomes) ~= "table" or not json.is_list(outcomes) or #outcomes > helpers.LIST_MAX then
        deny { code = "BADARG", message = "the outcomes must be a JSON list of at most 1,000 objects" }
    end
    for _, outcome in ipairs(outcomes) do
        check_outcome(outcome)
        if record(tx, outcome) then recorded = recorded + 1 end
    end
    return { recorded = recorded }
end

return {
    command {
        name = "enqueue", group = "scripts", kind = "transaction", access = "client",
        since = "0.3.0", response = "Enqueued",
        summary = "Add a durable job",
        example = [[enqueue remind '{"event":"1"}' --delay 2h]],
        description = [[Adds a job, as `tx:enqueue` does in a transaction. If a plugin calls this command, the job goes
            into the plugin's own queue. Any other caller needs `admin` access. Such a caller's job goes into the
            policy's queue, or into a plugin's queue if the job's name has the form `PLUGIN/NAME`.]],
        args = {
            { "name", "string", means = "id", help = "the job's name, which selects its handler" },
            { "data", "json", means = "any", optional = true, secret = true,
                help = "the data that the handler receives" },
        },
        options = {
            { "not-before", "time", meta = "TIME", help = "do not run the job before this time" },
            { "delay", "duration", help = "do not run the job before this much time has passed" },
            { "key", "string", means = "text",
                help = "add nothing if a waiting or failing job of this queue has the same key" },
            { "attempts", "int", help = "the number of failures after which the job is dead; defaults to 150" },
        },
        errors = {
            BADARG = "The name, the key or the number of attempts is invalid, or both a time and `--delay` are given.",
            LIMIT = "The owner has too many jobs.",
            NOPERM = "The user is neither a plugin nor an admin.",
            TOOBIG = "The data is larger than 32 KiB.",
        },
        run = enqueue,
        again = function(tx, req) return { queue = queue_for(tx, req.name), already = true } end,
    },
    command {
        name = "jobs", group = "scripts", kind = "transaction", access = "operator",
        since = "0.3.0", response = "JobQueue[]|(Job|More)[]|Job|JobsChanged",
        summary = "List, retry, drop, pause and resume durable jobs",
        example = "jobs",
        description = [[Without arguments, lists each queue that has jobs. `jobs list --state dead` lists the jobs
            themselves, without their data. `jobs show ID` includes the data.

            `retry` runs failing and dead jobs now, and `drop` deletes jobs. One `retry` or `drop` changes at most
            20,000 jobs, and the response has the field `next` if more jobs are left. `pause` keeps jobs from starting
            until `resume`.

            `show` and `drop` need the access level `admin`.]],
        args = {
            { "action", "one_of", choices = { "list", "show", "retry", "drop", "pause", "resume" }, default = "list",
                help = "what to do" },
            { "target", "string", selects = true, means = "job", optional = true,
                help = "a job's ID, a queue such as crm/notify, or an owner such as crm; defaults to all queues" },
        },
        options = {
            { "state", "one_of", selects = true, choices = STATES, help = "only jobs in this state" },
            { "after", "string", means = "cursor", meta = "CURSOR",
                help = "continue a list of jobs after this position" },
        },
        errors = {
            BADARG = "The action does not accept this target or state.",
            CONFLICT = "The job is not in a suitable state, or changes are missing after a put-back.",
            NOPERM = "`show` or `drop` is used without access `admin`.",
            NOTFOUND = "There is no job with this ID.",
        },
        run = function(tx, req) return actions[req.action](tx, req) end,
        again = jobs_again,
    },
    command {
        name = "schedule-job", group = "scripts", kind = "transaction", access = "admin",
        since = "0.7.0", response = "JobScheduled", audience = "usher",
        summary = "Add a scheduled job if it is due",
        example = "schedule-job report 03:00",
        description = [[The leader uses this command internally for each job that has a `schedule`. It stores when
            the job is next due, and adds the job once that time has come.]],
        args = {
            { "name", "string", means = "id", help = "the job's name" },
            { "schedule", "string", means = "internal", help = "the job's schedule" },
        },
        options = { { "end", "bool", help = "record that the schedule is no longer declared" } },
        run = schedule_job,
        again = function(tx, req) return { queue = queue_for(tx, req.name), due_at = tx.now } end,
    },
    command {
        name = "finish-jobs", group = "scripts", kind = "transaction", access = "admin",
        since = "0.3.0", response = "JobsFinished", audience = "usher",
        summary = "Record the outcomes of attempts to run jobs",
        example = "finish-jobs []",
        description = [[The leader uses this command internally to record the outcomes of the jobs that it has run, so
            you will see it in the output of `log`. Each outcome has the job's `queue` and `id`, the number of the
            `attempt`, and an `error` if the attempt failed. An outcome that is already recorded is ignored.]],
        args = { { "outcomes", "json", means = "internal", help = "a list of outcomes" } },
        errors = { BADARG = "An outcome is malformed." },
        run = finish,
        again = function() return { recorded = 0 } end,
    },
}
