--- Announces a new hall for each order of a date, in as many transactions as that takes.
---
---   \1hall-change:TIME EVENT AT    { event, at, after, old_hall }: the orders up to `after` know of the change at `at`
local budget = require "engine.budget"
local door_lists = require "features.tickets.door_lists"
local old_seats = require "features.tickets.old_seats"
local plugins = require "engine.active_plugins"
local stored = require "features.halls.stored"

local M = {}

local PREFIX = stored.change.prefix
local STEP_ORDERS = 200

--- A second change of an event gets a key of its own, so that it cannot take over the cursor of the first.
local function key_of(tx, change) return ("%s%015d %s %d"):format(PREFIX, tx.now, change.event, change.at) end

--- Calls for one event at the same time make one change.
---@param tx Tx
---@param event Event
---@param old_hall? string
function M.begin(tx, event, old_hall)
    local change = { event = event.id, at = tx.now }
    change.old_hall = (tx:get(key_of(tx, change)) or {}).old_hall or old_hall
    tx:set(key_of(tx, change), change)
end

--- Does one step of the oldest change.
---@param tx Tx
function M.continue(tx)
    local key = tx:keys(PREFIX, nil, 1)[1]
    local change = tx:get(key)
    local event = tx:event(change.event)
    tx:set(key, nil)
    while old_seats.unpack_batch(tx, change.event) do
        if budget.is_spent(tx, "background") then return tx:set(key_of(tx, change), change) end
    end
    if not event then return end
    -- Ended orders are listed too, so that the cursor stays valid if its order is cancelled.
    local orders, more = tx:orders { event = event, limit = STEP_ORDERS,
        after = change.after and tx:order(change.after) and change.after or nil }
    for i, order in ipairs(orders) do
        if i > 1 and budget.is_spent(tx, "step") then
            more = true
            break
        elseif (order.status == "booked" or order.status == "held") and order.first_held_at <= change.at then
            door_lists.touch(tx, order)
            local seats = old_seats.of(tx, order, event)
            tx:attempt(plugins.announce, tx, order, "hall_changed", { event = event.id, old_hall = change.old_hall,
                old_seats = seats and seats.at >= change.at and seats.from or nil })
        end
        change.after = order.id
    end
    if more then tx:set(key_of(tx, change), change) end
end

return M
