--- Defines the commands of the older Python reservation console. A showtime is an event, and each command calls Usher's
--- own commands with the caller's permissions. Every node loads this file automatically.
---
--- The file is also an example of how to add commands: write a file like this one, list it under `scripts` in the
--- profile, and run `scripts reload`.
usher "0.8"

--- Returns the event IDs that start with `prefix`, for tab completion.
local function showtime_ids(prefix)
    local out = {}
    for event in usher.each("events", { limit = 1000 }) do
        if event.event:sub(1, #prefix) == prefix then out[#out + 1] = event.event end
    end
    return out
end

--- Returns an event's attributes as a table, which is empty if there are none.
local function attributes(event)
    local value = event.attributes
    if type(value) == "string" then value = json.decode(value) end
    return type(value) == "table" and value or {}
end

local SHOWTIME = { "showtime", "event", help = "the showtime's ID",
    complete = function(_, prefix) return showtime_ids(prefix) end }

--- Calls a write command with the caller's request ID, so that a retried request takes effect only once.
local function write(ctx, name, arguments)
    arguments.request = ctx.request
    return usher[name](arguments)
end

--- Adds a showtime as an event, and returns a confirmation text.
local function add_showtime(ctx, req)
    local about = { title = req.movie, time = req.time }
    local event, message, code, hint = write(ctx, "add_event", { req.showtime, req.theater,
        attributes = next(about) and about or nil })
    if not event then return nil, message, code, hint end
    return ("Showtime %s added: %d seats; next: get-state %s"):format(req.showtime, event.counts.free, req.showtime)
end

--- Removes a showtime's event, and returns a confirmation text.
local function remove_showtime(ctx, req)
    local done, message, code, hint = write(ctx, "remove_event", { req.showtime })
    if not done then return nil, message, code, hint end
    return ("Showtime %s removed"):format(req.showtime)
end

--- Returns an event's start in its own time zone, such as "2026-05-04 19:30", or nil if it has none.
local function start_of(event)
    local start = event.starts_at and require("usher.time").date(event.starts_at + (event.utc_offset_ms or 0))
    return start and ("%s %02d:%02d"):format(start.date, start.hour, start.minute)
end

--- Returns a table that lists every event as a showtime.
local function get_showtimes()
    local list = json.list()
    for event in usher.each("events") do
        local about = attributes(event)
        list[#list + 1] = { id = event.event, movie = about.title, time = about.time or start_of(event),
            theater = about.theater or event.chart, free = event.counts.free,
            reserved = event.counts.held + event.counts.booked }
    end
    return list, { columns = { "id", "movie", "time", "theater", "free", "reserved" } }
end

--- Books seats for a showtime, and returns a confirmation text.
local function reserve_seat(ctx, req)
    local order, message, code, hint = write(ctx, "book", { req.showtime, req.user,
        table.unpack(req.seats) })
    if not order then return nil, message, code, hint end
    local seats = {}
    for i, seat in ipairs(order.seats) do seats[i] = seat.label end
    return ("Seat%s %s of showtime %s %s%s reserved for %s, order %s"):format(#seats > 1 and "s" or "",
        table.concat(seats, ", "), req.showtime, #seats > 1 and "are" or "is", order.already and " already" or "",
        req.user, order.id)
end

--- Lists the taken seats of one showtime, or of all showtimes.
local function get_state(_, req)
    local ids, state = { req.showtime }, json.list()
    if not req.showtime then
        for event in usher.each("events") do ids[#ids + 1] = event.event end
    end
    for i, id in ipairs(ids) do
        local seats, message, code, hint = usher.seats { id }
        if not seats then return nil, message, code, hint end
        state[i] = { showtime = id, reservedSeats = seats.taken, free = seats.counts.free, index = seats.index }
    end
    return state, { columns = { "showtime", "free", "reservedSeats" } }
end

--- Returns the newest log entries as text, one per line. A row with `more` gives the command for the next page.
local function get_logs(_, req)
    local rows, message, code, hint = usher.log { limit = req.count }
    if not rows then return nil, message, code, hint end
    local lines = {}
    for i, row in ipairs(rows) do
        lines[i] = row.more and "more: " .. row.next or ("%d: %s"):format(row.index, row.what)
    end
    return table.concat(lines, "\n")
end

--- Returns the newest log entries as data, without formatting them.
local function get_raw_logs(_, req) return usher.log { limit = req.count } end

--- Returns the node's status with the field names of the older Python reservation console.
local function get_node_status()
    local status, message, code, hint = usher.call("status")
    if not status then return nil, message, code, hint end
    local out = {
        self = status.address, state = status.role, leader = status.leader, raft_term = status.term,
        commit_idx = status.commit, last_applied = status.applied, log_len = status.last,
        uptime = status.uptime_ms // 1000, version = status.version, partner_nodes_count = 0,
    }
    for _, node in ipairs(usher.call("nodes") or {}) do
        if node.address ~= status.address then
            out.partner_nodes_count = out.partner_nodes_count + 1
            out["partner_node_status_server_" .. node.address] = node.reachable and 2 or 0 -- The old console's codes.
        end
    end
    return out
end

local COUNT = { "count", "int", default = "20", help = "the number of entries" }

--- Defines a node command in the group "classic".
local function classic(definition)
    definition.kind, definition.group, definition.since = "node", "classic", "0.1.0"
    return command(definition)
end

return {
    classic {
        name = "add-showtime", access = "operator", response = "string",
        summary = "Add a showtime", superseded = "add-event",
        example = "add-showtime 42 hall Metropolis 2026-05-01T20:00",
        description = "Adds an event with the attributes `title` and `time`, and returns a confirmation message.",
        args = {
            { "showtime", "string", means = "id", help = "the new showtime's ID" },
            { "theater", "string", means = "chart_or_plan",
                help = [=[a chart's ID, or rows such as [{"row":"A","seats":10}]]=] },
            { "movie", "string", means = "text", optional = true, help = "the movie's title" },
            { "time", "string", means = "text", optional = true, help = "the time of the showing, as free text" },
        },
        errors = { NOTFOUND = "The chart does not exist.", CONFLICT = "An event with this ID already exists." },
        run = add_showtime,
    },
    classic {
        name = "remove-showtime", access = "operator", response = "string",
        summary = "Remove a showtime that has no reservations", superseded = "remove-event",
        example = "remove-showtime 1",
        description = "Removes an event, and returns a confirmation message.",
        args = { SHOWTIME },
        errors = { NOTFOUND = "The event does not exist.", CONFLICT = "The event has held or booked orders." },
        run = remove_showtime,
    },
    classic {
        name = "get-showtimes", access = "public", response = "Showtime[]",
        in_dry_run = "run",
        summary = "List the showtimes with their seat counts", superseded = "events",
        example = "get-showtimes",
        description = "Lists all events. Held and booked seats both count as reserved.",
        run = get_showtimes,
    },
    classic {
        name = "reserve-seat", access = "client", response = "string",
        summary = "Book seats of a showtime for a user", superseded = "book",
        example = "reserve-seat 1 ann A1",
        description = "Books seats immediately, and returns a message that includes the order's ID.",
        args = {
            SHOWTIME,
            { "user", "customer", help = "the customer's ID" },
            { "seats", "string", means = "free_seat", many = true, meta = "SEAT", help = "the seats, such as A1" },
        },
        errors = {
            NOTFOUND = "The event or a seat does not exist.",
            TAKEN = "A seat is not free.",
            LIMIT = "The request exceeds a limit of the policy.",
            DENIED = "A rule rejects the request, or the event is closed.",
        },
        run = reserve_seat,
    },
    classic {
        name = "get-state", access = "public", response = "ShowtimeState[]",
        in_dry_run = "run",
        summary = "Show the taken seats of one or all showtimes", superseded = "seats",
        example = "get-state 1",
        description = "Returns one row for each event, with every seat that is not free.",
        args = { { "showtime", "event", selects = true, optional = true,
            help = "the showtime's ID; defaults to all showtimes",
            complete = function(_, prefix) return showtime_ids(prefix) end } },
        errors = { NOTFOUND = "The event does not exist." },
        run = get_state,
    },
    classic {
        name = "get-logs", access = "operator", response = "string",
        in_dry_run = "run",
        summary = "Show the newest log entries as text", superseded = "log",
        example = "get-logs 5",
        description = "Returns one line for each transaction in the newest entries of the replicated log.",
        args = { COUNT },
        errors = { BADARG = "The count is not between 1 and 1000." },
        run = get_logs,
    },
    classic {
        name = "get-raw-logs", access = "operator", response = "(LogEntry|More)[]",
        in_dry_run = "run",
        summary = "Show the newest log entries with all fields", superseded = "log",
        example = "get-raw-logs 5",
        description = "Returns the same rows as `log --limit COUNT`.",
        args = { COUNT },
        errors = { BADARG = "The count is not between 1 and 1000." },
        run = get_raw_logs,
    },
    classic {
        name = "get-node-status", access = "operator", about_node = "reports", response = "ClassicStatus",
        in_dry_run = "run",
        summary = "Show this node's status with the classic field names", superseded = "status",
        example = "get-node-status",
        description = "Returns the status of the receiving node, with the field names of the older console.",
        run = get_node_status,
    },
}
