-- Labels: slow sanitized
--- Webhooks during receiver outages, leader failures and restarts. No message may be lost, and a duplicate must have
--- the same ID.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local shops = require "spec.support.shop"
local json = require "cjson"
local SECRET, OTHER, profile, taken, start_shop, sell, booked, wait_for_orders, advice, row =
    shops.SECRET, shops.OTHER, shops.profile, shops.taken, shops.start, shops.sell,
    shops.booked, shops.wait_for_orders, shops.advice, shops.row

describe("webhooks in a cluster", function()
    local shop, c
    after_each(function()
        if c then c:close() end
        if shop then shop.close() end
        c, shop = nil, nil
    end)

    it("deliver everything in order after the receiver was down", function()
        shop = start_shop()
        c = cluster.new { n = 3, profile = profile(shop.port, 'events = { "booked" }') }
        c:must(1, "add-event", "1", '[{"row":"A","seats":60}]')
        local orders = sell(c, 1, 5)
        wait_for_orders(c, shop, orders)
        shop.status = 503
        for _, order in ipairs(sell(c, 6, 20)) do orders[#orders + 1] = order end
        process.wait_for("every node reports the failure", 20, function()
            for i = 1, 3 do
                local one = row(c, i)
                if one.state ~= "failing" or one.waiting < 1 or one.last ~= "503" or not one.next then
                    return false, json.encode(one)
                end
            end
            return true
        end)
        assert.equal(15, row(c, c:leader()).waiting)
        assert.truthy(advice(c, "webhooks"):find("shop is not accepting messages, 15 waiting: 503", 1, true))
        shop.leave()
        process.wait_for("the connection is refused", 20, function()
            return row(c, c:leader()).last:find("connect", 1, true)
        end)
        shop.status = 204
        shop.come()
        c:must(c:follower(), "webhooks", "--retry", "shop")
        wait_for_orders(c, shop, orders)
        process.wait_for("nothing waits", 30, function() return row(c, c:leader()).waiting == 0 end)
    end)

    it("send other events' messages past a rejected one, and do not repeat them after a restart", function()
        shop = start_shop()
        local is_fussy, rejections = true, 0
        function shop.answer(request)
            request.taken = not (is_fussy and json.decode(request.body).data.customer == "odd")
            rejections = rejections + (request.taken and 0 or 1)
            return request.taken and 204 or 500
        end
        c = cluster.new { n = 1, profile = profile(shop.port, 'events = { "booked" }') }
        for _, id in ipairs { "1", "2" } do c:must(1, "add-event", id, '[{"row":"A","seats":9}]') end
        local odd = c:must(1, "book", "2", "odd", "A1").order
        local behind = c:must(1, "book", "2", "ann", "A2").order
        for count = 1, 13 do -- So many failures would otherwise pause all messages for ten minutes.
            process.wait_for("a rejection", 30, function() return rejections >= count and row(c, 1).next end)
            if count < 13 then c:must(1, "webhooks", "--retry", "shop") end
        end
        local first = c:must(1, "book", "1", "ann", "A1").order
        wait_for_orders(c, shop, { first })
        process.wait_for("the retry after a success", 30, function() return rejections > 13 and row(c, 1).next end)
        local last = c:must(1, "book", "1", "ann", "A2")
        wait_for_orders(c, shop, { first, last.order })
        process.wait_for("the sale has left the queue", 30, function() return row(c, 1).waiting == 2 end)
        assert.truthy(advice(c, "webhooks"):find("2 waiting: 500", 1, true))
        process.wait_for("the checkpoint", 30, function()
            local saved = c:must(1, "get", "webhooks/shop").value
            return saved.waiting == 2 and saved.ahead[2] >= last.index
        end)
        c:stop(1)
        local before = #shop.requests
        is_fussy = false
        c:start(1)
        wait_for_orders(c, shop, { first, last.order, odd, behind })
        assert.equal(before + 2, #shop.requests)
    end)

    it("stop cleanly when a checkpoint is pending during a leadership transfer", function()
        shop = start_shop()
        shop.status = 410 -- triggers a checkpoint within a second
        c = cluster.new { profile = profile(shop.port) }
        local leader = c:leader()
        c:must(leader, "add-event", "1", '[{"row":"A","seats":1}]')
        c:must(leader, "book", "1", "ann", "A1")
        process.wait_for("a message is rejected", 20, function() return shop.requests[1] end)
        process.wait_for("the first checkpoint is saved", 20, function()
            return c:must(leader, "keys", "webhooks/", "--linearizable")[1]
        end)
        process.poll(0.6, function() end) -- so that the next checkpoint falls into the transfer
        c:pause(leader % 3 + 1)
        c:pause((leader + 1) % 3 + 1)
        assert.equal(0, c:stop(leader), c:logs())
    end)

    it("resume after the leader is killed and after all nodes restart", function()
        shop = start_shop()
        c = cluster.new { n = 3, profile = profile(shop.port, 'events = { "booked" }') .. ", snapshot_bytes = 65536" }
        c:must(1, "add-event", "1", '[{"row":"A","seats":900}]')
        local orders = sell(c, 1, 10)
        shop.status = 500
        for _, order in ipairs(sell(c, 11, 20)) do orders[#orders + 1] = order end
        local leader = c:leader()
        c:kill(leader)
        for _, order in ipairs(sell(c, 21, 30)) do orders[#orders + 1] = order end
        shop.status = 200
        wait_for_orders(c, shop, orders)
        c:start(leader)
        c:ready()
        shop.status = 500
        for _, order in ipairs(sell(c, 31, 120)) do orders[#orders + 1] = order end -- snapshots truncate the log
        for i = 1, 3 do c:must(i, "snapshot") end
        for i = 1, 3 do c:kill(i) end
        for i = 1, 3 do c:start(i) end
        c:ready()
        for _, order in ipairs(sell(c, 121, 130)) do orders[#orders + 1] = order end
        shop.status = 200
        wait_for_orders(c, shop, orders)
        for _, message in ipairs(taken(shop)) do assert.not_equal("missed", message.type) end
    end)

    it("send `missed` if the new leader caught up from a snapshot", function()
        shop = start_shop()
        shop.status = 503
        c = cluster.new { profile = profile(shop.port, 'events = { "booked" }') .. ", snapshot_bytes = 65536" }
        c:must(1, "add-event", "1", '[{"row":"A","seats":99}]')
        c:must(1, "add-event", "old", '[{"row":"A","seats":9}]')
        sell(c, 1, 3)
        local away = c:follower()
        c:catch_up() -- The node must not miss the event "old".
        c:stop(away)
        local other = away % 3 + 1
        sell(c, 4, 6)
        for i = 1, 60 do c:must(other, "set", "fill" .. i % 5, json.encode(("x"):rep(4000))) end
        for i = 1, 3 do if i ~= away then c:must(i, "snapshot") end end
        c:start(away)
        c:ready()
        c:must(other, "transfer-leader", c.nodes[away].address)
        local later = sell(c, 7, 9)
        assert.equal(away, c:leader())
        shop.status = 200
        c:must(away, "webhooks", "--retry", "shop")
        local list = process.wait_for("all messages have arrived", 40, function()
            local list = taken(shop)
            return list[#list] and list[#list].data.order == later[3] and list
        end)
        local missed
        for _, message in ipairs(list) do missed = message.type == "missed" and message.data or missed end
        assert.truthy(missed, json.encode(list))
        assert.equal(json.null, missed.events)
        assert.truthy(missed.after < missed.index)
        assert.same(later, { table.unpack(booked(shop), #booked(shop) - 2) })
    end)

    it("make `doctor` warn if the nodes have different secrets", function()
        shop = start_shop()
        c = cluster.new { profile = ('webhooks = { shop = { url = %q, secret = env "USHER_OTHER" } }'):format(shop.url),
            env = function(i) return { USHER_OTHER = i == 2 and OTHER or SECRET } end }
        assert.truthy(process.wait_for("all nodes have reported", 20, function()
            local text = advice(c, "profile")
            return text:find "^warn" and text
        end):find(c.nodes[2].address, 1, true))
    end)
end)
