local test = require "usher.test"

local POLICY = [[local rules = require "usher.rules"
return policy { codes = { FIVE = { kind = "voucher", amount = 500, unlimited = true } },
    price = rules.price_zones { default = { 2000, child = 1000 } },
    rulesets = { later = { rules = { rules.window { from = "2026-01-10" } } },
        taxed = { charges = { { text = "Tax", percent = 10, tax = true } } } } }]]
local GUEST, DAY_MS = "guest-" .. ("a"):rep(32), 86400000

describe("members", function()
    local house
    before_each(function()
        house = test.house { policy = POLICY, rows = { "A: ........" }, areas = { { name = "pit", capacity = 9 } },
            events = { ["1"] = {}, later = { rules = "later" }, taxed = { rules = "taxed" } } }
        house:install "."
        house:grants [[set-item membership '{"name":"Friend","price":5000,"currency":"EUR"}']]
    end)

    local function ask_for_link(email)
        local response = house:as { guest = GUEST }:request("POST /x/members/login", { body = { email = email } })
        house:run_jobs()
        return response
    end

    local function last_token() return house:sent_mail()[#house:sent_mail()].text:match "#(%x+)" end

    --- Logs in with a mailed link, and returns the account's customer ID and key.
    local function log_in(email)
        ask_for_link(email)
        local key = house:as { guest = GUEST }:grants("member-login " .. last_token() .. " " .. email).key
        for _, account in ipairs(house:records("members", "account")) do
            if account.email == email:lower() then return account.customer, key end
        end
    end

    --- `house:refuses` makes a dry run, in which no link works.
    local function login_error(token, email) return select(2, house:run { "member-login", token, email }).code end

    local function join(customer)
        local order = house:as { guest = customer }:grants("hold-membership " .. customer).id
        return house:grants("confirm " .. order .. " --method card").id
    end

    local function days_left(customer)
        local ends_at = house:grants("member-account " .. customer).member_until
        return ends_at and (ends_at - house.now) // DAY_MS
    end

    it("are told in their order's mail how long the membership lasts", function()
        house:install "usher:mail"
        house:grants "sell-membership kim@example.org cash"
        house:advance "1s"
        assert.matches("membership is valid until 1 January 2027%.", house:sent_mail()[1].text)
    end)

    local function reminders()
        local count = 0
        for _, mail in ipairs(house:sent_mail()) do count = count + (mail.subject:find "ends soon" and 1 or 0) end
        return count
    end

    describe("login", function()
        it("get the discount and the period that a manager has set", function()
        local manager = house:as { staff_role = "manager" }
        manager:refuses("set-membership Friend 5000 EUR --percent 101", { code = "BADARG" })
        manager:grants "set-membership Friend 5000 EUR --percent 25 --days 90"
        join(GUEST)
        manager:grants "set-membership Friend 5000 EUR --days 30"
        assert.equal(90, days_left(GUEST))
        house:grants("hold 1 " .. GUEST .. " A1", { price = 1500 })
    end)

    it("gives every device the same customer and its orders", function()
            local ann, key = log_in "Ann@example.org"
            local order = house:as { guest = ann }:grants("hold 1 " .. ann .. " A1").id
            assert.same({ ann, key }, { log_in "ann@example.org" })
            assert.not_equal(ann, (log_in "bob@example.org"))
            assert.equal(order, house:grants("member-account " .. ann, { email = "ann@example.org" }).orders[1].id)
            house:as { guest = ann }:grants("member-logout " .. ann)
            assert.not_equal(key, select(2, log_in "ann@example.org"))
            house:as { guest = GUEST }:refuses("member-logout " .. GUEST, { code = "NOPERM" })
        end)

        it("links to what was bought with exactly its address, but not to another account", function()
            local ann, bob, found = log_in "ann@example.org", log_in "bob@example.org", {}
            for i, sale in ipairs { GUEST .. " A1 --email Ann", GUEST .. " A2 --email joann",
                bob .. " A3 --email ann" } do
                found[i] = { id = house:grants("sell 1 " .. sale .. "@example.org --method cash").id }
            end
            house:fake_command("search", function() return found end)
            local rows = house:as { guest = ann }:request "GET /x/members/guest-orders".json
            assert.same({ 1, found[1].id, "string" }, { #rows, rows[1].id, type(rows[1].key) })
            assert.same({}, house:as { guest = GUEST }:request "GET /x/members/guest-orders".json)
            house:refuses("member-links " .. ann .. " " .. found[1].id, { code = "NOPERM" })
        end)

        it("has a link that works once and expires, and stores no token", function()
            ask_for_link "ann@example.org"
            local token = last_token()
            assert.not_matches(token, test.json.encode(house:records("members", "link")))
            house:refuses("member-login " .. token .. " ann@example.org --dry-run", { code = "EXPIRED" })
            assert.equal("DENIED", login_error(token, "bob@example.org"))
            assert.equal("DENIED", login_error(token, "nonsense"))
            house:grants("member-login " .. token .. " Ann@example.org")
            assert.equal("EXPIRED", login_error(token, "ann@example.org"))
            ask_for_link "ann@example.org"
            house:pass "15m"
            assert.equal("EXPIRED", login_error(last_token(), "ann@example.org"))
        end)

        it("does not show whether an address is known, and limits its mails", function()
            log_in "ann@example.org"
            local known, unknown = ask_for_link "ann@example.org", ask_for_link "bob@example.org"
            assert.same({ 202, known.body, known.headers }, { unknown.status, unknown.body, unknown.headers })
            for _ = 1, 5 do assert.equal(known.body, ask_for_link "bob@example.org".body) end
            assert.equal(5, #house:sent_mail())
            assert.equal(400, ask_for_link "ann".status)
        end)
    end)

    describe("a membership", function()
        it("begins when it is paid, is renewed from its end, and ends when it is cancelled", function()
            local ann = log_in "ann@example.org"
            local first = house:grants("hold-membership " .. ann).id
            house:grants("hold-membership " .. ann, { order = first })
            house:grants("confirm " .. first .. " --unpaid")
            assert.is_nil(days_left(ann))
            house:grants("pay " .. first .. " --method cash")
            house:pass "65d"
            assert.equal(300, days_left(ann))
            local second = join(ann)
            assert.equal(665, days_left(ann))
            house:grants("cancel-items " .. second .. " membership")
            assert.equal(300, days_left(ann))
            house:grants("cancel " .. first)
            assert.is_nil(days_left(ann))
        end)

        it("from the counter belongs to the account with its address, until it is given away", function()
            local order = house:grants "sell-items ann membership --method cash --email Ann@example.org".id
            local ann = log_in "ann@example.org"
            assert.same({ 365, 365 }, { days_left "ann", days_left(ann) })
            house:grants("give " .. order .. " bob")
            assert.same({ nil, nil, 365 }, { days_left "ann", days_left(ann), days_left "bob" })
        end)

        it("that is short has its reminder after half of its time", function()
            house:grants "set-membership Friend 900 EUR --days 30"
            join((log_in "ann@example.org"))
            house:pass "14d"
            house:run_jobs()
            assert.equal(0, reminders())
            house:pass "2d"
            house:run_jobs()
            assert.equal(1, reminders())
        end)

        it("keeps a reminder that the relay rejects, but not a link that anybody can ask for", function()
            join((log_in "ann@example.org"))
            house:fake_mail(function() return nil, "550 no such user", "DENIED" end)
            house:pass "360d"
            ask_for_link "nobody@example.org"
            local jobs = house:jobs()
            assert.same({ 1, "remind", "dead" }, { #jobs, jobs[1].name, jobs[1].state })
        end)

        it("can end with the calendar year in the venue's zone", function()
            house:refuses("set-membership Friend 900 EUR --calendar-year --zone Mars/Base", { code = "BADARG" })
            house:grants "set-membership Friend 900 EUR --calendar-year --zone America/New_York"
            house:at "2026-12-20T12:00:00Z"
            local ann = log_in "ann@example.org"
            join(ann)
            house:run_jobs()
            assert.same({ 11, 0 }, { days_left(ann), reminders() })
            house:at "2027-01-01T04:59:00Z"
            house:run_jobs()
            assert.matches("ends on 31 December 2026.* It costs €%d+%.00%.\n", house:sent_mail()[2].text)
            join(ann)
            assert.equal(365, days_left(ann))
            house:grants "set-membership Friend 900 EUR --days 30"
            join(ann)
            assert.equal(395, days_left(ann))
        end)

        it("has one reminder before its end, unless it was renewed", function()
            local ann = log_in "ann@example.org"
            join(ann)
            join(ann)
            house:pass "699d"
            house:run_jobs()
            assert.equal(0, reminders())
            house:pass "2d"
            house:run_jobs()
            assert.equal(1, reminders())
            assert.matches("1 January 2028", house:sent_mail()[2].text, 1, true)
        end)

        it("tells staff about the early access that the shop promises", function()
            local blocks = house:grants "memberships".blocks
            assert.matches("buy 48 h before everyone else.*Plugins", blocks[#blocks].text.en)
        end)

        it("opens a sale early", function()
            join "ann"
            house:refuses("hold later ann A1", "window")
            house:pass "7d"
            house:grants "hold later ann A1"
            house:refuses("hold later bob A2", "window")
        end)
    end)

    describe("the discount", function()
        it("is a line for the dearest tickets, within the allowance of an event", function()
            join "ann"
            local order = house:grants("hold 1 ann A1=child A2 A3", { price = 4600 }).id
            assert.equal("Member discount", house:grants("order " .. order).lines[3].text)
            house:grants("set-seats " .. order .. " A1=child", { price = 900 })
            house:grants("confirm " .. order)
            house:grants("book 1 ann pit*3", { price = 5800 })
            house:grants("book 1 ann A5", { price = 2000 })
            house:grants("book taxed ann A1", { price = 1980 })
            house:grants("book 1 bob A6", { price = 2000 })
        end)

        it("is not put on a cheaper standing ticket", function()
            join "ann"
            local bill = house:grants("bill --receipt " .. house:grants "hold 1 ann pit*1=child pit*2".id)
            assert.same({ 1000, 1800 }, { bill.tickets[1].gross, bill.tickets[2].gross })
        end)

        it("stays with a booking's tickets, and is refunded with them", function()
            join "ann"
            local order = house:grants("book 1 ann A1 A2 --method cash", { price = 3600 }).id
            house:pass "400d"
            house:grants("cancel " .. order .. " A1")
            house:grants("order " .. order, { price = 1800, refund_owed = 1800 })
            house:grants("book 1 ann A3", { price = 2000 })
        end)

        it("stays through a change beside goodwill or a free ticket", function()
            join "ann"
            house:play "o = book 1 ann A1 A2 --method cash\nwaive-price $o A2 --reason guest"
            house:grants("change-type $o A1=child --reason age", { price = 900 })
            house:grants("change-type $o A1 --reason age", { price = 1800 })
            house:grants("goodwill $o 1500 --reason draught", { price = 300 })
            house:grants("change-type $o A1=child --reason age", { price = 0 })
            house:grants("change-type $o A1 --reason age", { price = 300 })
            house:pass "30d"
            house:grants("move $o A1 later:A1", { price = 300 })
        end)

        it("returns to a ticket when the dearer one that has taken it is cancelled", function()
            join "ann"
            house:play "o = book 1 ann A1=child A2=child --method cash"
            house:grants("add-seats $o A3", { price = 3700 })
            house:grants "cancel $o A3"
            assert.equal(0, house:grants("order $o", { price = 1800, balance = 0 }).refund_owed)
        end)

        it("keeps the percentage of its sale, while an added or moved ticket gets today's", function()
            join "ann"
            house:play "o = book 1 ann A1=child A2=child --method cash\nset-membership Friend 5000 EUR --percent 2"
            house:grants("add-seats $o A3", { price = 900 + 900 + 2000 })
            house:play "cancel $o A3\nset-membership Friend 5000 EUR --percent 50"
            house:grants("add-seats $o A3", { price = 900 + 1000 + 1000 })
            house:play "cancel $o A3\nset-membership Friend 5000 EUR --percent 2"
            house:grants("order $o", { price = 1800 })
            house:grants("change-type $o A1 --reason age", { price = 900 + 1800 })
            house:play "p = split $o A2"
            house:grants("change-type $p A2 --reason age", { price = 1800 })
            house:pass "30d"
            house:grants("move $o A1 later:A1", { price = 1960 })
            house:grants("change-type $o A1=child --reason age", { price = 980 })
        end)

        it("keeps that percentage when its event is restored", function()
            join "ann"
            house:play [[o = book 1 ann A1 --method cash
                set-membership Friend 5000 EUR --percent 2
                remove-event 1 --cancel-orders
                restore-event 1]]
            house:grants("change-type $o A1=child --reason age", { price = 900 })
        end)

        it("stays through a change of type after the membership has ended", function()
            join "ann"
            house:play "o = book 1 ann A1 --method cash"
            house:pass "400d"
            house:grants("add-seats $o A2", { price = 1800 + 2000 })
            house:grants("change-type $o A1=child --reason age", { price = 900 + 2000 })
        end)

        it("is not lost to a dearer ticket that staff give away", function()
            join "ann"
            house:play "o = book 1 ann A1=child A2=child --method cash"
            assert.equal(0, house:grants("add-seats $o A3 --waive-price", { price = 1800, balance = 0 }).refund_owed)
        end)

        it("is rounded after a change of type as in a sale, and as before when that is undone", function()
            house:grants { "set-price-list", "odd", [[{"currency":"EUR","prices":{"default":"20.05"},
                "types":[{"type":"child","name":"Child","prices":{"default":"10.05"}}]}]] }
            house:play [[add-chart hall '{"rows":[{"row":"A","seats":4}]}'
                add-production odd --title Odd --chart hall --zone UTC
                add-dates odd 2026-06-01T19:30
                set-production odd --status published]]
            join "ann"
            local sold_so = house:grants "book odd-1 ann A1=child A2 --dry-run".price
            house:play "o = book odd-1 ann A1 A2 --method cash"
            house:grants("change-type $o A1=child --reason age", { price = sold_so })
            house:grants("change-type $o A1 --reason age", { price = 4010 - 401 })
        end)

        it("gives way to a voucher, and works with a gift card", function()
            join "ann"
            house:grants("book 1 ann A1 --code FIVE", { price = 1500 })
            house:grants("confirm " .. house:grants "hold taxed ann A1".id .. " --code FIVE", { price = 1650 })
            house:grants "set-code CARD-0001 gift-card --amount 9000"
            house:grants("book 1 ann A2 --code CARD-0001", { price = 1800, balance = 0 })
            house:grants("hold taxed ann A2 --code CARD-0001", { price = 1980, balance = 0 })
        end)

        describe("and a smaller voucher", function()
            local function used(code)
                for _, one in ipairs(house:grants "codes") do
                    if one.code == code then return one.used end
                end
            end
            before_each(function()
                join "ann"
                house:play [[set-code SMALL voucher --percent 5 --uses 9
                    set-code THREE voucher --amount 300 --uses 9]]
            end)

            it("leaves the voucher unused", function()
                house:grants("book 1 ann A1 A2 --code SMALL", { price = 3600, codes_ignored = { "SMALL" } })
                house:play "o = hold taxed ann A1 A2"
                house:grants("set-seats $o A1 A2 --code SMALL", { price = 3960, codes_ignored = { "SMALL" } })
                house:grants("confirm $o --code SMALL", { price = 3960 })
                assert.equal(0, used "SMALL")
                house:grants("book 1 ann A3 --code SMALL", { price = 1900 }) -- The allowance is used up.
                house:grants("book 1 bob A4 --code SMALL", { price = 1900 })
            end)

            it("are compared again when the seats change", function()
                house:play "o = hold 1 ann A1 --code THREE"
                house:grants("order $o", { price = 1700 })
                house:grants("set-seats $o A1 A2 --code THREE", { price = 3600, codes_ignored = { "THREE" } })
                assert.equal(0, used "THREE")
                house:grants("set-seats $o A1 --code THREE", { price = 1700, codes_applied = { "THREE" } })
                assert.equal(1, used "THREE")
                house:grants("set-seats $o A1 A2 A3 A4 A5 --code SMALL", { price = 9200 })
            end)

            it("are compared over all events of an order", function()
                house:grants "add-event 2 house"
                house:grants("hold 1 ann A1 2:A1 --code THREE", { price = 3600 })
                house:grants("hold 1 ann A2 2:A2 --code FIVE", { price = 3500 })
            end)

            it("keeps the voucher beside a policy's discount, which excludes the members' one", function()
                house:deploy [[return policy { codes = {}, price = function() return 2000 end,
                    charges = { { text = "Early", price = -100 } } }]]
                house:grants("hold 1 ann A1 --code SMALL", { price = 1800, codes_applied = { "SMALL" } })
            end)
        end)

        it("is given at the counter for a member's address, within the same allowance", function()
            local cashier = house:as { name = "cas", staff_role = "cashier" }
            cashier:grants "sell-membership ann@example.org cash"
            local order = cashier:grants "hold 1 walk-in A1 A2=child A3".id
            cashier:refuses("member-discount " .. order .. " bob@example.org", { code = "NOTFOUND" })
            assert.equal("member-discount", cashier:grants("member-order " .. order).blocks[1].command)
            cashier:grants("member-discount " .. order .. " Ann@example.org", { price = 4600 })
            house:grants("set-seats " .. order .. " A4 A5", { price = 3600 })
            cashier:grants("confirm " .. order .. " --method cash", { price = 3600 })
            cashier:refuses("member-discount " .. order .. " ann@example.org", { code = "CONFLICT" })
            cashier:refuses("member-discount " .. cashier:grants "hold 1 other A7".id .. " ann@example.org",
                { code = "LIMIT" })
            house:grants("book 1 " .. log_in "ann@example.org" .. " A8", { price = 2000 })
        end)

        it("is shown on the membership's order, whose cancellation would take it back", function()
            local membership = join "ann"
            assert.same({}, house:grants("member-order " .. membership).blocks)
            local order = house:grants("book 1 ann A1 A2 --method cash").id
            local note, link = table.unpack(house:grants("member-order " .. membership).blocks)
            assert.same({ "note", order }, { note.type, link.order })
        end)

        it("returns as it was when the membership's cancellation is taken back", function()
            local membership = house:grants "sell-membership kim@example.org cash".id
            house:play [[o = book 1 walk-in A1 A2=child A3=child --unpaid
                member-discount $o kim@example.org
                pay $o --method cash
                set-membership Friend 5000 EUR --percent 2]]
            for _ = 1, 2 do
                house:grants("cancel " .. membership)
                house:grants("order $o", { price = 4000, balance = 300 })
                house:grants("uncancel " .. membership)
                house:grants("order $o", { price = 3700, paid = 3700 })
            end
            house:play "p = book 1 walk-in-2 A4 --unpaid"
            house:refuses "member-discount $p kim@example.org" -- The allowance is used up again.
        end)

        it("is owed back if the member has paid for its loss before the cancellation is taken back", function()
            local membership = join "ann"
            house:play "o = book 1 ann A1 --method cash"
            house:grants("cancel " .. membership)
            house:play "pay $o --method cash\nadd-seats $o A2\npay $o --method cash"
            house:grants("uncancel " .. membership)
            house:grants("order $o", { price = 3800, refund_owed = 200 })
        end)

        it("applies to the order that buys the membership", function()
            local guest = house:as { guest = GUEST }
            local order = guest:grants("hold 1 " .. GUEST .. " A1").id
            guest:grants("add-membership " .. order, { price = 6800 })
            guest:grants("remove-membership " .. order, { price = 2000 })
            guest:grants("add-membership " .. order)
            house:grants("confirm " .. order .. " --method card", { price = 6800 })
            assert.equal(365, days_left(GUEST))
        end)
    end)

    it("lets staff set the tax that the price includes, and keeps it until they change it", function()
        local function tax_of_sale(options)
            house:grants("set-membership Friend 3600 EUR " .. options)
            local order = house:grants "sell-membership ann@example.org cash"
            assert.equal(3600, order.paid)
            return (house:grants "items membership"[1].taxes or {})[1]
        end
        assert.same({ name = "VAT", percent = 20, included = true }, tax_of_sale "--tax 20")
        assert.equal(20, tax_of_sale "".percent)
        assert.equal(8.1, tax_of_sale "--tax 8,1%".percent)
        house:refuses("set-membership Friend 3600 EUR --tax some", { code = "BADARG" })
        assert.is_nil(tax_of_sale "--tax 0")
    end)

    it("lets staff set the price, sell a membership and find it", function()
        house:grants [[set-item membership '{"name":"Friend","price":5000,"currency":"EUR","stock":9}']]
        house:grants "set-membership Patron 7000 eur"
        assert.equal(9, house:grants "items membership"[1].stock)
        local order = house:as { name = "cas", staff_role = "cashier" }:grants "sell-membership ann@example.org cash"
        assert.equal("cas", house:grants("ledger " .. order.id)[1].user)
        assert.same({ 7000, 365 }, { order.paid, days_left((log_in "ann@example.org")) })
        assert.equal(order.id, house:grants "memberships --email Ann@example.org".blocks[2].rows[1][4].order)
        assert.same({}, house:grants "memberships --email bob@example.org".blocks[2].rows)
        assert.same({}, house:grants(("memberships --email %s@example.org"):format(("x"):rep(200))).blocks[2].rows)
    end)

    it("does not file an erased membership again when its order changes", function()
        local id = join(GUEST)
        house:grants("forget " .. GUEST)
        house:grants("refund " .. id .. " 100 --method card --reference re_1")
        house:grants("pay " .. id .. " --method cash")
        assert.same({}, house:records("members", "membership"))
    end)

    it("forgets a person", function()
        local ann = log_in "ann@example.org"
        local order = join(ann)
        ask_for_link "ann@example.org"
        house:grants("forget " .. ann)
        for _, kind in ipairs { "account", "link", "membership" } do assert.same({}, house:records("members", kind)) end
        assert.equal("EXPIRED", login_error(last_token(), "ann@example.org"))
        assert.not_equal(ann, house:grants("order " .. order).customer)
        house:pass "340d"
        house:run_jobs()
        assert.equal(0, reminders())
    end)
end)

it("leaves no loophole", function() test.explore { plugin = ".", depth = 2, walks = 20 } end)
