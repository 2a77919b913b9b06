--- The response types for payments and the ledger.
local declare = require "node.api.declare"
local section, alias, object = declare.section, declare.alias, declare.object

section("Payments", 6)

alias("LedgerKind", "'sale'|'payment'|'refund_owed'|'refund'|'transfer_out'|'transfer_in'|'refund_withdrawn'",
    "The kind of a ledger entry. Only `payment` and `refund` are money that the venue received or paid out. "
    .. "`refund_withdrawn` means that a refund is no longer owed, for example because the order costs more again.")

object("LedgerEntry", "An entry of the ledger. It never changes and contains no personal data.", {
    { "entry", "integer", "The entry's number. Entries are numbered from 1 without gaps." },
    { "kind", "LedgerKind", "What the entry records." },
    { "at", "time", "When it happened. For an imported booking, this is the original booking time." },
    { "recorded_at", "time", "When the entry was written." },
    { "order", "string", "The order's ID." },
    { "event?", "string", "The ID of the order's first event. When that changes, one `sale` entry reverses the "
        .. "order's charges at the old event." },
    { "amount", "money", "The amount paid, refunded or transferred. It is 0 for a `sale`." },
    { "currency?", "string", "The ISO 4217 code." },
    { "method?", "string", "The payment method. It is `elsewhere` if the client gave no payment details." },
    { "reference?", "string", "The provider's ID of the payment or refund, or a receipt number." },
    { "chargeback?", "boolean", "True for a `refund` that the buyer's bank forced. To record one, end its reference "
        .. "with a space and `chargeback`." },
    { "user?", "string", "The user who caused the entry. It is absent for a guest and for the node itself." },
    { "payment?", "integer", "For a refund or transfer, the entry of the payment that it returns or moves." },
    { "payment_reference?", "string", "The reference of that payment." },
    { "correction?", "boolean",
        "True for the entries of `correct-method` and `refund --mistake`, which move no money." },
    { "undoes?", "integer", "For an undo or a correction, the entry that it reverses." },
    { "other_order?", "string", "For a transfer, the other order." },
    { "sold", "money", "The change in sales, including charges. It is negative for a cancellation." },
    { "lines?", "SaleLine[]", "The tickets that were sold or cancelled." },
    { "paid", "money", "The order's `paid` after this entry." },
    { "refund_owed", "money", "The order's `refund_owed` after this entry." },
    { "open?", "money", "For `ledger ORDER --owed`, what is still owed from this entry's payment." },
    { "automatic?", "boolean", "With `--owed`, whether a provider pays back `open`, or else all that is owed." },
    { "mistake?", "boolean", "True for a `refund` that takes back a payment which was recorded by mistake." },
})

object("SaleLine", "A change in the booked tickets of one event, category and ticket type.", {
    { "event", "string", "The event's ID." },
    { "category?", "string", "The price category." },
    { "type?", "string", "The ticket type." },
    { "count", "integer", "The number of tickets. It is negative for a cancellation." },
    { "amount", "money", "Their price without charges. It is negative for a cancellation." },
})

alias("LedgerEntries", "(LedgerEntry|More)[]", "A list of ledger entries.")

object("SettledPayment", "An amount that comes from a payment or goes back to it.", {
    { "payment?", "integer", "The payment's ledger entry. Guests do not get it. It is also absent if the row is the "
        .. "sum for a method." },
    { "method", "string", "The payment's method, such as `gift-card` or the name of a provider." },
    { "amount", "money", "The amount." },
})

object("SettledFee", "A fee that the policy's `return_fee` has charged.", {
    { "text", "string", "Its name on the bill." },
    { "amount", "money", "The amount." },
})

object("SettledAmounts", "What a command means for the money of one or more orders.", {
    { "collect", "money", "What the customer pays for this change, whether or not the command has recorded it." },
    { "hand_back", "money", "What staff give back, whether or not the command has recorded it." },
    { "automatic", "SettledPayment[]", "The refunds that go back to a gift card or through a payment provider." },
    { "covered", "SettledPayment[]", "The payments that nobody collects: gift cards, `comp` and payment providers." },
    { "elsewhere", "money", "What the command has recorded as paid outside Usher, or as refunded there if it is "
        .. "negative." },
    { "sold", "money", "The change in what the bookings cost, including fees that the venue keeps." },
    { "due", "money", "The balance after the change, including what was unpaid before." },
    { "fees?", "SettledFee[]", "The fees for cancelling or moving, which the other amounts already take into account. "
        .. "A change of over 20 orders lists none." },
    { "currency?", "string", "The ISO 4217 code." },
})

object("OrderSettlement", "One order's part of a settlement.", {
    extends = "SettledAmounts",
    { "order", "string", "The order's ID." },
})

object("Settlement", "The field `settlement`, which every command that changes money adds to its response, also in a "
    .. "dry run. A repeated request has the original amounts, as far as they are still due.", {
    extends = "SettledAmounts",
    { "orders?", "OrderSettlement[]", "The amounts of each order, if there are 2 to 20 orders or several currencies. "
        .. "The totals leave out orders that have another currency than the first." },
})

object("Account", "The totals of an order that has been deleted.", {
    { "order", "string", "The order's ID." },
    { "paid", "money", "The amount that the venue keeps." },
    { "refund_owed", "money", "The refunds that are owed and have not been made." },
    { "currency?", "string", "The ISO 4217 code." },
    { "already?", "boolean", "True if a payment or refund with this reference was already recorded." },
    declare.SETTLEMENT,
    declare.INDEX,
})

alias("Refunded", "Order|Account", "The order, or only its totals if it has been deleted.")
