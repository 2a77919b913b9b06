--- The commands with which Tab finds events, orders and customers when there are too many to list.
local helpers = require "engine.order_helpers"

local PREFIX = { "prefix", "string", selects = true, means = "text", default = "", help = "the text typed so far" }

local function events(tx, req)
    local found = json.list {}
    for _, id in ipairs(tx:ids("event", req.prefix, helpers.LIST_MAX)) do found[#found + 1] = tx:event(id) end
    return found
end

local function orders(tx, req)
    local kind, found = req.customers and "customer" or "order", json.list {}
    for _, id in ipairs(tx:ids(kind, req.prefix, helpers.LIST_MAX)) do
        found[#found + 1] = req.customers and tx:orders { customer = id, limit = 1 }[1] or tx:order(id)
    end
    return found
end

return {
    command {
        name = "complete-event", group = "session", kind = "transaction", access = "public", read = "local",
        since = "0.7.0", response = "Events", audience = "usher",
        summary = "List the events whose ID starts with a text",
        example = "complete-event trip",
        description = [[Returns up to 1,000 events, in no particular order. The console uses this command for Tab
            completion.]],
        args = { PREFIX },
        run = events,
    },
    command {
        name = "complete-order", group = "session", kind = "transaction", access = "operator", read = "local",
        staff_role = "cashier",
        since = "0.7.0", secret = true, response = "Orders", audience = "usher",
        summary = "List the orders whose ID starts with a text",
        example = "complete-order 7H",
        description = [[Returns up to 1,000 orders, in no particular order. The console uses this command for Tab
            completion.]],
        args = { PREFIX },
        options = { { "customers", "bool", help = "instead, one order of each customer whose ID starts with it" } },
        run = orders,
    },
}
