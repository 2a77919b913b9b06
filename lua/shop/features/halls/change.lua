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

--- All that grows with the audience stays encoded, because a Lua value for each seat would stall the node.
---@class HallMove
---@field response table That of `change-hall`, without `orders`.
---@field orders string As JSON.
---@field places table<string, string> The new labels of the blocked seats, and the new names of the areas.
---@field blocked string[] The old labels of all blocked seats.
---@field numbers string For `tx:event_reseat`.
---@field old_seats string For `keep_packed`.

--- Finds the new places.
---@param tx Tx
---@param event Event
---@param chart string
---@param unusable table<string, true> The labels in `chart` that nobody may get.
---@param settled? table<string, string> The seats that need no proposal, by their old labels.
---@return HallMove
function M.prepare(tx, event, chart, unusable, settled)
    tx:allow(event.seats_total * INSTRUCTIONS_PER_SEAT)
    local from, to = assert(tx:chart_encoded(event.chart)), assert(tx:chart_encoded(chart))
    local question = { from, to, tx:occupants(event), json.encode {
        chart = chart, unusable = unusable, settled = settled or {}, reason_to_stay = broken_seats.REASON } }
    -- `carry-over`, which settles seats, has done too much in this transaction to start it again.
    local answer = settled and { seat_proposal.compute(tx, table.unpack(question)) }
        or { tx:compute("features.halls.seat_proposal", "compute", table.unpack(question)) }
    local summary = json.decode(answer[1]) --[[@as table]]
    local response = summary.response
    response.event, response.chart, response.hall = event.id, chart, halls.name(tx, chart)
    response.changed, response.areas = false, json.list()
    propose_areas(event, { areas = summary.areas }, response, summary.places)
    return { response = response, places = summary.places, blocked = summary.blocked, orders = answer[2],
        numbers = answer[3], old_seats = answer[4] }
end

--- Like `prepare`, but returns the whole response of `change-hall`, and the new label for each old one.
---@param tx Tx
---@param event Event
---@param chart string
---@param unusable table<string, true>
---@param settled? table<string, string>
---@return table response, table<string, string> places
function M.propose(tx, event, chart, unusable, settled)
    local move = M.prepare(tx, event, chart, unusable, settled)
    move.response.orders = json.decode(move.orders) --[[@as table]]
    for _, row in ipairs(move.response.orders) do
        for i, old in ipairs(row.from) do move.places[old] = row.to[i] end
    end
    return move.response, move.places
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

local function blocked_labels(event)
    local labels = {}
    for _, row in ipairs(event.counts.blocked > 0 and event:rows() or {}) do
        for i = 1, #row do
            if row[i].status == "blocked" then labels[#labels + 1] = row[i].label end
        end
    end
    return labels
end

local function unblock_others(tx, event, places, blocked)
    local seats = {}
    for _, label in ipairs(blocked) do
        if not places[label] then seats[#seats + 1] = event:seat(label) end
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
---@param move? HallMove If it is given, `places` must be its own.
function M.apply(tx, event, chart, places, broken, move)
    local check_ins, by_release = read_check_ins(tx, event), {}
    local standing = house_seats.blocked_places(tx, event) -- The new areas may have no room for all of them.
    for _, area in ipairs(event:areas()) do house_seats.block_places(tx, area, -area.blocked) end
    unblock_others(tx, event, places, move and move.blocked or blocked_labels(event))
    for label, before_ms in pairs(house_seats.of(tx, event)) do
        by_release[before_ms] = by_release[before_ms] or {}
        table.insert(by_release[before_ms], places[label])
    end
    if move then
        tx:event_reseat(event, chart, places, move.numbers)
    else
        assert(not tx:event_rechart(event, chart, places).lost[1])
    end
    write_check_ins(tx, check_ins)
    for before_ms, labels in pairs(by_release) do house_seats.keep(tx, event, labels, before_ms) end
    for _, entry in ipairs(standing) do
        if places[entry.seat] then house_seats.block_again(tx, event, places[entry.seat], entry) end
    end
    block_broken(tx, event, broken)
end

return M
