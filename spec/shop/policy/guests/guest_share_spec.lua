--- Tests what `web.guests` counts toward the share of an address, and how it continues the clocks of holds.
local test = require "usher.test"

local MINUTE_MS = 60000
local OVER, USED_UP = { code = "LIMIT", rule = "guest_share" }, { code = "LIMIT", rule = "guest_clock" }
local POLICY = [[
local function pair(tx, req)
    return tx:hold { customer = req.to or req.customer, seats = tx:best { event = req.event, count = 2 } }
end
local function reserving(name, run)
    return command { name = name, args = { { "event", "event" }, { "customer", "customer" } },
        options = { to = "string" },
        guest = { args = { "event", "to" }, customer = "customer", reserves = true }, run = run }
end
return policy {
    late_confirm = true,
    price = function(_, _, place) return place.event.id == "free" and 0 or 1000 end,
    commands = {
        reserving("pair", pair),
        reserving("quiet-pair", function(tx, req) return { ok = pair(tx, req) ~= nil } end),
        command { name = "rebook", args = { { "order", "order" }, { "event", "event" } },
            guest = { args = { "order", "event" }, order = "order" },
            run = function(tx, req) return tx:move(req.order, { req.event:seat "B60" }) end },
        command { name = "records", read = "local",
            run = function(tx) return { count = #tx:keys "\1guests/" } end },
    },
}]]

local house, guests

local function open(rows, areas)
    guests = 0
    house = test.house { policy = POLICY, rows = rows, areas = areas, now = "2030-01-01 10:00",
        events = { ["1"] = { attributes = { start = "2030-01-10 20:00" } }, ["2"] = {}, free = {} } }
end

--- Returns a guest with a new cookie. In the guest's command lines, ME is the guest's customer ID.
local function guest(address)
    guests = guests + 1
    local customer = "guest-" .. guests
    local view = house:as { guest = customer, address = address or "home" }
    return {
        grants = function(line, want) return view:grants((line:gsub("ME", customer)), want) end,
        refuses = function(line, want) return view:refuses((line:gsub("ME", customer)), want) end,
    }
end

local function minutes_left(order) return (order.expires_at - house.now) / MINUTE_MS end

describe("the share of an address", function()
    before_each(function() open { "A: " .. ("."):rep(60), "B: " .. ("."):rep(60) } end)

    it("is a quarter of each event, and does not affect other addresses or other users", function()
        for _ = 1, 3 do guest().grants "best 1 ME 10" end
        guest().refuses("hold 1 ME B60", OVER)
        guest().refuses("best 1,2 ME 1", OVER)
        guest().grants "best 2 ME 30"
        guest("away").grants "best 1 ME 30"
        house:grants "best 1 ann 50 --split"
    end)

    it("grows to the size of a group whose code the guest has", function()
        house:deploy((POLICY:gsub("late_confirm = true,", "codes = {},")))
        house:play "set-code SCHOOL access --group-size 40 --unlimited\nset-code FAN access --unlimited"
        guest().refuses("best 1 ME 35 --code FAN", OVER)
        guest().refuses("best 1 ME 41 --code SCHOOL", OVER)
        local teacher = guest()
        teacher.grants(("set-seats %s A1..A40"):format(teacher.grants "best 1 ME 35 --code SCHOOL".order))
    end)

    it("is exact for an address with many orders", function()
        local ann = guest()
        local order = ann.grants("best 1 ME 1").order
        for _ = 2, 30 do guest().grants "best 1 ME 1" end
        guest().refuses("best 1 ME 1", OVER)
        ann.grants("release " .. order)
        guest().refuses("best 1 ME 2", OVER)
        guest().grants "best 1 ME 1"
    end)

    it("is at least 12 seats, and includes standing places", function()
        open { "A: " .. ("."):rep(20) }
        guest().grants "best 1 ME 12"
        guest().refuses("best 1 ME 1", OVER)
        open({ "A: " .. ("."):rep(20) }, { FLOOR = 80 })
        guest().grants "hold 1 ME FLOOR*24 A1"
        guest().refuses("hold 1 ME FLOOR*1", OVER)
    end)

    it("limits every command that reserves seats", function()
        local ann, bob = guest(), guest()
        local late = bob.grants("hold 1 ME B59").order
        house:pass "11m"
        local order = ann.grants("best 1 ME 30").order
        for _, line in ipairs { "hold 1 ME B60", "best 1 ME 1", "book 1 ME B60", "wait 1 ME 1", "confirm " .. late,
            "pair 1 ME", "quiet-pair 1 ME", "pair 1 ME --to friend" } do
            bob.refuses(line, OVER)
        end
        ann.refuses(("set-seats %s A1..A31"):format(order), OVER)
        ann.grants(("set-seats %s B1..B30"):format(order))
        ann.grants("confirm " .. order)
    end)

    it("limits a move of an unpaid booking from another event", function()
        guest().grants "best 1 ME 30"
        local ann = guest()
        local order = ann.grants("book 2 ME A1").order
        ann.refuses(("rebook %s 1"):format(order), OVER)
        house:grants(("pay %s --method cash"):format(order))
        ann.grants(("rebook %s 1"):format(order))
    end)

    it("is freed by releases, expiry and payments, but not by booking", function()
        local ann = guest()
        local order = ann.grants("hold 1 ME A1..A30").order
        ann.grants(("release %s A30"):format(order))
        guest().grants "hold 1 ME B1"
        ann.grants("confirm " .. order)
        house:pass "11m"
        guest().grants "book 1 ME B2"
        guest().refuses("hold 1 ME B3", OVER)
        house:grants(("pay %s 1000 --method cash"):format(order))
        guest().refuses("hold 1 ME B3", OVER)
        house:grants(("pay %s --method cash"):format(order))
        guest().grants "hold 1 ME B3..B31"
    end)

    it("counts free bookings, unless another client confirms them", function()
        house:grants("confirm " .. guest().grants("hold free ME A1..A30").order)
        guest().grants "book free ME B1..B30"
        guest().refuses("book free ME B31", OVER)
        local order = guest("away").grants("hold free ME B31").order
        house:as { guest = "guest-" .. guests, address = "home" }:refuses("confirm " .. order, OVER)
    end)

    it("counts waiting list entries and the holds that they lead to", function()
        local sold = house:grants("book 1 ann A1..A60 B1..B60").order
        local ann = guest()
        ann.grants "wait 1 ME 20"
        ann.grants("wait 1 ME 20", { already = true })
        guest().refuses("wait 1 ME 11", OVER)
        local bob = guest()
        bob.grants "wait 1 ME 10"
        bob.grants "unwait 1 ME"
        house:grants("cancel " .. sold)
        assert.equal(20, house:count("held", "1"))
        guest().refuses("best 1 ME 11", OVER)
        guest().grants "best 1 ME 10"
    end)

    it("leaves no records behind, and stores none without the setting", function()
        house:as { guest = "ann" }:grants "hold 1 ann B60"
        house:grants("records", { count = 0 })
        guest().grants "hold 1 ME A1 A2"
        guest().grants "book 1 ME A3"
        guest().grants "book 2 ME A3"
        for i = 1, 10 do guest("address" .. i).grants "best free ME 12" end
        house:pass "10m"
        for _, step in ipairs { { "10m", 2 }, { "10d", 1 }, { "80d", 0 } } do
            house:pass(step[1])
            for _ = 1, 3 do house:pass "1m" end
            house:grants("records", { count = step[2] })
        end
    end)
end)

describe("the clock of a hold", function()
    before_each(function() open({ "A: " .. ("."):rep(20) }, { FLOOR = 20 }) end)

    --- Holds `seats` with a new cookie for some minutes, and then releases them.
    local function hold_for(seats, minutes)
        local one = guest()
        local order = one.grants("hold 1 ME " .. seats)
        house:pass(minutes .. "m")
        if minutes_left(order) > 0 then one.grants("release " .. order.order) end
    end

    it("continues when the address holds a seat again", function()
        hold_for("A1 A2", 4)
        assert.equal(6, minutes_left(guest().grants "hold 1 ME A2 A3"))
        assert.equal(10, minutes_left(guest().grants "hold 1 ME A4"))
        assert.equal(10, minutes_left(guest("away").grants "hold 1 ME A1"))
    end)

    it("runs for at most a minute while the seat is free, and is forgotten after hold_ttl", function()
        hold_for("A1 A2", 1)
        house:pass "8m"
        assert.equal(8, minutes_left(guest().grants "hold 1 ME A1"))
        house:pass "2m"
        assert.equal(10, minutes_left(guest().grants "hold 1 ME A2"))
    end)

    it("ends at hold_max, after which best chooses other seats and booking is still possible", function()
        local seat = house:grants("best 1 ann 1 --dry-run").seats[1].seat
        for _ = 1, 2 do hold_for(seat, 10) end
        hold_for(seat, 5)
        local ann = guest()
        local order = ann.grants("hold 1 ME " .. seat)
        assert.equal(5, minutes_left(order))
        assert.equal(5, minutes_left(ann.grants("extend " .. order.order)))
        house:pass "5m"
        guest().refuses("hold 1 ME " .. seat, USED_UP)
        guest().grants(("book 1 ME %s --dry-run"):format(seat))
        assert.not_equal(seat, guest().grants("best 1 ME 1").seats[1].seat)
        house:pass "10m"
        assert.equal(10, minutes_left(guest().grants("hold 1 ME " .. seat)))
    end)

    it("follows a seat that is moved between holds", function()
        local ann = guest()
        local first = ann.grants("hold 1 ME A1 A2").order
        for _ = 1, 2 do
            house:pass "8m"
            ann.grants("extend " .. first)
        end
        house:pass "8m"
        ann.grants(("set-seats %s A2"):format(first))
        local bob = guest()
        local second = bob.grants("hold 1 ME A5").order
        assert.equal(6, minutes_left(bob.grants(("set-seats %s A5 A1"):format(second))))
    end)

    it("continues for standing places of the same guest, or once the address has used its whole share", function()
        local ann = guest()
        local order = ann.grants("hold 1 ME FLOOR*2").order
        house:pass "4m"
        ann.grants("release " .. order)
        order = ann.grants "hold 1 ME FLOOR*2"
        assert.equal(6, minutes_left(order))
        assert.equal(10, minutes_left(guest().grants "hold 1 ME FLOOR*8"))
        assert.equal(6, minutes_left(guest().grants "hold 1 ME FLOOR*2"))
    end)

    it("ends for standing places that an address holds with fresh cookies", function()
        for _ = 1, 3 do hold_for("FLOOR*12", 10) end
        guest().refuses("hold 1 ME FLOOR*1", USED_UP)
        house:pass "10m"
        guest().grants "hold 1 ME FLOOR*12"
    end)
end)
