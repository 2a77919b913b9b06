--- The changes that staff make to a bill, and the refund of a fee that the venue has kept.
local priced = require "spec.shop.support.priced_house"
local sums = priced.sums

local WHY = " --reason asked"
local COMMANDS = { "move-free $o A1 A5", "change-type $o A1=child", "set-price $o 100", "goodwill $o 100",
    "waive-fee $o", "waive-refund $o" }

local ACME = [[return plugin(require("usher.payments").definition { name = "acme", label = "Card", http = true,
    start = error, fetch = error, cancel = error, webhook = error, refunds = function() return {} end,
    refund = function(_, wanted)
        local status = http({ url = "https://acme.example/refund" }).body
        return { reference = "re_" .. wanted.key, amount = wanted.amount, key = wanted.key, status = status }
    end })]]

local h
before_each(function() h = priced.new() end)

local function sell(seats, options) h:play(("o = sell show-1 ann %s %s"):format(seats, options or "--method cash")) end
local function tax() return select(2, sums(h, "$o", "text")) end
local function raise_prices() h:grants { "set-price-list", "show", (priced.LIST:gsub('"(%d)0"', '"%15"')) } end

local function sell_online(refund_status)
    h:install(ACME)
    h:fake_http("https://acme.example", { body = refund_status or "made" })
    sell("A1", "--method acme --reference pay_1")
end

