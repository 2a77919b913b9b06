local test = require "usher.test"

local POLICY = [[return policy { late_confirm = true,
    codes = { FIVE = { kind = "voucher", amount = 500, unlimited = true } },
    price = function(_, _, place) return place.event.attributes.price end,
    charges = { { text = "VAT", percent = 7, included = true } },
    hooks = { take = function(tx, order) if tx:get("reject-" .. order.customer) then deny "not today" end end } }]]
local ANN = "guest-" .. ("a"):rep(32)

local function event(title, day, price)
    return { currency = "EUR", attributes = { title = title, start = ("2026-%s 19:30"):format(day), price = price } }
end

local house, ann

local function open_house(policy)
    house = test.house { policy = policy or POLICY,
        rows = { "A stalls: ........", "B circle: ........", "C box: .." },
        events = { ["1"] = event("Lear", "02-01", 2000), ["2"] = event("Tosca", "03-01", 3000),
            ["3"] = event("Faust", "04-01", 5000), ["4"] = event("Tosca", "03-02", 9000),
            n1 = event("Aida", "10-01", 4000), n2 = event("Medea", "11-01", 4000),
            ["5"] = event("Lear", "02-02", 100) } }
    house:install(".", { returns = 1 })
    house:grants "set-series old Fridays 'stalls=80; circle=50' 1 2 3 --online"
    house:grants "set-series new Autumn 'stalls=70; circle=40' n1 n2"
    ann = house:as { guest = ANN }
end

local function hold(seats) return ann:grants(("hold-subscription old %s 1 %s"):format(ANN, seats)).checkout end
local function pay(order) return house:grants(("confirm %s --method card"):format(order)).id end
local function card_of(order) return (house:grants("subscription " .. order).card or {}).code end
local function scan(card, date) return ("scan %s --event %s"):format(card, date) end

local function forms(order)
    local routes = {}
    for i, form in ipairs(ann:grants("guest-forms 1 --order " .. order)) do
        routes[i] = form.route
    end
    return routes
end

