-- Labels: slow sanitized
-- Long form: USHER_GUEST_SECONDS=180
--- Proves that one guest cannot stop sales, fill a node's memory or make it fail, with all shipped plugins and features
--- in use. USHER_GUEST_SECONDS sets how long the guest of the first test sends requests.
local cluster = require "spec.support.cluster"
local greedy = require "spec.shop.support.greedy_guest"
local json = require "cjson"
local payments = require "spec.shop.support.payments"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local uv = require "luv"

local SECONDS = tonumber(os.getenv "USHER_GUEST_SECONDS" or 2)
local LOAD_SECONDS, SALE_EVERY_SECONDS, GROWTH_PER_MINUTE_MAX = 2, 5, 2000000
local MAILS_PER_HOUR_MAX, NUMBERS_PER_HOUR_MAX = 1100, 700 -- As docs/reference/shop-limits.md states.
local HOLDS_MAX, MAIL_REQUESTS_MAX = 40, 100
local MEMORY_MIB, SANITIZED_MEMORY_MIB = 256, 1024
local STACKS_MIB = 16 * 8 -- The limit on data also counts the threads' stacks, of which little is used.

local POLICY = [[return policy {
    price = function() return 2500 end,
    charges = { { text = "Fee", price = 100, per = "ticket" } },
    questions = { { "note", "string", label = "Note", max = 2000 } },
    codes = { GIFTCARD01 = { kind = "gift-card", amount = 100000000 } },
    waiting_room = { opens = function(event) return event.attributes.on_sale end, rate = 600 },
    commands = { command { name = "shorten-holds", access = "operator", run = function(tx)
        for order in tx:each_order { status = "held" } do
            if order.expires_at > tx.now then tx:extend(order, tx.now + 1, { rules = false }) end
        end
        return {}
    end } },
}]]

