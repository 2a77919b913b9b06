--- Suggests the nearest alternative that all rules allow to a request that a rule has rejected.
local any_next = require("base.codecs").any_next
local alternatives = require "engine.alternatives"
local asks = require "engine.asks"
local grants = require "engine.plugin_grants"

local M = {}

local TRIES = 8

-- Returns the ticket type for seats[i], where `seats` are suggested instead of the requested seats (`ask.gains`). If
-- both lists have the same length, seats[i] gets the type of the i-th requested seat. Otherwise it gets the type of the
-- first requested seat.
local function type_of(ask, seats, i)
    local gained = ask.gains[#seats == #ask.gains and i or 1]
    return gained and gained.type
end

-- Formats the suggested `seats` as command arguments of the form [EVENT:]LABEL[=TYPE]. The ticket types come from the
-- parameter `ask`, which is the booking request that was rejected.
local function seat_arguments(ask, seats)
    local out, has_several_events = json.list {}, rawget(ask, "events") ~= nil
    for i, seat in ipairs(seats) do
        local ticket_type = type_of(ask, seats, i)
        local label = has_several_events and seat.event.id .. ":" .. seat.label or seat.label
        out[i] = ticket_type and label .. "=" .. ticket_type or label
    end
    return out
end

-- Returns an object that acts like `seat` and has the ticket type `kind`. Returns the seat itself if `kind` is nil.
local function place_of(seat, kind)
    if not kind then return seat end
    return setmetatable({ seat = seat, type = kind }, { __index = function(_, key) return seat[key] end })
end

--- Returns true if `seats` are exactly the seats of `places`, in any order.
local function same_seats(seats, places)
    local set = {}
    for _, place in ipairs(places) do set[place.seat] = true end
    for _, seat in ipairs(seats) do
        if not set[seat] then return false end
    end
    return #seats == #places
end

-- Copies the booking request `ask`, and replaces the requested seats with `seats`. In a request, the field `gains`
-- lists the requested seats. The field `seats` also includes the seats that the order already has and keeps.
local function ask_with_seats(ask, seats)
    local copy, replaced = {}, {}
    for key, value in any_next, ask do copy[key] = value end
    copy.plan, copy.all, copy.answers_by_place = nil, nil, nil -- These cached fields depend on the seats.
    copy.seats, copy.gains = {}, {}
    for i, seat in ipairs(seats) do copy.gains[i] = place_of(seat, type_of(ask, seats, i)) end
    for _, place in ipairs(ask.gains) do replaced[place.seat] = true end
    for _, place in ipairs(ask.seats) do
        if not replaced[place.seat] then copy.seats[#copy.seats + 1] = place end
    end
    for _, place in ipairs(copy.gains) do copy.seats[#copy.seats + 1] = place end
    local size = rawget(ask, "size") -- The number of tickets. It is nil if the request spans several events.
    copy.size = size and size - #ask.gains + #seats
    return copy
end

-- Converts the labels in a rule's list of suggested seats to Seat objects. Other entries are returned unchanged.
local function resolve_seats(ask, list)
    local out = {}
    for i, seat in ipairs(list) do out[i] = type(seat) == "string" and ask.event:seat(seat) or seat end
    return out
end

-- Returns whether the list `seats` replaces each requested wheelchair space with a wheelchair space. `ask.gains` lists
-- the requested seats. `seats` comes from a policy rule, so its entries might not be Seat objects (userdata).
local function keeps_access(ask, seats)
    for i, place in ipairs(ask.gains) do
        if place.seat.accessible and not (type(seats[i]) == "userdata" and seats[i].accessible) then return false end
    end
    return true
end

-- Returns a list of alternatives to the requested seats (`ask.gains`), which a rule has rejected with `denial`. Each
-- alternative is a list of seats.
local function candidates(tx, ask, denial)
    -- `singles` restricts alternatives that would isolate a free seat. `leaves` lists the seats that the order frees.
    local options = { most = TRIES, singles = denial.singles, leaves = ask.leaves }
    local rejected_seat = denial.rule == "accessible" and denial.seat and ask.event:seat(denial.seat)
    -- If the rule "accessible" has denied the buyer a wheelchair space, look for ordinary seats.
    if rejected_seat and rejected_seat.accessible then return tx:near(ask.gains[1].seat, #ask.gains, options) end
    -- Otherwise find nearby seats with as many wheelchair spaces as requested. The rule's own suggestion goes first.
    local list = alternatives.near(tx, ask.gains, options)
    local suggested = type(denial.alternative) == "table" and resolve_seats(ask, denial.alternative)
    if suggested and keeps_access(ask, suggested) then table.insert(list, 1, suggested) end
    return list
end

-- Returns whether the price function, if there is one, returns a valid price for every entry of `ask.seats`.
local function has_price(tx, ask)
    for _, place in ipairs(ask.seats) do
        local price = tx:settings(place.event).price
        if price then
            if grants.has_type(place.type) then place = place.seat or place end -- Priced as a standard ticket.
            local ok, result = pcall(price, tx, asks.for_place(ask, place), place)
            -- An error value that is a table is a rejection of the request. Any other error is a bug, so rethrow it.
            if not ok and type(result) ~= "table" then error(result, 0) end
            local amount = ok and math.tointeger(result)
            if not amount or amount < 0 then return false end
        end
    end
    return true
end

-- Returns whether `seats` are a valid alternative for the booking request `ask`. The seats must be free, differ from
-- the requested seats, pass all rules, and have a price.
local function allowed(tx, ask, seats, judge)
    for _, seat in ipairs(seats) do
        -- A rule's suggestion may contain values other than Seat objects, which are userdata.
        if type(seat) ~= "userdata" or seat --[[@as Seat]].status ~= "free" then return false end
    end
    if #seats == 0 or same_seats(seats, ask.gains) then return false end
    local alternative_ask = ask_with_seats(ask, seats)
    return judge(tx, alternative_ask) == nil and has_price(tx, alternative_ask)
end

--- Adds a suggestion of other seats to a rejection, and appends it to the rejection's hint. `words` lists the seats in
--- the form of command arguments.
local function propose(denial, words)
    denial.alternative = words
    local own_hint = denial.hint
    denial.hint = (own_hint and own_hint .. "; " or "") .. "possible: " .. table.concat(words, " ")
    -- src/policy/response/rejection.c builds the response field `possible` from `offered`. That code compares
    -- `offered.hint` with the final hint to detect a later change. `own_hint` is the hint without the suggestion.
    denial.offered = { possible = words, hint = denial.hint, own_hint = own_hint }
end

-- Returns the duration of a new hold, or nil if the request does not create a hold.
local function hold_duration(tx, ask)
    -- The verb "take" creates an order. `ask.after` is the order's status after the request.
    local expires_at = ask.verb == "take" and ask.after == "held" and ask.expires_at
    return expires_at and expires_at - tx.now .. "ms" or nil
end

-- Searches the whole venue for an alternative to the requested seats (`ask.gains`). Returns the seats found, or nil.
local function search_venue(tx, ask)
    return alternatives.find(tx, ask.gains, { customer = ask.customer, hold = hold_duration(tx, ask), order = ask.order,
        leaves = ask.leaves, metadata = ask.metadata })
end

-- Suggests another standing area for the booking request `ask`, which was rejected because of the area `label`. Returns
-- the suggestion as command arguments, or nil.
local function other_area(tx, ask, label)
    -- `home` is the request's own event. The suggestion omits the "EVENT:" prefix for that event.
    return alternatives.area(tx, { verb = ask.verb, customer = ask.customer, seats = ask.seats, gains = ask.gains,
        leaves = ask.leaves, order = ask.order, hold = hold_duration(tx, ask), metadata = ask.metadata,
        home = rawget(ask, "event") }, label)
end

--- Adds a suggestion for other seats or another standing area to `denial`, the rejection of the booking request `ask`.
--- It picks the nearest alternative that all rules allow and that has a price, if there is one. `ask.gains` lists what
--- the buyer requested, and `ask.exchange` is true for a swap.
---@param tx Tx
---@param ask table The rejected booking request.
---@param denial table On entry, `denial.alternative` is the rule's own suggestion, if it made one.
---@param judge fun(tx: Tx, ask: table): table? Returns the rules' rejection of a request.
function M.add(tx, ask, denial, judge)
    -- If the rejection is not about particular seats, there is nothing to suggest. `denial.otherwise` is the rule's
    -- fallback hint for when nothing is suggested.
    if not denial.seat and not denial.alternative then
        denial.hint = denial.hint or denial.otherwise
        return
    end
    local tries = {} -- The blocks of seats to try.
    local numbered = false -- Whether all requested tickets are for numbered seats.
    if ask.verb ~= "confirm" and not ask.exchange and #ask.gains > 0 then
        local one_type = true
        numbered = true
        for _, place in ipairs(ask.gains) do
            numbered = numbered and place.seat ~= nil
            one_type = one_type and place.type == ask.gains[1].type
        end
        -- If the request mixes ticket types, drop a rule's suggestion that has more or fewer seats than were requested,
        -- because it would be unclear which seat gets which type.
        if not one_type and type(denial.alternative) == "table" and #denial.alternative ~= #ask.gains then
            denial.alternative = nil
        end
        -- `ask.events` is set only if the request spans several events.
        if numbered and not rawget(ask, "events") then tries = candidates(tx, ask, denial) end
    end
    denial.alternative = nil -- propose() sets this field again once a suggestion has passed the checks.
    -- Try the rule's own suggestion and the nearby blocks first. The whole venue is searched only if they all fail.
    for _, seats in ipairs(tries) do
        if allowed(tx, ask, seats, judge) then return propose(denial, seat_arguments(ask, seats)) end
    end
    denial.hint = denial.hint or denial.otherwise
    -- Do not search for other seats if the request:
    -- - adds no seats (`ask.gains` is empty),
    -- - swaps seats between two orders (`ask.exchange`), or
    -- - confirms an expired hold ("take" with an existing order). Such a hold can only get its original seats back.
    if #ask.gains == 0 or ask.exchange or ask.verb == "take" and ask.order then return end
    if numbered then
        local seats = search_venue(tx, ask)
        if seats and allowed(tx, ask, seats, judge) then propose(denial, seat_arguments(ask, seats)) end
    elseif denial.seat then
        local words = other_area(tx, ask, denial.seat)
        if words then propose(denial, words) end
    end
end

return M
