--- Tests an order's charges: fees, taxes and discounts.
local shared = require "spec.policy.bills.charges_setup"

local house, bill = shared.house, shared.bill

describe("charges", function()
    it("are the same whichever date is named first, if a function's result depends on the date", function()
        local h = house([[return policy { price = function() return 1000 end, codes = {
                TEN = { kind = "voucher", amount = 1000, unlimited = true } },
            charges = function(_, ask, event)
                local list = { { text = "Postage", price = ask.price >= 5000 and 0 or 300 } }
                if event.id == "1" then list[2] = { text = "Two for one", price = -(ask.size // 2 * 1000) } end
                list[#list + 1] = { text = "Levy", per = "ticket", price = tonumber(event.id) }
                list[#list + 1] = { text = "Tax", percent = 10, tax = true }
                return list
            end }]], { events = { "1", "2", "3", "4", "5", "6", "7", "8", "9" } })
        local first = h:grants("book 1 ann A1 A2 2:A1 2:A2", { price = 3637 }) -- (4000 + 300 - 1000 + 6) * 1.1
        assert.same({ "Postage 1*300=300", "Two for one 1*-1000=-1000", "Levy 2*1=2", "Levy 2*2=4", "Tax 1*331=331" },
            bill(first))
        h:grants("book 2 bob A3 A4 1:A3 1:A4", { price = 3637 })
        h:grants("cancel " .. first.order .. " 1:A2", { price = 3636 }) -- The other ticket has lost its discount.
        h:grants("book 2 cy A5 3:A5 4:A5 5:A5 6:A5 7:A5 8:A5 9:A5 --code TEN", { price = 7748 }) -- (7000 + 44) * 1.1
    end)

    it("apply once for each event if they say so", function()
        local PRICE = "price = function() return 1000 end"
        local h = house(([[return policy { %s, charges = function(_, ask)
            return { ask.size == 2 and { text = "Pair", price = -300, per = "event" } or nil } end }]]):format(PRICE),
            { events = { "1", "2" } })
        h:grants("book 1 ann A1 A2 2:A1 2:A2", { price = 3400 })
        h:grants("book 1 ann A3 2:A3", { price = 2000 })
        local LIST = 'charges = { { text = "Day", price = 50, per = "event" }, { text = "Post", price = 7 } }'
        h:deploy(('return policy { codes = {}, %s, %s }'):format(PRICE, LIST))
        h:grants("book 1 bob A4 A5 2:A4", { price = 3107 })
        h:grants("book 1 bob A6", { price = 1057 })
    end)

    it("are charged once per order again after its date with another ruleset was removed", function()
        local h = house([[local function price() return 1000 end
            return policy { price = price, charges = { { text = "Post", price = 7 } },
                rulesets = { plain = { price = price, charges = {} } } }]],
            { events = { ["1"] = {}, ["2"] = {}, other = { rules = "plain" } } })
        local id = h:grants("book 1 ann A1 other:A1", { price = 2007 }).order
        h:grants "remove-event other --cancel-orders"
        assert.same({ "Post 1*7=7" }, bill(h:grants("add-seats " .. id .. " 2:A1", { price = 2007 })))
    end)

    it("name the policy's line if they are invalid at one of the dates", function()
        local h = house([[return policy { price = function() return 1000 end, codes = {},
            charges = function(_, _, event) return { { text = "Fee", price = event.id == "1" and 1 or 0.5 } } end }]],
            { events = { "1", "2" } })
        assert.matches("policy.lua:2%) returned invalid charges",
            h:refuses("book 1 ann A1 2:A1", { code = "INTERNAL" }).message)
    end)
end)
