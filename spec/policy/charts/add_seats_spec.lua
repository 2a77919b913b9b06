--- Tests add-seats, with which an order gains seats or events.
local test = require "usher.test"

local function house(rules, more)
    return test.house { rows = { "A: ......", "B: ......" }, areas = { { name = "FLOOR", capacity = 4 } },
        now = "2026-05-01 08:00",
        events = { ["1"] = { currency = "EUR", attributes = { start = "2026-05-01 09:00" } },
            ["2"] = { currency = "EUR", attributes = { start = "2026-05-01 11:00" } },
            ["3"] = { currency = "EUR", attributes = { start = "2026-05-01 13:00" } } },
        policy = ([[local rules = require "usher.rules"
            return policy { price = rules.price_zones { default = { 1000, child = 400 } },
                rules = { %s }, %s }]]):format(rules or "", more or "") }
end

local function on_take(condition)
    return ([[rule { name = "sale", on = "take", check = function(tx, ask) return %s end }]]):format(condition)
end

local function tickets_of(order)
    local out = {}
    for i, place in ipairs(order.seats) do
        out[i] = ("%s:%s%s%s"):format(place.event, place.label, (place.count or 1) > 1 and "*" .. place.count or "",
            place.type and "=" .. place.type or "")
    end
    return table.concat(out, " ")
end

