--- Tests the questions that a policy declares: their validation, storage and effect on rules and prices.
local shared = require "spec.policy.orders.questions_setup"

local MEAL = shared.MEAL
local house, assert_costs, with_policy = shared.house, shared.assert_costs, shared.with_policy

describe("questions", function()
    it("reach prices, rules and hooks from hold, book and best", function()
        local h = house()
        for i, line in ipairs { "hold 1 ann A1 A2", "book 1 bob A3 A4", "best 1 cy 2" } do
            local order = h:grants(([[%s --answers '{"pay":%d000,"tickets":[{"meal":"fish"},{}]}']]):format(line, i))
            assert.same({ i * 2000 + 100, "fish" }, { order.price, order.ticket_answers[1].meal })
            assert.same({ pay = i * 1000 }, h:get "seen")
        end
        h:refuses([[hold 2 dan A1 --answers '{"note":"no"}']], { code = "DENIED" })
    end)

    it("keep their answers and price when seats change or an expired hold is confirmed", function()
        local h = house()
        h:play [[hold 1 ann A1 A2 --answers '{"pay":700,"tickets":[{"meal":"soup"},{"meal":"fish"}]}']]
        local moved = h:grants "move $ann A2 A5"
        assert.same({ 1500, "fish" }, { moved.price, moved.ticket_answers[2].meal })
        h:pass "1h"
        local late = h:grants [[confirm $ann --answers '{"terms":true}']]
        assert.same({ 1500, { pay = 700, terms = true }, "fish" },
            { late.price, late.answers, late.ticket_answers[2].meal })
    end)

    it("are validated when the policy loads", function()
        for question, expected in pairs {
            ['{ "a", "number" }'] = "the type must be",
            ['{ "tickets", "string" }'] = "the name must",
            ['{ "a", "string", requird = true }'] = "required",
            ['{ "a", {} }'] = "choices must",
            ['{ "a", "choice", choices = { "b" } }'] = "the type must be string, money, date, bool or a list",
            ['{ "a", "text" }'] = "the type must be string, money, date, bool or a list",
            ['{ "a", "string", min = 1 }'] = "has no min",
            ['{ "a", "money", min = 5, default = 4 }'] = "the default must",
            ['{ "a", "date", min = "soon" }'] = "ascending dates",
            ['{ "a", "string", label = { "A" } }'] = "label must be",
            ['{ "a", "string" }, { "a", "date" }'] = "questions[2]: another question",
        } do
            local _, problem = pcall(house, { policy = ("return policy { questions = { %s } }"):format(question) })
            assert.matches(expected, tostring(problem), 1, true)
        end
    end)
end)

describe("standing tickets with different answers", function()
    it("cost the sum of their prices under a policy", function()
        assert_costs(with_policy(MEAL .. [[, price = function(_, ask, place)
            return ask:ticket_answers(place)[1].fish and 1600 or 1000 end]]), "fish")
    end)
end)
