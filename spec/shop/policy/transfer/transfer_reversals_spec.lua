-- Labels: slow
--- Tests `transfer-received --reversed`, and what a statement says before and after it.
local matching = require "features.online_payments.statement.matching"
local test = require "usher.test"

local INV, IBAN = "INV-000001", "DE02120300000000202051"

local house
before_each(function()
    house = test.house { rows = { "A: ......" }, user = { name = "desk", access = "admin" },
        events = { ["1"] = { currency = "EUR", attributes = { title = "Hamlet", start = "2099-03-01 19:30" } } },
        policy = [[return policy { price = function() return 3500 end,
            charges = { { text = "Fee", per = "ticket", price = 150, refundable = false } } }]] }
    house:install("usher:transfer", { holder = "Theatre", iban = IBAN })
    house:install "usher:invoices"
    house:grants "set-seller Playhouse 'Quay 1' 20095 Hamburg DE DE123456789 --zone Europe/Berlin"
end)

local function hold(seats)
    local order = house:grants("hold 1 ann " .. seats).order
    house:grants(("set-contact %s --name Ann --email ann@example.org"):format(order))
    return order
end

local function on_account(seats)
    return house:grants("invoice-to " .. hold(seats) .. " School Lane 1010 Wien AT --on-account").id, INV
end

local function by_transfer(seats)
    local order = hold(seats)
    local response = house:request("POST /x/transfer/pay", { user = { guest = "ann" },
        body = { orders = { order }, amount = house:grants("order " .. order).balance } })
    return order, response.json.instructions.reference
end

local function owes(id, balance, refund_owed)
    local order = house:grants("order " .. id)
    assert.same({ balance, refund_owed or 0 }, { order.balance or 0, order.refund_owed or 0 })
    assert.truthy(house.store:check())
end

for name, sell in pairs { ["an invoice"] = on_account, ["a reference"] = by_transfer } do
    describe("the reversal of a transfer for " .. name, function()
        local order, reference
        local function receive(words, want)
            return house:grants(("transfer-received %s %s"):format(reference, words), want)
        end
        local function reverse(words, want) return receive(words .. " --reversed", want) end
        local function refuses(words, code)
            house:refuses(("transfer-received %s %s --reversed"):format(reference, words), { code = code })
        end

        --- Matches rows such as "28;STORNO;-73", which begin with a day in December. Returns the statuses and lines.
        local function statement(...)
            local text, statuses = "Buchungstag;Buchungstext;Betrag;Verwendungszweck", {}
            for _, row in ipairs { ... } do
                text = ("%s\n%s;%s"):format(text, row:gsub(";", ".12.2026;", 1), reference)
            end
            local lines = matching.match(text, function(one) return house:grants("transfers " .. one)[1] end, nil,
                function(words) return house:grants(("invoice-transfers ' %s'"):format(words)) end)
            for i, line in ipairs(lines) do statuses[i] = line.status end
            return table.concat(statuses, " "), lines
        end

        before_each(function()
            order, reference = sell "A1 A2"
            receive("73 --id 2026-12-27/7300/1", { due = 0 })
        end)

        it("is recorded once, as a chargeback", function()
            local statuses, lines = statement("28;Retoure;-73", "29;GUTSCHRIFT;73")
            assert.equal("taken_back similar", statuses)
            reverse("73 --id " .. lines[1].id, { due = 7300 })
            reverse("73 --id " .. lines[1].id, { due = 7300, already = true })
            assert.is_true(table.remove(house:grants("ledger " .. order)).chargeback)
            assert.equal("already already new", (statement("27;;73", "28;STORNO;-73", "29;;73")))
            assert.equal("already new", (statement("28;STORNO;-73", "29;;73")))
            refuses("73 --id other", "CONFLICT")
            receive("73 --id 2026-12-29/7300/1", { due = 0, refund_owed = 0 })
            refuses("73", "CONFLICT")
            assert.equal("already already taken_back", (statement("28;STORNO;-73", "29;;73", "30;STORNO;-73")))
        end)

        it("is recognized after it was recorded by hand", function()
            reverse("73")
            assert.equal("already", (statement "28;STORNO;-73"))
        end)

        it("cancels the refund of a transfer that was sent again", function()
            receive("73 --id again", { refund_owed = 7300 })
            reverse("73", { due = 0, refund_owed = 0 })
        end)

        it("lets the refund of a later transfer pay for the order", function()
            receive("50", { refund_owed = 5000 })
            reverse("73", { due = 2300, refund_owed = 0 })
            owes(order, 2300)
        end)

        it("leaves neither a balance nor a refund if a mistyped amount was recorded before the right one", function()
            reverse("73")
            receive("730", { refund_owed = 65700 })
            receive("73 --id right", { refund_owed = 73000 })
            reverse("730", { due = 0, refund_owed = 0 })
            owes(order, 0)
        end)

        it("leaves the refund of what the order does not need", function()
            house:grants("cancel " .. order)
            house:grants(("pay %s 1000 --method cash --overpay"):format(order))
            reverse("73")
            owes(order, 0, 700)
        end)

        it("leaves a refund that a program may be paying", function()
            house:grants(("pay %s 1000 --method psp --reference p1 --overpay"):format(order))
            reverse("73")
            owes(order, 7300, 1000)
        end)

        it("takes the whole amount after a refund", function()
            house:grants("cancel " .. order)
            house:grants("refund " .. order)
            assert.equal("outgoing taken_back", (statement("28;;-70", "29;;-73")))
            reverse("73")
            owes(order, 7300)
        end)

        it("is doubtful if the venue has refunded the same amount", function()
            house:grants("refund " .. order .. " 7300 --reference re_1")
            local statuses, lines = statement("28;;-73", "29;;-73")
            assert.same({ "outgoing taken_back", "2026-12-28/7300/1" }, { statuses, lines[1].id })
        end)

        it("keeps the fees", function()
            house:grants("cancel " .. order .. " A2")
            reverse("73")
            owes(order, 3800)
        end)

        it("follows a split, and so does the next transfer", function()
            local part = house:grants("split " .. order .. " A2").order
            reverse("73 --id x", { due = 7300 })
            reverse("73 --id x", { already = true })
            for _, id in ipairs { order, part } do owes(id, 3650) end
            receive("73 --id again", { due = 0 })
            for _, id in ipairs { order, part } do owes(id, 0) end
        end)

        it("can be a part of the transfer, but no more than all of it", function()
            refuses("73.01", "CONFLICT")
            refuses("0", "BADARG")
            reverse("70", { due = 7000 })
            refuses("4", "CONFLICT")
        end)
    end)
end

it("a hold's buyer is asked again for a part that the bank has taken back", function()
    local _, reference = by_transfer "A1"
    house:grants(("transfer-received %s 30"):format(reference))
    house:grants(("transfer-received %s 30 --reversed"):format(reference),
        { data = { instructions = { amount = 3650 } } })
end)

it("a transfer that was recorded with `pay` can be reversed", function()
    local order = on_account "A1"
    house:grants("pay " .. order .. " --method transfer")
    house:grants("transfer-received INV-000001 36.50 --reversed", { due = 3650 })
    assert.equal(INV, house:grants "invoice-transfers"[1].reference)
end)

it("the unpaid invoices add up to the debt after a split", function()
    house:grants("split " .. on_account "A1 A2 A3" .. " A3")
    local rows = house:grants "invoice-transfers"
    assert.same({ 2, 10950 }, { #rows, rows[1].due + rows[2].due })
    assert.equal(10950, house:grants("invoice-transfers " .. INV)[1].due)
end)
