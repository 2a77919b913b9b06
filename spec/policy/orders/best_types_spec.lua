--- `best` seats a party's ticket types as the rules need them.
local test = require "usher.test"

local POLICY = [[return policy { rules = { rule { name = "infants", seat = function(_, _, seat, place)
    return place.type ~= "lap" or seat.position == 1
end } } }]]

for _, party in ipairs { "1 1=lap 1=child", "1 1=child 1=lap" } do
    it("best finds the same seats for " .. party, function()
        local h, types = test.house { rows = { "A: ......", "B: ......" }, policy = POLICY }, {}
        for _, place in ipairs(h:grants("best 1 ann " .. party).seats) do types[place.seat] = place.type or "adult" end
        assert.equal("lap", types.A1)
        assert.is_true(types.A2 == "child" and types.A3 == "adult" or types.A2 == "adult" and types.A3 == "child")
    end)
end

it("best names the rule if no seating passes", function()
    local h = test.house { rows = { "A: ......" }, policy = POLICY }
    h:refuses("best 1 ann 1 2=lap", { rule = "infants" })
end)
