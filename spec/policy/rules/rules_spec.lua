-- Tests every rule of usher.rules with the real VM and store. Invalid parameters are tested in
-- spec/unit/rules/rules_spec.lua, and the four modes of no_orphans also in tests/unit/policy/test_rules.c.
local test = require "usher.test"

local HALL = { "A stalls: ....|......", "B circle: .........." }

-- Returns a fixture whose policy has the given rules. `options` are passed to test.house.
local function house(rules, options)
    local given = { policy = ([[
        local rules = require "usher.rules"
        return policy { name = "spec", hold_ttl = "15m", hold_max = "2h", rules = { %s } }]]):format(rules) }
    for key, value in pairs(options or {}) do given[key] = value end
    given.rows = given.rows or (not given.charts and HALL or nil)
    return test.house(given)
end

-- A seating plan with three sections.
local SECTIONS = [[{"sections":[{"name":"stalls","rows":[{"name":"A","seats":10}]},
    {"name":"circle","rows":[{"name":"B","seats":10}]},{"name":"balcony","rows":[{"name":"C","seats":10}]}]}]]

local BOX = { user = { roles = { "box-office" } } }

describe("max_per_customer", function()
    it("counts live holds and bookings per event, including standing places", function()
        local h = house("rules.max_per_customer(3)", { areas = { FLOOR = 20 }, events = { "1", "2" } })
        h:grants "hold 1 ann A1 A2"
        h:refuses("book 1 ann FLOOR*2", { code = "LIMIT", rule = "max_per_customer", hint = "1 more" })
        h:grants "book 1 ann FLOOR*1"
        h:refuses("hold 1 ann B1", { hint = "release or cancel a seat" })
        h:grants "hold 2 ann B1"
        h:pass "16m"
        h:grants "book 1 ann B1 B2"
    end)

    it("counts only the given category", function()
        local h = house('rules.max_per_customer(1, { category = "circle" })')
        h:grants "book 1 ann A1 A2 A3"
        h:grants "book 1 ann B1"
        h:refuses("book 1 ann B2", "max_per_customer")
        h:grants "book 1 ann A5"
    end)

    it("allows a move at the limit, and rejects a swap that exceeds it", function()
        local h = house("rules.max_per_customer(2)", { events = { "1", "2" } })
        h:play "o = book 1 ann A1 A2\np = book 1 bob A3\nq = book 2 ann A1\nr = book 2 bob A2"
        h:grants "move $o A1 B5"
        h:grants "swap $o A2 $p A3"
        h:refuses("swap $q 2:A1 $p 1:A2", { rule = "max_per_customer", message = "2 are taken already" })
        h:grants "swap $q 2:A1 $r 2:A2"
    end)

    it("lets a customer over the limit move seats, but not add any", function()
        local h = house('rules.max_per_customer(2, { exempt = { "box-office" } })', { events = { "1", "2" } })
        h:grants("book 1 club A1 A2 A3 2:A1", BOX)
        h:play "p = book 1 bob B1"
        h:grants "move $club 1:A3 1:A4"
        h:grants "swap $club 1:A4 $p 1:B1"
        h:refuses("move $club 2:A1 1:B5", "max_per_customer")
        h:grants "move $club 1:A1 2:A2"
    end)

    it("lets a customer over the limit move out of the limited category, but not into it", function()
        local h = house('rules.max_per_customer(1, { category = "circle", exempt = { "box-office" } })')
        h:grants("book 1 club B1 B2 A1", BOX)
        h:grants "move $club B2 B3"
        h:grants "move $club B3 A2"
        h:refuses("move $club A1 B5", "max_per_customer")
    end)

    it("reports the exempting role in a dry run", function()
        local h = house('rules.max_per_customer(1, { exempt = { "box-office", "agent" } }), rules.party { max = 3 }')
        local desk = { user = { roles = { "box-office" } } }
        assert.same({ { rule = "max_per_customer", event = "1", ok = true, exempt = "box-office" },
            { rule = "party", event = "1", ok = true } }, h:says("hold 1 ann A1 A2", desk))
        local said = h:says("hold 1 ann A1 A2 A3 A4", desk)
        assert.same({ "box-office", false }, { said[1].exempt, said[2].ok })
        assert.is_nil(h:says("hold 1 ann A1")[1].exempt)
        local _, story = pcall(h.grants, h, "hold 1 ann A1 A2 A3 A4", desk)
        assert.truthy(tostring(story):find("ok   max_per_customer: exempt (box-office)", 1, true), story)
    end)

    it("exempts a role", function()
        local h = house('rules.max_per_customer(1, { exempt = { "box-office" } })')
        h:refuses("book 1 ann A1 A2", "max_per_customer")
        h:grants("book 1 ann A1 A2", BOX)
    end)
end)

