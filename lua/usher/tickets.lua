--- With the module `usher.tickets`, a command can find out which tickets have been used at the door, and how a seat is
--- named on a ticket. Policies and plugins can use it.
---
---     local tickets = require "usher.tickets"
---     if next(tickets.used(tx, order)) then deny "A ticket of this order has been used." end
local admissions = require "engine.admissions"
local scans = require "engine.scans"

local M = {}

--- Finds the tickets of an order that were checked in with `scan` or `admit`.
---@param tx Tx The transaction.
---@param order Order The order.
---@return table<integer, integer> used The time of each check-in, by the ticket's position in `order.tickets`.
function M.used(tx, order)
    local used = {}
    for position, entry in pairs(scans.entries(tx, order, admissions.read(tx, order))) do used[position] = entry.at end
    return used
end

--- Removes the name of a section or a row from the start of a label, unless that would split a number.
local function without_prefix(label, name)
    local prefix = name:gsub("[%s:*=/,]", "_") -- Labels have "_" in place of these characters.
    local rest = label:sub(#prefix + 1)
    if rest == "" or label:sub(1, #prefix) ~= prefix then return label end
    local splits_number = prefix:find "%d$" and rest:find "^%d"
    if splits_number then return label end
    return rest:match "^[-_ ]+(.+)" or rest -- Also remove the separator.
end

--- Returns the parts of a seat's name. For the label `Stalls-A13`, they are "Stalls", "A" and "13".
---@param seat Seat The seat.
---@return { section?: string, row: string, number: string, table?: string } name The section is absent if the seating
--- plan did not name it.
function M.describe(seat)
    return { section = seat.section ~= "main" and seat.section or nil, row = seat.row.name, table = seat.table,
        number = without_prefix(without_prefix(seat.label, seat.section), seat.row.name) }
end

return M
