--- Each tax is its rate of its base, and somebody has declared that rate, however an order changes.
local FORGING_POLICY = require "spec.support.wrong_taxes"
local priced_house = require "spec.shop.support.priced_house"
local test = require "usher.test"

local DESK = { name = "desk", access = "admin" }

--- Describes the taxes of a bill, such as "VAT 19% 639".
local function taxes(h, id)
    local list = {}
    for i, tax in ipairs(h:grants("bill " .. id).taxes) do
        list[i] = ("%s %g%% %d"):format(tax.name, tax.percent or 0, tax.amount)
    end
    return table.concat(list, ", ")
end

local function list(tax, fee)
    return ('{"currency":"EUR","prices":{"default":"40"},"taxes":[%s],"fees":[%s]}'):format(tax or "", fee or "")
end

local function vat(percent, name, is_added)
    return ('{"text":"%s","percent":%s,"included":%s}'):format(name or "VAT", percent, not is_added)
end

describe("a swap after a change of the price list", function()
    --- Sells a ticket with the list `sold`, replaces that by `today`, and swaps the ticket for one with `other`.
    local function swapped(sold, today, other)
        local h = priced_house.new()
        priced_house.add_production(h, "a", sold, 1)
        priced_house.add_production(h, "b", other, 1)
        local id = h:grants "book a-1 ann A1".order
        h:grants { "set-price-list", "a", today }
        local order = h:grants(("swap %s A1 %s A2"):format(id, h:grants "book b-1 bob A2".order)).orders[1]
        return taxes(h, id), order.price
    end

    for title, case in pairs {
        ["a lower rate"] = { vat(19), vat(7), vat(19), "VAT 19% 639", 4000 },
        ["a higher rate"] = { vat(7), vat(19), vat(7), "VAT 7% 262", 4000 },
        ["a change to the other event's rate"] = { vat(19), vat(7), vat(7), "VAT 7% 262", 4000 },
        ["a renamed tax"] = { vat(19), vat(19, "MwSt"), vat(7, "USt"), "USt 7% 262", 4000 },
        ["a new tax"] = { "", vat(7), vat(19), "VAT 19% 639", 4000 },
        ["an abolished tax"] = { vat(19), "", vat(7), "VAT 7% 262", 4000 },
        ["a tax that the other event adds"] = { vat(19), vat(19), vat(19, "VAT", true), "VAT 19% 760", 4760 },
    } do
        it("gives the ticket the other event's taxes after " .. title, function()
            assert.same({ case[4], case[5] }, { swapped(list(case[1]), list(case[2]), list(case[3])) })
        end)
    end

    it("does not turn a fee into a discount", function()
        local function fee(percent) return list("", ('{"text":"Fee","percent":%d}'):format(percent)) end
        assert.same({ "", 4000 }, { swapped(fee(2), fee(10), fee(2)) })
    end)
end)

it("a cancellation gives the remaining tickets a declared rate if the rate depends on their number", function()
    local h = test.house { rows = { "A: ...." }, user = DESK, policy = [[return policy {
        price = function() return 4000 end,
        charges = function(tx, ask)
            return { { text = "VAT", included = true, percent = ask.size == 1 and 19 or tx:get "group" or 19 } }
        end }]] }
    local id = h:grants "book 1 ann A1 A2".order
    h:grants "set group 7"
    h:grants(("cancel %s A2"):format(id))
    assert.equal("VAT 19% 639", taxes(h, id))
end)

it("a split leaves no tax on a ticket for a fee that goes to a ticket with another rate", function()
    local h, fee = priced_house.new(), '{"text":"Fee","amount":"20","per":"order"}'
    priced_house.add_production(h, "a", list(vat(19), fee), 1)
    local id = h:grants "book a-1 ann A1 A2".order
    h:grants { "set-price-list", "a", list(vat(7), fee) }
    h:grants(("move %s A1 B3"):format(id))
    local part = h:grants(("split %s A2"):format(id)).orders[2].order
    assert.same({ "VAT 7% 393", "VAT 19% 639" }, { taxes(h, id), taxes(h, part) })
end)

describe("a ticket at an event without prices", function()
    local h, id
    before_each(function()
        h = priced_house.new()
        priced_house.add_production(h, "a", list(vat(7), '{"text":"Fee","amount":"1"}'), 1)
        h:grants "add-event z big --currency EUR"
        id = h:grants "book a-1 ann A1".order
    end)

    it("keeps the terms with which it has moved there", function()
        assert.equal(4100, h:grants(("move %s A1 z:A1"):format(id)).price)
        assert.equal("VAT 7% 268", taxes(h, id))
        assert.same({ ticket = 4000, Fee = 100 }, (priced_house.sums(h, id, "text")))
    end)

    it("keeps them in a move to another seat, although the order has a priced ticket too", function()
        id = h:grants "book a-1 bob B1 B2".order
        h:grants(("move-free %s B1 z:B1 --reason test"):format(id))
        local before = taxes(h, id)
        h:grants(("move %s z:B1 z:B3"):format(id))
        assert.equal(before, taxes(h, id))
    end)
end)

