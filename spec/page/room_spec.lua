--- Tests the waiting room in a real browser, with the shipped `stadium` policy.
local files = require "spec.support.files"
local play = require "spec.page.support.play"
local theatre = require "spec.page.support.theatre"

describe("the waiting room's pages", function()
    local c
    setup(function() c = theatre.open { n = 1, policy = files.read "lua/policy/stadium/policy.lua" } end)
    teardown(function() c:close() end)

    it("take a guest through the draw to a ticket, flag a forged draw, and let staff pause the queue", function()
        play(c, "buyer/room", "draw", { seconds = 240 })
    end)
    it("let a buyer pay after the turn has ended, and report a sell-out", function() play(c, "buyer/room", "late") end)
end)
