-- Labels: slow
--- Tests the purchases of a class, a waiting family and away fans in a real browser.
local play = require "spec.shop.page.support.play"
local theatre = require "spec.shop.page.support.theatre"

describe("at a planetarium", function()
    local c
    setup(function()
        c = theatre.open { n = 1, web = "guests = { share = 0.25 },", mail = true,
            profile = 'plugins = { mail = { secrets = { mailbox = "only a test" } } }' }
        c:must(1, "rollback-policy")
        c:must(1, "add-chart", "ground", [[{"areas":[{"name":"Away_End","category":"away","capacity":9},
            {"name":"Home_End","category":"home","capacity":50}]}]])
        c:must(1, "add-chart", "dome", '{"areas":[{"name":"Star_Dome","capacity":30}]}')
        c:must(1, "set-price-list", "moon", [[{"currency":"GBP","prices":{"default":"9"},"full_price_name":"Adult",
            "types":[{"type":"child","name":"Child","prices":{"default":"6"}}]}]])
        c:must(1, "add-production", "moon", "--title", "Moon", "--chart", "dome", "--zone", "UTC")
        c:must(1, "add-dates", "moon", "2099-03-04 10:00", "2099-03-05 10:00", "2099-03-06 10:00", "2099-03-07 10:00")
        c:must(1, "set-production", "moon", "--status", "published")
        c:must(1, "add-chart", "rows", "A 1-12\nB 1-12\nC 1-12")
        c:must(1, "add-production", "play", "--title", "Play", "--chart", "rows", "--price-list", "moon",
            "--zone", "UTC")
        c:must(1, "add-dates", "play", "2099-04-04 10:00", "2099-04-05 10:00")
        c:must(1, "set-production", "play", "--status", "published")
    end)
    teardown(function() c:close() end)

    it("a waiting family gets its children's prices", function() play(c, "buyer/groups", "waiting") end)
    it("a class that is larger than a row finds seats", function()
        c:must(1, "set-code", "PLAY", "access", "--group-size", "30", "--unlimited")
        play(c, "buyer/groups", "rows")
    end)
    it("staff add pupils to an unpaid order, and take back a payment", function() play(c, "buyer/groups", "pupils") end)
    it("a manager puts a category behind a code, and creates a code for a class", function()
        play(c, "buyer/groups", "limits")
    end)
    it("staff find another match, and correct a refund's method", function() play(c, "buyer/groups", "corrections") end)

    describe("with mail and invoices", function()
        setup(function()
            theatre.install(c, "mail")
            theatre.install(c, "transfer", "--set", "holder=Star Dome", "--set", "iban=GB82WEST12345698765432")
            theatre.install(c, "invoices")
        end)

        it("a reservation's mail leads to its order, and a payment that is taken back is asked for again", function()
            play(c, "buyer/groups", "reservation")
        end)
        it("a family that does not fit gets separate seats or the waiting list", function()
            play(c, "buyer/groups", "family")
        end)
        it("a teacher books a class on account, and staff add two pupils", function()
            local function issues_invoices()
                for _, row in ipairs(c:must(1, "checklist")) do
                    if row.step == "invoices" then return row.done end
                end
            end
            assert.is_false(issues_invoices())
            c:must(1, "set-seller", "Star Dome", "1 Mill Lane", "HB1 2AA", "Harbury", "GB", "GB123456789", "--zone=UTC")
            assert.is_true(issues_invoices())
            c:must(1, "set-code", "CLASS", "access", "--group-size", "30", "--unlimited")
            local account = c:must(1, "add-invoice-account", "office@school.example", "Millbrook School",
                "4 School Road", "LK2 3BB", "Larkhill", "GB")
            play(c, "buyer/groups", "teacher", { env = { ACCOUNT = account.code } })
        end)
    end)
end)
