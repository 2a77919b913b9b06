-- Labels: slow
--- Tests the basket at the counter: tickets and the plugins' goods in one transaction.
local json = require("usher.house.core").json
local test = require "usher.test"

local POLICY = [[return policy { codes = {},
    price = function(_, _, place) return place.type == "child" and 500 or 1000 end,
    hooks = { booked = function(tx, order) tx:set("mailed", order.contact and order.contact.email) end } }]]

local POPCORN, WINE = { good = "extras.popcorn", count = 2 }, { good = "extras.wine" }
local function card(amount) return { good = "extras.card", values = { amount = amount } } end
local function membership(email) return { good = "members.membership", values = { email = email } } end
local function discount(email) return { good = "members.discount", values = { email = email } } end

describe("the basket", function()
    local house, cashier
    before_each(function()
        house = test.house { policy = POLICY, rows = { "A: ........" }, now = "2026-01-01 10:00",
            events = { ["1"] = { currency = "EUR", attributes = { start = "2026-02-01T19:00:00Z" } } } }
        house:install "lua/plugins/extras"
        house:install "lua/plugins/members"
        house:grants "set-extra goods Popcorn 450 EUR --stock 3"
        house:grants "set-extra dated Wine 600 EUR --stock 1"
        house:grants "set-extra gift Card 1000 EUR"
        house:grants "set-membership Friend 3000 EUR"
        cashier = house:as { name = "cara", staff_role = "cashier" }
    end)

    local function with(line, ...) return ("%s --goods '%s'"):format(line, json.encode { ... }) end

    local function money_of(order)
        local out = {}
        for _, entry in ipairs(house:grants("ledger " .. order.id)) do
            if entry.kind ~= "sale" then out[#out + 1] = ("%s %s %d"):format(entry.kind, entry.method, entry.amount) end
        end
        return out
    end

    it("lists the goods of all plugins, and the discount once there is a member", function()
        local function names()
            local out = {}
            for i, good in ipairs(cashier:grants "counter-goods 1") do out[i] = good.good end
            return table.concat(out, " ")
        end
        assert.equal("extras.card extras.popcorn extras.wine members.membership", names())
        cashier:grants(with("sell 1 ann --method cash", membership "ann@example.org"))
        house:grants "change-plugin extras disable"
        assert.equal("members.membership members.discount", names())
        cashier:refuses(with("sell 1 bob --method cash", POPCORN), { code = "NOTFOUND" })
    end)

    it("sells tickets, extras, a gift card and a membership with its discount for one payment", function()
        local order = cashier:grants(with("sell 1 ann A1 A2=child --method card --name Ann", POPCORN, WINE, card(2500),
            membership "ann@example.org"), { status = "booked", price = 1350 + 900 + 600 + 2500 + 3000 })
        assert.same({ "payment card 8350" }, money_of(order))
        assert.equal(8350, order.settlement.collect)
        assert.same({ name = "Ann", email = "ann@example.org" }, order.contact)
        assert.equal(2500, cashier:grants("gift-cards " .. order.id)[1].left)
        cashier:grants(with("sell 1 bob --method cash --name Bob", membership "bob@example.org"),
            { contact = { name = "Bob", email = "bob@example.org" } })
    end)

    it("sells nothing if one line is rejected", function()
        cashier:refuses(with("sell 1 ann A1 --method cash", POPCORN, WINE, WINE),
            { code = "TAKEN", reason = "extra_sold_out" })
        cashier:refuses(with("sell 1 ann A1 --method cash --price 1000", POPCORN), { code = "CONFLICT" })
        cashier:refuses(with("sell 1 ann A1 --method cash --email a@example.org", membership "b@example.org"),
            { code = "CONFLICT", reason = "member_not_buyer" })
        for _, line in ipairs { card(999), card "ten", { good = "extras.card" }, { good = "extras.popcorn", count = 0 },
            { good = "extras.popcorn", values = { amount = 1 } }, membership "ann", "popcorn",
            { good = "extras.card", count = 2, values = { amount = 1000 } } } do
            cashier:refuses(with("sell 1 ann A1 --method cash", line), { code = "BADARG" })
        end
        cashier:refuses("sell 1 ann --method cash", { code = "BADARG" })
        cashier:refuses([[sell 1 ann --method cash --goods '{"good":"extras.wine"}']], { code = "BADARG" })
        assert.same({}, house:orders {})
        assert.equal(3, house:grants "items popcorn"[1].left)
    end)

    it("lets a gift card pay after the discount, and for goods alone", function()
        cashier:grants(with("sell 1 ann --method cash", membership "ann@example.org"))
        house:grants "set-code GIFT-2026 gift-card --amount 2000"
        local order = cashier:grants(with("sell 1 bob A1 --method cash --code GIFT-2026", discount "ann@example.org"))
        assert.same({ "payment gift-card 900" }, money_of(order))
        order = cashier:grants(with("sell 1 cy --method cash --code GIFT-2026", POPCORN, WINE))
        assert.same({ "payment gift-card 1100", "payment cash 400" }, money_of(order))
        assert.equal(400, order.settlement.collect)
        cashier:refuses(with("sell 1 di --method cash", discount "ann@example.org"),
            { code = "BADARG", reason = "discount_without_tickets" })
        cashier:refuses(with("sell 1 di A2 --method cash", discount "di@example.org"),
            { code = "NOTFOUND", reason = "not_a_member" })
    end)

    it("never pays for a gift card with another, nor lets a cashier give one away", function()
        house:grants "set-code GIFT-2026 gift-card --amount 5000"
        local order = cashier:grants(with("sell 1 ann A1 --method cash --code GIFT-2026", card(2000)))
        assert.same({ "payment gift-card 1000", "payment cash 2000" }, money_of(order))
        cashier:refuses(with("sell 1 bob --waive-price", card(2000)), { code = "NOPERM" })
    end)

    it("has a QR code for each gift card, also of the largest order", function()
        local cards = house:grants(("gift-cards %s --qr"):format(
            house:grants("sell-items ann card*100=1000 --method cash").order))
        assert.equal(require("usher.qr").svg(cards[100].code), cards[100].qr)
    end)

    it("is held by a wrapped or replaced `hold`", function()
        local policies = { [[wrappers = { hold = function(tx, req, proceed)
            if req.seats[1].label == "A8" then deny "not this one" end
            tx:set("seen", req.seats[1].type .. " " .. json.decode(req.metadata).name)
            return proceed(req), { extra = true }
        end }]], [[commands = { command { name = "hold", summary = "Hold",
            args = { { "event", "event" }, { "customer", "customer" }, { "seats", "seat", many = true } },
            run = function(tx, req)
                if req.seats[1].label == "A8" then deny "not this one" end
                tx:set("seen", req.seats[1].type .. " Ann")
                return tx:hold { customer = req.customer, seats = req.seats }
            end } }]] }
        for _, own in ipairs(policies) do
            house = test.house { policy = POLICY:gsub("codes = {}", "%0, " .. own), rows = { "A: ........" },
                areas = { PIT = 9 }, events = { ["1"] = { currency = "EUR" } } }
            house:install "lua/plugins/extras"
            house:grants "set-extra goods Popcorn 450 EUR"
            house:grants "set-code OLD-CARD-10 gift-card --amount 1000"
            house:refuses(with("sell 1 ann A8 --hold", POPCORN), { code = "DENIED" })
            local line = with("sell 1 ann A1=child PIT*2 --hold --name Ann --code OLD-CARD-10", POPCORN)
            house:grants(line, { status = "held", price = 3400, balance = 2400 })
            assert.equal("child Ann", house:get "seen")
            house:refuses(line, { code = "TAKEN" })
        end
    end)

    it("runs the wrappers of the commands that sell the same goods", function()
        local wrappers = [[wrappers = (function()
            local all = {}
            for name in ("hold-extra add-extra hold-membership add-membership member-discount"):gmatch "%S+" do
                all[name] = { options = { { "word", "string", default = "no" } }, run = function(tx, req, proceed)
                    if tx:get "closed" then return nil, req.word .. " " .. name end
                    return { order = proceed(req).id }, { checked = true }
                end }
            end
            return all
        end)()]]
        house:deploy((POLICY:gsub("codes = {}", function(text) return text .. ", " .. wrappers end)))
        local earlier = cashier:grants "hold-extra bob popcorn".order
        local sale = cashier:grants(with("sell 1 bob --method cash", POPCORN, membership "bob@example.org"))
        assert.same({ 3900, 450 }, { sale.price, house:grants("order " .. earlier).price })
        cashier:grants(with("sell 1 cy A1 --method cash", discount "bob@example.org"), { price = 900 })
        house:grants "set closed true"
        for name, line in pairs { ["hold-extra"] = with("sell 1 di", WINE), ["add-extra"] = with("sell 1 di A2", WINE),
            ["hold-membership"] = with("sell 1 di", membership "di@example.org"),
            ["add-membership"] = with("sell 1 di A2", membership "di@example.org"),
            ["member-discount"] = with("sell 1 di A2", discount "bob@example.org") } do
            cashier:refuses(line .. " --method cash", { code = "DENIED", message = "no " .. name })
        end
    end)

    it("is held or reserved with the address to which the tickets go when it is paid", function()
        local hold = cashier:grants(with("sell 1 ann A1 --hold --email ann@example.org", POPCORN), { status = "held" })
        cashier:grants(("collect %s 1900 --method cash"):format(hold.id), { status = "booked" })
        assert.equal("ann@example.org", house:get "mailed")
        cashier:grants(with("reserve 1 bob A2 --until 2026-01-20", WINE), { status = "held", price = 1600 })
        cashier:refuses("sell 1 cy A3 --hold --method cash", { code = "BADARG" })
    end)

    it("takes the goods of any plugin, but no order that is not the basket", function()
        local function plugin(add)
            return ([[return plugin { name = "coats", needs = { tx = { "hold_items" } },
                counter = { goods = function() return { { id = "coat", name = "Coat" } } end, add = %s } }]])
                :format(add)
        end
        house:install(plugin [[function(tx, line) return tx:hold_items { customer = line.customer,
            items = { { item = "coat", text = "Coat", price = 200, count = line.count, currency = "EUR" } } } end]])
        cashier:grants(with("sell 1 ann --method cash", { good = "coats.coat", count = 2 }), { price = 400 })
        cashier:refuses(with("sell 1 bob A1 --method cash", { good = "coats.coat" }), { code = "INTERNAL" })
        assert.equal("free", house:status "A1")
        house:install(plugin(
            [[function() return { command = "hold-membership", values = { customer = "bob" } } end]]))
        cashier:refuses(with("sell 1 bob --method cash", { good = "coats.coat" }), { code = "INTERNAL" })
    end)

    it("keeps the views that it has replaced, but shows none of them", function()
        for _, view in ipairs(cashier:grants "plugin-views") do
            assert.is_true(view.place ~= "counter" and view.place ~= "sale")
        end
        assert.equal("table", cashier:grants "extras-counter 1 ann".blocks[1].type)
    end)
end)
