--- The response types for events and their seats.
local declare = require "node.api.declare"
local section, alias, object = declare.section, declare.alias, declare.object
local INDEX, EVENT, CATEGORY = declare.INDEX, declare.EVENT, declare.CATEGORY

section("Events and seats", 3)

alias("SeatStatus", "'free'|'held'|'booked'|'blocked'", "The status of a seat at one event.")

object("Event", "An event.", {
    zone = "time_zone",
    EVENT,
    { "status", "'open'|'closed'", "Whether the event is on sale." },
    { "chart?", "string", "The ID of the event's seating chart." },
    { "ruleset?", "string|null", "The event's ruleset, or null for the policy's main rules." },
    { "currency?", "string|null", "The ISO 4217 code, or null if it is not set yet." },
    { "attributes", "table<string, any>", "The JSON object that was stored with the event.", is_stored = true },
    { "starts_at?", "time", "The attribute `start`. Omitted if the event has no valid one." },
    { "time_zone?", "string", "The time zone of `starts_at`. Omitted if neither the event nor the venue has one." },
    { "utc_offset_ms?", "integer", "The offset of `time_zone` at `starts_at`. It is positive east of UTC." },
    { "counts", "Counts", "The numbered seats by status." },
    { "area_counts?", "AreaCounts", "The places in all general admission areas. Only if the event has areas." },
    { "seats?", "integer", "The number of numbered seats. Only from `event`." },
    { "categories?", "string[]", "The price categories. Only from `event`." },
    { "areas?", "Area[]", "The general admission areas. Only from `event`." },
    { "notes?", "string[]", "Warnings, such as about how a plan was read. Only from `add-event` and `set-event`." },
    { "waiting_room?", "boolean", "True if buyers must go through a waiting room. Only from `event`." },
    INDEX,
})

alias("Events", "(Event|More)[]", "A list of events.")

local FREE = { "free", "integer", "The number that are free." }
local HELD = { "held", "integer", "The number that are held." }
local BOOKED = { "booked", "integer", "The number that are booked." }

object("Counts", "The numbered seats of an event, by status.", {
    FREE, HELD, BOOKED, { "blocked", "integer", "The number that are blocked." },
})

object("AreaCounts", "The places in an event's general admission areas, by status.", {
    FREE, HELD, BOOKED, { "blocked?", "integer", "The number that are blocked, unless that is 0." },
})

object("AreaLayout", "A general admission area, which has a capacity instead of numbered seats.", {
    { "area", "string", "The area's label." },
    CATEGORY,
    { "capacity", "integer", "The number of places." },
})

object("Area", "A general admission area at one event.", {
    extends = "AreaLayout",
    { "free", "integer", "The number of free places. It is negative if the area is overbooked." },
    { "held", "integer", "The number of held places." },
    { "booked", "integer", "The number of booked places." },
    { "blocked?", "integer", "The number of blocked places, unless that is 0." },
})

object("RemovedEvent", "A removed or cancelled event that can be restored.", {
    EVENT,
    { "title?", "string", "The event's attribute `title`." },
    { "start?", "string", "The event's attribute `start`." },
    { "removed_at", "time", "When the event was removed or cancelled." },
    { "cancelled?", "boolean", "True if `cancel-event` called the event off." },
    { "production?", "string", "The event's attribute `production`." },
    { "restorable_until", "time", "The time until which `restore-event` can bring the event back." },
})

object("ChartChange", "A dry run's preview of how a change of chart would affect an event's occupied seats.", {
    EVENT,
    { "chart", "string", "The new chart's ID." },
    { "seats", "SeatMapping", "The effect on held, booked and blocked seats." },
    { "broken", "BrokenRule[]", "The bookings that would break a rule which must hold always." },
    { "unchecked?", "boolean", "True if `broken` is incomplete, because seats are lost or bookings are too many." },
    INDEX,
})

object("SeatMapping", "How the taken seats of one chart map to another.", {
    { "kept", "integer", "The number of seats that keep their label, row and section." },
    { "moved", "MappedSeat[]", "Seats that are in a different row or section of the new chart." },
    { "renamed", "MappedSeat[]", "Seats that have a different label in the new chart." },
    { "lost", "MappedSeat[]", "Seats that the new chart lacks." },
    { "recategorized", "MappedSeat[]", "Seats that have a different category in the new chart. Their prices stay." },
})

object("MappedSeat", "A taken (not free) seat that is affected when its event gets another chart.", {
    { "seat", "string", "The label in the old chart." },
    { "to?", "string", "The label in the new chart." },
    { "order?", "string", "The order that has the seat. Omitted for a blocked seat." },
    { "customer?", "string", "That order's customer." },
})

object("Seats", "The status of the seats of an event.", {
    EVENT,
    { "counts", "Counts", "The numbered seats by status." },
    { "taken", "table<string, 'held'|'booked'|'blocked'>", "The status of each seat that is not free, by label." },
    { "areas?", "Area[]", "The general admission areas, if there are any." },
    { "own?", "string[]", "The labels of the customer's seats. Only with `--customer`." },
    { "rows?", "SeatRow[]", "Every seat, row by row. Only with `--full`." },
    { "index", "integer", "The log index of the state that the response shows." },
})

