-- What a renewal carries over besides the numbered seats: their ticket types, and the standing places.
local prices = require "prices"
local subscriptions = require "subscriptions"
local texts = require "phrases"

local M = {}

---@alias StandingPlaces { label: string, count: integer, type?: string }[]

--- Returns the types of an order's seats in the order of their labels, with "" for the full price, and its standing
--- places. They are those that it has on most dates, because single ones may have been changed.
---@param order Order
---@param subscription Subscription Only its current dates count, unless it has none.
---@return string[]? types
---@return StandingPlaces? standing
function M.of(order, subscription)
    local dates, by_event, votes, best = {}, {}, {}, { size = 0, votes = 0 }
    for _, place in ipairs(order.seats) do
        local date = by_event[place.event] or { size = 0, places = {} }
        if date.size == 0 then dates[#dates + 1], by_event[place.event] = date, date end
        date.size = date.size + place.count
        table.insert(date.places, place)
    end
    for _, date in ipairs(dates) do
        local types, standing = {}, {}
        table.sort(date.places, function(a, b)
            return a.label < b.label or a.label == b.label and (a.type or "") < (b.type or "")
        end)
        for _, place in ipairs(date.places) do
            table.insert(place.seat and types or standing,
                place.seat and (place.type or "") or { label = place.label, count = place.count, type = place.type })
        end
        local key = json.encode { types, standing }
        local is_current = subscriptions.is_current(subscription, date.places[1].event)
        votes[key] = (votes[key] or 0) + (is_current and #dates or 1)
        if votes[key] > best.votes or votes[key] == best.votes and date.size > best.size then
            best = { size = date.size, votes = votes[key], types = table.concat(types) ~= "" and types or nil,
                standing = standing[1] and standing }
        end
    end
    return best.types, best.standing
end

--- Returns a party's places at one event, or nil if one is missing or has no price. A ticket keeps its type if the
--- series has a price for that.
---@param series Series
---@param event Event
---@param claim RenewalClaim
---@param seats string The numbered seats.
---@return table[]? places
---@return integer? price For all dates.
function M.places(series, event, claim, seats)
    local places, total = {}, 0
    for i, label in ipairs(texts.split(seats)) do
        places[i] = { seat = event:seat(label), count = 1, type = (claim.types or {})[i] }
    end
    for _, one in ipairs(claim.standing or {}) do
        places[#places + 1] = { area = event:area(one.label), count = one.count, type = one.type }
    end
    for _, place in ipairs(places) do
        local category = (place.seat or place.area or {}).category
        if not (category and prices.get(series.prices, category)) then return nil end
        place.type = prices.get(series.prices, category, place.type) and place.type or nil
        total = total + place.count * prices.get(series.prices, category, place.type)
    end
    return places, total
end

--- Returns a name such as "2 × Town End" for each standing area of a claim.
---@param claim RenewalClaim
---@return string[]
function M.standing_names(claim)
    local counts, names = {}, {}
    for _, one in ipairs(claim.standing or {}) do
        names[#names + 1] = not counts[one.label] and one.label or nil
        counts[one.label] = (counts[one.label] or 0) + one.count
    end
    for i, label in ipairs(names) do names[i] = ("%d × %s"):format(counts[label], (label:gsub("_", " "))) end
    return names
end

-- Blocked standing places have no reason, so the renewal counts its own in `blocked`, by event and area.

local function count_blocked(renewal, event, label, count)
    renewal.blocked = renewal.blocked or {}
    local own = renewal.blocked[event] or {}
    renewal.blocked[event], own[label] = own, (own[label] or 0) + count
end

local function unblock(tx, renewal, id, label, count)
    local event = tx:event(id)
    local area = event and event:area(label)
    count = math.min(count, ((renewal.blocked or {})[id] or {})[label] or 0)
    count_blocked(renewal, id, label, -count)
    count = math.min(count, area and area.blocked or 0) -- Staff may have unblocked some.
    if count > 0 then tx:unblock { { area = area, count = count } } end
end

local function is_secured(work, claim) return claim.secured_in == (work.renewal.round or 0) end

--- Blocks a party's standing places on all dates, unless that is done. Returns false, and blocks none, if they are not
--- to be had. The caller stores the claim and the renewal.
---@param tx Tx
---@param work { renewal: Renewal, series: Series, events: Event[] }
---@param claim RenewalClaim
---@return boolean
function M.secure(tx, work, claim)
    if not claim.standing or is_secured(work, claim) then return true end
    local is_blocked = tx:attempt(function()
        for _, event in ipairs(work.events) do
            for _, place in ipairs(M.places(work.series, event, claim, "") or deny "the area is not offered") do
                tx:block { { area = place.area, count = place.count } }
            end
        end
    end)
    if not is_blocked then return false end
    for _, event in ipairs(work.events) do
        for _, one in ipairs(claim.standing) do count_blocked(work.renewal, event.id, one.label, one.count) end
    end
    claim.secured_in = work.renewal.round or 0
    return true
end

--- Undoes `secure`.
---@param tx Tx
---@param work { renewal: Renewal, events: Event[] }
---@param claim RenewalClaim
function M.release(tx, work, claim)
    for _, one in ipairs(is_secured(work, claim) and claim.standing or {}) do
        for _, event in ipairs(work.events) do unblock(tx, work.renewal, event.id, one.label, one.count) end
    end
    claim.secured_in = nil
end

--- Unblocks the standing places of all who have not got theirs.
---@param tx Tx
---@param renewal Renewal
function M.release_all(tx, renewal)
    if not renewal.blocked then return end
    for id, areas in pairs(renewal.blocked) do
        for label, count in pairs(areas) do unblock(tx, renewal, id, label, count) end
    end
    renewal.blocked, renewal.round = nil, (renewal.round or 0) + 1
end

return M