describe("party", function()
    it("enforces min, max and step", function()
        local h = house "rules.party { min = 2, max = 6, step = 2 }"
        h:refuses("book 1 ann A1", { rule = "party", message = "too small", hint = "at least 2" })
        h:refuses("book 1 ann B1..B8", { message = "too large" })
        h:refuses("book 1 ann B1..B3", { hint = "multiple of 2" })
        h:grants "book 1 ann A1 A2"
    end)

    it("allows a hold of any size with at = confirm", function()
        local h = house 'rules.party { min = 2, at = "confirm" }'
        h:play "o = hold 1 ann A1"
        h:refuses("confirm $o", { rule = "party" })
        h:refuses("book 1 bob B1", { rule = "party" })
        h:grants "book 1 bob B1 B2"
        h:play "p = hold 1 cid A3 A4"
        h:grants "confirm $p"
    end)

    it("evaluates a hold again at confirmation, after a release or split", function()
        local h = house "rules.party { min = 2 }"
        h:play "o = hold 1 ann A1 A2 A3\nrelease $o A3"
        h:grants "confirm $o"
        h:play "p = hold 1 bob B1 B2\nrelease $p B2"
        h:refuses("confirm $p", { rule = "party", message = "of 1 is too small", hint = "release" })
        h:play "q = hold 1 cid B3 B4\nsplit $q B4"
        h:refuses("confirm $q", "party")
    end)

    it("cannot be bypassed by moving places to another event", function()
        local h = house("rules.party { min = 2, max = 4, step = 2 }", { events = { "1", "2" } })
        h:play "o = book 1 ann A1..A4 2:A1 2:A2\np = book 1 bob B1 B2\nq = book 2 cid B1 B2"
        h:refuses("move $p B1 2:B3", { rule = "party", message = "of 1 is too small" })
        h:refuses("move $o 1:A1 2:A3", "party")
        h:refuses("swap $p 1:B1 $q 2:B1", "party")
        h:grants "move $o 1:A1 2:A3 1:A2 2:A4"
        h:refuses("move $o 1:A3 2:B9 1:A4 2:B10", { rule = "party", message = "too large" })
        h:grants "cancel $p B1"
        h:grants "move $p B2 B5" -- The size does not change.
    end)

    it("lets a hold move to any size with at = confirm, but not a booking", function()
        local h = house('rules.party { min = 2, at = "confirm" }', { events = { "1", "2" } })
        h:play "o = hold 1 ann A1 A2\np = book 1 bob B1 B2"
        h:grants "move $o 1:A1 2:A1"
        h:refuses("move $p 1:B1 2:B1", "party")
    end)
end)

describe("occupancy", function()
    it("limits the occupied places, including standing places", function()
        local h = house("rules.occupancy { seats = 4 }", { areas = { FLOOR = 20 } })
        h:grants "hold 1 ann A1 A2"
        h:grants "book 1 bob FLOOR*1"
        h:refuses("book 1 cid B1 B2", { rule = "occupancy", code = "LIMIT", hint = "1 more" })
        h:grants "book 1 cid B1"
        h:refuses("book 1 dan B2", { message = "4 are taken" })
        h:grants "move $cid B1 B9"
        h:pass "16m"
        h:grants "book 1 dan B2"
    end)

    it("rounds a percentage down", function()
        local h = house "rules.occupancy { percent = 19 }" -- 19 percent of 20 seats rounds down to 3.
        h:grants "book 1 ann A1 A2 A3"
        h:refuses("book 1 bob B1", "occupancy")
    end)
end)

describe("hold_cap", function()
    it("counts held places but not booked ones", function()
        local h = house "rules.hold_cap(2)"
        h:grants "book 1 ann A1 A2 A3"
        h:grants "hold 1 ann B1 B2"
        h:refuses("hold 1 ann B3", { rule = "hold_cap", code = "LIMIT" })
        h:grants "book 1 ann B3"
        h:grants "confirm $ann" -- $ann is the newest order, which is already booked.
        h:pass "16m"
        h:grants "hold 1 ann B5 B6"
    end)

    it("lets a customer over the cap move seats, but not add any", function()
        local h = house('rules.hold_cap(2, { exempt = { "box-office" } })', { events = { "1", "2" } })
        h:grants("hold 1 club A1 A2 A3 2:A1", BOX)
        h:grants "move $club 1:A3 1:A4"
        h:refuses("move $club 2:A1 1:B5", "hold_cap")
    end)

    it("does not apply to `best --book`", function()
        local h = house "rules.hold_cap(2)"
        h:grants "best 1 ann 3 --book"
        h:refuses("best 1 ann 3", { code = "LIMIT" })
        h:grants "best 1 ann 2"
    end)
end)

