--- Staff correct a payment's method and a tax, and the money of a change is asked for exactly once.
local priced = require "spec.shop.support.priced_house"

local WHY = " --reason mistake"

local h
before_each(function() h = priced.new() end)

local function start_invoices()
    h:install("usher:invoices", { iban = "DE02120300000000202051" })
    h:grants "set-seller Playhouse Quay 20095 Hamburg DE DE123456789 --zone UTC"
end

describe("correct-method", function()
    local function till()
        local sums = {}
        for _, entry in ipairs(h:grants "ledger") do
            local sign = ({ payment = 1, refund = -1 })[entry.kind]
            if sign then sums[entry.method] = (sums[entry.method] or 0) + sign * entry.amount end
        end
        return sums
    end

    it("writes two entries for the till that took the money, and runs no hook", function()
        local id = h:grants "sell show-1 ann A1 --method cash".order
        h:deploy 'return policy { hooks = { refund = function() deny "no" end, pay = function() deny "no" end } }'
        local before = #h:grants("ledger " .. id)
        local order = h:as { name = "cara", staff_role = "cashier" }:grants("correct-method " .. id .. " card")
        assert.same({ 4620, 0, 0 }, { order.paid, order.settlement.collect, order.settlement.hand_back })
        local refund, payment, more = table.unpack(h:grants("ledger " .. id), before + 1)
        assert.same({ true, true, "meg" }, { refund.correction, payment.correction, refund.user, more })
        assert.same({ cash = 0, card = 4620 }, till())
        assert.equal("cara", h:grants "audit --kind override"[1].user)
        h:refuses("correct-method " .. id .. " card", { code = "NOTFOUND" })
        h:grants("correct-method " .. id .. " cash")
        assert.same({ cash = 4620, card = 0 }, till())
    end)

    it("leaves an earlier refund with its method, and sends a later one to the right method", function()
        h:play "o = sell show-1 ann A1 A2 --method cash\ncancel $o A1"
        h:play "refund $o\ncorrect-method $o card"
        assert.same({ cash = -4400, card = 9240 }, till())
        h:play "cancel $o\nrefund $o"
        assert.same({ cash = -4400, card = 4840 }, till())
    end)

    it("takes a refund that is owed along", function()
        h:play "o = sell show-1 ann A1 A2 --method cash\ncancel $o A1"
        h:grants("correct-method $o card", { refund_owed = 4400, paid = 4840 })
        h:grants "refund $o"
        assert.same({ cash = 0, card = 4840 }, till())
    end)

    it("asks which payment, and touches only money that staff take", function()
        h:play "o = sell show-1 ann A1 --unpaid\npay $o 1000 --method cash\npay $o 2000 --method cash"
        h:refuses("correct-method $o card", { code = "BADARG" })
        local newest = " --payment " .. table.remove(h:grants "ledger $o").entry
        for _, method in ipairs { "comp", "Gift-Card", "elsewhere", "crad", "''" } do
            h:refuses("correct-method $o " .. method .. newest, { code = "BADARG" })
        end
        h:grants("correct-method $o card" .. newest, { balance = 1620 })
        assert.same({ cash = 1000, card = 2000 }, till())
        h:play "p = sell show-1 bob A2 --method acme --reference pay_1"
        h:refuses("correct-method $p cash", { code = "NOTFOUND" })
    end)
end)

