--- Tests what buyers can do with their own orders, and where the money goes.
local test = require "usher.test"

local POLICY = [[return policy { price = function(_, _, place) return place.event.attributes.price or 2500 end,
    charges = { { text = "Fee", price = 100, per = "ticket", refundable = false } } }]]

--- Returns the options for a test event on this day of January 2026.
local function event(day, price, title)
    return { currency = "EUR",
        attributes = { title = title or "Hamlet", start = ("2026-01-%d 19:30"):format(day), price = price } }
end

--- Returns a test venue with the plugin installed, a view of that venue as the guest ann, and the ID of her paid order.
local function new_house(settings, seats, areas)
    local house = test.house { policy = POLICY, rows = { "A: ...." }, areas = areas,
        events = { ["1"] = event(20), ["2"] = event(21, 2000), ["3"] = event(22, 3000),
            ["4"] = event(23, nil, "Lear") } }
    house:install(".", settings)
    local order = house:grants(("book 1 ann %s --method card"):format(seats or "A1 A2"))
    return house, house:as { guest = "ann" }, order.id
end

--- Returns an order's status, amount paid, balance and refund owed, as a list.
local function money(house, id)
    local order = house:grants("order " .. id)
    return { order.status, order.paid, order.balance, order.refund_owed or 0 }
end

local function first_code(house, order) return house:grants("tickets " .. order).tickets[1].code end

--- Returns the forms on the page of a guest's order, by route.
local function forms(guest, order)
    local by_route = {}
    for _, form in ipairs(guest:grants("guest-forms 1 --order " .. order)) do by_route[form.route] = form end
    return by_route
end

describe("cancelling", function()
    it("keeps the fee and the non-refundable charges", function()
        local house, ann, order = new_house { cancel_fee = 300 }
        local form = forms(ann, order)["cancel-tickets"]
        assert.matches("deadline is 19 January 2026, 19:30 UTC.*€3%.00", form.text.en)
        assert.matches("bis 19%. Januar 2026, 19:30 UTC.*3,00\u{a0}€", form.text.de)
        assert.matches("hasta el 19 de enero de 2026, 19:30", form.text.es)
        assert.equal("Rang A, place 2", form.fields[1].choices[3].label.fr)
        assert.equal("Fees of €4.00 are not refunded.",
            ann:grants(("cancel-tickets %s 1:A2 --dry-run"):format(order)).preview.en)
        ann:grants(("cancel-tickets %s 1:A2"):format(order), { refund = 2200 })
        assert.same({ "booked", 3000, 0, 2200 }, money(house, order))
        ann:grants(("cancel-tickets %s all"):format(order))
        assert.same({ "cancelled", 800, 0, 4400 }, money(house, order))
    end)

    it("keeps no more than was paid", function()
        local house, ann, order = new_house { cancel_fee = 9000 }
        ann:grants(("cancel-tickets %s all"):format(order), { refund = 0 })
        assert.same({ "cancelled", 5200, 0, 0 }, money(house, order))
        local unpaid = house:grants("book 1 ann A3 --unpaid").id
        ann:grants(("cancel-tickets %s all"):format(unpaid))
        assert.same({ "cancelled", 0, 0, 0 }, money(house, unpaid))
    end)
end)

describe("every action", function()
    --- Asserts that every self-service command for the order is rejected with this error code.
    local function assert_all_rejected(guest, order, code)
        for _, line in ipairs { "cancel-tickets %s all", "cancel-tickets %s 1:A1", "change-date %s 2",
            "pass-tickets %s 1:A1 Bob bob@example.org", "offer-tickets %s 1:A1" } do
            guest:refuses(line:format(order), { code = code })
        end
    end

    it("is rejected for other guests, for used tickets and after the deadline", function()
        for _, use in ipairs { "scan", "admit", "wait" } do
            local house, ann, order = new_house({ pass = true }, "A1..A4")
            assert_all_rejected(house:as { guest = "bob" }, order, "NOPERM")
            if use == "wait" then
                house:at "2026-01-19 19:30"
                assert.same({}, forms(ann, order))
            else
                house:grants(use == "scan" and "scan --event=1 " .. first_code(house, order)
                    or ("admit %s A1"):format(order))
                assert.equal("1:A2", forms(ann, order)["offer-tickets"].fields[1].choices[1].value)
            end
            assert_all_rejected(ann, order, "DENIED")
        end
    end)

    it("is rejected if the venue has turned it off", function()
        local _, ann, order = new_house({ cancel = false, change = false, resale = false }, "A1..A4")
        assert_all_rejected(ann, order, "DENIED")
    end)
end)

