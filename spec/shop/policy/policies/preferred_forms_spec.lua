-- Tests that verbs, orders, type names and errors are alike wherever Lua runs (docs/program/lua.md).
local test = require "usher.test"

local FLAT = "price = function() return 3000 end, "

local function new_house(policy)
    return test.house { policy = ("return policy { %s }"):format(FLAT .. (policy or "")),
        rows = { "A: ......" }, areas = { FLOOR = 10 }, events = { ["1"] = { currency = "EUR" } } }
end

describe("a question", function()
    it("has the type names of arguments", function()
        local function questions(list) return new_house(("questions = { %s }"):format(list)):grants "questions 1" end
        local asked = questions [[{ "a", "string" }, { "b", "money", min = 5 }, { "c", "bool" },
            { "d", { "x", { "y", label = "Y" } } }]]
        local types = {}
        for i, question in ipairs(asked.questions or asked) do types[i] = question.type end
        assert.same({ "text", "amount", "checkbox", "choice" }, types)
        assert.error_matches(function() questions '{ "d", { "x" }, choices = { "y" } }' end, "unknown key 'choices'")
    end)
end)

describe("a payment provider", function()
    it("gives its durations as text", function()
        local house = new_house()
        house:install [[return plugin(require("usher.payments").definition { name = "pp", label = "PP", usher = "0.4",
            ttl = function() return "45m" end, slow_for = "14d", fetch = function() return { status = "open" } end,
            start = function() return { reference = "R", url = "https://pp.example/" } end })]]
        house:grants "change-plugin pp set --set slow_methods=true"
        local order = house:as { guest = "ann" }:grants "hold 1 ann A1"
        house:grants("set-contact " .. order.id .. " --name Ann --email ann@example.org")
        local function pay(amount)
            return house:as { guest = "ann" }:request("POST /x/pp/pay",
                { body = { orders = { order.id }, amount = amount } })
        end
        assert.same({ 409, "CONFLICT" }, { pay(1).status, pay(1).json.code })
        assert.equal(house.now + 45 * 60000, pay(3000).json.expires_at)
    end)
end)
