-- Labels: slow whole
--- Tests how an order is repriced when its party changes, and that it keeps its ticket types, codes and amended price.
local test = require "usher.test"

-- One teacher is free for every 15 students.
local SCHOOL = [[
    local function count(places, kind)
        local n = 0
        for _, place in ipairs(places) do
            if place.type == kind then n = n + place.count end
        end
        return n
    end
    return policy { price = function(_, ask, place)
        if place.type ~= "teacher" then return 1000 end
        return count(ask.seats, "student") >= 15 and 0 or 2000
    end }]]

local function sum_of_lines(order)
    local sum = 0
    for _, line in ipairs(order.lines) do sum = sum + line.total end
    return sum
end

describe("a price that depends on the party", function()
    local function school()
        return test.house { rows = { "A: ....................", "B: ...................." }, areas = { LAWN = 40 },
            policy = SCHOOL }
    end
    local CLASS = "1 ann A1=teacher A2..A16=student"

    it("is recalculated when part of a hold is released", function()
        local h = school()
        h:play("o = hold " .. CLASS)
        assert.equal(15000, h:order("o").price)
        h:grants("release $o A16")
        assert.equal(16000, h:order("o").price)
        h:grants("confirm $o", { price = 16000 })
        assert.equal(16000, sum_of_lines(h:order("o")))
    end)

    it("is recalculated after a partial cancel or cancel-seat", function()
        local h = school()
        h:play("o = book " .. CLASS .. "\np = book 1 bob LAWN*1=teacher LAWN*16=student")
        h:grants("cancel $o A16", { price = 16000 })
        h:grants("cancel-seat 1 A15", { price = 15000 })
        h:grants("cancel $p LAWN*1=student", { price = 15000 })
        h:grants("cancel $p LAWN*1=student", { price = 16000 })
    end)

    it("is recalculated for both parts of a split hold, and only divided for a booking", function()
        for verb, prices in pairs { hold = { 14000, 3000 }, book = { 14000, 1000 } } do
            local h = school()
            h:play(("o = %s %s"):format(verb, CLASS))
            local orders = h:grants("split $o A1 A2").orders
            assert.same(prices, { orders[1].price, orders[2].price })
        end
    end)

    it("does not rise because of elapsed time or other sales", function()
        local h = test.house { rows = { "A: ......", "B: ......" }, policy = [[
            return policy { hold_max = "1d", price = function(tx, ask, place)
                return (tx.now >= 1750000000000 + 3600000 and 2000 or 1000) + 10 * place.event.counts.booked
                    - (ask.size >= 3 and 100 or 0)
            end }]], now = 1750000000000 }
        h:play "o = hold 1 ann A1 A2 A3 A4 --ttl 5h"
        assert.equal(3600, h:order("o").price)
        h:pass "2h"
        h:grants "book 1 bob B1"
        h:grants "release $o A4"
        assert.equal(2700, h:order("o").price)
        h:grants "release $o A3" -- A party of two has no discount.
        h:grants("confirm $o", { price = 2000 })
    end)

    it("is unchanged if the price function rejects the remaining party", function()
        local h = test.house { rows = { "A: ......" }, policy = [[
            return policy { price = function(_, ask) return ask.size >= 2 and 1000 or deny "two at least" end }]] }
        h:play "o = book 1 ann A1 A2"
        h:grants("cancel $o A2", { price = 1000 })
    end)

    it("must match `confirm --price`", function()
        local h = school()
        h:play("o = hold " .. CLASS)
        h:grants "release $o A16"
        h:refuses("confirm $o --price 15000", { code = "CONFLICT",
            message = "the order costs 16000, not 15000", hint = "confirm it with --price 16000" })
        assert.equal("held", h:order("o").status)
        h:grants("confirm $o --price 16000", { status = "booked", price = 16000 })
        h:grants("confirm $o --price 16000", { already = true })
        h:refuses("confirm $o --price 1", { code = "CONFLICT" })
    end)
end)

