--- The commands for doors that work offline: doors, door-conflicts, set-gates, release-door and sync-door.
local helpers = require "engine.order_helpers"

local function audit() return require "features.access.audit" end
local function door_lists() return require "features.tickets.door_lists" end
local function doors() return require "features.tickets.doors" end
local function offline_scans() return require "features.tickets.offline_scans" end

local CONFLICTS_PER_PAGE, SECRET_BYTES_MIN = 500, 16

local function show(tx, req)
    local plan = doors().load(tx, req.event.id)
    for _, door in ipairs(plan.doors) do door.device = nil end
    return { event = plan.event, strict = plan.strict, overridden = plan.overridden, doors = plan.doors,
        conflicts = plan.conflicts }
end

local function list_conflicts(tx, req)
    local list, after = offline_scans().conflicts(tx, req.event.id, req.after, CONFLICTS_PER_PAGE)
    return helpers.list(list, after ~= nil, after and ("door-conflicts %s --after %s"):format(req.event.id, after))
end

local function set_gates(tx, req)
    local plan = doors().load(tx, req.event.id)
    doors().set_gates(plan, req.event, req.gates)
    doors().save(tx, plan)
    audit().record(tx, "date", "changed", plan.event, { gates = table.concat(req.gates, "; ") })
    return show(tx, req)
end

local function release(tx, req)
    if not (req.reason or ""):find "%S" then
        deny { code = "BADARG", message = "releasing a door needs a reason", hint = "add --reason" }
    end
    local plan = doors().load(tx, req.event.id)
    local door = doors().find(plan, req.door)
    if not door or not door.device then
        return deny { code = "NOTFOUND", message = ("the door '%s' has no device"):format(req.door) }
    end
    doors().vacate(plan, door)
    plan.overridden = true
    doors().save(tx, plan)
    audit().record(tx, "override", "revoked", plan.event, { door = req.door, reason = req.reason })
    return show(tx, req)
end

local function sync(tx, req)
    doors().check_name(req.door)
    if #req.device < SECRET_BYTES_MIN then
        deny { code = "BADARG", message = ("a device's secret must have at least %d bytes"):format(SECRET_BYTES_MIN) }
    elseif #req.scans > 0 and req.step ~= "upload" then
        deny { code = "BADARG", message = "only the step upload takes scans" }
    end
    local plan, device, out = doors().load(tx, req.event.id), doors().hash(req.device), {}
    if req.step == "join" then doors().join(plan, req.door, device) end
    -- A released device can still hand in its scans.
    if req.step == "upload" then out.accepted = offline_scans().record(tx, plan, req.door, device, req.scans) end
    local door = doors().find(plan, req.door)
    if door and door.device == device then
        door.seen_at = tx.now
        if req.step == "list" then
            out.orders, out.after = door_lists().page(tx, plan, req)
            out.scan_form = require("features.tickets.old_codes").form(tx, req.event.id)
            out.reentry_ms = require("features.tickets.reentry").wait_ms(tx)
            local _, takes = tx:replacement "admit" -- Such a device sends --tap, which a policy's `admit` may lack.
            out.takes_counts = not takes or takes.tap or nil
        end
        if req.step == "leave" then doors().vacate(plan, door) end
    end
    doors().save(tx, plan)
    out.active, out.now, out.conflicts = door ~= nil and door.device == device, tx.now, plan.conflicts
    return out
end

local EVENT = { "event", "event", help = "the event's ID" }
local DOOR = { "door", "string", means = "door", help = "the name of the entrance" }

return {
    command {
        name = "doors", group = "events", kind = "transaction", access = "operator", read = "linearizable",
        staff_role = "door", since = "0.4.0", response = "Doors",
        summary = "Show the gates and the offline devices of an event",
        example = "doors 1",
        description = "Lists the doors that work offline, and when the device of each one last synchronized.",
        args = { EVENT },
        errors = { NOTFOUND = "The event does not exist." },
        run = show,
    },
    command {
        name = "door-conflicts", group = "events", kind = "transaction", access = "operator", read = "linearizable",
        staff_role = "door", since = "0.4.0", response = "DoorConflicts",
        summary = "List the used or void tickets that were admitted offline",
        example = "door-conflicts 1",
        description = [[Lists the conflicts that were found when devices came back online, oldest first. They are kept
            for 30 days after the event and the last use of its doors.]],
        args = { EVENT },
        options = { { "after", "string", means = "cursor", meta = "CURSOR",
            help = "continue the list after this position" } },
        errors = { NOTFOUND = "The event does not exist." },
        run = list_conflicts,
    },
    command {
        name = "set-gates", group = "events", kind = "transaction", access = "operator",
        since = "0.4.0", response = "Doors",
        summary = "Give each ticket one gate, so that it admits once even offline",
        example = "set-gates 1 north south",
        description = [[Turns on strict mode, or turns it off if no gate is given. An order belongs to one of the gates
            that name the section or standing area of its first ticket. The other orders are shared among the gates that
            name none, or else among all gates.]],
        args = { EVENT, { "gates", "string", selects = true, means = "door", many = true, optional = true,
            meta = "GATE",
            help = "a gate's name, or NAME=SECTION,SECTION" } },
        errors = {
            BADARG = "A name is invalid or repeated, a section does not exist, or there are more than 100 gates.",
            NOTFOUND = "The event does not exist.",
            CONFLICT = "A door has a device.",
        },
        run = set_gates,
        again = show,
    },
    command {
        name = "release-door", group = "events", kind = "transaction", access = "operator",
        since = "0.4.0", response = "Doors",
        summary = "Take a door from a lost device",
        example = "release-door 1 north --reason lost",
        description = [[Lets another device take the door, and until then lets every online door admit its tickets.
            These tickets can then be admitted twice, because the lost device may have scans that it has not sent.]],
        args = { EVENT, DOOR },
        options = { { "reason", "string", means = "text", help = "why, for the audit trail; required" } },
        errors = { BADARG = "The reason is missing.", NOTFOUND = "The event or the door's device does not exist." },
        run = release,
        again = show,
    },
    command {
        name = "sync-door", group = "events", kind = "transaction", access = "operator",
        staff_role = "door", since = "0.4.0", response = "DoorSync", audience = "pages",
        summary = "Exchange tickets and scans with a device that works offline",
        example = "sync-door 1 north 6f1c0b7e52a94d38 join",
        description = [[The door page runs this command. `join` gives the door to the device, `list` returns a page of
            tickets, `upload` records offline scans, and `leave` frees the door. A device must upload all its scans
            before it lists, leaves or checks in online. Every step is safe to repeat with a new request ID.]],
        args = { EVENT, DOOR,
            { "device", "string", means = "token", secret = true, help = "a random secret that the device has chosen" },
            { "step", { "join", "list", "upload", "leave" }, help = "what to do" },
            { "scans", "string", means = "internal", many = true, optional = true, meta = "SCAN",
                help = "HASH@TIME in ms, and then + for the order's card, * for no code, or - for an undo" },
        },
        options = {
            { "since", "int", help = "list only the orders that have changed since this time in ms" },
            { "after", "string", means = "cursor", meta = "CURSOR", help = "the `after` of the previous page" },
        },
        errors = {
            BADARG = "The name, the secret or a scan is invalid, or the event has 100 doors.",
            NOTFOUND = "The event or the gate does not exist.",
            CONFLICT = "The door has another device.",
        },
        run = sync,
    },
}
