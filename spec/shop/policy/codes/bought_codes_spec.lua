--- Tests that a pass, gift card or membership pays for no tickets once the money for it has gone back.
local test = require "usher.test"

local FLEXI = [[return plugin { name = "flexi", needs = { tx = { "hold_items", "issue_code" } },
    hooks = { booked = function(tx, order)
        for number = 1, order.items[1] and order.items[1].item == "flexi" and order.items[1].count or 0 do
            local line = { order = order, item = "flexi", number = number }
            tx:set("code" .. number, tx:issue_code({ kind = "pass", uses = 4 }, line).code)
        end
    end },
    commands = { command { name = "buy", args = { { "count", "int" } }, run = function(tx, req)
        return tx:hold_items { customer = "ann",
            items = { { item = "flexi", text = "Flexi", price = 5000, count = req.count, currency = "EUR" } } }
    end } } }]]

local house

local function run(line, ...) return house:grants(line:format(...)) end
local function paid(order) return run("confirm %s --method card", order.order).order end

before_each(function()
    house = test.house { policy = "return policy { codes = {}, price = function() return 2000 end }",
        rows = { "A: ......" }, plugins = { "members" }, events = { a = { currency = "EUR" } } }
    house:install(FLEXI)
end)

local function buy_passes(count) return paid(run("buy %d", count)), "--code " .. house:plugin_data("flexi", "code1") end

describe("a pass that has paid for tickets", function()
    it("cannot be cancelled by its buyer until they are", function()
        local order, code = buy_passes(2)
        local client, tickets = house:as { access = "client" }, run("book a ann A1 A2 %s", code).order
        client:refuses("cancel " .. order, { code = "CONFLICT" })
        house:refuses("cancel " .. order, { code = "CONFLICT" })
        run("cancel-items %s flexi*1", order) -- The unused one.
        house:refuses(("cancel-items %s flexi"):format(order), { code = "CONFLICT" })
        run("cancel %s", tickets)
        client:grants("cancel " .. order)
    end)

    it("shows them as its loss after a chargeback, and only staff can then cancel it", function()
        local order, code = buy_passes(1)
        run("book a ann A1..A3 %s", code)
        assert.is_nil(run "codes"[1].loss)
        run("refund %s 5000 --reference re_45", order)
        assert.equal(3, run "codes"[1].loss)
        house:as { access = "client" }:refuses("cancel " .. order, { code = "CONFLICT" })
        run("cancel %s", order)
        assert.same({ "ended", 3 }, { run "codes"[1].status, run "codes"[1].loss })
    end)
end)

for name, buy in pairs {
    pass = function() return buy_passes(1) end,
    ["gift card"] = function()
        run [[set-item card '{"name":"Gift card","price":3000,"currency":"EUR","gift_card":true}']]
        local order = run("sell-items ann card --method card").order
        return order, "--code " .. run("gift-cards %s", order)[1].code
    end,
    membership = function()
        run "set-membership Friend 3000 EUR"
        return paid(run "hold-membership ann"), ""
    end,
} do
    it(("a hold that has used a %s cannot be confirmed while that is suspended"):format(name), function()
        local order, code = buy()
        local hold = run("hold a ann A1 A2 %s", code).order
        run("refund %s 1000 --reference re_68", order)
        house:refuses("confirm " .. hold, { code = "DENIED" })
        run("pay %s --method cash", order)
        run("confirm %s", hold)
    end)
end

it("a spent gift card that was cancelled still follows its order when a refund fills it again", function()
    run [[set-item card '{"name":"Gift card","price":2000,"currency":"EUR","gift_card":true}']]
    local order = run("sell-items ann card --method card").order
    local code = run("gift-cards %s", order)[1].code
    local tickets = run("book a bob A1 --code %s", code).order
    run("cancel %s", order)
    run("cancel %s", tickets)
    assert.equal(2000, run("codes %s", code)[1].left)
    run("refund %s 2000 --reference 'c1 chargeback'", order)
    assert.equal(0, run("order %s", order).balance)
    house:refuses("codes " .. code, { code = "NOTFOUND" })
end)

it("a payment for a hold whose gift card has been suspended meanwhile is owed back", function()
    run [[set-item card '{"name":"Gift card","price":3000,"currency":"EUR","gift_card":true}']]
    local order = run("sell-items ann card --method card").order
    local hold = run("hold a ann A1 A2 --code %s", run("gift-cards %s", order)[1].code).order
    local payment = run("start-payment %s --provider card", hold).payment
    run("refund %s 3000 --reference re_93", order)
    assert.equal("returned", run("settle %s 1000 EUR --reference r", payment).status)
end)
