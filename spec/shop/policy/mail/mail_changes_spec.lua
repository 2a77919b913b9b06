-- Labels: slow
-- Tests that each change of an order causes one mail, to the person it concerns, together with the other shipped
-- plugins. lua/plugins/mail/mail_spec.lua tests the mail plugin by itself.
local test = require "usher.test"

local ANN = "guest-" .. ("a"):rep(32)
local IBAN = "DE02120300000000202051"

local function play(day) return { currency = "EUR", attributes = { title = "Hamlet", zone = "Europe/Berlin",
    start = ("2026-02-%02d 19:30"):format(day) } } end

local house
before_each(function()
    house = test.house { policy = "return policy { price = function() return 2500 end }", rows = { "A: ..." },
        events = { ["1"] = play(1), ["2"] = play(2) } }
    house:install("lua/plugins/mail", { remind = false })
end)

--- Advances the clock, and returns the mails that were sent meanwhile, sorted by recipient.
local function mails(duration)
    local before = #house:sent_mail()
    for _, job in ipairs(house:advance(duration or "1s")) do assert.is_nil(job.error) end
    local sent = { table.unpack(house:sent_mail(), before + 1) }
    table.sort(sent, function(a, b) return a.to < b.to end)
    return sent
end

--- Asserts a mail's recipient and subject, and that both of its bodies have each of the texts `...`.
local function check(mail, name, subject, ...)
    assert.same({ name .. "@example.org", subject }, { mail.to, mail.subject })
    for _, part in ipairs { ... } do
        for _, body in ipairs { mail.text, (mail.html:gsub("</td>\n<td[^>]*>\n", ": ")) } do
            assert(body:find(part, 1, true), part .. " is not in\n" .. body)
        end
    end
    assert.falsy(mail.text:find "{[%w_]+}")
    return mail
end

