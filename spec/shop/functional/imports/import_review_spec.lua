-- Labels: slow
--- A person decides about each column, sees what the entries would do, and states the totals. Programs need not.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local terminal = require "spec.support.terminal"

--- For each kind, a file with a column that Usher does not know, its totals, and what the preview must say.
local KINDS = {
    { "bookings", "Order,Event,Seat,Price,Barcode,Status,Memo\n71,show-1,A1,25.00,4001,paid,x y\n"
        .. "71,show-1,A2,12.50,4002,paid,x y\n72,show-1,A3,9.00,4003,refunded,x y\n", count = 2, sum = "37.50",
        says = "%(71%) is fully paid, with €37.50. It admits 2 to Show on 1 May 2099, 19:30.*left out" },
    { "gift-cards", "Code,Balance,Memo\nG1,5.00,x y\nG2,6.00,x y\nG3,7.00,x y\nG4,8.00,x y\nG5,6250.00,x y\n",
        count = 5, sum = "6,276.00", says = "G1 pays €5.00.*G3 pays[^\n]*\nThe card G5 pays €6250.00. It never" },
    { "codes", "Code,Percent,Memo\nHALF,50,x y\nALL,100.0,x y\n", "--set=list=Old", "--set=kind=voucher", count = 2,
        says = "HALF, a ticket of 40.00 costs 20.00.*ALL makes a ticket of 40.00 free.*at every event" },
    { "dates", "Date,Memo\n2099-06-01 19:30,x y\n", "--set=production=show", count = 1,
        says = "show gets a date that starts on 1 June 2099, 19:30 %(UTC%)" },
    { "members", "Email,Valid until,Memo\nann@example.org,2098-12-31,x y\n", count = 1,
        says = "ann@example.org is a member.* until 31 December 2098" },
    { "subscribers", "Series,Name,Seats,Price,Memo\nspring,Di,A5 A6,80.00,x y\n", count = 1, sum = "80",
        says = "%(Di%) is fully paid, with €80.00" },
    { "statement", "Date,Amount,Memo\n2026-01-13,8.50,x y\n2026-01-14,-1.00,x y\n", count = 1, sum = "8,50" },
}

