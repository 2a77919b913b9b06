--- Tests the ledger through the commands: payments, refunds, and how the money follows an order's changes.
local test = require "usher.test"

local PRICES = [[price = function(_, ask, place)
    return (place.category == "gold" and 3000 or 1000) + (ask.codes.GROUP and ask.size < 3 and 1500 or 0)
end]]
local FEE = 'charges = { { text = "Fee", price = 100, per = "ticket", refundable = false } }'
local COMMANDS = [[commands = {
    command { name = "charge", args = { { "order", "order" }, { "price", "int" } },
        run = function(tx, req) return tx:amend(req.order, { price = req.price }) end },
    command { name = "call-off", args = { { "order", "order" } },
        run = function(tx, r) return tx:cancel(r.order, nil, { refund_fees = true, owed = true }) end },
    command { name = "delete", args = { { "order", "order" } },
        run = function(tx, req) tx:order_drop(req.order) return {} end },
}]]

local function house(fields, options)
    local given = { rows = { "A: ......", "B gold: ...." }, events = { ["1"] = { currency = "EUR" },
        ["2"] = { currency = "USD" } }, user = { name = "desk", access = "operator" },
        policy = ("return policy { %s, %s, %s }"):format(PRICES, COMMANDS, fields or "") }
    for key, value in pairs(options or {}) do given[key] = value end
    return test.house(given)
end

