--- Tests how the routes of a payment provider respond while the cluster cannot serve a read.
local test = require "usher.test"

describe("a provider's routes", function()
    local house, ann, payment
    before_each(function()
        house = test.house { rows = { "A: ...." }, events = { play = { currency = "EUR" } },
            policy = "return policy { price = function() return 2000 end }" }
        house:install("lua/plugins/test-pay", {}, { allow = "free tickets" })
        ann = house:as { guest = "ann" }
        local order = house:grants "hold play ann A1".order
        payment = house:grants { "start-payment", order, "--provider", "test-pay" }.payment
        house:grants { "set-payment", payment, "--reference", payment, "--data", '{"url":"/"}' }
    end)

    it("report a payment that does not exist, or is another guest's, as missing", function()
        assert.equal(200, ann:request("GET /x/test-pay/status/" .. payment).status)
        assert.equal(404, ann:request "GET /x/test-pay/status/P1".status)
        assert.equal(404, house:as { guest = "bob" }:request("GET /x/test-pay/status/" .. payment).status)
    end)

    for command, routes in pairs { order = { "GET status", "POST cancel" },
        payment = { "GET status", "POST cancel", "GET return", "GET checkout" } } do
        it(("ask the buyer to try again if `%s` fails during an election"):format(command), function()
            house:fake_command(command, function() return nil, "there is no leader", "NOQUORUM" end)
            for _, route in ipairs(routes) do
                assert.equal(503, ann:request(route:gsub(" ", " /x/test-pay/") .. "/" .. payment).status, route)
            end
        end)
    end
end)
