--- Productions: their dates, drafts, pictures, sale dates and the programme.
local crypto = require "usher.crypto"
local test = require "usher.test"
local time = require "usher.time"

local PRICES = [[{"currency":"EUR","prices":{"stalls":"30","circle":"20"},
    "fees":[{"text":"Fee","amount":"1.50","per":"ticket"}]}]]

local function berlin(text) return time.ms(text, "Europe/Berlin") end

--- Returns a house with the draft `hamlet`, which has a price list but no dates. It is 1 January 2026.
local function house(options)
    options = options or {}
    local h = test.house { rows = { "A stalls: ....", "B circle: ...." }, events = options.events or {},
        policy = options.policy or "return policy {}", charts = { small = { "A stalls: .." } } }
    h.chart = h:grants "charts"[1].chart == "small" and h:grants "charts"[2].chart or h:grants "charts"[1].chart
    h:grants { "set-price-list", "hamlet", PRICES }
    h:grants("add-production hamlet --title Hamlet --zone Europe/Berlin --chart " .. h.chart)
    return h
end

--- Returns a house in which `hamlet` is published, with dates on 5 and 6 March at 19:30.
local function published(settings, options)
    local h = house(options)
    h:grants "add-dates hamlet '2026-03-05 19:30' '2026-03-06 19:30'"
    h:grants("set-production hamlet --status published " .. (settings or ""))
    return h
end

local function column(list, name)
    local values = {}
    for i, item in ipairs(list) do values[i] = item[name] end
    return values
end

local function sale_of(h, event) return h:grants("programme --event " .. event).dates[1].sale end

local GUEST, CLIENT, PUBLIC = { guest = "ann" }, { access = "client" }, { access = "public" }
local NOT_ON_SALE = { code = "DENIED", rule = "sale_dates" }