describe("rehold", function()
    it("reads none of an agency's orders for other seats", function()
        local h = test.house { rows = { "A: " .. ("."):rep(900) }, policy = [[return policy {
            rules = { require("usher.rules").rehold { cooldown = "10m" } },
            commands = { command { name = "cost", args = { { "event", "event" } }, run = function(tx, req)
                local ask = { verb = "take", customer = "agency", seats = { req.event:seat "A900" }, hold = "1s" }
                return { share = tx:cost_of(function() for _ = 1, 20 do assert(tx:judge(ask)) end end) }
            end } } }]] }
        local alone = h:grants "cost 1".share
        for seat = 1, 400 do
            h:grants(("book 1 agency A%d"):format(seat))
            h:grants { "release", h:grants(("hold 1 agency A%d"):format(400 + seat)).order }
        end
        assert.is_true(alone > 0 and h:grants "cost 1".share < 2 * alone)
        h:refuses("hold 1 agency A401", "rehold")
    end)

    it("stops a customer from holding a released seat again until the cooldown has passed", function()
        local h = house 'rules.rehold { cooldown = "10m" }'
        h:play "o = hold 1 ann A1 A2"
        h:grants "release $o"
        h:refuses("hold 1 ann A2 A3", { rule = "rehold", seat = "A2", code = "LIMIT" })
        h:grants "hold 1 bob A2 A3"
        h:grants "hold 1 ann B1"
        h:grants "book 1 ann A1"
        h:pass "9m"
        h:refuses("hold 1 ann A4 A1", { code = "TAKEN" })
        h:grants "cancel-seat 1 A1"
        h:pass "1m"
        h:grants "hold 1 ann A1"
    end)

    it("remembers a seat that a hold has given up in any other way", function()
        for _, line in ipairs { "set-seats $o A2 A3", "move $o A1 A3", "cancel $o A1", "cancel $o" } do
            local h = house 'rules.rehold { cooldown = "10m" }'
            h:play("o = hold 1 ann A1 A2 --ttl 30m\n" .. line)
            h:refuses("hold 1 ann A1", "rehold")
            h:pass "10m"
            h:grants "hold 1 ann A1"
        end
    end)

    it("lets a hold take its own seat again, and a customer that of a cancelled booking", function()
        local h = house 'rules.rehold { cooldown = "10m" }'
        h:play "o = hold 1 ann A1\nset-seats $o A2\nset-seats $o A1\nb = book 1 ann A4\ncancel $b\nhold 1 ann A4"
    end)

    it("counts the cooldown from the time when the hold expired", function()
        local h = house 'rules.rehold { cooldown = "10m" }'
        h:grants "hold 1 ann A1 --ttl 5m"
        assert.equal(1, h:pass "5m")
        h:pass "599s" -- Until a second before minute 15.
        h:refuses("hold 1 ann A1", "rehold")
        h:pass "1s"
        h:grants "hold 1 ann A1"
    end)

    it("allows holding a seat again only within its lifetime", function()
        local h = house 'rules.rehold { cooldown = "10m", lifetime = "30m" }'
        h:grants "hold 1 ann A1 --ttl 10m"
        h:pass "11m"
        h:grants "hold 1 ann A1 --ttl 10m" -- Until minute 21.
        h:pass "11m"
        h:refuses("hold 1 ann A1 --ttl 10m", { rule = "rehold", hint = "--ttl" }) -- It would end at minute 32.
        h:grants "hold 1 ann A1 --ttl 8m" -- Until exactly minute 30.
        h:pass "8m"
        h:refuses("hold 1 ann A1 --ttl 1m", "rehold")
        h:pass "10m"
        h:grants "hold 1 ann A1 --ttl 10m"
    end)

    it("applies the lifetime to extensions", function()
        local h = house('rules.rehold { cooldown = "5m", lifetime = "15m" }')
        h:grants "hold 1 ann A1 --ttl 8m"
        h:pass "8m"
        h:play "o = hold 1 ann A1 --ttl 7m" -- Until minute 15.
        h:pass "6m" -- This exceeds the cooldown, but the seat was held throughout.
        h:refuses("extend $o --ttl 9m", { rule = "rehold", seat = "A1", code = "LIMIT", hint = "at most 60 s" })
        h:grants "extend $o --ttl 1m"
        h:play "p = hold 1 ann A3 --ttl 1m"
        h:grants "extend $p --ttl 29m" -- This is the first hold of A3, so only hold_max applies.
    end)

    it("applies to a seat that was released from a hold that is still live", function()
        local h = house 'rules.rehold { cooldown = "10m" }'
        h:play "o = hold 1 ann A1 A2 A3"
        h:grants("release $o A1", { status = "held", seats = "A2 A3" })
        h:refuses("hold 1 ann A1", { rule = "rehold", seat = "A1" })
        h:grants "cancel-seat 1 A2"
        h:refuses("hold 1 ann A2", { rule = "rehold", seat = "A2" })
        h:grants "hold 1 bob A1"
        assert.equal("held", h:order("o").status)
        h:pass "10m"
        h:grants "hold 1 ann A2"
    end)

    it("checks more than 1,000 orders of one customer", function()
        local h = house('rules.rehold { cooldown = "10m" }', { areas = { FLOOR = 20 } })
        for _ = 1, 1000 do
            h:run "hold 1 ann FLOOR*1"
            h:run "release $ann"
        end
        h:grants "hold 1 ann A1"
        h:grants "release $ann"
        h:refuses("hold 1 ann A1", { rule = "rehold", seat = "A1" })
    end)
end)

describe("best with the rehold rule", function()
    it("skips a seat that cannot be held for the requested time", function()
        local h = house 'rules.rehold { cooldown = "10m", lifetime = "30m" }'
        local first = h:grants "best 1 ann 1 --ttl 10m".seats[1].seat
        h:pass "11m"
        assert.equal(first, h:grants "best 1 ann 1 --ttl 10m".seats[1].seat) -- Until minute 21.
        h:pass "11m"
        assert.not_equal(first, h:grants "best 1 ann 1 --ttl 10m".seats[1].seat) -- It would end at minute 32.
    end)
end)

