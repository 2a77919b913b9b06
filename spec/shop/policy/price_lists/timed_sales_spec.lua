--- Ticket types that end at a time or a quota, fees of one channel, and the online sale after the start.
local json = require "cjson"
local test = require "usher.test"

local END = "2026-03-01 00:00 Europe/Berlin"
local ENDED, USED_UP = { code = "DENIED", reason = "price_ended" }, { code = "LIMIT", reason = "price_quota" }
local GUEST, CASHIER, ADMIN = { guest = "ann" }, { access = "operator", staff_role = "cashier" }, { access = "admin" }

local function stages()
    return { currency = "EUR", prices = { stalls = "30", circle = "20", default = "10" }, types = {
        { name = "First", instead_of = "", quota = 2, prices = { stalls = "10" } },
        { name = "Early", instead_of = "", to = END, quota = 4,
            prices = { stalls = "20", circle = "15", default = "5" } },
        { name = "Child", prices = { default = "8" } },
        { name = "Early child", instead_of = "Child", to = END, prices = { default = "4" } } } }
end

local function set_list(definition, id) return { "set-price-list", id or "play", json.encode(definition) } end

local function publish(h, id)
    h:grants(("add-production %s --title Play --chart %s --zone UTC --currency EUR --duration 90")
        :format(id, h:grants "event 1".chart))
    h:grants(("add-dates %s '2026-03-05 19:30' '2026-03-06 19:30'"):format(id))
    h:grants(("set-production %s --status published"):format(id))
end

local function house(definition, rules)
    local h = test.house { rows = { "A stalls: ........", "B circle: ...." }, areas = { FLOOR = 20 },
        policy = ("return policy { %s }"):format(rules or "") }
    h:at "2026-02-28 22:55"
    h:grants(set_list(definition or stages()))
    publish(h, "play")
    return h
end

--- Returns the entry of `prices` for a ticket type in the stalls.
local function listed(h, kind, event)
    for _, one in ipairs(h:grants("prices " .. (event or "play-1")).prices) do
        if one.type == kind and one.category == "stalls" then return one end
    end
end

describe("a ticket type with a quota", function()
    it("counts the holds and bookings of each date, and gets back what expires or is cancelled", function()
        local h = house():play "a = book play-1 ann A1=first\nhold play-1 bob A2=first --ttl 1m"
        h:refuses("book play-1 cy A3=first", USED_UP)
        assert.is_nil(listed(h, "first"))
        assert.equal(2, listed(h, "first", "play-2").left)
        h:advance "2m"
        assert.equal(1, listed(h, "first").left)
        h:grants "cancel $a"
        h:grants("book play-1 cy A3=first A4=first", { price = 2000 })
    end)

    it("rejects a sale that straddles it, which can then name the next stage", function()
        local h = house():play "book play-1 ann A1=first FLOOR*2=early"
        h:refuses("book play-1 bob FLOOR*2=early A2=early", { values = { name = "Early", left = 2 } })
        h:grants("book play-1 bob A2=first A3=early FLOOR*1=early A4", { price = 1000 + 2000 + 500 + 3000 })
    end)

    it("is not exceeded by a change of type, a move, a swap or a late payment", function()
        local h = house():play "late = hold play-1 dan A8=first --ttl 1m"
        local payment = h:grants "start-payment $late --provider card --ttl 1m".payment
        h:advance "1h"
        h:play "a = book play-1 ann A1=first A2=first\nb = book play-1 bob A3\nc = book play-2 cy A1=first"
        h:refuses("move $b A3 A3=first", USED_UP)
        h:refuses("change-type $b A3=first --reason asked", USED_UP)
        h:refuses("add-seats $a A5=first", USED_UP)
        h:refuses("move $c play-2:A1 play-1:A5", USED_UP)
        h:refuses("swap $c play-2:A1 $b play-1:A3", USED_UP)
        h:grants(("settle %s 1000 EUR --reference r"):format(payment), { status = "returned" })
        h:grants("move $a A1 A5", { price = 2000 })
        h:grants "swap $c play-2:A1 $a play-1:A2"
    end)

    it("can share it with other types", function()
        local definition = stages()
        definition.types[4].to, definition.types[4].quota_of = nil, "Early"
        local h = house(definition):play "a = book play-1 ann A1=early A2=early-child"
        assert.same({ 2, 2 }, { listed(h, "early").left, listed(h, "early-child").left })
        h:refuses("book play-1 bob FLOOR*1=early FLOOR*2=early-child", USED_UP)
        h:grants "book play-1 bob FLOOR*1=early FLOOR*1=early-child"
        assert.same({}, { listed(h, "early"), listed(h, "early-child") })
        h:grants "move $a A1 A1=early-child"
        h:grants(set_list(h:grants "price-list play".definition))
        for _, wrong in ipairs { { quota_of = "child" }, { quota_of = "early", quota = 1 }, { quota_of = 1 } } do
            wrong.name, wrong.prices, definition.types[5] = "Other", { default = "1" }, wrong
            h:refuses(set_list(definition), { code = "BADARG", field = "types[5].quota_of" })
        end
    end)

    it("stays counted when its date is removed and restored", function()
        local h = house():play "book play-1 ann A1=first A2=first"
        h:grants "remove-event play-1 --cancel-orders"
        h:grants "restore-event play-1"
        h:refuses("book play-1 bob A3=first", USED_UP)
    end)
end)

