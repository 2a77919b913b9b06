--- Brings back a cancelled or removed event with its orders and blocked seats, in steps.
local audit = require "features.access.audit"
local belongings = require "features.cancellations.belongings"
local budget = require "engine.budget"
local deny = require("engine.policy").deny
local event_features = require "engine.event_features"
local event_orders = require "features.cancellations.event_orders"
local helpers = require "engine.order_helpers"
local house_seats = require "features.events.house_seats"
local next_steps = require "features.cancellations.next_steps"
local order_steps = require "features.cancellations.order_steps"
local plugins = require "engine.active_plugins"
local removed_events = require "features.removals.removed_events"

local M = {}

local ORDERS_MAX = 200 -- It also stops after this many orders, whose hooks can add only 1,000 jobs in one transaction.

local function unless_empty(text) return text ~= "" and text or nil end

--- Recreates a removed event from `removal`, the record of its settings. The event is created closed, so that nobody
--- can buy the seats of orders that have not been restored yet.
local function add_event(tx, removal)
    if not tx:chart(removal.chart) then
        deny { code = "NOTFOUND", message = ("the event's chart '%s' was removed"):format(removal.chart),
            hint = "add it again with add-chart" }
    end
    local event = tx:event_put { id = removal.event, chart = removal.chart, open = false,
        attributes = unless_empty(removed_events.attributes(tx, removal)), ruleset = unless_empty(removal.ruleset),
        currency = unless_empty(removal.currency) }
    event_features.each("recreated", tx, event)
    audit.record(tx, "date", "created", event.id) -- The audit trail calls an event a "date".
    return event
end

--- Removes the mark of a cancelled or half removed event. The event is closed, like one that `add_event` recreates.
local function unmark_event(tx, removal, event)
    removal.open = removal.open or event.status == "open"
    -- `open-event` has put it on sale meanwhile, so it has a new waiting list and waiting room.
    if removal.cancelled and event.attributes.cancelled ~= true then belongings.drop(tx, removal) end
    local mark = removal.removing and '{"removed_until":null}' or '{"cancelled":null}'
    removal.removing = nil
    local attributes = helpers.merge_text(unless_empty(event.attributes_text), mark)
    tx:event_set(event, { open = false, attributes = attributes })
    audit.record(tx, "date", "uncancelled", event.id)
end

--- Blocks the seats that were blocked when the event was removed. If an entry of `blocked` has `release_ms`, the seat
--- will be unblocked automatically `release_ms` milliseconds before the event starts.
local function block_again(tx, event, blocked)
    for _, entry in ipairs(blocked) do
        local seat = event:seat(entry.seat)
        if entry.count then
            house_seats.block_again(tx, event, entry.seat, entry)
        elseif entry.release_ms then
            house_seats.keep(tx, event, { entry.seat }, entry.release_ms)
        elseif seat and seat.status == "free" then
            tx:block({ seat }, entry.reason)
        end
    end
end

--- Restores orders that were cancelled with the event. Their IDs are in the list `part.orders`, or
--- `part.order` is a single ID. Restored orders are counted in `result.orders`, and are listed in `result.unpaid` if
--- money is due. Orders that cannot be restored are listed in `result.failed`. Returns the IDs that
--- must wait for the next step, if there are any.
local function restore_orders(tx, removal, event, part, result)
    if part.held_until and not removal.cancelled and part.held_until <= tx.now then return end -- It has run out.
    for i, id in ipairs(part.orders or { part.order }) do
        if i > 1 and budget.is_spent(tx, "atomic") then return { table.unpack(part.orders, i) } end
        local order = tx:order(id)
        local done, problem = false, "the order has been deleted"
        if order then
            local note_balance = event_orders.watch_balance(order, result)
            done, problem = tx:attempt(event_orders.restore, tx, removal, event, order, part)
            note_balance()
        end
        if not done then
            local message = type(problem) == "table" and problem.message or problem
            table.insert(result.failed, { order = id, message = message })
        else
            result.orders = result.orders + (part.deposit and 0 or 1)
            if order.balance > 0 and order.status ~= "held" then table.insert(result.unpaid, id) end
        end
    end
end

local function restore_parts(tx, removal, event, result)
    repeat
        -- Take the next batch of data that was saved when the event was removed. A batch has either blocked seats or
        -- cancelled orders.
        local part, key = removed_events.take_part(tx, event.id)
        -- When everything is restored, reopen the event if it was open before its removal.
        if not part then
            if not belongings.bring_back(tx, removal) then break end
            removed_events.delete(tx, event.id)
            if removal.open then tx:event_set(event, { open = true }) end
            plugins.run_restore_hooks(tx, event)
            result.restored = true
            return
        end
        if part.at >= (removal.since or 0) then
            if part.blocked then block_again(tx, event, part.blocked) end
            part.orders = restore_orders(tx, removal, event, part, result)
            if part.orders then removed_events.put_back(tx, assert(key), part) end
        end
    until budget.is_spent(tx, "page") or result.orders >= ORDERS_MAX
end

--- Does one step. Unless it is the last, `next` in the response is the command that continues.
local function restore_event(tx, req)
    local removal, event = removed_events.get(tx, req.id), tx:event(req.id)
    if not removal and event and event.attributes.cancelled == true then
        deny { code = "NOTFOUND", message = ("the cancellation of event '%s' can no longer be undone"):format(req.id),
            hint = "open-event puts it on sale again, without its orders" }
    elseif not removal then
        deny { code = "NOTFOUND", hint = "an older removal needs `usher restore --until`",
            message = ("no event '%s' was cancelled in the last 10 minutes, or removed with its orders in the last 7 "
                .. "days"):format(req.id) }
    elseif event and not (removal.restoring or removal.exists or removal.removing) then
        deny { code = "CONFLICT", message = ("event '%s' exists"):format(req.id),
            hint = "remove it first, without --cancel-orders" }
    end
    ---@cast removal -nil
    if event and not removal.restoring then unmark_event(tx, removal, event) end
    event = event or add_event(tx, removal)
    local result = { event = event.id, restored = false, orders = 0, failed = json.list(), unpaid = json.list() }
    if not removal.restoring then removal.total, removal.settlement = nil, nil end
    order_steps.settle(tx, removal, function() restore_parts(tx, removal, event, result) end)
    removal.total = (removal.total or 0) + result.orders
    if removal.restoring or not result.restored then
        result.total, result.total_settlement = removal.total, removal.settlement
    end
    if result.restored then return result end
    -- Mark the restore as unfinished. Without this flag, the next call of `restore-event` would fail because the event
    -- already exists.
    removal.restoring = true
    removed_events.put(tx, removal)
    result.next = "restore-event " .. event.id
    return result
end

---@return NextStep?
local function step_after(tx, response)
    if response.restored then return nil end
    return { undo = true, holds_jobs = removed_events.jobs_held_until(tx, removed_events.get(tx, response.event)) }
end

--- Implements `restore-event`.
---@param tx Tx
---@param req Request
---@return table response
function M.run(tx, req)
    local response = restore_event(tx, req)
    next_steps.expect(tx, response.event, step_after(tx, response))
    return response
end

--- Does a step for the leader, unless the event has been cancelled or removed again.
---@param tx Tx
---@param event Event
---@return NextStep?
function M.continue(tx, event)
    if not (removed_events.get(tx, event.id) or {}).restoring then return nil end
    return step_after(tx, restore_event(tx, { id = event.id }))
end

return M
