-- Labels: slow
--- Tests the purchases of a class, a waiting family and away fans in a real browser.
local play = require "spec.shop.page.support.play"
local theatre = require "spec.shop.page.support.theatre"

describe("at a planetarium", function()
    local c
    setup(function()
        c = theatre.open { n = 1, web = "guests = { share = 0.25 }," }
        c:must(1, "rollback-policy")
        c:must(1, "add-chart", "ground", '{"areas":[{"name":"Away_End","category":"away","capacity":9}]}')
        c:must(1, "add-chart", "dome", '{"areas":[{"name":"Star_Dome","capacity":30}]}')
        c:must(1, "set-price-list", "moon", [[{"currency":"GBP","prices":{"default":"9"},
            "types":[{"type":"child","name":"Child","prices":{"default":"6"}}]}]])
        c:must(1, "add-production", "moon", "--title", "Moon", "--chart", "dome", "--zone", "UTC")
        c:must(1, "add-dates", "moon", "2099-03-04 10:00", "2099-03-05 10:00")
        c:must(1, "set-production", "moon", "--status", "published")
    end)
    teardown(function() c:close() end)

    it("a waiting family gets its children's prices", function() play(c, "buyer/groups", "waiting") end)
    it("staff add pupils to an unpaid order, and take back a payment", function() play(c, "buyer/groups", "pupils") end)
    it("a manager puts a category behind a code, and creates a code for a class", function()
        play(c, "buyer/groups", "limits")
    end)
end)
