-- Labels: slow
--- Tests a policy's settings and the explorer on the staff page, in a real browser.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local play = require "spec.shop.page.support.play"
local process = require "spec.support.process"
local theatre = require "spec.shop.page.support.theatre"

local POLICY = [[
local rules = require "usher.rules"
local settings = require("usher.settings").declare {
    limit = { "int", default = 6, min = 1, label = { en = "<b>Tickets per buyer" } },
    hold = { "duration", default = "10m", label = "Time to pay" },
}
return policy { hold_ttl = settings.hold, hold_max = "3h",
    rules = { rules.max_per_customer(settings.limit), rules.party { min = 2 } } }
]]

local PLUGIN = [[return plugin { name = "pairs", settings = { seat = { "int", default = 0 } },
    rules = { rule { name = "not-third", on = "take", seat = function(tx, _, seat)
        return tonumber(seat.label:match "%d+$") ~= tx.plugin.settings.seat
    end } } }]]

describe("the rules on the staff page", function()
    local c
    setup(function()
        c = theatre.open { n = 1, policy = POLICY }
        c:must(1, "add-event", "1", "A 1-20")
        c:must(1, "book", "1", "ann", "A1..A4")
    end)
    teardown(function() c:close() end)

    it("have numbers that a manager rehearses and changes", function() play(c, "staff/rules", "numbers") end)
    it("are highlighted, and searched for loopholes together with the plugins", function()
        c:must(1, "install-plugin", json.encode { ["plugin.lua"] = PLUGIN }, "--set", "seat=3", "--yes")
        theatre.install(c, "extras")
        play(c, "staff/rules", "loopholes", { seconds = 300 })
    end)
end)

it("a new venue has numbers to change, and gets more from the common rules", function()
    local port = cluster.free_port()
    local c = cluster.new { n = 1, profile = ('web = { listen = "localhost:%d" },'):format(port) }
    c.web = port
    finally(function() c:close() end)
    process.wait_for("the newest level", 20, function() return c:must(1, "status").feature_level >= 5 end)
    play(c, "staff/rules", "firstLimits")
end)