describe("the tax of a ticket", function()
    local function house(price, charges)
        return test.house { rows = { "A: ...." }, user = DESK, policy = ([[return policy {
            price = function() return %d end, charges = { %s },
            commands = { command { name = "amend", summary = "Set the price", args = { { "order", "order" } },
                run = function(tx, req) return tx:amend(req.order, { price = 107000 }) end } } }]])
            :format(price, charges) }
    end

    for _, change in ipairs { "amend %s", "set-price %s 107000 --reason test" } do
        it("follows its rate when `" .. change:match "%S+" .. "` multiplies a small price", function()
            local h = house(100, '{ text = "VAT", percent = 7, included = true }')
            local id = h:grants "book 1 ann A1".order
            h:grants(change:format(id))
            assert.equal("VAT 7% 7000", taxes(h, id))
        end)
    end

    it("has the base from which it was computed if a fee is included too", function()
        local h = house(12900, [[{ text = "Commission", percent = 10, included = true, tax = false },
            { text = "VAT", percent = 19, included = true }]])
        local tax = h:grants("bill " .. h:grants "book 1 ann A1".order).taxes[1]
        assert.same({ 10000, 1900 }, { tax.base, tax.amount })
    end)
end)

describe("a booking with a wrong tax from an earlier release", function()
    local h
    before_each(function()
        h = test.house { rows = { "A: ........" }, user = DESK, policy = FORGING_POLICY,
            events = { ["1"] = { currency = "EUR" }, ["2"] = { currency = "EUR", rules = "added" } } }
    end)

    local function forged(event, how)
        local id = h:grants(("book %d ann A1 --method cash"):format(event)).order
        h:grants(("forge %s %d:A2 %s"):format(id, event, how))
        return id
    end

    it("can still be moved, restored, swapped and cancelled", function()
        local id = forged(1, "price 100")
        h:grants(("move-free %s A2 A3 --reason test"):format(id))
        h:grants "remove-event 1 --cancel-orders"
        assert.equal(1, h:grants "restore-event 1".orders)
        h:grants(("swap %s A3 %s A4"):format(id, h:grants "book 1 bob A4".order))
        h:grants(("move %s A4 A5"):format(id))
        h:grants("cancel " .. id)
        assert.equal("", taxes(h, id))
    end)

    it("gets the right amount from correct-tax, at the same total", function()
        local id = forged(1, "price 100")
        assert.equal(4000, h:grants(("correct-tax %s --reason test"):format(id)).price)
        assert.equal("VAT 19% 640", taxes(h, id)) -- The ticket and the adjustment are rounded separately.
        h:refuses(("correct-tax %s --reason test"):format(id), { code = "CONFLICT" })
    end)

    for _, rate in ipairs { 31000, 0 } do
        it(("gets a credit note and a new invoice when its rate of %d%% is corrected"):format(rate // 1000), function()
            h:install "usher:invoices"
            h:grants "set-seller Playhouse Quay 20095 Hamburg DE DE123456789 --zone UTC"
            local id = forged(1, "rate " .. rate)
            h:grants(("correct-tax %s VAT 19 --reason test"):format(id))
            assert.equal("VAT 19% 639", taxes(h, id))
            local documents = h:grants "list-invoices"
            local note, invoice = documents[#documents - 1], documents[#documents]
            assert.same({ -4000, 4000, 1, 639 }, { note.gross, invoice.gross, #invoice.taxes, invoice.taxes[1].amount })
        end)
    end

    it("is owed what it has paid for an added tax that was too high", function()
        local id = forged(2, "rate 31000")
        h:grants(("pay %s --method cash"):format(id))
        local order = h:grants(("correct-tax %s VAT 19 --reason test"):format(id))
        assert.same({ 4760, 480 }, { order.price, order.refund_owed })
    end)

    it("is not corrected by a guess", function()
        local id = forged(1, "rate 31000")
        for words, code in pairs { VAT = "BADARG", ["--item book"] = "BADARG", ["VAT 101"] = "BADARG",
            ["VAT 1900"] = "BADARG", ["VAT 7,5"] = "BADARG", ["GST 7"] = "NOTFOUND",
            ["VAT 7 --from 19"] = "NOTFOUND" } do
            h:refuses(("correct-tax %s %s --reason test"):format(id, words), { code = code })
        end
        h:refuses(("correct-tax %s --reason test"):format(h:grants "hold 1 bob A8".order), { code = "CONFLICT" })
    end)
end)
