local test = require "usher.test"

local HALL = { rows = { { row = "A", seats = 4, category = "stalls" }, { row = "B", category = "balcony",
    seats = { { label = "B1" }, { label = "B2" }, { label = "B3" }, { label = "B4", restricted = true } } } } }

describe("the demand policy", function()
    local house
    before_each(function() house = test.house { policy = "policy.lua", charts = { hall = HALL } } end)

    it("raises prices as the hall fills, and discounts a restricted view", function()
        house:grants("hold 1 ann A1 A2", { price = 2 * 6000 + 300 })
        house:grants("hold 1 bob A3", { price = 6600 + 150 })
        house:grants("hold 1 cid B4", { price = 4400 * 7 // 10 + 150 })
    end)

    it("keeps an order's original prices when demand rises", function()
        house:grants "hold 1 ann A1 A2"
        house:grants "book 1 bob A3 A4 B1 B2"
        house:grants("release $ann A2", { price = 6000 + 150 })
        house:grants "confirm $ann --price 6150"
    end)

    it("does not refund the booking fee", function()
        house:grants "book 1 ann A1 A2"
        local order = house:grants "cancel $ann A2"
        assert.same({ 6000, 150 }, { order.refunds[1].price, order.refunds[1].kept })
    end)
end)
