-- Labels: slow
--- Tests the field `settlement`, which says what to collect and what to hand back.
local test = require "usher.test"

local POLICY = [[return policy {
    price = function(_, _, place) return place.label:find "^A" and 4000 or 3000 end,
    codes = { CARD = { kind = "gift-card", amount = 2000 },
        OLD = { kind = "gift-card", amount = 900, events = { "1" } } },
    rules = { rule { name = "secret", on = { "reseat" }, check = function() return true end } },
    commands = {
        command { name = "sell-each", summary = "Sell one order for each seat", access = "operator",
            args = { { "event", "event" }, { "seats", "seat", many = true } },
            run = function(tx, req)
                for _, seat in ipairs(req.seats) do
                    tx:book { customer = seat.label, seats = { seat }, method = "cash" }
                end
            end },
        command { name = "upgrade", summary = "Move to a better seat", args = { { "order", "order" } },
            guest = { args = { "order", "dry-run" }, order = "order", form = {} },
            run = function(tx, req) return tx:move(req.order, { tx:event("1"):seat "A9" }) end },
        command { name = "own", summary = "Respond with a settlement of its own", access = "operator",
            args = { { "order", "order" } },
            run = function(tx, req) return { settlement = tx:cancel(req.order).status } end },
    } }]]

local h

local function open_house()
    local attributes = { title = "Hamlet", start = "2099-03-01T19:30Z" }
    h = test.house { rows = { "A: ............", "B: ............" }, policy = POLICY,
        events = { ["1"] = { currency = "EUR", attributes = attributes },
            ["2"] = { currency = "EUR", attributes = attributes } },
        user = { name = "desk", access = "operator" } }
end

local function sell(words) return h:grants("sell 1 " .. words).order end

--- Returns the amounts of a settlement that are not 0. A payment appears as "METHOD AMOUNT".
local function amounts(settlement)
    local out = {}
    for _, name in ipairs { "collect", "hand_back", "elsewhere", "due" } do
        out[name] = settlement[name] ~= 0 and settlement[name] or nil
    end
    for _, name in ipairs { "automatic", "covered" } do
        for i, row in ipairs(settlement[name]) do
            out[name] = out[name] or {}
            out[name][i] = row.method .. " " .. row.amount
        end
    end
    return out
end

--- Asserts that a command and its dry run have these amounts, and returns the response.
local function settles(line, want)
    assert.same(want, amounts(h:grants(line .. " --dry-run").settlement), "in the dry run")
    local response = h:grants(line)
    assert.same(want, amounts(response.settlement))
    return response
end

before_each(function()
    open_house()
    h:install "lua/plugins/test-pay"
end)

describe("the settlement of a sale", function()
    it("collects the price", function()
        assert.same({ collect = 4000, hand_back = 0, automatic = {}, covered = {}, elsewhere = 0, sold = 4000, due = 0,
            currency = "EUR" }, h:grants("sell 1 ann A1 --method cash").settlement)
        settles("sell 1 ann A2 --unpaid", { collect = 4000, due = 4000 })
    end)

    it("leaves out what a gift card, a provider or the venue pays", function()
        settles("sell 1 ann A1 --method cash --code CARD --email ann@example.org",
            { collect = 2000, covered = { "gift-card 2000" } })
        h.accepts_comps = true
        settles("sell 1 ann A2 --method comp", { covered = { "comp 4000" } })
        settles("sell 1 ann A3 --method test-pay --reference p1", { covered = { "test-pay 4000" } })
    end)

    it("counts a gift card whose code is typed without its dashes", function()
        h:grants "set-code WMZB-GA62-5CGA-JJ82 gift-card --amount 9000"
        for i, typed in ipairs { "wmzb ga62 5cga jj82", "WMZBGA625CGAJJ82" } do
            local sold = settles(("sell 1 ann A%d --method cash --code '%s'"):format(i, typed),
                { covered = { "gift-card 4000" } })
            assert.same({ typed }, sold.codes_applied)
        end
    end)

    it("quotes a hold, and follows its payments", function()
        local id = settles("reserve 1 ann A1 --code CARD --until " .. h.now + 86400000,
            { collect = 2000, due = 2000, covered = { "gift-card 2000" } }).order
        settles("pay " .. id .. " 500 --method cash", { collect = 500, due = 1500 })
        settles("confirm " .. id, { elsewhere = 1500 })
    end)

    it("comes with a plain book or hold, unless there is no money", function()
        settles("book 1 ann A1 --method cash", { collect = 4000 })
        settles("hold 1 ann A2", { collect = 4000, due = 4000 })
        assert.is_nil(test.house { rows = { "A: ." } }:grants("book 1 ann A1").settlement)
    end)

    it("is absent if no money changes", function()
        local id = sell "ann A1 --method cash"
        assert.is_nil(h:grants("set-contact --name Ann " .. id).settlement)
        assert.is_nil(h:grants("order " .. id).settlement)
    end)
end)

