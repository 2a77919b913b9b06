--- Tests that a sold gift card never holds more than its order's bill and money stand for.
local test = require "usher.test"

local POLICY = [[return policy { codes = {}, price = function() return 4000 end,
    commands = { command { name = "delete", args = { { "order", "order" } },
        run = function(tx, req) tx:order_drop(req.order) return {} end } } }]]

local house, cashier, manager, order, code

local function run(line, ...) return house:grants(line:format(...)) end
local function balance() return run("order %s", order).balance end
local function card() return run("codes %s", code)[1] end
local function refund(amount) run("refund %s %d --reference re_1", order, amount) end
local function charge_back(amount) run("refund %s %d --reference 'c1 chargeback'", order, amount or 10000) end
local function spend() return run("book a bob A1 A2 --code %s", code).order end

local function given_count()
    local given = 0
    for _, entry in ipairs(run "audit") do given = given + (entry.action == "given" and 1 or 0) end
    return given
end

before_each(function()
    house = test.house { policy = POLICY,
        rows = { "A: ......" }, events = { a = { currency = "EUR" }, b = { currency = "EUR" } } }
    cashier = house:as { name = "cas", staff_role = "cashier" }
    manager = house:as { name = "meg", staff_role = "manager" }
    run [[set-item card '{"name":"Gift card","price":10000,"currency":"EUR","gift_card":true}']]
    order = run "sell-items ann card --method card".order
    code = run("gift-cards %s", order)[1].code
end)

describe("a refund to a cancelled card", function()
    for name, take_back in pairs { chargeback = charge_back, refund = function() refund(10000) end } do
        it("lowers the debt that a " .. name .. " has left", function()
            local tickets = spend()
            take_back()
            run("cancel %s", order)
            assert.equal(8000, balance())
            run("cancel %s A1", tickets)
            assert.same({ 4000, 0 }, { balance(), card().left })
            run("pay %s --method cash", order)
            run("cancel %s", tickets)
            assert.same({ 0, 4000 }, { balance(), card().left })
            run("book a bob A3 --code %s", code)
        end)
    end

    for _, call_off in ipairs { "cancel-orders a", "remove-event a --cancel-orders" } do
        for name, take_back in pairs { chargeback = charge_back, refund = function() refund(7000) end,
            ["whole refund"] = function() refund(10000) end } do
            it(("is taken back with the undo of %s, after a %s"):format(call_off, name), function()
                local tickets = spend()
                take_back()
                run("cancel %s", order)
                local before = { balance(), card() }
                run(call_off)
                assert.equal(0, balance())
                assert.same({}, run "restore-event a".unpaid)
                assert.same(before, { balance(), card() })
                run("cancel %s", tickets)
                assert.equal(0, balance())
            end)
        end
    end

    it("does not fill a card whose debt was written off", function()
        local tickets = spend()
        charge_back()
        run("cancel %s", order)
        run("goodwill %s 8000 --reason lost", order)
        run("cancel %s A1", tickets)
        assert.same({ 0, 0 }, { balance(), card().left })
    end)

    it("is shown to staff, who can pay it out", function()
        local tickets = spend()
        run("cancel %s", order)
        run("cancel %s", tickets)
        assert.equal(8000, (run("gift-cards %s", order)[1] or {}).left)
        run("goodwill %s 3000 --reason asked", order)
        assert.same({ 5000, 5000 }, { run("order %s", order).refund_owed, card().left })
    end)
end)

it("calling off an event does not refund what was spent of a cancelled card in the same order", function()
    order = run "book b ann A1 --method card".order
    run("add-items %s card --method card", order)
    code = run("gift-cards %s", order)[1].code
    spend()
    run("cancel-items %s card", order)
    run "cancel-orders b"
    assert.equal(6000, run("order %s", order).refund_owed)
end)

it("a card is no liability before it is sold, and stays one for the time before it is cancelled", function()
    local function left_at(time) return (run("codes --as-of %d", time)[2] or {}).left end
    local before = house:pass "1h" and run "sell-items bob card --method card"
    house:pass "1h"
    assert.is_nil(left_at(before.booked_at - 1000))
    run("cancel %s", before.order)
    assert.equal(10000, left_at(before.booked_at + 1000))
end)

