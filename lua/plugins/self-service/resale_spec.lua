--- Tests resale together with vouchers, exchanges, and events that are called off, removed or restored.
local test = require "usher.test"

local POLICY = [[return policy { price = function() return 4000 end,
    codes = { ONCE = { kind = "voucher", percent = 50 }, PASS = { kind = "pass", uses = 1 },
        EARLY = { kind = "pass", uses = 1, events = { "a", "b" } },
        EACH = { kind = "voucher", percent = 50, uses = 9, per_customer = 1 } },
    commands = { command { name = "delete", args = { { "order", "order" } },
        run = function(tx, req) tx:order_drop(req.order) return {} end } },
    charges = { { text = "Fee", price = 200, per = "ticket", refundable = false } } }]]

local house

--- Creates three dates that each have the given seats and standing areas.
local function open_house(plan)
    house = test.house { policy = POLICY, rows = { "A: ." }, events = {},
        user = { name = "desk", access = "operator" } }
    house:grants(("add-chart hall '%s'"):format(plan or '[{"row":"A","seats":1}]'))
    for _, id in ipairs { "a", "b", "c" } do
        house:grants(([[add-event %s hall --currency EUR --attributes '{"title":"Show","start":"2099-03-01T19:30Z"}']])
            :format(id))
    end
    house:install(".", { resale_for = "2h" })
end
local STANDING = '{"rows":[],"areas":[{"name":"FLOOR","capacity":2}]}'

local function book(words) return house:grants(("book %s --method card"):format(words)).id end
local function offer(order, tickets)
    house:grants(("offer-tickets %s %s"):format(order, tickets or "all"))
    return order
end
local function owed(order) return house:grants("order " .. order).refund_owed or 0 end

--- Lets all offers run out, and returns the balances of the bookings at the event "a".
local function balances_later()
    for _, job in ipairs(house:advance "3h") do assert.is_nil(job.error) end
    local balances = {}
    for i, order in ipairs(house:grants "orders --event a --status booked") do balances[i] = order.balance end
    return balances
end

before_each(function() open_house() end)

describe("the code of a ticket on offer", function()
    for code, rejection in pairs { ONCE = "CONFLICT", PASS = "CONFLICT", EACH = "LIMIT" } do
        it(code .. " stays used until the returned ticket is cancelled", function()
            offer(book("a ann A1 --code " .. code))
            house:refuses("book b ann A1 --code " .. code, { code = rejection })
            assert.same({ 0 }, balances_later())
            house:refuses("book b ann A1 --code " .. code, { code = rejection })
            house:grants("cancel " .. house:grants "orders --event a --status booked"[1].id)
            book("b ann A1 --code " .. code)
        end)

        it(code .. " is free again once the event is called off, until that is undone", function()
            offer(book("a ann A1 --code " .. code))
            house:grants "cancel-orders a"
            house:grants("book b ann A1 --dry-run --code " .. code)
            house:grants "restore-event a"
            house:refuses("book b ann A1 --code " .. code, { code = rejection })
            book "a bob A1"
            book("b ann A1 --code " .. code)
        end)

        it(code .. " is free again once the ticket is resold", function()
            offer(book("a ann A1 --code " .. code))
            book "a bob A1"
            book("b ann A1 --code " .. code)
        end)
    end
end)

it("change-date names the pass if it is not valid for the date, whether the same seat is free or not", function()
    open_house '[{"row":"A","seats":2}]'
    local line = ("change-date %s c"):format(book "a ann A1 --code EARLY")
    assert.matches("voucher or pass", house:refuses(line, { code = "DENIED" }).message)
    book "c bob A1"
    assert.matches("voucher or pass", house:refuses(line, { code = "DENIED" }).message)
    book "c cy A2"
    assert.matches("No suitable seats", house:refuses(line, { code = "DENIED" }).message)
end)

describe("a buyer who arrives by exchange", function()
    it("has the seller refunded at once", function()
        for _, line in ipairs { "change-date %s a", "move %s b:A1 a:A1" } do
            open_house()
            local seller = offer(book "a ann A1")
            house:grants(line:format(book "b bob A1"))
            assert.equal(4000, owed(seller))
        end
    end)

    it("buys a standing ticket only if the move adds one", function()
        open_house(STANDING)
        local seller, neighbor = book "a ann FLOOR*1", book "a bob FLOOR*1 b:FLOOR*1"
        offer(seller)
        house:grants(("move %s b:FLOOR*1 c:FLOOR*1"):format(neighbor))
        assert.equal(0, owed(seller))
        house:grants(("move %s c:FLOOR*1 a:FLOOR*1"):format(neighbor))
        assert.equal(4000, owed(seller))
    end)
end)

