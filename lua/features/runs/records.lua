--- Stores the runs of scripts, and deletes them again. docs/internals/runs.md describes the keys.
local stored = require "features.runs.stored"

local M = {}

local KEEP_MS = 7 * 24 * 3600 * 1000
local FINISHED_MAX, RUNS_MAX = 1000, 10000
local RECENT_MS = 12 * 3600 * 1000 -- A daily job does not repeat recent work.
local OPEN_RUNS_READ = 50
local ID_MAX = 999999999999
local DELETIONS_MAX = 500 -- Of each kind of key, in one transaction.

--- A longer run goes on without a record of each write, and cannot be resumed.
M.RECORDED_WRITES_MAX = 1000000

--- The numbers that src/policy/runs/run_guard.c reads and updates, in the order of its list.
local HEAD = { "token", "writes", "rejected", "money", "time", "writes_max", "money_max", "agreement", "script" }

---@class RunLimits
---@field writes? integer
---@field money? integer In minor units.

---@class RunRecord
---@field id integer
---@field user string
---@field script string Its name, with the arguments that say nothing about a person.
---@field work string[] Hashes of the script and its arguments. Runs that share one do the same work.
---@field names? string[] Hashes of the script alone. Runs that share one have the same script.
---@field started_at integer
---@field script_started_at? integer When the script of its first attempt began to read.
---@field sources? RunSources
---@field guards_starts? boolean Its script refuses to start while this run is interrupted.
---@field due_at? integer When the timed work next looks at it.
---@field outcome "unfinished"|"failed"|"finished"
---@field job? { queue: string, id: string } The scheduled job whose attempts make it.
---@field answered? integer The last roll call at which it was going.
---@field is_set_aside? boolean It no longer stops starts with other arguments.
---@field was_overtaken? boolean The same work was started again while it was going. It can still be resumed.
---@field was_resumed? boolean
---@field resumed_by? string
---@field replaced_by? integer The run that has started the same work from the beginning.
---@field limits RunLimits Those of the command line.
---@field head table<string, integer> By the names in HEAD. A token or agreement of 0, or a maximum of -1, means none.

