--- Tests baskets of several holds, order metadata, transfers between customers, and the purchase history of an order.
local test = require "usher.test"

local PRICED = [[
    return policy {
        price = require("usher.rules").price_zones { default = { 1000, child = 400 } },
        charges = { { text = "Booking fee", per = "ticket", price = 100, refundable = false } },
        rules = { require("usher.rules").max_per_customer(4) },
    }]]

local function house(text)
    return test.house { policy = text or PRICED, rows = { "A: ........", "B: ........" }, areas = { LAWN = 9 },
        events = { "1", "2" } }
end

describe("a basket", function()
    it("adds seats to a hold without changing its ID or expiry", function()
        local h = house()
        local first = h:grants "hold 1 ann A1 LAWN*1"
        local order = h:grants "set-seats $ann A2=child LAWN*1 --add"
        assert.equal(first.order, order.order)
        assert.equal(first.expires_at, order.expires_at)
        assert.same({ { event = "1", seat = "A1" }, { event = "1", seat = "LAWN", count = 2 },
            { event = "1", seat = "A2", type = "child" } }, order.seats)
        assert.equal(3 * 1000 + 400 + 4 * 100, order.price)
    end)

    it("confirms all of its holds or none", function()
        local h = house()
        h:play "a = hold 1 ann A1\nb = hold 2 ann B1 B2\nc = hold 1 ann A5"
        h:refuses("confirm $a $b $c --price 1", { code = "CONFLICT", message = "the order costs 4400, not 1" })
        assert.equal("held", h:order("a").status)
        h:refuses("confirm $a $b $a", { code = "BADARG" })
        local answer = h:grants "confirm $a $b $c --price 4400"
        assert.equal(4400, answer.price)
        for i, name in ipairs { "a", "b", "c" } do
            assert.equal("booked", h:order(name).status)
            assert.equal(h.named[name], answer.orders[i].order)
        end
        assert.is_true(h:grants("confirm $a $b $c").already)
    end)

    it("is not confirmed if one of its holds has expired", function()
        local h = house()
        h:play "a = hold 1 ann A1\nb = hold 2 ann B1 --ttl 1m"
        h:pass "2m"
        h:refuses("confirm $a $b", { code = "EXPIRED" })
        assert.equal("held", h:order("a").status)
    end)
end)

describe("an order's metadata", function()
    it("is replaced by --metadata and updated by --merge", function()
        local h = house()
        h:run { "hold", "1", "ann", "A1", "--metadata", '{"a":1,"b":{"c":2}}' }
        assert.same({ a = 1, b = 3 }, h:run({ "confirm", "$ann", "--merge", '{"b":3}' }).metadata)
        assert.same({ a = 1, b = 3, d = 4 }, h:run({ "set-order", "$ann", "--merge", '{"d":4}' }).metadata)
        assert.same({ b = 3, d = 4 }, h:run({ "set-order", "$ann", "--merge", '{"a":null}' }).metadata)
        assert.same({ e = 5 }, h:run({ "set-order", "$ann", "--metadata", '{"e":5}' }).metadata)
        h:refuses("set-order $ann", { code = "BADARG" })
        h:refuses({ "set-order", "$ann", "--merge", "{}" }, { code = "BADARG" })
        h:refuses({ "set-order", "$ann", "--merge", "{}", "--metadata", "{}" }, { code = "BADARG" })
    end)
end)

