--- The transactions that follow a restore: `restore-status`, `reopen-sales`, and `carry-step`, with which
--- node/commands/carry_over.lua changes the replicated state.
local budget = require "engine.budget"

--- Loaded late, because a copy of this file in a policy must also load on releases without that module.
local function restored() return require "features.backups.restored" end

local KEYS_PER_PAGE, EVENTS_PER_STEP = 1000, 200

local function count_closed(tx)
    local count, keys = 0, {}
    repeat
        keys = tx:keys(restored().CLOSED, keys[#keys], KEYS_PER_PAGE)
        count = count + #keys
    until #keys < KEYS_PER_PAGE
    return count
end

local function status(tx)
    local result = restored().source(tx) or {} --[[@as table]]
    result.events_closed = count_closed(tx)
    result.folders, result.expected, result.digest, result.put_back = nil, nil, nil, nil
    return result
end

local function restored_at(tx) return tx:get(require("features.plugins.stored").restored_at.key) or 0 end

local function reopen_sales(tx)
    require("features.backups.resuming").check(tx)
    local result = { opened = 0 }
    for key in function() return tx:key_at(restored().CLOSED, 1) end do
        if budget.is_spent(tx, "step") then
            result.next = "reopen-sales"
            break
        end
        local event = tx:event(key:sub(#restored().CLOSED + 1))
        local is_withdrawn = not event or event.attributes.cancelled or event.attributes.production_draft
        if event and not is_withdrawn and event.status ~= "open" then
            tx:event_set(event, { open = true })
            result.opened = result.opened + 1
        end
        tx:set(key, nil)
    end
    return result
end

-- ---- carry-step ---------------------------------------------------------------------

---@type table<string, CarryAction>
local actions = {}

function actions.group(tx, group, archive) return require("features.backups.carry_over.groups").carry(tx, group,
    archive) end

--- Returns why the event cannot get the old cluster's chart, or false.
function actions.chart(tx, change)
    local put_chart = require("features.backups.carry_over.features").list("put_chart")[1]
    local done, problem = tx:attempt(put_chart, tx, change)
    return not done and tostring(type(problem) == "table" and problem.message or problem)
end

function actions.request(tx, result)
    tx:request_put(result)
    return true
end

function actions.finished_job(tx, job)
    if not tx:job(job.queue, job.id) then return false end
    tx:job_change(job.queue, "drop", job.id)
    return true
end

--- Copies values and jobs that belong to no order, unless that has been done.
function actions.data(tx, part, archive)
    if restored().outcome(tx, part.subject, part.version) then return false end
    local groups = require "features.backups.carry_over.groups"
    local written = { orders = {}, keys = groups.put_keys(tx, part.keys, part.overwrite), jobs = {} }
    for i, job in ipairs(part.jobs) do written.jobs[i] = groups.put_job(tx, job) end
    if part.personal then require("features.privacy.erasure_scan").revisit(tx, archive.time, written) end
    restored().set_outcome(tx, part.subject, part.version, "carried")
    return true
end

--- Records the operator's decision about a subject, if there is one, and returns whether the subject is decided.
function actions.decide(tx, item)
    if item.outcome then restored().set_outcome(tx, item.subject, item.version, item.outcome) end
    return restored().outcome(tx, item.subject, item.version) ~= nil
end

function actions.conflicts(tx, item)
    restored().set_conflicts(tx, item.count, item.missing)
    for _, key in ipairs((item.count or 0) == 0 and tx:keys(restored().TWICE, nil, KEYS_PER_PAGE) or {}) do
        tx:set(key, nil)
    end
    return true
end

function actions.record_twice(tx, change)
    return require("features.backups.carry_over.records").used_twice(tx, change) or false
end

--- Stores a text for `doctor`.
function actions.note_twice(tx, item)
    tx:set(("%s%04d"):format(restored().TWICE, item.number), item.text)
    return true
end

--- Closes some events for node/rollback.lua. Returns the ID after which to continue, or false.
function actions.close(tx, item)
    local events = tx:events(item.after, EVENTS_PER_STEP)
    for _, event in ipairs(events) do
        if event.status == "open" then
            tx:set(restored().CLOSED .. event.id, true)
            tx:event_set(event, { open = false })
        end
    end
    if #events == EVENTS_PER_STEP then return events[#events].id end
    local mark = tx:get(restored().ROLLED_BACK)
    if not (mark and mark.cluster == item.cluster) then -- All nodes set their files aside under these numbers.
        mark = { cluster = item.cluster, since = item.since, index = item.index, restored_at = restored_at(tx) }
    end
    if (item.last or 0) >= (mark.last or 0) then
        mark.restore, mark.last, mark.machine = item.restore, item.last, item.machine
    end
    tx:set(restored().ROLLED_BACK, mark)
    return false
end

function actions.withdraw(tx)
    tx:set(restored().ROLLED_BACK, nil)
    return true
end

function actions.source(tx, item)
    restored().set_store_source(tx, item.cluster, item.archive, item.missing)
    return true
end

function actions.archive_source(tx, item)
    if restored().source(tx) then return false end
    restored().set_archive_source(tx, item.archive, item.backup)
    return true
end

local NEEDS_NO_SOURCE = { close = true, withdraw = true, source = true, archive_source = true }

local function find_action(name)
    for _, declared in ipairs(require("features.backups.carry_over.features").list "actions") do
        if declared[name] then return declared[name] end
    end
    return actions[name]
end

local function carry_step(tx, req)
    local is_json, step = pcall(json.decode, req.step)
    local action = is_json and type(step) == "table" and type(step.items) == "table" and find_action(step.action)
    if not action then deny { code = "BADARG", message = "the step is malformed", hint = "use `carry-over`" } end
    if step.items[1] and not NEEDS_NO_SOURCE[step.action] and not restored().source(tx) then
        deny { code = "NOTFOUND", message = "this cluster was not restored from an archive with later changes" }
    end
    local results = json.list()
    for i, item in ipairs(step.items) do
        results[i] = action(tx, item, step.archive)
        if budget.is_spent(tx, "step") then break end
    end
    return { results = results }
end

return {
    command {
        name = "restore-status", group = "cluster", kind = "transaction", access = "operator", read = "local",
        since = "0.4.0", response = "RestoreStatus",
        summary = "Show what is left to do after a restore",
        example = "restore-status",
        description = [[Shows from which archive `carry-over` reads, how many conflicts it has left, and how many events
            wait for `reopen-sales`.]],
        run = status,
    },
    command {
        name = "reopen-sales", group = "cluster", kind = "transaction", access = "admin",
        since = "0.4.0", response = "SalesReopened",
        summary = "Open the events that `restore --closed` has closed",
        example = "reopen-sales",
        description = [[Opens the events that were open at the restored point, except for those that have been cancelled
            or turned into drafts since. If the response has `next`, run the command again.]],
        errors = { CONFLICT = "The cluster was put back from an image, and changes are still missing." },
        run = reopen_sales,
        again = function(tx) return { opened = 0, next = tx:key_at(restored().CLOSED, 1) and "reopen-sales" } end,
    },
    command {
        name = "carry-step", group = "cluster", kind = "transaction", access = "admin",
        since = "0.4.0", response = "CarryStep", audience = "usher",
        summary = "Run one step of `carry-over`",
        example = [[carry-step '{"action":"group","items":[]}']],
        description = [[`carry-over` uses this command internally, so you will see it in the output of `log`. The form
            of a step may change in any version.]],
        args = { { "step", "string", means = "internal", secret = true, help = "the work to do, as JSON" } },
        errors = {
            BADARG = "The step is malformed.",
            NOTFOUND = "The cluster was not restored from an archive with later changes.",
        },
        run = carry_step,
        -- The results are not stored. Without any, the caller sends the same items again.
        again = function() return { results = json.list() } end,
    },
}
