--- Undoes the check-ins of an event that has moved to another day, such as an abandoned match, so that its tickets
--- admit again. The move does the first step, and the leader any others.
---
---   \1new-day:TIME EVENT BEFORE   { event, before, after }: the orders up to `after` have no older check-in
local admissions = require "engine.admissions"
local budget = require "engine.budget"
local door_lists = require "features.tickets.door_lists"
local doors = require "features.tickets.doors"
local scans = require "features.tickets.scans"
local stored = require "features.tickets.stored"
local time_zone = require "base.time_zone"

local M = {}

local PREFIX, STEP_ORDERS = stored.new_day.prefix, 500
--- A check-in this close to the new start belongs to it, as when a late show is delayed until after midnight.
local SAME_VISIT_MS = 6 * 3600000

local function start_of_day(event, ms)
    return ms - (ms + (event.time_zone and time_zone.offset(event.time_zone, ms // 1000) or 0) * 1000) % 86400000
end

local function undo_check_ins(tx, order, event, before)
    local check_ins, undone = admissions.read(tx, order), {}
    local entries, has_changed = scans.entries(tx, order, check_ins), false
    for i, place in ipairs(next(entries) and scans.places(order) or {}) do
        if entries[i] and place.event == event and entries[i].at < before then
            if entries[i].scanned then undone[i] = false else check_ins[admissions.key(place)] = nil end
            has_changed = true
        end
    end
    if not has_changed then return end
    scans.write(tx, order, undone)
    admissions.write(tx, order, check_ins)
    door_lists.touch(tx, order)
end

local function step(tx, work)
    local event, is_spent = tx:event(work.event), budget.from_now(tx, "background")
    if not event then return end
    local after = work.after
    if after and not tx:order(after) then after = nil end -- Nothing would follow an order that has been deleted.
    local orders, more = tx:orders { event = event, checked_in = true, limit = STEP_ORDERS, after = after }
    for i, order in ipairs(orders) do
        if i > 1 and is_spent() then
            more = true
            break
        end
        if order.status == "booked" then undo_check_ins(tx, order, event, work.before) end
        work.after = order.id
    end
    if more then tx:set(("%s%015d %s %d"):format(PREFIX, tx.now, event.id, work.before), work) end
end

--- Follows a change of an event's start. Correcting the date of a past event undoes nothing.
---@param tx Tx
---@param event Event
---@param previous? integer The former start.
function M.begin(tx, event, previous)
    local start = event.starts_at
    if not (start and previous) or start < tx.now - SAME_VISIT_MS then return end
    local day = start_of_day(event, start)
    local is_same_day = math.abs(day - start_of_day(event, previous)) < SAME_VISIT_MS -- The clocks may have changed.
    if is_same_day or math.abs(start - previous) < SAME_VISIT_MS then return end
    local before, plan = math.min(tx.now + 1, day, start - SAME_VISIT_MS), doors.load(tx, event.id)
    if plan.saved_at then
        plan.scans_from = before
        doors.save(tx, plan)
    end
    step(tx, { event = event.id, before = before })
end

--- Does one step of the oldest move.
---@param tx Tx
function M.continue(tx)
    local key = tx:keys(PREFIX, nil, 1)[1]
    local work = tx:get(key)
    tx:set(key, nil)
    step(tx, work)
end

return M