describe("changing the date", function()
    it("books no other seats than those that the buyer has confirmed", function()
        local house, ann, order = new_house()
        local function confirmation()
            local quote = ann:grants(("change-date %s 3 --dry-run"):format(order))
            local json = test.json
            local shown = json.encode { preview = quote.preview.de, settlement = quote.settlement }
            return ("change-date %s 3 --as-quoted '%s'"):format(order, shown), quote.preview.en
        end
        local first, text = confirmation()
        assert.equal("You get: Thu 22 January 2026, 19:30 UTC · Row A, seats 1, 2.", text)
        house:grants "hold 3 bob A1"
        ann:refuses(first, { code = "CONFLICT", rule = "as_quoted" })
        ann:grants((confirmation()), { balance = 1000 })
    end)

    it("lists the dates by start, groups thousands, and keeps a wheelchair space", function()
        local house = test.house { policy = POLICY, rows = { "A: w...", "B: ...w" },
            events = { ["1"] = event(20), ["10"] = event(29, 123356), ["2"] = event(21) } }
        house:install "."
        local order = house:grants("book 1 ann A1 --method card").id
        house:grants "book 10 bob A1"
        local choices = forms(house:as { guest = "ann" }, order)["change-date"].fields[1].choices
        assert.same({ "2", "10" }, { choices[1].value, choices[2].value })
        assert.equal("Do. 29. Januar 2026, 19:30 UTC · Reihe B, Platz 4 · 1.234,56\u{a0}€", choices[2].label.de)
    end)

    it("takes standing tickets to an area of their category in another hall", function()
        local house, ann, order = new_house({}, "FLOOR*2", { FLOOR = 5 })
        house:grants [[add-chart cellar '{"rows":[{"row":"K","seats":2}],"areas":[
            {"name":"BOX","capacity":5,"category":"best"},{"name":"BAR","capacity":5}]}']]
        house:grants [[add-event 5 cellar --currency EUR --attributes '{"title":"Hamlet","start":"2026-01-24 19:30"}']]
        ann:grants(("change-date %s 5"):format(order))
        assert.equal(1, #house:grants("order " .. order).seats)
        assert.equal("BAR", house:grants("order " .. order).seats[1].label)
    end)

    it("offers the other dates of the title, and settles the difference and the fee", function()
        local house, ann, order = new_house { change_fee = 200 }
        house:grants "book 3 bob A1"
        local choices = forms(ann, order)["change-date"].fields[1].choices
        assert.same({ "2", "3" }, { choices[1].value, choices[2].value, choices[3] })
        assert.equal("Wed 21 January 2026, 19:30 UTC · Row A, seats 1, 2 · €42.00 · plus €2.00 per ticket",
            choices[1].label.en)
        ann:refuses(("change-date %s 4"):format(order), { code = "DENIED" })
        ann:grants(("change-date %s 2"):format(order), { refund = 600 })
        ann:grants(("change-date %s 3"):format(order), { balance = 2400 })
        assert.same({ 2, 0 }, { house:count("free", "3") + 1, house:count("booked", "2") })
    end)

    it("keeps the fee when the tickets are cancelled later, one by one or after one was passed on", function()
        for _, passes in ipairs { false, true } do
            local house, ann, order = new_house({ change_fee = 200, pass = true }, "A1..A3")
            ann:grants(("change-date %s 2"):format(order), { refund = 900 })
            local refund = ann:grants(("cancel-tickets %s 2:A3"):format(order)).refund
            if passes then
                ann:grants(("pass-tickets %s 2:A2 Bob bob@example.org"):format(order))
                for _, other in ipairs(house:grants "orders --status booked") do
                    refund = refund + house:as { guest = other.customer }
                        :grants(("cancel-tickets %s all"):format(other.id)).refund
                end
            else
                refund = refund + ann:grants(("cancel-tickets %s all"):format(order)).refund
            end
            assert.equal(3 * 2000, refund)
            assert.is_nil(house:plugin_data("self-service", "fee/" .. order))
        end
    end)

    it("keeps the fee when the tickets are resold, and refunds it when the event is cancelled", function()
        local house, ann, order = new_house({ change_fee = 200 }, "A1..A4")
        ann:grants(("change-date %s 2"):format(order), { refund = 1200 })
        ann:grants(("offer-tickets %s all"):format(order))
        local second = house:grants("book 2 bob A1..A4 --method card").id
        assert.equal(1200 + 4 * 2000, house:grants("order " .. order).refund_owed)
        house:as { guest = "bob" }:grants(("change-date %s 1"):format(second))
        house:grants(("pay %s --method card"):format(second))
        house:grants "cancel-orders 1"
        assert.same({ "cancelled", 0, 0, 4 * 2800 }, money(house, second))
    end)

    it("credits the difference to a gift card", function()
        local house, ann = new_house()
        house:deploy((POLICY:gsub("charges =", 'codes = { G = { kind = "gift-card", amount = 2600 } }, %0')))
        local order = house:grants("book 1 ann A3 --code G").id
        ann:grants(("change-date %s 2"):format(order), { refund = 500 })
        assert.same({ "booked", 2100, 0, 0 }, money(house, order))
        assert.equal(500, house:grants("codes G")[1].left)
    end)

    it("moves a complimentary ticket to a cheaper date without promising a refund", function()
        local house, ann = new_house()
        ann:grants(("change-date %s 2"):format(house:grants "sell 1 ann A3 --waive-price".id), { refund = 0 })
    end)

    it("does not count a difference as paid or refunded elsewhere", function()
        local house, ann = new_house()
        local order = house:grants("book 1 ann A3").id
        for date = 2, 3 do ann:refuses(("change-date %s %d"):format(order, date), { code = "DENIED" }) end
    end)
end)

describe("passing a ticket on", function()
    it("voids its code and mails a new one to the recipient", function()
        local house, ann, order = new_house { pass = true }
        house:install "usher:mail"
        local code = first_code(house, order)
        ann:refuses(("pass-tickets %s 1:A1 Bob bob@example"):format(order), { code = "BADARG" })
        ann:grants(("pass-tickets %s 1:A1 Bob bob@example.org"):format(order))
        house:refuses("scan --event=1 " .. code, { code = "DENIED" })
        house:run_jobs()
        local mail = house:sent_mail()[1]
        assert.equal("bob@example.org", mail.to)
        assert.matches("/orders/%w+#", mail.text)
        house:grants("scan --event=1 " .. mail.text:match "Row A, seat 1: (%S+)")
        house:grants("scan --event=1 " .. first_code(house, order))
    end)
end)

describe("reselling", function()
    --- Returns a sold-out test venue, its view as the guest ann, and the ID of her order. If `areas` is given, the
    --- order has standing places.
    local function offered(areas)
        local house, ann, order = new_house(nil, areas and "FLOOR*2", areas)
        ann:refuses(("offer-tickets %s all"):format(order), { code = "DENIED" })
        house:grants(areas and "book 1 carl A1..A4" or "book 1 carl A3 A4")
        return house, ann, order
    end

    it("gives the seats to the waiting list, and refunds the seller once the buyer has paid", function()
        local house, ann, order = offered()
        local code = first_code(house, order)
        house:grants "wait 1 bob 2"
        ann:grants(("offer-tickets %s all"):format(order))
        assert.is_nil((house:run("scan --event=1 " .. code)))
        local hold = assert(house:order "bob")
        assert.same({ "held", 5200 }, { hold.status, hold.price })
        house:grants(("confirm %s --unpaid"):format(hold.id))
        house:grants(("pay %s 1000 --method cash"):format(hold.id))
        assert.same({ "cancelled", 5200, 0, 0 }, money(house, order))
        house:grants(("pay %s --method card"):format(hold.id))
        house:advance "20d"
        assert.same({ "cancelled", 200, 0, 5000 }, money(house, order))
    end)

    for name, areas in pairs { seats = false, ["standing places"] = { FLOOR = 2 } } do
        it(("returns unsold %s, paid with the seller's money"):format(name), function()
            local house, ann, order = offered(areas or nil)
            ann:grants(("offer-tickets %s all"):format(order))
            house:grants(("book 1 bob %s --method card"):format(areas and "FLOOR*1" or "A1"))
            house:advance "8d"
            assert.same({ "cancelled", 100, 0, 2500 }, money(house, order))
            local returned = house:order("ann").id
            assert.same({ "booked", 2600, 0, 0 }, money(house, returned))
            house:grants "cancel-orders 1"
            assert.same({ "cancelled", 0, 0, 2600 }, money(house, returned))
        end)
    end

    it("mails the seller a returned ticket, and cancels it on the usual terms", function()
        local house = test.house { policy = POLICY, rows = { "A: ." }, events = { ["1"] = event(20) } }
        house:install "."
        house:install "usher:mail"
        local order = house:grants("reserve 1 ann A1 --until 2026-01-05 --email ann@example.org").id
        house:grants(("confirm %s --method card"):format(order))
        house:grants(("offer-tickets %s 1:A1"):format(order))
        house:advance "8d"
        local returned, sent = house:order("ann").id, house:sent_mail()
        assert.truthy(sent[#sent].text:find(first_code(house, returned), 1, true))
        assert.falsy(sent[#sent].text:find "Still to pay")
        house:grants(("cancel-tickets %s all"):format(returned), { refund = 2500 })
    end)

    it("returns the seat if its buyer cancels without paying, and waits for a hold to end", function()
        local house, ann, order = offered()
        ann:grants(("offer-tickets %s 1:A1"):format(order))
        house:grants("cancel " .. house:grants("book 1 bob A1 --unpaid").id)
        house:advance "10075m"
        house:grants "hold 1 bob A1"
        house:advance "7m"
        assert.equal("held", house:status("A1", "1"))
        house:advance "10m"
        assert.same({ "booked", 2600, 0, 0 }, money(house, order))
        assert.same({ "booked", 2600, 0, 0 }, money(house, house:order("ann").id))
    end)

    for _, line in ipairs { "block 1 A1", "book 1 bob A1 --unpaid", "cancel-orders 1" } do
        it("refunds the seller if the seat cannot be returned after " .. line, function()
            local house, ann, order = offered()
            ann:grants(("offer-tickets %s 1:A1"):format(order))
            house:grants(line)
            house:advance "20d"
            assert.equal(line:find "^cancel" and 5200 or 2500, money(house, order)[4])
            assert.same({}, house:jobs())
        end)
    end
end)

describe("the change fee", function()
    it("is a line with the tickets' tax, and follows the prices in the form", function()
        local house, ann, order = new_house({ change_fee = 250, change_fee_text = "Umbuchung" }, "A1")
        house:deploy [[return policy { price = function() return 2500 end,
            charges = { { text = "VAT", percent = 25, included = true } } }]]
        assert.matches("€25.00 · plus €2.50",
            test.json.encode(forms(ann, order)["change-date"]), 1, true)
        ann:grants(("change-date %s 2"):format(order), { balance = 150 })
        local lines = house:grants("bill " .. order).lines
        local fee = lines[#lines]
        assert.same({ "Umbuchung", "plugin:self-service", 250, 200 }, { fee.text, fee.source, fee.gross, fee.net })
    end)

    it("is the same for each ticket, whatever the ticket costs", function()
        local house = test.house { rows = { "A: ...." }, areas = { FLOOR = 5 },
            events = { ["1"] = event(20), ["2"] = event(21) },
            policy = [[return policy { price = function(_, _, place)
                return ({ A1 = 4000, A2 = 1000, A3 = 0 })[place.label] or 1000 end }]] }
        house:install(".", { change_fee = 300 })
        local order = house:grants "book 1 ann A1 A2 A3 FLOOR*2 --method card".id
        house:as { guest = "ann" }:grants(("change-date %s 2"):format(order), { balance = 1500 })
        house:grants("pay --method card " .. order)
        for seat, refund in pairs { A1 = 4300, A2 = 1300, A3 = 300, ["FLOOR*1"] = 1300 } do
            house:grants(("cancel %s %s --dry-run"):format(order, seat), { refund_owed = refund })
        end
    end)

    it("is kept for each ticket that the buyer cancels", function()
        local house, ann, order = new_house { change_fee = 250 }
        ann:grants(("change-date %s 2"):format(order))
        ann:grants(("cancel-tickets %s 2:A1"):format(order), { refund = 2000 })
        ann:grants(("cancel-tickets %s all"):format(order), { refund = 2000 })
        assert.same({ "cancelled", 700, 0, 4500 }, money(house, order))
    end)
end)

for _, entry in ipairs { "scan CODE --event=1", "admit ORDER PIT*1" } do
    it("takes the unused ones of equal standing tickets after " .. entry:match "%S+", function()
        local house, ann, order = new_house({ pass = true }, "PIT*3", { PIT = 9 })
        house:grants((entry:gsub("%u+", { CODE = first_code(house, order), ORDER = order })))
        local function is_admitted(id) return house:grants("tickets " .. id).tickets[1].admitted == true end
        ann:refuses(("cancel-tickets %s all"):format(order), { code = "DENIED" })
        assert.equal(1, #forms(ann, order)["cancel-tickets"].fields[1].choices)
        ann:grants(("pass-tickets %s 1:PIT Bob bob@example.org"):format(order))
        ann:grants(("cancel-tickets %s 1:PIT"):format(order))
        ann:refuses(("cancel-tickets %s 1:PIT"):format(order), { code = "DENIED" })
        local orders = house:grants "orders --event 1 --status booked"
        assert.same({ 2, true, false }, { #orders, is_admitted(order), is_admitted(orders[2].order) })
    end)
end

it("cancels the standing ticket of the type that the buyer chose", function()
    local house = test.house { rows = { "A: ." }, areas = { FLOOR = 9 }, events = { ["1"] = event(20) },
        policy = [[return policy { price = function(_, _, place) return place.type and 1000 or 2500 end }]] }
    house:install "."
    local order, ann = house:grants "book 1 ann FLOOR*2=child FLOOR*2 --method card".id, house:as { guest = "ann" }
    ann:grants(("cancel-tickets %s 1:FLOOR"):format(order), { refund = 2500 })
    ann:grants(("cancel-tickets %s 1:FLOOR=child"):format(order), { refund = 1000 })
    assert.same({ "booked", 3500, 0, 3500 }, money(house, order))
end)

it("leaves no loophole", function() test.explore { plugin = ".", depth = 2, walks = 20 } end)

describe("an order of two whole tables", function()
    it("can give one table back", function()
        local house = test.house { charts = { house = "table,seats\n1,2\n2,2\n" }, events = { ["1"] = event(20) },
            policy = [[return policy { rules = { require("usher.rules").whole_tables { on = "always" } } }]] }
        house:install "."
        local order, ann = house:grants("book 1 ann 1-1 1-2 2-1 2-2").id, house:as { guest = "ann" }
        local choice = ann:grants("guest-forms 1 --order " .. order)[1].fields[1].choices[3]
        assert.equal("Table 2, seats 1, 2", choice.label.en)
        ann:refuses("cancel-tickets " .. order .. " 1:2-1", "whole_tables")
        ann:grants { "cancel-tickets", order, choice.value }
        house:grants("order " .. order, { seats = { "1-1", "1-2" } })
    end)

    --- Returns the values that each of the order's forms offers for `tickets`, by its command.
    local function offered(rules)
        local house = test.house { charts = { house = "table,seats\n1,2\n2,2\n" }, events = { ["1"] = event(20) },
            policy = ('local rules = require "usher.rules" return policy { rules = { %s } }'):format(rules) }
        house:install(".", { pass = true })
        local order, values = house:grants("book 1 ann 1-1 1-2 2-1 2-2").id, {}
        for _, form in ipairs(house:as { guest = "ann" }:grants("guest-forms 1 --order " .. order)) do
            local list = {}
            for i, choice in ipairs(form.fields[1].choices) do list[i] = choice.value end
            values[form.route:match "[%w-]+$"] = list
        end
        return values
    end

    it("is offered no single seat that a rule would refuse", function()
        local values, tables = offered 'rules.whole_tables { on = "always" }', { "all", "1:table=1", "1:table=2" }
        assert.same({ tables, tables }, { values["cancel-tickets"], values["pass-tickets"] })
        assert.equal(7, #offered "rules.whole_tables()"["cancel-tickets"])
    end)
end)
