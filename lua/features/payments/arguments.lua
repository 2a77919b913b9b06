--- The kinds of arguments that describe a payment.
local kinds = require "base.argument_kinds"

---@type table<string, ArgumentKind>
return {
    method = { help = "a payment method", values = kinds.fixed("cash", "card", "transfer") },
    reference = { help = "a provider's ID of a payment, or a document's number", examples = { "R1", "R2", "R3" } },
}
