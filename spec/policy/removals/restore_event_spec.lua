--- Tests that `restore-event` undoes `remove-event --cancel-orders`.
local test = require "usher.test"

local POLICY = [[return policy { price = function() return 1000 end,
    charges = { { text = "Fee", price = 100, per = "ticket", refundable = false } } }]]

local function house(rows)
    return test.house { rows = rows or { "A: ......", "B: ...." }, policy = POLICY,
        events = { ["1"] = { currency = "EUR", attributes = { title = "Hamlet" } }, ["2"] = { currency = "EUR" },
            ["3"] = { currency = "EUR" } },
        user = { name = "desk", access = "operator" } }
end

describe("the hook `restore_event` of a plugin", function()
    for _, call_off in ipairs { "remove-event 1 --cancel-orders", "cancel-orders 1" } do
        it("runs once the orders are back, and cannot stop the undo of " .. call_off, function()
            local h = house()
            h:install [[return plugin { name = "bad", hooks = { restore_event = function() error "no" end } }]]
            h:install [[return plugin { name = "p", hooks = { restore_event = function(tx, event)
                tx:set(event.id, event:seat("A1").status) end } }]]
            h:grants "book 1 ann A1"
            h:grants(call_off)
            assert.is_nil(h:plugin_data("p", "1"))
            h:grants("restore-event 1", { restored = true })
            assert.equal("booked", h:plugin_data("p", "1"))
        end)
    end
end)

describe("a booking that was paid outside Usher, and has a balance", function()
    it("has the same balance after an undo", function()
        for _, call_off in ipairs { "remove-event 1 --cancel-orders", "cancel-orders 1" } do
            for _, seats in ipairs { "A1 A2", "A1 2:A2" } do
                for _, pause in ipairs { "0s", "1m" } do
                    local h = house()
                    h:grants("book 1 ann " .. seats)
                    h:grants("refund $ann 300 --reference re_37", { balance = 300 })
                    h:pass(pause)
                    h:grants(call_off)
                    h:grants "restore-event 1"
                    h:grants("order $ann", { status = "booked", paid = 1900, balance = 300 })
                end
            end
        end
    end)
end)

describe("a booking with a balance and an older refund", function()
    it("still has both when the cancellations of its two events are undone", function()
        for _, pause in ipairs { "0s", "1s" } do
            local h = house()
            h:grants "book 1 ann A1 A2 A3 2:A1 --method card"
            h:grants("refund $ann 1500 --owed --reference re_53", { balance = 1500 })
            for _, line in ipairs { "cancel-orders 1", "cancel-orders 2", "restore-event 2", "restore-event 1" } do
                h:pass(pause)
                h:grants(line)
            end
            h:grants("order $ann", { status = "booked", balance = 1500, refund_owed = 1500 })
        end
    end)
end)

describe("a booking for three events with a balance", function()
    local function money_of(h)
        local order = h:grants "order $ann"
        return { order.status, order.paid, order.balance, order.refund_owed or 0 }
    end

    for name, setup in pairs {
        ["and an older refund"] = { "--method card", "refund $ann %d --owed --reference re_70" },
        ["that was paid outside Usher"] = { "", "refund $ann %d --reference re_71" },
    } do
        it(name .. " has the same money after two undos in either order", function()
            for _, call_off in ipairs { "cancel-orders %d", "remove-event %d --cancel-orders" } do
                for _, case in ipairs { { 1500, "1s", 1 }, { 500, "1s", 1 }, { 500, "0s", 1 }, { 1500, "1s", 2 } } do
                    local h, debt, pause, first = house(), table.unpack(case)
                    h:grants("book 3 ann A1 1:A1 2:A1 " .. setup[1])
                    h:grants(setup[2]:format(debt))
                    local before = money_of(h)
                    for _, line in ipairs { call_off:format(1), call_off:format(2), "restore-event " .. first,
                        "restore-event " .. 3 - first } do
                        h:pass(pause)
                        h:grants(line)
                    end
                    assert.same(before, money_of(h), call_off .. ": " .. table.concat(case, " "))
                end
            end
        end)
    end
end)

