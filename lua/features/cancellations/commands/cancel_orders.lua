--- The command `cancel-orders`, which `cancel-event` repeats to call off an event.
local audit = require "features.access.audit"
local belongings = require "features.cancellations.belongings"
local budget = require "engine.budget"
local deposits = require "features.payments.deposits"
local event_features = require "engine.event_features"
local event_orders = require "features.cancellations.event_orders"
local helpers = require "engine.order_helpers"
local plugins = require "engine.active_plugins"
local removed_events = require "features.removals.removed_events"
local waiting_list = require "features.waiting_list.queue"

local STEP_ORDERS = 200 -- One transaction cancels at most this many orders, so that other requests need not wait long.
-- It also stops after this many seats. A `bill` hook has one budget for all their lines, and cannot reject the step.
local STEP_SEATS = 2000
local ITEMS_CURSOR = "items:"

--- Closes the event and marks it as cancelled, unless that has been done. If `waits` is true, the wait begins.
local function mark_cancelled(tx, event, waits)
    if event.status == "open" or event.attributes.cancelled ~= true then
        if waits then removed_events.begin_cancellation(tx, event) end
        local attributes = event.attributes_text ~= "" and event.attributes_text or nil
        tx:event_set(event, { open = false, attributes = helpers.merge_text(attributes, '{"cancelled":true}') })
        audit.record(tx, "date", "cancelled", event.id) -- "date" is the kind of audit entry that is used for events.
    end
end

--- Returns the event's next orders after the cursor `after`. Those that have only items for it come last.
---@return Order[] orders
---@return string prefix What precedes an order's ID in the cursor.
---@return boolean more
---@return string? cursor The cursor after these orders, unless it is that of the last one.
local function next_orders(tx, event, after)
    local after_items = after and after:match("^" .. ITEMS_CURSOR .. "(.*)")
    if not after_items then
        local orders, more = tx:orders { event = event, status = "live", after = after, limit = STEP_ORDERS }
        if more then return orders, "", true end
        local with_items, next_page = event_features.first("seatless_orders", tx, event)
        if not (with_items and with_items[1] or next_page) then return orders, "", false end
        if orders[1] then return orders, "", true end
    end
    local orders, next_page = event_features.first("seatless_orders", tx, event, after_items)
    return orders or {}, ITEMS_CURSOR, next_page ~= nil, next_page and ITEMS_CURSOR .. next_page
end

--- Cancels the next batch of an event's orders and deposits, updates `response`, and returns the sum of the refunds.
---@param removal? Removal The event's record, during the wait.
local function cancel_batch(tx, event, removal, response)
    local refund, seats, first_after = 0, 0, response.after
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
    local orders, prefix, more, page_end = next_orders(tx, event, first_after)
    for _, order in ipairs(orders) do
        -- Stop well before the transaction reaches its instruction limit or time limit. Always process at least
        -- one order first.
        if response.after ~= first_after and (budget.is_spent(tx, "step") or seats >= STEP_SEATS) then return refund end
        seats = seats + #order.seats
        local note_balance = event_orders.watch_balance(order, response)
        if attempt(order.id, event_orders.call_off, tx, removal, event, order) then
            response.cancelled = response.cancelled + 1
            note_balance()
        end
        response.after = prefix .. order.id
    end
    response.after = page_end or response.after
    if more then return refund end
    for i, deposit in ipairs(deposits.of_event(tx, event)) do
        local is_step_full = #orders + i > STEP_ORDERS or budget.is_spent(tx, "step")
        if tx.dry_run and budget.is_spent(tx, "atomic") then -- A dry run could not continue in another step.
            refund = refund + deposit.amount
        elseif is_step_full and not tx.dry_run and (#orders > 0 or refund > 0) then
            return refund
        else
            attempt(deposit.order, event_orders.refund_deposit, tx, removal, deposit)
        end
    end
    response.done, response.after = true, nil
    return refund
end

--- Implements `cancel-orders`, which cancels the next batch of an event's orders. The response says where to continue.
local function cancel_orders(tx, req)
    local event = req.event
    local response = { event = event.id, cancelled = 0, failed = json.list(), done = false, after = req.after }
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

return command {
    name = "cancel-orders", group = "events", kind = "transaction", access = "operator",
    since = "0.3.0", response = "CancellationStep", audience = "usher",
    summary = "Run one step of cancel-event",
    example = "cancel-orders 1",
    description = [[Closes the event and cancels up to 200 of its orders in one transaction. `cancel-event` repeats
        this command until `done` is true. See `cancel-event` for what happens to the orders.]],
    args = { { "event", "event", help = "the event's ID" } },
    options = {
        { "after", "string", means = "cursor", meta = "ORDER", help = "the `after` of the previous step's response" },
        { "now", "bool", help = "as for `cancel-event`" },
    },
    errors = { NOTFOUND = "The event does not exist." },
    run = cancel_orders,
    again = function(_, req)
        return { event = req.event.id, cancelled = 0, failed = json.list(), done = false, after = req.after }
    end,
}