describe("give", function()
    it("changes the order's customer and nothing else", function()
        local h = house()
        local before = h:grants "book 1 guest-1 A1 A2=child"
        local after = h:grants "give $guest-1 ann"
        assert.equal("ann", after.customer)
        after.customer, before.customer, after.index, before.index = nil, nil, nil, nil
        before.settlement = nil -- It describes the sale, not the order.
        assert.same(before, after)
        assert.same({}, h:run "my-orders guest-1")
        assert.equal(before.order, h:run("my-orders ann")[1].order)
        assert.is_true(h:grants("give $guest-1 ann").already)
    end)

    it("counts the order toward the new customer's limits", function()
        local h = house()
        h:grants "book 1 ann A1 A2 A3"
        h:grants "book 1 bob B1 B2"
        h:refuses("give $bob ann", "max_per_customer")
        h:grants "give $bob carl"
        h:grants "book 1 bob B3 B4 B5 B6"
        h:refuses("give $bob carl", "max_per_customer")
    end)

    it("runs the rules for give, and passes the previous customer to the hook", function()
        local h = house [[
            local resale = rule {
                name = "resale", on = { "give" },
                check = function(_, ask)
                    if ask.order.status ~= "booked" then return nil, { message = "only bookings are resold" } end
                    return ask.customer ~= ask.order.customer
                end,
            }
            return policy {
                rules = { resale },
                hooks = { give = function(tx, order, gone, from)
                    tx:emit("given", { from = from, to = order.customer, gone = #gone })
                    if order.customer == "scalper" then deny "not to them" end
                end },
            }]]
        h:grants "hold 1 ann A1"
        h:refuses("give $ann bob", "resale")
        h:grants "confirm $ann"
        h:refuses("give $ann scalper", { code = "DENIED", message = "not to them" })
        assert.equal("ann", h:order("ann").customer)
        h:grants "give $ann bob"
        assert.same({ { name = "given", data = { from = "ann", to = "bob", gone = 0 } } }, h:emitted())
    end)

    it("rejects an order that has ended", function()
        local h = house()
        h:grants "hold 1 ann A1"
        h:grants "release $ann"
        h:refuses("give $ann bob", { code = "CONFLICT" })
    end)
end)

describe("an order's purchase history", function()
    it("keeps the booking time through moves and splits", function()
        local h = house()
        local bought = h.now
        h:grants "book 1 ann A1 A2 A3"
        assert.equal(bought, h:order("ann").booked_at)
        h:pass "1h"
        h:grants "move $ann A1 B1"
        assert.equal(bought, h:order("ann").booked_at)
        h:pass "1h"
        h:grants "split $ann A2"
        for _, order in ipairs(h:run "my-orders ann") do assert.equal(bought, order.booked_at) end
        h:grants "hold 1 bob B5"
        assert.is_nil(h:order("bob").booked_at)
        h:pass "1m"
        h:grants "confirm $bob"
        assert.equal(h.now, h:order("bob").booked_at)
    end)

    it("records each refund, excluding non-refundable fees", function()
        local h = house()
        h:grants "book 1 ann A1 A2=child A3"
        h:pass "1h"
        local order = h:grants "cancel $ann A2=child"
        assert.same({ { at = h.now, price = 400, kept = 100,
            seats = { { event = "1", seat = "A2", type = "child" } } } }, order.refunds)
        assert.equal(2200, order.price)
        order = h:grants "cancel $ann"
        assert.equal("cancelled", order.status)
        assert.same({ at = h.now, price = 2000, kept = 200 }, order.refunds[2])
        assert.equal(h.now - 3600000, order.booked_at)
    end)

    it("keeps refunds with the original order after a split", function()
        local h = house()
        h:grants "book 1 ann A1 A2 A3"
        h:grants "cancel $ann A1"
        local orders = h:grants("split $ann A2").orders
        assert.equal(1000, orders[1].refunds[1].price)
        assert.same({}, orders[2].refunds)
    end)

    it("has no refunds for a hold or a free booking", function()
        local h = house()
        h:grants "hold 1 ann A1 A2"
        assert.same({}, h:grants("cancel $ann A1").refunds)
        assert.same({}, h:grants("cancel $ann").refunds)
        local free = house "return policy {}"
        free:grants "book 1 ann A1 A2"
        assert.same({}, free:grants("cancel $ann A1").refunds)
    end)
end)
