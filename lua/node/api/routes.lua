--- Describes the HTTP routes other than POST /v1/COMMAND, and the webhook messages, for the OpenAPI document. A test
--- compares this file with the routing table in src/net/http and the message types in src/net/webhooks.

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
local STREAM = "Sends the current state as `Seats`, and then each committed change as `Changes`. The ID of each "
    .. "message is its log index, so a client can resume at any node."
local MAP_STREAM = "Sends the current state as `SeatMap`. It then sends at most five messages per second, each of "
    .. "which is `SeatMapChanges` or a new `SeatMap`. If the event is removed, the last message is `Changes`."

---@type ApiRoute[]
local routes = {
    { "GET", "/v1/events", "getEvents", summary = "List the events", response = "Events",
        command = "events", arguments = "after" .. READ, cached = true, paged = true },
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
    { "GET", "/v1/orders/{order}/ticket.svg", "getTicket", summary = "Get an order's QR code", media = "image/svg+xml",
        command = "order" },
    -- These keep the parameters with which they were released. Later reports need no entry; see `report_route`.
    { "GET", "/v1/reports/takings.csv", "getTakingsCsv", summary = "Download the takings for a spreadsheet",
        media = "text/csv", command = "takings", arguments = "from to zone by event user method" },
    { "GET", "/v1/reports/sales.csv", "getSalesCsv", summary = "Download the sales for a spreadsheet",
        media = "text/csv", command = "sales", arguments = "from to zone by event user" },
    { "GET", "/v1/reports/tax.csv", "getTaxCsv", summary = "Download the taxes for a spreadsheet",
        media = "text/csv", command = "tax", arguments = "from to zone by event user" },
    { "GET", "/v1/reports/journal.csv", "getJournalCsv", summary = "Download the journal for a spreadsheet",
        media = "text/csv", command = "journal", arguments = "from to zone order" },
    { "GET", "/v1/reports/liabilities.csv", "getLiabilitiesCsv", summary = "Download the liabilities for a spreadsheet",
        media = "text/csv", command = "liabilities", arguments = "on zone" },
    { "POST", "/v1/batch", "batch", summary = "Send several requests at once", response = "BatchAnswer[]",
        description = "Runs up to 1,024 requests in order. Each succeeds or fails independently.",
        body = "BatchRequest[]" },

    { "GET", "/t/{code}/qr.svg", "getTicketImage", summary = "Get the QR code of a ticket", media = "image/svg+xml",
        open = true },
    { "GET", "/livez", "livez", summary = "Check that the node is running", media = "text/plain", open = true },
    { "GET", "/readyz", "readyz", summary = "Check that the node can serve requests", response = "Readiness",
        unready = true, open = true },
    { "GET", "/metrics", "metrics", summary = "Get the metrics in the Prometheus text format", media = "text/plain",
        description = "Needs access `operator`." },

    { "GET", "/shop/settings", "shopGetSettings", summary = "Get the shop's settings", response = "ShopSettings" },
    { "GET", "/shop/events", "shopGetEvents", summary = "List the events that are on sale", response = "Events",
        command = "events", arguments = "after min_index", cached = true, paged = true },
    { "GET", "/shop/events/{event}", "shopGetEvent", summary = "Get an event with its prices", response = "ShopEvent",
        command = "event", arguments = "min_index", cached = true },
    { "GET", "/shop/events/{event}/seats", "shopGetSeats", summary = "Get the status of an event's seats",
        response = "Seats", command = "seats", arguments = "min_index", cached = true },
    { "GET", "/shop/events/{event}/layout", "shopGetLayout", summary = "Get an event's seating chart",
        response = "Layout", cached = true },
    { "GET", "/shop/events/{event}/stream", "shopGetChanges", summary = "Follow the changes to an event's seats",
        description = STREAM, stream = "Seats|Changes" },
    { "GET", "/shop/events/{event}/map", "shopGetSeatMap", summary = "Get an event's compact seat map",
        response = "SeatMap", command = "seats", arguments = "min_index", cached = true },
    { "GET", "/shop/events/{event}/map/stream", "shopGetSeatMapChanges", summary = "Follow an event's compact seat map",
        description = MAP_STREAM, stream = "SeatMap|SeatMapChanges|Changes" },
    { "GET", "/shop/pictures/{name}", "shopGetPicture", summary = "Get the picture of a published production",
        media = "image/*" },
    { "GET", "/shop/orders", "shopGetOrders", summary = "List the guest's held, booked and cancelled orders",
        response = "GuestOrders", command = "orders", arguments = "after min_index", cached = true, paged = true },
    { "GET", "/shop/orders/{order}", "shopGetOrder", summary = "Get an order", response = "GuestOrder|OrderSummary",
        description = "Another guest's order is returned without its customer and metadata.", command = "order" },
    { "GET", "/shop/orders/{order}/ticket.svg", "shopGetTicket", summary = "Get an order's QR code",
        media = "image/svg+xml", command = "order" },
    { "GET", "/shop/key", "shopGetKey", summary = "Get the guest's key", response = "GuestKey",
        description = "With `?order=ID`, returns the key of that order's buyer." },
    { "POST", "/shop/link", "shopOpenLink", summary = "Open the orders of the guest with this key",
        response = "GuestKeyAccepted", description = "New orders stay the browser's own.", body = "GuestKey" },
    { "POST", "/shop/key", "shopSetKey", summary = "Continue as the guest with this key", response = "GuestKeyAccepted",
        description = "Sets the guest cookie, so that a buyer can use another device.", body = "GuestKey" },
    { "POST", "/shop/logout", "shopLogOut", summary = "Continue as a new guest", response = "GuestKeyAccepted",
        description = "Replaces the guest cookies, so that the browser can use none of its earlier orders." },
    { "POST", "/shop/hold", "shopHold", summary = "Hold seats", response = "GuestOrder",
        command = "hold" },
    { "POST", "/shop/best", "shopBest", summary = "Hold the best available seats", response = "GuestOrder",
        command = "best" },
    { "POST", "/shop/book", "shopBook", summary = "Book seats to pay for at the door", response = "GuestOrder",
        description = "Not allowed if `web.checkout` is set.",
        command = "book" },
    { "POST", "/shop/set-seats", "shopSetSeats", summary = "Replace the seats of a hold", response = "GuestOrder",
        command = "set-seats" },
    { "POST", "/shop/extend", "shopExtend", summary = "Extend a hold", response = "GuestOrder",
        command = "extend" },
    { "POST", "/shop/release", "shopRelease", summary = "Release a hold, or some of its seats", response = "GuestOrder",
        command = "release" },
    { "POST", "/shop/confirm", "shopConfirm", summary = "Book a hold to pay for at the door", response = "GuestOrder",
        description = "Not allowed if `web.checkout` is set.",
        command = "confirm" },
    { "POST", "/shop/contact", "shopSetContact", summary = "Store contact details with a hold", response = "GuestOrder",
        command = "set-order" },
    { "POST", "/shop/wait", "shopWait", summary = "Join a waiting list", response = "Wait|GuestOrder",
        command = "wait" },
    { "POST", "/shop/leave", "shopLeave", summary = "Leave a waiting list", response = "Wait",
        command = "unwait" },
    { "POST", "/shop/join", "shopJoin", summary = "Join a waiting room", response = "QueuePlace", command = "join" },
    { "POST", "/shop/place", "shopPlace", summary = "Get the guest's position, and claim the turn",
        response = "QueuePlace", command = "place" },
    { "GET", "/shop/waiting-room", "shopGetWaitingRoom", summary = "Get the state of a waiting room",
        response = "WaitingRoom", command = "waiting-room" },
    { "GET", "/shop/draw", "shopGetDraw", summary = "List the entries of a waiting room's draw", response = "DrawList",
        command = "draw" },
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
    { "ticket.admitted", "WebhookAdmission", "Tickets were checked in, or a check-in was undone" },
    { "event.changed", "Event|EventRemoved", "An event was added, changed, opened, closed or removed" },
    { "payment.received", "LedgerEntry", "A payment was recorded" },
    { "refund.owed", "LedgerEntry", "A refund became due" },
    { "refund.made", "LedgerEntry", "A refund was recorded as made" },
    { "missed", "WebhookMissed", "Messages were dropped" },
    { "test", "WebhookPing", "An operator ran `webhooks --test`" },
}

--- Returns the route that downloads a report, unless `routes` has it or the command is no report. A report is a
--- built-in node command with the option --csv.
---@param command table A definition, as `commands` lists it.
---@return ApiRoute?
local function report_route(command)
    local path, names, has_csv = ("/v1/reports/%s.csv"):format(command.name), {}, false
    for _, argument in ipairs(command.args) do
        if argument.name == "csv" then has_csv = true else names[#names + 1] = argument.name end
    end
    if not (has_csv and command.since and command.kind == "node") then return nil end
    for _, route in ipairs(routes) do
        if route[2] == path then return nil end
    end
    return { "GET", path, (("get-%s-csv"):format(command.name):gsub("%-(.)", string.upper)), media = "text/csv",
        summary = ("Download the report %s for a spreadsheet"):format(command.name), command = command.name,
        arguments = table.concat(names, " ") }
end

return { routes = routes, webhooks = webhooks, report_route = report_route }
