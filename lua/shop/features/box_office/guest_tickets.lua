--- Finds the places for the parties of a guest list, and changes the size of a party that has tickets already.
local admissions = require "engine.admissions"
local deny = require("engine.policy").deny
local free_tickets = require "features.bills.free_tickets"
local helpers = require "engine.order_helpers"
local party_search = require "engine.party_search"
local rule_runner = require "engine.rule_runner"
local scans = require "features.tickets.scans"

local M = {}

local function search(tx, event, customer, count, category)
    local places, denial = party_search.find(tx,
        { event = event, customer = customer, count = count, wheelchairs = 0, category = category })
    return places or helpers.areas_for(event, category, count)[1], denial
end

--- Returns the best free seats, or else standing places. Rejects the request if there is no room.
---@param tx Tx
---@param event Event
---@param customer string
---@param count integer
---@param category? string
---@return table[]
function M.find(tx, event, customer, count, category)
    local places, denial = search(tx, event, customer, count, category)
    if not places and denial then error(denial, 0) end
    return places or deny { code = "TAKEN", reason = "no_seats", values = { count = count },
        message = ("event %s has no room for a party of %d"):format(event.id, count), hint = "try another category" }
end

--- Returns `count` places in a party's standing area or next to its seats, first in the direction `side`, or nil.
local function beside(places, count, side)
    local found, is_found = {}, {}
    for _, step in ipairs { side, -side } do
        for _, place in ipairs(places) do
            if place.area and place.area.free >= count then return { { area = place.area, count = count } } end
            local seat = place.seat and place.seat:next(step)
            while seat and seat.status == "free" and seat.category == place.category
                and not (seat.accessible or seat.companion or is_found[seat.label]) do
                found[#found + 1], is_found[seat.label] = { seat = seat }, true
                if #found == count then return found end
                seat = seat:next(step)
            end
        end
    end
    return nil
end

--- Adds free tickets to a guest's order: next to the others, or else in their category, or else in `category`.
---@param tx Tx
---@param guest ListedGuest
---@param count integer
---@param category? string
function M.add(tx, guest, count, category)
    local order, event, own = assert(tx:order(guest.order.id)), guest.places[1].event, guest.places[1].category
    local places, check_ins = order.seats, admissions.read(tx, order)
    local function take(added)
        for _, place in ipairs(added) do place.event = event end
        order = free_tickets.move(tx, order, helpers.with_added(order, added))
        return added
    end
    local function take_beside(side) -- A rule may reject these seats, and allow others.
        local added = beside(guest.places, count, side)
        return added and pcall(take, added) and added
    end
    local added = take_beside(1) or take_beside(-1) or take(search(tx, event, order.customer, count, own)
        or M.find(tx, event, order.customer, count, category or own))
    admissions.follow(tx, order, check_ins, places, {}, {})
    rule_runner.enforce_as_new(tx, order, { event })
    free_tickets.waive_added(tx, order, added)
end

--- Cancels a guest's last `count` unused tickets, or else changes nothing and returns why.
---@param tx Tx
---@param guest ListedGuest
---@param count integer
---@return "paid"|"used"|nil
function M.remove(tx, guest, count)
    local order, surplus = assert(tx:order(guest.order.id)), {}
    for _, entry in ipairs(tx:ledger(order)) do
        if entry.kind == "payment" and entry.method ~= "comp" then return "paid" end
    end
    local places, tickets = scans.places(order), order.tickets
    local used = scans.entries(tx, order, admissions.read(tx, order))
    for i = #places, 1, -1 do
        local place = places[i]
        if #surplus < count and guest.positions[i] and not used[i] then
            surplus[#surplus + 1] = place.seat
                or { area = place.area, count = 1, type = place.type, ticket = tickets[i].code }
        end
    end
    if #surplus < count then return "used" end
    tx:cancel(order, surplus, { fee = false })
    return nil
end

return M
