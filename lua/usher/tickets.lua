--- The module `usher.tickets` tells the commands of policies and plugins which tickets have been used at the door.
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

return M
