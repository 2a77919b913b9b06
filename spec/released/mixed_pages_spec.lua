-- Labels: live
--- Tests the pages of an upgraded node in a real browser, while the leader still has the previous release.
local cluster = require "spec.support.cluster"
local play = require "spec.shop.page.support.play"
local releases = require "spec.support.released"
local theatre = require "spec.shop.page.support.theatre"

local POLICY = [[return policy { commands = { command { name = "hold", summary = "Hold for a day",
    args = { { "event", "event" }, { "customer", "customer" }, { "seats", "seat", many = true } },
    options = { { "metadata", "json" } },
    run = function(tx, req)
        return tx:hold { customer = req.customer, seats = req.seats, metadata = '{"own":true}' }
    end,
} } }]]

it("the counter, the door and the shop work with a leader of version " .. releases.previous.version, function()
    local c = theatre.open { n = 2, policy = POLICY, new = function(options)
        options.program = releases.previous.program
        return cluster.new(options)
    end }
    finally(function() c:close() end)
    c:must(1, "add-chart", "studio", '[{"row":"A","seats":20}]')
    c:must(1, "set-price-list", "play", '{"currency":"EUR","prices":{"default":"12"}}')
    c:must(1, "add-production", "play", "--title", "Play", "--chart", "studio", "--zone", "UTC")
    c:must(1, "add-dates", "play", os.date("!%Y-%m-%d 19:30", os.time() + 9 * 86400))
    c:must(1, "set-production", "play", "--status", "published")
    assert.equal(0, c:stop(2))
    c.nodes[2].program = nil
    c:start(2)
    c:ready()
    c:lead(1)
    play(c, "staff/upgrade", "oldLeader", { seconds = 240 })
end)