describe("a swap", function()
    local ZONES = [[return policy { price = require("usher.rules").price_zones {
        default = { 1000, child = 400 }, gold = { 5000, child = 3000 } } }]]

    it("keeps each order's ticket types", function()
        local h = test.house { rows = { "A: ......" }, policy = ZONES }
        h:play "o = book 1 ann A1=child A2\np = book 1 bob A5"
        local orders = h:grants("swap $o A1 $p A5").orders
        assert.same({ 1400, 1000 }, { orders[1].price, orders[2].price })
        local types = {}
        for _, one in ipairs(orders) do
            for _, place in ipairs(one.seats) do types[place.seat] = place.type or "-" end
        end
        assert.same({ A1 = "-", A2 = "-", A5 = "child" }, types)
        assert.equal(1400, sum_of_lines(orders[1]))
    end)

    it("prices each ticket for its new seat", function()
        local h = test.house { policy = ZONES, charts = { house = [[{"rows":[{"row":"A","seats":4},
            {"row":"B","seats":4,"category":"gold"}]}]] }, events = { ["1"] = {} } }
        h:play "o = book 1 ann A1=child\np = book 1 bob B1"
        local orders = h:grants("swap $o A1 $p B1").orders
        assert.same({ 3000, 1000 }, { orders[1].price, orders[2].price })
    end)
end)

