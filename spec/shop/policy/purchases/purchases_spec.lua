-- Labels: slow
--- Tests that what a purchase grants follows that purchase, and that a discount stays tied to its condition.
local test = require "usher.test"

local POLICY = [[return policy { codes = {}, price = function(_, ask, place)
    local attributes = place.event.attributes
    return attributes.group and ask.size >= 4 and attributes.group or attributes.price
end }]]
local ANN = "guest-" .. ("a"):rep(32)

local house, ann

local function event(day, price, group)
    return { currency = "EUR", attributes = { title = "Play", start = ("2026-03-%s 19:30"):format(day), price = price,
        group = group } }
end

local function open_house(...)
    house = test.house { policy = POLICY, rows = { "A: ............" }, plugins = { ... }, events = {
        a = event("01", 4000), b = event("02", 4000), gala = event("03", 20000), cheap = event("04", 2000),
        group = event("05", 3500, 2000) } }
    ann = house:as { guest = ANN }
end

local function run(line, ...) return house:grants(line:format(...)) end
local function paid(order) return run("confirm %s --method card", order).order end
local function buy(date, seats) return paid(ann:grants(("hold %s %s %s"):format(date, ANN, seats)).order) end
local function price(order) return run("order %s", order).price end
local function charge_back(id) run("refund %s %d --reference 'c1 chargeback'", id, run("order %s", id).paid) end
local function pass_on(order, tickets) ann:grants(("pass-tickets %s %s Bo bo@example.org"):format(order, tickets)) end
local SELF_SERVICE = { "self-service", { pass = true } }