local function record_key(id) return ("%s%012d"):format(stored.run.prefix, ID_MAX - id) end
local function id_in(key) return ID_MAX - tonumber(key:sub(#stored.run.prefix + 1)) end
local function open_key(name, id) return ("%s%s:%s"):format(stored.work.prefix, name, id) end
local function due_key(time, id) return ("%s%015d%d"):format(stored.due.prefix, time, id) end

---@param tx Tx
---@param id? integer
---@return RunRecord?
function M.get(tx, id)
    local run = id and tx:get(record_key(id))
    if not run then return nil end
    run.head = {}
    for i, number in ipairs(tx:get(stored.head.prefix .. id)) do run.head[HEAD[i]] = number end
    return run
end

--- Like `get`, but rejects the request if there is no such run.
---@param tx Tx
---@param id integer
---@return RunRecord
function M.need(tx, id)
    return M.get(tx, id) or deny { code = "NOTFOUND", message = ("there is no run %s"):format(id),
        hint = "`usher runs` lists the runs of the last week" }
end

--- Returns the runs that are older than the run `after`, newest first.
---@param tx Tx
---@param after? integer
---@param limit integer
---@return RunRecord[]
function M.list(tx, after, limit)
    local runs = {}
    for i, key in ipairs(tx:keys(stored.run.prefix, after and record_key(after), limit)) do
        runs[i] = M.get(tx, id_in(key))
    end
    return runs
end

--- Returns the runs of a script that are neither finished nor replaced.
---@param tx Tx
---@param names string[]
---@return RunRecord[]
function M.open_runs(tx, names)
    local runs = {}
    for _, name in ipairs(names) do
        for _, key in ipairs(tx:keys(open_key(name, ""), nil, OPEN_RUNS_READ)) do
            runs[#runs + 1] = M.get(tx, tx:get(key))
        end
    end
    return runs
end

--- Returns the last run of some work. For a name of a script, it is the last finished one that has moved money.
---@param tx Tx
---@param hash string
---@return RunRecord?
function M.last_of(tx, hash) return M.get(tx, tx:get(stored.work.prefix .. hash)) end

---@param tx Tx
---@param run RunRecord
---@return boolean
function M.has_work_done(tx, run)
    return run.head.writes > 0 or tx:key_at(stored.unit.prefix .. run.id .. ":", 1) ~= nil
end

--- Rejects the request unless the user may read the run's progress. The notes of a job may have a plugin's data.
---@param tx Tx
---@param run? RunRecord
function M.check_owner(tx, run)
    local is_plugin = tx.user.name:find "^plugin:"
    if run and run.user == tx.user.name then return end
    if is_plugin or run and run.job and tx.user.access ~= "admin" then
        deny { code = "NOPERM", message = "this run belongs to someone else" }
    end
end

--- A job can be retried at any time, and must then find its run.
local function has_job(tx, run) return run.job ~= nil and tx:job(run.job.queue, run.job.id) ~= nil end

local function is_last_with_money(tx, run)
    return run.names ~= nil and tx:get(stored.work.prefix .. run.names[1]) == run.id
end

--- Returns whether a dry run is warned that it repeats this finished run.
---@param tx Tx
---@param run RunRecord
---@return boolean
function M.warns_of_repeat(tx, run)
    return run.head.money > 0 and (run.was_resumed or tx.now < run.head.time + RECENT_MS)
end

local function set_open(tx, run, is_open)
    for _, name in ipairs(run.names or {}) do tx:set(open_key(name, run.id), is_open and run.id or nil) end
end

--- Deletes some of the keys that a run no longer needs, and returns whether none is left.
local function sweep(tx, id, run)
    local kinds, is_done = {}, true
    if not run or run.outcome == "finished" then
        kinds = { "note", "step", "unit", "subject", "agreed", "changed" }
    elseif run.replaced_by then -- Its script may still be running.
        kinds = { "note", "step", "unit", "subject" }
    end
    for _, kind in ipairs(kinds) do
        local keys = tx:keys(stored[kind].prefix .. id .. ":", nil, DELETIONS_MAX)
        for _, key in ipairs(keys) do tx:set(key, nil) end
        is_done = is_done and #keys < DELETIONS_MAX
    end
    return is_done
end

local function release(tx, run, hashes)
    for _, hash in ipairs(hashes) do
        if tx:get(stored.work.prefix .. hash) == run.id then tx:set(stored.work.prefix .. hash, nil) end
    end
end

---@param tx Tx
---@param run RunRecord
function M.save(tx, run)
    local record, numbers = {}, {}
    if run.replaced_by then release(tx, run, run.work) end
    set_open(tx, run, run.outcome ~= "finished" and not (run.replaced_by or run.is_set_aside))
    if run.due_at then tx:set(due_key(run.due_at, run.id), nil) end
    local kept_from = has_job(tx, run) and tx.now or run.head.time
    run.due_at = sweep(tx, run.id, run) and kept_from + KEEP_MS or tx.now + 1
    tx:set(due_key(run.due_at, run.id), run.id)
    for i, name in ipairs(HEAD) do numbers[i] = run.head[name] end
    for name, value in pairs(run) do record[name] = name ~= "head" and value or nil end
    tx:set(stored.head.prefix .. run.id, numbers)
    tx:set(record_key(run.id), record)
end

local function sweep_removed(tx, id)
    if not sweep(tx, id) then tx:set(due_key(tx.now + 1, id), id) end
end

---@param tx Tx
---@param run RunRecord
function M.remove(tx, run)
    release(tx, run, run.work)
    release(tx, run, run.names or {})
    set_open(tx, run, false)
    for _, key in ipairs { record_key(run.id), stored.head.prefix .. run.id, due_key(run.due_at, run.id) } do
        tx:set(key, nil)
    end
    sweep_removed(tx, run.id)
end

--- Ends the run's present attempt, so that it can write no more.
---@param tx Tx
---@param run RunRecord
---@param outcome "finished"|"failed"
function M.finish(tx, run, outcome)
    local is_empty = run.head.rejected == 0 and not M.has_work_done(tx, run)
    run.outcome, run.head.token, run.head.time = outcome, 0, tx.now
    if outcome == "finished" and run.head.money > 0 then
        for _, name in ipairs(run.names or {}) do tx:set(stored.work.prefix .. name, run.id) end
    end
    if is_empty and outcome == "finished" then M.remove(tx, run) else M.save(tx, run) end
end

--- Returns what stands for a job in the `work` of its run.
---@param job { queue: string, id: string }
---@return string
function M.work_of(job) return job.queue .. "/" .. job.id end

--- Returns the ID for a new run, and makes room for it.
---@param tx Tx
---@param work string[]
---@return integer
function M.allocate(tx, work)
    for _, position in ipairs { FINISHED_MAX, RUNS_MAX } do
        local key = tx:key_at(stored.run.prefix, position)
        local old = key and M.get(tx, id_in(key))
        if old and not has_job(tx, old) then
            local is_useful = old.outcome ~= "finished" or M.warns_of_repeat(tx, old) or is_last_with_money(tx, old)
            if position == RUNS_MAX or not is_useful then M.remove(tx, old) end
        end
    end
    local id = (tx:get(stored.count.key) or 0) + 1
    tx:set(stored.count.key, id)
    for _, hash in ipairs(work) do tx:set(stored.work.prefix .. hash, id) end
    return id
end

--- Deletes some of what is due.
---@param tx Tx
function M.expire(tx)
    local key = tx:key_at(stored.due.prefix, 1)
    if not key or key >= due_key(tx.now + 1, 0) then return end
    local id = tx:get(key)
    local run = M.get(tx, id)
    if not run then
        tx:set(key, nil)
        sweep_removed(tx, id)
    elseif run.head.time + KEEP_MS <= tx.now and not has_job(tx, run) then
        M.remove(tx, run)
    else
        M.save(tx, run)
    end
end

--- Returns a run as the response type `Run`.
---@param run RunRecord
---@return table
function M.shown(run)
    return { run = run.id, user = run.user, script = run.script, writes = run.head.writes, rejected = run.head.rejected,
        outcome = run.outcome ~= "finished" and run.replaced_by and "replaced" or run.outcome,
        started_at = run.started_at, active_at = run.head.time, resumed_by = run.resumed_by,
        job = run.job and run.job.id }
end

return M
