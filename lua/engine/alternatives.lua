--- Finds alternatives to suggest when a request is rejected. It looks for seats anywhere in the venue if the rules
--- allow no nearby seats, and for another standing area if the requested one is full. These searches are expensive, so
--- at most one of them runs for each rejected request.
local budget = require "engine.budget"

local M = {}

local TRIES = 32 -- The maximum number of seat blocks to evaluate.
local AREA_TRIES = 8 -- The maximum number of other areas to evaluate.
-- If an event has more free seats than this, the search for alternative seats starts at the front row, because sorting
-- by distance would cost too much.
local NEAREST_MAX = 2000

-- Returns three values: the list of the requested seats' events, a map from each seat label to its position in the
-- request, and the number of seats per event. Returns nil if the request includes a standing area, if the events have
-- different charts, or if the requested seats differ between the events.
local function by_event(wanted)
    local events, labels_by_event = {}, {}
    for _, place in ipairs(wanted) do
        local event = place.event
        if not place.seat then return nil end
        if not labels_by_event[event] then
            events[#events + 1], labels_by_event[event] = event, {}
        end
        labels_by_event[event][#labels_by_event[event] + 1] = place.label
    end
    local first_labels, position_by_label = labels_by_event[events[1]], {}
    for i, label in ipairs(first_labels) do position_by_label[label] = i end
    for _, event in ipairs(events) do
        if event.chart ~= events[1].chart or #labels_by_event[event] ~= #first_labels then return nil end
        for _, label in ipairs(labels_by_event[event]) do
            if not position_by_label[label] then return nil end
        end
    end
    return events, position_by_label, #first_labels
end

--- Returns a true value if the policy or a plugin has a rule that checks individual seats.
local function has_seat_rules(tx, event)
    for _, rule in ipairs(tx:settings(event).rules) do
        if rule.seat then return true end
    end
    return require("engine.active_plugins").seat_rules -- True if an enabled plugin has such a rule.
end

-- Returns whether every event has at least `count` free seats. The seats in `vacated`, which a move releases, count as
-- free.
local function enough_free_seats(events, count, vacated)
    for _, event in ipairs(events) do
        if event.counts.free + #vacated < count then return false end
    end
    return true
end

--- Returns whether a list of seats includes a wheelchair space or a companion seat.
local function has_accessible_seat(places)
    for _, place in ipairs(places) do
        local seat = place.seat
        if seat.accessible or seat.companion then return true end
    end
    return false
end

-- Returns a `score` for tx:best that ranks blocks of seats by their distance from `seat`. Returns nil if that would be
-- too expensive, because an event has many free seats or a rule must check each seat.
local function score_near(tx, events, seat)
    for _, event in ipairs(events) do
        if event.counts.free > NEAREST_MAX or has_seat_rules(tx, event) then return nil end
    end
    return { by = "focal", x = seat.x, y = seat.y }
end

--- Counts the wheelchair spaces among `places`, which must not include standing areas.
local function count_wheelchair_spaces(places)
    local count = 0
    for _, place in ipairs(places) do
        if place.seat.accessible then count = count + 1 end
    end
    return count
end

--- Returns blocks of free seats near the requested seats, as tx:near does. If the request includes wheelchair spaces,
--- block[i] is a wheelchair space exactly when wanted[i] is one. Wheelchair spaces are rare, so a search for them
--- covers the whole venue and all categories.
---@param tx Tx
---@param wanted Place[] The requested seats. They must belong to one event, and include no standing tickets.
---@param options NearOptions It is modified.
---@return Seat[][]
function M.near(tx, wanted, options)
    local wheelchairs = count_wheelchair_spaces(wanted)
    if wheelchairs == 0 then return tx:near(wanted[1].seat, #wanted, options) end
    -- `far` searches the whole venue, and `any` accepts all categories.
    options.wheelchairs, options.far, options.any = wheelchairs, true, true
    local blocks = tx:near(wanted[1].seat, #wanted, options)
    for _, block in ipairs(blocks) do -- Reorder each block, so that its wheelchair spaces line up with the request's.
        local by_access = { [true] = {}, [false] = {} }
        for _, seat in ipairs(block) do table.insert(by_access[seat.accessible], seat) end
        for i, place in ipairs(wanted) do block[i] = table.remove(by_access[place.seat.accessible], 1) end
    end
    return blocks
end

--- Searches the whole venue for as many adjacent free seats as were requested, in any category. With several events, it
--- finds the same seats at each event, and tries the first seat's category first, as `near` does for one event. The
--- caller must still evaluate the whole request with these seats.
--- Returns nil if there are no such seats, or if the transaction has too little budget left. It also returns nil if the
--- seats lack a requested wheelchair space, or include wheelchair or companion seats although none were requested.
---@param tx Tx
---@param wanted Place[] The requested seats. They must not include standing tickets.
---@param request { customer: string, hold?: string, metadata?: string, order?: Order, leaves?: Place[] } `leaves`
--- lists the seats that the order gives up in a move.
---@return Seat[]|nil
function M.find(tx, wanted, request)
    local events, position_by_label, count = by_event(wanted)
    local vacated = request.leaves or {}
    if not events or not enough_free_seats(events, count, vacated) or budget.is_spent(tx, "side") then return nil end
    ---@cast position_by_label -nil
    local best = tx:settings(events[1]).best or {}
    -- Run the seat search tx:best in a protected call. `best.orphans` is the policy's setting for isolated free seats.
    local function search(category)
        local ok, seats = tx:attempt(tx.best, tx, { event = events, customer = request.customer, count = count,
            hold = request.hold, order = request.order, leaves = vacated[1] and vacated, orphans = best.orphans,
            score = score_near(tx, events, wanted[1].seat), tries = TRIES, category = category,
            metadata = request.metadata })
        return ok and seats and (has_accessible_seat(wanted) or not has_accessible_seat(seats)) and seats
    end
    local category = events[2] and wanted[1].seat.category
    local seats = category and search(category) or not budget.is_spent(tx, "side") and search()
    if not seats then return nil end
    -- `seats` is grouped by event, with `count` seats per event. Rearrange it so that out[i] replaces wanted[i].
    local offset, out = {}, {}
    for e, event in ipairs(events) do offset[event] = (e - 1) * count end
    for i, place in ipairs(wanted) do
        out[i] = seats[offset[place.event] + position_by_label[place.label]]
        if place.seat.accessible and not out[i].accessible then return nil end
    end
    return out
end

-- ---- Areas ---------------------------------------------------------------------

-- Returns the standing area that caused a rejection, and the number of tickets requested in it. Returns nothing if no
-- area did. `gains` lists what the request adds to the order. If the rejection names an area, `label` is that name, and
-- other areas are ignored.
local function rejected_area(gains, label)
    local requested, areas = {}, {}
    for _, place in ipairs(gains) do
        local area = place.area
        if area and (not label or area.label == label) then
            if not requested[area] then areas[#areas + 1] = area end
            requested[area] = (requested[area] or 0) + place.count
        end
    end
    for _, area in ipairs(areas) do
        if area.free < requested[area] then return area, requested[area] end
    end
    -- Every area has enough free capacity. If the rejection still names an area (`label`), a rule rejected that area.
    if label and areas[1] then return areas[1], requested[areas[1]] end
end

-- Returns the order's seats and standing tickets as they would be if the request used the area `other` instead of
-- `area`. The result has the form that tx:judge accepts.
local function places_with_other_area(request, area, other)
    local out, moved_by_type = {}, {}
    for _, place in ipairs(request.gains) do -- Move the request's new tickets from `area` to `other`.
        if place.area == area then
            local kind = place.type or ""
            moved_by_type[kind] = (moved_by_type[kind] or 0) + place.count
            out[#out + 1] = { area = other, type = place.type, count = place.count }
        end
    end
    for _, place in ipairs(request.seats) do -- All other tickets stay where they are.
        local moved = place.area == area and moved_by_type[place.type or ""] or 0
        local kept = place.count - moved
        if kept > 0 then
            out[#out + 1] = { seat = place.seat, area = place.area, type = place.type, count = kept }
        end
    end
    return out
end

-- Returns the set of standing areas in which the request reserves tickets (`seats`) or gives up tickets (`leaves`).
-- These areas are not suggested as alternatives.
local function areas_of(request)
    local set = {}
    for _, places in ipairs { request.seats, request.leaves or {} } do
        for _, place in ipairs(places) do
            if place.area then set[place.area] = true end
        end
    end
    return set
end

--- Evaluates the request with `seats` in place of the requested seats, without changing any state. Returns the results
--- of tx:judge. If `rules` is false, the rules are skipped and only the price is computed.
local function judge(tx, request, seats, rules)
    return tx:judge { verb = request.verb, customer = request.customer, seats = seats, order = request.order,
        hold = request.hold, metadata = request.metadata, price = true, rules = rules }
end

-- Returns the request's new seats and standing tickets in the form of command arguments. The standing area `area` is
-- replaced by the area `other`. Each argument has the form [EVENT:]LABEL[*COUNT][=TYPE].
local function arguments_with_area(request, area, other)
    local out = json.list {}
    for i, place in ipairs(request.gains) do
        local word = place.label
        if place.area then
            local label = place.area == area and other.label or place.label
            word = ("%s*%d"):format(label, place.count)
        end
        if place.type then word = word .. "=" .. place.type end
        -- `request.home` is the command's default event, whose seats and areas need no "EVENT:" prefix.
        out[i] = place.event == request.home and word or place.event.id .. ":" .. word
    end
    return out
end

---@class AreaRequest
---@field verb "take"|"reseat"
---@field customer string
---@field seats Place[] All seats and standing tickets that the order would have after the request.
---@field gains Place[] The seats and standing tickets that the request adds.
---@field leaves? Place[]
---@field order? Order
---@field hold? string For a new hold, its duration.
---@field metadata? string
---@field home? Event The event whose seats and areas need no "EVENT:" prefix.

--- Suggests another standing area to replace the rejected one. Returns the suggestion as command arguments, or nil. It
--- prefers an area with the same category and price, then one with the same category, and then any area. Among equals,
--- it picks the closest in chart order. It suggests only an area that the rules allow and that has a price.
---@param tx Tx
---@param request AreaRequest
---@param label string|nil The name of the area that the rejection refers to.
---@return string[]|nil
function M.area(tx, request, label)
    local area, count = rejected_area(request.gains, label)
    if not area or budget.is_spent(tx, "side") then return nil end
    local used_areas = areas_of(request)
    local original_price -- The price of the original request: nil if not computed yet, and false if it has no price.
    local fallback -- The first allowed area that has the same category but another price.
    -- tx:near lists the areas of the same category first.
    for _, candidate in ipairs(tx:near(area, count, AREA_TRIES)) do
        local same_category = candidate.category == area.category
        if fallback and not same_category then break end -- The fallback is better than any area of another category.
        local allowed, price
        if not used_areas[candidate] then
            allowed, price = judge(tx, request, places_with_other_area(request, area, candidate))
        end
        -- Compute the original price once, when it is first needed for a comparison.
        if allowed and same_category and original_price == nil then
            local priced, total = judge(tx, request, request.seats, false) -- Only compute the price; run no rules.
            original_price = priced and total or false
        end
        -- An area of the same category must have the original price. An area of another category can have any price.
        if allowed and (not same_category or price == original_price) then
            return arguments_with_area(request, area, candidate)
        end
        if allowed and not fallback then fallback = candidate end
    end
    return fallback and arguments_with_area(request, area, fallback) or nil
end

return M
