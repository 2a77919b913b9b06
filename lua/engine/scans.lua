--- Tracks which tickets have been scanned at the door.
---
--- A scan is stored with its ticket in the order's field `tickets`, so it follows the ticket through moves and splits.
--- The command `admit` does not name tickets, so its check-ins are counted per seat or standing area instead
--- (engine/admissions.lua). The number of people admitted is the sum of the scans and these check-ins.
local admissions = require "engine.admissions"
local deny = require("engine.policy").deny

local M = {}

--- If an order has more tickets than this, its scans do not record the name of the entrance, so that its `tickets`
--- field stays within the size limit.
local TICKETS_WITH_DOOR_MAX = 500

local PROBLEMS = {
    unknown = { code = "NOTFOUND", message = "no ticket has this code" },
    void = { code = "DENIED", message = "this code is void: the ticket was cancelled, given away or reissued" },
    order_id = { code = "DENIED", message = "this is an order's ID, which is not a ticket",
        hint = "scan each ticket's own code, or use admit after checking who the customer is" },
}

--- Looks up a code that was scanned at the door. Returns the order, and the ticket's position in that order. If the
--- code is a whole order's ID, the position is nil. Rejects the request if the code is unknown or void.
---@param code string
---@return Order
---@return integer|nil
function M.find(tx, code)
    local first = code:find "%S"
    local trimmed = first and code:match("^.*%S", first) or ""
    local order, position_or_reason = tx:ticket(trimmed:upper())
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

--- When and where someone was admitted.
---@class Entry
---@field at integer
---@field door? string
---@field scanned? boolean True if the ticket's own code was scanned.

--- Returns when and where each used ticket was admitted, by the ticket's position in the order. The command `admit`
--- records only a count for each seat or area, so its check-ins are assigned to the first unscanned tickets there.
---@param order Order
---@param check_ins table<string, table> The result of admissions.read.
---@return table<integer, Entry>
function M.entries(tx, order, check_ins)
    local rows, out = tx:order_field(order, "tickets"), {} -- `rows` has one record for each ticket.
    local assigned = {} -- For each seat or area, the number of check-ins that have been assigned to tickets.
    if not rows and not next(check_ins) then return out end
    for i, place in ipairs(M.places(order)) do
        local row, key = rows and rows[i], admissions.key(place)
        local check_in = check_ins[key]
        if row and row.scanned_at then
            out[i] = { at = row.scanned_at, door = row.door, scanned = true }
        elseif check_in and (assigned[key] or 0) < check_in.count then
            out[i], assigned[key] = { at = check_in.at, door = check_in.door }, (assigned[key] or 0) + 1
        end
    end
    return out
end

--- Records or removes the scans of some tickets.
---@param order Order
---@param changes table<integer, Entry|false> The new entry of each ticket, by its position. False removes the scan.
function M.write(tx, order, changes)
    if not next(changes) then return end
    local rows = tx:order_field(order, "tickets") or {}
    local keeps_door = #M.places(order) <= TICKETS_WITH_DOOR_MAX
    for position, entry in pairs(changes) do
        local row = rows[position] or {}
        if entry then
            row.scanned_at = entry.at
            row.door = keeps_door and entry.door or nil
        else
            row.scanned_at, row.door = nil, nil
        end
        rows[position] = row
    end
    tx:set_order_field(order, "tickets", rows)
end

return M
