-- Labels: slow
-- Importing bookings, gift cards, members and subscribers (lua/shop/features/imports), against the rest of Usher.
local crypto = require "usher.crypto"
local json = require("usher.test.core").json
local importer_of = require("base.tables.importer")
local test = require "usher.test"
local tables = require "usher.tables"

local POLICY = [[return policy { codes = {}, price = function() return 2000 end,
    charges = { { text = "VAT", percent = 10, included = true } },
    rules = { require("usher.rules").max_per_customer(1) },
    commands = { command { name = "reported", summary = "Add up a report", args = { { "report", "string" },
        { "sum", "string" } }, run = function(tx, req)
            local sum = 0
            for _, entry in ipairs((tx:ledger_page { limit = 1000 })) do
                for _, row in ipairs(tx:report_rows(entry.entry, req.report)) do sum = sum + row[req.sum] end
            end
            return { sum = sum }
        end } } }]]
local GUEST = "guest-" .. ("a"):rep(32)
local HEAD = "Order,Event,Seat,Price,Barcode,Name,Email,Status\n"
local ANN = "1001,1,A1,30.00,0041,Ann,ann@example.org,paid\n1001,1,A2,12.50,0042,Ann,ann@example.org,paid\n"
local BOB = "1002,1,A3,30.00,bob-7,Bob,bob@example.org,paid\n"

rawset(_G, "json", json) -- The modules of the built-in kinds run here as in a script VM.

