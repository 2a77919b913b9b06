-- Labels: slow
--- Tests the shop's guest endpoints over HTTP: what an anonymous browser may and may not do.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local process = require "spec.support.process"
local socket = require "socket"

local CONTACT = { name = "Ann Lee", email = "ann@example.org", consent = true, language = "en" }

-- Returns the curl arguments for a separate browser that keeps its cookies in `jar`.
local function browser(jar, ...)
    return "-b", jar, "-c", jar, ...
end

describe("a guest", function()
    local c, web, jars
    local function open(profile)
        local port = cluster.free_port()
        web = curl.new(port)
        c = cluster.new { n = 1, profile = profile:format(port) }
        jars = 0
    end
    -- Returns a new guest, whose `post` and `get` functions use their own cookie jar.
    local function guest(...)
        jars = jars + 1
        local jar, more = c.dir .. "/jar-" .. jars, { ... }
        local function words(extra)
            local out = { browser(jar, table.unpack(more)) }
            for _, word in ipairs(extra) do out[#out + 1] = word end
            return table.unpack(out)
        end
        return {
            post = function(path, body, ...) return web:post(1, "/shop/" .. path, body, words { ... }) end,
            get = function(path, ...) return web:get(1, "/shop/" .. path, words { ... }) end,
        }
    end

    describe("of an open shop", function()
        setup(function()
            open 'web = { listen = "localhost:%d" }'
            c:must(1, "add-event", "1", '[{"row":"A","seats":60},{"row":"B","seats":60},{"row":"C","seats":60},'
                .. '{"row":"D","seats":60}]')
            c:must(1, "add-event", "closed", "1")
            c:must(1, "close-event", "closed")
        end)
        teardown(function() c:close() end)

        it("holds, changes, books and finds its order again", function()
            local ann = guest()
            local status, held = ann.post("hold", { event = "1", seats = { "A1", "A2" } })
            assert.same({ 200, "held", true }, { status, held.status, held.mine })
            assert.equal("guest-", held.customer:sub(1, 6))
            local _, changed = ann.post("set-seats", { order = held.order, seats = { "A1", "A3", "A4" } })
            assert.equal(3, #changed.seats)
            assert.equal(200, (ann.post("release", { order = held.order, seats = { "A4" } })))
            assert.equal(200, (ann.post("extend", { order = held.order })))
            local _, booked = ann.post("confirm", { order = held.order, contact = CONTACT, price = 0 })
            assert.same({ "booked", "Ann Lee", "ann@example.org" },
                { booked.status, booked.metadata.name, booked.metadata.email })
            local _, orders = ann.get "orders"
            assert.same({ 1, held.order }, { #orders, orders[1].order })
            local _, seats = ann.get "events/1/seats"
            assert.same({ A1 = "booked", A3 = "booked" }, seats.taken)
        end)

        it("sees an order by its URL, but the buyer's details only for its own", function()
            local ann, bob = guest(), guest()
            local _, order = ann.post("book", { event = "1", seats = { "A10" }, contact = CONTACT })
            local _, mine = ann.get("orders/" .. order.order)
            assert.same({ true, "Ann Lee" }, { mine.mine, mine.metadata.name })
            local status, seen, headers = bob.get("orders/" .. order.order)
            assert.same({ 200, "booked", "A10" }, { status, seen.status, seen.seats[1].seat })
            assert.same({}, { seen.mine, seen.customer, seen.metadata })
            assert.same({ "no-store", "no-referrer" }, { headers["cache-control"], headers["referrer-policy"] })
            local _, none = bob.get "orders"
            assert.same({}, none)
            local ticket
            status, ticket, headers = bob.get("orders/" .. order.order .. "/ticket.svg")
            assert.same({ 200, "image/svg+xml" }, { status, headers["content-type"] })
            assert.truthy(ticket:find("^<svg "))
            assert.equal(404, (bob.get "orders/0000000000000/ticket.svg"))
        end)

        it("changes no order but its own, until it has the buyer's key", function()
            local ann, bob = guest(), guest()
            local _, order = ann.post("hold", { event = "1", seats = { "A12" } })
            for path, body in pairs { extend = {}, release = {}, confirm = { contact = CONTACT },
                contact = { contact = CONTACT }, ["set-seats"] = { seats = { "A13" } } } do
                body.order = order.order
                local status, answer = bob.post(path, body)
                assert.same({ 403, "NOPERM" }, { status, answer.code }, path)
            end
            local _, told = ann.get "key"
            assert.equal(200, (bob.post("key", { key = told.key })))
            assert.equal(200, (bob.post("extend", { order = order.order })))
            assert.equal(400, (bob.post("key", { key = "0" })))
        end)

        it("is identified by its cookie, and cannot send privileged arguments", function()
            local ann = guest()
            for _, name in ipairs { "customer", "ttl", "metadata", "price", "request", "dry_run", "dry-run",
                "CUSTOMER" } do
                local status, answer = ann.post("hold", { event = "1", seats = { "A14" }, [name] = "1" })
                assert.same({ 400, "BADARG" }, { status, answer.code }, name)
            end
            local _, order = ann.post("hold", { event = "1", seats = { "A14" } })
            assert.equal(400, (ann.post("extend", { order = order.order, ttl = "9h" })))
            assert.equal(400, (ann.post("confirm", { order = order.order, metadata = { a = 1 }, contact = CONTACT })))
            assert.equal(409, (ann.post("confirm", { order = order.order, price = 5, contact = CONTACT })))
            assert.equal(400, (ann.post("best", { events = "1", count = 1, book = true })))
            assert.equal(400, (ann.post("hold", { event = "1", seats = { "B1..B9" } })))
            assert.equal(400, (ann.get "events/1/seats?full"))
            assert.equal(400, (ann.get "orders?customer=ann"))
        end)

        it("cannot use commands that are not meant for guests", function()
            local ann = guest()
            for _, path in ipairs { "cancel", "add-event", "remove-node", "move", "seats", "events", "hold/",
                "hold/x" } do
                assert.truthy(({ [404] = true, [405] = true })[ann.post(path, { order = "1" })], path)
            end
            assert.equal(404, (ann.get "nothing"))
            assert.equal(405, (ann.get "hold"))
        end)

        it("must give valid contact details before booking", function()
            local ann = guest()
            local _, order = ann.post("hold", { event = "1", seats = { "A16" } })
            local function try(change)
                local contact = {}
                for key, value in pairs(CONTACT) do contact[key] = value end
                for key, value in pairs(change) do contact[key] = value end
                return (ann.post("confirm", { order = order.order, contact = contact }))
            end
            for _, wrong in ipairs { { name = " " }, { name = ("x"):rep(201) }, { name = "a\nb" }, { email = "ann" },
                { email = "a b@example.org" }, { email = "ann@localhost" }, { email = "ann@-x.org" },
                { email = "a@b.org\r\nBcc: x@y.org" }, { email = ("a"):rep(65) .. "@b.org" }, { consent = false },
                { consent = "yes" }, { language = "?" }, { phone = "1" } } do
                assert.equal(400, try(wrong), require("cjson").encode(wrong))
            end
            assert.equal(400, (ann.post("confirm", { order = order.order })))
            assert.equal(200, (ann.post("contact", { order = order.order, contact = CONTACT })))
            local _, kept = ann.get("orders/" .. order.order)
            assert.same({ "held", "Ann Lee" }, { kept.status, kept.metadata.name })
            assert.equal(200, try { name = "Zoë 😀" })
            assert.equal(409, (ann.post("contact", { order = order.order, contact = CONTACT })))
        end)

        it("gets one order for a repeated idempotency key, which is private to each guest", function()
            local ann, bob, key = guest(), guest(), "Idempotency-Key: 7"
            local _, first = ann.post("hold", { event = "1", seats = { "A17" } }, "-H", key)
            local _, again = ann.post("hold", { event = "1", seats = { "A17" } }, "-H", key)
            assert.equal(first.order, again.order)
            local status, other = bob.post("hold", { event = "1", seats = { "A18" } }, "-H", key)
            assert.equal(200, status, other.detail)
            assert.equal(422, (ann.post("hold", { event = "1", seats = { "A19" } }, "-H", key)))
        end)

        it("joins a waiting list and leaves it", function()
            c:must(1, "add-event", "small", '[{"row":"A","seats":1}]')
            c:must(1, "book", "small", "zed", "A1")
            local ann = guest()
            local _, place = ann.post("wait", { event = "small", count = 1 })
            assert.equal(1, place.place)
            local _, same = ann.post("wait", { event = "small", count = 1 })
            assert.same({ 1, true }, { same.place, same.already })
            assert.equal(200, (ann.post("leave", { event = "small" })))
        end)

        it("sees the events on sale, with prices and seating charts", function()
            local ann = guest()
            local _, events = ann.get "events"
            for _, event in ipairs(events) do assert.equal("open", event.status) end
            local _, event, headers = ann.get "events/1"
            assert.truthy(event.event == "1" and event.prices ~= nil)
            assert.equal(304, (ann.get("events/1", "-H", "If-None-Match: " .. headers.etag)))
            local _, layout, packed = ann.get("events/1/layout", "--compressed")
            assert.same({ "gzip", 4, "A60" },
                { packed["content-encoding"], #layout.rows, layout.rows[1].seats[60].seat })
            local _, plain, unpacked = ann.get "events/1/layout"
            assert.is_nil(unpacked["content-encoding"])
            assert.same(layout, plain)
            assert.equal(304, (ann.get("events/1/layout", "-H", "If-None-Match: " .. packed.etag)))
            assert.equal(404, (ann.get "events/nope/layout"))
        end)

        it("is protected against cross-site requests", function()
            local ann = guest()
            local _, order = ann.post("hold", { event = "1", seats = { "A20" } })
            for _, header in ipairs { "Origin: https://evil.example", "Sec-Fetch-Site: cross-site",
                "Sec-Fetch-Site: same-site", "Origin: null" } do
                assert.equal(403, (ann.post("release", { order = order.order }, "-H", header)), header)
            end
            assert.equal(415, (ann.post("release", { order = order.order }, "-H", "Content-Type: text/plain")))
            local _, _, headers = ann.get("orders", "-H", "Origin: https://evil.example")
            assert.is_nil(headers["access-control-allow-origin"])
            assert.equal(421, (ann.get("orders", "-H", "Host: evil.example")))
        end)
    end)

    describe("under the limits per IP address", function()
        before_each(function()
            open 'web = { listen = "localhost:%d", proxies = { "127.0.0.9" } }'
            c:must(1, "add-event", "1", '[{"row":"A","seats":60},{"row":"B","seats":60},{"row":"C","seats":60},'
                .. '{"row":"D","seats":60}]')
        end)
        after_each(function() c:close() end)

        it("has no more holds than one address may have", function()
            local status, answer, headers
            for i = 1, 41 do
                status, answer, headers = guest().post("hold", { event = "1", seats = { "A" .. i } })
                assert.equal(i <= 40 and 200 or 429, status, i)
            end
            assert.equal("BUSY", answer.code)
            assert.truthy(tonumber(headers["retry-after"]) > 60)
            assert.equal('"holds";q=40', headers["ratelimit-policy"])
            assert.truthy(headers.ratelimit:find('^"holds";r=0;t=%d+$'))
            -- Another address has its own limit, but only a configured proxy may forward that address.
            local hold = { event = "1", seats = { "A41" } }
            assert.equal(429, (guest().post("hold", hold, "-H", "X-Forwarded-For: 10.1.1.1")))
            local function behind(hops) return "--interface", "127.0.0.9", "-H", "X-Forwarded-For: " .. hops end
            assert.equal(429, (guest().post("hold", hold, behind "10.1.1.1, 127.0.0.1")))
            assert.equal(200, (guest().post("hold", hold, behind "127.0.0.1, 10.1.1.1")))
        end)

        it("gets cookie attributes that match how the page is served", function()
            local function cookie(...)
                local _, _, headers = web:get(1, "/", "--interface", "127.0.0.9", ...)
                return (headers["set-cookie"]:gsub("^usher_guest=%x+; Path=/; Max%-Age=%d+; ", ""))
            end
            assert.equal("HttpOnly; SameSite=Lax", cookie())
            assert.equal("HttpOnly; Secure; SameSite=Lax", cookie("-H", "X-Forwarded-Proto: https"))
            -- The page is in an iframe on another site.
            assert.equal("HttpOnly; Secure; SameSite=None; Partitioned", cookie("-H", "X-Forwarded-Proto: https", "-H",
                "Sec-Fetch-Site: cross-site", "-H", "Sec-Fetch-Dest: iframe"))
            assert.equal("HttpOnly; SameSite=Lax", (select(3, web:get(1, "/", "-H", "X-Forwarded-Proto: https"))
                ["set-cookie"]:match("HttpOnly.*")))
        end)

        it("shares its limits with the rest of its IPv6 /64 network", function()
            local function behind(address) return "--interface", "127.0.0.9", "-H", "X-Forwarded-For: " .. address end
            local function left(address)
                local _, _, headers = guest().post("leave", { event = "1" }, behind(address))
                return tonumber(headers.ratelimit:match '^"changes";r=(%d+)')
            end
            assert.same({ 599, 598, 597, 599 }, { left "2001:db8:1:2::1", left "[2001:db8:1:2:ffff::1]:4711",
                left "2001:db8:1:2::1", left "2001:db8:1:3::1" })
        end)

        it("learns from the response to a malformed request that it was counted", function()
            local status, _, headers = guest().post("leave", { event = "not an ID" })
            assert.same({ 400, "599" }, { status, (headers.ratelimit or ""):match '^"changes";r=(%d+)' })
        end)

        it("opens no more streams than one address may have", function()
            local open_ones = {}
            for i = 1, 201 do
                local tcp = assert(socket.connect("127.0.0.1", web.port))
                tcp:settimeout(10)
                tcp:send("GET /shop/events/1/stream HTTP/1.1\r\nHost: localhost\r\n\r\n")
                assert.equal(i <= 200 and "200" or "429", tcp:receive("*l"):match("%d%d%d"), i)
                open_ones[i] = tcp
            end
            for _, tcp in ipairs(open_ones) do tcp:close() end
            process.wait_for("another stream is allowed", 20, function()
                local tcp = assert(socket.connect("127.0.0.1", web.port))
                tcp:settimeout(10)
                tcp:send("GET /shop/events/1/stream HTTP/1.1\r\nHost: localhost\r\n\r\n")
                local line = tcp:receive("*l")
                tcp:close()
                return line:match("%d%d%d") == "200"
            end)
        end)

        it("books no more seats than one address may have in an hour", function()
            for part = 0, 3 do
                local seats = {}
                for i = 1, 50 do seats[i] = ("ABCD"):sub(part + 1, part + 1) .. i end
                local buyer = guest()
                local _, order = buyer.post("hold", { event = "1", seats = seats })
                local status, booked = buyer.post("confirm", { order = order.order, contact = CONTACT })
                assert.same({ 200, "booked" }, { status, booked.status })
            end
            local ann = guest()
            local _, order = ann.post("hold", { event = "1", seats = { "A60" } })
            assert.equal("held", order.status)
            local status, _, headers = ann.post("confirm", { order = order.order, contact = CONTACT })
            assert.same({ 429, '"booked";q=200;w=3600' }, { status, headers["ratelimit-policy"] })
            assert.equal(429, (ann.post("book", { event = "1", seats = { "B60" }, contact = CONTACT })))
            assert.equal(200, (ann.post("release", { order = order.order })))
        end)

        it("tries no more codes than one address may try, but can reuse a valid one", function()
            c:must(1, "deploy-policy", [[
                local rules = require "usher.rules"
                return policy { rules = { rules.window { codes = { "LUCKY" } } } }
            ]])
            local function hold(seat, code)
                return guest().post("hold", { event = "1", seats = { seat }, code = code })
            end
            assert.equal(200, (hold("A1", "LUCKY")))
            local function check(code)
                local status, answer = guest().get("programme?event=1&code=" .. code)
                return { status, answer.dates and answer.dates[1].sale.code_accepted }
            end
            for i = 1, 20 do assert.equal(422, (hold("A2", "GUESS" .. i)), i) end
            for i = 21, 39 do assert.same({ 200, false }, check("GUESS" .. i), i) end
            assert.same({ { 429 }, { 200, true } }, { check "GUESS40", check "LUCKY" })
            local status, answer, headers = hold("A2", "GUESS40")
            assert.same({ 429, "BUSY" }, { status, answer.code })
            assert.truthy(tonumber(headers["retry-after"]) > 300)
            assert.equal('"codes";q=40;w=600', headers["ratelimit-policy"])
            assert.equal(429, (hold("A2", { "GUESS1", "GUESS41" })))
            assert.equal(200, (hold("A2", "LUCKY")))
            -- The limit also applies where the response does not reveal whether a code is valid.
            assert.equal(429, (guest().post("wait", { event = "1", count = 1, code = "GUESS41" })))
            local hidden = { events = "1", count = 1, category = "--code", code = "GUESS41" }
            assert.equal(429, (guest().post("best", hidden)))
        end)

        it("stays counted on one waiting list after leaving another", function()
            c:must(1, "add-event", "full", '[{"row":"A","seats":240}]')
            c:must(1, "add-event", "too", "full")
            for _, event in ipairs { "full", "too" } do c:must(1, "block", event, "A1..A240") end
            for _ = 1, 4 do
                local ann = guest()
                assert.equal(200, (ann.post("wait", { event = "full", count = 49 })))
                assert.equal(200, (ann.post("wait", { event = "too", count = 1 })))
                assert.equal(200, (ann.post("leave", { event = "too" })))
            end
            assert.equal(429, (guest().post("wait", { event = "full", count = 5 })))
            assert.equal(200, (guest().post("wait", { event = "full", count = 4 })))
        end)

        it("has no more seats than one address may have", function()
            for part = 0, 3 do
                local seats = {}
                for i = 1, 49 do seats[i] = ("ABCD"):sub(part + 1, part + 1) .. i end
                local status, answer = guest().post("hold", { event = "1", seats = seats })
                assert.equal(200, status, answer.detail)
            end
            local ann = guest()
            assert.equal(429, (ann.post("best", { events = "1", count = 5 })))
            assert.equal(429, (ann.post("best", { events = "1", count = 5, tickets = { "-1=child" } })))
            assert.equal(429, (ann.post("best", { events = "1", count = 5,
                tickets = { "9223372036854775807=child", "9223372036854775807=adult" } })))
            local _, order = ann.post("best", { events = "1", count = 4 })
            assert.equal("held", order.status)
            assert.equal(429, (guest().post("hold", { event = "1", seats = { "A60" } })))
            assert.equal(200, (ann.post("release", { order = order.order })))
            assert.equal(200, (guest().post("hold", { event = "1", seats = { "A60" } })))
        end)
    end)

    describe("where the profile has users", function()
        after_each(function() c:close() end)
        local USERS = 'users = { app = { password = "secret", access = "admin" } },'

        it("has no access until the profile opens the shop", function()
            open(USERS .. 'web = { listen = "localhost:%d" }')
            assert.equal(403, (guest().get "events"))
            local _, _, headers = web:get(1, "/")
            assert.is_nil(headers["set-cookie"])
        end)

        it("cannot see tickets without a shop; they need access to orders", function()
            open(USERS .. 'web = { listen = "localhost:%d" }')
            local admin = { "-u", "app:secret" }
            web:post(1, "/v1/add-event", { id = "1", chart = { { row = "A", seats = 9 } } }, table.unpack(admin))
            local _, order = web:post(1, "/v1/book", { event = "1", customer = "ann", seats = { "A1" } },
                table.unpack(admin))
            local ticket = "/v1/orders/" .. order.order .. "/ticket.svg"
            assert.equal(401, (web:get(1, ticket)))
            local status, picture, headers = web:get(1, ticket, table.unpack(admin))
            assert.same({ 200, "image/svg+xml", "no-store" },
                { status, headers["content-type"], headers["cache-control"] })
            assert.truthy(picture:find("^<svg "))
        end)

        it("stays a guest even when it sends an admin's password", function()
            open(USERS .. 'web = { listen = "localhost:%d", shop = { name = "Odeon", languages = { "el" } } }')
            local admin = { "-u", "app:secret" }
            assert.equal(200, (web:post(1, "/v1/add-event", { id = "1", chart = { { row = "A", seats = 9 } } },
                table.unpack(admin))))
            local _, settings = guest().get "settings"
            assert.same({ "Odeon", { "el" } }, { settings.name, settings.languages })
            local _, order = guest().post("hold", { event = "1", seats = { "A1" } })
            local status, answer = guest().post("release", { order = order.order }, table.unpack(admin))
            assert.same({ 403, "NOPERM" }, { status, answer.code })
            assert.equal(404, (guest().post("remove-event", { event = "1" }, table.unpack(admin))))
        end)

        it("cannot book directly if the profile sets an external checkout", function()
            open(USERS .. 'web = { listen = "localhost:%d", shop = true, checkout = "https://pay.example/" }')
            assert.equal(200, (web:post(1, "/v1/add-event", { id = "1", chart = { { row = "A", seats = 9 } } },
                "-u", "app:secret")))
            local ann = guest()
            local _, order = ann.post("hold", { event = "1", seats = { "A1" } })
            assert.equal(403, (ann.post("confirm", { order = order.order, contact = CONTACT })))
            assert.equal(403, (ann.post("book", { event = "1", seats = { "A2" }, contact = CONTACT })))
            assert.equal(200, (ann.post("contact", { order = order.order, contact = CONTACT })))
            local _, paid = web:post(1, "/v1/confirm", { order = order.order, price = 0 }, "-u", "app:secret")
            assert.same({ "booked", "Ann Lee" }, { paid.status, paid.metadata.name })
        end)
    end)
end)