describe("no_orphans", function()
    it("lets a wheelchair space or a companion seat remain alone", function()
        local h = test.house { rows = { "A: ww", "B: wc", "C: c..." },
            policy = 'return policy { rules = { require("usher.rules").no_orphans() }, best = { orphans = false } }' }
        h:grants "book 1 ann A1"
        h:grants "book 1 bob B1"
        h:refuses("book 1 cat C2 C3", { seat = "C4" })
        h:grants "book 1 cat C2..C4"
    end)

    it("rejects leaving any single seat by default", function()
        local h = house "rules.no_orphans()"
        h:refuses("book 1 ann A2", { rule = "no_orphans", seat = "A1" })
        h:refuses("book 1 ann A3", { seat = "A4" }) -- The seat across the aisle is not a neighbor.
        h:grants "book 1 ann A1 A2"
        h:refuses("book 1 bob B2..B10", { seat = "B1" })
    end)

    it("allows a single seat at an aisle or a row's end with aisles = true", function()
        local h = house "rules.no_orphans { aisles = true }"
        h:grants "book 1 ann A2" -- Leaves A1, at the end of the row.
        h:grants "book 1 bob A6" -- Leaves A5, next to the aisle.
        h:refuses("book 1 cid B3 B5", { seat = "B4" })
    end)

    it("allows an unavoidable single seat with feasible = event", function()
        local h = house('rules.no_orphans { feasible = "event" }', { rows = { "A: ...", "B: ...." } })
        h:refuses("book 1 ann A1 A2", { seat = "A3", alternative = { "B1", "B2" } })
        h:grants "book 1 ann B1..B4"
        h:grants "book 1 bob A1 A2"
    end)

    it("looks for alternatives only in the same section with feasible = block", function()
        local h = house('rules.no_orphans { feasible = "block" }', { charts = { house = [[{"sections":[
            {"name":"s","rows":[{"name":"A","seats":3}]},{"name":"t","rows":[{"name":"B","seats":4}]}]}]] } })
        h:grants "book 1 ann A1 A2" -- Both A1-A2 and A2-A3 leave a single seat.
        h:refuses("book 1 bob B2 B3", { rule = "no_orphans" })
    end)

    it("treats an order's seats as one party, and ignores seats that were already isolated", function()
        local h = house("rules.no_orphans()", { rows = { "A: x.x.......x" } })
        h:grants "book 1 ann A4 A5"
        h:refuses("book 1 bob A7", { seat = "A6" })
        h:grants "book 1 bob A2"
    end)

    it("checks the seats that a move vacates", function()
        local h = house("rules.no_orphans()", { rows = { "A: ....", "B: ......" } })
        h:play "o = book 1 ann A1 A2\np = book 1 bob A3 A4"
        h:refuses("move $o A2 B1", { rule = "no_orphans", seat = "A2" })
        h:grants "move $o A1 B1 A2 B2"
        h:grants "swap $o B1 $p A3"
    end)

    it("ignores already isolated seats in a swap", function()
        local h = house("rules.no_orphans()", { rows = { "A: ...." } })
        h:play "o = book 1 ann A1 A2\np = book 1 bob A3 A4"
        h:grants "cancel $o A2"
        h:grants "swap $o A1 $p A3"
    end)
end)

describe("adjacent", function()
    it("requires one block of adjacent seats, or at most `split` blocks", function()
        local h = house "rules.adjacent()"
        h:grants "book 1 ann A2 A1 A3"
        h:refuses("book 1 bob A4 A5", { rule = "adjacent", seat = "A5", alternative = { "A5", "A6" } })
        h:refuses("book 1 bob B1 B3", { seat = "B3" })
        local two = house "rules.adjacent { split = 2 }"
        two:grants "book 1 bob A4 A5"
        two:refuses("book 1 cid A1 B1 B3", { message = "more than 2 blocks" })
    end)
end)

describe("adjacent, at confirm", function()
    it("evaluates the seats that remain in the hold", function()
        local h = house "rules.adjacent()"
        h:play "o = hold 1 ann A1 A2 A3\nrelease $o A2"
        h:refuses("confirm $o", { rule = "adjacent", seat = "A3" })
        h:grants "release $o A3"
        h:grants "confirm $o"
    end)
end)

describe("distance", function()
    it("allows exactly the minimum distance along a row", function()
        local h = house "rules.distance(3, { same_row = true })"
        h:grants "book 1 ann B4"
        h:refuses("book 1 bob B6", { rule = "distance", seat = "B6" })
        h:grants "book 1 bob B7"
        h:grants "book 1 cid A4" -- This is another row.
        h:refuses("book 1 dan A5", "distance") -- An aisle adds no distance.
    end)

    it("ignores the customer's own seats and blocked ones", function()
        local h = house("rules.distance(2, { same_row = true })", { rows = { "A: .....#.." } })
        h:grants "book 1 ann A1 A2"
        h:grants "book 1 ann A3"
        h:grants "book 1 bob A7"
        h:refuses("book 1 bob A4", "distance")
    end)

    it("measures across rows, using the chart's coordinates if it has any", function()
        local h = house "rules.distance(2)"
        h:grants "book 1 ann A4"
        h:refuses("book 1 bob B5", "distance") -- The distance is 1.41.
        h:grants "book 1 bob B6" -- The distance is 2.24.
        local xy = house("rules.distance(1.5)", { charts = { house = [[{"rows":[{"name":"A","seats":[
            {"label":"A1","x":1,"y":1},{"label":"A2","x":2.5,"y":1},{"label":"A3","x":3.9,"y":1}]}]}]] } })
        xy:grants "book 1 ann A1"
        xy:grants "book 1 bob A2"
        xy:refuses("book 1 cid A3", "distance")
    end)
end)

