--- The module `usher.price_lists` looks up prices and charges in the price list of a production (a show with one or
--- more dates). Usher applies price lists automatically. A policy needs this module only to adjust the listed prices or
--- charges, which it does in its `productions` field.
---
---     local price_lists = require "usher.price_lists"
---     local function price(tx, ask, place)
---         return price_lists.price(tx, ask, place) // (ask.size >= 10 and 2 or 1)
---     end
local lists = require "features.price_data.price_lists"

local M = {}

--- Returns the price of one seat or standing ticket, from the price list of the event's production. The function
--- rejects the request if the list has no price for the ticket's category and type. It also rejects a guest's request
--- for a ticket type that only staff may sell.
---@param tx Tx The transaction.
---@param ask Ask The request.
---@param place Place One of the request's seats or standing areas.
---@return integer price The price in minor units.
function M.price(tx, ask, place) return lists.price(tx, ask, place) end

--- Returns the fees and taxes from the price list of an event's production.
---@param tx Tx The transaction.
---@param ask Ask The request.
---@param event Event The event.
---@return Charge[] charges A new list, which the caller may change.
function M.charges(tx, ask, event) return lists.new_charges(tx, ask, event) end

--- Returns how a date offers a ticket type of its price list now.
---@param tx Tx The transaction.
---@param event Event The event.
---@param type string The ticket type's ID.
---@return { name: string, ends_at?: integer, left?: integer, instead_of?: string }|nil offer As in the response of
--- `prices`. It is nil if the list has no such type, or if the type has ended or its quota is used up.
function M.offer(tx, event, type)
    local list = lists.shared_of_event(tx, event)
    local kind = list and lists.find_type(list, type)
    return kind and require("features.price_data.ticket_limits").offer(tx, event, kind)
end

--- Returns the name of a ticket type in a date's price list, also after its sale has ended.
---@param tx Tx The transaction.
---@param event Event The event.
---@param type string The ticket type's ID, or "" for the list's `full_price_name`.
---@return string|nil name It is nil if the date has no price list with this type.
function M.type_name(tx, event, type)
    local list = lists.shared_of_event(tx, event)
    if type == "" then return list and list.full_price_name end
    local kind = list and lists.find_type(list, type)
    return kind and kind.name
end

--- Returns the state of a date's online sale, as the programme shows it.
---@param tx Tx The transaction.
---@param event Event The event.
---@return "draft"|"scheduled"|"presale"|"on_sale"|"sold_out"|"closed"|"over"|"cancelled" state The state.
function M.sale_state(tx, event)
    local production = require("features.productions.productions").of_event(tx, event)
    return require("features.productions.sale_dates").state(tx, event, production).state
end

--- Finds a ticket whose type the price list marks as `companion`, and that has no wheelchair space of its own.
---@param tx Tx The transaction.
---@param places Place[] Tickets that would form one order.
---@return Place|nil place The first such ticket.
function M.lone_companion(tx, places) return require("features.price_lists.companions").alone(tx, places) end

return M