describe("add-dates", function()
    it("keeps the local time of a pattern when the clocks change", function()
        local dates = house():grants("add-dates hamlet --from 2026-03-27 --to 2026-04-04 --days fri-sun "
            .. "--times 19:30 --except 2026-04-03").dates
        assert.same({ "hamlet-1", "hamlet-2", "hamlet-3", "hamlet-4" }, column(dates, "event"))
        assert.same({ time.ms "2026-03-27 18:30", time.ms "2026-03-28 18:30", time.ms "2026-03-29 17:30",
            time.ms "2026-04-04 17:30" }, column(dates, "starts_at"))
    end)

    it("combines a list with several times a day, and takes the first of a repeated hour", function()
        local dates = house():grants("add-dates hamlet '2026-10-25 02:30' --from 2026-05-02 --to 2026-05-04 "
            .. "--days sat --days Monday --times 9:00,19:30").dates
        assert.same({ berlin "2026-05-02 09:00", berlin "2026-05-02 19:30", berlin "2026-05-04 09:00",
            berlin "2026-05-04 19:30", time.ms "2026-10-25 00:30" }, column(dates, "starts_at"))
    end)

    it("reads a list with one date on each line, as people type and paste it", function()
        local h = house()
        local dates = h:grants { "add-dates", "hamlet",
            "2026-05-13 19:30\r\n\r\n  2026-05-14\t9:05 \r2026-05-15\u{a0}19:30\n2026-05-16,  19:30\n" }.dates
        assert.same({ berlin "2026-05-13 19:30", berlin "2026-05-14 09:05", berlin "2026-05-15 19:30",
            berlin "2026-05-16 19:30" }, column(dates, "starts_at"))
        assert.matches("'06/05/2026 19:30' can be read in several ways",
            select(2, h:run { "add-dates", "hamlet", "2026-06-04 19:30\n06/05/2026 19:30" }).message)
    end)

    it("adds nothing if one date is rejected", function()
        local h = house()
        for arguments, code in pairs {
            ["'2026-03-29 02:30'"] = "BADARG", ["2026-03-07"] = "BADARG", ["'2025-03-07 19:30'"] = "BADARG",
            ["'2026-02-30 19:30'"] = "BADARG", ["2026-03-05T19:30"] = "CONFLICT", ["--from 2026-03-01"] = "BADARG",
            ["--from 2026-03-09 --to 2026-03-01 --times 19:30"] = "BADARG",
            ["--from 2026-03-10 --to 2026-03-12 --times 24:00"] = "BADARG",
            ["--from 2026-03-10 --to 2026-03-12 --times 20:00 --days di"] = "BADARG",
            ["--from 2026-03-10 --to 2026-03-12 --times 20:00 --except 2026-04-11"] = "BADARG",
            ["--from 2026-03-10 --to 2027-12-31 --times 20:00"] = "LIMIT",
        } do
            h:refuses("add-dates hamlet '2026-03-05 19:30' " .. arguments, { code = code })
        end
        h:refuses("add-dates hamlet", { code = "BADARG" })
        assert.same({}, h:grants "events")
    end)

    it("skips an ID that another event has, and handles the largest run in one transaction", function()
        local h = house { events = { "hamlet-2" } }
        local dates = h:grants "add-dates hamlet --from 2026-02-01 --to 2026-10-08 --times 15:00,20:00".dates
        assert.same({ 500, "hamlet-3" }, { #dates, dates[2].event })
        h:grants("set-production hamlet --status published --title Other", { dates_count = 500 })
        assert.equal(9, #h:as(PUBLIC):grants "programme --production hamlet --limit 200".months)
    end)
end)

describe("a draft", function()
    it("does not exist for guests, the public and clients, and cannot be sold by anyone", function()
        local h = house { events = { "other" } }
        h:grants "add-dates hamlet '2026-03-05 19:30'"
        for _, user in ipairs { GUEST, PUBLIC, CLIENT } do
            local outsider = h:as(user)
            for _, line in ipairs { "event hamlet-1", "seats hamlet-1", "prices hamlet-1", "questions hamlet-1",
                "production hamlet", "programme --production hamlet", "programme --event hamlet-1",
                "events --after hamlet-1" } do
                outsider:refuses(line, { code = "NOTFOUND" })
            end
            assert.same({ "other" }, column(outsider:grants "events", "event"))
            assert.same({ "other" }, column(outsider:grants "programme".dates, "event"))
            assert.same({}, outsider:grants "programme".months)
            assert.same({}, outsider:grants "productions".productions)
        end
        for _, line in ipairs { "hold hamlet-1 ann A1", "book hamlet-1 ann A1", "best hamlet-1 ann 1",
            "hold other ann hamlet-1:A1", "wait hamlet-1 ann 1" } do
            h:as(GUEST):refuses(line, { code = "NOTFOUND" })
            h:as(CLIENT):refuses(line, { code = "NOTFOUND" })
        end
        h:refuses("book hamlet-1 ann A1 --override why", { code = "DENIED" })
        h:refuses("open-event hamlet-1", { code = "CONFLICT" })
        h:refuses([[set-event hamlet-1 --merge '{"production_draft":null}']], { code = "CONFLICT" })
        assert.equal("draft", sale_of(h, "hamlet-1").state)
    end)

    it("can also be a single event, which open-event publishes", function()
        local h = house()
        h:grants([[add-event gala small --draft --attributes '{"title":"Gala"}']], { status = "closed" })
        h:as(CLIENT):refuses("event gala", { code = "NOTFOUND" })
        h:grants "open-event gala"
        assert.same({ title = "Gala" }, h:as(PUBLIC):grants "event gala".attributes)
    end)

    it("is published only with prices, and keeps its blocked seats", function()
        local h = house()
        h:grants "add-dates hamlet '2026-03-05 19:30'"
        h:grants "block hamlet-1 A1"
        h:refuses("set-production hamlet --status published --price-list none", { code = "CONFLICT" })
        h:grants "set-production hamlet --status published"
        h:as(GUEST):refuses("hold hamlet-1 ann A1", { code = "TAKEN" })
        h:as(GUEST):grants("hold hamlet-1 ann A2", { price = 3150 })
    end)

    it("can be restored or removed only until the first order", function()
        local h = published()
        h:grants "set-production hamlet --status draft"
        h:as(PUBLIC):refuses("event hamlet-1", { code = "NOTFOUND" })
        h:grants "set-production hamlet --status published"
        h:grants "book hamlet-2 ann A1"
        h:refuses("set-production hamlet --status draft", { code = "CONFLICT" })
        h:refuses("remove-production hamlet", { code = "CONFLICT" })
        h:grants "remove-event hamlet-2 --cancel-orders"
        h:grants "remove-production hamlet"
        assert.same({ {}, {} }, { h:grants "events", h:grants "productions".productions })
    end)

    it("changes the chart, currency and zone of its dates, which a published production cannot", function()
        local h = published()
        h:refuses("set-production hamlet --chart small", { code = "CONFLICT" })
        h:grants "set-production hamlet --status draft --chart small --currency gbp --zone Europe/London"
        h:grants("event hamlet-1", { chart = "small", currency = "GBP", starts_at = time.ms "2026-03-05 19:30" })
    end)
end)

describe("a production", function()
    it("passes a corrected title to all dates, and keeps their own attributes", function()
        local h = published()
        h:grants [[set-event hamlet-2 --merge '{"note":"Signed","start":"2026-03-04 15:00"}']]
        h:grants "set-production hamlet --title ' Hamlet II '"
        local dates = h:grants "programme --production hamlet".dates
        assert.same({ { "hamlet-2", "hamlet-1" }, { "Hamlet II", "Hamlet II" } },
            { column(dates, "event"), column(dates, "title") })
        assert.same({ "Signed", berlin "2026-03-04 15:00" }, { dates[1].attributes.note, dates[1].starts_at })
        h:refuses([[set-event hamlet-1 --attributes '{"title":"x"}']], { code = "CONFLICT" })
        h:refuses("set-event hamlet-1 --rules ''", { code = "CONFLICT" })
    end)

    it("is copied as a draft without its dates and sale dates", function()
        local h = published "--text 'A tragedy' --on-sale '2026-02-01 10:00'"
        local copy = h:grants("add-production again --from hamlet",
            { title = "Hamlet", text = "A tragedy", status = "draft", price_list = "hamlet", dates_count = 0 })
        assert.is_nil(copy.on_sale_at)
        assert.equal("again", h:grants "productions".latest)
    end)

    it("rejects invalid settings", function()
        local h = house()
        for _, options in ipairs { "--title ' '", "--title " .. ("x"):rep(201), "--zone Europe/Berlim",
            "--currency EURO", "--duration -1", "--on-sale soon", "--presale '2026-02-01 10:00'", "--presale-code X",
            "--presale '2026-02-01 10:00' --presale-code X --on-sale '2026-02-01 10:00'" } do
            h:refuses("set-production hamlet " .. options, { code = "BADARG" })
        end
        h:refuses("add-production 'a b' --from hamlet", { code = "BADARG" })
        h:refuses("add-production new --title New", { code = "BADARG" })
        h:refuses("add-production hamlet --from hamlet", { code = "CONFLICT" })
    end)

    it("moves to the past productions when its last date is over, and back if a date is postponed", function()
        local h = published "--duration 90"
        h:at(berlin "2026-03-06 20:59")
        assert.equal(1, #h:grants "productions".productions)
        h:pass "1m"
        assert.same({ 0, 1 }, { #h:grants "productions".productions, #h:grants "productions --past".productions })
        h:grants [[set-event hamlet-2 --merge '{"start":"2026-04-01 19:30"}']]
        assert.same({ 1, 0 }, { #h:grants "productions".productions, #h:grants "productions --past".productions })
    end)

    it("is listed on exactly one page", function()
        local h, seen, after = house(), {}, nil
        for i = 1, 30 do h:grants(("add-production p%d --from hamlet"):format(i)) end
        repeat
            local page = h:grants { "productions", after and "--after", after }
            for _, production in ipairs(page.productions) do seen[#seen + 1] = production.production end
            after = page.after
        until not after
        assert.equal(31, #seen)
    end)
end)

describe("the audit trail of a production", function()
    it("shows the current title of a production or date, and the last title of a removed production", function()
        local h = published()
        h:grants "close-event hamlet-2"
        h:grants "set-production hamlet --title Macbeth"
        local dates = h:grants "audit --kind date"
        assert.same({ "Macbeth", "Macbeth" }, column(dates, "title"))
        assert.same({ berlin "2026-03-06 19:30" }, column(dates, "starts_at"))
        assert.same({ "Macbeth", "Macbeth", "Macbeth" }, column(h:grants "audit --kind production", "title"))
        assert.same({}, column(h:grants "audit --kind prices", "title"))
        h:grants "remove-production hamlet"
        assert.equal("Macbeth", h:grants "audit --kind production"[1].title)
    end)

    it("has titles on a full page of different dates", function()
        local h = published()
        local added = h:grants "add-dates hamlet --from 2026-04-01 --to 2026-07-09 --times 15:00,19:30"
        for _, date in ipairs(added.dates) do h:grants { "close-event", date.event } end
        assert.equal(200, #column(h:grants "audit --limit 200", "title"))
    end)
end)

describe("a picture", function()
    local function png(width, padding)
        return "\137PNG\r\n\26\n\0\0\0\rIHDR" .. (">I4I4"):pack(width, 1) .. ("\0"):rep(9 + (padding or 0))
            .. "\0\0\0\0IEND\174B`\130"
    end
    local JPEG = "\255\216\255\224\0\4ab\255\255\192\0\11\8\0\2\0\3\1\1\17\0\255\217"
    local function webp(format, body)
        return "RIFF" .. ("<I4"):pack(12 + #body) .. "WEBP" .. format .. "\0\0\0\0" .. body
    end
    local FILES = { [png(8, 100000)] = "image/png", [JPEG] = "image/jpeg",
        [webp("VP8X", ("\0"):rep(10))] = "image/webp", [webp("VP8L", "\47" .. ("\0"):rep(9))] = "image/webp",
        [webp("VP8 ", "\0\0\0\157\1\42\2\0\2\0")] = "image/webp" }

    local function set(bytes)
        return { "set-production", "hamlet", "--picture", "data:image/png;base64," .. crypto.base64(bytes) }
    end

    it("gets its type from its content, and is copied with the production", function()
        local h, count = house(), 0
        for bytes, media_type in pairs(FILES) do
            count = count + 1
            h:grants(set(bytes))
            h:grants(("add-production copy%d --from hamlet"):format(count))
            h:grants "set-production hamlet --picture ''"
            assert.equal(("data:%s;base64,%s"):format(media_type, crypto.base64(bytes)),
                h:grants(("production copy%d --picture-data"):format(count)).picture_data)
        end
        assert.is_nil(h:grants "production hamlet".picture)
    end)

    it("may be a data: URL with line breaks, as the program base64 prints it", function()
        local lines = crypto.base64(png(2)):gsub(("."):rep(20), "%0 \r\n")
        house():grants { "set-production", "hamlet", "--picture", "data:;base64," .. lines .. "\n" }
    end)

    it("is rejected if it has another format, is cut short or is too large", function()
        local h = house()
        h:refuses(set "<svg xmlns='http://www.w3.org/2000/svg'><script>1</script></svg>", { code = "BADARG" })
        h:refuses(set("GIF89a" .. ("\1"):rep(60)), { code = "BADARG" })
        h:refuses(set(png(4097)), { code = "TOOBIG" })
        h:refuses(set(png(8, 512 * 1024)), { code = "TOOBIG" })
        for bytes in pairs(FILES) do
            for length = 1, math.min(#bytes - 1, 60) do h:refuses(set(bytes:sub(1, length)), { code = "BADARG" }) end
        end
    end)

    it("never causes an internal error when its bytes are damaged", function()
        local h = house()
        math.randomseed(1)
        for _, bytes in ipairs { png(8), JPEG, webp("VP8 ", "\0\0\0\157\1\42\2\0\2\0") } do
            for _ = 1, 100 do
                local at = math.random(#bytes)
                local damaged = bytes:sub(1, at - 1) .. string.char(math.random(0, 255)) .. bytes:sub(at + 1)
                local _, rejection = h:run(set(damaged))
                assert.not_equal("INTERNAL", rejection and rejection.code)
            end
        end
    end)
end)

describe("the online sale", function()
    it("goes from scheduled through presale and on sale to closed and over, while the box office sells", function()
        local h = published("--presale '2026-01-10 10:00' --presale-code Friends --on-sale '2026-01-20 10:00' "
            .. "--online-until 30")
        local guest, client = h:as(GUEST), h:as(CLIENT)
        assert.same({ state = "scheduled", at = berlin "2026-01-20 10:00", presale_at = berlin "2026-01-10 10:00" },
            sale_of(guest, "hamlet-1"))
        guest:refuses("hold hamlet-1 ann A1 --code friends", NOT_ON_SALE)
        guest:refuses("wait hamlet-1 ann 1", NOT_ON_SALE)
        h:as { access = "operator" }:grants "book hamlet-1 bob B1"
        h:at(berlin "2026-01-10 10:00")
        assert.same({ state = "presale", at = berlin "2026-01-20 10:00" }, sale_of(guest, "hamlet-1"))
        client:refuses("book hamlet-1 ann A1 --code foes", NOT_ON_SALE)
        local order = guest:grants "hold hamlet-1 ann A1 --code friends"
        assert.same({ "friends" }, order.codes_applied)
        guest:grants(("set-seats %s A1 A2"):format(order.order))
        h:at(berlin "2026-03-05 18:55")
        assert.same({ state = "on_sale" }, sale_of(guest, "hamlet-1"))
        order = client:grants "hold hamlet-1 cid A3"
        h:pass "5m"
        assert.same({ state = "closed" }, sale_of(guest, "hamlet-1"))
        client:refuses("book hamlet-1 dan A4", NOT_ON_SALE)
        client:grants("confirm " .. order.order)
        h:as { access = "operator" }:grants "book hamlet-1 dan A4"
        h:at(berlin "2026-03-05 22:30")
        assert.same({ state = "over" }, sale_of(guest, "hamlet-1"))
    end)

    it("reports whether codes open a presale, but only to users who could try them with a hold", function()
        local h = published("--presale '2026-01-10 10:00' --presale-code Friends --on-sale '2026-01-20 10:00'",
            { events = { "other" }, policy = [[return policy { rules = { require("usher.rules").window {
                to = "2026-01-15 10:00", codes = { CLUB = "2026-01-01 00:00", LATE = "2026-01-14 00:00" } } } }]] })
        local function accepts(event, codes)
            return h:as(GUEST):grants(("programme --event %s %s"):format(event, codes)).dates[1].sale.code_accepted
        end
        assert.is_nil(accepts("hamlet-1", "--code friends --code club"))
        h:at "2026-01-12 10:00"
        assert.is_nil(accepts("other", ""))
        assert.same({ true, false }, { accepts("other", "--code club"), accepts("other", "--code late") })
        assert.same({ false, false, true }, { accepts("hamlet-1", "--code friends"), accepts("hamlet-1", "--code club"),
            accepts("hamlet-1", "--code friends --code club") })
        h:at "2026-01-16 10:00"
        assert.same({ true, false }, { accepts("hamlet-1", "--code friends"), accepts("hamlet-1", "--code foes") })
        h:as(CLIENT):grants "programme --event hamlet-1 --code friends"
        h:as(PUBLIC):refuses("programme --event hamlet-1 --code friends", { code = "NOPERM" })
        h:as(GUEST):refuses("programme --code friends", { code = "BADARG" })
    end)

    it("offers no seats from the waiting list while it is closed", function()
        local h = published(nil, { events = { "other" } })
        for _, event in ipairs { "hamlet-1", "other" } do
            local order = h:grants { "book", event, "bob", "A1..A4", "B1..B4" }.order
            h:as(GUEST):grants { "wait", event, "ann", "1" }
            h:grants { "close-event", event, "--online" }
            h:grants { "cancel", order }
            assert.equal(0, h:grants { "event", event }.counts.held, event)
            h:grants { "open-event", event }
            assert.equal(1, h:grants { "event", event }.counts.held, event)
        end
    end)

    it("shows the presale code only to operators", function()
        local h = published "--presale '2026-01-10 10:00' --presale-code SESAME --on-sale '2026-01-20 10:00'"
        assert.equal("SESAME", h:grants "production hamlet".presale_code)
        for _, user in ipairs { GUEST, PUBLIC, CLIENT } do
            for _, line in ipairs { "production hamlet", "productions", "programme", "events", "prices hamlet-1" } do
                assert.is_nil(select(2, h:as(user):raw(line)):find "SESAME", line)
            end
        end
    end)

    it("can be closed and opened without the box office", function()
        local h = published(nil, { events = { "other" } })
        for _, event in ipairs { "hamlet-1", "other" } do
            h:grants(("close-event %s --online"):format(event), { status = "open" })
            assert.equal("closed", sale_of(h, event).state)
            h:as(GUEST):refuses(("hold %s ann A1"):format(event), NOT_ON_SALE)
            h:grants(("book %s bob A2"):format(event))
            h:grants("open-event " .. event)
            h:as(GUEST):grants(("hold %s ann A1"):format(event))
        end
    end)

    it("rejects guests at any event that is over, but not programs", function()
        local h = house { events = { past = { attributes = { start = "2025-12-31 19:00", duration = 120 } },
            running = { attributes = { start = "2025-12-01 19:00", duration = "100000" } } } }
        for _, line in ipairs { "hold past ann A1", "best past ann 1", "hold running ann past:A1",
            "wait past ann 1" } do
            h:as(GUEST):refuses(line, NOT_ON_SALE)
        end
        h:as(GUEST):grants "hold running ann A1"
        h:as(CLIENT):grants "book past bob A1"
        assert.same({ "running" }, column(h:grants "programme".dates, "event"))
    end)

    it("shows the dates of a policy's window, and rules.online exempts the box office from it", function()
        local h = house { events = { show = { attributes = { start = "2026-03-01 19:00" } } }, policy = [[
            local rules = require "usher.rules"
            return policy { rules = { rules.online(rules.window { from = "-30d", to = "-30m" }) } }]] }
        assert.same({ state = "scheduled", at = time.ms "2026-01-30 19:00" }, sale_of(h, "show"))
        h:as(CLIENT):refuses("book show ann A1", { rule = "window" })
        h:as { access = "operator" }:grants "book show ann A1"
        h:at "2026-03-01 18:30"
        assert.same({ state = "closed" }, sale_of(h, "show"))
    end)
end)

describe("--override", function()
    local LIMITED = 'return policy { rules = { require("usher.rules").max_per_customer(1) } }'

    it("lets a manager skip a rule for one request, at the usual price", function()
        local h = published(nil, { policy = LIMITED })
        h:refuses("book hamlet-1 ann A1 A2", { code = "LIMIT" })
        h:as(CLIENT):refuses("book hamlet-1 ann A1 A2 --override Please", { code = "NOPERM" })
        h:refuses("book hamlet-1 ann A1 A2 --override ' '", { code = "BADARG" })
        h:refuses("book hamlet-1 ann A1 A2 A9 --override Group", { code = "NOTFOUND" })
        local order = h:grants("book hamlet-1 ann A1 A2 --override 'School group'", { price = 6300 })
        h:refuses("book hamlet-1 bob A3 A4", { code = "LIMIT" })
        local entry = h:grants "audit --kind override"[1]
        assert.same({ order.order, { reason = "School group", rules = "max_per_customer", event = "hamlet-1" } },
            { entry.subject, entry.details })
    end)

    it("does not revive a code that is used up", function()
        local h = house { events = { "1" }, policy = [[return policy { price = function() return 900 end,
            codes = { ONCE = { kind = "voucher", amount = 100 } } }]] }
        h:grants "book 1 ann A1 --code ONCE"
        h:refuses("book 1 bob A2 --code ONCE --override Please", { rule = "codes" })
    end)
end)

describe("the programme", function()
    it("has prices with fees, availability, and the state of cancelled and sold-out dates", function()
        local h = published()
        h:grants "book hamlet-1 ann A1..A4 B1..B3"
        local date = h:as(GUEST):grants "programme".dates[1]
        assert.same({ 2150, 3150, 1, 8 }, { date.price_from, date.price_to, date.free, date.capacity })
        h:grants "book hamlet-1 bob B4"
        h:grants "cancel-orders hamlet-2"
        assert.same({ { state = "sold_out" }, { state = "cancelled" } },
            column(h:as(GUEST):grants "programme".dates, "sale"))
        assert.equal("sold_out", h:as(GUEST):grants "production hamlet".sale.state)
    end)

    it("pages by start, selects local months and days, and hides closed events without a production", function()
        local h = published(nil, { events = { undated = {},
            hidden = { closed = true, attributes = { start = "2026-02-01 10:00" } },
            twin = { attributes = { start = "2026-03-05T18:30Z" } } } })
        h:grants "add-dates hamlet '2026-04-01 00:30' '2026-06-30 23:30'"
        local guest, events, after = h:as(GUEST), {}, nil
        repeat
            local page = guest:grants { "programme", "--limit", "1", after and "--after", after }
            events[#events + 1], after = page.dates[1].event, page.after
            assert.same({ "2026-03", "2026-04", "2026-06" }, page.months)
        until not after
        assert.same({ "twin", "hamlet-1", "hamlet-2", "hamlet-3", "hamlet-4", "undated" }, events)
        assert.same({ "hamlet-3" }, column(guest:grants "programme --month 2026-04".dates, "event"))
        assert.same({ "hamlet-1" },
            column(guest:grants "programme --day 2026-03-05 --production hamlet".dates, "event"))
        assert.equal("hidden", h:grants "programme".dates[1].event)
        guest:refuses("programme --month 2026-13", { code = "BADARG" })
        h:as(CLIENT):refuses("programme --past", { code = "NOPERM" })
    end)

    it("fills its first page with upcoming dates after 5,000 past events", function()
        local h = published(nil, { policy = [[return policy { commands = {
            command { name = "add-past", args = { { "chart", "chart" } }, run = function(tx, req)
                for i = 1, 5000 do
                    tx:event_put { id = "old" .. i, chart = req.chart, attributes = '{"start":"2020-01-01 20:00"}' }
                end
                return true
            end },
            command { name = "newest", run = function(tx)
                local events = tx:events_by_start { backwards = true, from = tx.now, limit = 1 }
                return { events[1].id, tx:events_by_start { backwards = true, after = events[1] }[1].id }
            end } } }]] })
        h:grants("add-past " .. h.chart)
        assert.same({ "hamlet-1", "hamlet-2" }, column(h:grants "programme".dates, "event"))
        assert.is_nil(h:grants "programme".after)
        assert.same({ "old5000", "old4999" }, h:grants "newest")
    end)
end)

describe("a list of dates", function()
    local function starts(...)
        local list = {}
        for i, date in ipairs(house():grants { "add-dates", "hamlet", ... }.dates) do list[i] = date.starts_at end
        return list
    end
    local MARCH = { berlin "2026-03-05 19:30", berlin "2026-03-27 14:00" }

    it("may have a title, a header, and the forms of a spreadsheet", function()
        assert.same(MARCH, starts "Spring 2026\nDate,Time\n2026-03-05,7:30 PM\n27.03.2026,14:00\n,\n")
        assert.same(MARCH, starts '"Datum";"Beginn"\r\n"Do, 5. März 2026";"19.30 Uhr"\r\n"27.3.26";"14:00"')
        assert.same(MARCH, starts "3/5/2026 19:30\n3/27/2026 14:00")
        local workbook = require "spec.support.workbook"
        assert.same(MARCH, starts(workbook.url(workbook.ods {
            { "Date", "Time" }, { "2026-03-05", "19:30" }, { "2026-03-27", "14:00" } })))
    end)

    it("is rejected if a line is ambiguous, has no time or is not a date", function()
        for _, text in ipairs { "3/5/2026 19:30", "2026-03-05", "soon\n2026-03-05 19:30", "2026-03-05 10:00-12:00",
            "Fri 5 March 2026 19:30", "Date\n2026-03-05 19:30\nLater\n2026-03-06 19:30" } do
            house():refuses({ "add-dates", "hamlet", text }, { code = "BADARG" })
        end
        assert.same({ MARCH[1] }, starts("5/3/2026 19:30", "--date-order", "dmy"))
    end)
end)

describe("a search by title", function()
    local function found(h, text)
        local by_staff, by_guest = {}, {}
        for i, event in ipairs(h:grants { "agenda", "--title", text }.events) do by_staff[i] = event.event end
        for i, date in ipairs(h:as(GUEST):grants { "programme", "--title", text }.dates) do by_guest[i] = date.event end
        assert.same(by_staff, by_guest)
        return table.concat(by_staff, " ")
    end
    local function add(h, id, members)
        h:grants { "add-event", id, "small", "--attributes", ('{"start":"2026-04-01T10:00Z",%s}'):format(members) }
    end

    it("ignores case and accents", function()
        local h = published()
        h:grants { "set-production", "hamlet", "--title", "Die Zauberflöte" }
        for _, text in ipairs { "zauberflote", "FLÖTE" } do assert.equal("hamlet-1 hamlet-2", found(h, text)) end
    end)

    it("answers on the first page, however many other events come first", function()
        local h = published()
        for i = 1, 1001 do add(h, "trip" .. i, ('"title":"Route %d"'):format(i % 100)) end
        add(h, "out", '"title":"Ulm to Bonn"')
        add(h, "back", '"title":"Bonn to Ulm"')
        add(h, "named", '"name":"Night coach"')
        add(h, "film", '"title":1984')
        for text, ids in pairs { bonn = "out back", night = "named", ["984"] = "film", trip1001 = "trip1001" } do
            assert.equal(ids, found(h, text))
        end
        assert.is_nil(h:grants "agenda --title Nowhere".after)
        assert.equal(999, #h:grants "agenda --title route --limit 999 --from 2026-04-01".events)
    end)

    it("finds titles and names together, and an event without either by its ID", function()
        local h = published()
        add(h, "named", '"name":"Hamlet abridged"')
        add(h, "bare", '"route":7')
        assert.equal("hamlet-1 hamlet-2 named", found(h, "hamlet"))
        assert.equal("bare", found(h, "bare"))
    end)

    it("shows a guest no draft", function()
        local h = published()
        h:grants "set-production hamlet --status draft"
        add(h, "reading", '"title":"Hamlet"')
        local dates = h:as(GUEST):grants "programme --title hamlet".dates
        assert.same({ 1, "reading" }, { #dates, dates[1].event })
    end)
end)

describe("the programme by day", function()
    it("names the days in the dates' own zone, and lists the first or the chosen one", function()
        local h = published()
        h:grants "add-dates hamlet '2026-03-05 15:00' '2026-03-09 00:30'"
        h:grants [[add-event hidden small --attributes '{"start":"2026-03-01 20:00","unlisted":true}']]
        local page = h:as(GUEST):grants "programme --by-day"
        assert.same({ "2026-03-05", "2026-03-06", "2026-03-09" }, page.days)
        assert.same({ berlin "2026-03-05 15:00", berlin "2026-03-05 19:30" }, column(page.dates, "starts_at"))
        page = h:as(GUEST):grants "programme --by-day --day 2026-03-09"
        assert.same({ 3, 1 }, { #page.days, #page.dates })
        assert.is_nil(h:grants("programme").days)
    end)

    it("lists four weeks of 50 showings a day, and a whole day, in one response", function()
        local h, times = published(), {}
        for i = 0, 49 do times[i + 1] = ("%02d:%02d"):format(10 + i // 4, i % 4 * 15) end
        for day = 1, 28, 7 do
            for first = 1, 50, 5 do
                local id = "film-" .. first
                if day == 1 then
                    h:grants(("add-production %s --title Film --zone UTC --price-list hamlet --chart %s")
                        :format(id, h.chart))
                end
                h:grants(("add-dates %s --from 2026-02-%02d --to 2026-02-%02d --times %s")
                    :format(id, day, day + 6, table.concat(times, ",", first, first + 4)))
                h:grants(("set-production %s --status published"):format(id))
            end
        end
        local page = h:as(GUEST):grants "programme --by-day --limit 200"
        assert.same({ 30, 50 }, { #page.days, #page.dates })
        assert.is_nil(page.after)
    end)
end)
