--- The policy's `return_fee`, and `rules.fee_schedule`.
local json = require "cjson"
local test = require "usher.test"

local SCHEDULE = [[rules.fee_schedule {
    cancel = { { to = "-48h", price = 600 }, { to = "-24h", percent = 50 }, { to = "-4h", percent = 100 } },
    move = { { to = "-48h" }, { to = "-2h", price = 200 } } }]]
local EARLY, HALF, ALL, LATE = "2030-05-01 12:00", "2030-05-09 12:00", "2030-05-10 12:00", "2030-05-10 17:00"

local function source(terms, more)
    return ([[local rules = require "usher.rules"
        return policy { price = rules.price_zones { first = 9000, default = { 4000, child = 1000 } },
            commands = { command { name = "reseat", args = { { "order", "order" }, { "seats", "seat", many = true } },
                run = function(tx, req) return tx:move(req.order, req.seats) end } },
            return_fee = %s, %s }]]):format(terms or SCHEDULE, more or "")
end

local function house(terms, more, rules_of_far)
    return test.house { policy = source(terms, more), now = EARLY, rows = { "A: ......", "F first: ...." },
        areas = { PIT = 20 }, events = { ["1"] = { attributes = { start = "2030-05-10 20:00", zone = "UTC" } },
            far = { rules = rules_of_far, attributes = { start = "2030-09-10 20:00", zone = "UTC" } } } }
end

--- Like `h:play`, but each change of an existing order must succeed.
local function play(h, script)
    for line in script:gmatch "[^\n]+" do
        if line:find "^%w+ = " then h:play(line) else h:grants(line) end
    end
end

local function owed(h, name) return h:grants("order $" .. (name or "o")).refund_owed or 0 end

local function fees(h)
    local sums = {}
    for _, line in ipairs(h:grants "bill $o".lines) do
        if line.source == "terms" then sums[line.text] = (sums[line.text] or 0) + line.gross end
    end
    return sums
end