describe("accessible", function()
    local ROWS = { "A: wccc..", "B: ......" }

    it("reserves accessible seats for wheelchair tickets, and companion seats for their companions", function()
        local h = house("rules.accessible { companions = 2 }", { rows = ROWS })
        h:refuses("book 1 ann A1", { rule = "accessible", seat = "A1", hint = "A1=wheelchair" })
        h:refuses("book 1 ann A2", { seat = "A2", message = "companions" })
        h:refuses("book 1 ann A1=wheelchair A2 A3 A4", { rule = "accessible" })
        h:grants "book 1 ann A1=wheelchair A2 A3"
        h:grants "book 1 bob A5 A6"
    end)

    it("rejects confirming companions after the wheelchair seat was released", function()
        local h = house("rules.accessible { companions = 3 }", { rows = ROWS })
        h:play "o = hold 1 ann A1=wheelchair A2 A3 A4\nrelease $o A1"
        h:refuses("confirm $o", { rule = "accessible", message = "companions" })
        h:grants "release $o A2 A3 A4"
        h:play "p = hold 1 bob A1=wheelchair A2"
        h:grants "confirm $p"
    end)

    it("opens in stages before the event starts", function()
        local h = house([[rules.accessible { release = { companion = "-48h", accessible = "-2h" } }]], { rows = ROWS,
            now = "2026-05-01 12:00", events = { ["1"] = { attributes = { start = "2026-05-04 20:00" } } } })
        h:refuses("book 1 ann A2", "accessible")
        h:at "2026-05-02 20:00"
        h:grants "book 1 ann A2"
        h:refuses("book 1 bob A1", "accessible")
        h:at "2026-05-04 18:00"
        h:grants "book 1 bob A1"
    end)

    it("reports an event that has no start time", function()
        local h = house([[rules.accessible { release = { accessible = "-2h" } }]], { rows = ROWS })
        h:refuses("book 1 ann A1", { code = "CONFLICT", hint = "set-event" })
        h:grants "book 1 ann B1"
    end)

    it("makes best skip reserved seats", function()
        local h = house("rules.accessible()", { rows = { "A: wc", "B: .." } })
        h:grants("best 1 ann 2", { seats = "B1 B2" })
        h:refuses("best 1 bob 2", { rule = "accessible", code = "DENIED" })
    end)
end)

describe("channels", function()
    it("opens seats, ranges, sections and categories by key, role and time", function()
        local h = house([[rules.channels {
            { keys = { "ACME" }, seats = { "A1", "A5..A7" }, release = "2026-05-02" },
            { roles = { "box-office" }, categories = { "circle" } },
            { keys = { "PRESS" }, seats = { "A1" } } }]], { now = "2026-05-01" })
        h:refuses("book 1 ann A1", { rule = "channels", seat = "A1", hint = "--code" })
        for _, seat in ipairs { "A5", "A6", "A7" } do
            h:refuses("book 1 ann A4 " .. seat, { seat = seat })
        end
        h:grants "book 1 ann A4"
        h:grants "book 1 ann A1 --code PRESS"
        h:grants "book 1 ann A6 --code ACME"
        h:refuses("book 1 bob B1 --code ACME", { seat = "B1" })
        h:grants("book 1 bob B1", BOX)
        h:at "2026-05-02"
        h:grants "book 1 cid A5 A7"
    end)

    it("reserves areas by name and by category", function()
        local h = house([[rules.channels {
            { keys = { "FAN" }, categories = { "standing" }, release = "2026-05-02" },
            { roles = { "box-office" }, seats = { "PIT" } } }]], { now = "2026-05-01",
            areas = { { name = "FLOOR", category = "standing", capacity = 9 }, { name = "PIT", capacity = 9 } } })
        h:refuses("book 1 ann A1 FLOOR*2", { rule = "channels", seat = "FLOOR", hint = "--code",
            message = "FLOOR is reserved for another sales channel" })
        h:refuses("best 1 ann 2 --category standing", "channels")
        h:refuses("book 1 ann PIT*1 --code FAN", { rule = "channels", seat = "PIT" })
        h:grants "book 1 ann A1 FLOOR*2 --code FAN"
        h:grants("book 1 bob PIT*1", BOX)
        h:grants "wait 1 cid 1 --category standing"
        assert.is_nil(h:order "cid")
        h:at "2026-05-02"
        h:grants "best 1 dan 2 --category standing"
        h:grants "move $dan FLOOR*1 A2"
        h:refuses("move $dan A2 PIT*1", "channels")
    end)

    it("restricts best and move unless they have the code", function()
        local h = house [[rules.channels { { keys = { "K" }, categories = { "stalls" } } }]]
        h:grants("best 1 ann 2", { seats = "B5 B6" })
        h:grants("best 1 bob 2 --code K", { seats = "A5 A6" })
        h:refuses("move $ann B5 A1", "channels")
        h:grants "move $ann B5 A1 --code K"
    end)
end)

