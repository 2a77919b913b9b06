--- Tests what the shop needs for online payments: the plugins' `shop` sections, an order's latest payment, and required
--- answers.
local test = require "usher.test"

local function source(name, body) return ("return plugin { name = %q, %s }"):format(name, body) end

describe("shop-features", function()
    local house
    before_each(function() house = test.house { rows = { "A: ...." } } end)

    it("lists the sections of the enabled plugins for guests, and follows their settings", function()
        assert.same({}, house:grants "shop-features")
        house:install(source("card", [[settings = { label = { "string", default = "Card" } },
            shop = { payment = function(tx) return { label = tx.plugin.settings.label } end }]]), { label = "Visa" })
        house:install(source("post", 'shop = { sends_mail = true, resend_route = "/resend" }'))
        house:install(source("quiet", ""))
        assert.same({ { plugin = "card", payment = { label = "Visa" } },
            { plugin = "post", sends_mail = true, resend_route = "/resend" } },
            house:as { guest = "ann" }:grants "shop-features")
        house:grants "change-plugin post disable"
        assert.equal(1, #house:grants "shop-features")
    end)

    it("links to a plugin's page only if its condition holds, and survives a condition that fails", function()
        local files = { ["page/a.js"] = "", ["page/b.js"] = "", ["page/c.js"] = "", ["plugin.lua"] = source("p", [[
            page = { shop = { { "a", title = "A", link = "footer", show = function(tx) return tx.now > 0 end },
                { "b", title = "B", link = "header", show = function() return false end },
                { "c", title = "C", link = "header", show = function() error "broken" end } } }]]) }
        house:install(files)
        assert.same({ { name = "a", title = "A", link = "footer" }, { name = "b", title = "B" },
            { name = "c", title = "C" } }, house:as { guest = "ann" }:grants "shop-features"[1].pages)
    end)

    it("rejects a checkout step that the checkout could not send", function()
        for _, guest in ipairs { 'form = { step = "optional" }', 'held = true, form = { step = true }',
            'held = true, form = { step = "payment" }' } do
            local body = ([[commands = { command { name = "c", args = { { "order", "order" } }, run = function() end,
                guest = { args = { "order" }, order = "order", %s } } }]]):format(guest)
            assert.error_matches(function() house:install(source("p", body)) end, "'step' needs")
        end
    end)

    it("rejects an invalid section", function()
        for _, section in ipairs { "sends_mails = true", "sends_mail = 1", "payment = {}",
            'payment = { label = "Card", door = true }', 'resend_route = "/../../v1/book"' } do
            assert.error_matches(function() house:install(source("p", ("shop = { %s }"):format(section))) end, "shop")
        end
    end)
end)

describe("a guest's order that is paid online", function()
    local house, ann, order
    before_each(function()
        house = test.house { rows = { "A: ...." }, policy = [[return policy { price = function() return 900 end,
            questions = { { "meal", "string", per = "ticket", required = true } } }]] }
        house:grants [=[add-event 9 '[{"row":"A","seats":4}]' --currency EUR]=]
        ann = house:as { guest = "ann" }
        order = ann:grants "hold 9 ann A1".order
        ann:grants { "set-answers", order, '{"tickets":[{"meal":"fish"}]}' }
    end)

    it("needs the answers for a seat that was added later", function()
        ann:grants { "set-seats", order, "A1", "A2" }
        house:refuses({ "start-payment", order, "--provider", "card", "--require-answers" }, { code = "BADARG" })
        house:grants { "start-payment", order, "--provider", "card" }
    end)

    it("keeps its required answers while the payment is open", function()
        house:grants { "start-payment", order, "--provider", "card", "--require-answers" }
        assert.is_nil((ann:run { "set-answers", order, '{"tickets":[{"meal":null}]}' }))
    end)

    it("shows its open attempt, or else its newest, only to its owner", function()
        assert.is_nil(ann:grants { "latest-payment", order }.payment)
        local first = house:grants { "start-payment", order, "--provider", "card" }.payment
        house:pass "1s"
        local second = house:grants { "start-payment", order, "--provider", "bank" }.payment
        house:grants { "expire-payment", second }
        local latest = ann:grants { "latest-payment", order }
        assert.same({ first, "card", "open" }, { latest.payment, latest.provider, latest.status })
        house:grants { "expire-payment", first }
        assert.equal(second, ann:grants { "latest-payment", order }.payment)
        house:as { guest = "bob" }:refuses({ "latest-payment", order }, { code = "NOPERM" })
    end)
end)