describe("a guest who sends whatever the limits allow", function()
    local c, routes, key
    local servers, providers = {}, {}

    local function start_server(argv)
        local server = process.start(argv, { out = ("%s/server-%d.log"):format(c.dir, #servers + 1) })
        servers[#servers + 1] = server
        server:await_ready()
    end

    local function install_all(ports)
        local pays = "pay_at_door=true"
        local settings = {
            ["confirm-email"] = { "events=marked" }, ["self-service"] = { "pass=true" }, ["test-pay"] = { pays },
            stripe = { pays, "api=http://127.0.0.1:" .. ports.stripe },
            mollie = { pays, "api=http://127.0.0.1:" .. ports.mollie },
            transfer = { pays, "holder=Theatre", "iban=DE89370400440532013000" },
        }
        for name in uv.fs_scandir_next, uv.fs_scandir "lua/plugins" do
            local words = { "plugin", "install", name, "--yes", "--force" }
            for _, setting in ipairs(settings[name] or {}) do
                table.move({ "--set", setting }, 1, 2, #words + 1, words)
            end
            c:must(1, table.unpack(words))
        end
    end

    local function add_event(id, seats, attributes)
        attributes.title, attributes.start = attributes.title or id, attributes.start or "2099-03-01T19:30:00Z"
        local chart = seats == greedy.SEATS and "large" or json.encode { { row = "A", seats = seats } }
        c:must(1, "add-event", id, chart, "--currency", "EUR", "--attributes", json.encode(attributes))
    end

    setup(function()
        local ports = { stripe = cluster.free_port(), mollie = cluster.free_port(), mail = cluster.free_port() }
        local profile = payments.profile(ports.stripe, ports.mollie)
            :gsub("plugins = {", '%0 ["test-pay"] = { secrets = { allow = "free tickets" } },')
        c = plugin_cluster.new { n = 1,
            web = 'url = "https://tickets.example", proxies = { "127.0.0.1" }, guests = { share = 0.5 }',
            profile = ('%s, mail = { from = "t@venue.example", relay = "smtp://127.0.0.1:%d", tls = "none" }')
                :format(profile, ports.mail),
            env = function()
                return { ASAN_OPTIONS = ("hard_rss_limit_mb=%d:%s")
                    :format(SANITIZED_MEMORY_MIB, os.getenv "ASAN_OPTIONS" or "") }
            end }
        if not cluster.is_sanitized then -- The sanitizer maps terabytes, so it enforces a limit of its own.
            local status, _, err = process.run { "prlimit", "--pid", tostring(c.nodes[1].process.pid),
                "--data=" .. ((MEMORY_MIB + STACKS_MIB) << 20) }
            assert.equal(0, status, err)
        end
        start_server { "/usr/bin/python3", "spec/support/mail_relay.py", tostring(ports.mail) }
        for _, name in ipairs { "stripe", "mollie" } do
            start_server { "node", "spec/shop/support/payments/serve.mjs", name, tostring(ports[name]),
                tostring(cluster.free_port()), payments.KEY }
        end
        process.wait_for("feature level 5", 30, function() return c:must(1, "status").feature_level >= 5 end)
        key = c:must(1, "key", "create", "metrics", "--access", "operator").key
        c:must(1, "deploy-policy", POLICY)
        install_all(ports)
        c:must(1, "add-chart", "large", json.encode { { row = "A", seats = greedy.SEATS } })
        add_event("hall", greedy.SEATS, {})
        add_event("ballot", greedy.SEATS, { ballot = true })
        add_event("hall-2", greedy.SEATS, { title = "hall", start = "2099-03-02T19:30:00Z" })
        add_event("room", 10, { on_sale = "2098-03-01T10:00:00Z" })
        add_event("full", 1, {})
        add_event("counter", 10, {})
        c:must(1, "book", "full", "ann", "A1")
        c:must(1, "set-seller", "Theatre", "Quay 1", "20095", "Hamburg", "DE", "DE123456789", "--zone", "UTC")
        c:must(1, "set-extra", "goods", "Programme", "400", "EUR")
        c:must(1, "set-extra", "donation", "Donation", "100", "EUR")
        c:must(1, "set-extra", "gift", "Card", "1000", "EUR")
        c:must(1, "plugin", "set", "invoices", "--quota", "2")
        c:must(1, "set-membership", "Friend", "3000", "EUR")
        c:must(1, "set-series", "series", "Series", "40", "hall", "hall-2", "--online")
        c:must(1, "set-series", "pass", "Pass", "40", "hall", "hall-2", "--online", "--uses", "2", "--tax", "7")
        routes = greedy.routes(c)
        for _, route in ipairs(routes) do
            providers[#providers + 1] = route.path:match "^/x/([^/]+)/pay$"
            process.wait_for(route.path .. " is served", 30, function()
                return not route.path:find "^/x/" or c.web:get(1, route.path, "-X", "OPTIONS") == 204
            end)
        end
    end)

    teardown(function()
        for _, server in ipairs(servers) do server:kill() end
        c:close()
    end)

    local function state_bytes()
        local _, metrics = c.web:get(1, "/metrics", "-H", "Authorization: Bearer " .. key)
        return math.tointeger(metrics:match "\nusher_state_bytes (%S+)")
    end

    local function hold_and_release(guest, path, arguments)
        local status, order = guest:send("POST", path, arguments)
        if status == 200 then status = guest:send("POST", "/shop/release", { order = order.order }) end
        return status ~= 429
    end

    local attempts = 0

    local function start_payment(guest, provider, order)
        guest:send("POST", "/shop/contact", { order = order.order, contact = guest:contact() })
        return guest:send("POST", ("/x/%s/pay"):format(provider), { orders = { order.order }, amount = order.price })
    end

    --- Each of these spends a quota in one way, and returns false once a limit stops it.
    local STORING = {
        ["data of seats"] = function(guest)
            return hold_and_release(guest, "/shop/hold", { event = "hall", seats = guest:seats(40, true) })
        end,
        ["large orders"] = function(guest)
            return hold_and_release(guest, "/shop/best", { events = "hall-2", count = 200, split = true,
                code = { "GIFTCARD01" }, answers = { note = guest:text(900) } })
        end,
        ["records of plugins"] = function(guest)
            return guest:send("POST", "/shop/enter-ballot", { event = "ballot", contact = guest:contact() }) == 200
        end,
        ["payment attempts"] = function(guest)
            local status, order = guest:send("POST", "/shop/best", { events = "hall-2", count = 49, split = true })
            if status ~= 200 then return status ~= 429 end
            repeat
                attempts = attempts + 1
                local provider = providers[attempts % #providers + 1]
                status = start_payment(guest, provider, order)
            until status ~= 200 or guest:send("POST", ("/x/%s/cancel/%s"):format(provider, guest.payment), {}) ~= 200
            return guest:send("POST", "/shop/release", { order = order.order }) ~= 429
        end,
    }

    local function hold_pass(guest)
        local status, pass = guest:send("POST", "/shop/hold-pass", { series = "pass" })
        if status ~= 200 then return nil end
        guest:send("POST", "/shop/add-extra",
            { order = pass.checkout, extra = "card", amount = 1000, recipient = guest:email() })
        guest:send("POST", "/shop/billing-address", guest:billing_address(pass.checkout))
        return { order = pass.checkout, price = pass.price + 1000 }
    end

    local function request_code(guest)
        return guest:send("POST", "/shop/request-email-code", { email = guest:email() }) == 200
    end

    local function request_transfer(guest)
        local order = hold_pass(guest)
        local is_started = order and start_payment(guest, "transfer", order) == 200
        if is_started then guest:send("POST", "/x/transfer/cancel/" .. guest.payment, {}) end
        if order then guest:send("POST", "/shop/release", { order = order.order }) end
        return is_started
    end

    local function book_unpaid(guest)
        local status, order = guest:send("POST", "/shop/hold-extra", { extra = "donation", amount = 25000 })
        if status ~= 200 then return end
        if guest:send("POST", "/shop/confirm", { order = order.order, contact = guest:contact() }) ~= 200 then
            return guest:send("POST", "/shop/release", { order = order.order })
        end
        guest:send("POST", "/shop/request-invoice", guest:billing_address(order.order))
    end

    --- Calls every route, and notes in `succeeded` which have accepted a request.
    local function call_all_routes(guest, succeeded)
        for _, route in ipairs(routes) do
            for _, take in ipairs(route.method == "POST" and { "/shop/hold", "/shop/book" } or { false }) do
                if not take or guest:prepare(route, take) then
                    local status = guest:call(route, guest:arguments(route))
                    succeeded[route.path] = succeeded[route.path] or status < 400
                    if status < 400 then break end
                end
            end
        end
    end

    local function each_record(plugin, kind, visit)
        local page = {}
        repeat
            page = c:must(1, "plugin-records", plugin, kind, "--limit", "1000",
                table.unpack(page.after and { "--after", page.after } or {}))
            for _, record in ipairs(page.records) do visit(record) end
        until not page.after
    end

    --- Returns the guest's unbooked orders that the data of any plugin mentions, each with where that is.
    local function remembered_holds(guest)
        local found = {}
        local function search(where, text)
            for id in text:gmatch "[%u%d]+" do
                if guest.orders[id] and guest.orders[id] ~= "booked" then found[id] = where end
            end
        end
        for _, plugin in ipairs(c:must(1, "plugin", "list")) do
            search(plugin.name, table.concat(c:must(1, "plugin-keys", plugin.name).keys, " "))
            local layout = c:must(1, "plugin-get", plugin.name, "\2layout").value
            for kind in pairs(layout and layout.kinds or {}) do
                each_record(plugin.name, kind, function(one) search(plugin.name .. "." .. kind, json.encode(one)) end)
            end
        end
        return found
    end

    local function end_all_holds()
        for _, provider in ipairs(providers) do
            for _, attempt in ipairs(c:must(1, "payments", "--open", provider)) do
                c:must(1, "expire-payment", attempt.payment)
            end
        end
        c:must(1, "shorten-holds")
        process.wait_for("the holds end", 60, function() return not c:must(1, "orders", "--status", "held")[1] end)
    end

    local function wait_for_mails()
        process.wait_for("the mails are sent", 120, function()
            for _, queue in ipairs(c:must(1, "jobs")) do
                -- A mail is put off while an earlier one about its order is under way.
                local soon_ms = queue.queue == "mail/send" and 32000 or 1000
                local is_due = queue.waiting > 0 and queue.due_at <= os.time() * 1000 + soon_ms
                if is_due and not queue.queue:find "/poll$" then return false end
            end
            return true
        end)
    end

    it("never stops the counter, and leaves only what a late payment needs", function()
        local guest, before, began = greedy.new(c.port), state_bytes(), process.now()
        local succeeded, counter_orders, sold_at = {}, {}, nil
        local function sell()
            local order = c:must(1, "sell", "counter", "bob", "A1", "--method", "cash").order
            c:must(1, "cancel", order)
            counter_orders[order], sold_at = true, process.now()
        end
        local paying = assert(hold_pass(guest))
        assert.equal(200, (start_payment(guest, "transfer", paying)))
        local abandoned = assert(hold_pass(guest))
        greedy.repeat_for(SECONDS, function()
            guest.is_throttled = false
            guest:release_holds { [paying.order] = true, [abandoned.order] = true }
            call_all_routes(guest, succeeded)
            for _, step in pairs(STORING) do step(guest) end
            for _ = 1, SECONDS > LOAD_SECONDS and 20 or 2 do
                for _, step in ipairs { request_code, request_transfer, book_unpaid } do step(guest) end
            end
            if process.now() >= (sold_at or 0) + SALE_EVERY_SECONDS then sell() end
            -- Further requests would only get status 429.
            process.poll(math.min(SALE_EVERY_SECONDS, began + SECONDS - process.now()), function()
                return not guest.is_throttled
            end)
        end)
        guest:close()
        sell()
        local minutes, grown = (process.now() - began) // 60 + 1, state_bytes() - before
        print(("%d routes: %d bytes from %d requests, with the statuses %s"):format(#routes, grown, guest.sent,
            guest:summary()))
        assert.same({}, guest.failures)
        assert.is_true(grown <= minutes * GROWTH_PER_MINUTE_MAX, grown .. " bytes")

        -- The load would prove nothing if its requests were malformed. A few routes need more than a guest can arrange.
        local malformed, failed = 0, {}
        for _, status in ipairs { 400, 404, 405, 413, 414, 415, 422 } do
            malformed = malformed + (guest.statuses[status] or 0)
        end
        assert.is_true(malformed < (guest.sent - (guest.statuses[429] or 0)) / 2, guest:summary())
        for _, route in ipairs(routes) do
            if not succeeded[route.path] then failed[#failed + 1] = route.path end
        end
        assert.is_true(#failed < #routes / 4, table.concat(failed, " "))

        end_all_holds()
        wait_for_mails()
        local remembered = remembered_holds(guest)
        assert.truthy(remembered[paying.order])
        assert.is_nil(remembered[abandoned.order])
        for id, where in pairs(remembered) do
            local order = c:must(1, "order", id)
            assert(order.booked_at or order.status == "expired" and c:must(1, "payments", id)[1],
                ("%s keeps the %s order %s"):format(where, order.status, id))
        end
        sell()

        local numbers, mails = 0, select(2, servers[1]:output():gsub('"recipients"', ""))
        each_record("invoices", "document", function(document)
            numbers = numbers + (counter_orders[document.order] and 0 or 1)
        end)
        print(("the guest caused %d mails and %d invoice numbers"):format(mails, numbers))
        local hours = minutes // 60 + 1
        assert.is_true(mails > 0 and mails <= hours * MAILS_PER_HOUR_MAX)
        assert.is_true(numbers > 0 and numbers <= hours * NUMBERS_PER_HOUR_MAX)
    end)

    for _, name in ipairs { "data of seats", "large orders", "records of plugins", "payment attempts" } do
        it("adds at most 2 MB a minute as " .. name, function()
            local guest, before = greedy.new(c.port), state_bytes()
            greedy.repeat_for(LOAD_SECONDS, function() return STORING[name](guest) end)
            guest:close()
            local grown = state_bytes() - before
            print(("%s: %d bytes from %d requests, with the statuses %s"):format(name, grown, guest.sent,
                guest:summary()))
            assert.same({}, guest.failures)
            assert.is_true(grown > 0 and grown <= GROWTH_PER_MINUTE_MAX, grown .. " bytes")
        end)
    end

    it("has no more holds without seats than with seats", function()
        for path, arguments in pairs { ["hold-pass"] = { series = "pass" }, ["hold-membership"] = {},
            ["hold-extra"] = { extra = "donation", amount = 100 } } do
            local guest = greedy.new(c.port)
            for i = 1, HOLDS_MAX + 2 do
                guest.token = ("%06x%s"):format(i, guest.token:sub(7)) -- A guest's extras would share one hold.
                guest:send("POST", "/shop/" .. path, arguments)
            end
            guest:close()
            assert.same({ [200] = HOLDS_MAX, [429] = 2 }, guest.statuses, path)
        end
    end)

    it("has one limit for all ways to cause mail, and can still book and cancel", function()
        local guest = greedy.new(c.port)
        assert.is_true(request_transfer(guest))
        assert.equal(202, (guest:send("POST", "/x/members/login", { email = guest:email() })))
        for _ = 3, MAIL_REQUESTS_MAX do assert.is_true(request_code(guest)) end
        assert.equal(429, (guest:send("POST", "/shop/request-email-code", { email = guest:email() })))
        assert.equal(429, (guest:send("POST", "/x/members/login", { email = guest:email() })))
        assert.is_false(request_transfer(guest))
        local status, order = guest:send("POST", "/shop/book",
            { event = "counter", seats = { "A2" }, contact = guest:contact() })
        assert.equal(200, status)
        assert.equal(200, (guest:send("POST", "/shop/cancel-tickets", { order = order.order, tickets = "all" })))
        guest:close()
    end)

    it("gets no status 500 for any bad value", function()
        local guest, deep = greedy.new(c.port), ("["):rep(900) .. ("]"):rep(900)
        local values = { '""', '"\\u0000"', '"\255"', '"%s%n*..=,:"', json.encode(("é"):rep(1200)), "-1", "1e400",
            "9223372036854775807", "null", "[{}]", '{"tickets":[{},1],"seat":{}}', deep }
        for _, route in ipairs(routes) do
            guest:move()
            if route.method == "POST" then guest:prepare(route, "/shop/hold") end
            for _, value in ipairs(values) do
                guest:move()
                if route.path:find "[{:]" then guest:call(route, {}, (value:gsub('^"(.*)"$', "%1"))) end
                if route.method == "POST" then guest:call(route, value) end
                for _, arg in ipairs(route.args) do
                    local arguments = guest:arguments(route)
                    arguments[arg.name] = route.method == "POST" and "BAD" or value:gsub('^"(.*)"$', "%1")
                    guest:call(route, route.method == "GET" and arguments
                        or (json.encode(arguments):gsub('"BAD"', function() return value end)))
                end
            end
        end
        guest:move()
        -- These requests are costly to reject.
        for _, count in ipairs { 1, 200 } do
            guest:send("POST", "/shop/best", { events = "ballot", count = count, split = true })
        end
        for _, answers in ipairs { ('"tickets":[%s{}]'):format(("{},"):rep(170000)),
            ('"tickets":[%s{}]'):format(("{},"):rep(8000)), ('"note":"%s"'):format(("é"):rep(250000)),
            ('"note":"%s"'):format((" "):rep(500000)), ('"note":"%s"'):format(("\\n"):rep(250000)) } do
            guest:move()
            guest:send("POST", "/shop/hold", ('{"event":"hall","seats":["A1"],"answers":{%s}}'):format(answers))
        end
        guest:close()
        print(("bad values: %d requests, with the statuses %s"):format(guest.sent, guest:summary()))
        assert.same({}, guest.failures)
        for _, row in ipairs(c:must(1, "doctor")) do
            if row.check == "policy" then assert.equal("ok", row.status, row.text) end
        end
    end)
end)