describe("a split", function()
    local HOOKED = [[return policy { hooks = {
        split = function(tx, order, gone, new)
            if order.customer == "bob" then deny "no split for bob" end
            tx:set("split", { order.id, #gone, gone[1].label, new.id })
        end,
        cancel = function(_, order) if #order.seats == 1 then deny "never alone" end end,
    }, rules = {
        rule { name = "pairs", on = { "split" }, check = function(_, ask)
            return ask.size ~= 3 or nil, "no party of three"
        end },
    } }]]

    it("runs its hook with the removed places and the new order, and the hook can reject it", function()
        local h = test.house { rows = { "A: ........" }, policy = HOOKED }
        h:play "o = book 1 ann A1 A2 A3\np = book 1 bob A5 A6"
        local orders = h:grants("split $o A3").orders
        assert.same({ orders[1].order, 1, "A3", orders[2].order }, h:grants("get split").value)
        h:refuses("split $p A6", { message = "no split for bob" })
        assert.equal(2, #h:order("p").seats)
    end)

    it("is evaluated for both orders by the rules on split", function()
        local h = test.house { rows = { "A: ..........." }, policy = HOOKED }
        h:play "o = book 1 ann A1 A2 A3 A4 A5"
        h:refuses("split $o A1 A2", { rule = "pairs", message = "no party of three" })
        h:refuses("split $o A1 A2 A3", { rule = "pairs" })
        h:grants "split $o A1"
    end)

    it("is not triggered by a partial release", function()
        local h = test.house { rows = { "A: ......" }, policy = HOOKED }
        h:play "p = hold 1 bob A1 A2 A3 A4"
        h:grants "release $p A4"
    end)
end)

describe("an amended price", function()
    local DESK = [[return policy { price = require("usher.rules").price_zones { default = 1000, gold = 3000 },
        commands = { command { name = "charge", kind = "transaction", group = "orders",
            args = { { "order", "order" }, { "amount", "int" } },
            run = function(tx, req) return tx:amend(req.order, { price = req.amount }) end } } }]]
    local function desk()
        return test.house { policy = DESK, charts = { house = [[{"rows":[{"row":"A","seats":6},
            {"row":"B","seats":4,"category":"gold"}]}]] }, events = { ["1"] = {} } }
    end

    it("cannot be negative", function()
        local h = desk()
        h:play "o = book 1 ann A1"
        h:refuses("charge $o -500", { code = "BADARG", message = "price must be 0 or more, not -500" })
        assert.equal(1000, h:order("o").price)
    end)

    it("survives a move and appears as an adjustment line", function()
        local h = desk()
        h:play "o = book 1 ann A1 A2"
        local order = h:grants "charge $o 1500"
        assert.same({ event = "1", text = "adjustment", count = 1, price = -500, total = -500 }, order.lines[2])
        order = h:grants("move $o A1 A3", { price = 1500 })
        assert.equal(1500, sum_of_lines(order))
        order = h:grants("move $o A2 B1", { price = 3500 }) -- The better seat costs extra.
        assert.equal(3500, sum_of_lines(order))
        order = h:grants("cancel $o A3", { price = 2500 })
        assert.equal(2500, sum_of_lines(order))
    end)
end)

describe("a voucher", function()
    local VOUCHER = [[return policy { price = function(_, ask) return ask.codes.HALF and 500 or 1000 end }]]

    it("stays with its order", function()
        local h = test.house { rows = { "A: .........." }, policy = VOUCHER }
        h:play "o = hold 1 ann A1 A2 A3 A4 --code HALF\np = book 1 bob A10"
        h:grants("move $o A1 A5", { price = 2000 })
        h:grants "release $o A2"
        assert.equal(1500, h:order("o").price)
        local orders = h:grants("split $o A3").orders
        h:grants("move " .. orders[2].order .. " A3 A6", { price = 500 })
        h:grants("move $p A10 A9", { price = 1000 })
        h:grants("move $p A9 A10 --code HALF", { price = 500 })
        h:grants("move $p A10 A9", { price = 500 })
    end)

    it("that is added with a move applies to the whole order", function()
        local h = test.house { rows = { "A: ..." }, policy = VOUCHER }
        h:play "o = book 1 ann A1 A2"
        h:grants("move $o A1 A3 --code HALF", { price = 1000 })
    end)
end)

describe("hooks", function()
    it("receive the removed places as their third argument", function()
        local h = test.house { rows = { "A: ........" }, areas = { LAWN = 9 }, policy = [[
            local hooks = {}
            for _, name in ipairs { "take", "confirm", "reseat", "release", "cancel", "expire" } do
                hooks[name] = function(tx, order, gone)
                    local words = {}
                    for i, place in ipairs(gone) do words[i] = place.label .. "*" .. place.count end
                    tx:set(name, #order.seats .. ": " .. table.concat(words, " "))
                end
            end
            return policy { hooks = hooks }]] }
        local function saw(name, text) assert.equal(text, h:grants("get " .. name).value) end
        h:play "o = hold 1 ann A1 A2 A3 LAWN*3"
        saw("take", "4: ")
        h:grants "release $o A1"
        saw("release", "1: A1*1")
        h:grants "release $o LAWN*1"
        saw("release", "3: LAWN*1")
        h:grants "confirm $o"
        saw("confirm", "3: ")
        h:grants "move $o A2 A4"
        saw("reseat", "3: A2*1")
        h:grants "cancel $o A3 LAWN*1"
        saw("cancel", "2: A3*1 LAWN*1")
        h:grants "cancel $o"
        saw("cancel", "2: LAWN*1 A4*1")
        h:play "p = hold 1 bob A7 A8 --ttl 1m\nq = hold 1 cid A6"
        h:grants "swap $p A7 $q A6"
        saw("reseat", "1: A6*1")
        h:pass "2m"
        saw("expire", "2: A8*1 A6*1")
    end)
end)

describe("more than 1,000 orders", function()
    it("are all visited by tx:each_order, while tx:orders reports that it was truncated", function()
        local h = test.house { areas = { LAWN = 3000 }, policy = [[
            return policy { commands = { command { name = "students", kind = "transaction", read = "local",
                args = { { "event", "event" } }, run = function(tx, req)
                    local n, list, more = 0, tx:orders { event = req.event }
                    for order in tx:each_order { event = req.event, status = "live" } do n = n + #order.seats end
                    return { listed = #list, more = more, all = n, none = select("#", tx:orders { customer = "c1" }) }
                end } } }]] }
        for i = 1, 1201 do h:grants(("book 1 c%d LAWN*1=student"):format(i)) end
        h:grants("students 1", { listed = 1000, more = true, all = 1201, none = 1 })
    end)
end)

describe("a quota of tickets", function()
    it("is enforced through holds, moves, swaps and cancellations", function()
        local h = test.house { rows = { "A: ..........", "B: .........." }, areas = { LAWN = 50 },
            events = { "1", "2" }, policy = [[return policy { rules = {
                require("usher.rules").quota({ student = 5, child = 1 }, { exempt = "office" }) } }]] }
        local full = { code = "LIMIT", rule = "quota" }
        h:play "o = hold 1 ann A1=student A2=student LAWN*2=student\np = book 2 bob A1=student"
        h:refuses("book 1 cid A3=student A4=student", { rule = "quota", hint = "you can take 1 more",
            message = "this event is limited to 5 student tickets, and 4 are taken" })
        h:play "q = book 1 cid A3=student A4"
        h:refuses("book 1 dan A5=student", full)
        h:refuses("move $q A4 A4=student", full)
        h:grants "move $q A3 A6"
        h:refuses("swap $q A4 $p 2:A1", full) -- The swap would bring Bob's student ticket to event 1.
        h:grants "swap $q A6 $o A1"
        h:grants "book 1 dan A5=child A7"
        h:grants("book 1 eve A8=child", { user = { access = "client", roles = { "office" } } })
        h:grants "confirm $o"
        h:grants "cancel $o LAWN*1=student"
        h:grants "book 1 fay LAWN*1=student"
        h:refuses("book 1 gil LAWN*1=student", full)
        assert.truthy(h.store:check())
    end)

    it("has a cost that does not depend on the number of orders", function()
        local h = test.house { areas = { LAWN = 9000 }, policy = [[
            return policy { rules = { require("usher.rules").quota { student = 8000 } }, commands = {
                command { name = "cost", kind = "transaction", args = { { "event", "event" } }, run = function(tx, req)
                    local before = tx:used()
                    for _ = 1, 1000 do tx:tickets(req.event, "student") end
                    return { used = tx:used() - before, taken = select(2, tx:tickets(req.event, "student")) }
                end } } }]] }
        for i = 1, 3000 do h:grants(("book 1 c%d LAWN*1=student"):format(i)) end
        local cost = h:grants("cost 1", { taken = 3000 })
        assert.truthy(cost.used <= 1, cost.used)
    end)

    it("validates its ticket types and limits", function()
        for text, message in pairs { ["{}"] = "a table of ticket types", ["{ student = 0 }"] = "student must be",
            ["{ 20 }"] = "1 is not a ticket type" } do
            local ok, why = pcall(test.house, { rows = { "A: .." },
                policy = ("return policy { rules = { require('usher.rules').quota(%s) } }"):format(text) })
            assert.is_false(ok)
            why = type(why) == "table" and why.message or why
            assert.truthy(why:find(message, 1, true), why)
        end
    end)
end)

describe("a party with ticket types", function()
    local FAMILY = [[return policy { wait_ttl = "10m", price = require("usher.rules").price_zones {
            default = { 1000, child = 400 }, gold = 3000 },
        rules = { rule { name = "no-kids-in-front", on = { "take", "reseat" }, check = function(_, ask)
            for _, place in ipairs(ask.seats) do
                if place.type == "child" and place.label:find "^A" then return nil, "too loud" end
            end
            return true
        end } } }]]
    local function tickets(order)
        local out = {}
        for i, place in ipairs(order.seats) do out[i] = place.seat .. "=" .. (place.type or "") end
        return table.concat(out, " ")
    end

    it("gets the best seats that the rules allow for those types", function()
        local h = test.house { rows = { "A: ....", "B: ...", "C: .." }, areas = { LAWN = 5 }, policy = FAMILY }
        assert.equal("A1= A2=", tickets(h:grants("best 1 ann 2", { price = 2000 })))
        assert.equal("B1= B2= B3=child", tickets(h:grants("best 1 bob 2 1=child", { price = 2400 })))
        assert.equal("C1=child C2=child", tickets(h:grants("best 1 cid 0 2=child", { price = 800 })))
        h:grants("best 1 dan 3 1=child 1=child", { price = 3800 }) -- No five seats are adjacent, so it gets the lawn.
        for _, words in ipairs { "0", "-1 2=child", "1 child", "1 0=child", "1 1=", "1 99999999999999999999=x" } do
            h:refuses("best 1 eve " .. words, { code = "BADARG" })
        end
        h:refuses("best 1 eve 1 1=dog", { code = "BADARG", message = "there is no ticket type 'dog'" })
    end)

    it("keeps its types on the waiting list and in the offer", function()
        local h = test.house { rows = { "B: ..." }, policy = FAMILY }
        h:play "o = book 1 ann B1 B2 B3"
        h:grants("wait 1 bob 1 1=child", { place = 1, count = 2, tickets = { child = 1 } })
        h:grants("wait 1 bob 1 1=child", { already = true })
        h:refuses("wait 1 bob 2", { code = "CONFLICT" })
        h:grants "cancel $o B1 B2"
        assert.equal("B1= B2=child", tickets(h:order "bob"))
        assert.equal(1400, h:order("bob").price)
    end)
end)

describe("a policy's own key `wait`", function()
    it("does not interfere with the waiting list", function()
        local h = test.house { rows = { "A: .." } }
        h:grants "set wait hello"
        h:play "o = book 1 ann A1 A2"
        h:grants("wait 1 bob 1", { place = 1 })
        h:grants("get wait", { value = "hello" })
        h:grants "set waitc 7"
        h:grants("wait 1 cid 1", { place = 2 })
        h:grants("get waitc", { value = 7 })
        h:grants "set wait 1"
        h:grants("wait 1 dan 1", { place = 3 })
        h:grants("get wait", { value = 1 })
        h:grants "cancel $o"
        assert.equal("bob", h:seat("A1").customer)
    end)
end)

-- Compares each order with an independent model of what its party would pay in a single purchase.
describe("random customers", function()
    local PARTY = [[
        return policy { late_confirm = true, price = function(_, ask, place)
            local students, heads = 0, 0
            for _, one in ipairs(ask.all) do
                heads = heads + one.count
                if one.type == "student" then students = students + one.count end
            end
            if place.type == "teacher" and students >= 3 then return 0 end
            local price = place.category == "gold" and 3001 or 1001
            if place.type == "student" then price = price // 2 end
            return heads >= 4 and price - 100 or price
        end }]]

    local function price_of(house, order)
        local students, heads, sum = 0, 0, 0
        for _, place in ipairs(order.seats) do
            heads = heads + (place.count or 1)
            if place.type == "student" then students = students + (place.count or 1) end
        end
        for _, place in ipairs(order.seats) do
            local category = house:event(place.event).by_label[place.seat].category
            local price = category == "gold" and 3001 or 1001
            if place.type == "student" then price = price // 2 end
            if heads >= 4 then price = price - 100 end
            if place.type == "teacher" and students >= 3 then price = 0 end
            sum = sum + price * (place.count or 1)
        end
        return sum
    end

    --- The parts of a booking are priced together, which changed_orders_spec.lua checks.
    local function is_linked(named, step, order)
        return order.status == "booked" and (order.order == step.order or order.order == named[step.line[2]:sub(2)])
    end

    it("always pay what their party would pay in one purchase, unless they split a booking", function()
        local divided = {}
        local plan = [[{"rows":[{"row":"A","seats":10},{"row":"B","seats":10,"category":"gold"}],
            "areas":[{"name":"LAWN","category":"gold","capacity":12},{"name":"FIELD","capacity":12}]}]]
        test.property { policy = PARTY, charts = { house = plan }, events = { "1", "2" },
            types = { "student", "teacher" }, steps = 6000, length = 120, holds = function(house, step)
                for _, order in ipairs(house:orders { status = "live" }) do
                    local party, lines = price_of(house, order), sum_of_lines(order)
                    if step.line[1] == "split" and is_linked(house.named, step, order) then
                        divided[order.order] = house.named -- This table is replaced when the house is reset.
                    end
                    if (order.price ~= party and divided[order.order] ~= house.named) or lines ~= order.price then
                        return false, ("%s pays %d, by its lines %d, for a party of %d"):format(order.order,
                            order.price, lines, party)
                    end
                end
                return true
            end }
    end)
end)

it("`prices` names the ticket for which the price function fails", function()
    local house = test.house { rows = { "A gold: ..", "B plain: .." }, policy = [[
        local PRICES = { gold = { standard = 9, child = 5 }, plain = { standard = 4 } }
        return policy { types = { "child" },
            price = function(_, _, place) return 100 * PRICES[place.category][place.type or "standard"] end }]] }
    local _, problem = house:run "prices 1"
    assert.equal("INTERNAL", problem.code)
    assert.matches("^policy.lua:3: .*; the ticket has the category 'plain' and the type 'child'", problem.message)
end)
