local test = require "usher.test"

describe("pay-what-you-can", function()
    local house
    before_each(function()
        house = test.house { rows = { "A: ...." }, areas = { FLOOR = 10 }, events = { play = { currency = "EUR" } },
            policy = "return policy { price = function() return 2000 end }" }
        house:install(".", { min = 300, max = 5000 })
    end)

    it("charges the regular price until the buyer names one", function()
        house:grants("hold play ann A1 FLOOR*2", { price = 6000 })
        house:grants([[set-answers $ann '{"ticket_price":700}']], { price = 2100 })
        house:grants("confirm $ann", { price = 2100 })
    end)

    it("accepts the bounds, and rejects prices beyond them", function()
        local book = [[book play ann %s --answers '{"ticket_price":%d}']]
        house:refuses(book:format("A1", 299), { message = "from €3.00 to €50.00" })
        house:refuses(book:format("A1", 5001), { message = "from €3.00 to €50.00" })
        house:grants(book:format("A1", 300), { price = 300 })
        house:grants(book:format("A2", 5000), { price = 5000 })
    end)

    it("works for an event without a currency", function()
        house:grants [[add-event bare '[{"row":"A","seats":2}]']]
        house:refuses([[book bare ann A1 --answers '{"ticket_price":1}']], { message = "from 300 to 5000." })
    end)
end)