--- Asserts that exactly one mail is sent in this time, and checks it.
local function only(duration, ...)
    local sent, subjects = mails(duration), {}
    for i, mail in ipairs(sent) do subjects[i] = mail.subject end
    assert.equal(1, #sent, table.concat(subjects, " | "))
    return check(sent[1], ...)
end

local function sell(seats)
    local order = house:grants(("sell 1 ann %s --method card --name Ann --email ann@example.org"):format(seats)).order
    only("1s", "ann", "Your tickets: Hamlet")
    return order
end

local function reserve(seats)
    local order = house:grants(("reserve 1 ann %s --until 2026-01-20T17:00Z --email ann@example.org"):format(seats))
    only("1s", "ann", "Your reservation: Hamlet", "until Tuesday, 20 January 2026 at 18:00", "Row A, seat 1", "Total: ")
    return order.order
end

local function move_date() house:grants [[set-event 1 --merge '{"start":"2026-02-05 20:00"}']] end

--- Returns the starts in the calendar of a person who has opened the calendar file of each mail.
local function calendar_of(name)
    local entries, starts = {}, {}
    for _, mail in ipairs(house:sent_mail()) do
        local file = mail.to == name .. "@example.org" and mail.attachments[#mail.attachments]
        for entry in (file and file.body or ""):gmatch "BEGIN:VEVENT(.-)END:VEVENT" do
            local uid, sequence = entry:match "UID:(%S+)", tonumber(entry:match "SEQUENCE:(%d+)")
            if not entries[uid] or sequence > entries[uid].sequence then
                entries[uid] = { sequence = sequence,
                    start = not entry:find "STATUS:CANCELLED" and entry:match "DTSTART:(%d+)" or nil }
            end
        end
    end
    for _, entry in pairs(entries) do starts[#starts + 1] = entry.start end
    table.sort(starts)
    return starts
end

describe("a reservation", function()
    it("is confirmed without tickets, and so is each change", function()
        local order = reserve "A1 A2"
        assert.same({}, house:sent_mail()[1].attachments)
        house:grants(("move %s A2 A3"):format(order))
        only("1s", "ann", "Your reservation has changed: Hamlet", "Row A, seat 3")
        house:grants(("extend %s --until 2026-01-25T17:00Z"):format(order))
        only("1s", "ann", "Your reservation has changed: Hamlet", "25 January")
        house:grants(("release %s A3"):format(order))
        only("1s", "ann", "Reservation cancelled: Hamlet", "Row A, seat 3", "remain reserved", "Row A, seat 1")
        house:grants(("collect %s 2500 --method cash"):format(order))
        only("30d", "ann", "Your tickets: Hamlet")
    end)

    it("is told of a moved date and of a cancelled one", function()
        reserve "A1"
        move_date()
        only("3m", "ann", "New date or time: Hamlet", "5 February 2026 at 20:00", "reserved for you until Tuesday")
        house:grants "cancel-orders 1"
        only("11m", "ann", "Event cancelled: Hamlet", "Your reservation has been cancelled")
    end)

    it("is told when it expires, but an abandoned basket is not", function()
        reserve "A1"
        local basket = house:grants("hold 2 bob A1").order
        house:grants(("set-contact %s --email bob@example.org"):format(basket))
        only("21d", "ann", "Reservation expired: Hamlet", "Row A, seat 1", "Book again", "example/events/1")
    end)
end)

describe("an awaited bank transfer", function()
    local orders, reference
    before_each(function()
        house:install("lua/plugins/transfer", { holder = "Playhouse & Co", iban = IBAN })
        orders = {}
        for i = 1, 2 do
            orders[i] = house:grants(("hold %d %s A1"):format(i, ANN)).order
            house:grants(("set-contact %s --name Ann --email ann@example.org"):format(orders[i]))
        end
        local attempt = house:request("POST /x/transfer/pay",
            { user = { guest = ANN }, body = { orders = orders, amount = 5000 } }).json
        reference = attempt.instructions.reference
        only("1s", "ann", "Bank details for your order: Hamlet", "DE02 1203 0000 0000 2020 51", "€50.00",
            reference, "8 January 2026", "1 February", "2 February")
    end)

    it("goes to the address that the guest corrects, and the link in the first mail stops working", function()
        house:install { ["plugin.lua"] = [[return plugin { name = "links", needs = { tx = { "guest_key" } },
            commands = { command { name = "link", args = { { "order", "order" } },
                run = function(tx, req) return { key = tx:guest_key(req.order.customer) } end } } }]] }
        local key = house:grants("link " .. orders[1]).key
        house:as { guest = ANN }:grants(("set-order %s --metadata '%s'"):format(orders[1],
            '{"name":"Ann","email":"right@example.org","consent":true}'))
        assert.not_equal(key, house:grants("link " .. orders[1]).key)
        only("1s", "right", "Bank details for your order: Hamlet", reference)
    end)

    it("gets the remaining amount after an instalment", function()
        house:grants(("transfer-received %s 20.00"):format(reference))
        only("1s", "ann", "Bank details for your order: Hamlet", "€30.00")
    end)

    it("hears that an instalment comes back when the time is up", function()
        house:grants(("transfer-received %s 20.00"):format(reference))
        mails()
        local texts = {}
        for i, mail in ipairs(mails "8d") do texts[i] = check(mail, "ann", "Reservation expired: Hamlet").text end
        assert.equal(2, #texts)
        assert.matches("€20.00 will be refunded", table.concat(texts))
    end)

    it("gets the bank details again when its date is moved", function()
        move_date()
        only("3m", "ann", "New date or time: Hamlet", "5 February", "DE02 1203")
    end)

    it("is told not to pay when its date is cancelled", function()
        house:grants "cancel-orders 1"
        local sent = mails "11m"
        table.sort(sent, function(a, b) return a.subject < b.subject end)
        assert.falsy(check(sent[1], "ann", "Event cancelled: Hamlet", "do not pay").text:find "%f[%w]DE02")
    end)
end)

describe("a cancelled date", function()
    local BUYER = " --method card --name Ann --email ann@example.org"

    for _, cancel in ipairs { "cancel-orders 1", "remove-event 1 --cancel-orders" } do
        it("keeps back unsent tickets, which leave if it is restored after " .. cancel, function()
            house:grants("sell 1 ann A1" .. BUYER)
            house:grants(cancel)
            assert.same({}, mails "5m")
            house:grants "restore-event 1"
            only("1h", "ann", "Your tickets: Hamlet", "seat 1")
        end)
    end

    it("keeps back the unsent tickets of an order that has another date too", function()
        house:grants("sell 1 ann A1 2:A2" .. BUYER)
        house:grants "cancel-orders 1"
        assert.same({}, mails "5m")
        house:grants "restore-event 1"
        local sent = mails "1h"
        assert.equal(1, #sent)
        check(sent[1], "ann", sent[1].subject, "1 February", "2 February")
    end)

    it("keeps back unsent tickets for as long as the mail about it has not left", function()
        house:grants("sell 1 ann A1" .. BUYER)
        house:grants "remove-event 1 --cancel-orders"
        house:fake_mail(function() return nil, "the relay is down", "UNREACHABLE" end)
        house:advance "1h"
        house:grants "restore-event 1"
        house:fake_mail(function() return true end)
        only("1h", "ann", "Your tickets: Hamlet")
    end)

    it("that is restored while its mail is leaving tells the buyer of the undo", function()
        sell "A1"
        house:grants "remove-event 1 --cancel-orders"
        local subjects = {}
        house:fake_mail(function(mail)
            subjects[#subjects + 1] = mail.subject
            if #subjects == 1 then house:grants "restore-event 1" end
            return true
        end)
        house:advance "1h"
        assert.equal(2, #subjects)
        assert.matches("cancelled", subjects[1])
        assert.not_matches("cancelled", subjects[2])
    end)

    it("drops unsent tickets if it stays cancelled", function()
        house:grants("sell 1 ann A1" .. BUYER)
        house:grants "cancel-orders 1"
        only("1h", "ann", "Event cancelled: Hamlet")
        assert.same({}, house:jobs())
    end)

    it("that is restored in time sends no mail, and a later cancellation is still reported", function()
        local reservation, order = reserve "A1", sell "A2"
        house:grants "cancel-orders 1"
        assert.same({}, mails "5m")
        house:grants "restore-event 1"
        assert.same({}, mails "1h")
        house:grants("cancel " .. reservation)
        only("1s", "ann", "Reservation cancelled: Hamlet")
        house:grants("cancel " .. order)
        only("1s", "ann", "Tickets cancelled: Hamlet", "€25.00 will be refunded")
    end)
end)

describe("a plugin's notice", function()
    it("needs a permission, because it can tell a buyer that the tickets are gone", function()
        local order = sell "A1"
        house:install { ["plugin.lua"] = [[return plugin { name = "other", commands = { command { name = "claim",
            args = { { "order", "order" } }, run = function(tx, req) tx:announce(req.order, "passing") end } } }]] }
        local _, rejection = house:run("claim " .. order)
        assert.equal(0, #mails())
        assert.truthy(rejection.message:find("tx:announce is not permitted", 1, true))
    end)

    it("cannot make a mail show bank details", function()
        house:install { ["plugin.lua"] = [[return plugin { name = "other", needs = { tx = { "announce" } },
            hooks = { booked = function(tx, order)
                tx:announce(order, "instructions", { orders = { order.id }, instructions = { iban = "XX00" } })
            end } }]] }
        house:grants "sell 1 ann A1 --unpaid --email ann@example.org"
        only("1s", "ann", "Your tickets: Hamlet")
    end)
end)

describe("a corrected address", function()
    it("gets the tickets, and their new codes after a reissue", function()
        local order = sell "A1"
        house:grants(("set-contact %s --email right@example.org"):format(order))
        only("1s", "right", "Your tickets: Hamlet", "now has this email address")
        local code = house:grants("reissue " .. order).tickets[1].code
        only("1s", "right", "Your new tickets: Hamlet", code)
    end)

    it("gets the reservation", function()
        house:grants(("set-contact %s --email right@example.org"):format(reserve "A1"))
        only("1s", "right", "Your reservation: Hamlet")
    end)
end)

describe("the buyer's calendar", function()
    it("follows an exchange there and back, and a cancellation", function()
        local order = sell "A1 A2"
        house:grants(("move %s A1 2:A1 A2 2:A2"):format(order))
        only("1s", "ann", "Your tickets have changed: Hamlet")
        assert.same({ "20260202" }, calendar_of "ann")
        house:grants(("move %s 2:A1 1:A1"):format(order))
        mails()
        assert.same({ "20260201", "20260202" }, calendar_of "ann")
        house:grants(("cancel %s 2:A2"):format(order))
        mails()
        assert.same({ "20260201" }, calendar_of "ann")
        house:grants "cancel-orders 1"
        mails "11m"
        assert.same({}, calendar_of "ann")
    end)

    it("keeps a date for which tickets remain", function()
        house:grants(("cancel %s A1"):format(sell "A1 A2"))
        mails()
        assert.same({ "20260201" }, calendar_of "ann")
    end)

    it("loses the first date if the order is exchanged and cancelled before a mail leaves", function()
        local order = sell "A1"
        house:grants(("move %s A1 2:A1"):format(order))
        house:grants("cancel " .. order)
        only("1s", "ann", "Tickets cancelled: Hamlet")
        assert.same({}, calendar_of "ann")
    end)
end)

describe("a mail says what to do:", function()
    local function reserve_as_guest(seat, language)
        house:grants(("reserve 1 %s %s --until 2026-01-20T17:00Z --email ann@example.org --language %s")
            :format(ANN, seat, language))
    end

    it("pay for a reservation, unless the venue has its own text for the button", function()
        reserve_as_guest("A1", "en")
        only("1s", "ann", "Your reservation: Hamlet", "View your order and pay")
        house:install("lua/plugins/mail", { remind = false, texts = '{"en":{"link":"Open"}}' })
        reserve_as_guest("A2", "en")
        only("1s", "ann", "Your reservation: Hamlet", "Open")
    end)

    it("come on the new date, which is first", function()
        sell "A1"
        move_date()
        local mail = only("3m", "ann", "New date or time: Hamlet", "If you cannot come")
        assert.matches("<strong>New date: Thursday, 5 February 2026 at 20:00</strong>.*planned for", mail.html)
    end)

    it("but not in English if the venue has added the buyer's language", function()
        house:install("lua/plugins/mail", { remind = false, texts = '{"it":{"rescheduled_subject":"Nuova data"}}' })
        reserve_as_guest("A1", "it")
        mails()
        move_date()
        assert.falsy(only("3m", "ann", "Nuova data").text:find "cannot come")
    end)

    it("use the new seats", function()
        house:grants(("move %s A1 2:A3"):format(sell "A1"))
        only("1s", "ann", "Your tickets have changed: Hamlet",
            "Before the change: Hamlet · Sunday, 1 February 2026 at 19:30 · Row A, seat 1")
    end)

    it("contact the venue", function()
        house:install("lua/plugins/mail", { remind = false, reply_to = "box@example.org" })
        sell "A1"
        assert.matches("<div>box@example.org</div><div>tickets.example</div>", house:sent_mail()[1].html, 1, true)
    end)

    it("pay the discount of a cancelled membership", function()
        house:install "lua/plugins/members"
        house:grants "set-membership Friend 4000 EUR --percent 20"
        local membership = house:as { guest = ANN }:grants("hold-membership " .. ANN).id
        house:grants("confirm " .. membership .. " --method card")
        house:grants(("sell 1 %s A1 --method card --email ann@example.org"):format(ANN))
        mails()
        house:grants("cancel " .. membership)
        only("1s", "ann", "Amount to pay: Hamlet", "membership was cancelled", "Still to pay: €5.00")
    end)

    it("hear of no lost discount for tickets that came back without one", function()
        house:install "lua/plugins/members"
        house:grants "set-membership Friend 4000 EUR --percent 20"
        house:grants(("sell 1 %s A1 --unpaid --email ann@example.org"):format(ANN))
        local membership = house:as { guest = ANN }:grants("hold-membership " .. ANN).id
        house:grants("confirm " .. membership .. " --method card")
        house:grants "remove-event 1 --cancel-orders"
        house:grants "restore-event 1"
        mails()
        house:grants("cancel " .. membership)
        assert.same({}, mails())
    end)
end)

describe("a refund", function()
    it("names the date that was cancelled, and not the seats that remain", function()
        local order = sell "A1 2:A2"
        house:grants(("cancel %s 2:A2"):format(order))
        mails()
        house:grants("refund " .. order)
        local mail = only("1h", "ann", "Refund: Hamlet", "2 February")
        assert.falsy(mail.text:find "1 February" or mail.text:find "seat")
    end)

    it("of several payments is one mail", function()
        local order = house:grants("sell 1 ann A1 A2 --unpaid --email ann@example.org").order
        house:grants(("pay %s 2000 --method cash"):format(order))
        house:grants(("pay %s 3000 --method card"):format(order))
        house:grants("cancel " .. order)
        only("1s", "ann", "Tickets cancelled: Hamlet", "€50.00 will be refunded")
        house:grants("refund " .. order)
        only("1h", "ann", "Refund: Hamlet", "We have refunded €50.00", "1 February", "seat 1; Row A, seat 2", order)
    end)

    it("that a provider makes in parts is one mail, even if a part never follows", function()
        house:install { ["plugin.lua"] = [[return plugin { name = "bank", needs = { tx = { "refund" } },
            jobs = { back = function(_, job) assert(usher.bank_return { job.data.order }) end },
            hooks = { cancel = function(tx, order)
                for i = 1, 2 do tx:enqueue("back", { order = order.id }, { delay = i * 5 .. "s" }) end
            end },
            commands = { command { name = "bank-return", args = { { "order", "order" } },
                run = function(tx, req) return (tx:refund(req.order, { amount = 1000 })) end } } }]] }
        local order = sell "A1"
        house:grants("cancel " .. order)
        only("1s", "ann", "Tickets cancelled: Hamlet")
        only("1h", "ann", "Refund: Hamlet", "We have refunded €20.00")
    end)

    it("that the buyer's bank forced has no mail", function()
        house:install("lua/plugins/test-pay", nil, { allow = "free tickets" })
        local order = house:grants("sell 1 ann A1 --method test-pay --reference p1 --email ann@example.org").order
        mails()
        house:grants(("test-pay-return %s --payment p1 --reference c1 --amount 2500 --chargeback"):format(order),
            { unrecorded = 0 })
        assert.same({}, mails "1h")
    end)

    it("that is recorded together with the cancellation has no mail of its own", function()
        local order = house:grants("hold 1 ann A1").order
        house:grants(("set-contact %s --email ann@example.org"):format(order))
        house:grants("confirm " .. order)
        mails()
        house:grants("cancel " .. order)
        only("1h", "ann", "Tickets cancelled: Hamlet", "€25.00 will be refunded")
    end)
end)

describe("tickets that are passed on", function()
    before_each(function() house:install("lua/plugins/self-service", { pass = true }) end)

    local function pass(order, tickets, name)
        house:grants(("pass-tickets %s %s %s %s@example.org"):format(order, tickets, name, name))
        local sent = mails()
        assert.equal(2, #sent)
        assert.falsy(check(sent[2], name, "Tickets for you: Hamlet", "They are from ").text:find "Total")
        return sent[1], sent[2].text:match "Order (%w+)"
    end

    it("are confirmed to the giver, who gets neither their new codes nor a link to them", function()
        local order = sell "A1"
        local mail = check(pass(order, "all", "rita"), "ann", "Tickets passed on: Hamlet", "Row A, seat 1")
        assert.falsy(mail.text:find(house:grants("tickets " .. order).tickets[1].code, 1, true))
        assert.falsy(mail.text:find "/orders/")
        assert.same({ {}, { "20260201" } }, { calendar_of "ann", calendar_of "rita" })
    end)

    it("are refunded to the payer, however often they were split and passed on", function()
        local mail, part = pass(sell "A1 A2 A3", "1:A1", "rita")
        check(mail, "ann", "Tickets passed on: Hamlet", "remain valid")
        assert.same({ "20260201" }, calendar_of "ann")
        check(pass(part, "all", "tom"), "rita", "Tickets passed on: Hamlet")
        house:grants("cancel " .. part)
        only("1s", "tom", "Tickets cancelled: Hamlet", "refunded to the person who paid")
        house:grants("refund " .. part)
        only("1s", "ann", "Refund: Hamlet", "We have refunded €25.00")
    end)

    local ERASURES = {
        ["with forget"] = function() house:grants "forget ann" end,
        ["with forget --email"] = function()
            local crypto = require "usher.crypto"
            house:grants(([[erase-step '[{"kind":"email","hash":"%s"}]']])
                :format(crypto.hex(crypto.sha256 "ann@example.org"):sub(1, 32)))
        end,
        ["a month after the event"] = function() mails "62d" end,
        ["when the order's details are erased after the event"] = function()
            house:grants("forget " .. house:grants("orders")[1].customer)
            mails "32d"
        end,
    }
    for how, erase in pairs(ERASURES) do
        it("lose the payer's address " .. how .. ", and the recipient still gets no refund mail", function()
            local order = sell "A1"
            pass(order, "all", "rita")
            erase()
            house:grants(("refund %s 500 --reference re_466"):format(order))
            assert.same({}, mails "1h")
        end)
    end
end)

describe("a resale", function()
    local order
    before_each(function()
        house:install "lua/plugins/self-service"
        order = sell "A1 A2"
        house:grants "book 1 carl A3"
        house:grants(("offer-tickets %s all"):format(order))
        only("1s", "ann", "Tickets offered for resale: Hamlet", "seat 1", "seat 2", "until Thursday, 8 January")
    end)

    it("is shown on the seller's order page instead of the cancellation", function()
        local forms = house:grants("guest-forms 1 --order " .. order)
        assert.same({ 1, "Your tickets are on offer" }, { #forms, forms[1].title.en })
        assert.matches("until 8 January 2026", forms[1].text.en)
        house:grants "sell 1 bob A1 A2 --method card"
        assert.equal(0, #house:grants("guest-forms 1 --order " .. order))
    end)

    it("is one mail when it is offered, and one when it is sold", function()
        house:grants "sell 1 bob A1 A2 --method card"
        only("1s", "ann", "Tickets resold: Hamlet", "seat 1; Row A, seat 2", "€50.00 will be refunded the way your")
    end)

    it("of a date that is cancelled ends with one mail about the refund", function()
        house:grants "cancel-orders 1"
        assert.same({}, mails "5m")
        only("3h", "ann", "Event cancelled: Hamlet", "1 February", "€50.00 will be refunded")
    end)

    it("that finds no buyer says why the tickets come back", function()
        local sent = mails "8d"
        assert.equal(2, #sent)
        check(sent[1], "ann", "Your tickets are back: Hamlet", "Nobody has bought")
    end)
end)

describe("the jobs of version 0.3.0", function()
    it("are still sent", function()
        local crypto, cjson = require "usher.crypto", require "cjson"
        local order = sell "A1"
        local function enqueue(data)
            data.order, data.owner = order, crypto.hex(crypto.sha256(order .. " ann"):sub(1, 10))
            assert(house:run { "enqueue", "mail/send", cjson.encode(data) })
        end
        enqueue { kind = "changed" }
        only("1s", "ann", "Your tickets have changed: Hamlet")
        enqueue { kind = "refund", amount = 700, currency = "EUR" }
        only("1s", "ann", "Refund: Hamlet", "We have refunded €7.00")
        enqueue { kind = "cancelled", amount = 700, currency = "EUR",
            gone = { { id = "2", title = "Hamlet", starts_at = 1770057000000, seats = { "A9" } } } }
        local mail = only("1s", "ann", "Tickets cancelled: Hamlet", "A9", "€7.00 will be refunded")
        assert.matches("STATUS:CANCELLED", mail.attachments[2].body)
    end)
end)

describe("the amounts in a mail", function()
    before_each(function()
        house = test.house { rows = { "A: ..." }, events = { ["1"] = play(1) }, policy = [[return policy {
            price = function() return 2500 end,
            codes = { SECRET2026 = { kind = "voucher", amount = 500 }, CARD = { kind = "gift-card", amount = 2000 } },
            charges = { { text = "Booking fee", price = 150 }, { text = "VAT", percent = 10, included = true } } }]] }
        house:install("lua/plugins/mail", { remind = false })
    end)

    it("show the bill and a gift card's part, but not a voucher's code", function()
        local order = house:grants(
            "sell 1 ann A1 A2 --method card --email ann@example.org --code SECRET2026 --code CARD").order
        local mail = only("1s", "ann", "Your tickets: Hamlet", "2 × Ticket: €50.00", "Voucher: -€5.00",
            "Booking fee: €1.50", "VAT: incl. ", "Total: €46.50", "Paid by gift card: €20.00")
        assert.falsy(mail.text:find "SECRET")
        assert.matches(">Total</td>", mail.html)
        house:grants("cancel " .. order)
        only("1h", "ann", "Tickets cancelled: Hamlet", "€20.00 has gone back to the gift card",
            "€26.50 will be refunded")
    end)

    it("show an included tax after all that adds up to the total", function()
        house:grants { "set-item", "book", '{"name":"Programme","price":400,"currency":"EUR"}' }
        local order = house:grants "hold 1 ann A1".order
        house:grants("set-contact " .. order .. " --email ann@example.org")
        house:grants("add-items " .. order .. " book")
        house:grants("confirm " .. order .. " --method card")
        assert.matches("Programme: €4.00\nVAT: incl. ", only("1s", "ann", "Your tickets: Hamlet").text, 1, true)
    end)

    it("name the items of an order without seats", function()
        house:grants { "set-item", "book", '{"name":"Programme","price":400,"currency":"EUR"}' }
        local order = house:grants("sell-items ann book*2 --method cash --email ann@example.org").order
        local mail = only("1s", "ann", "Your order: Programme", "2 × Programme: €8.00", "Total: €8.00")
        assert.falsy(mail.text:find "icket")
        house:grants("cancel " .. order)
        only("1h", "ann", "Cancellation: Programme", "cancelled: Programme.", "€8.00 will be refunded")
        house:grants("refund " .. order)
        only("1h", "ann", "Refund: Programme", "We have refunded €8.00")
    end)

    for method, text in pairs { cash = "€25.00 in cash.", card = "€25.00. It can take a few days" } do
        it("promise no refund that was made by " .. method .. " while the mail waited", function()
            local order = house:grants("sell 1 ann A1 --email ann@example.org --method " .. method).order
            mails()
            house:grants "cancel-orders 1"
            house:grants(("refund %s 2500 --reference re_573"):format(order))
            only("1s", "ann", "Refund: Hamlet", "We have refunded " .. text)
            only("1h", "ann", "Event cancelled: Hamlet", "We have refunded €25.00.", "€1.50 will be refunded")
        end)
    end

    it("leave out a refund that was waived while the mail waited", function()
        local order = sell "A1"
        house:grants "cancel-orders 1"
        house:grants(("waive-refund %s 650 --reason donation"):format(order))
        only("1h", "ann", "Event cancelled: Hamlet", "€20.00 will be refunded")
    end)
end)

describe("the mails of one order", function()
    local function buy(seat)
        local order = house:grants("hold 1 ann " .. seat).order
        house:grants("set-contact --email ann@example.org " .. order)
        house:grants("confirm --method cash " .. order)
        return order
    end

    local function subjects()
        local list = {}
        for i, mail in ipairs(house:sent_mail()) do list[i] = mail.subject:match "^[^:]*" end
        return list
    end

    --- Returns in how many milliseconds a job wants to run again, if it would not send its mail now.
    local function wait_of(job)
        local plugin = house:as { name = "plugin:mail", access = "operator" }
        return plugin:grants { "mail-content", require("cjson").encode(job.data) }.later_ms
    end

    it("wait for an earlier one that is being sent, but not for another order's", function()
        local order = buy "A1"
        house:grants("move " .. order .. " A1 A2")
        buy "A3"
        local jobs = house:jobs()
        assert.same({ [2] = 500 }, { wait_of(jobs[1]), wait_of(jobs[2]), (wait_of(jobs[3])) })
        house:finish_job(jobs[1], {})
        assert.is_nil(wait_of(jobs[2]))
    end)

    for line, wait in pairs { ["cancel ORDER"] = "1s", ["cancel-orders 1"] = "11m" } do
        it("keep their order if the relay defers the one for " .. line, function()
            local order = buy "A1"
            house:advance "1s"
            house:grants((line:gsub("ORDER", order)))
            house:pass(wait)
            house:finish_job(house:jobs()[1], { error = "451 try again later" })
            house:grants("refund " .. order)
            house:advance "5m"
            assert.equal(3, #subjects())
            assert.equal("Refund", subjects()[3])
        end)
    end

    it("do not wait for a dead one", function()
        local order = buy "A1"
        house:finish_job(house:jobs()[1], { error = "550 no", last = true })
        house:grants("cancel " .. order)
        house:advance "1s"
        assert.same({ "Tickets cancelled" }, subjects())
    end)
end)