describe("an offer for an event that is called off", function()
    it("is refunded at once with its fees, and only once", function()
        local seller = offer(book "a ann A1")
        assert.equal(4200, house:grants "cancel-orders a --dry-run".preview.refund)
        house:grants "cancel-orders a"
        assert.equal(4200, owed(seller))
        assert.same({ {}, 4200, {} }, { balances_later(), owed(seller), house:jobs() })
    end)

    it("continues if the cancellation is undone", function()
        local seller = offer(book "a ann A1")
        house:pass "119m"
        house:grants "cancel-orders a"
        house:advance "5m"
        house:grants "restore-event a"
        assert.same({ 0, { 0 }, 0 }, { owed(seller), balances_later(), owed(seller) })
    end)

    it("does not return or sell its ticket after the event is opened again", function()
        local seller = offer(book "a ann A1")
        house:grants "cancel-orders a --now"
        house:grants "open-event a"
        assert.same({ {}, 4200 }, { balances_later(), owed(seller) })
        local next_seller = offer(book "a bob A1")
        assert.same({ { 0 }, 0 }, { balances_later(), owed(next_seller) })
    end)
end)

it("keeps the money of an offer when another date of the order is called off", function()
    local seller = offer(book "a ann A1 b:A1", "a:A1")
    house:grants "cancel-orders b"
    assert.same({ 4200, { 0 }, 4200 }, { owed(seller), balances_later(), owed(seller) })
end)

describe("the fee that was kept for one date", function()
    local function kept(order)
        local sums = {}
        for _, line in ipairs(house:grants("bill " .. order).lines) do
            if line.kept then sums[line.event] = (sums[line.event] or 0) + line.gross end
        end
        return sums
    end

    for _, is_offered in ipairs { false, true } do
        it("stays when another is called off" .. (is_offered and " during an offer" or ""), function()
            house:install(".", { cancel_fee = 300 })
            local order = book "a ann A1 b:A1 c:A1"
            house:grants(("cancel-tickets %s a:A1"):format(order))
            if is_offered then offer(order, "b:A1") end
            house:grants "cancel-orders b --now"
            assert.same({ 3700 + 4200, 500 }, { owed(order), kept(order).a })
            house:grants "cancel-orders c --now"
            assert.same({ 3700 + 2 * 4200, 500 }, { owed(order), kept(order).a })
        end)
    end

    it("stays on its date when the ticket for another returns from resale", function()
        house:install(".", { cancel_fee = 300, resale_for = "2h" })
        local order = book "b ann A1 a:A1 c:A1"
        house:grants(("cancel-tickets %s b:A1"):format(order))
        offer(order, "a:A1")
        balances_later()
        assert.same({ a = 0, b = 500 }, kept(order))
    end)

    it("is refunded when that date is called off", function()
        open_house '[{"row":"A","seats":2}]'
        local order = book "a ann A1 b:A1 b:A2"
        house:play(("cancel %s a:A1\ncancel %s b:A1\ncancel-orders b"):format(order, order))
        assert.same({ 3 * 4200 - 200, { a = 200, b = 0 } }, { owed(order), kept(order) })
        house:grants "restore-event b"
        assert.same({ a = 200, b = 200 }, kept(order))
    end)
end)

it("does not treat a restored booking as the buyer of a standing ticket", function()
    for _, line in ipairs { "remove-event a --cancel-orders", "cancel-orders a" } do
        open_house(STANDING)
        local seller = book "a ann FLOOR*1"
        book "a bob FLOOR*1"
        offer(seller)
        house:grants(line)
        if line:find "^remove" then house:advance "90m" end
        house:grants "restore-event a"
        assert.same({ 0, { 0, 0 }, 0 }, { owed(seller), balances_later(), owed(seller) })
    end
end)