describe("only a manager", function()
    it("can make a suspended card valid without money", function()
        charge_back(3000)
        cashier:refuses(("pay %s --method imported"):format(order), { code = "NOPERM" })
        cashier:grants(("pay %s 1000 --method cash"):format(order))
        cashier:refuses(("pay %s 500 --method elsewhere"):format(order), { code = "NOPERM" })
        manager:grants(("pay %s --method imported"):format(order))
        assert.same({ "active", 1 }, { card().status, given_count() })
    end)

    it("can do so, and the complimentary tickets of its order cannot", function()
        house.accepts_comps = true
        order = run "book a ann A1 A2 A3 --method comp".order
        run("add-items %s card --method card", order)
        charge_back()
        cashier:grants(("cancel %s A1 A2"):format(order), { balance = 10000 })
        assert.equal("suspended", run("gift-cards %s", order)[1].status)
        cashier:grants(("pay %s --method cash"):format(order))
        assert.equal(0, cashier:grants(("cancel %s A3"):format(order)).refund_owed)
        assert.equal(0, given_count())
    end)

    it("can settle the debt of a cancelled card without money", function()
        spend()
        charge_back()
        run("cancel %s", order)
        cashier:refuses(("pay %s --method imported"):format(order), { code = "NOPERM" })
    end)

    it("can issue a card on account", function()
        house:install "usher:invoices"
        run "set-seller Playhouse 'Quay 1' 20095 Hamburg DE DE123456789 --zone UTC"
        local function sell(user)
            local id = user:grants "sell-items firm card --unpaid".order
            user:grants(("invoice-to %s Firm 'Quay 2' 20095 Hamburg DE --on-account"):format(id))
            return id
        end
        order = sell(cashier)
        manager:grants(("pay %s 1 --method transfer"):format(order))
        assert.same({}, run("gift-cards %s", order))
        cashier:grants(("pay %s --method cash"):format(order))
        assert.same({ 1, 0 }, { #run("gift-cards %s", order), given_count() })
        assert.same({ 1, 1 }, { #run("gift-cards %s", sell(manager)), given_count() })
    end)

    it("does not issue a card on account by changing an order in which someone else has sold it", function()
        house:install "usher:invoices"
        run "set-seller Playhouse 'Quay 1' 20095 Hamburg DE DE123456789 --zone UTC"
        order = run "hold a firm A1 A2".order
        manager:grants(("add-items %s card"):format(order))
        cashier:grants(("invoice-to %s Firm 'Quay 2' 20095 Hamburg DE --on-account"):format(order))
        for _, line in ipairs { "cancel %s A2", "goodwill %s 100 --reason late", "move %s a:A1 b:A1",
            "invoice-to %s Firm 'Quay 3' 20095 Hamburg DE" } do
            manager:grants(line:format(order))
            assert.same({}, run("gift-cards %s", order), line)
        end
        manager:grants(("add-items %s card"):format(order))
        assert.same({ 1, 1 }, { #run("gift-cards %s", order), given_count() })
        cashier:grants(("pay %s --method cash"):format(order))
        assert.equal(2, #run("gift-cards %s", order))
    end)
end)

describe("a card that waits for its payment", function()
    for _, line in ipairs { "remove-event a --cancel-orders", "cancel-orders a" } do
        it("waits again after the undoing of " .. line, function()
            order = cashier:grants "book a bob A1 A2 A3 --method cash".order
            cashier:grants(("add-items %s card"):format(order))
            run(line)
            code = run("gift-cards %s", order)[1].code -- The tickets' money has paid for it.
            run "restore-event a"
            assert.same({ 10000, {} }, { balance(), run("gift-cards %s", order) })
            assert.equal(0, run("book b bob A1 --code %s --unpaid", code).paid)
            cashier:grants(("pay %s --method cash"):format(order))
            assert.equal(10000, run("gift-cards %s", order)[1].left)
        end)
    end
end)

describe("what an unpaid card has paid", function()
    for name, leave_unpaid in pairs {
        ["charged back"] = function() charge_back() end,
        ["charged back and cancelled"] = function() charge_back() run("cancel %s", order) end,
        ["refunded and cancelled"] = function() refund(10000) run("cancel %s", order) end,
    } do
        it("goes back to a card that is " .. name .. ", unless a manager pays it out", function()
            local tickets = spend()
            leave_unpaid()
            cashier:refuses(("refund %s 8000 --method cash"):format(tickets), { code = "NOPERM" })
            manager:grants(("refund %s 1000 --method card --reference re_2"):format(tickets))
            cashier:grants(("refund %s 1000 --reference re_3"):format(tickets))
            assert.equal(7000, card().used)
        end)
    end

    it("goes back to a card on account, also after its order was cancelled and deleted", function()
        house:install "usher:invoices"
        run "set-seller Playhouse 'Quay 1' 20095 Hamburg DE DE123456789 --zone UTC"
        order = manager:grants("sell-items firm card --unpaid").order
        manager:grants(("invoice-to %s Firm 'Quay 2' 20095 Hamburg DE --on-account"):format(order))
        code = run("gift-cards %s", order)[1].code
        local pay_out = ("refund %s 8000 --method cash"):format(spend())
        cashier:refuses(pay_out, { code = "NOPERM" })
        run("cancel %s", order)
        cashier:refuses(pay_out, { code = "NOPERM" })
        run("delete %s", order)
        house:refuses("order " .. order, { code = "NOTFOUND" })
        cashier:refuses(pay_out, { code = "NOPERM" })
    end)

    it("is paid out by a cashier once the card is paid again", function()
        local tickets = spend()
        charge_back()
        run("pay %s --method cash", order)
        cashier:grants(("refund %s 8000 --method card --reference re_2"):format(tickets))
    end)
end)

describe("a gift card that has paid for tickets", function()
    it("pays again when their event is restored, although their order has unpaid gift cards", function()
        local id = run("book a bob A1 --unpaid --code %s", code).order
        run("add-items %s card", id)
        local before = run("pay %s 3000 --method cash", id).balance
        run "remove-event a --cancel-orders"
        run "restore-event a"
        assert.same({ before, 4000 }, { run("order %s", id).balance, card().used })
    end)
end)
