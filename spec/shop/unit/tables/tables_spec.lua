-- Labels: slow
--- The table reader reads what is clear, and asks about everything else.
require "usher.test"
local code_pages = require "base.tables.code_pages"
local tables = require "usher.tables"
local workbook = require "spec.support.workbook"

local SALES = { fields = { { "name", required = true }, { "price", required = true }, { "booked_at", required = true },
    { "status" }, { "quantity" }, { "barcode" }, { "email" }, { "ends" } } }
local HEADER = "name,price,booked_at"

--- Returns the questions as "about field", or the first problem's line, or else the rows.
local function outcome(text, choices, kind)
    local reading, rows = tables.read(text, kind or SALES, choices)
    local asked = {}
    for i, question in ipairs(reading.questions) do asked[i] = question.about .. " " .. (question.field or "") end
    return rows or asked[1] and table.concat(asked, ", ") or reading.problems[1].line
end

--- Returns a file with a further column. The price of a row is 20 times its number.
local function with(heading, ...)
    local lines = { HEADER .. "," .. heading }
    for i, cell in ipairs { ... } do lines[i + 1] = ("Ann,%d.00,2026-10-01,%s"):format(20 * i, cell) end
    return table.concat(lines, "\n")
end

local function column(rows, name)
    assert.is_table(rows)
    local values = {}
    for i, row in ipairs(rows) do values[i] = row[name] end
    return values
end

