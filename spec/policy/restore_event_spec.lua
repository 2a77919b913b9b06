--- Tests that `restore-event` undoes `remove-event --cancel-orders`.
local test = require "usher.test"

local POLICY = [[return policy { price = function() return 1000 end,
    charges = { { text = "Fee", price = 100, per = "ticket", refundable = false } } }]]

local function house(rows)
    return test.house { rows = rows or { "A: ......", "B: ...." }, policy = POLICY,
        events = { ["1"] = { currency = "EUR", attributes = { title = "Hamlet" } }, ["2"] = { currency = "EUR" } },
        user = { name = "desk", access = "operator" } }
end

--- Returns an order and its tickets, without the fields that change with every log entry.
local function state_of(h, id)
    local order, tickets = h:grants("order " .. id), h:grants("tickets " .. id)
    order.index, order.changed_at = nil, nil
    return { order, tickets.tickets }
end

describe("restore-event", function()
    it("brings back the event, its blocked seats, and its bookings with their tickets and payments", function()
        local h, before = house(), {}
        for i, payment in ipairs { "", "--method cash", "--method comp", "--unpaid" } do
            local id = h:grants(("book 1 c%d A%d %s"):format(i, i, payment)).order
            before[id] = state_of(h, id)
        end
        local hold = h:grants "hold 1 ann B1"
        h:grants "block 1 B2 --reason camera"
        h:grants "remove-event 1 --cancel-orders"
        assert.equal(1, #h:grants "ledger --owed")

        local result = h:grants "restore-event 1"
        assert.same({ true, 4, {}, 1 }, { result.restored, result.orders, result.failed, #result.unpaid })
        for id, state in pairs(before) do
            assert.same(state, state_of(h, id))
            if state[1].balance == 0 then assert.equal(1, h:grants("scan " .. state[2][1].code).admitted) end
        end
        local event = h:grants "event 1"
        assert.same({ "open", { title = "Hamlet" }, { free = 5, held = 0, booked = 4, blocked = 1 } },
            { event.status, event.attributes, event.counts })
        assert.equal("cancelled", h:grants("order " .. hold.order).status)
        assert.equal(0, #h:grants "ledger --owed")
        h:refuses("restore-event 1", { code = "NOTFOUND" })
    end)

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

    it("keeps the codes of tickets that were split off another order", function()
        local h = house()
        local id = h:grants "book 1 ann A1 A2".order
        local code = h:grants("tickets " .. id).tickets[2].code
        h:grants(("split %s A2"):format(id))
        h:grants "remove-event 1 --cancel-orders"
        h:grants "restore-event 1"
        assert.equal(1, h:grants("scan " .. code).admitted)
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
            assert.is_nil(after.refund_owed)
        end
    end)

    it("keeps attributes that are near their size limit, and standing places", function()
        local h, text = house(), ('"'):rep(32760)
        h:grants([=[add-event 3 '{"rows":[{"row":"A","seats":1}],"areas":[{"name":"FLOOR","capacity":5}]}']=]
            .. (" --attributes '{\"t\":\"%s\"}'"):format((text:gsub('"', '\\"'))))
        h:grants "book 3 ann FLOOR*3"
        h:grants "remove-event 3 --cancel-orders"
        assert.equal(1, h:grants "restore-event 3".orders)
        local event = h:grants "event 3"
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
