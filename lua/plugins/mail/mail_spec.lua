--- Tests which mails the plugin sends, and what they contain.
local test = require "usher.test"

local ANN, BOB = "guest-" .. ("a"):rep(32), "guest-" .. ("b"):rep(32)
local PLAY = { title = "Hamlet", start = "2026-01-10 19:30", zone = "Europe/Berlin", place = "Main hall" }

local function new_house(settings)
    local house = test.house {
        policy = "return policy { wait_ttl = '15m', codes = {}, price = function() return 2500 end }",
        rows = { "A: ...." }, events = { ["1"] = { currency = "EUR", attributes = PLAY } } }
    house:install(".", settings)
    return house
end

--- Returns the contact details of a buyer, as JSON text.
local function contact(email, language)
    return ('{"name":"Ann","email":"%s","language":"%s"}'):format(email or "ann@example.org", language or "en")
end

--- Books seats as the shop does, and returns the order's ID.
local function book(house, customer, seats, details)
    local order = house:grants(("hold 1 %s %s"):format(customer, seats)).id
    house:grants(("set-order %s --metadata '%s'"):format(order, details or contact()))
    return house:grants(("confirm %s --method card"):format(order)).id
end

--- Advances the clock, runs the due jobs, and returns the mails that those jobs sent.
local function new_mail(house, duration)
    local before = #house:sent_mail()
    for _, job in ipairs(house:advance(duration or "1s")) do assert.is_nil(job.error) end
    return { table.unpack(house:sent_mail(), before + 1) }
end

describe("the calendar file in the shop", function()
    it("is only for the buyer of a booking", function()
        local house = new_house()
        local order = book(house, ANN, "A1")
        local function get(guest, id)
            return house:as { guest = guest }:request("GET /x/mail/calendar?language=de&order=" .. id)
        end
        assert.matches("UID:usher%-" .. order .. "%-1.*DTSTART:20260110T183000Z.*Reihe A", get(ANN, order).body)
        assert.equal(404, get(BOB, order).status)
        for _, id in ipairs { "", "none", "0000000000000", "%FF" } do assert.equal(404, get(ANN, id).status) end
        house:grants("cancel " .. order)
        assert.equal(404, get(ANN, order).status)
    end)
end)

