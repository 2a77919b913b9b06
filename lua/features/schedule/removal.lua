--- Removes an event with its orders: in one transaction if they fit, and otherwise in steps. If the client stops
--- sending the steps, the leader does the rest, so that no event stays half removed.
---
---   \1removal-due:TIME EVENT    true: when the leader next looks at an unfinished removal
local audit = require "features.access.audit"
local belongings = require "features.cancellations.belongings"
local deny = require("engine.policy").deny
local event_features = require "engine.event_features"
local event_orders = require "features.cancellations.event_orders"
local event_times = require "engine.event_times"
local helpers = require "engine.order_helpers"
local order_steps = require "features.cancellations.order_steps"
local plugins = require "engine.active_plugins"
local removed_events = require "features.removals.removed_events"
local stored = require "features.schedule.stored"
local waiting_list = require "features.waiting_list.queue"

local M = {}

local DUE = stored.removal_due.prefix
local ATOMIC_ORDERS_MAX = 20000 -- Even the cheapest orders would exceed the budget.
local SAMPLES, SAMPLE_ORDERS, SAMPLE_MARGIN = 4, 25, 1.1
local TAKEOVER_MS = require("features.cancellations.next_steps").TAKEOVER_MS

local function look_again(tx, id, at) tx:set(("%s%015d %s"):format(DUE, at, id), true) end

local function close(tx, event)
    if event.status == "open" then tx:event_set(event, { open = false }) end
end

--- Returns up to LIST_MAX held or booked orders that have seats at an event, or else those that have items for it.
local function live_orders(tx, event)
    local orders = tx:orders { event = event, status = "live" }
    return not orders[1] and event_features.first("all_seatless_orders", tx, event) or orders
end

local function check_no_orders(tx, event)
    local active = #live_orders(tx, event)
    if active == 0 then return end
    local at_least = active == helpers.LIST_MAX and "at least " or ""
    local is_over = (event_times.ends_at(event) or math.huge) <= tx.now
    deny { code = "CONFLICT",
        reason = "event_has_orders", values = { event = event.id, orders = active },
        message = ("event '%s' has %s%d active order%s"):format(event.id, at_least, active, active == 1 and "" or "s"),
        hint = is_over and "the event is over, so keep it: cancelling its orders would refund its audience"
            or "use --cancel-orders to cancel and refund them, or close-event to only stop the sale" }
end

--- Returns whether each of several samples says that the orders exceed a transaction. A single sample could mislead,
--- because it may have an unusual order, or load a module.
local function are_too_costly(tx, req, orders)
    local gap, too_costly = #orders // (SAMPLES * SAMPLE_ORDERS), 0
    tx:cost_of(function()
        local removal = removed_events.begin_removal(tx, req.event, req.now, true)
        local recorder = event_orders.recorder(tx, req.event, removal)
        for sample = 1, SAMPLES do
            local share = tx:cost_of(function()
                for i = 0, SAMPLE_ORDERS - 1 do recorder.cancel(orders[(i * SAMPLES + sample) * gap - i % gap]) end
            end)
            if share * #orders / SAMPLE_ORDERS < SAMPLE_MARGIN then return end
            too_costly = sample
        end
    end)
    return too_costly == SAMPLES
end

