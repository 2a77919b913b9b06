--- Erases old personal data. Once a minute, the leader removes contact details whose retention time (the configuration
--- key `keep_contacts`) has passed, deletes outdated records about guests' IP addresses, and starts automatic purges.
---
--- A sweep visits all orders once a day, a few thousand each minute. The key `\1retention` holds the progress. During a
--- sweep, its field `after` is the last order visited. Between sweeps, `next_at` is when the next one starts. `keep_ms`
--- is the setting in use.
local addresses = require "engine.addresses"
local erasures = require "engine.erasures"
local guest_records = require "engine.guest_records"
local helpers = require "engine.order_helpers"
local productions = require "engine.productions"
local waiting_list = require "engine.waiting_list"

local M = {}

local SWEEP = "\1retention"
local DAY_MS = 24 * 3600 * 1000
local PAGE = 100
local USED_MAX = 10 -- The share of the transaction's budget, in percent, that one minute's work may use.

local function has_ended(event, cutoff) return (productions.ends_at(event) or math.huge) <= cutoff end

--- Returns whether all events of an order had ended by `cutoff`. If an event has been removed, the time of the order's
--- last change is used as its end.
local function is_past(order, cutoff)
    for _, place in ipairs(order.seats) do
        -- Using the event of a place raises an error if that event has been removed.
        local exists, ended = pcall(function() return has_ended(place.event, cutoff) end)
        if not exists then ended = order.changed_at <= cutoff end
        if not ended then return false end
    end
    return true
end

local function has_personal_data(tx, order)
    if order.metadata or order.contact or order.answers or order.ticket_answers then return true end
    for _, row in ipairs(tx:order_field(order, "ticket_data") or {}) do
        if row then return true end
    end
    return addresses.is_in(order.customer)
end

--- Erases the personal data of orders whose events ended by `cutoff`, starting after the order ID `after`. Returns the
--- ID of the last order visited, or nil if no orders remain.
local function sweep_orders(tx, after, cutoff)
    local stop = tx:used() + USED_MAX
    after = after and tx:order(after) and after -- Start over if the order `after` has been deleted.
    repeat
        local orders, more = tx:orders { after = after, limit = PAGE }
        for _, order in ipairs(orders) do
            if has_personal_data(tx, order) and is_past(order, cutoff) then
                local customer = order.customer
                -- The order keeps its customer ID, unless that ID contains an email address.
                tx:forget_order(order.id, addresses.is_in(customer) and erasures.anonymous_id(tx) or customer)
                erasures.schedule_purge(tx)
            end
        end
        after = more and orders[#orders].id or nil
    until not after or tx:used() >= stop
    return after
end

--- Deletes the waiting lists of past events, whose entries may have contact details.
local function sweep_waiting_lists(tx, cutoff)
    helpers.each_event(tx, function(event)
        if has_ended(event, cutoff) and #waiting_list.list(tx, event, nil, 1) > 0 then
            waiting_list.clear(tx, event)
            erasures.schedule_purge(tx)
        end
    end)
end

--- Continues the daily pass that erases the contact details of past events. It also requests the purge of erased data
--- from the nodes' files if that is due, and deletes outdated records of guests.
---@param tx Tx
---@param keep_ms integer How long after the end of an event contact details are kept, or 0 for no limit.
function M.tick(tx, keep_ms)
    if tx.feature_level < 3 then return end -- Some nodes may still run a version without this feature.
    erasures.purge_if_due(tx)
    guest_records.sweep(tx, math.maxinteger)
    local sweep = tx:get(SWEEP) or {}
    local is_due = sweep.keep_ms ~= keep_ms or (sweep.next_at or 0) <= tx.now
    if keep_ms == 0 or not is_due then return end
    local after = sweep_orders(tx, sweep.after, tx.now - keep_ms) -- The cursor, or nil once all orders are done.
    if not after then sweep_waiting_lists(tx, tx.now - keep_ms) end
    tx:set(SWEEP, { keep_ms = keep_ms, after = after, next_at = not after and tx.now + DAY_MS or nil })
end

return M