describe("window", function()
    it("sells from the start time until just before the end time", function()
        local h = house([[rules.window { from = "-2d", to = "-1h" }]], { now = "2026-05-01",
            events = { ["1"] = { attributes = { start = "2026-05-10 20:00" } } } })
        h:refuses("book 1 ann A1", { rule = "window", message = "not begun" })
        h:at "2026-05-08 20:00"
        h:grants "book 1 ann A1"
        h:at "2026-05-10 19:00"
        h:refuses("book 1 ann A2", { message = "ended" })
    end)

    it("accepts each code from its own time, and needs none after the presale", function()
        local h = house([[rules.window { to = "2026-05-03", codes = { GOLD = "2026-05-01", FAN = "2026-05-02" } }]],
            { now = "2026-04-30" })
        h:refuses("book 1 ann A1 --code GOLD", "window")
        h:at "2026-05-01"
        h:grants "book 1 ann A1 --code GOLD"
        h:refuses("book 1 bob A2 --code FAN", "window")
        h:at "2026-05-02"
        h:grants "book 1 bob A2 --code FAN"
        h:refuses("book 1 cid A3", { hint = "--code" })
        h:at "2026-05-03"
        h:grants "book 1 cid A3"
    end)
end)

describe("whole_tables", function()
    local TABLES = { charts = { house = [[{"rows":[{"name":"T","seats":[
        {"label":"T1a","table":"T1"},{"label":"T1b","table":"T1"},{"label":"T1c","table":"T1"},
        {"label":"T2a","table":"T2"},{"label":"T2b","table":"T2"},{"label":"bar"}]}]}]] } }

    it("sells tables whole, except shared ones", function()
        local h = house('rules.whole_tables { shared = { "T2" } }', TABLES)
        h:refuses("book 1 ann T1a T1b", { rule = "whole_tables", alternative = { "T1a", "T1b", "T1c" } })
        h:grants "book 1 ann T1a T1b T1c"
        h:grants "book 1 bob T2b"
        h:grants "book 1 bob bar"
    end)

    it("rejects confirming a table that was partly released", function()
        local h = house("rules.whole_tables()", TABLES)
        h:play "o = hold 1 ann T1a T1b T1c T2a T2b\nrelease $o T1b"
        h:refuses("confirm $o", { rule = "whole_tables", message = "T1", hint = "release" })
        h:grants "release $o T1a T1c"
        h:grants "confirm $o"
    end)

    it("names the seats that complete a second table", function()
        local h = house("rules.whole_tables()", TABLES)
        h:play "o = hold 1 ann T1a T1b T1c"
        assert.equal("T2a T2b", h:refuses("set-seats $o T1a T1b T1c T2b", "whole_tables").values.labels)
    end)

    it("seats nobody else at a table that is partly booked", function()
        local h = house('rules.whole_tables { exempt = "boss" }', TABLES)
        h:as { roles = { "boss" } }:grants "book 1 ann T1a"
        h:refuses("book 1 bob T1b T1c", "whole_tables")
    end)

    it("tells apart tables that have one name in two sections of a plan", function()
        local h = house("rules.whole_tables()", { charts = { house =
            "section,table,seats\nDiana,1,1-2\nDiana,2,1-2\nEagle,1,1-4\nEagle,Diana 1,1-2\n" } })
        h:grants "book 1 ann Diana-1-1 Diana-1-2"
        assert.equal("Eagle 1", h:refuses("book 1 bob Eagle-1-1", "whole_tables").values.table)
        assert.equal("2", h:refuses("book 1 bob Diana-2-1", "whole_tables").values.table)
    end)

    it("rejects a move that leaves part of a table", function()
        local h = house("rules.whole_tables()", TABLES)
        h:play "o = book 1 ann T2a T2b"
        h:refuses("move $o T2a bar", "whole_tables")
    end)
end)

describe("section_order", function()
    it("opens the next section when the previous one reaches the percentage", function()
        local h = house("rules.section_order { at = 80 }", { charts = { house = SECTIONS } })
        h:grants "book 1 ann A1..A7"
        h:refuses("book 1 bob B1", { rule = "section_order", seat = "B1" })
        h:grants "book 1 bob A8"
        h:grants "book 1 bob B1"
        h:refuses("book 1 bob C1", "section_order")
    end)

    it("opens the next section for a party that does not fit into the previous one", function()
        local h = house("rules.section_order { at = 100 }", { charts = { house = SECTIONS } })
        h:grants "book 1 ann A1..A8"
        h:refuses("book 1 bob B1 B2", "section_order")
        h:grants "book 1 bob B1 B2 B3"
        h:grants("best 1 cid 4", { seats = "B4 B5 B6 B7" })
        h:grants("best 1 cid 2", { seats = "A9 A10" })
    end)

    it("follows the given order and leaves unlisted sections open", function()
        local h = house('rules.section_order { at = 50, sections = { "balcony", "stalls" } }',
            { charts = { house = SECTIONS } })
        h:refuses("book 1 ann A1", "section_order")
        h:grants "book 1 ann B1"
        h:grants "book 1 ann C1..C5"
        h:grants "book 1 ann A1"
    end)
end)

