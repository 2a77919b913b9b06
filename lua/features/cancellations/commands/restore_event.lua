--- The command `restore-event`, which undoes `cancel-event` or `remove-event --cancel-orders`, and the command
--- `removed-events`.
local bringing_back = require "features.cancellations.bringing_back"
local helpers = require "engine.order_helpers"
local removed_events = require "features.removals.removed_events"

local LISTED_MAX = 50 -- The page size of `removed-events`. It is small because each row decodes the event's attributes.

--- Implements `removed-events`, which returns one page of the events that `restore-event` can bring back.
local function list(tx, req)
    local removals, last = removed_events.list(tx, req.after, LISTED_MAX)
    local rows = {}
    for i, removal in ipairs(removals) do
        local encoded = removed_events.attributes(tx, removal)
        local attributes = encoded ~= "" and json.decode(encoded) or {}
        local function text(name) return type(attributes[name]) == "string" and attributes[name] or nil end
        rows[i] = { event = removal.event, title = text "title", start = text "start", removed_at = removal.at,
            restorable_until = removed_events.restorable_until(removal), cancelled = removal.cancelled,
            production = text "production" }
    end
    return helpers.list(rows, last ~= nil, last and "removed-events --after " .. last)
end

return {
    command {
        name = "removed-events", group = "events", kind = "transaction", access = "operator", read = "local",
        staff_role = "manager",
        since = "0.3.0", response = "(RemovedEvent|More)[]",
        summary = "List the removed or cancelled events that can be restored",
        example = "removed-events",
        description = [[Lists the events that `remove-event --cancel-orders` removed in the last 7 days, and those
            that `cancel-event` called off in the last 10 minutes, sorted by ID. An event stays in the list until
            `restore-event` has restored all of it.]],
        options = { { "after", "string", means = "cursor", meta = "EVENT",
            help = "continue the list after this event" } },
        run = list,
    },
    command {
        name = "restore-event", group = "events", kind = "transaction", access = "operator",
        staff_role = "manager",
        since = "0.3.0", response = "EventRestored",
        summary = "Undo the removal of an event and its orders",
        example = "restore-event 1",
        description = [[Brings back an event that `remove-event --cancel-orders` removed in the last 7 days, with its
            settings, blocked seats, waiting list, waiting room, bookings and reservations. The bookings keep their IDs
            and ticket codes. Refunds for them that have not been paid out yet are no longer owed.

            For an event that `cancel-event` called off, the command runs one step of `uncancel-event`.

            A large event is restored [in steps](steps.md), and stays closed until `restored` is true.]],
        args = { { "id", "string", means = "removed_event", meta = "EVENT", help = "the removed event's ID" } },
        errors = {
            NOTFOUND = "`removed-events` does not list the event, or its chart was removed.",
            CONFLICT = "Another event has this ID.",
        },
        run = bringing_back.run,
        again = function(tx, req)
            local left = removed_events.get(tx, req.id)
            return { event = req.id, restored = not left, next = left and "restore-event " .. req.id,
                total = left and left.total, total_settlement = left and left.settlement }
        end,
    },
}
