-- Labels: slow
--- Tests the shop's programme in a real browser: productions, dates by month, sale dates and a change of date.
local play = require "spec.shop.page.support.play"
local theatre = require "spec.shop.page.support.theatre"
local json = require "cjson"

describe("the programme", function()
    local c
    setup(function()
        c = theatre.open { n = 1, policy = "return policy {}" }
        c:must(1, "add-chart", "hall", json.encode(theatre.hall()))
        theatre.show(c, "jazz", "Late Jazz", "2086-03-02T21:00:00Z", "hall")
        theatre.show(c, "past", "Last Season", "2020-03-01T19:00:00Z", "hall")
        play(c, "buyer/programme", "prepare")
    end)
    teardown(function() c:close() end)

    it("lists productions and upcoming dates by month and by page", function() play(c, "buyer/programme", "browse") end)
    it("changes the date on the map and moves the seats", function() play(c, "buyer/programme", "changeDate") end)
    it("accepts a presale code", function() play(c, "buyer/programme", "presale") end)
    it("shows when a sale opens, and opens it on time", function() play(c, "buyer/programme", "scheduled") end)
    it("shows when a waiting room opens", function()
        c:must(1, "add-waiting-room", "hamlet-1", "2086-02-01 10:00")
        finally(function() c:must(1, "remove-waiting-room", "hamlet-1") end)
        play(c, "buyer/programme", "queued")
    end)
    it("leaves out what has begun, and finds a date by its day and title", function()
        for i = 1, 25 do
            c:must(1, "add-event", "gone" .. i, "hall", "--attributes", json.encode { title = "Gone",
                start = os.date("!%Y-%m-%dT%H:%MZ", os.time() - 600), online_sale = "closed" })
        end
        play(c, "buyer/programme", "search")
    end)
end)
