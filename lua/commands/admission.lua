--- The check-in commands `admit` and `admissions`. engine/admissions.lua describes what they store.
local helpers = require "engine.order_helpers"

-- The module is loaded on use, because a copy of this file must load on older nodes that lack it.
local function admissions() return require "engine.admissions" end

-- Formats milliseconds since 1970 as "2026-05-01T19:42:10Z".
local function format_time(ms)
    local calendar, seconds = require "engine.calendar", ms // 1000
    local year, month, day = calendar.date(seconds // 86400)
    return ("%04d-%02d-%02dT%02d:%02d:%02dZ"):format(year, month, day, seconds // 3600 % 24, seconds // 60 % 60,
        seconds % 60)
end

--- Returns the event that the request is about. If the order spans several events, the request must name one.
local function event_of(req)
    if req.event then return req.event end
    if #req.seats > 0 then return req.seats[1].event end
    local event = req.order.seats[1].event
    for _, place in ipairs(req.order.seats) do
        if place.event ~= event then
            deny { code = "BADARG", message = "the order spans several events",
                hint = ("specify one, for example --event %s"):format(event.id) }
        end
    end
    return event
end

-- Returns the places that the request names, or else all of the order's places at the event.
local function places_of(req, event)
    if #req.seats > 0 then
        local _, found = helpers.without(req.order, req.seats)
        return found
    end
    local out = {}
    for _, place in ipairs(req.order.seats) do
        if place.event == event then out[#out + 1] = place end
    end
    if #out == 0 then
        deny { code = "NOTFOUND", message = ("the order has no seat at event %s"):format(event.id),
            hint = "its seats are: " .. helpers.words(req.order.seats) }
    end
    return out
end

--- Builds the response: the order's tickets for one event and their check-in status. The order's ID is raw JSON,
--- because otherwise the engine would respond to a repeated request with the order itself.
local function admission_status(tx, order, event, admitted)
    local out = { order = tx:raw(json.encode(order.id)), event = event.id, customer = order.customer,
        places = 0, admitted = 0, seats = json.list {} }
    for _, place in ipairs(order.seats) do
        if place.event == event then
            local one = admitted[admissions().key(place)]
            out.places, out.admitted = out.places + place.count, out.admitted + (one and one.count or 0)
            out.seats[#out.seats + 1] = { seat = place.label, type = place.type, category = place.category,
                count = place.area and place.count or nil, admitted = one and one.count or 0,
                admitted_at = one and one.at, door = one and one.door }
        end
    end
    return out
end

-- Rejects a ticket that was already used. The error says when and where, and which tickets are still unused.
local function deny_used_ticket(order, event, admitted, place, one)
    local left = {}
    for _, other in ipairs(order.seats) do
        local used = admitted[admissions().key(other)]
        local count = other.count - (used and used.count or 0)
        if other.event == event and count > 0 then
            left[#left + 1] = other.seat and other.label
                or ("%s*%d%s"):format(other.label, count, other.type and "=" .. other.type or "")
        end
    end
    deny { code = "CONFLICT", seat = place.seat or place.area.label,
        message = ("SEAT was admitted at %s%s"):format(format_time(one.at), one.door and ", door " .. one.door or ""),
        hint = #left > 0 and ("not admitted yet: %s"):format(table.concat(left, " "))
            or "each ticket can be used only once; admit --undo reverts a check-in" }
end

local function check_in(tx, req, event, places, admitted)
    for _, place in ipairs(places) do
        local key = admissions().key(place)
        local one = admitted[key]
        if one and one.count + place.count > admissions().places_of(req.order.seats, key) then
            deny_used_ticket(req.order, event, admitted, place, one)
        end
    end
    for _, place in ipairs(places) do
        local key = admissions().key(place)
        local before = admitted[key] and admitted[key].count or 0
        admitted[key] = { at = tx.now, door = req.door, count = before + place.count }
    end
end

local function undo_check_in(places, admitted)
    for _, place in ipairs(places) do
        local one = admitted[admissions().key(place)]
        if one then one.count = math.max(0, one.count - place.count) end
    end
end

local DOOR_BYTES_MAX = 64

local function admit(tx, req)
    local order = req.order
    if req.door and (#req.door > DOOR_BYTES_MAX or req.door:find "%c") then
        deny { code = "BADARG", message = ("--door must be a name of at most %d bytes"):format(DOOR_BYTES_MAX) }
    end
    helpers.need_live(order)
    if order.status == "held" then
        deny { code = "CONFLICT", message = "the order is only held, so its tickets are not valid yet",
            hint = ("confirm %s"):format(order.id) }
    end
    local event = event_of(req)
    local places, admitted = places_of(req, event), admissions().read(tx, order)
    if req.undo then
        undo_check_in(places, admitted)
    else
        check_in(tx, req, event, places, admitted)
    end
    admissions().write(tx, order, admitted)
    return admission_status(tx, order, event, admitted)
end

--- Lists the orders that have check-ins, in the order of sale. With --order, returns that order even if it has none.
local function list_admitted(tx, req)
    if req.order then
        return json.list { admission_status(tx, req.order, req.event, admissions().read(tx, req.order)) }
    end
    local list, last, more = {}, nil, false
    for order in tx:each_order { event = req.event, status = "booked", after = req.after } do
        if #list == helpers.LIST_MAX or tx:used() >= 50 then
            more = true
            break
        end
        last = order.id
        local one = admission_status(tx, order, req.event, admissions().read(tx, order))
        if one.admitted > 0 then list[#list + 1] = one end
    end
    return helpers.list(list, more, more and ("admissions %s --after %s"):format(req.event.id, last))
end

return {
    command {
        name = "admit", group = "orders", kind = "transaction", access = "operator",
        since = "0.2.0", response = "Admission",
        summary = "Check in the tickets of a booked order",
        example = "admit 7H2K A1 A2 --door north",
        description = [[Records that ticket holders have entered. Each ticket is admitted only once, whichever door and
            node it is presented to. A second attempt fails and reports when and where the ticket was first used.]],
        args = {
            { "order", "order", help = "the order's ID" },
            { "seats", "seat", many = true, optional = true, help = "only these seats; defaults to all" },
        },
        options = {
            { "event", "event", meta = "E", help = "the event, if the order spans several" },
            { "door", "string", meta = "NAME", help = "the name of the entrance, up to 64 bytes" },
            { "undo", "bool", help = "undo the check-in, so that the tickets are valid again" },
        },
        errors = {
            BADARG = "The order spans several events and none is specified, or the door name is invalid.",
            NOTFOUND = "The order does not exist, or it does not include the seat or the event.",
            EXPIRED = "The order is a hold that has expired.",
            CONFLICT = "A ticket was already admitted, or the order is not booked.",
        },
        run = admit,
        again = function(tx, req)
            return admission_status(tx, req.order, event_of(req), admissions().read(tx, req.order))
        end,
    },
    command {
        name = "admissions", group = "orders", kind = "transaction", access = "operator", read = "local",
        since = "0.2.0", response = "Admissions",
        summary = "List the check-ins of an event",
        example = "admissions 1",
        description = [[Lists the booked orders of an event that have at least one admitted ticket, in the order in
            which they were sold.]],
        args = { { "event", "event", help = "the event's ID" } },
        options = {
            { "order", "order", help = "only this order, even if none of its tickets is admitted" },
            { "after", "string", meta = "ORDER", help = "continue the list after this order" },
        },
        errors = { NOTFOUND = "The event or the order does not exist." },
        run = list_admitted,
    },
}
