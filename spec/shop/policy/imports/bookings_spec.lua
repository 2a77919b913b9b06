-- Labels: slow
-- Importing bookings, and what the rest of Usher does with them.
local setup = require "spec.shop.policy.imports.imports_setup"

local POLICY, ANN, BOB = setup.POLICY, setup.ANN, setup.BOB
local call = setup.call
local link, import, bookings, undo = setup.link, setup.import, setup.bookings, setup.undo
local order_of, reported, says = setup.order_of, setup.reported, setup.says

local house
before_each(function() house = setup.open_house() end)

describe("an import of bookings", function()
    it("keeps each ticket's price, whatever the rules say, and is neither takings nor tax", function()
        house:grants "close-event 1"
        assert.same({ 3, 7250 }, bookings(ANN .. BOB, nil, true)["Tickets in the file"])
        assert.equal(0, house:count("booked", "1"))
        assert.same({ 3, 7250 }, bookings(ANN .. BOB)["Tickets imported so far"])
        assert.equal("closed", house:grants "event 1".status)
        assert.same({ 0, 0, 7250 }, { reported("takings", "received"), reported("tax", "revenue"),
            reported("sales", "ticket_prices") })
        local order = house:grants(("cancel %s A2"):format(order_of "41"))
        assert.same({ 3000, 1250 }, { order.price, order.refund_owed })
        house:grants(("refund %s --method cash"):format(order.order))
        assert.equal(1250, reported("takings", "refunded"))
    end)

    it("sends no mail and issues no invoice, also when it is changed or taken back", function()
        house:install "lua/plugins/mail"
        house:install "lua/plugins/invoices"
        house:grants "set-seller Playhouse Quay 20095 Hamburg DE DE123456789 --zone Europe/Berlin"
        bookings(ANN .. BOB)
        bookings(ANN .. BOB:gsub("A3", "A4"))
        assert.equal(2, undo "bookings".removed)
        assert.same({}, house:jobs())
        assert.same({}, house:records("invoices", "document"))
        house:grants "book 1 cy A1 --method cash"
        assert.equal(1, #house:records("invoices", "document"))
    end)

    it("mails new tickets to each imported order once, also if the job runs again", function()
        house:install "lua/plugins/mail"
        bookings(ANN .. BOB .. "1003,1,A4,9.00,c-1,Cy,,paid\n1004,2,A1,9.00,d-1,Di,di@example.org,paid\n")
        house:grants(("set-contact %s --email eve@example.org"):format(house:grants "book 1 eve B1".id))
        local function mail(send) return (house:node_command("mail-imported", { event = "1", send = send })) end
        assert.same({ status = "preview", recipients = 2, already = 0, without_address = 1 }, mail())
        assert.same({ "queued", "queued" }, { mail(true).status, mail(true).status })
        house:advance "5s"
        local sent = {}
        for _, one in ipairs(house:sent_mail()) do
            sent[#sent + 1] = one.subject:find "new tickets" and one.to or nil
            if one.to == "bob@example.org" then
                assert.matches(house:grants("tickets " .. order_of "bob-7").tickets[1].code, one.text, 1, true)
            end
        end
        table.sort(sent)
        assert.same({ "ann@example.org", "bob@example.org" }, sent)
        assert.same({ status = "nobody", recipients = 0, already = 2, without_address = 1 }, mail(true))
        says(bookings(ANN .. BOB:gsub("A3", "A5")), "Kept as it is")
    end)

    it("issues no invoice or credit note when an order is split or cancelled", function()
        house:install "lua/plugins/invoices"
        house:grants "set-seller Playhouse Quay 20095 Hamburg DE DE123456789 --zone Europe/Berlin"
        bookings(ANN .. BOB)
        house:grants("cancel " .. order_of "bob-7")
        assert.same({}, house:records("invoices", "document"))
        local first = order_of "41"
        local part = house:grants(("split %s A2"):format(first)).orders[2].order
        assert.same({}, house:records("invoices", "document"))
        house:grants("cancel " .. part)
        house:grants("cancel " .. first)
        assert.same({}, house:records("invoices", "document"))
    end)

    describe("that are changed", function()
        local function tax() return reported("tax", "sold_tax") + reported("tax", "cancelled_tax") end
        local function invoiced()
            local list = {}
            for i, document in ipairs(house:records("invoices", "document")) do list[i] = document.gross end
            return list
        end
        local function start(charges)
            house = setup.open_house { rows = { "A: ........" },
                policy = POLICY:gsub("charges = %b{}", charges or "%0"),
                events = { ["1"] = { currency = "EUR" }, ["2"] = { currency = "EUR" } } }
            house:install "lua/plugins/invoices"
            house:grants "set-seller Playhouse Quay 20095 Hamburg DE DE123456789 --zone Europe/Berlin"
            bookings "1,1,A1,33.00,41,Ann,,paid\n1,1,A2,11.00,42,Ann,,paid\n"
            return order_of "41"
        end

        it("taxes and invoices only the difference of a move", function()
            local id = start()
            assert.equal(900, house:grants(("move %s A2 2:A2"):format(id)).balance)
            assert.same({ 82, 818, { 900 } }, { tax(), reported("tax", "revenue"), invoiced() })
            house:grants(("invoice-to %s Acme Quay 1 Hamburg DE"):format(id))
            assert.same({ 900, -900, 5300 }, invoiced())
        end)

        it("invoices a seat that is added", function()
            local id = start()
            local added = house:grants(("add-seats %s A5 --override test"):format(id)).balance
            assert.same({ added }, invoiced())
        end)

        it("takes added taxes out of the old price, at the rates of the ticket's own event", function()
            local id = start [[charges = function(_, _, event) return { { text = "Fee", price = 100 },
                { text = "VAT", percent = event.id == "1" and 10 or 20, tax = true } } end]]
            house:grants(("cancel %s A1"):format(id))
            assert.same({ -300, -3000 }, { tax(), reported("tax", "revenue") })
            assert.equal(2400, house:grants(("move %s A2 2:A2"):format(id)).price)
            assert.same({ -400 + 400, { 1300 } }, { tax(), invoiced() })
        end)

        it("taxes and invoices a fee and an item, and then documents every change", function()
            local id = start()
            house:grants(("set-price %s 4620 --reason postage"):format(id))
            assert.same({ 20, { 220 } }, { tax(), invoiced() })
            house:grants(("split %s A2"):format(id))
            assert.same({ 220, -1155, 1155 }, invoiced())
            bookings "2,1,A3,11.00,43,Bob,,paid\n"
            house:grants { "set-item", "book", '{"name":"Book","price":500,"currency":"EUR"}' }
            house:grants(("add-items %s book --method cash"):format(order_of "43"))
            assert.same({ 220, -1155, 1155, 500 }, invoiced())
        end)

        it("reports and invoices nothing if their event is cancelled and restored", function()
            start()
            house:grants "cancel-orders 1"
            assert.equal(-400, tax())
            house:grants "restore-event 1"
            assert.same({ 0, 2, {} }, { tax(), house:count("booked", "1"), invoiced() })
        end)
    end)

    it("keeps an order that has an invoice", function()
        house:install "lua/plugins/invoices"
        house:grants "set-seller Playhouse Quay 20095 Hamburg DE DE123456789 --zone Europe/Berlin"
        bookings(ANN .. BOB)
        house:grants(("invoice-to %s Acme Quay 1 Hamburg DE"):format(order_of "bob-7"))
        assert.same({ 1 }, bookings(ANN .. BOB:gsub("30.00", "20.00"))["Kept as they are in Usher"])
        assert.same({ 1 }, bookings(ANN, { missing = "remove" })["Kept as they are in Usher"])
        assert.same({ 1, 1 }, { undo "bookings".removed, #house:records("invoices", "document") })
    end)

    it("keeps an order about which a plugin has stored something since, even a disabled one", function()
        house:install { ["plugin.lua"] = [[return plugin { name = "memo",
            records = { seen = {}, by_id = {}, by_index = { indexes = { { "order", "at" } } },
                declared = { indexes = { "sale" }, retire = { order = "sale" } } },
            hooks = { booked = function(tx, order) tx:records "seen":put(order.id, { at = 0 }) end },
            commands = { command { name = "memo", summary = "Store something",
                args = { { "kind", "string" }, { "id", "string" } }, run = function(tx, req)
                    if req.kind == "key" then tx:set(req.id, true) return {} end
                    local id = (req.kind == "seen" or req.kind == "by_id") and req.id or "1"
                    tx:records(req.kind):put(id, { order = req.id, sale = req.id, at = 1 })
                    return {}
                end } } }]] }
        local rows = ""
        for i = 1, 6 do rows = rows .. ("%d,1,A%d,5,b%d,Di,,paid\n"):format(i, i, i) end
        bookings(rows)
        for i, kind in ipairs { "seen", "by_id", "by_index", "declared", "key" } do
            house:grants { "memo", kind, order_of("b" .. i) }
        end
        house:grants "change-plugin memo disable"
        local undone = undo "bookings"
        assert.same({ 1, 5, "free" }, { undone.removed, undone.kept, house:status("A6", "1") })
    end)

    it("finds an event by the instant if its time has an offset", function()
        local file = "Event,Event date,Seat,Price\nHamlet,2026-02-01T%s,A1,5\n"
        assert.same({ 1 }, import("bookings", file:format "20:30:00+01:00", nil, true)["New entries"])
        assert.is_nil(import("bookings", file:format "19:30:00+01:00", nil, true)["New entries"])
        says(import("bookings", file:format "19:30:00+01:00", { event = "1" }), "which is not event 1")
    end)

    it("stops if the file contradicts the event that is set", function()
        local file = "Event,Event date,Seat,Price\nHamlet,2026-02-01 19:30,A1,5\nHamlet,2026-03-01 19:30,A2,5\n"
        says(import("bookings", file, { event = "1" }), "3: The row says “2026-03-01 19:30”")
        says(import("bookings", "Event,Seat,Price\nLear,A1,5\n", { event = "1" }), "2: The row says “Lear”")
        assert.equal(0, house:count("booked", "1"))
        assert.same({ 1 }, import("bookings", file, { event = "1", others = "skip" })["New entries"])
    end)

    it("stops if an order number has several buyers", function()
        local rows = ANN .. BOB:gsub("1002", "1001")
        says(bookings(rows), "4: Line 2 has this order number with another buyer")
        assert.same({ 1 }, bookings(rows, { buyers = "first" })["New entries"])
    end)

    it("finds events and seats by the old system's names, and shares out an order's total", function()
        local report = import("bookings", "Order;Event;Event date;Section;Row;Seat;Quantity;Order total\n"
            .. "7;HAMLET;2026-03-01;Stalls;Row B;07;1;90,01\n7;Hamlet;2026-03-01;Pit;;;2;90,01\n")
        assert.same({ 3, 9001 }, report["Tickets imported so far"])
        assert.equal("booked", house:status("B7", "2"))
        says(report, "Tickets without a barcode: 3")
        assert.same({ 2, 1000 }, import("bookings", "Seats,Price\nA1 A2,10\n",
            { event = "3" })["Tickets imported so far"])
    end)

    it("shares out a total that only an order's first row has", function()
        assert.same({ 2, 4800 }, import("bookings", "Order,Seat,Order total\n7,A1,48.00\n7,A2,\n",
            { event = "3" })["Tickets imported so far"])
    end)

    it("sends a step again within a second if a former leader has run it", function()
        local lost, waited = link "bookings", 0
        function lost.sleep(seconds) waited, lost.call = waited + seconds, call end
        function lost.call() return { index = 7 } end
        assert.equal(0, require("features.imports.runs").undo(lost, nil, true).kept)
        assert.is_true(waited > 0 and waited < 1)
    end)

    it("finds an event by a time with seconds", function()
        local file = "Event,Date,Time,Seat,Price\nHamlet,2026-03-01,19:30:00,A1,5\n"
        assert.same({ 1, 500 }, import("bookings", file)["Tickets imported so far"])
    end)

    it("does not skip another title at the time of an event, and counts the rows that it skips", function()
        local file = "Event,Date,Seat,Price\nHamlett,2026-03-01 19:30,A1,5\nHamlett,2026-03-01 19:30,A2,5\n"
        says(import("bookings", file, { others = "skip" }), "but 2 starts at that time")
        says(import("bookings", file, { others = "skip-all" }), "left out: 2")
    end)

    it("writes nothing if a row is unclear", function()
        for row, text in pairs {
            ["9,Hamlet,A5,1,x,C,c@example.org,paid"] = "4: No event, or more than one, matches “Hamlet”",
            ["9,1,Z9,1,x,C,c@example.org,paid"] = "4: No seat or area of event 1",
            ["9,1,A1,1,x,C,c@example.org,paid"] = "4: Line 2 has the seat A1 too",
            ["9,1,A5,1,0041,C,c@example.org,paid"] = "4: Line 2 has this barcode too",
            ["9,1,A5,-1,x,C,c@example.org,paid"] = "4: The amount is negative",
        } do
            local report = bookings(ANN .. row .. "\n")
            says(report, text)
            assert.same({ false, 0 }, { report.written, house:count("booked", "1") })
        end
    end)

    it("leaves out a seat that Usher has sold, and unpaid rows", function()
        house:grants "book 1 cy A3"
        says(bookings(ANN .. BOB, nil, true), "4: Not imported: ")
        local report = bookings(ANN .. BOB .. "1003,1,A5,30.00,x,Di,di@example.org,unpaid\n")
        assert.same({ { 2, 4250 }, { 1 }, { 1 } },
            { report["Tickets imported so far"], report.Rejected, report["Ended, unpaid or empty"] })
        assert.matches("A3", report.problems[1].message.en)
    end)
end)
