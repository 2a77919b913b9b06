--- The module `usher.price_lists` has the functions that price the events of productions from their price lists. A
--- policy needs the module only if the policy's `productions` field adjusts those prices or charges.
---
---     local price_lists = require "usher.price_lists"
---     local function price(tx, ask, place)
---         return price_lists.price(tx, ask, place) // (ask.size >= 10 and 2 or 1)
---     end
local lists = require "engine.price_lists"

local M = {}

--- Returns the price of one seat or standing place from its production's price list. The function rejects the request
--- if the price list has no price for that category and ticket type, or if a guest asks for a type that is for staff
--- only.
---@param tx Tx The transaction.
---@param ask Ask The request.
---@param place Place One of the request's places.
---@return integer price The price in minor units.
function M.price(tx, ask, place) return lists.price(tx, ask, place) end

--- Returns the fees and taxes from the price list of an event's production.
---@param tx Tx The transaction.
---@param ask Ask The request.
---@param event Event The event.
---@return Charge[] charges A new list, which the caller may change.
function M.charges(tx, ask, event) return lists.charges(tx, ask, event) end

return M
