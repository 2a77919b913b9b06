--- The commands of the waiting room: join, place, waiting-room, set-waiting-room and draw.
local audit = require "features.access.audit"
local data = require "features.waiting_room.data"
local flow = require "features.waiting_room.flow"
local report = require "features.waiting_room.report"
local visit = require "features.waiting_room.visit"

local LIMIT_MAX = 1000000

local function status(tx, req) return report.status(tx, req.event) end

--- Returns the value to store for a limit that staff can override: `given`, or `current` if the option was omitted. If
--- `given` is 0, it returns nil, so that the policy's value applies again.
local function changed_limit(name, given, current)
    if not given then return current end
    if given < 0 or given > LIMIT_MAX then
        deny { code = "BADARG", message = ("--%s must be from 1 to %d, or 0 for the policy's value")
            :format(name, LIMIT_MAX) }
    end
    return given > 0 and given or nil
end

--- Implements `set-waiting-room`, which pauses or resumes a room, or changes its limits.
local function set_room(tx, req)
    if req.pause and req.resume then deny { code = "BADARG", message = "give either --pause or --resume" } end
    if not (req.rate or req.active or req.pause or req.resume) then
        deny { code = "BADARG", message = "nothing to set", hint = "give --rate, --active, --pause or --resume" }
    end
    local settings, sale_opens_at = visit.settings(tx, req.event)
    local room = data.load(tx, req.event.id)
    room.rate = changed_limit("rate", req.rate, room.rate)
    room.active_max = changed_limit("active", req.active, room.active_max)
    if req.pause then room.paused = true end
    if req.resume then room.paused = nil end
    audit.record(tx, "date", "changed", req.event.id, { room_rate = room.rate or settings.rate,
        room_active = room.active_max or settings.active, room_paused = room.paused or false })
    room.marks = nil -- Discard the measurements of how fast the queue moves, as they no longer apply.
    -- Apply the new limits now, which may let more visitors in from the queue.
    flow.advance(tx, req.event, room, settings, sale_opens_at)
    return status(tx, req)
end

local EVENT = { "event", "event", help = "the event's ID" }
local CUSTOMER = { "customer", "customer", help = "the customer's ID" }
local NO_ROOM = "The event does not exist or has no waiting room."
local NO_OPENING = "The time of the opening cannot be determined."

return {
    command {
        name = "join", group = "orders", kind = "transaction", access = "client",
        since = "0.3.0", response = "QueuePlace",
        summary = "Join the waiting room of an event",
        example = "join 1 ann",
        description = [[Adds a customer to the event's waiting room. Customers who join before the opening get their
            positions in a draw, and later ones queue behind them. If nobody is waiting, the customer may be admitted
            at once. If the customer is already waiting or admitted, `join` works like the command `place`. A customer
            whose time to buy has run out joins again at the back of the queue.]],
        args = { EVENT, CUSTOMER },
        options = {
            { "code", "string", secret = true, means = "code", many = true,
                help = "a presale or invitation code that the policy checks" },
        },
        guest = { args = { "event", "code" }, customer = "customer" },
        errors = { NOTFOUND = NO_ROOM, CONFLICT = NO_OPENING, DENIED = "A rule does not let the customer join.",
            LIMIT = "The waiting room is full." },
        run = visit.join,
        again = visit.again,
    },
    command {
        name = "place", group = "orders", kind = "transaction", access = "client",
        since = "0.3.0", response = "QueuePlace",
        summary = "Show a customer's position in the waiting room, and claim the turn",
        example = "place 1 ann",
        description = [[Returns a customer's status in the waiting room. If the customer's turn has come, the command
            also admits the customer, who may then buy until the time `until_ms` in the response. Every `place` request
            goes to the leader. If there are many visitors, poll `waiting-room` instead, and send `place` only once the
            field `called` in that response has reached the customer's position.]],
        args = { EVENT, CUSTOMER },
        -- A visitor whose turn has come is skipped if this request fails for too long.
        guest = { args = { "event" }, customer = "customer", priority = "high" },
        errors = { NOTFOUND = NO_ROOM, CONFLICT = NO_OPENING },
        run = visit.place,
        again = visit.again,
    },
    command {
        name = "waiting-room", group = "events", kind = "transaction", access = "public", read = "local",
        since = "0.3.0", response = "WaitingRoom",
        summary = "Show the state of an event's waiting room",
        example = "waiting-room 1",
        description = [[Shows how far the waiting room's queue has moved, how many tickets are left, and the prices. The
            response is the same for every visitor. For requests under `/shop/`, a node reuses the response for one
            second, and HTTP caches may keep it for two more seconds.]],
        args = { EVENT },
        -- The response comes from memory, so serving it is as cheap as rejecting it.
        guest = { args = { "event" }, access = "public", shared = true, priority = "always" },
        errors = { NOTFOUND = NO_ROOM, CONFLICT = NO_OPENING },
        run = status,
    },
    command {
        name = "set-waiting-room", group = "events", kind = "transaction", access = "operator",
        staff_role = "manager",
        since = "0.3.0", response = "WaitingRoom",
        summary = "Pause a waiting room, or change how fast it admits buyers",
        example = "set-waiting-room 1 --rate 500",
        description = [[Changes the settings of an event's waiting room without deploying a new policy. While the
            waiting room is paused, visitors can still join, and visitors whose turn has already come can still buy.]],
        args = { EVENT },
        options = {
            { "rate", "int", meta = "N", help = "the visitors to call per minute; 0 restores the policy's value" },
            { "active", "int", meta = "N", help = "the most buyers at once; 0 restores the policy's value" },
            { "pause", "bool", help = "stop calling visitors" },
            { "resume", "bool", help = "call visitors again" },
        },
        errors = { BADARG = "No option is given, or a value is out of range.", NOTFOUND = NO_ROOM,
            CONFLICT = NO_OPENING },
        run = set_room,
        again = status,
    },
    command {
        name = "draw", group = "events", kind = "transaction", access = "public", read = "local",
        since = "0.3.0", response = "DrawList",
        summary = "List the entries of a waiting room's draw",
        example = "draw 1",
        description = [[Returns up to 1,000 entries from the list of visitors in a waiting room's draw. `verify-draw`
            checks this list. Before the waiting room opens, the list is still growing, and the response does not
            include the draw's seed.]],
        args = { EVENT },
        options = {
            { "after", "int", meta = "N", help = "continue the list after this many entries" },
            { "token", "string", means = "token", help = "also report whether this cluster has signed the token" },
        },
        guest = { args = { "event", "after", "token" }, access = "public", shared = true },
        errors = { BADARG = "`--after` is negative.", NOTFOUND = NO_ROOM, CONFLICT = NO_OPENING },
        run = report.list,
    },
}
