--- The response types for waiting lists.
local declare = require "node.api.declare"
local section, alias, object = declare.section, declare.alias, declare.object
local INDEX, EVENT, CUSTOMER = declare.INDEX, declare.EVENT, declare.CUSTOMER

section("Waiting lists", 7)

object("Wait", "A customer's position on a waiting list.", {
    EVENT,
    CUSTOMER,
    { "count?", "integer", "The number of seats wanted, including those with a ticket type." },
    { "category?", "string", "The category wanted." },
    { "tickets?", "table<string, integer>", "The number of seats wanted for each ticket type." },
    { "place?", "integer", "The position in line, starting at 1." },
    { "since?", "time", "When the customer joined." },
    { "contact?", "OrderContact", "The name and phone number that were given." },
    { "passed_over?", "string", "Why the rules keep the customer from places that are free. A whole list omits it." },
    { "waiting?", "boolean", "False if the customer is no longer on the list." },
    { "already?", "boolean", "True if the customer was already on the list." },
    INDEX,
})

alias("Waits", "(Wait|More)[]", "A waiting list.")