describe("return_fee", function()
    it("keeps each step's fee as a named line, and rejects after the last step", function()
        for time, fee in pairs { [EARLY] = 600, [HALF] = 2000, [ALL] = 4000 } do
            local h = house()
            h:play "o = book 1 ann A1 A2 --method card"
            h:at(time)
            h:grants "cancel $o A1"
            assert.same({ 4000 - fee, { ["Cancellation fee"] = fee } }, { owed(h), fees(h) })
            h:at(LATE)
            h:refuses("cancel $o", { code = "DENIED", rule = "return_fee", reason = "too_late_to_return", seat = "A2" })
        end
    end)

    it("applies to every command that gives a ticket up", function()
        for _, line in ipairs { "cancel $o", "cancel-seat 1 A1", "cancel $p --with-others", "reseat $o PIT*1" } do
            local h = house()
            play(h, "o = book 1 ann A1 PIT*1 --method card\np = book 1 ann A2")
            h:at(ALL)
            h:grants(line)
            assert.same({ line, 0 }, { line, owed(h) })
        end
    end)

    it("leaves holds, the venue's changes and an override alone", function()
        local h = house()
        play(h, "o = book 1 ann A1 --method card\np = book 1 bob A2 --method card\nq = book 1 cy A3 --method card")
        h:at(LATE)
        play(h, "held = hold 1 dan A4\nmove $held A4 A5\ncancel $held")
        h:grants "cancel $o --override illness"
        h:grants "move-free $p A2 F1 --reason leak"
        h:grants "remove-event 1 --cancel-orders"
        assert.same({ 4000, 4000, 4000 }, { owed(h), owed(h, "p"), owed(h, "q") })
        assert.matches("return_fee", json.encode(h:grants "audit"))
    end)

    it("makes the fee a debt of an unpaid booking, which staff can waive", function()
        local h = house()
        h:play "o = book 1 ann A1 --unpaid"
        assert.equal(600, h:grants("cancel $o", { balance = 600 }).settlement.collect)
        h:grants("waive-fee $o --reason goodwill", { balance = 0 })
    end)

    it("lets an unpaid booking owe as much after a detour", function()
        local h = house()
        h:play "o = book 1 ann F1 --unpaid"
        h:at(ALL)
        h:grants "move $o F1 far:A1"
        h:grants("cancel $o", { balance = 9000 })
    end)

    it("leaves a cancelled order the price that it had, also when the cancellation is taken back", function()
        for _, seats in ipairs { "", "A2 A3" } do
            local h = house(nil, [[charges = { { text = "VAT", percent = 7, tax = true } }]])
            h:play "o = book 1 ann A1 A2 --method card"
            h:at(HALF)
            local before = h:grants "move $o A1 A3 --method card"
            h:grants("cancel $o " .. seats, { price = before.price, lines = before.lines, refund_owed = 4280 })
            h:grants("uncancel $o", { price = before.price, lines = before.lines, balance = 0 })
            assert.same({ 0, before.price }, { owed(h), h:grants "bill $o".gross })
        end
    end)

    it("keeps the fees of earlier returns when the event is called off, whether or not tickets were left", function()
        local h = house()
        play(h, "o = book 1 ann A1 A2 --method card\np = book 1 bob A3 --method card")
        h:at(HALF)
        play(h, "cancel $o A1\ncancel $p\nmove $o A2 A4 --method card\ncancel-orders 1")
        assert.same({ 2000, 2000 }, { h:grants "bill $o".gross, h:grants "bill $p".gross })
    end)

    it("deducts the fee from what goes back outside Usher", function()
        local h = house()
        h:play "o = book 1 ann A1"
        assert.same({ 3400, 600 }, { h:grants "cancel $o".refunds[1].price, h:grants "bill $o".gross })
    end)

    it("taxes the fee like its ticket, and takes percentages of what would be refunded", function()
        local h = house(nil, [[charges = { { text = "Booking", per = "ticket", price = 100, refundable = false },
            { text = "Service", price = 200 }, { text = "Voucher", price = -1000 },
            { text = "VAT", percent = 10, tax = true } }]])
        h:play "o = book 1 ann A1 A2 --method card"
        local before = h:grants "bill $o"
        h:at(ALL)
        h:grants("cancel $o A1", { balance = 0 })
        h:grants("cancel $o", { balance = 0 })
        assert.same({ 0, before.gross, before.tax }, { owed(h), h:grants "bill $o".gross, h:grants "bill $o".tax })
    end)

    it("charges both orders of a swap, and nothing for an added ticket", function()
        local h = house()
        play(h, "o = book 1 ann A1 A2 --method card\np = book 1 bob A3 A4 --method card")
        h:at(HALF)
        h:grants("add-seats $o A6", { price = 12000 })
        h:grants "swap $o A1 $p A3"
        assert.same({ 12200, 8200 }, { h:grants "order $o".price, h:grants "order $p".price })
        h:at "2030-05-10 19:00"
        h:refuses("swap $o A3 $p A1", "return_fee")
        h:refuses("move $o A2 A5", "return_fee")
    end)

    it("makes no detour cheaper", function()
        for _, script in ipairs {
            "move $o A1 far:A1\ncancel $o far:A1",
            "move $o A1 far:A1\nmove $o far:A1 far:A2\ngive $o bob\ncancel $o far:A2",
            "move $o A1 far:A1\nmove $o PIT*1 far:PIT*1\ncancel $o far:PIT*1",
            "move $o A1 A1=child\nmove $o A1 far:A1\ncancel $o far:A1",
            "move $o F1 A2", "reseat $o A1 PIT*1 far:A1 far:A2\ncancel $o far:A1 far:A2",
            "p = book far bob A1\nswap $p A1 $o A1\ncancel $o far:A1",
        } do
            local h = house(nil, "rulesets = { free = { return_fee = false } }", "free")
            h:play "o = book 1 ann A1 F1 PIT*1 --method card"
            h:at(ALL)
            play(h, script)
            local order = h:grants "order $o"
            assert.same({ script, 0 }, { script, math.max((order.refund_owed or 0) - order.balance, 0) })
        end
    end)

    it("refunds a move to a cheaper ticket as far as cancelling would, and keeps no more than that in all", function()
        local h = house()
        h:play "o = book 1 ann F1 --method card"
        h:at(HALF)
        h:grants "move $o F1 far:A1"
        assert.same({ 4500, { ["Change fee"] = 200, ["Non-refundable difference"] = 300 } }, { owed(h), fees(h) })
        h:grants "cancel $o"
        assert.equal(4500, owed(h))
    end)

    it("lowers a moved ticket's fee when the terms for its former place become milder", function()
        for name, relent in pairs {
            deployed = function(h) h:deploy(source "rules.fee_schedule { cancel = { { price = 600 } } }") end,
            postponed = function(h) h:grants [[set-event 1 --merge '{"start":"2030-06-10 20:00"}']] end,
        } do
            local h = house()
            h:play "o = book 1 ann A1 A2 PIT*1 --method card"
            h:at(ALL)
            play(h, "move $o A1 A3 A2 far:A2 PIT*1 far:PIT*1 --method card\nmove $o far:A2 far:A3 --method card")
            relent(h)
            h:grants "cancel $o"
            assert.same({ name, 3 * 600 }, { name, fees(h)["Cancellation fee"] })
        end
    end)

    it("keeps a moved ticket's fee when its former event has passed or is gone", function()
        local h = house()
        h:play "o = book 1 ann A1 A2 --method card"
        h:at(HALF)
        h:grants "move $o A1 far:A1 A2 far:A2 --method card"
        h:pass "9d"
        h:grants("cancel $o A1", { refund_owed = 2000 })
        h:grants "remove-event 1"
        h:grants("cancel $o", { refund_owed = 4000 })
    end)

    it("counts a kept difference toward a dearer ticket, and hands back no fee that is not refundable", function()
        for percent, refund in pairs { [100] = 0, [80] = 1800, [0] = 9000 } do
            local h = house(("rules.fee_schedule { cancel = { { percent = %d } } }"):format(percent),
                [[charges = { { text = "Handling", percent = 3, refundable = false } }]])
            h:play "o = book 1 ann F1 --method card"
            local sold = h:grants "order $o"
            h:grants("move $o F1 far:A1", { price = 9270 - math.min(refund, 5000) })
            h:grants("move $o far:A1 1:F1 --method card", { price = 9270, lines = sold.lines })
            h:grants "cancel $o"
            assert.equal(9270 - refund, h:grants "bill $o".gross)
        end
    end)

    it("charges a fee per order or per event once for each change", function()
        for per, times in pairs { order = 1, event = 2, ticket = 4 } do
            local h = house(([[rules.fee_schedule { cancel = { { price = 1500, percent = 10, per = "%s" } },
                move = { { minimum = 500, per = "%s" } } }]]):format(per, per))
            h:play "o = book 1 ann A1 A2 far:A1 far:A2 --method card"
            play(h, "move $o 1:A1 1:A3 1:A2 1:A4 far:A1 far:A3 far:A2 far:A4\ncancel $o")
            assert.same({ ["Change fee"] = times * 500, ["Cancellation fee"] = times * 1500 + 1600 }, fees(h))
        end
    end)

    it("charges a fee per order once after a detour, however the tickets have moved", function()
        for _, moves in ipairs { "move $o A1 far:A1", "move $o A1 far:A1 A2 far:A2",
            "move $o A1 far:A1\nmove $o 1:A2 far:A2" } do
            local h = house [[rules.fee_schedule { cancel = { { to = "-30d" }, { price = 5000, per = "order" } } }]]
            play(h, "o = book 1 ann A1 A2 --method card\n" .. moves .. "\ncancel $o")
            assert.same({ moves, { ["Cancellation fee"] = 5000 } }, { moves, fees(h) })
        end
    end)

    it("lets a function return a step's amounts, and caps a fee per order at the price of its tickets", function()
        local h = house [[function(_, _, place)
            return { price = 725, per = "order", percent = place.label == "A1" and 100 or 0 }
        end]]
        play(h, "o = book 1 ann A1 A2 A3 --method card\np = book 1 bob A4 --method card\ncancel $o")
        assert.same({ ["Cancellation fee"] = 4725 }, fees(h))
        play(h, "o = book 1 ann A1 --method card\ncancel $o")
        assert.same({ ["Cancellation fee"] = 4000 }, fees(h))
    end)

    it("lets no group discount of added tickets lower the fee, and no fee per order raise it", function()
        for _, charge in ipairs { 'ask.size > 2 and { text = "Group", percent = -25 } or nil',
            '{ text = "Service", price = 400 }' } do
            local h = house([[rules.fee_schedule { cancel = { { to = "-30d" }, { percent = 50 } } }]],
                ("charges = function(_, ask) return { %s } end"):format(charge))
            play(h, "o = book 1 ann A1 A2 --method card\nadd-seats $o far:A1 far:A2 --method card")
            play(h, "cancel $o 1:A1\ncancel $o 1:A2\ncancel $o")
            assert.same({ charge, { ["Cancellation fee"] = 4000 } }, { charge, fees(h) })
        end
    end)

    it("chooses the schedule by the time of each ticket's sale", function()
        local h = house [[rules.fee_schedule { { sold_before = "2030-05-02 00:00", cancel = { {} } },
            { cancel = { { percent = 10, minimum = 700 } }, cancel_text = "Storno" } }]]
        h:play "o = book 1 ann A1 A2 --method card"
        h:pass "2d"
        local part = h:grants "split $o A2".orders[2].order
        assert.equal(4000, h:grants("cancel " .. part).refund_owed)
        play(h, "add-seats $o A3 --method card\nmove $o A1 A4\ncancel $o")
        assert.same({ Storno = 700 }, fees(h))
    end)

    it("counts calendar days in the event's zone", function()
        local h = house [[rules.fee_schedule { cancel = { { to_day = -2 }, { to_day = -1, price = 1 } } }]]
        h:grants [[set-event 1 --merge '{"start":"2030-05-10 00:30","zone":"Europe/Berlin"}']]
        h:play "o = book 1 ann A1 A2 A3 --method card"
        h:at "2030-05-08 23:59 Europe/Berlin"
        h:grants("cancel $o A1", { refund_owed = 4000 })
        h:pass "1m"
        h:grants("cancel $o A2", { refund_owed = 7999 })
        h:pass "24h"
        h:refuses("cancel $o", "return_fee")
    end)

    it("gives a function of the author's each ticket, and caps its result", function()
        local h = house [[function(tx, ask, place)
            if ask.verb == "move" then return place.to.category == "first" and 0 or 300, "Reseating" end
            return place.to == nil and place.count == 1 and math.maxinteger or 0
        end]]
        play(h, "o = book 1 ann A1 A2 PIT*2 --method card\ncancel $o PIT*2\nmove $o A1 F1 A2 A3")
        assert.same({ ["Cancellation fee"] = 8000, Reseating = 300 }, fees(h))
    end)

    it("reports a wrong result, and a change of the state", function()
        for body, message in pairs { [""] = "returned nil", ["return 1.5"] = "whole amount", ["return -1"] = "whole",
            ["return { per = 'day' }"] = "per must be", ["return { prize = 1 }"] = "unknown key",
            ["return rules.fee_schedule { cancel = {} }(tx)"] = "policy.lua:5",
            ["return 1, 2"] = "a name", ["return 1, nil, 'soon'"] = "a time", ["tx:set('a', 1) return 0"] = "" } do
            local h = house(("function(tx) %s end"):format(body))
            h:play "o = book 1 ann A1"
            h:refuses("cancel $o", { code = "INTERNAL", message = message })
        end
    end)

    it("rejects a wrong schedule when the policy loads", function()
        for terms, message in pairs {
            ["600"] = "not a function", ["rules.fee_schedule"] = "call it", ["rules.fee_schedule {}"] = "is required",
            ["rules.fee_schedule { cancle = {} }"] = "known are cancel,",
            ["rules.fee_schedule { cancel = { { to = 0 } } }"] = 'or "-0m"',
            ["rules.fee_schedule { cancel = { to = '-4h' } }"] = "cancel",
            ["rules.fee_schedule { cancel = { { to = '4h' } } }"] = "to must be",
            ["rules.fee_schedule { cancel = { { to = '-4h' }, { to = '-2d' } } }"] = "earliest step first",
            ["rules.fee_schedule { cancel = { {}, { to = '-2d' } } }"] = "never ends",
            ["rules.fee_schedule { move = { { percent = 101 } } }"] = "from 0 to 100",
            ["rules.fee_schedule { move = { { price = 6.5 } } }"] = "minor units",
            ["rules.fee_schedule { move = {}, sold_before = '2030-01-01 00:00' }"] = "all later sales",
        } do
            local ok, problem = pcall(house, terms)
            assert.is_false(ok, terms)
            assert.matches(message, tostring(problem), 1, true)
        end
    end)
end)
