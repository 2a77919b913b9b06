--- Tests items: their catalogue, stock, taxes and gift cards, and orders that have no seat.
local json = require "cjson"
local test = require "usher.test"

local POLICY = [[return policy { price = function() return 1000 end, late_confirm = true,
    codes = { ONCE = { kind = "voucher", amount = 700 }, CARD = { kind = "gift-card", amount = 1500 },
        HAMLET = { kind = "gift-card", amount = 9000, events = { "1" } } },
    charges = { { text = "Fee", price = 100, per = "ticket" }, { text = "VAT", percent = 10, included = true } },
    commands = { command { name = "lua", summary = "Run Lua", access = "operator",
        args = { { "order", "order" }, { "what", "string" } },
        run = function(tx, req)
            local steps = {
                free = function() return tx:amend(req.order, { price = 0 }) end,
                late = function() return tx:book { late = req.order, terms = tx:terms(req.order), method = "card" } end,
                both = function() return tx:book { customer = "eve", event = tx:event "1", seats = "B4",
                    items = { { item = "book", text = "Book", price = 400, count = 2 } } } end,
                split = function() return tx:split(req.order, req.order.seats) end,
                some = function() return tx:remove_item(req.order, { item = "book", count = 1 }) end,
                force = function() return tx:set_order_field(req.order, "items",
                    { { item = "book", text = "Book", count = 6, price = 0, source = "policy" } }) end,
                copies = function()
                    tx:set_contact(req.order, { name = 'Zoë "Z"', email = "zoe@example.org" })
                    local id = req.order.id
                    return { decoded = json.encode(tx:order_copy(id)), raw = json.encode(tx:order_copy(id, true)) }
                end,
                empty = function() return tx:set_order_field(req.order, "items", nil) end,
            }
            return steps[req.what]()
        end } } }]]

local ITEMS = {
    book = { name = "Programme", price = 535, currency = "EUR", stock = 5,
        taxes = { { name = "VAT", percent = 7, included = true } } },
    wine = { name = "Wine", price = 333, currency = "EUR",
        taxes = { { name = "VAT", percent = 19, included = false } } },
    gift = { name = "Donation", minimum = 100, currency = "EUR", refundable = false },
    card = { name = "Gift card", minimum = 1000, currency = "EUR", gift_card = true },
    car = { name = "Parking", price = 800, event = "1", stock = 3 },
}

local GUEST = "guest-0123456789abcdef0123456789abcdef"

local h

local function set_item(id, definition) return ("set-item %s '%s'"):format(id, json.encode(definition)) end

local function open_house()
    h = test.house { rows = { "A: ......", "B: ...." }, policy = POLICY,
        events = { ["1"] = { currency = "EUR", attributes = { title = "Hamlet", start = "2099-03-01T19:30Z" } },
            ["2"] = { currency = "EUR" }, usd = { currency = "USD" } },
        user = { name = "desk", access = "operator" } }
    for id, definition in pairs(ITEMS) do h:grants(set_item(id, definition)) end
end

local function run(line, ...) return h:grants(line:format(...)) end
local function fails(code, line, ...) return h:refuses(line:format(...), { code = code }) end
local function left(id) return run("items %s", id)[1].left end

--- Books seats at the counter, adds paid items, and returns the order's ID.
local function buy(seats, items)
    local id = run("sell 1 ann %s --method cash", seats).order
    return run("add-items %s %s --method cash", id, items).order
end

--- Returns the balance of each kind and text of line, and of each tax, without those that are 0.
local function bill(id)
    local sums, response = {}, run("bill %s", id)
    local function add(key, amount) sums[key] = (sums[key] or 0) + amount ~= 0 and (sums[key] or 0) + amount or nil end
    for _, line in ipairs(response.lines) do
        add(line.text or line.kind, line.gross)
        for _, tax in ipairs(line.taxes) do add(tax.percent .. "%", tax.amount) end
    end
    local order, total = run("order %s", id), 0
    for _, line in ipairs(order.lines) do total = total + line.total end
    assert.equal(order.price, total)
    return sums
