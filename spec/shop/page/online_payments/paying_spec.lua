-- Labels: slow
--- Tests paying in the shop in a real browser, with the plugins test-pay and transfer.
local play = require "spec.shop.page.support.play"
local shim = require "spec.support.shim"
local theatre = require "spec.shop.page.support.theatre"

local POLICY = [[return policy {
    price = function() return 2500 end,
    rulesets = {
        free = { price = function() return 0 end },
        dinner = { questions = { { "meal", "string", label = "Meal", per = "ticket", required = true } } },
    },
}]]

describe("paying in the shop", function()
    local c

    setup(function()
        c = theatre.open { n = 1, policy = POLICY,
            profile = 'plugins = { ["test-pay"] = { secrets = { allow = "free tickets" } } }' }
        local chart = '[{"row":"A","seats":12},{"row":"B","seats":12},{"row":"C","seats":12}]'
        theatre.show(c, "1", "Hamlet", "2086-01-08T19:30:00Z", chart)
        c:must(1, "add-event", "2", chart, "--currency", "EUR", "--rules", "dinner", "--attributes",
            '{"title":"Dinner concert","start":"2086-01-09T19:00:00Z"}')
        c:must(1, "add-event", "3", chart, "--currency", "EUR", "--rules", "free", "--attributes",
            '{"title":"Open day"}')
        theatre.install(c, "test-pay")
        theatre.install(c, "transfer", "--set", "holder=The Playhouse", "--set", "iban=DE02120300000000202051")
    end)
    teardown(function() c:close() end)

    it("lets the buyer try again after an outage and a declined card", function()
        play(c, "buyer/paying", "retry")
    end)
    it("warns on a phone, and offers expired seats again", function() play(c, "buyer/paying", "expires") end)
    it("waits for an open payment, which the buyer can cancel to change seats", function()
        play(c, "buyer/paying", "abandon")
    end)
    it("shows the details of a bank transfer, and the tickets when it arrives", function()
        play(c, "buyer/paying", "transfer")
    end)
    it("tells the buyer that a second payment is being returned", function() play(c, "buyer/paying", "returned") end)
    it("takes one payment for several events, after the required answers", function()
        play(c, "buyer/paying", "basket")
    end)
    it("shows test mode, and hides a method that is too slow", function()
        theatre.show(c, "soon", "Tonight", os.date("!%Y-%m-%dT%H:%M:%SZ", os.time() + 7200), '[{"row":"A","seats":4}]')
        play(c, "buyer/slow_paying", "soon")
    end)
    it("books a free order without a provider", function() play(c, "buyer/paying", "free") end)
    it("offers paying at the door where every provider allows it, and the balance online", function()
        play(c, "buyer/paying", "door")
    end)
end)

it("the shop says when the seats of an open payment are no longer held", function()
    local c = theatre.open { n = 1, new = shim.new, policy = POLICY,
        profile = 'plugins = { ["test-pay"] = { secrets = { allow = "free tickets" } } }' }
    finally(function() shim.close(c) end)
    theatre.install(c, "test-pay")
    theatre.show(c, "1", "Hamlet", "2086-01-08T19:30:00Z", '[{"row":"A","seats":4}]')
    theatre.install(c, "transfer", "--set", "holder=The Playhouse", "--set", "iban=DE02120300000000202051")
    play(c, "buyer/slow_paying", "lapses", { env = { FAULT_FILE = c.shim_dir .. "/faults-1" } })
end)

it("the shop shows what a policy's own `confirm` charges before the buyer pays or books", function()
    local c = theatre.open { n = 1, profile = 'plugins = { ["test-pay"] = { secrets = { allow = "free tickets" } } }',
        policy = [[local builtin, confirm = require("features.orders.commands.book")[5], {}
            for key, value in pairs(builtin) do confirm[key] = value end
            function confirm.run(tx, req)
                tx:add_line(req.order, { text = "Late fee", amount = 100 })
                return builtin.run(tx, req)
            end
            return policy { price = function() return 2500 end, commands = { confirm } }]] }
    finally(function() c:close() end)
    theatre.show(c, "1", "Hamlet", "2086-01-08T19:30:00Z", '[{"row":"A","seats":4}]')
    theatre.install(c, "test-pay", "--set", "pay_at_door=true")
    play(c, "buyer/paying", "surcharge")
end)
