--- The set-up that questions_spec.lua shares with the shop's spec of that name.
local test = require "usher.test"

local POLICY = [[
return policy {
    late_confirm = true,
    questions = {
        { "pay", "money", min = 500, max = 5000, default = 1500 },
        { "note", "string", max = 5 },
        { "born", "date", max = "2010-12-31" },
        { "terms", "bool", required = true },
        { "meal", { "soup", { "fish", label = { de = "Fisch" } } }, per = "ticket", required = true,
            show = function(_, event) return event.id == "1" end },
    },
    price = function(_, ask, place)
        return ask.answers.pay + (ask:ticket_answers(place)[1].meal == "fish" and 100 or 0)
    end,
    rules = { function(_, ask) return ask.answers.note ~= "no" or nil, "the note says no" end },
    hooks = { take = function(tx, order) tx:set("seen", order.answers) end },
    rulesets = { plain = { questions = {}, rules = {}, price = function() return 1 end } },
}]]
local MEAL = 'questions = { { "fish", "bool", label = "Fish", per = "ticket" } }'

local function house(options)
    options = options or {}
    return test.house { policy = options.policy or POLICY, rows = { "A: ........" }, areas = { LAWN = 9 },
        events = { "1", "2" } }
end

local function assert_costs(h, name)
    for _, order in ipairs { { true, false, false }, { false, false, true } } do
        local tickets = ('{"%s":%%s}'):format(name):rep(3, ","):format(table.unpack(order))
        h:grants({ "book", "1", "ann", "FLOOR*3", "--answers", ('{"tickets":[%s]}'):format(tickets) },
            { price = 3600 })
    end
end

local function with_policy(body)
    return test.house { rows = { "A: ." }, areas = { FLOOR = 20 }, policy = ("return policy { %s }"):format(body) }
end

return { house = house, MEAL = MEAL, assert_costs = assert_costs, with_policy = with_policy }