describe("a payment that an undo repeats", function()
    local function house_after_undos(count, method)
        local h = test.house { rows = { "A: ..." }, policy = POLICY }
        h.accepts_comps = true
        h:grants "book 1 ann A1 A2 A3 --unpaid"
        h:grants("pay $ann 2000 --method " .. method)
        h.accepts_comps = false -- An undo brings a stored comp back all the same.
        h:grants "pay $ann --method cash"
        for _ = 1, count do
            h:grants "remove-event 1 --cancel-orders"
            h:grants "restore-event 1"
        end
        return h
    end

    it("is still refunded after the payments that were newer", function()
        for _, method in ipairs { "elsewhere", "comp" } do
            for count = 1, 2 do house_after_undos(count, method):grants("cancel $ann A1", { refund_owed = 1000 }) end
        end
    end)
end)

it("names in each entry of an undo the entry that it reverses", function()
    local h, undoes = test.house { rows = { "A: ." }, policy = POLICY }, {}
    h:play "book 1 ann A1 --method cash\ncancel-orders 1\nrestore-event 1"
    for _, entry in ipairs(h:grants "ledger") do undoes[entry.kind] = entry.undoes end
    assert.same({ sale = 2, refund_withdrawn = 3 }, undoes)
end)

describe("removed-events", function()
    it("lists the events that can still be restored", function()
        local h = house()
        h:grants "book 1 ann A1"
        h:grants "book 2 ann A1"
        h:grants "remove-event 1 --cancel-orders"
        h:advance "1d"
        h:grants "remove-event 2 --cancel-orders"
        h:grants "remove-event 3 --cancel-orders"
        local list = h:grants "removed-events"
        assert.same({ 2, "1", "Hamlet", "2" }, { #list, list[1].event, list[1].title, list[2].event })
        assert.equal(7 * 86400000, list[1].restorable_until - list[1].removed_at)
        h:advance "6d"
        assert.same({ list[2] }, h:grants "removed-events")
        h:grants "restore-event 2"
        assert.same({}, h:grants "removed-events")
    end)

    it("continues a long list on the next page", function()
        local h = house()
        for i = 101, 151 do
            h:grants(("add-event %d %s"):format(i, h:grants "event 1".chart))
            h:grants(("book %d ann A1"):format(i))
            h:grants(("remove-event %d --cancel-orders"):format(i))
        end
        local page = h:grants "removed-events"
        assert.same({ 51, "151" }, { #page, h:grants(page[51].next)[1].event })
    end)
end)

describe("restore-event", function()
    it("lets a restored booking be cancelled and refunded as usual", function()
        local h = house()
        local id = h:grants "book 1 ann A1 A2 --method cash".order
        h:grants "remove-event 1 --cancel-orders"
        h:grants "restore-event 1"
        assert.equal(1000, h:grants(("cancel %s A1"):format(id)).refund_owed)
        h:grants "remove-event 1 --cancel-orders"
        h:grants "restore-event 1"
        local order = h:grants("order " .. id)
        assert.same({ "booked", 0, 1000 }, { order.status, order.balance, order.refund_owed })
    end)

    it("reports a booking whose refund was already paid out as unpaid", function()
        local h = house()
        local id = h:grants "book 1 ann A1 --method cash".order
        h:grants "remove-event 1 --cancel-orders"
        h:grants("refund " .. id)
        assert.same({ id }, h:grants "restore-event 1".unpaid)
        assert.equal(1000, h:grants("order " .. id).balance)
    end)

    it("gives an order that spans several events its seats again", function()
        for _, payment in ipairs { "", "--method cash" } do
            local h = house()
            local order = h:grants("book 1 ann A1 2:A1 " .. payment)
            h:grants "remove-event 1 --cancel-orders"
            assert.same({}, h:grants "restore-event 1".failed)
            local after = h:grants("order " .. order.order)
            assert.same({ 2, order.price, order.paid, 0 }, { #after.seats, after.price, after.paid, after.balance })
            assert.equal(0, after.refund_owed)
        end
    end)

    it("restores an order's total and fees when several of its events are restored in any sequence", function()
        for _, sequence in ipairs { { 1, 2 }, { 2, 1 } } do
            for _, pause in ipairs { "0s", "1m" } do
                local h = house()
                local id = h:grants "book 1 ann A1 2:A1 3:A1 --method cash".order
                h:grants "remove-event 1 --cancel-orders"
                h:pass(pause)
                h:grants "remove-event 2 --cancel-orders"
                for _, event in ipairs(sequence) do assert.same({}, h:grants("restore-event " .. event).failed) end
                local order = h:grants("order " .. id)
                assert.same({ 3, 3300, 3300, 0 }, { #order.seats, order.price, order.paid, order.balance })
                assert.equal(0, order.refund_owed)
            end
        end
    end)

    it("does not charge again for a seat that was cancelled after the removal", function()
        local h = house()
        local id = h:grants "book 1 ann A1 2:A1 2:A2 --method cash".order
        h:grants "remove-event 1 --cancel-orders"
        h:grants(("cancel %s 2:A2"):format(id))
        h:grants "restore-event 1"
        local order = h:grants("order " .. id)
        assert.same({ 2200, 0, 1000 }, { order.price, order.balance, order.refund_owed })
        assert.same({ 1, "A2" }, { #order.refunds, order.refunds[1].seats[1].seat })
    end)

    it("keeps attributes that are near their size limit, and standing places", function()
        local h, text = house(), ('"'):rep(32760)
        h:grants([=[add-event 4 '{"rows":[{"row":"A","seats":1}],"areas":[{"name":"FLOOR","capacity":5}]}']=]
            .. (" --attributes '{\"t\":\"%s\"}'"):format((text:gsub('"', '\\"'))))
        h:grants "book 4 ann FLOOR*3"
        h:grants "remove-event 4 --cancel-orders"
        assert.equal(1, h:grants "restore-event 4".orders)
        local event = h:grants "event 4"
        assert.same({ text, 3 }, { event.attributes.t, event.areas[1].booked })
    end)

    it("does not replace a new event with the same ID, and expires after seven days", function()
        local h = house()
        h:grants "book 1 ann A1"
        h:grants "book 2 ann A1"
        h:grants "remove-event 1 --cancel-orders"
        h:grants "remove-event 2 --cancel-orders"
        h:grants 'add-event 1 \'[{"row":"A","seats":2}]\''
        h:refuses("restore-event 1", { code = "CONFLICT" })
        h:grants "remove-event 1"
        h:pass "6d"
        assert.equal(1, h:grants "restore-event 1".orders)
        h:pass "1d"
        h:refuses("restore-event 2", { code = "NOTFOUND" })
    end)

    it("restores a large event, which stays closed until it is complete", function()
        local h, restored = house { "A: " .. ("."):rep(600), "B: " .. ("."):rep(600) }, 0
        for i = 1, 1200 do h:grants(("book 1 c%d %s%d"):format(i, i <= 600 and "A" or "B", (i - 1) % 600 + 1)) end
        h:grants "remove-event 1 --cancel-orders"
        repeat
            local result = h:grants "restore-event 1"
            restored = restored + result.orders
            assert.equal(result.restored and "open" or "closed", h:grants "event 1".status)
        until result.restored
        assert.same({ 1200, 1200 }, { restored, h:grants "event 1".counts.booked })
    end)
end)

describe("restoring an order's money", function()
    it("leaves a refund that was owed before the cancellation", function()
        for _, method in ipairs { "comp", "cash" } do
            local h = house()
            h.accepts_comps = true
            h:play("o = book 1 ann A1 --method " .. method)
            h.accepts_comps = false
            h:grants "pay $o 500 --method transfer --overpay"
            h:pass "1s"
            h:play "cancel-orders 1\nrestore-event 1"
            h:grants("order $o", { paid = 1100, balance = 0, refund_owed = 500 })
            h:grants "refund $o"
            local ledger = h:grants "ledger $o"
            assert.same({ "transfer", 500 }, { ledger[#ledger].method, ledger[#ledger].amount })
        end
    end)

    it("credits the fees that the removal kept, and no others", function()
        local h = house()
        h:play "o = book 1 ann 2:A1 A1 3:A1 --method cash"
        h:play "remove-event 1 --cancel-orders\ncancel $o 2:A1\nrestore-event 1"
        local kept = {}
        for _, line in ipairs(h:grants "bill $o".lines) do
            if line.kept then kept[line.event] = (kept[line.event] or 0) + line.gross end
        end
        assert.same({ 0, 100 }, { kept["1"], kept["2"] })
    end)

    it("does not credit a fee again that was waived after the removal", function()
        local h = house()
        h:play "o = book 1 ann A1 2:A1 --method cash\nremove-event 1 --cancel-orders"
        h:grants "waive-fee $o Fee --reason regular"
        h:grants("restore-event 1", { orders = 1 })
        h:grants("order $o", { price = 2100, balance = 0, refund_owed = 100 })
    end)
end)
