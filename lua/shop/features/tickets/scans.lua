--- Tracks which tickets have been scanned at the door.
---
--- A scan is stored with its ticket in the order's field `tickets`, so it follows the ticket through moves and splits.
--- The command `admit` does not name tickets, so its check-ins are counted per seat or standing area instead
--- (engine/admissions.lua). The number of people admitted is the sum of the scans and these check-ins.
local admissions = require "engine.admissions"
local deny = require("engine.policy").deny
local grants = require "engine.plugin_grants"
local old_codes = require "features.tickets.old_codes"
local reentry = require "features.tickets.reentry"

local M = {}

--- Scanning a ticket records the name of the entrance only if the order has at most this many tickets. This keeps the
--- order's `tickets` field within its size limit.
local TICKETS_WITH_DOOR_MAX = 500

local PROBLEMS = {
    unknown = { code = "NOTFOUND", message = "no ticket has this code" },
    void = { code = "DENIED", message = "this code is void: the ticket was cancelled, given away or reissued" },
    order_id = { code = "DENIED", message = "this is an order's ID, which is not a ticket",
        hint = "scan each ticket's own code, or use admit after checking who the customer is" },
}

local function normalized(code)
    local first_nonspace = code:find "%S"
    return (first_nonspace and code:match("^.*%S", first_nonspace) or ""):upper()
end

--- Looks up a code that was scanned at the door. Returns the order, and the ticket's position in that order. If the
--- code is a whole order's ID, the position is nil. Rejects the request if the code is unknown or void.
---@param code string
---@return Order
---@return integer|nil
function M.find(tx, code)
    local order, position_or_reason = tx:ticket(normalized(code))
    if not order then deny(PROBLEMS[position_or_reason]) end
    return order, position_or_reason
end

--- Returns the seat or standing area of each of the order's tickets. An area appears once for each of its tickets.
---@param order Order
---@return Place[]
function M.places(order)
    local out = {}
    for _, place in ipairs(order.seats) do
        for _ = 1, place.count do out[#out + 1] = place end
    end
    return out
end

--- The record of one admission: its time, and the entrance that was used.
---@class Entry
---@field at integer
---@field door? string
---@field scanned? boolean True if the ticket's own code was scanned.

--- Returns when and at which door each ticket was used. The result is indexed by the ticket's position. The
--- command `admit` records only how many people entered for each seat or standing area, and not which tickets they had.
--- Such check-ins are assigned to the first unscanned tickets for that seat or area.
---@param order Order
---@param check_ins table<string, table> The result of admissions.read.
---@return table<integer, Entry>
function M.entries(tx, order, check_ins)
    local records, out = tx:order_field(order, "tickets"), {} -- `records` has one element for each ticket.
    local assigned = {} -- For each seat or area, the number of check-ins that have been assigned to tickets.
    if not records and not next(check_ins) then return out end
    for i, place in ipairs(M.places(order)) do
        local record, key = records and records[i], admissions.key(place)
        local check_in = check_ins[key]
        if record and record.scanned_at then
            out[i] = { at = record.scanned_at, door = record.door, scanned = true }
        elseif check_in and (assigned[key] or 0) < check_in.count then
            out[i], assigned[key] = { at = check_in.at, door = check_in.door }, (assigned[key] or 0) + 1
        end
    end
    return out
end

--- Chooses among the tickets for which one code stands: the first unused one, or else the one whose holder entered
--- first. If the venue's setting lets that holder re-enter, the code cannot tell who has come. It then counts as a
--- re-entry, because that uses up nobody's ticket.
---@param tickets table[] A used one has the time of its check-in as `at`.
---@param wants_used? boolean Whether to prefer the last used one.
---@return table?
local function choose(tx, tickets, wants_used)
    local unused, last, earliest
    for _, one in ipairs(tickets) do
        unused, last = unused or not one.at and one, one.at and one or last
        if one.at and (not earliest or one.at <= earliest.at) then earliest = one end
    end
    local may_be_back = earliest and earliest.at <= tx.now and reentry.allows(tx, earliest.at, tx.now)
    return wants_used and last or may_be_back and earliest or unused or earliest
end

--- Like `find`, but for the barcode of an imported ticket, and returns nothing if `req.code` is not one. If tickets
--- share the barcode, `choose` picks one of them. Such codes may be easy to guess, so guests never get an answer.
---@param req { code: string, event?: Event }
---@param wants_used? boolean Whether to prefer the last used ticket.
---@return Order|nil
---@return integer|nil
function M.find_old(tx, req, wants_used)
    local tickets = not tx.user.guest and not tx:ticket(normalized(req.code))
        and old_codes.find(tx, req.code, req.event)
    if not tickets then return nil end
    for _, one in ipairs(tickets) do
        local entry = M.entries(tx, one.order, admissions.read(tx, one.order))[one.position]
        one.at = one.order.status ~= "booked" and math.maxinteger or entry and entry.at
    end
    local ticket = choose(tx, tickets, wants_used) or deny(PROBLEMS.void)
    return ticket.order, ticket.position
end

--- Like `find`, but also accepts an old barcode, and a code that a plugin lets stand for an order. The ticket is then
--- the one that `choose` picks among the order's tickets for the event.
---@param req { code: string, event?: Event, undo?: boolean }
---@param wants_used? boolean Whether to prefer the last used ticket. The default is `req.undo`.
---@return Order
---@return integer|nil
function M.find_at_door(tx, req, wants_used)
    if wants_used == nil then wants_used = req.undo end
    local imported, position = M.find_old(tx, req, wants_used)
    if imported and not req.event then
        deny { code = "BADARG", message = "the barcode of another system admits only at its event",
            hint = "add --event" }
    end
    if imported then return imported, position end
    local code = normalized(req.code)
    local order = select(2, tx:ticket(code)) == "unknown" and grants.first("admit", tx, code, req.event, wants_used)
    if not order then return M.find(tx, code) end
    local entries, event, tickets = M.entries(tx, order, admissions.read(tx, order)), req.event, {}
    for i, place in ipairs(M.places(order)) do
        event = event or place.event
        if place.event == event then
            tickets[#tickets + 1] = { position = i, at = entries[i] and entries[i].at }
        elseif not req.event then
            deny { code = "BADARG", message = "this code is for several events", hint = "add --event" }
        end
    end
    local ticket = choose(tx, tickets, wants_used)
        or deny { code = "NOTFOUND", reason = "card_without_ticket", message = "this code has no ticket for the event" }
    return order, ticket.position
end

--- Marks some of an order's tickets as scanned at the door, or as not scanned.
---@param order Order
---@param changes table<integer, Entry|false> The new entry of each ticket, by its position. False removes the scan.
function M.write(tx, order, changes)
    if not next(changes) then return end
    local records = tx:order_field(order, "tickets") or {}
    local stores_door_name = #M.places(order) <= TICKETS_WITH_DOOR_MAX
    for position, entry in pairs(changes) do
        local record = records[position] or {}
        if entry then
            record.scanned_at = entry.at
            record.door = stores_door_name and entry.door or nil
        else
            record.scanned_at, record.door = nil, nil
        end
        records[position] = record
    end
    tx:set_order_field(order, "tickets", records)
end

return M
