-- Labels: slow
-- Tests what plugins can grant, and that each grant stops at its permission.
local shared = require "spec.policy.plugins.plugin_grants_setup"

local EARLY = shared.EARLY
local install, install_grants, keeper = shared.install, shared.install_grants, shared.keeper

local DAY_MS = 86400000

describe("a plugin", function()
    local house
    before_each(function() house = shared.begin_case "codes = {}," end)

    it("needs a permission for each method that grants, and the admin sees it", function()
        for method, text in pairs { add_line = "add fees, discounts", add_item = "or items", hold_items = "only items",
            keep_seats = "hold free seats", release_kept = "hold free seats", issue_code = "create new vouchers",
            revoke_code = "create new vouchers", new_secret = "secrets of its own", derive = "secrets of its own",
            set_item = "remove any item",
            new_customer = "lasting customers", login_key = "lasting customers", revoke_keys = "lasting customers" } do
            assert.is_nil(install("a", "", ("tx:%s()"):format(method)):find(text, 1, true))
            house:refuses("a", { code = "INTERNAL", message = ("tx:%s is not permitted"):format(method) })
            assert.matches(text .. "[^\n]*tx:" .. method, install("a", ("%q"):format(method), ""))
        end
    end)

    it("adds lines and items under its own name, and removes only those", function()
        house:grants [[set-item drink '{"name":"Drink","price":300,"currency":"EUR","stock":2}']]
        install("a", '"add_line", "add_item"', [[local order = tx:order(x)
            tx:add_line(order, { text = "Member", amount = -100, source = "policy" })
            return tx:add_item(order, tx:quote_items({ "drink" })[1])]])
        local order = house:grants "hold 1 ann A1".order
        house:grants("a " .. order, { price = 1200 })
        for _, line in ipairs(house:grants("bill " .. order).lines) do
            assert.equal(line.kind == "ticket" and "policy" or "plugin:a", line.source)
        end
        install("b", '"remove_line"', 'return tx:remove_line(tx:order(x), { text = "Member" })')
        house:refuses("b " .. order, { code = "NOTFOUND" })
        install("b", '"remove_item"', 'return tx:remove_item(tx:order(x), { item = "drink" })')
        house:refuses("b " .. order, { code = "NOTFOUND" })
    end)

    it("sells a gift card only if it may issue codes", function()
        house:grants [[set-item card '{"name":"Card","price":300,"currency":"EUR","gift_card":true}']]
        local order = house:grants "hold 1 ann A1".order
        for method, body in pairs { add_item = 'return tx:add_item(tx:order(x), tx:quote_items { "card" }[1])',
            hold_items = 'return tx:hold_items { customer = "ann", items = tx:quote_items { "card" } }' } do
            install("a", ("%q"):format(method), body)
            house:refuses("a " .. order, { code = "NOPERM" })
            install("a", '"issue_code"', body)
            house:refuses("a " .. order, { code = "INTERNAL" })
            install("a", ('%q, "issue_code"'):format(method), body)
            assert.equal("plugin:a", house:grants("a " .. order).items[1].source)
        end
    end)

    it("holds items from their stock, but no seats", function()
        house:grants [[set-item drink '{"name":"Drink","price":300,"currency":"EUR","stock":2}']]
        install("a", '"hold_items"', 'return tx:hold_items { customer = "ann", items = tx:quote_items { x } }')
        local order = house:grants("a drink*2", { status = "held", price = 600 }).order
        assert.equal("plugin:a", house:grants("bill " .. order).lines[1].source)
        house:refuses("a drink", { code = "TAKEN" })
        install("a", "", "return tx:items()[1]")
        house:grants("a", { item = "drink", left = 0 })
        install("a", '"hold_items"', 'return tx:hold_items { customer = "ann", seats = { "A1" }, items = {} }')
        house:refuses("a", { code = "INTERNAL", message = "unknown key 'seats'" })
    end)

    describe("with early access", function()
        it("opens the sale of a production", function()
            house:grants [[set-price-list std '{"currency":"EUR","prices":{"default":"20.00"}}']]
            house:grants [[add-chart hall '[{"row":"A","seats":4}]']]
            house:grants "add-production play --title Play --chart hall --price-list std --zone UTC"
            house:grants "set-production play --on-sale 2026-01-02T10:00"
            house:grants "add-dates play 2026-04-01T19:00"
            house:grants "set-production play --status published"
            local event = house:grants "programme --production play".dates[1].event
            local ann, bob = house:as { guest = "ann" }, house:as { guest = "bob" }
            ann:refuses("hold " .. event .. " ann A1", "sale_dates")
            install_grants(EARLY)
            assert.is_true(house:grants("programme --event " .. event).dates[1].sale.early_access)
            assert.equal(house.now - DAY_MS, ann:grants("early-access " .. event .. " ann").at)
            assert.is_nil(bob:grants("early-access " .. event .. " bob").at)
            ann:grants("hold " .. event .. " ann A1")
            bob:refuses("hold " .. event .. " bob A2", "sale_dates")
        end)
    end)

    describe("that keeps seats", function()
        it("gives a customer the first right to them, before the sale begins", function()
            keeper "a"
            local order = house:grants("a", { status = "held", price = 2000 }).order
            house:refuses("a", { code = "TAKEN" })
            house:pass "19d"
            house:as { guest = "bob" }:refuses("confirm " .. order, { code = "NOPERM" })
            house:as { guest = "ann" }:grants("confirm " .. order, { status = "booked" })
            house:refuses("a " .. order, { code = "NOPERM" })
        end)
    end)

    it("issues codes, and revokes only its own", function()
        local body = [[if x then return { removed = tx:revoke_code(x) } end
            return tx:issue_code { kind = "voucher", amount = 300, uses = 2 }]]
        install("a", '"issue_code", "revoke_code"', body)
        install("b", '"issue_code", "revoke_code"', body)
        house:grants "set-code SPRING voucher --amount 100"
        local code = house:grants "a".code
        assert.not_equal(code, house:grants "a".code)
        house:grants("book 1 ann A1 --code " .. code, { price = 700 })
        house:refuses("b " .. code, { code = "NOPERM" })
        house:refuses("a SPRING", { code = "NOPERM" })
        house:grants("a " .. code:lower(), { removed = true })
        house:grants("book 1 ann A2 --code " .. code, { price = 1000 })
        install("a", '"issue_code"', 'require("usher.codes").set(tx, "SPRING", { kind = "pass" })')
        house:refuses("a", { code = "INTERNAL", message = "tx:set_code is not permitted" })
    end)

    describe("with a code that admits", function()
        local CARD = "SEASON00000000000001"
        local function card_for(order)
            return install_grants(("grants = { admit = function(tx) return tx:order(%q) end }"):format(order))
        end

        it("lets each holder of a card re-enter", function()
            card_for(house:grants "book 1 ann A1 A2".order)
            house:grants "set-reentry on --minutes 10"
            for round = 1, 2 do
                for _ = 1, 2 do assert.equal(round == 2, house:grants("scan " .. CARD).reentry == true) end
                house:refuses("scan " .. CARD, { reason = "already_admitted" })
                house:advance "10m"
            end
        end)

        it("leaves the second holder's own code unused when the first comes back", function()
            local order = house:grants "book 1 ann A1 A2".order
            card_for(order)
            house:grants "set-reentry on --minutes 1"
            house:grants("scan " .. CARD)
            house:advance "1m"
            house:grants("scan " .. CARD, { reentry = true, admitted = 1 })
            house:grants("scan " .. house:grants("tickets " .. order).tickets[2].code, { admitted = 2 })
        end)

        it("admits each ticket of a date once", function()
            local order = house:grants "book 1 ann A1 A2 2:A1".order
            house:refuses("scan " .. CARD .. " --event 1", { code = "NOTFOUND" })
            assert.matches("at the door", card_for(order))
            house:refuses("scan " .. CARD, { code = "BADARG" })
            house:refuses("scan " .. CARD .. " --event later", { code = "NOTFOUND" })
            assert.equal("A1", house:grants("scan " .. CARD .. " --event 1").ticket.seat)
            assert.equal("A2", house:grants("scan " .. CARD .. " --event 1").ticket.seat)
            house:refuses("scan " .. CARD .. " --event 1", { reason = "already_admitted" })
            house:refuses("scan " .. house:grants("tickets " .. order).tickets[1].code, { reason = "already_admitted" })
            house:grants("scan " .. CARD .. " --event 1 --undo", { admitted = 1 })
            house:grants("scan " .. CARD .. " --event 2", { admitted = 1 })
        end)

        it("is listed for offline doors, which get the tickets even if the plugin fails", function()
            house:grants "book 1 ann A1"
            local function listed(body)
                install_grants(("grants = { admit = function() end, card = function() %s end }"):format(body))
                house:grants "sync-door 1 north 0123456789abcdef join"
                return house:grants "sync-door 1 north 0123456789abcdef list".orders[1]
            end
            assert.equal(assert(listed 'return "5EAS0N11"'.card), listed 'return "5eas-on Il"'.card)
            for _, body in ipairs { "error 'broken'", "deny 'no'", "return {}" } do
                local order = listed(body)
                assert.same({ 1 }, { #order.tickets, order.card })
            end
        end)

        it("admits no hold, no cancelled order and no void ticket", function()
            local held, cancelled = house:grants "hold 1 ann A1".order, house:grants "book 1 ann A2".order
            house:grants("cancel " .. cancelled)
            for _, order in ipairs { held, cancelled } do
                card_for(order)
                house:refuses("scan " .. CARD, { code = "CONFLICT" })
            end
            local reissued = house:grants "book 1 ann A3".order
            local void = house:grants("tickets " .. reissued).tickets[1].code
            house:grants("reissue " .. reissued)
            card_for(reissued)
            house:refuses("scan " .. void, { code = "DENIED" })
            install_grants "grants = { admit = function() return { id = 1 } end }"
            house:refuses("scan " .. CARD, { code = "INTERNAL", message = "must return an order" })
        end)
    end)
end)
