--- What a booked ticket costs after it has moved, been swapped or got another type.
local priced_house = require "spec.shop.support.priced_house"

local WHY = " --reason test --method cash"
local h

local function list(price, vat, fee)
    return ([[{"currency":"EUR","prices":{"default":"%d","best":"50"},
        "types":[{"type":"child","name":"Child","prices":{"default":"20"}}],
        "fees":[{"text":"Fee","amount":"2","per":"%s","refundable":false}],
        "taxes":[{"text":"VAT","percent":%d,"included":true}]}]]):format(price, fee or "ticket", vat)
end

local function price(id) return h:grants("order " .. id).price end
local function tax(id) return h:grants("bill " .. id).tax end

before_each(function()
    h = priced_house.new()
    priced_house.add_production(h, "t", list(100, 7), 2)
    priced_house.add_production(h, "g", list(120, 19), 2)
    h:grants "add-event free big --currency EUR"
    h:grants { "set-package", "cheap", '{"name":"Cheap","dates":["t-2","g-2"],"price":11200}' }
end)

describe("one ticket of a booking that goes to an event without prices", function()
    local changes = {
        move = function(from, to) h:grants(("move $o %s %s"):format(from, to)) end,
        swap = function(from, to)
            local event, seat = to:match "(.*):(.*)"
            local other = h:grants(("book %s bob %s"):format(event, seat)).order
            h:grants(("swap $o %s %s %s"):format(from, other, to))
        end,
    }
    for name, change in pairs(changes) do
        it("keeps its price, fee and tax in a " .. name .. ", and in later changes", function()
            h:play "o = sell t-1 ann A2 A3 A4 --method cash"
            change("t-1:A2", "free:A2")
            h:grants("order $o", { price = 30600, balance = 0 })
            assert.near(2002, tax "$o", 1)
            change("t-1:A3", "t-1:A5")
            change("free:A2", "free:A6")
            assert.equal(30600, price "$o")
            h:grants "cancel $o t-1:A4"
            assert.equal(20400, price "$o")
            change("free:A6", "t-1:A7")
            assert.equal(20400, price "$o")
            assert.near(1348, tax "$o", 1) -- With that of the kept fee.
        end)

        it("keeps its share of a package in a " .. name, function()
            h:play "o = sell-package cheap ann A2 --method cash"
            change("g-2:A2", "free:A2")
            assert.equal(11200, price "$o")
            change("t-2:A2", "t-2:A3")
            assert.equal(11200, price "$o")
        end)

        for _, seat in ipairs { "A2", "A3" } do
            it(("keeps its share of a fee and a voucher per order in a %s of %s"):format(name, seat), function()
                h:grants { "set-price-list", "t", list(100, 7, "order") }
                h:play "set-code TEN voucher --amount 1000\no = sell t-1 ann A2 A3 --code TEN --method cash"
                change("t-1:" .. seat, "free:A2")
                assert.equal(19200, price "$o")
                change("free:A2", "t-1:A7")
                assert.equal(19200, price "$o")
            end)
        end
    end

    it("is not mistaken for a ticket that was there already", function()
        h:play "o = sell t-1 ann A2 free:A1 --method cash"
        h:grants("move $o free:A1 free:A3 t-1:A2 t-1:A4", { price = 10200 })
    end)

    it("is repriced if the event has prices, and they are 0", function()
        priced_house.add_production(h, "zero", '{"currency":"EUR","prices":{"default":"0"}}', 1)
        h:play "o = sell t-1 ann A2 A3 --method cash"
        h:grants("move $o A2 zero-1:A2", { price = 10200 })
    end)
end)

describe("a swap after one production has got the other's tax rate", function()
    before_each(function()
        h:play "o = sell t-1 ann A6 A7 --method cash\nsame = sell t-2 cy A6 --method cash\nother = book g-1 bob A6"
        h:grants { "set-price-list", "t", list(100, 19) }
    end)

    it("gives the ticket the rate of its new event, and leaves the order's others alone", function()
        h:grants "swap $o A6 $other A6"
        assert.same({ 1948 + 667, 1629 }, { tax "$o", tax "$other" })
    end)

    it("keeps the rate between dates with one price list", function()
        h:grants "swap $o A6 $same A6"
        assert.same({ 1335, 667 }, { tax "$o", tax "$same" })
    end)
end)

describe("a ticket that becomes cheaper than its discount", function()
    it("keeps its share of a package, which has one price for all types", function()
        h:play "o = sell-package cheap ann A7 --method cash"
        local sold_tax = tax "$o"
        h:grants("change-type $o g-2:A7=child" .. WHY, { price = 11200 })
        h:grants("change-type $o g-2:A7" .. WHY, { price = 11200, balance = 0 })
        assert.equal(sold_tax, tax "$o")
    end)

    describe("from goodwill", function()
        before_each(function()
            h:play("o = sell t-1 ann A1 --method cash\ngoodwill $o 9000" .. WHY)
            h:grants("move $o A1 B1", { price = 0 })
        end)

        it("has all of it again after a move back", function() h:grants("move $o B1 A1", { price = 1200 }) end)

        it("has all of it again after a free move, a restore and a swap", function()
            h:grants "move-free $o B1 B2 --reason test"
            h:play "remove-event t-1 --cancel-orders\nrestore-event t-1\nother = book t-1 bob A2"
            local id = h:grants "orders --customer ann --status booked"[1].order
            h:grants(("swap %s B2 $other A2"):format(id))
            assert.equal(1200, price(id))
        end)

        it("still pays a price that a manager sets meanwhile", function()
            h:grants("set-price $o 500" .. WHY, { price = 500 })
            h:grants("goodwill $o 200" .. WHY, { price = 300 })
            h:grants("move $o B1 B2", { price = 300 })
            h:grants("move $o B2 A1", { price = 1200 - 200 }) -- An upgrade, up to the usual price.
        end)
    end)

    it("has its whole voucher again when its type is changed back", function()
        h:play "set-code BIG voucher --amount 9000\no = sell t-1 ann A1 --code BIG --method cash"
        h:grants("change-type $o A1=child" .. WHY, { price = 0 })
        h:grants("change-type $o A1" .. WHY, { price = 1200 })
    end)
end)
