--- Implements `record-run`, with which a script's node begins, resumes and ends its run.
local advice = require "base.run_advice"
local records = require "features.runs.records"
local shapes = require "base.shapes"
local stored = require "features.runs.stored"
local surveys = require "features.runs.survey"

local M = {}

local NEWEST = 500 -- The runs among which a repeated `begin` looks for its own.

local COUNT = shapes.integer(0, math.maxinteger)
local LIMITS = shapes.record { writes = COUNT, money = COUNT }
local DETAILS = shapes.record { run = COUNT, token = shapes.required(shapes.integer(1, math.maxinteger)),
    words = shapes.list(shapes.utf8), work = shapes.list(shapes.utf8), again = shapes.boolean, limits = LIMITS,
    names = shapes.list(shapes.utf8), script_limits = LIMITS, reviewing = shapes.boolean,
    agreed = shapes.map(COUNT, utf8.len, "use text"), files = shapes.list(shapes.utf8), roll_call = COUNT,
    set_aside = shapes.list(COUNT), drops_limits = shapes.boolean, code = shapes.utf8, going = shapes.list(COUNT),
    changed = shapes.list(shapes.utf8), script_started_at = COUNT, guards_starts = shapes.boolean,
    sources = shapes.record { script = shapes.utf8, input = shapes.utf8, reads = COUNT },
    job = shapes.record { queue = shapes.required(shapes.utf8), id = shapes.required(shapes.utf8) } }

local function conflict(message, hint) deny { code = "CONFLICT", message = message, hint = hint } end

local function is_date(text)
    local rest = text:match "^[12]%d%d%d%-[01]%d(.*)$"
    if not rest then return false end
    return rest == "" or rest:find "^%-[0-3]%d$" ~= nil or rest:find "^%-[0-3]%d[T ]%d%d:%d%d[%d:.+Z-]*$" ~= nil
end

--- Keeps the names of the script, its files and its options, small numbers, dates and events. An erasure could not find
--- a person in the other arguments.
local function impersonal(tx, details)
    local words, is_file = details.words or {}, {}
    local kept = { words[1] }
    for _, name in ipairs(details.files or {}) do is_file[name] = true end
    for i = 2, #words do
        local option, value = words[i]:match "^(%-%-[%l-]+=?)(.*)$"
        value = value or words[i]
        local is_plain = value:find "^%d?%d?%d?%d?%d?$" or is_file[value] or is_date(value) or tx:event(value)
        kept[i] = (option or "") .. (is_plain and value or "?")
    end
    return table.concat(kept, " ")
end

local has_work_done = records.has_work_done

--- Returns an unfinished run of the same work, or else one that has moved money and whose end the user may have missed.
local function earlier_run(tx, work)
    local finished
    for _, hash in ipairs(work or {}) do
        local run = records.last_of(tx, hash)
        local is_about_to_write = run and run.outcome == "unfinished" and run.head.rejected == 0
        if run and run.outcome == "finished" then
            if records.warns_of_repeat(tx, run) then finished = run end
        elseif run and (is_about_to_write or has_work_done(tx, run)) then
            return run
        end
    end
    return finished
end

--- Returns a run of the same script that has failed after a part of other work.
local function related_run(tx, details, earlier)
    for _, run in ipairs(records.open_runs(tx, details.names or {})) do
        if run.id ~= (earlier or {}).id and run.outcome == "failed" and has_work_done(tx, run) then return run end
    end
end

local function save_with_limits(tx, run, details)
    local head = run.head
    if details.drops_limits then run.limits = {} end
    for _, name in ipairs { "writes", "money" } do
        local given, own = (details.limits or {})[name] or run.limits[name], (details.script_limits or {})[name]
        run.limits[name], head[name .. "_max"] = given, given and own and math.min(given, own) or given or own or -1
    end
    if details.reviewing then head.agreement = 0 end -- What was agreed for an earlier attempt no longer applies.
    if details.agreed then head.agreement = details.token end
    for name, amount in pairs(details.agreed or {}) do
        tx:set(("%s%d:%016x:%s"):format(stored.agreed.prefix, run.id, head.agreement, name), amount)
    end
    head.script = tonumber((details.code or (details.work or {})[1] or ""):sub(1, 12), 16) or head.script or 0
    head.token, head.time = details.token, tx.now
    run.sources = details.sources or run.sources
    run.answered = run.names and surveys.roll_call(tx)
    records.save(tx, run)
end

local function own_run(tx, details)
    local run = records.need(tx, details.run)
    if run.head.token ~= details.token then
        conflict(("run %d is stopped: it was resumed elsewhere, or has ended"):format(run.id), "see `usher runs`")
    end
    return run
end

local function end_run(tx, details, outcome)
    local run = own_run(tx, details)
    records.finish(tx, run, outcome)
    return run
end

local function new_run(tx, work, script)
    return { id = records.allocate(tx, work), user = tx.user.name, script = script, work = work, started_at = tx.now,
        outcome = "unfinished", limits = {}, head = { writes = 0, rejected = 0, money = 0, agreement = 0 } }
end

local function take_over(run)
    if run.head.writes > records.RECORDED_WRITES_MAX then
        conflict(("run %d has too many writes to be resumed"):format(run.id), "see `usher log` for what it has done")
    end
    run.outcome, run.was_resumed, run.is_set_aside = "unfinished", true, nil
