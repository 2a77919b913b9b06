-- Run these specs with `usher script test FOLDER`. They need no cluster.
local test = require "usher.test"

describe("the script", function()
    local house
    before_each(function()
        house = test.house { rows = { "A stalls: ......" },
            orders = { "hold 1 ann A1", "hold 1 bob A2", "book 1 cy A3" } }
    end)

    it("releases the holds, except those of one customer", function()
        local run = house:run_script("script.lua", "1", "--except", "bob")
        assert.same({ status = 0, output = "holds released: 1\n" }, run)
        assert.same({ "free", "held", "booked" }, { house:status "A1", house:status "A2", house:status "A3" })
    end)

    it("fails for an unknown event", function()
        assert.equal("NOTFOUND", house:run_script("script.lua", "2").code)
    end)
end)
