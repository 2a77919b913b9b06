local test = require "usher.test"

local POLICY = [[return policy { late_confirm = true, codes = {},
    price = function(_, _, place)
        if place.type and place.type ~= "child" and place.type ~= "student" then deny "there is no such type" end
        return place.type and 2000 or 5000
    end,
    charges = { { text = "Booking fee", per = "ticket", price = 150 },
        { text = "VAT", percent = 20, included = true } } }]]
local ANN = "guest-" .. ("a"):rep(32)
local PRICES = "'default=100; default/child=40'"
local FAMILY = "FIELD*2=child FIELD*2"

local function day(date) return { currency = "EUR", attributes = { title = "Fern", start = date .. " 12:00" } } end

local house, ann
before_each(function()
    house = test.house { policy = POLICY, rows = { "A stalls: ....", "B box: .." }, areas = { FIELD = 20 },
        events = { fri = day "2026-06-05", sat = day "2026-06-06", sun = day "2026-06-07",
            n1 = day "2026-09-05", n2 = day "2026-09-06" } }
    house:install "."
    ann = house:as { guest = ANN }
end)

local function hold_line(words) return ("hold-subscription weekend %s fri %s"):format(ANN, words) end
local function hold(words) return ann:grants(hold_line(words)).checkout end
local function pay(order) return house:grants(("confirm %s --method card"):format(order)).id end
local function card_of(order) return house:grants("subscription " .. order).card.code end
local function offer() return ann:grants "series-offers"[1] end

