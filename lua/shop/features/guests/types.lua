--- The response types for checkout questions and the shop.
local declare = require "node.api.declare"
local section, alias, object = declare.section, declare.alias, declare.object

section "Questions and forms"

object("Choice", "One possible answer to a question.", {
    { "value", "string", "The value to send as the answer." },
    { "label", "Label", "The text that buyers see." },
})

object("FieldCondition", "A condition on another field of a form.", {
    { "field", "string", "The name of that field." },
    { "values", "string[]", "The values for which the condition holds." },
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
    { "autocomplete?", "string", "In a form, what the browser can fill in, such as `postal-code`." },
    { "required_if?", "FieldCondition", "In a form, when a field that is not `required` must be filled in." },
})

alias("Questions", "Question[]", "The questions of an event, in the order in which the shop shows them.")

object("SeatsField", "A field of a guest command's form in which the guest picks seats on the map.", {
    { "name", "string", "The name under which the list of seats is sent." },
    { "type", "'seats'", "The type of the field." },
    { "label", "Label", "The text that buyers see." },
    { "required", "boolean", "Whether guests must pick seats." },
    { "min", "integer", "The fewest seats." },
    { "max", "integer", "The most seats." },
    { "events?", "string[]", "The events at which the seats must be free." },
    { "event?", "string", "Without `events`, the argument that names the event." },
    { "prefix?", "string", "Text to put before each label." },
    { "categories?", "string[]", "The only categories on offer." },
    { "selected?", "string[]", "The seats that are selected at first." },
    { "any?", "boolean", "Whether taken seats are on offer too." },
    { "prices?", "table<string, integer>", "The price of each category, or else of `default`." },
})

object("GuestForm", "The form for a command that guests can run from a page of the shop.", {
    { "route", "string", "The path after `/shop/` to which the form is posted." },
    { "title", "Label", "The heading." },
    { "text?", "Label", "An introduction." },
    { "button?", "Label", "The text of the button." },
    { "done?", "Label", "The text that confirms success, unless the command's response has a `message`." },
    { "contact", "boolean", "Whether the guest must also send `contact`." },
    { "dry_run?", "true", "The guest may send `dry_run`, to see the `settlement` before confirming." },
    { "as_quoted?", "true", "The guest may send the dry run's `settlement`, and its `preview` in one language, as "
        .. "`as_quoted`. The request then fails with the rule `as_quoted` if its result would differ." },
    { "keeps_contact?", "true", "The checkout stores the buyer's details before it sends this payment step." },
    { "step?", "'required'|'optional'|'payment'", "The form is a part of the checkout, and is sent with it." },
    { "saved?", "true", "The guest has already sent this optional step." },
    { "values", "table<string, string>", "The arguments that name the page's event or order." },
    { "fields", "(Question|SeatsField)[]", "The arguments that the guest enters." },
})

alias("GuestForms", "GuestForm[]", "The forms on one page of the shop.")

object("PaymentMethod", "A way to pay that a plugin offers in the shop.", {
    { "label", "Label", "The name that buyers see." },
    { "at_door?", "boolean", "Whether the plugin also lets guests book without paying." },
    { "test?", "boolean", "Whether the provider is in test mode, so that no money moves." },
    { "lead_ms?", "integer", "The shop offers the method only for events that start at least this long from now." },
})

object("ShopPage", "A plugin's page inside the shop, at `/?page=PLUGIN/NAME`.", {
    { "name", "string", "The page's name. Its module is `/x/PLUGIN/page/NAME.js`." },
    { "title", "Label", "The heading." },
    { "link?", "'header'|'footer'", "Where the shop links to it now." },
    { "position?", "integer", "Links with a lower number come first." },
})

object("ShopFeature", "What one plugin offers in the shop. Its routes are below `/x/PLUGIN`.", {
    { "plugin", "string", "The plugin's name." },
    { "payment?", "PaymentMethod", "The payment method. The plugin then has the routes of a payment provider." },
    { "sends_mail?", "boolean", "Whether the plugin mails the tickets to the buyer." },
    { "resend_route?", "string", "The route that mails a buyer's tickets again." },
    { "waiting_route?", "string", "The route that stores the address of a guest on a waiting list." },
    { "calendar_route?", "string", "The route that serves the calendar file of an order." },
    { "slots?", "table<string, string>",
        "For each slot of the shop that the plugin fills, the module below `/x/PLUGIN/page/`." },
    { "pages?", "ShopPage[]", "The plugin's pages." },
})

