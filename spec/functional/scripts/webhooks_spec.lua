--- The messages that webhooks send, and how they handle slow, redirecting and retired receivers.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local shops = require "spec.support.shop"
local curl = require "spec.support.curl"
local files = require "spec.support.files"
local json = require "cjson"
local uv = require "luv"
local SECRET, OTHER, profile, signature, taken, start_shop, sell, wait_for_orders, row =
    shops.SECRET, shops.OTHER, shops.profile, shops.signature, shops.taken, shops.start,
    shops.sell, shops.wait_for_orders, shops.row

describe("webhooks", function()
    local shop, c
    after_each(function()
        if c then c:close() end
        if shop then shop.close() end
        c, shop = nil, nil
    end)

    it("send signed messages for changes to orders and events", function()
        local began = os.time()
        shop = start_shop()
        c = cluster.new { n = 1, profile = profile(shop.port) }
        c:must(1, "add-event", "1", '[{"row":"A","seats":4}]')
        local ann = c:must(1, "hold", "1", "ann", "A1", "A2").order
        c:must(1, "confirm", ann, "--metadata", '{"name":"Ann"}')
        c:must(1, "set-order", ann, "--metadata", '{"name":"Anne"}')
        -- This metadata looks like the waiting list's, but the order is an ordinary hold.
        local gil = c:must(1, "hold", "1", "gil", "A3", "--metadata", '{"waited_since":1}').order
        c:must(1, "extend", gil, "--ttl", "15m")
        c:must(1, "give", gil, "hal")
        c:must(1, "release", gil)
        c:must(1, "move", ann, "A1", "A3", "A2", "A4")
        local bob = c:must(1, "hold", "1", "bob", "A1").order
        c:must(1, "release", bob)
        c:must(1, "cancel", ann, "A3")
        c:must(1, "hold", "1", "eve", "A2", "A3")
        c:must(1, "set-event", "1", "--attributes", '{"title":"Dune"}')
        c:must(1, "hold", "1", "dan", "A1", "--ttl", "1")
        c:must(1, "wait", "1", "fay", "1") -- She gets the seat even if the hold has already expired.
        local list = process.wait_for("all messages have arrived", 20, function()
            local list = taken(shop)
            return list[#list] and list[#list].type == "order.served" and list
        end)
        local summary = {}
        for i, message in ipairs(list) do
            local data = message.data
            summary[i] = ("%s %s"):format(message.type, data.customer or data.status)
        end
        assert.same({ "event.changed open", "order.held ann", "order.booked ann", "order.changed ann",
            "order.held gil", "order.changed gil", "order.changed hal", "order.released hal", "order.moved ann",
            "order.held bob", "order.released bob", "order.cancelled ann", "order.held eve", "event.changed open",
            "order.held dan", "order.expired dan", "order.served fay" }, summary)
        assert.same({ name = "Ann" }, list[3].data.metadata)
        assert.same({ name = "Anne" }, list[4].data.metadata)
        assert.same({ { event = "1", seat = "A3" } }, list[12].data.freed)
        assert.same({ { event = "1", seat = "A4" } }, list[12].data.seats)
        assert.equal("Dune", list[14].data.attributes.title)
        for _, request in ipairs(shop.requests) do
            assert.equal("POST", request.method)
            assert.equal("/usher", request.path)
            assert.equal(signature(request, SECRET), request.headers["webhook-signature"])
            process.assert_since(began, tonumber(request.headers["webhook-timestamp"]))
            assert.truthy(json.decode(request.body).timestamp:find "^%d+%-%d%d%-%d%dT%d%d:%d%d:%d%d%.%d%d%dZ$")
        end
    end)

    it("send one message per order for a swap or a split", function()
        shop = start_shop()
        c = cluster.new { n = 1, profile = profile(shop.port, 'events = { "moved", "event" }') }
        c:must(1, "add-event", "1", '[{"row":"A","seats":6}]')
        local ann, bob = c:must(1, "book", "1", "ann", "A1", "A2").order, c:must(1, "book", "1", "bob", "A3").order
        c:must(1, "swap", ann, "A1", bob, "A3")
        local new = c:must(1, "split", ann, "A2").orders[2].order
        c:must(1, "remove-event", "1", "--cancel-orders")
        local list = process.wait_for("the removal has arrived", 20, function()
            local list = taken(shop)
            return list[#list] and list[#list].data.removed and list
        end)
        local summary = {}
        for i, message in ipairs(list) do
            local seats = {}
            for k, seat in ipairs(message.data.seats or {}) do seats[k] = seat.seat end
            summary[i] = { message.data.order or message.data.event, table.concat(seats, " ") }
        end
        assert.same({ { "1", "" }, { bob, "A1" }, { ann, "A2 A3" }, { ann, "A3" }, { new, "A2" }, { "1", "" } },
            summary)
    end)

    it("report added and dropped seats, erasures, blocks and deletions, and a removal once at the end", function()
        shop = start_shop()
        c = cluster.new { n = 1, profile = profile(shop.port) }
        files.write(c.dir .. "/drop.lua", [[return policy { commands = { command { name = "drop",
            args = { { "order", "order" } }, run = function(tx, req) tx:order_drop(req.order) return {} end } } }]])
        local status, out, err = c:run("policy", "deploy", c.dir .. "/drop.lua")
        assert.equal(0, status, out .. err)
        c:must(1, "add-event", "1", '[{"row":"A","seats":6}]')
        local ann, bob = c:must(1, "book", "1", "ann", "A1").order, c:must(1, "hold", "1", "bob", "A5", "A6").order
        c:must(1, "add-seats", ann, "A2")
        c:must(1, "set-seats", bob, "A6")
        c:must(1, "release", bob)
        c:must(1, "forget", "bob")
        c:must(1, "drop", bob)
        c:must(1, "block", "1", "A4", "A5")
        local client = c:connect(1)
        assert(client:call "multi")
        assert(client:call("close-event", "1"))
        assert(client:call("remove-event", "1", "--cancel-orders"))
        assert(client:call "exec")
        client:close()
        local summary = process.wait_for("the removal", 20, function()
            local lines = {}
            for i, message in ipairs(taken(shop)) do
                local data = message.data
                lines[i] = message.type .. (data.order == bob and " bob" or "") .. (data.removed and " removed" or "")
                    .. (data.freed and " " .. data.freed[1].seat or "")
            end
            return lines[#lines] == "event.changed removed" and lines
        end)
        assert.same({ "event.changed", "order.booked", "order.held bob", "order.moved", "order.booked",
            "order.moved bob", "order.released bob A5", "order.released bob", "order.changed bob",
            "order.changed bob removed", "event.changed", "order.cancelled", "event.changed removed" }, summary)
    end)

    it("report each order whose seats get other labels from a new chart, with the labels of that moment", function()
        shop = start_shop()
        c = cluster.new { n = 1, profile = profile(shop.port, 'events = { "moved", "cancelled" }') }
        local function row_of(...)
            local seats = {}
            for i, label in ipairs { ... } do seats[i] = { label = label } end
            return json.encode { { row = "A", seats = seats } }
        end
        c:must(1, "add-chart", "old", row_of("A1", "A2", "A3"))
        c:must(1, "add-chart", "new", row_of("A3", "N2", "N1"))
        for _, leg in ipairs { "1", "2" } do c:must(1, "add-event", leg, "old") end
        local ann = c:must(1, "book", "1", "ann", "A1", "2:A1").order
        local bob = c:must(1, "book", "1", "bob", "A3").order
        local client = c:connect(1)
        assert(client:call "multi") -- One log entry has both changes.
        for _, leg in ipairs { "1", "2" } do assert(client:call("set-event", leg, "--chart", "new")) end
        assert(client:call "exec")
        client:close()
        c:must(1, "cancel", bob)
        local list = process.wait_for("three messages", 20, function() return #taken(shop) >= 3 and taken(shop) end)
        local summary = {}
        for i, message in ipairs(list) do
            summary[i] = message.type .. " " .. message.data.order
            for _, seat in ipairs(message.data.seats) do summary[i] = summary[i] .. " " .. seat.seat end
        end
        table.sort(summary) -- Messages about different events arrive in any order.
        assert.same({ "order.cancelled " .. bob .. " A3", "order.moved " .. ann .. " N1 A1",
            "order.moved " .. ann .. " N1 N1" }, summary)
    end)

    it("report the orders that come back when a cancellation is undone", function()
        shop = start_shop()
        c = cluster.new { n = 1, profile = profile(shop.port, 'events = { "booked", "cancelled" }') }
        c:must(1, "add-event", "1", '[{"row":"A","seats":6}]')
        c:must(1, "book", "1", "ann", "A1")
        c:must(1, "cancel-event", "1")
        c:must(1, "uncancel-event", "1")
        local list = process.wait_for("three messages", 20, function() return #taken(shop) >= 3 and taken(shop) end)
        assert.same({ 3, "booked", "cancelled", "booked" },
            { #list, list[1].data.status, list[2].data.status, list[3].data.status })
    end)

    it("can be tested with --test, whatever `events` selects", function()
        shop = start_shop()
        local port = cluster.free_port()
        c = cluster.new { n = 1, profile = profile(shop.port, 'events = { "event" }')
            .. (', web = { listen = "localhost:%d" }'):format(port) }
        local status, out, err = c:run("webhooks", "--test", "shop", "-w", "json") -- c:run keeps the receiver running
        assert.equal(0, status, err)
        assert.equal(204, json.decode(out).status)
        local request = shop.requests[1]
        assert.equal(signature(request, SECRET), request.headers["webhook-signature"])
        assert.equal("test", json.decode(request.body).type)
        shop.status = 401
        status, out, err = c:run("webhooks", "--test", "shop")
        assert.equal(1, status, out)
        assert.truthy(err:find("NOTREADY shop responded with 401", 1, true), err)
        c:must(1, "add-event", "1", '[{"row":"A","seats":4}]')
        process.wait_for("its failure is counted", 20, function()
            local _, text = curl.new(port):get(1, "/metrics")
            return text:find('usher_webhook_attempts_total{webhook="shop",outcome="refused"} [1-9]') and
                text:find('usher_webhook_waiting{webhook="shop"} 1', 1, true)
        end)
    end)

    it("sign with both secrets during a rotation", function()
        shop = start_shop()
        c = cluster.new { n = 1, profile = ('webhooks = { shop = { url = %q, secret = { %q, env "USHER_OTHER" } } }')
            :format(shop.url, SECRET), env = function() return { USHER_OTHER = OTHER } end }
        c:must(1, "add-event", "1", '[{"row":"A","seats":4}]')
        process.wait_for("the message has arrived", 30, function() return #shop.requests > 0 end)
        local request = shop.requests[1]
        assert.equal(signature(request, SECRET) .. " " .. signature(request, OTHER),
            request.headers["webhook-signature"])
    end)

    it("stop after a 410 until a retry is requested", function()
        shop = start_shop()
        shop.status = 410
        c = cluster.new { n = 1, profile = profile(shop.port, 'events = { "booked" }') }
        c:must(1, "add-event", "1", '[{"row":"A","seats":9}]')
        local first = sell(c, 1, 1)[1]
        process.wait_for("the webhook is stopped", 30, function() return row(c, 1).state == "ended" end)
        shop.status = 200
        local orders = { first, table.unpack(sell(c, 2, 3)) }
        c:stop(1)
        c:start(1)
        c:ready()
        assert.equal("ended", process.wait_for("its state is loaded", 30, function()
            return row(c, 1).state ~= "new" and row(c, 1).state
        end))
        process.wait_for("the messages wait", 30, function() return row(c, 1).waiting == 3 end)
        assert.equal(1, #shop.requests)
        local _, why = c:call(1, "webhooks", "--retry", "shoq")
        assert.truthy(why:find("NOTFOUND there is no webhook 'shoq'; the profile has shop", 1, true), why)
        c:must(1, "webhooks", "--retry", "shop")
        process.wait_for("it sends again", 30, function() return row(c, 1).state == "sending" end)
        table.move(sell(c, 4, 5), 1, 2, 4, orders)
        wait_for_orders(c, shop, orders)
    end)

    it("send `missed` for lost messages although no event has changed", function()
        shop = start_shop()
        c = cluster.new { n = 1, profile = profile(shop.port, 'events = { "event" }') }
        c:must(1, "add-event", "1", '[{"row":"A","seats":9}]')
        shop.status = 503
        c:must(1, "remove-event", "1")
        process.wait_for("the checkpoint", 30, function() return c:json(1, "get", "webhooks/shop") end)
        c:must(1, "snapshot")
        c:stop(1)
        assert(os.execute(("rm -r '%s'/default/*/webhooks"):format(c.dir)))
        shop.status = 204
        c:start(1)
        c:ready()
        c:must(1, "set", "k", "1")
        local message = process.wait_for("a message", 30, function() return taken(shop)[1] end)
        assert.same({ "missed", json.null }, { message.type, message.data.events })

        local function is_warned() return c:call(1, "doctor", "--no-ping"):find "shop has lost messages" end
        process.wait_for("the checkpoint", 30, function() return c:call(1, "get", "webhooks/shop"):find "missed_at" end)
        c:stop(1)
        c:start(1)
        c:ready()
        assert.truthy(is_warned())
        c:must(1, "webhooks", "--retry", "shop")
        process.wait_for("the warning ends", 30, function() return not is_warned() end)
    end)

    it("report an overflow while the receiver is down", function()
        local FILES_MAX = 258 -- As in src/base/backlog/backlog.c.
        shop = start_shop()
        shop.status = 503
        c = cluster.new { n = 1, profile = profile(shop.port, 'events = { "event" }') }
        c:must(1, "add-event", "1", '[{"row":"A","seats":9}]')
        process.wait_for("the checkpoint", 30, function() return c:json(1, "get", "webhooks/shop") end)
        local folder = select(2, process.run { "find", c.dir, "-name", "webhooks" }):match "[^\n]+"
        local function file(number) return ("%s/%012d"):format(folder, number) end
        local changes = 0
        --- Fills one file of 4 MiB. Only small changes follow, so that a slow disk cannot fill the next file too.
        local function fill_until(number)
            local link = c:connect(1)
            local function change(bytes)
                changes = changes + 1
                local attributes = json.encode { change = changes, text = ("x"):rep(bytes) }
                assert(link:call("set-event", "1", "--attributes", attributes))
            end
            for _ = 1, 70 do change(60000) end
            process.wait_for("a new file", 60, function()
                change(1)
                return uv.fs_stat(file(number))
            end)
            link:close()
        end
        local function doctor() return c:call(1, "doctor", "--no-ping") end

        -- Links to the second file stand in for a gigabyte of messages. A reader skips those that it has passed.
        fill_until(2)
        c:stop(1)
        for number = 3, FILES_MAX - 1 do assert(uv.fs_link(file(2), file(number))) end
        files.write(file(FILES_MAX), files.read(file(2)))
        c:start(1)
        c:ready()
        local attempts = #shop.requests
        process.wait_for("an attempt", 30, function() return #shop.requests > attempts end)
        assert.not_matches("lacks messages", doctor())

        fill_until(FILES_MAX + 1)
        process.wait_for("the warning", 30, function() return doctor():find "the leader lacks messages for shop" end)
        assert.not_matches("has lost messages", doctor())
        shop.status = 204
        c:must(1, "webhooks", "--retry", "shop")
        local list = process.wait_for("the last change", 60, function()
            local list = taken(shop)
            return list[1] and (list[#list].data.attributes or {}).change == changes and list
        end)
        local gaps = 0
        for _, message in ipairs(list) do gaps = gaps + (message.type == "missed" and 1 or 0) end
        assert.equal(1, gaps)
        process.wait_for("the loss", 30, function() return doctor():find "shop has lost messages" end)
        assert.not_matches("lacks messages", doctor())
    end)

    it("do not follow redirects, and honour Retry-After", function()
        shop = start_shop()
        shop.status, shop.headers = 302, { Location = shop.url .. "/elsewhere" }
        c = cluster.new { n = 1, profile = profile(shop.port, 'events = { "event" }') }
        c:must(1, "add-event", "1", '[{"row":"A","seats":9}]')
        process.wait_for("two attempts", 20, function() return #shop.requests > 1 end)
        for _, request in ipairs(shop.requests) do assert.equal("/usher", request.path) end
        shop.status, shop.headers = 429, { ["Retry-After"] = "3000" }
        process.wait_for("the pause is known", 20, function()
            local one = row(c, 1)
            return one.last == "429" and one.next and one.next > (os.time() + 500) * 1000
        end)
    end)

    it("delay neither bookings nor other webhooks when a receiver is slow", function()
        shop = start_shop()
        shop.silent = true
        local quick = start_shop()
        finally(function() quick.close() end)
        c = cluster.new { n = 1, profile = ([[webhooks = { slow = { url = %q, secret = %q },
            quick = { url = %q, secret = %q } }]]):format(shop.url, SECRET, quick.url, OTHER) }
        c:must(1, "add-event", "1", '[{"row":"A","seats":60}]')
        local orders = sell(c, 1, 50)
        wait_for_orders(c, quick, orders)
        local rows = process.wait_for("the node has read the last response", 20, function()
            local rows = c:must(1, "webhooks")
            return rows[1].waiting == 0 and rows
        end)
        assert.same({ "quick", "slow" }, { rows[1].webhook, rows[2].webhook })
        assert.equal(51, rows[2].waiting)
    end)

    it("are rejected by `config check` if their settings are invalid", function()
        shop = start_shop()
        local dir, url = cluster.directory(), shop.url
        finally(function() os.execute("rm -rf '" .. dir .. "'") end)
        for text, message in pairs {
            [('webhooks = { shop = { url = %q } }'):format(url)] = "default.webhooks.shop.secret: is missing",
            [('webhooks = { shop = { url = %q, secret = "hush" } }'):format(url)] = "default.webhooks.shop.secret: ",
            [('webhooks = { shop = { url = "localhost:%d", secret = %q } }'):format(shop.port, SECRET)]
                = "default.webhooks.shop.url: ",
            [('webhooks = { shop = { url = %q, secret = %q, events = { "boked" } } }'):format(url, SECRET)]
                = "did you mean `booked`?",
            [('outgoing = { { url = %q, ca = "/none.pem" } }'):format(url)] = "cannot read the CA file /none.pem",
            [('outgoing = { "http://ann:b@localhost:%d" }'):format(shop.port)] = "default.outgoing",
        } do
            cluster.write(dir .. "/config.lua", ('return { default = { nodes = { "localhost:%d" }, %s } }'):format(
                shop.port, text))
            local status, _, err = process.run { cluster.usher, "config", "check", "--file", dir .. "/config.lua" }
            assert.equal(1, status)
            assert.truthy(err:find(message, 1, true), err)
            assert.falsy(err:find("hush", 1, true))
        end
    end)
end)
