--- The commands `block` and `unblock`, which withhold seats from sale and put them back on sale.

--- Builds the response of `block` or `unblock`, which lists the request's seats with their new `status`.
local function answer(req, status)
    local seats = json.list {}
    for i, place in ipairs(req.seats) do
        seats[i] = { event = place.event.id, seat = place.label, count = place.area and place.count }
    end
    return { event = req.event.id, status = status, seats = seats, reason = req.reason }
end

local function args_with(kind)
    return {
        { "event", "event", help = "the event's ID" },
        { "seats", "seat", means = kind, many = true, help = "the seats, such as A1, A1..A8 or FLOOR*3" },
    }
end

return {
    command {
        name = "block", group = "events", kind = "transaction", access = "operator",
        staff_role = "cashier",
        since = "0.1.0", response = "Blocked",
        summary = "Withhold free seats from sale",
        example = "block 1 A1 A2 --reason broken",
        description = [[Blocks seats at one event, for example for a camera or because they are broken. Blocked seats
            cannot be held or booked until they are unblocked. Of a standing area, that many more places stay off sale.
            They keep no reason.]],
        args = args_with "free_seat",
        options = { { "reason", "string", means = "text", help = "why the seats are blocked; shown to operators" } },
        errors = {
            NOTFOUND = "The event or a seat does not exist.",
            TAKEN = "A seat is held or booked, or an area has too few free places.",
        },
        run = function(tx, req)
            for _, place in ipairs(req.seats) do
                if place.area then require("features.events.house_seats").prune(tx, place.event) end
            end
            tx:block(req.seats, req.reason)
            return answer(req, "blocked")
        end,
        again = function(_, req) return answer(req, "blocked") end,
    },
    command {
        name = "unblock", group = "events", kind = "transaction", access = "operator",
        staff_role = "cashier",
        since = "0.1.0", response = "Blocked",
        summary = "Put blocked seats back on sale",
        example = "unblock 1 A1 A2",
        description = [[Makes blocked seats free again. If the event has a waiting list, the seats are first offered to
            the customers on that list. In a standing area, house seats are unblocked last.]],
        args = args_with "blocked_seat",
        options = {
            { "reason", "string", means = "text", help = "why the seats are unblocked; only recorded in the log" },
        },
        errors = {
            NOTFOUND = "The event or a seat does not exist.",
            CONFLICT = "A seat is not blocked, or an area has fewer blocked places.",
        },
        run = function(tx, req)
            tx:unblock(req.seats)
            return answer(req, "free")
        end,
        again = function(_, req) return answer(req, "free") end,
    },
}