--- Advances the clock, asserts that exactly one mail is sent, and returns that mail.
local function only_mail(house, duration)
    local sent = new_mail(house, duration)
    assert.equal(1, #sent)
    return sent[1]
end

local function leave_address(house)
    return house:request("POST /x/mail/wait",
        { user = { guest = ANN }, body = { event = "1", email = "w@example.org" } })
end

local function assert_has(text, part) assert(text:find(part, 1, true), part .. " is not in\n" .. text) end

describe("the mail about an order", function()
    it("follows each change of a guest's line", function()
        local house = new_house()
        house:grants { "add-guests", "1", "Ann, 1" }
        for _, line in ipairs { "Ann, 1, a@example.org", "Ann, 2, a@example.org", "Ann, 2, b@example.org" } do
            house:grants { "add-guests", "1", line, "--earlier=replace" }
            assert.equal(line:match "%S+$", only_mail(house).to)
        end
    end)

    it("has no total if the order is free of charge", function()
        local house = new_house()
        house:grants { "add-guests", "1", "Ann, 2, ann@example.org" }
        local text = only_mail(house).text
        assert_has(text, "This order is free of charge.")
        assert.is_nil(text:find("€", 1, true))
    end)

    it("names the type of cancelled standing tickets", function()
        local house = new_house()
        house:grants { "add-event", "gig", '{"areas":[{"name":"Field","capacity":9}]}', "--currency", "EUR" }
        local order = house:grants "hold gig bob Field*2=child".id
        house:grants { "set-contact", order, "--email", "bob@example.org" }
        house:grants(("confirm %s --method card"):format(order))
        only_mail(house)
        house:grants(("cancel %s gig:Field*1=child"):format(order))
        assert_has(only_mail(house).text, "Seats: 1 × Field (Child)")
    end)
end)

describe("a mail to buyers", function()
    local function write(house, options)
        local req = { event = "1", subject = "New cast", text = "<b>Eve</b> plays\r\n{name}.\n\nSorry" }
        for name, value in pairs(options or {}) do req[name] = value end
        local response, rejection = house:node_command("mail-buyers", req)
        return response or rejection
    end

    it("goes once to each address with tickets, after a preview and a test", function()
        local house = new_house()
        book(house, ANN, "A1", contact(nil, "de"))
        book(house, BOB, "A2", contact "ANN@example.org")
        house:grants "book 1 carl A3"
        house:grants(("hold 1 dora A4 --metadata '%s'"):format(contact "basket@example.org"))
        new_mail(house)
        local preview = write(house)
        assert.same({ "preview", 1, 1 }, { preview.status, preview.recipients, preview.without_address })
        write(house, { test = "me@example.org" })
        assert.same({ "me@example.org", preview.text }, { house:sent_mail()[3].to, house:sent_mail()[3].text })
        assert.same({}, new_mail(house))
        assert.equal("queued", write(house, { send = true }).status)
        assert.equal("already", write(house, { send = true }).status)
        local mail = only_mail(house)
        assert_has(mail.html, "<p>&lt;b&gt;Eve&lt;/b&gt; plays<br>{name}.</p>")
        assert_has(mail.text, "für Hamlet, Samstag, 10. Januar 2026")
    end)

    it("rejects bad input, an empty audience and a cashier", function()
        local house = new_house()
        for _, options in ipairs { { text = " " }, { subject = ("x"):rep(151) }, { test = "me" }, { production = "p" },
            { test = "me@example.org", send = true } } do
            assert.equal("BADARG", write(house, options).code)
        end
        assert.equal("NOTFOUND", write(house, { event = "9" }).code)
        assert.equal("CONFLICT", write(house, { send = true }).code)
        assert.equal("NOPERM", write(house:as { name = "c", access = "operator", staff_role = "cashier" }).code)
        house:refuses("mail-audience 1", { code = "NOPERM" })
    end)
end)

describe("the mail plugin", function()
    it("names a ticket's gate", function()
        local house = new_house()
        house:grants "set-gates 1 North"
        book(house, ANN, "A1")
        assert_has(only_mail(house).text, " · Entrance: North")
    end)

    it("confirms a booking with one QR code per ticket, a calendar file and a link", function()
        local house = new_house()
        local order = book(house, ANN, "A1 A2")
        local mail = only_mail(house)
        assert.same({ "ann@example.org", "Your tickets: Hamlet" }, { mail.to, mail.subject })
        for _, body in ipairs { mail.text, mail.html } do
            for _, ticket in ipairs(house:grants("tickets " .. order).tickets) do assert_has(body, ticket.code) end
            assert_has(body, "Saturday, 10 January 2026 at 19:30")
            assert_has(body, "Total: €50.00")
            assert.equal(40, #body:match("/orders/" .. order .. "#([%w_-]+)"))
        end
        assert.equal(3, #mail.attachments)
        assert_has(mail.attachments[3].body, "\r\nDTSTART:20260110T183000Z\r\n")
    end)

    it("has an order's gift cards once they are paid, and never for the order's next holder", function()
        local house = new_house()
        house:grants [[set-item card '{"name":"Card","price":2000,"currency":"EUR","gift_card":true}']]
        local order = house:grants(("hold 1 %s A1 --metadata '%s'"):format(ANN, contact())).id
        house:grants(("add-items %s card"):format(order))
        house:grants(("confirm %s --unpaid"):format(order))
        assert.not_matches("Gift card", only_mail(house).text)
        house:grants(("pay %s 4500 --method cash"):format(order))
        local mail, code = only_mail(house), house:grants("gift-cards " .. order)[1].code
        assert.same({ "Your gift card", "gift-card-1.pdf" }, { mail.subject, mail.attachments[2].name })
        assert_has(mail.text, "€20.00: " .. code)
        house:grants("mail-tickets " .. order)
        assert_has(only_mail(house).html, code)
        house:grants(("give %s %s"):format(order, BOB))
        house:grants(("set-contact %s --email bob@example.org"):format(order))
        house:grants("mail-tickets " .. order)
        local later = new_mail(house, "5m")
        assert.equal("bob@example.org", later[#later].to)
        for _, one in ipairs(later) do assert.is_nil(one.text:find(code, 1, true)) end
    end)

    it("gives the old date of a moved event, and its reason only once", function()
        local house = new_house()
        local order = book(house, ANN, "A1")
        new_mail(house)
        house:grants [[set-event 1 --merge '{"start":"2026-01-12 19:30","moved_reason":"Illness"}']]
        house:grants(("set-order %s --metadata '%s'"):format(order, contact(nil, "en-GB"))) -- Before the mail leaves.
        assert_has(only_mail(house, "3m").text, "planned for Saturday, 10 January 2026 at 19:30.\n\nReason: Illness")
        house:grants [[set-event 1 --merge '{"start":"2026-01-13 19:30"}']]
        assert_has(only_mail(house, "3m").text, "planned for Monday, 12 January 2026 at 19:30.\n\nIf you cannot")
    end)

    it("names the section, row and seat of each ticket", function()
        local house = new_house()
        house:grants [=[add-event 2 '[{"section":"Stalls","row":"A","seats":4},
            {"section":"Balcony","row":"A","seats":4}]' --attributes '{"start":"2026-01-10 19:30"}']=]
        local order = house:grants(("hold 2 %s Balcony-A3"):format(ANN)).id
        house:grants(("set-order %s --metadata '%s'"):format(order, contact(nil, "de")))
        house:grants(("confirm %s --method card"):format(order))
        local mail = only_mail(house)
        assert_has(mail.text, "Balcony, Reihe A, Platz 3: ")
        assert_has(mail.attachments[2].body, "Balcony\\, Reihe A\\, Platz 3")
        house:grants("cancel " .. order)
        assert_has(only_mail(house).text, "Plätze: Balcony, Reihe A, Platz 3")
    end)

    it("writes in the buyer's language, or else in the venue's", function()
        local house = new_house { language = "fr" }
        for i, case in ipairs { { "de-AT", "Samstag, 10. Januar" }, { "es", "25,00 €" }, { "fi", "Vos billets" } } do
            book(house, ANN, "A" .. i, contact(nil, case[1]))
            assert_has(only_mail(house).html, case[2])
        end
    end)

    it("uses the venue's texts and layout, and keeps the mail while they are invalid", function()
        local house = new_house { texts = { en = { booked_subjet = "x" } } }
        book(house, ANN, "A1")
        assert_has(house:run_jobs()[1].error, "en.booked_subjet")
        house:install(".", { texts = { en = { booked_subject = "See you at {title}" } },
            layout = "<main>{{content}}</main>" })
        local mail = only_mail(house, "1m")
        assert.same({ "See you at Hamlet", "<main><h1" }, { mail.subject, mail.html:sub(1, 9) })
    end)

    it("calls a numbered table a table, in the buyer's language", function()
        local house = test.house { charts = { club = "table,seats\n4,2\nWindow,2\n" },
            events = { ["1"] = { chart = "club", attributes = PLAY } } }
        house:install "."
        local seats = house:grants "chart club".sections[1].rows
        book(house, ANN, seats[1].seats[1].label .. " " .. seats[2].seats[1].label, contact(nil, "de"))
        local text = only_mail(house).text
        assert_has(text, "Tisch 4, Platz 1")
        assert_has(text, "\nWindow, Platz 1")
    end)

    it("reports a change, a cancellation, a refund and a cancelled event", function()
        local house = new_house()
        local order = book(house, ANN, "A1 A2")
        only_mail(house)
        house:grants(("move %s A2 A3"):format(order))
        assert.equal("Your tickets have changed: Hamlet", only_mail(house).subject)
        house:grants(("cancel %s A3"):format(order))
        local mail = only_mail(house)
        for _, part in ipairs { "Seats: Row A, seat 3", "€25.00 will be refunded", "remain valid" } do
            assert_has(mail.text, part)
        end
        house:grants("refund " .. order)
        assert_has(only_mail(house).text, "We have refunded €25.00")
        house:grants "cancel-orders 1"
        house:grants "remove-event 1"
        assert.equal("Event cancelled: Hamlet", only_mail(house, "12d").subject)
    end)

    it("asks for a payment that staff take back, unless they record the right one at once", function()
        local house = new_house()
        local order = book(house, ANN, "A1")
        only_mail(house)
        local function take_back()
            house:grants(("refund %s --mistake --payment %d"):format(order,
                table.remove(house:grants("ledger " .. order)).entry))
        end
        take_back()
        house:grants(("pay %s --method cash"):format(order))
        assert.same({}, new_mail(house))
        take_back()
        local mail = only_mail(house)
        assert.equal("Amount to pay: Hamlet", mail.subject)
        assert_has(mail.text, "Still to pay: €25.00")
        assert.is_nil(mail.text:find "efund")
    end)

    it("reminds once, and follows a postponed event", function()
        local house = new_house()
        house:grants(("move %s A1 A2"):format(book(house, ANN, "A1")))
        new_mail(house)
        house:grants [[set-event 1 --merge '{"start":"2026-01-20 19:30"}']]
        assert.equal("New date or time: Hamlet", only_mail(house, "18d").subject)
        assert.equal("Reminder: Hamlet", only_mail(house, "5d").subject)
    end)

    it("sends nothing for programs without an address, released holds and forgotten customers", function()
        local house = new_house()
        house:grants "book 1 carl A1"
        house:grants(("book 1 %s A2 --booked-at '2025-11-03 18:20' --metadata '%s'"):format(BOB, contact()))
        local hold = house:grants("hold 1 dora A3").id
        house:grants(("set-contact %s --email dora@example.org"):format(hold))
        house:grants("release " .. hold)
        assert.same({}, house:jobs())
        book(house, ANN, "A4")
        for _, job in ipairs(house:jobs()) do
            for _, value in pairs(job.data) do
                for _, personal in ipairs { "example", "Ann", "guest" } do
                    assert.falsy(tostring(value):find(personal))
                end
            end
        end
        house:grants("forget " .. ANN)
        assert.same({}, new_mail(house, "12d"))
    end)

    it("omits the link if the guest has also ordered for someone else", function()
        local house = new_house()
        book(house, ANN, "A1")
        only_mail(house)
        book(house, ANN, "A2", contact "friend@example.org")
        assert.falsy(only_mail(house).text:find "/orders/")
        house:refuses("mail-content {}", { code = "NOPERM" })
    end)

    it("sends the tickets of a restored booking only if its cancellation was mailed", function()
        local house = new_house { remind = false }
        book(house, ANN, "A1")
        only_mail(house)
        house:grants "remove-event 1 --cancel-orders"
        house:grants "restore-event 1"
        assert.same({}, new_mail(house, "11m"))
        house:grants "remove-event 1 --cancel-orders"
        assert.equal("Tickets cancelled: Hamlet", only_mail(house, "11m").subject)
        house:grants "restore-event 1"
        assert.equal("Your tickets are valid again: Hamlet", only_mail(house).subject)
    end)

    it("mails an offer from the waiting list, and keeps no address that it does not need", function()
        local house = new_house()
        local order = house:grants("book 1 carl A1..A4").id
        for _, guest in ipairs { ANN, BOB } do
            house:grants(("wait 1 %s 2"):format(guest))
            assert.equal(204, house:request("POST /x/mail/wait",
                { user = { guest = guest }, body = { event = "1", email = "w@example.org", language = "en" } }).status)
        end
        house:grants("forget " .. BOB)
        assert.same({ { customer = ANN, email = "w@example.org" } },
            house:as { name = "desk", access = "operator" }:grants { "mail-waiters", "1", ANN, BOB })
        house:grants("cancel " .. order)
        local mail = only_mail(house)
        assert_has(mail.text, "until Thursday, 1 January 2026 at 01:15")
        assert_has(mail.text, ("/orders/%s#"):format(house:order(ANN).id))
        assert.same({}, house:records("mail", "waiter"))
    end)

    it("takes over the addresses that version 1.0 has stored", function()
        local house = new_house()
        house:grants "change-plugin mail remove --purge"
        house:install [[return plugin { name = "mail", jobs = { find = function() end } }]]
        local order = house:grants("book 1 carl A1..A4").id
        house:grants(("wait 1 %s 2"):format(ANN))
        house:grants(([[plugin-set mail wait/%s/1 '{"email":"w@example.org","event":"1"}']]):format(ANN))
        house:install "."
        house:grants("cancel " .. order)
        assert.equal("w@example.org", only_mail(house).to)
        assert.same({}, house:grants("plugin-keys mail wait/").keys)
    end)

    it("stores an address only for a guest who waits, until the event has started", function()
        local house = new_house()
        assert.equal(200, leave_address(house).status)
        assert.is_nil(house:records("mail", "waiter")[1])
        house:grants "book 1 carl A1..A4"
        house:grants(("wait 1 %s 2"):format(ANN))
        leave_address(house)
        house:advance "8d"
        assert.truthy(house:records("mail", "waiter")[1])
        house:advance "2d"
        assert.is_nil(house:records("mail", "waiter")[1])
    end)

    it("sends tickets again without revealing an address or flooding it", function()
        local house = new_house()
        local order = book(house, ANN, "A1")
        only_mail(house)
        house:fake_command("search",
            function() return { { order = order, status = "booked", seats = {}, email = "ann@example.org" } } end)
        local function resend(email) return house:request("POST /x/mail/resend", { body = { email = email } }) end
        local unknown = resend "nn@example.org"
        assert.same({}, new_mail(house))
        for _ = 1, 20 do assert.same(unknown, resend "Ann@Example.org") end
        assert.equal("ann@example.org", only_mail(house, "7h").to)
        resend "ann@example.org"
        only_mail(house)
        assert.equal(400, resend("ann@example.org\r\nBcc: x@example.org").status)
    end)

    it("loses nothing while the relay is down for an hour, and stores no address in the error", function()
        local house = new_house()
        house:fake_mail(function() return nil, "452 <ann@example.org> try later", "NOTREADY" end)
        local order = book(house, ANN, "A1")
        book(house, BOB, "A2")
        assert.equal(("order %s: 452 [address] try later"):format(order), house:advance("1h")[1].error)
        house:fake_mail()
        assert.equal(2, #new_mail(house, "11m"))
    end)
end)

describe("a rescheduled event", function()
    local function move(house, start) house:grants(([[set-event 1 --merge '{"start":"%s"}']]):format(start)) end

    it("is announced to its ticket holders, with the new time and an earlier reminder", function()
        local house = new_house()
        local order = book(house, ANN, "A1")
        local sequence = only_mail(house).attachments[2].body:match "SEQUENCE:(%d+)"
        house:grants "book 1 carl A2"
        move(house, "2026-01-05 15:00")
        house:advance "1s"
        book(house, BOB, "A4", contact "bob@example.org")
        assert.equal("Your tickets: Hamlet", only_mail(house).subject)
        local mail = only_mail(house, "5m")
        assert.same({ "ann@example.org", "New date or time: Hamlet" }, { mail.to, mail.subject })
        assert_has(mail.text, "Monday, 5 January 2026 at 15:00")
        assert_has(mail.text, house:grants("tickets " .. order).tickets[1].code)
        assert_has(mail.attachments[2].body, "DTSTART:20260105T140000Z")
        assert.is_true(tonumber(mail.attachments[2].body:match "SEQUENCE:(%d+)") > tonumber(sequence))
        assert.equal(2, #new_mail(house, "4d"))
        assert.same({}, new_mail(house, "10d"))
    end)

    it("is not announced if the start stays, is corrected at once, or is in the past", function()
        local house = new_house()
        book(house, ANN, "A1")
        only_mail(house)
        house:grants [[set-event 1 --merge '{"title":"Macbeth","start":"2026-01-10T18:30Z"}']]
        move(house, "2026-10-01 19:30")
        house:advance "1m"
        move(house, "2026-01-10 19:30")
        assert.equal("Reminder: Macbeth", only_mail(house, "9d").subject)
        move(house, "2025-01-10 19:30")
        assert.same({}, new_mail(house, "1d"))
    end)

    it("is announced once for each order, in steps that can be interrupted", function()
        local house = new_house { remind = false }
        house:grants [=[add-event 2 '[{"row":"A","seats":450}]' --attributes '{"start":"2026-01-10 19:30"}']=]
        for i = 1, 450 do house:grants(("sell 2 c%d A%d --method cash --email c%d@example.org"):format(i, i, i)) end
        new_mail(house)
        house:grants [[set-event 2 --merge '{"start":"2026-01-11 19:30"}']]
        house:grants "jobs pause mail/rescheduled"
        assert.same({}, new_mail(house, "5m"))
        house:grants("mail-rescheduled 2", { done = false })
        local first = #new_mail(house)
        assert.is_true(first > 0 and first <= 200)
        house:grants "jobs resume mail/rescheduled"
        assert.equal(450 - first, #new_mail(house, "5m"))
        house:grants("mail-rescheduled 2", { done = true })
        assert.same({}, new_mail(house, "5m"))
    end)
end)

describe("the demo's mailbox", function()
    it("keeps its mails while outdated addresses are deleted", function()
        local house = new_house()
        house:install(".", nil, { mailbox = "yes" })
        book(house, ANN, "A1")
        house:grants(("wait 1 %s 4"):format(ANN))
        assert.equal(204, leave_address(house).status)
        house:advance "10d"
        assert.is_nil(house:records("mail", "waiter")[1])
        assert_has(house:request("GET /x/mail/box", { user = { access = "admin" } }).body, "Your tickets: Hamlet")
    end)
end)

describe("the amounts of a mail", function()
    local function open_house()
        local other = { title = "Hamlet", start = "2026-01-11 19:30", zone = "Europe/Berlin" }
        local house = test.house { rows = { "A: ...." }, policy = [[return policy { price = function() return 2500 end,
            charges = { { text = "Fee", price = 150, per = "ticket", refundable = false },
                { text = "VAT", percent = 7, included = true } } }]],
            events = { ["1"] = { currency = "EUR", attributes = PLAY },
                ["2"] = { currency = "EUR", attributes = other } } }
        house:install "."
        house:grants [[set-item wine '{"name":"Wine","price":600,"currency":"EUR",
            "taxes":[{"name":"VAT","percent":19,"included":true}]}']]
        return house
    end

    it("include the fees that were kept, and tell taxes of one name apart", function()
        local house = open_house()
        local order = book(house, ANN, "A1 A2")
        assert_has(only_mail(house).text, "VAT: incl.")
        house:grants(("add-items %s wine --method cash"):format(order))
        new_mail(house)
        house:grants(("cancel %s A1"):format(order))
        local text = only_mail(house).text
        assert_has(text, "Total: €32.50\nPlus fees kept on cancellation: €1.50")
        assert.matches("VAT 7%%: incl.*VAT 19%%: incl", text)
    end)

    it("include what was paid too much", function()
        local house = open_house()
        local order = house:grants(("hold 1 %s A1"):format(ANN)).id
        house:grants(("set-contact %s --email ann@example.org"):format(order))
        house:grants(("pay %s 3000 --method cash --overpay"):format(order))
        house:grants("confirm " .. order)
        assert_has(only_mail(house).text, "€3.50 will be refunded")
    end)

    it("are not refunded for a date that the order had left before", function()
        local house = open_house()
        local order = book(house, ANN, "A1")
        new_mail(house)
        house:grants(("move %s 1:A1 2:A1"):format(order))
        new_mail(house)
        house:grants("cancel " .. order)
        new_mail(house)
        house:grants(("refund %s 2500 --reference re_498"):format(order))
        local text = only_mail(house).text
        assert_has(text, "11 January")
        assert.is_nil(text:find "10 January")
    end)
end)

describe("a buyer who changes a reservation", function()
    local house, order
    before_each(function()
        house = new_house()
        order = house:grants(("reserve 1 %s A1 --until 2026-01-09T12:00Z --email ann@example.org"):format(ANN)).id
        only_mail(house)
        for _, seat in ipairs { "A2", "A3", "A4" } do
            house:as { guest = ANN }:grants(("set-seats %s %s"):format(order, seat))
            assert.same({}, new_mail(house, "10s"))
        end
    end)

    it("gets one mail, with the last seats", function() assert.matches("seat 4", only_mail(house, "3m").text) end)

    it("gets only the tickets if the booking follows", function()
        house:grants(("confirm %s --method card"):format(order))
        only_mail(house)
        assert.same({}, new_mail(house, "3m"))
    end)
end)
