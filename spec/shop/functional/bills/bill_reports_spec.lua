--- The reports that are made from the lines of bills: the columns of `sales`, and `tax`, `journal` and `liabilities`.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local json = require "cjson"
local process = require "spec.support.process"

local POLICY = [[
local price = require("usher.rules").price_zones { default = 4000 }
return policy { name = "taxed", price = price, codes = {},
    charges = { { text = "=Fee", per = "order", price = 600 }, { text = "Member", per = "order", price = -600 } },
    rulesets = {
        vat = { charges = { { text = "VAT", percent = 25, included = true } } },
        two = { charges = { { text = "State", percent = 5, tax = true },
            { text = "City", percent = 2.5, tax = true, same_base = true } } },
        unmarked = { charges = { { text = "Service", percent = 10 } } },
    } }]]

describe("reports from bills", function()
    local c, web, checked
    local function add_event(id, rules)
        c:must(1, "add-event", id, '[{"row":"A","seats":300}]', "--currency", "EUR", "--rules", rules)
    end
    local function book(event, ...) return c:must(1, "book", event, "ann", ...).order end
    --- Returns the given fields of each row as a line.
    local function lines(fields, rows)
        local out = {}
        for i, row in ipairs(rows) do
            out[i] = fields:gsub("%S+", function(name) return math.tointeger(row[name]) or row[name] or "-" end)
        end
        return out
    end
    local function report(name, ...) return c:must(1, name, "--from", "yesterday", ...) end

    setup(function()
        local port = cluster.free_port()
        c = cluster.new { n = 1, profile = ('web = { listen = "localhost:%d" }'):format(port) }
        web = curl.new(port)
        cluster.write(c.dir .. "/policy.lua", POLICY)
        process.wait_for("bills", 20, function() return c:must(1, "status").feature_level >= 4 end)
        checked = select(2, c:run("policy", "check", c.dir .. "/policy.lua"))
        assert.equal(0, (c:run("policy", "deploy", c.dir .. "/policy.lua")))
        c:must(1, "add-event", "plain", '[{"row":"A","seats":300}]', "--currency", "EUR")
        for _, rules in ipairs { "vat", "two", "unmarked" } do add_event(rules, rules) end
    end)
    teardown(function() c:close() end)

    it("show fees and discounts that cancel each other out", function()
        book("plain", "A1")
        assert.same({ "0 0 0 600 -600", "1 4000 4000 0 0" }, lines("tickets total tickets_gross fees_gross "
            .. "discounts_gross", { report("sales", "--event", "plain")[1], report("sales", "--event", "plain")[2] }))
    end)

    it("show a tax with its cancellations apart", function()
        c:must(1, "cancel", book("vat", "A1", "A2"), "A1")
        assert.same({ "tax VAT 25 6400 1600 -3200 -800 3200 800 4000" }, lines("kind name percent sold_base sold_tax "
            .. "cancelled_base cancelled_tax base tax gross", report("tax", "--event", "vat")))
        assert.same({ "3200 800 4000 3200" }, lines("net tax gross tickets_net", report("sales", "--event", "vat")))
    end)

    it("put each share of a charge under the event of its ticket", function()
        c:must(1, "add-event", "first", '[{"row":"A","seats":3}]', "--currency", "CHF", "--rules", "two")
        c:must(1, "add-event", "second", '[{"row":"A","seats":3}]', "--currency", "CHF", "--rules", "two")
        book("first", "A1", "second:A1", "second:A2")
        for event, expected in pairs { first = "4000 300 4300", second = "8000 600 8600" } do
            assert.same({ expected },
                lines("ticket_prices charges gross", report("sales", "--event", event, "--by", "event")))
        end
    end)

    it("point out an added percentage that is not marked", function()
        assert.matches("'Service'.*tax = false", checked)
        book("unmarked", "A1")
        local rows = report("tax", "--event", "unmarked")
        assert.same({ "untaxed - 4000", "unmarked Service 400" }, lines("kind name gross", rows))
        assert.is_string(rows[2].note)
    end)

    it("add up to the same totals, also with two taxes on one line", function()
        book("two", "A1")
        assert.same({ "City 2.5 4000 100", "State 5 4000 200" },
            lines("name percent base tax", report("tax", "--event", "two")))
        local function sum(name, rows)
            local total = 0
            for _, row in ipairs(rows) do total = total + (row[name] or 0) end
            return total
        end
        local sales, tax, journal = report "sales", report "tax", report("journal", "--limit", "1000")
        assert.same({ sum("total", sales), sum("total", sales), sum("tax", sales), sum("tax", sales) },
            { sum("gross", tax), sum("gross", journal), sum("tax", tax), sum("tax", journal) })
        assert.equal(sum("net", report "takings"), sum("received", journal))
    end)

    it("list an order's lines, payments and refunds, in pages that can end within an entry", function()
        local order = book("vat", "A11", "A12", "A13", "--method", "cash")
        c:must(1, "cancel", order, "A11")
        c:must(1, "refund", order)
        local rows, words = {}, { "journal", "--order", order, "--limit", "2" }
        repeat
            local page = c:must(1, table.unpack(words))
            table.move(page, 1, 2, #rows + 1, rows)
            words[6], words[7] = "--after", page[3] and page[3].next:match "%S+$"
        until not page[3]
        assert.same({ "ticket A11 4000 800 -", "ticket A12 4000 800 -", "ticket A13 4000 800 -", "payment - - - 12000",
            "ticket A11 -4000 -800 -", "refund - - - -4000" }, lines("kind seat gross tax received", rows))
    end)

    it("move the money of a split order with its lines, so that each order balances", function()
        local order = book("vat", "A14", "A15", "--method", "cash")
        local part = c:must(1, "split", order, "A15").orders[2].order
        local fields = "kind gross received method"
        assert.same({ "ticket 4000 - -", "ticket 4000 - -", "payment - 8000 cash", "ticket -4000 - -",
            "transfer_out - -4000 cash" }, lines(fields, c:must(1, "journal", "--order", order)))
        assert.same({ "ticket 4000 - -", "transfer_in - 4000 cash" },
            lines(fields, c:must(1, "journal", "--order", part)))
    end)

    it("mark the two rows of a corrected payment method", function()
        local order = book("vat", "A200", "--method", "cash")
        c:must(1, "correct-method", order, "card")
        assert.same({ "ticket - -", "payment cash -", "refund cash correction", "payment card correction" },
            lines("kind method text", c:must(1, "journal", "--order", order)))
        assert.is_true(c:must(1, "journal", "--order", order)[3].correction)
        assert.matches(",refund,correction,vat,", (select(2, c:run("journal", "--order", order, "--csv"))))
    end)

    it("have the usual columns for a day without sales", function()
        assert.matches(",zone,net,tax,gross,tickets_net,.*,gift_cards\r?\n$",
            (select(2, c:run("sales", "--day", "2001-01-01", "--csv"))))
    end)

    it("export the whole journal with each tax, and keep texts from becoming formulas", function()
        for first = 21, 261, 40 do book("plain", ("A%d..A%d"):format(first, first + 39)) end
        local status, file = web:get(1, "/v1/reports/journal.csv?from=yesterday")
        assert.equal(200, status)
        assert.equal(1 + #report("journal", "--limit", "1000"), select(2, file:gsub("\r\n", "")))
        assert.matches("^[^\r]*,tax1_name,.*,tax2_amount\r\n", file)
        assert.matches(",EUR,40.00,3.00,43.00,,,,,,,,State,5,40.00,2.00,City,2.5,40.00,1.00\r\n", file, 1, true)
        assert.matches(",fee,'=Fee,plain,A1,", file, 1, true)
        assert.matches("\r\nEUR,tax,VAT,25,", select(2, web:get(1, "/v1/reports/tax.csv?from=yesterday")), 1, true)
    end)

    it("show the gift cards and owed refunds of today and of an earlier time", function()
        local function liabilities(...)
            return lines("currency gift_cards refunds_owed total", c:must(1, "liabilities", ...))
        end
        local vouchers = {} -- They fill the first page of `codes`, on which there is then no gift card.
        for i = 1, 250 do vouchers[i] = ("set-code A%d voucher --amount 100"):format(i) end
        assert(c:call(1, "BATCH", table.unpack(vouchers)))
        c:must(1, "set-code", "CARD", "gift-card", "--amount", "5000", "--currency", "EUR")
        local order = book("vat", "A20", "--method", "cash")
        c:must(1, "cancel", order)
        local entries = c:must(1, "ledger", order)
        local second = entries[#entries].at // 1000 + 1 -- os.time() can be some milliseconds behind the node's clock.
        process.wait_for("the next second", 20, function() return os.time() >= second end)
        c:must(1, "refund", order, "1500")
        book("vat", "A20", "--code", "CARD")
        assert.same({ "EUR 1000 2500 3500" }, liabilities())
        assert.same({ "EUR 5000 4000 9000" }, liabilities("--day", os.date("!%Y-%m-%dT%H:%M:%SZ", second)))
        assert.same({}, liabilities("--day", "2025-01-01"))
        assert.matches(",EUR,10.00,25.00,35.00,", select(2, web:get(1, "/v1/reports/liabilities.csv")), 1, true)
    end)

    it("show items with their own taxes, and gift cards apart from the revenue", function()
        c:must(1, "set-item", "book", '{"name":"Book","price":1070,"currency":"USD",'
            .. '"taxes":[{"name":"VAT","percent":7,"included":true}]}')
        c:must(1, "set-item", "gift", '{"name":"Donation","minimum":100,"currency":"USD"}')
        c:must(1, "set-item", "card", '{"name":"Gift card","price":2500,"currency":"USD","gift_card":true}')
        local order = c:must(1, "sell-items", "ann", "book*2", "gift=300", "card", "--method", "cash").order
        local function dollars(fields, rows)
            local own = {}
            for _, row in ipairs(rows) do own[#own + 1] = row.currency == "USD" and row or nil end
            return lines(fields, own)
        end
        assert.same({ "0 2440 2300 2440 2440 2500" },
            dollars("tickets total items_net items_gross gross gift_cards", report "sales"))
        assert.same({ "tax 2000 140 2140", "untaxed 300 0 300" }, dollars("kind base tax gross", report "tax"))
        assert.same({ "2500 0" }, dollars("gift_cards refunds_owed", c:must(1, "liabilities")))
        c:must(1, "cancel", order)
        assert.same({}, dollars("total", report "sales"))
        assert.same({ "0 4940" }, dollars("gift_cards refunds_owed", c:must(1, "liabilities")))
    end)

    it("reject invalid options", function()
        for _, words in ipairs {
            { "tax", "--by", "category" }, { "journal", "--after", "x" }, { "journal", "--limit", "1001" },
            { "journal", "--after", ("9"):rep(30) .. ".1" }, { "journal", "--csv", "--limit", "5" },
            { "liabilities", "--day", "2999-01-01" }, { "liabilities", "--day", "soon" },
        } do
            local _, message = c:call(1, table.unpack(words))
            assert.equal("BADARG", message and message:match "%u+", table.concat(words, " "))
        end
        assert.matches("^NOTFOUND", select(2, c:call(1, "journal", "--order", "NONE")))
    end)

    it("add their totals on request", function()
        add_event("summed", "vat")
        for i, method in ipairs { "cash", "card", "card" } do book("summed", "A" .. i, "--method", method) end
        local function totals(fields, name, ...)
            local rows = {}
            for _, row in ipairs(report(name, "--event", "summed", "--totals", ...)) do
                rows[#rows + 1] = row.total_of and row
            end
            return lines("total_of " .. fields, rows)
        end
        assert.same({ "currency 3 12000 2400" }, totals("tickets gross tickets_tax", "sales", "--by", "type"))
        assert.same({ "currency total 9600 2400" }, totals("kind net tax", "tax"))
        assert.same({ "user - 12000", "method card 8000", "method cash 4000", "currency - 12000" },
            totals("method net", "takings", "--by", "user,method"))
        c:must(1, "set-code", "SUMMED", "gift-card", "--amount", "1000")
        book("summed", "A4", "--method", "cash", "--code", "SUMMED")
        assert.same({ "user - 15000", "method card 8000", "method cash 7000", "method gift-card 1000",
            "currency - 15000" }, totals("method net", "takings", "--by", "user,method"))
    end)

    it("have a row in `doctor` for the items and split orders that test money has bought", function()
        local function pay(order, amount)
            local payment = c:must(1, "start-payment", order, "--provider", "trial").payment
            c:must(1, "set-payment", payment, "--data", '{"test":true}')
            c:must(1, "settle", payment, amount, "EUR")
            return order
        end
        local function warning()
            local rows = json.decode((select(2, c:run("-w", "json", "doctor"))):match "%b[]")
            for _, row in ipairs(rows) do
                if row.check == "test mode" then return row.text end
            end
        end
        add_event("trial", "vat")
        c:must(1, "set-item", "trial", '{"name":"Gift card","price":1000,"currency":"EUR","gift_card":true}')
        local card = pay(c:must(1, "sell-items", "ann", "trial", "--hold").order, "1000")
        local seats = pay(c:must(1, "hold", "trial", "ann", "A1", "A2").order, "8000")
        local part = c:must(1, "split", seats, "A2").orders[2].order
        c:must(1, "cancel", seats)
        assert.matches(("2, such as %s, %s$"):format(card, part), warning() or "")
        c:must(1, "cancel", card)
        c:must(1, "cancel", part)
        assert.is_nil(warning())
    end)

    it("show who has given tickets away", function()
        add_event("guests", "two")
        book("guests", "A1", "--method", "cash")
        local free = c:must(1, "sell", "guests", "ann", "A2", "A3", "--waive-price").order
        c:must(1, "cancel", free, "A3")
        assert.same({ "2 4300 1 4300" },
            lines("tickets total free_tickets free_value", report("sales", "--event", "guests", "--by", "user")))
    end)

    it("follow the script that corrects the tax of a production", function()
        c:must(1, "add-chart", "hall", "A 1-9")
        c:must(1, "set-price-list", "play", '{"currency":"EUR","prices":{"default":"10"},'
            .. '"fees":[{"text":"Fee","amount":"1","per":"ticket","refundable":false}]}')
        c:must(1, "add-production", "play", "--title", "Play", "--chart", "hall", "--zone", "UTC")
        c:must(1, "add-dates", "play", "2090-03-01 19:30", "2090-03-02 19:30")
        c:must(1, "set-production", "play", "--status", "published")
        book("play-1", "A1", "play-2:A1")
        c:must(1, "cancel", book("play-2", "A2"))
        for _, corrected in ipairs { 2, 0 } do
            local status, out, err = c:run("run", "lua/scripts/correct-tax.lua", "play", "VAT", "0", "25",
                "--yes", "--reason", "forgotten")
            assert.same({ 0, corrected .. " of 2 orders were corrected\n" }, { status, out }, err)
        end
        assert.same({ "tax 460 2300", "untaxed 0 0" }, lines("kind tax gross", report("tax", "--production", "play")))
    end)
end)
