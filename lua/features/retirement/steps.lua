--- The cluster's side of `usher retire`. Every step may be repeated. `\1retirement:NUMBER` has each Retirement.
local audit = require "features.access.audit"
local budget = require "engine.budget"
local crypto = require "usher.crypto"
local groups = require "features.retirement.groups"
local reject = require("base.errors").reject
local retirement_keys = require "features.retirement.stored"
local time = require "usher.time"
local totals = require "features.retirement.totals"

local M = {}

local PREFIX, COPY_KEY = retirement_keys.retirement.prefix, retirement_keys.copy_key.key
local PAGE, EXAMINED_MAX = 300, 60

--- The first ledger entry of an order.
---@class FirstEntry
---@field entry integer
---@field order string
---@field alone_at? string An event for which it has sold a ticket, if the order is known to be alone in its group.

---@class (partial) Tx
--- Reads up to `count` entries from before a time, and returns those that are the first of their orders.
---@field first_entries fun(self: Tx, after: integer, before: integer, count: integer): FirstEntry[], more: integer?

local function key_of(number) return ("%s%06d"):format(PREFIX, number) end
local function state_of(tx) return tx:get(totals.STATE) or { count = 0, before = 0, revision = 0, months = {} } end

--- Only this installation can make the ID, so that another cluster's file is recognized.
local function id_of(tx, plan)
    return crypto.hex(tx:derive(("retirement %d %d %d %s"):format(plan.number, plan.at, plan.before, plan.zone)))
        :sub(1, 16)
end

---@param tx Tx
function M.list(tx)
    local list = json.list {}
    for number = 1, state_of(tx).count do list[number] = tx:get(key_of(number)) end
    return list
end

-- ---- Planning ----

local function read_before(tx, req)
    local valid, before = pcall(time.ms, req.before:find "^[%d-]+$" and req.before .. " 00:00" or req.before, req.zone)
    if not valid then
        reject("BADARG", ("'%s' is not a day in the time zone '%s'"):format(req.before, req.zone),
            "write a day such as 2026-08-01, and a zone such as Europe/Berlin")
    elseif before > tx.now or before < state_of(tx).before then
        reject("BADARG", "the day must be neither in the future nor before that of the last retirement")
    end
    return before - before % 1000
end

--- `settled` is the time before which the grace period has ended.
local function plan_events(tx, plan, settled, after)
    local events = tx:events(after ~= "" and after or nil, PAGE)
    for _, event in ipairs(events) do
        if groups.is_over(tx, event, settled) then table.insert(plan.events, event.id) end
    end
    return events[PAGE] and "e" .. events[PAGE].id or "0"
end

local function plan_group(plan, first, group)
    if group.open then
        plan.kept[group.open] = (plan.kept[group.open] or 0) + #group.orders
        return
    end
    local row = { entry = first.entry, mark = group.mark, orders = {}, entries = {}, files = json.list {} }
    for i, one in ipairs(group.orders) do
        row.orders[i] = one.id
        for _, entry in ipairs(one.entries) do table.insert(row.entries, entry.entry) end
        for _, file in ipairs(one.files or {}) do table.insert(row.files, file) end
    end
    table.insert(plan.groups, row)
end

local function plan_orders(tx, plan, settled, after, with_files)
    local entries, more = tx:first_entries(after, plan.before, PAGE)
    local lasting = groups.lasting_events(tx, plan.before)
    local recent = settled < plan.before and groups.lasting_events(tx, settled)
    local examine, examined = groups.examiner(tx, plan.before, lasting, with_files), 0
    for _, entry in ipairs(entries) do
        if entry.alone_at and lasting[entry.alone_at] then
            plan.kept[groups.EVENT_LASTS] = (plan.kept[groups.EVENT_LASTS] or 0) + 1
        else
            local group = examine(entry)
            if group and not group.open and recent and groups.is_recent(group, settled, recent) then
                group.open = "its event or its last change is within the grace period"
            end
            if group then plan_group(plan, entry, group) end
            examined = examined + 1
            if examined == EXAMINED_MAX or budget.is_spent(tx, "page") then return tostring(entry.entry) end
        end
    end
    return more and tostring(more)
end

