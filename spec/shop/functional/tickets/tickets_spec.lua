--- Ticket codes on a real cluster: who can see them, their QR codes, and the webhook for check-ins.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local process = require "spec.support.process"
local realistic = require "spec.support.realistic"
local shops = require "spec.support.shop"
local json = require "cjson"

local DOOR = realistic.name "door"

describe("ticket codes on a cluster", function()
    local c, web, receiver
    setup(function()
        local port = cluster.free_port(3)
        web, receiver = curl.new(port), shops.start()
        c = cluster.new { profile = ('web = { listen = "localhost:%d" }, %s'):format(port,
            shops.profile(receiver.port, 'events = { "booked", "changed", "payment", "admitted" }')) }
        c:must(1, "add-event", "1", "A 1-20")
        process.wait_for("the cluster has feature level 3", 20, function()
            return c:must(1, "status").feature_level >= 3
        end)
    end)
    teardown(function()
        c:close()
        receiver.close()
    end)

    local function code_of(order) return c:must(1, "tickets", order).tickets[1].code end

    it("can be stood for by a plugin's code, whose repeated scan admits no second person", function()
        local order = c:must(1, "book", "1", "zoe", "A19", "A20").order
        local source = ([[return plugin { name = "card", grants = {
            admit = function(tx, code) return code == "CARD1" and tx:order(%q) or nil end } }]]):format(order)
        process.wait_for("the plugin is installed", 20, function()
            return c:json(1, "install-plugin", json.encode { ["plugin.lua"] = source }, "--yes")
        end)
        for node = 1, 2 do
            local scan = c:must(node, "scan", "card1", "--request", "card")
            assert.same({ "A19", 1 }, { scan.ticket.seat, scan.admitted })
        end
    end)

    it("admit once, whichever node they are presented to, and a repeated request is not a second scan", function()
        local code = code_of(c:must(1, "book", "1", "ann", "A1").order)
        assert.equal(1, c:must(2, "scan", code, "--request", "first").admitted)
        assert.equal("A1", c:must(3, "scan", code, "--request", "first").ticket.seat)
        assert.matches("^CONFLICT ", select(2, c:call(3, "scan", code)))
    end)

    it("are reported to webhooks with the open balance, and appear neither there nor in the log or monitor", function()
        local out = c.dir .. "/monitor.log"
        local monitor = process.start({ cluster.usher, "monitor" },
            { env = { USHER_ADDR = c.nodes[1].address }, out = out })
        finally(function()
            monitor:signal "sigint"
            monitor:wait(10)
        end)
        process.wait_for("the monitor starts", 30, function() return c:tasks(1, "monitor")[1] end)
        c:must(1, "deploy-policy", "return policy { codes = {}, price = function() return 700 end }")
        c:must(1, "set-code", "SECRETCARD", "gift-card", "--amount", "200")
        local order = c:must(1, "book", "1", "bob", "A2", "--unpaid", "--code", "SECRETCARD").order
        local old = code_of(order)
        local code = c:must(1, "reissue", order).tickets[1].code
        assert.matches("^DENIED ", select(2, c:call(1, "scan", old, "--request", "void")))
        c:must(1, "ticket", code)
        assert.equal(500, c:must(1, "usher:scan", (code:gsub("-", "")), "--door", DOOR).balance)
        c:must(1, "set", "last", code)
        local message = process.wait_for("the webhook", 20, function()
            local list = shops.taken(receiver)
            return list[#list] and list[#list].data.door and list[#list]
        end)
        assert.equal(DOOR, message.data.door)
        assert.same({ "ticket.admitted", order, "A2", 500 },
            { message.type, message.data.order, message.data.seats[1].seat, message.data.balance })
        local monitored = process.wait_for("the monitor's output", 30, function()
            local text = require("spec.support.files").read(out)
            return text:find "set last" and text
        end)
        local logged = json.encode(process.wait_for("the log", 30, function()
            local rows = c:must(1, "log", "--limit", "100")
            return json.encode(rows):find "set last" and rows
        end))
        for _, text in ipairs { monitored, logged, json.encode(shops.taken(receiver)) } do
            for _, secret in ipairs { old, code, "SECRETCARD" } do
                assert.is_nil(text:gsub("-", ""):find(secret:gsub("-", ""), 1, true), text)
            end
        end
    end)

    it("are shown to the guest who owns the order, and to no other", function()
        local function browser(name) return "-b", c.dir .. "/" .. name, "-c", c.dir .. "/" .. name end
        local _, order = web:post(1, "/shop/book", { event = "1", seats = { "A3" },
            contact = { name = realistic.name(), email = realistic.email(), consent = true } }, browser "ann")
        local path = "/shop/usher:tickets?order=" .. order.order
        local status, response = web:get(2, path, browser "ann")
        assert.same({ 200, code_of(order.order) }, { status, response.tickets[1].code })
        for _, extra in ipairs { "", "&customer=" .. order.customer } do
            status, response = web:get(2, path .. extra, browser "eve")
            assert.is_true(status >= 400)
            assert.is_nil(response.tickets)
        end
    end)

    it("have a QR code each", function()
        local code = code_of(c:must(1, "book", "1", "cid", "A4").order)
        local status, image, headers = web:get(1, "/t/" .. code .. "/qr.svg")
        assert.same({ 200, "image/svg+xml" }, { status, headers["content-type"] })
        assert.matches("^<svg", image)
        assert.equal(404, (web:get(1, "/t/not-a-code/qr.svg")))
    end)
end)