describe("correct-tax", function()
    local function taxes()
        local sums = {}
        for _, tax in ipairs(h:grants "bill $o".taxes) do sums[("%s %g"):format(tax.name, tax.percent)] = tax.amount end
        return sums
    end

    it("adds a forgotten tax within the price, and removes one", function()
        h:grants { "set-price-list", "show", (priced.LIST:gsub('"taxes":%b[]', '"taxes":[]')) }
        start_invoices()
        h:play("o = sell show-1 ann A1 --method cash\ngoodwill $o 990" .. WHY)
        h:grants("correct-tax $o VAT 7" .. WHY, { price = 3210 })
        assert.same({ ["VAT 7"] = 210 }, taxes())
        assert.equal(210, table.remove(h:grants "list-invoices").taxes[1].amount)
        h:grants("correct-tax $o VAT 0" .. WHY, { price = 3210 })
        assert.same({}, taxes())
    end)

    it("keeps the net amount of a manager's price, and a free ticket free", function()
        h:play("o = sell show-1 ann A1 --method cash --set-price 2200" .. WHY .. "\nadd-seats $o A2 --waive-price")
        h:grants("correct-tax $o Tax 20" .. WHY, { price = 2400 })
        h:grants("correct-tax $o Tax 0" .. WHY, { price = 2000 })
    end)

    it("corrects a kept fee, also of a cancelled order", function()
        start_invoices()
        h:play "o = sell show-1 ann A1 A2 --method cash\ncancel $o A1"
        h:grants("correct-tax $o Tax 25" .. WHY)
        assert.same({ ["Tax 25"] = 1050 + 44 }, taxes())
        h:play("cancel $o\ncorrect-tax $o Tax 0" .. WHY)
        assert.same({}, taxes())
        h:grants("waive-fee $o" .. WHY)
        assert.equal(0, h:grants "bill $o".gross)
    end)

    it("corrects only the item or the date that is named", function()
        h:grants [[set-item book '{"name":"Book","price":500,"currency":"EUR",
            "taxes":[{"name":"Tax","percent":10,"included":false}]}']]
        h:play "o = sell show-1 ann A1 show-2:A1 --method cash\nadd-items $o book"
        h:play("correct-tax $o Tax 20 --event show-2" .. WHY .. "\ncorrect-tax $o Tax 4 --item book" .. WHY)
        assert.same({ ["Tax 10"] = 420, ["Tax 20"] = 840, ["Tax 4"] = 20 }, taxes())
        h:refuses("correct-tax $o Tax 7" .. WHY, { code = "BADARG" })
        h:refuses("correct-tax $o Tax 7 --item boko" .. WHY, { code = "NOTFOUND" })
        h:play "o = sell-items bob book --method cash"
        h:grants("correct-tax $o Tax 0" .. WHY, { price = 500, refund_owed = 50 })
    end)
end)

describe("the invoices of an order on account", function()
    before_each(function()
        start_invoices()
        h:play "o = hold show-1 school A1\ninvoice-to $o School Lane 1010 Wien AT --on-account"
    end)

    it("ask for its balance together", function()
        h.accepts_comps = true
        h:play "move $o A1 B1 --method cash\nadd-seats $o A2 --method comp\nadd-seats $o A3"
        local asked = {}
        for i in ipairs(h:grants "list-invoices") do
            local xml = h:as { access = "operator" }:request(("GET /x/invoices/document/%d.xml"):format(i))
            asked[i] = xml.body:match "DuePayableAmount>([%d.]+)"
        end
        assert.same({ "46.20", "0.00", "0.00", "46.20" }, asked)
    end)

    it("each take one transfer of the same amount", function()
        h:play "pay $o --method transfer\nadd-seats $o A2\nadd-seats $o A3\ntransfer-received INV-000002 46.20"
        assert.equal("INV-000003", h:grants "invoice-transfers"[1].reference)
        h:grants("transfer-received INV-000003 46.20", { due = 0 })
        for i = 1, 3 do h:refuses(("transfer-received INV-00000%d 46.20"):format(i), { code = "CONFLICT" }) end
    end)
end)

it("a voucher with the text of a fee or a tax gives its discount, and counts its use", function()
    for i, text in ipairs { "Fee", "Tax" } do
        h:grants(("set-code C%d voucher --amount 200 --currency EUR --uses 1 --text %s"):format(i, text))
        h:play(("o = sell show-%d ann A1 --method cash --code C%d"):format(i, i))
        h:grants("move $o A1 A2", { price = 4400 })
        h:refuses(("hold show-3 bob A1 --code C%d"):format(i), { code = "CONFLICT", rule = "codes" })
    end
end)

it("a settlement has the discount that another customer's order loses", function()
    h:install "usher:mail"
    h:install "usher:members"
    h:install("usher:self-service", { pass = true })
    h:play [[set-membership Friend 5000 EUR
        o = book show-1 ann A1
        set-contact $o --email ann@example.org
        add-items $o membership --method transfer
        move $o A1 show-2:A1
        pass-tickets $o all Dee dee@example.org]]
    local settlement = h:grants "cancel-items $o membership".settlement
    assert.same({ -5000 + 440, 2 }, { settlement.sold, #settlement.orders })
end)
