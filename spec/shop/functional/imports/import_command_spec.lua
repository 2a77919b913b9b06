-- Labels: slow
--- The command `import` shows its reading, takes corrections, and serves the importers of plugins too.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local workbook = require "spec.support.workbook"

local DONORS = [[
local tables = require "usher.tables"
return plugin { name = "donors", version = "1.0.0", summary = "Donors", commands = { tables.command {
    name = "donors", title = "Donors",
    fields = { { "email", required = true }, { "name" }, { "gift", "money", headings = "spende" }, { "status" } },
    check = function(_, rows)
        return { totals = { { title = "Donors", count = #rows } },
            problems = { rows[1].gift == "0" and { line = rows[1].line, message = "no gift" } or nil } }, "plan"
    end,
    write = function(ctx, rows, _, plan)
        for _, row in ipairs(rows) do ctx:set(row.email, { row.name, tables.amount(row.gift, "EUR"), plan }) end
    end,
} } }]]

describe("import", function()
    local c
    setup(function()
        c = cluster.new { n = 1 }
        process.wait_for("all features", 20, function() return c:must(1, "status").feature_level >= 5 end)
        c:must(1, "add-chart", "hall", "A 1-9")
        c:must(1, "set-price-list", "show", '{"currency":"EUR","prices":{"default":"40"}}')
        c:must(1, "add-production", "show", "--title", "Show", "--chart", "hall", "--zone", "UTC")
    end)
    teardown(function() c:close() end)

    --- Runs the command line on a file with these contents, and checks its exit status. Returns what it printed.
    local function import(expected, kind, contents, ...)
        cluster.write(c.dir .. "/input", contents)
        local status, out, err = c:run("-w", "table", "import", kind, "@" .. c.dir .. "/input", "--yes", ...)
        assert.equal(expected, status, out .. err)
        return out .. err
    end

    it("serves a plugin's importer, asks before it writes, and remembers the answers", function()
        os.execute("mkdir " .. c.dir .. "/donors")
        cluster.write(c.dir .. "/donors/plugin.lua", DONORS)
        local status, out, err = c:run("plugin", "install", c.dir .. "/donors", "--yes")
        assert.equal(0, status, out .. err)
        process.wait_for("the kind", 20, function() return select(2, c:run("import")):find "donors" end)
        local file = "Our donors\nWer;Name;Spende;Status\nann@example.org;S\248ren;1.200,50;Gold\n"
        local text = import(0, "donors", file)
        assert.matches("Wer +email %(by its cells%)", text)
        assert.matches("line 1: Our donors %(title%)", text)
        assert.matches("'Søren' in windows%-1252 or 'Sřren'.*status 'Gold'", text)
        assert.matches("not UTF%-8", import(2, "donors", file, "--write"))
        text = import(0, "donors", file, "--encoding=windows-1252", "--value=status:gold=valid", "--save=club")
        assert.matches("Donors: 1.*add %-%-write", text)
        assert.matches("line 3: no gift", import(2, "donors", file:gsub("1.200,50", "0"), "--source=club", "--write"))
        assert.same({}, c:must(1, "plugin-keys", "donors").keys)
        assert.matches("has been imported", import(0, "donors", file, "--source=club", "--write"))
        assert.same({ "Søren", 120050, "plan" }, c:must(1, "plugin-get", "donors", "ann@example.org").value)
        c:must(1, "set-import-source", "donors", "club")
        assert.matches("no choices", import(1, "donors", file, "--source=club"))
    end)

    it("adds dates, also from an archive, and leaves out cancelled ones", function()
        local file = workbook.zip { ["dates.csv"] = "Tag;Einlass;Beginn;Status\n1.5.2099;19:00;19:30;\n"
            .. "2.5.2099;19:00;20:00;abgesagt\n" }
        assert.matches("New dates: 1", import(0, "dates", file, "--set=production=SHOW", "--write"))
        assert.matches("^2099%-05%-01T19:30", c:must(1, "event", "show-1").attributes.start)
        assert.matches("New dates: 0.*Unchanged: 1", import(0, "dates", file, "--set=production=show", "--write"))
        assert.matches("New dates: 1.*line 2: .*cancelled.*show%-1", import(0, "dates",
            "Date,Status\n2099-05-01 19:30,cancelled\n2099-05-03 19:30,\n", "--set=production=show"))
        local added = c:must(1, "add-dates", "show", "date,time,note\n2099-05-14,19:30,premiere\n2099-05-15,14:30,\n")
        assert.equal(2, #added.dates)
    end)

    it("adds dates in the halls that a column names, and warns of overlaps", function()
        for chart, name in pairs { ["screen-1"] = "Screen 1", ["screen-2"] = "Screen 2" } do
            c:must(1, "add-chart", chart, "A 1-4")
            c:must(1, "set-hall", chart, name)
        end
        local file = "Date,Screen\n2098-05-01 19:30,Screen 1\n2098-05-01 19:30,screen 2\n2098-05-01 20:00,Screen 2\n"
        assert.matches("New dates: 3.*overlaps .* in Screen 2",
            import(0, "dates", file, "--set=production=show", "--write"))
        assert.matches("New dates: 0.*Unchanged: 3", import(0, "dates", file, "--set=production=show"))
    end)

    it("fails if it has rejected a row, and adds up a statement without a currency", function()
        c:must(1, "set-code", "TAKEN-1", "gift-card", "--amount", "700")
        assert.matches("Rejected: 1", import(1, "gift-cards", "Code,Balance\nTAKEN-1,5\n", "--write"))
        c:must(1, "remove-code", "TAKEN-1")
        assert.matches("Incoming payments %(20.50%): 2",
            import(0, "statement", "Date,Text,Amount\n2026-01-13,a,8.50\n2026-01-14,b,12\n2026-01-15,c,-1.00\n"))
    end)

    it("counts a payment as unclear if its currency is", function()
        assert.matches("unclear: 2.*Incoming payments: 1, 3.00 EUR", import(0, "statement",
            "Date,Amount,Currency\n2026-01-13,8.50,EUR.\n2026-01-14,5 $,EUR\n2026-01-15,3.00,EUR\n"))
    end)

    it("names a line whose amount is a word or a spreadsheet's error", function()
        assert.matches("unclear: 2.*line 2: the amount.*line 5: the amount", import(0, "statement",
            "Date,Amount\n2026-01-13,#DIV/0!\n2026-01-14,5.00\n2026-01-15,-3.00\n2026-01-16,NaN\n2026-01-17,0.00\n"))
    end)

    it("keeps a statement's balances out of its totals", function()
        assert.matches("balance or a sum: 2.*Incoming payments %(8.00%): 2", import(0, "statement",
            "Date,Text,Amount,Entry\n2026-01-13,Saldo,9.00,\n2026-01-14,a,$5,70001\n2026-01-15,b,$3,70002\n"
                .. "2026-01-16,Turnover,8.00,\n"))
    end)

    it("takes no movement for a balance because it lacks a branch, and no undated balance for a movement", function()
        assert.matches("balance or a sum: 1.*Incoming payments %(8.00%): 3", import(0, "statement",
            "Date,Branch,Text,Entry,Amount\n2026-01-13,,Saldo,0,9.00\n2026-01-14,0000-9,a,70001,5.00\n"
                .. "2026-01-15,,b,70002,2.00\n2026-01-15,0000-1,c,70003,1.00\n2026-01-16,0000-1,d,70004,-1.00\n"))
        assert.matches("Incoming payments %(5.00%): 1.*balance or a sum: 1", import(0, "statement",
            "Date,Text,Debit,Credit\n2026-01-14,a,,5.00\nBalance at start,,,900.00\n"))
    end)

    it("refuses a whole file in the language that is asked for", function()
        assert.matches("is a PDF", import(2, "codes", "%PDF-1.7"))
        assert.matches("Zeile 2: Zelle 1", import(2, "codes", 'a,b\n"x"y,1\n', "--language=de"))
        assert.matches("illisible.*QIF", import(2, "statement", "!Type:Bank\n", "--language=fr"))
    end)

    it("leaves out past dates if it is told to", function()
        local file = "Date\n2001-06-01 19:30\n2099-06-01 19:30\n"
        assert.matches("line 2: .*past=skip", import(2, "dates", file, "--set=production=show", "--write"))
        assert.matches("New dates: 1.*Past, and left out: 1",
            import(0, "dates", file, "--set=production=show", "--set=past=skip"))
    end)

    it("assumes neither the unit of a discount nor that a used code is spent", function()
        local function codes(status, file, ...)
            return import(status, "codes", file, "--set=list=Bare", "--set=kind=voucher", "--set=currency=EUR",
                "--write", ...)
        end
        local function added()
            local code = c:must(1, "codes", "--list", "Bare")[1]
            c:must(1, "remove-code", code.code)
            return tonumber(code.percent) or code.amount
        end
        assert.matches("no_limit=unlimited", codes(2, "code,percent,uses,used,status\nU-1,20,,19,Active\n"))
        for file, percent in pairs { ["code,discount\nU-1,0.14\n"] = 14, ["code,percent\nU-1,0.075\n"] = 7.5 } do
            assert.matches("unit=fraction", codes(2, file))
            codes(0, file, "--set=unit=fraction")
            assert.equal(percent, added())
        end
        local sheet = workbook.ods { { "code", "discount" },
            { "U-1", '<table:table-cell office:value-type="percentage" office:value="1"/>' } }
        for _, option in ipairs { "--set=unit=percent", "--set=unit=fraction" } do
            codes(0, sheet, option)
            assert.equal(100, added())
        end
        assert.matches("unit=percent", codes(2, "code,discount\nU-1,10\n"))
        codes(0, "code,value,value type\nU-1,-20.0,percentage\n")
        assert.equal(20, added())
        codes(0, "code,discount,is_percent\nU-1,5,False\n")
        assert.equal(500, added())
        assert.matches("'Class' would make all tickets free", codes(2, "code,percent,status,Class\nU-1,5,active,order\n"
            .. "U-2,5,active,order\nU-3,100,active,shipping\n"))
        local shipping = "code,percent,Type\nU-1,5,Amount Off\nU-2,50,Free Shipping\n"
        assert.matches("'Free Shipping' in the column 'Type'", codes(2, shipping))
    end)

    it("reads the kind of each discount, and asks about a minimum and a missing limit", function()
        local file = "code,discount_type,discount_value,min_order_amount,usage_limit\nP-1,percent,10.00,50.00,5\n"
            .. "F-1,fixed,4.00,0,\n"
        local function codes(status, ...)
            return import(status, "codes", file, "--set=list=Mixed", "--set=kind=voucher", "--set=currency=EUR", ...)
        end
        assert.matches("line 2: .*minimum.*line 3: .*no number of uses", codes(0))
        codes(0, "--ignore=min_order_amount", "--set=no_limit=unlimited", "--write")
        local fixed, percent = table.unpack(c:must(1, "codes", "--list", "Mixed"))
        assert.same({ 400, nil, 10, 5 }, { fixed.amount, fixed.uses, tonumber(percent.percent), percent.uses })
        for _, code in ipairs { "P-1", "F-1" } do c:must(1, "remove-code", code) end
    end)

    it("reads amounts beside fractions, and a limit for each customer", function()
        local file = "code,percent_discount,discount,uses_per_customer,uses_per_coupon,min_spend,max_spend\n"
            .. "A-1,null,50.0000,1,39,5.00,80.50\nB-1,0.1000,null,2,86,5.00,90.50\n"
        local function codes(status, ...)
            return import(status, "codes", file, "--set=list=Both", "--set=kind=voucher", "--set=currency=EUR", ...)
        end
        assert.matches("'max_spend' is not used", codes(0))
        assert.matches("unit=fraction", codes(2, "--ignore=min_spend", "--ignore=max_spend", "--write"))
        codes(0, "--ignore=min_spend", "--ignore=max_spend", "--set=unit=fraction", "--write")
        local fixed, percent = table.unpack(c:must(1, "codes", "--list", "Both"))
        assert.same({ 5000, 39, 1, 10 }, { fixed.amount, fixed.uses, fixed.per_customer, tonumber(percent.percent) })
        for _, code in ipairs { "A-1", "B-1" } do c:must(1, "remove-code", code) end
    end)

    it("drops no cap on a discount, and leaves out codes that have expired", function()
        local function codes(heading, ...)
            return import(0, "codes", "code,percent,limit,used,end," .. heading
                .. "\nCAP-1,15,9,1,2099-01-01,150000\nCAP-2,5,9,1,2001-01-01,0\n",
                "--set=list=Cap", "--set=kind=voucher", ...)
        end
        assert.matches("line 2: .*maximum discount", codes "maxDiscount")
        assert.matches("'Katto' is not used", codes "Katto")
        assert.matches("New codes: 1.*ended, and left out: 1", codes("Katto", "--ignore=katto"))
    end)

    it("takes a last row without a value date for the balance that it names", function()
        assert.matches("Incoming payments %(5.00%): 1.*balance or a sum: 1", import(0, "statement",
            "Date,Value date,Debit,Credit,Text\n2026-01-14,2026-01-14,,5.00,a\n2026-01-31,,,900.00,SALDO FINALE\n"))
    end)

    it("notes a statement's row that has no amount", function()
        for _, file in ipairs { "Date,Amount\n2026-01-13,\n2026-01-14,n/a\n2026-01-15,-3.00\n",
            "Date,Debit,Credit\n2026-01-13,,\n2026-01-14,n/a,\n2026-01-15,3.00,\n2026-01-16,0.00,\n" } do
            assert.matches("or unclear: 2.*line 2: the amount.*line 3: the amount", import(0, "statement", file))
        end
    end)

    it("asks what sets a code apart that makes everything free", function()
        local function codes(status, ...)
            return import(status, "codes", "Code,Percent,Type,Category\nSHIP,100,Delivery,post\nTEN,10,Off,order\n",
                "--set=list=Free", "--set=kind=voucher", ...)
        end
        assert.matches("'Delivery' in the column 'Type'", codes(2, "--write"))
        assert.matches("New codes: 2", codes(0, "--ignore=type"))
        assert.matches("New codes: 1", codes(0, "--column=status=type", "--value=status:Delivery=ended",
            "--value=status:Off=valid"))
    end)

    it("adds codes with their own terms, and never a heading", function()
        import(0, "codes", "Voucher code,Value,Redeemed\nAAA-1,5.00,0\nBBB-2,7.50,0\nCCC-3,5.00,1\n", "--write",
            "--set=list=Old", "--set=kind=voucher", "--set=currency=EUR")
        assert.matches("ended, and left out: 1", import(0, "codes", "code,is_active\nOFF-1,false\n", "--set=list=Old",
            "--set=kind=access"))
        assert.matches("also in line 2", import(2, "codes", "Code,Status\nD-1,used\nD-1,active\n", "--write",
            "--set=list=Old", "--set=kind=access"))
        local codes = c:must(1, "codes")
        assert.same({ 2, "BBB-2", 750 }, { #codes, codes[2].code, codes[2].amount })
        assert.same({ "G-7K2M", "G-9Q4X" }, c:must(1, "add-codes", "New", "access", "code\nG-7K2M\nG-9Q4X\n").codes)
        assert.matches("may be a heading", select(3, c:run("add-codes", "New", "access", "Kuponki\nH-7K2M\nH-9Q4X\n")))
    end)

    it("adds only the new codes of a second export, and names those that differ", function()
        local function codes(rows)
            return import(0, "codes", "Code,Percent,Valid until,Status\nsame,12.5,2099-01-31,\n" .. rows, "--write",
                "--set=list=Again", "--set=kind=voucher")
        end
        codes "MORE,10,,\nOVER,10,,\n"
        assert.matches("New codes: 1.*Unchanged: 1.*kept: 2.*line 3: .*percent.*line 4: .*status",
            codes "MORE,20,,\nOVER,10,,expired\nNEXT,5,,\n")
        assert.same({ 10, 5 }, { c:must(1, "codes", "MORE")[1].percent, c:must(1, "codes", "NEXT")[1].percent })
    end)
end)