describe("a gift card", function()
    local order, card

    before_each(function()
        open_house()
        run [[set-item card '{"name":"Gift card","price":8000,"currency":"EUR","gift_card":true}']]
        order = run("sell-items ann card --method card").order
        card = run("gift-cards %s", order)[1].code
    end)

    it("is suspended by a chargeback until its order is paid, and staff see the loss", function()
        local spender, hold = run("book a bob A1 --code %s", card).order, run("hold cheap bob A1 --code %s", card).order
        charge_back(order)
        house:refuses("hold a bob A2 --code " .. card, { code = "DENIED" })
        assert.equal(2000, run("set-seats %s A2 --add", hold).balance)
        assert.equal(0, run("order %s", spender).balance)
        local shown = run("gift-cards %s", order)[1]
        assert.same({ "suspended", 6000 }, { shown.status, shown.loss })
        run("pay %s --method cash", order)
        assert.equal(2000, run("hold a bob A2 --code %s", card).paid)
    end)

    it("is not suspended by an addition that is unpaid", function()
        run [[set-item tea '{"name":"Tea","price":300,"currency":"EUR"}']]
        assert.equal(300, run("add-items %s tea", order).balance)
        assert.equal(0, run("book a bob A1 --code %s", card).balance)
    end)

    it("is not suspended when a free ticket leaves an order that owes something", function()
        house.accepts_comps = true
        order = run("book a ann A1 --method comp").order
        run("add-items %s card", order)
        run("pay %s --method card", order)
        run("add-seats %s b:A1", order)
        assert.equal(4000, run("cancel %s a:A1", order).balance)
        assert.equal("active", run("gift-cards %s", order)[1].status)
    end)

    it("ends with its order, whose refund leaves out what the card has paid", function()
        local spender = run("book a bob A1 --code %s", card).order
        assert.equal(4000, run("cancel %s", order).refund_owed)
        house:refuses("hold a bob A2 --code " .. card, { code = "CONFLICT" })
        run("cancel %s", spender)
        assert.equal(4000, run("codes %s", card)[1].left)
    end)

    it("cannot be cancelled while a hold uses it", function()
        local hold = run("hold a bob A1 --code %s", card).order
        for _, line in ipairs { "cancel %s", "cancel-items %s card" } do
            assert.matches(hold, house:refuses(line:format(order), { code = "CONFLICT" }).message)
        end
        run("add-items %s card --method card", order)
        assert.equal(8000, run("cancel-items %s card*1", order).refund_owed) -- The unused one.
        run("release %s", hold)
        assert.equal(16000, run("cancel %s", order).refund_owed)
    end)

    it("can be cancelled once the hold that has used it is booked", function()
        run("confirm %s", run("hold a bob A1 --code %s", card).order)
        assert.equal(4000, run("cancel %s", order).refund_owed)
    end)

    it("leaves its spent part as a debt if it is cancelled after a chargeback", function()
        local spender = run("book a bob A1 --code %s", card).order
        charge_back(order)
        run("cancel %s", order)
        local liability = 0
        for _, line in ipairs(run("bill %s", order).lines) do
            liability = liability + (line.liability and line.gross or 0)
        end
        assert.same({ 4000, 4000 }, { liability, run("order %s", order).balance })
        assert.same({ "suspended", 4000 }, { run("codes %s", card)[1].status, run("codes %s", card)[1].loss })
        run("cancel %s", spender)
        assert.equal(0, run("order %s", order).balance)
        house:refuses("codes " .. card, { code = "NOTFOUND" })
    end)

    it("gets nothing back for its tickets once its order is refunded and cancelled", function()
        local spender = run("book a bob A1 --code %s", card).order
        run("refund %s 8000 --reference re_112", order)
        run("cancel %s", order)
        local shown = run("codes %s", card)[1]
        assert.same({ "ended", 4000, 0 }, { shown.status, shown.loss, shown.left })
        assert.equal(0, run("cancel %s", spender).refund_owed or 0)
        house:refuses("codes " .. card, { code = "NOTFOUND" })
    end)

    it("does not pay for another card when the tickets that it has paid for go", function()
        for i, remove in ipairs { "release %s A1 A2", "cancel %s A1 A2" } do
            local mixed = run("%s a bob A1 A2 --code %s", i == 1 and "hold" or "book --unpaid", card).order
            run("add-items %s card", mixed)
            run(remove, mixed)
            if i == 1 then run("confirm %s --unpaid", mixed) end
            assert.same({ 8000, {} }, { run("order %s", mixed).balance, run("gift-cards %s", mixed) })
            assert.equal(8000, run("codes %s", card)[1].left)
        end
    end)

    it("goes with the tickets that it has paid for when they are split off from another card", function()
        local mixed = run("book a bob A1 A2 --code %s", card).order
        run("add-items %s card --method cash", mixed)
        for _, one in ipairs(run("split %s A2", mixed).orders) do assert.equal(0, one.balance) end
        assert.equal(0, run("codes %s", card)[1].left)
    end)

    it("works on account until the invoice is due", function()
        house:install "usher:invoices"
        run "set-seller Playhouse 'Quay 1' 20095 Hamburg DE DE123456789 --zone UTC"
        local owed = run("sell-items firm card --unpaid").order
        run("invoice-to %s Firm 'Quay 2' 20095 Hamburg DE --on-account", owed)
        card = run("gift-cards %s", owed)[1].code
        run("book a bob A1 --code %s", card)
        house:pass "16d"
        house:refuses("book a bob A2 --code " .. card, { code = "DENIED" })
    end)
end)

