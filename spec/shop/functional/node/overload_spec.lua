-- Labels: slow sanitized tools
--- A full node rejects newcomers, and still serves buyers and staff (docs/sell/high-demand.md).
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local files = require "spec.support.files"
local nginx = require "spec.shop.page.support.nginx"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local socket = require "socket"
local stream = require "spec.support.stream"
local uv = require "luv"

-- /wait keeps its request pending until /finish is called.
local SLOW = [[local round = 0
return plugin { name = "slow", routes = {
    { "GET", "/wait", access = "public", priority = true, timeout = "5m", run = function()
        local mine = round
        while round == mine do sleep(0.05) end
    end },
    { "GET", "/finish", access = "public", priority = true, run = function() round = round + 1 end } } }]]
local REQUESTS, CONNECTIONS = 6, 30

local c, links, seat

local function as_guest(name) return "-b", c.dir .. "/" .. name, "-c", c.dir .. "/" .. name end

--- Opens a connection to node i that stays open until the test ends, and sends `text`.
local function send(i, text)
    local link = assert(socket.connect("127.0.0.1", c.port + i - 1))
    link:settimeout(20)
    link:send(text)
    links[#links + 1] = link
    return link
end

local function send_get(i, path) return send(i, ("GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n"):format(path)) end

--- Waits until a GET of `path` on node i has this status. Further arguments are for curl.
local function wait_for_status(status, i, path, ...)
    local options = { ... }
    process.wait_for(("%s returns %d"):format(path, status), 30, function()
        local got = c.web:get(i, path, table.unpack(options))
        return got == status, got
    end)
end

local function metric(name)
    return tonumber(select(2, c.web:get(1, "/metrics")):match("\n" .. name:gsub("%p", "%%%0") .. " (%d+)"))
end

--- Holds the next seat as a guest through node 1, and returns the order's ID.
local function hold(guest)
    seat = seat + 1
    wait_for_status(200, 1, "/", as_guest(guest))
    return process.wait_for("the hold", 30, function()
        local _, order = c.web:post(1, "/shop/hold", { event = "1", seats = { "A" .. seat } }, "-H",
            "Idempotency-Key: " .. seat, as_guest(guest))
        return order.order, order.detail
    end)
end

--- Makes node i full with requests that stay pending.
local function fill_with_requests(i)
    for _ = 1, REQUESTS do send_get(i, "/x/slow/wait") end
    wait_for_status(429, i, "/")
end

--- Pays for an order at the test provider, and loads the pages that a browser would. Every step must succeed at once.
local function pay(guest, order)
    assert.equal(200, (c.web:get(1, "/orders/" .. order, as_guest(guest))))
    assert.equal(200, (c.web:post(1, "/shop/contact", { order = order,
        contact = { name = "Ann", email = "ann@example.org", consent = true } }, as_guest(guest))))
    local _, attempt = c.web:post(1, "/x/test-pay/pay", { orders = { order }, amount = 2500 }, as_guest(guest))
    -- The provider's pages and the return need no cookie.
    assert.equal(200, (c.web:get(1, attempt.url:match "/x/.*")))
    local _, _, chosen = c.web:get(1, attempt.url:match "/x/.*", "-d", "outcome=paid")
    local _, _, returned = c.web:get(1, chosen.location:match "/x/.*")
    assert.equal(200, (c.web:get(1, returned.location:match "/%?.*", as_guest(guest))))
    assert.equal("booked", select(2, c.web:get(1, "/shop/orders/" .. order, as_guest(guest))).status)
    assert.equal(200, (c.web:get(1, "/shop/orders", as_guest(guest))))
end

--- Starts a cluster with the event 1 for the tests of the enclosing block. `options` are those of plugin_cluster.new.
local function use_cluster(options)
    setup(function()
        seat, links = 0, {}
        options.profile = 'plugins = { ["test-pay"] = { secrets = { allow = "free tickets" } } }'
        c = plugin_cluster.new(options)
        c:must(1, "deploy-policy", "return policy { price = function() return 2500 end }")
        c:must(1, "add-event", "1", '[{"row":"A","seats":40}]', "--currency", "EUR")
        plugin_cluster.install(c, "slow", SLOW)
        if c.n > 1 then return end
        assert.equal(0, (c:run("plugin", "install", "usher:test-pay", "--yes")))
        process.wait_for("test-pay runs", 20, function()
            return select(2, c.web:get(1, "/x/test-pay/return/none")) == "There is no such payment."
        end)
    end)
    teardown(function() c:close() end)
    after_each(function()
        for _, link in ipairs(links) do link:close() end
        links = {}
        for i = 1, c.n do
            process.wait_for("the node admits newcomers again", 30, function()
                c.web:get(i, "/x/slow/finish")
                return c.web:get(i, "/") == 200
            end)
        end
    end)
end

describe("a node with too many pending requests", function()
    use_cluster { n = 1, web = ([[shop = { name = "Rock & <Roll>", languages = { "fr", "de", "en" } },
        capacity = { requests = %d }]]):format(REQUESTS) }

    it("gives newcomers the waiting page in their language, and BUSY from the API", function()
        fill_with_requests(1)
        local status, page, headers = c.web:get(1, "/events/1", "-H", "Accept-Language: es-ES, nl;q=0.9, de-AT;q=0.8")
        assert.same({ 429, "no-store" }, { status, headers["cache-control"] })
        assert.matches('<html lang="de">.*Rock &amp; &lt;Roll>.*Der Andrang', page)
        assert.equal(headers["retry-after"], page:match 'http%-equiv="refresh" content="(%d+)"')
        assert.is_nil(headers["set-cookie"])
        assert.matches('<html lang="fr">', (select(2, c.web:get(1, "/"))))
        local delays = {}
        process.wait_for("the delays differ", 20, function()
            delays[select(3, c.web:get(1, "/"))["retry-after"]] = true
            return next(delays, (next(delays)))
        end)

        local _, problem = c.web:post(1, "/shop/hold", { event = "1", seats = { "A40" } })
        assert.same({ 429, "BUSY", true }, { problem.status, problem.code, problem.full })
        assert.equal(429, (c.web:get(1, "/x/slow/version")))
        assert.equal(429, (c.web:get(1, "/orders/none")))
        assert.equal(429, (c.web:get(1, "/", "-b", "usher_guest=" .. ("a"):rep(40))))
        assert.equal(1, metric 'usher_full{limit="requests"}')
        assert.is_true(metric 'usher_newcomers_rejected_total{limit="requests"}' >= 6)
        plugin_cluster.logged(c, 1, "this node is full")
    end)

    it("lets a buyer pay, and serves staff and health checks, even at twice the limit", function()
        local order, released = hold "ann", hold "bob"
        fill_with_requests(1)
        assert.equal(200, (c.web:get(1, "/shop/events/1")))
        fill_with_requests(1)
        wait_for_status(429, 1, "/shop/events/1")
        pay("ann", order)

        for _, path in ipairs { "/livez", "/readyz", "/staff", "/shop/settings", "/page/shared/style.css",
            "/v1/events/1", "/orders/" .. order } do
            assert.equal(200, (c.web:get(1, path)), path)
        end
        assert.equal(303, (c.web:get(1, "/orders/" .. order, "-d", "paid=1")))
        assert.equal(200, (c.web:post(1, "/v1/book", { event = "1", customer = "walk-in", seats = { "A39" } })))
        assert.equal(200, (c.web:post(1, "/shop/release", { order = released }, as_guest "bob")))
        assert.equal(429, (c.web:get(1, "/", as_guest "bob")))
    end)

    it("tells a buyer from a newcomer on the same connection, as behind a proxy", function()
        hold "cy"
        local token = files.read(c.dir .. "/cy"):match "usher_guest%s+(%x+)"
        fill_with_requests(1)
        local post = "POST /shop/hold HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
            .. "Content-Length: 2\r\n\r\n{}"
        local get = "GET /shop/orders HTTP/1.1\r\nHost: localhost\r\nCookie: usher_guest=%s\r\n"
            .. "Connection: close\r\n\r\n"
        assert.matches("^HTTP/1.1 429 .*HTTP/1.1 200 ", (send(1, post .. get:format(token)):receive "*a"))
    end)
end)

for title, options in pairs {
    ["connections"] = { n = 1, web = ("capacity = { connections = %d }"):format(CONNECTIONS) },
    ["file descriptors"] = { n = 1, files = 160 },
} do
    describe("a node with too few " .. title, function()
        use_cluster(options)

        it("closes idle connections, and keeps admitting newcomers", function()
            for _ = 1, 120 do assert.equal("HTTP/1.1 200 OK", (send_get(1, "/"):receive "*l")) end
            assert.is_not.equal("timeout", (select(2, links[1]:receive "*a")))
            assert.is_true(metric "usher_connections_evicted_total" > 0)
            assert.equal(0, metric 'usher_full{limit="connections"}')
        end)

        it("rejects new visitors, and closes streams so that a buyer can pay", function()
            local order = hold "ann"
            -- A buyer may open streams beyond the point at which newcomers are rejected.
            local token = files.read(c.dir .. "/ann"):match "usher_guest%s+(%x+)"
            for _ = 1, 120 do
                assert.equal("HTTP/1.1 200 OK", (send(1, ("GET /shop/events/1/stream HTTP/1.1\r\nHost: localhost\r\n"
                    .. "Cookie: usher_guest=%s\r\n\r\n"):format(token)):receive "*l"))
            end
            assert.is_not.equal("timeout", (select(2, links[1]:receive "*a")))
            assert.equal(429, (c.web:get(1, "/events/1")))
            assert.matches(" 429 ", (select(2, stream.open(c.port, "/shop/events/1/stream"))))
            -- A visitor who already has the map can still choose a seat.
            assert.equal(200, (c.web:post(1, "/shop/hold", { event = "1", seats = { "A40" } })))
            pay("ann", order)
        end)

        it("closes connections whose request never arrives", function()
            for _ = 1, 120 do send(1, "GET / HT") end
            process.wait_for("a health check", 30, function()
                return send_get(1, "/livez"):receive "*l" == "HTTP/1.1 200 OK"
            end)
        end)
    end)
end

describe("a full node behind nginx with TLS", function()
    if not uv.fs_stat(os.getenv "USHER_NGINX" or "/usr/sbin/nginx") then
        pending "needs nginx, which `./dev slow` installs"
        return
    end
    local port, proxy = cluster.free_port(2), nil
    use_cluster { n = 1, web = ([[url = "https://tickets.test:%d", proxies = { "127.0.0.1" },
        capacity = { requests = %d }]]):format(port, REQUESTS) }

    --- Starts nginx with the shipped configuration, and sends all further requests of `c.web` through it.
    local function start_proxy()
        local certificate
        proxy, certificate = nginx.start_shipped(c.dir, port, {
            ["10%.0%.0%.1:8000"] = "127.0.0.1:" .. c.port,
            ["server 10%.0%.0%.[23]:8000[^\n]*"] = "",
        })
        c.web = curl.over_tls("tickets.test", port, certificate)
    end

    teardown(function()
        if not proxy then return end
        proxy:kill()
        proxy:wait(10)
    end)

    it("gives a newcomer the waiting page, and lets a buyer pay", function()
        start_proxy()
        local order = hold "ann"
        -- The pending requests go directly to the node, so that the proxy's timeout cannot end them.
        fill_with_requests(1)
        local function expect_waiting_page()
            local status, page, headers = c.web:get(1, "/events/1", as_guest "newcomer")
            assert.same({ 429, "no-store" }, { status, headers["cache-control"] })
            assert.matches("^nginx", headers.server)
            assert.equal(assert(headers["retry-after"]), page:match 'http%-equiv="refresh" content="(%d+)"')
        end
        expect_waiting_page()
        pay("ann", order)
        -- The proxy now reuses the connection to the node that carried the buyer's requests.
        expect_waiting_page()
    end)
end)

describe("a full node of a cluster", function()
    use_cluster { n = 3, web = ("capacity = { requests = %d }"):format(REQUESTS) }

    it("recognizes a buyer who got the hold from another node", function()
        hold "ann"
        fill_with_requests(2)
        wait_for_status(200, 2, "/events/1", as_guest "ann")
        assert.equal(429, (c.web:get(2, "/events/1")))
    end)

    it("recognizes a waiting room pass, and shows the waiting room to everyone", function()
        c:must(1, "deploy-policy", 'return policy { waiting_room = { opens = "2020-01-01T00:00:00Z", rate = 600 } }')
        wait_for_status(200, 1, "/", as_guest "bob")
        process.wait_for("the guest is admitted", 30, function()
            local _, place = c.web:post(1, "/shop/join", { event = "1" }, as_guest "bob")
            if place.status == "waiting" then
                _, place = c.web:post(1, "/shop/place", { event = "1" }, as_guest "bob")
            end
            return place.status == "admitted", place.detail or place.status
        end)
        fill_with_requests(2)
        wait_for_status(200, 2, "/events/1", as_guest "bob")
        wait_for_status(200, 2, "/shop/waiting-room?event=1")
        assert.equal(429, (c.web:post(2, "/shop/join", { event = "1" })))
    end)
end)