end

--- Each returns the run, or else an earlier one of the same work and one of the same script.
---@type table<string, fun(tx: Tx, details: table): RunRecord?, RunRecord?, RunRecord?>
local CHANGES = {}

function CHANGES.begin(tx, details)
    local work, earlier = details.work or {}, earlier_run(tx, details.work)
    local related = related_run(tx, details, earlier)
    if (earlier or related) and not details.again then return nil, earlier, related end
    local run = new_run(tx, work, impersonal(tx, details))
    run.names, run.guards_starts = details.names, details.guards_starts
    run.script_started_at = details.script_started_at
    if earlier and earlier.outcome ~= "finished" then
        local is_going = false
        for _, id in ipairs(details.going or {}) do is_going = is_going or id == earlier.id end
        if is_going then earlier.was_overtaken = true else earlier.replaced_by = run.id end
        records.save(tx, earlier)
    end
    for _, id in ipairs(details.set_aside or {}) do
        local other = records.get(tx, id)
        if other then
            other.is_set_aside = true
            records.save(tx, other)
        end
    end
    save_with_limits(tx, run, details)
    return run
end

function CHANGES.resume(tx, details)
    local run, is_same, is_newest = records.need(tx, details.run), false, true
    for _, hash in ipairs(run.work) do
        for _, given in ipairs(details.work or {}) do is_same = is_same or given == hash end
        is_newest = is_newest and tx:get(stored.work.prefix .. hash) == run.id
    end
    if run.job then
        conflict(("run %d belongs to a scheduled job"):format(run.id), advice.finish(records.shown(run)))
    elseif not is_same then
        conflict(("run %d had another script or other arguments, which must match word for word: it ran `%s`")
            :format(run.id, run.script), advice.finish(records.shown(run)))
    elseif run.outcome == "finished" then
        return run
    elseif run.replaced_by or not (is_newest or run.was_overtaken) then
        conflict(("a later run has started the work of run %d again"):format(run.id), "see `usher runs`")
    end
    take_over(run)
    run.resumed_by = tx.user.name ~= "" and tx.user.name or nil
    save_with_limits(tx, run, details)
    return run
end

--- Begins or resumes the run of a scheduled job. It ends in the transaction that records the job's outcome.
function CHANGES.attempt(tx, details)
    local job, plugin = details.job or { queue = "" }, tx.user.name:match "^plugin:(.+)$"
    if plugin and job.queue:match "^[^/]*" ~= plugin or not plugin and tx.user.access ~= "admin" then
        deny { code = "NOPERM", message = "this job belongs to someone else" }
    end
    if not (job.id and tx:job(job.queue, job.id)) then conflict "the job has ended" end
    local run = records.last_of(tx, records.work_of(job))
    if run then take_over(run) else run = new_run(tx, { records.work_of(job) }, "job " .. job.queue) end
    run.job = job
    save_with_limits(tx, run, details)
    return run
end

function CHANGES.answer(tx, details)
    local run = own_run(tx, details)
    run.answered = surveys.roll_call(tx)
    records.save(tx, run)
    return run
end

function CHANGES.limit(tx, details)
    local run = own_run(tx, details)
    for _, id in ipairs(details.changed or {}) do
        tx:set(("%s%d:%016x:%s"):format(stored.changed.prefix, run.id, details.token, id), true)
    end
    save_with_limits(tx, run, details)
    return run
end

function CHANGES.finish(tx, details) return end_run(tx, details, "finished") end
function CHANGES.fail(tx, details) return end_run(tx, details, "failed") end

local function response(run, earlier, related)
    return { run = run and records.shown(run), earlier = earlier and records.shown(earlier),
        related = related and records.shown(related), has_limit = run and next(run.limits) and true,
        script_started_at = run and run.script_started_at, sources = run and run.sources }
end

---@param tx Tx
---@param req table
---@return table
function M.apply(tx, req)
    if req.change == "mark" then return response() end -- It only carries a tag.
    local details = json.decode(req.details or "{}")
    shapes.accept(DETAILS, "", details, "the details")
    if tx.user.name:find "^plugin:" and req.change ~= "attempt" and req.change ~= "limit" then
        deny { code = "NOPERM", message = "a plugin has only the runs of its scheduled jobs" }
    end
    if req.change == "roll-call" then tx:set(stored.roll_call.key, surveys.roll_call(tx) + 1) end
    if not CHANGES[req.change] then return { survey = surveys.of(tx, details) } end
    return response(CHANGES[req.change](tx, details))
end

--- Returns the response to a repeated request.
---@param tx Tx
---@param req table
---@return table
function M.repeated(tx, req)
    local details = json.decode(req.details or "{}")
    if req.change == "mark" then return response() end
    if not CHANGES[req.change] then return { survey = surveys.of(tx, details) } end
    if req.change == "attempt" then return response(records.last_of(tx, records.work_of(details.job))) end
    if req.change ~= "begin" then return response(records.get(tx, details.run)) end
    for _, run in ipairs(records.list(tx, nil, NEWEST)) do
        if run.head.token == details.token then return response(run) end
    end
    local earlier = earlier_run(tx, details.work)
    return response(nil, earlier, related_run(tx, details, earlier))
end

return M
