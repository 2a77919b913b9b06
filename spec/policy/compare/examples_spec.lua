-- Labels: slow
--- Tests that a comparison reaches changes which need several things at once, and that its examples are fit to paste.
local compare = require "usher.house.compare"
local passes = require "spec.support.example_passes"

--- Compares a policy that has `old` in place of CHANGE with one that has `new`.
local function compared(source, old, new, moves)
    old, new = source:gsub("CHANGE", old), source:gsub("CHANGE", new)
    local report, result = compare.run { old = { files = { ["policy.lua"] = old } },
        new = { files = { ["policy.lua"] = new } }, moves = moves }
    return result, report, old, new
end

--- Returns the report, after checking that each example tells the policies apart and fits a terminal.
local function report_of(...)
    local result, report, old, new = compared(...)
    assert(result.examples[1], report)
    for _, example in ipairs(result.examples) do
        assert.same({ true, false }, { passes(example, new), passes(example, old) }, report)
        for line in example.spec:match "^.-\n}":gmatch "[^\n]+" do assert(#line <= 75, report) end
    end
    return report
end

local DRAW = [[
local draw = command { name = "draw", args = { { "customer", "string" } }, run = function(tx, req)
    if tx:get("drawn/" .. req.customer) ~= nil then deny "you have had your turn" end
    tx:set("drawn/" .. req.customer, %s)
    return {}
end }
local function price(tx, ask)
    if not tx:get("drawn/" .. ask.customer) then return 5000 end
    return %s
end
return policy { commands = { draw }, price = price }]]

describe("a comparison reaches", function()
    it("a role that is read as a field", function()
        assert.matches("Another amount: `book [^`]*` as client teacher", report_of([[
            return policy { price = function(_, ask) return ask.user.roles.teacher and CHANGE or 900 end }]],
            "500", "600", 600))
    end)

    it("an hour of the day at a date with an attribute", function()
        assert.matches("Another amount", report_of([[
            local time = require "usher.time"
            return policy { price = function(_, _, place)
                if place.event.attributes.kind ~= "gala" then return 100 end
                local start = time.date(place.event.start, "Asia/Tokyo")
                if start.hour * 60 + start.minute >= CHANGE then return 300 end
                return start.weekday > 5 and 200 or 100
            end }]], "1110", "1100", 4000))
    end)

    it("a change of a booking that only an operator can make at once", function()
        assert.matches("Now accepted: `give $1", report_of([[
            local invited = rule {
                name = "invited",
                on = CHANGE,
                check = function(_, ask) return ask.customer:reverse() == "tseug" or deny "by invitation" end,
            }
            return policy { rules = { invited } }]], '{ "take", "give" }', '{ "take" }', 1000), 1, true)
    end)

    it("a line that only the winner of a draw runs, with a seed that wins in a spec", function()
        assert.matches("seed = %d+", report_of(DRAW:format("tx:random(8) == 5", "CHANGE"), "1000", "1500", 3000))
    end)

    it("odds that are only a little lower", function()
        local result, report = compared(DRAW:format("tx:random(100) <= CHANGE", "1000"), "20", "12", 3000)
        local percent = assert(result.examples[1], report).percent
        assert.near(8, math.abs(percent.old - percent.new), 3, report)
    end)
end)

describe("the example of a comparison", function()
    it("asserts a field deep in a response, and names a line of the order by its text", function()
        assert.matches('now: +refundable of the line "Fee" is false', report_of([[
            return policy { price = function() return 900 end,
                charges = { { text = "Fee", price = 100, refundable = CHANGE } } }]], "true", "false", 400))
    end)

    it("shows a fee for cancelling by the refund", function()
        assert.matches("before: refunds.1.price is 800\n +now: +refunds.1.price is 700", report_of([[
            return policy { price = function() return 900 end, return_fee = function() return CHANGE end }]],
            "100", "200", 600))
    end)

    it("asserts stored data and messages", function()
        for _, hook in ipairs { 'tx:set("last", { size = CHANGE })', 'tx:emit("sold", { size = CHANGE })' } do
            report_of(("return policy { hooks = { take = function(tx) %s end } }"):format(hook), "1", "2", 400)
        end
    end)

    it("has only the rows, dates and attributes that it needs", function()
        local report = report_of("return policy { price = function() return CHANGE end }", "1", "2", 400)
        assert.matches('test.house {\n +rows = { "[^"]*" },\n +events = { %["1"%] = {} },\n +}', report)
    end)

    it("is a plain booking for a first price list, although a limit comes with it", function()
        local _, report = compared('local rules = require "usher.rules"\nreturn policy { CHANGE }', 'hold_ttl = "10m"',
            "rules = { rules.max_per_customer(4) }, price = rules.price_zones { default = 1200 }", 2500)
        assert.matches("Another amount: `book 1 ann %w+`\n +before: price is 0\n +now: +price is 1200", report)
        assert.not_matches("=hold_ttl", report)
    end)
end)
