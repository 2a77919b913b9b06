-- Tests that erasures do not visit every event.
local test = require "usher.test"

local POLICY = [[return policy { commands = {
    command { name = "cost", run = function(tx)
        for _ = 1, 100 do require("engine.stored_data").forget(tx, "nobody") end
        return { percent = tx:used() }
    end },
    command { name = "sweep", run = function(tx)
        require("features.privacy.retention").tick(tx, 1000)
        return { left = #tx:keys "wait:" + #tx:keys "waitc:" }
    end },
} }]]

describe("with thousands of waiting lists", function()
    local house
    setup(function()
        house = test.house { policy = POLICY, rows = { "A: ." }, now = "2026-05-01T00:00:00Z" }
        house:grants { "add-chart", "van", "A 1-1" }
        for i = 1, 3000 do
            house:grants { "add-event", "e" .. i, "van", "--attributes", '{"start":"2026-05-01T00:01Z","duration":1}' }
            house:grants(("book e%d first A1"):format(i))
            house:grants { "wait", "e" .. i, i % 1000 == 0 and 'a"ñ' or 'a"' .. i, "1" }
        end
    end)

    it("a hundred searches for a customer fit into one transaction", function()
        assert.is_true(house:grants("cost").percent < 100)
    end)

    it("`forget` removes exactly the customer's entries", function()
        house:grants { "forget", 'a"ñ' }
        assert.same({ 0, 0, 1 }, { #house:grants "waits e1000", #house:grants "waits e3000", #house:grants "waits e7" })
        house:refuses({ "forget", 'a"ñ' }, { code = "NOTFOUND" })
    end)

    it("`keep_contacts` deletes them in several steps", function()
        house:advance "3m"
        local steps = 1
        while house:grants("sweep").left > 0 and steps < 200 do steps = steps + 1 end
        assert.is_true(steps > 1 and steps < 200, tostring(steps))
    end)
end)