local ROW = { "row", "string", "The row's name." }
local SECTION = { "section", "string", "The name of the row's section." }
local LABEL = { "seat", "string", "The seat's label." }
local ALIAS = { "alias?", "string", "A second name for the seat, such as its ID in another system." }

object("FreeSeats", "What is free at all of several events.", {
    paging = { rows = "seats" },
    { "events", "string[]", "The events' IDs." },
    { "seats", "string[]", "The labels of the seats, in the order of the first event's chart." },
    { "areas?", "table<string, integer>", "For each general admission area, the places that are free at all events." },
    { "next?", "string", "If the list is incomplete, the `--after` with which it continues." },
    INDEX,
})

object("SeatRow", "A row of seats at one event.", {
    ROW, SECTION, { "seats", "RowSeat[]", "The seats in physical order." },
})

object("SeatFeatures", "The position and features of a seat. Flags that are false are omitted.", {
    { "category?", "string", "The price category." },
    { "x?", "number", "The horizontal position, if the chart has coordinates." },
    { "y?", "number", "The vertical position, if the chart has coordinates." },
    { "table?", "string", "The name of the table that the seat belongs to." },
    { "accessible?", "boolean", "The seat is a wheelchair place." },
    { "companion?", "boolean", "The seat is for the companion of a wheelchair user." },
    { "restricted?", "boolean", "The seat has a restricted view." },
    { "aisle_after?", "boolean", "An aisle separates the seat from the next one." },
})

object("RowSeat", "A seat at one event.", {
    extends = "SeatFeatures", LABEL, { "status", "SeatStatus", "The seat's status." }, ALIAS,
})

object("Changes", "The changes that one log entry made to the seats of an event.", {
    EVENT,
    { "index", "integer", "The index of the log entry." },
    { "changes", "SeatChange[]", "The seats and areas that changed." },
    { "chart?", "string", "The event's new chart, if it got one. Read `seats` again for its free seats. In `changes`, "
        .. "a taken seat with another label becomes free, and then gets its status under the new label." },
    { "removed?", "boolean", "True if the event was removed. This is the last message." },
})

local RUNS = "Base64 of LEB128 varints. Each is `length * 8 + code`, and covers the next `length` seats in chart order."

object("SeatMap", "The status of the seats of an event, in compact form. It has either `bits` or `runs`. The status "
    .. "codes are 0 for free, 1 for held, 2 for booked and 3 for blocked.", {
    EVENT,
    { "chart", "string", "The ID of the seating chart that determines the order of the seats." },
    { "seats", "integer", "The number of seats in the chart." },
    { "counts", "Counts", "The numbered seats by status." },
    { "bits?", "string", "Base64 of two bits per seat in chart order, starting with the lowest bits of each byte." },
    { "runs?", "string", RUNS },
    { "areas?", "MapArea[]", "The general admission areas, if there are any." },
    { "index", "integer", "The log index of the state that the response shows." },
})

object("SeatMapChanges", "The changes to a seat map since the previous message of the stream.", {
    EVENT,
    { "counts", "Counts", "The numbered seats by status, after the changes." },
    { "changed", "string", RUNS .. " The code is the new status, or 4 for seats that have not changed." },
    { "areas?", "MapArea[]", "The areas that have changed." },
    { "index", "integer", "The log index of the state after the changes." },
})

object("MapArea", "The places of a general admission area in a compact seat map, by status.", {
    { "area", "string", "The area's name." },
    { "held", "integer", "The number of held places." },
    { "booked", "integer", "The number of booked places." },
    { "free", "integer", "The number of free places. It is negative if the area is overbooked." },
})

object("SeatChange", "A change to one seat, or to places in an area.", {
    { "seat?", "string", "The seat's label. Only for a seat." },
    { "area?", "string", "The area's label. Only for an area." },
    { "status", "SeatStatus", "The new status." },
    { "count?", "integer", "The number of places that changed. Only for an area." },
    { "was?", "SeatStatus", "The previous status of these places. Only for an area." },
})

object("Blocked", "The result of blocking or unblocking seats.", {
    EVENT,
    { "seats", "Seat[]", "The seats." },
    { "status", "'blocked'|'free'", "Their new status." },
    { "reason?", "string", "The reason that was given." },
    INDEX,
})

object("HouseSeat", "A seat that is blocked until shortly before its event.", {
    { "seat", "string", "The label of the seat or standing area." },
    { "count?", "integer", "The number of places. Only for an area." },
    { "release_ms", "integer", "How long before the start the seat goes on sale." },
    { "release_at?", "time", "When the seat goes on sale. Omitted if the event has no valid start." },
})

object("HouseSeatsChanged", "The result of blocking or releasing house seats.", {
    { "dates?", "integer", "The number of events that the command applied to." },
    { "count?", "integer", "The number of seats that were kept or released, over all of them." },
    { "skipped?", "SkippedSeats[]", "The seats that could not be kept." },
    { "already?", "boolean", "True in the response to a repeated request, which has none of the other fields." },
    INDEX,
})

object("SkippedSeats", "The seats of one event that `keep-house-seats` skipped because they were taken, or were "
    .. "blocked for another reason.", {
    EVENT,
    { "seats", "string[]", "Their labels, or words such as `FLOOR*3`." },
})