describe("the settlement of a cancellation", function()
    it("hands back only what does not go back by itself", function()
        local id = sell "ann A1 --method cash --code CARD"
        local response = settles("cancel " .. id, { hand_back = 2000, automatic = { "gift-card 2000" } })
        assert.equal(-4000, response.settlement.sold)
        local payment = h:grants("ledger " .. id)[response.settlement.automatic[1].payment]
        assert.same({ "payment", "gift-card" }, { payment.kind, payment.method })
        settles("refund " .. id, { hand_back = 2000 })
        settles("cancel " .. sell "ann A2 --method test-pay --reference p1", { automatic = { "test-pay 4000" } })
        h.accepts_comps = true
        settles("cancel " .. sell "ann A3 --method comp", {})
        settles("cancel " .. sell "ann A4 --unpaid", {})
        settles("cancel " .. h:grants("book 1 ann A5").order, { elsewhere = -4000 })
    end)

    it("hands back what no provider or card can take back", function()
        settles("cancel " .. sell "ann A1 --method test-pay", { hand_back = 4000 })
        local id = sell "ann A2 --method test-pay --reference p1"
        h:grants("change-plugin test-pay disable", { user = { name = "boss", access = "admin" } })
        settles("cancel " .. id, { hand_back = 4000 })
        h.accepts_comps = true
        sell "ann A3 --method comp --code OLD"
        settles("cancel-orders 1", { hand_back = 900 })
    end)

    it("adds up the orders of an event, by method if they are many", function()
        sell "ann A1 --method cash --code CARD"
        h:grants "book 1 bob A2"
        assert.equal(2, #h:grants("cancel-orders 1 --dry-run").settlement.orders)
        for i = 3, 24 do
            sell(("ann %s%d --method test-pay --reference p%d"):format(i > 12 and "B" or "A", (i - 1) % 12 + 1, i))
        end
        local settlement = h:grants("cancel-orders 1").settlement
        table.sort(settlement.automatic, function(a, b) return a.amount < b.amount end)
        assert.same({ hand_back = 6000, automatic = { "gift-card 2000", "test-pay 76000" } }, amounts(settlement))
        assert.is_nil(settlement.orders)
    end)
end)

describe("the settlement of a change", function()
    it("is the difference, whether or not the command records it", function()
        local id = sell "ann B1 --method cash"
        settles("move " .. id .. " B1 A1 --method card", { collect = 1000 })
        settles("move " .. id .. " A1 B1 --method cash", { hand_back = 1000 })
        settles("move " .. id .. " B1 A1", { collect = 1000, due = 1000 })
        settles("move " .. id .. " A1 A2", { due = 1000 })
        settles("move " .. id .. " A2 B2", {})
    end)

    it("does not also promise the provider's refund if staff pay it out", function()
        local id = sell "ann A1 A2 --method test-pay --reference p1"
        settles("move " .. id .. " A1 B1", { automatic = { "test-pay 1000" } })
        settles("move " .. id .. " A2 B2 --method cash", { hand_back = 1000 })
    end)

    it("says what changes outside Usher", function()
        local id = h:grants("book 1 ann B1").order
        settles("move " .. id .. " B1 A1", { elsewhere = 1000 })
        settles("move " .. id .. " A1 B1", { elsewhere = -1000 })
    end)

    it("lists several orders, and moves no money in a split", function()
        local ann = sell "ann A1 A2 --method cash"
        local response = settles("split " .. ann .. " A2", {})
        assert.same({ [ann] = -4000, [response.orders[2].order] = 4000 }, {
            [response.settlement.orders[1].order] = response.settlement.orders[1].sold,
            [response.settlement.orders[2].order] = response.settlement.orders[2].sold })
        local first, second = h:grants("hold 1 bob A3").order, h:grants("hold 2 bob B3").order
        settles(("confirm %s %s --method cash"):format(first, second), { collect = 7000 })
    end)
end)

describe("the settlement of a policy's or a plugin's command", function()
    it("needs no code in the command, and never replaces the command's own field", function()
        settles("sell-each 1 A1 B1", { collect = 7000 })
        assert.equal("cancelled", h:grants("own " .. sell "ann A2 --method cash").settlement)
    end)

    it("leaves out the seller of a resold ticket", function()
        h:install "lua/plugins/self-service"
        local seller = sell "ann A1 --method cash"
        h:grants "block 1 A2..A12 B1..B12"
        h:grants(("offer-tickets %s all"):format(seller))
        settles("sell 1 bob A1 --method card", { collect = 4000 })
        assert.equal(4000, h:grants("order " .. seller).refund_owed)
    end)

    it("shows a guest no ledger entries", function()
        h:install "lua/plugins/self-service"
        local id = sell "ann A1 --method test-pay --reference p1"
        local settlement = h:grants(("cancel-tickets %s all"):format(id), { user = { guest = "ann" } }).settlement
        assert.same({ { method = "test-pay", amount = 4000 } }, settlement.automatic)
    end)
end)

describe("a guest's dry run", function()
    it("has the settlement, but not the rules", function()
        local id, ann = sell "ann B1 --method cash", { user = { guest = "ann" } }
        assert.is_true(h:grants("guest-forms 1 --order " .. id, ann)[1].dry_run)
        local response = h:grants(("upgrade %s --dry-run"):format(id), ann)
        assert.same({ { collect = 1000, due = 1000 }, {} }, { amounts(response.settlement), response.rules })
        assert.equal("secret", h:grants(("upgrade %s --dry-run"):format(id)).rules[2].rule)
    end)

    it("binds the request that confirms it", function()
        local id, ann = sell "ann B1 --method cash", { user = { guest = "ann" } }
        assert.is_true(h:grants("guest-forms 1 --order " .. id, ann)[1].as_quoted)
        local function confirmation()
            local quote = { settlement = h:grants(("upgrade %s --dry-run"):format(id), ann).settlement }
            return ("upgrade %s --as-quoted '%s'"):format(id, require("cjson").encode(quote))
        end
        h:grants(("move %s B1 A1 --method cash"):format(id))
        local for_nothing = confirmation()
        h:grants(("move %s A1 B1 --method cash"):format(id))
        h:as(ann.user):refuses(for_nothing, { code = "CONFLICT", rule = "as_quoted" })
        for _, bad in ipairs { "{}", '{"settlement":1}', '{"settlement":{"automatic":[1]}}' } do
            h:as(ann.user):refuses(("upgrade %s --as-quoted '%s'"):format(id, bad), { code = "CONFLICT" })
        end
        assert.equal(4000, h:grants(confirmation(), ann).price)
    end)

    it("cannot be offered for a command that reserves seats", function()
        local policy = POLICY:gsub('order = "order", form', 'order = "order", reserves = true, form')
        assert.error_matches(function() test.house { rows = { "A: ." }, policy = policy } end, "'dry%-run' needs")
    end)
end)

describe("the refunds that an order is owed", function()
    it("are listed for each payment, with who pays them", function()
        local id = sell "ann A1 --unpaid"
        h:grants(("pay %s 1000 --method cash"):format(id))
        h:grants(("pay %s 3000 --method test-pay --reference p1"):format(id))
        h:grants("cancel " .. id)
        local function open()
            local rows = {}
            for _, row in ipairs(h:grants(("ledger %s --owed"):format(id))) do
                rows[row.method] = { row.open, row.automatic }
            end
            return rows
        end
        assert.same({ cash = { 1000, false }, ["test-pay"] = { 3000, true } }, open())
        h:grants(("refund %s 400 --payment %d"):format(id, h:grants(("ledger %s --owed"):format(id))[2].payment))
        h:run_jobs()
        assert.same({ cash = { 600, false } }, open())
    end)
end)

describe("a guest's order", function()
    it("says which fees were kept and what has been refunded", function()
        h = test.house { rows = { "A: ...." }, events = { ["1"] = { currency = "EUR" } }, policy = [[return policy {
            price = function() return 3000 end,
            charges = { { text = "Fee", price = 150, per = "ticket", refundable = false } } }]] }
        local id, ann = sell "ann A1 A2 --method cash", { user = { guest = "ann" } }
        local function shown()
            local order = h:grants("order " .. id, ann)
            return { order.fees_kept, order.refund_owed, order.refund_made }
        end
        assert.same({ nil, 0 }, shown())
        h:grants("cancel " .. id .. " A1")
        assert.same({ 150, 3000 }, shown())
        h:grants("refund " .. id .. " 3000")
        assert.same({ 150, 0, 3000 }, shown())
    end)

    it("says what gift cards have paid, also after a split", function()
        local id, ann = sell "ann B1 B2 --method cash --code CARD", { user = { guest = "ann" } }
        assert.equal(2000, h:grants("order " .. id, ann).gift_card_paid)
        local part = h:grants("split " .. id .. " B2").orders[2].order
        assert.equal(2000, (h:grants("order " .. id, ann).gift_card_paid or 0)
            + (h:grants("order " .. part, ann).gift_card_paid or 0))
        assert.is_nil(h:grants("order " .. sell "ann A1 --method cash", ann).gift_card_paid)
    end)
end)
