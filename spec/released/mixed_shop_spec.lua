-- Labels: live
--- Tests the shop while a cluster is being upgraded.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local process = require "spec.support.process"
local releases = require "spec.support.released"

local CONTACT = { name = "Ann Lee", email = "ann@example.org", consent = true }
local OLD, NEW = 1, 2

local function describe_mixed_shop(release)
    local c, web
    local count = 0
    setup(function()
        local port = cluster.free_port(2)
        web = curl.new(port)
        c = cluster.new { n = 2, program = release.program,
            profile = ('web = { listen = "localhost:%d" }'):format(port) }
        c:must(OLD, "add-event", "1", '[{"row":"A","seats":20}]')
        c:must(OLD, "deploy-policy", "return policy { price = function(tx) return 100 + #tx.user.roles end }")
        assert.equal(0, c:stop(NEW))
        c.nodes[NEW].program = nil
        c:start(NEW)
        c:ready()
    end)
    teardown(function() c:close() end)

    local function lead(i)
        c:lead(i)
        process.wait_for("the follower serves the shop", 20, function()
            return web:get(3 - i, "/shop/events") == 200
        end)
    end

    for _, case in ipairs { { "an old leader", OLD, NEW }, { "a new leader and an old follower", NEW, OLD },
        { "a new leader", NEW, NEW } } do
        it("sells and protects orders with " .. case[1], function()
            lead(case[2])
            count = count + 1
            local function post(guest, path, body)
                local jar = ("%s/%s-%d"):format(c.dir, guest, count)
                return web:post(case[3], "/shop/" .. path, body, "-b", jar, "-c", jar)
            end
            local _, held = post("ann", "hold", { event = "1", seats = { "A" .. count } })
            local confirm = { order = held.order, contact = CONTACT }
            assert.equal(400, (post("ann", "extend", { order = held.order, ttl = "20m" })))
            assert.equal(400, (post("ann", "confirm", { order = held.order, contact = { name = "Ann" } })))
            assert.equal(403, (post("bob", "release", { order = held.order })))
            assert.equal(403, (post("bob", "confirm", confirm)))
            local _, booked = post("ann", "confirm", confirm)
            assert.same({ "booked", 100, CONTACT }, { booked.status, booked.price, booked.metadata })
        end)
    end

    it("leaves single tickets that a new leader has changed right for an old leader", function()
        lead(NEW)
        c:must(NEW, "add-event", "gig", '{"rows":[{"row":"A","seats":3}],"areas":[{"name":"PIT","capacity":9}]}')
        local order, codes = c:must(NEW, "sell", "gig", "ann", "A1", "A2", "PIT*3", "--method=cash").order, {}
        for i, ticket in ipairs(c:must(NEW, "tickets", order).tickets) do codes[i] = ticket.code end
        c:must(NEW, "cancel", order, codes[5])
        c:must(NEW, "change-type", order, codes[3] .. "=child", "--reason=age")
        c:must(NEW, "set-price", order, "30", "A2", "--reason=view")
        local price = c:must(NEW, "move", order, "A1", "A2", "A2", "A3").price
        lead(OLD)
        local places = {}
        for _, one in ipairs(c:must(OLD, "tickets", order).tickets) do places[one.code] = one.type or one.seat end
        assert.same({ [codes[1]] = "A2", [codes[2]] = "A3", [codes[3]] = "child", [codes[4]] = "PIT" }, places)
        assert.equal(price - 30, c:must(OLD, "cancel", order, "A3").price)
    end)
end

describe("the shop in a cluster with the previous release", function() describe_mixed_shop(releases.previous) end)