describe("overbook", function()
    it("lets only the listed areas exceed their capacity, up to the percentage", function()
        local h = house("rules.overbook { ECONOMY = 110 }", { areas = { ECONOMY = 10, BUSINESS = 2 } })
        h:grants "book 1 ann ECONOMY*10"
        h:refuses("book 1 bob ECONOMY*2", { rule = "overbook", code = "LIMIT", hint = "1 more" })
        h:grants "book 1 bob ECONOMY*1"
        h:refuses("book 1 cid ECONOMY*1", { message = "11 are taken" })
        h:refuses("book 1 cid BUSINESS*3", { rule = "overbook" })
        h:grants "book 1 cid BUSINESS*2"
        h:grants "cancel $ann ECONOMY*1"
        h:grants "book 1 dan ECONOMY*1"
    end)

    it("counts the numbered seats of an area's category with seats = true", function()
        local h = house("rules.overbook({ E = 110 }, { seats = true })", { rows = { "1 economy: ....", "2: .." },
            areas = { { name = "E", category = "economy", capacity = 10 } } })
        h:play "o = book 1 ann E*8"
        h:grants "book 1 bob 11 12"
        h:refuses("book 1 cid E*2", { rule = "overbook", message = "10 are taken", hint = "1 more" })
        h:grants "move $o E*1 13" -- The number of passengers does not change.
        h:grants "book 1 cid E*1"
        h:refuses("book 1 dan 14", { rule = "overbook", message = "11 are taken" })
        h:grants "book 1 dan 21"
    end)

    it("applies the same limit to a move into the area", function()
        local h = house("rules.overbook { E = 150 }", { areas = { E = 2, B = 2 } })
        h:grants "book 1 ann E*2"
        h:play "o = book 1 bob B*2"
        h:grants "move $o B*1 E*1"
        h:refuses("move $o B*1 E*1", "overbook")
    end)
end)

describe("a move of an order of several events", function()
    local START = { ["1"] = { attributes = { start = "2026-05-01 20:00" } },
        ["2"] = { attributes = { start = "2026-05-03 20:00" } } }

    it("is evaluated only at the events that it changes", function()
        local h = house('rules.window { to = "-0s" }', { events = START, now = "2026-05-01" })
        h:play "o = book 1 ann A1 2:A1\np = book 2 bob B1"
        h:at "2026-05-01 21:00"
        h:grants "move $o 2:A1 2:A2"
        h:grants "swap $o 2:A2 $p 2:B1"
        h:refuses("move $o 1:A1 1:A2", "window")
        h:refuses("move $o 2:B1 1:A2", "window")
    end)

    it("is evaluated where only a ticket type changes, and where a swap only removes a seat", function()
        local h = house("rules.accessible()", { rows = { "A: w...", "B: w..." }, events = { "1", "2" } })
        h:play "o = book 1 ann 1:A2 2:A1=wheelchair"
        h:refuses("move $o 2:A1 2:A1=adult", { rule = "accessible", seat = "A1" })
        h = house('rules.window { to = "-0s" }', { events = START, now = "2026-05-01" })
        h:play "o = book 1 ann A1 2:A1\np = book 2 bob B1"
        h:at "2026-05-01 21:00"
        h:refuses("swap $o 1:A1 $p 2:B1", "window")
    end)

    it("is evaluated at the remaining events if nothing changes there, and where a place has data", function()
        local policy = [[
            local looks = rule { name = "looks", on = { "reseat" }, check = function(_, ask)
                return nil, "at " .. ask.event.id
            end }
            local drop = command { name = "drop", group = "orders", kind = "transaction", access = "client",
                summary = "Keep the first place", example = "drop 7H2K", args = { { "order", "order" } },
                run = function(tx, req) return tx:move(req.order, { req.order.seats[1] }) end }
            return policy { rules = { looks }, commands = { drop } }]]
        local h = test.house { policy = policy, rows = HALL, events = { "1", "2" } }
        h:play "o = book 1 ann A1 2:A1"
        -- The order keeps only its unchanged seat at event 1.
        h:refuses("drop $o", { rule = "looks", message = "at 1" })
        h:play "p = book 1 bob B1"
        h:refuses('move $p B1 {"seat":"B1","data":{"legs":2}}', { rule = "looks", message = "at 1" })
    end)
end)

describe("a seat function that reads the ticket's type", function()
    local RULE = [[rule { name = "adults", message = "no",
        seat = function(_, _, seat, place) return seat.row.name ~= "A" or place.type ~= "child" end }]]
    local function assert_searches(h)
        assert.equal("A", h:grants("best 1 ann 2").seats[1].seat:sub(1, 1))
        assert.equal("B", h:grants("best 1 bob 2 2=child").seats[1].seat:sub(1, 1))
    end

    it("applies to a search for the best seats", function() assert_searches(house(RULE)) end)

    it("applies to a search also as a plugin's rule", function()
        local h = house ""
        h:install(('return plugin { name = "age", rules = { %s } }'):format(RULE))
        assert_searches(h)
    end)

    it("still fails the search if it has a bug", function()
        house("rule { name = 'bug', seat = function(_, _, _, place) return place.type.x.y end }")
            :refuses("best 1 ann 2", { code = "INTERNAL" })
    end)
end)

