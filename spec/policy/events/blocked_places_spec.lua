--- Standing places can be blocked and kept as house seats, as seats can.
local test = require "usher.test"

local DATE = { attributes = { start = "2026-01-02T20:00Z" } }

local function new_house(options)
    options = options or {}
    return test.house { policy = options.policy or "return policy {}",
        rows = { "A: .." }, areas = { FLOOR = options.capacity or 10 }, events = { ["1"] = DATE } }
end

--- Returns the numbers of free places, of blocked ones, and of the house seats among those.
local function counts(house)
    local area, kept = house:grants "event 1".areas[1], house:grants "house-seats 1"[1]
    return { area.free, area.blocked or 0, kept and kept.count or 0 }
end

describe("blocked standing places", function()
    it("are not sold, and go to the waiting list when they are unblocked", function()
        local house = new_house()
        assert.same({ { event = "1", seat = "FLOOR", count = 3 } }, house:grants "block 1 FLOOR*3".seats)
        house:grants "block 1 A1 A2 FLOOR*1"
        house:refuses("book 1 ann FLOOR*7", { code = "TAKEN", reason = "area_full", values = { left = 6 } })
        house:grants "book 1 ann FLOOR*6"
        house:refuses("block 1 FLOOR*1", { code = "TAKEN" })
        assert.same({ free = 0, held = 0, booked = 6, blocked = 4 }, house:grants "events"[1].area_counts)
        assert.same(house:grants "event 1".areas, house:grants "seats 1".areas)
        house:grants "wait 1 bob 2"
        house:refuses("unblock 1 FLOOR*5", { code = "CONFLICT" })
        house:grants "unblock 1 FLOOR*3"
        assert.equal("held", assert(house:order "bob").status)
        assert.same({ 1, 1, 0 }, counts(house))
    end)

    it("count against the limit of an area that may be overbooked", function()
        local house = new_house { policy = [[local rules = require "usher.rules"
            return policy { rules = { rules.overbook { FLOOR = 120 } } }]] }
        house:grants "block 1 FLOOR*4"
        house:refuses("book 1 ann FLOOR*9", { code = "LIMIT" })
        house:grants "book 1 ann FLOOR*8"
        house:grants "split $ann FLOOR*7"
    end)

    it("need room in a new chart", function()
        local house = new_house()
        house:grants "block 1 FLOOR*4"
        house:grants [[add-chart small '{"areas":[{"name":"FLOOR","capacity":3}]}']]
        house:refuses("set-event 1 --chart small", { code = "CONFLICT" })
        house:grants "unblock 1 FLOOR*2"
        house:grants "set-event 1 --chart small"
        assert.same({ 1, 2, 0 }, counts(house))
    end)

    it("come back with a removed event, however many they are", function()
        local house = new_house { capacity = 5000 }
        for _ = 1, 2 do
            house:grants "block 1 FLOOR*600"
            house:grants "keep-house-seats 1 FLOOR*550 --release 2h"
        end
        house:grants "book 1 ann A1"
        house:grants "remove-event 1 --cancel-orders"
        house:grants("restore-event 1", { restored = true })
        assert.same({ 2700, 2300, 1100 }, counts(house))
    end)
end)

describe("standing house seats", function()
    local house
    before_each(function()
        house = new_house()
        house:grants "block 1 FLOOR*2"
        house:grants("keep-house-seats 1 FLOOR*3 --release 2h", { count = 3 })
    end)

    it("go on sale before the start, without the other blocked places", function()
        house:advance "1h"
        assert.same({ 5, 5, 3 }, counts(house))
        house:advance "2d"
        assert.same({ 8, 2, 0 }, counts(house))
    end)

    it("are added as far as there is room, and released in part", function()
        local kept = house:grants("keep-house-seats 1 FLOOR*7 --release 1h", { count = 5 })
        assert.same({ { event = "1", seats = { "FLOOR*2" } } }, kept.skipped)
        house:grants("release-house-seats 1 FLOOR*3", { count = 3 })
        assert.same({ 3, 7, 5 }, counts(house))
        house:grants("release-house-seats 1", { count = 5 })
        assert.same({ 8, 2, 0 }, counts(house))
    end)

    it("are unblocked last, and do not include places that are blocked later", function()
        house:grants "unblock 1 FLOOR*4"
        house:grants "block 1 FLOOR*5"
        assert.same({ 4, 6, 1 }, counts(house))
    end)
end)
