--- The response types for checkout questions and shop forms.
local declare = require "node.api.declare"
local alias, object = declare.alias, declare.object

declare.section "Questions and forms"

alias("Label", "string|table<string, string>", "Text for buyers, or its translations by language code.")

object("Choice", "One possible answer to a question.", {
    { "value", "string", "The value to send as the answer." },
    { "label", "Label", "The text that buyers see." },
})

object("Question", "A question for buyers, or a field of a guest command's form.", {
    { "name", "string", "The name under which the answer is sent and stored." },
    { "type", "'text'|'choice'|'amount'|'date'|'checkbox'|'number'", "The type of the answer. An amount is in minor "
        .. "units, and a date is `YYYY-MM-DD`. Only the fields of forms can be a `number`." },
    { "per?", "'order'|'ticket'", "Whether a question is asked once or for each ticket." },
    { "label", "Label", "The text that buyers see." },
    { "help?", "Label", "An explanation." },
    { "required", "boolean", "Whether guests must answer it." },
    { "default?", "string|integer|boolean", "The value that applies if there is no answer." },
    { "choices?", "Choice[]", "The possible answers of a choice." },
    { "min?", "integer|string", "The lowest amount or the earliest date." },
    { "max?", "integer|string", "The highest amount, the latest date, or the most characters of a text." },
})

alias("Questions", "Question[]", "The questions of an event, in the order in which the shop shows them.")

object("GuestForm", "The form for a command that guests can run from a page of the shop.", {
    { "route", "string", "The path after `/shop/` to which the form is posted." },
    { "title", "Label", "The heading." },
    { "text?", "Label", "An introduction." },
    { "button?", "Label", "The text of the button." },
    { "done?", "Label", "The text that confirms success, unless the command's response has a `message`." },
    { "contact", "boolean", "Whether the guest must also send `contact`." },
    { "dry_run?", "true", "The guest may send `dry_run`, to see the `settlement` before confirming." },
    { "values", "table<string, string>", "The arguments that name the page's event or order." },
    { "fields", "Question[]", "The arguments that the guest enters." },
})

alias("GuestForms", "GuestForm[]", "The forms on one page of the shop.")

object("PaymentMethod", "A way to pay that a plugin offers in the shop.", {
    { "label", "Label", "The name that buyers see." },
    { "at_door?", "boolean", "Whether the plugin also lets guests book without paying." },
    { "test?", "boolean", "Whether the provider is in test mode, so that no money moves." },
    { "lead_ms?", "integer", "The shop offers the method only for events that start at least this long from now." },
})

object("ShopFeature", "What one plugin offers in the shop. Its routes are below `/x/PLUGIN`.", {
    { "plugin", "string", "The plugin's name." },
    { "payment?", "PaymentMethod", "The payment method. The plugin then has the routes of a payment provider." },
    { "sends_mail?", "boolean", "Whether the plugin mails the tickets to the buyer." },
    { "resend_route?", "string", "The route that mails a buyer's tickets again." },
    { "waiting_route?", "string", "The route that stores the address of a guest on a waiting list." },
    { "slots?", "table<string, string>",
        "For each slot of the shop that the plugin fills, the module below `/x/PLUGIN/page/`." },
})

alias("ShopFeatures", "ShopFeature[]", "What the enabled plugins offer in the shop.")

object("LatestPayment", "An order's open payment attempt, or else its newest attempt, if it has any.", {
    { "order", "string", "The order's ID." },
    { "payment?", "string", "The attempt's ID." },
    { "provider?", "string", "The provider's name." },
    { "status?", "string", "The attempt's status." },
    declare.INDEX,
})

return true