describe("a ticket type with an end", function()
    it("is sold until that moment in its time zone", function()
        local h = house()
        h:at "2026-02-28 22:59:59"
        local child = listed(h, "early-child")
        assert.same({ "child", 1772319600000 }, { child.instead_of, child.ends_at })
        h:grants("book play-1 ann A1=early-child", { price = 400 })
        h:at "2026-02-28 23:00"
        h:refuses("book play-1 ann A2=early-child", ENDED)
        assert.is_nil(listed(h, "early-child"))
    end)

    it("keeps its price in a hold, which cannot get more such tickets", function()
        local h = house():play "a = hold play-1 ann A1=early"
        h:at "2026-02-28 23:01"
        h:grants("set-seats $a A2=early A3", { price = 5000 })
        h:refuses("set-seats $a A2=early A3=early", ENDED)
        h:grants("confirm $a", { price = 5000 })
    end)

    it("is booked by a payment that arrives after the hold has expired", function()
        local h = house():play "a = hold play-1 ann A1=early --ttl 1m"
        local payment = h:grants "start-payment $a --provider card --ttl 1m".payment
        h:advance "1h"
        assert.equal("expired", h:order "a".status)
        h:grants(("settle %s 2000 EUR --reference r"):format(payment), { status = "paid" })
    end)

    it("stays with a ticket that is moved, swapped or split off, but not in another price list", function()
        local h = house():play "a = book play-1 ann A1=early A2=early\nb = book play-1 bob B1"
        h:grants(set_list(stages(), "other"))
        publish(h, "other")
        h:advance "1h"
        h:grants("move $a A1 A3", { price = 4000 })
        h:grants "swap $a A2 $b B1"
        assert.same({ 3500, 3000 }, { h:order "a".price, h:order "b".price })
        h:grants("move $a play-1:A3 play-2:A3", { price = 3500 })
        h:refuses("move $a play-2:A3 other-1:A3", ENDED)
        h:grants "split $a play-2:A3"
        h:grants("move $a B1 B2=child", { price = 800 })
        h:refuses("move $a B2 B1=early", ENDED)
    end)

    it("sets the programme's prices of each date while it is on sale", function()
        local definition = stages()
        definition.prices.default, definition.types[2].prices.default = "20", "15"
        local h = house(definition):play "book play-1 ann A1=first A2=first"
        local function ranges()
            local dates = h:grants "programme --production play".dates
            return { dates[1].price_from, dates[1].price_to, dates[2].price_from,
                h:grants "production play".price_from }
        end
        assert.same({ 1500, 2000, 1000, 1000 }, ranges())
        h:advance "1h"
        assert.same({ 2000, 3000, 1000, 1000 }, ranges())
    end)

    it("is validated, and read back as it can be stored", function()
        local h = house()
        h:grants(set_list(h:grants "price-list play".definition))
        assert.equal(4, listed(h, "early").left)
        for field, change in pairs { to = { to = "soon" }, quota = { instead_of = "" },
            instead_of = { quota = 1, instead_of = "first" } } do
            local definition = stages()
            change.name, change.prices = "Other", { default = "1" }
            definition.types[5] = change
            h:refuses(set_list(definition), { code = "BADARG", field = "types[5]." .. field })
        end
    end)
end)

