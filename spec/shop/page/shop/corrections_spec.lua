-- Labels: slow
--- Tests in a real browser how buyers and staff correct an order.
local json = require "cjson"
local play = require "spec.shop.page.support.play"
local theatre = require "spec.shop.page.support.theatre"

describe("correcting an order", function()
    local c
    setup(function()
        c = theatre.open { n = 1, mail = true }
        c:must(1, "deploy-policy", [[return policy { commands = { command {
            name = "link", kind = "transaction", summary = "Show a key", args = { { "order", "order" } },
            run = function(tx, req) return { key = tx:guest_key(req.order.customer) } end } } }]])
        theatre.install(c, "extras")
        c:must(1, "add-chart", "cellar", "table,seats\n1,4\n2,4\n")
        c:must(1, "set-price-list", "club", json.encode { currency = "EUR", prices = { default = "24" },
            fees = { { text = "Web", amount = "2", per = "ticket", channel = "online" } } })
        c:must(1, "add-production", "club", "--title", "Laughs", "--chart", "cellar", "--zone", "UTC")
        c:must(1, "add-dates", "club", "2099-03-05 20:00", "2099-03-06 20:00")
        c:must(1, "set-production", "club", "--status", "published")
        c:must(1, "set-extra", "dated", "Pizza", "900", "EUR", "--shop", "tickets")
    end)
    teardown(function() c:close() end)

    it("lists a gift card once, and changes extras after it", function() play(c, "buyer/corrections", "giftCard") end)
    it("changes a reservation's seats, without online fees", function() play(c, "buyer/corrections", "reservation") end)
    it("shows an offer while other seats are free", function() play(c, "buyer/corrections", "offer") end)
    it("corrects an address in all of a buyer's orders", function() play(c, "buyer/corrections", "address") end)
end)