alias("ShopFeatures", "ShopFeature[]", "What the enabled plugins offer in the shop.")

object("LatestPayment", "An order's open payment attempt, or else its newest attempt, if it has any.", {
    { "order", "string", "The order's ID." },
    { "payment?", "string", "The attempt's ID." },
    { "provider?", "string", "The provider's name." },
    { "status?", "string", "The attempt's status." },
    declare.INDEX,
})

section "Shop"

local ROW = { "row", "string", "The row's name." }
local SECTION = { "section", "string", "The name of the row's section." }
local LABEL = { "seat", "string", "The seat's label." }

object("ShopSettings", "The settings that the shop's page needs.", {
    { "name", "string|null", "The shop's name." },
    { "logo", "string|null", "The URL of its logo." },
    { "imprint", "string|null", "The URL of its legal notice." },
    { "address?", "string|null", "The venue's postal address." },
    { "contact?", "string|null", "How buyers reach the box office." },
    { "colour?", "string|null", "The colour of the buttons." },
    { "background?", "string|null", "The colour of the page." },
    { "header?", "string|null", "The colour of the header." },
    { "font?", "string|null", "The kind of font." },
    { "picture?", "string|null", "The URL of the header picture." },
    { "accessibility?", "string|null", "The URL of the accessibility statement." },
    { "terms?", "string|null", "The URL of the terms of sale." },
    { "privacy?", "string|null", "The URL of the privacy notice." },
    { "currency?", "string|null", "The venue's usual currency." },
    { "checkout", "string|null", "The URL of the venue's own payment page, or null if it has none." },
    { "languages", "string[]", "The languages that the page offers." },
    { "time_zone", "string", "The time zone for events that do not name one." },
    { "staff", "string", "The path of the staff page." },
    { "ticket_codes?", "boolean", "Always true: each ticket has its own code." },
    { "nodes", "string[]", "The URLs of the other nodes, for failover. Empty behind a proxy." },
    { "programme?", "string|null", "The layout of the first page: `days`, or else a list." },
})

object("ShopEvent", "An event with its prices.", {
    extends = "Event", { "prices", "PriceList|null", "The event's prices." },
})

object("Layout", "The seating chart of an event, for drawing. Coordinates are scaled so that a seat is 1 wide.", {
    { "rows", "LayoutRow[]", "The rows." },
    { "areas", "AreaLayout[]", "The general admission areas." },
    { "coordinates", "boolean", "Whether the chart has its own coordinates." },
    { "levels?", "SectionNames[]", "The levels that `arrange-chart` has stored, from the stage backwards." },
    { "front?", "'screen'", "What the seats face. Omitted for a stage." },
})

object("LayoutRow", "A row of a layout.", {
    ROW, SECTION, { "seats", "LayoutSeat[]", "The seats in physical order." },
})

object("LayoutSeat", "A seat of a layout.", { extends = "SeatFeatures", LABEL })

object("GuestOrder", "An order of the guest who sent the request.", {
    extends = "Order", { "mine", "true", "The order belongs to this guest." },
})

object("ListedOrder", "An order that the browser may use.", {
    extends = "Order", { "linked?", "true", "The browser has this order through its buyer's personal link." },
})

alias("GuestOrders", "(ListedOrder|More)[]", "A list of the orders that the browser may use.")

object("Contact", "A guest's contact details, as sent in a request. They become the order's metadata.", {
    { "name", "string", "The buyer's name." },
    { "email", "string", "The buyer's email address." },
    { "consent", "true", "The buyer agrees that these details are stored." },
    { "language?", "string", "The buyer's language, such as `en` or `pt-BR`." },
})

object("GuestKey", "The secret that identifies a guest.", {
    { "key", "string", "The key. Anyone who has it can change the guest's orders." },
})

object("GuestKeyAccepted", "The result of sending the key from a buyer's personal link to the shop.",
    { { "key", "true", "The cookie was set." } })
