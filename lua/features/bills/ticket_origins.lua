--- Tells tx:move and the plugins which ticket becomes which. A list of *origins* has the present position of each of an
--- order's tickets, by its position after a move.
local key_of = require "engine.place_key"
local line_sources = require "base.line_sources"
local order_features = require "engine.order_features"
local plugins = require "engine.active_plugins"

local M = {}


local function tickets_of(places)
    local tickets = {}
    for _, place in ipairs(places) do
        for _ = 1, place.count do tickets[#tickets + 1] = place end
    end
    return tickets
end

--- Returns the origins of a move. Of equal standing tickets, the last ones leave, as in tx:move.
---@param order Order
---@param places table[] The tickets that stay, followed by the replacements.
---@param from table[] The tickets that leave, in the sequence of their replacements.
---@return integer[]
function M.find(order, places, from)
    local positions, origins, after, leaving = {}, {}, tickets_of(places), tickets_of(from)
    for position, place in ipairs(tickets_of(order.seats)) do
        positions[key_of(place)] = positions[key_of(place)] or {}
        table.insert(positions[key_of(place)], position)
    end
    for position = 1, #after do
        local old = leaving[position - #after + #leaving] or after[position]
        origins[position] = table.remove(positions[key_of(old)], 1)
    end
    return origins
end

--- Returns whether some of an order's tickets have terms of their own, such as a manager's price. tx:move then needs
--- the origins, because it otherwise pairs the tickets by their places and types.
---@param tx Tx
---@param order Order
---@return boolean
function M.are_needed(tx, order)
    local terms, counts = tx:terms(order), {}
    if tx:order_field(order, "sold_as") or tx:order_field(order, "return_terms") then return true end
    for _, ticket in ipairs(terms.tickets) do
        if ticket.set_prices then return true end
        for k = 1, #ticket.shares, 2 do counts[ticket.shares[k]] = (counts[ticket.shares[k]] or 0) + 1 end
    end
    for i, charge in ipairs(terms.charges --[[@as table[] ]]) do
        if charge.named and line_sources.is_from_staff(charge) and counts[i] ~= #terms.tickets then return true end
    end
    return false
end

--- Lets packages and plugins price the tickets of the next move as corrected ones. Close the result after the move.
---@param tx Tx
---@param order Order
---@param origins (integer|false)[] False for a ticket that is priced as in any move.
---@param categories? (string|false)[] The category that each ticket was bought in, where it is stored.
---@return table?
function M.begin_correction(tx, order, origins, categories)
    plugins.announce(tx, order, "correcting", { origins = origins, categories = categories })
    return order_features.begin_correction(tx, order, origins)
end

--- Calls `begin_correction` if a move gives tickets another type within their event and category. If they only get
--- other seats there, it tells the plugins, so that booked tickets keep their prices and get no new discount.
---@param tx Tx
---@param order Order
---@param places table[] The tickets after the move.
---@param origins integer[]
---@return table?
function M.begin_retyping(tx, order, places, origins)
    local before, kept, has_new_type, has_new_seat = tickets_of(order.seats), {}, false, false
    for position, new in ipairs(tickets_of(places)) do
        local old = before[origins[position]]
        local is_alike = old.event == new.event and (old.seat or old.area).category == (new.seat or new.area).category
        kept[position] = is_alike and origins[position]
        has_new_type = has_new_type or is_alike and old.type ~= new.type
        has_new_seat = has_new_seat or is_alike and old.label ~= (new.seat or new.area).label
    end
    if has_new_type then return M.begin_correction(tx, order, kept) end
    if has_new_seat and order.status == "booked" then
        plugins.announce(tx, order, "correcting", { origins = kept })
    end
end

return M
