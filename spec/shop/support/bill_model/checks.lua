--- Compares the fixture with the model's books.
local books = require "spec.shop.support.bill_model.books"
local law = require "spec.shop.support.bill_model.law"
local money = require "spec.shop.support.bill_model.money"
local venue = require "spec.shop.support.bill_model.venue"

local M = {}

function M.add(sums, key, amount)
    local sum = (sums[key] or 0) + amount
    sums[key] = sum ~= 0 and sum or nil
end

local add = M.add

--- Adds the numbers of a line to `sums`, under keys that name everything else about it.
local function add_line(sums, line)
    local key = ("%s %s:%s%s %s from %s%s%s: "):format(line.kind, line.event, line.seat or line.item or "-",
        line.type and "=" .. line.type or "", line.text or "-", line.source,
        line.refundable and "" or ", not refundable", line.kept and ", kept" or line.liability and ", owed" or "")
    add(sums, key .. "net", line.net)
    add(sums, key .. "gross", line.gross)
    for name, tax in pairs(line.taxes) do
        add(sums, key .. name, tax.amount)
        add(sums, key .. name .. " base", tax.base)
    end
end

local function differences(expected, actual)
    local list = {}
    for key, amount in pairs(expected) do
        if actual[key] ~= amount then list[#list + 1] = ("  %s is %s, not %s"):format(key, actual[key] or 0, amount) end
    end
    for key, amount in pairs(actual) do
        if not expected[key] then list[#list + 1] = ("  %s is %s, not 0"):format(key, amount) end
    end
    table.sort(list)
    return list
end

function M.same(what, expected, actual)
    local list = differences(expected, actual)
    if list[1] then error(("%s:\n%s"):format(what, table.concat(list, "\n", 1, math.min(#list, 24))), 0) end
end

local function check_lines(world, order)
    if order.status == "held" then order.billed, order.read_text = nil, nil end -- Its lines may be replaced.
    local actual, expected = order.billed or {}, {}
    local lines, text = venue.unread_lines(world, order)
    for _, line in ipairs(lines) do add_line(actual, line) end
    order.read_text = order.status ~= "held" and text or nil
    order.billed = order.status ~= "held" and actual or nil
    for _, line in ipairs(books.statement(order)) do add_line(expected, line) end
    M.same("the lines of $" .. order.name, expected, actual)
end

function M.order(world, order)
    law.check(world, venue.read(world, "bill", order.id))
    check_lines(world, order)
    local actual = venue.read(world, "order", order.id)
    local is_live = books.is_live(order)
    M.same("the order $" .. order.name, { status = order.status, price = books.price(order), paid = money.paid(order),
        balance = books.balance(order), owed = money.owed(order) },
        { status = actual.status, price = is_live and actual.price or 0, paid = actual.paid, balance = actual.balance,
            owed = actual.refund_owed or 0 })
    M.same("the payments and refunds of $" .. order.name, order.moved, order.recorded or {})
end

--- Reads the new entries of the ledger, and adds their orders to the set `touched`.
local function read_ledger(world, touched)
    for _, entry in ipairs(venue.read(world, "ledger", "--limit", "1000", "--after", tostring(world.entries))) do
        local order = assert(world.by_id[entry.order], "the ledger has an unknown order")
        world.entries, touched[order], order.recorded = entry.entry, true, order.recorded or {}
        if entry.kind == "payment" or entry.kind == "refund" then
            add(order.recorded, entry.kind .. " " .. entry.method:match "^%S+", entry.amount)
        end
    end
end

--- Checks the orders that the model or the ledger says have changed in this step.
function M.touched(world)
    read_ledger(world, world.touched)
    for _, order in ipairs(world.orders) do
        if world.touched[order] then M.order(world, order) end
    end
end

--- Returns the amounts of an order from which a change's `settlement` follows.
function M.account(order)
    return { cost = books.price(order) + books.kept(order), balance = books.balance(order), owed = money.owed(order),
        to_card = order.moved["refund gift-card"] or 0, status = order.status }
end

--- Checks what the response to a change of a booking tells staff to collect and to hand back.
function M.settlement(before, order, settlement)
    local after, automatic = M.account(order), 0
    for _, part in ipairs(settlement.orders or {}) do -- The customer's other orders may have lost a discount.
        if part.order == order.id then settlement = part end
    end
    for _, refund in ipairs(settlement.automatic or {}) do automatic = automatic + refund.amount end
    M.same("the settlement of $" .. order.name,
        { sold = after.cost - before.cost, due = after.balance, collect = math.max(0, after.balance - before.balance),
            hand_back = math.max(after.owed - before.owed, 0), automatic = after.to_card - before.to_card },
        { sold = settlement.sold or 0, due = settlement.due or 0, collect = settlement.collect or 0,
            hand_back = settlement.hand_back or 0, automatic = automatic })
end

return M
