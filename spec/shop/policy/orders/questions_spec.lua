--- Tests the questions that a policy declares: their validation, storage and effect on rules and prices.
local shared = require "spec.policy.orders.questions_setup"

local MEAL = shared.MEAL
local house, assert_costs, with_policy = shared.house, shared.assert_costs, shared.with_policy

local function names(questions)
    local out = {}
    for i, question in ipairs(questions) do out[i] = question.name end
    return out
end

describe("questions", function()
    it("are listed for each event", function()
        local h = house()
        local questions = h:grants "questions 1"
        assert.same({ "pay", "note", "born", "terms", "meal" }, names(questions))
        assert.same({ { value = "soup", label = "soup" }, { value = "fish", label = { de = "Fisch" } } },
            questions[5].choices)
        assert.same({ "pay", "note", "born", "terms" }, names(h:grants "questions 2"))
    end)

    it("use their defaults in a sale without answers, which only guests cannot complete", function()
        local h = house()
        local sold = h:grants "book 1 ann A1"
        assert.same({ 1500 }, { sold.price, sold.answers })
        local bob = h:as { guest = "bob" }
        bob:refuses("book 2 bob A2", { code = "BADARG", message = "'terms'" })
        bob:refuses([[book 2 bob A2 --answers '{"terms":false}']], { code = "BADARG", message = "'terms'" })
        local order = bob:grants([[hold 1 bob A2 --answers '{"terms":true}']]).order
        bob:refuses("confirm " .. order, { code = "BADARG", message = "'meal' of ticket 1" })
        bob:refuses(([[set-order %s --metadata '{"name":"Bob"}']]):format(order), { code = "BADARG" })
        assert.equal("held", h:grants("order " .. order).status)
        local booked = bob:grants(([[confirm %s --answers '{"tickets":[{"meal":"fish"}]}' --price 1600]]):format(order))
        assert.same({ "booked", { terms = true } }, { booked.status, booked.answers })
    end)

    it("price a hold again when its answers change, but not a booking", function()
        local h = house()
        h:play "hold 1 ann A1 LAWN*2"
        assert.equal(2100, h:grants([[set-answers $ann '{"pay":700,"note":"hi"}']]).price)
        h:refuses([[set-answers $ann '{"note":"no"}']], { code = "DENIED" })
        local order = h:grants [[set-answers $ann '{"pay":null,"tickets":[{"meal":"fish"},{},{"meal":"soup"}]}']]
        assert.same({ 4600, { note = "hi" }, "soup" }, { order.price, order.answers, order.ticket_answers[3].meal })
        h:grants "confirm $ann --price 4600"
        assert.same(4600, h:grants([[set-answers $ann '{"pay":500}']]).price)
        h:as { guest = "ann" }:refuses([[set-answers $ann '{"pay":600}']], { code = "CONFLICT" })
    end)

    it("reject invalid answers and change nothing", function()
        local h = house()
        h:play "hold 1 ann A1"
        for _, answers in ipairs { "[]", '{"x":1}', '{"x":null}', '{"pay":499}', '{"pay":5001}', '{"pay":600.5}',
            '{"pay":"600"}', '{"note":"123456"}', '{"note":"a\\nb"}', '{"note":1}', '{"born":"2001-02-29"}',
            '{"born":"2011-01-01"}', '{"born":20010101}', '{"terms":1}', '{"meal":"fish"}', '{"tickets":{"a":1}}',
            '{"tickets":[]}', '{"tickets":[{},{}]}', '{"tickets":[null]}', '{"tickets":[[]]}',
            '{"tickets":[{"meal":"cake"}]}', '{"tickets":[{"pay":600}]}' } do
            h:refuses({ "set-answers", h:order("ann").order, answers }, { code = "BADARG" })
            h:refuses({ "hold", "1", "bob", "A2", "--answers", answers }, { code = "BADARG" })
            h:refuses({ "best", "1", "bob", "1", "--answers", answers }, { code = "BADARG" })
        end
        assert.is_nil(h:order("ann").answers)
        h:grants [[set-answers $ann '{"note":"äöüßé","born":"2000-02-29"}']]
        house { policy = "return policy {}" }:refuses([[book 1 ann A1 --answers '{"pay":1}']], { code = "BADARG" })
    end)

    it("of a plugin follow those of the policy, and its rules see the answers", function()
        local h = house()
        h:install [[return plugin { name = "dogs", version = "1", summary = "Asks for dogs",
            questions = { { "dog", "bool", per = "ticket", show = function(_, event) return event.id == "2" end } },
            rules = { rule { name = "aisle", seat = function(_, ask, seat)
                return seat.label == "A1" or not ask:ticket_answers(seat)[1].dog
            end } },
            commands = { command { name = "bark", guest = { form = { show = function(tx) return tx.plugin.name end } },
                run = function(tx) return { by = tx.plugin.name } end } } }]]
        assert.same({ "pay", "note", "born", "terms", "dog" }, names(h:grants "questions 2"))
        h:refuses([[hold 2 ann A2 --answers '{"tickets":[{"dog":true}]}']], { code = "DENIED" })
        h:grants [[hold 2 ann A1 --answers '{"tickets":[{"dog":true}]}']]
        assert.equal("bark", h:grants("guest-forms 1")[1].route)
        assert.equal("dogs", h:as { guest = "ann" }:grants("bark").by)
    end)
end)

