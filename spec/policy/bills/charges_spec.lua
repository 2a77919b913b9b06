-- Labels: slow whole
--- Tests an order's charges: fees, taxes and discounts.
local test = require "usher.test"
local shared = require "spec.policy.bills.charges_setup"

local PLAN = shared.PLAN
local house, bill = shared.house, shared.bill

local CHARGES = [[
    return policy {
        price = require("usher.rules").price_zones { default = { 1000, child = 400 }, gold = 3000 },
        charges = {
            { text = "Booking fee", per = "ticket", price = 150, refundable = false },
            { text = "Service", price = 200 },
            { text = "VAT 7 %, included", percent = 7, included = true },
        },
    }]]

describe("charges", function()
    it("appear as named lines and are included in the price", function()
        local h = house(CHARGES)
        local order = h:grants("book 1 ann A1 A2=child", { price = 1900 })
        assert.same({ "Booking fee 2*150=300 kept", "Service 1*200=200", "VAT 7 %, included 1*0=0 of it 124" },
            bill(order))
        assert.same({ event = "1", text = "Booking fee", count = 2, price = 150, total = 300, refundable = false },
            order.lines[3])
        assert.same(order.lines, h:order("ann").lines)
    end)

    it("are recalculated after a release, move, swap, split and cancellation", function()
        local h = house(CHARGES)
        h:play "o = hold 1 ann A1 A2 LAWN*3\np = book 1 bob B1"
        assert.equal(5950, h:order("o").price)
        h:grants("release $o A1", {})
        assert.equal(4800, h:order("o").price)
        h:grants("release $o LAWN*1")
        assert.equal(3650, h:order("o").price)
        h:refuses("confirm $o --price 3000", { message = "the order costs 3650, not 3000" })
        h:grants("confirm $o --price 3650", { price = 3650 })
        h:grants("move $o A2 B2", { price = 5650 })
        h:grants("swap $o B2 $p B1")
        assert.equal(5650, h:order("o").price)
        local orders = h:grants("split $o LAWN*1").orders
        assert.same({ 4500, 1150 }, { orders[1].price, orders[2].price })
        -- The two orders still have the 370 of VAT that was charged, although 7 % of this one rounds to 75.
        assert.equal(294, orders[1].lines[#orders[1].lines].included)
        assert.same({ "Booking fee 1*150=150 kept", "VAT 7 %, included 1*0=0 of it 76" },
            bill(orders[2]))
        h:grants("cancel $o LAWN*1", { price = 3350 })
        assert.truthy(h.store:check())
    end)

    it("apply percentages and discounts in order, and never make the price negative", function()
        local h = house [[return policy { price = function() return 999 end, charges = {
            { text = "Loyalty", percent = -12.5 }, { text = "Tax", percent = 7.25 },
            { text = "Voucher", price = -1500 } } }]]
        local order = h:grants("book 1 ann A1 A2", { price = 375 })
        assert.same({ "Loyalty 1*-250=-250", "Tax 1*127=127", "Voucher 1*-1500=-1500" }, bill(order))
        h:grants("cancel " .. order.order .. " A1", { price = 0 })
        assert.same({ "Loyalty 1*-125=-125", "Tax 1*63=63", "Voucher 1*-937=-937" }, bill(h:order "ann"))
    end)

    it("can be computed from the party by a function", function()
        local h = house [[return policy { price = function() return 1000 end, charges = function(_, ask, event)
            local list = { { text = "Shipping", price = ask.price >= 3000 and 0 or 500 } }
            if ask.size >= 4 then list[2] = { text = "Group", percent = -10 } end
            if ask.codes.SORRY then deny("no " .. event.id) end
            return list
        end }]]
        h:play "o = book 1 ann A1 A2 A3 A4"
        assert.equal(3600, h:order("o").price)
        h:grants("cancel $o A1", { price = 3000 })
        h:grants("cancel $o A2", { price = 2500 })
        assert.same({ "Shipping 1*500=500" }, bill(h:order "o"))
    end)

    it("keep their original amounts after a policy change, until the ticket changes", function()
        local h = house(CHARGES)
        h:play "o = book 1 ann A1 A2"
        h:deploy [[return policy { price = function() return 5000 end, charges = { { text = "New", price = 9 } } }]]
        h:grants("cancel $o A1", { price = 1350 })
        assert.same({ "Booking fee 1*150=150 kept", "Service 1*200=200", "VAT 7 %, included 1*0=0 of it 88" },
            bill(h:order "o"))
        h:grants("move $o A2 A3", { price = 1350 })
        h:grants("move $o A3 A3=child", { price = 5009 }) -- Another ticket gets the current policy.
        assert.same({ "New 1*9=9" }, bill(h:order "o"))
    end)

    it("are applied per ruleset in an order for several events", function()
        local h = house([[return policy { price = function() return 1000 end,
            charges = { { text = "Fee", price = 100 } }, rulesets = {
                free = { charges = {} }, tax = { charges = { { text = "Tax", percent = 10 } } },
            } }]],
            { events = { "1", "2", ["3"] = { rules = "free" }, ["4"] = { rules = "tax" } } })
        h:grants("book 1 ann A1 2:A1", { price = 2100 })
        local order = h:grants("book 3 bob A1 1:A2 4:A2", { price = 3200 })
        assert.same({ "Fee 1*100=100", "Tax 1*100=100" }, bill(order))
    end)

    it("apply once to the rulesets that inherit them", function()
        local POLICY = [[return policy { price = function() return 1000 end, charges = %s,
            rulesets = { late = { price = function() return 500 end }, free = { charges = {} } } }]]
        local FEE = '{ { text = "Fee", price = 100 } }'
        local events = { "1", "2", late = { rules = "late" }, free = { rules = "free" } }
        for _, charges in ipairs { FEE, "function() return " .. FEE .. " end" } do
            local h = house(POLICY:format(charges), { events = events })
            h:grants("book 1 ann A1 2:A1 late:A1", { price = 2600 })
            local id = h:grants("book 1 bob A2 late:A2", { price = 1600 }).order
            h:grants("add-seats " .. id .. " 2:A2 late:A3", { price = 3100 })
            assert.same({ "Fee 1*100=100" }, bill(h:grants("cancel " .. id .. " 1:A2", { price = 2100 })))
            h:grants("book late cy A4 free:A4", { price = 1600 })
        end
    end)

    it("are an error of a deployment if a discount follows an included tax", function()
        local function errors(is_tax)
            return house(CHARGES):grants { "deploy-policy", ([[return policy { price = function() return 1000 end,
                charges = { { text = "VAT", percent = 20, included = true, tax = %s },
                { text = "Member", percent = -50 } } }]]):format(is_tax), "--dry-run" }.errors
        end
        assert.matches("the discount 'Member' does not lower 'VAT'", errors(nil)[1])
        assert.is_nil(errors(false))
    end)

    it("see only the tickets of their event in an order with several rulesets", function()
        local h = house([[return policy { price = function() return 1000 end, rulesets = { pairs = {
            charges = function(_, ask) return { { text = "Two for one", price = -(ask.size // 2 * 1000) } } end } } }]],
            { events = { "1", ["2"] = { rules = "pairs" } } })
        h:grants("book 1 ann A1 A2 2:A1 2:A2", { price = 3000 })
    end)

    it("are validated when the policy is loaded", function()
        for text, message in pairs {
            ["{ { text = 'Fee' } }"] = "charges[1]: a charge needs either price or percent",
            ["{ { text = 'Fee', price = 1.5 } }"] = "charges[1]: price must be a whole number",
            ["{ { text = 'Fee', prize = 1 } }"] = "did you mean 'price'",
            ["{ { text = 'Fee', price = 1 }, { text = 'Fee', price = 2 } }"] = "charges[2]: another charge has",
            ["{ text = 'Fee', price = 1 }"] = "this is one charge, not a list",
            ["{ { text = 'Fee', price = 1, per = 'seat' } }"] = 'per must be "ticket" or "order"',
            ["{ { text = 'Tax', percent = 7.12345 } }"] = "at most three decimals",
            ["7"] = "expected a list of charges, not a number",
        } do
            local ok, why = pcall(house, "return policy { charges = " .. text .. " }")
            assert.is_false(ok)
            why = type(why) == "table" and why.message or why
            assert.truthy(why:find(message, 1, true), why)
        end
    end)
end)

describe("the price list", function()
    it("has categories, ticket types and charges", function()
        local h = house(CHARGES)
        local list = h:grants("prices 1", { currency = "EUR", user = { access = "public" } })
        assert.same({ { category = "default", price = 1000, all_in = 1350, fees = 350, per_order = 200 },
            { category = "default", type = "child", price = 400, all_in = 750, fees = 350, per_order = 200 },
            { category = "gold", price = 3000, all_in = 3350, fees = 350, per_order = 200 },
            { category = "gold", type = "child", price = 3000, all_in = 3350, fees = 350, per_order = 200 } },
            list.prices)
        assert.same({ { text = "Booking fee", per = "ticket", price = 150, refundable = false },
            { text = "Service", per = "order", price = 200, refundable = true },
            { text = "VAT 7 %, included", per = "order", percent = 7, included = true, refundable = true } },
            list.charges)
    end)

    it("calls the price and charges functions for the policy's ticket types", function()
        local h = house [[return policy { types = { "child", "dog" },
            price = function(_, _, place)
                if place.type == "dog" then deny "no dogs" end
                return place.type and 300 or 800
            end,
            charges = function() return { { text = "Fee", price = 100 } } end }]]
        local list = h:grants "prices 1"
        assert.equal(4, #list.prices)
        assert.same({ { text = "Fee", per = "order", price = 100, refundable = true } }, list.charges)
    end)

    it("is empty if the policy has no prices", function()
        local h = house "return policy {}"
        assert.same({ {}, {} }, { h:grants("prices 1").prices, h:grants("prices 1").charges })
    end)
end)

describe("a partial cancellation after a deployment", function()
    local function group(price, size, list_price)
        return ("return policy { price = function(_, ask) return ask.size >= %d and %d or %d end }")
            :format(size, price, list_price or 3500)
    end
    local function charge(fields, size)
        return ([[return policy { price = function() return 3500 end, charges = function(_, ask)
            return { ask.size >= %d and { text = "Party", %s } or nil } end }]]):format(size, fields)
    end
    -- The policy of the sale, the next one, the number of tickets, and what one ticket fewer saves.
    local CASES = {
        { group(3000, 4), group(3000, 6), 6, 3000 },
        { group(3000, 4), group(2800, 4), 4, 1500 },
        { group(3000, 4), group(3500, 4, 4000), 4, 1500 },
        { group(3000, 4), "return policy { price = function() return 3500 end }", 4, 1500 },
        { charge("percent = -10", 4), charge("percent = -10", 6), 6, 3150 },
        { charge("price = 400 * ask.size", 1), charge("price = 600 * ask.size", 1), 2, 3900 },
        { charge("price = -3500 * (ask.size // 2)", 2), charge("price = -1000 * (ask.size // 2)", 2), 2, 0 },
    }
    local function sell(policy, count)
        local h = test.house { policy = policy, rows = { "A: ........" } }
        return h, h:grants(("book 1 ann A1..A%d --method card"):format(count))
    end

    it("is priced by the policy of the sale", function()
        for i, case in ipairs(CASES) do
            local h, order = sell(case[1], case[3])
            h:deploy(case[2])
            assert.equal(case[4], order.price - h:grants("cancel " .. order.order .. " A1").price, "case " .. i)
        end
    end)

    it("is priced so for all parts of a split booking, and leaves new sales to the active policy", function()
        local h, order = sell(group(3000, 4), 4)
        h:deploy(group(2000, 2, 5000))
        local part = h:as { access = "client" }:grants("split " .. order.order .. " A3 A4").orders[2].order
        h:grants("cancel " .. part .. " A4", { price = 3500 })
        assert.equal(7000, h:order(order.order).price)
        h:grants("book 1 bob A8", { price = 5000 })
    end)

    it("takes back a discount that added tickets have brought since", function()
        local h, order = sell(group(3500, 4), 3)
        h:deploy(group(3000, 4))
        h:grants("add-seats " .. order.order .. " A4", { price = 12000 })
        h:grants("cancel " .. order.order .. " A4", { price = 10500 })
    end)
end)

-- Compares each order with an independent model of what its party would pay in a single purchase.
describe("random customers with charges", function()
    local PARTY = [[
        return policy { late_confirm = true, rulesets = { gala = { charges = {
                { text = "Cloakroom", per = "ticket", price = 50 } } } },
            price = function(_, ask, place)
                return (place.category == "gold" and 3001 or 1001) - (ask.size and ask.size >= 4 and 100 or 0)
            end,
            charges = function(_, ask)
                local list = { { text = "Fee", per = "ticket", price = 150, refundable = false },
                    { text = "Service", price = 200 }, { text = "Tax", percent = 7.7 } }
                if #ask.all >= 3 then list[4] = { text = "Group", percent = -12.5 } end
                return list
            end }]]

    local function half_up(value, part, whole) return (value * part * 2 + whole) // (whole * 2) end

    local function price_of(h, order)
        local heads, tickets = 0, 0
        for _, place in ipairs(order.seats) do heads = heads + (place.count or 1) end
        for _, place in ipairs(order.seats) do
            local category = h:event(place.event).by_label[place.seat].category
            tickets = tickets + ((category == "gold" and 3001 or 1001) - (heads >= 4 and 100 or 0)) * (place.count or 1)
        end
        if order.seats[1].event == "2" then return tickets + 50 * heads end
        local sum = tickets + 150 * heads + 200
        sum = sum + half_up(sum, 7700, 100000)
        return #order.seats >= 3 and sum - half_up(sum, 12500, 100000) or sum
    end

    --- The parts of a booking are priced together, which changed_orders_spec.lua checks.
    local function is_linked(named, step, order)
        return order.status == "booked" and (order.order == step.order or order.order == named[step.line[2]:sub(2)])
    end

    it("always pay what their party would pay in one purchase, unless they split it", function()
        local paid, divided = 0, {}
        test.property { policy = PARTY, charts = { house = PLAN }, steps = 6000, length = 120,
            events = { "1", ["2"] = { rules = "gala" } }, holds = function(h, step)
                for _, order in ipairs(h:orders { status = "live" }) do
                    local events, lines = {}, 0
                    for _, place in ipairs(order.seats) do events[place.event] = true end
                    for _, line in ipairs(order.lines) do lines = lines + line.total end
                    if lines ~= order.price then return false, ("%s: %d by its lines"):format(order.order, lines) end
                    local mixed = events["1"] and events["2"]
                    if step.line[1] == "split"
                        and (mixed or order.price ~= price_of(h, order) or is_linked(h.named, step, order)) then
                        divided[order.order] = h.named -- This table is replaced when the house is reset.
                    end
                    if not mixed and divided[order.order] ~= h.named then
                        local party = price_of(h, order)
                        paid = paid + 1
                        if order.price ~= party then
                            return false, ("%s pays %d for a party of %d"):format(order.order, order.price, party)
                        end
                    end
                end
                return true
            end }
        assert.truthy(paid > 1000, paid)
    end)
end)

it("a policy sells only the ticket types that it declares", function()
    local h = house 'return policy { types = { "child" }, price = function() return 1 end }'
    h:grants "book 1 ann A1 A2=child"
    h:refuses("book 1 ann A3=Child", { code = "BADARG", reason = "unknown_ticket_type" })
    h:refuses("book 1 ann LAWN*2=backstage", { code = "BADARG" })
    h:refuses("book 1 ann A3=chlid", { code = "BADARG", reason = "unknown_ticket_type" })
end)
