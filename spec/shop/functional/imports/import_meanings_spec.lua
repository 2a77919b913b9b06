-- Labels: slow
--- Files in which the structure or one column changes the meaning. `import` stops at each, or reads it as it is meant.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"

describe("import", function()
    local c
    setup(function()
        c = cluster.new { n = 1 }
        process.wait_for("all features", 20, function() return c:must(1, "status").feature_level >= 6 end)
        c:must(1, "add-chart", "hall", "A 1-40")
        c:must(1, "set-price-list", "show", '{"currency":"EUR","prices":{"default":"40"}}')
        c:must(1, "add-production", "show", "--title", "Show", "--chart", "hall", "--zone", "Europe/Berlin")
        c:must(1, "add-dates", "show", "2099-03-05 19:30", "2099-03-06 19:30", "2099-03-07 19:30")
        c:must(1, "set-production", "show", "--status", "published")
    end)
    teardown(function() c:close() end)

    --- Imports as a program does, with these values set. Returns the exit status and the output.
    local function run(kind, file, ...)
        cluster.write(c.dir .. "/input", file)
        local arguments = { "-w", "json", "import", kind, "@" .. c.dir .. "/input", "--write", "--yes" }
        for _, setting in ipairs { ... } do
            arguments[#arguments + 1] = setting:find "^%-%-" and setting or "--set=" .. setting
        end
        local status, out, err = c:run(table.unpack(arguments))
        return status, out, err
    end
    local function imports(...)
        local status, out, err = run(...)
        assert.equal(0, status, out .. err)
        return json.decode(out:match "[^\n]+\n?$")
    end
    local function stops(pattern, ...)
        local status, out, err = run(...)
        assert.equal(2, status, out .. err)
        assert.matches(pattern, out .. err)
    end
    local function code(name)
        for _, one in ipairs(c:must(1, "codes")) do
            if one.code:gsub("-", "") == name:gsub("-", "") then return one end
        end
    end
    local function order_of(barcode) return c:must(1, "order", c:must(1, "ticket", barcode).order) end
    local function admits(barcode, event) return c:run("scan", barcode, "--event", event or "show-1") == 0 end
    local VOUCHERS = { "list=old", "kind=voucher", "currency=EUR" }

    it("asks whether amounts are cents, if the heading is only partly understood", function()
        local file = "code,%s,currency\nK7Q2-M9XA-44TP,5000,EUR\nZ3RD-8HWN-71LC,1250,EUR\nQ1RD-55WN-X1AB,5,EUR\n"
        stops("amounts=units|cents", "gift-cards", file:format "balance_cents")
        stops("amounts=units|cents", "gift-cards", file:format "balance x100")
        stops("whole number of cents", "gift-cards", "Code,Balance\nAB-1234,12.50\n", "amounts=cents")
        imports("gift-cards", file:format "balance_cents", "amounts=cents")
        assert.same({ 5000, 5 }, { code "K7Q2-M9XA-44TP".left, code "Q1RD-55WN-X1AB".left })
        local notes = imports("gift-cards", "Code,Balance today\nW8RD-2HPN-90KC,250.00\n").notes
        assert.matches("only partly understood", json.encode(notes))
        imports("codes", "Code,Type,Value\nC-1,percent,10\nC-2,fixed,500\n", "amounts=cents", table.unpack(VOUCHERS))
        assert.same({ 10, 500 }, { code "C-1".percent, code "C-2".amount })
    end)

    it("asks which counts if one row refunds another", function()
        local file = "Order,Seat,Price,Barcode,Status\n83,A2,25.00,WX7K29ZP11,Paid\n84,A3,25.00,HB4T83MD57,Paid\n"
        stops("line 4 .* line 2", "bookings", file .. "83,A2,-25.00,WX7K29ZP11,Refunded", "event=show-1")
        stops("line 4 .* line 2", "bookings", file .. "R9,,-25.00,WX7K29ZP11,Refunded", "event=show-1")
        stops("unclear how much", "bookings", file .. "84,A4,9.00,X1,Paid\n84,,-9.00,,Refunded", "event=show-1",
            "conflicts=ended")
        imports("bookings", file .. "83,A2,-25.00,WX7K29ZP11,Refunded", "event=show-1", "conflicts=ended")
        assert.same({ false, true }, { admits "WX7K29ZP11", admits "HB4T83MD57" })
        imports("bookings", "Order,Seat,Price,Barcode,Status\n85,A5,9.00,SOLD-2,Refunded\n86,A5,9.00,SOLD-2,Paid\n",
            "event=show-1")
    end)

    it("stops at a row that lacks a cell, but not at one without its empty last cells", function()
        stops("line 3: the row has fewer cells", "statement", "Date,Payer,Town,Text,Amount,Balance\n"
            .. "2026-12-01,Power Company,Ulm,December,-90.00,1100.00\n2026-12-02,Kim Vale,RF18X,40.00,1140.00\n")
        stops("line 3: the row has fewer cells", "gift-cards",
            "Code,Name,Balance,Issued\nGG-1001,Ann,5.00,50.00\nGG-1002,7.00,70.00\n", "--ignore=issued")
        imports("gift-cards", "Code,Balance,Note\nGG-2001,5.00,for Ann\nGG-2002,7.00\n")
    end)

    it("asks about codes that have only zeros after 15 digits", function()
        local file = "Order,Seat,Price,Barcode\n71,A11,25.00,7460652729359340\n72,A12,25.00,1907132395572700\n"
            .. "73,A13,25.00,9581794986216300\n"
        stops("digits=whole", "bookings", file, "event=show-1")
        imports("bookings", file, "event=show-1", "digits=whole")
        imports("bookings", file .. "74,A14,25.00,1414561479967291\n", "event=show-1")
    end)

    it("books what is still owed as a balance", function()
        local file = "Order,Seat,Price,Barcode,Outstanding\n1,A1,25.00,O1,25.00\n2,A2,25.00,O2,0.00\n"
            .. "3,A3,25.00,O3,10.00\n3,A4,25.00,O4,10.00\n"
        local function money(barcode) return { order_of(barcode).price, order_of(barcode).paid } end
        stops("25.00 outstanding", "bookings", file, "event=show-2")
        stops("owes more", "bookings", file:gsub("O1,25", "O1,26"), "event=show-2", "owing=per-row")
        imports("bookings", file, "event=show-2", "owing=per-row")
        assert.same({ { 2500, 0 }, { 2500, 2500 }, { 5000, 3000 } }, { money "O1", money "O2", money "O3" })
        imports("bookings", file, "event=show-2", "owing=per-order")
        assert.same({ 5000, 4000 }, money "O3")
        imports("bookings", file, "event=show-2", "owing=on-top")
        assert.same({ 7000, 5000 }, money "O3")
        imports("bookings", file, "event=show-2", "owing=skip")
        assert.equal(1, c:must(1, "event", "show-2").counts.booked)
        assert.same({}, c:must(1, "takings"))
    end)

    it("reads the modes of pretix's vouchers, which apply to each ticket", function()
        local head = "Voucher code,Product,Price effect,Value,Redeemed,Maximum usages\n"
        local function row(name, mode, value) return ("%s,Any product,%s,%s,0,1\n"):format(name, mode, value) end
        stops("Lower the price", "codes", head .. row("P-0", "Lower the price by (%)", "50.00"), table.unpack(VOUCHERS))
        stops("this one does not", "codes", head .. row("P-0", "Set product price to", "9.00"), table.unpack(VOUCHERS))
        stops("this one does not", "codes", head .. row("P-0", "No effect", ""), table.unpack(VOUCHERS))
        stops("Student", "codes", head .. "P-0,Student,Subtract from product price,5.00,0,1", table.unpack(VOUCHERS))
        imports("codes", head .. row("P-1", "Reduce product price by (%)", "50.00") .. row("P-4", "No effect", "")
            .. row("P-2", "Subtract from product price", "5.00") .. row("P-3", "Set product price to", "0.00"),
            "--value=unit:No effect=skip", table.unpack(VOUCHERS))
        assert.equal(2000, c:must(1, "hold", "show-1", "ann", "A20", "--code", "P-1").price)
        assert.same({ 500, "ticket", 100 }, { code "P-2".amount, code "P-2".per, code "P-3".percent })
    end)

    it("reads a percentage under `Discount`", function()
        imports("codes", "Code,Discount\nS-1,25%\nS-2,5.00\n", table.unpack(VOUCHERS))
        imports("codes", "Code,Discount (%)\nS-3,12.50\n", table.unpack(VOUCHERS))
        assert.same({ 25, 500, 12.5 }, { code "S-1".percent, code "S-2".amount, code "S-3".percent })
    end)

    it("ends a voucher when it ends a gift card, at the venue's midnight", function()
        local file = "Code,Amount,Valid from,Valid until\nZ-1,5.00,2099-05-01,2099-05-31\n"
        assert.matches("starts on 1 May 2099, 00:00 %(Europe/Berlin%).*1 June 2099, 00:00 %(Europe/Berlin%)",
            imports("codes", file, table.unpack(VOUCHERS)).consequences[1].message.en)
        imports("gift-cards", "Code,Balance,Valid until\nZ-2,5.00,2099-05-31\n")
        assert.equal(assert(code "Z-2".to), code "Z-1".to)
    end)

    it("limits a voucher to its events", function()
        stops("Lear", "codes", "Code,Percent,Event\nE-0,50,Lear\n", table.unpack(VOUCHERS))
        local file = "Code,Percent,Event\nE-1,50,show-1\nE-2,10,\nE-3,10,Show\nE-4,10,show-1; show-2\n"
        imports("codes", file, table.unpack(VOUCHERS))
        assert.same({ { "show-1" }, 3, 2 }, { code "E-1".events, #code "E-3".events, #code "E-4".events })
        assert.is_nil(code "E-2".events)
    end)

    it("lets a card that had a PIN work only at the counter", function()
        local file = "Card number,PIN,Balance\n6035718842907731,4821,50.00\n7719042265318854,,20.00\n"
        assert.matches("Cards with a PIN: 1", json.encode(imports("gift-cards", file).notes))
        assert.same({ true }, { code "6035718842907731".counter_only, code "7719042265318854".counter_only })
        stops("has a PIN", "codes", file:gsub("Balance", "Amount"), "list=old", "kind=gift-card", "currency=EUR")
    end)

    it("finds a barcode inside a link, or before a signature", function()
        local file = "Order,Seat,Price,Barcode\n1,A1,9.00,ab41\n2,A2,9.00,ab42\n3,A3,9.00,7\n"
        stops("{barcode}", "bookings", file, "event=show-3", "scan=*{barcode}*")
        imports("bookings", file, "event=show-3", "scan=*/t/{barcode}?*")
        assert.is_false(admits("https://old.example/7/t/ab40?7", "show-3"))
        assert.is_true(admits("https://old.example/7/t/ab41?sig=7", "show-3"))
        assert.is_false(admits("ab41", "show-3"))
        assert.equal("A2", c:must(1, "ticket", "https://old.example/t/AB42?x").seat)
        imports("bookings", file, "event=show-3", "scan={barcode}{4}")
        assert.is_true(admits("ab427f0e", "show-3"))
    end)

    it("reads times in the zone that a column names", function()
        imports("dates", "Title,Date,Time,Timezone\nShow,2099-04-01,18:30,UTC\nShow,2099-04-02,12:00,America/New_York")
        assert.same({ "2099-04-01T20:30", "2099-04-02T18:00" }, {
            c:must(1, "event", "show-4").attributes.start:sub(1, 16),
            c:must(1, "event", "show-5").attributes.start:sub(1, 16) })
    end)

    it("names a calendar file as such", function()
        stops("iCalendar", "dates", "BEGIN:VCALENDAR\nBEGIN:VEVENT\nDTSTART;TZID=Europe/Berlin:20990401T193000\n")
    end)

    it("checks a statement against its balances", function()
        local file = "Date,Text,Amount,Balance\n2026-12-03,c,5.00,%s\n2026-12-02,b,-10.00,\n2026-12-01,a,40.00,140.00\n"
        assert.same({}, imports("statement", file:format "135.00").notes)
        stops("do not lead to", "statement", file:format "153.00")
        imports("statement", file:format "153.00", "balances=ignore")
    end)

    it("names a cell of a statement that it cannot read", function()
        local notes = imports("statement", "Date,Amount,Currency\n2026-12-03,-5.00,EUR.\n46357,7.00,EUR\n").notes
        assert.matches("'46357' may be a spreadsheet's number.*'EUR%.' is not a currency", json.encode(notes))
    end)
end)
