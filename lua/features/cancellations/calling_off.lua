--- Calls off an event in steps.
local audit = require "features.access.audit"
local belongings = require "features.cancellations.belongings"
local budget = require "engine.budget"
local deposits = require "features.payments.deposits"
local event_features = require "engine.event_features"
local event_orders = require "features.cancellations.event_orders"
local helpers = require "engine.order_helpers"
local next_steps = require "features.cancellations.next_steps"
local order_steps = require "features.cancellations.order_steps"
local plugins = require "engine.active_plugins"
local removed_events = require "features.removals.removed_events"
local waiting_list = require "features.waiting_list.queue"

local M = {}

--- Closes the event and marks it as cancelled, unless that has been done. If `waits` is true, the wait begins.
local function mark_cancelled(tx, event, waits)
    if event.status == "open" or event.attributes.cancelled ~= true then
        if waits then removed_events.begin_cancellation(tx, event) end
        local attributes = event.attributes_text ~= "" and event.attributes_text or nil
        tx:event_set(event, { open = false, attributes = helpers.merge_text(attributes, '{"cancelled":true}') })
        audit.record(tx, "date", "cancelled", event.id) -- "date" is the kind of audit entry that is used for events.
    end
end

--- Cancels the next batch of an event's orders and deposits, updates `response`, and returns the sum of the refunds.
---@param removal? Removal The event's record, during the wait.
local function cancel_batch(tx, event, removal, response)
    local refund, visited = 0, 0
    --- Calls a function of features.cancellations.event_orders for the order `id`, and returns whether it succeeded.
    local function attempt(id, ...)
        local done, result = tx:attempt(...)
        if done then
            refund = refund + result
        else
            table.insert(response.failed,
                { order = id, error = tostring(type(result) == "table" and result.message or result) })
        end
        return done
    end
    local is_done, after = order_steps.visit(tx, event, response.after, function(order)
        visited = visited + 1
        local note_balance = event_orders.watch_balance(order, response)
        if attempt(order.id, event_orders.call_off, tx, removal, event, order) then
            response.cancelled = response.cancelled + 1
            note_balance()
        end
    end)
    response.after = after
    if not is_done then return refund end
    for i, deposit in ipairs(deposits.of_event(tx, event)) do
        local is_step_full = visited + i > order_steps.ORDERS_MAX or budget.is_spent(tx, "step")
        if tx.dry_run and budget.is_spent(tx, "atomic") then -- A dry run could not continue in another step.
            refund = refund + deposit.amount
        elseif is_step_full and not tx.dry_run and (visited > 0 or refund > 0) then
            return refund
        else
            attempt(deposit.order, event_orders.refund_deposit, tx, removal, deposit)
        end
    end
    response.done, response.after = true, nil
    return refund
end

--- Cancels the next batch of an event's orders. The response says where to continue.
local function cancel_orders(tx, req)
    local event = req.event
    local response = { event = event.id, cancelled = 0, failed = json.list(), done = false, after = req.after }
    removed_events.check_finished(tx, event)
    mark_cancelled(tx, event, not req.now)
    -- First end any wait for --now, and delete the event's waiting list and its queue of buyers. If one call cannot do
    -- all of that, the next call continues.
    local removal = removed_events.get(tx, event.id)
    removal = removal and removal.exists and not req.now and removal or nil
    local is_ready = tx.dry_run or (not req.now or removed_events.release(tx, event.id))
        and (not removal or belongings.set_aside(tx, removal, "waiting_list"))
        and waiting_list.clear(tx, event) and event_features.all("drop_queues", tx, event)
    response.restorable_until = removal and removed_events.restorable_until(removal)
    if is_ready then response.preview = event_orders.preview(tx, event, cancel_batch(tx, event, removal, response)) end
    if response.done then plugins.run_call_off_hooks(tx, event, response.restorable_until or tx.now) end
    return response
end

local function step_after(response, now)
    return not response.done and { after = response.after, now = now == true } or nil
end

--- Implements `cancel-orders`.
---@param tx Tx
---@param req Request
---@return table response
function M.run(tx, req)
    local response = cancel_orders(tx, req)
    next_steps.expect(tx, response.event, step_after(response, req.now))
    return response
end

--- Does a step for the leader, unless the event has been restored or opened since.
---@param tx Tx
---@param event Event
---@param step NextStep
---@return NextStep?
function M.continue(tx, event, step)
    if event.status == "open" or event.attributes.cancelled ~= true then return nil end
    return step_after(cancel_orders(tx, { event = event, after = step.after, now = step.now }), step.now)
end

return M
