--- The response types for payment attempts and for calling off an event.
local declare = require "node.api.declare"
local section, alias, object = declare.section, declare.alias, declare.object

section "Payments"

alias("PaymentStatus", "'open'|'failed'|'expired'|'paid'|'returned'|'unmatched'",
    "The status of a payment attempt. The command `settle` sets it to `paid`, `returned` or `unmatched`.")

object("PaymentAttempt", "One attempt to pay for orders at a payment provider.", {
    { "payment", "string", "The attempt's ID." },
    { "provider", "string", "The provider's name." },
    { "status", "PaymentStatus", "The attempt's status." },
    { "parts", "PaymentPart[]", "The orders that it pays for." },
    { "amount", "money", "The amount to collect, which is the sum of the parts." },
    { "currency", "string", "The ISO 4217 code." },
    { "started_at", "time", "When the attempt started." },
    { "expires_at", "time", "When its orders are unlocked, if it is still open then." },
    { "closed_at?", "time", "When it was settled, failed or expired." },
    { "reference?", "string", "The provider's ID of the checkout." },
    { "data?", "table<string, any>", "The fields that `set-payment` stored.", is_stored = true },
    { "received?", "ReceivedPayment", "What `settle` reported, or the sum of the bank transfers." },
    { "reason?", "string", "Why money was returned or is unmatched, as text for staff." },
    { "instalments?", "Instalment[]", "The bank transfers that `transfer-received` has recorded." },
    { "due?", "money", "For `transfer-received`, what the orders still cost." },
    { "refund_owed?", "money", "For `transfer-received`, what is owed back for the orders." },
    { "resolved?", "boolean", "True if an `unmatched`, disputed or missing payment has been dealt with." },
    { "checkout?", "PaymentCheckout", "Only with `--checkout`." },
    { "already?", "boolean", "True if the request changed nothing." },
    declare.INDEX,
})

object("PaymentCheckout", "What a checkout needs to know about the orders of a payment attempt.", {
    { "email?", "string", "For `start-payment`, the buyer's email address." },
    { "language?", "string", "For `start-payment`, the buyer's language." },
    { "starts_at?", "time", "For `start-payment`, when the earliest event starts." },
    { "wait_ms?", "integer", "With `--rate`, the time until the attempt's turn at the provider." },
    { "is_busy?", "boolean", "For `payment`, true if buyers need most of the provider's rate limit." },
    { "customer?", "string", "For `payment`, the customer of the first order." },
    { "held_until?", "time", "For `payment` and an open attempt, when the first hold ends, or 0 if one has ended." },
})

object("PaymentPart", "One order of a payment attempt.", {
    { "order", "string", "The order's ID." },
    { "amount", "money", "Its balance when the attempt started." },
})

object("Instalment", "One bank transfer of a payment attempt.", {
    { "amount", "money", "The amount." },
    { "at", "time", "When it was recorded." },
    { "id?", "string", "The `--id` that it was recorded with." },
    { "bank_day?", "string", "The day on the imported statement." },
})

local LAPSED = { "lapsed?", "boolean", "True if a hold has expired. Its price is then not part of `due`." }
local REVERSALS = { "reversals?", "Instalment[]", "What the bank has taken back." }
local REFUNDS = { "refunds?", "Instalment[]", "What the venue has paid back by transfer." }

object("BankTransfer", "A bank transfer that a buyer was asked to make.", {
    { "reference", "string", "The reference that the buyer was given." },
    { "payment", "string", "The payment attempt's ID." },
    { "status", "PaymentStatus", "The attempt's status." },
    { "orders", "string[]", "The IDs of the orders that it pays for." },
    { "name?", "string", "The buyer's name." },
    { "amount", "money", "The amount that was first asked for." },
    { "due", "money", "What the orders still cost." },
    { "refund_owed", "money", "What is owed back for the orders." },
    { "currency", "string", "The ISO 4217 code." },
    { "expires_at", "time", "The deadline." },
    { "instalments", "Instalment[]", "What has arrived." },
    LAPSED,
    REVERSALS,
    REFUNDS,
})

alias("BankTransfers", "(BankTransfer|More)[]", "A list of bank transfers.")