--- Spares sales the wait for a transaction that cannot succeed.
local function cannot_fit(tx, req)
    local all = {}
    repeat
        if #all >= ATOMIC_ORDERS_MAX then return true end
        local orders, more = tx:orders { event = req.event, status = "live", after = all[1] and all[#all].id }
        tx:allow(#orders * 5) -- What listing costs, so that it takes nothing from a removal that just fits.
        table.move(orders, 1, #orders, #all + 1, all)
    until not more
    return #all > 2 * order_steps.ORDERS_MAX and are_too_costly(tx, req, all)
end

local function cancel_all(tx, event, now, response)
    local orders = live_orders(tx, event)
    if not orders[1] then return end
    local recorder = event_orders.begin_removal(tx, event, now)
    repeat
        for _, order in ipairs(orders) do recorder.cancel(order) end
        response.cancelled = response.cancelled + #orders
        orders = live_orders(tx, event)
    until not orders[1]
    response.preview = recorder.finish()
end

--- Cancels the next orders, and returns whether none was left. Only a dry run needs a cursor for the orders with seats,
--- because it leaves them as they are.
---@param removal Removal
local function cancel_some(tx, event, removal, response, after)
    local recorder, is_done = event_orders.recorder(tx, event, removal), false
    close(tx, event)
    local function cancel(order)
        local ok, problem = pcall(recorder.cancel, order)
        -- To a client, NOTFOUND says that the event has gone.
        if type(problem) == "table" and problem.code == "NOTFOUND" then problem.code = "CONFLICT" end
        if not ok then error(problem, 0) end
        response.cancelled = response.cancelled + 1
    end
    order_steps.settle(tx, removal, function()
        while response.cancelled == 0 and not is_done do
            is_done, after = order_steps.visit(tx, event, after, cancel)
        end
    end)
    removal.total = (removal.total or 0) + response.cancelled
    response.preview = recorder.finish()
    if not tx.dry_run then
        response.total, response.total_settlement = removal.total, removal.settlement
    elseif not is_done then
        response.after = after
    end
    return is_done and (tx.dry_run or response.cancelled == 0)
end

--- Deletes an event that has no live orders. Returns false if its waiting list or queue needs another transaction.
local function delete(tx, event, has_begun)
    local id, record = event.id, removed_events.own_record(tx, event, has_begun)
    local is_cleared = (not record or belongings.set_aside(tx, record))
        and event_features.all("drop_records", tx, event)
        and waiting_list.clear(tx, event) and event_features.all("drop_queues", tx, event)
    if not is_cleared then
        close(tx, event)
        return false
    end
    removed_events.before_removing(tx, event)
    if (event_times.ends_at(event) or math.huge) > tx.now then
        local removal = removed_events.get(tx, id)
        plugins.run_call_off_hooks(tx, event, removal and removed_events.restorable_until(removal) or tx.now)
    end
    local after_removing = event_features.each("removing", tx, event)
    tx:event_remove(event)
    after_removing()
    audit.record(tx, "date", "removed", id) -- The audit trail calls an event a "date".
    return true
end

local function next_step(id, after)
    return ("remove-event %s --cancel-orders%s"):format(id, after and " --dry-run --after " .. after or "")
end

local function remove_in_steps(tx, req, removal, response)
    if not removal then
        removal = removed_events.begin_removal(tx, req.event, req.now, true)
    end
    if tx.now >= (removal.removing or 0) + TAKEOVER_MS then look_again(tx, removal.event, tx.now + TAKEOVER_MS) end
    removal.removing = tx.now
    response.removed = cancel_some(tx, req.event, removal, response, req.after)
        and (tx.dry_run or delete(tx, req.event, true))
    response.next = not response.removed and next_step(response.event, response.after) or nil
    return response
end

--- Implements `remove-event`.
---@param tx Tx
---@param req Request
---@return table response
function M.run(tx, req)
    local event = req.event
    local response, unfinished = { event = event.id, cancelled = 0 }, removed_events.unfinished(tx, event.id)
    if req.after and not (tx.dry_run and req.cancel_orders) then
        deny { code = "BADARG", message = "--after needs --cancel-orders and --dry-run" }
    elseif not req.cancel_orders then
        check_no_orders(tx, event)
    elseif unfinished or req.after or tx:is_too_large() or cannot_fit(tx, req) then
        return remove_in_steps(tx, req, unfinished, response)
    else
        cancel_all(tx, event, req.now, response)
    end
    response.removed = delete(tx, event, response.cancelled > 0 or unfinished ~= nil)
    response.next = not response.removed and "remove-event " .. response.event or nil
    return response
end

--- Responds to a repeated request. Unless the removal is unfinished, it rejects, which gives the usual short response.
---@param tx Tx
---@param req Request
---@return table response
function M.again(tx, req)
    local id, removal = req.event.id, removed_events.own_record(tx, req.event, false)
    if not removal or removal.exists or removal.restoring then deny "the removal has ended" end
    ---@cast removal -nil
    return { event = id, removed = false, total = removal.total, total_settlement = removal.settlement,
        next = next_step(id) }
end

--- Does one step of a removal whose client has gone. If a hook rejects the step, the rest is left to the operator.
---@param tx Tx
function M.take_over(tx)
    local key = assert(tx:key_at(DUE, 1))
    local id = key:match " (.*)"
    local removal, event = removed_events.unfinished(tx, id), tx:event(id)
    tx:set(key, nil)
    if not (removal and event) then return end
    local due = assert(removal.removing) + TAKEOVER_MS
    if tx.now < due then return look_again(tx, id, due) end
    local has_run, is_removed = tx:attempt(function()
        return cancel_some(tx, event, removal, { cancelled = 0 }) and delete(tx, event, true)
    end)
    if has_run and not is_removed then look_again(tx, id, tx.now) end
end

return M
