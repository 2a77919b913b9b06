--- The command `cancel-event`, which repeats `cancel-orders` until an event has no live orders.

local FAILURES_SHOWN = 20

--- Calls `cancel-orders` until it is done, reporting progress, and returns the totals.
local function cancel_event(ctx, req)
    local total, after = { event = req.event, cancelled = 0, failed = json.list(), failed_count = 0 }, nil
    repeat
        local step, message, code, hint = usher.call("usher:cancel-orders", { req.event, after = after })
        if not step then
            return nil, message, code, total.cancelled > 0 and "run the command again to continue" or hint
        end
        for _, failure in ipairs(step.failed) do
            if #total.failed < FAILURES_SHOWN then table.insert(total.failed, failure) end
        end
        total.cancelled, total.failed_count = total.cancelled + step.cancelled, total.failed_count + #step.failed
        after = step.after
        if not step.done then ctx:progress(("cancelled %d orders"):format(total.cancelled)) end
    until step.done
    return total
end

return {
    command {
        name = "cancel-event", kind = "node", group = "events", access = "operator",
        since = "0.3.0", response = "EventCancelled",
        summary = "Call off an event and record the refunds",
        example = "cancel-event 1",
        description = [[Closes the event, sets its attribute `cancelled`, deletes its waiting list, and cancels all of
            its orders. Everything that was paid for its tickets, including non-refundable fees, is recorded as a refund
            that is owed. List those with `ledger --owed`. The event and its orders stay readable, and an order that
            spans several events keeps its other seats.

            The `cancel` hooks run, but cannot prevent a cancellation. The work is done in short transactions, so other
            events keep selling. If the command is interrupted, run it again.]],
        args = { { "event", "string", meta = "EVENT", help = "the event's ID" } },
        errors = { NOTFOUND = "The event does not exist." },
        run = cancel_event,
    },
}
