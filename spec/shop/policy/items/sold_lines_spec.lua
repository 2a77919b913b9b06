--- Tickets keep the prices and taxes with which they were sold.
local test = require "usher.test"

--- Tickets cost 4000, or 2000 in a group of four, until the key "price" is set.
local function new_house(charges, hooks)
    local events = {}
    for id in ("1234"):gmatch "." do events[id] = { currency = "EUR" } end
    return test.house { rows = { "A: ...." }, events = events, policy = ([[return policy {
        price = function(tx, ask) return tx:get "price" or #ask.all == 4 and 2000 or 4000 end,
        charges = { %s }, hooks = { %s } }]])
        :format(charges or "{ text = 'VAT', percent = 25, included = true }", hooks or "") }
end

it("a late payment keeps the prices and taxes of its hold", function()
    local house = new_house()
    house:play "o = hold 1 ann A1 A2"
    local payment = house:grants "start-payment $o --provider card".payment
    house:pass "31m"
    house:grants "set price 8000"
    house:grants(("settle %s 8000 EUR"):format(payment), { status = "paid" })
    house:grants("bill $o", { gross = 8000, tax = 1600 })
    house:grants("cancel $o A1", { price = 4000, refund_owed = 4000 })
end)

describe("a gift card", function()
    local function house_with_card()
        local house = test.house { rows = { "A: ...." }, policy = [[return policy { codes = {},
            price = function() return 1000 end, charges = { { text = "Fee", price = 100, refundable = false } },
            rulesets = { other = {} } }]],
            events = { ["1"] = { currency = "EUR" }, ["2"] = { currency = "EUR", rules = "other" } } }
        house:grants "set-code CARD gift-card --currency EUR --amount 5000"
        return house
    end

    it("gets one refund from an order with several rulesets", function()
        local house = house_with_card()
        house:play "o = book 1 ann A1 A2 2:A1 --code CARD"
        house:grants("cancel $o 1:A2", { price = 2100, paid = 2100, balance = 0 })
        assert.equal(2900, house:grants "codes"[1].left)
    end)

    it("goes on paying for a hold with several rulesets", function()
        local house = house_with_card()
        house:play "o = hold 1 ann A1 2:A1 --code CARD"
        house:grants("set-seats $o 1:A2 --add", { paid = 3100, balance = 0 })
    end)

    it("gets a refund after the order's event has been removed", function()
        local house = house_with_card()
        house:play "o = book 1 ann A1 --code CARD\ncancel $o\nremove-event 1\ngoodwill $o 100 --reason sorry"
        assert.equal(5000, house:grants "codes"[1].left)
    end)
end)

describe("a payment at a provider", function()
    local house
    before_each(function()
        house = test.house { rows = { "A: ...." }, events = { ["1"] = { currency = "EUR" } },
            policy = "return policy { codes = {}, price = function() return 4000 end }" }
    end)

    it("that is late keeps the terms of its voucher for later changes", function()
        house:grants "set-code SAVE voucher --unlimited --percent 10"
        house:play "o = hold 1 ann A1 --code SAVE"
        local payment = house:grants "start-payment $o --provider card".payment
        house:pass "31m"
        house:grants "set-code SAVE voucher --unlimited --amount 700"
        house:grants(("settle %s 3600 EUR"):format(payment), { status = "paid" })
        house:grants("move $o A1 A2", { price = 3600 })
    end)

    for _, wait in ipairs { "1m", "31m" } do
        it("is accepted after " .. wait .. " although the hold's gift card has more money by then", function()
            house:grants "set-code CARD gift-card --amount 1000"
            house:play "o = hold 1 ann A1 --code CARD"
            local payment = house:grants "start-payment $o --provider card".payment
            house:pass(wait)
            house:grants "set-code CARD gift-card --amount 1500"
            house:grants(("settle %s 3000 EUR"):format(payment), { status = "paid" })
            house:grants("order $o", { status = "booked", paid = 4000 })
        end)
    end
end)
