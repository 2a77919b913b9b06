--- The kinds of arguments that name events and their seats.
local kinds = require "base.argument_kinds"

local function title_of(event)
    local attributes = type(event.attributes) == "table" and event.attributes or {}
    return tostring(attributes.title or attributes.name or attributes.movie or attributes.film or event.status)
end

local function events(call, given)
    return kinds.from_rows(kinds.rows_by_prefix(call, given, "events", "usher:complete-event"), "event", title_of)
end

--- Returns the `values` for an event's standing areas and its seats, or only those whose status is in the set `wanted`.
local function seats(wanted)
    return function(call, given)
        local event, values = kinds.event_of(call, given), {}
        local view = event and call("seats", event, "--full") or {}
        for _, row in ipairs(view.rows or {}) do
            for _, seat in ipairs(row.seats) do
                values[#values + 1] = (not wanted or wanted[seat.status])
                    and { text = seat.seat, help = wanted and seat.category or seat.status } or nil
            end
        end
        for _, area in ipairs(view.areas or {}) do
            local free = area.capacity - area.held - area.booked - (area.blocked or 0)
            values[#values + 1] = { text = area.area .. "*", help = ("%d free"):format(free), open = true }
        end
        return values
    end
end

local all_seats, free_seats = seats(), seats { free = true }

local function categories(call, given)
    local event, values = kinds.event_of(call, given), {}
    for i, name in ipairs((event and call("event", event) or {}).categories or {}) do values[i] = { text = name } end
    return values
end

--- The word may be a list such as "1,2". The events of one request share their currency.
local function currency(call, word)
    return (call("usher:event", "--linearizable", "--", word:match "^[^,]*") or {}).currency
end

---@type table<string, ArgumentKind>
return {
    event = { help = "an event's ID", values = events, currency = currency },
    attribute_value = { help = "an attribute and its value, as NAME=VALUE", examples = { "title=Arrival" } },
    attributes = { help = "an event's attributes", shape = "table<string, any>", examples = { '{"title":"Arrival"}' } },
    category = { help = "a category of seats", values = categories },
    seat = { help = "a seat of the order, or else of the event",
        values = function(call, given) return given.order and {} or all_seats(call, given) end },
    free_seat = { help = "a free seat", narrows = "seat", values = free_seats },
    blocked_seat = { help = "a blocked seat", narrows = "seat", values = seats { blocked = true } },
    taken_seat = { help = "a held or booked seat", narrows = "seat", values = seats { held = true, booked = true } },
    own_or_free_seat = { values = free_seats },
}
