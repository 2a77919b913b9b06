-- Labels: slow
--- Tests what `usher retire` removes and keeps, and `usher retired`.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"
local restored = require "spec.support.restored"
local retirement = require "spec.shop.support.retirement"

local PRICES = { currency = "EUR", prices = { default = "35.00" }, fees = { { text = "Fee", amount = "1.50" } },
    taxes = { { text = "VAT", percent = 7, included = true } } }
local PLUGIN = [[return plugin { name = "cloakroom", version = "1",
    records = { coat = { export = { "peg" }, retire = { order = "order" } }, rota = { retire = { event = "id" } } },
    hooks = { booked = function(tx, order)
        tx:records "coat":put(order.id .. "c", { order = order.id, peg = 7, pin = "SECRET-PIN" })
        if order.seats[1] then tx:records "rota":put(order.seats[1].event.id, { staff = 2 }) end
    end } }]]

describe("retiring a season", function()
    local c, file, line, reports, journal, jobs, preview
    local gone, kept = {}, {}
    local function code_of(...) return (select(2, c:call(1, ...)) or "OK"):match "%u+" end
    local function count_jobs()
        local count = 0
        for _, queue in ipairs(line "jobs") do count = count + queue.waiting + queue.failing + queue.dead end
        return count
    end
    local function content()
        local handle <close> = assert(io.open(file, "rb"))
        return handle:read "a"
    end
    local function pay_online(data, ...)
        local attempt = line("start-payment %s --provider bank", table.concat({ ... }, " "))
        line("set-payment %s --data %s", attempt.payment, data)
        line("settle %s %d EUR", attempt.payment, attempt.amount)
        return attempt.payment
    end

    local function sell()
        gone.plain = line "book show-1 ann A1 A2 --method card --code SPRING".order
        line("set-contact %s --name Lindqvist --email Al@example.org", gone.plain)
        line("invoice-to %s School Lane 1 Bonn DE", gone.plain)
        gone.split = line "book show-1 bob A3 A4 --method cash".order
        gone.part = line("split %s A4", gone.split).orders[2].order
        line("give %s cyrano", gone.split)
        gone.card = line "book show-1 dee A5 --code PRESENT-7Q4Z9X".order
        gone.free = line "book show-1 dee A8 --set-price 0".order
        gone.item = line "sell-items eve mug --method cash".order
        gone.online, gone.shared = line "hold show-1 fay A6".order, line "hold show-1 gus A7".order
        kept.shared = line "hold show-4 gus A7".order
        pay_online('{"test":true}', gone.online)
        pay_online('{"slow":true}', gone.shared, kept.shared)
        gone.refunded = line("cancel %s", line "book show-1 hal A9 --method cash".order).order
        kept.owed = line("cancel %s", line "book show-1 ida A10 --method cash".order).order
        kept.unpaid = line "book show-2 jo A1 --unpaid".order
        kept.limited = line "book show-2 jo A2 --code WELCOME --method cash".order
        kept.gift = line "sell-items kim card --method cash".order
        kept.member = line "sell-items nan membership --method cash".order
        kept.subscriber = line "sell-subscription fridays A9 --method cash --email sub@example.org".order
        kept.disputed = line "hold show-2 lu A3".order
        pay_online('{"dispute":{"amount":1,"since":1}}', kept.disputed)
        c.go_to(2090, 2, 3)
        gone.other = line "book gala-1 mo A1 --method cash".order
        line("refund %s", gone.refunded)
    end

    setup(function()
        c = retirement.new { n = 1 }
        file, line = c.dir .. "/2090.db", c.line
        c.go_to(2090, 1, 10)
        assert(os.execute(("mkdir '%s/cloakroom'"):format(c.dir)))
        cluster.write(c.dir .. "/cloakroom/plugin.lua", PLUGIN)
        for _, name in ipairs { "invoices", "members", "subscriptions", c.dir .. "/cloakroom" } do
            c.usher("plugin", "install", name, "--yes")
        end
        line "set-seller Theatre Quay 20095 Hamburg DE DE123456789 --zone UTC"
        line 'add-chart hall [{"row":"A","seats":20}]'
        for _, id in ipairs { "show", "gala" } do
            line("set-price-list %s %s", id, json.encode(PRICES))
            line("add-production %s --title Lear --chart hall --zone UTC", id)
            line("add-dates %s --from 2090-03-01 --to 2090-03-03 --times 19:30", id)
            line("set-production %s --status published", id)
        end
        line "add-dates show --from 2092-03-01 --to 2092-03-01 --times 19:30"
        line "set-code PRESENT-7Q4Z9X gift-card --amount 90000"
        line "set-code SPRING voucher --amount 100 --uses 5"
        line "set-code WELCOME voucher --amount 100 --uses 5 --per-customer 1"
        line 'set-item card {"name":"Card","price":2000,"currency":"EUR","gift_card":true}'
        line 'set-item mug {"name":"Mug","price":500,"currency":"EUR","stock":3}'
        line 'set-item membership {"name":"Friend","price":900,"currency":"EUR"}'
        c.usher("plugin", "set", "members", "period=700d")
        line "set-series fridays Fridays 60 show-2 show-3"
        sell()
        c.go_to(2091, 2, 16)
        process.wait_for("ended orders are deleted", 60, function()
            line "set wake 1" -- The node's timers do not notice that its clock has jumped.
            return code_of("order", kept.owed) ~= "OK"
        end)
        reports = { c.reports("2090-01-01", "2090-12-31"), c.reports("2090-01-01", "2090-01-31") }
        journal, jobs = line "journal --from 2090-01-01 --limit 1000", count_jobs()
        preview = { c:run("retire", file, "--before", "2091-01-01") }
        preview.left = code_of("order", gone.plain)
        c.usher("retire", file, "--before", "2091-01-01", "--contacts", "--yes")
    end)
    teardown(function() retirement.close(c) end)

    it("says what it will do, and needs a confirmation", function()
        assert.same({ 1, "OK" }, { preview[1], preview.left })
        assert.matches("10 orders.*1  a refund is owed.*CONFLICT nothing was done.*%-%-yes", preview[3])
        assert.equal(2, (c:run("retire", file .. "2", "--before", "2099-01-01", "--yes")))
        assert.equal(1, (c:run("retire", c.dir .. "/config.lua", "--before", "2091-01-01", "--yes")))
    end)

    it("moves settled orders to the file with their records, and keeps the open ones", function()
        local now = c.dir .. "/now.db"
        c.usher("export", now)
        for path, orders in pairs { [file] = gone, [now] = kept } do
            local ids = {}
            for _, id in pairs(orders) do ids[#ids + 1] = id end
            table.sort(ids)
            for _, name in ipairs { "ledger", "records" } do
                assert.equal(table.concat(ids, ","), c.value(path,
                    ("SELECT group_concat(o) FROM (SELECT DISTINCT order_id o FROM %s ORDER BY 1)"):format(name)))
            end
        end
        assert.equal("show-2,show-4", c.value(now, "SELECT group_concat(event) FROM records"))
        assert.equal(63, c.value(file, "SELECT sum(data ->> 'peg') FROM records"))
        assert.is_nil(content():find "SECRET%-PIN" or content():find "7Q4Z9X")
        assert.equal(2, #line "payments")
        assert.is_true(count_jobs() <= jobs) -- The school's unsent invoice is given up at its next attempt.
        line "backup now.usher"
        local dump <close> = assert(io.popen(("cat '%s'/*/*/backups/now.usher"):format(c.dir)))
        local state = dump:read "a"
        assert.truthy(state:find(kept.owed))
        for name, id in pairs(gone) do assert.equal(name == "shared", state:find(id) ~= nil, name) end
        assert.same({ "NOTFOUND", "closed" }, { code_of("event", "show-1"), line "event show-2".status })
    end)

    it("changes no report, stock or code, even after a restart", function()
        line "snapshot"
        c:stop(1)
        c:start(1)
        c:ready()
        assert.same(reports, { c.reports("2090-01-01", "2090-12-31"), c.reports("2090-01-01", "2090-01-31") })
        assert.same({ 2, 4 }, { line "items"[3].left, line "codes SPRING"[1].left })
        assert.equal("gala", line "productions --past".productions[1].production)
        assert.equal(0, line "production gala".dates_count)
    end)

    it("has the period's whole journal in the file", function()
        assert.equal("CONFLICT", code_of("journal", "--from", "2090-12-01"))
        assert.equal("OK", code_of("journal", "--from", "2091-01-01"))
        local rows = c.usher("sql", "SELECT *, order_id AS 'order' FROM journal", "--from", file)
        assert.equal(#journal, #rows)
        for i, row in ipairs(journal) do
            for name in ("entry order kind event seat net tax gross received method"):gmatch "%S+" do
                assert.equal(row[name] or json.null, rows[i][name], name)
            end
        end
    end)

    it("rejects a period that divides a retired day", function()
        local at = math.tointeger(journal[1].at) + 1
        local from = ("%s.%03dZ"):format(os.date("!%Y-%m-%dT%H:%M:%S", at // 1000), at % 1000)
        assert.matches("BADARG.*divides 2090%-01", select(2, c:call(1, "takings", "--from", from)))
    end)

    it("erases people from the file, and keeps their invoices", function()
        assert.truthy(content():find "Lindqvist")
        line "forget --email al@example.org"
        assert.equal(1, c.usher("retired", file, "erase", "--yes").contacts)
        assert.matches("NOTFOUND.*usher retired", select(2, c:call(1, "forget", "cyrano")))
        assert.equal(1, c.usher("retired", file, "erase", "--yes", "cyrano").contacts)
        assert.is_nil(content():find "Lindqvist" or content():find "cyrano")
        local name = c.value(file, "SELECT name FROM documents WHERE name LIKE '%.xml'")
        assert.matches("School", (select(2, c:run("retired", file, "show", name))))
    end)

    it("retires an order later, once it is settled", function()
        line("refund %s", kept.owed)
        c.go_to(2091, 3, 1)
        local before = c.reports("2090-01-01", "2091-02-27")
        assert.equal(1, c.usher("retire", file .. "2", "--before", "2091-02-20", "--grace", "1d", "--yes").orders)
        assert.same(before, c.reports("2090-01-01", "2091-02-27"))
        assert.equal("refund", c.value(file .. "2", "SELECT group_concat(kind) FROM journal"))
        c.go_to(2094, 1, 1)
        c.usher("plugin", "disable", "members")
        c.usher("retire", file .. "3", "--before", "2094-01-01", "--yes")
        assert.same({ "NOTFOUND", "OK" }, { code_of("order", kept.subscriber), code_of("order", kept.member) })
    end)
end)

it("a restore to before a retirement keeps its orders, and carries later sales over", function()
    local c = restored.start()
    finally(function() c:close() end)
    c:must(1, "install-plugin", json.encode { ["plugin.lua"] = PLUGIN }, "--yes")
    c:must(1, "add-event", "old", "A 1-4", "--attributes", '{"start":"2020-06-01T19:00:00Z"}')
    c:must(1, "add-event", "new", "A 1-4")
    local old = c:must(1, "book", "old", "ann", "A1", "--booked-at", "2020-05-01T10:00:00Z")
    assert.equal(0, (c:run("retire", c.dir .. "/2020.db", "--before", "2021-01-01", "--yes")))
    local new = c:must(1, "book", "new", "bob", "A1")
    restored.restore(c, math.tointeger(old.index))
    local result = c:must(1, "carry-over", "--take", "plugin:cloakroom")
    assert.same({ {}, {} }, { result.left_out, result.conflicts })
    for _, one in ipairs { old, new } do assert.equal("booked", c:must(1, "order", one.order).status) end
    assert.equal(2, #c:must(1, "plugin-records", "cloakroom", "coat").records)
end)
