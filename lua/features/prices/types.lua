--- The response types for prices.
local declare = require "node.api.declare"
local section, object = declare.section, declare.object
local EVENT, CATEGORY = declare.EVENT, declare.CATEGORY

section("Price lists", 5)

object("PriceList", "The prices of an event.", {
    EVENT,
    { "currency", "string|null", "The ISO 4217 code, or null if it is not set yet." },
    { "currency_exponent?", "integer", "The currency's decimal places in ISO 4217. Omitted without a currency." },
    { "prices", "TicketPrice[]", "One price for each category and ticket type. Empty if the policy sets no prices." },
    { "charges", "Charge[]", "The fees, taxes and discounts." },
    { "code_categories?", "string[]", "The categories that the rule `channels` sells to guests only with a code." },
})

object("Prices", "The prices of an event at one log index.", {
    extends = "PriceList", { "index", "integer", "The log index of the state that the response shows." },
})

object("TicketPrice", "The price of one ticket.", {
    CATEGORY,
    { "type", "string|null", "The ticket type, or null for the standard ticket." },
    { "price", "money", "The price without charges." },
    { "all_in", "money", "What an order of only this ticket costs, with all fees and taxes. Show this price first." },
    { "fees", "money", "What fees and added taxes add to `price`." },
    { "per_order", "money", "The part of `all_in` that an order pays only once, however many tickets it has." },
    { "type_name?", "string", "The ticket type's name in the price list." },
    { "staff_only?", "true", "Only staff can sell this ticket type." },
    { "companion?", "true", "Each such ticket needs a wheelchair space in its order." },
    { "ends_at?", "time", "When the sale of this ticket type ends." },
    { "left?", "integer", "How many tickets of this type are left for the event, in all categories together." },
    { "instead_of?", "string", "Offer this type in place of that one. It is empty for the standard ticket." },
    { "quota_of?", "string", "The type with which it shares `left`." },
})

object("Charge", "A fee, tax or discount. It has either a `price` or a `percent`.", {
    { "text", "string", "The charge's name." },
    { "per", "'ticket'|'order'", "What the charge is applied to." },
    { "price?", "money", "A fixed amount. It is negative for a discount." },
    { "percent?", "number", "A percentage of the tickets and the preceding charges." },
    { "included?", "boolean", "True if the charge is already part of the ticket prices." },
    { "same_base?", "boolean", "True if the percentage applies to the same amount as the preceding one." },
    { "skip_free?", "boolean", "True if the charge ignores tickets that cost nothing." },
    { "refundable", "boolean", "False if the charge is kept when the order is cancelled." },
})
