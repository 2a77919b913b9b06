--- Describes the HTTP routes other than POST /v1/COMMAND, and the webhook messages, for the OpenAPI document. A test
--- compares this file with the routing table in src/net/http and the message types in src/net/webhooks.
--- A feature declares its own routes in its types.lua.
local declare = require "node.api.declare"
require "node.api.types"

---@class ApiRoute
---@field [1] string The method.
---@field [2] string The path, with {name} for each parameter.
---@field [3] string The operation ID. Generated clients use it as a function name, so it never changes.
---@field summary string
---@field description? string
---@field response? string The type of a JSON response.
---@field media? string The media type of a response that is not JSON.
---@field stream? string If the response is a stream of server-sent events, the type of its messages.
---@field command? string The command that the route runs. Its definition describes `arguments` and the errors.
---@field arguments? string The names of the accepted query parameters or body fields, separated by spaces.
--- For a /shop/ route, the default comes from the `guest` field of the command's definition.
---@field body? string The type of a request body that does not consist of a command's arguments.
---@field cached? boolean The response has an ETag.
---@field paged? boolean A long list continues at the URL in the Link header.
---@field unready? boolean Status 503 has the same body as status 200.
---@field open? boolean The route needs no credentials.

local READ = " min_index local linearizable"
local STREAM, MAP_STREAM = declare.STREAM, declare.MAP_STREAM

---@type ApiRoute[]
local routes = {
    { "GET", "/v1/events", "getEvents", summary = "List the events", response = "Events",
        command = "events", arguments = "day from to upcoming status where limit after" .. READ,
        cached = true, paged = true },
    { "GET", "/v1/events/{event}", "getEvent", summary = "Get an event", response = "Event",
        command = "event", arguments = READ, cached = true },
    { "GET", "/v1/events/{event}/seats", "getSeats", summary = "Get the status of an event's seats", response = "Seats",
        command = "seats", arguments = "full customer" .. READ, cached = true },
    { "GET", "/v1/events/{event}/prices", "getPrices", summary = "Get an event's prices", response = "Prices",
        command = "prices", arguments = READ, cached = true },
    { "GET", "/v1/events/{event}/stream", "getChanges", summary = "Follow the changes to an event's seats",
        description = STREAM, stream = "Seats|Changes" },
    { "GET", "/v1/events/{event}/map", "getSeatMap", summary = "Get an event's compact seat map",
        response = "SeatMap", command = "seats", arguments = "min_index", cached = true },
    { "GET", "/v1/events/{event}/map/stream", "getSeatMapChanges", summary = "Follow an event's compact seat map",
        description = MAP_STREAM, stream = "SeatMap|SeatMapChanges|Changes" },
    { "GET", "/v1/orders/{order}", "getOrder", summary = "Get an order", response = "Order",
        command = "order", arguments = READ, cached = true },
    { "POST", "/v1/batch", "batch", summary = "Send several requests at once", response = "BatchAnswer[]",
        description = "Runs up to 1,024 requests in order. Each succeeds or fails independently.",
        body = "BatchRequest[]" },

    { "GET", "/livez", "livez", summary = "Check that the node is running", media = "text/plain", open = true },
    { "GET", "/readyz", "readyz", summary = "Check that the node can serve requests", response = "Readiness",
        unready = true, open = true },
    { "GET", "/metrics", "metrics", summary = "Get the metrics in the Prometheus text format", media = "text/plain",
        description = "Needs access `operator`." },
}

--- The webhook messages. Each entry is { message type, name of the type of its `data`, when the message is sent }.
---@type string[][]
local webhooks = {
    { "order.held", "WebhookOrder", "Seats were held" },
    { "order.booked", "WebhookOrder", "An order was confirmed or booked" },
    { "order.released", "WebhookOrder", "A hold, or some of its seats, was released" },
    { "order.expired", "WebhookOrder", "A hold expired" },
    { "order.cancelled", "WebhookOrder", "An order, or some of its seats, was cancelled" },
    { "order.moved", "WebhookOrder", "An order has different seats, or was split" },
    { "order.changed", "WebhookOrder", "An order has a different customer, metadata, price or ticket types" },
    { "order.served", "WebhookOrder", "A customer on the waiting list received a hold" },
    { "event.changed", "Event|EventRemoved", "An event was added, changed, opened, closed or removed" },
    { "payment.received", "LedgerEntry", "A payment was recorded" },
    { "refund.owed", "LedgerEntry", "A refund became due" },
    { "refund.made", "LedgerEntry", "A refund was recorded as made" },
    { "missed", "WebhookMissed", "Messages were dropped" },
    { "test", "WebhookPing", "An operator ran `webhooks --test`" },
}

for _, message in ipairs(declare.webhooks) do webhooks[#webhooks + 1] = message end
for _, route in ipairs(declare.features_routes) do routes[#routes + 1] = route end

--- Returns the routes that features derive from a command.
---@param command table A definition, as `commands` lists it.
---@return ApiRoute[]
local function routes_of(command)
    local found = {}
    for _, derive in ipairs(declare.route_makers) do found[#found + 1] = derive(command) end
    return found
end

return { routes = routes, webhooks = webhooks, routes_of = routes_of }
