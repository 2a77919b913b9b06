-- Tests `add-guests`, which turns a list of names into free tickets.
local test = require "usher.test"

local HALL = [[{"rows":[{"row":"A","seats":6}],"areas":[{"name":"PIT","capacity":900,"category":"pit"}]}]]

describe("a guest list", function()
    local house
    local function add(list, ...) return { "add-guests", "e", list, ... } end
    local function read(list, ...)
        local rows = {}
        for i, guest in ipairs(house:grants(add(list, "--dry-run", ...)).guests) do
            rows[i] = { guest.name, guest.count, guest.email }
        end
        return rows
    end

    before_each(function()
        house = test.house { policy = "return policy { price = function() return 2000 end }", rows = { "A: .." } }
        house:grants { "add-event", "e", HALL, "--currency", "EUR" }
    end)

    it("becomes orders that nobody pays for, with their names and addresses", function()
        local list = "Ann Baker, 2, ann@example.org\nThe Choir;12"
        local preview = house:grants(add(list, "--dry-run"), { tickets = 14 })
        assert.same({}, house:grants "guest-list e")
        local added = house:grants(add(list), { tickets = 14 })
        local ann, choir = table.unpack(house:grants "guest-list e")
        assert.same({ "Ann Baker", "ann@example.org", 2, 0 }, { ann.name, ann.email, ann.places, ann.balance })
        assert.same({ { event = "e", seat = "PIT", count = 12 } }, choir.seats)
        assert.same({ preview.guests[1].seats, ann.order }, { ann.seats, added.guests[1].order })
        assert.are_not.equal(ann.customer, choir.customer)
        house:grants("event-totals e", { tickets = 14, paid = 0 })
        house:grants({ "cancel", ann.order }, { status = "cancelled" })
    end)

    it("can be for several dates, with one order for each party", function()
        house:grants { "add-event", "f", HALL, "--currency", "EUR" }
        house:grants "book f bob A1..A4"
        house:refuses(add("Ann, 3", "--also", "f", "--category", "default"), { code = "TAKEN", message = "event f" })
        local ann, choir = table.unpack(house:grants(add("Ann +1\nChoir, 12", "--also", "f", "--also", "e"),
            { tickets = 28 }).guests)
        assert.same({ { event = "e", seat = "PIT", count = 12 }, { event = "f", seat = "PIT", count = 12 } },
            choir.seats)
        assert.equal(4, #ann.seats)
        house:grants("event-totals e", { bookings = 2, tickets = 14, paid = 0 })
    end)

    it("may be typed, or copied from a spreadsheet with its headings", function()
        assert.same({ { "Zoë Baker", 3, "z@example.org" }, { "Bob", 1 } },
            read "Vorname\tNachname\tAnzahl\tE-Mail\r\nZoë\tBaker\t3\tz@example.org\r\n\r\nBob\t\t\t\r\n")
        assert.same({ { "Ann", 2 }, { "Baker, Cy", 4 }, { "Di", 1, "di@example.org" }, { "Blink 182", 1 },
            { "Ed", 2 } }, read 'Ann +1\n"Baker, Cy",4\nDi <di@example.org>\nBlink 182, 1\nEd; 2')
    end)

    it("may be the addresses of a mail, however a mail program writes and separates them", function()
        local names = { ["Ann Lee "] = "Ann Lee", ["Ann Lee"] = "Ann Lee", ['"Ann Lee" '] = "Ann Lee",
            ["'Ann Lee' "] = "Ann Lee", ['"Lee, Ann; Dr."'] = "Lee, Ann; Dr.", ["\"'Ann Lee'\" "] = "Ann Lee",
            ['"Lee, Ann"\u{a0}'] = "Lee, Ann",
            ['"Ann \\"Al\\" Lee" '] = 'Ann "Al" Lee' }
        for written, name in pairs(names) do
            local entry, guest = written .. "<a@example.org>", { name, 1, "a@example.org" }
            for _, gap in ipairs { ",", ", ", "; ", ",\r\n ", "\n" } do
                assert.same({ guest, guest }, read(entry .. gap .. entry))
                assert.same({ guest, guest }, read("To: " .. (entry .. gap):rep(2)))
            end
            assert.same({ { name, 3, guest[3] }, { name, 2, guest[3] } }, read(entry .. ", 3\n" .. entry .. " +1"))
        end
        assert.same({ { "Lee, Ann", 1, "a@example.org" }, { "Fox, Bo", 1, "b@example.org" } },
            read "Lee, Ann <a@example.org>; Fox, Bo <b@example.org>")
        assert.equal(200, #read(("Ann Lee <a@example.org>, "):rep(200)))
        for _, nameless in ipairs { "b@example.org", "<b@example.org>", '"b@example.org" <b@example.org>' } do
            house:refuses(add("Cy\nAnn <a@example.org>, " .. nameless),
                { reason = "guest_line", values = { line = 2 } })
        end
    end)

    it("takes neither a mail's label nor the marks around an address for part of a name", function()
        local guests = { { "Ann", 1, "a@example.org" }, { "Bo", 1, "b@example.org" } }
        for _, label in ipairs { "TO: ", "To:\t", "bcc:", "An: ", "Kopie: ", "À\u{a0}: ", "Cci : ", "Para: " } do
            assert.same(guests, read(label .. "Ann <a@example.org>; Bo <b@example.org>"))
        end
        for _, address in ipairs { "< a@example.org >", "<a@example.org<mailto:a@example.org>>",
            "<a@example.org <mailto:a@example.org>>" } do
            assert.same(guests, read("Ann " .. address .. ", Bo <b@example.org>"))
        end
        assert.same({ { "Press: Ann", 1, "a@example.org" } }, read "Press: Ann <a@example.org>")
    end)

    it("counts companions however the plus is spaced, and asks about one without a number", function()
        assert.same({ { "Zoë (press)", 3 }, { "Bob", 2 }, { "Cy", 2, "cy+1@example.org" }, { "Di", 4 },
            { "Canal+", 1 }, { "Ed + Flo", 2 } },
            read "Zoë (press) + 2\nBob+1\nCy (+1) cy+1@example.org\nDi, + 3\nCanal+\nEd + Flo, 2")
        for _, line in ipairs { "Ed + Flo", "Ed +guest", "Ed + 1 + 1" } do
            house:refuses(add(line), { reason = "guest_number", values = { cell = line } })
        end
    end)

    it("is read as it was meant or rejected, wherever a number stands and whatever surrounds it", function()
        -- Each addition to the name has the number of tickets that its writer means.
        local additions = { ["+49 171 5550123"] = 1, ["+1 555 0123"] = 1, ["+491715550123"] = 1, ["(+44) 7700"] = 1,
            ["+33"] = 1, ["table 12"] = 1, ["19:30"] = 1, ["+2"] = 3, ["\u{ff0b}2"] = 3, ["+\u{a0}2"] = 3,
            ["plus 2"] = 3, ["plus two"] = 3, ["and guest"] = 2, ["& Bob"] = 2, x2 = 2, ["2x"] = 2, ["(2)"] = 2,
            ["2 tickets"] = 2, ["\u{d7}\u{ff12}"] = 2 }
        local guest_lines, accepted = require "features.box_office.guest_lines", 0
        for addition, meant in pairs(additions) do
            for _, gap in ipairs { " ", "\u{a0}", ": ", " - ", ", ", ";", "\t" } do
                for _, list in ipairs { "Ann Lee" .. gap .. addition, "Name\nAnn Lee" .. gap .. addition,
                    "Cy\n" .. addition .. gap .. "Ann Lee", "Name,Email\nAnn Lee" .. gap .. addition .. ",",
                    "Name|Notes\nAnn Lee|" .. addition } do
                    local is_read, parties = pcall(guest_lines.read, list, { columns = {} })
                    assert.equal(is_read and meant or "BADARG", is_read and parties[#parties].count or parties.code,
                        list)
                    accepted = accepted + (is_read and 1 or 0)
                end
            end
        end
        assert.is_true(accepted > 40)
    end)

    it("asks what each column is for that it does not know, and takes the answer", function()
        for _, heading in ipairs { "Begleitung", "Guests", "+1", "Extra tickets", "Table", "No", "" } do
            for _, name in ipairs { "Name", "Guest" } do
                local list = ("%s;%s\nAnn;4\nBob;"):format(name, heading)
                house:refuses(add(list), { reason = "guest_column", values = { line = 2, column = 2, cell = "4" } })
                assert.same({ { "Ann", 4 }, { "Bob", 1 } }, read(list, "--column=quantity=2"))
                assert.same({ { "Ann", 5 }, { "Bob", 1 } }, read(list, "--column=companions=2"))
                assert.same({ { "Ann", 1 }, { "Bob", 1 } }, read(list, "--ignore=2"))
            end
        end
        house:refuses(add "Wer;Tisch\nAnn;12", { reason = "guest_column", values = { column = 1 } })
        assert.same({ { "Ann", 1 } }, read("Wer;Tisch\nAnn;12", "--column=name=wer", "--ignore=tisch"))
        house:refuses(add "1\tAnn\n2\tBob", { reason = "guest_column", values = { line = 1, column = 1 } })
        assert.same({ { "Ann", 1 }, { "Bob", 1 } }, read("1\tAnn\n2\tBob", "--ignore=1"))
        house:refuses(add "Ann, Bob, Cy", { reason = "guest_column", values = { column = 2 } })
        house:refuses(add("Ann", "--column=seat=1"), { code = "BADARG", message = "no field" })
        house:refuses(add("Name,Tickets\nAnn,2", "--column=quantity=Karten"), { code = "BADARG", message = "Karten" })
    end)

    it("follows its headings, and takes no remark, sum or title for a guest", function()
        assert.same({ { "Ann", 2 }, { "Bob", 1, "b@example.org" }, { "Cy", 3 }, { "Di", 2 } }, read(
            'No.;Group;Name;Tickets;Remarks;Email\n1;x;Ann;2,00;"row 3,\nif free";\n2;;Bob;;7;b@example.org\n'
            .. ";;Cy;３\n;;Total;6\nDi +1", "--ignore=1", "--ignore=group", "--ignore=remarks"))
        assert.same({ { "Ann", 3 }, { "Bob", 1 } }, read "Vorname;Plus ones\nAnn;2\nBob;0")
        house:refuses(add "Guest,Tickets\nAnn,2\nTotal,4", { reason = "guest_total", values = { line = 3, count = 2 } })
        house:refuses(add "Press:\nAnn", { reason = "guest_line", values = { line = 1 } })
        for _, count in ipairs { "n/a", "about 2", "2E+00", "#DIV/0!", "1.000" } do
            house:refuses(add("Name\tTickets\nAnn\t" .. count), { code = "BADARG", values = { cell = count } })
        end
        for _, list in ipairs { "Gala, 5 May 2099\n\nName,Tickets\nAnn,1", "Gala 5 May 2099;;\nName\nAnn" } do
            house:grants(add(list, "--dry-run"), { tickets = 1, titles = { "Gala 5 May 2099" } })
        end
        house:refuses(add "Bob, 2\n\nName,Tickets\nAnn,2", { reason = "guest_headings", values = { line = 3 } })
    end)

    it("books nothing if a line is unclear or finds no room, and names that line", function()
        for reason, lines in pairs {
            guest_number = { "Bob, 0", "Bob, -1", "Bob, 1.5", "Bob, 101", "Bob +1, 2" },
            guest_total = { "Total: 3" },
            guest_column = { "2", "2, Bob", "Bob, two" },
            guest_email = { "Bob, bob@", "Bob, a@example.org, b@example.org" },
            guest_line = { '"Bob', "b@example.org", ("x"):rep(700) },
        } do
            for _, line in ipairs(lines) do
                house:refuses(add("Ann\n\n" .. line), { reason = reason, values = { line = 3 } })
            end
        end
        house:refuses(add " \n", { code = "BADARG" })
        house:refuses(add("Ann, 4\nBob, 4", "--category", "default"),
            { code = "TAKEN", values = { line = 2, count = 4 } })
        assert.same({}, house:grants "guest-list e")
    end)

    it("books only what is new when it is added again, and replaces tickets only on request", function()
        house:grants(add "Press, 1")
        local first = house:grants(add("Zoë Lee, 2, z@example.org\nBob\nBob\nCy\nDi", "--category=pit")).guests
        local again = house:grants(add "zoe  lee +1\nBob\nBob\nBob\nDi", { tickets = 1,
            left_over = { { name = "Cy", count = 1, id = first[4].order } } }).guests
        assert.same({ "repeated", first[1].order }, { again[1].already, again[1].order })
        house:grants { "admit", first[5].order }
        local changed = "Ed\nZoë Lee, 3\nDi, 2"
        house:refuses(add(changed), { code = "CONFLICT", values = { line = 2 } })
        house:grants(add(changed, "--earlier=keep"), { tickets = 1 })
        local _, zoe, di = table.unpack(house:grants(add(changed, "--earlier=replace"), { tickets = 2 }).guests)
        assert.same({ "raised", "z@example.org", "raised" }, { zoe.already, zoe.email, di.already })
        house:grants("event-totals e", { tickets = 11 })
        house:grants { "cancel", first[4].order }
        house:grants { "add-event", "f", HALL, "--currency", "EUR" }
        house:grants(add("Cy\nEd", "--also=f"), { tickets = 3 })
        house:grants(add("Cy, 2", "--also=f", "--earlier=replace"), { tickets = 2 })
        house:grants("event-totals f", { tickets = 3 })
    end)

    local function replace(list, ...) return house:grants(add(list, "--earlier=replace", ...)).guests[1] end
    local function codes_of(guest)
        local codes = {}
        for i, ticket in ipairs(house:grants { "tickets", guest.order }.tickets) do codes[i] = ticket.code end
        return codes
    end

    for _, category in ipairs { "pit", "default" } do
        it("changes only the difference for a guest in the category " .. category, function()
            local first = replace("Ann, 2", "--category", category)
            local codes = codes_of(first)
            house:grants { "scan", codes[2] }
            local raised = replace "Ann, 4"
            assert.same({ "raised", first.order, 4 }, { raised.already, raised.order, #codes_of(raised) })
            for _, place in ipairs(raised.seats) do assert.equal(category == "pit", place.seat == "PIT") end
            house:grants({ "order", first.order }, { price = 0, balance = 0 })
            house:refuses({ "scan", codes[2] }, { reason = "already_admitted" })
            local last = codes_of(raised)[4]
            house:grants { "scan", last }
            assert.same({ codes[1], codes[2], last }, codes_of(replace "Ann, 3"))
            local kept = replace "Ann, 1"
            assert.same({ "kept", "used" }, { kept.already, kept.kept_because })
            replace "Ann, 5"
            assert.same({ codes[2], last }, codes_of(replace "Ann, 2"))
            house:grants({ "order", first.order }, { price = 0, balance = 0 })
            house:grants("event-totals e", { tickets = 2, admitted = 2 })
        end)
    end

    it("cancels nothing of an order that has a payment", function()
        house:grants { "add-seats", replace("Ann, 2", "--category=pit").order, "PIT*1", "--method=cash" }
        assert.equal("repeated", replace "Ann, 2".already)
        assert.equal("paid", replace "Ann, 1".kept_because)
        house:grants({ "order", replace "Ann, 4".order }, { price = 2000, balance = 0 })
    end)

    for _, change in ipairs { "give ORDER bob", "forget CUSTOMER", "split ORDER PIT", "cancel ORDER PIT",
        "move ORDER e:PIT*2 f:PIT*2", "set-contact ORDER --name Bob --email bob@example.org" } do
        it("gives no further tickets after " .. change, function()
            house:grants { "add-event", "f", HALL, "--currency", "EUR" }
            local id = replace("Mo Lee, 2, mo@example.org", "--category=pit").order
            house:grants((change:gsub("%u+", { ORDER = id, CUSTOMER = house:grants("order " .. id).customer })))
            local before = house:grants "guest-list e"
            house:grants(add "Mo Lee, 2, mo@example.org", { tickets = 0 })
            assert.equal("changed", replace "Lee Mo, 3, mo@example.org".kept_because)
            assert.same(before, house:grants "guest-list e")
            house:grants(add "Mo Lee, 2\nDi", { tickets = 1 })
        end)
    end

    it("gives no further tickets at the date that a guest has moved to, while they are there", function()
        house:grants { "add-event", "f", HALL, "--currency", "EUR" }
        local id = replace("Mo, 2", "--category=pit").order
        house:grants { "move", id, "e:PIT*2", "f:PIT*2" }
        house:grants("add-guests f Mo+1", { tickets = 0 })
        house:grants { "move", id, "f:PIT*2", "e:PIT*2" }
        house:grants("add-guests f Mo+1", { tickets = 2 })
        assert.equal("raised", replace "Mo, 3".already)
    end)

    it("adds places of another category only on request", function()
        replace "Ann, 6"
        house:refuses(add("Ann, 7", "--earlier=replace"), { code = "TAKEN" })
        assert.equal("PIT", replace("Ann, 7", "--category=pit").seats[7].seat)
    end)

    it("keeps the tickets and check-ins of a guest whose address has changed", function()
        local first = replace("Ann, 2, a@example.org", "--category=pit")
        local codes = codes_of(first)
        house:grants { "scan", codes[1] }
        local changed = replace "Ann, 2, b@example.org"
        assert.same({ "readdressed", true, first.seats }, { changed.already, changed.new_address, changed.seats })
        assert.same(codes, codes_of(changed))
        house:grants("event-totals e", { tickets = 2, admitted = 1 })
        assert.equal("repeated", replace "Ann, 2, b@example.org".already)
    end)

    it("recognises a name in another order, unless the list also has it as it was", function()
        replace "Eva Lang, 2"
        for _, list in ipairs { '"Lang, Eva",2', "Name;Tickets\nLang, Eva;2", "LANG Éva +1",
            "Nachname;Vorname;Anzahl\nLang;Eva;2" } do
            assert.equal("Eva Lang", house:grants(add(list), { tickets = 0 }).guests[1].earlier_name)
        end
        assert.is_nil(house:grants(add "Lang Eva, 2\nEva Lang, 2", { tickets = 2 }).guests[1].already)
    end)

    it("may have 200 names", function()
        house:grants { "add-event", "big", (("ABCDEFGHIJKLMNOPQRST"):gsub(".", "%0 1-50\n")), "--currency", "EUR" }
        house:grants({ "add-guests", "big", ("Ann, 2, ann@example.org\n"):rep(200) }, { tickets = 400 })
        house:grants({ "add-guests", "big", ("Ann, 2\n"):rep(180) .. ("Ann, 3\n"):rep(20), "--earlier=replace" },
            { tickets = 20 })
        house:grants({ "add-guests", "big", "No,Name,Tickets,Email\n" .. ("7,Ann,2,ann@example.org\n"):rep(200),
            "--ignore=no", "--earlier=add" }, { tickets = 400 })
        house:refuses(add(("Ann\n"):rep(201)), { code = "LIMIT" })
    end)
end)
