local test = require "usher.test"

describe("pay-what-you-can", function()
    local house
    before_each(function()
        house = test.house { rows = { "A stalls: ...." }, plugins = { { ".", { minimum = 500 } } },
            policy = "return policy { price = function() return 2000 end }",
            events = { open = { attributes = { pay_what_you_can = true }, currency = "EUR" },
                fixed = { currency = "EUR" } } }
    end)

    it("prices a guest's hold again when they name their price", function()
        local ann = house:as { guest = "ann" }
        ann:grants("hold open ann A1 A2", { price = 4000 })
        ann:grants('set-answers $ann {"own_price":700}', { price = 1400 })
        house:grants("confirm $ann", { price = 1400 })
    end)

    it("rejects less than the minimum", function()
        house:refuses('book open ann A1 --answers {"own_price":499}', { code = "DENIED", message = "5.00 EUR" })
    end)

    it("leaves other events alone, also in the same order", function()
        house:grants('book open ann A1 fixed:A1 --answers {"own_price":500}', { price = 2500 })
    end)
end)