describe("add-seats", function()
    it("adds seats, standing places and other events to a booking", function()
        local h = house()
        h:play "o = book 1 ann A1 FLOOR*1"
        local order = h:grants("add-seats $o A2=child FLOOR*2 2:B1", { status = "booked", price = 5400 })
        assert.equal("1:A1 1:FLOOR*3 1:A2=child 2:B1", tickets_of(order))
        assert.equal("booked", h:status("B1", "2"))
    end)

    it("adds the same tickets at further events", function()
        local h = house()
        h:play "o = book 1 ann A1 A2=child FLOOR*2"
        assert.equal("1:A1 1:A2=child 1:FLOOR*2 2:A1 2:A2=child 2:FLOOR*2",
            tickets_of(h:grants "add-seats $o --same-at 2 --same-at 2"))
        h:grants("add-seats $o --same-at 2 --same-at 3", { price = 3 * 3400 })
        h:grants("add-seats $o --same-at 3", { already = true, price = 3 * 3400 })
        h:play "p = book 1 bob B1 2:B2"
        h:refuses("add-seats $p --same-at 3", { code = "CONFLICT" })
        h:grants [[add-event small "Z 1-2"]]
        h:refuses("add-seats $o --same-at small", { code = "NOTFOUND", seat = "A1" })
    end)

    it("adds all or nothing", function()
        local h = house()
        h:play "o = book 1 ann A1\nbook 3 bob A1"
        h:refuses("add-seats $o --same-at 2 --same-at 3", { code = "TAKEN" })
        h:refuses("add-seats $o A2 FLOOR*5", { code = "TAKEN" })
        h:refuses("add-seats $o A2 --price 1000", { code = "CONFLICT" })
        h:grants "close-event 2"
        h:refuses("add-seats $o A2 2:A2", { code = "DENIED" })
        assert.equal("1:A1", tickets_of(h:run "order $o"))
    end)

    it("rejects a request that is unclear, and an order that has ended", function()
        local h = house()
        h:play "o = book 1 ann A1\nheld = hold 1 bob B1"
        h:refuses("add-seats $o", { code = "BADARG" })
        h:refuses("add-seats $o A2 --same-at 2", { code = "BADARG" })
        h:refuses("add-seats $o A2 --reference r1", { code = "BADARG" })
        h:refuses("add-seats $o A1=child", { code = "CONFLICT", seat = "A1" })
        h:refuses("add-seats $o A1 --method cash", { code = "CONFLICT" })
        h:grants "cancel $o"
        h:refuses("add-seats $o A2", { code = "CONFLICT" })
        h:pass "1h"
        h:refuses("add-seats $held B2", { code = "EXPIRED" })
    end)

    it("bills only the new tickets, at today's price and without a second order fee", function()
        local h = house(nil, [[charges = { { text = "Fee", price = 150 } }, rulesets = { dear = {
            price = function() return 3000 end } }]])
        h:play "o = book 1 ann A1 --method card"
        h:grants "set-event 1 --rules dear"
        h:grants("add-seats $o A2", { price = 4150, paid = 1150, balance = 3000 })
        h:grants("add-seats $o A3 --method cash --reference r7 --price 7150", { paid = 4150, balance = 3000 })
        local tickets, fees = {}, 0
        for _, line in ipairs(h:run("bill $o").lines) do
            if line.kind == "ticket" then tickets[#tickets + 1] = line.gross else fees = fees + line.gross end
        end
        assert.same({ { 1000, 3000, 3000 }, 150 }, { tickets, fees })
        local ledger = h:run "ledger $o"
        local last = ledger[#ledger]
        assert.same({ "cash", "r7", 3000 }, { last.method, last.reference, last.amount })
    end)

    it("rejects the reference of an earlier payment", function()
        local h = house()
        h:play "o = book 1 ann A1 --method card --reference r1"
        h:refuses("add-seats $o A2 --method card --reference r1", { code = "CONFLICT", message = "already recorded" })
        h:grants("add-seats $o A2 --method card --reference r2", { paid = 2000 })
    end)

    it("keeps the expiry of a hold, and holds no seat for longer than a new hold could", function()
        local h = house(on_take [[ask.after == "held" and ask.expires_at ~= nil]])
        local ends = h:grants("hold 1 ann A1").expires_at
        h:pass "1m"
        local id = h:orders({ customer = "ann" })[1].id
        h:grants("add-seats " .. id .. " A2", { status = "held", expires_at = ends })
        h:refuses("add-seats " .. id .. " A3 --method cash", { code = "BADARG" })
        h:grants("extend " .. id .. " --until 2026-05-01T08:55")
        h:as({ access = "client" }):refuses("add-seats " .. id .. " A3", { code = "LIMIT" })
        h:grants("add-seats " .. id .. " A3", { status = "held", expires_at = h:grants("order " .. id).expires_at })
    end)

    it("runs the rules of a move once, and the hooks of a move", function()
        local h = house("rules.max_per_customer(2)", [[hooks = { reseat = function(tx) tx:set("moved", true) end }]])
        h:play "o = book 1 ann A1"
        assert.equal(1, #h:grants("add-seats $o A2 --dry-run").rules)
        h:grants "add-seats $o A2"
        h:refuses("add-seats $o A3", "max_per_customer")
        assert.is_true(h:run("get moved").value)
    end)

    it("serves no waiting customer with the order's own seats", function()
        local h = house(on_take "true")
        h:play "o = book 1 ann A1..A6 B1..B5\nbook 1 cid FLOOR*4\nwait 1 bob 2"
        h:grants "add-seats $o B6"
        assert.same({ {}, 1 }, { h:orders { customer = "bob" }, #h:run "waits 1" })
    end)
end)

describe("a request for taken seats at several events", function()
    it("is offered seats of the same category before any others", function()
        local h = test.house { rows = { "A small: .", "B large: .", "C small: .", "D large: ." }, events = { "1", "2" },
            policy = "return policy {}" }
        h:grants "book 2 ann B1"
        h:refuses("book 1 bob B1 2:B1", { code = "TAKEN", alternative = { "D1", "2:D1" } })
        h:grants "book 1 ann D1"
        assert.matches("^[AC]", select(2, h:run "book 1 bob B1 2:B1").alternative[1])
    end)
end)

describe("the explorer", function()
    it("tries add-seats", function()
        local report, findings = require("usher.house.explorer").run { depth = 2, walks = 0, policy = [[return policy {
            rules = { rule { name = "one", on = { "take", "reseat" },
                check = function(_, ask) return ask.size == 1 or ask.command == "add-seats" end } } }]] }
        assert.equal("one", findings[1].name)
        assert.matches("add-seats $1", report, 1, true)
    end)
end)

describe("a rule that is only on `take`", function()
    for name, condition in pairs {
        ["an order's size"] = "ask.size <= 3",
        ["a customer's tickets"] = "select(2, tx:count(ask.event, ask.customer)) + #ask.gains <= 3",
        ["an event's tickets"] = "ask.event.counts.booked + #ask.seats <= 3",
    } do
        it("limits " .. name .. " as it would in one purchase", function()
            local h = house(on_take(condition))
            h:play "o = book 1 ann A1 A2"
            h:grants "add-seats $o A3"
            h:refuses("add-seats $o A4", "sale")
            assert.equal("1:A1 1:A2 1:A3", tickets_of(h:run "order $o"))
        end)
    end

    it("ends the sale of each event, but not that of later ones", function()
        local h = house(on_take "tx.now < ask.event.start")
        h:play "o = book 1 ann A1"
        h:at "2026-05-01 10:00"
        h:refuses("add-seats $o A2", "sale")
        h:grants "add-seats $o --same-at 2"
    end)

    it("sees the order's other events, codes and metadata", function()
        local h = house(on_take [[#ask.all <= 2 and ask.codes.CLUB == true and ask.metadata == "{}"]])
        h:play "o = book 1 ann A1 --code CLUB --metadata {}"
        h:grants "add-seats $o --same-at 2"
        h:refuses("add-seats $o --same-at 3", "sale")
    end)

    it("judges each seat, appears in a dry run, and can be overridden", function()
        local h = house [[rule { name = "row", on = "take",
            seat = function(_, _, seat) return seat.row.name == "A" end }]]
        h:play "o = book 1 ann A1"
        assert.equal("row", h:grants("add-seats $o A2 --dry-run").rules[1].rule)
        h:refuses("add-seats $o B1", { rule = "row", seat = "B1" })
        h:as { staff_role = "manager" }:grants "add-seats $o B1 --override asked"
    end)

    it("can only observe, and cannot change the state", function()
        local h = house [[rule { name = "two", on = "take", observe = true,
            check = function(_, ask) return ask.size < 2 end }]]
        h:play "o = book 1 ann A1"
        h:grants "add-seats $o A2"
        assert.equal(1, #h:run "observed-samples two")
        h = house(on_take [[ask.size == 1 or tx:set("key", 1)]])
        h:play "o = book 1 ann A1"
        h:refuses("add-seats $o A2", { code = "INTERNAL" })
        assert.equal("booked", h:status "A1")
    end)
end)
