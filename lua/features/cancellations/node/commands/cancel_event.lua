--- The commands that call off events, and that undo this.
local node = ...
local steps = node.require "features.cancellations.node.steps"

local EVENT = { "event", "string", means = "event", meta = "EVENT", help = "the event's ID" }

return {
    command {
        name = "cancel-event", kind = "node", group = "events", access = "operator",
        staff_role = "manager",
        since = "0.3.0", response = "EventCancelled", in_dry_run = "features.cancellations.node.dry_run",
        summary = "Call off an event and record the refunds",
        example = "cancel-event 1",
        description = [[Closes the event, sets its attribute `cancelled`, deletes its waiting list, and cancels all of
            its orders. Everything that was paid for its tickets, including non-refundable fees, is recorded as a refund
            that is owed. List the owed refunds with `ledger --owed`. The event and its orders stay readable, and an
            order that spans several events keeps its other seats.

            Refunds at payment providers, mails and other jobs wait for 10 minutes. Until then, `uncancel-event` undoes
            the cancellation.

            The `cancel` hooks run, but cannot prevent a cancellation. The work is done in short transactions, so sales
            for other events continue meanwhile. If the command is interrupted, the leader
            [finishes the work](steps.md).]],
        args = { EVENT },
        options = steps.OPTIONS,
        errors = { NOTFOUND = "The event does not exist." },
        run = steps.runs["cancel-event"],
    },
    command {
        name = "uncancel-event", kind = "node", group = "events", access = "operator",
        staff_role = "manager",
        since = "0.4.0", response = "CancellationUndone", in_dry_run = "features.cancellations.node.dry_run",
        summary = "Undo cancel-event during its wait",
        example = "uncancel-event 1",
        description = [[Brings back the bookings and holds of an event that was called off in the last 10 minutes, and
            opens the event if it was open. Tickets keep their codes, and no refund or mail about the cancellation
            leaves. If the command is interrupted, run it again.]],
        args = { EVENT },
        errors = { NOTFOUND = "The event has no cancellation that can still be undone." },
        run = steps.runs["uncancel-event"],
    },
}
