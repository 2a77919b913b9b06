-- Tests that `event-totals` follows every change, although it counts only the bookings that have changed.
local test = require "usher.test"

describe("an event's totals", function()
    local house
    local function expect(bookings, tickets, admitted, paid)
        local totals = house:grants("event-totals e",
            { bookings = bookings, tickets = tickets, admitted = admitted, paid = paid })
        assert.is_nil(totals.after)
    end

    before_each(function()
        house = test.house { policy = "return policy { price = function() return 100 end }", rows = { "A: .." } }
        house:grants { "add-event", "e", "A 1-600; B 1-600", "--currency", "EUR" }
    end)

    it("follow payments, check-ins and cancellations", function()
        expect(0, 0, 0, 0)
        local order = house:grants("book e ann A1 A2 A3 --method card").order
        expect(1, 3, 0, 300)
        house:grants { "scan", house:grants { "tickets", order }.tickets[2].code }
        house:grants { "admit", order, "A1", "--dry-run" }
        expect(1, 3, 1, 300)
        assert.equal(1, house:grants("admissions e")[1].admitted)
        house:grants { "admit", order, "A1" }
        house:grants { "cancel", order, "A3" }
        expect(1, 2, 2, 200)
        house:grants { "admit", order, "--undo" }
        expect(1, 2, 0, 200)
        assert.same({}, house:grants "admissions e")
        house:grants { "cancel", order }
        expect(0, 0, 0, 0)
    end)

    it("need pages only for the first count of a large event", function()
        local order
        for seat = 1, 600 do
            order = house:grants("book e ann --method card A" .. seat).order
            house:grants("book e bob --method card B" .. seat)
        end
        local first = house:grants("event-totals e", { bookings = 1000 })
        house:grants("event-totals e --after " .. first.after, { bookings = 200 })
        house:grants { "admit", order }
        expect(1200, 1200, 1, 120000)
    end)
end)
