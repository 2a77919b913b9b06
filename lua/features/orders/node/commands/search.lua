--- The command `search`. It is a node command so that a long search can pause for other requests, and so that the
--- search text never enters the replicated log. Error messages must not quote the text either.
local node = ...

local contact_detail = node.require "base.contact_detail"
local feature_files = node.require "base.feature_files"

local LIMIT_DEFAULT, LIMIT_MAX = 100, 1000
local COLUMNS = { "order", "status", "name", "email", "phone", "customer", "event", "seats", "price", "currency" }

--- Converts orders to the rows of the response.
local function found_orders(orders)
    local rows = json.list()
    for i, order in ipairs(orders) do
        rows[i] = { order = order.order, status = order.status, customer = order.customer, seats = order.seats,
            price = order.price, currency = order.currency, name = contact_detail(order, "name"),
            email = contact_detail(order, "email"), phone = contact_detail(order, "phone") }
    end
    return rows
end

--- Returns the command that fetches the next page of search results. `last` is the last order ID on the current page.
local function next_command(req, text, last)
    local words = { ("search '%s'"):format((text:gsub("'", ""))) } -- A search ignores apostrophes.
    if req.event then words[#words + 1] = "--event " .. req.event end
    if req.limit then words[#words + 1] = "--limit " .. req.limit end
    words[#words + 1] = "--after " .. last
    return table.concat(words, " ")
end

--- Which orders a feature finds for `search`. The feature's file node/search.lua returns it.
---@class OrderSearch
---@field exact? fun(text: string): string[]? The IDs of the orders that the text stands for. No search follows.
---@field fallback? fun(text: string): string[]? The same, if a search has found nothing. Door staff do not get these.
---@field also? fun(text: string): string[]? The same, for the top of the first page. Door staff do not get these.

--- Returns the IDs from the first feature that finds any.
---@param kind "exact"|"fallback"|"also"
local function from_features(kind, text)
    for _, feature in ipairs(feature_files.load "node/search" --[[@as OrderSearch[] ]]) do
        local ids = feature[kind] and feature[kind](text)
        if ids and ids[1] then return ids end
    end
    return {}
end

local function is_at(order, event)
    for _, place in ipairs(order.seats or {}) do
        if place.event == event then return true end
    end
    return not event
end

--- Returns the orders that a feature finds beside those of the search.
local function further_orders(text, event, found, limit)
    local is_found, ids, orders = {}, json.list(), {}
    for _, id in ipairs(found) do is_found[id] = true end
    for _, id in ipairs(from_features("also", text)) do
        ids[#ids + 1] = #ids < limit and not is_found[id] and id or nil
    end
    for _, order in ipairs(ids[1] and usher.call("usher:lookup-orders", { orders = ids }) or {}) do
        orders[#orders + 1] = is_at(order, event) and order or nil
    end
    return orders
end

-- The words that tickets print in a seat's name. A label has none of them, unless the plan calls a table "Table 4".
local NAME_WORDS = { row = "row", reihe = "row", rang = "row", fila = "row", table = "table", tisch = "table",
    mesa = "table", seat = "seat", platz = "seat", place = "seat", asiento = "seat" }

--- Returns the labels that a text can stand for if it is a seat's name: "Stalls-A-13" and "Stalls-A13" for
--- "Stalls, Row A, seat 13".
local function labels_for(text)
    local labels = {}
    if not (text:find "%d" and text:find "%a" and text:find "[%s,]") then return labels end
    local function add(label)
        if not labels[label] then labels[label], labels[#labels + 1] = true, label end
    end
    local bare, with_table = {}, {}
    for word in text:gmatch "[^%s,]+" do
        local kind = NAME_WORDS[word:lower()]
        if not kind then bare[#bare + 1] = word end
        if not kind or kind == "table" then with_table[#with_table + 1] = word end
    end
    local label = table.concat(bare, "-")
    add(label)
    add((label:gsub("(%D)%-(%d+)$", "%1%2")))
    add(table.concat(with_table, "-"))
    return labels
end

--- Searches for the words of the text. If no order has them, it takes the text as the name of a seat.
local function matching_orders(text, limit, req, is_door)
    local ids, more_or_message, code = node.search(text, limit, req.event, req.after, is_door)
    for _, label in ipairs(labels_for(text)) do
        if not ids or ids[1] then break end
        -- Only labels count. As a word, the "4" of "Table 4" would also start one in 16 guests' random IDs.
        ids, more_or_message, code = node.search(label, limit, req.event, req.after, is_door, true)
    end
    return ids, more_or_message, code
end

--- Implements `search`, which returns the order with this ticket code, or else one page of orders that match the text.
local function search(ctx, req)
    local is_door = ctx.user.staff_role == "door"
    if is_door and not req.event then
        return nil, "door staff can only search the orders of one event", "NOPERM", "add --event"
    end
    local text, limit = table.concat(req.text, " "), req.limit or LIMIT_DEFAULT
    if limit < 1 or limit > LIMIT_MAX then
        return nil, ("--limit must be between 1 and %d"):format(LIMIT_MAX), "BADARG"
    end
    -- Look up an empty list of orders. The call returns only after this node has applied the caller's earlier writes,
    -- so the search includes those writes.
    local orders, message, code, hint = usher.call("usher:lookup-orders", {})
    if not orders then return nil, message, code, hint end
    -- If the text is not a ticket code, `ids` is empty, and the text is searched for instead.
    local ids, more = from_features("exact", text), false
    if #ids == 0 then
        local more_or_message
        ids, more_or_message, code = matching_orders(text, limit, req, is_door)
        if not ids then return nil, more_or_message, code end
        more = more_or_message
        if #ids == 0 and not (is_door or req.after) then ids = from_features("fallback", text) end
    end
    orders, message, code, hint = usher.call("usher:lookup-orders", { orders = json.list(ids) })
    if not orders then return nil, message, code, hint end
    local first = not (is_door or req.after) and further_orders(text, req.event, ids, limit - #ids) or {}
    local rows = found_orders(table.move(orders, 1, #orders, #first + 1, first))
    if more and #ids > 0 then rows[#rows + 1] = { more = true, next = next_command(req, text, ids[#ids]) } end
    return rows, { columns = COLUMNS }
end

return command {
    name = "search", kind = "node", group = "orders", access = "operator",
    staff_role = "door",
    since = "0.3.0", secret = true, response = "FoundOrders", in_dry_run = "run",
    summary = "Find orders by name, email address, phone number, seat or code",
    example = "search ann --limit 10",
    description = [[Searches the orders of all events, including orders that have ended, and lists the newest first.
        Every word must match the order's name, email address, phone number, customer ID, a seat, a promotion code or
        the order's ID. Case, accents, apostrophes and the order of the words do not matter. A search for a valid ticket
        code finds the ticket's order, even if `--event` names another event, and so does the number of an invoice.
        An imported order is also found by its old number. A seat or a table is also found by its name on the
        ticket, such as `Stalls, Row A, seat 13` or `Table 4`, if its label consists of those parts.

        Door staff see only names. For them, an email address must match as a whole, and phone numbers and promotion
        codes do not match.

        The search text is never logged, and `monitor` does not show it.]],
    args = { { "text", "string", means = "text", many = true, meta = "WORD", help = "the words to search for" } },
    options = {
        { "event", "event", selects = true, help = "only orders for this event" },
        { "limit", "int", help = "the maximum number of orders, from 1 to 1000; a page has 100 by default" },
        { "after", "string", means = "cursor", meta = "ORDER", help = "continue the list after this order" },
    },
    errors = {
        BADARG = "The text has no letter or digit, more than 12 words or more than 256 bytes, or `--limit` is out of "
            .. "range.",
        NOTFOUND = "The event, or the order given with `--after`, does not exist.",
    },
    run = search,
}
