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
---@field due_at? integer When the timed work next looks at it.
---@field outcome "unfinished"|"failed"|"finished"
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

--- Returns whether a finished run has moved money, and the user may have missed its end.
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
        kinds = { "note", "step", "unit", "subject", "agreed" }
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

local function release_work(tx, run)
    for _, hash in ipairs(run.work) do
        if tx:get(stored.work.prefix .. hash) == run.id then tx:set(stored.work.prefix .. hash, nil) end
    end
end

---@param tx Tx
---@param run RunRecord
function M.save(tx, run)
    local record, numbers = {}, {}
    if run.replaced_by then release_work(tx, run) end
    set_open(tx, run, run.outcome ~= "finished" and not run.replaced_by)
    if run.due_at then tx:set(due_key(run.due_at, run.id), nil) end
    run.due_at = sweep(tx, run.id, run) and run.head.time + KEEP_MS or tx.now + 1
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
    release_work(tx, run)
    set_open(tx, run, false)
    for _, key in ipairs { record_key(run.id), stored.head.prefix .. run.id, due_key(run.due_at, run.id) } do
        tx:set(key, nil)
    end
    sweep_removed(tx, run.id)
end

--- Returns the ID for a new run, and makes room for it.
---@param tx Tx
---@param work string[]
---@return integer
function M.allocate(tx, work)
    for _, position in ipairs { FINISHED_MAX, RUNS_MAX } do
        local key = tx:key_at(stored.run.prefix, position)
        local old = key and M.get(tx, id_in(key))
        if old and (position == RUNS_MAX or old.outcome == "finished" and not M.warns_of_repeat(tx, old)) then
            M.remove(tx, old)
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
    elseif run.head.time + KEEP_MS <= tx.now then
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
        started_at = run.started_at, active_at = run.head.time, resumed_by = run.resumed_by }
end

return M
