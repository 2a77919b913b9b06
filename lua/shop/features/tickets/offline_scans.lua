--- Records the scans that a device made offline. The holders are inside already, so no rule runs and no scan is
--- rejected: each becomes a check-in or a conflict. Sending a scan again changes nothing.
local admissions = require "engine.admissions"
local attendance = require "features.tickets.attendance"
local budget = require "engine.budget"
local deny = require("engine.policy").deny
local door_lists = require "features.tickets.door_lists"
local doors = require "features.tickets.doors"
local reentry = require "features.tickets.reentry"
local scans = require "features.tickets.scans"

local M = {}

local function report(tx, order, position, entry, is_reentry)
    local place = attendance.ticket_place(order, position)
    attendance.report(tx, entry, order, place.event, { place }, is_reentry)
end

local function check_in(tx, order, position, entry, earlier)
    attendance.record_scan(tx, order, position, entry, earlier)
    report(tx, order, position, entry, earlier and true)
end

-- As with `admit`, the code stays valid while the order has room at its seat or area.
local function check_in_by_name(tx, order, position, entry)
    local check_ins, key = admissions.read(tx, order), admissions.key(attendance.ticket_place(order, position))
    local used = attendance.by_place(tx, order)[key]
    if used and used.count >= admissions.places_of(order.seats, key) then return false end
    check_ins[key] = { at = entry.at, door = entry.door, count = (check_ins[key] and check_ins[key].count or 0) + 1 }
    admissions.write(tx, order, check_ins)
    report(tx, order, position, entry)
    return true
end

-- A door undoes only its own check-in, and none that came later.
local function undo(tx, order, position, entry)
    local use = scans.entries(tx, order, admissions.read(tx, order))[position]
    if not use or use.at > entry.at or (use.door or entry.door) ~= entry.door then return end
    attendance.undo_ticket(tx, order, position)
    report(tx, order, position, { door = entry.door, undo = true })
end

-- A used ticket stays used when `reissue` or `give` replaces its code.
local function use_replacement(tx, plan, record, entry)
    local order = tx:order(record.order)
    local tickets = order and order.tickets or {}
    local ticket = #tickets == record.size and tickets[record.position]
    if ticket and ticket.event == plan.event and ticket.seat == record.seat
        and not attendance.use_of(tx, order, record.position) then
        check_in(tx, order, record.position, entry)
    end
end

-- A card stands for any of an order's tickets, so two doors may have chosen the same one for different people.
local function use_another(tx, plan, order, entry)
    local uses = scans.entries(tx, order, admissions.read(tx, order))
    for position, ticket in ipairs(order.tickets) do
        if ticket.event == plan.event and not uses[position] then
            check_in(tx, order, position, entry)
            return true
        end
    end
end

-- Applies a scan, or returns the conflict. `done_key` marks a scan as done that has not used its own ticket.
---@return table?
local function apply(tx, plan, device, hash, mark, entry, done_key)
    local record, code = door_lists.find(tx, plan, hash)
    if not record then return { kind = "void" } end
    local order, position = tx:ticket(code)
    local ticket = order and order.tickets[position]
    local is_valid = ticket and ticket.event == plan.event
    if mark == "-" then return is_valid and undo(tx, order, position, entry) or nil end
    if not is_valid then
        if not order then use_replacement(tx, plan, record, entry) end
        return { kind = "void", order = record.order, seat = record.seat }
    end
    local other, is_own = attendance.use_of(tx, order, position), record.device == device
    if mark == "*" and check_in_by_name(tx, order, position, entry)
        or mark == "+" and other and not is_own and use_another(tx, plan, order, entry) then
        tx:set(done_key, true)
    elseif not other or mark ~= "*" and reentry.allows(tx, other.at, entry.at) then
        if other and other.at >= entry.at then return nil end -- The ticket keeps its latest entry.
        check_in(tx, order, position, entry, other)
        record.device = device
        door_lists.save(tx, plan, hash, record)
    elseif not is_own then -- Otherwise it is this very check-in, whose response the device has missed.
        return { kind = "double", order = order.id, seat = ticket.seat, other_at = other.at, other_door = other.door }
    end
end

--- Records scans, and returns how many. The caller saves the plan.
---@param plan DoorPlan
---@param door string
---@param device string
---@param list string[] Each scan is HASH@TIME, followed by + if the device has chosen the ticket for a card, by * if
--- it has chosen it for a member of a party who has shown no code, or by - if it has undone the check-in.
---@return integer
function M.record(tx, plan, door, device, list)
    for i, scan in ipairs(list) do
        local hash, time, mark = scan:match "^([0-9a-f]+)@(%d+)([+*-]?)$"
        if not hash or #hash ~= 20 or #time > 15 then
            deny { code = "BADARG", message = ("scan %d must be a ticket's hash, @ and a time in ms"):format(i) }
        end
        local at = math.max(1, math.min(tonumber(time) or 0, tx.now))
        local id = ("%015d%s"):format(time, doors.hash(hash .. device))
        local key = doors.key(plan.event, "conflict:" .. id)
        local done_key = doors.key(plan.event, "card:" .. id)
        local is_done = at < (plan.scans_from or 0) or tx:get(key) or mark ~= "" and tx:get(done_key)
            or (mark == "*" or mark == "-") and not doors.claim_tap(tx, plan.event, device, time, "offline")
        local conflict = not is_done and apply(tx, plan, device, hash, mark, { at = at, door = door }, done_key)
        if conflict then
            conflict.at, conflict.door, plan.conflicts = at, door, plan.conflicts + 1
            tx:set(key, conflict)
        end
        if budget.is_spent(tx, "page") then return i end
    end
    return #list
end

--- Returns up to `limit` conflicts, oldest first, and the cursor of the next page, if any.
---@param event string
---@param after? string
---@param limit integer
---@return table[] conflicts
---@return string? after
function M.conflicts(tx, event, after, limit)
    local prefix, list = doors.key(event, "conflict:"), {}
    local keys = tx:keys(prefix, prefix .. (after or ""), limit + 1)
    for i = 1, math.min(#keys, limit) do list[i] = tx:get(keys[i]) end
    return list, #keys > limit and keys[limit]:sub(#prefix + 1) or nil
end

return M