describe("every change for staff", function()
    it("needs a reason and a manager, but a cashier may change a type", function()
        sell "A1"
        for _, line in ipairs(COMMANDS) do
            for _, reason in ipairs { "", " --reason ' '", " --reason " .. ("x"):rep(201) } do
                h:refuses(line .. reason, { code = "BADARG" })
            end
            local cashier = h:as { name = "cara", staff_role = "cashier" }
            if not line:find "^change" then cashier:refuses(line .. WHY, { code = "NOPERM" }) end
        end
        h:as({ staff_role = "cashier" }):grants("change-type $o A1=child" .. WHY)
    end)

    it("is in the audit trail, but not after a dry run", function()
        sell "A1 A2"
        local manager = h:as { name = "max", staff_role = "manager" }
        for i, line in ipairs { "goodwill $o 100", "waive-refund $o", "set-price $o 9000", "waive-fee $o",
            "change-type $o A2=child", "move-free $o A1 A5" } do
            local quoted = manager:grants(line .. WHY .. " --dry-run")
            assert.equal(i - 1, #h:grants "audit --kind override")
            local order = manager:grants(line .. WHY, { price = quoted.price })
            local entry = h:grants("audit --kind override")[1]
            assert.same({ "max", order.order, "asked" }, { entry.user, entry.subject, entry.details.reason })
        end
    end)

    it("is rejected during a payment", function()
        sell "A1 A2 A3"
        h:play "cancel $o A3\nset-price $o 20000 --reason more\nstart-payment $o --provider acme"
        for _, line in ipairs(COMMANDS) do h:refuses(line .. WHY, { code = "CONFLICT", message = "payment" }) end
    end)
end)

describe("move-free", function()
    it("keeps the price, the fee and the tax, also on another date and after a price rise", function()
        sell "A1 A2=child"
        raise_prices()
        h:grants("move-free $o A1 B1 A2 show-2:B2" .. WHY, { price = 7040, balance = 0 })
        assert.same({ { B1 = 4620, B2 = 2420 }, 640 }, { sums(h, "$o", "seat") })
        assert.same({ ["show-1"] = 4620, ["show-2"] = 2420 }, (sums(h, "$o", "event")))
        h:grants("cancel $o show-1:B1", { refund_owed = 4400 })
    end)

    it("keeps the total if one ticket takes the seat of another, and of standing tickets", function()
        sell "A1 B1 FLOOR*3"
        h:grants("goodwill $o 100 --method cash" .. WHY, { price = 25200 })
        h:grants("move-free $o A1 B1 B1 B2 FLOOR A7" .. WHY, { price = 25200, balance = 0 })
        h:grants("move-free $o B1 FLOOR B2 A8" .. WHY, { price = 25200, balance = 0 })
        assert.is_nil(sums(h, "$o", "text")["Free move"])
    end)

    it("takes the check-in along, and makes up for a hook's fee", function()
        h:deploy [[return policy { hooks = { reseat = function(tx, order)
            tx:amend(order, { price = order.price + 300 }) end } }]]
        sell "A1"
        h:grants "admit $o"
        h:grants("move-free $o A1 B1" .. WHY, { price = 4620, balance = 0 })
        assert.equal(-300, sums(h, "$o", "source")["staff:meg"])
        h:refuses("admit $o", { code = "CONFLICT" })
    end)

    it("rejects a move that is none", function()
        sell "A1 A2"
        h:play "book show-1 bob A3"
        for seats, code in pairs { ["A1 A3"] = "TAKEN", ["A4 A5"] = "NOTFOUND", ["A1 A1"] = "CONFLICT",
            ["A1 B1=child"] = "BADARG", ["A1 FLOOR*2"] = "BADARG", ["A1 B1 A2"] = "BADARG" } do
            h:refuses("move-free $o " .. seats .. WHY, { code = code })
        end
    end)
end)

describe("change-type", function()
    it("gives one ticket the price that the type had at its sale, and leaves the other alone", function()
        sell "A1 A2"
        raise_prices()
        h:refuses("change-type $o A1=child --price 1" .. WHY, { code = "CONFLICT" })
        h:grants("change-type $o A1=child" .. WHY, { price = 7040, refund_owed = 2200 })
        assert.same({ { A1 = 2420, A2 = 4620 }, 640 }, { sums(h, "$o", "seat") })
        h:grants("change-type $o A1 --method card" .. WHY, { price = 9240, balance = 0, paid = 9240 })
    end)

    it("changes some standing tickets, and asks which if that is unclear", function()
        sell "FLOOR*3"
        h:grants("change-type $o FLOOR=child" .. WHY, { price = 11660 })
        h:grants("change-type $o FLOOR=child" .. WHY, { price = 9460 })
        h:refuses("change-type $o FLOOR=student" .. WHY, { code = "BADARG" })
        h:grants("change-type $o FLOOR*2=student --from child" .. WHY, { price = 11660 })
        h:refuses("change-type $o FLOOR*2=student" .. WHY, { code = "NOTFOUND" })
    end)

    it("rejects an unknown type and the same type", function()
        sell "A1=child"
        h:refuses("change-type $o A1=dog" .. WHY, { code = "BADARG" })
        h:refuses("change-type $o A1=child" .. WHY, { code = "CONFLICT" })
    end)
end)

describe("set-price", function()
    it("sets the gross price of an order or of some tickets, with the tax in proportion", function()
        sell "A1 A2"
        h:grants("set-price $o 2200 A2 --method cash" .. WHY, { price = 6820, paid = 6820, balance = 0 })
        assert.same({ { A1 = 4620, A2 = 2200 }, 620 }, { sums(h, "$o", "seat") })
        h:grants("set-price $o 11000" .. WHY, { price = 11000, balance = 4180 })
        assert.equal(1760, sums(h, "$o", "source")["staff:meg"])
        h:grants("set-price $o 0" .. WHY, { price = 0, refund_owed = 6820 })
        assert.equal(0, tax())
    end)

    it("is an option of sell and reserve, and stays with a reservation that changes", function()
        sell("A1", "--method cash --set-price 1100" .. WHY)
        assert.same({ { ticket = 4400, Fee = 220, ["Manager's price"] = -3520 }, 100 }, { sums(h, "$o", "text") })
        h:grants("order $o", { paid = 1100, balance = 0 })
        h:play("r = reserve show-1 bob A2 A3 --until 2027-02-01 --set-price 5000" .. WHY)
        h:grants("move $r A2 A4", { price = 5000 })
        h:grants("collect $r 5000 --method card", { status = "booked" })
        assert.equal(2, #h:grants "audit --kind override")
        h:refuses("sell show-1 cy A5 --method cash --set-price 1", { code = "BADARG" })
        h:refuses("sell show-1 cy A5 --method cash" .. WHY, { code = "BADARG" })
        h:as({ staff_role = "cashier" }):refuses("sell show-1 cy A5 --unpaid --set-price 1" .. WHY, { code = "NOPERM" })
    end)
end)

describe("the changes for staff together with", function()
    it("an event without prices leave a manager's price with its ticket", function()
        h:play "add-event plain big\nadd-event other big"
        h:play("o = book plain ann A1 A2 --set-price 6000 --method cash\nset-price $o 1000 A1" .. WHY)
        h:grants("move $o A1 other:A5", { price = 4000 })
        assert.same({ A2 = 3000, A5 = 1000 }, (sums(h, "$o", "seat")))
        h:grants("change-type $o A2=child" .. WHY, { price = 4000 })
        h:play("r = reserve plain bob B1 --until 2027-02-01 --set-price 600" .. WHY)
        h:grants("set-seats $r B2 B3", { price = 600 })
        assert.same({ ["Manager's price"] = 600 }, (sums(h, "$r", "text")))
    end)

    it("a split and another customer leave a discount with its ticket", function()
        sell "A1 A2"
        h:grants("set-price $o 1100 A2 --method cash" .. WHY)
        local part = h:grants("split $o A2").orders[2].order
        h:grants(("give %s bob"):format(part), { price = 1100, paid = 1100 })
        h:grants("order $o", { price = 4620, balance = 0 })
    end)

    it("answers leave them with their tickets", function()
        h:deploy [[return policy { questions = { { "who", "string", per = "ticket", label = "Name" } } }]]
        sell("A1 A2", [[--method cash --answers '{"tickets":[{"who":"Ann"},{"who":"Bob"}]}']])
        h:grants("move-free $o A1 B1" .. WHY)
        local names, order = {}, h:grants("change-type $o A2=child" .. WHY)
        for i, seat in ipairs(order.seats) do names[seat.seat] = order.ticket_answers[i].who end
        assert.same({ B1 = "Ann", A2 = "Bob" }, names)
    end)

    it("a deposit for a resale never pay it out", function()
        h:install [[return plugin { name = "resale", needs = { tx = { "cancel", "waive" } }, commands = { command {
            name = "offer", kind = "transaction", args = { { "order", "order" } }, run = function(tx, req)
                tx:deposit(req.order, "one", req.order.seats[1].event, 4400)
                return tx:cancel(req.order, nil, { keep = 4400 })
            end } } }]]
        sell "A1"
        h:grants("offer $o", { paid = 4620 })
        h:refuses("goodwill $o 221" .. WHY, { code = "CONFLICT" })
        h:grants("waive-fee $o" .. WHY, { refund_owed = 220, paid = 4400 })
    end)
end)

describe("goodwill", function()
    it("lowers the tax, and is not refunded a second time by a cancellation", function()
        sell "A1"
        h:grants("goodwill $o 1100" .. WHY, { price = 3520, refund_owed = 1100 })
        assert.same({ { ticket = 4400, Fee = 220, Goodwill = -1100 }, 320 }, { sums(h, "$o", "text") })
        h:grants("cancel $o", { refund_owed = 4400 })
    end)

    it("lowers an open balance first", function()
        sell("A1", "--unpaid")
        h:grants "pay $o 4000 --method cash"
        h:grants("goodwill $o 1000" .. WHY, { balance = 0, refund_owed = 380 })
    end)

    it("reaches into the fees that were kept, and no further", function()
        sell "A1 A2"
        h:play "cancel $o A2\nrefund $o"
        h:refuses("goodwill $o 4841" .. WHY, { code = "CONFLICT" })
        h:grants("goodwill $o 4730 --method cash" .. WHY, { price = 0, paid = 110, balance = 0 })
        h:grants "cancel $o"
        h:grants("goodwill $o 110 --method cash" .. WHY, { paid = 0, balance = 0 })
        assert.same({ {}, 0 }, { sums(h, "$o", "text") })
        h:refuses("goodwill $o 0" .. WHY, { code = "BADARG" })
    end)

    it("goes back to a provider and to a gift card", function()
        sell_online()
        h:grants("goodwill $o 500" .. WHY)
        h:run_jobs()
        h:grants("order $o", { paid = 4120, balance = 0 })
        assert.same({ 1, 0 }, { #h:sent_http(), #h:grants "ledger --owed" })
        h:grants "set-code GIFT-CARD-123456 gift-card --amount 4620"
        h:play "g = sell show-1 bob A2 --unpaid --code GIFT-CARD-123456"
        h:grants("goodwill $g 500" .. WHY, { paid = 4120 })
        h:grants("sell show-1 cy A3 --unpaid --code GIFT-CARD-123456", { paid = 500 })
    end)
end)

describe("waive-fee", function()
    it("credits a fee of live and of cancelled tickets with its tax, and for good", function()
        sell "A1 A2 A3"
        h:play "cancel $o A3\nrefund $o"
        h:refuses("waive-fee $o Tax" .. WHY, { code = "NOTFOUND" })
        h:grants("waive-fee $o Fee" .. WHY, { price = 8800, refund_owed = 660 })
        assert.same({ { ticket = 8800 }, 800 }, { sums(h, "$o", "text") })
        h:refuses("waive-fee $o" .. WHY, { code = "NOTFOUND" })
        h:grants("cancel $o A1", { price = 4400 })
    end)

    it("records a kept fee as refunded if the order was paid elsewhere, as it does a live one", function()
        h:play "o = book show-1 ann A1 A2\ncancel $o A1"
        h:grants("waive-fee $o" .. WHY, { paid = 4400, balance = 0 })
        h:play "p = book show-1 bob A3\ncancel $p"
        h:grants("goodwill $p 220" .. WHY, { paid = 0, balance = 0 })
        assert.equal(0, #h:grants "ledger --owed")
    end)

    it("leaves an item that was kept", function()
        h:grants [[set-item gift '{"name":"Donation","price":220,"currency":"EUR","refundable":false}']]
        sell "A1"
        h:play "add-items $o gift --method cash\ncancel $o"
        h:grants("waive-fee $o" .. WHY, { paid = 220 })
        assert.same({ Donation = 220 }, (sums(h, "$o", "text")))
    end)

    it("credits the kept fee that is named, even if another has the same amount", function()
        h:grants { "set-price-list", "show", (priced.LIST:gsub("false}%],", 'false},{"text":"Levy","amount":"2",'
            .. '"per":"ticket","refundable":false}],', 1)) }
        sell "A1"
        h:grants "cancel $o"
        h:grants("waive-fee $o Levy --method cash" .. WHY, { refund_owed = 4400, paid = 220 })
        assert.same({ { Fee = 220 }, 20 }, { sums(h, "$o", "text") })
    end)
end)

describe("waive-refund", function()
    it("ends the debt with a line without tax, which is no fee", function()
        sell "A1"
        h:grants "cancel $o"
        h:refuses("waive-refund $o 4401" .. WHY, { code = "CONFLICT" })
        h:grants("waive-refund $o 400" .. WHY, { refund_owed = 4000, balance = 0 })
        h:grants("waive-refund $o" .. WHY, { paid = 4620, balance = 0 })
        assert.same({ { Fee = 220, ["Waived refund"] = 4400 }, 20 }, { sums(h, "$o", "text") })
        assert.equal(4400, sums(h, "$o", "source")["staff:meg"])
        h:refuses("waive-refund $o" .. WHY, { code = "CONFLICT" })
        h:grants("waive-fee $o" .. WHY, { refund_owed = 220 })
        assert.same({ { ["Waived refund"] = 4400 }, 0 }, { sums(h, "$o", "text") })
    end)

    it("is taken back by waive-fee with the line's name, which leaves the taxes alone", function()
        h:play "p = sell show-2 bob A1 A2 --method cash\ncancel $p A2"
        local before = { sums(h, "$p", "text") }
        h:grants "waive-refund $p --reason gift"
        h:grants('waive-fee $p "Waived refund" --reason undo', { refund_owed = 4400 })
        assert.same(before, { sums(h, "$p", "text") })
    end)

    it("stops a provider's refund that waits for a cancelled event", function()
        sell_online()
        h:grants "cancel-orders show-1"
        h:grants("waive-refund $o" .. WHY)
        h:advance "20m"
        h:run_jobs()
        assert.same({ 0, 0 }, { #h:sent_http(), #h:jobs { queue = "acme/refund" } })
        h:grants("order $o", { paid = 4620, balance = 0 })
    end)

    it("is rejected once the provider may have been asked", function()
        sell_online "pending"
        h:grants "cancel $o"
        h:refuses("waive-refund $o" .. WHY, { code = "CONFLICT" })
        h:run_jobs()
        assert.equal(1, #h:sent_http())
        h:refuses("waive-refund $o" .. WHY, { code = "CONFLICT" })
    end)

    it("outlasts the cancellation of another date, but not the undoing of its own", function()
        sell "A1 show-2:A1"
        h:grants "cancel-orders show-1 --now"
        h:grants("waive-refund $o" .. WHY)
        h:grants "cancel-orders show-2"
        h:grants("order $o", { refund_owed = 4620, paid = 4620 })
        h:grants("waive-refund $o 1000" .. WHY)
        h:grants "restore-event show-2"
        h:grants("order $o", { status = "booked", paid = 9240, balance = 0 })
        assert.same({ { ticket = 4400, Fee = 220, ["Waived refund"] = 4620 }, 420 }, { sums(h, "$o", "text") })
    end)
end)

describe("refund", function()
    it("leaves an entry in the audit trail for the fee that it waives", function()
        h:play "p = sell show-2 bob A1 A2 --method cash\ncancel $p A2\nrefund $p 4300"
        assert.same({}, h:grants "audit --kind override")
        h:play "refund $p 200"
        local entry = h:grants "audit --kind override"[1]
        assert.same({ "fee-waived", h:grants "order $p".id, -100 },
            { entry.action, entry.subject, entry.details.amount })
    end)

    it("waives the kept fee that it pays back, with its tax", function()
        sell "A1"
        h:grants "cancel $o"
        h:grants("refund $o 4510", { paid = 110, balance = 0 })
        assert.equal(10, tax())
        h:grants("refund $o 110 --owed", { refund_owed = 110, balance = 0 })
        assert.same({ {}, 0 }, { sums(h, "$o", "text") })
    end)

    it("leaves a balance only for what exceeds the kept fees", function()
        sell "A1 A2"
        h:play "cancel $o A2\nrefund $o"
        h:grants("refund $o 1220 --method card --reference re_1", { price = 4620, balance = 1000 })
    end)
end)
