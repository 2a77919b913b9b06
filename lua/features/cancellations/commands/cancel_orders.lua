--- The command `cancel-orders`, which `cancel-event` repeats to call off an event.
local calling_off = require "features.cancellations.calling_off"

return command {
    name = "cancel-orders", group = "events", kind = "transaction", access = "operator", staff_role = "manager",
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
    run = calling_off.run,
    again = function(_, req)
        return { event = req.event.id, cancelled = 0, failed = json.list(), done = false, after = req.after }
    end,
}
