--- The response types for ticket codes.
local declare = require "node.api.declare"
local section, object = declare.section, declare.object
local INDEX, EVENT = declare.INDEX, declare.EVENT

section "Tickets"

object("Tickets", "The tickets of an order.", {
    { "order", "string", "The order's ID." },
    { "status", "OrderStatus", "The order's status." },
    { "tickets", "Ticket[]", "One ticket for each seat and each standing place, in the order of the order's seats." },
    INDEX,
})

object("Ticket", "A ticket for one person.", {
    { "code", "string", "The code that admits the holder, such as `HF9F9-ZR5BX-Z3PSX-4VPZA`. Treat it as a secret." },
    EVENT,
    { "seat", "string", "The label of the seat or area." },
    { "standing?", "boolean", "True for a place in a general admission area." },
    { "category?", "string", "The price category." },
    { "type?", "string", "The ticket type, such as `child`." },
    { "admitted", "boolean", "True if the ticket has been used." },
})

object("FoundTicket", "The ticket that a code identifies. If the code is an order's ID, the response has only "
    .. "`order` and `status`.", {
    { "order?", "string", "The ID of the order that has the ticket. A guest does not get it for a ticket's code." },
    { "status", "OrderStatus", "The order's status. Only the tickets of a booked order are valid." },
    { "event?", "string", "The event's ID." },
    { "seat?", "string", "The label of the seat or area." },
    { "type?", "string", "The ticket type." },
    INDEX,
})

object("WebhookAdmission", "The `data` of a webhook message about a check-in.", {
    { "order", "string", "The order's ID." },
    EVENT,
    { "seats", "AdmittedPlace[]", "The tickets that were checked in." },
    { "door?", "string", "The name of the entrance." },
    { "undo?", "boolean", "True if their check-in was undone." },
    { "places", "integer", "The number of tickets that the order has for the event." },
    { "admitted", "integer", "The number of those that are now checked in." },
    { "balance?", "money", "The amount that is still to be paid. Only if the order is not fully paid." },
    { "currency?", "string", "The currency of `balance`." },
})

object("AdmittedPlace", "A seat, or several places in an area, whose check-in was recorded or undone.", {
    extends = "ScannedTicket", { "count?", "integer", "The number of places. Only for an area." },
})

return true