-- Returns the money movements of a ledger query as text, such as "payment 2000 cash, refund_owed 1000 cash".
local function movements(h, query)
    local out = {}
    for _, entry in ipairs(h:grants("ledger " .. query)) do
        if entry.kind ~= "sale" then out[#out + 1] = ("%s %d %s"):format(entry.kind, entry.amount, entry.method) end
    end
    assert.truthy(h.store:check())
    return table.concat(out, ", ")
end

it("gives an order the currency of its ledger, also if an event has none", function()
    local h = test.house { rows = { "A: .." }, events = { free = {}, paid = { currency = "EUR" } },
        policy = "return policy { price = function(_, _, place) return place.event.id == 'paid' and 900 or 0 end }" }
    local id = h:grants("book free ann A1 paid:A1 --method cash", { currency = "EUR", price = 900 }).order
    assert.equal("EUR", h:grants "ledger"[1].currency)
    h:grants("cancel " .. id .. " paid:A1", { currency = "EUR", price = 0, refund_owed = 900 })
end)

describe("a booking", function()
    it("counts as paid elsewhere without payment details, also when its price changes", function()
        local h = house()
        h:play "o = book 1 ann A1 A2"
        h:grants("order $o", { paid = 2000, balance = 0 })
        h:grants("move $o A1 B1", { paid = 4000, balance = 0 })
        h:grants("charge $o 3500", { paid = 3500, balance = 0 })
        local cancelled = h:grants("cancel $o", { paid = 0, balance = 0 })
        assert.equal(3500, cancelled.refunds[1].price)
        assert.equal(0, cancelled.refund_owed)
        assert.equal("payment 2000 elsewhere, payment 2000 elsewhere, refund 500 elsewhere, refund 1500 elsewhere, "
            .. "refund 2000 elsewhere", movements(h, "$o"))
    end)

    it("records its method, reference, user, currency and tickets in one entry", function()
        local h = house(FEE)
        local o = h:grants("book 1 ann A1 A2=child B1 --method card --reference r1", { paid = 5300, balance = 0 })
        local entries = h:grants("ledger " .. o.order)
        assert.same({ 1, "card", "r1", "desk", "EUR", "1", 5300, h.now }, { #entries, entries[1].method,
            entries[1].reference, entries[1].user, entries[1].currency, entries[1].event,
            entries[1].sold, entries[1].at })
        assert.equal(3, #entries[1].lines)
        assert.same({ event = "1", category = "gold", count = 1, amount = 3000 }, entries[1].lines[3])
    end)

    for _, line in ipairs { "book 1 ann A1", "best 1 ann 1 --book --category gold", "confirm $hold" } do
        it(("takes payment details in `%s`"):format(line), function()
            for options, paid in pairs { ["--unpaid"] = false, ["--method cash"] = true } do
                local h = house()
                h:play "hold = hold 1 ann A3"
                h:refuses(line .. " --unpaid --method cash", { code = "BADARG" })
                h:refuses(line .. " --reference r1", { code = "BADARG" })
                local o = h:grants(line .. " " .. options)
                assert.equal(paid and 0 or o.price, o.balance)
                assert.equal(paid and ("payment %d cash"):format(o.price) or "", movements(h, o.order))
            end
        end)
    end

    it("has a sale but no payment if it is free", function()
        local h = test.house { rows = { "A: .." } }
        h:play "o = book 1 ann A1 A2 --method cash"
        assert.equal("", movements(h, "$o"))
        assert.equal(2, h:grants("ledger $o")[1].lines[1].count)
    end)

    it("does not silently drop a payment when it is confirmed again", function()
        local h = house()
        h:play "o = hold 1 ann A1"
        h:grants "confirm $o --method card --reference r1"
        h:grants("confirm $o --method card --reference r1", { already = true })
        h:refuses("confirm $o --method card --reference r2", { code = "CONFLICT" })
        assert.equal("payment 1000 card", movements(h, "$o"))
    end)

    it("keeps the price and date of an import", function()
        local h = house(FEE)
        local o = h:grants("book 1 ann A1..A3 --set-price 1000 --booked-at 2025-03-01 --method transfer",
            { price = 1000, paid = 1000, booked_at = 1740787200000 })
        assert.equal("payment 1000 transfer", movements(h, "--from 2025-03-01 --to 2025-03-02"))
        assert.equal(333, h:grants("cancel " .. o.order .. " A1").refund_owed)
        h:refuses("book 1 ann A5 --booked-at 2030-01-01", { code = "BADARG" })
        h:refuses("book 1 ann A5 --set-price -1", { code = "BADARG" })
        h:as { name = "shop", access = "client" }:refuses("book 1 ann A5 --set-price 1", { code = "NOPERM" })
    end)
end)

describe("pay", function()
    it("settles a balance in parts, and records a repeated reference once", function()
        local h = house()
        h:play "o = book 1 ann A1 A2 --unpaid"
        h:refuses("pay $o", { code = "BADARG" })
        h:refuses("pay $o 0 --method cash", { code = "BADARG" })
        h:refuses("pay $o 2001 --method cash", { code = "CONFLICT" })
        h:grants("pay $o 500 --method cash", { paid = 500, balance = 1500 })
        h:grants("pay $o --method card --reference r1", { paid = 2000, balance = 0 })
        h:grants("pay $o 1500 --method card --reference r1", { paid = 2000, already = true })
        h:refuses("pay $o 1400 --method card --reference r1", { code = "CONFLICT" })
        h:refuses("pay $o --method cash", { code = "CONFLICT" })
        assert.equal("payment 500 cash, payment 1500 card", movements(h, "$o"))
    end)

    it("owes a second payment back, and refunding it keeps the tickets paid", function()
        local h = house()
        h:play "o = book 1 ann A1 --method card --reference r1"
        h:grants("pay $o 1000 --method card --reference r2 --overpay", { paid = 1000, refund_owed = 1000 })
        assert.equal("r2", h:grants("ledger --owed")[1].payment_reference)
        h:grants("refund $o", { status = "booked", paid = 1000, balance = 0 })
    end)

    for _, ending in ipairs { "release", "expiry" } do
        it(("is owed back after the %s of a hold"):format(ending), function()
            local h = house(ending == "expiry" and 'hooks = { refund = function() error "broken" end }' or nil)
            h:play "o = hold 1 ann A1"
            h:grants("pay $o 400 --method card", { status = "held", balance = 600 })
            if ending == "release" then h:grants "release $o" else pcall(h.pass, h, "1h") end
            h:grants("order $o", { paid = 0, balance = 0, refund_owed = 400 })
        end)
    end
end)

describe("refund", function()
    it("refuses what is not owed, unless a provider has refunded it", function()
        local h = house()
        h:play "o = book 1 ann A1 --method card"
        for _, options in ipairs { "", "--owed", "--method cash --reference receipt-7" } do
            assert.matches("goodwill", h:refuses("refund $o 500 " .. options, { code = "CONFLICT" }).hint)
        end
        h:grants("refund $o 500 --reference re_1", { balance = 500 })
    end)

    it("marks owed refunds as made, payment by payment, and never exceeds the payments", function()
        local h = house()
        h:play "o = book 1 ann A1 A2 --unpaid\npay $o 500 --method cash\npay $o --method card"
        h:refuses("refund $o", { code = "CONFLICT" })
        h:grants("cancel $o", { paid = 0, refund_owed = 2000 })
        h:refuses("refund $o 2001", { code = "CONFLICT" })
        h:refuses("refund $o 501 --payment 2", { code = "CONFLICT" })
        h:grants("refund $o --payment 2 --reference x1", { refund_owed = 1500 })
        h:grants("refund $o --payment 2 --reference x1", { refund_owed = 1500, already = true })
        assert.equal(0, h:grants("refund $o --method transfer").refund_owed)
        h:refuses("refund $o 1", { code = "CONFLICT" })
        assert.equal("payment 500 cash, payment 1500 card, refund_owed 1500 card, refund_owed 500 cash, "
            .. "refund 500 cash, refund 1500 transfer", movements(h, "$o"))
    end)

    it("pays out no money for stored payments by comp", function()
        local h = house()
        h.accepts_comps = true
        h:play "o = book 1 ann A1 A2 --method comp\np = split $o A2\nq = book 1 bob A3 --unpaid"
        for _, order in ipairs { "$o", "$p" } do
            h:refuses("refund " .. order .. " 1000 --method cash", { code = "CONFLICT" })
            h:grants("refund " .. order .. " 1000", { balance = 1000 })
        end
        h:play "pay $q 400 --method card\npay $q --method comp"
        h:refuses("refund $q 401 --method card --reference re_1", { code = "CONFLICT" })
        h:grants "refund $q 400 --method card --reference re_1"
    end)

    it("leaves a balance on a booked order, and is not refunded again by a cancellation", function()
        local h = house()
        h:play "o = book 1 ann A1"
        h:grants("refund $o 300 --owed --reference re_185", { paid = 700, balance = 300, refund_owed = 300 })
        assert.equal(700, h:grants("cancel $o", { refund_owed = 1000 }).refunds[1].price)
    end)

    it("works after the order has been deleted", function()
        local h = house()
        local id = h:grants("book 1 ann A1 --method card").order
        h:play(("cancel %s\ndelete %s"):format(id, id))
        assert.equal(id, h:grants("ledger --owed")[1].order)
        h:grants("refund " .. id, { order = id, refund_owed = 0 })
        assert.equal("payment 1000 card, refund_owed 1000 card, refund 1000 card", movements(h, id))
        assert.equal(0, #h:grants "ledger --owed")
        h:refuses("refund NOSUCHORDER", { code = "NOTFOUND" })
    end)
end)

describe("the money of an order", function()
    it("keeps non-refundable fees, but only as far as they were paid", function()
        local h = house(FEE)
        h:play "o = book 1 ann A1 A2 --method cash\np = book 1 bob A3 --unpaid\npay $p 60 --method cash"
        h:grants("cancel $o A1", { price = 1100, paid = 1200, balance = 0, refund_owed = 1000 })
        h:grants("cancel $o", { paid = 200, balance = 0, refund_owed = 2000 })
        assert.equal(0, h:grants("cancel $p", { paid = 60, balance = 0 }).refund_owed)
    end)

    it("is owed in full, with all fees, if tx:cancel says so", function()
        local h = house(FEE)
        h:play "o = book 1 ann A1 A2\ncancel $o A1"
        assert.equal(1200, h:grants("call-off $o", { paid = 0, balance = 0, refund_owed = 1200 }).refunds[2].price)
    end)

    it("leaves a balance if a partial cancellation raises the price", function()
        local h = house()
        h:play "o = book 1 ann A1..A3 --code GROUP"
        h:grants("cancel $o A1", { price = 5000, paid = 3000, balance = 2000 })
        assert.equal(3000, h:grants("cancel $o", { balance = 0 }).refunds[1].price)
    end)

    it("follows a split with the payment that it came from", function()
        local h = house()
        h:play "o = book 1 ann A1..A3 --unpaid\npay $o 2500 --method card --reference r1"
        local parts = h:grants("split $o A1 A2").orders
        assert.same({ 1000, 0, 1500, 500 }, { parts[1].paid, parts[1].balance, parts[2].paid, parts[2].balance })
        h:grants("pay " .. parts[2].order .. " --method card --reference r1", { already = true })
        h:grants("cancel " .. parts[2].order, { refund_owed = 1500 })
        assert.equal("r1", h:grants("ledger --owed")[1].payment_reference)
        assert.equal("transfer_in 1500 card, refund_owed 1500 card", movements(h, parts[2].order))
    end)

    it("stays with the order in a swap and a give", function()
        local h = house()
        h:play "o = book 1 ann A1 --method cash\np = book 1 bob B1 --method card\nswap $o A1 $p B1"
        h:grants("give $o cyd", { paid = 1000, balance = 2000 })
        h:grants("order $p", { paid = 1000, balance = 0, refund_owed = 2000 })
    end)

    it("cannot change its currency", function()
        local h = house()
        h:play "o = book 1 ann A1"
        h:refuses("move $o A1 2:A1", { code = "CONFLICT" })
    end)

    it("is visible to hooks, which can pay and refund before the default applies", function()
        local h = house [[hooks = {
            take = function(tx, order) tx:pay(order, { amount = order.balance // 4, method = "gift-card" }) end,
            booked = function(tx, order) tx:set("balance", order.balance) end,
            cancel = function(tx, order)
                assert(order.balance == -2000)
                tx:refund(order, { amount = 500, payment = tx:ledger(order)[2].entry })
            end,
            pay = function(tx, _, entry) tx:set("paid", (tx:get "paid" or 0) + entry.amount) end,
            refund = function(tx, _, entry) tx:set(entry.kind, entry.amount) end }]]
        h:play "o = book 1 ann A1 A2 --method cash\ncancel $o"
        assert.equal("payment 500 gift-card, payment 1500 cash, refund 500 gift-card, refund_owed 1500 cash",
            movements(h, "$o"))
        for key, value in pairs { paid = 2000, balance = 0, refund = 500, refund_owed = 1500 } do
            h:grants("get " .. key, { value = value })
        end
    end)
end)

describe("ledger", function()
    it("pages through a period, for operators only", function()
        local h = house()
        for seat = 1, 5 do
            h:grants("book 1 ann A" .. seat)
            h:pass "1d"
        end
        local first = h:grants "ledger --from 2026-01-02 --to 2026-01-05 --limit 2"
        assert.same({ 2, 3, true }, { first[1].entry, first[2].entry, first[3].more })
        local second = h:grants(first[3].next)
        assert.same({ 1, 4 }, { #second, second[1].entry })
        h:refuses("ledger --limit 0", { code = "BADARG" })
        local client = h:as { name = "shop", access = "client" }
        client:refuses("ledger", { code = "NOPERM" })
        client:grants("ledger " .. first[1].order)
    end)
end)

describe("the name of a method", function()
    it("is recorded as `cash` in any spelling of that, and otherwise as it was given", function()
        local h = house()
        local first = h:grants "book 1 ann A1 --method Cash".order
        local second = h:grants "hold 1 bob A2".order
        for _ = 1, 2 do h:grants(("confirm %s --method CASH --reference r1"):format(second)) end
        local third = h:grants "book 1 cy A3..A4 --unpaid".order
        for _ = 1, 2 do h:grants(("pay %s 500 --method cAsh --reference r2"):format(third)) end
        h:grants(("pay %s 700 --method Cheque"):format(third))
        h:grants(("refund %s 100 --method Cash --reference 'c1 chargeback'"):format(first))
        assert.equal("payment 1000 cash, refund 100 cash", movements(h, first))
        assert.equal("payment 1000 cash", movements(h, second))
        assert.equal("payment 500 cash, payment 700 Cheque", movements(h, third))
    end)

    it("may differ in case when a payment or refund is repeated", function()
        local h = house()
        local unpaid, held = h:grants "book 1 ann A1..A2 --unpaid".order, h:grants "hold 1 bob A3".order
        for _, method in ipairs { "card", "Card" } do
            h:grants(("pay %s 500 --method %s --reference r1"):format(unpaid, method))
            h:grants(("confirm %s --method %s --reference r2"):format(held, method))
            h:grants(("refund %s 100 --method %s --reference r3"):format(held, method))
            h:grants(("book 1 cy A4 --method %s --reference r4"):format(method))
        end
        assert.equal("payment 500 card", movements(h, unpaid))
        assert.equal("payment 1000 card, refund 100 card", movements(h, held))
    end)
end)
