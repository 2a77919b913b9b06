local test = require "usher.test"

describe("season tickets", function()
    local house
    before_each(function()
        house = test.house { policy = "policy.lua", rows = { "A: ......" }, events = { "2026", "2027" },
            now = "2027-04-01" }
        house:play "a = book 2026 ann A1 A2=junior\nb = book 2026 bob A3"
        assert.equal(2, house:grants("renewals 2026 2027 --until 2027-06-01").held)
    end)

    local function customer_of(label) return house:event("2027").by_label[label].customer end

    it("are held for their previous owners at this season's price", function()
        house:refuses("book 2027 cid A1", { code = "TAKEN" })
        local order = house:run("my-orders ann --event 2027")[1]
        assert.equal(65000, order.price)
        house:grants("confirm " .. order.order, { status = "booked" })
        assert.equal(0, house:run("renewals 2026 2027 --until 2027-06-01").held) -- Repeating the command is harmless.
    end)

    it("go to the waiting list after the deadline", function()
        house:grants("confirm " .. house:run("my-orders ann --event 2027")[1].order)
        house:grants "book 2027 dan A4 A5 A6"
        house:grants "wait 2027 cid 1"
        house:at "2027-05-31 23:00"
        assert.equal("bob", customer_of "A3")
        house:at "2027-06-01"
        assert.same({ "ann", "cid" }, { customer_of "A1", customer_of "A3" })
    end)
end)
