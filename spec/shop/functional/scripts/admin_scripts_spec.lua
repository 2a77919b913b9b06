-- Labels: slow
--- Dry runs, modules, declared arguments, batches, and the shipped scripts that read CSV files.
local shared = require "spec.functional.scripts.admin_scripts_setup"

local file, dry_run = shared.file, shared.dry_run

describe("an admin script", function()
    local c

    setup(function() c = shared.open() end)
    teardown(shared.close)

    it("shows the money and the mails of cancel-event in a dry run", function()
        c:must(1, "add-event", "gala", '[{"row":"A","seats":4}]', "--currency", "EUR")
        c:must(1, "policy", "deploy", "return policy { price = function() return 2500 end }")
        c:must(1, "plugin", "install", "usher:mail", "--yes", "--set", "venue=Playhouse")
        finally(function()
            c:must(1, "plugin", "remove", "mail", "--purge")
            c:must(1, "policy", "deploy", "return policy {}", "--force")
        end)
        local order = c:must(1, "book", "gala", "ann", "A1", "A2", "--method", "cash").order
        c:must(1, "set-contact", order, "--name", "Ann", "--email", "ann@example.org")
        local rows = dry_run(file("call-off.lua", [[assert(usher.book { "gala", "bob", "A3" })
            assert(usher.cancel_event { "gala", now = true }.cancelled == 2)
            assert(select(3, usher.cancel_event "nothing") == "NOTFOUND")]]))
        assert.same({ "25.00 EUR is paid outside Usher" }, { rows[1].money, rows[1].jobs })
        assert.matches("gala:A1 gala:A2 gala:A3 booked -> free", rows[2].changes, 1, true)
        assert.same({ "hand back 75.00 EUR", "1 mail/send" }, { rows[2].money, rows[2].jobs })
        assert.equal("booked", c:must(1, "order", order, "--linearizable").status)
    end)

    describe("with gift cards", function()
        local CARDS = [[for i = 1, 3 do
            assert(usher.set_code { arg[1] .. i, "gift-card", amount = 5000, currency = "EUR" })
        end]]
        local function preview(name, text)
            return (select(2, shared.succeeds("--review", file(name, text), "SHOWN")))
        end
        setup(function() c:must(1, "policy", "deploy", "return policy { codes = {} }") end)

        it("counts their value as money", function()
            local stopped = file("new.lua", CARDS .. " -- stays interrupted")
            local status, _, err = c:run("run", "--max-money=10000", stopped, "NEW")
            assert.same({ 1, "LIMIT", 2 }, { status, err:match "^%u+", #c:must(1, "codes") })
            shared.succeeds("--max-money=15000", file("all.lua", CARDS), "ALL")
            shared.succeeds("--max-money=0", file("same.lua", CARDS), "ALL")
        end)

        it("shows what codes are worth", function()
            assert.matches("code SHOWN1: a gift card of 50.00 EUR.*money +gift cards issued +150.00 EUR",
                preview("issue.lua", CARDS))
            assert.matches("code SHOWN1: removed.*money +gift cards voided +50.00 EUR",
                preview("void.lua", 'assert(usher.remove_code "SHOWN1")'))
            assert.matches("500 codes, each a gift card of 0.50 EUR.*gift cards issued +250.00 EUR", preview("list.lua",
                'assert(usher.add_codes { "raffle", "gift-card", count = 500, amount = 50, currency = "EUR" })'))
            local text = preview("spring.lua", [[assert(usher.set_code { "SPRING", "voucher", amount = 15,
                currency = "EUR", to = time "2099-04-01 10:00" })]])
            assert.matches("%-%-to 2099%-04%-01T10:00:00Z.*a voucher for 0.15 EUR off each order", text)
            assert.not_matches("money", text:match "The preview gives.*")
        end)
    end)
end)
