--- The response types for vouchers, passes, gift cards and access codes.
local declare = require "node.api.declare"
local section, object = declare.section, declare.object
local INDEX = declare.INDEX

section "Codes"

declare.alias("PurchaseStatus", "'active'|'unpaid'|'suspended'|'ended'", "The state of something that an order has "
    .. "bought. It is `suspended` while a chargeback or a refund leaves the order with a balance.")

object("Code", "A voucher, pass, gift card or access code.", {
    { "code", "string", "The code, in upper case." },
    { "kind", "'voucher'|'pass'|'gift-card'|'access'", "The kind of code." },
    { "declared", "boolean", "True if the policy declares the code, and false if it is stored as data." },
    { "counter_only?", "boolean", "True for an imported gift card that only staff can use, as its code is guessable." },
    { "used", "integer", "The uses by held and booked orders. For a gift card, the amount that has been spent." },
    { "left?", "integer", "The uses or the amount that remain. An unlimited code omits it." },
    { "amount?", "money", "The discount of a voucher, or the total value of a gift card." },
    { "percent?", "number", "The discount of a voucher, as a percentage of the tickets." },
    { "per?", "'order'|'ticket'", "What one use is, and what `amount` applies to." },
    { "uses?", "integer", "How often the code can be used." },
    { "unlimited?", "boolean", "True if the code can be used any number of times." },
    { "per_customer?", "integer", "How often one customer can use the code." },
    { "per_event?", "integer", "How many of the code's tickets can be for one event." },
    { "events?", "string[]", "The events for which the code is valid, unless it is valid for all." },
    { "price_list?", "string", "The price list that this promotion code belongs to." },
    { "from?", "time", "When the code becomes valid." },
    { "to?", "time", "When the code stops being valid." },
    { "currency?", "string", "The currency of `amount`." },
    { "text?", "string", "The name of the discount on the bill." },
    { "uncertain?", "boolean", "With `--as-of`, true if the card's value at that time was not recorded." },
    { "list?", "string", "The list that `add-codes` put the code in." },
    { "order?", "string", "The order that has bought the code." },
    { "item?", "string", "The item of that order." },
    { "status?", "PurchaseStatus", "The state of that purchase. The code is accepted only while it is `active`." },
    { "loss?", "integer", "The part of `used` that has not been paid for, for example after a chargeback." },
    { "categories?", "string[]", "The seat categories for which the code is valid, unless it is valid for all." },
    { "group_size?", "integer", "How many unpaid seats a guest with the code may have, despite `web.guests`." },
})

object("StoredCode", "A code that was created or changed.", { extends = "Code", INDEX })

object("AddedCodes", "New codes with the same terms.", {
    { "list", "string", "The list's name." },
    { "codes", "string[]", "The new codes. It is empty for a repeated request, so use `codes --list`." },
    INDEX,
})

object("RemovedCode", "A code that was deleted.", {
    { "code", "string", "The code, in upper case." },
    { "removed", "boolean", "Always true." },
    INDEX,
})
