--- The response types for calling off an event, and for undoing that.
local declare = require "node.api.declare"
local section, object = declare.section, declare.object
local INDEX, EVENT = declare.INDEX, declare.EVENT
local BALANCES = { "balances?", "BalanceChange[]", "The bookings whose debt this call has changed." }
local TOTAL_SETTLEMENT = { "total_settlement?", "Settlement", "With `total`, the money of all those calls." }
local INCOMPLETE = { "incomplete?", "true",
    "The work is done, but its last steps went unseen. The count may be too low, and `settlement` is absent." }

--- No two steps change the same order, so their amounts add up.
local function add_money(earlier, step)
    if earlier.preview and step.preview then step.preview.refund = earlier.preview.refund + step.preview.refund end
    if step.total_settlement or step.incomplete then
        step.settlement, earlier.settlement = step.total_settlement, nil
    elseif earlier.settlement and step.settlement then
        local add = require("features.payments.money_summary").add
        step.settlement = add(add(nil, earlier.settlement), step.settlement)
    end
    step.total_settlement, earlier.total_settlement = nil, nil
end

section "Cancelled events"

object("EventRemoved", "The result of removing an event.", {
    steps = { count = "cancelled", label = "orders cancelled", done = "removed", add = add_money,
        hint = "the leader tries to finish the removal; restore-event stops and undoes it" },
    EVENT,
    { "removed", "boolean", "False if the command must be repeated to finish." },
    { "cancelled?", "integer", "The number of orders that were cancelled." },
    { "next?", "string", "The command that continues the removal." },
    { "preview?", "CancellationPreview", "For a dry run with `--cancel-orders`, what would be refunded." },
    declare.SETTLEMENT,
    INDEX,
    { "total?", "integer", "In a removal in steps, the number of orders that all calls have cancelled so far." },
    { "after?", "string", "In a dry run of such a removal, the `--after` of the next step." },
    TOTAL_SETTLEMENT, INCOMPLETE,
})

object("EventRestored", "The result of restoring a removed event.", {
    steps = { count = "orders", label = "orders restored", done = "restored", add = add_money },
    EVENT,
    { "restored", "boolean", "False if the command must be repeated to finish." },
    { "orders?", "integer", "The number of bookings that this call restored." },
    { "failed?", "OrderNotRestored[]", "The bookings that this call could not restore." },
    { "unpaid?", "string[]", "The restored bookings with a balance, for example because they were refunded." },
    { "next?", "string", "The command that continues." },
    INDEX,
    BALANCES,
    { "total?", "integer", "In an undo in steps, the number of bookings that all calls have restored so far." },
    TOTAL_SETTLEMENT, INCOMPLETE,
})

object("BalanceChange", "What a booking's customer owed before and after a step.", {
    { "order", "string", "The order's ID." },
    { "before", "money", "The amount before the step." },
    { "after", "money", "The amount after it." },
})

object("OrderNotRestored", "A booking that `restore-event` could not restore.", {
    { "order", "string", "The order's ID." },
    { "message", "string", "The reason." },
})

object("CancellationPreview", "What a dry run found out about the cancellation of an event's orders.", {
    { "refund", "money", "The sum of the refunds." },
    { "currency?", "string", "The event's currency." },
    { "title?", "string", "The event's attribute `title`." },
    { "start?", "string", "The event's attribute `start`." },
    { "over", "boolean", "Whether the event has ended." },
})

object("CancellationUndone", "The result of undoing the cancellation of one or more events.", {
    { "events", "string[]", "The IDs of the events." },
    { "orders", "integer", "The number of orders that were restored." },
    { "failed", "OrderNotRestored[]", "The orders that could not be restored." },
    { "unpaid", "string[]", "The restored bookings with a balance." },
    declare.SETTLEMENT,
    INCOMPLETE,
})

object("FailedCancellation", "An order that could not be cancelled, for example because a `refund` hook failed.", {
    { "order", "string", "The order's ID." },
    { "error", "string", "The error message." },
})

object("EventCancelled", "The result of `cancel-event`.", {
    declare.EVENT,
    { "cancelled", "integer", "The number of orders that this run cancelled." },
    { "failed_count", "integer", "The number of orders that could not be cancelled." },
    { "failed", "FailedCancellation[]", "The first 20 of those orders." },
    { "restorable_until?", "time", "When the wait ends, until which `uncancel-event` can undo the cancellation." },
    { "preview?", "CancellationPreview", "For a dry run, what would be refunded." },
    declare.SETTLEMENT,
})

object("CancellationStep", "The result of `cancel-orders`.", {
    declare.EVENT,
    { "cancelled", "integer", "The number of orders that this step cancelled." },
    { "failed", "FailedCancellation[]", "The orders that it could not cancel." },
    { "done", "boolean", "Whether this was the last step." },
    { "after?", "string", "The `--after` of the next step." },
    { "restorable_until?", "time", "When the wait ends, until which `uncancel-event` can undo the cancellation." },
    { "preview?", "CancellationPreview", "For a dry run, what would be refunded." },
    declare.SETTLEMENT,
    declare.INDEX,
    BALANCES,
})