describe("a rule", function()
    it("sees the type that an early-bird ticket replaces", function()
        local h = house(nil, [[rules = { rule { name = "with-adult", on = "always", check = function(_, ask)
            for _, place in ipairs(ask.seats) do
                if place.type == nil then return true end
            end
            return nil, "a child needs an adult"
        end } }]])
        h:refuses("book play-1 ann A1=early-child", { rule = "with-adult" })
        h:play "a = book play-1 ann FLOOR*1=early FLOOR*1=early-child\nbook play-1 bob A1=first A2=child"
        h:refuses("cancel $a FLOOR*1=early", { rule = "with-adult" })
        h:refuses("move $a FLOOR*1=early FLOOR*1=early-child", { rule = "with-adult" })
    end)

    it("gets such a ticket's answers, and can ask for its own type", function()
        local h = house(nil, [[questions = { { "age", "string", label = "Age", per = "ticket" } },
            rules = { rule { name = "age", check = function(_, ask)
                local age = ask:ticket_answers(ask.seats[1])[1].age
                return nil, ("%s %s %s"):format(ask.seats[1].type, ask:as_sold().seats[1].type, age)
            end } }]])
        local _, rejection = h:run [[book play-1 ann FLOOR*1=early-child --answers '{"tickets":[{"age":"7"}]}']]
        assert.equal("child early-child 7", rejection.message)
    end)

    it("never sees the replaced type in `ask.order`", function()
        local h = house(nil, [[rules = { rule { name = "types", on = "confirm", check = function(_, ask)
            return nil, ask.seats[1].type .. " " .. ask.order.seats[1].type
        end } }]])
        h:play "o = hold play-1 ann A1=early-child"
        assert.equal("child early-child", h:refuses "confirm $o".message)
    end)

    it("counts early-bird tickets in the quota of the replaced type", function()
        local h = house(nil, [[rules = { require("usher.rules").quota { child = 2, first = 1 } }]])
        h:play "a = book play-1 ann A1=early-child A2=child A3=first"
        for _, kind in ipairs { "child", "early-child", "first" } do
            h:refuses("book play-1 bob A4=" .. kind, { rule = "quota" })
        end
        h:grants "move $a A1 A5"
    end)
end)