describe("a subscription", function()
    before_each(open_house)

    it("has one price, and one card that admits each seat once on each date", function()
        assert.same({ stalls = 8000, circle = 5000 }, ann:grants "series-offers"[1].prices)
        local order = hold "A1 B1"
        assert.is_nil(card_of(order))
        house:grants("order " .. pay(order), { price = 13000 })
        local card = card_of(order)
        for _, date in ipairs { 1, 1, 2, 2 } do house:grants(scan(card, date)) end
        house:refuses(scan(card, 1))
        house:refuses(scan(card, 4), { code = "NOTFOUND", reason = "card_without_ticket" })
        house:grants("reissue " .. order)
        house:refuses(scan(card, 3), { code = "NOTFOUND" })
        card = card_of(order)
        house:grants(("give %s bob"):format(order))
        house:refuses(scan(card, 3), { code = "NOTFOUND" })
        house:grants(scan(card_of(order), 3))
    end)

    it("is sold only whole, and only while all dates are to come", function()
        house:grants "book 3 bob A2"
        ann:refuses(("hold-subscription old %s 1 A2"):format(ANN), { code = "TAKEN" })
        ann:refuses(("hold-subscription old %s 1 C1"):format(ANN), { code = "DENIED" })
        ann:refuses(("hold-subscription new %s n1 A1"):format(ANN), { code = "DENIED" })
        local order = hold "A1"
        for _, line in ipairs { "release %s 1:A1", "set-seats %s 3:A1", "set-seats %s 1:A1 2:A1 3:A1 4:A1",
            "set-seats %s 1:A1 2:A1 3:A1 --code FIVE" } do
            ann:refuses(line:format(order), { code = "DENIED" })
        end
        house:refuses(("confirm %s --code FIVE"):format(order), { code = "DENIED" })
        house:grants [[set-event 1 --merge '{"price":7000}']]
        ann:grants(("set-seats %s 1:A1 2:A1 3:A1 --code TYPO"):format(order), { price = 8000 })
        ann:grants("release " .. order)
        assert.same({}, house:records("subscriptions", "subscription"))
        house:at "2026-02-02"
        house:refuses("sell-subscription old A1", { code = "CONFLICT" })
    end)

    it("keeps its price for a member and after a late payment, and comes with the mail", function()
        house:install "usher:members"
        house:install "usher:mail"
        house:grants [[set-item membership '{"name":"Friend","price":5000,"currency":"EUR"}']]
        pay(house:grants("hold-membership " .. ANN).id)
        local order, online = hold "A1", hold "A3"
        local payment = house:grants("start-payment --provider bank " .. online, { amount = 8000 }).payment
        house:pass "1h"
        house:grants(("settle %s 8000 EUR"):format(payment), { status = "paid" })
        house:grants("order " .. online, { price = 8000, balance = 0 })
        house:grants("order " .. pay(order), { price = 8000 })
        house:grants(scan(card_of(order), 1))
        house:grants "set-series flex Flex 60 1 2 --uses 2 --tax 0"
        for i, what in ipairs { "old A2", "flex" } do
            order = house:grants(("sell-subscription %s --method cash --email bob@example.org"):format(what)).id
            house:advance "1m"
            assert.truthy(house:sent_mail()[i].text:find(card_of(order), 1, true))
        end
    end)

    it("works with a gift card, a restored date, a split and self-service", function()
        house:install "usher:self-service"
        house:grants "set-code GIFT gift-card --amount 3000"
        local order = hold "A1 A2"
        house:grants(("confirm %s --code GIFT --method card"):format(order), { price = 16000 })
        house:grants "remove-event 3 --cancel-orders"
        house:grants("order " .. order, { price = 8000 })
        house:grants "restore-event 3"
        house:grants("order " .. order, { price = 16000 })
        house:grants(("split %s 3:A2"):format(order))
        for _ = 1, 2 do house:grants(scan(card_of(order), 3)) end
        house:refuses(scan(card_of(order), 3))
        ann:grants(("cancel-tickets %s 1:A1"):format(order), { refund = 1600 })
        ann:refuses(("cancel-tickets %s 2:A1"):format(order), { code = "DENIED" })
    end)

    it("refunds the share of a date that is given back or called off, and exchanges one for nothing", function()
        local order = pay(hold "A1 A2")
        assert.same({ "exchange-date", "return-date" }, forms(order))
        ann:refuses(("exchange-date %s 1 4 A5 A6"):format(order), { code = "DENIED" })
        ann:refuses(("exchange-date %s 2 4 A5 B6"):format(order), { code = "BADARG" })
        ann:refuses(("exchange-date %s 2 4 A5"):format(order), { code = "BADARG" })
        ann:grants(("exchange-date %s 2 4 A5 A6"):format(order))
        house:grants("order " .. order, { price = 16000, balance = 0 })
        assert.same({ "free", "booked" }, { house:status("A1", "2"), house:status("A5", "4") })
        house:grants(scan(card_of(order), 1))
        ann:refuses(("return-date %s 1"):format(order), { code = "DENIED" })
        ann:grants(("return-date %s 4"):format(order))
        house:grants("order " .. order, { refund_owed = 4800 })
        ann:refuses(("return-date %s 3"):format(order), { code = "DENIED" })
        house:grants "cancel-orders 3"
        house:grants("order " .. order, { refund_owed = 12800 })
    end)

    it("tells staff why the shop does not sell it", function()
        local function status() return house:grants "subscriptions".blocks[1].rows[2][2].en end
        local function tasks() return #house:grants "renewal-tasks".blocks end
        assert.same({ "Yes", 0 }, { status(), tasks() })
        house:grants "close-event 3 --online"
        assert.matches("online sale of Faust, .* is closed", status())
        house:grants [[set-event 2 --merge '{"cancelled":true}']]
        assert.matches("Tosca, .* is cancelled", status())
        assert.equal(status(), house:grants "subscriptions --series old".blocks[3].text.en)
        assert.equal(1, tasks())
        house:at "2026-02-02"
        assert.matches("Lear, .* has begun", status())
        assert.equal(0, tasks())
    end)

    it("lists its dates by their start, and warns that subscribers do not get an added one", function()
        local function save(dates) return house:grants([[save-series F '{"default":8000}' --series old ]] .. dates) end
        assert.is_nil(save "1 2 3 4".message)
        pay(house:grants "hold-subscription old bob 1 A1".checkout)
        assert.is_nil(save "1 2 3".message)
        assert.matches("do not get the new date", save "3 2 1 5 --online".message.en)
        local dates = {}
        for i, date in ipairs(ann:grants "series-offers"[1].dates) do dates[i] = date.event end
        assert.same({ "1", "5", "2", "3" }, dates)
    end)

    it("is offered only the cancellations that its limit allows", function()
        house:install "usher:self-service"
        local order = pay(hold "A1 A2")
        local function choices()
            local form, values = ann:grants("guest-forms 1 --order " .. order)[1], {}
            for i, choice in ipairs(form.fields[1].choices) do values[i] = choice.value end
            return values
        end
        assert.equal(7, #choices())
        ann:grants(("cancel-tickets %s 2:A1"):format(order))
        assert.same({ "all", "2:A2" }, choices())
        ann:grants(("cancel-tickets %s 2:A2"):format(order))
        house:at "2026-02-02"
        assert.same({}, forms(order))
    end)

    it("is not offered a paid change to a date that it can get for nothing", function()
        house:install "usher:self-service"
        house:grants "set-series two Two 60 1 2 --online"
        local function keeping(date, seat)
            local order = pay(ann:grants(("hold-subscription two %s 1 %s"):format(ANN, seat)).checkout)
            ann:grants(("return-date %s %d"):format(order, 3 - date))
            return forms(order)
        end
        assert.same({ "cancel-tickets", "exchange-date" }, keeping(1, "A1"))
        assert.same({ "cancel-tickets", "change-date", "exchange-date" }, keeping(2, "A2")) -- The other date is dearer.
    end)

    it("says which fees stay, in the checkout and when a date is given back", function()
        local fee = '{ text = "Fee", price = 150, per = "ticket", refundable = false },'
        open_house((POLICY:gsub("charges = {", "%0 " .. fee)))
        local id = hold "A1 A2"
        local note = ann:grants("subscription " .. id).fees_note.en
        local quote = ann:grants(("return-date %s 1 --dry-run"):format(pay(id)))
        assert.equal("The price includes fees of €3.00, which are not refunded.", quote.preview.en)
        local kept = house:grants(("cancel %s --dry-run"):format(id)).refunds[1].kept
        assert.equal(("The price includes fees of €%.2f, which are not refunded."):format(kept / 100), note)
    end)

    it("can be a pass, which pays for tickets and admits them", function()
        house:grants "set-series flex 'Any three' 64.20 1 2 3 --uses 3 --tax 7 --online"
        local pass = ann:grants("hold-pass flex " .. ANN, { price = 6420 }).checkout
        house:grants("confirm " .. pass .. " --unpaid")
        assert.is_nil(card_of(pass))
        house:grants("pay " .. pass .. " --method cash")
        local card = card_of(pass)
        local function book(date, seats) return ("book %d %s %s --code %s"):format(date, ANN, seats, card) end
        local first = house:grants(book(1, "A1 A2")).id
        house:refuses(book(4, "A1"), { code = "DENIED" })
        house:refuses(book(2, "A1 A2"), { code = "CONFLICT" })
        house:refuses("cancel " .. pass, { code = "CONFLICT" })
        ann:grants(("return-date %s 1"):format(first))
        house:grants(book(2, "A1 A2"))
        house:grants(book(2, "A3"))
        for _ = 1, 3 do house:grants(scan(card, 2)) end
        house:refuses(scan(card, 2))
        house:refuses(scan(card, 1))

        pass = house:grants("sell-subscription flex --method cash").id
        card = card_of(pass)
        house:grants [[set-item tea '{"name":"Tea","price":300,"currency":"EUR"}']]
        house:grants(("add-items %s tea --method cash"):format(pass))
        local cancel, used = ("cancel-items %s pass-flex --method cash"):format(pass), house:grants(book(3, "A1"))
        house:refuses(cancel, { code = "CONFLICT" })
        house:grants("cancel " .. used.id)
        house:grants(cancel)
        house:grants(book(3, "A1"), { price = 5000 })
    end)

    it("admits a booking to which its pass was added later", function()
        house:grants "set-series flex 'Any three' 64.20 1 2 3 --uses 3 --tax 7"
        local card = card_of(house:grants("sell-subscription flex --method cash").id)
        local booking = house:grants(("book 1 %s A1 --method cash"):format(ANN)).id
        house:grants(("move %s A1 A2 --code %s"):format(booking, card), { price = 0 })
        house:grants(scan(card, 1))
    end)

    it("does not admit again what its pass has paid for and was given away, when a date is restored", function()
        house:grants "set-series flex 'Any three' 64.20 1 2 3 --uses 3 --tax 7"
        local card = card_of(house:grants("sell-subscription flex --method cash").id)
        house:grants(("give %s bob"):format(house:grants(("book 1 %s A1 --code %s"):format(ANN, card)).id))
        house:refuses(scan(card, 1))
        house:grants "remove-event 1 --cancel-orders"
        house:grants("restore-event 1", { orders = 1 })
        house:refuses(scan(card, 1))
    end)

    it("gets its ID from the form's title, and names the seats that it leaves out", function()
        house:grants("set-series old Fridays 'stalls=80; circle=50' 1 2 3", { left_out = { "box" } })
        local save = [[save-series 'Gala <b>' '{"default":9000,"box":false}' 1 2]]
        house:grants(save, { series = "gala-b" })
        house:grants(save, { series = "gala-b-2" })
        house:grants("sell-subscription gala-b B1", { price = 9000 })
        house:refuses("sell-subscription gala-b C1", { code = "DENIED" })
        for _, grid in ipairs { '{"box":false}', '{"pit":5}', '{"box":1.5}', '{"box":true}', "7" } do
            house:refuses(("save-series Gala '%s' 1 2"):format(grid), { code = "BADARG" })
        end
        house:refuses([[save-series Gala '{"box":5}' 1 2 --series none]], { code = "NOTFOUND" })
    end)

    it("shows its prices as each language writes them", function()
        local label = ann:grants "series-offers"[1].label
        assert.matches("€50.00–€80.00", label.en, 1, true)
        assert.matches("50,00 €–80,00 €", label.de, 1, true)
    end)

    it("outlasts its series, which can be removed once it is over", function()
        local order = pay(hold "A1")
        house:refuses("remove-series old", { code = "CONFLICT" })
        house:at "2026-04-01T19:40:00Z"
        house:grants("remove-series old", { removed = true })
        house:grants "subscriptions --series old"
        house:grants(scan(card_of(order), 3))
        assert.same({}, ann:grants "series-offers")
        house:refuses("set-series old Other 80 n1 n2", { code = "BADARG" })
    end)

    it("rejects a mistake in a series", function()
        for _, rest in ipairs { "x X 80 1", "x X 80 1 1", "x X 80 1 9", "x X 1,200 1 2", "x X stals=80 1 2",
            "x X '80;90' 1 2", "x X 80 1 2 --uses 3", "x X 80 1 2 --tax 7", "a/b X 80 1 2", "old X 8 1 2 --new" } do
            house:refuses("set-series " .. rest, { code = "BADARG" })
        end
    end)
end)

describe("after an exchange for a dearer date, a subscriber", function()
    local order

    local function grants(line) return ann:grants((line:gsub("ORDER", order))) end
    local function keeps_the_others(...)
        for _, line in ipairs { "return-date ORDER 1", "cancel-tickets ORDER 1:A1",
            "pass-tickets ORDER 1:A1 Cy cy@example.org", ... } do
            ann:refuses((line:gsub("ORDER", order)), { code = "DENIED", message = "dearer" })
        end
    end

    before_each(function()
        open_house()
        house:grants "set-series two Two 60 1 2 --online"
        house:grants "change-plugin subscriptions set --set returns=5"
        house:install("usher:self-service", { pass = true, resale = true, change = true })
        order = ann:grants(("hold-subscription two %s 1 A1 A2"):format(ANN)).checkout
        local payment = house:grants("start-payment --provider bank " .. order).payment
        house:grants(("settle %s 12000 EUR"):format(payment), { status = "paid" })
        grants "exchange-date ORDER 2 4 A5 A6"
    end)

    it("keeps the other dates if that one is passed on", function()
        grants "pass-tickets ORDER 4:A5 Bob bob@example.org"
        keeps_the_others "cancel-tickets ORDER all"
        grants "return-date ORDER 4"
        keeps_the_others("cancel-tickets ORDER all", "change-date ORDER 5")
        house:grants("cancel " .. order)
    end)

    it("keeps the other dates if staff split that one off", function()
        house:grants(("split %s 4:A5 4:A6"):format(order))
        keeps_the_others "cancel-tickets ORDER all"
    end)

    it("keeps the other dates if that one is offered for resale, from which it can return", function()
        house:grants "block 4 A1..A4 A7 A8 B1..B8 C1 C2"
        for _, seat in ipairs { "A5", "A6" } do grants("offer-tickets ORDER 4:" .. seat) end
        keeps_the_others "cancel-tickets ORDER all"
    end)

    it("can give up the other dates once all of that one is given back", function()
        grants "cancel-tickets ORDER 4:A5"
        keeps_the_others()
        grants "return-date ORDER 4"
        grants "return-date ORDER 1"
    end)

    it("can still exchange the other dates", function()
        grants "pass-tickets ORDER 4:A5 Bob bob@example.org"
        grants "exchange-date ORDER 1 5 A1 A2"
    end)

    it("is refunded for that date if it is called off, and can then give up the others", function()
        house:grants "cancel-orders 4"
        grants "return-date ORDER 1"
    end)

    it("can cancel the whole subscription", function() grants "cancel-tickets ORDER all" end)
end)

describe("a renewal", function()
    local orders

    --- Runs a manager's command with its jobs, and draws the view of the stage that follows.
    local function run(line, stage)
        house:grants(line)
        house:grants "subscriptions --series new"
        house:advance "1s"
        house:grants "subscriptions --series new"
        return house:grants("renewal new", { stage = stage })
    end

    local function wish(who, first, second)
        return ("wish-seats %s --first %s%s"):format(orders[who], first, second and " --second " .. second or "")
    end

    --- Returns who has these seats in the new season, or else their status.
    local function holders(labels)
        return (labels:gsub("%S+", function(label)
            local seat = house:seat(label, "n2")
            return seat.customer or seat.status
        end))
    end

    before_each(function()
        open_house()
        orders = {}
        for i, party in ipairs { "dan B1 B2", "cy A5 A6", "bob A3 A4", ANN .. " A1 A2" } do
            local who, seats = party:match "(%S+) (.*)"
            orders[who] = house:grants(("sell-subscription old %s --customer %s --email %s@example.org "
                .. "--since %d-01-01"):format(seats, who, who, 2010 - i)).id
        end
        run("open-renewal new old 2026-05-01", "wishes")
    end)

    it("grants a ring by seniority, and holds the seats until the deadline", function()
        house:refuses("book n1 eve A1", { code = "TAKEN" })
        local function stage() return ann:grants("subscription " .. orders[ANN]).next.stage end
        assert.equal("wishes", stage())
        assert.matches("^Hello,.*%(Row A, seat 1; Row A, seat 2%).* 1 May 2026.*Aida, 1 October 2026, 19:30"
            .. ".*€140.00.*/%?page=subscriptions/renewal&order=" .. orders[ANN] .. "#", house:sent_mail()[1].text)
        ann:grants(wish(ANN, "A4,A3"))
        house:grants(wish("bob", "A5,A6"))
        house:grants(wish("cy", "A1,A2"))
        house:grants(wish("dan", "A3,A4", "A7,A8"))
        assert.same({ moves = 4 }, run("plan-renewal new", "preview").counts)
        assert.equal("planning", stage())
        house:refuses("book n1 eve A7", { code = "TAKEN" })
        ann:refuses(wish(ANN, "B3,B4"), { code = "DENIED" })
        house:refuses("apply-renewal new 2 2026-06-01", { code = "CONFLICT" })
        run("apply-renewal new 1 2026-06-01", "done")
        assert.equal(("cy %s bob dan free"):format(ANN), holders "A1 A3 A5 A7 B1")
        assert.is_true(house:node_command("verify-renewal", { series = "new" }).verified)
        assert.equal(8, #house:sent_mail())

        local renewed = ann:grants("subscription " .. orders[ANN]).renewal.order
        assert.equal("offer", stage())
        house:grants("order " .. pay(renewed), { price = 14000 })
        assert.equal("renewed", stage())
        assert.same({ { text = "Autumn", count = 2, price = 7000 } }, ann:grants("subscription " .. renewed).advertised)
        house:grants(scan(card_of(renewed), "n1"))
        local since = {}
        for _, one in ipairs(house:records("subscriptions", "subscription")) do since[one.id] = one.since end
        assert.equal(since[orders[ANN]], since[renewed])
        house:at "2026-06-02"
        assert.equal("free " .. ANN, holders "A1 A3")
    end)

    it("lets a subscriber pay for a production before its sale begins", function()
        run("end-renewal new", "done")
        house:grants "add-chart hall 'A 1-8'"
        house:grants([[set-price-list ring '{"currency":"EUR","prices":{"default":"45"},]]
            .. [["fees":[{"text":"Fee","amount":"1.50","per":"order"}],"codes":[{"code":"TEN","percent":10}],]]
            .. [["taxes":[{"text":"Tax","percent":9,"included":false}]}']])
        house:grants "add-production ring --title Ring --chart hall --zone Europe/Berlin --on-sale '2026-08-01 10:00'"
        house:grants "add-dates ring '2026-10-01 19:00' '2026-10-02 19:00'"
        house:grants "set-series new Ring 77.77 ring-1 ring-2 --online"
        house:refuses("open-renewal new old 2026-05-01", { code = "CONFLICT" })
        assert.equal(1, #ann:grants "series-offers")
        house:grants "set-production ring --status published"
        run("open-renewal new old 2026-05-01", "wishes")
        assert.same({ stays = 3, unseated = 1 }, run("plan-renewal new", "preview").counts)
        run("apply-renewal new 1 2026-06-01", "done")
        local renewed = ann:grants("subscription " .. orders[ANN]).renewal.order
        house:refuses(("confirm %s --code TEN"):format(renewed), { code = "DENIED" })
        local payment = house:grants("start-payment --provider bank " .. renewed, { amount = 15554 }).payment
        house:grants(("settle %s 15554 EUR"):format(payment), { status = "paid" })
        house:grants(scan(card_of(renewed), "ring-2"))
    end)

    it("rejects wishes that split a party, and dates that cannot work", function()
        for _, seats in ipairs { "A3", "A3,A5", "A8,B1", "A3,A3", "A1,A2", "C1,C2" } do
            ann:refuses(wish(ANN, seats), { code = "BADARG" })
        end
        ann:refuses(wish("bob", "A7,A8"), { code = "NOPERM" })
        for _, day in ipairs { "2026-02-30", "soon", "2025-01-01", "2026-10-01" } do
            house:refuses("open-renewal new old " .. day, { code = "BADARG" })
        end
        house:refuses("set-series new Autumn 70 n1 4", { code = "CONFLICT" })
        house:refuses("renewal-step new", { code = "NOPERM" })
        house:at "2026-05-02"
        ann:refuses(wish(ANN, "A7,A8"), { code = "DENIED" })
        house:grants(wish(ANN, "A7,A8"))
    end)

    it("passes on the seats of those who decline or are erased, and keeps nothing of the erased", function()
        house:grants(("wish-seats %s --decline"):format(orders.bob))
        house:grants("forget " .. ANN)
        house:grants(wish("cy", "A2,A3"))
        house:grants(wish("dan", "A4,A5"))
        assert.same({ moves = 2, leaves = 2 }, run("plan-renewal new", "preview").counts)
        house:grants "forget dan"
        run("apply-renewal new 1 2026-06-01", "done")
        assert.equal("free cy cy free", holders "A1 A2 A3 A4")
        assert.is_true(house:node_command("verify-renewal", { series = "new" }).verified)
        for _, kind in ipairs { "subscription", "claim" } do
            for _, record in ipairs(house:records("subscriptions", kind)) do
                for _, value in pairs(record) do assert.is_nil(tostring(value):find(ANN, 1, true)) end
            end
        end
    end)

    it("must end before its series are removed", function()
        house:at "2026-04-02T10:00:00Z"
        for _, id in ipairs { "old", "new" } do house:refuses("remove-series " .. id, { code = "CONFLICT" }) end
        run("end-renewal new", "done")
        house:grants("remove-series new", { removed = true })
        assert.same({}, house:records("subscriptions", "claim"))
        house:grants "set-series new Autumn 70 n1 n2"
        run("open-renewal new old 2026-05-01", "wishes")
    end)

    it("makes a new plan if staff have sold a planned seat", function()
        house:grants(wish("cy", "A7,A8"))
        house:grants(wish("dan", "A5,A6"))
        run("plan-renewal new", "preview")
        house:grants "unblock n1 A8 A3"
        house:grants "book n1 eve A8 A3"
        assert.same({ stays = 3, unseated = 1 }, run("apply-renewal new 1 2026-06-01", "preview").counts)
        run("apply-renewal new 2 2026-06-01", "done")
        assert.equal("free cy free dan", holders "A3 A5 A7 B1")
    end)

    it("keeps a party's seats blocked until it can be seated", function()
        run("plan-renewal new", "preview")
        house:grants "set reject-bob true"
        assert.equal(1, run("apply-renewal new 1 2026-06-01", "stuck").failed)
        assert.equal("blocked cy", holders "A3 A5")
        house:grants "set reject-bob false"
        run("apply-renewal new 1 2026-06-01", "done")
        assert.equal("bob cy", holders "A3 A5")
    end)

    it("follows a party that staff have moved, and can be given up", function()
        house:grants "block n2 C1"
        house:grants(("move %s 2:B1 2:B5 2:B2 2:B6 3:B1 3:B5 3:B2 3:B6"):format(orders.dan))
        run("open-renewal new old 2026-05-02", "wishes")
        assert.same({ "blocked", 4 }, { holders "B5", #house:sent_mail() })
        run("end-renewal new", "done")
        assert.equal("free free free blocked", holders "A1 B1 B5 C1")
    end)
end)

it("leaves no loophole", function() test.explore { plugin = ".", depth = 2, walks = 20 } end)
