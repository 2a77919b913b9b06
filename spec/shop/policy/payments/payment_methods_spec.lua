--- Tests that the methods `gift-card` and `comp`, which move no money, settle no debt that only money can settle.
local test = require "usher.test"

local POLICY = [[return policy { codes = {},
    price = function(_, _, place) return place.event.id == "cheap" and 1000 or 4000 end,
    commands = { command { name = "delete", args = { { "order", "order" } },
        run = function(tx, req) tx:order_drop(req.order) return {} end } } }]]

local h

local function card_left() return h:grants("codes GIFT")[1].left end

before_each(function()
    h = test.house { policy = POLICY, rows = { "A: ......" }, plugins = { "members" },
        events = { a = { currency = "EUR" }, cheap = { currency = "EUR" } } }
    h:play [[set-code GIFT gift-card --amount 5000
        set-item wine '{"name":"Wine","price":600,"currency":"EUR"}'
        set-membership Friend 3000 EUR
        o = sell a ann A1 A2 --method card
        add-items $o wine --method card]]
end)

describe("a refund of real money", function()
    for _, line in ipairs { "refund $o", "refund $o 100 --owed --reference re_1",
        "cancel-items $o wine", "move $o a:A1 cheap:A1",
        "goodwill $o 500 --reason draught", "set-price $o 900 --reason school" } do
        it("cannot have such a method in " .. line, function()
            h:play "cancel $o A2"
            for _, method in ipairs { "gift-card", "Gift-Card", "comp" } do
                h:refuses(line .. " --method " .. method, { code = "CONFLICT" })
            end
            h:grants(line .. " --method card")
        end)
    end
end)

describe("a payment with the method gift-card", function()
    for _, line in ipairs { "book a bob A4", "best a bob 1 --book", "sell a bob A4 --code GIFT a:A5", "confirm $held",
        "collect $held 4000", "pay $held", "sell-items bob wine", "add-items $o wine",
        "set-price $o 9900 --reason box" } do
        it("needs a card in " .. line, function()
            h:play "held = hold a bob A3"
            h:refuses(line .. " --method gift-card", { code = "BADARG" })
            h:grants(line .. " --method cash")
        end)
    end

    it("needs a card in a plugin's sale", function()
        h:refuses("sell-membership kim@example.org gift-card", { code = "BADARG" })
    end)

    it("is accepted if a card pays everything, for an import, and from a program with its own cards", function()
        h:grants("sell a bob A3 --code GIFT --method gift-card", { balance = 0 })
        assert.equal(1000, card_left())
        h:grants "import-booking a cy 7 A4 --price 4000 --booked-at 2021-03-04T10:00Z --method gift-card"
        local app = h:as { name = "app", access = "client" }
        local order = app:grants "book a di A5 --method gift-card".order
        app:grants("cancel " .. order)
        app:grants(("refund %s --method gift-card"):format(order))
    end)
end)

it("a refund reaches its gift card after the order has been deleted", function()
    h:play "paid = book a bob A3 --code GIFT\nremove-code GIFT\ncancel $paid\ndelete $paid"
    h:refuses("order $paid", { code = "NOTFOUND" })
    h:refuses("refund $paid", { code = "CONFLICT" })
    h:play "set-code GIFT gift-card --amount 5000\nrefund $paid"
    assert.equal(5000, card_left())
end)
