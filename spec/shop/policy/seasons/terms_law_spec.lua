--- The law `terms` finds the gaps of a schedule that is written as wrappers, and none in `return_fee`.
local notation = require "usher.house.season.notation"
require "usher.test"
local Seasons = require "usher.house.season.seasons"

local SALES = [[
1 admin install self-service
2 admin adopt-terms %s
3 admin add-event 1 house --currency EUR --attributes {"price":2500,"start":"2027-01-10T19:30Z"}
4 admin add-event 2 house --currency EUR --attributes {"price":2500,"start":"2027-06-10T19:30Z"}
5 admin book 1 $ann A1 --method=card
6 admin book 1 $ann A2 A3 --method=card
]]

describe("the law of terms", function()
    local seasons = Seasons.new {}
    local function finding(how, steps) return (seasons:replay(notation.read(SALES:format(how) .. steps), "terms")) end

    for name, steps in pairs {
        ["the other bookings of a cancellation"] = "7 admin cancel $order5 --with-others",
        ["a plugin's command"] = "7 $ann cancel-tickets $order6 all",
        ["a move to a later date"] = "7 admin move $order5 A1 2:A1\n8 admin cancel $order5",
    } do
        it("covers " .. name, function()
            assert.equal("terms", (finding("wrappers", steps) or {}).law)
            assert.is_nil(finding("", steps))
        end)
    end

    it("accepts a wrapper's fee where it is charged", function()
        assert.is_nil(finding("wrappers", "7 admin cancel $order6 A2"))
    end)
end)
