--- Stores the records that enforce `web.guests`, the limit on seats per IP address, and deletes the outdated ones.
---
--- A "network" is an IPv4 address or an IPv6 /64, stored as a keyed hash. A "claim" points to an order or a waiting
--- list entry. The current state of that order or entry decides whether it counts toward the limit. A claim therefore
--- needs no update when an order is paid, expires or is changed by staff. The keys are:
---   \1guests/NETWORK EVENT claim ID     a Claim
---   \1guests/NETWORK EVENT clock NAME   a timer for how long the network has held a ticket (clocks.lua)
---   \1guests/NETWORK EVENT slot         where the last search for an unused timer ended; valid until `expires_at`
---   \1guests/NETWORK EVENT total        a cached upper bound on the seats of all claims; valid until `expires_at`
---   \1guests/changes ORDER              how often guests have changed an order (features/guests/changes.lua)
---   \1guests/card CODE                  how often guests have paid with a gift card; valid until `expires_at`
---   \1guests/                           the last key that M.sweep has examined
local budget = require "engine.budget"
local item_share = require "features.guests.item_share"
local productions = require "features.productions.productions"
local stored = require "features.guests.stored"

local M = {}

---@class Claim
---@field event string The event's ID.
---@field order? string The order's ID.
---@field entry? string The key of the waiting list entry, if there is no `order`.
---@field free? true The guest booked the order at no charge.
---@field clocks? string[] The names of the clocks that run for the order.

---@class Clock
---@field order string The ID of the last order that held the seat or standing ticket.
---@field since integer When the hold would have begun if the network had held the ticket without a break.
---@field stopped_at? integer When the order gave up the ticket, if it kept others.
---@field rest_ms integer How long after the end of the hold the clock is forgotten.

local PREFIX, PAGE = stored.records.prefix, 200
-- How long an unpaid or free booking counts toward the seat limit per IP address, if its event has no start time.
local UNDATED_MS = 90 * 86400000
-- A seat's total hold time keeps growing for this long after its hold has ended. A guest therefore cannot evade the
-- time limit by releasing the seat briefly and holding it again.
local OVERRUN_MS = 60000

--- Returns the storage key of a guest record. Each record belongs to one IP network and one event. If `name` is "",
--- returns the key prefix of all records of the given `kind`.
---@param network string
---@param event Event
---@param kind "claim"|"clock"|"slot"|"total" The record type. The top of this file describes each type.
---@param name? string The record's name. Omit it for "slot" and "total", which exist once per network and event.
---@return string
function M.key(network, event, kind, name)
    return PREFIX .. network .. " " .. event.id .. " " .. kind .. (name and " " or "") .. (name or "")
end

--- Returns the key of the record that counts the changes to an order.
---@param order_id string
---@return string
function M.changes_key(order_id) return stored.changes.prefix .. order_id end

--- Returns the key of the record that counts the payments with a gift card.
---@param code string
---@return string
function M.card_key(code) return PREFIX .. "card " .. code end

--- Counts a hold toward the seat limit of a guest's IP network. The hold is an offer from the waiting list.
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

--- Returns whether the booking `order` is unpaid or free, and still counts toward the seat limit per IP network at
--- `event`. A booking counts until the event ends. If the event has no date, the booking counts for UNDATED_MS after it
--- was made. `claim` is the stored record that links the order to the IP network.
local function is_counted_booking(tx, claim, order, event)
    -- A fully paid order does not count toward the seat limit. An order that was free of charge does count.
    if not claim.free and order.balance <= 0 then return false end
    local start, now = event.starts_at, tx.now
    if start then return now < start or not productions.is_over(event, now) end
    return now < (order.booked_at or order.first_held_at) + UNDATED_MS
end

--- Returns whether the tickets that a claim's order has at `event` count toward the seat limit.
---@param tx Tx
---@param claim Claim
---@param order Order
---@param event Event
---@return boolean
function M.is_counted(tx, claim, order, event)
    if order.status == "booked" then return is_counted_booking(tx, claim, order, event) end
    return M.is_held(tx, order)
end

local function places_at(order, event)
    local count = 0
    for _, place in ipairs(order.seats) do
        if place.event == event then count = count + place.count end
    end
    return count
end

--- Returns the order and the event of an order's claim, unless it no longer counts.
local function counted_order(tx, claim)
    local order, event = tx:order(claim.order), tx:event(claim.event)
    if order and event and M.is_counted(tx, claim, order, event) then return order, event end
end

--- Returns how many tickets of a guest's order or waiting list entry (`claim`) currently count toward the seat limit of
--- the guest's IP network.
---@param tx Tx
---@param claim Claim
---@return integer
function M.places_of(tx, claim)
    if claim.entry then return (tx:get(claim.entry) or {}).count or 0 end
    local order, event = counted_order(tx, claim)
    return order and places_at(order, event) or 0
end

--- Returns how long guests from one IP network have held a seat or standing ticket, according to the stored timer
--- `clock`. Returns nil if the timer or its order does not exist, if the seat has been booked, or if the seat was
--- released at least `clock.rest_ms` ago.
---@param tx Tx
---@param clock? Clock
---@return integer? held_ms
---@return boolean? is_running Whether the seat or standing ticket is still held.
function M.read_clock(tx, clock)
    local order = clock and tx:order(clock.order)
    if not clock or not order or order.status == "booked" and not clock.stopped_at then return nil end
    -- The hold on the seat ends when the seat is removed from the order (`stopped_at`), or else when the order expires.
    -- If the order has no expiry time, the hold has already ended, at the time of the order's last change.
    local ends_at = clock.stopped_at or order.expires_at or order.changed_at
    if tx.now >= ends_at + clock.rest_ms then return nil end
    -- Count up to OVERRUN_MS after the end of the hold as time during which the seat was held.
    local held_ms = math.min(tx.now, ends_at + OVERRUN_MS) - clock.since
    return held_ms, not clock.stopped_at and M.is_held(tx, order)
end

--- Returns whether a stored record about a guest's IP network no longer affects any limit, and so can be deleted.
local function is_outdated(tx, record)
    if record.changes then
        local order = tx:order(record.order)
        return not order or order.status ~= "held" and order.status ~= "booked"
    end
    -- A record with `since` measures how long a seat has been held. read_clock returns nil if that no longer matters.
    if record.since then return not M.read_clock(tx, record) end
    if record.entry then return M.places_of(tx, record) == 0 end
    if record.event then -- The claim of an order. Its first ticket is usually at that event.
        local order, event = counted_order(tx, record)
        return not order or order.event ~= event and places_at(order, event) == 0
    end
    if record.item then return item_share.count_of(tx, record) == 0 end
    return record.expires_at <= tx.now
end

--- Deletes outdated records about the IP networks of guests. It examines up to `most` records, and continues where the
--- previous call stopped.
---@param tx Tx
---@param most integer
function M.sweep(tx, most)
    local stored_cursor = tx:get(PREFIX) -- The cursor is stored under the key PREFIX itself.
    local is_spent = budget.from_now(tx, "side")
    local after = stored_cursor
    repeat
        local limit = math.min(most, PAGE)
        local keys = tx:keys(PREFIX, after or PREFIX, limit)
        for i = 1, #keys do
            if is_outdated(tx, tx:get(keys[i])) then tx:set(keys[i], nil) end
        end
        after = keys[limit] -- Nil if this page is not full, which means that no records remain.
        most = most - limit
    until not after or most == 0 or is_spent()
    if after ~= stored_cursor then tx:set(PREFIX, after) end
end

return M
