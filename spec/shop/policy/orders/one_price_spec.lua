--- A ticket is priced in one way, whether it is sold, added or changed.
local priced = require "spec.shop.support.priced_house"

local WHY = " --reason asked"
local h
before_each(function() h = priced.new() end)

--- Checks that the `change` of an order for `sold` gives the price of a sale of `wanted`.
local function costs_as_sold(sale, sold, change, wanted)
    sale = sale .. " --method cash"
    local price = h:grants(sale:format(wanted) .. " --dry-run").price
    h:play("o = " .. sale:format(sold))
    h:grants(change .. " --method cash", { price = price, paid = price, balance = 0 })
    h:grants "cancel $o"
end

describe("a corrected order costs what its sale would", function()
    it("with a voucher that exceeds the new price", function()
        h:grants "set-code BIG voucher --amount 5000 --unlimited"
        costs_as_sold("sell show-1 ann %s --code BIG", "A1 A2", "change-type $o A1=child" .. WHY, "A1=child A2")
    end)

    it("with a voucher that saved nothing at first, and is entered again", function()
        h:grants { "set-price-list", "show", (priced.LIST:gsub('"20"', '"0"')) }
        h:grants "set-code HALF voucher --percent 50"
        costs_as_sold("sell show-1 ann %s --code HALF", "A1=child", "change-type $o A1 --code HALF" .. WHY, "A1")
    end)

    it("if `move` changes the type in a series or a package", function()
        h:install "usher:subscriptions"
        h:grants "set-series all All 'default=70; default/child=30' show-1 show-2"
        h:grants { "set-package", "all", '{"name":"All","production":"show","price":9000}' }
        costs_as_sold("sell-subscription all %s", "A1",
            "move $o show-1:A1 show-1:A1=child show-2:A1 show-2:A2=child", "A1=child")
        costs_as_sold("sell-package all ann %s", "FLOOR*2", "move $o show-1:FLOOR show-1:FLOOR=child",
            "FLOOR FLOOR=child")
        h:play "o = sell-subscription all A1 --method cash"
        h:grants("move $o show-1:A1 show-1:A1=child show-2:A1 show-2:B1", { price = 1500 + 6820 })
    end)

    it("with charges and lines that depend on the types", function()
        h:deploy [[local function insure(tx, order)
            tx:add_line(order, { text = "Insurance", amount = order.seats[1].price // 10, replace = true })
        end
        return policy { price = function(_, _, place) return place.type and 1000 or 3000 end,
            charges = function(_, ask) return { not ask.seats[1].type and { text = "Levy", price = 200 } or nil } end,
            hooks = { take = insure, reseat = insure } }]]
        h:grants "add-event own big --currency EUR"
        costs_as_sold("sell own ann %s", "A1", "change-type $o A1=child" .. WHY, "A1=child")
        costs_as_sold("sell own ann %s", "A1=child", "change-type $o A1" .. WHY, "A1")
    end)

    it("with a membership", function()
        h:install("usher:members", { percent = 10, tickets = 2 })
        h:grants "set-membership Friend 5000 EUR"
        local sale = [[sell show-1 ann %s --goods '[{"good":"members.membership","values":{"email":"a@x.example"}}]']]
        costs_as_sold(sale, "A1", "change-type $o A1=child" .. WHY, "A1=child")
        costs_as_sold(sale, "FLOOR*1", "add-seats $o FLOOR*2", "FLOOR*3")
        costs_as_sold(sale, "FLOOR*3=child", "move $o FLOOR=child FLOOR=student", "FLOOR*2=child FLOOR*1=student")
        costs_as_sold(sale, "FLOOR*3=child", "change-type $o FLOOR*3" .. WHY, "FLOOR*3")
    end)

    it("with a subscription, also if its dates are corrected one by one", function()
        h:install "usher:subscriptions"
        h:grants "set-series all All 'default=100; default/child=35' show-1 show-2 show-3"
        costs_as_sold("sell-subscription all %s", "A1=child", "change-type $o show-1:A1 show-2:A1 show-3:A1" .. WHY,
            "A1")
        h:play "o = sell-subscription all FLOOR*2 --method cash"
        for day = 1, 3 do h:grants(("change-type $o show-%d:FLOOR=child%s"):format(day, WHY)) end
        h:grants("order $o", { price = 13500, refund_owed = 6500, balance = 0 })
        h:refuses("change-type $o show-1:FLOOR=student --from child" .. WHY, { code = "DENIED" })
        h:grants "add-seats $o show-1:A5"
        h:grants("change-type $o show-1:A5=child" .. WHY, { price = 13500 + 2420 })
    end)
end)

describe("a family's season ticket", function()
    it("is corrected late in the season, and renewed as it is then", function()
        h:install "usher:subscriptions"
        priced.add_production(h, "cup", priced.LIST, 28)
        local dates, prices = {}, "'default=520; default/child=260; best=780; best/child=390'"
        for day = 1, 26 do dates[day] = "cup-" .. day end
        h:grants(("set-series all All %s %s"):format(prices, table.concat(dates, " ")))
        h:play "o = sell-subscription all A1 A2 A3 FLOOR*3 --method cash"
        h:pass((59 + 20) * 24 .. "h") -- Six dates are left.
        h:grants("change-subscriber $o FLOOR --type child --all-dates" .. WHY)
        h:grants("order $o", { price = 5 * 52000 + 26000 })
        h:grants("change-subscriber $o A1 --seat B1 --type child" .. WHY)
        h:grants("order $o", { price = 5 * 52000 + 26000 - 6 * 500 })
        h:play(("set-series next Next %s cup-27 cup-28\nopen-renewal next all 2027-03-25"):format(prices))
        h:advance "1m"
        local offer = h:grants "subscription $o".next
        assert.same({ { "A2", "A3", "B1" }, 4 * 52000 + 26000 + 39000 }, { offer.seats, offer.price })
    end)
end)

describe("a code that has expired", function()
    before_each(function() h:grants "set-code HALF voucher --percent 50 --unlimited --to 2027-01-02T00:00Z" end)

    it("stays with its tickets, and gives added ones nothing, whatever happens to them", function()
        h:play "o = sell show-1 ann A1 --code HALF --method cash"
        h:grants("add-seats $o A2", { price = 2 * 2420 })
        h:pass "48h"
        h:grants("add-seats $o A3", { price = 2 * 2420 + 4620 })
        h:grants("move $o A1 A5 A3 A6", { price = 2 * 2420 + 4620 })
        h:grants("cancel $o A2", { price = 2420 + 4620 })
        h:grants("change-type $o A5=child A6=child" .. WHY, { price = 1320 + 2420 })
    end)

    it("lets no reservation grow", function()
        h:play "o = reserve show-1 ann A1 --code HALF --until 2027-02-01"
        h:grants("add-seats $o A2", { price = 2 * 2420, status = "held" })
        h:pass "48h"
        h:refuses("add-seats $o A3", { code = "DENIED", reason = "code_expired" })
        h:grants("move $o A1 A3", { price = 2 * 2420 })
    end)
end)

describe("a quoted price", function()
    it("includes the fee of a wrapper", function()
        h:deploy [[local function charge(tx, req, proceed)
            return tx:add_line(proceed(req), { text = "Service", amount = 800 })
        end
        return policy { wrappers = { sell = charge, ["add-seats"] = charge, confirm = charge } }]]
        h:refuses("sell show-1 ann A1 --hold --price 5000", { code = "CONFLICT", reason = "amount_changed" })
        h:play "o = sell show-1 ann A1 --hold --price 5420"
        h:grants "add-seats $o A2 --price 10840"
        h:grants "confirm $o --unpaid --price 11640"
    end)
end)
