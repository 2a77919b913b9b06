--- The response types for the box office: customers, guest lists and house seats.
local declare = require "node.api.declare"
local section, alias, object = declare.section, declare.alias, declare.object
local INDEX, EVENT = declare.INDEX, declare.EVENT

section "The box office"

object("Agenda", "One page of events, by start time.", {
    { "events", "Event[]", "The events." },
    { "after?", "string", "Present if more events may follow. Pass it as `--after`." },
    INDEX,
})

object("Person", "The orders of one person.", {
    { "name?", "string", "The name in the order that was given." },
    { "email?", "string", "The email address in that order." },
    { "phone?", "string", "The phone number in that order." },
    { "customers", "string[]", "The person's customer IDs." },
    { "orders", "PersonOrder[]", "The orders of those customer IDs." },
    { "more?", "boolean", "True if they have more than the 200 orders that are listed." },
})

object("PersonOrder", "One of a person's orders.", {
    extends = "FoundOrder",
    { "booked_at?", "time", "When the order was booked." },
    { "balance?", "money", "The amount that the customer still has to pay." },
    { "refund_owed?", "money", "The refunds that are owed and have not been made, if there are any." },
})

alias("GuestList", "(GuestListEntry|More)[]", "The held and booked orders of an event.")

object("GuestListEntry", "An order on an event's guest list.", {
    { "order", "string", "The order's ID." },
    { "status", "OrderStatus", "The order's status." },
    declare.CUSTOMER,
    { "name?", "string", "The buyer's name, from the order's contact details or its metadata." },
    { "email?", "string", "The buyer's email address." },
    { "phone?", "string", "The buyer's phone number." },
    { "seats", "Seat[]", "The order's seats at the event." },
    { "places", "integer", "The number of tickets that the order has for the event." },
    { "admitted", "integer", "The number of those that are checked in." },
    { "admitted_at?", "time", "The time of the last check-in." },
    { "price", "money", "The order's total price." },
    { "balance", "money", "The amount that the customer still has to pay." },
    { "currency?", "string", "The ISO 4217 code, unless the event has no currency." },
})

object("EventTotals", "The totals of an event's bookings.", {
    EVENT,
    { "bookings", "integer", "The number of booked orders." },
    { "tickets", "integer", "The number of their tickets for the event." },
    { "admitted", "integer", "The number of those that are checked in." },
    { "paid", "money", "What has been paid for those tickets and their charges, without comps." },
    { "after?", "string", "Present if the sums are incomplete. Pass it as `--after`, and add the next response." },
    INDEX,
})

object("HouseSeat", "A seat that is blocked until shortly before its event.", {
    { "seat", "string", "The seat's label." },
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
    { "seats", "string[]", "Their labels." },
})

object("ImportedBooking", "The outcome of `import-booking`.", {
    { "order?", "string", "The order's ID. It is missing if there is no such order, or no longer." },
    { "status?", "string", "The order's present status." },
    { "already", "boolean", "Whether the booking was imported before." },
    INDEX,
})

return true
