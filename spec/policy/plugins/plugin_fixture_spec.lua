-- Labels: slow whole
-- The test fixture runs the routes, jobs and timers of plugins, and node scripts, in process.
local crypto = require "usher.crypto"
local test = require "usher.test"

local function new_house(...) return test.house { rows = { "A stalls: ......" }, plugins = { ... } } end

local function plugin_with(body) return ('return plugin { name = "p", %s }'):format(body) end

--- Returns a house whose plugin runs `code` for GET /x/p/.
local function house_running(code, needs)
    return new_house(plugin_with(([[needs = { %s },
        routes = { { "GET", "/", access = "public", run = function(ctx, req) %s end } }]]):format(needs or "", code)))
end

describe("the fixture with the CRM plugin", function()
    local house
    before_each(function()
        house = new_house { "spec/data/plugins/crm", { url = "https://crm.example/new" }, { token = "top-secret" } }
        house:grants "book 1 ann A1"
    end)

    it("retries a job with the same ID until the host accepts it", function()
        house:fake_http("https://crm.example", { status = 503, body = "down" })
        assert.matches("down", house:run_jobs()[1].error)
        assert.equal(2, #house:advance "5s")
        house:fake_http "https://crm.example"
        house:advance "1h"
        local sent = house:sent_http()
        assert.same({ 4, "ann", "/new" }, { #sent, sent[4].json.customer, sent[4].path })
        assert.equal(sent[1].headers["idempotency-key"], sent[4].headers["idempotency-key"])
        assert.same({}, house:jobs())
    end)

    it("fails a request to a host that is not faked", function()
        assert.matches("fake_http", house:run_jobs()[1].error)
    end)

    it("verifies a signature with the secret", function()
        assert.equal(403, house:request("POST /x/crm/cancel/$ann").status)
        local signature = crypto.hex(crypto.hmac_sha256("top-secret", house:order("ann").order .. ".x"))
        local response = house:request("POST /x/crm/cancel/$ann",
            { body = "x", headers = { ["X-Signature"] = signature } })
        assert.same({ 200, "cancelled" }, { response.status, response.json.status })
        assert.equal(405, house:request("GET /x/crm/cancel/1").status)
    end)

    it("follows changes to the plugin", function()
        house:grants "change-plugin crm disable"
        assert.same({}, house:run_jobs())
        assert.equal(404, house:request("POST /x/crm/cancel/1").status)
        house:grants "change-plugin crm enable"
        house:grants "change-plugin crm set --set url=https://other.example/"
        house:fake_http "https://other.example"
        assert.is_nil(house:run_jobs()[1].error)
    end)
end)

describe("the fixture", function()
    it("checks the caller of a route", function()
        local house = new_house(plugin_with [[routes = {
            { "POST", "/staff", max_body = 9,
                run = function(_, req) return { body = { req.user.name, req.form.a } } end },
            { "GET", "/mine", access = "guest",
                run = function(_, req) return { body = req.guest .. req.query.q } end } }]])
        assert.equal(401, house:request("POST /x/p/staff").status)
        assert.equal(401, house:as { guest = "ann" }:request("POST /x/p/staff").status)
        assert.equal(403, house:request("POST /x/p/staff", { user = { access = "client" } }).status)
        local bob = house:as { name = "bob", access = "operator" }
        assert.same({ "bob", "b c" }, bob:request("POST /x/p/staff", { form = { a = "b c" } }).json)
        assert.equal(413, bob:request("POST /x/p/staff", { body = "0123456789" }).status)
        assert.equal("ann!", house:as { guest = "ann" }:request("GET /x/p/mine?q=%21").body)
    end)

    it("stops an endless loop, even one that catches errors", function()
        local response = house_running("while true do pcall(function() while true do end end) end"):request "GET /x/p/"
        assert.equal(500, response.status)
        assert.matches("plugin.lua:%d+: .* instruction budget", response.error)
        assert.error_matches(function() new_house():script "while true do end" end, "instruction limit")
        assert.equal(200, house_running("return { body = 'ok' }"):request("GET /x/p/").status)
    end)

    it("masks a secret that a host sends back", function()
        local house = new_house { "spec/data/plugins/crm", { url = "https://crm.example" }, { token = "top-secret" } }
        house:grants "book 1 ann A1"
        house:fake_http("https://crm.example", { status = 401, body = "bad key top-secret" })
        assert.matches("bad key [secret token]", house:run_jobs()[1].error, 1, true)
    end)

    it("enforces what a plugin declares", function()
        for code, problem in pairs {
            ["usher.events()"] = "needs.commands",
            ['http { url = "https://a.example" }'] = "add http = true",
            ['mail { to = "a@b.example", subject = "s", text = "t" }'] = "add mail = true",
            ["return ctx.secrets.key"] = "does not declare the secret",
            ["return os.time()"] = "no global 'os'",
        } do
            local response = house_running(code):request "GET /x/p/"
            assert.equal(500, response.status)
            assert.matches(problem, response.error)
        end
        local house = house_running('return { body = { select(3, usher.call "plugins") } }', 'commands = { "plugins" }')
        assert.equal("NOPERM", house:request("GET /x/p/").json[1])
    end)

    it("records the mail of a plugin that declares it", function()
        local house = house_running([[assert(mail { to = "Ann <ann@a.example>", bcc = "b@a.example",
            subject = "Grüße", text = "Hello" })]], "mail = true")
        house:fake_mail(function() return nil, "mailbox full" end)
        assert.matches("mailbox full", house:request("GET /x/p/").error)
        house:fake_mail()
        assert.equal(204, house:request("GET /x/p/").status)
        local sent = house:sent_mail()
        assert.same({ 1, "Grüße", "Hello" }, { #sent, sent[1].subject, sent[1].text })
        assert.same({ "ann@a.example", "b@a.example" }, sent[1].recipients)
    end)

    it("runs a command once for each request ID", function()
        local house = house_running('assert(usher.book { "1", "ann", "A1", request = "r" })', 'commands = { "book" }')
        for _ = 1, 2 do assert.equal(204, house:request("GET /x/p/").status) end
        assert.equal(1, #house:orders())
    end)

    it("fakes a node command and reads a stream", function()
        local house = house_running([[return { stream = function(write)
            for row in usher.each("search", { "x" }) do write(row) end end }]], 'commands = { "usher:search" }')
        house:fake_command("search", function(arguments) return { arguments[1], "y" } end)
        assert.equal("xy", house:request("GET /x/p/").body)
    end)

    it("runs timers at their times, and node commands", function()
        local house = new_house(plugin_with [[timers = {
                often = { every = "10h", run = function(ctx) ctx:set("n", (ctx:get "n" or 0) + 1) end },
                daily = { every = "24h at 03:00 Europe/Berlin", run = function() log.info(date().time) end } },
            commands = { command { name = "runs", kind = "node", access = "operator", summary = "s",
                run = function(ctx) return { n = ctx:get "n" } end } }]])
        house:advance "2d"
        assert.same({ n = 4 }, house:node_command "runs")
        assert.equal("NOPERM", select(2, house:as {}:node_command "runs").code)
        local line = { level = "info", text = "02:00:00" }
        assert.same({ line, line }, house:logged())
    end)

    it("runs a node script", function()
        local house = new_house()
        house:script [[
            on_job("greet", function(job) append("out", job.data.name) end)
            every("1m", function() assert(usher.enqueue { "greet", { name = "a" } }) end)
            on("leader", function(event) append("out", event.node) end)
            check("events", function() return "ok", #usher.events() .. " event" end)]]
        house:advance "2m"
        house:fire("leader", { node = "b" })
        assert.equal("aab", house:appended "out")
        assert.same({ "ok", "1 event" }, { house:check "events" })
    end)
end)

describe("the fixture's script host", function()
    it("gives a route the sandbox of a transaction", function()
        local house = new_house [[
            local function probe()
                local keys = {}
                for key in pairs { q = 1, c = 1, x = 1, a = 1, m = 1, [2] = 1, k = 1 } do keys[#keys + 1] = key end
                return { keys = table.concat(keys), table = tostring {}, seeds = math.randomseed ~= nil,
                    reads_unknown = (pcall(function() return unknown end)),
                    changes_library = (pcall(function() string.extra = 1 end)) }
            end
            return plugin { name = "p", commands = { command { name = "probe", summary = "s", read = "local",
                run = function() return { seen = probe() } end } },
                routes = { { "GET", "/", access = "public", run = function() return { body = probe() } end } } }]]
        assert.same(house:grants "probe".seen, house:request "GET /x/p/".json)
    end)

    it("has a node's limits", function()
        local function failure(code, needs) return house_running(code, needs):request "GET /x/p/" end
        assert.matches("memory limit",
            failure "local t, s = {}, ('x'):rep(1 << 20) for i = 1, 99 do t[i] = s .. i end".error)
        assert.matches("too large", failure "return { body = ('x'):rep(1024):rep(9 << 10) }".error)
        assert.matches("one comparison of table.sort took more than",
            failure "table.sort({ 1, 2 }, function() while true do tonumber '1.2345678901234567e300' end end)".error)
        assert.matches("inside a sort",
            failure("table.sort({ 1, 2 }, function() return usher.events() end)", 'commands = { "events" }').error)
        assert.equal(504, failure 'sleep "1h"'.status)
        assert.error_matches(function() new_house():script "usher.events()" end, "while it is loading")
        assert.error_matches(function() new_house():script "on('comit', print)" end, "there is no hook")
    end)

    it("never makes a plugin wait for its share of the CPU", function()
        -- Each request counts as at least 20 ms of CPU time. A node lets a plugin use 10 ms before it waits.
        local house = house_running "for _ = 1, 10000000 do end"
        local began = house.now
        for _ = 1, 3 do assert.equal(204, house:request "GET /x/p/".status) end
        assert.equal(began, house.now)
    end)

    for request, problem in pairs {
        ['url = "https://a.example/a b"'] = "BADARG .* is not a valid HTTP URL",
        ['url = U, headers = { Host = "b" }'] = "BADARG the header host is set",
        ['url = U, body = "x", headers = { ["Content-Length"] = "1" }'] = "BADARG the header content%-length is set",
        ['url = U, headers = { X = "a\\nb" }'] = "BADARG .* has a line break",
        ['url = U, method = "CONNECT"'] = "BADARG .* is not a valid method",
        ['url = U .. "/big"'] = "TOOBIG GET https://a.example/big: the response exceeds",
    } do
        it("refuses what a node refuses: " .. request, function()
            local house = house_running(([[local U = "https://a.example" local _, message, code = http { %s }
                return { body = tostring(code) .. " " .. tostring(message) }]]):format(request), "http = true")
            house:fake_http "https://a.example"
            house:fake_http("https://a.example/big", { body = ("x"):rep(1024):rep(4097) })
            assert.matches(problem, house:request "GET /x/p/".body)
        end)
    end

    it("reports a timer that returns a failure", function()
        local house = new_house(plugin_with [[timers = {
            t = { every = "1m", run = function() return nil, "printer offline" end } }]])
        assert.error_matches(function() house:advance "1m" end, "printer offline")
    end)

    it("treats records alike in and outside a transaction, and names the plugin's line in errors", function()
        local house = new_house [[local function probe(store)
                local cards = store:records "card"
                cards:put(5, { n = 1 })
                local found = cards:get(5).n + cards:get "5".n
                cards:delete(5)
                return { found = found, left = cards:get "5",
                    value = select(2, pcall(function() store:set("k", { f = next }) end)),
                    id = select(2, pcall(function() cards:put(("x"):rep(201), {}) end)) }
            end
            return plugin { name = "p", records = { card = {} },
                commands = { command { name = "probe", summary = "s", run = probe } },
                routes = { { "GET", "/", access = "public", run = function(ctx) return { body = probe(ctx) } end } } }]]
        for _, seen in ipairs { house:request "GET /x/p/".json, (house:grants "probe") } do
            assert.same({ 2 }, { seen.found, seen.left })
            assert.matches("^[%w/]*plugin.lua:7: JSON: a function", seen.value)
            assert.matches("^[%w/]*plugin.lua:8: a record's ID", seen.id)
        end
    end)

    it("finds nothing under an ID or a key that is empty or too long", function()
        local house = new_house [[local function probe(store)
                local found = {}
                for _, id in ipairs { "", ("x"):rep(201), ("x"):rep(600) } do
                    store:records "card":delete(id)
                    found[#found + 1] = store:records "card":get(id) or store:get(id) or false
                end
                return found
            end
            return plugin { name = "p", records = { card = {} },
                commands = { command { name = "probe", summary = "s", run = probe } },
                routes = { { "GET", "/", access = "public", run = function(ctx) return { body = probe(ctx) } end } } }]]
        assert.same({ false, false, false }, (house:grants "probe"))
        assert.same({ false, false, false }, house:request "GET /x/p/".json)
    end)

    it("lets a fake use the fixture, and passes on its errors", function()
        local house = house_running([[if req.query.inner then return { body = "inner" } end
            return { body = assert(http { url = "https://a.example" }).body .. #usher.orders {} }]],
            'http = true, commands = { "orders" }')
        house:fake_http("https://a.example", function()
            house:pass "1h"
            house:grants "book 1 ann A1"
            return { body = house:request "GET /x/p/?inner=1".body }
        end)
        assert.equal("inner1", house:request "GET /x/p/".body)
        house:fake_http("https://a.example", function() error "wrong request" end)
        assert.matches("wrong request", house:request "GET /x/p/".error)
    end)

    it("lets a script call a node command, and reports a failing timer once", function()
        local house = new_house()
        house:script [[return command { name = "twice", summary = "s", args = { { "n", "int" } },
            run = function(_, req) return { n = req.n * 2 } end }]]
        house:script [[every("1m", function() print(usher.twice { 21 }.n) assert(#usher.orders {} > 0, "empty") end)]]
        assert.error_matches(function() house:advance "1m" end, "script:1 failed: .*empty")
        house:grants "book 1 ann A1"
        house:advance "1m"
        assert.equal("42", house:logged()[2].text)
    end)
end)
