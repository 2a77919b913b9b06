--- Tests that `restore-event` undoes `remove-event --cancel-orders`.
local test = require "usher.test"

local POLICY = [[return policy { price = function() return 1000 end,
    codes = { ONCE = { kind = "voucher", amount = 700 }, PASS = { kind = "pass", uses = 2 } },
    charges = { { text = "Fee", price = 100, per = "ticket", refundable = false } } }]]

local function house(rows)
    return test.house { rows = rows or { "A: ......", "B: ...." }, policy = POLICY,
        events = { ["1"] = { currency = "EUR", attributes = { title = "Hamlet" } }, ["2"] = { currency = "EUR" },
            ["3"] = { currency = "EUR" } },
        user = { name = "desk", access = "operator" } }
end

--- Returns an order and its tickets, without the fields that change with every log entry.
local function state_of(h, id)
    local order, tickets = h:grants("order " .. id), h:grants("tickets " .. id)
    order.index, order.changed_at = nil, nil
    return { order, tickets.tickets }
end

describe("an order of a removed event", function()
    it("can still be shown and explained", function()
        local h = house()
        local id = h:grants "book 1 ann A1 2:A1 --method cash".order
        h:grants("cancel " .. id)
        h:grants "remove-event 1"
        for _, name in ipairs { "order", "tickets", "ledger", "payments", "latest-payment" } do
            h:grants(name .. " " .. id)
        end
        local explained = h:grants("explain " .. id)
        assert.same({ "cancelled", 1, "2" },
            { explained.status, #explained.current_rules, explained.current_rules[1].event })
    end)
end)

describe("restore-event", function()
    it("brings back the event, its blocked seats, and its bookings with their tickets and payments", function()
        local h, before = house(), {}
        h.accepts_comps = true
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

    it("keeps the codes of tickets that were split off another order", function()
        local h = house()
        local id = h:grants "book 1 ann A1 A2".order
        local code = h:grants("tickets " .. id).tickets[2].code
        h:grants(("split %s A2"):format(id))
        h:grants "remove-event 1 --cancel-orders"
        h:grants "restore-event 1"
        assert.equal(1, h:grants("scan " .. code).admitted)
    end)

    it("counts the codes of restored bookings again, once for the parts of a split order", function()
        for _, code in ipairs { "ONCE", "PASS" } do
            local h = house()
            local id = h:grants("book 1 ann A1 A2 --code " .. code).order
            local part = h:grants(("split %s A2"):format(id)).orders[2].order
            h:grants "remove-event 1 --cancel-orders"
            assert.equal(2, h:grants "restore-event 1".orders)
            h:refuses("book 2 bob A1 --code " .. code, { code = "CONFLICT" })
            h:grants("cancel " .. id)
            h:grants("cancel " .. part)
            h:grants("book 2 bob A1 A2 --code " .. code)
            h:refuses("book 2 cy A3 --code " .. code, { code = "CONFLICT" })
        end
    end)

    it("counts a voucher once for parts of a split order that belong to different customers", function()
        local h = house()
        local id = h:grants "book 1 ann A1 A2 A3 --code ONCE".order
        h:grants(("give %s bob"):format(h:grants(("split %s A2"):format(id)).orders[2].order))
        h:grants(("give %s cy"):format(h:grants(("split %s A3"):format(id)).orders[2].order))
        h:grants "remove-event 1 --cancel-orders"
        h:grants("restore-event 1", { orders = 3 })
        h:refuses("book 2 dee A1 --code ONCE", { code = "CONFLICT" })
        h:grants "remove-event 1 --cancel-orders"
        h:grants "book 2 dee A1 --code ONCE"
    end)

    it("does not restore a booking whose voucher was used again", function()
        local h = house()
        local id = h:grants "book 1 ann A1 --code ONCE".order
        h:grants "remove-event 1 --cancel-orders"
        h:grants "book 2 ann A1 --code ONCE"
        assert.same({ { order = id, message = "the code has already been used" } }, h:grants "restore-event 1".failed)
        assert.equal("cancelled", h:grants("order " .. id).status)
    end)
end)

describe("online refunds of a removed event", function()
    local h, id

    before_each(function()
        h = house()
        h:install "test-pay"
        id = h:grants "book 1 ann A1 A2 --method test-pay --reference p1".order
    end)

    --- Advances the clock and runs the due jobs. Returns the order's refunds that were made, and those still owed.
    local function refunds_after(duration, order_id)
        h:pass(duration)
        for _, job in ipairs(h:run_jobs()) do assert.is_nil(job.error) end
        local made, entries = 0, h:grants("ledger " .. (order_id or id))
        for _, entry in ipairs(entries) do made = made + (entry.kind == "refund" and entry.amount or 0) end
        return { made, entries[#entries].refund_owed }
    end

    it("return a payment that arrives after the removal", function()
        local hold = h:grants "hold 1 bob B1".order
        local attempt = h:grants(("start-payment %s --provider test-pay"):format(hold)).payment
        h:grants("expire-payment " .. attempt)
        h:grants "remove-event 1 --cancel-orders"
        assert.not_equal("unmatched", h:grants(("settle %s 1100 EUR --reference p2"):format(attempt)).status)
        local entry = h:grants("ledger " .. hold)[1]
        assert.same({ "1", "EUR" }, { entry.event, entry.currency })
        assert.same({ 1100, 0 }, refunds_after("1s", hold))
    end)

    it("include those that staff order later", function()
        h:grants "remove-event 1 --cancel-orders"
        h:grants(("refund %s 200 --owed --reference re_142"):format(id))
        assert.same({ 200, 2000 }, refunds_after "1s")
        assert.same({ 2200, 0 }, refunds_after "7d")
    end)

    it("are not paid early by the job of a withdrawn refund", function()
        h:grants "remove-event 1 --cancel-orders"
        h:grants "restore-event 1"
        h:pass "6d"
        h:grants "remove-event 1 --cancel-orders"
        assert.same({ 0, 2000 }, refunds_after "2d")
        assert.same({ 2000, 0 }, refunds_after "5d")
    end)

    it("are not paid early by the job of a refund that was partly paid out and partly withdrawn", function()
        h:grants "remove-event 1 --cancel-orders"
        h:grants(("refund %s 500 --reference re_158"):format(id))
        h:grants "restore-event 1"
        h:pass "6d"
        h:grants "remove-event 1 --cancel-orders"
        assert.same({ 500, 1500 }, refunds_after "2d")
    end)

    it("leave a refund from before the removal to its own job", function()
        h:grants(("cancel %s A1"):format(id))
        h:grants "remove-event 1 --cancel-orders"
        h:grants "restore-event 1"
        assert.same({ 1000, 0 }, refunds_after "1s")
    end)
end)

describe("restoring an order's money", function()
    it("applies a fixed voucher once to a hold that was moved meanwhile", function()
        local h = house()
        h:play "o = hold 1 ann A1 2:A1 --code ONCE\ncancel-orders 1\nmove $o 2:A1 2:A2\nrestore-event 1"
        h:grants("order $o", { price = 1500 })
    end)

    it("keeps a booking with a gift card paid elsewhere", function()
        local h = house()
        h:grants("set-code CARD gift-card --currency EUR --amount 300", nil, { user = { access = "admin" } })
        h:play "o = book 1 ann A1 --code CARD\ncancel-orders 1\nrestore-event 1"
        h:grants("set-price $o 2000 --reason box", { paid = 2000, balance = 0 })
    end)
end)
