-- Labels: slow
--- Tests a club with numbered tables in a real browser.
local json = require "cjson"
local play = require "spec.shop.page.support.play"
local theatre = require "spec.shop.page.support.theatre"

describe("a club with tables", function()
    local c
    setup(function()
        c = theatre.open { n = 1, mail = true }
        theatre.install(c, "extras")
        theatre.install(c, "mail")
        c:must(1, "add-chart", "cellar", "table,seats\n1,4\n2,6\n3,6\n")
        c:must(1, "set-price-list", "club", json.encode { currency = "EUR", prices = { default = "24" },
            types = { { name = "Student", prices = { default = "15" } } } })
        c:must(1, "add-production", "club", "--title", "Laughs", "--chart", "cellar", "--zone", "UTC")
        c:must(1, "add-dates", "club", "2099-03-05 20:00", "2099-03-06 20:00")
        c:must(1, "set-production", "club", "--status", "published")
        c:must(1, "set-extra", "dated", "Pizza", "900", "EUR", "--shop", "tickets")
        c:must(1, "set-extra", "dated", "Supper", "2800", "EUR")
        c:must(1, "set-extra", "gift", "Gift card", "500", "EUR")
    end)
    teardown(function() c:close() end)

    it("calls a table a table", function() play(c, "staff/tables", "names") end)
    it("takes no money on Enter in any field of the basket", function() play(c, "staff/tables", "enter") end)
    it("cancels one of two extras", function() play(c, "staff/tables", "onePizza") end)
    it("corrects, annotates and resends an order without tickets", function() play(c, "staff/tables", "noTickets") end)
    it("corrects and restores an order with only an extra left", function() play(c, "staff/tables", "extraLeft") end)
    it("keeps the ID of a renamed ticket type", function() play(c, "staff/tables", "rename") end)

    it("leaves a ticket unused until its balance is paid", function() play(c, "staff/tables", "amber") end)

    describe("in two carriages, sold whole and with a meal", function()
        setup(function()
            c:must(1, "add-chart", "train", "section,table,seats\nDiana,1,1-2\nDiana,2,1-4\nEagle,1,1-2\nEagle,2,1-4\n")
            c:must(1, "add-production", "train", "--title", "Dinner", "--chart", "train", "--zone", "UTC",
                "--price-list", "club")
            c:must(1, "add-dates", "train", "2099-04-05 20:00", "2099-04-06 20:00")
            c:must(1, "set-production", "train", "--status", "published")
            c:must(1, "deploy-policy", [[return policy { questions = {
                    { "meal", { "Fish", "Beef" }, label = "Meal", per = "ticket", required = true },
                    { "allergy", "string", label = "Allergies" } } }]])
            theatre.install(c, "self-service", "--set", "pass=true")
            play(c, "staff/tables", "readyRule")
        end)

        it("takes or gives back a table with one click, and shows the answers", function()
            play(c, "staff/tables", "whole")
        end)
        it("lists types, extras and answers for the kitchen", function() play(c, "staff/tables", "kitchen") end)
        it("lets a guest pass one seat of a table on, but not cancel it", function()
            play(c, "staff/tables", "passOne")
        end)
        it("keeps the hall's name for a new plan", function() play(c, "staff/tables", "newPlan") end)
    end)
end)