---@param tx Tx
function M.plan(tx, req)
    local plan, after = { number = state_of(tx).count + 1, at = tx.now, before = read_before(tx, req), zone = req.zone,
        events = json.list {}, groups = json.list {}, kept = {} }, req.after or "e"
    plan.id = id_of(tx, plan)
    local settled = math.min(plan.before, tx.now - req.grace)
    if after:find "^e" then
        plan.after = plan_events(tx, plan, settled, after:sub(2))
    else
        local entry = math.tointeger(tonumber(after)) or reject("BADARG", "--after is not a cursor")
        plan.after = plan_orders(tx, plan, settled, entry, req.files)
    end
    return plan
end

-- ---- Retiring ----

local function check(value, shape, what)
    for name, kind in pairs(shape) do
        if type(value) ~= "table" or (math.type(value[name]) or type(value[name])) ~= kind then
            reject("BADARG", ("%s needs the %s `%s`"):format(what, kind, name), "use `usher retire`")
        end
    end
    return value
end

--- Returns the stored retirement, which the first step creates.
local function open(tx, plan)
    check(plan, { id = "string", number = "integer", at = "integer", before = "integer", zone = "string",
        file = "string", last_entry = "integer" }, "the retirement")
    local state, stored = state_of(tx), tx:get(key_of(plan.number))
    if stored and stored.id == plan.id then return stored end
    if plan.id ~= id_of(tx, plan) or plan.number ~= state.count + 1
        or state.count > 0 and not tx:get(key_of(state.count)).finished then
        reject("CONFLICT", "this file is from another cluster, or another retirement has begun since it was written",
            "see `retirements`; nothing was retired to this file here")
    end
    state.count, state.before = plan.number, plan.before
    tx:set(totals.STATE, state)
    audit.record(tx, "date", "retired", plan.file)
    return { id = plan.id, number = plan.number, at = plan.at, before = plan.before, zone = plan.zone, file = plan.file,
        last_entry = plan.last_entry, orders = 0, events = 0, finished = false }
end

--- Retires the groups at the start of the work together, and appends to `gone` whether each is gone.
local function step_groups(tx, retirement, work, gone)
    local examine = groups.examiner(tx, retirement.before, groups.lasting_events(tx, retirement.before))
    local found, is_found = {}, {}
    for i, planned in ipairs(work) do
        if type(planned) == "string" then break end
        local number = check(planned, { entry = "integer", mark = "string" }, "a group").entry
        local first = tx:first_entries(number - 1, math.maxinteger, 1)[1]
        gone[i] = is_found[number] or not first or first.entry ~= number
        local group = not (gone[i] or retirement.finished) and examine(first)
        if group and group.mark == planned.mark then
            found[#found + 1], is_found[number], gone[i] = group, true, true
            retirement.orders = retirement.orders + #group.orders
        end
        if budget.is_spent(tx, "background") then break end
    end
    local tally = totals.tally(tx, retirement.zone)
    groups.retire(tx, found, tally)
    tally:save()
end

--- Returns whether the event is gone, or nil if it needs another step.
local function step_event(tx, retirement, id)
    local event = tx:event(id)
    if not event or retirement.finished or not groups.is_over(tx, event, retirement.before) then return not event end
    if not groups.retire_event(tx, event) then return nil end
    retirement.events = retirement.events + (tx:event(id) and 0 or 1)
    return not tx:event(id)
end

---@param tx Tx
function M.step(tx, req)
    local retirement, work = open(tx, json.decode(req.retirement)), json.decode(req.work or "[]")
    if type(work) ~= "table" then reject("BADARG", "the work must be a list", "use `usher retire`") end
    local gone = json.list {}
    step_groups(tx, retirement, work, gone)
    for i = #gone + 1, #work do
        if type(work[i]) ~= "string" or i > 1 and budget.is_spent(tx, "background") then break end
        gone[i] = step_event(tx, retirement, work[i])
        if gone[i] == nil then break end
    end
    retirement.finished = retirement.finished or req.finish == true
    tx:set(key_of(retirement.number), retirement)
    if not req.pack then return { gone = gone } end
    if not tx:get(COPY_KEY) then tx:set(COPY_KEY, (tx:new_secret())) end
    return { gone = gone, packed = not totals.pack(tx) }
end

return M