end

it("an order's raw copy is encoded like the decoded one, as the marks of a retirement need", function()
    open_house()
    local copies = run("lua %s copies", buy("A1 A2", "book car"))
    assert.matches('"fields":{"%a+":"%x+",.*"items":%[{.*"personal":{"', copies.decoded)
    assert.equal(copies.decoded, copies.raw)
end)

local TICKET_AND_BOOK = { ticket = 1000, Fee = 100, ["10%"] = 100, Programme = 535, ["7%"] = 35 }

before_each(function() open_house() end)

describe("the catalogue", function()
    it("lists items with their counts, and keeps sold items on their old terms", function()
        local id = run("sell-items ann book*2 --method cash").order
        run "sell-items bob book --hold"
        assert.same({ item = "book", name = "Programme", price = 535, currency = "EUR", stock = 5, held = 1, sold = 2,
            left = 2, refundable = true, taxes = ITEMS.book.taxes }, run("items book")[1])
        run(set_item("book", { name = "New", price = 900, currency = "EUR" }))
        run "remove-item book"
        fails("NOTFOUND", "sell-items ann book --method cash")
        assert.equal(4, #run "items")
        assert.equal(535, run("cancel-items %s book*1", id).refund_owed)
    end)

    it("names the invalid field", function()
        for field, definition in pairs {
            name = { price = 1, currency = "EUR" }, currency = { name = "x", price = 1 },
            price = { name = "x", price = "4.50", currency = "EUR" }, prise = { name = "x", prise = 1 },
            stock = { name = "x", price = 1, currency = "EUR", stock = -1 },
            ["taxes[1].included"] = { name = "x", price = 1, currency = "EUR",
                taxes = { { name = "V", percent = 7 } } },
            taxes = { name = "x", price = 1, currency = "EUR", gift_card = true, taxes = ITEMS.book.taxes },
        } do
            h:refuses(set_item("x", definition), { code = "BADARG", field = field })
        end
        fails("BADARG", "%s", set_item("a*b", ITEMS.book))
        fails("NOTFOUND", "%s", set_item("x", { name = "x", price = 1, event = "9" }))
    end)

    it("rejects a request that it cannot price", function()
        for _, word in ipairs { "book*0", "book*", "book=", "book=1*2", "gift", "gift=99", "gift=1e9",
            "gift=99999999999999999999", "book*10001" } do
            fails("BADARG", "sell-items ann %s --method cash", word)
        end
        fails("CONFLICT", "sell-items ann book=1 --method cash")
        fails("BADARG", "sell-items ann book")
        fails("CONFLICT", "add-items %s book", run("book usd ann A1").order)
        fails("TOOBIG", "sell-items ann %s --method cash", ("wine "):rep(51))
        fails("TOOBIG", "sell-items ann card*101=1000 --hold")
        local id = run("sell-items ann gift=100 --hold").order
        for i = 1, 17 do
            run("%s", set_item("x", { name = "x", price = 1, currency = "EUR",
                taxes = { { name = "Tax", percent = i, included = true } } }))
            if i < 17 then run("add-items %s x", id) else fails("TOOBIG", "add-items %s x", id) end
        end
        run "close-event 1"
        fails("DENIED", "sell-items ann car --method cash")
    end)
end)

describe("an order without a seat", function()
    it("has each item's own tax, and credits it", function()
        local order = run "sell-items ann book*2 wine*3 gift=250 --method cash"
        assert.same({ "booked", {}, "EUR", 2509, 0 },
            { order.status, order.seats, order.currency, order.price, order.balance })
        assert.same({ Programme = 1070, ["7%"] = 70, Wine = 1189, ["19%"] = 190, Donation = 250 }, bill(order.order))
        assert.same({ item = "wine", text = "Wine", count = 3, price = 333, total = 1189, source = "price-list",
            refundable = true, taxes = { { name = "VAT", percent = 19, included = false, base = 999, amount = 190 } } },
            order.items[2])
        assert.equal(2259, run("cancel %s", order.order).refund_owed)
        assert.same({ Donation = 250 }, bill(order.order))
    end)

    it("ends with its last item, and still lists it", function()
        local id = run("sell-items ann book*2 --method cash").order
        assert.equal("booked", run("lua %s some", id).status)
        fails("NOTFOUND", "cancel-items %s book*2", id)
        fails("NOTFOUND", "cancel-items %s wine", id)
        fails("BADARG", "lua %s empty", id)
        local order = run("cancel-items %s book --method cash", id)
        assert.same({ "cancelled", 1, 535 }, { order.status, #order.items, order.refund_owed })
        assert.same({}, bill(id))
    end)

    it("can be extended, given, explained and forgotten, and gets a seat", function()
        local id = run("sell-items ann book --hold --email ann@example.org").order
        run("extend %s", id)
        fails("LIMIT", "extend %s --ttl 5h", id)
        run("give %s bob", id)
        fails("CONFLICT", "set-seats %s usd:A1", id)
        run("set-seats %s 1:A1", id)
        assert.same(TICKET_AND_BOOK, bill(id))
        run("release %s A1", id)
        run("collect %s 535 --method cash", id)
        run("explain %s", id)
        assert.same({}, run("tickets %s", id).tickets)
        fails("NOTFOUND", "admit %s", id)
        run "forget bob"
        assert.equal(1, #run("order %s", id).items)
    end)

    it("is paid by a gift card that is not restricted to events, and refunds to it", function()
        assert.equal(535, run("sell-items ann book --unpaid --code HAMLET").balance)
        local order = run "sell-items ann book --unpaid --code CARD"
        assert.same({ 0, 965 }, { order.balance, run("codes CARD")[1].left })
        run("cancel %s", order.order)
        assert.equal(1500, run("codes CARD")[1].left)
    end)
end)

it("a hook that adds a share of the tickets' price lets an order without a seat pass", function()
    open_house()
    h:deploy [[return policy { price = function() return 4000 end, hooks = { take = function(tx, order)
        tx:add_line(order, { text = "Insurance", amount = #order.seats * 200, seats = order.seats, replace = true })
    end } }]]
    h:grants("sell-items ann book --method cash", { price = 535 })
    h:grants("book 1 ann A1", { price = 4200 })
end)

describe("stock", function()
    it("never goes below zero, whatever Lua asks for", function()
        local id = run("sell-items ann book*4 --method cash").order
        fails("TAKEN", "sell-items bob book book --hold")
        fails("TAKEN", "lua %s both", id)
        fails("TAKEN", "lua %s force", id)
        fails("CONFLICT", "%s", set_item("book", { name = "Programme", price = 1, currency = "EUR", stock = 3 }))
        assert.same({ 1, "free" }, { left "book", h:status("B4", "1") })
    end)

    it("returns on expiry, and a late payment needs it again", function()
        local id = run("sell-items ann book*3 --hold").order
        h:pass "11m"
        assert.equal(5, left "book")
        local other = run("sell-items bob book*3 --method cash").order
        fails("TAKEN", "lua %s late", id)
        run("cancel %s", other)
        run(set_item("book", { name = "Programme", price = 900, currency = "EUR", stock = 5 }))
        assert.same({ 1605, 2 }, { run("lua %s late", id).paid, left "book" })
    end)
end)

describe("an order with tickets and items", function()
    it("keeps its items out of moves, splits and ticket charges", function()
        local id = buy("A1 A2", "book")
        run("move %s A1 B1", id)
        local part = run("split %s A2", id).orders[2]
        assert.same({ 1100, {} }, { part.price, part.items })
        assert.same(TICKET_AND_BOOK, bill(id))
        assert.equal(1100, run("lua %s split", id).paid)
        assert.same({ Programme = 535, ["7%"] = 35 }, bill(id))
        assert.equal(1900, run("lua %s both", id).price)
    end)

    it("keeps them in a late payment and a late confirmation", function()
        for seat, line in pairs { A1 = "lua %s late", A2 = "confirm %s" } do
            local id = run("add-items %s book", run("hold 1 ann %s", seat).order).order
            h:pass "11m"
            assert.equal(1635, run(line, id).paid)
            assert.same(TICKET_AND_BOOK, bill(id))
        end
    end)

    it("keeps them when its last ticket is named, and frees the tickets' voucher", function()
        for _, line in ipairs { "cancel ID A1", "cancel-seat 1 A1" } do
            local id = buy("A1 --code ONCE", "book")
            local order = run((line:gsub("ID", id)))
            assert.same({ "booked", {}, 535, 400 }, { order.status, order.seats, order.price, order.refund_owed })
            assert.same({ Programme = 535, ["7%"] = 35 }, bill(id))
        end
        local id = run("add-items %s book", run("hold 1 ann A1 --code ONCE").order).order
        assert.same({ 535, 1 }, { run("release %s A1", id).price, run("codes ONCE")[1].left })
    end)

    it("has no tax left when it is amended to 0", function()
        local id = buy("A1", "book")
        for _, line in ipairs(run("lua %s free", id).lines) do assert.is_nil(line.included) end
        assert.same({ ticket = 1000, Fee = 100, Programme = 535, adjustment = -1635 }, bill(id))
        assert.equal(0, run("move %s A1 A2", id).price)
        assert.equal(0, run("cancel %s A2", id).price)
    end)
end)

describe("a gift card that is sold", function()
    it("is a liability, and is issued when the order is paid", function()
        local id = run("sell-items ann card*2=2000 --unpaid --code CARD").order
        assert.same({}, run("gift-cards %s", id))
        run("collect %s 4000 --method cash", id)
        local cards = run("gift-cards %s", id)
        assert.same({ 2, true }, { #cards, run("bill %s", id).lines[1].liability })
        assert.are_not.equal(cards[1].code, cards[2].code)
        assert.is_nil(json.encode(run("order %s", id)):find(cards[1].code, 1, true))
        assert.equal(0, run("book 1 bob A1 --unpaid --code %s", cards[2].code).balance)
        assert.equal(900, run("gift-cards %s", id)[2].left)
    end)

    it("is given away only by a manager, and the audit trail says so", function()
        h.accepts_comps = true
        local cashier = h:as { name = "till", staff_role = "cashier" }
        local manager = h:as { name = "mara", staff_role = "manager" }
        local unpaid = run "sell-items ann card=2000 --unpaid".order
        local held = run "sell-items ann card=2000 --hold".order
        local paid, free = run("sell 1 ann A1 --method cash").order, run("sell 1 ann A2 --method comp").order
        cashier:grants(("add-items %s card=1000"):format(free))
        for _, line in ipairs { "sell-items ann card=2000 --method comp", "pay --method comp " .. unpaid,
            ("collect %s 1999 --of 2000 --method comp"):format(unpaid), "confirm --method comp " .. held,
            ("add-items %s card=1000 --method comp"):format(paid) } do
            cashier:refuses(line, { code = "NOPERM" })
        end
        cashier:grants(("cancel %s A2"):format(free), { balance = 1000 })
        assert.equal(0, #run("gift-cards %s", free))
        cashier:grants("pay --method cash " .. free)
        cashier:grants "sell-items ann book --method comp"
        manager:grants(("pay %s 500 --method comp"):format(unpaid))
        cashier:grants(("add-items %s book"):format(unpaid))
        cashier:grants("pay --method cash " .. unpaid)
        local given = manager:grants "sell-items ann card=3000 --method comp".order
        for _, id in ipairs { free, unpaid, given } do assert.equal(1, #run("gift-cards %s", id)) end
        local trail = {}
        for _, entry in ipairs(run "audit --kind code") do
            if entry.action == "given" then trail[#trail + 1] = { entry.user, entry.subject, entry.details.amount } end
        end
        assert.same({ { "mara", given, 3000 }, { "mara", unpaid, 500 } }, trail)
    end)

    it("is not issued by a cashier with a method that brings no money", function()
        local cashier = h:as { name = "till", staff_role = "cashier" }
        local held = run "sell-items ann card=2000 --hold".order
        cashier:refuses("confirm " .. held, { code = "NOPERM" })
        cashier:refuses(("add-items %s card=2000"):format(run "book 1 ann A1".order), { code = "NOPERM" })
        for _, method in ipairs { "gift-card", "Gift-Card", "imported", "elsewhere" } do
            cashier:refuses("sell-items ann card=2000 --method " .. method, { code = "NOPERM" })
        end
        h:as { name = "app", access = "client" }:grants("confirm " .. held)
        assert.equal(1, #run("gift-cards %s", held))
    end)

    it("is issued by a cashier who cancels a ticket paid in cash, although a gift card has paid for another", function()
        local cashier = h:as { name = "till", staff_role = "cashier" }
        run "set-code SMALL gift-card --amount 1100"
        local order = run "sell 1 ann A1 A2 --code SMALL --method cash".order
        cashier:grants(("add-items %s card=1100"):format(order))
        cashier:grants(("cancel %s A2"):format(order))
        assert.equal(1, #run("gift-cards %s", order))
    end)

    it("is voided by a cancellation, which takes the least spent one first and refunds only what is left", function()
        local id = run("sell-items ann card*2=2000 --method cash").order
        local cards = run("gift-cards %s", id)
        run("book 1 bob A1 --code %s", cards[2].code)
        assert.equal(2000, run("cancel-items %s card*1", id).refund_owed)
        fails("NOTFOUND", "codes %s", cards[1].code)
        assert.equal(2900, run("cancel-items %s card", id).refund_owed)
        assert.equal(0, run("codes %s", cards[2].code)[1].left)
        local kept = 0 -- The spent part is the revenue of bob's order, so it must not be this one's too.
        for _, line in ipairs(run("bill %s", id).lines) do
            assert.is_true(not line.kept or line.liability)
            kept = kept + (line.kept and line.gross or 0)
        end
        assert.is_true(kept > 0)
    end)

    it("is shown to its buyer, and hidden from other guests, door staff and whoever is given the order", function()
        local id = run("sell-items %s card=2000 --method cash", GUEST).order
        assert.equal(2000, h:as { guest = GUEST }:grants("gift-cards " .. id)[1].left)
        h:as { guest = (GUEST:gsub("0", "1")) }:refuses("gift-cards " .. id, { code = "NOPERM" })
        run("give %s bob", id)
        assert.equal(1, #run("gift-cards %s", id))
        assert.same({}, h:as { name = "app", access = "client" }:grants("gift-cards " .. id))
        h:as { name = "gate", staff_role = "door" }:refuses("gift-cards " .. id, { code = "NOPERM" })
    end)
end)

for title, command in pairs { ["called off"] = "cancel-orders 1", removed = "remove-event 1 --cancel-orders" } do
    describe("an event that is " .. title, function()
        local function call_off()
            local step = run(command)
            while step.done == false do step = run("%s --after %s", command, step.after) end
            assert.same({}, step.failed or {})
        end

        it("credits its tickets and items, leaves the others, and restores all", function()
            local ids = { buy("A1", "car gift=500 card=1000"), buy("A2", "car"),
                run("sell-items bob car --method cash").order, buy("A3 --code ONCE", "book"),
                run("book 2 cy A1").order }
            run(set_item("pin", { name = "Pin", price = 50, event = "1", refundable = false }))
            run("add-items %s pin", ids[5])
            local before = {}
            for i, id in ipairs(ids) do
                before[i] = { run("order %s", id).price, bill(id), run("tickets %s", id).tickets }
            end
            call_off()
            assert.same({ Donation = 500, ["Gift card"] = 1000 }, bill(ids[1]))
            assert.same({ 1900, 1 }, { run("order %s", ids[1]).refund_owed, #run("gift-cards %s", ids[1]) })
            for i = 2, 3 do assert.equal("cancelled", run("order %s", ids[i]).status) end
            assert.same({ 1100, 3, 1 }, { run("order %s", ids[5]).price, left "car", run("codes ONCE")[1].left })
            assert.same({}, run("restore-event 1").failed)
            for i, id in ipairs(ids) do
                local order = run("order %s", id)
                assert.same(before[i], { order.price, bill(id), run("tickets %s", id).tickets })
                assert.same({ "booked", 0, 0, {} }, { order.status, order.balance, order.refund_owed, order.refunds })
            end
            assert.same({ 0, 0 }, { left "car", run("codes ONCE")[1].left })
            call_off()
            assert.equal(3, left "car")
        end)

        it("finds more orders of items than one step takes", function()
            run(set_item("pin", { name = "Pin", price = 50, event = "1" }))
            for _ = 1, 210 do run "sell-items bob pin --method cash" end
            fails("CONFLICT", "remove-event 1")
            call_off()
            assert.equal(0, run("items pin")[1].sold)
        end)
    end)
end

describe("the shipped plugins", function()
    it("leave a buyer's items alone when the last ticket is cancelled, passed on or resold", function()
        h:install "lua/plugins/mail"
        h:install("lua/plugins/self-service", { cancel = true, pass = true, resale = true })
        local guest = h:as { guest = GUEST }
        run "block 1 A4..A6 B1..B4"
        local ids = {}
        for i = 1, 3 do
            ids[i] = run("sell 1 %s A%d --method cash", GUEST, i).order
            run("add-items %s book --method cash", ids[i])
        end
        for i, line in ipairs { "offer-tickets %s all", "pass-tickets %s all Bob bob@example.org",
            "cancel-tickets %s all" } do
            guest:grants(line:format(ids[i]))
            local order = run("order %s", ids[i])
            assert.same({ "booked", {}, 535, 0 }, { order.status, order.seats, order.price, order.balance })
            guest:refuses("cancel-tickets " .. ids[i] .. " all", { code = "DENIED" })
        end
        run "sell 1 cy A1 --method cash"
        assert.same({ 1100, 535 }, { run("order %s", ids[1]).refund_owed, run("order %s", ids[1]).paid })
    end)

    it("mail, take payments and offer self-service for an order without a seat", function()
        for _, name in ipairs { "mail", "test-pay", "self-service", "sales-report" } do
            h:install("lua/plugins/" .. name)
        end
        local id = run("sell-items ann book card=2000 --hold --email ann@example.org").order
        local payment = run("start-payment %s --provider test-pay", id).payment
        fails("CONFLICT", "add-items %s book", id)
        fails("CONFLICT", "cancel-items %s book", id)
        assert.equal("paid", run("settle %s 2535 EUR --reference p1", payment).status)
        assert.equal(1, #run("gift-cards %s", id))
        local mixed = run("add-items %s gift=100", run("sell 1 bob A1 --method cash --email b@example.org").order).order
        for _, line in ipairs { "guest-forms 1 --order " .. id, "cancel " .. mixed .. " A1", "give " .. mixed .. " cy",
            "cancel-items " .. id .. " book", "cancel " .. id } do
            h:pass "1m"
            for _, job in ipairs(h:run_jobs()) do assert.is_nil(job.error) end
            run(line)
        end
        h:pass "1m"
        for _, job in ipairs(h:run_jobs()) do assert.is_nil(job.error) end
        assert.truthy(h:sent_mail()[1].text:find "Programme")
    end)
end)
