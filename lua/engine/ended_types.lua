--- Prices the typed tickets of a booking that changes. A type has *ended* if the policy no longer prices it where the
--- booking has it, for example because it has left the price list. Such a ticket is not judged again: it costs what was
--- paid, plus what a standard ticket costs more at its new place.
local any_next = require("base.codecs").any_next
local variant = require("engine.retyped").variant

local M = {}

local function count_of(places, kind)
    local count = 0
    for _, place in ipairs(places) do
        if place.type == kind then count = count + place.count end
    end
    return count
end

--- Returns the sold ticket of the same type that is most like `place`. Equal places get the same one, so that a move
--- between them makes no difference.
local function most_alike(sold, place)
    local best, best_score = nil, -1
    for _, one in ipairs(sold) do
        local score = 0
        if one.category == place.category then score = score + 2 end
        if one.event == place.event then score = score + 1 end
        if one.type == place.type and score > best_score then best, best_score = one, score end
    end
    return best
end

--- Returns the request for a move that leaves the order with the tickets `sold`.
local function unchanged(ask, sold)
    local copy, events, is_listed = {}, {}, {}
    for key, value in any_next, ask do copy[key] = value end
    copy.seats, copy.size, copy.gains, copy.leaves = sold, 0, nil, nil
    copy.all, copy.plan, copy.event, copy.events = nil, nil, nil, nil
    for _, place in ipairs(sold) do
        copy.size = copy.size + place.count
        if not is_listed[place.event] then events[#events + 1], is_listed[place.event] = place.event, true end
    end
    if events[2] then copy.events = events else copy.event = events[1] end
    return setmetatable(copy, getmetatable(ask))
end

--- Returns the price, or nil and the rejection.
local function try(price_of, ask, place)
    local is_priced, result = pcall(price_of, ask, place)
    if is_priced then return result end
    if type(result) ~= "table" then error(result, 0) end
    return nil, result
end

--- Returns whether a request has no more tickets of a type than its booking had.
---@param ask Ask
---@param kind string
---@return boolean
function M.is_only_kept(ask, kind)
    local order = ask.order
    return order ~= nil and order.status == "booked" and count_of(ask.all, kind) <= count_of(order.seats, kind)
end

--- Returns the price of one ticket, or raises the policy's rejection.
---@param ask Ask A request that changes an order. In a swap, `seats_before` has the tickets that the order had.
---@param place Place It has a type.
---@param price_of fun(ask: Ask, place: Place): integer Asks the policy and the plugins.
---@return integer
function M.price(ask, place, price_of)
    local price, denial = try(price_of, ask, place)
    if price then return price end
    if not M.is_only_kept(ask, place.type) then error(denial, 0) end
    local sold = rawget(ask, "seats_before") or assert(ask.order).seats
    local own, as_sold = most_alike(sold, place), unchanged(ask, sold)
    if not own or try(price_of, as_sold, own) then error(denial, 0) end
    local paid = own.price // own.count
    if own.event == place.event and own.label == place.label then return paid end
    local before, now = try(price_of, as_sold, variant(own, 1, {})), try(price_of, ask, variant(place, 1, {}))
    if not (before and now) then error(denial, 0) end
    if paid + now >= before then return paid + now - before end
    return paid * now // before
end

return M
