local test = require "usher.test"

local NIGHT = { attributes = { tour = "2026" } }

describe("the tour policy", function()
    local house
    before_each(function()
        house = test.house { policy = "policy.lua", rows = { "A: ........" },
            events = { ["1"] = NIGHT, ["2"] = NIGHT, gala = {} } }
    end)

    it("counts a household's tickets over all dates", function()
        house:grants "book 1 smith A1 A2"
        house:grants "book 2 smith A1 A2"
        house:refuses("book 2 smith A3", "household")
        house:grants "book gala smith A1..A6"
        house:grants "cancel-seat 1 A1"
        house:grants "book 2 smith A3"
    end)

    it("counts tickets that are transferred to a household", function()
        house:grants "book 1 smith A1 A2"
        house:grants "book 2 jones A1 A2 A3"
        house:refuses("give $jones smith", "household")
        house:grants "split $jones A3"
        house:grants "give $jones smith"
    end)

    it("allows only one transfer, even if the order is split afterward", function()
        house:grants "book 1 smith A1 A2"
        house:grants "give $smith jones"
        house:refuses("give $smith brown", "resold-once")
        house:play "o = split $smith A2"
        house:refuses("give $o brown", "resold-once")
    end)

    it("never lets a household exceed four tickets", function()
        test.property {
            policy = "policy.lua", rows = { "A: ........", "B: ........" }, events = { ["1"] = NIGHT, ["2"] = NIGHT },
            steps = 3000,
            actions = { function(_, random, crowd)
                local order = crowd:order()
                return order and { "give", order, "c" .. random:int(1, 9) }
            end },
            holds = function(h)
                local has = {}
                for _, order in ipairs(h:orders()) do
                    if order.status == "held" or order.status == "booked" then
                        has[order.customer] = (has[order.customer] or 0) + #order.seats
                        if has[order.customer] > 4 then return false, order.customer .. " has too many" end
                    end
                end
                return true
            end,
        }
    end)
end)
