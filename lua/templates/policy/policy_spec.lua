-- Run these specs with `usher policy test FOLDER`. They need no cluster.
local test = require "usher.test"

describe("the policy", function()
    local house
    before_each(function() house = test.house { rows = { "A stalls: ........" } } end)

    it("sells children's tickets only with an adult's", function()
        house:refuses("book 1 ann A1=child", "child-needs-adult")
        house:grants("book 1 ann A1 A2=child", { price = 3700 })
        assert.equal(3700, house:get("last-booking").price)
    end)

    it("sells at most six tickets to a customer", function()
        house:grants "book 1 ann A1..A6"
        house:refuses("book 1 ann A7", { code = "LIMIT" })
    end)

    it("has no loophole", function()
        test.explore { depth = 2, walks = 15 } -- `usher policy explore FOLDER` searches deeper.
    end)
end)
