--- A free ticket is a discount on that ticket: it has no payment, fee, tax or invoice, wherever it goes.
local priced = require "spec.shop.support.priced_house"
local sums = priced.sums

local WHY = " --reason guest"
local WITH_POSTAGE = priced.LIST:gsub('"fees":%[', '%0{"text":"Postage","amount":"3","per":"order"},')

local h, cashier
before_each(function()
    h = priced.new()
    cashier = h:as { name = "cara", staff_role = "cashier" }
end)

local function start_invoices()
    h:install "usher:invoices"
    h:grants "set-seller Playhouse Quay 20095 Hamburg DE DE123456789 --zone UTC"
end

local function invoiced()
    local list = {}
    for i, one in ipairs(h:grants "list-invoices") do list[i] = one.gross end
    return list
end

describe("a free ticket", function()
    it("comes from the counter and from a guest list without a payment, fee, tax or invoice", function()
        start_invoices()
        for _, id in ipairs { cashier:grants "sell show-1 ann A1 --waive-price".order,
            cashier:grants "add-guests show-1 Bob --category default".guests[1].order } do
            assert.same({ { ticket = 4400, ["Free ticket"] = -4400 }, 0 }, { sums(h, id, "text") })
            assert.equal(-4400, sums(h, id, "source")["staff:cara"])
            h:grants("cancel " .. id, { paid = 0, balance = 0 })
            for _, entry in ipairs(h:grants("ledger " .. id)) do assert.equal("sale", entry.kind) end
        end
        assert.same({}, invoiced())
        h:refuses("sell show-1 ann A1 --waive-price --method cash", { code = "BADARG" })
    end)

    it("stays free through every change, also with a hook's fee", function()
        h:deploy [[local function fee(tx, order) tx:add_line(order, { text = "Handling", amount = 300 }) end
            return policy { hooks = { reseat = fee, confirm = fee } }]]
        h:grants { "set-price-list", "show", WITH_POSTAGE }
        start_invoices()
        h:play "o = sell show-1 ann A1=child A2 --waive-price\nother = sell show-2 bob A9 --waive-price"
        for _, line in ipairs { "change-type $o A1" .. WHY, "move $o A1 show-2:B1 A2 show-2:B2", "swap $o B1 $other A9",
            "remove-event show-2 --cancel-orders", "restore-event show-2", "move $o A9 B5", "split $o B2",
            "move-free $o B5 A1" .. WHY, "give $o cy", "move $o A1 B6" } do
            h:grants(line)
            for _, order in ipairs(h:grants "orders") do assert.same({ 0, 0 }, { order.price, order.balance }, line) end
        end
        assert.same({ { ticket = 6600, ["Free ticket"] = -6600 }, 0 }, { sums(h, "$o", "text") })
        assert.same({}, invoiced())
    end)

    it("changes nothing for the paid tickets of its order", function()
        h:grants { "set-price-list", "show", WITH_POSTAGE }
        start_invoices()
        h:play "o = sell show-1 ann FLOOR --method cash"
        h:grants("add-seats $o FLOOR B1 --waive-price", { price = 4950, balance = 0 })
        h:grants("move $o B1 A1", { price = 4950, balance = 0 })
        h:grants("cancel $o A1", { price = 4950, paid = 4950 })
        assert.same({ 4950 }, invoiced())
        h:grants("add-seats $o A2", { balance = 4620 })
    end)

    it("takes no fee per order from paid tickets that are split off or cancelled", function()
        h:grants { "set-price-list", "show", WITH_POSTAGE }
        h:play "o = sell show-1 ann A1 --method cash\nadd-seats $o A2 --waive-price"
        local orders = h:grants "split $o A1".orders
        assert.same({ 0, 4950 }, { orders[1].price, orders[2].price })
        h:play "p = sell show-1 bob A3 --method cash\nadd-seats $p A4 --waive-price"
        h:grants("cancel $p A3", { price = 0, refund_owed = 4730 })
    end)

    it("can be a reserved one, but only a manager gives money back for it", function()
        local id = h:grants "reserve show-1 ann A1 A2 A3 --until 2027-02-01".order
        cashier:grants(("waive-price %s A1"):format(id) .. WHY, { price = 9240 })
        cashier:grants(("move %s A1 B1"):format(id), { price = 9240 })
        assert.equal(4620, cashier:grants(("split %s A3"):format(id)).orders[1].price)
        assert.equal(220, sums(h, id, "text").Fee)
        cashier:grants(("collect %s 4620 --method cash"):format(id))
        cashier:refuses("waive-price " .. id .. WHY, { code = "NOPERM" })
        h:grants("waive-price " .. id .. WHY, { price = 0, refund_owed = 4620 })
    end)

    it("needs a manager once the order has had a payment, even if no money goes back now", function()
        for i, detour in ipairs { "add-seats %s B1", "refund %s 4620 --method card --reference re_1" } do
            local id = cashier:grants(("sell show-1 ann A%d --method cash"):format(i)).order
            cashier:grants(detour:format(id))
            cashier:refuses(("waive-price %s A%d"):format(id, i) .. WHY, { code = "NOPERM" })
        end
    end)

    it("needs a cashier, although a client may add seats", function()
        local client = h:as { name = "agency", access = "client" }
        local id = client:grants "book show-1 ann A1 --method card".order
        client:refuses({ "add-seats", id, "A2", "--waive-price" }, { code = "NOPERM" })
        cashier:grants({ "add-seats", id, "A2", "--waive-price" }, { price = 4620 })
    end)

    it("goes to the seat that a move names for it", function()
        h:play "o = sell show-1 ann A1 --method cash"
        h:grants "add-seats $o A2 --waive-price"
        h:grants("move $o A2 B1 A1 A5", { price = 4620 })
    end)

    for _, move in ipairs { "move $o A1 A2 A2 B1", "move $o A1 A2 CODE B1", "move-free $o A2 B1 A1 A2" .. WHY,
        "move $o A1 A2 A2 A1", "move $o A1 A2 A2 A3=child" } do
        it("stays free and keeps its code in " .. move, function()
            h:play "o = sell show-1 ann A1 --method cash\nadd-seats $o A2 --waive-price"
            local paid, free = table.unpack(h:grants "tickets $o".tickets)
            h:grants(move:gsub("CODE", free.code), { price = 4620, balance = 0 })
            h:grants("ticket " .. paid.code, { seat = "A2" })
            h:grants("cancel $o " .. free.code, { price = 4620, paid = 4620 })
        end)
    end

    it("is the standing ticket that `waive-price` names or reports", function()
        h:play "o = sell show-1 ann FLOOR*3 --unpaid"
        local code = h:grants("waive-price $o FLOOR" .. WHY, { price = 9240 }).taken[1].code
        assert.is_nil(h:grants("waive-price $o " .. code .. WHY, { price = 9240 }).taken)
        h:grants("cancel $o " .. code, { price = 9240 })
    end)

    it("is mailed as free of charge, without an invoice", function()
        start_invoices()
        h:install "usher:mail"
        h:grants "add-guests show-1 'Ann <ann@example.org>'"
        h:advance "1m"
        local text = h:sent_mail()[1].text
        assert.matches("free of charge", text)
        assert.not_matches("€", text)
        assert.not_matches("INV", text)
    end)

    it("gets a price again from set-price", function()
        h:play "o = sell show-1 ann A1 A2 --waive-price"
        h:grants("set-price $o 4620 A1 --method cash" .. WHY, { price = 4620, paid = 4620 })
        assert.same({ { ticket = 8800, Fee = 220, ["Free ticket"] = -4400 }, 420 }, { sums(h, "$o", "text") })
    end)

    it("takes the order's items along, but not its gift cards", function()
        h:grants [[set-item book '{"name":"Book","price":500,"currency":"EUR"}']]
        h:grants [[set-item card '{"name":"Card","price":2000,"currency":"EUR","gift_card":true}']]
        h:play "o = sell show-1 ann A1 --unpaid\nadd-items $o book card"
        h:grants("waive-price $o" .. WHY, { price = 2000, balance = 2000 })
        h:grants("cancel-items $o book", { price = 2000, balance = 2000 })
    end)

    it("has a counterpart for a membership", function()
        h:install "usher:mail"
        h:install "usher:members"
        h:grants "set-membership Friend 5000 EUR"
        cashier:grants("sell-membership ann@example.org no-charge", { status = "booked", price = 0, paid = 0 })
    end)
end)

describe("an order that only comp has paid", function()
    it("keeps its amounts, and has no document until money is due", function()
        h.accepts_comps = true
        start_invoices()
        h:play "o = sell show-1 ann A1 A2 --method comp"
        h:grants("move $o A1 B1 --method comp", { price = 11440, paid = 11440 })
        h:refuses("invoice-to $o School Lane 1010 Wien AT", { code = "CONFLICT" })
        h:grants "cancel $o B1"
        assert.same({}, invoiced())
        h:grants "add-seats $o A3 --method cash"
        assert.same({ h:grants "bill $o".gross }, invoiced())
    end)
end)
