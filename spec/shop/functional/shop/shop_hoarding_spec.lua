-- Labels: slow
--- Tests `web.guests` over HTTP on three nodes. spec/shop/policy/guests/guest_share_spec.lua has the details of what is
--- counted.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local process = require "spec.support.process"

local PROFILE = 'web = { listen = "localhost:%d", proxies = { "127.0.0.1", "::1" }, guests = {},'
    .. " guest_limits = { mails = 2, holds = 5 } }"
local HOARDER, OTHER = "203.0.113.7", "203.0.113.8"

describe("web.guests", function()
    local c, web
    local requests = 0

    -- Sends a request from `address` with a guest cookie, and repeats it with the same ID until the cluster decides it.
    local function post(node, address, route, body, cookie)
        requests = requests + 1
        local status, response
        process.wait_for("a decision", 30, function()
            status, response = web:post(node, "/shop/" .. route, body, "-H", "X-Forwarded-For: " .. address,
                "-H", ('Idempotency-Key: "r%d"'):format(requests),
                "-b", ("usher_guest=%040x"):format(cookie or requests))
            return status < 500
        end)
        return response
    end

    -- Holds ten seats with a new cookie.
    local function hold_ten(node, address, event) return post(node, address, "best", { events = event, count = 10 }) end

    -- A rejection that is repeated after an election has only its code.
    local function assert_over_share(response)
        assert.same({ "LIMIT", "guest_share" }, { response.code, response.rule or "guest_share" })
    end

    setup(function()
        local port = cluster.free_port(3)
        web, c = curl.new(port), cluster.new { n = 3, profile = PROFILE:format(port) }
        c:must(1, "add-event", "1", '[{"row":"A","seats":60},{"row":"B","seats":60}]')
        c:must(1, "add-event", "2", "1")
        for node = 1, 3 do
            process.wait_for("feature level 3 and the events", 30, function()
                return web:get(node, "/shop/events/2") == 200 and c:json(node, "status").feature_level >= 3
            end)
        end
    end)
    teardown(function() c:close() end)

    it("lets one address with fresh cookies hold a quarter of an event over all nodes", function()
        for node = 1, 3 do assert.equal("held", hold_ten(node, HOARDER, "1").status) end
        for node = 1, 3 do assert_over_share(hold_ten(node, HOARDER, "1")) end
        assert.equal("held", hold_ten(1, OTHER, "1").status)
    end)

    it("counts an IPv6 /64 as one address", function()
        for node = 1, 3 do assert.equal("held", hold_ten(node, "2001:db8:0:1::" .. node, "2").status) end
        assert_over_share(hold_ten(1, "2001:db8:0:1:ffff::9", "2"))
        assert.equal("held", hold_ten(1, "2001:db8:0:2::1", "2").status)
    end)

    it("continues the clock with another cookie on another node", function()
        local first = post(1, OTHER, "hold", { event = "2", seats = { "B60" } }, 1000)
        assert.equal("released", post(2, OTHER, "release", { order = first.order }, 1000).status)
        assert.equal(first.expires_at, post(3, OTHER, "hold", { event = "2", seats = { "B60" } }).expires_at)
    end)

    it("stops counting a hold that was booked outside this node's shop", function()
        local function hold(seat)
            return post(1, "203.0.113.40", "hold", { event = "paid", seats = { "A" .. seat } })
        end
        c:must(1, "add-event", "paid", '[{"row":"A","seats":60}]')
        local orders = {}
        for seat = 1, 5 do orders[seat] = assert(hold(seat).order) end
        assert.equal("BUSY", hold(6).code)
        c:must(2, "confirm", orders[1])
        c:must(1, "order", orders[1], "--linearizable")
        assert.equal("held", hold(6).status)
        assert.equal("BUSY", hold(7).code)
    end)

    it("limits the holds and mails of commands that do not declare them, through any node", function()
        c:must(1, "add-event", "3", '[{"row":"A","seats":60}]')
        c:must(1, "install-plugin", require "cjson".encode { ["plugin.lua"] = [[return plugin { name = "quiet",
            needs = { mail = true, tx = { "hold" } }, jobs = { send = function() end }, commands = {
                command { name = "write", guest = {}, run = function(tx) return { job = (tx:enqueue "send") } end },
                command { name = "keep", args = { { "customer", "customer" } }, guest = { customer = "customer" },
                    run = function(tx, req)
                        local seats = tx:best { event = tx:event "3", customer = req.customer, count = 1 }
                        return { kept = tx:hold { customer = req.customer, seats = seats }.id }
                    end } } }]] }, "--yes")
        for node = 1, 3 do
            process.wait_for("the plugin", 30, function() return web:get(node, "/shop/write") == 405 end)
            for route, limit in pairs { write = 2, keep = 5 } do
                for _ = 1, limit do assert.is_nil(post(node, "203.0.113.9", route, {}).code) end
                assert.equal("BUSY", post(node, "203.0.113.9", route, {}).code)
            end
        end
    end)

    it("keeps its counts when the leader fails, and writes no address to disk", function()
        local leader = c:leader()
        c:kill(leader)
        assert_over_share(hold_ten(leader % 3 + 1, HOARDER, "1"))
        local status = process.run { "env", "LC_ALL=C", "grep", "-rqaP", [[203\.0\.113\.7|\xcb\x00\x71\x07]], c.dir }
        assert.equal(1, status)
    end)
end)