describe("an import", function()
    local house

    local function call(name, arguments)
        local words = { name, table.unpack(arguments or {}) }
        for key, value in pairs(arguments or {}) do
            if type(key) == "string" then
                words[#words + 1] = "--" .. key:gsub("_", "-") .. (value == true and "" or "=" .. value)
            end
        end
        local response, rejection = house:run(words)
        return response, (rejection or {}).message, (rejection or {}).code
    end

    local function link(kind)
        local is_own = kind == "bookings" or kind == "gift-cards"
        return { command = is_own and { "import-step", kind } or { "import-step-" .. kind }, call = call,
            now = function() return house.now end, progress = function() end, sleep = error }
    end

    local function declaration(kind)
        if kind == "bookings" or kind == "gift-cards" then
            local own = require(("features.imports.%s_list"):format((kind:gsub("-", "_"))))
            return require("features.imports.runs").importer(own, function() return link(kind) end)
        end
        local declared = assert(house:node_command("importer-" .. kind))
        for _, field in ipairs(declared.fields) do field[1], field[2] = field.name, field.type end
        return declared
    end

    --- Returns the report, with its totals by their English titles and its messages as one text.
    local function import(kind, file, set, is_preview, stated)
        local importer = declaration(kind)
        local reading, rows, values = tables.read(file, importer, { set = set })
        assert(rows, json.encode { reading.questions, reading.problems })
        local report = importer.check and importer_of.run(importer, {}, rows, values, not is_preview, stated)
            or assert(house:node_command("importer-" .. kind,
                { rows = json.encode { rows = rows, set = values }, write = not is_preview }))
        report.text = ""
        for _, total in ipairs(report.totals) do
            report[total.title.en or total.title] = { total.count, total.amount }
        end
        for _, list in ipairs { report.problems, report.notes } do
            for _, one in ipairs(list) do
                report.text = ("%s%s: %s\n"):format(report.text, one.line or "", one.message.en or one.message)
            end
        end
        return report
    end

    local function bookings(rows, ...) return import("bookings", HEAD .. rows, ...) end
    local function undo(kind, scope) return require("features.imports.runs").undo(link(kind), scope, false) end
    local function order_of(barcode) return house:grants("ticket " .. barcode).order end
    local function reported(report, sum) return house:grants { "reported", report, sum }.sum end
    local function hash(text) return crypto.hex(crypto.sha256(text)):sub(1, 20) end
    local function sync(...) return house:grants { "sync-door", "1", "north", ("s"):rep(16), ... } end
    --- Returns a function that tells what a device that joins now knows about an old barcode.
    local function offline_door()
        local known, page = {}, sync "join"
        repeat
            page = sync("list", page.after and "--after=" .. page.after)
            for _, order in ipairs(page.orders) do
                if order.card and not order.tickets[1] then known[order.card] = "void" end
                for _, ticket in ipairs(order.tickets) do known[ticket.old or ""] = "valid" end
            end
        until not page.after
        return function(barcode) return known[hash("old:" .. barcode)] end
    end
    local function says(report, text) assert.matches(text, report.text, 1, true) end

    before_each(function()
        local function event(day, title)
            return { currency = "EUR", attributes = { start = day .. " 19:30", title = title } }
        end
        house = test.house { policy = POLICY, rows = { "A: ........", "B: ........" },
            areas = { { name = "PIT", capacity = 9 } },
            events = { ["1"] = event("2026-02-01", "Hamlet"), ["2"] = event("2026-03-01", "Hamlet"),
                ["3"] = event("2026-09-01", "Lear"), ["4"] = event("2026-10-01", "Lear") } }
    end)

    describe("of bookings", function()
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

        it("stores no debt and no form of a scan while a node of version 0.5.0 may lead", function()
            house = test.house { feature_level = 5, rows = { "A: .." }, events = { ["1"] = { currency = "EUR" } } }
            local file = "Order,Event,Seat,Price,Outstanding\n1,1,A1,9.00,2.00\n"
            for _, set in ipairs { { owing = "per-row" }, { owing = "skip", scan = "*/{barcode}" } } do
                assert.matches("needs version 0.6.0", select(2, pcall(import, "bookings", file, set)).message)
            end
            assert.equal(0, house:count("booked", "1"))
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
                house = test.house { rows = { "A: ........" }, policy = POLICY:gsub("charges = %b{}", charges or "%0"),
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
                assert.equal(2520, house:grants(("move %s A2 2:A2"):format(id)).price)
                assert.same({ -400 + 420, { 1420 } }, { tax(), invoiced() })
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
            house:install { ["plugin.lua"] = [[return plugin { name = "memo", usher = "0.5",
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

    describe("gives an old barcode that", function()
        before_each(function() says(bookings(ANN .. BOB), "Barcodes that are easy to guess: 3") end)

        it("follows its ticket into another hall", function()
            house:grants "add-chart studio 'K 1-8'"
            house:grants "change-hall 1 studio"
            assert.equal("valid", offline_door() "42")
            assert.equal("K2", house:grants "scan 0042 --event 1".ticket.seat)
        end)

        it("admits once, at its own event, and tells a guest nothing", function()
            house:refuses("scan 0041", { code = "BADARG" })
            house:refuses("scan 0041 --event 2", { code = "NOTFOUND" })
            house:as { guest = GUEST }:refuses("ticket 0041", { code = "NOPERM" })
            house:as { guest = GUEST, access = "operator" }:refuses("ticket 0041", { code = "NOTFOUND" })
            house:as { access = "client" }:refuses("scan 0041 --event 1", { code = "NOPERM" })
            assert.equal("A1", house:as { staff_role = "door" }:grants "scan 41 --event 1".ticket.seat)
            house:refuses("scan 0041 --event 1", { code = "CONFLICT" })
            local own = house:grants("tickets " .. order_of "0041").tickets
            house:refuses("scan " .. own[1].code, { code = "CONFLICT" })
            house:grants("scan " .. own[2].code)
            house:refuses("scan 0042 --event 1", { code = "CONFLICT" })
            house:grants "scan 0042 --event 1 --undo"
            house:grants "scan 0042 --event 1"
            house:grants "scan BOB-7 --event 1"
        end)

        it("follows a split and a move, and is voided by give, reissue, a cancellation and another date", function()
            local part = house:grants(("split %s A2"):format(order_of "42")).orders[2].order
            house:grants(("move %s A2 B2"):format(part))
            assert.equal("B2", house:grants "ticket 42".seat)
            house:grants(("give %s cy"):format(part))
            house:grants("reissue " .. order_of "41")
            house:grants(("move %s A3 2:A3"):format(order_of "bob-7"))
            for _, line in ipairs { "41 --event 1", "42 --event 1", "bob-7 --event 1", "bob-7 --event 2" } do
                house:refuses("scan " .. line, { code = "DENIED" })
            end
            assert.same({ 2 }, bookings(ANN .. BOB).Unchanged)
            house:refuses("scan 41 --event 1", { code = "DENIED" })
        end)

        for _, move in ipairs { "move %s %s:A3 %s:A3", "move-free %s %s:A3 %s:A3 --reason test" } do
            it("stays void when `" .. move:match "%S+" .. "` takes its ticket to another date and back", function()
                local id = order_of "bob-7"
                house:grants(move:format(id, 1, 2))
                house:grants(move:format(id, 2, 1))
                house:refuses("scan bob-7 --event 1", { code = "DENIED" })
                assert.equal("void", offline_door() "BOB-7")
                house:grants "scan 41 --event 1"
            end)
        end

        it("stays void after two swaps, and leaves the other tickets that share it", function()
            bookings "5,1,B1,1,pair,Di,di@example.org,paid\n5,1,B2,1,pair,Di,di@example.org,paid\n"
            local id, other = order_of "pair", house:grants "book 2 cy B1".order
            house:grants(("swap %s 1:B1 %s 2:B1 --override test"):format(id, other))
            house:grants(("swap %s 2:B1 %s 1:B1 --override test"):format(id, other))
            house:grants "scan pair --event 1"
            house:refuses("scan pair --event 1", { code = "CONFLICT" })
        end)

        for _, line in ipairs { "remove-event 1 --cancel-orders", "cancel-orders 1" } do
            it("is voided by a later export although `" .. line .. "` was undone twice", function()
                house:grants(("move %s A1 B1 --override test"):format(order_of "41"))
                for _ = 1, 2 do
                    house:grants(line)
                    house:advance "1m"
                    house:grants "restore-event 1"
                end
                assert.same({ 2 }, bookings(ANN .. BOB).Unchanged)
                says(bookings(((ANN .. BOB):gsub("paid", "cancelled"))), order_of "41") -- It was changed in Usher.
                house:refuses("scan bob-7 --event 1", { code = "DENIED" })
                house:grants "scan 41 --event 1"
            end)
        end

        it("is named although it was cancelled here before its event was removed and restored", function()
            local id = order_of "bob-7"
            house:grants("cancel " .. id)
            house:grants "remove-event 1 --cancel-orders"
            house:grants "restore-event 1"
            says(bookings(ANN .. BOB:gsub("paid", "cancelled")), id)
        end)

        it("ends with a cancelled event, and returns with it", function()
            house:grants "cancel-orders 1"
            assert.is_nil(house:run "scan 41 --event 1")
            says(bookings("5,1,A8,1,x,Di,di@example.org,paid\n"), "event 1 has been called off")
            house:grants "restore-event 1"
            house:grants "scan 41 --event 1"
            assert.equal(0, reported("tax", "revenue"))
        end)

        it("can be imported again after its event was removed and added again", function()
            house:grants "remove-event 1 --cancel-orders --now"
            house:grants [[add-event 1 '[{"row":"A","seats":8}]' --currency EUR]]
            assert.same({ 2 }, bookings(ANN .. BOB)["New entries"])
            house:grants "scan 41 --event 1"
        end)

        it("admits a number that the file has with spaces", function()
            bookings "5,1,A8,1,4 001 882 731,Di,di@example.org,paid\n"
            house:grants "scan 4001882731 --event 1"
            house:refuses({ "scan", "4 001 882 731", "--event", "1" }, { code = "CONFLICT" })
        end)

        it("is one of several in a cell, whatever separates them", function()
            local file = 'Order,Event,Seats,Total,Barcode\n9,2,A1 A2,10,"%s"\n'
            for _, mark in ipairs { "|", " | ", "/", " + ", "; ", " ", "\n" } do
                import("bookings", file:format("7311" .. mark .. "5482"))
                assert.equal("A2", house:grants "ticket 5482".seat)
                undo("bookings", "2")
            end
            says(import("bookings", file:format "71|72|73"), "has 3 barcodes")
            import("bookings", file:format "27/5482")
            for _ = 1, 2 do house:grants "scan 27/5482 --event 2" end
        end)

        it("admits as many people as it has tickets", function()
            import("bookings", "Event,Section,Quantity,Price,Barcode,Checked in\n1,Pit,2,10,g,no\n1,Pit,1,5,h,yes\n")
            for _ = 1, 2 do house:grants "scan g --event 1" end
            for _, code in ipairs { "g", "h" } do
                house:refuses(("scan %s --event 1"):format(code), { code = "CONFLICT" })
            end
        end)

        it("is on the list of an offline door, whose orders no import replaces", function()
            sync "join"
            local ticket = sync "list".orders[1].tickets[1]
            assert.equal(hash "old:41", ticket.old)
            says(bookings(ANN .. BOB:gsub("A3", "A4")), "the door 'north' may have admitted it offline")
            sync("upload", ticket.hash .. "@" .. house.now)
            house:refuses("scan 41 --event 1", { code = "CONFLICT" })
            house:grants("reissue " .. order_of "41")
            assert.is_nil(sync "list".orders[1].tickets[1].old)
        end)

        it("is void on the list of an offline door, whoever has cancelled it", function()
            local cancelled = {}
            for i = 1, 600 do cancelled[i] = ("c%d,1,A8,5,gone-%d,,,cancelled\n"):format(i, i) end
            bookings(ANN .. BOB .. table.concat(cancelled))
            house:grants(("cancel %s A2"):format(order_of "41"))
            house:grants("reissue " .. order_of "bob-7")
            local verdict = offline_door()
            assert.same({ "valid", "void", "void" }, { verdict "41", verdict "42", verdict "BOB-7" })
            for i = 1, 600 do assert.equal("void", verdict("GONE-" .. i)) end
            assert.is_nil(verdict "43")
        end)
    end)

    describe("that is repeated", function()
        before_each(function() bookings(ANN .. BOB) end)

        it("refuses a barcode as void once the old system has cancelled it, until it is valid again", function()
            local cancelled = ANN:gsub("paid", "refunded") .. BOB
            bookings(cancelled)
            house:refuses("scan 41 --event 1", { code = "DENIED" })
            house:refuses("ticket 41", { code = "DENIED" })
            bookings(ANN:gsub("1001,1,", "1001,2,") .. BOB)
            house:grants "ticket 41"
            bookings(ANN .. BOB)
            house:grants "scan 41 --event 1"
        end)

        it("refuses a barcode as void that is cancelled in the first export, until the import is taken back", function()
            local file = ANN:gsub("paid", "refunded", 1) .. BOB:gsub("1,A3", "2,A3"):gsub("paid", "cancelled")
                .. "7,1,A7,5,0042,Di,di@example.org,cancelled\n"
            undo "bookings"
            bookings(file, nil, true)
            house:refuses("scan 41 --event 1", { code = "NOTFOUND" })
            assert.same({ 1 }, bookings(file)["New entries"])
            house:refuses("scan 41 --event 1", { code = "DENIED" })
            house:refuses("scan bob-7 --event 2", { code = "DENIED" })
            house:grants "ticket 42"
            assert.equal(1, undo "bookings".removed)
            house:refuses("scan bob-7 --event 2", { code = "NOTFOUND" })
            bookings(file)
            bookings(ANN)
            house:grants "scan 41 --event 1"
        end)

        it("takes names that differ only in their spaces for one buyer", function()
            local rows = "8,1,B1,5,b1,Di Fox,,paid\n8,1,B2,5,b2,Di\u{a0} Fox,,paid\n"
            assert.same({ 1 }, bookings(rows)["New entries"])
        end)

        it("changes only the differences, and lets orders trade seats", function()
            local ann = order_of "41"
            assert.same({ 2 }, bookings(BOB .. ANN).Unchanged)
            local report = bookings(ANN .. BOB:gsub("paid", "refunded")
                .. "1003,1,A3,25.00,cy,Cy,cy@example.org,paid\n")
            assert.same({ { 1 }, { 1 }, { 1 }, { 3, 6750 }, ann },
                { report["New entries"], report.Removed, report.Unchanged, report["Tickets imported so far"],
                    order_of "41" })
            house:refuses("scan bob-7 --event 1", { code = "DENIED" })
            local traded = ANN:gsub("A1", "A3") .. "1003,1,A1,25.00,cy,Cy,cy@example.org,paid\n"
            assert.same({ 2 }, bookings(traded, nil, true).Changed)
            assert.same({ 2 }, bookings(traded).Changed)
            assert.same({ "A3", "A1" }, { house:grants "ticket 41".seat, house:grants "ticket cy".seat })
            assert.same({ 6750, 0 }, { reported("sales", "ticket_prices"), reported("owed", "owed") })
        end)

        local function from(source, rows, set) return bookings(rows, set, false, { source = source }) end
        local CY = "1002,1,B1,25.00,cy-1,Cy,cy@example.org,paid\n"

        for _, source in ipairs { "agency", false } do
            it("tells another seller's order from one with its number, from the source " .. tostring(source), function()
                assert.is_nil(from(source or nil, (CY:gsub("paid", "cancelled"))).Removed)
                assert.same({ 1 }, from(source or nil, CY)["New entries"])
                assert.same({ 1 }, from(source or nil, (CY:gsub("B1", "B2"))).Changed)
                assert.same({ 1 }, bookings(ANN .. BOB:gsub("A3", "A4")).Changed)
                assert.same({ "A4", "B2" }, { house:grants "ticket bob-7".seat, house:grants "ticket cy-1".seat })
            end)
        end

        it("gives entries to the source that repeats them, and lets no other source end them", function()
            assert.same({ 2 }, from("web", ANN .. BOB).Unchanged)
            assert.same({ 1 }, from("agency", (CY:gsub("B1", "A3"))).Rejected)
            assert.is_nil(from("agency", "1002,1,B1,25.00,,,,paid\n", { missing = "remove" }).Removed)
            assert.same({ 1 }, from("web", ANN, { missing = "remove" }).Removed)
            assert.same({ "free", "booked" }, { house:status("A3", "1"), house:status("B1", "1") })
            import("gift-cards", "Code,Balance\n7,5", nil, false, { source = "web" })
            says(import("gift-cards", "Code,Balance\n7,9", nil, false, { source = "bar" }), "the source “web”")
        end)

        it("moves a ticket to its new date, also with a new barcode, unless it was used", function()
            local moved = ANN .. BOB:gsub("1,A3", "2,A3")
            says(bookings(moved, nil, true), "Bob, 1 A3). The file has: Bob, 2 A3")
            assert.same({ 1 }, bookings(moved)["Moved to another date"])
            house:refuses("scan bob-7 --event 1", { code = "DENIED" })
            local later = BOB:gsub("1,A3", "3,A3"):gsub("bob%-7", "bob-8") .. CY:gsub("1002,1", "7,2")
            house:grants "scan bob-7 --event 2"
            assert.same({ 1 }, bookings(later)["Kept as they are in Usher"])
            assert.equal("free", house:status("A3", "3"))
            house:grants "scan bob-7 --event 2 --undo"
            bookings(later)
            assert.same({ "free", "booked" }, { house:status("A3", "2"), house:status("A3", "3") })
        end)

        it("asks about a barcode that is valid at an event which the file lacks", function()
            local moved = BOB:gsub("1,A3", "2,A3")
            assert.is_false(bookings(moved, nil, false, { is_strict = true }).written)
            bookings(moved, { elsewhere = "remove" })
            says(bookings(BOB), "imported for event 2")
            assert.same({ "booked", "booked" }, { house:status("A3", "1"), house:status("A3", "2") })
        end)

        it("keeps an order whose new seats are taken", function()
            house:grants "book 1 cy A8"
            assert.same({ 1 }, bookings(ANN .. BOB:gsub("A3", "A8")).Rejected)
            assert.equal("A3", house:grants "scan bob-7 --event 1".ticket.seat)
        end)

        it("removes what the file lacks only on request, and only at the file's events", function()
            bookings "2001,2,A1,30.00,di,Di,di@example.org,paid\n"
            local preview = bookings(ANN:gsub("A2", "A5"), nil, true)
            assert.matches("2: Changed: order %w+ %(1001, Ann, 1 A1, A2%)", preview.text)
            assert.matches("not in this file: order %w+ %(1002, Bob, 1 A3%)", preview.text)
            says(bookings(ANN), "Entries of earlier imports that this file lacks: 1")
            assert.same({ 1 }, bookings(ANN, { missing = "remove" }).Removed)
            assert.same({ "free", "booked" }, { house:status("A3", "1"), house:status("A1", "2") })
        end)

        for name, change in pairs {
            scanned = "scan bob-7 --event 1", admitted = "admit ORDER", reissued = "reissue ORDER",
            given = "give ORDER cy", cancelled = "cancel ORDER", erased = "forget CUSTOMER",
            ["charged back"] = "refund ORDER 100 --method cash", annotated = "add-note ORDER hello",
        } do
            it("neither overwrites nor takes back an order that was " .. name, function()
                local id = order_of "bob-7"
                house:grants((change:gsub("ORDER", id):gsub("CUSTOMER", house:grants("order " .. id).customer)))
                local function shown()
                    local order = house:grants("order " .. id)
                    order.index = nil
                    return order
                end
                local before = shown()
                assert.same({ 1 }, bookings(ANN .. BOB:gsub("A3", "A4"))["Kept as they are in Usher"])
                local undone = undo "bookings"
                assert.same({ 1, 1, before }, { undone.removed, undone.kept, shown() })
            end)
        end

        it("leaves nothing behind when it is taken back, and can then be made again", function()
            local id = order_of "41"
            house:grants "scan 41 --event 1"
            house:grants "scan 41 --event 1 --undo"
            assert.same({ 0, 2 }, { undo("bookings", "2").removed, undo("bookings", "1").removed })
            house:refuses("order " .. id, { code = "NOTFOUND" })
            house:refuses("ticket 41", { code = "NOTFOUND" })
            assert.same({ 0, 0 }, { house:count("booked", "1"), reported("sales", "ticket_prices") })
            assert.same({ 2 }, bookings(ANN .. BOB)["New entries"])
        end)
    end)

    describe("of gift cards", function()
        local LONG = "K7Q2-M9XD-4TRB-8WZC"
        local function cards(balance, ...)
            return import("gift-cards", ("Code,Initial value,Balance,Expires\n%s,50.00,%s,2026-12-31\n1001,20,15.00,\n"
                .. "1002,20,0.00,\n"):format(LONG, balance), ...)
        end
        local function card(code) return house:grants("codes " .. code)[1] end

        it("makes the balances liabilities, and keeps what was spent", function()
            assert.same({ 2, 5500 }, cards "40.00"["Gift cards imported so far"])
            assert.same({ 1 }, cards "35.00".Changed)
            assert.equal(3500, house:grants(("codes %s --as-of %d"):format(LONG, house.now + 1))[1].left)
            assert.equal(0, house:as { guest = GUEST }:grants(("hold 1 %s A1 --code %s"):format(GUEST, LONG)).balance)
            assert.same({ 1 }, cards "30.00"["Kept as they are in Usher"])
            local undone = undo "gift-cards"
            assert.same({ 1, 1500 }, { undone.removed, card(LONG).left })
            assert.matches(card(LONG).code, undone.reasons[1], 1, true)
            house:refuses("codes 1001", { code = "NOTFOUND" })
        end)

        it("removes a card that the file lacks or that is empty now", function()
            cards "40.00"
            assert.same({ 1 }, cards "0.00".Removed)
            assert.same({ 1 }, import("gift-cards", "Code,Balance\n7,5", { missing = "remove" }).Removed)
            for _, code in ipairs { LONG, "1001" } do house:refuses("codes " .. code, { code = "NOTFOUND" }) end
        end)

        it("asks about an amount that may be the balance", function()
            local kind = require "features.imports.gift_cards_list"
            assert.equal("balance", require("usher.tables").read("Code,Value,Sisa\nA,50,20\n", kind).questions[1].field)
        end)

        it("leaves out a card that has expired", function()
            local file = "Code,Balance,Expires\n1,5,2020-01-31\n2,7,2099-01-31"
            assert.same({ 1, 700 }, import("gift-cards", file)["Gift cards imported so far"])
        end)

        it("takes a short code only at the counter, which can exchange it", function()
            says(cards "40.00", "Codes that are easy to guess: 1")
            local function answer(who, line)
                local order, rejection = who:run(line)
                return order and order.paid or rejection.message
            end
            assert.equal(0, answer(house:as { guest = GUEST }, ("hold 1 %s A1 --code 1001"):format(GUEST)))
            assert.equal(0, answer(house:as { access = "client" }, "hold 1 cy A2 --code 1001"))
            local cashier = house:as { staff_role = "cashier" }
            local order = cashier:grants "hold 1 di A3 --code 1001"
            assert.equal(1500, order.paid)
            cashier:refuses("exchange-gift-card 1001", { code = "CONFLICT" })
            house:grants("release " .. order.order)
            local new = cashier:grants "exchange-gift-card 1001"
            assert.same({ 0, 1500 }, { card "1001".left, new.left })
            assert.equal(1500, answer(house:as { guest = GUEST }, ("hold 2 %s A1 --code %s"):format(GUEST, new.code)))
            cashier:refuses("exchange-gift-card " .. LONG, { code = "CONFLICT" })
        end)

        it("takes long codes that count up for guessable, and overwrites no code of Usher's", function()
            house:grants "set-code GIFT-2026-0000-0002 gift-card --amount 700"
            local report = import("gift-cards", "Code,Balance\nGIFT-2026-0000-0001,5\nGIFT-2026-0000-0002,5\n")
            assert.same({ { 1 }, true, 700 },
                { report.Rejected, card "GIFT-2026-0000-0001".counter_only, card "GIFT-2026-0000-0002".left })
        end)
    end)

    it("lets a plugin take back only the orders that it has imported", function()
        house:install { ["plugin.lua"] = [[return plugin { name = "thief", usher = "0.5", needs = { tx = { "import" } },
            commands = require("usher.imports").commands { name = "loot", title = "Loot", unit = "Orders",
                fields = { { "order" } }, add = function(tx, id) return tx:order(id) end,
                entries = function(rows) return { { id = "1", line = 2, value = rows[1].order } } end } }]] }
        says(import("loot", "Order\n" .. house:grants "book 1 cy A1".order), "must return its imported order")
        assert.equal(0, undo "loot".removed)
    end)

    describe("of members", function()
        local function members(ends)
            return import("members", "Member number,Name,Email,Start date,End date\n"
                .. ("7,Ann,Ann@example.org,2025-07-01,%s\n8,Bob,,2025-01-20,2026-01-19\n"):format(ends)
                .. "9,Cy,cy@example.org,2024-01-01,2024-12-31\n10,Di,di@example.org,2026-06-01,2027-05-31\n")
        end
        local function until_day(customer)
            local ends_at = house:grants("member-account " .. customer).member_until
            return ends_at and os.date("!%F", ends_at // 1000)
        end
        before_each(function()
            house:install "lua/plugins/members"
            assert.same({ 3 }, members "2026-06-30"["Members imported so far"])
        end)

        it("gives them their periods and the discount, and keeps one who has used it", function()
            assert.same({ "2026-06-30", "2026-01-19" },
                { until_day "member-7", until_day "member-8", until_day "member-10" })
            assert.same({ 1 }, members "2026-07-31".Changed)
            assert.equal(1800, house:grants "book 1 member-7 A1".price)
            assert.same({ 1 }, members "2026-08-31"["Kept as they are in Usher"])
            assert.same({ 2, "2026-07-31" }, { undo "members".removed, until_day "member-7", until_day "member-8" })
        end)

        it("names those whom it changes, misses or keeps by their numbers, and removes on request", function()
            local file = "Number,Name,First day,Last day\n7,Ann,2025-07-01,2026-09-30\n"
            local preview = import("members", file, nil, true)
            says(preview, "2: Changed: 7")
            says(preview, "not in this file: 8")
            says(preview, "all stop being valid. Choose that only for a newer export")
            house:grants "book 1 member-7 A1"
            local report = import("members", file, { missing = "remove" })
            says(report, "2: Kept as it is: 7: it has been used")
            assert.same({ { 2 } }, { report.Removed, until_day "member-8" })
            assert.same({ "7: it has been used or changed in Usher" }, undo "members".reasons)
        end)

        it("gives the discount at the counter for a member's number", function()
            for seat, number in pairs { A1 = "8", A2 = "member-7" } do
                local order = house:grants(("hold 1 walk-%s %s"):format(seat, seat)).id
                house:refuses(("member-discount %s 99"):format(order), { code = "NOTFOUND" })
                house:grants(("member-discount %s %s"):format(order, number), { price = 1800 })
            end
        end)

        it("stops if two people share a number or an address", function()
            local head = "Number,Name,Email,Valid until\n1,Ed,ed@example.org,2027-01-31\n"
            for _, row in ipairs { "1,Flo,,2027-01-31", "1,Ed,flo@example.org,2027-01-31" } do
                says(import("members", head .. row), "3: Line 2 has “1” too")
            end
            says(import("members", "Name,Email,Valid until\nEd,e@example.org,2027-01-31\nFlo,e@example.org,2027-01-31"),
                "3: Line 2 has “e@example.org” too")
            assert.same({ 1 }, import("members", head .. "1,ED,,2028-01-31")["New entries"])
        end)

        it("leaves out those who are archived or no members", function()
            local report = import("members", "Number,Status,Archived,Valid until\n1,Active member,No,2027-01-31\n"
                .. "2,Active,Yes,2027-01-31\n3,Kein Mitglied,,2027-01-31\n")
            assert.same({ { 1 }, { 2 } }, { report["New entries"], report["Ended, unpaid or empty"] })
        end)

        it("lets a renewal follow the period, reminds in time, and brings no erased member back", function()
            house:grants [[set-item membership '{"name":"Friend","price":5000,"currency":"EUR"}']]
            house:grants(("confirm %s --method card"):format(house:grants "hold-membership member-8".order))
            assert.equal("2027-01-19", until_day "member-8")
            house:run_jobs()
            assert.same({}, house:sent_mail())
            house:at "2026-06-02"
            house:run_jobs()
            assert.same({ 1, "ann@example.org" }, { #house:sent_mail(), house:sent_mail()[1].to })
            assert.equal("2027-05-31", until_day "member-10")
            house:grants "memberships"
            house:grants "forget member-7"
            members "2026-09-30"
            assert.is_nil(until_day "member-7")
        end)
    end)

    describe("of subscribers", function()
        local FILE = "Series,Number,Name,Email,Row,Seat,Price,Barcode,Subscriber since\n"
            .. "Spring,1,Ann,ann@example.org,A,1,60.01,card-1,2009-05-01\nSpring,1,Ann,,A,2,60.00,card-2,2009-05-01\n"
            .. "spring,2,Bob,bob@example.org,B,1,60.00,card-3,2021-05-01\n"
        before_each(function()
            house:install "lua/plugins/subscriptions"
            house:grants "set-series s26 Spring 70 1 2"
            house:grants "set-series a26 Autumn 70 3 4"
            assert.same({ 6, 18001 }, import("subscribers", FILE)["Tickets imported so far"])
        end)

        it("books their seats on all dates, where the old card admits once each", function()
            for date = 1, 2 do
                assert.equal("A2", house:grants("scan card-2 --event " .. date).ticket.seat)
                house:refuses("scan card-2 --event " .. date, { code = "CONFLICT" })
            end
            house:refuses("scan card-2 --event 3", { code = "NOTFOUND" })
            assert.same({ 1, 1 }, { undo "subscribers".removed, #house:records("subscriptions", "subscription") })
            assert.same({ 0, 0 }, { reported("takings", "received"), #house:jobs() })
        end)

        it("puts their cards on the list of an offline door, and refuses a cancelled one as void", function()
            local file = FILE:gsub("\n", ",active\n"):gsub("since,active", "since,Status")
            import("subscribers", file .. "Spring,3,Cy,,B,2,60.00,card-4,,cancelled\n")
            for date = 1, 2 do house:refuses("scan card-4 --event " .. date, { code = "DENIED" }) end
            local verdict = offline_door()
            assert.same({ "valid", "valid", "void" }, { verdict "CARD-1", verdict "CARD-3", verdict "CARD-4" })
        end)

        it("changes, misses and removes them in a newer export", function()
            house:install "lua/plugins/members"
            local moved = FILE:gsub("B,1,60.00", "B,2,50.00")
            assert.matches("4: Changed: order %w+ %(2, Bob, 1 B1, B1%)", import("subscribers", moved, nil, true).text)
            assert.same({ 6, 17001 }, import("subscribers", moved)["Tickets imported so far"])
            assert.equal("B2", house:grants "ticket card-3 --event 2".seat)
            local without = FILE:gsub("spring,2.*", "")
            says(import("subscribers", without, nil, true), "not in this file: order ")
            assert.same({ 1 }, import("subscribers", without, { missing = "remove" }).Removed)
            assert.same({ "free", 1 }, { house:status("B2", "2"), #house:records("subscriptions", "subscription") })
            assert.equal(1, undo "subscribers".removed)
            assert.same({ {}, {} }, { house:records("subscriptions", "subscription"), house:records("members", "use") })
        end)

        it("stops if two people share a number, or if the file has another series than is set", function()
            says(import("subscribers", (FILE:gsub("spring,2", "spring,1"))), "4: Line 2 has “1” too")
            says(import("subscribers", (FILE:gsub("spring", "Spring")), { series = "a26" }), "another series")
        end)

        it("names their series in the mails about a cancellation and a refund", function()
            house:install "lua/plugins/mail"
            local order = order_of "card-3"
            for _, line in ipairs { "cancel %s", "refund %s --method transfer" } do
                house:grants(line:format(order))
                house:advance "10m"
            end
            assert.equal(2, #house:sent_mail())
            for _, mail in ipairs(house:sent_mail()) do assert.matches("Spring", mail.subject) end
        end)

        it("takes standing places and ticket types, which a renewal keeps", function()
            for _, line in ipairs { "s26 Spring %s 1 2", "a26 Autumn %s 3 4" } do
                house:grants("set-series " .. line:format "'default=70; default/child=20'")
            end
            import("subscribers", "Series,Number,Name,Section,Ticket type,Quantity,Total,Barcode\n"
                .. "Spring,7,Di,Pit,Child,2,40.00,kids\nSpring,7,Di,Pit,Adult,1,70.00,di\n")
            assert.same({ seat = "PIT", type = "child" }, house:grants "scan kids --event 2".ticket)
            house:grants "open-renewal a26 s26 2026-05-31"
            house:run_jobs()
            assert.equal(11000, house:grants("subscription " .. order_of "di").next.price)
        end)

        it("gives them the right to renew, with their seniority", function()
            house:grants "open-renewal a26 s26 2026-05-31"
            house:run_jobs()
            local claims = house:records("subscriptions", "claim")
            table.sort(claims, function(a, b) return a.since < b.since end)
            assert.same({ "A1 A2", "2009", "B1" },
                { claims[1].seats, os.date("!%Y", claims[1].since // 1000), claims[2].seats })
            assert.equal("blocked", house:status("A1", "3"))
            assert.equal(2, undo "subscribers".kept)
        end)
    end)
end)
