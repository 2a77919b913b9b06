--- The types of responses, each declared once. Command definitions and HTTP routes refer to them by name. The OpenAPI
--- document and docs/reference/responses.md are generated from this file, and specs check real responses against it.
---
--- Clients are generated from these names and fields, so none may be removed or renamed.

---@class ApiType
---@field name string
---@field section string The heading under which the manual lists the type.
---@field description string
---@field is? string For an alias, the type expression that it stands for. See schema.lua for the syntax.
---@field extends? string An earlier object type whose fields this one also has.
---@field fields? string[][] For an object, { name, type expression, meaning }. A name that ends in "?" is optional,
--- and one that ends in "*" stands for all fields with that prefix.

---@type ApiType[]
local types = {}
local section

local function alias(name, expression, description)
    types[#types + 1] = { name = name, section = section, description = description, is = expression }
end

local function object(name, description, fields)
    types[#types + 1] = { name = name, section = section, description = description, fields = fields,
        extends = fields.extends }
end

local INDEX = { "index?", "integer", "The log index of the state that the response shows. Omitted inside lists." }
local EVENT = { "event", "string", "The event's ID." }
local CHART = { "chart", "string", "The chart's ID." }
local CUSTOMER = { "customer", "string", "The customer's ID." }
local CATEGORY = { "category", "string", "The price category." }
local MESSAGE = { "message", "string", "A summary for the operator, including any next step." }

section = "Common types"

object("Problem", "An error over HTTP, in the format of RFC 9457. It never identifies another customer.", {
    { "type", "string", "`/errors/` followed by the code." },
    { "title", "string", "A general description of the code." },
    { "status", "integer", "The HTTP status." },
    { "detail", "string", "What went wrong, for people. The wording may change." },
    { "code", "ErrorCode", "The error code, for programs." },
    { "hint?", "string", "What to do next, for people." },
    { "seat?", "string", "The label of the seat or area that caused the error." },
    { "rule?", "string", "The name of the rule that rejected the request." },
    { "policy?", "integer", "The version of the policy that rejected the request." },
    { "free_nearby?", "string[]", "Free seats near the requested ones, with `TAKEN`." },
    { "possible?", "string[]", "Seats that all rules would allow, such as `G2` or `G2=child`." },
    { "alternative?", "any", "The suggested seats as the command or rule reported them, usually a list of labels." },
})

object("More", "The last element of a list that was cut off, which happens after 1,000 elements.", {
    { "more", "true", "Marks this element." },
    { "next", "string", "The command that continues the list, such as `orders --after 7H2K`." },
})

object("DryRun", "The fields that `--dry-run` adds to the response of a command.", {
    { "dry_run", "true", "Nothing was changed." },
    { "rules", "RuleResult[]", "The result of each rule that was checked." },
    { "answer?", "any", "The command's response, if it is not an object." },
})

object("RuleResult", "The result of one rule in a dry run.", {
    { "rule", "string", "The rule's name." },
    { "event", "string", "The event for which the rule was checked." },
    { "ok", "boolean", "Whether the rule allows the request." },
    { "code?", "ErrorCode", "The code with which the rule rejected the request." },
    { "message?", "string", "Why the rule rejected the request." },
    { "exempt?", "string", "The role that exempts the user from the rule." },
})

section = "Orders"

alias("OrderStatus", "'held'|'booked'|'released'|'cancelled'|'expired'",
    "The status of an order. Only held and booked orders occupy seats.")

object("OrderSummary", "The fields of an order that do not identify its customer.", {
    { "order", "string", "The order's ID. It cannot be guessed, so treat it as a secret." },
    { "status", "OrderStatus", "The order's status." },
    { "expires_at", "time|null", "When the hold expires. Null if the order is not a hold." },
    { "seats", "Seat[]", "The order's seats." },
    { "lines", "Line[]", "The tickets, followed by fees, taxes and discounts. Their totals add up to `price`." },
    { "price", "money", "The total price." },
    { "currency", "string|null", "The ISO 4217 code, or null if the event has no currency." },
    INDEX,
})

object("Order", "A hold or a booking.", {
    extends = "OrderSummary",
    CUSTOMER,
    { "metadata?", "any", "The JSON object that was stored with the order, unchanged, or null." },
    { "booked_at?", "time", "When the order was booked. A cancelled order keeps it if there was a refund. For an order "
        .. "that version 0.1.0 changed last, it is the time of that change." },
    { "refunds?", "Refund[]", "The refunds of a booking, one for each cancellation." },
    { "already?", "boolean", "True if the request changed nothing because the order was already in that state." },
    { "event?", "string", "The event's ID. Only in the response to a repeated `wait`." },
    { "waiting?", "boolean", "False, because the customer was served. Only in the response to a repeated `wait`." },
})

object("Seat", "A seat, or several places in a general admission area.", {
    { "event", "string|null", "The event's ID, or null if the event was removed." },
    { "seat", "string|null", "The label of the seat or area, or null if the event was removed." },
    { "count?", "integer", "The number of places. Only for an area." },
    { "type?", "string", "The ticket type, such as `child`." },
})

object("Line", "A line of an order: tickets with the same event, category, type and price, or one charge.", {
    { "event", "string|null", "The event's ID, or null if the event was removed." },
    { "category?", "string", "The price category. Only for tickets." },
    { "type?", "string", "The ticket type." },
    { "text?", "string", "The name of a fee, tax or discount. If the policy has overridden the order's price, the last "
        .. "line is called `adjustment` and holds the difference." },
    { "count", "integer", "The quantity." },
    { "price", "money", "The price of one." },
    { "total", "money", "The amount that the line adds to the order's price." },
    { "included?", "money", "An amount that is already part of the price, such as included VAT." },
    { "refundable?", "boolean", "False if the charge is kept when the order is cancelled." },
})

object("Refund", "The money that is due to the customer after one cancellation.", {
    { "at", "time", "When the seats were cancelled." },
    { "price", "money", "The amount to refund." },
    { "kept?", "money", "The charges that are not refunded." },
    { "seats?", "Seat[]", "The cancelled seats. Only if the order kept other seats." },
})

object("Basket", "Several orders that were confirmed together.", {
    { "orders", "Order[]", "The orders, in the order of the request." },
    { "price", "money", "Their total price." },
    { "already?", "boolean", "True if all of them were already booked." },
    INDEX,
})

alias("Confirmed", "Order|Basket", "One order, or a basket if several orders were confirmed.")

object("OrderPair", "The two orders that a command changed.", { { "orders", "Order[]", "Exactly two orders." }, INDEX })

alias("Orders", "(Order|More)[]", "A list of orders.")

object("Explanation", "The policy versions and rules behind an order.", {
    { "order", "string", "The order's ID." },
    { "status", "OrderStatus", "The order's status." },
    { "price", "money", "The total price." },
    { "currency?", "string", "The ISO 4217 code." },
    { "judged", "boolean", "False if a command of the policy took the seats without checking the rules." },
    { "policy", "GrantingPolicy", "The policy that granted the seats." },
    { "first_held_at?", "time", "When the seats were first held." },
    { "changed_at", "time", "When the order last changed." },
    { "changed_index", "integer", "The log index of the last change." },
    { "changed_policy?", "integer", "The policy version that was active at the last change, if it is still known." },
    { "current_policy", "integer", "The policy version that is active now." },
    { "current_rules", "EventRules[]", "The current rules for each event of the order." },
    INDEX,
})

object("GrantingPolicy", "The policy version that granted an order its seats.", {
    { "version?", "integer", "The version number. 0 is the default policy." },
    { "time?", "time", "When it was deployed, if it is still stored." },
    { "author?", "string", "Who deployed it, if it is still stored." },
    { "sha256?", "string", "The hash of its bundle, if it is still stored." },
})

object("EventRules", "The rules and time limits that apply to an event.", {
    EVENT,
    { "ruleset", "string|null", "The event's ruleset, or null for the policy's main rules." },
    { "missing?", "boolean", "True if the active policy lacks that ruleset. The remaining fields are then omitted." },
    { "rules?", "string[]", "The names of the rules." },
    { "hold_ttl_ms?", "integer", "The default duration of a hold." },
    { "hold_max_ms?", "integer", "The longest total duration of a hold." },
    { "wait_ttl_ms?", "integer", "The duration of a hold that the waiting list offers." },
})

object("Forgotten", "The result of anonymizing a customer.", {
    { "forgotten", "true", "The customer was anonymized." },
    { "customer", "string", "The random ID that replaces the customer's ID." },
    INDEX,
})

object("Wait", "A customer's position on a waiting list.", {
    EVENT,
    CUSTOMER,
    { "count?", "integer", "The number of seats wanted, including those with a ticket type." },
    { "category?", "string", "The category wanted." },
    { "tickets?", "table<string, integer>", "The number of seats wanted for each ticket type." },
    { "place?", "integer", "The position in line, starting at 1. From `wait`, 1001 means 1001 or further back." },
    { "since?", "time", "When the customer joined." },
    { "waiting?", "boolean", "False if the customer is no longer on the list." },
    { "already?", "boolean", "True if the customer was already on the list." },
    INDEX,
})

alias("Waits", "(Wait|More)[]", "A waiting list.")

object("Admission", "The check-in status of an order at one event.", {
    { "order", "string", "The order's ID." },
    EVENT,
    CUSTOMER,
    { "places", "integer", "The number of tickets that the order has for the event." },
    { "admitted", "integer", "The number of those that are checked in." },
    { "seats", "AdmittedSeat[]", "The status of each ticket." },
    INDEX,
})

object("AdmittedSeat", "The check-in status of a seat, or of places in an area.", {
    { "seat", "string", "The label of the seat or area." },
    { "type?", "string", "The ticket type." },
    { "category?", "string", "The price category." },
    { "count?", "integer", "The number of places. Only for an area." },
    { "admitted", "integer", "The number of people who are checked in." },
    { "admitted_at?", "time", "The time of the last check-in." },
    { "door?", "string", "The entrance of the last check-in." },
})

alias("Admissions", "(Admission|More)[]", "A list of check-ins.")

section = "Events and seats"

alias("SeatStatus", "'free'|'held'|'booked'|'blocked'", "The status of a seat at one event.")

object("Event", "An event.", {
    EVENT,
    { "status", "'open'|'closed'", "Whether the event is on sale." },
    { "chart?", "string", "The ID of the event's seating chart." },
    { "ruleset?", "string|null", "The event's ruleset, or null for the policy's main rules." },
    { "currency?", "string|null", "The ISO 4217 code, or null if it is not set yet." },
    { "attributes", "table<string, any>", "The JSON object that was stored with the event." },
    { "starts_at?", "time", "The attribute `start`. Omitted if the event has no valid one." },
    { "time_zone?", "string", "The time zone of `starts_at`. Omitted if neither the event nor the venue has one." },
    { "utc_offset_ms?", "integer", "The offset of `time_zone` at `starts_at`. It is positive east of UTC." },
    { "counts", "Counts", "The numbered seats by status." },
    { "area_counts?", "AreaCounts", "The places in all general admission areas. Only if the event has areas." },
    { "seats?", "integer", "The number of numbered seats. Only from `event`." },
    { "categories?", "string[]", "The price categories. Only from `event`." },
    { "areas?", "Area[]", "The general admission areas. Only from `event`." },
    { "notes?", "string[]", "Doubts about how the plan was read. Only from `add-event` with a plan." },
    INDEX,
})

alias("Events", "(Event|More)[]", "A list of events.")

local FREE = { "free", "integer", "The number that are free." }
local HELD = { "held", "integer", "The number that are held." }
local BOOKED = { "booked", "integer", "The number that are booked." }

object("Counts", "The numbered seats of an event, by status.", {
    FREE, HELD, BOOKED, { "blocked", "integer", "The number that are blocked." },
})

object("AreaCounts", "The places in an event's general admission areas, by status.", { FREE, HELD, BOOKED })

object("AreaLayout", "A general admission area, which has a capacity instead of numbered seats.", {
    { "area", "string", "The area's label." },
    CATEGORY,
    { "capacity", "integer", "The number of places." },
})

object("Area", "A general admission area at one event.", {
    extends = "AreaLayout",
    { "free", "integer", "The number of free places. It is negative if the area is overbooked." },
    { "held", "integer", "The number of held places." },
    { "booked", "integer", "The number of booked places." },
})

object("EventRemoved", "The result of removing an event.", {
    EVENT,
    { "removed", "boolean", "False if the command must be repeated to finish." },
    { "cancelled?", "integer", "The number of orders that were cancelled." },
    { "next?", "string", "The command that continues the removal." },
    INDEX,
})

object("ChartChange", "What would happen to an event's taken seats with another chart. Only from a dry run.", {
    EVENT,
    { "chart", "string", "The new chart's ID." },
    { "seats", "SeatMapping", "The effect on held, booked and blocked seats." },
    INDEX,
})

object("SeatMapping", "How the taken seats of one chart map to another.", {
    { "kept", "integer", "The number of seats that stay as they are." },
    { "moved", "MappedSeat[]", "Seats that are in a different row or section of the new chart." },
    { "renamed", "MappedSeat[]", "Seats that have a different label in the new chart." },
    { "lost", "MappedSeat[]", "Seats that the new chart lacks." },
})

object("MappedSeat", "A taken seat that a change of chart affects.", {
    { "seat", "string", "The label in the old chart." },
    { "to?", "string", "The label in the new chart." },
    { "order?", "string", "The order that has the seat. Omitted for a blocked seat." },
    { "customer?", "string", "That order's customer." },
})

object("Seats", "The status of the seats of an event.", {
    EVENT,
    { "counts", "Counts", "The numbered seats by status." },
    { "taken", "table<string, 'held'|'booked'|'blocked'>", "The status of each seat that is not free, by label." },
    { "areas?", "Area[]", "The general admission areas, if there are any." },
    { "own?", "string[]", "The labels of the customer's seats. Only with `--customer`." },
    { "rows?", "SeatRow[]", "Every seat, row by row. Only with `--full`." },
    { "index", "integer", "The log index of the state that the response shows." },
})

local ROW = { "row", "string", "The row's name." }
local SECTION = { "section", "string", "The name of the row's section." }
local LABEL = { "seat", "string", "The seat's label." }
local ALIAS = { "alias?", "string", "A second name for the seat, such as its ID in another system." }

object("SeatRow", "A row of seats at one event.", {
    ROW, SECTION, { "seats", "RowSeat[]", "The seats in physical order." },
})

object("SeatFeatures", "The position and features of a seat. Flags that are false are omitted.", {
    { "category?", "string", "The price category." },
    { "x?", "number", "The horizontal position, if the chart has coordinates." },
    { "y?", "number", "The vertical position, if the chart has coordinates." },
    { "table?", "string", "The name of the table that the seat belongs to." },
    { "accessible?", "boolean", "The seat is a wheelchair place." },
    { "companion?", "boolean", "The seat is for the companion of a wheelchair user." },
    { "restricted?", "boolean", "The seat has a restricted view." },
    { "aisle_after?", "boolean", "An aisle separates the seat from the next one." },
})

object("RowSeat", "A seat at one event.", {
    extends = "SeatFeatures", LABEL, { "status", "SeatStatus", "The seat's status." }, ALIAS,
})

object("Changes", "The changes that one log entry made to the seats of an event.", {
    EVENT,
    { "index", "integer", "The index of the log entry." },
    { "changes", "SeatChange[]", "The seats and areas that changed." },
    { "removed?", "boolean", "True if the event was removed. This is the last message." },
})

object("SeatChange", "A change to one seat, or to places in an area.", {
    { "seat?", "string", "The seat's label. Only for a seat." },
    { "area?", "string", "The area's label. Only for an area." },
    { "status", "SeatStatus", "The new status." },
    { "count?", "integer", "The number of places that changed. Only for an area." },
    { "was?", "SeatStatus", "The previous status of these places. Only for an area." },
})

object("Blocked", "The result of blocking or unblocking seats.", {
    EVENT,
    { "seats", "Seat[]", "The seats." },
    { "status", "'blocked'|'free'", "Their new status." },
    { "reason?", "string", "The reason that was given." },
    INDEX,
})

object("PriceList", "The prices of an event.", {
    EVENT,
    { "currency", "string|null", "The ISO 4217 code, or null if it is not set yet." },
    { "currency_exponent?", "integer", "The currency's decimal places in ISO 4217. Omitted without a currency." },
    { "prices", "TicketPrice[]", "One price for each category and ticket type. Empty if the policy sets no prices." },
    { "charges", "Charge[]", "The fees, taxes and discounts." },
})

object("Prices", "The prices of an event at one log index.", {
    extends = "PriceList", { "index", "integer", "The log index of the state that the response shows." },
})

object("TicketPrice", "The price of one ticket.", {
    CATEGORY,
    { "type", "string|null", "The ticket type, or null for the standard ticket." },
    { "price", "money", "The price without charges." },
})

object("Charge", "A fee, tax or discount. It has either a `price` or a `percent`.", {
    { "text", "string", "The charge's name." },
    { "per", "'ticket'|'order'", "What the charge is applied to." },
    { "price?", "money", "A fixed amount. It is negative for a discount." },
    { "percent?", "number", "A percentage of the tickets and the preceding charges." },
    { "included?", "boolean", "True if the charge is already part of the ticket prices." },
    { "refundable", "boolean", "False if the charge is kept when the order is cancelled." },
})

section = "Seating charts"

object("Chart", "A summary of a seating chart.", {
    CHART,
    { "seats", "integer", "The number of numbered seats." },
    { "rows?", "integer", "The number of rows." },
    { "areas?", "integer", "The number of general admission areas." },
    { "categories?", "string[]", "The price categories." },
    { "notes?", "string[]", "Remarks about how the plan was read. Only from `add-chart`." },
    { "plan?", "Plan", "Every seat. Only from `add-chart --full`." },
    INDEX,
})

alias("Charts", "(Chart|More)[]", "A list of seating charts.")

object("ChartRemoved", "The result of removing a chart.", {
    CHART, { "removed", "true", "The chart was removed." }, INDEX,
})

object("Plan", "A complete seating chart, in a form that `add-chart` accepts.", {
    { "sections", "PlanSection[]", "The sections with numbered seats." },
    { "areas", "PlanArea[]", "The general admission areas." },
    INDEX,
})

object("PlanSection", "A section of a plan.", {
    { "name?", "string", "The section's name." },
    { "rows", "PlanRow[]", "The rows, from front to back." },
})

object("PlanRow", "A row of a plan.", {
    { "name", "string", "The row's name." },
    { "seats", "PlanSeat[]", "The seats in physical order." },
})

object("PlanSeat", "A seat of a plan.", { extends = "SeatFeatures", { "label", "string", "The seat's label." }, ALIAS })

object("PlanArea", "A general admission area of a plan.", {
    { "name", "string", "The area's label." },
    CATEGORY,
    { "capacity", "integer", "The number of places." },
})

section = "Policies"

local VERSION = { "version", "integer", "The version number. 0 is the default policy." }
local AUTHOR = { "author", "string", "Who deployed the version. It may be empty." }
local POLICY_NAME = { "name?", "string", "The name that the policy gives itself." }
local RESTORED = { "restored?", "integer", "The version that a rollback restored." }
local ACTIVE = { "active", "boolean", "Whether this is the active version." }

object("PolicyVersion", "The result of a deployment or a rollback.", {
    { "version?", "integer", "The version that has these files. A repeated request omits it, with its hash, author "
        .. "and time, if that version is no longer stored." },
    { "sha256?", "string", "The hash of the bundle." },
    { "author?", "string", "Who deployed the version. It may be empty." },
    { "time?", "time", "When it was deployed." },
    { "before?", "integer", "The version that was active before." },
    RESTORED,
    { "already?", "boolean", "True if these files were already active." },
    INDEX,
})

object("PolicyListEntry", "A stored policy version.", {
    VERSION, ACTIVE, POLICY_NAME, RESTORED, AUTHOR,
    { "time", "time", "When it was deployed." },
    { "sha256", "string", "The hash of the bundle. `policy list` shortens it to 12 digits." },
    { "files", "string[]", "The names of its files." },
    { "bytes", "integer", "The total size of its files." },
})

object("PolicyFiles", "A policy version with its files.", {
    VERSION, ACTIVE, POLICY_NAME, RESTORED, AUTHOR,
    { "time?", "time", "When it was deployed. Omitted for version 0." },
    { "sha256?", "string", "The hash of the bundle. Omitted for version 0." },
    { "files", "table<string, string>", "The text of each file, by name." },
    INDEX,
})

object("PolicyCheck", "The result of `policy check`.", {
    { "right", "true", "The policy loads." },
    { "already?", "boolean", "True if these files are already active." },
})

object("Rehearsal", "How a candidate policy would have decided recent requests.", {
    { "active", "integer", "The active policy version." },
    { "candidate?", "integer", "The candidate's version, if it is a stored one." },
    { "requests", "integer", "The number of requests that were replayed." },
    { "same", "integer", "The number of those with the same result." },
    { "refused_now", "Tally", "Requests that succeeded and would now be rejected." },
    { "granted_now", "Tally", "Requests that were rejected and would now succeed." },
    { "other_seats", "Tally", "Requests that would get different seats." },
    { "other_price", "Tally", "Requests that would get a different price." },
    { "other_hold", "Tally", "Holds that would last for a different time." },
    { "other_refusal", "integer", "The number of requests that would be rejected with a different code." },
    { "policy_failed", "integer", "The number of requests for which the candidate raised an error." },
    { "not_rebuilt", "integer", "The number of rejected requests whose original state could not be rebuilt." },
    { "nodes_missing", "integer", "The number of nodes that did not report the requests that they had rejected." },
    { "from_index", "integer", "The log index of the first request." },
    { "to_index", "integer", "The log index of the last request." },
    { "from_time", "time", "The time of the first request." },
    { "to_time", "time", "The time of the last request." },
    { "rules", "RuleTally[]", "The newly rejected requests by rule, most frequent first." },
    { "examples", "RehearsalExample[]", "Up to 20 requests with a different result." },
    { "elapsed_ms", "integer", "How long the replay worked." },
    { "serving", "table<string, Latency>", "The node's response times `before` and `during` the rehearsal." },
})

object("Tally", "A group of requests in a rehearsal.", {
    { "count", "integer", "The number of requests." },
    { "seats", "integer", "The number of seats in them." },
    { "money", "money", "Their value. For different seats or prices, it is the difference." },
})

object("RuleTally", "The requests that one rule would reject.", {
    extends = "Tally", { "rule", "string", "The rule's name, or the error code if no rule was involved." },
})

object("RehearsalExample", "A request that the candidate policy would decide differently.", {
    { "index", "integer", "The request's log index." },
    { "command", "string", "The request as a command line. Long ones are cut off." },
    { "was", "'granted'|ErrorCode", "The original result." },
    { "now", "'granted'|ErrorCode", "The result with the candidate." },
    { "rule?", "string", "The rule that would reject the request." },
    { "message?", "string", "The error message that the request would get." },
    { "seats", "integer", "The number of seats affected." },
    { "money", "money", "The change in revenue." },
})

object("Latency", "Response times that were measured with probe requests.", {
    { "probes", "integer", "The number of probes." },
    { "p50_us?", "integer", "The median, in microseconds." },
    { "p99_us?", "integer", "The 99th percentile, in microseconds." },
})

object("Value", "An entry of the policy's key-value store.", {
    { "key", "string", "The key." },
    { "value?", "any", "The value. Omitted if the key was deleted." },
    INDEX,
})

section = "Cluster"

local ADDRESS = { "address", "string", "The node's host and port." }
local TERM = { "term", "integer", "The current Raft term." }
local IS_LEADER = { "leader", "boolean", "Whether the member is the leader." }
local REACHABLE = { "reachable", "boolean", "Whether this node can reach the member." }
local VOTERS = { "voters", "integer", "The number of voters." }
local QUORUM = { "quorum", "integer", "The number of voters that form a majority." }
local REACHABLE_VOTERS = { "reachable", "integer", "The number of reachable voters." }
local CLUSTER = { "cluster", "string", "The cluster's ID." }

alias("NodeRole", "'leader'|'follower'|'candidate'|'founding'|'quarantined'|'removed'|'unknown'",
    "A node's role. A founding node is not in a cluster yet. A quarantined node has stopped serving because its state "
    .. "differs from the majority's.")

object("Status", "The status of one node.", {
    { "id", "string", "The node's ID." },
    ADDRESS,
    CLUSTER,
    { "role", "NodeRole", "The node's role." },
    { "leader", "string", "The leader's address. It is empty if there is no leader." },
    { "ready", "boolean", "Whether the node can serve requests." },
    { "waiting?", "string", "What the node is waiting for before it can serve requests." },
    { "draining?", "boolean", "True if the node is drained." },
    TERM,
    { "commit", "integer", "The index of the newest committed log entry." },
    { "applied", "integer", "The index of the newest entry that is applied to the state." },
    { "last", "integer", "The index of the newest entry in the log." },
    { "snapshot", "integer", "The index of the newest snapshot." },
    { "log_bytes", "integer", "The size of the log since that snapshot." },
    { "digest", "string", "A hash of the state. Nodes with the same `applied` have the same digest." },
    { "policy", "ActivePolicy", "The active policy." },
    { "version", "string", "The version of Usher." },
    { "feature_level", "integer", "The format level of the cluster's log entries." },
    { "uptime_ms", "integer", "The time since the node started." },
})

object("ActivePolicy", "The policy that a node uses.", {
    VERSION, { "hash", "string", "The SHA-256 of the bundle. It is empty for the default policy." },
})

object("MemberStatus", "The status that a member last reported. The optional fields are omitted until it reports.", {
    ADDRESS,
    { "role", "NodeRole", "The member's role." },
    IS_LEADER,
    REACHABLE,
    { "term?", "integer", "The member's Raft term." },
    { "commit?", "integer", "The index of its newest committed log entry." },
    { "applied?", "integer", "The index of its newest applied log entry." },
    { "behind?", "integer", "The number of committed entries that it has not applied yet." },
    { "version?", "string", "Its version of Usher." },
    { "policy?", "integer", "Its active policy version." },
    { "write_ms?", "number", "How long a durable write to its disk has recently taken." },
    { "uptime_s?", "integer", "The time since it started." },
    { "age_ms?", "integer", "The age of this report." },
})

object("Node", "A member of the cluster.", {
    { "id", "string", "The node's ID." },
    ADDRESS,
    { "role", "'voter'|'learner'", "A learner receives the log but does not vote yet." },
    IS_LEADER,
    REACHABLE,
    { "match", "integer", "The index of the newest log entry that the member is known to have." },
})

alias("Nodes", "Node[]", "The members of the cluster.")

object("Leader", "The current leader.", { { "leader", "string", "The leader's address." }, TERM })

object("Health", "The result of a test write.", {
    { "status", "'ok'|'degraded'", "Whether the cluster is fully healthy." },
    { "why?", "string", "Why the cluster is not fully healthy." },
    { "leader", "string", "The leader's address." },
    VOTERS, REACHABLE_VOTERS, QUORUM,
    { "failures_left", "integer", "How many more voters may fail before writes stop." },
    { "commit_ms", "number", "How long the test write took to commit." },
    { "latency_ms", "table<string, number>", "The round-trip time to each other member, by address." },
})

object("Check", "The result of one check of `doctor`.", {
    { "check", "string", "The check's name, such as `quorum`." },
    { "status", "'ok'|'warn'|'error'", "The severity." },
    { "text", "string", "What the check found." },
    { "advice", "string", "What to do about it. It may be empty." },
})

object("MemberChange", "The result of adding, removing or replacing a member.", {
    { "change", "'added'|'removed'|'replaced'", "What happened." },
    { "address?", "string", "The node that was added or removed." },
    { "old?", "string", "The node that was replaced." },
    { "new?", "string", "Its replacement." },
    VOTERS, QUORUM, MESSAGE,
})

object("QuorumForecast", "The quorum in one scenario. A dry run of a membership change returns three.", {
    { "case", "'before'|'after'|'after, and one more failure'", "The scenario." },
    VOTERS, REACHABLE_VOTERS, QUORUM,
    { "may_fail", "integer", "How many more voters may fail before writes stop." },
    { "serves", "boolean", "Whether the cluster accepts writes." },
})

object("LeaderTransfer", "The result of a leadership transfer.", {
    { "transferred", "boolean", "False if the node was already the leader." },
    { "from?", "string", "The previous leader's address." },
    { "leader", "string", "The current leader's address." },
    MESSAGE,
})

object("Drain", "The result of `drain`.", {
    { "draining", "boolean", "Whether the node is drained now." },
    { "leader?", "string", "The current leader's address." },
    MESSAGE,
})

object("Backup", "A backup that was written.", {
    { "file", "string", "The path of the file." },
    { "bytes", "integer", "Its size." },
    { "index", "integer", "The index of the newest log entry that it includes." },
    { "time", "time", "The time of that entry." },
    { "digest", "string", "A hash of the state." },
    CLUSTER,
    { "node", "string", "The address of the node that wrote it." },
})

object("Snapshot", "A snapshot that was written.", {
    { "snapshot", "integer", "The index of the newest log entry that it includes." },
    { "bytes", "integer", "Its size." },
    { "counts", "StateCounts", "What the state contains." },
    MESSAGE,
})

object("StateCounts", "The contents of the replicated state.", {
    { "charts", "integer", "The number of seating charts." },
    { "events", "integer", "The number of events." },
    { "seats", "integer", "The number of seats at all events." },
    { "orders_live", "integer", "The number of held and booked orders." },
    { "orders_ended", "integer", "The number of ended orders that are still stored." },
    { "kv", "integer", "The number of entries in the key-value store." },
    { "results", "integer", "The number of results that are remembered by request ID." },
    { "bytes", "integer", "The memory that the state uses." },
})

object("LogEntry", "A transaction in the replicated log, or an entry without transactions.", {
    { "index", "integer", "The entry's index. One entry can hold several transactions." },
    { "term", "integer", "The entry's Raft term." },
    { "kind", "'command'|'change'|'barrier'", "Transactions, a membership change, or a new leader's empty entry." },
    { "time?", "time", "When the leader created the entry." },
    { "user?", "string", "The user who sent the request." },
    { "what", "string", "The request as a command line, or a description of the entry." },
    { "request?", "string", "The request ID." },
    { "effects?", "string[]", "The changes that the transaction made to the state." },
})

object("Key", "An API key.", {
    { "name", "string", "The key's name." },
    { "access", "AccessLevel", "Its access level." },
    { "key?", "string", "The secret. It is returned only once, by `key create`." },
    { "created?", "time", "When it was created. Only from `key list`." },
    INDEX,
})

object("KeyRevoked", "The result of revoking an API key.", {
    { "name", "string", "The key's name." }, { "revoked", "true", "The key no longer works." }, INDEX,
})

object("Readiness", "Whether a node should receive requests.", {
    { "ready", "boolean", "True if it should." },
    { "reasons", "string[]", "Why it should not. Empty if it is ready." },
})

section = "Scripts and sessions"

alias("AccessLevel", "'public'|'client'|'operator'|'admin'", "An access level. Each includes the ones before it.")

object("User", "The user of a connection.", {
    { "name", "string", "The user's name. It is empty without authentication." },
    { "access", "AccessLevel", "The user's access level." },
    { "roles?", "string[]", "The user's roles, which rules can exempt." },
})

alias("Profile", "table<string, any>", "A profile of config.lua. The configuration reference describes its keys.")

object("Script", "A node script. Only `script`, `state`, `hooks` and `last_error` are set if it failed to load.", {
    { "script", "string", "The script's path." },
    { "state", "'running'|'failed'", "Whether it loaded." },
    { "hooks", "integer", "The number of its hooks and timers." },
    { "checks?", "integer", "The number of checks that it adds to `doctor`." },
    { "commands?", "string[]", "The commands that it defines." },
    { "memory?", "integer", "The memory that it uses, in bytes." },
    { "loaded?", "time", "When it was loaded." },
    { "errors?", "integer", "The number of errors since then." },
    { "last_error?", "string", "The most recent error." },
})

object("Hook", "A hook or timer of a node script.", {
    { "hook", "string", "The name of the hook, or the timer." },
    { "at", "string", "The file and line that registered it." },
    { "where", "'leader'|'each'", "Whether it runs only on the leader or on each node." },
    { "calls", "integer", "The number of calls." },
    { "errors", "integer", "The number of calls that failed." },
    { "queued", "integer", "The number of events that are waiting for it." },
    { "missed", "integer", "The number of events that it did not receive." },
    { "skipped", "integer", "The number of timer runs that were skipped because the previous run had not finished." },
    { "last_error?", "string", "The most recent error." },
})

object("Task", "A running script, statement, node command or hook.", {
    { "id", "integer", "The task's ID, for `kill`." },
    { "name", "string", "What the task runs." },
    { "user", "string", "The user who started it." },
    { "state", "'ready'|'running'|'calling'|'sleeping'|'blocked'|'done'", "What it is doing." },
    { "age_ms", "integer", "The time since it started." },
    { "instructions", "integer", "The number of Lua instructions that it has executed." },
    { "memory", "integer", "The memory that its Lua state uses, in bytes." },
})

object("Killed", "The result of `kill`.", { { "killed", "integer", "The ID of the task that was stopped." } })

object("Command", "The definition of a command.", {
    { "name", "string", "The command's name." },
    { "aliases", "string[]", "Its other names." },
    { "kind", "'transaction'|'node'", "Whether it uses the replicated state or runs on the node that receives it." },
    { "group", "string", "The group under which `help` lists it." },
    { "access", "AccessLevel", "The access level that it needs." },
    { "read?", "'local'|'linearizable'", "The default consistency, if the command only reads." },
    { "summary", "string", "A description in one line." },
    { "description?", "string", "The full description." },
    { "usage", "string", "Its syntax on the command line." },
    { "example", "string", "An example command line." },
    { "args", "Argument[]", "Its positional arguments, followed by its options." },
    { "response?", "string", "The type of its response, such as `Order`." },
    { "errors", "table<string, string>", "For each error code, when the command returns it." },
    { "since?", "string", "The version of Usher that introduced it." },
    { "console_only?", "boolean", "True if it needs a terminal." },
})

object("Argument", "An argument or option of a command.", {
    { "name", "string", "The argument's name." },
    { "type", "string", "Its type, such as `event`, `seat` or `duration`." },
    { "option", "boolean", "True if it is written as `--name`." },
    { "required", "boolean", "Whether it must be given." },
    { "many", "boolean", "Whether it accepts several values." },
    { "value", "string", "Its placeholder in the usage." },
    { "choices?", "string[]", "The allowed values." },
    { "default?", "string", "The default value." },
    { "complete?", "boolean", "True if it has its own completion function." },
    { "help?", "string", "What it means." },
})

object("Completions", "The ways to continue a console line.", {
    { "from", "integer", "The byte offset of the word that is being completed." },
    { "items", "Completion[]", "The candidates." },
    { "hint?", "string", "A description of the argument that is expected." },
})

object("Completion", "One candidate for Tab completion.", {
    { "text", "string", "The whole word." },
    { "help?", "string", "A short description." },
    { "open?", "boolean", "True if more must be typed, as after `FLOOR*`." },
})

section = "Batches"

object("BatchRequest", "One request in the body of `POST /v1/batch`.", {
    { "command", "string", "The command's name." },
    { "arguments?", "table<string, any>", "Its arguments, by name." },
    { "key?", "string", "An idempotency key for this request." },
})

object("BatchAnswer", "The result of one request of a batch.", {
    { "status", "integer", "The HTTP status that the request would have had alone." },
    { "answer?", "any", "The command's response, if it succeeded." },
    { "problem?", "Problem", "The error, if it failed." },
})

section = "Shop"

object("ShopSettings", "The settings that the shop's page needs.", {
    { "name", "string|null", "The shop's name." },
    { "logo", "string|null", "The URL of its logo." },
    { "imprint", "string|null", "The URL of its legal notice." },
    { "checkout", "string|null", "The URL at which buyers pay, or null if they pay at the door." },
    { "languages", "string[]", "The languages that the page offers." },
    { "time_zone", "string", "The time zone for events that do not name one." },
    { "staff", "string", "The path of the staff page." },
    { "nodes", "string[]", "The URLs of the other nodes, for failover. Empty behind a proxy." },
})

object("ShopEvent", "An event with its prices.", {
    extends = "Event", { "prices", "PriceList|null", "The event's prices." },
})

object("Layout", "The seating chart of an event, for drawing. Coordinates are scaled so that a seat is 1 wide.", {
    { "rows", "LayoutRow[]", "The rows." },
    { "areas", "AreaLayout[]", "The general admission areas." },
    { "coordinates", "boolean", "Whether the chart has its own coordinates." },
})

object("LayoutRow", "A row of a layout.", {
    ROW, SECTION, { "seats", "LayoutSeat[]", "The seats in physical order." },
})

object("LayoutSeat", "A seat of a layout.", { extends = "SeatFeatures", LABEL })

object("GuestOrder", "An order of the guest who sent the request.", {
    extends = "Order", { "mine", "true", "The order belongs to this guest." },
})

object("Contact", "A guest's contact details, as sent in a request. They become the order's metadata.", {
    { "name", "string", "The buyer's name." },
    { "email", "string", "The buyer's email address." },
    { "consent", "true", "The buyer agrees that these details are stored." },
    { "language?", "string", "The buyer's language, such as `en` or `pt-BR`." },
})

object("GuestKey", "The secret that identifies a guest.", {
    { "key", "string", "The key. Anyone who has it can change the guest's orders." },
})

object("GuestKeyAccepted", "The result of sending a guest key.", { { "key", "true", "The cookie was set." } })

section = "Webhooks"

object("Webhook", "The delivery status of a webhook.", {
    { "webhook", "string", "The webhook's name." },
    { "url", "string", "The receiver's URL." },
    { "state", "'new'|'sending'|'failing'|'ended'", "The status. `ended` means that the receiver returned 410." },
    { "waiting", "integer", "The number of undelivered messages." },
    { "since?", "time", "Since when messages have been waiting." },
    { "last?", "string", "The result of the last attempt, such as `503`." },
    { "last_at?", "time", "The time of the last attempt." },
    { "next?", "time", "The time of the next attempt." },
})

object("WebhookTest", "The result of a test message.", {
    { "webhook", "string", "The webhook's name." },
    { "status", "integer", "The receiver's HTTP status." },
    { "ms", "integer", "How long the request took." },
})

object("WebhookOrder", "The `data` of a webhook message about an order.", {
    extends = "Order", { "freed?", "Seat[]", "The seats that the order gave up, if it kept others." },
})

object("WebhookMissed", "The `data` of a message which reports that messages were dropped.", {
    { "after", "integer", "The log index after which messages are missing." },
    { "index", "integer", "The log index up to which messages are missing." },
    { "events", "string[]|null", "The events that changed and must be read again. Null means all events." },
})

object("WebhookPing", "The `data` of a test message.", { { "webhook", "string", "The webhook's name." } })

section = "Classic commands"

object("Showtime", "An event, as `get-showtimes` lists it.", {
    { "id", "string", "The event's ID." },
    { "movie?", "any", "The attribute `title`." },
    { "time?", "any", "The attribute `time`." },
    { "theater?", "any", "The attribute `theater`." },
    { "free", "integer", "The number of free seats." },
    { "reserved", "integer", "The number of held and booked seats." },
})

object("ShowtimeState", "The taken seats of an event, as `get-state` lists them.", {
    { "showtime", "string", "The event's ID." },
    { "reservedSeats", "table<string, SeatStatus>", "The status of each seat that is not free, by label." },
    { "free", "integer", "The number of free seats." },
    INDEX,
})

object("ClassicStatus", "A node's status with the classic field names.", {
    { "self", "string", "The node's address." },
    { "state", "NodeRole", "Its role." },
    { "leader", "string", "The leader's address." },
    { "raft_term", "integer", "The current Raft term." },
    { "commit_idx", "integer", "The index of the newest committed log entry." },
    { "last_applied", "integer", "The index of the newest applied log entry." },
    { "log_len", "integer", "The index of the newest entry in the log." },
    { "uptime", "integer", "The seconds since the node started." },
    { "version", "string", "The version of Usher." },
    { "partner_nodes_count", "integer", "The number of other members." },
    { "partner_node_status_server_*", "integer", "For each other member's address: 2 if it is reachable, else 0." },
})

return types
