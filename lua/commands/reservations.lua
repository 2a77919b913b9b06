--- The box office's commands for unpaid reservations and for calling off an event: reserve and cancel-orders.
local attempts = require "engine.payment_attempts"
local audit = require "engine.audit"
local helpers = require "engine.order_helpers"
local overrides = require "engine.overrides"
local plugins = require "engine.plugin_runner"
local queue = require "usher.queue"
local waiting_list = require "engine.waiting_list"

--- Implements `reserve`, which holds seats until a fixed deadline. The policy's time limit for holds does not apply.
local function reserve(tx, req)
    if not req["until"] then
        deny { code = "BADARG", message = "a reservation needs a deadline",
            hint = "add --until, or use book --unpaid for a booking without one" }
    end
    helpers.check_deadline(tx, req["until"])
    local box_office = require "engine.counter"
    local contact = box_office.contact_of(req)
    if req.answers then require("engine.answers").check(tx, req.seats, req.answers) end
    if req.unblock then box_office.unblock(tx, req.seats) end
    local order = tx:take { customer = req.customer, seats = req.seats, hold = true,
        metadata = helpers.object_text(req.metadata, "metadata") }
    if contact then tx:set_contact(order, contact) end
    -- tx:take has created a hold of the default duration, and checked the policy's rules for it. Now extend the hold to
    -- the deadline. This step skips the rules, so that they cannot limit the duration.
    tx:extend(order, req["until"], { rules = false })
    plugins.announce(tx, order, "reserved")
    return order
end

-- ---- Calling off an event ----

-- One `cancel-orders` call stops when it has used this percentage of a transaction's instruction limit or time limit.
local STEP_PERCENT = 30
local STEP_ORDERS = 200 -- One transaction cancels at most this many orders, so that other requests need not wait long.

--- Cancels an order's tickets for one event. Everything that was paid for them, including fees, is recorded as a refund
--- that the customer is owed. The order's open payment attempts are closed first.
local function cancel_order(tx, order, event)
    for _, attempt in ipairs(attempts.list(tx, { order = order.id })) do
        if attempt.status == "open" then attempts.close(tx, attempt, "expired") end
    end
    local at_event = {}
    for _, place in ipairs(order.seats) do
        if place.event == event then at_event[#at_event + 1] = place end
    end
    local places = #at_event < #order.seats and at_event or nil -- nil cancels the whole order.
    -- `force` prevents the policy's hooks from rejecting the cancellation.
    tx:finish(order, "cancelled", places, { refund_fees = true, owed = true, force = true })
end

--- Closes the event and marks it as cancelled, unless that has been done.
local function mark_cancelled(tx, event)
    if event.status == "open" or event.attributes.cancelled ~= true then
        local attributes = event.attributes_text ~= "" and event.attributes_text or nil
        tx:event_set(event, { open = false, attributes = helpers.merge_text(attributes, '{"cancelled":true}') })
        audit.record(tx, "date", "cancelled", event.id) -- "date" is the kind of audit entry that is used for events.
    end
end

--- Implements `cancel-orders`, which cancels the next batch of an event's orders. The response says where to continue.
local function cancel_orders(tx, req)
    local event = req.event
    local response = { event = event.id, cancelled = 0, failed = json.list(), done = false, after = req.after }
    mark_cancelled(tx, event)
    -- First delete the event's waiting list and its queue of buyers. If one call cannot delete all their entries,
    -- return early. The next call continues the deletion.
    if not (waiting_list.clear(tx, event) and queue.clear(tx, event)) then return response end
    local orders, more = tx:orders { event = event, status = "live", after = req.after, limit = STEP_ORDERS }
    for _, order in ipairs(orders) do
        -- Stop well before the transaction reaches its instruction limit or time limit. Always process at least
        -- one order first.
        local made_progress = response.after ~= req.after
        if made_progress and tx:used() >= STEP_PERCENT then return response end
        local cancelled, problem = tx:attempt(cancel_order, tx, order, event)
        if cancelled then
            response.cancelled = response.cancelled + 1
        else
            table.insert(response.failed,
                { order = order.id, error = tostring(type(problem) == "table" and problem.message or problem) })
        end
        response.after = order.id
    end
    if not more then response.done, response.after = true, nil end
    return response
end

local EVENT = { "event", "event", help = "the event's ID" }

return {
    command {
        name = "reserve", group = "orders", kind = "transaction", access = "operator",
        staff_role = "cashier",
        since = "0.3.0", response = "Order",
        summary = "Reserve seats until a date, unpaid",
        example = "reserve 1 ann A1 A2 --until 2027-05-01 --name Ann",
        description = [[Holds seats until a deadline, for example for a customer who orders by phone. The policy's time
            limit for holds, `hold_max`, does not apply to the deadline. When the customer pays, book the order with
            `collect`. Otherwise the order expires at the deadline like any hold. `extend --until` changes the
            deadline.]],
        args = {
            EVENT,
            { "customer", "customer", help = "the customer's ID, which you choose" },
            { "seats", "seat", many = true, help = "the seats, such as A1, A1..A8, FLOOR*3 or A1=child" },
        },
        options = {
            { "until", "time", meta = "TIME",
                help = "when the reservation expires, at most two years ahead; required" },
            { "name", "string", help = "the customer's name" },
            { "email", "string", help = "the customer's e-mail address" },
            { "phone", "string", help = "the customer's phone number" },
            { "code", "string", many = true, help = "a discount or other code that the policy checks" },
            { "metadata", "json", help = "a JSON object that is stored with the order and returned unchanged" },
            { "language", "string", meta = "TAG", help = "the language of mails to the customer, such as de" },
            { "answers", "json", help = "the answers to the event's `questions`, as for `set-answers`" },
            { "unblock", "bool", help = "also reserve blocked seats, such as house seats" },
            helpers.OVERRIDE,
        },
        errors = {
            BADARG = "The deadline is missing, past or too far ahead, or a contact detail or an answer is invalid.",
            NOTFOUND = "The event or a seat does not exist.",
            TAKEN = "A seat is not free, or an area is full.",
            LIMIT = "The request exceeds a limit of the policy.",
            DENIED = "A rule rejects the request, or the event is closed.",
            CONFLICT = "Contact details were given while a node runs a version before 0.3.0.",
        },
        run = overrides.wrap(reserve),
    },
    command {
        name = "cancel-orders", group = "events", kind = "transaction", access = "operator",
        since = "0.3.0", response = "CancellationStep",
        summary = "Run one step of cancel-event",
        example = "cancel-orders 1",
        description = [[Closes the event and cancels up to 200 of its orders in one transaction. `cancel-event` repeats
            this command until `done` is true. See `cancel-event` for what happens to the orders.]],
        args = { EVENT },
        options = { { "after", "string", meta = "ORDER", help = "the `after` of the previous step's response" } },
        errors = { NOTFOUND = "The event does not exist." },
        run = cancel_orders,
        again = function(_, req)
            return { event = req.event.id, cancelled = 0, failed = json.list(), done = false, after = req.after }
        end,
    },
}
