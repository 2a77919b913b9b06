--- Ties the ticket types that a price list marks as `companion` to wheelchair spaces: an order has at most one such
--- ticket for each wheelchair space that it has at that event with another type.
local policy = require "engine.policy"
local price_lists = require "features.price_data.price_lists"
local sale_periods = require "engine.sale_periods"
local stages = require "engine.stages"

local M = {}

local function is_companion(tx, place)
    local list = place.type and price_lists.shared_of_event(tx, place.event)
    local kind = list and price_lists.find_type(list, place.type)
    return kind and kind.companion
end

--- Returns a companion ticket that has no wheelchair space among `places`, or nil.
---@param tx Tx
---@param places Place[]
---@return Place?
function M.alone(tx, places)
    local spare
    for i = 1, #places do
        local place = places[i]
        if place.type and is_companion(tx, place) then
            if not spare then
                spare = {}
                for _, other in ipairs(places) do
                    if other.seat and other.seat.accessible and not is_companion(tx, other) then
                        spare[other.event.id] = (spare[other.event.id] or 0) + 1
                    end
                end
            end
            local id = place.event.id
            spare[id] = (spare[id] or 0) - place.count
            if spare[id] < 0 then return place end
        end
    end
end

--- It also judges `confirm` and `keep`, because a buyer can release or cancel the wheelchair space. Staff may.
M.rule = policy.rule {
    name = "companion_ticket", on = { "take", "reseat", "confirm", "keep" },
    check = function(tx, ask)
        local sold = stages.as_sold(ask)
        local place = M.alone(tx, ask.seats) or sold ~= ask and M.alone(tx, sold.seats)
        if not place or ask.verb == "keep" and sale_periods.is_box_office(ask.user) then return true end
        return nil, { seat = place, reason = "companion_alone",
            message = "the companion ticket for SEAT needs a wheelchair space in the same order",
            hint = "add a wheelchair space, or choose another ticket type" }
    end,
}

return M
