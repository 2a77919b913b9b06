-- Labels: slow
--- Tests `carry-over`, which copies the changes after a restore point from the archive.
local process = require "spec.support.process"
local restored = require "spec.support.restored"
local json = require "cjson"

local HALL = '{"rows":[{"row":"A","seats":300},{"row":"B","seats":20}],"areas":[{"name":"floor","capacity":4}]}'
local POLICY = [[return policy { codes = {}, price = function() return 1000 end,
    charges = { { text = "Fee", price = 100, per = "order", refundable = false } } }]]
local TAXED = POLICY:gsub("false }", '%0, { text = "VAT", percent = 7, included = true }')

describe("carry-over", function()
    local c
    local function run(...) return c:must(1, ...) end
    local function book(event, customer, ...) return run("book", event, customer, ...).order end
    local function code_of(order, position) return run("tickets", order).tickets[position or 1].code end

    --- Returns all that a client can see of an order, without what a new cluster must change.
    local function view(id)
        local order = run("order", id)
        order.index, order.changed_at = nil, nil
        local money = {}
        for _, entry in ipairs(run("ledger", id)) do
            if entry.kind ~= "sale" then
                money[#money + 1] = { entry.kind, entry.amount, entry.method, entry.reference, entry.at }
            end
        end
        local tickets = order.status == "booked" and run("tickets", id).tickets
        return { order = order, money = money, tickets = tickets }
    end

    local function views(ids)
        local all = {}
        for name, id in pairs(ids) do all[name] = view(id) end
        return all
    end

    local function conflicts(result)
        local kinds = {}
        for _, row in ipairs(result.conflicts) do kinds[row.subject] = row.kind end
        return kinds
    end

    before_each(function()
        c = restored.start()
        run("deploy-policy", POLICY)
        run("add-event", "1", HALL, "--currency", "EUR")
        run("add-event", "2", HALL, "--currency", "EUR")
    end)
    after_each(function() c:close() end)

    it("brings orders back in the hall to which their date has moved, although the old one has their labels", function()
        run("add-chart", "studio", '{"rows":[{"row":"A","seats":4},{"row":"K","seats":9}]}')
        local o = { early = book("1", "a", "B1", "B2", "--method", "cash"), same = book("1", "b", "A1"),
            part = book("1", "c", "B3", "B4"), gone = book("1", "d", "A10..A19"), other = book("2", "e", "B1") }
        local point = restored.last_index(c)
        run("cancel", o.gone)
        o.between = book("1", "f", "B5", "B6", "B7")
        run("change-hall", "1", "studio")
        run("cancel", o.part, run("order", o.part).seats[1].seat)
        o.late = run("best", "1", "g", "1", "--book").order
        run("change-hall", "2", "studio")
        local stray = book("2", "h", "A4")
        local expected = views { early = o.early, same = o.same, part = o.part, between = o.between, late = o.late }
        restored.restore(c, point)
        local carry = function(...) return conflicts(run("carry-over", "--mistake", "none", ...)) end
        assert.same({ ["event:1"] = "other-chart", ["event:2"] = "other-chart" }, carry())
        assert.equal("NOTFOUND", select(2, c:call(1, "order", stray)):match "^%u+")
        assert.same({}, carry("--take", "event:1", "--keep", "event:2"))
        assert.same({}, carry())
        for name, one in pairs(expected) do assert.same(one, view(o[name])) end
        assert.equal("studio", run("event", "1").chart)
        assert.same({ "B1", "A4" }, { run("order", o.other).seats[1].seat, run("order", stray).seats[1].seat })
    end)

    it("follows a change of halls that is repeated by hand, with other seats", function()
        run("add-chart", "studio", "K 1-9")
        local o = { early = book("1", "a", "A1", "A2", "--method", "cash") }
        local point = restored.last_index(c)
        run("change-hall", "1", "studio")
        run("move", o.early, "K1", "K5")
        o.late = book("1", "b", "K1", "--method", "cash")
        local expected = views(o)
        restored.restore(c, point)
        run("change-hall", "1", "studio")
        assert.same({}, conflicts(run "carry-over"))
        assert.same(expected, views(o))
        local status, out, err = c:run("sql", "--file", c.config, "-w", "json",
            "select group_concat(seat) as seats from (select seat from tickets order by 1)")
        assert(status == 0, err)
        assert.matches("K1,K2,K5", out)
    end)

    it("brings every kind of later change back, once, and leaves the mistake out", function()
        run("set-code", "SPRING", "voucher", "--amount", "300", "--uses", "5")
        run("set-code", "CARD-0001", "gift-card", "--amount", "700")
        local o = { refunded = book("2", "a", "A1", "--method", "cash", "--code", "SPRING"),
            part = book("2", "b", "A2", "A3", "--method", "card"),
            split = book("2", "c", "A4", "A5", "--method", "cash"),
            left = book("2", "d", "A6"), right = book("2", "e", "A7"), given = book("2", "f", "A8"),
            scanned = book("2", "g", "A9"), paid = book("2", "h", "A10", "--unpaid"),
            confirmed = run("hold", "2", "i", "A11", "--ttl", "20m").order }
        local spared, repaid = book("1", "j", "A1", "--method", "cash"), book("1", "k", "A2", "--method", "cash")
        local done_job, spared_before = run("enqueue", "remind", "--not-before", "2999-01-01").id, view(spared)
        local point = restored.last_index(c)

        run("cancel-event", "1")
        run("refund", repaid, "--method", "cash")
        o.repaid = repaid
        run("cancel", o.refunded)
        run("refund", o.refunded, "--method", "cash")
        o.resold = book("2", "l", "A1", "floor*2", "--method", "card", "--reference", "tx-1", "--code", "SPRING")
        run("cancel", o.part, "A3")
        o.split_off = run("split", o.split, "A5").orders[2].order
        run("swap", o.left, "A6", o.right, "A7")
        local void_code = code_of(o.given)
        run("give", o.given, "m")
        run("scan", code_of(o.scanned), "--event", "2")
        run("pay", o.paid, "--method", "transfer", "--reference", "bank-7")
        run("confirm", o.confirmed)
        run("set-code", "CARD-0002", "gift-card", "--amount", "5000")
        o.by_card = book("2", "n", "B1", "--code", "CARD-0002")
        o.by_two = book("2", "o", "B2", "--code", "CARD-0001", "--method", "cash")
        o.paying = run("hold", "2", "p", "B3", "--ttl", "20m").order
        local attempt = run("start-payment", o.paying, "--provider", "bank").payment
        run("set-payment", attempt, "--reference", "cs_1")
        run("jobs", "drop", done_job)
        local expected, codes = views(o), run "codes"

        local report = restored.restore(c, point, "--closed")
        assert.equal(2, report.events_closed)
        assert.equal("DENIED", select(2, c:call(1, "book", "2", "x", "B9")):match "^%u+")
        assert.equal(2, #restored.warnings(c))
        local result = run "carry-over"
        assert.same({ {}, { spared }, 1 }, { conflicts(result), result.left_out, result.finished_jobs })
        assert.same(expected, views(o))
        assert.same(spared_before, view(spared))
        assert.same(codes, run "codes")
        assert.equal(o.split_off, run("ticket", code_of(o.split_off)).order)
        assert.is_nil(c:json(1, "scan", void_code, "--event", "2"))
        assert.is_nil(c:json(1, "scan", code_of(o.scanned), "--event", "2"))

        local carried = views(o)
        assert.same({ 0, { spared } }, { run("carry-over").carried, run("carry-over").left_out })
        assert.same(carried, views(o))
        assert.equal(2, run("reopen-sales").opened)
        assert.same({}, restored.warnings(c))

        -- The copies behave like the originals.
        assert.equal("paid", run("settle", attempt, "1100", "EUR", "--reference", "pi_1").status)
        run("cancel", o.by_card)
        run("cancel", o.resold)
        local used = {}
        for _, code in ipairs(run "codes") do used[code.code] = code.used end
        assert.same({ ["CARD-0001"] = 700, ["CARD-0002"] = 100, SPRING = 0 }, used)
        c:stop(1)
        assert.equal(0, (c:run("check", c.data)))
    end)

    it("keeps each sale and cancellation in the books as it was, with its time", function()
        local function books()
            local all, names = {}, {} -- The numbers differ, so an entry is named by its position in its order.
            for _, entry in ipairs(run("ledger", "--limit", "1000")) do
                all[entry.order] = all[entry.order] or {}
                names[entry.entry] = ("%s %d"):format(entry.order, #all[entry.order] + 1)
                entry.undoes = entry.undoes and assert(names[entry.undoes])
                entry.entry, entry.payment, entry.recorded_at = nil, nil, nil
                table.insert(all[entry.order], entry)
            end
            local journal = {}
            for i, row in ipairs(run("journal", "--from", "2025-01-01", "--to", "2999-01-01")) do
                journal[i] = ("%d %s %s %s %s"):format(row.at, row.order, row.kind, row.text, row.gross)
            end
            table.sort(journal)
            return { all, journal, run("sales", "--from", "2025-01-01", "--by", "day"),
                run("tax", "--from", "2025-01-01", "--to", "2025-05-31"), run("tax", "--from", "2025-06-01"),
                run("takings", "--from", "2025-01-01", "--by", "event") }
        end
        local function book_in_may(...)
            return book("1", "a", "--method", "cash", "--booked-at", "2025-05-27T10:00Z", ...)
        end
        run("deploy-policy", TAXED)
        run("set-item", "wine", '{"name":"Wine","price":800,"currency":"EUR"}')
        local earlier, unpaid = book_in_may("A1", "A2"), book("1", "b", "A3", "--unpaid")
        local point = restored.last_index(c)
        local part, whole, moved = book_in_may("A4", "A5"), book_in_may "A6", book_in_may("A7", "A8", "A9")
        run("cancel", earlier, "A2")
        run("add-items", earlier, "wine")
        run("add-items", unpaid, "wine")
        run("cancel", unpaid)
        run("cancel", part, "A5")
        run("refund", part)
        run("cancel", whole)
        run("refund", whole)
        run("move", moved, "A7", "B7")
        run("cancel", run("split", moved, "A9").orders[2].order)
        run("correct-method", book("1", "c", "B1", "--method", "cash"), "card")
        local called_off = book("2", "d", "B1", "--method", "cash")
        run("cancel-event", "2")
        run("uncancel-event", "2")
        local expected = books()
        assert.is_string(expected[1][called_off][#expected[1][called_off]].undoes)

        restored.restore(c, point)
        process.wait_for("feature level 8", 30, function() return run("status").feature_level >= 8 end)
        assert.same({}, conflicts(run("carry-over", "--mistake", "none")))
        assert.same(expected, books())
        run("cancel", part)
        c:stop(1)
        assert.equal(0, (c:run("check", c.data)))
    end)

    it("starts from a backup, and spares the bookings of a removed event", function()
        run("set-code", "SPRING", "voucher", "--amount", "300")
        local spared, shared = book("1", "a", "A1"), book("2", "b", "A1", "A2", "--code", "SPRING")
        local basket = book("2", "c", "A3", "1:A3", "--method", "cash")
        local reserved = run("hold", "1", "d", "A4").order
        local backup = c.dir .. "/night.usher"
        assert.equal(0, (c:run("backup", backup)))
        local part = run("split", shared, "A2").orders[2].order
        run("cancel", shared)
        run("remove-event", "1", "--cancel-orders")
        run("set", "note/" .. part, '"aisle"')

        restored.restore(c, nil, backup)
        local result, left_out = run("carry-over", "--mistake", "none"), { spared, basket, reserved }
        table.sort(left_out)
        assert.same({ {}, left_out }, { conflicts(result), result.left_out })
        assert.same({ 2, 2 }, { run("event", "1").counts.booked, #run("order", basket).seats })
        assert.same({}, run("ledger", "--owed"))
        assert.same({ "aisle", 1 }, { run("get", "note/" .. part).value, run("codes")[1].used })
        run("cancel", part)
        assert.equal(0, run("codes")[1].used)
    end)

    it("lists conflicts until the operator has decided each", function()
        run("set-code", "ONCE", "voucher", "--amount", "300")
        local both, mistaken = book("2", "a", "A9", "--method", "cash"), book("2", "z", "A20")
        local point = restored.last_index(c)
        run("cancel", mistaken)
        local twice, moved = book("2", "b", "A1", "--method", "cash"), book("2", "c", "A2")
        local blocked, crowded = book("2", "d", "A3"), book("2", "e", "floor*3")
        book("2", "f", "A4", "--code", "ONCE")
        run("move", both, "A9", "A10")
        run("add-event", "3", HALL, "--currency", "EUR")
        local elsewhere = book("3", "g", "A1")
        run("set", "counter", "7")

        restored.restore(c, point)
        book("2", "h", "A1")
        local rival, standing = book("2", "i", "A2"), book("2", "j", "floor*2")
        run("block", "2", "A3")
        book("2", "k", "A5", "--code", "ONCE")
        run("cancel", both)
        local result = run "carry-over"
        assert.same({ [twice] = "seat-taken", [moved] = "seat-taken", [blocked] = "seat-taken", [crowded] = "rejected",
            [both] = "changed-here", [elsewhere] = "event-missing", ["code:ONCE"] = "code-overused", policy = "data" },
            conflicts(result))
        assert.same({ mistaken }, result.left_out)
        local count, named = table.unpack(restored.warnings(c))
        assert.equal("conflicts with the old cluster's later changes: 8", count)
        assert.matches("^used twice: seat %w+ of event", named)
        assert.is_nil(c:json(1, "order", twice))
        assert.truthy(select(2, c:call(1, "carry-over", "--refund", "policy")):find "^BADARG")
        assert.truthy(select(2, c:call(1, "carry-over", "--mistake", "1")):find "^BADARG")

        run("move", rival, "A2", "B2")
        run("unblock", "2", "A3")
        run("cancel", standing)
        run("add-event", "3", HALL, "--currency", "EUR")
        result = run("carry-over", "--refund", twice, "--keep", both, "--keep", "code:ONCE", "--take", "policy",
            "--take", mistaken)
        assert.same({ {}, {} }, { conflicts(result), result.left_out })
        assert.same({ {}, {} }, { conflicts(run "carry-over"), restored.warnings(c) })
        local statuses = {}
        for i, id in ipairs { twice, moved, blocked, crowded, both, elsewhere, mistaken } do
            statuses[i] = run("order", id).status
        end
        assert.same({ "cancelled", "booked", "booked", "booked", "cancelled", "booked", "cancelled" }, statuses)
        assert.equal(1100, run("order", twice).refund_owed)
        assert.equal(7, run("get", "counter").value)
    end)

    it("keeps people erased, in whichever cluster that happened", function()
        local function sell(name, seat)
            local address = name .. "@example.org"
            return run("sell", "2", name, seat, "--method", "cash", "--name", name, "--email", address).order
        end
        local orders = { sell("erased-there", "A1"), sell("erased-here", "A2") }
        local point = restored.last_index(c)
        run("cancel-event", "1")
        run("move", orders[2], "A2", "B2")
        orders[3], orders[4], orders[5] = sell("late-there", "A3"), sell("late-here", "A4"), sell("kept", "A5")
        run("forget", "erased-there")
        run("forget", "--email", "late-there@example.org")

        restored.restore(c, point)
        run("forget", "erased-here")
        run("forget", "--email", "late-here@example.org")
        assert.same({}, conflicts(run "carry-over"))
        for i = 1, 4 do
            local order = run("order", orders[i])
            assert.same({ "booked", "forgotten" }, { order.status, order.customer:match "^%l+" })
            assert.is_nil(json.encode(order):find "example")
        end
        assert.equal("B2", run("order", orders[2]).seats[1].seat)
        assert.equal("kept@example.org", run("order", orders[5]).contact.email)
    end)

    it("books a hold that has ended here, and uses its gift card and voucher once", function()
        run("set-code", "CARD-0001", "gift-card", "--amount", "500", "--yes")
        run("set-code", "ONCE", "voucher", "--amount", "300")
        local id = run("hold", "2", "a", "A1", "--code", "CARD-0001", "--code", "ONCE").order
        local point = restored.last_index(c)
        run("confirm", id, "--method", "cash")
        restored.restore(c, point)
        run("release", id)
        assert.same({}, conflicts(run "carry-over"))
        local order, codes = run("order", id), run "codes"
        assert.same({ "booked", 0, 500, 1 }, { order.status, order.balance, codes[1].used, codes[2].used })
    end)

    it("debits a gift card whose later payment was refunded in cash", function()
        run("set-code", "CARD-0001", "gift-card", "--amount", "5000")
        local point = restored.last_index(c)
        local id = book("2", "a", "A1", "--code", "CARD-0001")
        run("refund", id, "400", "--method", "card", "--reference", "r1")
        run("refund", id, "700", "--reference", "r2")
        assert.equal(400, run("codes")[1].used)
        restored.restore(c, point)
        assert.same({}, conflicts(run "carry-over"))
        assert.equal(400, run("codes")[1].used)
    end)

    it("brings a later count of the till back", function()
        local point = restored.last_index(c)
        local counts = run("close-till", "2025-05-01", "48250", "EUR").counts
        restored.restore(c, point)
        assert.same({}, conflicts(run "carry-over"))
        assert.same(counts, run("till-counts", "2025-05-01").counts)
    end)

    it("brings later transfers and disputes of an earlier payment back, and the count of a guest's changes", function()
        run("deploy-policy", [[return policy { price = function() return 1000 end, commands = {
            command { name = "changes", summary = "Count a change", args = { { "order", "order" } },
                run = function(tx, req)
                    local key = require("features.guests.records").changes_key(req.order.id)
                    local record = tx:get(key) or { order = req.order.id, changes = 0, fewest_tickets = 1 }
                    record.changes = record.changes + 1
                    tx:set(key, record)
                    return record
                end } } }]])
        local function pay(seat)
            local order = run("hold", "2", "a", seat).order
            local attempt = run("start-payment", order, "--provider", "transfer").payment
            run("set-payment", attempt, "--reference", "RF" .. seat)
            run("transfer-received", "RF" .. seat, "10.00")
            return attempt, order
        end
        local twice, order = pay "A1"
        local disputed, changed_here = pay "A2", pay "A3"
        local point = restored.last_index(c)
        run("transfer-received", "RFA1", "10.00", "--id", "2")
        run("changes", order)
        run("set-payment", disputed, "--data", '{"dispute":{"amount":1000,"since":1}}')
        run("set-payment", changed_here, "--data", '{"note":"old"}')
        restored.restore(c, point)
        run("set-payment", changed_here, "--data", '{"note":"new"}')
        assert.same({}, conflicts(run("carry-over", "--mistake", "none")))
        assert.same({ changes = 2, received = 2000, disputes = 1, note = "new" },
            { changes = run("changes", order).changes, received = run("payment", twice).received.amount,
                disputes = #run("payments", "--disputed"), note = run("payment", changed_here).data.note })
        assert.equal(2000, run("transfer-received", "RFA1", "10.00", "--id", "3").refund_owed)
    end)

    it("leaves out a cancellation whose refunds still wait, also for tickets that are offered for resale", function()
        for _, name in ipairs { "test-pay", "self-service" } do run("plugin", "install", "usher:" .. name, "--yes") end
        run("add-event", "3", '[{"row":"A","seats":4}]', "--currency", "EUR",
            "--attributes", '{"start":"2099-03-01T19:30Z"}')
        local function buy(name, ...) return book("3", name, "--method", "test-pay", "--reference", name, ...) end
        local o = { whole = buy("a", "A1"), part = buy("b", "A2", "2:A2"), plain = buy("c", "A3", "A4") }
        run("offer-tickets", o.whole, "all")
        run("offer-tickets", o.part, "3:A2")
        local point, expected = restored.last_index(c), views(o)
        run("cancel-event", "3")
        restored.restore(c, point)
        assert.same({}, conflicts(run "carry-over"))
        assert.same(expected, views(o))
        assert.same({}, run("jobs", "list", "test-pay/refund"))
    end)

    it("notes the giver of a ticket under the new number of the payment", function()
        run("plugin", "install", "usher:mail", "--yes")
        run("deploy-policy", [[return policy { price = function() return 1000 end, commands = {
            command { name = "noted", run = function(tx)
                local keys = json.list()
                for n = 1, 20 do keys[#keys + 1] = tx:get("\1plugin-data/mail/paid/" .. n) and "paid/" .. n or nil end
                return keys
            end } } }]])
        book("1", "a", "A1", "--method", "cash")
        local point = restored.last_index(c)
        local given = book("2", "b", "A1", "--method", "cash")
        run("give", given, "c")
        local function payment()
            for _, entry in ipairs(run("ledger", given)) do
                if entry.kind == "payment" then return ("paid/%d"):format(entry.entry) end
            end
        end
        local before = payment()
        assert.same({ before }, run "noted")
        restored.restore(c, point)
        book("1", "d", "A2", "--method", "cash") -- This takes the payment's number.
        assert.same({}, conflicts(run "carry-over"))
        assert.not_equal(before, payment())
        assert.same({ payment() }, run "noted")
    end)

    it("continues after the node is killed", function()
        local point, client = restored.last_index(c), assert(c:connect(1, 60))
        for i = 1, 600 do client:send("book", i <= 300 and "1" or "2", "buyer-" .. i, "A" .. (i - 1) % 300 + 1) end
        for _ = 1, 600 do assert(client:receive()) end
        client:close()
        local sales = run("takings")

        restored.restore(c, point)
        client = assert(c:connect(1, 60))
        client:send("carry-over")
        process.wait_for("the first orders", 60, function() return run("event", "1").counts.booked > 0 end)
        c:kill(1)
        client:close()
        c:start(1)
        restored.wait_ready(c)
        assert.same({}, conflicts(run "carry-over"))
        assert.same({ 300, 300 }, { run("event", "1").counts.booked, run("event", "2").counts.booked })
        assert.same(sales, run("takings"))
    end)
end)
