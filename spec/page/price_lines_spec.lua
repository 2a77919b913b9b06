--- Tests the price breakdown of an order in the box office, in a real browser.
local play = require "spec.page.support.play"
local theatre = require "spec.page.support.theatre"

describe("the price breakdown in the box office", function()
    it("shows the amount of an included tax, and marks it as included", function()
        local c = theatre.open { n = 1 }
        finally(function() c:close() end)
        theatre.season(c)
        play(c, "staff/counter", "included")
    end)
end)
