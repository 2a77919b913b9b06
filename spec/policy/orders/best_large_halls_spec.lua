--- `best` finds seats in a large hall if they can be booked by name.
local test = require "usher.test"

local function house_with(policy, rows)
    local h = test.house { rows = { "A: ." }, policy = ([[local rules = require "usher.rules"
        return policy { %s }]]):format(policy) }
    h:grants { "add-event", "big", test.json.encode(rows) }
    return h
end

local function rows_of(count, seats, describe)
    local rows = {}
    for i = 1, count do
        rows[i] = { row = ("R%dx"):format(i), seats = seats }
        if describe then describe(rows[i], i) end
    end
    return rows
end

local function labels(order)
    local list = {}
    for i, place in ipairs(order.seats) do list[i] = place.seat end
    return table.concat(list, " ")
end

describe("behind more than 1,000 rejected blocks", function()
    local ROWS = rows_of(42, 40, function(row, i) row.category = i <= 40 and "stalls" or "circle" end)
    local BY_ROW = [[rules = { rule { name = "members",
        check = function(_, ask) return ask.seats[1].label:find "^R4[12]x" ~= nil end } }]]
    for cause, policy in pairs {
        ["a rule"] = BY_ROW,
        ["a missing price"] = "price = rules.price_zones { circle = 3000 }",
        ["a rule, with a ranking"] = BY_ROW .. ', best = { score = require("usher.scores").tight() }',
        ["a rule, with a score function"] = BY_ROW .. ", best = { score = function() return 0 end }",
    } do
        it("finds the rows that are not excluded by " .. cause, function()
            assert.matches("^R41x%d+ R41x%d+$", labels(house_with(policy, ROWS):grants "best big ann 2"))
        end)
    end

    it("tries each further row only once if a rule rejects everything", function()
        local h = house_with([[rules = { rule { name = "never", check = function() return false end } },
            commands = { command { name = "tried", args = { { "event", "event" }, { "tries", "int", optional = true } },
                run = function(tx, req)
                    local search = { event = req.event, customer = "ann", count = 2, tries = req.tries }
                    return select(3, tx:best(search)).tried
                end } }]], ROWS)
        assert.equal(1000 + #ROWS, h:grants "tried big")
        assert.equal(1000, h:grants "tried big 1000")
        h:refuses("best big ann 2", { rule = "never" })
    end)
end)

it("keeps a distance in a hall whose front is sold", function()
    local h = house_with("rules = { rules.distance(2) }", rows_of(600, 100))
    for row = 1, 30, 2 do h:grants(("book big c%d R%dx1..R%dx100"):format(row, row, row)) end
    assert.equal("R31x50 R31x51", labels(h:grants "best big ann 2"))
end)

it("splits a party when thousands of rows cannot seat its last two without leaving a single seat", function()
    local h = house_with("", rows_of(5000, 3))
    assert.equal(8, #h:grants "best big ann 8 --split".seats)
end)

it("tx:within finds the same seats as their coordinates, in rows of any direction", function()
    math.randomseed(7)
    local rows, points = {}, {}
    for r = 1, 12 do
        local x, y, dx, dy = math.random(20), math.random(20), math.random(-1, 1), math.random(1, 2)
        rows[r] = { name = "R" .. r, seats = {} }
        for i = 1, 8 do
            rows[r].seats[i] = { label = ("R%dx%d"):format(r, i), x = x + i * dx, y = y + i * dy }
            points[#points + 1] = rows[r].seats[i]
        end
    end
    local h = house_with([[commands = { command { name = "count-near",
        args = { { "event", "event" }, { "at", "string" } },
        run = function(tx, req) return #tx:within(req.event:seat(req.at), 3.5) end } }]], { rows = rows })
    for r = 1, #rows do h:grants(("book big ann R%dx1..R%dx8"):format(r, r)) end
    for _, a in ipairs(points) do
        local count = -1
        for _, b in ipairs(points) do count = count + ((a.x - b.x) ^ 2 + (a.y - b.y) ^ 2 < 3.5 ^ 2 and 1 or 0) end
        assert.equal(count, h:grants("count-near big " .. a.label), a.label)
    end
end)
