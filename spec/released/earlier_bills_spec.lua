--- Orders that a released version stored get their bills from what they have, and past reports do not change.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local releases = require "spec.support.released"

local CHARGES = [[charges = { { text = "Rebate", price = -1000 },
    { text = "Fee", per = "ticket", price = 214, refundable = false },
    { text = "VAT", percent = 7, included = true } }]]

--- Returns the sum of the lines, and the sum of their taxes.
local function sums(lines)
    local gross, tax = 0, 0
    for _, line in ipairs(lines) do gross, tax = gross + line.gross, tax + line.gross - line.net end
    return { gross, tax }
end

local function start(release)
    local c = cluster.new { n = 1, program = release.program }
    c:must(1, "add-event", "1", '[{"row":"A","seats":20}]')
    c:must(1, "deploy-policy", ("return policy { price = function() return 4280 end, %s }"):format(
        release.feature_level > 1 and CHARGES or ""))
    process.wait_for("the policy is active", 10, function()
        return c:must(1, "book", "1", "zoe", "A20", "--dry-run").price > 0
            and (c:must(1, "status").feature_level or 1) == release.feature_level
    end)
    return c
end

local function upgrade(c)
    assert.equal(0, c:stop(1))
    c.nodes[1].program = nil
    c:start(1)
    process.wait_for("the orders are migrated", 60, function()
        local status = c:json(1, "status")
        return status and status.feature_level >= 4 and not status.orders_to_migrate and status.commit == status.last
    end)
end

for _, release in ipairs(releases) do
    it("the orders of version " .. release.version .. " have bills that can be credited", function()
        local c = start(release)
        finally(function() c:close() end)
        local booking = c:must(1, "book", "1", "ann", "A1", "A2")
        local hold = c:must(1, "hold", "1", "bob", "A3", "A4")
        upgrade(c)
        local has_charges = release.feature_level > 1
        local sold = has_charges and { 7988, 523 } or { 8560, 0 }
        assert.equal(sold[1], booking.price)
        assert.same(sold, sums(c:must(1, "bill", booking.order).lines))

        c:must(1, "confirm", hold.order)
        assert.same(sold, sums(c:must(1, "bill", hold.order).lines))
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
    local c = start(releases[3])
    finally(function() c:close() end)
    c:must(1, "add-event", "2", '[{"row":"A","seats":20}]')
    local moved = c:must(1, "book", "1", "ann", "A1", "A2", "2:A1", "--method", "cash").order
    local cancelled = c:must(1, "book", "1", "bob", "A3", "A4", "--method", "card").order
    c:must(1, "cancel", cancelled, "A3")
    local entries = c:must(1, "ledger")
    local ends = entries[#entries].at // 1000 + 1
    process.wait_for("the next second begins", 5, function() return os.time() >= ends end)
    local function reports()
        local period = { "--from", "2020-01-01", "--to", os.date("!%Y-%m-%dT%H:%M:%SZ", ends) }
        local out = { takings = c:must(1, "takings", table.unpack(period)), sales = {} }
        for i, row in ipairs(c:must(1, "sales", table.unpack(period))) do
            out.sales[i] = { row.event, row.category, row.tickets, row.ticket_prices, row.charges, row.total }
        end
        out.ledger = c:must(1, "ledger", table.unpack(period))
        return out
    end
    local before = reports()
    assert.equal(#entries, #before.ledger)
    upgrade(c)
    c:must(1, "move", moved, "1:A1", "2:A2", "1:A2", "2:A3")
    c:must(1, "cancel", cancelled)
    assert.same(before, reports())
    -- The tax on the fee that version 0.3.0 kept is unknown.
    assert.same({ 428, 14 }, sums(c:must(1, "bill", cancelled).lines))
end)
