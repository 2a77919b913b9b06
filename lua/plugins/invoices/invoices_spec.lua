local crypto = require "usher.crypto"
local test = require "usher.test"

local POLICY = [[return policy { late_confirm = true, price = function() return 10700 end,
    charges = { { text = "VAT", percent = 7, included = true } },
    rulesets = { untaxed = { charges = {} }, odd = { charges = { { text = "VAT", percent = 19, included = true } } },
        posted = { charges = { { text = "Postage", per = "ticket", price = 100 } } },
        double = { charges = { { text = "GST", percent = 5, tax = true },
        { text = "PST", percent = 7, tax = true } } } } }]]
local SELLER = "set-seller Playhouse 'Quay 1' 20095 Hamburg DE DE123456789 --zone Europe/Berlin"
local SCHOOL = " 'Hill School' 'Lane 2' 1010 Wien at"
local ANN, BOB = "guest-" .. ("a"):rep(32), "guest-" .. ("b"):rep(32)

local house

local function add_event(id, title, options)
    house:grants(([[add-event %s house --currency EUR --attributes '{"title":"%s","start":"2099-03-01T19:30Z"}' %s]])
        :format(id, title, options or ""))
end

before_each(function()
    house = test.house { policy = POLICY, rows = { "A: ........" }, areas = { PIT = 9000 }, events = {},
        user = { name = "desk", access = "admin" } }
    add_event("1", "Hamlet")
    house:install(".", { iban = "DE02120300000000202051" })
    house:grants(SELLER)
end)

local function hold(seats)
    local order = house:grants(("hold 1 %s %s"):format(ANN, seats)).id
    house:grants("set-contact " .. order .. " --name Ann --email ann@example.org")
    return order
end

local function book(seats, address)
    local order = hold(seats)
    if address then house:as { guest = ANN }:grants("billing-address " .. order .. address) end
    return house:grants("confirm " .. order .. " --method card").id
end

local function on_account(seats) return house:grants("invoice-to " .. hold(seats) .. SCHOOL .. " --on-account").id end

--- Returns the amount and the buyer of each document.
local function issued()
    local list = {}
    for i, one in ipairs(house:grants "list-invoices") do
        assert.equal(("INV-%06d"):format(i), one.number)
        list[i] = one.gross .. (one.buyer and " " .. one.buyer or "")
    end
    return list
end

local function file(name)
    local response = house:as { name = "desk", access = "operator" }:request("GET /x/invoices/document/" .. name)
    assert.equal(200, response.status, response.error)
    return response.body
end

local function guest_status(guest, name)
    return house:as { guest = guest }:request("GET /x/invoices/mine/" .. name).status
end

local function subjects_after(duration)
    for _, job in ipairs(house:advance(duration)) do assert.is_nil(job.error) end
    local list = {}
    for i, mail in ipairs(house:sent_mail()) do list[i] = mail.subject end
    return list
end