describe("a purchase that is cancelled during a dispute which the venue wins", function()
    local function win(id, amount) return run("pay %s %d --method card --overpay", id, amount).refund_owed or 0 end
    local function balance(id) return run("order %s", id).balance end
    local function buy_pass()
        run "set-series flex 'Any three' 90 a b --uses 3 --tax 7 --online"
        local order = paid(run("hold-pass flex ann").checkout)
        return order, run("subscription %s", order).card.code
    end

    before_each(function() open_house("members", "subscriptions") end)

    for tickets, owed in pairs { A1 = 6000, ["A1..A3"] = 0 } do
        for verb, line in pairs { cancel = "cancel %s", ["cancel-items"] = "cancel-items %s pass-flex" } do
            it(("keeps the share of a pass's tickets %s, with its tax, after %s"):format(tickets, verb), function()
                local order, code = buy_pass()
                run("book a ann %s --code %s", tickets, code)
                charge_back(order)
                assert.equal(9000 - owed, run(line, order).balance)
                assert.equal(owed, win(order, 9000))
                assert.near((9000 - owed) * 7 / 107, run("bill %s", order).taxes[1].amount, 1)
            end)
        end
    end

    for name, lines in pairs {
        removed = { "remove-code CODE" },
        ["removed and set again"] = { "remove-code CODE", "set-code CODE pass" },
        ["replaced and set again"] = { "give ORDER bob", "set-code CODE pass" },
    } do
        it("keeps that share if the pass's code was " .. name, function()
            local order, code = buy_pass()
            run("book a ann A1 --code %s", code)
            for _, line in ipairs(lines) do run((line:gsub("%u+", { ORDER = order, CODE = code }))) end
            house:refuses("cancel " .. order, { code = "CONFLICT" })
            charge_back(order)
            assert.equal(3000, run("cancel %s", order).balance)
        end)
    end

    it("credits that share when the tickets go too, but not when they are split", function()
        local order, code = buy_pass()
        local tickets = run("book a ann A1 A2 --code %s", code).order
        run("hold b ann A1 --code %s", code)
        charge_back(order)
        run("cancel %s", order)
        local part = run("split %s A2", tickets).orders[2].order
        assert.equal(9000, balance(order))
        house:pass "1h"
        assert.equal(6000, balance(order))
        assert.equal(3000, win(order, 9000))
        run("cancel %s", part)
        assert.equal(6000, run("order %s", order).refund_owed)
    end)

    for _, line in ipairs { "cancel-orders a", "remove-event a --cancel-orders" } do
        for _, is_won in ipairs { false, true } do
            it(("credits that share after %s, until the undo (won: %s)"):format(line, is_won), function()
                local order, code = buy_pass()
                local function net() return balance(order) - (run("order %s", order).refund_owed or 0) end
                run("book a ann A1 --code %s", code)
                local mixed = run("book a ann A2 b:A2 --code %s", code).order
                charge_back(order)
                run("cancel %s", order)
                if is_won then win(order, 9000) end
                local before = net()
                for _ = 1, 2 do
                    run(line)
                    assert.equal(before - 6000, net())
                    house:pass "1m"
                    assert.equal(2, run "restore-event a".orders)
                    assert.same({ before, 0 }, { balance(order), run("order %s", order).refund_owed or 0 })
                    assert.equal(589, run("bill %s", order).taxes[1].amount)
                end
                run("cancel %s", mixed)
                assert.equal(before - 6000, net())
            end)
        end
    end

    it("keeps the dates of a subscription that were attended", function()
        run "set-series both 'Both nights' 60 a b --online"
        local order = paid(run("hold-subscription both ann a A1 A2").checkout)
        run("admit %s a:A1 a:A2", order)
        charge_back(order)
        assert.equal(9000, run("cancel %s a:A1 b:A1", order).balance)
        assert.equal(6000, run("cancel %s", order).balance)
        assert.equal(6000, win(order, 12000))
    end)

    it("leaves a membership's discount to be paid", function()
        run "set-membership Friend 3000 EUR"
        local membership = paid(ann:grants("hold-membership " .. ANN).order)
        local tickets = buy("a", "A1")
        charge_back(membership)
        run("cancel %s", membership)
        assert.same({ 3000, 400 }, { win(membership, 3000), balance(tickets) })
    end)
end)

