--- The kinds of arguments that name orders and what belongs to them.
local kinds = require "base.argument_kinds"

local SEATS_SHOWN = 6

--- Returns a line such as "held ann A1 A2 FLOOR*3".
local function describe(order)
    local words = { order.status, order.customer }
    for i, seat in ipairs(order.seats or {}) do
        words[#words + 1] = i > SEATS_SHOWN and "..."
            or (seat.seat or seat.area) .. (seat.count and "*" .. seat.count or "")
        if i > SEATS_SHOWN then break end
    end
    return table.concat(words, " ")
end

--- Returns the `values` for all orders, or for those whose status is in the set `wanted`.
local function orders(wanted)
    return function(call, given)
        local rows = {}
        for _, order in ipairs(kinds.rows_by_prefix(call, given, "orders", "usher:complete-order") or {}) do
            rows[#rows + 1] = (not wanted or wanted[order.status]) and order or nil
        end
        return kinds.from_rows(rows, "order", describe)
    end
end

--- Holds are rare among the orders with a short prefix, so they are listed by their status if they fit on one page.
local function holds(call, given)
    local rows = call("orders", "--status", "held") or {}
    local is_cut = rows[1] and rows[#rows].more
    if is_cut and (given.prefix or "") ~= "" then return orders { held = true }(call, given) end
    return kinds.from_rows(rows, "order", describe)
end

local function customers(call, given)
    local rows = kinds.rows_by_prefix(call, given, "orders", "usher:complete-order", "--customers")
    return kinds.from_rows(rows, "customer")
end

local function own_seats(call, given)
    local order = given.order and call("order", given.order) or {}
    return kinds.from_rows(order.seats, "seat", function() return order.status end)
end

--- The ledger also knows an order that has been deleted, which can still be refunded.
local function currency(call, id)
    local order = call("usher:order", "--", id) or (call("usher:ledger", "--", id) or {})[1]
    return order and order.currency
end

---@type table<string, ArgumentKind>
return {
    order = { help = "an order's ID", values = orders(), currency = currency },
    held_order = { help = "a hold's ID", narrows = "order", values = holds },
    live_order = { help = "the ID of a held or booked order", narrows = "order",
        values = orders { held = true, booked = true } },
    customer = { help = "a customer's ID", values = customers, examples = { "ann", "bob" } },
    seat = { values = own_seats },
    own_or_free_seat = { help = "a seat of the order, or a free one", narrows = "seat", values = own_seats },
    code = { help = "a discount, a gift card or another code" },
    contact = { help = "a buyer's contact details", shape = "table<string, any>",
        examples = { '{"name":"Bob","email":"bob@example.org"}' } },
    answers = { help = "the answers to an event's questions", shape = "table<string, any>", examples = { "{}" } },
    quote = { help = "an object with the `settlement` of a dry run", shape = "table<string, any>" },
}
