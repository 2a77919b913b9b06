--- Keeps a hold, such as a reservation or an offer from a waiting list, from outlasting the start of its event when
--- that start changes or the hold moves to an earlier date. If the sale continues after the start, so does the hold.
---
---   \1deadline:ORDER   a ShortenedHold, so that correcting a mistyped start gives the hold its deadline back
local event_times = require "engine.event_times"
local order_features = require "engine.order_features"
local stored = require "features.orders.stored"

local M = {}

local PREFIX = stored.deadline.prefix
--- The time that a hold keeps however early its new start is, so that a mistyped start can be corrected.
M.GRACE_MS = 30 * 60000

---@class ShortenedHold
---@field agreed integer The deadline before any start changed.
---@field current integer The deadline that this module has set. Any other one has been agreed since.
---@field starts table<string, integer|false> The start that each changed event had when the deadline was agreed.

--- A payment in progress extends a hold, and its lock then has the hold's own deadline.
local function own_deadline(tx, order)
    local lock = tx:order_field(order, "payment_lock")
    return lock and lock.expires_at == order.expires_at and lock.hold_expires_at or order.expires_at
end

local function set_deadline(tx, order, deadline)
    local lock = tx:order_field(order, "payment_lock")
    if lock then tx:set_order_field(order, "payment_lock", nil) end
    tx:extend(order, math.max(deadline, tx.now + 1), { rules = false })
    if not lock then return end
    tx:set_order_field(order, "payment_lock", { expires_at = lock.expires_at, hold_expires_at = order.expires_at })
    order_features.attempts.update_lock(tx, order)
end

--- A deadline that was agreed for after the start, as at a festival, keeps its distance from it.
---@param hold ShortenedHold
local function deadline_of(tx, order, hold)
    local deadline = hold.agreed
    for _, place in ipairs(order.seats) do
        local start, agreed_start = place.event.starts_at, hold.starts[place.event.id]
        if start and agreed_start ~= nil then
            local limit = start + math.max(0, hold.agreed - (agreed_start or hold.agreed))
            deadline = math.min(deadline, math.max(limit, event_times.last_sale_at(place.event), tx.now + M.GRACE_MS))
        end
    end
    return deadline
end

local function follow_start(tx, order, event, previous)
    local key, current = PREFIX .. order.id, own_deadline(tx, order)
    local known = tx:get(key)
    local hold = known and known.current == current and known or { agreed = current, starts = {} }
    if hold.starts[event.id] == nil then hold.starts[event.id] = previous or false end
    hold.current = deadline_of(tx, order, hold)
    if hold.current ~= current then set_deadline(tx, order, hold.current) end
    if known or hold.current ~= hold.agreed then tx:set(key, hold.current ~= hold.agreed and hold or nil) end
end

local INSTRUCTIONS_PER_HOLD = 3000 -- No hold may outlast the new start, so all change in its transaction.

--- Updates the holds of an event whose start has changed.
---@param tx Tx
---@param event Event
---@param previous? integer The start before the change.
function M.follow_event(tx, event, previous)
    for order in tx:each_order { event = event, status = "held" } do
        tx:allow(INSTRUCTIONS_PER_HOLD)
        if order.expires_at > tx.now then follow_start(tx, order, event, previous) end
    end
    order_features.attempts.follow_start(tx, event)
end

--- Updates a hold that has moved from a later date. A buyer who is just choosing seats keeps the time to pay.
---@param tx Tx
---@param order Order
---@param left Place[] What the order has given up.
function M.follow_move(tx, order, left)
    if order.status ~= "held" or order.expires_at <= tx.now + M.GRACE_MS then return end
    local deadline, earliest = assert(order.expires_at), math.maxinteger
    for _, place in ipairs(left) do earliest = math.min(earliest, event_times.last_sale_at(place.event) or earliest) end
    for _, place in ipairs(left[1] and order.expires_at <= earliest and order.seats or {}) do
        deadline = math.min(deadline, math.max(event_times.last_sale_at(place.event) or deadline, tx.now + M.GRACE_MS))
    end
    if deadline < order.expires_at then set_deadline(tx, order, deadline) end
end

return M