describe("a weekend ticket for standing places", function()
    before_each(function() house:grants(("set-series weekend Weekend %s fri sat --online"):format(PRICES)) end)

    it("has a price for each ticket type, and admits the whole family on each day", function()
        assert.equal(4000, offer().types.child.prices.default)
        local order = pay(hold(FAMILY))
        house:grants("order " .. order, { price = 28000 })
        assert.same({ { text = "Weekend", count = 2, price = 4000, type = "child" },
            { text = "Weekend", count = 2, price = 10000 } }, house:grants("subscription " .. order).advertised)
        for _, date in ipairs { "fri", "sat" } do
            local scan = ("scan %s --event %s"):format(card_of(order), date)
            for _ = 1, 4 do house:grants(scan) end
            house:refuses(scan, { code = "CONFLICT" })
        end
    end)

    it("is sold at the counter, also together with seats", function()
        house:grants("sell-subscription weekend A1=child FIELD*2 FIELD*1=child --method cash", { price = 28000 })
        house:refuses("sell-subscription weekend FIELD*7", { code = "BADARG" })
        house:refuses("sell-subscription weekend FIELD*0", { code = "BADARG" })
        house:refuses("sell-subscription weekend A2*2", { code = "NOTFOUND" })
        house:refuses("sell-subscription weekend FIELD*1=student", { code = "DENIED" })
        house:refuses("set-series other Other 'default=9; default/dog=1' fri sat", { code = "BADARG" })
    end)

    it("needs room on every day, and stays the same party on all of them", function()
        local order = hold(FAMILY)
        for _, friday in ipairs { "fri:FIELD*2=child fri:FIELD*3", "fri:FIELD*1=child fri:FIELD*3" } do
            ann:refuses(("set-seats %s %s sat:FIELD*2=child sat:FIELD*2"):format(order, friday), { code = "DENIED" })
        end
        ann:grants(("set-seats %s fri:FIELD*2=child fri:FIELD*2 sat:FIELD*2=child sat:FIELD*2"):format(order),
            { price = 28000 })
        house:grants "book sat bob FIELD*15"
        house:refuses("sell-subscription weekend FIELD*2", { code = "TAKEN" })
    end)

    it("exchanges a day without a map, and refunds the share of one that is called off", function()
        local order = pay(hold(FAMILY))
        for _, form in ipairs(ann:grants("guest-forms fri --order " .. order)) do
            for _, field in ipairs(form.fields) do assert.not_equal("seats", field.name) end
        end
        ann:grants(("exchange-date %s sat sun"):format(order))
        house:grants("order " .. order, { price = 28000, balance = 0 })
        house:grants(("scan %s --event sun"):format(card_of(order)))
        house:grants "cancel-orders fri"
        house:grants("order " .. order, { refund_owed = 14000 })
    end)

    it("is a good of the counter's basket, together with extras", function()
        house:install "usher:extras"
        house:grants "set-extra goods Parking 500 EUR"
        local weekend, parking = '{"good":"subscriptions.weekend"}', '{"good":"extras.parking"}'
        local function sale(words, ...)
            return ("sell sat bob %s --method cash --goods '[%s]'"):format(words, table.concat({ ... }, ","))
        end
        for _, line in ipairs { sale(FAMILY, weekend, parking), sale(FAMILY, parking, weekend) } do
            local order = house:grants(line, { price = 28500, balance = 0 }).id
            house:grants(("scan %s --event fri"):format(card_of(order)))
        end
        house:refuses(sale("", weekend), { reason = "series_without_tickets" })
        house:refuses(sale(FAMILY, weekend, weekend), { reason = "second_series" })
        house:refuses(sale(FAMILY, '{"good":"subscriptions.weekend","count":2}'), { code = "BADARG" })
    end)

    it("is sold for as long as its first day is", function()
        house:grants [[set-event fri --merge '{"online_after":60}']]
        house:at "2026-06-05 12:59"
        assert.equal("weekend", offer().series)
        hold(FAMILY)
        house:at "2026-06-05 13:00"
        assert.is_nil(offer())
        house:grants("sell-subscription weekend FIELD*1 --method cash", { price = 10000 })
        house:at "2026-06-05 15:00"
        house:refuses("sell-subscription weekend FIELD*1", { code = "CONFLICT" })
    end)

    it("loses one person on all days in one step", function()
        local order = pay(hold(FAMILY))
        assert.equal("cancel-subscriber", house:grants("subscription-panel " .. order).blocks[3].command)
        house:grants(("cancel-subscriber %s FIELD=child"):format(order))
        house:grants("order " .. order, { refund_owed = 4000 })
        house:grants(("cancel-subscriber %s FIELD"):format(order))
        house:grants("order " .. order, { refund_owed = 14000 })
        house:refuses(("cancel-subscriber %s FIELD=student"):format(order), { code = "NOTFOUND" })
    end)

    local function codes_on(order, date)
        local codes = {}
        for _, ticket in ipairs(house:grants("tickets " .. order).tickets) do
            codes[#codes + 1] = ticket.event == date and ticket.code or nil
        end
        return codes
    end

    it("offers the person whose ticket was scanned, and guesses nobody", function()
        local order = pay(hold "FIELD*2")
        local fri, sat = codes_on(order, "fri"), codes_on(order, "sat")
        local function defaults(more)
            local blocks = house:grants("subscription-panel " .. order .. more).blocks
            return { blocks[3].fields[1].default, blocks[4].fields[1].default }
        end
        assert.same({}, defaults "")
        assert.same({ sat[2], sat[2] }, defaults(" --selected-tickets " .. sat[2]))
        house:grants(("cancel-subscriber %s %s"):format(order, sat[2]))
        assert.same({ { fri[1] }, { sat[1] } }, { codes_on(order, "fri"), codes_on(order, "sat") })
        order = house:grants "sell-subscription weekend A1 A2=child --method cash".id
        assert.same({ "A2=child", "A2=child" }, defaults " --selected-tickets A2=child")
    end)

    it("does not take another person's ticket instead of a used one", function()
        local order = pay(hold "FIELD*3")
        local fri, sat = codes_on(order, "fri"), codes_on(order, "sat")
        house:grants(("scan %s --event fri"):format(fri[1]))
        house:grants(("cancel-subscriber %s %s"):format(order, fri[2]))
        house:grants(("cancel-subscriber %s %s"):format(order, fri[1]))
        assert.same({ { fri[1], fri[3] }, { sat[3] } }, { codes_on(order, "fri"), codes_on(order, "sat") })
    end)

    it("corrects one person's type and place in one step, with one mail that names the series", function()
        house:install "usher:mail"
        local order = house:grants "sell-subscription weekend FIELD*2 --method cash --email ann@example.org".id
        house:grants(("add-seats %s fri:FIELD*1 --method cash"):format(order))
        house:advance "1m"
        local mails, code = #house:sent_mail(), house:grants("tickets " .. order).tickets[1].code
        house:grants(("change-subscriber %s %s --type child --seat A1 --reason age"):format(order, code))
        house:grants("order " .. order, { price = 14000 + 5150, refund_owed = 6000, balance = 0 })
        house:grants("ticket " .. code, { seat = "A1", type = "child" })
        house:advance "1m"
        assert.equal(mails + 1, #house:sent_mail())
        assert.equal("Your tickets have changed: Weekend", house:sent_mail()[mails + 1].subject)
        house:grants(("cancel-subscriber %s FIELD"):format(order))
        house:grants("order " .. order, { price = 4000 + 5150 })
        house:grants(("cancel-subscriber %s *"):format(order))
        house:grants("order " .. order, { status = "cancelled" })
    end)

    it("corrects all dates or none, and used tickets only on request", function()
        local order = house:grants "sell-subscription weekend A1=child --method cash".id
        local function change(words) return ("change-subscriber %s A1=child %s --reason age"):format(order, words) end
        house:grants "book sat bob A2"
        house:refuses(change "--seat A2",
            { code = "TAKEN", message = "A2 is not available for Fern, 2026-06-06 12:00" })
        for _, field in ipairs(house:grants("subscription-panel " .. order).blocks[4].fields) do
            assert.same(field.name == "seat" and { "fri", "sat" } or nil, field.free_at)
        end
        house:refuses(change "--seat Z9", { code = "NOTFOUND" })
        house:refuses(change "--type student", { code = "DENIED" })
        house:refuses(change "", { code = "BADARG" })
        house:grants(("admit %s --event fri"):format(order))
        assert.equal(3000, house:grants(change "--type=- --dry-run").settlement.collect)
        house:grants(change "--type=- --all-dates")
        house:grants("order " .. order, { price = 10000, balance = 6000 })
        assert.same({ { text = "Weekend", count = 1, price = 10000 } },
            house:grants("subscription " .. order).advertised)
    end)

    it("loses that person also on a day whose places have other names", function()
        local order = pay(hold "FIELD*2")
        house:grants [[add-chart tent '{"rows":[{"row":"K","seats":4}],"areas":[{"name":"TENT","capacity":20}]}']]
        house:grants "set-hall tent Tent"
        house:grants "change-hall sat Tent"
        assert.equal("TENT", house:grants("order " .. order).seats[2].label)
        house:grants(("cancel-subscriber %s TENT"):format(order))
        house:grants("order " .. order, { refund_owed = 10000 })
    end)

    it("tells the persons on numbered seats apart, whatever staff have moved or cancelled", function()
        house:grants "set-series seated Seated 100 n1 n2"
        local function left_after(line)
            local order = house:grants "sell-subscription seated A1 A2 --method cash".id
            house:grants((line:gsub("ID", order)))
            house:grants(("cancel-subscriber %s A2"):format(order))
            local labels = {}
            for i, seat in ipairs(house:grants("order " .. order).seats) do labels[i] = seat.event .. seat.seat end
            house:grants("cancel " .. order)
            return table.concat(labels, " ")
        end
        assert.equal("n1A1 n2A3", left_after "move ID n2:A1 n2:A3 n2:A2 n2:A4")
        assert.equal("n2A1", left_after "cancel ID n1:A1 n2:A2")
    end)

    it("keeps its advertised prices without that person, and the mail has the card among what is valid", function()
        house:install "usher:mail"
        local order = hold(FAMILY)
        house:grants(([[set-order %s --metadata '{"email":"ann@example.org"}']]):format(order))
        pay(order)
        house:advance "1m"
        house:grants(("cancel-subscriber %s FIELD=child"):format(order))
        house:advance "1m"
        local mail = house:sent_mail()[2]
        for _, body in ipairs { mail.text, mail.html } do
            assert.matches("no longer valid.*remain valid:.*Weekend: [%w-]+%. Show this code", body)
            assert.equal(1, select(2, body:gsub("Show this code", "")))
        end
        assert.same({ { text = "Weekend", count = 1, price = 4000, type = "child" },
            { text = "Weekend", count = 2, price = 10000 } }, house:grants("subscription " .. order).advertised)
        house:grants(("cancel-subscriber %s FIELD=child"):format(order))
        assert.same({ { text = "Weekend", count = 2, price = 10000 } },
            house:grants("subscription " .. order).advertised)
        for _ = 1, 2 do house:grants(("cancel-subscriber %s FIELD"):format(order)) end
        house:grants("order " .. order, { status = "cancelled", refund_owed = 28000 })
    end)

    it("allows no returns if the form for a new series is left as it is", function()
        local function returns_field(line)
            for _, block in ipairs(house:grants(line).blocks) do
                for _, field in ipairs(block.command == "save-series" and block.fields or {}) do
                    if field.name == "returns" then return { field.default, field.required } end
                end
            end
            return nil
        end
        assert.same({ 0, true }, returns_field "subscriptions")
        assert.same({ 2, true }, returns_field "subscriptions --series weekend")
    end)

    it("can forbid giving back a day", function()
        local order = pay(hold(FAMILY))
        local function is_offered()
            for _, form in ipairs(ann:grants("guest-forms fri --order " .. order)) do
                if form.route:find "return%-date" then return true end
            end
            return false
        end
        assert.is_true(is_offered())
        house:grants(("set-series weekend Weekend %s fri sat --online --returns 0"):format(PRICES))
        assert.is_false(is_offered())
        ann:refuses(("return-date %s sat"):format(order), { code = "DENIED" })
    end)

    it("renews standing places and ticket types, and keeps those places from others meanwhile", function()
        local standing, mixed, leaving = pay(hold(FAMILY)), pay(hold "A1=child FIELD*1"), pay(hold "FIELD*3")
        local function next_of(order) return house:grants("subscription " .. order).next end
        local function run(line)
            house:grants(line)
            house:advance "1m"
        end
        house:grants "set-series next Next 'default=90; default/child=30' n1 n2"
        for _, verb in ipairs { "open", "end", "open", "open" } do
            run(verb == "end" and "end-renewal next" or "open-renewal next weekend 2026-08-01")
        end
        assert.same({ { "4 × FIELD" }, 24000 }, { next_of(standing).standing, next_of(standing).price })
        house:refuses("book n2 bob FIELD*13", { code = "TAKEN" })
        house:grants "book n2 bob FIELD*12"
        house:grants { "wish-seats", mixed, "--first", "A3" }
        house:grants { "wish-seats", leaving, "--decline" }
        run "plan-renewal next"
        run "apply-renewal next 1 2026-08-20"
        house:grants("order " .. pay(next_of(standing).order), { price = 24000 })
        house:grants("order " .. pay(next_of(mixed).order), { price = 12000 })
        assert.same({ "A3" }, next_of(mixed).seats)
        house:grants "book n2 bob FIELD*3"
    end)
end)

describe("an early-bird weekend ticket", function()
    local function early(count) return ("hold-subscription weekend %s fern-1 FIELD*%d=early"):format(ANN, count) end

    before_each(function()
        house:grants [[set-price-list fern '{"currency":"EUR","prices":{"default":"50"},"types":[
            {"name":"Early","prices":{"default":"45"},"instead_of":"","to":"2026-03-01 00:00","quota":6}]}']]
        house:grants "add-production fern --title Fern --chart house --zone UTC"
        house:grants "add-dates fern '2026-06-05 12:00' '2026-06-06 12:00'"
        house:grants "set-production fern --status published"
        house:grants "set-series weekend Weekend 'default=90; default/early=70' fern-1 fern-2 --online"
    end)

    it("ends with its ticket type, and a hold keeps its price", function()
        house:at "2026-02-28 23:59"
        assert.equal(house.now + 60000, offer().types.early.ends_at)
        local order = ann:grants(early(2)).checkout
        house:pass "1m"
        assert.is_nil(offer().types)
        house:refuses("sell-subscription weekend FIELD*1=early", { reason = "price_ended" })
        house:grants("order " .. pay(order), { price = 14000 })
    end)

    it("is sold at the counter as the type that it replaces, if the series has no price for it", function()
        house:grants "set-series plain Plain 90 fern-1 fern-2"
        house:grants("sell-subscription plain A1=early FIELD*2=early FIELD*1 --method cash", { price = 36000 })
        assert.equal(6, offer().types.early.left)
        house:grants("sell-subscription weekend FIELD*2=early --method cash", { price = 14000 })
    end)

    it("has its type's name in the mail, also once the type is used up", function()
        house:install "usher:mail"
        house:grants [[set-price-list fern '{"currency":"EUR","prices":{"default":"50"},"types":[
            {"name":"Early bird","prices":{"default":"45"},"instead_of":"","quota":2}]}']]
        house:grants "set-series birds Birds 'default=90; default/early-bird=70' fern-1 fern-2 --online"
        local order = ann:grants(("hold-subscription birds %s fern-1 FIELD*2=early-bird"):format(ANN)).checkout
        house:grants(([[set-order %s --metadata '{"email":"ann@example.org"}']]):format(order))
        pay(order)
        house:advance "1s"
        local text = house:sent_mail()[1].text
        assert.matches("FIELD · Early bird: .*\n2 × Birds, Early bird: [^\n]*140.00\n\nTotal", text)
        assert.equal("Early bird", house:grants("subscription " .. order).advertised[1].type_name)
        assert.is_nil(text:lower():find("early-bird", 1, true))
        assert.matches("^FIELD, Early bird · [%w-]+$",
            house:grants("subscription-panel " .. order).blocks[3].fields[1].choices[1].label)
    end)

    it("shares the quota of each day with the tickets for that day", function()
        house:grants "book fern-2 bob FIELD*3=early"
        assert.equal(3, offer().types.early.left)
        ann:refuses(early(4), { reason = "price_quota" })
        ann:grants(early(3), { price = 21000 })
        assert.is_nil(offer().types)
    end)

    it("takes the basket's early-bird tickets at its own price for them, or else at the full one", function()
        local sale = [=[sell fern-2 bob FIELD*%d=early --method cash --goods '[{"good":"subscriptions.%s"}]']=]
        house:grants "set-series full Full 90 fern-1 fern-2"
        house:grants(sale:format(2, "full"), { price = 18000 })
        house:grants(sale:format(6, "weekend"), { price = 42000 })
    end)
end)

describe("a pass", function()
    local card
    before_each(function()
        house:grants "set-series flex Flex 60 fri sat --uses 2 --tax 0 --online --categories stalls"
        card = card_of(house:grants("sell-subscription flex --method cash").id)
    end)

    it("books only seats of its categories, and is offered with the fees of a booking", function()
        assert.same({ "stalls" }, offer().categories)
        assert.same({ { text = "Booking fee", price = 150, per = "ticket" } }, offer().fees)
        house:refuses("book fri ann B1 --code " .. card, { reason = "code_not_for_category" })
        house:grants("book fri ann A1 --code " .. card, { price = 150 })
        house:refuses("set-series bad Bad 60 fri sat --uses 2 --tax 0 --categories stals", { code = "BADARG" })
        house:refuses("set-series bad Bad 60 fri sat --categories stalls", { code = "BADARG" })
    end)

    it("tells the door that it has no booking", function()
        house:refuses(("scan %s --event fri"):format(card), { code = "NOTFOUND", reason = "pass_without_booking" })
    end)
end)