describe("a ticket that returns", function()
    local TAXED = [[return policy { codes = { HALF = { kind = "voucher", percent = 50 },
            TEN = { kind = "voucher", amount = 1000 } },
        price = function(tx, ask, place)
            return tx:get "price" or place.event.id == "b" and 2000 or ask.size == 4 and 2500 or 4000
        end,
        charges = { { text = "Post", price = 300 }, { text = "VAT", percent = 25, included = true } },
        hooks = { take = function(tx, order) tx:add_line(order, { text = "Cover", amount = 200 }) end } }]]

    --- Returns the sums of the lines of the bookings at the event "a" by their texts, and the sum of their taxes.
    local function sums()
        local out = { tax = 0 }
        for _, order in ipairs(house:grants "orders --event a --status booked") do
            for _, line in ipairs(house:grants("bill " .. order.id).lines) do
                local key = not line.kept and (line.text or "ticket")
                if key then out[key], out.tax = (out[key] or 0) + line.gross, out.tax + line.gross - line.net end
            end
        end
        return out
    end

    for _, case in ipairs { { 1, "A1 --code HALF", "all" }, { 2, "A1 A2 --code TEN", "a:A1" },
        { 2, "A1 A2 --code TEN", "all" }, { 4, "A1 A2 A3 A4", "all" } } do
        it(("has its old lines after a price rise: %s of %s"):format(case[3], case[2]), function()
            open_house(('[{"row":"A","seats":%d}]'):format(case[1]))
            house:deploy(TAXED)
            local order = book("a ann " .. case[2])
            local before = sums()
            offer(order, case[3])
            house:grants "set price 9000"
            for _, balance in ipairs(balances_later()) do assert.equal(0, balance) end
            assert.same(before, sums())
            assert.equal(0, owed(order))
        end)
    end

    it("keeps its voucher when it changes to another date", function()
        house:deploy(TAXED)
        offer(book "a ann A1 --code HALF")
        balances_later()
        house:grants(("change-date %s b"):format(house:grants "orders --status booked"[1].id), { refund = 1000 })
    end)

    it("keeps its change fee, which a resale does not refund", function()
        house:install(".", { resale_for = "2h", change_fee = 500 })
        local order = book "b ann A1"
        house:play(("change-date %s a\npay %s --method card"):format(order, order))
        offer(order)
        assert.same({ 0 }, balances_later())
        assert.same({ ticket = 4000, Fee = 200, ["Change fee"] = 500, tax = 0 }, sums())
        order = offer(house:grants "orders --status booked"[1].id)
        book "a bob A1"
        assert.equal(4000, owed(order))
    end)
end)

it("a dry run of an offer says what the seller would get", function()
    local preview = house:grants(("offer-tickets %s all --dry-run"):format(book "a ann A1")).preview
    assert.equal("If the seats sell, €40.00 will be refunded.", preview.en)
end)

describe("a ticket that an unpaid buyer swaps away", function()
    for _, swap in ipairs { "swap $bob A1 $cy A1", "swap $cy A1 $bob A1" } do
        it("is sold to the other booking by " .. swap, function()
            local seller = offer(book "a ann A1")
            house:grants "book a bob A1 --unpaid"
            book "b cy A1"
            house:grants(swap)
            assert.equal(4000, owed(seller))
        end)
    end
end)

describe("an offer whose plugin stops", function()
    local seller

    before_each(function()
        house = test.house { policy = POLICY, rows = { "A: ." }, now = "2026-01-01 10:00",
            events = { a = { currency = "EUR", attributes = { start = "2026-01-01 16:00" } }, b = {} } }
        house:install(".", { resale_for = "2h", deadline = "1h" })
        seller = offer(book "a ann A1 --code ONCE")
        assert.matches("tickets that it has taken back", house:grants "change-plugin self-service disable".warnings[1])
    end)

    it("is named by `doctor`, and goes on when the plugin is enabled again", function()
        house:advance "1h"
        assert.equal("self-service/usher.deposits", house:grants "plugin-checks"[1].check)
        house:grants "change-plugin self-service enable"
        assert.same({}, house:grants "plugin-checks")
        assert.same({ { 0 }, 0 }, { balances_later(), owed(seller) })
    end)

    it("is refunded once, when its event starts", function()
        house:advance "7h"
        assert.equal(2200, owed(seller))
        assert.same({}, house:grants "plugin-checks")
        house:grants "change-plugin self-service enable"
        assert.same({ {}, 2200 }, { balances_later(), owed(seller) })
    end)

    it("is refunded even if the seller's order has been deleted", function()
        house:grants("delete " .. seller)
        house:advance "7h"
        assert.equal(2200, table.remove(house:grants("ledger " .. seller)).refund_owed)
        book "b ann A1 --code ONCE"
    end)

    it("is refunded, and frees its voucher, when the plugin is removed", function()
        house:grants "change-plugin self-service remove --purge"
        house:advance "2m"
        assert.equal(2200, owed(seller))
        book "a ann A1 --code ONCE"
    end)
end)
