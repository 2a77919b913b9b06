--- Applies a policy's `charges` function to an order with several events.
local asks = require "engine.asks"
local charges = require "engine.charges"

local M = {}

local function are_equal(a, b)
    for key, value in pairs(a) do
        if b[key] ~= value then return false end
    end
    for key in pairs(b) do
        if a[key] == nil then return false end
    end
    return true
end

--- Returns the charges that all lists have, in the order of the first, and whether the lists have no others.
---@param lists Charge[][]
---@return Charge[] common
---@return boolean is_all
local function intersect(lists)
    local common, longest = {}, 0
    for _, charge in ipairs(lists[1]) do
        local count = 0
        for _, list in ipairs(lists) do
            for _, other in ipairs(list) do count = count + (are_equal(charge, other) and 1 or 0) end
        end
        if count == #lists and charge.per ~= "event" then common[#common + 1] = charge end
    end
    for _, list in ipairs(lists) do longest = math.max(longest, #list) end
    return common, longest == #common
end

local function copy(charge, event)
    local out = { at_event = event }
    for key, value in pairs(charge) do out[key] = value end
    return out
end

--- Ties the charges with `per = "event"` to the order's only event, so that a move to a second one charges them there.
local function tied_to(event, list)
    local out = list
    for i, charge in ipairs(type(list) == "table" and list or {}) do
        if type(charge) == "table" and charge.per == "event" then
            out = out == list and copy(list) or out
            out[i] = copy(charge, event)
        end
    end
    return out
end

--- Returns the common charges and those of single events, each before the common one that it precedes at its event.
--- With `is_all`, the whole order has had no others, so only those with `per = "event"` are added.
local function merge(common, events, lists, is_all)
    local position, before, merged = {}, {}, {}
    for i, charge in ipairs(common) do position[charge.text] = i end
    for i = 1, #common + 1 do before[i] = {} end
    for k, list in ipairs(lists) do
        local next_common = 1
        for _, charge in ipairs(list) do
            if position[charge.text] then
                next_common = position[charge.text] + 1
            elseif not is_all or charge.per == "event" then
                table.insert(before[next_common], copy(charge, events[k]))
            end
        end
    end
    for i, own in ipairs(before) do
        table.move(own, 1, #own, #merged + 1, merged)
        merged[#merged + 1] = common[i]
    end
    return merged
end

local function restricted(ask, event, price)
    local part = asks.for_event(ask, event)
    part.price = price
    return part
end

--- Returns `f`'s result for each event, or nil and the first invalid result. The lists are copies, because `f` may
--- change and return the same table each time.
local function results(tx, f, events, ask_at)
    local lists = {}
    for k, event in ipairs(events) do
        local list = f(tx, ask_at(k), event)
        if not charges.read(list) then return nil, list end
        lists[k] = {}
        for i, charge in ipairs(list or {}) do lists[k][i] = copy(charge) end
    end
    return lists
end

--- Returns a function that gives the same charges whichever seat of an order is named first. What `f` returns for
--- every event applies once to the whole order, unless it has `per = "event"`. It computes the other charges from the
--- tickets of their event alone.
---@param f fun(tx: Tx, ask: Ask, event: Event): Charge[]|nil
---@return fun(tx: Tx, ask: Ask, event: Event): Charge[]|nil
function M.wrap(f)
    local function wrapper(tx, ask, event)
        if not rawget(ask, "events") then return tied_to(event, f(tx, ask, event)) end
        local prices = rawget(ask, "place_prices")
        if not prices then -- The events do not share their charges, so C asks for each of them.
            return f(tx, restricted(ask, event, ask.price), event)
        end
        local events, price_at = {}, {}
        for i, place in ipairs(ask.seats) do
            if not price_at[place.event] then events[#events + 1] = place.event end
            price_at[place.event] = (price_at[place.event] or 0) + prices[i]
        end
        local lists, invalid = results(tx, f, events, function() return ask end)
        if not lists then return invalid end
        local common, is_all = intersect(lists)
        lists, invalid = results(tx, f, events, function(k) return restricted(ask, events[k], price_at[events[k]]) end)
        return lists and merge(common, events, lists, is_all) or invalid
    end
    return charges.made_from(f, wrapper)
end

--- Returns a function for a validated list that has a charge with `per = "event"`, or else nil.
---@param list table[]
---@return (fun(): Charge[])?
function M.function_of(list)
    local described, is_needed = {}, false
    for i, charge in ipairs(list) do
        described[i] = charges.describe(charge)
        if charge.per_event then described[i].per, is_needed = "event", true end
    end
    return is_needed and function() return described end or nil
end

return M
