-- Labels: slow
--- Tests the comparison of two policies. Each search has a fixed number of moves, so no result depends on the time.
local compare = require "usher.house.compare"
local passes = require "spec.support.example_passes"

local POLICY = [[
local rules = require "usher.rules"
local HOUR = 3600 * 1000
local LIMIT = 3
local late = rule { name = "late", check = function(tx, ask)
    if tx.now > ask.event.start - 2 * HOUR then deny "the sale has ended" end
    return true
end }
local window = rule { name = "window", message = "an infant needs a window", seat = function(_, _, seat, place)
    return place.type ~= "infant" or seat.position == 1 or seat.position == #seat.row
end }
local function booked(tx, order)
    local visits = (tx:get("visits/" .. order.customer) or 0) + 1
    tx:set("visits/" .. order.customer, visits)
    if visits == 4 then tx:emit("regular", { customer = order.customer }) end
    if math.random(10) == 1 then tx:set("prize/" .. order.id, math.random(1000000)) end
    tx:enqueue("thank", { order = order.id }, { delay = "60ms" })
end
local function price(_, ask)
    if ask.customer:reverse() == "elbissopmi" then
        return 1
    end
    return json.decode(ask.metadata or "{}").channel == "app" and 900 or 1000
end
return policy { rules = { late, window, rules.party { max = LIMIT } }, price = price,
    hooks = { booked = booked, expire = function(tx) tx:set("lapsed", true) end } }
]]

local function changed(...)
    local source, edits = POLICY, { ... }
    for i = 1, #edits, 2 do
        local from, to = source:find(edits[i], 1, true)
        source = source:sub(1, assert(from, edits[i]) - 1) .. edits[i + 1] .. source:sub(to + 1)
    end
    return source
end

local function compared(source, moves, more)
    local options = more or {}
    options.old, options.new = { files = { ["policy.lua"] = POLICY } }, { files = { ["policy.lua"] = source } }
    options.moves = moves
    local report, result = compare.run(options)
    return result, report
end

local function last_words(example) return table.concat(example.moves[#example.moves].words or {}, " ") end

describe("a comparison", function()
    it("finds a limit of time to the millisecond, as lines that pass only under the new policy", function()
        local source = changed("tx.now > ask", "tx.now >= ask")
        local result, report = compared(source, 2500)
        local example = assert(result.examples[1], report)
        assert.same({ "accepted", "rejected", 2 }, { example.difference.old, example.difference.new, #example.moves })
        assert.matches("2h before the start", report)
        assert.is_true(passes(example, source))
        assert.is_false(passes(example, POLICY))
    end)

    it("names a ruleset that only one policy has, and compares the rest", function()
        local result, report = compared(changed("or 1000", "or 1100", "price = price,",
            "price = price, rulesets = { cup = { rules = {} } },"), 200)
        assert.matches("Left out: the ruleset 'cup', which only the new policy has", report)
        assert.is_nil(report:find "NOTFOUND", report)
        assert.equal("money", result.examples[1].difference.kind)
    end)

    it("gives each change its own example, also if one differs in every booking", function()
        local result, report = compared(changed("or 1000", "or 1100", "LIMIT = 3", "LIMIT = 4", "#seat.row", "2"), 2500)
        local by_line = {}
        for _, example in ipairs(result.examples) do
            for _, cause in ipairs(example.causes) do by_line[cause.added[1]] = by_line[cause.added[1]] or example end
        end
        assert.equal(7, #by_line[3].moves[1].words, report)
        assert.matches("^book %S+ ann %w+=infant$", last_words(by_line[9]))
        assert.same({ "money", "1000", "1100" }, { by_line[22].difference.kind, by_line[22].difference.old,
            by_line[22].difference.new })
        assert.equal(0, #result.unexplained, report)
    end)

    for _, case in ipairs {
        { "stored data", "data", "or 0) + 1", "or 0) + 2" },
        { "what an expiry stores", "data", '"lapsed", true', '"lapsed", 1' },
        { "jobs", "job", "60ms", "90ms" },
        { "a message after several bookings", "message", "visits == 4", "visits == 5" },
        { "a price that depends on metadata", "money", "and 900", "and 800" },
        { "odds", "data", 'math.random(10) == 1 then tx:set("prize/" .. order.id, math.random(1000000))',
            'math.random(10) > 1 then tx:set("prize/" .. order.id, math.random(1000000))' },
    } do
        it("compares " .. case[1], function()
            local result, report = compared(changed(case[3], case[4]), 2500)
            local example = assert(result.examples[1], report)
            assert.equal(case[2], example.difference.kind, report)
            assert.is_true(passes(example, changed(case[3], case[4])), report)
        end)
    end

    it("finds no difference in a rewrite that draws its random numbers differently", function()
        local result, report = compared(changed("if math.random(10) == 1", "math.random(); if math.random(20) <= 2",
            'name = "late"', 'name = "too-late"', "tx.now > ask.event.start - 2 * HOUR",
            "ask.event.start - tx.now < 2 * HOUR"), 2500)
        assert.equal(0, #result.examples, report)
        assert.is_true(result.has_chance)
        assert.matches("no difference was found: policy.lua:4-5,15.", report, 1, true)
    end)

    it("tells a reworded message from a decision", function()
        local result, report = compared(changed("needs a window", "must sit at a window"), 1000)
        assert.same({ 1, "wording" }, { #result.examples, result.examples[1].difference.kind }, report)
        assert.matches("no decision differed", report)
        assert.is_false(passes(result.examples[1], POLICY), report)
    end)

    it("names the changed lines that never ran, unless a spec or a rehearsal has run them", function()
        local source = changed("return 1\n", "return 2\n")
        assert.matches("never ran: policy.lua:20.", select(2, compared(source, 300)), 1, true)
        local _, report = compared(source, 300, { ran = { ["policy.lua:20"] = true } })
        assert.matches("no difference was found: policy.lua:20.", report, 1, true)
    end)

    it("starts from the houses and the requests of the specs, which reach nothing outside the sandbox", function()
        local marker = os.tmpname()
        finally(function() os.remove(marker) end)
        local spec = ([[
            local test = require "usher.test"
            pcall(os.remove, %q)
            describe("a house", function()
                local house
                before_each(function()
                    house = test.house { rows = { "Q: ..." },
                        events = { x = { attributes = { start = "2026-02-01 10:00" } } } }
                end)
                it("sells", function() assert.equal(1, house:grants("book x " .. "impos" .. "sible Q1").price) end)
            end)]]):format(marker)
        local result, report = compared(changed("return 1\n", "return 2\n"), 100,
            { specs = { ["a_spec.lua"] = spec, ["endless_spec.lua"] = "while true do end" } })
        assert.equal("book x impossible Q1", last_words(result.examples[1]))
        assert.matches("Left out: endless_spec.lua", report)
        assert(io.open(marker)):close()
    end)

    it("stops when its time is up, and says so", function()
        local calls = 0
        local result, report = compared(changed("or 1000", "or 1100"), 100000, { seconds = function()
            calls = calls + 1
            return calls > 5 and 8 or 0
        end })
        assert.is_true(result.is_cut)
        assert.matches("Stopped early.*Left out: the explorer's venue", report)
    end)

    it("searches nothing if only comments and white space have changed", function()
        local result = compared(changed("local LIMIT = 3", "-- Per order.\nlocal LIMIT=3"), 100)
        assert.same({ true, 0 }, { result.is_same_code, result.steps })
    end)
end)
