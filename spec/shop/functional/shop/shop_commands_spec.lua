-- Labels: slow
--- Tests a policy's guest commands and questions over HTTP, through a follower.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"

local CONTACT = { name = "Ann Lee", email = "ann@example.org", consent = true, language = "de" }

local POLICY = [[
return policy {
    questions = { { "pay", "money", required = true } },
    price = function(_, ask) return ask.answers.pay or 900 end,
    commands = {
        command { name = "wish",
            args = { { "text", "string" }, { "who", "customer" }, { "more", "string", optional = true } },
            options = { staff = "bool" }, guest = { args = { "text", "more" }, customer = "who" },
            run = function(tx, req) return { who = req.who, guest = tx.user.guest, roles = #tx.user.roles } end },
        command { name = "peek", read = "linearizable", args = { { "who", "customer" }, { "order", "order" } },
            guest = { args = { "order" }, order = "order", customer = "who" },
            run = function(_, req) return { who = req.who } end },
        command { name = "faulty", guest = {}, run = function() error "a bug in a write" end },
        command { name = "faulty-read", read = "local", guest = {}, run = function() error "a bug in a read" end },
        command { name = "tickets", read = "local", guest = false, run = function() return "mine" end },
        -- A copy of a built-in command as a released version printed it.
        command { name = "extend", args = { { "order", "order" } }, options = { ttl = "duration" },
            run = function(_, req) return req.order end },
    },
}]]

describe("a guest at a follower", function()
    local c, web, node
    local jars = 0
    local function guest()
        jars = jars + 1
        local jar = c.dir .. "/jar-" .. jars
        return {
            post = function(path, body) return web:post(node, "/shop/" .. path, body, "-b", jar, "-c", jar) end,
            get = function(path) return web:get(node, "/shop/" .. path, "-b", jar, "-c", jar) end,
        }
    end

    setup(function()
        local port = cluster.free_port(2)
        web = curl.new(port)
        c = cluster.new { n = 2,
            profile = ('web = { listen = "localhost:%d", guest_limits = { seats = 7 } }'):format(port) }
        node = 3 - c:leader()
        c:must(1, "add-event", "1", '[{"row":"A","seats":20}]')
        c:must(1, "deploy-policy", POLICY)
        process.wait_for("the follower has the policy at feature level 3", 20, function()
            return c:must(node, "status").feature_level >= 3 and guest().post("wish", { text = "x" }) == 200
        end)
    end)
    teardown(function() c:close() end)

    it("runs a declared command as itself, with the declared arguments only", function()
        local ann = guest()
        local _, order = ann.post("hold", { event = "1", seats = { "A1" } })
        local status, wish = ann.post("wish", { text = "--staff" })
        assert.same({ 200, order.customer, true, 0 }, { status, wish.who, wish.guest, wish.roles })
        assert.equal(400, (ann.post("wish", { text = "x", who = "bob" })))
        assert.equal(400, (ann.post("wish", { text = "x", staff = true })))
        assert.equal(400, (ann.post("wish", { more = "bob" }))) -- Without `text`, "bob" would become the customer.
        assert.equal(405, (ann.get "wish"))
        for _, name in ipairs { "tickets", "usher:tickets" } do
            assert.equal(404, (ann.get(name .. "?order=" .. order.order)))
        end
        assert.equal(200, (ann.post("usher:extend", { order = order.order })))
        assert.equal(404, (ann.post("usher:cancel", { order = order.order })))
    end)

    it("does not see a Lua error, which staff still get", function()
        for _, response in ipairs { { guest().get "faulty-read" }, { guest().post("faulty", {}) } } do
            local status, problem = response[1], response[2]
            assert.same({ 500, "INTERNAL", "the request failed" }, { status, problem.code, problem.detail })
            assert.equal("try again later, or contact the box office", problem.hint)
        end
        process.wait_for("the log has the read's line", 30, function() return c:logs():find "at policy.lua:13" end)
        assert.matches("a bug in a write", select(3, c:run("faulty")))
    end)

    it("reads and changes only its own order, also through an old copy of a command", function()
        local ann, bob = guest(), guest()
        local _, order = ann.post("hold", { event = "1", seats = { "A2" } })
        assert.equal(order.customer, select(2, ann.get("peek?order=" .. order.order)).who)
        assert.equal(403, (bob.get("peek?order=" .. order.order)))
        assert.equal(400, (ann.get("peek?who=bob&order=" .. order.order)))
        assert.equal(200, (ann.post("extend", { order = order.order })))
        assert.equal(400, (ann.post("extend", { order = order.order, ttl = "20m" })))
        assert.equal(403, (bob.post("extend", { order = order.order })))
    end)

    it("answers the questions, and others cannot see its answers or contact details", function()
        local ann = guest()
        assert.equal("pay", select(2, ann.get "usher:questions?event=1")[1].name)
        local _, order = ann.post("hold", { event = "1", seats = { "A3" } })
        assert.equal(400, (ann.post("confirm", { order = order.order, contact = CONTACT })))
        assert.equal(250, select(2, ann.post("set-answers", { order = order.order, answers = { pay = 250 } })).price)
        local _, booked = ann.post("confirm", { order = order.order, price = 250, contact = CONTACT })
        assert.same({ { pay = 250 }, CONTACT, { name = "Ann Lee", email = "ann@example.org", language = "de" } },
            { booked.answers, booked.metadata, booked.contact })
        local _, seen = guest().get("orders/" .. order.order)
        assert.same({ "booked" }, { seen.status, seen.answers, seen.contact })
    end)

    it("reaches a plugin's command, but never at the route of a built-in one", function()
        local source = [[return plugin { name = "early", version = "1", summary = "Greets", commands = {
            command { name = "a-greeting", guest = {}, run = function() return { message = "hello" } end },
            command { name = "a-hold", guest = { route = "hold" }, run = function() return {} end } } }]]
        c:must(1, "install-plugin", plugin_cluster.bundle(source, "1"), "--yes")
        process.wait_for("the follower has the plugin", 20, function() return guest().post("a-greeting", {}) == 200 end)
        assert.equal("held", select(2, guest().post("hold", { event = "1", seats = { "A4" } })).status)
    end)

    it("is subject to the profile's limits", function()
        local status, _, headers = guest().post("best", { events = "1", count = 8 })
        assert.same({ 429, '"seats";q=7' }, { status, headers["ratelimit-policy"] })
    end)
end)
