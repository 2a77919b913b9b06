--- The commands `cancel-event` and `cancel-production`, which repeat `cancel-orders` until it has processed all held
--- and booked orders.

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

--- Cancels those performances of a production that have not started yet. It first closes them all, so that nothing more
--- is sold.
local function cancel_production(ctx, req)
    local production, message, code = usher.call("usher:production", { req.id })
    if not production then return nil, message, code end
    local total = { production = req.id, events = json.list(), cancelled = 0, failed_count = 0 }
    for _, event in ipairs(production.upcoming) do
        local closed, why, close_code = usher.call("close-event", { event })
        if not closed then return nil, why, close_code, "run the command again to continue" end
    end
    for i, event in ipairs(production.upcoming) do
        local result, why, cancel_code = cancel_event(ctx, { event = event })
        if not result then return nil, why, cancel_code, "run the command again to continue" end
        total.events[i] = result
        total.cancelled = total.cancelled + result.cancelled
        total.failed_count = total.failed_count + result.failed_count
    end
    return total
end

return {
    command {
        name = "cancel-event", kind = "node", group = "events", access = "operator",
        staff_role = "manager",
        since = "0.3.0", response = "EventCancelled",
        summary = "Call off an event and record the refunds",
        example = "cancel-event 1",
        description = [[Closes the event, sets its attribute `cancelled`, deletes its waiting list, and cancels all of
            its orders. Everything that was paid for its tickets, including non-refundable fees, is recorded as a refund
            that is owed. List the owed refunds with `ledger --owed`. The event and its orders stay readable, and an
            order that spans several events keeps its other seats.

            The `cancel` hooks run, but cannot prevent a cancellation. The work is done in short transactions, so sales
            for other events continue meanwhile. If the command is interrupted, run it again.]],
        args = { { "event", "string", meta = "EVENT", help = "the event's ID" } },
        errors = { NOTFOUND = "The event does not exist." },
        run = cancel_event,
    },
    command {
        name = "cancel-production", kind = "node", group = "events", access = "operator",
        staff_role = "manager",
        since = "0.3.0", response = "ProductionCancelled",
        summary = "Call off the remaining dates of a production",
        example = "cancel-production hamlet",
        description = [[Runs `cancel-event` for each of the production's future performances. Performances that have
            already started keep their orders. If the command is interrupted, run it again.]],
        args = { { "id", "string", help = "the production's ID" } },
        errors = { NOTFOUND = "The production does not exist." },
        run = cancel_production,
    },
}