describe("the review of an import", function()
    local c
    setup(function()
        c = cluster.new { n = 1 }
        c:must(1, "add-chart", "hall", "A 1-9")
        c:must(1, "set-price-list", "show", '{"currency":"EUR","prices":{"default":"40"}}')
        c:must(1, "add-production", "show", "--title", "Show", "--chart", "hall", "--zone", "UTC")
        c:must(1, "add-dates", "show", "2099-05-01 19:30", "2099-05-02 19:30")
        for _, name in ipairs { "members", "subscriptions" } do
            process.wait_for(name, 60, function() return c:call(1, "install-plugin", name, "--yes") end)
        end
        process.wait_for("the plugins run", 60, function()
            return c:call(1, "importer-members") and c:call(1, "importer-subscribers")
        end)
        c:must(1, "set-series", "spring", "Spring", "140", "show-1", "show-2")
    end)
    teardown(function() c:close() end)

    local function has_code(code) return c:call(1, "codes", code) ~= nil end

    for _, case in ipairs(KINDS) do
        it("needs a word on each column, and equal totals, for " .. case[1], function()
            local function words(...)
                local all = { "import", table.unpack(case) }
                return table.unpack(table.move({ ... }, 1, select("#", ...), #all + 1, all))
            end
            local function refusal(...) return select(2, c:call(1, words("--write", ...))) end
            local usual, texts = c:must(1, words()), {}
            assert.same({ { "Memo" }, {} }, { usual.unused, usual.questions })
            for i, one in ipairs(usual.consequences) do texts[i] = one.message.en end
            assert.matches(case.says or "^$", table.concat(texts, "\n"))
            assert.matches("^BADARG .*not used: 'Memo'", refusal("--strict", "--without-totals"))
            assert.matches("^BADARG .*count or sum is missing", refusal("--strict", "--ignore=memo"))
            assert.matches("^BADARG .*counts 9, but Usher counts " .. case.count, refusal "--count=9")
            assert.matches(case.sum and "^BADARG .*sum is 0.01" or "^BADARG .*no amounts", refusal "--sum=0.01")
            assert.same(usual.totals, c:must(1, words()).totals)
            assert.is_true(c:must(1, words("--strict", "--ignore=memo", "--write", "--count=" .. case.count,
                case.sum and "--sum=" .. case.sum)).written)
        end)
    end

    it("says what an order still owes", function()
        local reading = c:must(1, "import", "bookings", "Order,Event,Seat,Price,Outstanding\n9,show-2,A9,30.00,10.00\n",
            "--set=owing=per-order")
        assert.matches("costs €30.00, of which €10.00 is still owed", reading.consequences[1].message.en)
    end)

    it("compares the sum of each currency, and counts no entry that Usher would reject", function()
        c:must(1, "set-code", "OURS", "gift-card", "--amount", "700")
        local function import(...)
            return c:call(1, "import", "gift-cards", "Code,Balance,Currency\nE1,5.00,EUR\nU1,7.00,USD\nOURS,9.00,EUR\n",
                "--strict", "--write", ...)
        end
        assert.matches("counts 3, but Usher counts 2", select(2, import "--count=3"))
        assert.matches("sum is missing", select(2, import("--count=2", "--sum=5")))
        assert.matches("not a clear amount", select(2, import("--count=2", "--sum=five")))
        assert.is_false(has_code "E1")
        assert(import("--count=2", "--sum=7 USD", "--sum=5 EUR"))
    end)

    it("sees a value far down or in a row that has ended, and asks a source only about new columns", function()
        local rows = { "Code,Status,Late,Fee (%),Gone" }
        for i = 1, 300 do rows[i + 1] = ("L-%d,active,,x y,"):format(i) end
        local function asked(file, ...)
            return (c:must(1, "import", "codes", file, "--strict", ...).questions[1] or {}).columns
        end
        assert.same({ 3, 4, 5 }, asked(table.concat(rows, "\n") .. "\nL-0,active,x y,,\nM-0,expired,,,x y\n",
            "--set=list=L", "--set=kind=access", "--ignore=9"))
        assert.is_nil(asked("Code,Fee (%)\nL-1,x y\n", "--set=list=L", "--set=kind=access", "--ignore=2", "--save=s"))
        assert.same({ 2 }, asked("Code,Scope (*),Fee (%)\nL-1,x y,x y\n", "--source=s"))
    end)

    it("asks again about a column that was set aside while it was constant", function()
        local function asked(rows, ...)
            return (c:must(1, "import", "gift-cards", "Code,Balance,Xa,Xb,Xc\n" .. rows, "--strict", ...).questions[1]
                or {}).columns
        end
        assert.is_nil(asked("K1,5,0,,a\nK2,5,0,,b\n", "--ignore=3", "--ignore=4", "--ignore=5", "--save=k"))
        assert.is_nil(asked("K1,5,0,,c\n", "--source=k"))
        assert.same({ 3, 4 }, asked("K1,5,0,,c\nK2,5,7,y,d\n", "--source=k"))
        assert.same({ 4 }, asked("K1,5,7,y,c\n", "--source=k", "--ignore=XA"))
    end)

    it("finds an order by its old number, also a free one", function()
        c:must(1, "add-event", "old", "A 1-3", "--currency=EUR")
        c:must(1, "import", "bookings", "Order,Event,Seat,Price,Name\nTX-70412,old,A1,0,Ann Weir\n", "--write")
        assert.equal("Ann Weir", c:must(1, "search", "tx-70412")[1].name)
        assert.same({}, c:must(1, "search", "TX-70412", "--event=show-1"))
    end)

    it("shows a person each unused column with its rows, and does not guess what it is", function()
        local file = ("Event,Date,Order,Seat,Price,Reporté au\n@,C1,A1,9.00,\n@,C2,A2,9.00,2099-05-03 20:00\n"
            .. "@,C3,A3,9.00, \nExported by Ann"):gsub("@", "Show,2099-05-02 19:30")
        assert.equal("unused", c:must(1, "import", "bookings", file).questions[1].about)
        local reading = c:must(1, "import", "bookings", file, "--strict")
        local column = reading.columns[6]
        assert.same({ 1, "aside" }, { #reading.questions, reading.questions[1].about })
        assert.same({ 1, 2, { { cell = "2099-05-03 20:00", line = 3, entry = "C2" },
            { cell = "", line = 2, entry = "C1" }, { cell = "", line = 4, entry = "C3" } } },
            { column.filled, column.blank, column.samples })
    end)

    it("says that the price of a subscription is for all dates", function()
        local titles = {}
        for _, field in ipairs(c:must(1, "import", "subscribers", KINDS[6][2]).fields) do
            titles[field.name] = field.title and field.title.en
        end
        assert.matches("for all dates.*for all dates", titles.price .. titles.unit_price)
    end)

    it("knows more headings, and takes no other number for a member's", function()
        local function fields(...)
            local names = {}
            for i, column in ipairs(c:must(1, "import", ...).columns) do names[i] = column.field or "-" end
            return table.concat(names, " ")
        end
        assert.equal("code amount uses", fields("codes", "Code;Réduction;Utilisations max\nP27;10 %;100\n"))
        assert.equal("code amount uses", fields("codes", "Code;Rabatt;Max. Einlösungen\nF5;5,00 €;60\n"))
        assert.equal("code percent", fields("codes", "Code de réduction;Taux de réduction\nPRINT27;10,00\n"))
        local members = "%s;E-mail;Date de fin\n6301;di@example.org;13/09/2098\n"
        for _, other in ipairs { "Numéro", "Numéro de téléphone", "Numéro de rue", "Numéro de commande" } do
            assert.equal("- email ends", fields("members", members:format(other)), other)
        end
    end)

    it("describes no voucher that lacks its discount, and asks for a currency in words that the page knows", function()
        local function codes(file) return c:must(1, "import", "codes", file, "--set=list=L", "--set=kind=voucher") end
        local reading = codes "Code,Memo\nV-1,x y\n"
        assert.same({ 1, {} }, { #reading.problems, reading.consequences })
        assert.matches("as in currency=EUR", codes "Code,Amount\nV-1,5.00\n".problems[1].message.en)
    end)

    it("counts a statement's references as used", function()
        local file = "Date,Payer,Reference,Amount\n2026-01-13,Ann Lee,INV-000001,8.00\n"
        assert.same({ 2 }, c:must(1, "import", "statement", file, "--strict").questions[1].columns)
    end)

    it("asks about a zone's abbreviation, and asks only a person about an amount in another currency", function()
        for _, case in ipairs {
            { "statement", "Date,Amount,Currency\n2026-01-13,-90.00 $,EUR\n2026-01-14,5.00 €,EUR\n",
                says = "'%-90.00 %$' is not an amount in EUR", answer = "--set=signs=ignore", is_advice = true },
            { "dates", "Production,Date,Timezone\nshow,2099-07-01 12:00,EST\n", says = "'EST' is not a time zone",
                answer = "--value=time_zone:EST=America/New_York", means = "16:00 %(UTC%)" },
        } do
            local function read(...) return c:must(1, "import", case[1], case[2], ...) end
            local usual, strict, answered = read(), read "--strict", read("--strict", case.answer)
            assert.same({ case.is_advice and 0 or 1, 1, 0 },
                { #usual.questions, #strict.questions, #answered.questions })
            assert.matches(case.says, case.is_advice and usual.notes[1].message.en or usual.questions[1].label.en)
            assert.matches(case.says, strict.questions[1].label.en)
            if case.means then assert.matches(case.means, answered.consequences[1].message.en) end
        end
    end)

    it("still finds the debits by a running balance that is set aside", function()
        local file = "Date,Amount,Xyz\n2026-01-13,8.00,108.00\n2026-01-14,3.00,105.00\n2026-01-15,2.00,107.00\n"
        local reading = c:must(1, "import", "statement", file, "--strict", "--ignore=xyz")
        assert.same({ { sum = "2.00" } }, reading.control.sums)
    end)

    describe("at a terminal", function()
        local screens = {}
        after_each(function()
            for _, screen in ipairs(screens) do screen:close() end
            screens = {}
        end)
        local function start(...)
            screens[#screens + 1] = terminal.start({ cluster.usher, ... },
                { dir = c.dir, width = 160, height = 80, env = { USHER_ADDR = c:addresses(), HOME = c.dir } })
            return screens[#screens]
        end
        local function cards(text, ...)
            cluster.write(c.dir .. "/cards.csv", text)
            return start("import", "gift-cards", "@" .. c.dir .. "/cards.csv", "--set=currency=EUR", "--write", ...)
        end
        local function answer(screen, ...)
            for i = 1, select("#", ...), 2 do
                screen:wait((select(i, ...)))
                screen:line((select(i + 1, ...)))
            end
            return screen
        end

        it("asks about the columns and the totals, and remembers the columns", function()
            local file = "Code,Balance,Memo,Shop\nT1,62.50,x y,x z\n"
            local shown = answer(cards(file), "do not matter", "3", "does: 3\n\nA column", ""):wait "[ended 1]"
            assert.matches("T1 pays €62.50.*4  Shop, in 1 of 1 rows:.*%-%-column FIELD=4", shown)
            assert.matches("sum is 0.62 EUR", answer(cards(file, "--save=till"), "do not matter", "all",
                "Is that right", "y",
                "counts them", "1", "Their sum", "0.62"):wait "[ended 2]")
            assert.is_false(has_code "T1")
            shown = answer(cards("Code,Balance,Memo,Desk,Shop\nT1,62.50,x y,x w,x z\n", "--source=till"),
                "do not matter", "4", "Is that right", "y", "counts them", "1", "Their sum", "62,50"):wait "[ended 0]"
            assert.matches("not used:\n  4  Desk, in 1 of 1 rows:\n +x w %(line 2, T1%)\nCluster: [^\n]*\nWhich", shown)
            answer(cards("Code,Balance,Memo,Desk,Shop\nT2,1.00,x y,x w,x z\n", "--source=till"),
                "Is that right", "y", "counts them", "none", "Their sum", "none"):wait "[ended 0]"
            assert.same({ true, true }, { has_code "T1", has_code "T2" })
        end)

        it("takes a field for an answer, and needs a yes before it replaces an order", function()
            c:must(1, "add-event", "debts", "A 1-3", "--currency=EUR")
            local function bookings(seat, ...)
                cluster.write(c.dir .. "/b.csv", ("Order,Seat,Price,To collect\n11,%s,20.00,5.00\n"):format(seat))
                return start("import", "bookings", "@" .. c.dir .. "/b.csv", "--without-totals", "--write", ...)
            end
            local shown = answer(bookings("A1", "--set=event=debts", "--save=debts"), "do not matter", "not 4",
                "'not' is not an answer", "debt=4", "'debt=4' is not", "owed = 4", "Type a setting", "owing=per-row")
                :wait "[ended 0]"
            assert.matches("The fields are order.*edit the file", shown)
            assert.equal(1500, c:must(1, "event-totals", "debts").paid)
            assert.matches("debts A1%). The file has: debts A2.*Changed: 1",
                answer(bookings("A2", "--source=debts"), "Is that right", ""):wait "[ended 1]")
            assert.equal("A1", c:must(1, "search", "11", "--event=debts")[1].seats[1].seat)
        end)

        it("asks nothing with --yes", function()
            assert.matches("Memo", cards("Code,Balance,Memo\nP1,5.00,x y\n", "--yes"):wait "[ended 0]")
            assert.is_true(has_code "P1")
        end)

        it("shows what a guest list does to an earlier one", function()
            c:must(1, "add-event", "gala", "A 1-9")
            c:must(1, "add-guests", "gala", "Ann, 2\nBob\nCy")
            cluster.write(c.dir .. "/guests.txt", "Ann, 3\nBob\nDi")
            assert.matches("different: Ann, 3 %(so far 2%).*repeated: Bob.*still valid: Cy", answer(
                start("add-guests", "gala", "@" .. c.dir .. "/guests.txt"), "other people", "replace"):wait "[ended 0]")
            assert.equal(6, c:must(1, "event-totals", "gala").tickets)
        end)

        it("asks in the console too", function()
            cluster.write(c.dir .. "/cards.csv", "Code,Balance,Memo\nC1,5.00,x y\n")
            answer(start "console", "connected to", ("import gift-cards @%s/cards.csv --set currency=EUR --write")
                :format(c.dir), "do not matter", "all", "Is that right", "y", "counts them", "1", "Their sum", "5")
                :wait "has been imported"
            assert.is_true(has_code "C1")
        end)
    end)
end)
