-- Labels: slow
--- Tests `usher export` and `usher sql`.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local manual = require "spec.support.manual"
local process = require "spec.support.process"

local POLICY = [[return policy { price = require("usher.rules").price_zones { default = { 3351, child = 999 } },
    codes = { SPRINGTIME = { kind = "voucher", amount = 333, unlimited = true } }, commands = { %s },
    charges = { { text = "Fee", per = "order", price = 150 }, { text = "VAT", percent = 7.7, included = true },
        { text = "City tax", percent = 2, tax = true } } }]]
local PLUGIN = [[return plugin { name = "loyalty", version = "1.0.0",
    records = { card = {} }, commands = {
    command { name = "new-card", kind = "transaction", access = "operator", summary = "Store a card",
        run = function(tx)
            tx:records "card":put("SECRET-ID", { token = "SECRET-TOKEN", points = 12 })
            return {}
        end } } }]]
local KEY = ("backup-key-"):rep(4)

local function read(path)
    local file <close> = assert(io.open(path, "rb"))
    return file:read "a"
end

describe("an export", function()
    local c, plain, personal
    local secrets = { KEY, "SPRINGTIME", "PRESENT-7Q4Z9X", "4Z9X#", "SECRET-ID", "SECRET-TOKEN", "SECRET-NOTE" }
    local function run(...) return c:run("--file", c.dir .. "/config.lua", ...) end
    local function must(...)
        local status, out, err = run(...)
        assert.equal(0, status, err)
        return out
    end
    local function sql(...) return json.decode(must("-w", "json", "sql", "--from", plain, ...)) end
    local function console(input)
        return select(2, process.run({ cluster.usher, "console", "--at", c:addresses() }, { input = input }))
    end
    local function deploy(commands)
        cluster.write(c.dir .. "/policy.lua", POLICY:format(commands))
        must("policy", "deploy", c.dir .. "/policy.lua", "--yes")
    end
    local function call(line, ...)
        local words = {}
        for word in line:format(...):gmatch "%S+" do words[#words + 1] = word end
        return c:must(1, table.unpack(words))
    end

    setup(function()
        c = cluster.new { n = 1, profile = ("backup_key = %q"):format(KEY) }
        plain, personal = c.dir .. "/plain.db", c.dir .. "/personal.db"
        deploy ""
        assert(os.execute(("mkdir '%s/loyalty'"):format(c.dir)))
        cluster.write(c.dir .. "/loyalty/plugin.lua", PLUGIN)
        must("plugin", "install", c.dir .. "/loyalty", "--yes")
        must("plugin", "install", "subscriptions", "--yes")
        call "new-card"
        call('add-chart hall [{"row":"A","seats":20,"category":"stalls"}]')
        for i, event in ipairs { "lear", "tosca", "gone" } do
            call('add-event %s hall --currency EUR --attributes {"start":"2099-01-0%dT19:00:00Z"}', event, i)
        end
        call "set-code PRESENT-7Q4Z9X gift-card --amount 90000"
        local ann = call('book lear annika A1 A2=child --code SPRINGTIME --method card --metadata {"n":"SECRET-NOTE"}')
        call("set-contact %s --name Lindqvist --email al@example.org", ann.order)
        call("admit %s A1 --door north", ann.order)
        call "book tosca bob A1 --code PRESENT-7Q4Z9X"
        call('add-event gig {"areas":[{"name":"floor","capacity":9}]} --currency EUR')
        local party = call("book gig ida floor*4 --method cash").order
        call("admit %s floor*1 --door north", party)
        for i = 3, 4 do call("scan %s --door south", call("tickets %s", party).tickets[i].code) end
        call("scan %s --event lear --door east", call("tickets %s", ann.order).tickets[2].code)
        call("split %s A4", call("book lear cy A3 A4 A5 --method cash").order)
        call "cancel-seat lear A5"
        call("refund %s", call("cancel %s", call("book tosca dee A2 --method cash").order).order)
        call "book tosca eve A3 --unpaid"
        call "hold tosca fay A4"
        call("cancel %s", call("book gone gus A1 --method card").order)
        call "remove-event gone"
        call 'set-item card {"name":"Card","price":2000,"currency":"EUR","gift_card":true}'
        call "sell-items hal card --method cash"
        call "set-series fridays Fridays stalls=80 lear tosca"
        local subscription = call "sell-subscription fridays A9 --method cash --email sub@example.org"
        local card = call("subscription %s", subscription.order).card.code
        table.move({ card, (card:gsub("[%s-]", "")), call("tickets %s", ann.order).tickets[2].code }, 1, 3,
            #secrets + 1, secrets)
        for _, code in ipairs(call "codes") do secrets[#secrets + 1] = code.code end
        call "set-gates lear north south"
        must("export", plain)
        must("export", personal, "--contacts", "--field", "loyalty.card.points")
    end)
    teardown(function() c:close() end)

    it("does not count as a backup", function()
        local statuses = {}
        for _, row in ipairs(c:must(1, "doctor")) do statuses[row.check] = row.status end
        assert.equal("warn", statuses.backup)
    end)

    it("has the gate that each ticket shows", function()
        local rows = sql "SELECT order_id, event, seat, gate, status FROM tickets JOIN orders USING (order_id)"
        local compared = 0
        for _, row in ipairs(rows) do
            local expected
            for _, ticket in ipairs(row.status == "booked" and call("tickets %s", row.order_id).tickets or {}) do
                if ticket.event == row.event and ticket.seat == row.seat then expected = ticket.gate end
            end
            assert.equal(expected, row.gate ~= json.null and row.gate or nil)
            compared = compared + (expected and 1 or 0)
        end
        assert.equal(5, compared)
    end)

    it("has the figures of the reports", function()
        for report, query in pairs {
            ["takings --by method"] = [[SELECT method, sum(amount > 0) payments, sum(amount) net,
                -sum(min(amount, 0)) refunded FROM payments GROUP BY 1]],
            ["sales --by event"] = [[SELECT event, sum(net * NOT liability) net, sum(gross * NOT liability) gross,
                sum(gross * liability) gift_cards FROM lines GROUP BY 1 HAVING sum(gross) <> 0]],
            ["sales --by currency"] = "SELECT sum(count) tickets, sum(amount) ticket_prices FROM ticket_sales",
            tax = [[SELECT name, percent, sum(base) base, sum(amount) tax, sum(amount * credit) cancelled_tax
                FROM taxes JOIN lines USING (line) GROUP BY 1, 2]],
        } do
            local rows, expected = sql(query), {}
            for _, row in ipairs(call(report .. " --from 2020-01-01")) do
                local figures = {}
                for column in pairs(rows[1]) do figures[column] = row[column] or json.null end
                if row.kind ~= "untaxed" then expected[#expected + 1] = figures end
            end
            assert.same(expected, rows, report)
        end
    end)

    it("has the orders, tickets and check-ins", function()
        local expected = {}
        for i, o in ipairs(call "orders") do
            expected[i] = { order_id = o.order, status = o.status, price = o.price, paid = o.paid or 0 }
        end
        assert.same(expected, sql "SELECT order_id, status, price, paid FROM orders")
        assert.same({ { seat = "A2", price = 999 } }, sql("SELECT seat, price FROM tickets WHERE type = ?", "child"))
        assert.same({ { seat = "A1", door = "north", count = 1 }, { seat = "A2", door = "east", count = 1 },
            { seat = "floor", door = "south", count = 3 } }, sql "SELECT seat, door, count FROM check_ins ORDER BY 1")
    end)

    it("never has a secret, and has contact details and a plugin's fields only on request", function()
        local without, with = read(plain), read(personal)
        for _, secret in ipairs(secrets) do assert.is_nil((without .. with):find(secret, 1, true), secret) end
        for _, detail in ipairs { "annika", "Lindqvist", "al@example.org", "sub@example.org", '{"points":12}' } do
            assert.is_nil(without:find(detail, 1, true), detail)
            assert.truthy(with:find(detail, 1, true), detail)
        end
        assert.same({ { s = "fridays" } }, sql "SELECT data ->> 'series' s FROM records WHERE kind = 'subscription'")
    end)

    it("is intact, private, and the same from a backup", function()
        assert.same({ 0, "ok\n", "" }, { process.run { "sqlite3", plain, "PRAGMA integrity_check" } })
        assert.equal("600\n", (select(2, process.run { "stat", "-c", "%a", plain })))
        must("backup", c.dir .. "/backup")
        assert.equal(must("sql", "SELECT * FROM ledger", "--from", plain),
            must("sql", "SELECT * FROM ledger", "--from", c.dir .. "/backup"))
    end)

    it("has exactly the documented columns", function()
        local documented, actual = {}, {}
        for name, columns in read("docs/reference/sql.md"):gmatch "\n| `([%w_]+)` | ([^|]+)" do
            documented[name] = columns:gsub("[` ]", "")
        end
        for _, row in ipairs(sql [[SELECT name, (SELECT group_concat(name) FROM pragma_table_info(t.name)) columns
            FROM sqlite_schema t]]) do
            actual[row.name] = row.columns
        end
        assert.same(documented, actual)
    end)

    it("binds values", function()
        assert.same({ { a = "' OR 1 --", b = "007", c = -12, d = 1.5, e = "" } },
            sql("SELECT ? a, ? b, ? c, ? d, ? e; -- end", "' OR 1 --", "007", "-12", "1.5", ""))
    end)

    it("rejects mistakes and leaves no file behind", function()
        for _, query in ipairs { "", "SELECT ?", "SELECT 1; SELECT 2", "DELETE FROM orders", "SELECT x'ff'",
            "SELECT 1 a, 2 a", "SELECT * FROM missing" } do
            assert.matches("^BADARG", (select(3, run("sql", query, "--from", plain))))
        end
        assert.matches("^CONFLICT", (select(3, run("export", plain))))
        assert.matches("^BADARG", (select(3, run("export", c.dir .. "/missing/file"))))
        assert.equal(2, (run("export", c.dir .. "/failed", "--field", "subscriptions.subscription.card")))
        assert.not_equal(0, (run("export", c.dir .. "/failed", "--from", c.dir .. "/policy.lua")))
        assert.not_matches("failed", (select(2, process.run { "ls", c.dir })))
    end)

    it("is queried in the console, unless the user has a command of that name", function()
        local lines = ('sql "SELECT upper(?)" "a  b" --from %s\nsql = 6\nsql * 7\n'):format(plain)
        assert.matches("A  B.*42", (console(lines)))
        deploy [[command { name = "sql", kind = "transaction", access = "client", summary = "Echo",
            options = { { "from", "string" } }, run = function(_, req) return { own = req.from:upper() } end }]]
        finally(function() deploy "" end)
        assert.matches("MINE", must("sql", "--from", "mine"))
        assert.matches("MINE", (console "sql --from mine\n"))
    end)
end)

describe("the guide to SQL", function()
    it("has examples that behave as shown", function() assert.equal(3, manual.follow "docs/reference/sql.md") end)
end)
