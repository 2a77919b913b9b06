--- Packages: one price for several dates.
local json = require("usher.house.core").json
local priced = require "spec.shop.support.priced_house"
local sums = priced.sums

local OPERA = [[{"currency":"EUR","prices":{"default":"91.40"},"fees":[{"text":"Handling","amount":"1","per":"order"}],
    "taxes":[{"text":"VAT","percent":20,"included":true}]}]]

local h
before_each(function()
    h = priced.new()
    priced.add_production(h, "opera", OPERA, 2)
    h:grants [[set-package mix '{"name":"Mixed","dates":["show-1","opera-1"],"price":9900}']]
end)

describe("a package", function()
    it("shares its price out over the dates, each with its own tax", function()
        h:play "o = sell-package mix ann A1 --method cash --price 9900"
        assert.same({ { ["show-1"] = 3300, ["opera-1"] = 6600 }, 300 + 1100 }, { sums(h, "$o", "event") })
        assert.equal(-3960, sums(h, "$o", "text").Mixed)
    end)

    it("counts in `event-totals` with the share that was paid, and without items", function()
        h:play [[o = sell-package mix ann A1 --method cash
            set-item card '{"name":"Gift card","price":5000,"currency":"EUR","gift_card":true}'
            add-items $o card
            alone = sell opera-2 bob A1 --method cash
            add-items $alone card --method cash]]
        for event, paid in pairs { ["show-1"] = 3300, ["opera-1"] = 6600, ["opera-2"] = 9240 } do
            h:grants("event-totals " .. event, { paid = paid })
        end
    end)

    it("refunds exactly the share of a date that is called off, and takes it back", function()
        h:play "o = sell-package mix ann A1 --method cash\ncancel-orders show-1"
        h:grants("order $o", { price = 6600, refund_owed = 3300 })
        h:grants "restore-event show-1"
        h:grants("order $o", { price = 9900, balance = 0 })
        assert.same({ ["show-1"] = 3300, ["opera-1"] = 6600 }, (sums(h, "$o", "event")))
    end)

    it("has a price for each person and category, and takes other seats on each date", function()
        h:grants [[set-package all '{"name":"All","production":"show","price":{"default":9000,"best":15000}}']]
        h:play "o = sell-package all ann A1..A2 B1 FLOOR*2 --unpaid"
        h:grants("order $o", { price = 51000, balance = 51000 })
        assert.equal(15000, sums(h, "$o", "seat").B1)
        h:grants("sell-package all bob show-1:A5 show-2:A6 show-3:FLOOR --unpaid", { price = 9000 })
        for _, seats in ipairs { "show-1:A8 show-2:A8", "A8 show-2:A9", "show-1:A8 show-2:A8 show-3:B8" } do
            h:refuses(("sell-package all cy %s --unpaid"):format(seats), { code = "BADARG" })
        end
        h:refuses("sell-package all cy A6 --unpaid", { code = "TAKEN" })
        h:refuses("sell-package all cy opera-1:A8 --unpaid", { code = "NOTFOUND" })
        h:refuses("sell-package all cy A8", { code = "BADARG" })
    end)

    it("keeps its price in a reservation that is moved, and that is paid late after a price rise", function()
        h:play "o = sell-package mix ann A1 --until 2027-01-01T10:05Z --name Ann"
        h:grants("move $o show-1:A1 show-1:A2", { status = "held", price = 9900 })
        local payment = h:grants("start-payment $o --provider acme").payment
        h:grants { "set-price-list", "opera", (OPERA:gsub("91.40", "200")) }
        h:pass "3d"
        h:grants("order $o", { status = "expired" })
        h:grants(("settle %s 9900 EUR --reference pay_1"):format(payment))
        h:grants("order $o", { status = "booked", price = 9900, balance = 0 })
        assert.same({ ["show-1"] = 3300, ["opera-1"] = 6600 }, (sums(h, "$o", "event")))
    end)

    it("fits 50 dates of several price lists, with fees and taxes, for four people", function()
        local dates = {}
        for _, id in ipairs { "one", "two" } do
            priced.add_production(h, id, id == "one" and priced.LIST or OPERA, 25)
            for day = 1, 25 do dates[#dates + 1] = ("%s-%d"):format(id, day) end
        end
        h:grants { "set-package", "year", json.encode { name = "Year", dates = dates, price = 199999 } }
        h:play "o = sell-package year ann A1..A4 --method card"
        h:grants("order $o", { price = 799996, paid = 799996 })
        local shares = sums(h, "$o", "event")
        h:grants "cancel-orders two-7"
        h:grants("order $o", { refund_owed = shares["two-7"] })
        shares["two-7"] = nil
        assert.same(shares, (sums(h, "$o", "event")))
    end)

    it("is not sold with a date that is called off or over, or without a price", function()
        h:grants [[set-package best '{"name":"Best","production":"show","price":{"best":15000}}']]
        h:refuses("sell-package best ann A1 --unpaid", { code = "DENIED" })
        h:grants "cancel-orders show-1"
        h:refuses("sell-package mix ann A1 --unpaid", { code = "CONFLICT" })
        assert.equal(2, #h:grants("sell-package best ann B1 --unpaid").seats)
        h:at "2027-03-03 10:00"
        h:refuses("sell-package best ann B2 --unpaid", { code = "CONFLICT" })
    end)

    it("is listed and removed, and only a manager defines it", function()
        local cashier = h:as { name = "cara", staff_role = "cashier" }
        assert.same({ default = 9900 }, cashier:grants("packages")[1].prices)
        cashier:grants "sell-package mix ann A1 --method cash"
        cashier:refuses("remove-package mix", { code = "NOPERM" })
        h:grants "remove-package mix"
        assert.equal(0, #h:grants "packages")
        h:refuses("sell-package mix ann A2 --unpaid", { code = "NOTFOUND" })
        assert.equal("removed", h:grants("audit --kind prices")[1].action)
    end)

    it("names the invalid field of a definition", function()
        h:grants "add-event abroad big --currency GBP"
        for field, changes in pairs {
            name = { name = " " }, price = { price = "90" }, ["price.bset"] = { price = { bset = 1 } },
            ["price.best"] = { price = { best = -1 } }, dates = { dates = { "show-1" } }, prize = { prize = 1 },
            ["dates[1]"] = { dates = { "none", "show-1" } }, ["dates[2]"] = { dates = { "show-1", "abroad" } },
            ["dates[3]"] = { dates = { "show-1", "show-2", "show-1" } },
        } do
            local definition = { name = "P", dates = { "show-1", "show-2" }, price = 100 }
            for key, value in pairs(changes) do definition[key] = value end
            assert.equal(field, h:refuses({ "set-package", "p", json.encode(definition) }, { code = "BADARG" }).field)
        end
    end)
end)
