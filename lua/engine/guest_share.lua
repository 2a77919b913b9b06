--- Enforces the setting `web.guests`, which limits the part of an event that the guests at one address may have without
--- paying (docs/guides/hoarding.md).
---
--- The check compares the guest's orders before and after the command, so it works for any command, however that
--- chooses its seats. A rejection undoes the command.
local clocks = require "engine.guest_clocks"
local records = require "engine.guest_records"
local waiting_list = require "engine.waiting_list"

local M = {}

-- During a rush, deleting outdated records once a minute is not enough. The requests in every SWEEP_EVERY-th log entry
-- therefore look for outdated records too. On average, they examine two records for each record that is added.
local SWEEP_EVERY = 8
-- If a network has more than MANY_CLAIMS orders and waiting list entries, the total of their places is cached, so that
-- not every request has to read them all. The cached total misses places that staff or other networks add to those
-- orders, so it expires after TOTAL_MS.
local MANY_CLAIMS, TOTAL_MS = 16, 60000

--- The values of the setting `web.guests`, and the guest's orders as they were before the command.
---@class GuestRequest
---@field network string
---@field millionths integer The value of `share`.
---@field seats integer The value of `seats`.
---@field customer string
---@field orders table<string, { expires_at?: integer, places: table<Event, integer> }> The live orders, by ID.

--- Returns two values: a map from each event to the order's number of places there, and a list of those events.
local function places_by_event(order)
    local counts, events = {}, {}
    for _, place in ipairs(order.seats) do
        local event = place.event
        if not counts[event] then events[#events + 1] = event end
        counts[event] = (counts[event] or 0) + place.count
    end
    return counts, events
end

--- Returns the request's network and `event`, with the most unpaid places that the network may have at that event.
---@return GuestScope
local function scope_of(request, event)
    local places = event.seats_total
    for _, area in ipairs(event:areas()) do places = places + area.capacity end
    return { network = request.network, event = event,
        limit = math.max(request.seats, places * request.millionths // 1000000) }
end

--- Returns the number of unpaid places that the guests of one network (IP address range) have at an event. `added` is
--- the number of places that the request has added. A cached total, which may be too high, is used while it is within
--- the limit. Otherwise the network's records (claims) are counted, empty ones are deleted, and the cache is updated.
local function count_places(tx, scope, added)
    local total_key = records.key(scope.network, scope.event, "total")
    local total = tx:get(total_key)
    if total and total.expires_at > tx.now and total.places + added <= scope.limit then
        total.places = total.places + added
        tx:set(total_key, total)
        return total.places
    end
    local prefix, count, claims, keys = records.key(scope.network, scope.event, "claim", ""), 0, 0, {}
    repeat
        keys = tx:keys(prefix, keys[#keys])
        for _, key in ipairs(keys) do
            local places = records.places_of(tx, tx:get(key))
            if places == 0 then tx:set(key, nil) end
            count, claims = count + places, claims + 1
        end
    until #keys == 0
    if total or claims > MANY_CLAIMS then tx:set(total_key, { places = count, expires_at = tx.now + TOTAL_MS }) end
    return count
end

--- Rejects the request if the network has more than its share of the event.
local function check_share(tx, scope, added)
    local count = count_places(tx, scope, added)
    if count <= scope.limit then return end
    deny { code = "LIMIT", rule = "guest_share",
        message = ("buyers on one network can have at most %d unpaid seats at this event"):format(scope.limit),
        hint = "choose fewer seats, pay for the others first, or contact the box office" }
end

--- Counts a new or changed order toward the network's seat limit at each of the order's events. Returns an estimate of
--- how many records it has stored.
local function claim_order(tx, request, declaration, order)
    local before, added = request.orders[order.id], 0
    local counts, events = places_by_event(order)
    for _, event in ipairs(events) do
        local scope = scope_of(request, event)
        local key = records.key(request.network, event, "claim", order.id)
        local stored = tx:get(key)
        local claim = stored or { event = event.id, order = order.id }
        local has_grown = counts[event] > (before and before.places[event] or 0)
        local is_free = order.status == "booked" and order.price == 0
        local was_held = before and before.expires_at ~= nil
        if is_free and (has_grown or was_held) then claim.free = true end
        if records.places_of(tx, claim) > 0 then
            tx:set(key, claim)
            -- A free booking counts toward the limit of the network that books it. That limit must therefore be checked
            -- even if the seats were held from another network.
            if has_grown or (claim.free and not stored) then check_share(tx, scope, counts[event]) end
            if order.status == "held" then
                claim.clocks = clocks.update(tx, scope, order, claim.clocks or {}, declaration.reserves or false,
                    before and before.expires_at)
                tx:set(key, claim)
            end
            added = added + counts[event] + 1
        end
    end
    return added
end

--- Counts the guest's new waiting list entry toward the network's share. The hold that the entry leads to counts too.
local function claim_waiting_list_entry(tx, request, event)
    local entry = waiting_list.find(tx, event, request.customer)
    if not entry or entry.network then return end
    waiting_list.set_network(tx, entry, request.network)
    tx:set(records.key(request.network, event, "claim", entry.key), { event = event.id, entry = entry.key })
    check_share(tx, scope_of(request, event), entry.count)
end

--- Returns nil if the network may hold the seats that `best` has chosen. Otherwise returns all seats that it may not
--- hold, so that `best` can choose others.
local function seats_to_avoid(tx, request, chosen)
    local avoided, seen = {}, {}
    for _, seat in ipairs(chosen) do
        local scope = not seen[seat.event] and scope_of(request, seat.event)
        if scope and clocks.is_seat_used_up(tx, scope, seat.label) then
            seen[seat.event] = true
            clocks.add_used_up_seats(tx, scope, avoided)
        end
    end
    return avoided[1] and avoided or nil
end

--- Notes the guest's orders before a command runs. For `best`, it also sets the function `req.seats_to_avoid`.
---@param tx Tx
---@param req table
---@param command table The command's definition.
---@param customer string
---@param share string The user's `guest_share` (src/command/request.h).
---@return GuestRequest
function M.before(tx, req, command, customer, share)
    local network, millionths, seats = share:match "^(%S+) (%d+) (%d+)$"
    local request = { network = network, millionths = tonumber(millionths), seats = tonumber(seats),
        customer = customer, orders = {} }
    for order in tx:each_order { customer = customer, status = "live" } do
        if order.status == "booked" or records.is_held(tx, order) then
            request.orders[order.id] = { expires_at = order.expires_at, places = (places_by_event(order)) }
        end
    end
    if command.name == "best" then
        req.seats_to_avoid = function(chosen) return seats_to_avoid(tx, request, chosen) end
    end
    return request
end

--- Records what a command has reserved, and rejects the request if the guest's network may not have it.
---@param tx Tx
---@param req table
---@param command table The command's definition.
---@param request GuestRequest
---@param response any The command's response. If it is an order, it counts even if it has another customer.
function M.enforce(tx, req, command, request, response)
    local declaration, changed, added = command.guest, {}, 1
    for order in tx:each_order { customer = request.customer, status = "live" } do
        if order.index == tx.index then changed[#changed + 1] = order end
    end
    local is_order, customer = pcall(function() return tx:order(response.id) == response and response.customer end)
    if is_order and customer and customer ~= request.customer then changed[#changed + 1] = response end
    for _, order in ipairs(changed) do added = added + claim_order(tx, request, declaration, order) end
    if declaration.waiting_list and req.event then claim_waiting_list_entry(tx, request, req.event) end
    if tx.index % SWEEP_EVERY == 0 then records.sweep(tx, 2 * SWEEP_EVERY * added) end
end

return M
