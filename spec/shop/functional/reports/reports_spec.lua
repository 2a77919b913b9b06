-- Labels: slow
--- The commands `takings` and `sales`, as JSON and as CSV.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local manual = require "spec.support.manual"
local process = require "spec.support.process"
local shim = require "spec.support.shim"

local POLICY = [[return policy { name = "priced",
    price = require("usher.rules").price_zones { stalls = { 2000, child = 500 }, default = 1000 },
    charges = { { text = "Fee", per = "order", price = 150 } } }]]

describe("a report", function()
    local c, web, till_key
    local function add_event(id, currency)
        c:must(1, "add-event", id, "--currency", currency,
            '[{"row":"A","seats":9,"category":"stalls"},{"row":"B","seats":9,"category":"+1+1"}]')
    end
    local function import(event, seat, at, method)
        return c:must(1, "book", event, "ann", seat, "--booked-at", at, "--method", method).order
    end
    --- Runs a report and returns the given fields of each row as a line.
    local function lines(fields, ...)
        local out = {}
        for i, row in ipairs(c:must(1, ...)) do
            out[i] = fields:gsub("%S+", function(name) return math.tointeger(row[name]) or row[name] or "-" end)
        end
        return out
    end

    setup(function()
        local port = cluster.free_port()
        c = cluster.new { n = 1, profile = ([[keep_ended = "1s",
            web = { listen = "localhost:%d", shop = { time_zone = "Europe/Berlin" } }]]):format(port) }
        web = curl.new(port)
        cluster.write(c.dir .. "/policy.lua", POLICY)
        assert.equal(0, (c:run("policy", "deploy", c.dir .. "/policy.lua")))
        add_event("old", "EUR")
        add_event("yen", "JPY")
        -- In Berlin, 30 March 2025 has 23 hours.
        import("old", "A1", "2025-03-29T22:59:59Z", "cash")
        import("old", "A2", "2025-03-29T23:00:00Z", "cash")
        import("old", "B1", "2025-03-30T21:59:59Z", "card")
        import("old", "A3", "2025-03-30T22:00:00Z", "cash")
        import("yen", "A1", "2025-03-30T12:00:00Z", "cash")
        till_key = c:must(1, "key", "create", "till", "--access", "operator").key
    end)
    teardown(function() c:close() end)

    it("follows the days of the shop's time zone, and keeps currencies apart", function()
        assert.same({ "2025-03-29 cash EUR 2150 Europe/Berlin", "2025-03-30 card EUR 1150 Europe/Berlin",
            "2025-03-30 cash EUR 2150 Europe/Berlin", "2025-03-30 cash JPY 2150 Europe/Berlin",
            "2025-03-31 cash EUR 2150 Europe/Berlin" },
            lines("day method currency net zone", "takings", "--from", "2025-03-01", "--to", "2025-03-31"))
    end)

    it("accepts another zone, a single day and times", function()
        local function euros(...) return lines("day payments", "takings", "--event", "old", "--by", "day", ...) end
        assert.same({ "2025-03-29 2", "2025-03-30 2" },
            euros("--from", "2025-01-01", "--to", "2025-12-31", "--zone", "UTC"))
        assert.same({ "2025-03-30 2" }, euros("--from", "2025-03-30", "--to", "2025-03-30"))
        assert.same({ "2025-03-30 1" }, euros("--from", "2025-03-30 00:00", "--to", "2025-03-30 23:59:59"))
        assert.same({ "2025-03-30 1" }, euros("--from", "2025-03-30T21:00:00Z", "--to", "2025-03-31T00:00:00+02:00"))
        -- In Santiago, 7 September 2025 has no midnight.
        assert.same({}, euros("--from", "2025-09-07", "--to", "2025-09-07", "--zone", "America/Santiago"))
    end)

    it("counts an unpaid order as a sale, and as takings once it is paid", function()
        add_event("door", "EUR")
        local order = c:must(1, "book", "door", "bob", "A1", "A2=child", "B1", "--unpaid").order
        c:must(1, "hold", "door", "cy", "A3")
        local period = { "--event", "door", "--from", "yesterday" }
        assert.same({ "- - 0 0 150 150", "+1+1 - 1 1000 0 1000", "stalls - 1 2000 0 2000", "stalls child 1 500 0 500" },
            lines("category type tickets ticket_prices charges total", "sales", table.unpack(period)))
        assert.same({}, c:must(1, "takings", table.unpack(period)))
        assert.equal(200, (web:post(1, "/v1/pay", { order = order, method = "card" },
            "-H", "Authorization: Bearer " .. till_key)))
        assert.same({ "key:till card 1 3650" }, lines("user method payments received", "takings", table.unpack(period)))
        assert.same({}, c:must(1, "takings", "--recorded-by", "other", table.unpack(period)))
    end)

    it("subtracts a refund when it is made, also after the order and its event are gone", function()
        add_event("gone", "EUR")
        local function totals()
            local period = { "--event", "gone", "--from", "yesterday", "--by", "event" }
            return { lines("received refunded net", "takings", table.unpack(period))[1],
                lines("tickets total", "sales", table.unpack(period))[1] }
        end
        local order = c:must(1, "book", "gone", "dan", "A1", "A2", "--method", "cash").order
        c:must(1, "split", order, "A2")
        assert.same({ "4150 0 4150", "2 4150" }, totals())
        c:must(1, "remove-event", "gone", "--cancel-orders")
        assert.same({ "4150 0 4150" }, totals())
        process.wait_for("the order is deleted", 20, function()
            c:must(1, "set", "tick", "1")
            return not c:call(1, "order", order)
        end)
        c:must(1, "refund", order, "1000")
        assert.same({ "4150 1000 3150" }, totals())
    end)

    it("moves an order's charges with it to another event", function()
        add_event("mon", "EUR")
        add_event("tue", "EUR")
        local function totals()
            local function of(event)
                return lines("tickets charges", "sales", "--event", event, "--from", "yesterday", "--by", "event")[1]
            end
            return { of "mon" or "0 0", of "tue" or "0 0" }
        end
        local order = c:must(1, "book", "mon", "eve", "B1", "--method", "cash").order
        c:must(1, "move", order, "mon:B1", "tue:B1")
        assert.same({ "0 0", "1 150" }, totals())
        c:must(1, "move", order, "tue:B1", "mon:A1")
        assert.same({ "1 150", "0 0" }, totals())
        c:must(1, "move", order, "mon:A1", "tue:B2")
        c:must(1, "cancel", order)
        assert.same({ "0 0", "0 0" }, totals())
    end)

    it("is a spreadsheet file over HTTP and on the command line", function()
        local file = "\u{FEFF}category,currency,tickets,ticket_prices,charges,total,zone,net,tax,gross,tickets_net,"
            .. "tickets_gross,items_net,items_gross,fees_net,fees_gross,discounts_net,discounts_gross,gift_cards\r\n"
            .. ",EUR,0,0.00,3.00,3.00,Europe/Berlin,3.00,0.00,3.00,0.00,0.00,0.00,0.00,3.00,3.00,0.00,0.00,0.00\r\n"
            .. ",JPY,0,0,150,150,Europe/Berlin,150,0,150,0,0,0,0,150,150,0,0,0\r\n"
            .. "'+1+1,EUR,1,10.00,0.00,10.00,Europe/Berlin,10.00,0.00,10.00,10.00,10.00" .. (",0.00"):rep(7) .. "\r\n"
            .. "stalls,EUR,1,20.00,0.00,20.00,Europe/Berlin,20.00,0.00,20.00,20.00,20.00" .. (",0.00"):rep(7) .. "\r\n"
            .. "stalls,JPY,1,2000,0,2000,Europe/Berlin,2000,0,2000,2000,2000,0,0,0,0,0,0,0\r\n"
        local status, body, headers = web:get(1, "/v1/reports/sales.csv?from=2025-03-30&to=2025-03-30&by=category")
        assert.same({ 200, file, "text/csv; charset=utf-8" }, { status, body, headers["content-type"] })
        local function printed(...)
            return (select(2, c:run("sales", "--from", "2025-03-30", "--to", "2025-03-30", "--by", "category", ...)))
        end
        assert.equal(file, printed "--csv")
        assert.equal(file:sub(4):gsub("\r", ""), printed("-w", "csv"))
        assert.equal(200, (web:get(1, "/v1/reports/takings.csv")))
        assert.equal(400, (web:get(1, "/v1/reports/takings.csv?by=type")))
        for _, name in ipairs { "sales", "sales.txt", ".csv", "status.csv", "events.csv", ("x"):rep(300) .. ".csv" } do
            assert.equal(404, (web:get(1, "/v1/reports/" .. name)), name)
        end
    end)

    it("tells a person that it begins today, unless they have chosen the period", function()
        assert.matches("begins today", (select(3, c:run "sales")))
        assert.matches("begins today", (select(3, c:run("console", "-c", "takings"))))
        assert.equal("", (select(3, c:run("sales", "--from", "yesterday"))))
        assert.equal("", (select(3, c:run("sales", "-w", "json"))))
    end)

    it("can have more rows than one slice handles", function()
        c:must(1, "add-event", "long", '[{"row":"A","seats":1200}]', "--currency", "EUR")
        local requests = {}
        for i = 1, 1200 do
            requests[i] = ("book long eve A%d --booked-at %s"):format(i,
                os.date("!%Y-%m-%dT12:00:00Z", 1.5e9 - i * 86400))
        end
        assert(c:call(1, "BATCH", table.unpack(requests, 1, 600)))
        assert(c:call(1, "BATCH", table.unpack(requests, 601)))
        local rows = c:must(1, "takings", "--from", "2000-01-01", "--event", "long")
        assert.equal(1200, #rows)
        for i = 2, #rows do assert.is_true(rows[i - 1].day < rows[i].day) end
    end)

    it("rejects an invalid period, zone or group", function()
        for _, words in ipairs {
            { "--from", "2025-02-30" }, { "--from", "soon" }, { "--from", "2025-03-02", "--to", "2025-03-01" },
            { "--to", "2025-03-01" }, { "--from", "2025-03-30 02:30" }, { "--zone", "Mars/Base" }, { "--by", "seat" },
            { "--to", "9999-01-01" },
        } do
            local _, message = c:call(1, "takings", table.unpack(words))
            assert.equal("BADARG", message and message:match "%u+", table.concat(words, " "))
        end
    end)
end)

describe("the guide to reports", function()
    it("has examples that behave as shown", function() assert.equal(13, manual.follow "docs/sell/reports.md") end)
end)

describe("the reports of productions", function()
    local c
    local function noon(days) return os.date("!%Y-%m-%dT12:00:00Z", os.time() + days * 86400) end
    local function book(event, at, ...)
        return c:must(1, "book", event, "ann", "--method", "card", "--booked-at", at, ...).order
    end

    setup(function()
        c = shim.new { n = 1 }
        process.wait_for("the newest level", 20, function() return c:must(1, "status").feature_level >= 8 end)
        c:must(1, "add-chart", "hall", "A 1-10")
        for id, price in pairs { lear = "20", tosca = "30", aida = "10" } do
            c:must(1, "set-price-list", id, ('{"currency":"EUR","prices":{"default":"%s"}}'):format(price))
            c:must(1, "add-production", id, "--title", id, "--chart", "hall", "--zone", "UTC")
            c:must(1, "add-dates", id, noon(10):sub(1, 10) .. " 19:30", noon(20):sub(1, 10) .. " 19:30")
            c:must(1, "set-production", id, "--status", "published")
        end
    end)
    teardown(function() shim.close(c) end)

    it("file each part of a payment or refund under its own production", function()
        local function takings()
            local out = {}
            for _, row in ipairs(c:must(1, "takings", "--from", "2020-01-01", "--by", "production")) do
                out[row.production] = { row.received, row.refunded }
            end
            return { lear = out.lear, tosca = out.tosca }
        end
        local order = c:must(1, "book", "lear-1", "ann", "A1", "tosca-1:A1", "tosca-1:A2", "--method", "card").order
        assert.same({ lear = { 2000, 0 }, tosca = { 6000, 0 } }, takings())
        c:must(1, "cancel", order, "tosca-1:A1")
        c:must(1, "refund", order, "1000")
        c:must(1, "refund", order, "2000")
        assert.same({ lear = { 2000, 0 }, tosca = { 6000, 3000 } }, takings())
        -- Nothing was credited for this one, so it follows what is left of the bill.
        c:must(1, "refund", order, "500", "--reference", "re_1")
        assert.same({ lear = { 2000, 200 }, tosca = { 6000, 3300 } }, takings())
    end)

    it("plot the tickets by days before the date, for the dates that are that close", function()
        local function points()
            local out = {}
            for _, curve in ipairs(c:must(1, "sales-curves")) do
                for _, point in ipairs(curve.production == "aida" and curve.points or {}) do
                    out[point.days] = ("%d/%d"):format(point.tickets, point.capacity)
                end
            end
            return out
        end
        book("aida-1", noon(-200), "A1")
        book("aida-1", noon(-20), "A2..A3")
        book("aida-2", noon(-20), "A1..A4")
        book("aida-1", noon(-5), "A4")
        local at = points()
        assert.same({ "1/20", "1/20", "5/20", "7/20", "3/10", "4/10" },
            { at[120], at[41], at[40], at[30], at[16], at[15] })
        assert.is_nil(at[8])
        c:must(1, "set-event", "aida-1", "--merge", ('{"start":"%s"}'):format(noon(-2)))
        c:must(1, "cancel-event", "aida-2")
        at = points()
        assert.same({ "1/10", "3/10", "4/10" }, { at[19], at[18], at[0] })
    end)

    -- The last two cases move the clock.
    it("count a correction in the till of the entry that it corrects", function()
        local function day(days) return noon(days):sub(1, 10) end
        local function sell(seat, method) return c:must(1, "book", "lear-2", "bob", seat, "--method", method).order end
        local function last_entry(order) return ("%d"):format(table.remove(c:must(1, "ledger", order)).entry) end
        local function close(days, counted) c:must(1, "close-till", day(days), counted, "EUR") end
        local function differences(days)
            local out = {}
            for i, count in ipairs(c:must(1, "tills", day(days))) do out[i] = count.difference end
            return out
        end
        local by_card, unpaid, in_cash = sell("A1", "cash"), sell("A2", "cash"), sell("A3", "card")
        local refunded = sell("A4", "card")
        c:must(1, "cancel", refunded)
        c:must(1, "refund", refunded, "700", "--method", "cash")
        close(0, "2000")
        assert.same({ -1300 }, differences(0))
        -- At noon, because a count before 06:00 would also take in that night's sales.
        c:faults(1, ("clock %d wall\n"):format(86400 + 43200 - os.time() % 86400))
        process.wait_for("the next day", 20, function() return c:must(1, "till-counts", "today").day == day(1) end)

        c:must(1, "correct-method", by_card, "transfer")
        close(0, "2000")
        c:must(1, "refund", unpaid, "--mistake", "--payment", last_entry(unpaid))
        c:must(1, "correct-method", in_cash, "transfer")
        c:must(1, "correct-method", in_cash, "cash")
        c:must(1, "correct-method", refunded, "card", "--refund", last_entry(refunded))
        c:must(1, "correct-method", sell("A5", "card"), "cash")
        close(1, "2000")
        close(0, "2000")
        assert.same({ -1300, 700, 0 }, differences(0))
        assert.same({ 0 }, differences(1))
    end)

    it("let a till run past midnight", function()
        local first = (os.time() // 86400 + 3) * 86400
        local function day(days) return os.date("!%Y-%m-%d", first + days * 86400) end
        local function set_clock(days, hours)
            local target = first + days * 86400 + hours * 3600
            c:faults(1, ("clock %d wall\n"):format(target - os.time()))
            process.wait_for("the new time", 20, function() return c:must(1, "cluster-time").time >= target * 1000 end)
        end
        local function sell(seat) return c:must(1, "book", "lear-2", "bob", seat, "--method", "cash").order end
        local function close(days) c:must(1, "close-till", day(days), "0", "EUR") end
        local function taken(days)
            local out = {}
            for i, count in ipairs(c:must(1, "tills", day(days))) do out[i] = count.taken end
            return out
        end
        set_clock(0, 22)
        sell "A6"
        close(0)
        set_clock(1, 1)
        local by_card = sell "A7"
        close(0)
        sell "A8"
        set_clock(1, 12)
        c:must(1, "correct-method", by_card, "card")
        close(0)
        close(1)
        assert.same({ { 2000, 4000, 2000 }, { 2000 } }, { taken(0), taken(1) })

        set_clock(3, 1) -- Nobody counts this evening's till before noon.
        sell "A9"
        set_clock(3, 12)
        sell "A10"
        close(2)
        close(3)
        assert.same({ { 2000 }, { 2000 } }, { taken(2), taken(3) })
    end)
end)
