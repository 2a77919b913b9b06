-- Labels: slow
--- Tests the wait after an event is called off, and that `restore-event` undoes the cancellation until then.
local test = require "usher.test"

local POLICY = [[return policy { price = function() return 1000 end,
    codes = { ONCE = { kind = "voucher", amount = 700 }, CARD = { kind = "gift-card", amount = 1500 } },
    charges = { { text = "Fee", price = 100, per = "ticket", refundable = false } } }]]

local h

local function open_house()
    h = test.house { rows = { "A: ......", "B: ...." }, policy = POLICY,
        events = { ["1"] = { currency = "EUR", attributes = { title = "Hamlet", start = "2099-03-01T19:30Z" } },
            ["2"] = { currency = "EUR" }, ["3"] = { currency = "EUR" } },
        user = { name = "desk", access = "operator" } }
    h:install "lua/plugins/test-pay"
    h:install "lua/plugins/mail"
end

--- Advances the clock, runs the jobs that are due, and returns the number of mails and the refunded sum of an order.
local function left_after(duration, id)
    local mails_before = #h:sent_mail()
    h:pass(duration)
    for _, job in ipairs(h:run_jobs()) do assert.is_nil(job.error) end
    local refunded = 0
    for _, entry in ipairs(h:grants("ledger " .. id)) do
        if entry.kind == "refund" then refunded = refunded + entry.amount end
    end
    return { mails = #h:sent_mail() - mails_before, refunded = refunded }
end
local NOTHING = { mails = 0, refunded = 0 }

--- Sells tickets that are paid online, lets their mail leave, and returns the order's ID.
local function buy(seats, options)
    local id = h:grants(("reserve 1 ann %s --until %d --email ann@example.org %s")
        :format(seats, h.now + 86400000, options or "")).order
    h:grants(("confirm %s --method test-pay --reference p-%s"):format(id, id))
    left_after("1m", id)
    return id
end

local function reserve(seats)
    local id = h:grants(("reserve 1 bob %s --until %d --email bob@example.org"):format(seats, h.now + 86400000)).order
    left_after("1m", id)
    return id
end

--- Returns an order and its tickets, without the fields that change with every log entry.
local function state_of(id)
    local order = h:grants("order " .. id)
    order.index, order.changed_at = nil, nil
    return { order, order.status == "booked" and h:grants("tickets " .. id).tickets }
end

local function undo(event)
    local result = h:grants("restore-event " .. event)
    assert.same({ true, {} }, { result.restored, result.failed })
    return result
end

before_each(function() open_house() end)

describe("a cancelled event", function()
    it("changes orders and the ledger at once, and refunds and mails after ten minutes", function()
        local id = buy "A1 A2"
        assert.equal(h.now + 600000, h:grants "cancel-orders 1".restorable_until)
        h:grants("order " .. id, { status = "cancelled", refund_owed = 2200 })
        assert.same(NOTHING, left_after("10m", id))
        h:refuses("restore-event 1", { code = "NOTFOUND" })
        local left = left_after("1m", id)
        assert.same({ true, 2200 }, { left.mails > 0, left.refunded })
    end)

    for title, line in pairs {
        ["a reversed chargeback"] = "test-pay-return ID --payment p-ID --reference cb --amount 2200 --reversed",
        ["a payment that staff record"] = "pay ID 2200 --method test-pay --reference late --overpay",
    } do
        it("holds the refund of " .. title .. " until the wait ends, and an undo keeps the money", function()
            for _, is_undone in ipairs { false, true } do
                open_house()
                local id = buy "A1 A2"
                h:grants(("test-pay-return %s --payment p-%s --reference cb --amount 2200"):format(id, id))
                left_after("5m", id)
                h:grants "cancel-orders 1"
                h:grants((line:gsub("ID", id)))
                assert.same({ mails = 0, refunded = 2200 }, left_after("9m", id))
                if is_undone then undo "1" end
                local left, order = left_after("5m", id), h:grants("order " .. id)
                assert.same(is_undone and { false, 2200, "booked", 0 } or { true, 4400, "cancelled", 0 },
                    { left.mails > 0, left.refunded, order.status, order.balance or 0 })
                assert.equal(0, order.refund_owed)
            end
        end)
    end

    it("does not wait with --now, which also ends a wait", function()
        for _, lines in ipairs { { "cancel-orders 1 --now" }, { "cancel-orders 1", "cancel-orders 1 --now" } } do
            open_house()
            local id = buy "A1"
            for _, line in ipairs(lines) do h:grants(line, { done = true }) end
            h:refuses("restore-event 1", { code = "NOTFOUND" })
            assert.equal(1100, left_after("1s", id).refunded)
        end
    end)

    it("does not delay the refunds of other events", function()
        buy "A1"
        local other = buy "2:A1"
        h:grants "cancel-orders 1"
        h:grants("cancel " .. other)
        assert.equal(1000, left_after("1s", other).refunded)
    end)

    it("does not delay or drop another request's job that has the same key as a held job", function()
        h = test.house { rows = { "A: .." }, events = { ["1"] = {}, ["2"] = {} },
            user = { name = "desk", access = "operator" },
            policy = [[return policy {
                hooks = { cancel = function(tx) tx:enqueue("sync", nil, { key = "k" }) end } }]] }
        h:grants "book 1 ann A1"
        h:grants "cancel-orders 1"
        h:grants("cancel " .. h:grants "book 2 bob A1".order)
        undo "1"
        assert.same({ 1, 1 }, { #h:jobs(), #h:jobs { due = true } })
    end)

    it("is previewed by a dry run", function()
        buy "A1 A2"
        buy "A3 2:A1"
        local preview = { refund = 3300, currency = "EUR", title = "Hamlet", start = "2099-03-01T19:30Z", over = false }
        assert.same(preview, h:grants("cancel-orders 1 --dry-run", { cancelled = 2 }).preview)
        h:grants [[set-event 1 --merge '{"start":"2001-03-01T19:30Z"}']]
        preview = h:grants("remove-event 1 --cancel-orders --dry-run", { cancelled = 2 }).preview
        assert.same({ 3000, true }, { preview.refund, preview.over })
    end)

    it("previews no refund for complimentary tickets", function()
        h.accepts_comps = true
        h:grants "book 1 ann A1 --method comp"
        h:grants "book 1 ann A2 --method cash"
        assert.equal(1100, h:grants "cancel-orders 1 --dry-run".preview.refund)
        assert.equal(1000, h:grants "remove-event 1 --cancel-orders --dry-run".preview.refund)
    end)

    it("is no longer marked as cancelled after open-event", function()
        h:grants "cancel-orders 1 --now"
        h:grants("open-event 1", { status = "open" })
        assert.is_nil(h:grants "event 1".attributes.cancelled)
    end)
end)

describe("undoing a cancellation", function()
    it("brings back every kind of order as it was, and nothing leaves", function()
        h.accepts_comps = true
        local split = buy "B1 B2"
        local ids = { buy "A1", buy("A2", "--code ONCE"), buy "A3 2:A1", reserve "A4", reserve "A5 2:A2", split,
            h:grants(("split %s B2"):format(split)).orders[2].order, h:grants "book 1 cy A6".order,
            h:grants "book 1 cy B3 2:B3".order, h:grants "book 1 cy B4 2:B4 --method comp".order }
        h:grants("scan --event=1 " .. state_of(ids[3])[2][1].code)
        left_after("1m", split)
        local before, event = {}, h:grants "event 1"
        for _, id in ipairs(ids) do before[id] = state_of(id) end
        h:grants("cancel-orders 1", { cancelled = #ids })
        assert.same(NOTHING, left_after("9m", ids[1]))
        assert.same({ #ids, {} }, { undo "1".orders, h:grants "ledger --owed" })
        for _, id in ipairs(ids) do assert.same(before[id], state_of(id)) end
        assert.equal(1, h:grants("scan --event=1 " .. before[ids[7]][2][1].code).admitted)
        local after = h:grants "event 1"
        assert.same({ "open", event.attributes, event.counts }, { after.status, after.attributes, after.counts })
        h:refuses("book 2 dee A6 --code ONCE", { code = "CONFLICT" })
        assert.same(NOTHING, left_after("1h", ids[1]))
        assert.same({}, h:grants "removed-events")
    end)

    it("leaves a closed event closed", function()
        h:grants "close-event 1"
        h:grants "cancel-orders 1"
        assert.is_true(h:grants "removed-events"[1].cancelled)
        undo "1"
        assert.same({ "closed" }, { h:grants "event 1".status, h:grants "event 1".attributes.cancelled })
    end)

    it("charges a gift card again, as far as it has not been spent", function()
        local id = h:grants "book 1 ann A1 --code CARD".order
        h:grants "cancel-orders 1"
        assert.same({}, undo "1".unpaid)
        h:grants "cancel-orders 1"
        h:grants("book 2 ann A1 --code CARD --unpaid", { balance = 0 })
        assert.same({ id }, undo "1".unpaid)
        h:grants("order " .. id, { balance = 700 })
    end)

    for name, seats in pairs { ["all its tickets"] = "%s", ["some of its tickets"] = "%s 2:%s" } do
        describe("for an order with a pass that has lost " .. name, function()
            local function book(seat)
                return h:grants(("book 1 ann %s --code PASS"):format(seats:format(seat, seat))).order
            end
            before_each(function() h:grants(("set-code PASS pass --uses 6 --to %d"):format(h.now + 60000)) end)

            it("accepts that the pass has expired", function()
                local id = book "A1"
                h:pass "2m"
                local before = state_of(id)
                h:grants "cancel-orders 1"
                undo "1"
                assert.same(before, state_of(id))
            end)

            it("accepts that the pass was over its limit before, with other orders", function()
                book "A1"; book "A2"; book "A3"
                h:grants "set-code PASS pass --uses 2"
                local used = h:grants "codes PASS"[1].used
                h:grants "cancel-orders 1"
                undo "1"
                assert.equal(used, h:grants "codes PASS"[1].used)
            end)

            it("fails if the pass has been used up meanwhile", function()
                book "A1"
                h:grants "cancel-orders 1"
                for i = 1, h:grants "codes PASS"[1].left do h:grants("book 3 bob --code PASS A" .. i) end
                assert.matches("already been used", h:grants "restore-event 1".failed[1].message)
            end)
        end)
    end

    it("keeps what an order with several events was too cheap for of its voucher", function()
        h:grants "set-code BIG voucher --amount 2600"
        local id = h:grants("book 1 ann A1 2:A1 --code BIG", { price = 200 }).order
        h:grants "cancel-orders 2"
        undo "2"
        h:grants(("add-seats %s 1:A2"):format(id), { price = 700 })
    end)

    it("tells an erased customer from one to whom the order was given, also after further sales", function()
        local erased, given = h:grants "book 1 ann A1 2:A1".order, h:grants "book 1 bob A2 2:A2".order
        h:grants "cancel-orders 2"
        h:grants(("give %s cy"):format(given))
        for i, id in ipairs { erased, given } do
            h:grants("forget " .. h:grants("order " .. id).customer)
            h:grants(("add-seats %s 3:A%d"):format(id, i))
            h:grants(("add-seats %s 3:B%d"):format(id, i))
        end
        local failed = h:grants "restore-event 2".failed
        assert.same({ 1, given }, { #failed, failed[1].order })
    end)

    it("keeps a fee again that the cancellation had refunded", function()
        local id = buy "A1 A2"
        h:grants(("cancel %s A2"):format(id))
        left_after("1m", id)
        local before = state_of(id)
        h:grants "cancel-orders 1"
        undo "1"
        assert.same(before, state_of(id))
    end)

    it("restores an order over several cancelled dates in any sequence", function()
        for _, sequence in ipairs { { 1, 2 }, { 2, 1 } } do
            open_house()
            local id = buy "A1 2:A1"
            local before = state_of(id)
            h:grants "cancel-orders 1"
            h:grants "cancel-orders 2"
            undo(sequence[1])
            h:grants("order " .. id, { status = "booked", refund_owed = 1100 })
            undo(sequence[2])
            assert.same(before, state_of(id))
            assert.same(NOTHING, left_after("1h", id))
        end
    end)

    it("still refunds and announces the date that stays cancelled", function()
        local id = buy "A1 2:A1"
        h:grants "cancel-orders 1"
        h:grants "cancel-orders 2"
        undo "1"
        local mails_before = #h:sent_mail()
        assert.same(NOTHING, left_after("9m", id))
        assert.equal(1100, left_after("2m", id).refunded)
        assert.matches("will not take place", h:sent_mail()[mails_before + 1].text)
    end)

    it("gives new codes to an order that was reissued meanwhile", function()
        local id = buy "A1 2:A1"
        local code = state_of(id)[2][1].code
        h:grants "cancel-orders 1"
        h:grants("reissue " .. id)
        undo "1"
        assert.not_equal(code, state_of(id)[2][1].code)
        assert.equal(1, h:grants("scan --event=1 " .. state_of(id)[2][1].code).admitted)
    end)

    it("refunds and tells the buyer who has given the rest of the order away meanwhile", function()
        for _, is_erased in ipairs { false, true } do
            open_house()
            local id = buy "A1 2:A1"
            h:grants "cancel-orders 1"
            h:grants(("give %s bob"):format(id))
            if is_erased then h:grants "forget bob" end
            assert.equal(id, h:grants "restore-event 1".failed[1].order)
            left_after("1m", id)
            local mails_before = #h:sent_mail()
            assert.same({ 1100, 1 }, { left_after("10m", id).refunded, #h:grants("order " .. id).seats })
            local mail = h:sent_mail()[mails_before + 1]
            assert.same({ "ann@example.org", "Tickets cancelled: Hamlet" }, { mail.to, mail.subject })
        end
    end)

    it("does not give a reservation's seats to its new holder", function()
        local id = reserve "A1 2:A1"
        h:grants "cancel-orders 1"
        h:grants(("give %s cy"):format(id))
        assert.equal(id, h:grants "restore-event 1".failed[1].order)
    end)

    it("names the right date, and no call-off, to a buyer who has cancelled the rest meanwhile", function()
        local id = buy "A1 2:A1"
        h:grants "cancel-orders 1"
        h:grants("cancel " .. id)
        assert.equal(id, h:grants "restore-event 1".failed[1].order)
        left_after("1m", id)
        left_after("5m", id)
        local mails_before, subjects = #h:sent_mail(), {}
        left_after("5m", id)
        left_after("5m", id)
        for i = mails_before + 1, #h:sent_mail() do table.insert(subjects, h:sent_mail()[i].subject) end
        assert.same({ "Tickets cancelled: Hamlet", "Refund: Hamlet" }, subjects)
    end)

    it("brings back the answers for an order's tickets, unless its customer was erased", function()
        h:deploy [[return policy {
            questions = { { "guest", "string", per = "ticket", label = "Guest" } } }]]
        local id = h:grants "book 1 ann A1 2:A1".order
        h:grants(("set-answers %s '%s'"):format(id, '{"tickets":[{"guest":"Ida"},{"guest":"Max"}]}'))
        local answers = h:grants("order " .. id).ticket_answers
        h:grants "cancel-orders 1"
        undo "1"
        assert.same({ "Ida", answers }, { answers[1].guest, h:grants("order " .. id).ticket_answers })
        h:grants "cancel-orders 1"
        h:grants "forget ann"
        undo "1"
        assert.is_nil(h:grants("order " .. id).ticket_answers)
    end)

    it("refunds and mails a booking that cannot be restored", function()
        local id = buy("A1", "--code ONCE")
        h:grants "cancel-orders 1"
        h:grants "book 2 bob A1 --code ONCE"
        assert.equal(id, h:grants "restore-event 1".failed[1].order)
        local left = left_after("11m", id)
        assert.same({ true, 400 }, { left.mails > 0, left.refunded })
    end)

    it("works after the cancelled event was removed", function()
        local id = buy "A1"
        h:grants "block 1 B1"
        local before = state_of(id)
        h:grants "cancel-orders 1"
        h:grants "remove-event 1"
        undo "1"
        assert.same({ before, 1 }, { state_of(id), h:grants "event 1".counts.blocked })
        assert.same(NOTHING, left_after("1h", id))
    end)

    it("does not undo an earlier cancellation of a reopened event", function()
        local early = buy "A1"
        h:grants "cancel-orders 1"
        h:grants "open-event 1"
        buy "A2"
        h:grants "cancel-orders 1"
        assert.equal(1, undo "1".orders)
        assert.equal(1100, left_after("11m", early).refunded)
    end)
end)

describe("a payment that is under way", function()
    local id, attempt

    before_each(function()
        id = reserve "A1"
        attempt = h:grants(("start-payment %s --provider test-pay --ttl 1h"):format(id)).payment
    end)

    local function settle() return h:grants(("settle %s 1100 EUR --reference late"):format(attempt)).status end

    it("continues after the undo", function()
        local before = state_of(id)
        h:grants "cancel-orders 1"
        undo "1"
        assert.same({ before, "open" }, { state_of(id), h:grants("payment " .. attempt).status })
        assert.equal("paid", settle())
    end)

    it("continues for all orders that it covers, whatever their dates", function()
        local ids = {}
        for i, seat in ipairs { "B1", "B2", "2:B1" } do ids[i] = h:grants("hold 1 cy " .. seat).order end
        attempt = h:grants(("start-payment %s --provider bank --ttl 7d"):format(table.concat(ids, " "))).payment
        h:pass "1d"
        h:grants "cancel-orders 1"
        h:pass "9m"
        undo "1"
        h:pass "1d"
        for _, held in ipairs(ids) do h:grants("order " .. held, { status = "held" }) end
        h:grants(("settle %s 3300 EUR"):format(attempt), { status = "paid" })
    end)

    it("is refunded after the wait if it arrives during the wait", function()
        h:grants "cancel-orders 1"
        assert.equal("returned", settle())
        assert.same(NOTHING, left_after("9m", id))
        assert.equal(1100, left_after("2m", id).refunded)
    end)

    it("books the order at the undo if it arrived during the wait", function()
        h:grants "cancel-orders 1"
        settle()
        undo "1"
        h:grants("order " .. id, { status = "booked", balance = 0 })
        h:grants("payment " .. attempt, { status = "paid" })
        assert.same({ mails = 1, refunded = 0 }, left_after("1h", id))
    end)

    it("waits as a whole if it also covers another date, and the undo books both", function()
        for _, is_undone in ipairs { true, false } do
            open_house()
            local other, own = reserve "2:A1", reserve "A1"
            attempt = h:grants(("start-payment %s %s --provider test-pay --ttl 1h"):format(other, own)).payment
            h:grants "cancel-orders 1"
            h:grants(("settle %s 2200 EUR --reference late"):format(attempt))
            assert.same(NOTHING, left_after("9m", other))
            if is_undone then
                undo "1"
                assert.same({ mails = 2, refunded = 0 }, left_after("1h", other))
                for _, order in ipairs { other, own } do
                    h:grants("order " .. order, { status = "booked", balance = 0 })
                end
                h:grants("payment " .. attempt, { status = "paid" })
            else
                assert.equal(1100, left_after("2m", other).refunded)
            end
        end
    end)

    it("does not keep remove-event from cancelling the order", function()
        h:grants("remove-event 1 --cancel-orders", { removed = true, cancelled = 1 })
        assert.equal("returned", settle())
    end)
end)

describe("remove-event", function()
    it("lets mails wait, so that a quick restore goes unnoticed", function()
        local ids = { buy "A1", buy "A2 2:A1" }
        local codes = state_of(ids[2])[2]
        h:grants "remove-event 1 --cancel-orders"
        assert.same(NOTHING, left_after("9m", ids[2]))
        undo "1"
        assert.same({ NOTHING, codes }, { left_after("8d", ids[2]), state_of(ids[2])[2] })
    end)

    it("mails at once with --now", function()
        local id = buy "A1"
        h:grants "remove-event 1 --cancel-orders --now"
        assert.same({ mails = 1, refunded = 0 }, left_after("1m", id))
    end)

    it("does not advise refunding the audience of a past date", function()
        buy "A1"
        assert.truthy(select(2, h:run "remove-event 1").hint:find("--cancel-orders", 1, true))
        h:grants [[set-event 1 --merge '{"start":"2001-03-01T19:30Z"}']]
        assert.is_nil(select(2, h:run "remove-event 1").hint:find("--cancel-orders", 1, true))
    end)
end)
