--- Keeps the guests at one address from restarting the time limit of a hold by releasing it and holding it again.
---
--- A clock measures how long one address has held one place. A clock per guest would not be enough, because a guest can
--- delete the cookie. A single clock per address would be unfair, because many buyers may share an address. A new hold
--- continues the clocks of its places. These are the names of the clocks:
---   seat LABEL    a numbered seat
---   slot NUMBER   a standing place. Standing places are interchangeable, so an address has as many slots as its share
---                 has places, and uses them in turn. Buyers share a slot only after all others have been used.
---   guest ORDER   all standing places of one guest. ORDER is the guest's first order, so no customer ID is stored.
local records = require "engine.guest_records"

local M = {}

--- Identifies the guests of one network (an IPv4 address or an IPv6 /64) at one event.
---@class GuestScope
---@field network string
---@field event Event
---@field limit integer The maximum number of places that the network may have.

local function key_of(scope, name) return records.key(scope.network, scope.event, "clock", name) end
local function read(tx, scope, name) return records.read_clock(tx, tx:get(key_of(scope, name))) end

--- Returns whether a place that has been held for `held_ms` is so close to the limit `hold_max` that a new hold would
--- be uselessly short.
local function is_used_up(tx, scope, held_ms)
    local settings = tx:settings(scope.event)
    return (held_ms or 0) > settings.hold_max - settings.hold_ttl // 10
end

--- Rejects the request because the guest's network has already held the place `label` for the maximum time.
local function reject(label)
    deny { code = "LIMIT", rule = "guest_clock", seat = label,
        message = "SEAT has been held from your network for as long as a hold may last",
        hint = "choose other seats, or try again later" }
end

--- Chooses clocks ("slots") for up to `count` standing places, and returns their names. It skips the clocks that are
--- running or have reached the time limit.
local function next_slots(tx, scope, count)
    local key, names = records.key(scope.network, scope.event, "slot"), {}
    local number = (tx:get(key) or {}).number or 0
    for _ = 1, scope.limit do
        if #names == count then break end
        number = number % scope.limit + 1
        local held_ms, is_running = read(tx, scope, "slot " .. number)
        if not is_running and not is_used_up(tx, scope, held_ms) then names[#names + 1] = "slot " .. number end
    end
    local settings = tx:settings(scope.event)
    tx:set(key, { number = number, expires_at = tx.now + settings.hold_max + settings.hold_ttl })
    return names
end

--- Returns two values: the names of the clocks that time a hold's places at the event, and a map from each name to the
--- place's label. `running` lists the hold's current clocks, which are reused for its standing places. If `strict` is
--- true and too few clocks are available for the standing places, it rejects the request.
local function clock_names(tx, scope, order, running, strict)
    local names, labels, standing, area = json.list {}, {}, 0, nil
    local function add(name, label) names[#names + 1], labels[name] = name, label end
    for _, place in ipairs(order.seats) do
        if place.event == scope.event and place.seat then
            add("seat " .. place.label, place.label)
        elseif place.event == scope.event then
            standing, area = standing + place.count, place.label
        end
    end
    if standing == 0 then return names, labels end
    add("guest " .. tx:orders { customer = order.customer, limit = 1 }[1].id, area)
    for _, name in ipairs(running) do
        if standing > 0 and name:find "^slot " then
            add(name, area)
            standing = standing - 1
        end
    end
    local slots = standing > 0 and next_slots(tx, scope, standing) or {}
    if #slots < standing and strict then reject(area) end
    for _, name in ipairs(slots) do add(name, area) end
    return names, labels
end

--- Stops the clock that measures how long `order` has held a place, unless another order now uses that clock.
local function stop(tx, scope, order, name)
    local clock = tx:get(key_of(scope, name))
    if not clock or clock.order ~= order.id then return end
    clock.stopped_at = tx.now
    tx:set(key_of(scope, name), clock)
end

--- Shortens a hold because the guest's network has held some of its places before. `added_ms` is the longest time for
--- which a newly added place has been held, and `held_ms` is the longest time for any place of the hold. `expired_at`
--- is the hold's expiry before the request, or nil if the hold is new.
local function shorten(tx, scope, order, added_ms, held_ms, expired_at)
    local settings, expires_at = tx:settings(scope.event), order.expires_at
    local ttl = expires_at - tx.now
    -- A new hold gets the time that the earlier one had left. If that is too short for a checkout, the new hold counts
    -- as an extension instead, which the guest could have requested anyway.
    if not expired_at and ttl - added_ms >= ttl // 3 then expires_at = expires_at - added_ms end
    if added_ms > 0 then expires_at = math.min(expires_at, tx.now - added_ms + settings.hold_max) end
    if expired_at then
        expires_at = math.min(expires_at, math.max(expired_at, tx.now - held_ms + settings.hold_max))
    end
    if expires_at < order.expires_at then tx:extend(order, expires_at, { rules = false }) end
end

--- Starts and stops the clocks that measure how long the guest's network has held each place of a new or changed hold.
--- Shortens the hold if the network has held its places before.
---@param tx Tx
---@param scope GuestScope
---@param order Order
---@param running string[] The clocks that ran for the hold before the request.
---@param reserves boolean Whether the command can add places. Only such a command is rejected.
---@param expired_at? integer The hold's expiry before the request, or nil if the hold is new.
---@return string[] running The clocks that run for the hold now.
function M.update(tx, scope, order, running, reserves, expired_at)
    local names, labels = clock_names(tx, scope, order, running, reserves)
    local was_running, added_ms, highest_ms = {}, 0, 0
    for _, name in ipairs(running) do
        was_running[name] = true
        if not labels[name] then stop(tx, scope, order, name) end
    end
    for _, name in ipairs(names) do
        local held_ms = read(tx, scope, name) or 0
        highest_ms = math.max(highest_ms, held_ms)
        if not was_running[name] then
            if reserves and is_used_up(tx, scope, held_ms) then reject(labels[name]) end
            if reserves then added_ms = math.max(added_ms, held_ms) end
            tx:set(key_of(scope, name),
                { order = order.id, since = tx.now - held_ms, rest_ms = tx:settings(scope.event).hold_ttl })
        end
    end
    shorten(tx, scope, order, added_ms, highest_ms, expired_at)
    return names
end

--- Returns whether the network has held a seat for so long that it cannot hold it again.
---@param tx Tx
---@param scope GuestScope
---@param label string
---@return boolean
function M.is_seat_used_up(tx, scope, label) return is_used_up(tx, scope, (read(tx, scope, "seat " .. label))) end

--- Appends to `seats` every seat that the network has held for so long that it cannot hold it again.
---@param tx Tx
---@param scope GuestScope
---@param seats Seat[]
function M.add_used_up_seats(tx, scope, seats)
    local prefix = key_of(scope, "seat ")
    for _, key in ipairs(tx:keys(prefix)) do
        local label = key:sub(#prefix + 1)
        if M.is_seat_used_up(tx, scope, label) then seats[#seats + 1] = scope.event:seat(label) end
    end
end

return M
