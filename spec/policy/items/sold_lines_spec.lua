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

it("a move to another date prices only the moved ticket again", function()
    local house = new_house()
    house:play "o = book 1 ann A1 A2"
    house:grants "set price 5000"
    house:grants("move $o A1 2:A3", { price = 9000 })
end)

it("calling off one date leaves the group discount of the others", function()
    local house = new_house()
    house:play "o = book 1 ann A1 2:A1 3:A1 4:A1 --method card"
    house:grants "cancel-orders 2"
    house:grants("order $o", { price = 6000, balance = 0, refund_owed = 2000 })
end)

it("tx:amend corrects the included tax", function()
    local house = new_house(nil, "take = function(tx, order) tx:amend(order, { price = 0 }) end")
    house:play "o = book 1 ann A1"
    house:grants("bill $o", { gross = 0, tax = 0 })
end)

it("a kept fee keeps its added tax", function()
    local house = new_house [[{ text = "Fee", price = 1000, refundable = false },
        { text = "Tax", percent = 20, tax = true }]]
    house:play "o = book 1 ann A1 --method card"
    house:grants("cancel $o", { paid = 1200, refund_owed = 4800 })
    house:grants("bill $o", { gross = 1200, tax = 200 })
end)

it("a move keeps the adjustment of tickets that were free", function()
    local house = new_house(nil, "take = function(tx, order) tx:amend(order, { price = 500 }) end")
    house:play "set price 0\no = book 1 ann A1 A2\nset price 4000"
    house:grants("move $o A1 A3", { price = 500 })
    house:grants("move $o A3 2:A3", { price = 4500 })
end)

it("a fee and a discount that cancel each other out on a free ticket stay on the bill", function()
    local house = new_house "{ text = 'Fee', price = 200 }"
    house:play "set price 0\no = book 1 ann A1\ngoodwill $o 200 --reason sorry"
    local amounts = {}
    for i, line in ipairs(house:grants "bill $o".lines) do amounts[i] = line.gross end
    assert.same({ 0, 200, -200 }, amounts)
end)

it("the tax of a kept fee per order is rounded once", function()
    local house = test.house { areas = { FLOOR = 20 }, events = { ["1"] = { currency = "EUR" } }, policy = [[
        return policy { price = function() return 1000 end, charges = {
            { text = "Fee", price = 250, refundable = false }, { text = "Tax", percent = 19, tax = true } } }]] }
    house:play "o = book 1 ann FLOOR*20 --method card"
    house:grants("cancel $o", { paid = 298 })
    house:grants("bill $o", { gross = 298, tax = 48 })
end)

it("calling off a date leaves a waived refund alone, even if the order has a balance", function()
    local house = new_house()
    house:play "o = book 1 ann A1 A2 2:A1 --method card\ncancel $o 1:A2\nwaive-refund $o 4000 --reason gift"
    house:grants "set price 20000"
    house:grants("move $o 1:A1 3:A3", { balance = 16000 })
    house:grants "cancel-orders 2"
    house:grants("order $o", { price = 20000, paid = 12000, balance = 12000 })
end)

it("a waived fee that was paid elsewhere is not owed, although another payment's refund is", function()
    local house = new_house "{ text = 'Fee', price = 100, per = 'ticket', refundable = false }"
    house:play "o = book 1 ann A1 A2\ncancel $o A2\npay $o 86 --method transfer --overpay"
    house:grants("waive-fee $o Fee --reason regular", { paid = 4000, refund_owed = 86 })
end)

it("a swap to another event adds no fee that was introduced after the sale", function()
    local house = test.house { rows = { "A: ...." }, events = { ["1"] = {}, ["2"] = {}, ["3"] = { rules = "other" } },
        policy = [[return policy { price = function() return 1000 end, rulesets = { other = {} },
            charges = function(tx) return { tx:get "fee" and { text = "Fee", price = 200 } } end }]] }
    house:play "o = book 1 ann A1 3:A1\np = book 2 bob A1\nset fee true"
    house:grants "swap $o 1:A1 $p 2:A1"
    house:grants("order $o", { price = 2000 })
end)