it("a deployment warns of a rule that names seats or a category that no event has", function()
    local h = house("", { areas = { FLOOR = 20 } })
    local function warnings(rule)
        return h:grants { "deploy-policy", ('return policy { rules = { require("usher.rules").%s } }'):format(rule),
            "--dry-run" }.warnings
    end
    assert.is_nil(warnings 'channels { { keys = { "F" }, seats = { "B1..B10", "A1", "FLOOR" } } }')
    assert.is_nil(warnings 'max_per_customer(1, { category = "stalls" })')
    assert.matches("channels has no effect for B1..B40, B1%-B8, A1..B2: ",
        warnings 'channels { { keys = { "F" }, seats = { "B1..B40", "B1-B8", "A1..B2" } } }'[1])
    assert.matches("Upper: no event has such a section",
        warnings 'channels { { keys = { "F" }, sections = { "Upper" } } }'[1])
    assert.matches("Stalls: no event has such a category", warnings 'max_per_customer(1, { category = "Stalls" })'[1])
end)

describe("combined rules", function()
    it("suggest an alternative only if every rule allows it", function()
        local h = house 'rules.no_orphans(), rules.channels { { keys = { "K" }, seats = { "B1..B8" } } }'
        h:refuses("book 1 ann A2", { rule = "no_orphans", alternative = { "A1" } })
        h:grants "book 1 zoe A1..A4"
        h:grants "book 1 zoe A5..A10"
        local other = house('rules.no_orphans(), rules.channels { { keys = { "K" }, seats = { "B1" } } }',
            { rows = { "A: ..", "B: ...." } })
        other:refuses("book 1 ann A1", { rule = "no_orphans", alternative = { "B4" } }) -- B1 is reserved.
        h:refuses("book 1 ann B9", { rule = "no_orphans", alternative = { "B10" } })
    end)

    it("advise keeping a seat that a move would leave isolated", function()
        local h = house("rules.no_orphans()", { rows = { "A: ...", "B: ." } })
        h:play "o = book 1 ann A1 A2 A3"
        h:refuses("move $o A2 B1", { rule = "no_orphans", seat = "A2", hint = "keep A2, or sit elsewhere" })
    end)

    it("do not suggest an alternative that has no price", function()
        local h = test.house { rows = { "A cheap: .....", "B: ....." }, policy = [[
            local rules = require "usher.rules"
            local zones = rules.price_zones { default = 10, cheap = { 10, child = 5 } }
            return policy { name = "p", rules = { rules.no_orphans() }, price = function(tx, ask, place)
                if ask.customer == "eve" and place.label == "A3" then deny "not for you" end
                return zones(tx, ask, place)
            end } ]] }
        h:refuses("book 1 ann A2", { rule = "no_orphans", alternative = { "A3" } })
        h:refuses("book 1 eve A2", { rule = "no_orphans", alternative = { "A1" } })
        h:refuses("book 1 ann A2=child", { rule = "no_orphans", alternative = { "A3=child" } })
        h:refuses("book 1 eve A2=child", { rule = "no_orphans", alternative = { "A1=child" } })
        assert.is_nil(h:refuses("book 1 ann A2=student", { rule = "no_orphans" }).alternative)
    end)

    it("still let best find the seats that they all allow", function()
        local h = house("rules.no_orphans { aisles = true }, rules.adjacent(), rules.max_per_customer(4)",
            { rows = { "A: x.x.x.x.x.x.", "B: x..x..x..x", "C: .....|....." } })
        h:grants("best 1 ann 3", { seats = "C3 C4 C5" })
        h:grants("best 1 bob 2", { seats = "B5 B6" })
        h:grants("best 1 cid 1", { seats = "A6" })
    end)

    it("report which rule left best without a choice", function()
        local h = house "rules.max_per_customer(2), rules.no_orphans()"
        h:refuses("best 1 ann 3", { rule = "max_per_customer", code = "LIMIT", message = "at most 2" })
    end)

    it("make best return a rule's own rejection if it rejected every block", function()
        local h = house("rules.max_per_customer(2)")
        h:grants "book 1 ann A1 A2"
        h:refuses("best 1 ann 1", { rule = "max_per_customer", code = "LIMIT", hint = "release or cancel a seat" })
        local mixed = house [[function(_, ask) return ask.seats[1].row.name == "A" or nil, "not there" end,
            rules.max_per_customer(2)]]
        mixed:refuses("best 1 ann 3", { code = "DENIED", message = "the rules allow no seats for a party of 3" })
    end)

    it("do not blame a seat rule when another rule rejected the blocks", function()
        local h = house [[rules.channels { { keys = { "K" }, categories = { "circle" } } },
            rules.max_per_customer(2)]]
        h:refuses("best 1 ann 3", { rule = "max_per_customer", code = "LIMIT" })
        local closed = house [[rules.channels { { keys = { "K" }, categories = { "circle", "stalls" } } }]]
        closed:refuses("best 1 ann 3", { rule = "channels", code = "DENIED", message = "channels rejects most" })
    end)
end)
