--- Tests stored orders of which one part is free (the method `comp`) and another is paid for, or is still to be paid.
local test = require "usher.test"

local POLICY = [[return policy { codes = {},
    price = function(_, _, place) return place.event.id == "dear" and 7000 or 5000 end,
    charges = { { text = "Fee", price = 200, per = "ticket", refundable = false } } }]]

local h

local function cards() return #h:grants "gift-cards $o" end

--- Checks the refund that is owed and the balance of an order.
local function has(owed, balance, name)
    local order = h:grants("order " .. (name or "$o"))
    assert.same({ owed, balance }, { order.refund_owed or 0, order.balance })
end

before_each(function()
    h = test.house { policy = POLICY, rows = { "A: ......" },
        events = { a = { currency = "EUR" }, b = { currency = "EUR" }, dear = { currency = "EUR" } } }
    h.accepts_comps = true
    h:play [[set-item cushion '{"name":"Cushion","price":500,"currency":"EUR"}'
        set-item card '{"name":"Gift card","minimum":1000,"currency":"EUR","gift_card":true}']]
end)

for name, call_off in pairs { ["a cancellation"] = "cancel $o a:A1 a:A2", ["a call-off"] = "cancel-orders a",
    ["a removal"] = "remove-event a --cancel-orders" } do
    describe(name .. " of free tickets", function()
        before_each(function() h:play "o = book a gus A1 A2 --method comp" end)

        it("refunds nothing of what was paid for a card", function()
            h:play("add-items $o card=10000 --method cash\n" .. call_off)
            has(0, 0)
            h:play "cancel $o"
            has(10000, 0)
        end)

        it("pays for no card and no item", function()
            h:play("add-items $o card=5000 cushion\n" .. call_off)
            has(0, 5500)
            assert.equal(0, cards())
        end)
    end)
end

it("never owes the refund of a comp, and records it only once", function()
    h:play [[o = book a gus A1 --method comp
        refund $o 100 --owed --reference R1
        refund $o 100 --owed --reference R1]]
    has(0, 100)
    h:refuses("refund $o 100 --owed --method cash", { code = "CONFLICT" })
    assert.equal(0, h:grants("cancel $o").settlement.hand_back)
end)

it("divides a discount on standing places between the paid one and the free one", function()
    h:play [[add-event club '{"rows":[],"areas":[{"name":"FLOOR","capacity":5}]}' --currency EUR
        o = book club ann FLOOR*1 --method card
        add-seats $o FLOOR*1 --method comp
        set-price $o 6400 --reason school]]
    has(2000, 0)
end)

describe("an order with a paid and a free ticket", function()
    before_each(function() h:play "o = book a ann A1 --method card\nadd-seats $o b:A1\npay $o --method comp" end)

    it("refunds the paid one, also after an undo", function()
        h:play "cancel-orders a"
        has(5200, 0)
        h:play "restore-event a\ncancel-orders b\nrestore-event b"
        has(0, 0)
        h:play "cancel $o a:A1"
        has(5000, 0)
    end)

    it("keeps no money for the fee of the free one", function()
        h:play "cancel $o"
        has(5000, 0)
    end)

    it("keeps the fee of the paid one in money after an undo", function()
        h:play "add-seats $o b:A2\npay $o --method cash\ncancel $o b:A2\nrefund $o\ncancel-orders b\nrestore-event b"
        h:play "cancel $o b:A1"
        has(0, 0)
    end)

    it("keeps them apart when they move", function()
        h:play "move $o a:A1 a:A5\nmove $o b:A1 a:A1\ncancel $o a:A1"
        has(0, 0)
        h:play "cancel $o"
        has(5000, 0)
    end)

    it("keeps them apart in a split", function()
        h:play "add-seats $o a:A2\npay $o --method cash\np = split $o a:A1 b:A1\ncancel $p b:A1"
        has(0, 0, "$p")
        h:play "cancel $p\ncancel $o"
        has(5000, 0, "$p")
        has(5000, 0)
    end)

    it("pays out its money only once", function()
        h:play "refund $o 5200 --method card --reference re_1\ncancel $o"
        has(0, 0)
    end)
end)

it("gives a ticket away that is added with the method comp, although an older one is unpaid", function()
    h:play "o = book a ann A1 --unpaid\nadd-seats $o b:A1 --method comp\npay $o --method cash\ncancel $o b:A1"
    has(0, 0)
end)

it("counts a comp for a part of one sale for whichever tickets remain", function()
    h:play "o = book a ann A1 A2 --unpaid\npay $o 5200 --method comp\ncancel $o A1"
    has(0, 0)
end)

describe("an upgrade", function()
    it("is refunded if it was paid for", function()
        h:play "o = book a ann A1 --method comp\nmove $o a:A1 dear:A1\npay $o --method cash\nmove $o dear:A1 a:A1"
        has(2000, 0)
    end)

    it("stays free after an undo, although another ticket's refund has paid a debt", function()
        h:play "o = book a ann A1 A2 --method cash\nmove $o a:A1 dear:A1\npay $o --method comp\nadd-seats $o b:A1"
        h:play "cancel-orders a\ncancel-orders dear\nrestore-event dear\ncancel $o b:A1"
        has(5000, 0)
    end)

    it("is not refunded if it was free", function()
        h:play "o = book a ann A1 --method cash\nmove $o a:A1 dear:A1\npay $o --method comp\nmove $o dear:A1 a:A1"
        has(0, 0)
    end)
end)

it("leaves the balance behind when a free ticket is split off", function()
    h:play "o = book a gus A1 A2 --method comp\nadd-items $o card=5000\np = split $o A1"
    has(0, 0, "$p")
    has(0, 5000)
    assert.equal(0, cards())
end)

it("refunds no card of a hold that releases a free ticket", function()
    h:play "o = hold a gus A1\npay $o --method comp\nadd-items $o card=5000\npay $o --method cash\nrelease $o A1"
    has(0, 0)
end)

it("restores the tickets of an order whose last item was taken back after a call-off", function()
    h:play [[o = book a bob A1 --method cash
        add-items $o cushion card=1000 --method cash
        cancel-orders a
        cancel-items $o cushion card
        restore-event a]]
    local order = h:grants("order $o", { status = "booked", price = 5200 })
    assert.same({ 1, 0, 0 }, { #order.seats, #(order.items or {}), cards() })
    has(1500, 0)
end)
