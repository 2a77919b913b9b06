-- Labels: slow
--- Tests questions, codes and the forms of guest commands in a real browser. The examples come from the guide.
local manual = require "spec.support.manual"
local play = require "spec.shop.page.support.play"
local theatre = require "spec.shop.page.support.theatre"

local BALLOT = manual.read("docs/sell/policies.md:guests"):match "\n(local enter = command.-\n}\n)"

local POLICY = BALLOT .. [[
local wish = command {
    name = "wish", args = { { "order", "order" }, { "song", "string" } },
    guest = { args = { "order", "song" }, order = "order", form = { title = "Request a song" } },
    run = function(_, req) return { message = "We will play " .. req.song } end,
}
return policy {
    commands = { enter, wish },
    rulesets = { dinner = { questions = {
        { "pay", "money", label = { en = "Your price per ticket", de = "Ihr Preis" }, min = 500, default = 1500,
            help = "Most people pay €15." },
        { "note", "string", label = "<img src=x> Note" },
        { "arrival", "date", label = "Arrival", min = "2086-01-01" },
        { "terms", "bool", label = "I accept the house rules", required = true },
        { "meal", { "Soup", "Fish" }, label = "Meal", per = "ticket", required = true },
    }, price = function(_, ask, place)
        return ask.answers.pay + (ask:ticket_answers(place)[1].meal == "Fish" and 400 or 0)
    end } },
    price = function(_, ask) return ask.codes.HALF and 1000 or 2000 end,
}]]

describe("a policy in the shop", function()
    local c
    setup(function()
        c = theatre.open { n = 1, policy = POLICY }
        local chart = '[{"row":"A","seats":12},{"row":"B","seats":12}]'
        theatre.show(c, "1", "Hamlet", "2086-01-08T19:30:00Z", chart, { ballot = true })
        c:must(1, "add-event", "2", chart, "--currency", "EUR", "--rules", "dinner", "--attributes",
            '{"title":"Dinner concert"}')
    end)
    teardown(function() c:close() end)

    it("asks its questions, shows the total before booking, and shows the answers to staff", function()
        play(c, "buyer/guests", "questions")
    end)
    it("reports the effect of a code from the field or from a link", function() play(c, "buyer/guests", "codes") end)
    it("offers its guest commands as forms", function() play(c, "buyer/guests", "forms") end)
end)
