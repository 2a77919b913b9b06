-- After a chargeback, the tickets that were checked in stay on the bill of a cancelled order.
local priced = require "spec.shop.support.priced_house"

describe("a ticket that was used before a chargeback", function()
    local h
    local function use_and_charge_back(sale)
        local order = h:grants(sale .. " --method card")
        local tickets = h:grants("tickets " .. order.order).tickets
        h:grants { "scan", tickets[1].code, "--event", "show-1" }
        h:grants(("refund %s %d --reference 'd1 chargeback'"):format(order.order, order.price))
        return order.order, tickets
    end
    before_each(function() h = priced.new() end)

    for _, seats in ipairs { "A1 A2", "FLOOR*2", "FLOOR FLOOR=child" } do
        it("is owed when its order of " .. seats .. " is cancelled", function()
            h:grants("cancel " .. use_and_charge_back("sell show-1 ann " .. seats), { balance = 4620 })
        end)

        it("is owed when it alone is cancelled out of " .. seats, function()
            local id, tickets = use_and_charge_back("sell show-1 ann " .. seats)
            h:grants({ "cancel", id, tickets[1].code }, { balance = h:grants("order " .. id).price })
        end)
    end
end)
