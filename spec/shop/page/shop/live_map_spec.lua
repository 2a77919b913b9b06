-- Labels: slow
--- Tests in a real browser that the shop decodes the compact seat map.
local play = require "spec.shop.page.support.play"
local theatre = require "spec.shop.page.support.theatre"
local json = require "cjson"

local A, B, FLOOR = { row = "A", seats = 30 }, { row = "B", seats = 30 }, { name = "FLOOR", capacity = 20 }

describe("the live seat map", function()
    local c
    setup(function()
        c = theatre.open { n = 1 }
        c:must(1, "add-chart", "small", json.encode { rows = { A, B }, areas = { FLOOR } })
        c:must(1, "add-chart", "reversed", json.encode { rows = { B, A }, areas = { FLOOR } })
        for _, id in ipairs { "decodes", "moved" } do
            theatre.show(c, id, "Hamlet", "2086-01-08T19:30:00Z", "small")
        end
    end)
    teardown(function() c:close() end)

    it("shows random changes from the compact stream", function() play(c, "buyer/live", "decodes") end)
    it("keeps showing the right seats when the chart changes", function() play(c, "buyer/live", "newChart") end)
end)
