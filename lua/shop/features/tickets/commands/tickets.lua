--- The commands that show and replace ticket codes: tickets, ticket and reissue.
local details = require "features.tickets.details"

local function door_lists() return require "features.tickets.door_lists" end
local function scans() return require "features.tickets.scans" end

local STAFF = { operator = true, admin = true }

--- Checks that the caller may see the order's ticket codes. An order's ID appears in links and messages, so knowing the
--- ID is not enough: the request must also name the order's customer. Staff may omit the customer. So may guests of the
--- shop, because the engine has already checked that the guest owns the order.
local function check_owner(tx, req)
    if req.customer and req.customer ~= req.order.customer then
        deny { code = "NOPERM", message = "the order belongs to another customer" }
    elseif not req.customer and not STAFF[tx.user.access] and not tx.user.guest then
        deny { code = "NOPERM", message = "only an operator can get ticket codes without --customer",
            hint = "name the order's customer with --customer" }
    end
end

-- Implements `tickets`, which lists an order's tickets and whether each was admitted.
local function list_tickets(tx, req)
    check_owner(tx, req)
    local order, tickets = req.order, req.order.tickets
    -- check_ins[i] is the time and door of the i-th ticket's check-in, or nil if that ticket is unused.
    local check_ins = #tickets > 0 and scans().entries(tx, order, require("engine.admissions").read(tx,
        order)) or {}
    for i, ticket in ipairs(details.add(tx, order, tickets)) do ticket.admitted = check_ins[i] ~= nil end
    -- Return the order's ID as raw JSON, which looks like a normal string to the client. With a Lua string in the field
    -- `order`, a retried request would get the order's details instead of this list of tickets.
    return { order = tx:raw(json.encode(order.id)), status = order.status, tickets = tickets }
end

--- Implements `ticket`, which returns the event and seat of a ticket code, and the status of its order.
local function find_ticket(tx, req)
    local order, position = scans().find_old(tx, req, true)
    if not order then order, position = scans().find(tx, req.code) end
    if not position then return { order = order.id, status = order.status } end -- The code is the order's own ID.
    local place = scans().places(order)[position]
    -- The holder of one ticket must not learn the order's ID, because anyone with that ID can view the whole order.
    local found = { order = not tx.user.guest and order.id or nil, status = order.status }
    found.position = not tx.user.guest and position or nil
    local removed = (tx:order_field(order, "removed_places") or {})[position] -- Such a place cannot be read.
    if removed and removed.event then
        found.event, found.seat = removed.event, removed.seat
    else
        found.event, found.seat, found.type = place.event.id, place.label, place.type
    end
    return details.add(tx, order, { [position] = found })[position]
end

local ORDER = { "order", "order", help = "the order's ID" }
local CUSTOMER = { "customer", "customer", selects = true,
    help = "the order's customer; required below the access level operator" }
local NOPERM = "The order belongs to another customer, or a client omitted `--customer`."

return {
    command {
        name = "tickets", group = "orders", kind = "transaction", access = "client", read = "linearizable",
        since = "0.3.0", response = "Tickets",
        summary = "Show the ticket codes of an order",
        example = "tickets 7H2K",
        description = [[Lists one ticket for each seat and each standing place of a booked order. A ticket's code admits
            one person, so show it only to the order's customer. The list is empty if the order is not booked.]],
        args = { ORDER },
        options = { CUSTOMER },
        guest = { args = { "order" }, order = "order", priority = "high" },
        errors = { NOTFOUND = "The order does not exist.", NOPERM = NOPERM },
        run = list_tickets,
    },
    command {
        name = "ticket", group = "orders", kind = "transaction", access = "operator", read = "linearizable",
        staff_role = "door",
        since = "0.3.0", secret = true, response = "FoundTicket",
        summary = "Find the order and the seat of a ticket code",
        example = "ticket HF9F9-ZR5BX-Z3PSX-4VPZA",
        description = [[Looks up a ticket code as `scan` does, without admitting anyone.]],
        args = { { "code", "string", secret = true, means = "ticket", help = "the ticket's code" } },
        options = { { "event", "event", selects = true,
            help = "the event, if several have imported tickets with this barcode" } },
        guest = { args = { "code" }, access = "operator", priority = "high" },
        errors = {
            NOTFOUND = "No ticket has this code.",
            DENIED = "The code is void, or it is the ID of an order that has ticket codes.",
        },
        run = find_ticket,
    },
    command {
        name = "reissue", group = "orders", kind = "transaction", access = "client",
        since = "0.3.0", response = "Tickets",
        summary = "Replace the ticket codes of an order",
        example = "reissue 7H2K",
        description = [[Gives every ticket of a booked order a new code, for example after the customer has lost the
            tickets. The old codes become void. A ticket that has already been admitted stays used.]],
        args = { ORDER },
        options = { CUSTOMER },
        errors = {
            NOTFOUND = "The order does not exist.",
            NOPERM = NOPERM,
            CONFLICT = "The order is not booked.",
        },
        run = function(tx, req)
            check_owner(tx, req)
            tx:reissue(req.order)
            door_lists().touch(tx, req.order)
            return list_tickets(tx, req)
        end,
        again = list_tickets,
    },
}
