--- Tests that prices and refunds add up when orders are split, moved and cancelled.
local test = require "usher.test"

local function house(policy)
    return test.house { policy = policy, rows = { "A: ...................." }, events = { "1", "2" } }
end

local function refunded(order)
    local sum = 0
    for _, refund in ipairs(order.refunds or {}) do
        assert.is_true(refund.price >= 0)
        sum = sum + refund.price
    end
    return sum
end

-- Parties of four or more pay 1000 a seat, and smaller ones 1500.
local GROUP = "return policy { price = function(_, ask) return ask.size >= 4 and 1000 or 1500 end }"

describe("an order's money", function()
    it("refunds what was paid when both parts of a split are cancelled", function()
        local h = house(GROUP)
        h:play "o = book 1 ann A1..A4"
        local sum = 0
        for _, part in ipairs(h:grants("split $o A1").orders) do
            sum = sum + refunded(h:grants("cancel " .. part.order))
        end
        assert.equal(4000, sum)
    end)

    it("never refunds a negative amount, or more than was paid, after a partial cancellation", function()
        local h = house(GROUP)
        h:play "o = book 1 ann A1..A4"
        assert.equal(0, refunded(h:grants "cancel $o A1"))
        assert.equal(4000, refunded(h:grants "cancel $o"))
    end)

    for name, case in pairs {
        ["a discount"] = { '{ text = "Gift", price = -5000 }', 7000 },
        ["a discount that exceeds one part"] = { '{ text = "Gift", price = -10000 }', 2000 },
        ["a fee"] = { '{ text = "Fee", price = 250 }', 12250 },
        ["a rounded tax on a fee"] = { '{ text = "Fee", price = 251 }, { text = "Tax", percent = 7.7 }', 13194 },
    } do
        for _, verb in ipairs { "book", "hold" } do
            it(("does not copy %s to both parts after %s and split"):format(name, verb), function()
                local h = house(("return policy { price = function() return 3000 end, charges = { %s } }")
                    :format(case[1]))
                local o = h:grants(verb .. " 1 ann A1..A4", { price = case[2] })
                local parts = h:grants("split " .. o.order .. " A1 A2").orders
                assert.equal(case[2], parts[1].price + parts[2].price)
                assert.is_true(parts[1].price >= 0 and parts[2].price >= 0)
            end)
        end
    end

    it("returns the seats of tx:best with their ticket types", function()
        local h = house [[return policy { commands = { command { name = "x", args = { { "order", "order" } },
            run = function(tx, r)
                return tx:move(r.order, (tx:best { event = tx:event "2", count = 2, types = { "", "child" },
                    order = r.order, leaves = r.order.seats }))
            end } } }]]
        h:play "o = book 1 ann A1 A2=child"
        assert.equal("child", h:grants("x $o").seats[2].type)
    end)
end)

it("names the rule that used the budget, not the one that was running when it ran out", function()
    local h = test.house { rows = { "A: .." }, policy = [[
        local function count_to(n) return function() local x = 0 for i = 1, n do x = x + i end return true end end
        return policy { rules = { rule { name = "slow", check = count_to(4900000) },
            rule { name = "quick", check = count_to(200000) } } }]] }
    h:refuses("book 1 ann A1", { code = "INTERNAL", message = "the rule 'slow'" })
end)