describe("a membership", function()
    local membership

    before_each(function()
        open_house("members", "subscriptions", SELF_SERVICE)
        run "set-membership Friend 3000 EUR"
        membership = paid(ann:grants("hold-membership " .. ANN).order)
    end)

    it("is suspended by a chargeback until its order is paid", function()
        local before = buy("a", "A1")
        charge_back(membership)
        assert.same({ 3600, 4000 }, { price(before), price(buy("b", "A1")) })
        run("pay %s --method cash", membership)
        assert.equal(3600, price(buy("b", "A2")))
    end)

    it("names the order whose payment keeps it from being cancelled", function()
        local hold = ann:grants(("hold a %s A1"):format(ANN)).order
        run("start-payment %s --provider acme", hold)
        assert.matches(hold, house:refuses("cancel " .. membership, { reason = "payment_in_progress" }).message)
    end)

    it("follows a corrected address", function()
        local order = run("sell-membership kim@exmaple.org cash").order
        run("set-contact %s --email kim@example.org", order)
        assert.equal(1, #run("memberships --email kim@example.org").blocks[2].rows)
        assert.same({}, run("memberships --email kim@exmaple.org").blocks[2].rows)
    end)

    it("gives a moved ticket today's discount, and leaves the other's", function()
        local order = buy("gala", "A1")
        for _, form in ipairs(ann:grants("guest-forms gala --order " .. order)) do -- The list price would mislead.
            if form.route == "change-date" then assert.matches("seat 1$", form.fields[1].choices[1].label.en) end
        end
        ann:grants(("change-date %s cheap"):format(order))
        assert.equal(1800, price(order))
        order = buy("a", "A1 A2")
        run "set-membership Friend 3000 EUR --percent 50"
        assert.equal(3600 + 10000, run("move %s a:A2 gala:A2", order).price)
        local other = run("book cheap bob A5").order
        run("swap %s gala:A2 %s cheap:A5", order, other)
        assert.equal(3600 + 1000, price(order))
    end)

    it("has one allowance for an event, wherever the tickets go", function()
        pass_on(buy("a", "A1 A2"), "a:A1")
        assert.equal(4000, price(buy("a", "A3")))
        pass_on(buy("gala", "A1 A2"), "all")
        assert.equal(20000, price(buy("gala", "A3")))
        local order = buy("b", "A5 A6")
        ann:grants(("change-date %s a"):format(order))
        assert.equal(8000, price(order))
        run("give %s bob", membership)
        assert.equal(4000, run("book a bob A9").price)
    end)

    it("takes its discounts with it when it is cancelled, unless another one is valid", function()
        local order, renewal = buy("a", "A1 A2"), paid(ann:grants("hold-membership " .. ANN).order)
        run("cancel %s", membership)
        assert.equal(7200, price(order))
        run("cancel %s", renewal)
        assert.equal(800, run("order %s", order).balance)

        order = run("hold b kim A1 A2").order
        run("add-membership %s", order)
        assert.equal(8000, run("cancel-items %s membership --method cash", paid(order)).price)
        assert.same({ 0, 8000 }, { run("order %s", order).balance, run("order %s", order).paid })
    end)

    it("does not change the price of a series", function()
        for i, amount in ipairs { 70, 80, 90 } do
            run("set-series s%d Both %d a b", i, amount)
            local order = run("hold-subscription s%d kim a A%d", i, i).checkout
            assert.equal(amount * 100 + 3000, run("add-membership %s", order).price)
            assert.equal(amount * 100, run("remove-membership %s", order).price)
        end
    end)
end)

describe("a subscriber", function()
    before_each(function() open_house("subscriptions", SELF_SERVICE) end)

    local function card_of(order) return run("subscription %s", order).card.code end

    local function buy_pass()
        run "set-series flex Flex 60 a b --uses 2 --tax 7 --online"
        local order = run("sell-subscription flex --method card").order
        return order, card_of(order)
    end

    local function subscribe()
        run "set-series s Both 110 cheap gala --online"
        return paid(ann:grants(("hold-subscription s %s cheap A1"):format(ANN)).checkout)
    end

    it("cannot use a pass that is charged back, but keeps its tickets", function()
        local order, card = buy_pass()
        run("book a bob A1 --code %s", card)
        charge_back(order)
        house:refuses("book a bob A2 --code " .. card, { code = "DENIED" })
        run("scan %s --event a", card)
        run("cancel %s", order)
    end)

    it("cannot use a season card that is charged back", function()
        local order = subscribe()
        charge_back(order)
        house:refuses(("scan %s --event gala"):format(card_of(order)), { code = "DENIED" })
        run("pay %s --method cash", order)
        run("scan %s --event gala", card_of(order))
    end)

    it("gets a new code for a pass that is reissued or given away, with the uses that are left", function()
        local order, card = buy_pass()
        local first = run("book a bob A1 --code %s", card).order
        for _, line in ipairs { "reissue %s", "give %s cy" } do
            run(line, order)
            house:refuses("book a bob A2 --code " .. card, { code = "DENIED" })
            card = card_of(order)
            assert.equal(1, run("codes %s", card)[1].left)
        end
        house:refuses(("scan %s --event a"):format(card))
        run("cancel %s", first)
        assert.equal(0, run("book a cy A2 A3 --code %s", card).price)
    end)

    it("cannot get a dear date for the share of a cheap one, or the reverse", function()
        local order = subscribe()
        ann:grants(("return-date %s gala"):format(order))
        ann:refuses(("exchange-date %s cheap gala gala:A1"):format(order), { code = "DENIED" })
        run("cancel %s", order)
        order = subscribe()
        ann:grants(("exchange-date %s cheap a a:A1"):format(order))
        for _, line in ipairs { "return-date %s gala", "cancel-tickets %s gala:A1" } do
            ann:refuses(line:format(order), { code = "DENIED" })
        end
        run("cancel %s", order)
        order = subscribe()
        ann:grants(("return-date %s cheap"):format(order))
        ann:grants(("change-date %s a"):format(order))
        assert.equal(4000, price(order))
    end)

    describe("whose pass loses its dates", function()
        local order, card

        local function owed(after)
            for _, job in ipairs(house:advance(after or "1s")) do assert.is_nil(job.error) end
            return run("order %s", order).refund_owed or 0
        end

        local function check()
            for _, row in ipairs(run "plugin-checks") do
                if row.check == "subscriptions/passes" then return row end
            end
        end

        before_each(function() order, card = buy_pass() end)

        it("is owed its price once the last one is called off", function()
            run("book a bob A1 --code %s", card)
            local hold = ann:grants(("hold-pass flex %s"):format(ANN)).checkout
            run "cancel-orders a --now"
            assert.equal(0, owed())
            run "cancel-orders b --now"
            assert.equal(6000, owed())
            assert.equal("cancelled", run("order %s", hold).status)
            assert.equal("ok", check().status)
            run "cancel-orders b --now"
            assert.equal(6000, owed())
        end)

        it("is owed the share of its unused tickets if an earlier date took place", function()
            run("book a bob A1 --code %s", card)
            house.now = require "usher.time".ms "2026-03-02 12:00"
            run "cancel-orders b --now"
            assert.equal(3000, owed())
        end)

        it("is owed its price after an erasure, among more passes than one step takes", function()
            for _ = 1, 105 do run "sell-subscription flex --method card" end
            run("forget %s", run("order %s", order).customer)
            run "cancel-orders a --now"
            run "cancel-orders b --now"
            assert.equal(6000, owed())
            assert.equal("ok", check().status)
        end)

        it("keeps the pass if a cancellation is undone", function()
            run "cancel-orders a"
            run "cancel-orders b --now"
            assert.equal(0, owed "9m")
            run "restore-event a"
            assert.equal(0, owed "1h")
            assert.equal(0, run("book a bob A1 --code %s", card).price)
            run "cancel-orders a"
            assert.equal(6000, owed "11m")
        end)

        it("is owed its price when the dates are removed, and cannot be restored any more", function()
            run "book a bob A1"
            run "remove-event a --cancel-orders"
            run "remove-event b"
            assert.equal(0, owed "6d")
            assert.equal(6000, owed "2d")
        end)

        it("is owed nothing when past dates are removed", function()
            house:advance "200d"
            run "remove-event a"
            run "remove-event b"
            assert.equal(0, owed())
        end)

        it("is owed nothing when a past date is removed after its cancellation was undone", function()
            house:advance "200d"
            run "cancel-orders b"
            run "restore-event b"
            run "remove-event b"
            assert.equal(0, owed "1h")
        end)

        it("is owed its price if a removal is undone and the date stays called off", function()
            run "book b bob A1"
            run "cancel-orders a --now"
            house:grants { "set-event", "b", "--merge", '{"cancelled":true}' }
            run "remove-event b --cancel-orders"
            run "restore-event b"
            assert.equal(6000, owed "8d")
        end)

        it("is named by doctor if a date was still to come when the last one was called off", function()
            run "cancel-orders b --now"
            assert.equal(0, owed())
            assert.equal("ok", check().status)
            assert.equal(0, owed "200d")
            assert.matches(order, check().text, 1, true)
        end)
    end)
end)

describe("a fee per order", function()
    for _, refundable in ipairs { true, false } do
        for _, payment in ipairs { "--method card", "--unpaid" } do
            it(("is still charged once after a split and a cancellation (refundable: %s, %s)"):format(refundable,
                payment), function()
                house = test.house { rows = { "A: ...." }, events = { a = event "01" }, policy = ([[return policy {
                    price = function() return 4000 end, charges = { { text = "Fee", price = 300, refundable = %s },
                    { text = "VAT", percent = 10, tax = true } } }]]):format(refundable) }
                local client, orders = house:as { access = "client" }, { run("book a ann A1..A3 %s", payment).order }
                for i = 2, 3 do orders[i] = client:grants(("split %s A%d"):format(orders[1], i)).orders[2].order end
                local function cost_without(i)
                    client:grants("cancel " .. orders[i])
                    local cost = 0
                    for _, id in ipairs(orders) do
                        local order = run("order %s", id)
                        cost = cost + order.paid + order.balance
                        assert.is_true(payment == "--unpaid" or order.balance == 0)
                    end
                    return cost
                end
                assert.same({ 9130, 4730 }, { cost_without(1), cost_without(2) })
                assert.equal(not refundable and payment ~= "--unpaid" and 330 or 0, cost_without(3))
            end)
        end
    end

    it("moves to a ticket that was passed on when the buyer cancels the rest, but not for a resale", function()
        house = test.house { rows = { "A: ...." }, events = { a = event "01" }, plugins = { SELF_SERVICE },
            policy = [[return policy { price = function() return 4000 end,
                charges = { { text = "Fee", price = 300 } } }]] }
        ann = house:as { guest = ANN }
        local first, second = buy("a", "A1 A2"), buy("a", "A3 A4")
        pass_on(first, "a:A1")
        pass_on(second, "a:A3")
        ann:grants(("offer-tickets %s all"):format(second))
        assert.equal(4000, price(house:seat("A3", "a").order))
        assert.equal(4000, ann:grants(("cancel-tickets %s all"):format(first)).refund)
        house:grants("order " .. house:seat("A1", "a").order, { price = 4300, balance = 0 })
    end)
end)

it("a swap after a rise of prices makes no ticket free", function()
    open_house()
    local early = buy("a", "A1")
    run [[set-event a --merge '{"price":16000}']]
    run [[set-event cheap --merge '{"price":8000}']]
    run("swap %s a:A1 %s cheap:A1", early, run("book cheap bob A1").order)
    assert.equal(2000, price(early))
end)

it("the manual's insurance is charged on each part of a hold", function()
    local manual = require "spec.support.files".read "docs/program/hooks.md"
    house = test.house { rows = { "A: ...." }, policy = manual:match "%-%- insured/policy.lua\n(.-)```" }
    local orders = run("split %s A1", run("hold 1 ann A1..A3").order).orders
    assert.same({ 8400, 4200 }, { orders[1].price, orders[2].price })
    assert.equal(4200, run("release %s A2", orders[1].order).price)
end)

describe("a group discount", function()
    before_each(function() open_house(SELF_SERVICE) end)

    local function passed_order() return house:seat("A1", "group").order end

    it("ends for a ticket that was passed on when the others are cancelled, at the cost of their refund", function()
        local order = buy("group", "A1..A4")
        pass_on(order, "group:A1")
        assert.same({ 6000, 2000 }, { price(order), price(passed_order()) })
        assert.equal(4500, ann:grants(("cancel-tickets %s all"):format(order)).refund)
        house:grants("order " .. passed_order(), { price = 3500, balance = 0 })
    end)

    it("ends for the buyer when the recipient cancels, and only once", function()
        local order = buy("group", "A1..A4")
        pass_on(order, "group:A1")
        run("cancel %s", passed_order())
        house:grants("order " .. order, { price = 10500, balance = 2500 })
        assert.equal(7000, run("cancel %s A2", order).price)
    end)

    it("keeps a buyer from reselling a ticket that it depends on", function()
        local order = buy("group", "A1..A4")
        pass_on(order, "group:A1")
        run "book group bob A5..A12"
        pass_on(order, "group:A2")
        pass_on(order, "group:A3")
        ann:refuses(("offer-tickets %s all"):format(order), { code = "DENIED" })
    end)

    it("stays while the group is large enough, and after a split by staff", function()
        local order = buy("group", "A1..A5")
        pass_on(order, "group:A1")
        run("cancel %s", passed_order())
        local part = run("split %s A2", buy("a", "A1 A2")).orders[2].order
        assert.same({ 8000, 4000 }, { price(order), price(part) })
        order = buy("group", "A7..A10")
        part = run("split %s A7", order).orders[2].order
        run("cancel %s", order)
        assert.equal(2000, price(part))
    end)
end)

it("an extra that is sold only with tickets goes with the last of them", function()
    open_house("extras", SELF_SERVICE)
    run "set-extra dated Parking 800 EUR --shop tickets"
    local function hold(seats)
        local order = ann:grants(("hold a %s %s"):format(ANN, seats)).order
        return ann:grants(("add-extra %s parking --event a"):format(order)).order
    end
    local order = paid(hold "A1 A2")
    assert.equal(4000, ann:grants(("cancel-tickets %s a:A1"):format(order)).refund)
    assert.equal(4800, ann:grants(("cancel-tickets %s all"):format(order)).refund)
    assert.equal("cancelled", run("order %s", order).status)
    order = hold "A1"
    ann:grants(("release %s A1"):format(order))
    assert.equal("released", run("order %s", order).status)
end)

it("a guest can cancel bookings that depend on each other, and keeps the tickets for other dates", function()
    house = test.house { rows = { "A: ...." }, plugins = { SELF_SERVICE }, events = { a = event "01", b = event "02" },
        policy = [[return policy { price = function() return 1000 end, rules = { rule { name = "pair", on = "always",
            check = function(tx, ask) return ask.verb ~= "keep" or select(2, tx:count(ask.event, ask.customer)) ~= 1
                or ask.event.id == "b" end } } }]] }
    ann = house:as { guest = ANN }
    local first = run("book a %s A1 A2 b:A1 --method card", ANN).order
    local second = run("split %s a:A2", first).orders[2].order
    ann:refuses(("cancel-tickets %s all"):format(second), "pair")
    assert.equal(2000, ann:grants(("cancel-tickets %s with-others"):format(second)).refund)
    assert.same({ "free", "free", "booked" }, { house:status("A1", "a"), house:status("A2", "a"),
        house:status("A1", "b") })
end)