describe("a document", function()
    it("lists the tickets of all dates before the fees", function()
        add_event("2", "Faust", "--rules posted")
        add_event("3", "Medea", "--rules posted")
        house:grants "book 2 ann A1 3:A1"
        assert.matches("Faust.*Medea.*Postage", file "1.html")
    end)

    it("is found by its buyer's reference", function()
        house:grants("invoice-to " .. hold "A1" .. SCHOOL .. " --reference 'PO 7781' --on-account")
        assert.equal(1, #house:grants "invoice-search 'po 7781'".blocks[1].rows)
    end)

    it("is issued for each change of a bill, and for nothing else", function()
        local order = book "A1 A2"
        hold "A3"
        house:grants "book 1 bob A4 --dry-run"
        house:grants "book 1 bob A5 --booked-at 2020-01-01T10:00:00Z"
        house:grants("move " .. order .. " A2 A6")
        house:grants("cancel " .. order .. " A1")
        assert.same({ "21400", "-10700" }, issued())
        assert.same({ { name = "VAT", percent = 7, base = -10000, amount = -700 } },
            house:grants "list-invoices --after 1"[1].taxes)
        assert.matches("Credit note INV%-000002.*INV%-000001.*Hamlet, 1 March 2099", file "2.html")
    end)

    it("is issued for an earlier sale on request", function()
        house:grants("invoice-to " .. house:grants "book 1 bob A5 --booked-at 2020-01-01T10:00:00Z".id .. SCHOOL)
        assert.same({ "10700 Hill School" }, issued())
    end)

    it("is dated in the seller's zone, and written in the buyer's language", function()
        house:at "2026-12-31T23:30:00Z"
        house:grants "sell 1 bob A1 --method cash --email bob@example.org --language de-AT"
        assert.matches("Rechnung INV.*>Deutschland<.*1%. Januar 2027.*107,00", file "1.html")
    end)

    it("keeps the seller's zone if `set-seller` names none", function()
        house:grants((SELLER:gsub(" %-%-zone.*", "")))
        assert.equal("Europe/Berlin", house:plugin_data("invoices", "seller").zone)
    end)

    it("never changes, even when its buyer is erased, and ends with the retention period", function()
        local order = on_account "A1"
        local before = { file "1.html", file "1.xml" }
        house:grants("billing-address " .. hold "A2" .. SCHOOL)
        house:grants("add-invoice-account ann@example.org" .. SCHOOL)
        house:grants((SELLER:gsub("Playhouse", "Opera")))
        house:install(".", { iban = "DE89370400440532013000", prefix = "R" })
        house:grants [[set-event 1 --attributes '{"title":"Lear"}']]
        house:grants("pay " .. order .. " 100 --method cash")
        house:grants { "erase-step", ('[{"kind":"email","time":%d,"hash":"%s"}]')
            :format(house.now, crypto.hex(crypto.sha256 "ann@example.org"):sub(1, 32)) }
        assert.same({ {}, {} }, { house:records("invoices", "recipient"), house:records("invoices", "account") })
        assert.is_nil(house:records("invoices", "document")[1].customer)
        assert.same({}, subjects_after "20d")
        house:at "2036-12-31T23:00:00Z"
        assert.same(before, { file "1.html", file "1.xml" })
        house:advance "2d"
        assert.same({}, house:records("invoices", "document"))
    end)

    it("names nobody without a billing address", function()
        book "A1"
        house:grants("forget " .. ANN)
        local stored = test.json.encode(house:records("invoices", "document"))
        assert.is_nil(stored:find "[Aa]nn" or stored:find(ANN, 1, true))
    end)

    it("keeps its address through a late payment, a removed event and its restoration", function()
        local order = hold "A1"
        house:grants("billing-address " .. order .. SCHOOL)
        house:advance "1h"
        house:grants("confirm " .. order .. " --method card")
        house:grants "remove-event 1 --cancel-orders"
        assert.matches("EUR.*Hamlet", file "2.html")
        house:pass "1m"
        house:grants "restore-event 1"
        assert.same({ "10700 Hill School", "-10700 Hill School", "10700 Hill School" }, issued())
    end)

    it("is not mailed before the credit note of the cancellation that was undone", function()
        on_account "A1"
        house:advance "1m"
        local mails_before = #house:sent_mail()
        house:grants "cancel-orders 1"
        house:grants "restore-event 1"
        for _ = 1, 12 do house:advance "1m" end
        assert.matches("INV%-000002", house:sent_mail()[mails_before + 1].subject)
        assert.matches("INV%-000003", house:sent_mail()[mails_before + 2].subject)
    end)

    it("is for its buyer again when the removal of a passed-on order is undone", function()
        local order = hold "A1"
        house:grants("invoice-to " .. order .. SCHOOL .. " --on-account")
        house:grants("give " .. order .. " friend")
        house:grants "remove-event 1 --cancel-orders"
        house:grants "restore-event 1"
        assert.same({ "10700 Hill School", "-10700 Hill School", "10700 Hill School" }, issued())
        local documents = house:grants "list-invoices"
        assert.equal(assert(documents[1].due), documents[3].due)
    end)

    it("stays overdue when the removal of its event is undone", function()
        add_event("2", "Lear")
        on_account "A1"
        on_account "A2 2:A2"
        house:pass "15d"
        house:grants "remove-event 1 --cancel-orders"
        house:grants "restore-event 1"
        local documents = house:grants "list-invoices"
        assert.same({ 6, documents[1].due, documents[1].due }, { #documents, documents[5].due, documents[6].due })
    end)

    it("is listed for staff who ask for a month or a number without documents", function()
        book "A1"
        house:pass "40d"
        book "A2"
        house:grants "invoices --month 1999-01"
        house:grants("invoices --number " .. ("x"):rep(300))
    end)

    it("is issued for every order of a large event that is called off", function()
        for _ = 1, 250 do house:grants("invoice-to " .. hold "PIT*1" .. SCHOOL .. " --on-account") end
        repeat until house:grants "cancel-orders 1".done
        assert.equal(1, #house:grants "list-invoices --after 499")
        local last = table.remove(house:grants "list-invoices")
        assert.equal(last.serial, last.more_after)
        assert.same({}, house:records("invoices", "debt"))
    end)

    it("sums up the tickets of an order with too many dates", function()
        local seats = {}
        for i = 1, 160 do
            add_event("e" .. i, ("€"):rep(120))
            seats[i] = ("e%d:A1"):format(i)
        end
        book(table.concat(seats, " "))
        assert.matches("<td>Ticket</td><td>160</td>.*17120%.00", file "1.html")
    end)

    it("stays with the buyer when tickets are passed on", function()
        house:install("usher:self-service", { pass = true })
        local order = book("A1 A2", SCHOOL)
        house:as { guest = ANN }:grants("pass-tickets " .. order .. " 1:A2 Bob bob@example.org")
        local part = house:grants "orders --status booked"[2]
        house:refuses("request-invoice " .. part.id .. SCHOOL, { code = "CONFLICT" })
        house:refuses("invoice-to " .. part.id .. SCHOOL, { code = "CONFLICT" })
        house:grants("cancel " .. part.id)
        assert.same({ "21400 Hill School", "-10700 Hill School", "10700 Hill School", "-10700 Hill School" }, issued())
        assert.same({ 4, 0 }, { #house:grants("my-invoices " .. order), #house:grants("my-invoices " .. part.id) })
        assert.same({ 200, 404 }, { guest_status(ANN, "3.html"), guest_status(part.customer, "3.html") })
    end)

    it("comes with the tickets, and later ones in their own mails", function()
        house:install "usher:mail"
        local order = book("A1", SCHOOL)
        assert.equal(1, #subjects_after "1m")
        local names = {}
        for i, one in ipairs(house:sent_mail()[1].attachments) do names[i] = one.name end
        assert.matches("INV-000001.pdf INV-000001.xml", table.concat(names, " "), 1, true)
        house:grants("cancel " .. order)
        assert.matches("Credit note INV-000002", table.concat(subjects_after "1m"), 1, true)
    end)

    it("has XML with nothing due when the address of a paid order is corrected", function()
        local order = book("A1", SCHOOL)
        house:grants("invoice-to " .. order .. " Academy Lane 1 Wien AT")
        for i = 1, 3 do assert.matches("DuePayableAmount>0.00<", file(i .. ".xml"), 1, true) end
    end)

    it("has XML with positive amounts in a credit note, and with text as text", function()
        house:grants("cancel " .. book("A1 A2", " '<b>&Co' Lane 1 Wien AT --tax-number 'atu 123'"))
        assert.matches('>381<.*"C62">2</ram:Billed.*&lt;b&gt;&amp;Co.*"VA">ATU123<.*CalculatedAmount>14.00<'
            .. ".*GrandTotalAmount>214.00<.*>INV%-000001<", file "2.xml")
        assert.not_matches("<b>", file "2.html")
    end)

    it("has the day of the performance, or the days, also in a credit note", function()
        add_event("2", "Lear")
        house:grants [[set-event 2 --merge '{"start":"2099-04-01T23:30Z"}']]
        house:grants("cancel " .. book("A1", SCHOOL))
        book("A2 2:A1", SCHOOL)
        for _, name in ipairs { "1.xml", "2.xml" } do
            assert.matches("OccurrenceDateTime>%s*<[^>]*>20990301<", file(name))
        end
        assert.matches("Lear.*StartDateTime>%s*<[^>]*>20990402<.*HeaderTradeSettlement>"
            .. ".*StartDateTime>%s*<[^>]*>20990301<.*EndDateTime>%s*<[^>]*>20990402<", file "3.xml")
        assert.matches("Date of supply</dt><dd>1 March 2099 – 2 April 2099<", file "3.html", 1, true)
    end)

    it("has a net unit price that multiplies to the row's amount", function()
        book("A1 A2", SCHOOL)
        add_event("2", "Lear", "--rules odd")
        book("2:PIT*150", SCHOOL)
        assert.matches("<td>2</td><td>100.00</td>", file "1.html", 1, true)
        assert.matches('ChargeAmount>100.00</ram:ChargeAmount>\n</ram:NetPrice', file "1.xml", 1, true)
        local price, total = file "2.xml":match "ChargeAmount>([%d.]+)<.-LineTotalAmount>([%d.]+)<"
        assert.equal(total, ("%.2f"):format(150 * tonumber(price)))
    end)

    it("says why a row has no tax", function()
        local function status()
            for _, row in ipairs(house:grants "plugin-checks") do
                if (row.check or row.name):find "exemption" then return row.status end
            end
        end
        add_event("2", "Lear", "--rules untaxed")
        assert.equal("ok", status())
        book("2:A1", SCHOOL)
        assert.equal("warn", status())
        house:grants(SELLER .. " --exemption 'Article 132(1)(n)'")
        book("2:A2", SCHOOL)
        assert.equal("ok", status())
        for _, kind in ipairs { ".html", ".xml" } do
            assert.matches(">Exempt from VAT<", file(1 .. kind))
            assert.matches(">Article 132(1)(n)<", file(2 .. kind), 1, true)
        end
    end)

    it("declares only a VAT ID as one", function()
        for i, case in ipairs { { "IT", "BRNMRA85M41H501X" }, { "IT", "ITLMRA85M41H501X" }, { "MX", "DEL010203AB1" },
            { "MA", "BE123456" }, { "IT", "IT12345678901", true }, { "CH", "DE123456789", true },
            { "CH", "CHE123456789MWST", true }, { "GR", "EL123456789", true } } do
            book("A" .. i, (" Acme Lane 1 City %s --tax-number %s"):format(case[1], case[2]))
            assert.equal(case[3] or false, file(i .. ".xml"):find('"VA">' .. case[2]) ~= nil, case[2])
        end
    end)

    it("has no XML if a line has two taxes", function()
        add_event("2", "Lear", "--rules double")
        book("2:A1", SCHOOL)
        assert.same({ 200, 409 }, { guest_status(ANN, "1.html"), guest_status(ANN, "1.xml") })
        for _, name in ipairs { "2.html", "1.doc", "x", ("9"):rep(30) .. ".xml" } do
            assert.equal(404, guest_status(ANN, name))
        end
    end)
end)

describe("a billing address", function()
    it("is added once by the buyer and corrected by staff, with a credit note each time", function()
        local order = book "A1"
        house:as { guest = BOB }:refuses("request-invoice " .. order .. SCHOOL, { code = "NOPERM" })
        house:as { guest = ANN }:grants("request-invoice " .. order .. SCHOOL)
        house:as { guest = ANN }:refuses("request-invoice " .. order .. SCHOOL, { code = "CONFLICT" })
        for _ = 1, 2 do house:grants("invoice-to " .. order .. " Acme Lane 1 Wien AT") end
        assert.same({ "10700", "-10700", "10700 Hill School", "-10700 Hill School", "10700 Acme" }, issued())
    end)

    it("comes with the credit note for the invoice that had none", function()
        house:grants("request-invoice " .. book "A1" .. SCHOOL)
        assert.same({ "Credit note INV-000002", "Invoice INV-000003" }, subjects_after "1m")
    end)

    it("needs a postcode only in a country where every address has one", function()
        local order, shown = hold "A1", {}
        house:refuses({ "billing-address", order, "Acme", "Lane", "", "Wien", "AT" }, { code = "BADARG" })
        for _, form in ipairs(house:as { guest = ANN }:grants("guest-forms 1 --order " .. order)) do
            if form.route == "billing-address" then shown = form end
        end
        local postcode = shown.fields[3]
        assert.same({ false, "", "country" }, { postcode.required, shown.values.postcode, postcode.required_if.field })
        assert.equal("AT", postcode.required_if.values[1])
        house:grants { "invoice-to", order, "Dune", "Creek Road 4", "", "Dubai", "AE", "--on-account" }
        assert.matches("<bdi>Dubai</bdi>", file "1.html")
        assert.not_matches("PostcodeCode></", file "1.xml")
        assert.truthy(house:grants("invoices-of --edit " .. order))
    end)

    it("must be valid", function()
        local order = hold "A1"
        for _, name in ipairs { " ", ("x"):rep(121), "a\nb", "c/o ann@example.org" } do
            house:refuses({ "billing-address", order, name, "Lane", "1", "Wien", "AT" }, { code = "BADARG" })
        end
        house:refuses("billing-address " .. order .. " Acme Lane 1 Leeds UK", { code = "BADARG" })
        house:refuses(SELLER .. "x", { code = "BADARG" })
    end)
end)

describe("a purchase on account", function()
    it("gets one reminder of its balance, unless it is paid or cancelled", function()
        house:grants("pay " .. on_account "A1" .. " 700 --method transfer")
        house:grants("pay " .. on_account "A2" .. " 10700 --method transfer")
        house:grants("cancel " .. on_account "A3")
        assert.equal(1, #house:records("invoices", "debt"))
        assert.same({ "Credit note INV-000004" }, subjects_after "16d")
        assert.same({ "Credit note INV-000004", "Payment reminder: INV-000001" }, subjects_after "30d")
        local credit, reminder = table.unpack(house:sent_mail())
        assert.matches("^Hello.*for €107%.00 is attached.*Hamlet, 1 March 2099, 20:30.*corrects invoice INV%-000003",
            credit.text)
        assert.matches("^Hello.*15 January 2026.*Hamlet.*\nIBAN: DE02 1203 .*\nAmount: €100%.00", reminder.text)
        assert.matches(">IBAN</div>%s*<div[^>]*>DE02 1203 ", reminder.html)
    end)

    it("keeps its due date when it is corrected or split", function()
        local order = on_account "A1 A2"
        house:pass "5d"
        house:grants("invoice-to " .. order .. " Acme Lane 1 Wien AT")
        house:grants("split " .. order .. " A2")
        local list = house:grants "list-invoices"
        assert.same({ "2026-01-15", "2026-01-15" }, { list[3].due, list[5].due })
    end)

    it("is found by its number in other text, however a bank has broken it", function()
        local order = on_account "A1"
        house:install(".", { prefix = "R/2" })
        on_account "A2"
        local function found(text)
            local list = {}
            for i, one in ipairs(house:grants { "invoice-transfers", text }) do list[i] = one.reference end
            return table.concat(list, " ")
        end
        for _, text in ipairs { "BGC SCHOOL INV-000001 1926.50", "SVWZ+Rechnunginv000001", "Nr.INV 000 001", order } do
            assert.equal("INV-000001", found(text))
        end
        for _, text in ipairs { "INV-0000012", "000001", "INV-1", "INV-000002", "INV-000003", ("9"):rep(60) } do
            assert.equal("", found(text))
        end
        assert.equal("INV-000001 R/2-000002", found "INV-000001, R2000002")
    end)

    it("is paid by transfers with its number, each once", function()
        local order = on_account "A1"
        house:grants("transfer-received inv-000001 7", { due = 10000 })
        house:refuses("transfer-received INV-000001 7", { code = "CONFLICT" })
        assert.equal("Hill School", house:grants "invoice-transfers"[1].name)
        house:grants("transfer-received INV-000001 101 --id x", { due = 0, refund_owed = 100 })
        house:grants("transfer-received INV-000001 101 --id x", { already = true, refund_owed = 100 })
        house:grants("order " .. order, { balance = 0 })
        assert.same({}, house:grants "invoice-transfers")
        house:refuses("invoice-transfers --after x", { code = "BADARG" })
    end)

    it("is paid with its first number after a correction and a split, and owed back after a cancellation", function()
        local order = on_account "A1 A2"
        house:grants("invoice-to " .. order .. " Acme Lane 1 Wien AT")
        house:grants("split " .. order .. " A2")
        house:grants("transfer-received INV-000001 214", { due = 0, refund_owed = 0 })
        assert.same({}, house:records("invoices", "debt"))
        assert.equal(21400, house:grants "invoice-transfers INV-000001"[1].instalments[1].amount)
        house:grants("cancel " .. on_account "A3")
        house:grants("transfer-received INV-000006 107", { due = 0, refund_owed = 10700 })
    end)

    it("is unpaid again when its payment is refunded, but not after goodwill", function()
        local order, other = on_account "A1", on_account "A2"
        for _, id in ipairs { order, other } do house:grants("pay " .. id .. " --method transfer") end
        house:grants("refund " .. order .. " 10700 --reference re_1")
        house:grants("goodwill " .. other .. " 700 --reason late")
        assert.same({ 1, order }, { #house:records("invoices", "debt"), house:records("invoices", "debt")[1].id })
        assert.same({ "Credit note INV-000003", "Payment reminder: INV-000001" }, subjects_after "40d")
    end)

    it("is asked for at the door only after the day on which it is due", function()
        local order = on_account "A1 A2"
        house:at "2026-01-15T22:00:00Z"
        assert.is_nil(house:grants("admit " .. order .. " A1").balance)
        assert.is_true(house:grants "guest-list 1"[1].on_account)
        house:at "2026-01-15T23:30:00Z"
        house:grants("admit " .. order .. " A2", { balance = 21400 })
        assert.is_nil(house:grants "guest-list 1"[1].on_account)
    end)

    it("is asked for at an offline door only after the day on which it is due", function()
        on_account "A1 A2"
        local function listed_balance(time)
            local sync = "sync-door 1 north " .. ("n"):rep(32)
            house:at(time)
            house:grants(sync .. " join")
            return house:grants(sync .. " list").orders[1].balance
        end
        assert.is_nil(listed_balance "2026-01-15T22:00:00Z")
        assert.equal(21400, listed_balance "2026-01-15T23:30:00Z")
    end)

    it("names the account of the plugin `transfer` if it has none of its own", function()
        house = test.house { policy = POLICY, rows = { "A: ." }, events = {} }
        add_event("1", "Hamlet")
        house:install "."
        house:install("usher:transfer", { holder = "Playhouse", iban = "DE89370400440532013000" })
        house:grants(SELLER)
        on_account "A1"
        assert.matches("IBANID>DE89370400440532013000<", file "1.xml")
    end)

    it("lists each unpaid invoice of an order", function()
        local order = on_account "A1"
        house:grants(("add-seats %s A2"):format(order))
        local rows = house:grants "invoice-accounts".blocks[2].rows
        assert.same({ 2, 10700, 10700 }, { #rows, rows[1][5].amount, rows[2][5].amount })
    end)

    it("keeps the invoices apart when a payment is taken back", function()
        local order = on_account "A1"
        local function unpaid_after_taking_back(command)
            house:grants(command:format(order))
            house:grants(("refund %s --mistake --payment %d"):format(order,
                table.remove(house:grants("ledger " .. order)).entry))
            local amounts = {}
            for i, row in ipairs(house:grants "invoice-accounts".blocks[2].rows) do amounts[i] = row[5].amount end
            return amounts
        end
        house:grants(("add-seats %s A2"):format(order))
        assert.same({ 10700, 10700 }, unpaid_after_taking_back "pay %s --method card")
        assert.same({ 10700, 10700 }, unpaid_after_taking_back "pay %s 10700 --method card")
        assert.same({ 10700, 10700, 10700 }, unpaid_after_taking_back "add-seats %s A3 --method cash")
    end)

    it("warns while invoices name no bank account", function()
        assert.equal("heading", house:grants "invoice-accounts".blocks[1].type)
        house:grants "change-plugin invoices set --unset iban"
        assert.equal("warn", house:grants "invoice-accounts".blocks[1].status)
        local function status()
            for _, check in ipairs(house:grants "plugin-checks") do
                if (check.check or check.name):find "seller" then return check.status end
            end
        end
        assert.equal("ok", status())
        house:grants("add-invoice-account a@school.example" .. SCHOOL)
        assert.equal("warn", status())
    end)

    it("needs the code of an account in the shop", function()
        house:install("usher:transfer", { holder = "Playhouse", iban = "DE02120300000000202051" })
        local account, ann = house:grants("add-invoice-account a@school.example" .. SCHOOL), house:as { guest = ANN }
        local order = hold "A1"
        ann:grants("billing-address " .. order .. SCHOOL)
        ann:refuses("confirm " .. order, { rule = "transfer/hook booked" })
        ann:refuses("buy-on-account " .. order .. " 0000", { code = "NOTFOUND" })
        ann:grants(("buy-on-account %s %s --reference PO7"):format(order, account.code:lower()), { balance = 10700 })
        assert.matches("Hill School.*PO7.*15 January 2026", file "1.html")
        house:grants("remove-invoice-account " .. account.account)
        ann:refuses(("buy-on-account %s %s"):format(hold "A2", account.code), { code = "NOTFOUND" })
    end)
end)