describe("a fee of one channel", function()
    local WEB, DESK = { text = "Web", amount = "2", channel = "online" },
        { text = "Desk", amount = "3", per = "order", channel = "counter" }

    for name, case in pairs { ["online"] = { { WEB }, 200, 0 }, ["at the counter"] = { { DESK }, 0, 300 },
        ["in each channel"] = { { WEB, DESK }, 200, 300 } } do
        it(name .. " follows who made the sale, whoever changes it", function()
            local web, desk, definition = case[2], case[3], stages()
            definition.fees, definition.types[5] = case[1], { name = "Baby", prices = { default = "0" } }
            local h = house(definition)
            assert.equal(800 + web, listed(h:as(GUEST), "child").all_in)
            assert.equal(800 + desk, listed(h:as(CASHIER), "child").all_in)
            h:as { access = "client" }:play "web = book play-1 ann A1 A2\nfree = book play-2 cy A1=baby"
            h:as(ADMIN):play "desk = book play-1 bob A5 A6"
            assert.same({ 6000 + 2 * web, 6000 + desk }, { h:order "web".price, h:order "desk".price })
            h:grants("move $web A1 B1", { price = 5000 + 2 * web })
            h:grants("add-seats $web B2", { price = 7000 + 3 * web })
            h:grants("add-seats $free A2", { price = 3000 + web })
            h:play "part = split $web A2"
            h:grants("move $part A2 A3", { price = 3000 + web })
            h:as { access = "client" }:grants("move $desk A5 B3", { price = 5000 + desk })
            h:grants "swap $desk A6 $web B1"
            assert.same({ 5000 + 2 * web, 4000 + desk }, { h:order "web".price, h:order "desk".price })
            h:grants "cancel $desk B3"
            assert.equal(2000 + desk, h:order "desk".price)
        end)
    end

    it("keeps its channel when the fee is waived, the order is given away, or its date is restored", function()
        local definition = stages()
        definition.fees = { WEB, DESK }
        local h = house(definition)
        h:as { access = "client" }:play "a = book play-1 ann A1\nb = book play-2 bob A1"
        h:grants("waive-fee $a --reason regular", { price = 3000 })
        h:grants("add-seats $a A2", { price = 6200 })
        h:play "give $b cy\nremove-event play-2 --cancel-orders\nrestore-event play-2"
        h:grants("add-seats $b A2", { price = 6400 })
    end)

    it("keeps its channel when it is renamed", function()
        for channel, prices in pairs { online = { 6400, 6000 }, counter = { 6000, 6400 } } do
            local definition = stages()
            definition.fees = { { text = "Old", amount = "2", channel = channel } }
            local h = house(definition)
            h:as { access = "client" }:play "web = book play-1 ann A1"
            h:as(ADMIN):play "desk = book play-1 bob A5"
            definition.fees[1].text = "New"
            h:grants(set_list(definition))
            assert.same(prices, { h:grants "add-seats $web A2".price, h:grants "add-seats $desk A6".price })
        end
    end)

    it("is validated and previewed", function()
        local h, definition = house(), stages()
        definition.fees = { WEB, DESK }
        assert.equal(3200, h:grants { "preview-prices", json.encode(definition), "stalls" }.order.price)
        assert.equal(3300, h:grants { "preview-prices", json.encode(definition), "stalls", "--counter" }.order.price)
        definition.fees = { { text = "Phone", amount = "1", channel = "phone" } }
        h:refuses(set_list(definition), { code = "BADARG", field = "fees[1].channel" })
    end)
end)

describe("an online sale after the start", function()
    local function state(h, event) return h:grants("programme --event " .. event).dates[1].sale.state end

    it("lasts for its minutes, and a payment keeps the hold meanwhile", function()
        local h = house():play "set-production play --online-until 30\nset-production play --online-after 80"
        h:refuses("set-production play --online-until 5 --online-after 5", { code = "BADARG" })
        h:grants "add-waiting-room play-2 '2026-03-06 19:40'"
        h:at "2026-03-05 19:35"
        local client = h:as { access = "client" }:play "a = hold play-1 ann A1"
        client:grants "start-payment $a --provider card --ttl 2h"
        assert.equal(1772743800000, h:order "a".expires_at) -- 20:50.
        assert.equal("on_sale", state(h, "play-1"))
        h:at "2026-03-05 20:50"
        assert.equal("closed", state(h, "play-1"))
        client:refuses("hold play-1 bob A2", { reason = "online_sale_closed" })
    end)

    it("is replaced by an end at the start", function()
        local h = house():play "set-production play --online-after 80\nset-production play --online-until 0"
        h:at "2026-03-05 19:35"
        assert.equal("closed", state(h, "play-1"))
    end)

    it("ends with the date, applies to new dates, and can differ for one", function()
        local h = house():play "set-production play --online-after 43200\nadd-dates play '2026-03-07 19:30'"
        h:grants [[set-event play-2 --merge '{"online_after":0}']]
        h:at "2026-03-06 19:30"
        assert.equal("closed", state(h, "play-2"))
        h:at "2026-03-07 20:59"
        h:as(GUEST):grants "hold play-3 ann A1"
        h:at "2026-03-07 21:00"
        h:as(GUEST):refuses("hold play-3 ann A2", { reason = "event_over" })
    end)

    it("leaves a reservation that time when its date is brought forward", function()
        local h = house():play "set-production play --online-after 20"
        h:play "a = reserve play-2 ann A1 --until '2026-03-06 19:00' --name Ann"
        h:grants [[set-event play-2 --merge '{"start":"2026-03-06 15:00"}']]
        assert.equal(1772810400000, h:order "a".expires_at) -- 15:20.
    end)
end)
