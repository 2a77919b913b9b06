--- The command `lookup-orders`, which reads several orders in one request. `search` uses it to read its matches.
local helpers = require "engine.order_helpers"

--- Returns the orders with the given IDs, omitting those that do not exist.
local function lookup_orders(tx, req)
    local ids, found = req.orders or {}, json.list {}
    if #ids > helpers.LIST_MAX then
        deny { code = "BADARG", message = ("at most %d orders can be read at once"):format(helpers.LIST_MAX) }
    end
    for _, id in ipairs(ids) do found[#found + 1] = tx:order(id) end
    return found
end

return command {
    name = "lookup-orders", group = "orders", kind = "transaction", access = "operator", read = "local",
    staff_role = "door",
    since = "0.3.0", response = "Order[]",
    summary = "Show several orders",
    example = "lookup-orders 7H2K",
    description = [[Returns the orders with the given IDs, in the same sequence as the IDs. Orders that do not exist are
        left out.]],
    args = { { "orders", "string", selects = true, means = "order", many = true, optional = true, meta = "ORDER",
        help = "the IDs of the orders" } },
    errors = { BADARG = "More than 1,000 IDs are given." },
    run = lookup_orders,
}
