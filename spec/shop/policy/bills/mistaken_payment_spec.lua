--- Tests `refund --mistake`.
local priced = require "spec.shop.support.priced_house"

local h

local function last_entry() return table.remove(h:grants "ledger $o") end
local function take_back(payment) return ("refund $o --mistake --payment %d"):format(payment.entry) end

before_each(function() h = priced.new() end)

it("a payment that is taken back is due again, and counts as no refund", function()
    h:play "o = sell show-1 ann A1 --method card"
    local payment = last_entry()
    local settlement = h:grants(take_back(payment) .. " --dry-run").settlement
    assert.same({ 0, payment.amount }, { settlement.hand_back, settlement.due })
    local order = h:grants(take_back(payment), { paid = 0, balance = payment.amount, status = "booked" })
    assert.is_nil(order.refund_made)
    local entry = last_entry()
    assert.same({ "refund", "card", true, true, payment.entry },
        { entry.kind, entry.method, entry.correction, entry.mistake, entry.undoes })
    h:refuses(take_back(payment), { code = "CONFLICT" })
end)

it("neither it nor its refund can get another method", function()
    h:play "o = sell show-1 ann A1 --method card"
    h:grants(take_back(last_entry()))
    h:refuses("correct-method $o cash --refund " .. last_entry().entry, { code = "NOTFOUND" })
    h:play "pay $o --method cash"
    h:refuses("correct-method $o cash", { code = "NOTFOUND" })
    h:grants "correct-method $o card"
    assert.is_nil(last_entry().mistake)
    h:grants(take_back(last_entry()), { paid = 0 })
end)

it("a fee that the venue has kept stays", function()
    h:play "o = sell show-1 ann A1 A2 --method card\ncancel $o A2\nrefund $o"
    local balance = h:grants "add-seats $o A3".balance
    h:play "pay $o --method cash"
    h:grants(take_back(last_entry()), { balance = balance })
end)

it("only a whole payment that staff have recorded can be a mistake", function()
    h:play "o = sell show-1 ann A1 A2 --method card"
    local payment = last_entry()
    for _, words in ipairs { "", "100 --payment 1", "--payment 1 --owed", "--payment 1 --method cash" } do
        h:refuses("refund $o --mistake " .. words:gsub("payment 1", "payment " .. payment.entry), { code = "BADARG" })
    end
    h:play "cancel $o A2"
    h:refuses(take_back(payment), { code = "CONFLICT" })
    h:play "o = book show-1 bob A5 --method transfer --reference STATEMENT-1"
    h:refuses(take_back(last_entry()), { code = "CONFLICT" })
end)

it("a second payment that was owed back takes the place of the mistaken one", function()
    h:play "o = sell show-1 ann A1 --method cash"
    local payment = last_entry()
    h:grants(("pay $o %d --method card --overpay"):format(payment.amount), { refund_owed = payment.amount })
    local order = h:grants(take_back(payment), { paid = payment.amount })
    assert.same({ 0, 0, 0 }, { order.balance or 0, order.refund_owed or 0, order.settlement.due })
end)

describe("the audit trail", function()
    local ben

    local function exceptions()
        local lines = {}
        for i, entry in ipairs(h:grants "audit --kind override") do
            lines[i] = ("%s %s %s %d"):format(entry.user, entry.action, entry.details.method, entry.details.amount)
        end
        return lines
    end

    before_each(function() ben = h:as { name = "ben", access = "operator", staff_role = "cashier" } end)

    it("has a payment that is taken back, and each that ends a debt without money", function()
        h:play "o = sell show-1 ann A1 --method cash"
        local order = last_entry().order
        ben:grants(("refund %s --mistake --payment %d"):format(order, last_entry().entry))
        for i, method in ipairs { "elsewhere", "imported", "cash" } do
            ben:grants(("pay %s %d --method %s"):format(order, i, method))
        end
        assert.same({ "ben marked-paid imported 2", "ben marked-paid elsewhere 1",
            "ben payment-taken-back cash 4620" }, exceptions())
    end)

    it("has such a payment of a new booking too", function()
        h.accepts_comps = true
        h:grants "book show-1 ann A1 --method comp"
        ben:grants "book show-1 bob A2"
        ben:grants("confirm " .. ben:grants "hold show-1 cy A3".order .. " --method imported")
        assert.same({ "ben marked-paid imported 4620", "ben marked-paid elsewhere 4620",
            "meg marked-paid comp 4620" }, exceptions())
    end)

    it("omits a program's own payments, imports, and what follows from an earlier payment", function()
        h.accepts_comps = true
        local order = h:grants "book show-1 ann A1".order
        ben:grants(("move %s A1 B1"):format(order))
        order = h:grants "book show-1 bob A2 --method comp --booked-at 2026-12-01T10:00:00Z".order
        ben:grants("cancel " .. order)
        ben:grants("uncancel " .. order)
        assert.same({}, exceptions())
    end)
end)