describe("the forms for guests", function()
    local FORMS = [[
    local function run() return true end
    return policy { commands = {
        command { name = "ballot", summary = "Enter the ballot", run = run,
            args = { { "event", "event" }, { "who", "customer" }, { "count", "int" } },
            options = { day = { { "sat", "sun" }, default = "sun" }, secret = "string", contact = "json" },
            guest = { args = { "event", "count", "day" }, customer = "who", contact = "contact",
                form = { labels = { count = "Tickets" }, show = function(_, event) return event.id == "1" end } } },
        command { name = "hand-back", args = { { "order", "order" }, { "seat", "seat" } }, run = run,
            guest = { args = { "order", "seat" }, order = "order", form = { title = "Return a ticket" } } },
        command { name = "hidden", guest = {}, run = run },
    } }]]

    it("are derived from the definitions of the commands", function()
        local h = house { policy = FORMS }
        local fields = {
            { name = "count", type = "number", label = "Tickets", required = true },
            { name = "day", type = "choice", label = "Day", required = false, default = "sun",
                choices = { { value = "sat", label = "sat" }, { value = "sun", label = "sun" } } },
        }
        assert.same({ { route = "ballot", title = "Enter the ballot", contact = true, values = { event = "1" },
            fields = fields } }, h:grants "guest-forms 1")
        assert.same({}, h:grants "guest-forms 2")
    end)

    it("of an order are shown to its owner once it is booked", function()
        local h = house { policy = FORMS }
        h:play "hold 1 ann A1 A2"
        assert.same({}, h:grants "guest-forms 1 --order $ann")
        h:grants "confirm $ann"
        local forms = h:as { guest = "ann" }:grants "guest-forms 1 --order $ann"
        assert.same({ 1, "hand-back", { order = h:order("ann").order }, "A2" },
            { #forms, forms[1].route, forms[1].values, forms[1].fields[1].choices[2].value })
        h:as { guest = "bob" }:refuses("guest-forms 1 --order $ann", { code = "NOPERM" })
    end)
end)

describe("standing tickets with different answers", function()
    it("cost the sum of their prices under a plugin", function()
        local h = with_policy "price = function() return 1000 end"
        h:install(([[return plugin { name = "meal", %s, price = function(_, ask, place, price)
            return price + (select(2, next(ask:ticket_answers(place)[1])) and 600 or 0) end }]]):format(MEAL))
        assert_costs(h, h:grants("questions 1")[1].name)
    end)
end)
