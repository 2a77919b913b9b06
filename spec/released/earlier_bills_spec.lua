--- Orders that a released version stored get their bills from what they have, and past reports do not change.
local json = require "cjson"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"

local CHARGES = [[charges = { { text = "Rebate", price = -1000 },
    { text = "Fee", per = "ticket", price = 214, refundable = false },
    { text = "VAT", percent = 7, included = true } }]]

local HOOK = [[return plugin { name = "watch", hooks = { bill = function(_, _, lines)
    for _, line in ipairs(lines) do assert(line.kind ~= "ticket" or line.gross < 0, "the sale is restated") end
end } }]]

--- Returns the sum of the lines, and the sum of their taxes.
local function sums(lines)
    local gross, tax = 0, 0
    for _, line in ipairs(lines) do gross, tax = gross + line.gross, tax + line.gross - line.net end
    return { gross, tax }
end

local function open_sales(c, release)
    c:must(1, "add-event", "1", '[{"row":"A","seats":20}]')
    c:must(1, "deploy-policy", ("return policy { price = function() return 4280 end, %s }"):format(
        release.feature_level > 1 and CHARGES or ""))
    process.wait_for("the policy is active", 10, function()
        return c:must(1, "book", "1", "zoe", "A20", "--dry-run").price > 0
    end)
end

for _, release in ipairs(releases) do
    it("the orders of version " .. release.version .. " have bills that can be credited", function()
        local c, orders = recordings.upgraded(release, "bills", {}, function(old)
            open_sales(old, release)
            return { old:must(1, "book", "1", "ann", "A1", "A2"), old:must(1, "hold", "1", "bob", "A3", "A4") }
        end)
        finally(function() c:close() end)
        local booking, hold = table.unpack(orders)
        local has_charges = release.feature_level > 1
        local sold = has_charges and { 7988, 523 } or { 8560, 0 }
        assert.equal(sold[1], booking.price)
        assert.same(sold, sums(c:must(1, "bill", booking.order).lines))

        c:must(1, "confirm", hold.order)
        assert.same(sold, sums(c:must(1, "bill", hold.order).lines))
        c:must(1, "install-plugin", json.encode { ["plugin.lua"] = HOOK }, "--yes") -- It gets only the credits.
        c:must(1, "cancel", booking.order, "A1")
        assert.same(has_charges and { 3494 + 214, 229 + 14 } or { 4280, 0 },
            sums(c:must(1, "bill", booking.order).lines))
        c:must(1, "cancel", booking.order)
        assert.same(has_charges and { 428, 28 } or { 0, 0 }, sums(c:must(1, "bill", booking.order).lines))
        assert.equal(0, c:stop(1))
        c:start(1) -- The log is applied again.
        c:ready(60)
        assert.same(sold, sums(c:must(1, "bill", hold.order).lines))
    end)
end

it("the reports of version 0.3.0 stay the same when its orders change after the upgrade", function()
    local function reports(c, ends)
        local period = { "--from", "2020-01-01", "--to", ends }
        local out = { takings = c:must(1, "takings", table.unpack(period)), sales = {} }
        for i, row in ipairs(c:must(1, "sales", table.unpack(period))) do
            out.sales[i] = { row.event, row.category or "", row.tickets, row.ticket_prices, row.charges, row.total }
        end
        out.ledger = c:must(1, "ledger", table.unpack(period))
        return out
    end
    local c, seen = recordings.upgraded(releases[3], "changed-bills", {}, function(old)
        open_sales(old, releases[3])
        old:must(1, "add-event", "2", '[{"row":"A","seats":20}]')
        local moved = old:must(1, "book", "1", "ann", "A1", "A2", "2:A1", "--method", "cash").order
        local cancelled = old:must(1, "book", "1", "bob", "A3", "A4", "--method", "card").order
        old:must(1, "cancel", cancelled, "A3")
        local entries = old:must(1, "ledger")
        local second = entries[#entries].at // 1000 + 1
        process.wait_for("the next second begins", 5, function() return old.now() >= second end)
        local ends = os.date("!%Y-%m-%dT%H:%M:%SZ", second)
        local before = reports(old, ends)
        assert.equal(#entries, #before.ledger)
        return { moved, cancelled, ends, before }
    end)
    finally(function() c:close() end)
    local moved, cancelled, ends, before = table.unpack(seen)
    c:must(1, "move", moved, "1:A1", "2:A2", "1:A2", "2:A3")
    c:must(1, "cancel", cancelled)
    assert.same(before, reports(c, ends))
    -- The tax on the fee that version 0.3.0 kept is unknown.
    assert.same({ 428, 14 }, sums(c:must(1, "bill", cancelled).lines))
end)

it("an order that version 0.5.0 mixed from free tickets and a paid item pays out its money, and only once", function()
    local c, orders = recordings.upgraded(releases[5], "comps", {}, function(old)
        old:must(1, "add-event", "1", '[{"row":"A","seats":20}]', "--currency", "EUR")
        old:must(1, "set-item", "book", '{"name":"Book","price":3000,"currency":"EUR"}')
        old:must(1, "deploy-policy", "return policy { price = function() return 5000 end }")
        process.wait_for("the policy is active", 10, function()
            return old:must(1, "book", "1", "zoe", "A20", "--dry-run").price > 0
        end)
        local function mixed(...)
            local order = old:must(1, "book", "1", "ann", "--method", "comp", ...).order
            old:must(1, "add-items", order, "book")
            old:must(1, "pay", order, "--method", "cash")
            return order
        end
        local whole, refunded = mixed("A1", "A2"), mixed("A3", "A4")
        -- That version returns the newest payment, which is the money, for the free ticket.
        assert.equal(3000, old:must(1, "cancel", refunded, "A3").refund_owed)
        local owed = old:must(1, "book", "1", "bob", "A5", "--method", "comp").order
        old:must(1, "refund", owed, "1000", "--owed")
        return { whole = whole, refunded = refunded, owed = owed }
    end)
    finally(function() c:close() end)
    local function owed_after_cancelling(order, ...)
        c:must(1, "cancel", order, ...)
        return c:must(1, "order", order).refund_owed or 0
    end
    assert.equal(0, owed_after_cancelling(orders.whole, "A1"))
    assert.equal(3000, owed_after_cancelling(orders.whole))
    assert.equal(3000, owed_after_cancelling(orders.refunded))
    -- That version also let a comp be owed. A further refund must not settle that, and staff hand nothing back.
    c:must(1, "refund", orders.owed, "500", "--owed", "--reference", "r1")
    local order = c:must(1, "order", orders.owed)
    assert.same({ 3500, 1500 }, { order.paid, order.refund_owed })
    assert.equal(0, c:must(1, "cancel", orders.owed).settlement.hand_back)
end)
