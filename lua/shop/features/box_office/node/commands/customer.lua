--- The command `customer`, which gathers the orders of one person. Usher has no accounts, so a person is recognized by
--- the customer IDs and the contact details of their orders.
local node = ...

local ORDERS_MAX = 200
local CANDIDATES_MAX = 1000

--- Runs a built-in command, and raises its error if it fails.
local function call(name, arguments)
    local response, message, code, hint = usher.call("usher:" .. name, arguments)
    if not response then error({ code = code, message = message, hint = hint }, 0) end
    return response
end

--- Returns the name, email address and phone number of an order, from its contact details or else its metadata.
local function details_of(order)
    local details, metadata = {}, type(order.metadata) == "table" and order.metadata or {}
    for _, name in ipairs { "name", "email", "phone" } do
        local value = (order.contact or {})[name] or metadata[name]
        details[name] = type(value) == "string" and value ~= "" and value or nil
    end
    return details
end

--- Returns whether the search result `row` is an order of `person`. If the person has an email address, the addresses
--- must match. Otherwise the caller found `row` by searching for the phone number, and the names must match too.
local function is_order_of(person, row)
    if person.email then return node.require("usher.email").same(person.email, row.email) end
    return row.phone and row.name and row.name:lower() == person.name:lower()
end

--- Searches for orders with the person's email address. If the person has no email address, it searches for orders with
--- the same phone number and name. A name alone is not enough, because different people can have the same name.
local function matching_orders(person)
    local found = {}
    -- Prefer the email address. A match by phone number also needs a matching name, so the name must be known.
    local text = person.email or (person.name and person.phone)
    if not text then return found end
    local rows, message, code = usher.call("usher:search", { text = json.list { text }, limit = CANDIDATES_MAX })
    -- BADARG means that the text cannot be searched for, for example because it is too long. Treat that as no match.
    if not rows and code ~= "BADARG" then error({ code = code, message = message }, 0) end
    for _, row in ipairs(rows or {}) do
        if is_order_of(person, row) then found[#found + 1] = row end
    end
    return found
end

--- Converts an order to a row of the response.
local function row_of(order)
    local row = details_of(order)
    for _, name in ipairs { "order", "status", "customer", "seats", "price", "currency", "booked_at", "balance",
        "refund_owed" } do
        row[name] = order[name]
    end
    return row
end

--- Returns a customer's newest `count` orders, oldest first. `orders` would have to pass all others to reach them.
--- Returns nil if a search for the ID does not find that many.
local function newest_orders(id, count)
    local orders = {}
    for _, row in ipairs(usher.call("usher:search", { text = json.list { id }, limit = CANDIDATES_MAX }) or {}) do
        if row.customer == id then table.insert(orders, 1, call("order", { order = row.order })) end
        if #orders == count then return orders end
    end
end

--- Implements `customer`, which returns a person's details, customer IDs and orders.
local function customer(_, req)
    local given_order = call("order", { order = req.order })
    local response, seen = details_of(given_order), { [given_order.customer] = true }
    response.customers, response.orders = json.list { given_order.customer }, json.list()
    for _, row in ipairs(matching_orders(response)) do
        if not seen[row.customer] then table.insert(response.customers, row.customer) end
        seen[row.customer] = true
    end
    for _, id in ipairs(response.customers) do
        local rows_left = ORDERS_MAX - #response.orders
        -- A truncated list of orders ends with the marker row { more = true }. If ORDERS_MAX has been reached, skip
        -- the query and use a list that has only the marker.
        local orders = rows_left > 0 and call("orders", { customer = id, limit = rows_left }) or { { more = true } }
        local is_truncated = orders[1] and orders[#orders].more
        if is_truncated then response.more = table.remove(orders).more end -- Move the marker's flag to the response.
        if is_truncated and rows_left > 0 then orders = newest_orders(id, rows_left) or orders end
        -- The list is sorted oldest first. Add each customer ID's orders newest first.
        for i = #orders, 1, -1 do table.insert(response.orders, row_of(orders[i])) end
    end
    return response
end

return command {
    name = "customer", kind = "node", group = "orders", access = "operator",
    staff_role = "cashier",
    since = "0.3.0", response = "Person",
    summary = "Show all orders of the person who made an order",
    example = "customer 7H2K",
    description = [[Finds all customer IDs of the person who placed an order, and lists up to 200 of that person's
        orders. Orders belong to one person if they have the same email address. If the given order has no email
        address, orders are matched by name and phone number instead. To erase the person, run `forget --email`, or
        `forget` for each of the customer IDs.]],
    args = { { "order", "string", means = "order", meta = "ORDER", help = "the ID of any of the person's orders" } },
    errors = { NOTFOUND = "The order does not exist." },
    run = customer,
}
