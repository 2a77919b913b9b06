--- Finds places in another chart for all that a date has, and moves it there.
local admissions = require "engine.admissions"
local broken_seats = require "features.box_office.broken_seats"
local halls = require "features.halls.halls"
local house_seats = require "features.events.house_seats"
local seat_proposal = require "features.halls.seat_proposal"
local seating = require "features.halls.seating"

local M = {}

--- An event has one chart, so all of its orders move in one transaction. Its budget grows with the event.
local INSTRUCTIONS_PER_SEAT, INSTRUCTIONS_PER_ORDER = 2000, 1000

--- Adds the standing areas to the response and to `places`.
local function propose_areas(event, plan, response, places)
    local used = {}
    for _, area in ipairs(event:areas()) do
        local count = area.held + area.booked
        used[#used + 1] = count + area.blocked > 0
            and { name = area.name, category = area.category, count = count, blocked = area.blocked } or nil
    end
    local new = seating.areas(plan, used)
    for _, old in ipairs(used) do
        places[old.name] = new[old.name] and new[old.name].name
        local moved = { from = old.name, to = places[old.name], count = old.count }
        local lost = old.blocked - (new[old.name] and new[old.name].capacity - old.count or 0)
        if old.count > 0 then table.insert(response.areas, moved) end
        if lost > 0 then table.insert(response.unblocked, ("%s*%d"):format(old.name, lost)) end
        if not places[old.name] then response.unplaced = response.unplaced + old.count end
    end
end

--- Returns the response of `change-hall`, and the new label for each old one.
---@param tx Tx
---@param event Event
---@param chart string
---@param unusable table<string, true> The labels in `chart` that nobody may get.
---@param settled? table<string, string> The seats that need no proposal, by their old labels.
---@return table response, table<string, string> places
function M.propose(tx, event, chart, unusable, settled)
    tx:allow(event.seats_total * INSTRUCTIONS_PER_SEAT)
    local from, to = assert(tx:chart_encoded(event.chart)), assert(tx:chart_encoded(chart))
    local question = { from, to, tx:occupants(event), json.encode {
        chart = chart, unusable = unusable, settled = settled or {}, reason_to_stay = broken_seats.REASON } }
    -- `carry-over`, which settles seats, has done too much in this transaction to start it again.
    local answer = settled and { seat_proposal.compute(tx, table.unpack(question)) }
        or { tx:compute("features.halls.seat_proposal", "compute", table.unpack(question)) }
    local response = json.decode(answer[1]) --[[@as table]]
    local places = json.decode(answer[2]) --[[@as table]]
    for _, row in ipairs(response.orders) do
        for i, old in ipairs(row.from) do places[old] = row.to[i] end
    end
    response.event, response.chart, response.hall = event.id, chart, halls.name(tx, chart)
    response.changed, response.areas = false, json.list()
    propose_areas(event, { areas = json.decode(answer[3]) }, response, places)
    return response, places
end

--- Returns the check-ins of the event's orders, by the position of their places.
local function read_check_ins(tx, event)
    local found = {}
    for order in tx:each_order { event = event, status = "booked", checked_in = true } do
        tx:allow(INSTRUCTIONS_PER_ORDER)
        local check_ins = admissions.read(tx, order)
        if next(check_ins) then
            found[#found + 1] = { id = order.id }
            for i, place in ipairs(order.seats) do found[#found][i] = check_ins[admissions.key(place)] end
        end
    end
    return found
end

local function write_check_ins(tx, found)
    for _, old in ipairs(found) do
        local order, check_ins = tx:order(old.id), {}
        for i, place in ipairs(order.seats) do check_ins[admissions.key(place)] = old[i] end
        admissions.write(tx, order, check_ins)
    end
end

local function unblock_others(tx, event, places)
    local seats = {}
    for _, row in ipairs(event.counts.blocked > 0 and event:rows() or {}) do
        for i = 1, #row do
            if row[i].status == "blocked" and not places[row[i].label] then seats[#seats + 1] = row[i] end
        end
    end
    if seats[1] then tx:unblock(seats) end
end

local function block_broken(tx, event, broken)
    local seats = {}
    for label in pairs(broken) do
        local seat = event:seat(label)
        seats[#seats + 1] = seat and seat.status == "free" and seat or nil
    end
    if seats[1] then tx:block(seats, broken_seats.REASON) end
end

--- Moves an event to `chart`, and tells nobody.
---@param tx Tx
---@param event Event
---@param chart string
---@param places table<string, string> The new label of each old one. Blocked seats without one are unblocked.
---@param broken table<string, true> The broken seats of `chart`.
function M.apply(tx, event, chart, places, broken)
    local check_ins, by_release = read_check_ins(tx, event), {}
    local standing = house_seats.blocked_places(tx, event) -- The new areas may have no room for all of them.
    for _, area in ipairs(event:areas()) do house_seats.block_places(tx, area, -area.blocked) end
    unblock_others(tx, event, places)
    for label, before_ms in pairs(house_seats.of(tx, event)) do
        by_release[before_ms] = by_release[before_ms] or {}
        table.insert(by_release[before_ms], places[label])
    end
    assert(not tx:event_rechart(event, chart, places).lost[1])
    write_check_ins(tx, check_ins)
    for before_ms, labels in pairs(by_release) do house_seats.keep(tx, event, labels, before_ms) end
    for _, entry in ipairs(standing) do
        if places[entry.seat] then house_seats.block_again(tx, event, places[entry.seat], entry) end
    end
    block_broken(tx, event, broken)
end

return M
