local test = require "usher.test"

describe("the school policy", function()
    local house
    before_each(function() house = test.house { policy = "policy.lua", areas = { HALL = 200 } } end)

    it("admits one teacher free for every fifteen students", function()
        house:grants("hold 1 oak HALL*30=student HALL*3=teacher", { price = 30 * 500 + 900 })
        house:grants("hold 1 elm HALL*14=student HALL*1=teacher", { price = 14 * 500 + 900 })
    end)

    it("reprices the class when a student is removed", function()
        house:grants "hold 1 oak HALL*30=student HALL*2=teacher"
        house:grants("release $oak HALL*1=student", { price = 29 * 500 + 900 })
        house:refuses("confirm $oak --price 15000", { code = "CONFLICT", message = "costs 15400" })
        house:grants "confirm $oak --price 15400"
    end)

    it("rejects a class without a teacher", function()
        house:refuses("hold 1 oak HALL*20=student", "with-teacher")
        house:grants "hold 1 oak HALL*20=student HALL*1=teacher"
        house:grants "release $oak HALL*1=teacher"
        house:refuses("confirm $oak", "with-teacher")
    end)

    it("never undercharges an order that was built in several steps", function()
        test.property {
            policy = "policy.lua", areas = { HALL = 120 }, types = { "student", "teacher" }, party = 40,
            customers = 300,
            holds = function(h, step)
                for _, id in ipairs(step.judged) do
                    local order, students, others = assert(h:order(id)), 0, 0
                    for _, place in ipairs(order.seats) do
                        if place.type == "student" then students = students + place.count
                        else others = others + place.count end
                    end
                    local least = students * 500 + math.max(others - students // 15, 0) * 900
                    if order.price < least then return false, ("%d, not %d"):format(order.price, least) end
                end
                return true
            end,
        }
    end)
end)