describe("the table reader", function()
    it("reads a percentage with any space before its sign", function()
        for _, space in ipairs { "", " ", "\u{a0}", "\u{2009}", "\u{202f}" } do
            assert.same({ { line = 2, name = "Ann", off = "7.5%" } },
                outcome("name;off\nAnn;7,5" .. space .. "%", nil, { fields = { { "name" }, { "off", "percent" } } }))
        end
    end)

    it("says why it cannot use a column that has the heading of a field", function()
        local function asked(text) return tables.read(text, require "features.productions.date_list").questions[1] end
        local serial = asked "Production,Start\nHamlet,47213.8125\n"
        assert.same({ "column", "date", { 2 } }, { serial.about, serial.field, serial.columns })
        assert.matches("'Start' .* '47213.8125' may be a spreadsheet's number for a day", serial.message)
        assert.matches("'Start' .* 'soon' is not a date", asked "Production,Start\nHamlet,soon\n".message)
        assert.matches("no rows", asked "Production,Start\n".message)
        assert.matches("no column has", asked "Production,Memo\nHamlet,soon\n".message)
    end)

    it("asks a person about what it only tells a program, unless an amount may be misread", function()
        local statement = require "features.online_payments.statement.formats"
        local function asked(text, kind, choices, is_strict)
            local reading = require("base.tables.reader").read(text, kind, choices, nil, is_strict)
            return reading.questions[1] and reading.questions[1].field or reading.notes[1] and "note"
        end
        for _, case in ipairs {
            { "price", "name,price at launch,booked_at\nAnn,9.50,2026-10-01", SALES, { columns = { price = "2" } } },
            { "balances", "Date,Amount,Balance\n2026-12-01,-4.00,96.00\n2026-12-02,5.00,110.00", statement,
                always = "balances" },
            { "balances", ":20:1\n:25:1\n:60F:C261115EUR0,\n:61:261116C4,NTRF\n:62F:C261116EUR5,\n-", statement },
        } do
            assert.same({ case.always or "note", case[1] },
                { asked(case[2], case[3], {}), asked(case[2], case[3], {}, true) })
            assert.not_equal(case[1], asked(case[2], case[3], case[4] or { set = { balances = "ignore" } }, true))
        end
    end)

    for _, case in ipairs {
        { "unused status", "Lage", "x", "cancelled" }, { "unused status", "Stufe", "approved", "maybe" },
        { "unused status", "Refunded on", "", "2026-10-02" }, { "unused status", "Paid", "yes", "no" },
        { "value status", "approval_status", "approved", "maybe" }, { "unused quantity", "Persons", "1", "3" },
        { "unused quantity", "Kpl", "1", "2", "3" }, { "unused ends", "Loppuu", "2027-01-01" },
        { "unused ends", "Valid until", "46568" },
    } do
        it(("asks about a column %s with %s"):format(case[2], case[#case]), function()
            local text = with(table.unpack(case, 2))
            assert.equal(case[1], outcome(text))
            assert.is_table(outcome(text, { ignore = { case[2] } }))
        end)
    end

    it("does not ask about columns that cannot matter", function()
        for _, case in ipairs { { "Age", "31", "45" }, { "Refunded", "no", "0.00" }, { "Home State", "CA", "NY" },
            { "Date of birth", "1980-01-01" }, { "Delivery status", "sent", "open" }, { "Row", "1", "2", "3" } } do
            assert.is_table(outcome(with(table.unpack(case))), case[1])
        end
    end)

    it("does not use the status of something else", function()
        for _, heading in ipairs { "Membership status", "Member status", "Adress-Status", "Mitgliedsstatus",
            "Card status", "Voucher status", "Gift card status", "Subscription status" } do
            local text = with("Status," .. heading, "Paid,Expired", "Paid,Active")
            assert.equal("unused status", outcome(text), heading)
            assert.same({ "valid", "valid" }, column(outcome(text, { ignore = { heading } }), "status"))
        end
        assert.same({ "ended" }, column(outcome(with("Buchungsstatus", "storniert")), "status"))
    end)

    it("takes the worst of several statuses, and understands a column of flags", function()
        local text = with("Order status,Refunded", "paid,no", "paid,yes", "waitlist,", "gold,")
        local choices = { columns = { status = "Refunded" }, values = { status = { GOLD = "valid" } } }
        assert.same({ "valid", "ended", "unpaid", "valid" }, column(outcome(text, choices), "status"))
    end)

    it("reads yes and no as a status only if the heading tells which of them counts", function()
        for heading, first in pairs { Valid = "valid", ["Is active"] = "valid", ["Gültig"] = "valid", Actif = "valid",
            Activo = "valid", Cancelled = "ended", Erstattet = "ended", ["Remboursé"] = "ended", Anulado = "ended",
            is_deleted = "ended", Revoked = "ended" } do
            for _, cells in ipairs { { "True", "False" }, { "yes", "no" }, { "1", "0" } } do
                local statuses = column(outcome(with(heading, table.unpack(cells))), "status")
                assert.same({ first, first == "valid" }, { statuses[1], statuses[2] ~= "valid" }, heading)
            end
        end
        for _, heading in ipairs { "Paid", "Disabled", "Customer deleted" } do
            assert.equal("unused status", outcome(with(heading, "True", "False")), heading)
        end
        for _, heading in ipairs { "Status", "Not cancelled", "Refundable", "Nicht storniert", "Stornierbar" } do
            local text = with(heading, "True", "False")
            assert.is_string(outcome(text), heading)
            assert.is_string(outcome(text, { columns = { status = heading } }), heading)
        end
    end)

    it("reads the headings of other systems", function()
        local kind = { fields = { { "order" }, { "date" }, { "booked_at" }, { "name" }, { "first_name" },
            { "last_name" }, { "price" }, { "status" }, { "barcode" } } }
        assert.same({ { line = 2, order = "7", booked_at = "2026-03-14", first_name = "Léa", last_name = "Roy",
            price = "8.00", status = "ended" } }, outcome("Référence commande;Date de la commande;Name;Prénom;"
            .. "Montant tarif;Montant code promo;Order cancelled\n7;14/03/2026;Roy;Léa;8,00;2,00;1", nil, kind))
        assert.equal("unused price, unused barcode", outcome("Order,Maksu,qr_code_url\n7,8.00,x7", nil, kind))
    end)

    describe("by contents", function()
        local TICKETS = { fields = { { "order" }, { "date", watch = false, scheduled = true }, { "price" },
            { "quantity" }, { "barcode" }, { "scanned" }, { "booked_at" }, { "name" }, { "first_name" },
            { "last_name" }, { "email" }, { "currency" } } }
        local function read(text, choices) return outcome(text, choices, TICKETS) end

        it("asks about what looks like a barcode, an order, a sale's date or a check-in", function()
            assert.equal("unused barcode", read "Price,Lippu\n5,UH4J-K2-9QXZ\n5,PL7M-A1-3RTE")
            assert.equal("unused order", read "Price,Tilaus\n5,2A7BQ9X\n5,2A7BQ9X\n5,8K1LM2P")
            assert.equal("unused booked_at", read "Price,Ostettu\n5,2026-03-13 20:25:38")
            assert.equal("unused scanned", read "Price,Paikalla\n5,yes\n5,no")
            assert.equal("unused scanned", read "Price,Order date,Tullut\n5,2026-03-01,2026-03-13 20:25:38")
            assert.is_table(read "Price,Newsletter,Wallet address,Hall\n5,yes,0x12345678,H100\n5,no,0x87654321,H100")
            assert.is_table(read "Price,Firm\n5,Company1Name\n5,Company2Name")
        end)

        it("takes a column whose cells fit and whose heading has a telling word", function()
            assert.same({ { line = 2, price = "5", order = "2A7", booked_at = "2026-03-13 20:25Z", scanned = true } },
                read "Price,Nº pedido,Paid date (UTC),Check-in\n5,2A7,2026-03-13 20:25,Sim")
        end)

        it("takes no tax, discount or ID for a quantity", function()
            assert.is_table(read "Price,Grundpreis\n32.00,32.00\n22.00,22.00")
            assert.is_table(read "amount,amount_tax,amount_discount,ticket_type_id\n100,10,0,1\n50,5,0,2")
        end)

        it("asks whether a price is for one ticket, unless its heading or its amounts say no", function()
            local kind = { fields = { { "quantity" }, { "price" }, { "unit_price" } } }
            assert.equal("price price", outcome("Qty,Ticket Price\n4,30\n1,25", nil, kind))
            assert.is_table(outcome("Qty,Ticket Price\n4,30", { columns = { unit_price = "2" } }, kind))
            assert.is_table(outcome("Qty,Ticket Price\n4,100\n1,25", nil, kind))
            assert.is_table(outcome("Qty,Total\n4,30", nil, kind))
            assert.equal("unused price", outcome("Qty,Erlös\n4,32\n1,8", nil, kind))
        end)

        it("asks about a column of names that Usher knows, unless it has only one", function()
            local kind = { fields = { { "event" }, { "price" } } }
            local options = { event = { { value = "lear" }, { value = "Faust" } } }
            local function questions(text)
                return require("base.tables.reader").read(text, kind, { set = { event = "lear" } }, options).questions
            end
            assert.matches("set to 'lear', but line 3", questions "Price,Esitys\n5,lear\n5,Faust"[1].message)
            assert.equal("Faust", questions "Price,Esitys\n5,lear\n5,Faust\n5,Old"[1].cell)
            assert.same({}, questions "Price,Esitys\n5,lear")
        end)

        it("takes a check-in from a status, and a status from a flag or from its cells", function()
            local kind = { fields = { { "price" }, { "status" }, { "scanned" } } }
            assert.same({ true }, column(outcome("Price,Status\n5,Checked In\n5,Attending", nil, kind), "scanned"))
            assert.equal("ended", outcome("5.00,CANCELLED\n5.00,CONFIRMED", nil, kind)[1].status)
            kind = { fields = { { "code" }, { "status" } } }
            assert.equal("unpaid", outcome("code,is_active\nA1,false", nil, kind)[1].status)
            assert.equal("unused status", outcome("code,voimassa\nA1,false\nA2,true", nil, kind))
        end)

        describe("in a language that it does not know", function()
            local CARDS = { fields = { { "code" }, { "amount" }, { "balance", watch = true }, { "ends" },
                { "status" } } }
            for _, case in ipairs {
                { "unused quantity", TICKETS, "Price,Jumlah\n9.40,1\n11.00,5\n11.00,5" },
                { "unused price", TICKETS, "Price,Dibayar\n20.00,15.00\n20.00,20.00" },
                { "unused price", TICKETS, "Price,Discount\n20.00,5.00\n20.00,0.00" },
                { "unused barcode, unused name", TICKETS, "Price,id_karcis,Pembeli\n5,1209,Farel\n5,1207,Riza" },
                { "unused currency", TICKETS, "Name,Price,Pinigai\nAnn,5,LTL\nBo,5,EUR" },
                { "unused debit", { fields = { { "credit", "money" }, { "debit", "money", lenient = true } } },
                    "Credit,Keluar\n5.00,\n,7.00" },
                { "unused balance", CARDS, "Code,Value,Sisa\nA,50,20\nB,50,50" },
                { "unused ends", CARDS, "Code,Value,Last usable day\nA,50,2027-01-01" },
                { "unused status", CARDS, "Code,Value,Keadaan\nA,5,lunas\nB,5,batal\nC,5,lunas" },
                { "unused status", CARDS, "Code,Value,Masih bisa dipakai\nA,5,true\nB,5,false" },
                { "unused uses", { fields = { { "code" }, { "uses", "count", watch = true } } }, "Code,Batas\nA,500" },
                { "unused number", { fields = { { "number" }, { "email" } } }, "Kartu,Email\nGC-1001,a@example.org" },
            } do
                it(("asks about %s"):format(case[3]:match "[^\n]*"), function()
                    assert.equal(case[1], outcome(case[3], nil, case[2]))
                    assert.is_table(outcome(case[3], nil, { fields = case[2].fields, lax = true }))
                end)
            end

            it("asks about a column although a value is set for the rows without one", function()
                assert.equal("unused ends",
                    outcome("Code,Akhir\nA,2027-01-01\nB,", { set = { ends = "2099-12-31" } }, CARDS))
            end)

            it("asks about groups of rows if one event is set for all", function()
                assert.equal("unused event", outcome("Price,Sesi\n5,S001\n5,S002\n5,S001", { set = { event = "lear" } },
                    { fields = { { "event" }, { "price" } } }))
            end)

            it("does not ask if the other columns leave no room for doubt", function()
                assert.is_table(read "Total,Name,Dibayar\n20.00,Ann,15.50\n20.00,Bo,20.00")
                assert.is_table(outcome("Seat,Lantai\nA1,2\nA2,2", nil, { fields = { { "seat" }, { "quantity" } } }))
                assert.is_table(outcome("Code,Value,Kunci,Created\nA,50,9777,2026-01-01", nil, CARDS))
            end)
        end)

        it("asks which of two columns has the debits, also if one was chosen as the amount", function()
            local kind = require("features.online_payments.statement.csv").fields
            local function lines(text, columns) return outcome(text, { columns = columns }, { fields = kind }) end
            for _, none in ipairs { "", "0" } do
                local text = ("2026-01-13,#,500.00,500.00\n2026-01-14,20.00,#,480.00\n"):gsub("#", none)
                for _, columns in ipairs { {}, { amount = "2" }, { amount = "2", credit = "3" } } do
                    assert.equal("column debit", lines(text, columns))
                end
                assert.equal("500.00", lines(text, { debit = "2", credit = "3" })[1].credit)
                assert.equal("500.00", lines(text, { debit = "2" })[1].credit)
            end
        end)

        it("asks about a price that may be the total of each row's order", function()
            local kind = { fields = require("features.imports.bookings_list").fields }
            for _, text in ipairs { "Order,Ticket Price,Total\n1,25,57.02\n1,25,57.02\n2,60,65.70",
                "Order,Price\n1,50\n1,50\n2,25", "Order,Subtotal,Total\n1,50,55\n1,50,55",
                "Order,Ticket Price,Total\n1,25,40\n1,15,40\n2,40,40" } do
                assert.equal("order_total price", outcome(text, nil, kind), text)
                local row = outcome(text, { columns = { order_total = text:match "(%a+)\n" } }, kind)[1]
                assert.same({ true, nil }, { row.order_total ~= nil, row.price })
            end
            for _, text in ipairs { "Order,Ticket Price,Total\n1,25,28.51\n1,25,28.51", "Order,Price\n1,50\n1,50",
                "Order,Total\n1,50\n1,50\n2,50\n3,25", "Order,Total\n1,50\n1,50\n2,5\n2,7", "Order,Total\n1,0\n1,0" } do
                assert.is_table(outcome(text, nil, kind), text)
            end
        end)

        it("reads columns beyond the header, and asks if a separator may have made them", function()
            assert.equal("5", read "Name,Price\nAnn,5,,Cup\nBo,7,,Cup"[1].price)
            assert.equal("unused barcode", read "Name,Price\nAnn,5,,UH4J-K2-9QXZ\nBo,7,,PL7M-A1-3RTE")
            assert.equal("surplus ", read "Name,Price\nAnn,5,Cup\nBo,7,Cup")
            assert.is_table(read("Name,Price\nAnn,5,Cup\nBo,7,Cup", { ignore = { "3" } }))
            assert.equal(3, read "Name,Price\nAnn,5\nBo,7,50")
        end)

        it("asks about whole names and numbered sales that no field has", function()
            assert.equal("unused name", read "Price,Barcode,user_name\n5,1,Mona Hassan\n5,2,Rui da Silva")
            assert.equal("unused order", read "Price,Name,NumeroVenda\n5,Ann,40\n5,Bo,50")
        end)

        it("finds seats by their labels", function()
            local kind = { fields = { { "seats" }, { "seat" }, { "price" } } }
            assert.equal("A4", outcome("room_id,seat_id,price\nR05,A4,5\nR06,I20,5", nil, kind)[1].seats)
            assert.equal("C3;C4", outcome("S01,C3;C4,5.00\nS03,E1,5.00", nil, kind)[1].seats)
            assert.is_nil(outcome("Gate,seat_id,price\nA1,104,5\nB2,105,5", nil, kind)[1].seats)
        end)

        it("takes neither a gender for an event nor a catalogue's numbers for orders", function()
            assert.is_table(outcome("Price,Sexe\n5,Homme\n5,Femme\n5,Femme\n5,M", { set = { event = "lear" } },
                { fields = { { "event" }, { "price" } } }))
            assert.is_table(read "Price,Barcode,Elokuva\n5,1,M053\n5,2,M003\n5,3,M011")
            assert.equal("unused order", read "Price,Barcode,Tilaus\n5,1,M003\n5,2,M011\n5,3,M053")
        end)

        it("takes a database's null, and a cell that a person has emptied, for no value", function()
            local kind = { fields = { { "name" }, { "off", "percent" }, { "status" } } }
            assert.same({ { line = 2 }, { line = 3, name = "Null", off = "7.5%" }, { line = 4 } },
                outcome("Name;Off;Status;Muu\nnull;null;;null\nNull;7,5 %;;a\n;none;?;null",
                    { values = { off = { none = "" }, status = { ["?"] = "" } } }, kind))
        end)

        it("prefers no column in a hint, and says how much is left after the first question", function()
            local reading = tables.read("name,booked_at,Total,Amount,Lage\nAnn,2026-10-01,5,6,cancelled", SALES)
            assert.equal("use --column price=total, or --column price=amount", reading.questions[1].hint)
            assert.matches("1 more", select(2, pcall(require("base.tables.reader").refuse, reading)).hint)
        end)

        it("takes an end time with dates for the end", function()
            assert.equal("2027-05-02 16:00", outcome("startTime,endTime\n2027-05-01 14:00,2027-05-02 16:00", nil,
                { fields = { { "starts" }, { "ends" } } })[1].ends)
        end)

        it("takes a start time with dates for the date", function()
            assert.equal("2027-05-01 14:00", outcome("StartTime,EndTime\n2027-05-01 14:00,2027-05-01 16:00", nil,
                { fields = { { "date", required = true }, { "time" } } })[1].date)
        end)

        it("finds a number under a shortened heading, and asks for one if an address is missing", function()
            local kind = { fields = { { "number" }, { "email" }, { "starts" } } }
            assert.same({ { line = 2, number = "7", starts = "1998-01-01" } },
                outcome("Mitgl.-Nr.;Eintritt\n7;1998", nil, kind))
            assert.equal("unused number", outcome("Jäsen ID;Email\n7;a@example.org\n8;", nil, kind))
            assert.is_table(outcome("Jäsen ID;Email\n7;a@example.org", nil, kind))
        end)

        it("finds the only column of codes", function()
            local kind = { fields = { { "code", required = true }, { "balance" } } }
            assert.same({ "GS-1", "GS-2" }, column(outcome("Nummer,Balance\nGS-1,5\nGS-2,5", nil, kind), "code"))
            assert.equal("174943770439", outcome("cardno,pin,Balance\n174943770439,9777,5", nil, kind)[1].code)
            assert.equal("column code", outcome("a,b,Balance\n174943770439,X7K2M9,5", nil, kind))
            assert.equal("column code", outcome("Order,Balance\n174943770439,5", nil, kind))
            assert.same({ "LS11", "LS22" }, column(outcome("0,Code\n1,LS11\n1,LS22", nil, kind), "code"))
        end)

        it("keeps a surname, and takes the parts of a name from one person", function()
            assert.same({ { line = 2, first_name = "Rui", last_name = "Silva" } }, read "Nome;Sobrenome\nRui;Silva")
            assert.equal("rui silva", read "Name;Surname\nrui silva;Silva"[1].name)
            assert.same({ { line = 2, first_name = "Anne", last_name = "Petit", email = "a@example.org" } },
                read("Nom payeur;Prénom payeur;Email payeur;Nom de famille;Mail\n"
                    .. "Petit;Anne;a@example.org;Roux;c@example.org"))
            assert.equal("column last_name", read "Buyer first name,Guest last name\nAnne,Roux")
        end)

        it("asks if the file contradicts a value that is set", function()
            local text, set = "Price,Currency\n5,USD\n", { currency = "EUR" }
            assert.equal("column currency", read(text, { set = set }))
            assert.same({ "USD", "EUR" }, column(read(text .. "5,", { set = set }), "currency"))
            assert.is_table(read(text, { set = set, columns = { currency = "Currency" } }))
            assert.is_table(read(text, { set = { currency = "USD", price = "5.00" } }))
        end)
    end)

    it("refuses with the text of a translated problem, with or without a line", function()
        for expected, line in pairs { ["line 4: No seat."] = 4, ["No seat."] = false } do
            local _, problem = pcall(require("base.tables.reader").refuse,
                { questions = {}, problems = { { line = line or nil, message = { en = "No seat.", de = "Nein." } } } })
            assert.equal(expected, problem.message)
        end
    end)

    it("asks if the price may be that of one ticket, or if two columns have a price", function()
        assert.equal("unused price", outcome(with("Qty,Line sum", "3,60.00")))
        assert.equal("column price", outcome "name,booked_at,Total,Amount\nAnn,2026-10-01,5,6")
    end)

    it("settles dates and amounts by the other cells, or not at all", function()
        local text = HEADER .. '\nAnn,"1,200",01/02/2026\n'
        assert.equal("date_order booked_at", outcome(text))
        assert.is_nil((tables.amount(outcome(text, { date_order = "dmy" })[1].price, "EUR")))
        assert.same({ line = 2, name = "Ann", price = "1200", booked_at = "2026-01-02" },
            outcome(text .. "Bo,7.50,01/13/2026")[1])
    end)

    it("reports a cell that it cannot read, with its line", function()
        for _, row in ipairs { "Bo,free,2026-10-01,", "Bo,5,2026-02-30,", "#REF!,5,2026-10-01,", ",5,2026-10-01,",
            "Bo,5,2026-10-01,4.01E+12", "Bo,5,2026-10-01,7,8", '"Bo,5,2026-10-01,7\nCy",5,2026-10-01,8' } do
            assert.equal(4, outcome(with("Barcode", "1") .. "\n\n" .. row), row)
        end
    end)

    it("words the problem of a cell in each language", function()
        for cell, problem in pairs { ["Bo,5,46568,"] = "booked_at: '46568' may be a spreadsheet's number",
            ["Bo,5,2026-10-01,****1234"] = "barcode: '****1234' is partly hidden" } do
            local message = tables.read(with("Barcode", "1") .. "\n" .. cell, SALES).problems[1].message
            assert.matches(problem, message.en, 1, true)
            assert.matches("^Spalte '[%a_]+': '", message.de)
        end
    end)

    it("reads a cell with a tab after its closing quote", function()
        assert.equal("1200.50", outcome(HEADER .. '\nAnn,"1,200.50"\t,2026-10-01')[1].price)
    end)

    it("reads a cell that starts with a space and a quotation, or with an apostrophe", function()
        assert.same({ '"Bo" Li', "'t Hart" },
            column(outcome(HEADER .. '\n "Bo" Li,5,2026-10-01\n\'t Hart ,5,2026-10-01'), "name"))
    end)

    it("trims a tab inside quotes, also if tabs separate the cells", function()
        assert.equal("Ann", outcome('name\tprice\tbooked_at\n"Ann\t"\t5\t2026-10-01')[1].name)
    end)

    it("reads a code or a count that a program has formatted as a number", function()
        for cell, code in pairs { ["4001.0"] = "4001", ["4001.00"] = "4001", ['"4,100,001"'] = "4100001",
            ["4\u{a0}100\u{a0}001"] = "4100001", ["410 001"] = "410 001", ["4.100.001"] = "4.100.001" } do
            assert.equal(code, outcome(with("Barcode", cell))[1].barcode)
        end
        local kind = { fields = { { "barcode" }, { "price" }, { "uses", "count" } } }
        assert.same({ { line = 2, barcode = "4100001", price = "7.50", uses = 1500 } },
            outcome("Barcode;Price;Uses\n4.100.001;7,50;1.500", nil, kind))
        assert.equal(2, outcome("Barcode;Uses\n1;1.000", nil, kind))
    end)

    it("leaves out a footer also if no field is required", function()
        local kind = { fields = { { "number" }, { "name" }, { "ends" } } }
        assert.equal(1, #outcome("Number,Name,End\n1,Ann,2027-01-01\nMade on 1 May", nil, kind))
    end)

    it("lists titles, repeated headers, totals and footers as left out", function()
        local reading, rows = tables.read(("Sales\n%s\nAnn,5,2026-10-01\n%s\nTotal,6,2026-10-01\nTotal,11,\nMade by Bo")
            :format(HEADER, HEADER), SALES)
        assert.same({ "Ann", "Total" }, column(rows, "name"))
        assert.same({ "title", "header", "total", "footer" }, column(reading.left_out, "reason"))
    end)

    it("finds a code page by its words, and asks if two fit", function()
        for _, case in ipairs { { "M\252ller", "Müller" }, { "Dvo\248\225k \138\157astn\253", "Dvořák Šťastný" },
            { "H\233l\232ne Fran\231ois", "Hélène François" }, { "\200\226\224\237\238\226", "Иванов" } } do
            assert.equal(case[2], outcome(("%s\n%s,5,2026-10-01"):format(HEADER, case[1]))[1].name)
        end
        assert.equal("encoding ", outcome(HEADER .. "\nS\248ren,5,2026-10-01"))
        for _, name in ipairs(code_pages.NAMES) do
            for byte = 128, 255 do assert.equal(1, utf8.len(assert(code_pages.decode(string.char(byte), name)))) end
        end
    end)

    it("keeps the columns of a list of dates in which only the dates are filled in", function()
        local kind = require "features.productions.date_list"
        for _, text in ipairs { "Production,Date,Time\n,2027-01-22,19:00", "Date;Show\n2027-01-22 19:00;" } do
            local reading = tables.read(text, kind)
            assert.same({}, reading.questions)
            assert.matches("production", reading.problems[1].message.en:lower())
            assert.equal("hamlet", outcome(text, { set = { production = "hamlet" } }, kind)[1].production)
        end
    end)

    it("asks which file of an archive has the list", function()
        local archive = workbook.zip { ["a.csv"] = with("x", "1"), ["b.csv"] = with("x", "1", "1"), ["c.pdf"] = "%PDF" }
        assert.equal("sheet ", outcome(archive))
        assert.equal(2, #outcome(workbook.url(archive), { sheet = "b.csv" }))
    end)

    local function shuffled(list)
        for i = #list, 2, -1 do
            local j = math.random(i)
            list[i], list[j] = list[j], list[i]
        end
        return list
    end
    local function any(...) return (select(math.random(select("#", ...)), ...)) end

    --- Returns a file in a random dialect, and the rows that it has.
    local function random_file()
        local separator, ending, has_comma = any(",", ";", "\t", "|"), any("\n", "\r\n", "\r"), any(true, false)
        local date_form, quotes_all = any("Y-M-D", "D.M.Y", "M/D/Y", "D/M/Y", "YMD"), any(true, false)
        local order, lines, rows = shuffled { 1, 2, 3, 4, 5 }, { any("Sales report", "", nil) }, {}
        local function add(cells)
            local line = {}
            for i, at in ipairs(order) do
                local needs_quotes = quotes_all or cells[at]:find('["\n' .. separator .. "]")
                line[i] = needs_quotes and '"' .. cells[at]:gsub('"', '""') .. '"' or cells[at]
            end
            lines[#lines + 1] = table.concat(line, separator)
        end
        add { any("Name", "Buyer name"), any("PRICE", "Total paid", "Preis (EUR)"), any("Order date", "bookedAt"),
            any("Qty", "Anzahl"), "Note" }
        for i = 1, math.random(6) do
            local row = { name = any("Ann", 'Bo "B" Li', 'A,",B', "Öz, Cy; Jr|"), quantity = math.random(9),
                price = math.random(0, 300000),
                booked_at = ("2026-%02d-%d"):format(math.random(12), math.random(13, 28)) }
            local price = ("%d.%02d"):format(row.price // 100, row.price % 100):gsub("^(%d)(%d%d%d)",
                any("%1,%2", "%0"))
            local year, month, day = row.booked_at:match "(%d+)-(%d+)-(%d+)"
            rows[i] = row
            add { row.name, (has_comma and price:gsub("[.,]", { ["."] = ",", [","] = "." }) or price) .. any("", " €"),
                (date_form:gsub("%u", { Y = year, M = month, D = day })), tostring(row.quantity), any("", "a\nb", "x") }
        end
        return any("", "\u{feff}") .. table.concat(lines, ending) .. any("", ending), rows
    end

    it("gives the same rows in any dialect", function()
        math.randomseed(64)
        for _ = 1, 80 do
            local text, expected = random_file()
            local rows = outcome(text)
            assert.is_table(rows, text)
            for _, row in ipairs(rows) do row.line, row.price = nil, tables.amount(row.price, "EUR") end
            assert.same(expected, rows, text)
        end
    end)

    describe("beyond the headings", function()
        local ORDERS = { fields = { { "order" }, { "price", unless = "order_total" }, { "order_total", "money" },
            { "quantity" }, { "currency" }, { "barcode" }, { "status" }, { "booked_at" }, { "name" }, { "first_name" },
            { "last_name" }, { "email" } } }
        local function read(text, choices) return outcome(text, choices, ORDERS) end

        it("asks about rows that belong to another row, however late they come", function()
            local lines = { "Order,Pos ID,Price,Barcode,Gehört zu" }
            for i = 1, 300 do lines[i + 1] = ("A%d,1,20.00,k%d,"):format(i, i) end
            local text = table.concat(lines, "\n") .. "\nA300,2,15.00,shirt,1"
            assert.equal("kinds status", read(text))
            assert.equal("ended", read(text, { columns = { status = "Gehört zu" } })[301].status)
            assert.is_table(read(text, { ignore = { "Gehört zu" } }))
            assert.is_table(read "Order,Pos ID,Price,Barcode,Table\nA1,1,5,k1,\nA2,2,5,k2,1")
        end)

        it("asks about a kind of rows that has no barcodes", function()
            local text = "Order,Price,Barcode,Type\n1,5,k1,Entry\n2,5,k2,Entry\n3,5,%s,Donation"
            assert.equal("kinds status", read(text:format ""))
            assert.is_table(read(text:format "k3"))
        end)

        it("takes no number for a name", function()
            local text = "Name,Price,Billing Name\n#1001,5,Ada Lovelace"
            assert.equal("unused order", read(text))
            assert.same({ { line = 2, order = "#1001", price = "5", name = "Ada Lovelace" } },
                read(text, { columns = { order = "Name" } }))
        end)

        it("asks about a price that only the first row of an order has", function()
            assert.equal("order_total price", read "Order,Total\n1,48.00\n1,\n2,30.00")
        end)

        it("gives an order the name of its buyer", function()
            assert.same({ { line = 2, first_name = "Ann", last_name = "Lee", email = "a@example.org" } },
                read("Attendee first name,Attendee last name,Attendee email,Buyer first name,Buyer last name,"
                    .. "Buyer email\nKid,Roy,k@example.org,Ann,Lee,a@example.org"))
        end)

        it("does not take the ends of codes for codes", function()
            local kind = { fields = { { "code", required = true }, { "balance" } } }
            for _, text in ipairs { "Endung,Balance\nq1w2,5\ne3r4,5", "Last six,Balance\n12q1w2,5\n34e3r4,5" } do
                assert.equal("partial code", outcome(text, nil, kind))
                assert.is_table(outcome(text, { columns = { code = "1" } }, kind))
            end
            for _, code in ipairs { "XXXX-XXXX-1234", "xxxxxxxx1234", "...1234", "…1234", "**1234" } do
                assert.equal(2, outcome("Code,Balance\n" .. code .. ",5", nil, kind), code)
            end
            assert.is_table(outcome("Code,Balance\nq1w2,5", nil, kind))
        end)

        it("takes the start of a period, and says so if it could be an offset", function()
            local kind = { fields = { { "date" }, { "time" } } }
            for cell, notes in pairs { ["17:00-03:00"] = 1, ["17:00-22:00"] = 0, ["17.00 – 3.00 Uhr"] = 0,
                ["5:00 PM - 9:00 PM"] = 0 } do
                local reading, rows = tables.read("Date;Time\n2027-08-11;" .. cell, kind)
                assert.same({ { "17:00" }, notes }, { column(rows, "time"), #reading.notes }, cell)
                assert.equal("2027-08-11 17:00", outcome("Date;Note\n2027-08-11 " .. cell, nil, kind)[1].date)
            end
            assert.equal(2, outcome("Date;Time\n2027-08-11;5:00-9:00 PM", nil, kind))
            for _, cell in ipairs { "2027-08-11T17:00-03:00", "2027-08-11 17:00 -03:00" } do
                assert.same({ "2027-08-11 17:00-03:00" }, column(outcome("Date\n" .. cell, nil, kind), "date"))
            end
        end)

        it("reads the zone in a heading, and the currency above the table", function()
            assert.equal("2026-03-13 20:25Z", read "Price,Created (UTC)\n5,2026-03-13 20:25"[1].booked_at)
            for title, currency in pairs { ["Waluta;\nPLN;"] = "PLN", ["Sum;1 200,00 PLN"] = "PLN",
                ["Prices in USD"] = "USD", ["RON SMITH"] = false } do
                assert.equal(currency, read(title .. "\nOrder;Name;Price\n1;Ann;5")[1].currency or false, title)
            end
            assert.equal("set currency", read "Sum: 5 USD\nSum: 4 EUR\nOrder;Name;Price\n1;Ann;5")
        end)
    end)

    it("asks which of several tables to read, and reads only that one", function()
        local sales = HEADER .. "\nAnn,20.00,2026-10-01\nBob,30.00,2026-10-02\n"
        local shirts = "Shirts\nname,quantity,size\nCid,1,M\n"
        local text = sales .. "\n" .. shirts
        assert.equal("sheet ", outcome(text))
        assert.same({ "table-1", "table-2" }, tables.read(text, SALES).sheets)
        assert.same({ "Ann", "Bob" }, column(outcome(text, { sheet = "table-1" }), "name"))
        local archive = workbook.zip { ["a.csv"] = text }
        assert.same({ "Ann", "Bob" }, column(outcome(archive, { sheet = "a.csv/table-1" }), "name"))
        assert.is_false((pcall(outcome, text, { sheet = "table-3" })))
        assert.same({ "Ann", "Bob", "Ann", "Bob" }, column(outcome(sales .. "\n" .. sales), "name"))
    end)

    it("reads or rejects a file after any damage", function()
        math.randomseed(65)
        for i = 1, 100 do
            local text = i % 4 == 0 and workbook.zip { ["a.csv"] = (random_file()) } or random_file()
            local at = math.random(#text)
            local ok, problem = pcall(tables.read,
                text:sub(1, at) .. any('"', "\0", ",", string.char(math.random(255))) .. text:sub(at + math.random(9)),
                SALES)
            assert(ok or type(problem) == "table", problem)
        end
    end)

    it("needs work in proportion to the rows", function()
        local function work(count)
            local lines, steps = { HEADER .. ",Status,Note" }, 0
            for i = 1, count do
                lines[i + 1] = ('"N%d",%d.50,13/%d/%d 10:00,paid,n%d'):format(i, i, i % 12 + 1, i + 999, i)
            end
            debug.sethook(function() steps = steps + 1 end, "", 1000)
            local rows = outcome(table.concat(lines, "\n"))
            debug.sethook()
            assert.equal(count, #rows)
            return steps
        end
        assert.is_true(work(3000) < 4.2 * work(750))
    end)
end)