object("InvoiceTransfer", "An invoice that a bank transfer can pay.", {
    { "reference", "string", "The invoice's number." },
    { "orders", "string[]", "The IDs of its order, and of split-off orders that have no row of their own." },
    { "name?", "string", "The buyer's name." },
    { "due", "money", "What the orders still cost." },
    { "refund_owed", "money", "What is owed back for the orders." },
    { "currency?", "string", "The ISO 4217 code." },
    { "due_at?", "time", "When it becomes overdue, if it is on account and unpaid." },
    { "instalments", "Instalment[]", "The transfers that have arrived." },
    REVERSALS,
    REFUNDS,
    { "already?", "boolean", "For `transfer-received`, true if the request changed nothing." },
    declare.SETTLEMENT,
    declare.INDEX,
})

alias("InvoiceTransfers", "(InvoiceTransfer|More)[]", "A list of invoices.")

alias("ReceivedTransfer", "PaymentAttempt|InvoiceTransfer", "The payment attempt or the invoice of a transfer.")

object("StatementMatch", "A line of a bank statement, and what it means.", {
    { "line", "integer", "The number of the table's row, or of the entry in another format." },
    { "status", "'new'|'recorded'|'already'|'similar'|'unknown'|'several'|'currency'|'unclear'|'pending'|'outgoing'|"
        .. "'reversal'|'reversed'|'taken_back'|'failed'", "Whether the line is recorded, or why not." },
    { "date?", "string", "The booking day as YYYY-MM-DD, or as it is written if it has several readings." },
    { "written", "string", "`amount` as a decimal number if the line has an `id`, or else the text in the file." },
    { "text", "string", "The start of the line's other text." },
    { "currency?", "string", "The statement's currency, or else the order's." },
    { "amount?", "money", "The amount, if it can be recorded or is a debit." },
    { "unsigned?", "boolean", "True if the file marks no line as outgoing, so that this one could be." },
    { "reference?", "string", "The reference or the invoice's number in the text." },
    { "order?", "string", "The reference's first order." },
    { "name?", "string", "The buyer's name." },
    LAPSED,
    { "id?", "string", "The line's `--id` for `transfer-received`. If `outgoing`, the line may be a reversal." },
    { "due?", "money", "What the orders still cost." },
    { "refund_owed?", "money", "For `recorded`, what is owed back for the orders." },
    { "reason?", "string", "Why the line has failed or could not pay for the orders, or how to record a reversal." },
})

object("ReceivedPayment", "The money that a provider received.", {
    { "amount", "money", "The amount." },
    { "currency", "string", "The ISO 4217 code." },
    { "reference", "string", "The provider's ID of the payment, which the ledger records." },
})

object("PaymentOrigin", "The result of `payment --origin`.", {
    { "payment", "string", "The attempt's ID." },
    { "origin", "'here'|'elsewhere'|'unknown'", "Which installation of Usher started the attempt." },
    { "retired?", "boolean", "True if it is no longer stored, and was started in a retired season." },
})

alias("FoundPayment", "PaymentAttempt|PaymentOrigin", "A payment attempt, or only its origin.")

alias("PaymentAttempts", "(PaymentAttempt|More)[]", "A list of payment attempts.")

object("PaymentDifference", "A payment on which the ledger and a provider disagree.", {
    { "provider", "string", "The provider's name." },
    { "reference", "string", "The provider's ID of the payment." },
    { "difference", "'not in the ledger'|'not at the provider'|'different currency'|'different amount'|"
        .. "'different refunds'|'refunded but booked'", "What differs." },
    { "at_provider", "money", "The amount received or refunded according to the provider." },
    { "in_ledger", "money", "The same amount according to the ledger." },
    { "currency", "string", "The ISO 4217 code." },
    { "payment?", "string", "The ID of the payment attempt, if Usher knows it." },
    { "order?", "string", "The attempt's first order." },
    { "email?", "string", "For a payment without an attempt, the buyer's address if the provider has it." },
    { "description?", "string", "For such a payment, its text at the provider." },
    { "what_to_do?", "string", "For such a payment or a refunded booking, the advice." },
    { "refunded?", "money", "For such a payment, what `--refund` has paid back." },
    { "done?", "'refunded'|'refunded and mailed'|'refunded earlier'|'cancelled'", "What `--refund` has done." },
})
