--- Tests the counter's commands for groups, deposits, notes, broken seats and the till.
local test = require "usher.test"

local function house(rows, rules)
    return test.house { rows = rows, user = { name = "mara", access = "operator" },
        policy = ([[local rules = require "usher.rules"
            return policy { price = function() return 1000 end, rules = { %s } }]]):format(rules or "") }
end

local function words(response)
    local list = {}
    for i, place in ipairs(response.seats) do list[i] = place.seat .. (place.type and "=" .. place.type or "") end
    return table.concat(list, " ")
end

describe("find-seats", function()
    local ROWS = { "A: ....|....", "B: ....|....", "C: ....|....", "D: ....|....", "E: wc......cw" }

    it("seats parties of every size in neighbouring rows, on ordinary seats that the rules allow", function()
        for _, rules in ipairs { "", "rules.no_orphans()" } do
            local h = house(ROWS, rules)
            for count = 1, 34 do
                local found = h:grants("find-seats 1 ann " .. count)
                local rows = ""
                for _, place in ipairs(found.seats) do
                    assert.is_nil(({ E1 = 1, E2 = 1, E9 = 1, E10 = 1 })[place.seat])
                    if rows:sub(-1) ~= place.seat:sub(1, 1) then rows = rows .. place.seat:sub(1, 1) end
                end
                assert.equal(count, #found.seats)
                assert.truthy(("ABCDE"):find(rows), rows)
                h:grants("cancel " .. h:grants("book 1 ann " .. words(found)).order)
            end
            h:refuses("find-seats 1 ann 39", { code = "TAKEN" })
        end
    end)

    it("keeps a wheelchair space with its companion seat and its party", function()
        local h = house(ROWS, "rules.accessible()")
        assert.equal("E3 E4 E1=wheelchair E2", words(h:grants "find-seats 1 ann 4 --wheelchairs 1"))
        h:grants "block 1 E2"
        assert.equal("E7 E8 E10=wheelchair E9", words(h:grants "find-seats 1 ann 4 --wheelchairs 1"))
        h:refuses("find-seats 1 ann 4 --wheelchairs 3", { code = "TAKEN" })
        h:refuses("find-seats 1 ann 1 --wheelchairs 2", { code = "BADARG" })
    end)

    it("avoids a seat that a rule keeps, and leaves a limit to the sale", function()
        local h = house(ROWS, [[rules.max_per_customer(30),
            rule { name = "camera", message = "no", seat = function(_, _, seat) return seat.label ~= "C1" end }]])
        h:grants("book 1 ann " .. words(h:grants "find-seats 1 ann 30"))
        h:refuses("book 1 ann " .. words(h:grants "find-seats 1 ann 2"), { code = "LIMIT", rule = "max_per_customer" })
    end)

    it("falls back to a standing area, and stays within its budget in a stadium", function()
        local h, rows = house(ROWS), {}
        h:grants [[add-chart club '{"sections":[],"areas":[{"name":"FLOOR","capacity":90}]}']]
        h:grants "add-event club club"
        assert.same({ { seat = "FLOOR", count = 60 } }, h:grants "find-seats club ann 60".seats)
        for i = 1, 1500 do rows[i] = ('{"row":"R%dx","seats":40}'):format(i) end
        h:grants(("add-chart bowl '[%s]'"):format(table.concat(rows, ",")))
        h:grants "add-event bowl bowl"
        assert.equal(900, #h:grants "find-seats bowl ann 900".seats)
    end)
end)

describe("a deposit", function()
    it("books a hold, leaves the rest due, and is recorded once", function()
        local h = house { "A: ...." }
        local collect = "collect " .. h:grants "hold 1 ann A1 A2".order
        h:refuses(collect .. " 2001 --of 2000 --method cash", { code = "BADARG" })
        local order = h:grants(collect .. " 500 --of 2000 --method cash")
        assert.same({ "booked", 500, 1500 }, { order.status, order.paid, order.balance })
        h:refuses(collect .. " 500 --of 2000 --method cash", { code = "CONFLICT" })
    end)
end)

describe("a note", function()
    it("is not shown with the order, and ends with a gift or an erasure", function()
        for _, ending in ipairs { "give %s bob", "forget ann" } do
            local h = house { "A: ...." }
            local id = h:grants "book 1 ann A1".order
            h:refuses(("add-note %s %s"):format(id, ("x"):rep(501)), { code = "BADARG" })
            h:grants(("add-note %s coach"):format(id))
            assert.equal("coach", h:grants("order-notes " .. id).notes[1].text)
            assert.is_nil(rawget(h:grants("order " .. id), "staff_notes"))
            h:grants(ending:format(id))
            assert.same({}, h:grants("order-notes " .. id).notes)
        end
    end)
end)

describe("withdraw-seat", function()
    it("moves a party together or not at all, and keeps the seat from the waiting list", function()
        local h = house { "A: ..x", "B: .#x" }
        local id = h:grants "book 1 ann A1 A2=child".order
        assert.same({ { event = "1", order = id } }, h:grants "withdraw-seat 1 A1".holders)
        h:grants "unblock 1 B2"
        assert.same({ "B1", "B2" }, h:grants "withdraw-seat 1 A1".holders[1].to)
        assert.equal("B1 B2=child", words(h:grants("order " .. id)))
        h:refuses("book 1 bob A1", { code = "TAKEN" })
        h:grants "withdraw-seat 1 A1 --undo"
        h:grants "book 1 bob A1"

        h = house { "A: ..", "B: .x" }
        h:grants "book 1 ann A1"
        h:grants "book 1 cy A2"
        h:grants "wait 1 bob 2"
        assert.equal(1, h:grants "withdraw-seat 1 A1".dates)
        assert.equal("blocked", h:grants "seats 1".taken.A1)
    end)

    it("moves a wheelchair user to another wheelchair space, with the companion", function()
        local h = house { "A: wc........cw" }
        h:grants "book 1 ann A1..A10"
        assert.same({ "A12", "A11" }, h:grants "withdraw-seat 1 A2".holders[1].to)
    end)

    it("keeps a house seat from going on sale, and leaves other blocks alone", function()
        local h = house { "A: .#" }
        h:grants [[set-event 1 --attributes '{"start":"2027-01-01T19:00:00Z"}']]
        h:grants "keep-house-seats 1 A1 --release 2h"
        h:grants "withdraw-seat 1 A1"
        h:grants "release-house-seats 1"
        h:grants "withdraw-seat 1 A2 --undo"
        assert.same({ A1 = "blocked", A2 = "blocked" }, h:grants "seats 1".taken)
    end)
end)

describe("close-till", function()
    it("keeps every count, and rejects impossible ones", function()
        local h = house { "A: ." }
        for _, rest in ipairs { "2025-02-30 1 EUR", "soon 1 EUR", "2999-01-01 1 EUR", "2025-05-01 1 euro" } do
            h:refuses("close-till " .. rest, { code = "BADARG" })
        end
        h:grants "close-till 2025-05-01 100 EUR"
        assert.equal(2, #h:grants "close-till 2025-05-01 200 EUR --own".counts)
    end)
end)
