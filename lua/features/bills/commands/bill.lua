--- The command `bill`, which shows an order's lines with their taxes.
local sums = require "features.bills.sums"

local PAGE_LINES = 5000

--- Returns what is left to pay for an order and for those whose IDs `others` lists.
local function due_with(tx, order, others)
    local due, seen = math.max(order.balance, 0), { [order.id] = true }
    for id in others:gmatch "[^,]+" do
        local other = tx:order(id)
        if not other or other.customer ~= order.customer then
            return deny { code = "NOTFOUND", message = "--with must list full IDs of the same customer's orders" }
        elseif other.currency ~= order.currency then
            deny { code = "BADARG", message = ("--with: order %s has another currency"):format(other.id) }
        end
        due, seen[other.id] = due + (seen[other.id] and 0 or math.max(other.balance, 0)), true
    end
    return due
end

local function bill(tx, req)
    local order = req.order
    local lines, after = tx:bill(order, { after = req.after, limit = PAGE_LINES })
    local all = (after or req.after) and tx:bill(order, { summed = true }) or lines
    local net, gross = sums.total(all, "net"), sums.total(all, "gross")
    for _, line in ipairs(lines) do
        -- Guests do not learn the names of staff accounts or plugins.
        if tx.user.guest then line.source = line.source:match "^[^:]*" end
    end
    return { order = order.id, status = order.status, currency = order.currency, lines = lines,
        after = after, taxes = sums.taxes(all), net = net, tax = gross - net, gross = gross,
        receipt = req.receipt and sums.receipt(all) or nil,
        tickets = req.receipt and sums.tickets_with_parts(tx, order, all) or nil,
        due = req.with and due_with(tx, order, req.with) }
end

return {
    command {
        name = "bill", group = "orders", kind = "transaction", access = "client", read = "linearizable",
        since = "0.4.0", response = "Bill",
        summary = "Show the lines and taxes of an order",
        example = "bill 7H2K",
        description = [[Lists everything that was charged and credited for an order, oldest first, with the totals for
            each tax. The lines of a booking never change: a later change adds credits and new lines. The lines of a
            hold are a quote.]],
        args = { { "order", "order", help = "the order's ID" } },
        options = { { "after", "int", meta = "ENTRY", help = "continue a long bill with its field `after`" },
            { "receipt", "bool", help = "add the sums to print on a receipt and on each ticket" },
            { "with", "string", selects = true, means = "order", meta = "ORDER[,ORDER...]",
                help = "add what is left to pay together with these orders of the same customer" } },
        guest = { args = { "order", "after", "with" }, order = "order" },
        errors = { NOTFOUND = "An order does not exist.", BADARG = "The orders have different currencies." },
        run = bill,
    },
}
