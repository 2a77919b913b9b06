--- Stores the records that enforce `web.guests`, the limit on seats per IP address, and deletes the outdated ones.
---
--- A network is the keyed hash of an IPv4 address or an IPv6 /64. A record only points to an order or a waiting list
--- entry, whose current state decides whether it counts. Payments, expiry and changes by staff need no bookkeeping.
---   \1guests/NETWORK EVENT claim ID     a Claim: an order or a waiting list entry that counts toward the share
---   \1guests/NETWORK EVENT clock NAME   a Clock: how long the network has held a place (engine/guest_clocks.lua)
---   \1guests/NETWORK EVENT slot         the standing slot that the network used last, until `expires_at`
---   \1guests/NETWORK EVENT total        at least the sum of the network's claims, until `expires_at`
---   \1guests/                           the key after which the sweep continues
local productions = require "engine.productions"

local M = {}

---@class Claim
---@field event string The event's ID.
---@field order? string The order's ID.
---@field entry? string The key of the waiting list entry, if there is no `order`.
---@field free? true The guest booked the order at no charge.
---@field clocks? string[] The names of the clocks that run for the order.

---@class Clock
---@field order string The ID of the last order that held the place.
---@field since integer When the hold would have begun if the network had held the place without a break.
---@field stopped_at? integer When the order gave up the place, if it kept others.
---@field rest_ms integer How long after the end of the hold the clock is forgotten.

local PREFIX, PAGE = "\1guests/", 200
local UNDATED_MS = 90 * 86400000 -- How long a booking counts if its event has no start time.
-- The time for which a place has been held keeps increasing for this long after the hold has ended, so that a guest
-- gains nothing by releasing the place briefly.
local OVERRUN_MS = 60000
local USED_MAX = 10 -- The percentage of the transaction's budget that one call of M.sweep may use.

--- Returns the storage key of a record about the guests from one IP network at an event. If `name` is "", it returns
--- the prefix of all records of that kind.
---@param network string
---@param event Event
---@param kind "claim"|"clock"|"slot"|"total"
---@param name? string
---@return string
function M.key(network, event, kind, name)
    return ("%s%s %s %s%s"):format(PREFIX, network, event.id, kind, name and " " .. name or "")
end

--- Makes a hold that the waiting list has offered to a guest count toward the seat limit of the guest's IP network.
---@param tx Tx
---@param network string
---@param event Event
---@param order Order
function M.add_order(tx, network, event, order)
    tx:set(M.key(network, event, "claim", order.id), { event = event.id, order = order.id })
end

--- Returns whether an order is a hold whose time is not up.
---@param tx Tx
---@param order Order
---@return boolean
function M.is_held(tx, order) return order.status == "held" and order.expires_at > tx.now end

--- Returns whether `order` is an unpaid or free booking that still counts toward the seat limit per IP network at
--- `event`. It counts until the event ends, or for UNDATED_MS if the event has no start time.
local function is_counted_booking(tx, claim, order, event)
    if order.status ~= "booked" then return false end
    if not claim.free and order.balance <= 0 then return false end -- It has been paid for.
    local booked_at = order.booked_at or order.first_held_at
    return tx.now < (productions.ends_at(event) or booked_at + UNDATED_MS)
end

--- Returns how many places of a guest's order or waiting list entry (`claim`) currently count toward the seat limit of
--- the guest's IP network.
---@param tx Tx
---@param claim Claim
---@return integer
function M.places_of(tx, claim)
    if claim.entry then return (tx:get(claim.entry) or {}).count or 0 end
    local order, event = tx:order(claim.order), tx:event(claim.event)
    if not order or not event then return 0 end
    if not is_counted_booking(tx, claim, order, event) and not M.is_held(tx, order) then return 0 end
    local count = 0
    for _, place in ipairs(order.seats) do
        if place.event == event then count = count + place.count end
    end
    return count
end

--- Returns how long guests from one IP network have held a place, according to the stored record `clock`. Returns nil
--- if there is no record, if the place has been booked, or if it was released at least `clock.rest_ms` ago.
---@param tx Tx
---@param clock? Clock
---@return integer? held_ms
---@return boolean? is_running Whether the place is still held.
function M.read_clock(tx, clock)
    local order = clock and tx:order(clock.order)
    if not clock or not order or order.status == "booked" and not clock.stopped_at then return nil end
    local ends_at = clock.stopped_at or order.expires_at or order.changed_at
    if tx.now >= ends_at + clock.rest_ms then return nil end
    local held_ms = math.min(tx.now, ends_at + OVERRUN_MS) - clock.since
    return held_ms, not clock.stopped_at and M.is_held(tx, order)
end

--- Returns whether a stored record about a guest's IP network no longer affects any limit, and so can be deleted.
local function is_outdated(tx, record)
    if record.since then return not M.read_clock(tx, record) end -- A Clock, which times how long a place is held.
    if record.event then return M.places_of(tx, record) == 0 end -- A Claim: an order or a waiting list entry.
    return record.expires_at <= tx.now
end

--- Deletes outdated records about the IP networks of guests. It examines up to `most` records, and continues where the
--- previous call stopped.
---@param tx Tx
---@param most integer
function M.sweep(tx, most)
    local cursor, stop = tx:get(PREFIX), tx:used() + USED_MAX
    local after = cursor
    repeat
        local limit = math.min(most, PAGE)
        local keys = tx:keys(PREFIX, after or PREFIX, limit)
        for _, key in ipairs(keys) do
            if is_outdated(tx, tx:get(key)) then tx:set(key, nil) end
        end
        after, most = keys[limit], most - limit -- `after` is nil if the page was not full, so the end was reached.
    until not after or most == 0 or tx:used() >= stop
    if after ~= cursor then tx:set(PREFIX, after) end
end

return M
