-- Labels: slow
--- Halls: their names, dates in several of them, overlaps, and moving a date with its audience.
local core = require "usher.house.core"
local json = require "cjson"
local test = require "usher.test"

local PRICES = [[{"currency":"EUR","prices":{"front":"10","back":"20","default":"5"},
    "fees":[{"text":"Fee","amount":"1"}]}]]

--- Returns a cinema whose film has one date in Screen 1. Each chart is a list of rows, or a plan.
local function cinema(one, two)
    local h = test.house { policy = "return policy {}", events = {}, charts = {
        one = one or { "A front: ....", "B back: ....", "C back: wc.." },
        two = two or { "K front: ......", "L back: ...|...", "M back: ..cw" } } }
    h:grants { "set-price-list", "film", PRICES }
    h:grants "set-hall one 'Screen 1'"
    h:grants "set-hall two 'Screen 2'"
    h:grants "add-production film --title Film --chart one --zone UTC --duration 120"
    h:grants "add-dates film '2026-03-05 19:00'"
    h:grants "set-production film --status published"
    return h
end

local function hall_of(h, event) return h:grants("event " .. event).attributes.hall end

local function seats_of(h, order)
    local labels = {}
    for i, place in ipairs(h:grants("order " .. order).seats) do labels[i] = place.seat end
    table.sort(labels)
    return table.concat(labels, " ")
end

local function book(h, seats) return h:grants("book film-1 ann " .. seats).order end

--- `find` does what `change-hall` leaves to a worker thread.
local FIND = [[return policy { commands = { command { name = "find", access = "admin", run = function(tx)
    tx:allow(100000000)
    require("features.halls.seat_proposal").compute(tx, tx:chart_encoded "one", tx:chart_encoded "two",
        tx:occupants(tx:event "final"), '{"chart":"two","unusable":{},"settled":{}}')
    return {}
end } } }]]

local function work_of(h, line)
    local before = core.work()
    h:grants(line)
    return core.work() - before
end

describe("a wrapper of change-hall", function()
    it("gets the orders as tables", function()
        local h = test.house { charts = { one = { "A: .." }, two = { "K: .." } }, events = { film = { chart = "one" } },
            policy = [[return policy { wrappers = { ["change-hall"] = function(_, req, proceed)
                local response = proceed(req)
                return response, { first = response.orders[1].to[1], kind = type(response.orders) }
            end } }]] }
        h:grants "book film ann A1 A2"
        local moved = h:grants("change-hall film two", { first = "K1", kind = "table" })
        assert.same({ "K1", "K2" }, moved.orders[1].to)
    end)
end)

describe("an arena with 5,000 orders", function()
    it("changes its hall in one transaction", function()
        local one, two = {}, {}
        for r = 1, 100 do one[r], two[r] = "A" .. r .. "X: " .. ("."):rep(100), "B" .. r .. "X: " .. ("."):rep(100) end
        local h = test.house { policy = FIND, charts = { one = one, two = two },
            events = { final = { chart = "one" } } }
        for i = 0, 4999 do
            local row, seat = "A" .. i // 50 + 1 .. "X", i % 50 * 2
            h:grants { "book", "final", "fan" .. i, row .. seat + 1, row .. seat + 2 }
        end
        local on_event_loop = work_of(h, "change-hall final two --dry-run") - work_of(h, "find")
        assert.is_true(on_event_loop < 100 * 5000, "the work on the event loop was " .. on_event_loop)
        local moved = h:grants("change-hall final two", { changed = true, unplaced = 0 })
        assert.equal(5000, #moved.orders)
        assert.equal("B1X1 B1X2", seats_of(h, moved.orders[1].id))
        local code = h:grants("tickets " .. moved.orders[1].id).tickets[1].code
        local function old_seat() return h:grants { "scan", code, "--dry-run" }.ticket.old_seat end
        assert.equal("A1X1", old_seat())
        h:grants "change-hall final one"
        assert.equal("B1X1", old_seat())
        local batch = "\1old-seats-batch:final " .. moved.orders[1].id:sub(-2)
        assert.truthy(h.store:value(batch))
        for _ = 1, 100 do
            if h.store:value(batch) then h:pass "1s" end
        end
        assert.falsy((h.store:value(batch)))
        assert.equal("B1X1", old_seat())
    end)
end)

describe("a hall", function()
    it("gets its new name in steps if its dates do not fit into one transaction", function()
        local h = cinema()
        local attributes = json.encode { start = "2026-04-01T10:00Z", text = ("x"):rep(30000) }
        h:grants "add-chart three 'A 1-2'"
        for i = 1, 2500 do h:grants { "add-event", "e" .. i, "three", "--attributes", attributes } end
        h:grants "set-hall three Studio"
        assert.is_nil(hall_of(h, "e999"))
        h:pass "1s"
        assert.same({ "Studio", "Studio" }, { hall_of(h, "e1"), hall_of(h, "e999") })
    end)

    it("is shown only while the venue has several", function()
        local h = cinema()
        assert.equal("Screen 1", hall_of(h, "film-1"))
        h:grants [[add-event talk two --attributes '{"start":"2026-04-01 10:00"}']]
        h:grants "set-event talk --attributes {}"
        assert.equal("Screen 2", hall_of(h, "talk"))
        h:grants "set-hall two 'screen 1'"
        assert.same({}, { hall_of(h, "film-1"), hall_of(h, "talk") })
        h:grants "set-hall two Studio"
        assert.same({ "Screen 1", "Studio" }, { hall_of(h, "film-1"), hall_of(h, "talk") })
        h:grants "remove-event talk"
        h:grants "remove-chart two"
        assert.same({ { hall = "Screen 1", chart = "one" } }, h:grants "halls".halls)
        assert.is_nil(hall_of(h, "film-1"))
        h:refuses({ "set-hall", "one", ("x"):rep(61) }, { code = "BADARG" })
    end)

    it("can differ between the dates of a production, if it has prices", function()
        local h = cinema()
        h:refuses("add-dates film '2026-03-05 19:00'", { reason = "duplicate_date" })
        h:refuses("add-dates film '2026-03-05 19:00' --hall Roof", { code = "NOTFOUND" })
        assert.is_nil(h:grants "add-dates film '2026-03-05 19:00' --hall 'screen 2'".notes)
        h:grants "set-production film --status draft"
        h:grants "add-chart new 'A 1-9 front'"
        h:grants "set-production film --chart new"
        assert.same({ "new", "two" }, { h:grants "event film-1".chart, h:grants "event film-2".chart })
        h:grants [[set-price-list film '{"currency":"EUR","prices":{"front":"10"}}']]
        h:refuses("set-production film --status published", { reason = "categories_without_price" })
    end)

    it("lists the overlaps of dates that are only planned", function()
        local h = cinema()
        local function others(hall, ...)
            local list = {}
            for i, one in ipairs(h:grants { "overlaps", "--hall", hall, "--duration", "60", ... }.overlaps) do
                list[i] = one.other or "planned"
            end
            return list
        end
        assert.same({}, others("Screen 1", "--dates", "2026-03-05T18:00", "--dates", "2026-03-05T21:00"))
        assert.same({ "film-1" }, others("screen 1", "--dates", "2026-03-05T21:59 Europe/Berlin"))
        assert.same({ "planned" }, others("Roof", "--dates", "2026-03-05T19:00", "--dates", "2026-03-05T19:59"))
        h:refuses("overlaps --hall Roof", { code = "BADARG" })
    end)

    it("warns of an overlap when a date is added or moved", function()
        local h = cinema()
        assert.is_nil(h:grants "add-dates film '2026-03-05 21:00'".notes)
        assert.same({ "film-3 (2026-03-05 17:01) overlaps film-1 (2026-03-05 19:00) in Screen 1" },
            h:grants "add-dates film '2026-03-05 17:01'".notes)
        assert.equal(1, #h:grants [[set-event film-2 --merge '{"start":"2026-03-05 20:59"}']].notes)
        assert.equal(2, #h:grants "overlaps --production film".overlaps)
        assert.same({}, h:grants "change-hall film-1 two".overlaps)
        assert.equal("film-1", h:grants "change-hall film-2 two".overlaps[1].other)
        h:grants "cancel-orders film-1 --now"
        assert.same({}, h:grants "overlaps".overlaps)
    end)
end)

describe("change-hall", function()
    it("keeps parties together, in their category, with their codes, prices and check-ins", function()
        local h = cinema()
        local pair, trio, wheelchair = book(h, "A1 A2"), book(h, "B1 B2 B3"), book(h, "C1 C2")
        local hold = h:grants "hold film-1 bob B4".order
        local code = h:grants("tickets " .. pair).tickets[1].code
        h:grants(("admit %s"):format(trio))
        local proposal = h:grants("change-hall film-1 'Screen 2' --dry-run", { changed = true, unplaced = 0 }).proposal
        assert.equal("A1 A2", seats_of(h, pair))
        h:grants("change-hall film-1 'Screen 2' --proposal " .. proposal)
        assert.same({ "K1 K2", "L1 L2 L3", "M3 M4", "L4" },
            { seats_of(h, pair), seats_of(h, trio), seats_of(h, wheelchair), seats_of(h, hold) })
        assert.equal("Screen 2", hall_of(h, "film-1"))
        h:grants("ticket " .. code, { seat = "K1", status = "booked" })
        assert.is_true(h:grants("tickets " .. trio).tickets[3].admitted)
        h:grants("order " .. pair, { price = 2200 })
        h:grants("confirm " .. hold, { price = 2100 })
    end)

    it("changes nothing if someone has no place, or the proposal is outdated", function()
        local h = cinema(nil, { "K front: ..." })
        local pair = book(h, "A1 A2")
        local proposal = h:grants "change-hall film-1 two --dry-run".proposal
        local wheelchair = book(h, "C1")
        h:refuses("change-hall film-1 two --proposal " .. proposal, { reason = "proposal_outdated" })
        local row = h:grants("change-hall film-1 two --dry-run", { changed = false, unplaced = 1 }).orders[2]
        assert.same({ wheelchair, { "C1" } }, { row.id, row.unplaced })
        assert.equal("CONFLICT", select(2, h:run "change-hall film-1 two").code)
        h:refuses("change-hall film-1 one", { code = "CONFLICT" })
        assert.equal("A1 A2", seats_of(h, pair))
    end)

    it("says who is split or gets another category, and later refunds what was paid", function()
        local h = cinema(nil, { "K front: ..", "L front: .." })
        local order = h:grants "sell film-1 ann B1 B2 B3 --method card".order
        local row = h:grants "change-hall film-1 two".orders[1]
        assert.same({ true, true }, { row.split, row.other_category })
        h:grants("order " .. order, { price = 6300 })
        h:grants(("cancel %s %s"):format(order, row.to[1]), { price = 4200 })
        h:grants "cancel-orders film-1 --now"
        local sums = {}
        for _, entry in ipairs(h:grants("ledger " .. order)) do
            for _, line in ipairs(entry.lines or {}) do
                sums[line.category or ""] = (sums[line.category or ""] or 0) + line.amount
            end
        end
        assert.same({ back = 0, front = 0 }, sums)
    end)

    it("keeps the labels in a hall that has them", function()
        local h = cinema({ "A: ....." }, { "A: .......", "B: ......." })
        local order = book(h, "A3 A4")
        h:grants "change-hall film-1 two"
        assert.equal("A3 A4", seats_of(h, order))
    end)

    it("takes blocked and house seats along, and avoids the broken seats of the new hall", function()
        local h = cinema({ "A: ....." }, { "K: ....." })
        h:grants "add-dates film '2026-03-06 19:00' --hall two"
        h:grants "withdraw-seat film-2 K1"
        h:grants "withdraw-seat film-1 A5"
        local order = book(h, "A1 A2")
        h:grants "keep-house-seats film-1 A3 --release 2h"
        h:grants "block film-1 A4 --reason press"
        h:grants("change-hall film-1 two", { unblocked = {} })
        assert.equal("K2 K3", seats_of(h, order))
        assert.equal(3, h:grants "event film-1".counts.blocked)
        h:at "2026-03-05 17:30"
        assert.equal(2, h:grants "event film-1".counts.blocked)
    end)

    it("moves standing tickets to an area with room", function()
        local h = cinema('{"areas":[{"name":"FLOOR","capacity":9}]}',
            '{"areas":[{"name":"FLOOR","capacity":2},{"name":"LAWN","capacity":4}]}')
        local order, other = book(h, "FLOOR*3"), book(h, "FLOOR*2")
        h:grants("change-hall film-1 two --dry-run", { unplaced = 5 })
        h:grants("cancel " .. other)
        h:grants("change-hall film-1 two", { areas = { { from = "FLOOR", to = "LAWN", count = 3 } } })
        assert.equal("LAWN", seats_of(h, order))
        h:refuses "book film-1 bob LAWN*2"
    end)

    it("offers the seats of a larger hall to the waiting list", function()
        local h = cinema({ "A: .." }, { "K: ...." })
        book(h, "A1 A2")
        h:grants "wait film-1 bob 2"
        h:grants "change-hall film-1 two"
        assert.equal(2, h:grants "event film-1".counts.held)
    end)

    it("refunds a ticket on offer for resale whose seat the new hall lacks", function()
        local h = cinema({ "A: .." }, { "K: .." })
        h:install("lua/plugins/self-service", { resale_for = "2h" })
        book(h, "A2")
        local order = h:grants "book film-1 bob A1 --method card".order
        h:grants(("offer-tickets %s all"):format(order))
        h:grants "change-hall film-1 two"
        for _, job in ipairs(h:advance "3h") do assert.is_nil(job.error) end
        h:grants("order " .. order, { refund_owed = 600 })
    end)

    for _, change in ipairs { "change-hall film-1 two", "set-event film-1 --chart two",
        "set-production film --chart two --keep-orders" } do
        it("refunds a late payment for a hold that has lost a seat to " .. change:match "%S+", function()
            local h, holds = cinema({ "A: ...." }, { "A: .." }), {}
            for i, seats in ipairs { "A1", "A2 A3", "A4" } do
                local order = h:grants("hold film-1 ann " .. seats)
                holds[i] = { order.order, h:grants("start-payment --provider bank " .. order.order).payment,
                    order.price }
            end
            h:pass "2h"
            h:grants(change)
            for i, hold in ipairs(holds) do
                h:grants(("settle %s %d EUR"):format(hold[2], hold[3]))
                h:grants("order " .. hold[1], i == 1 and { status = "booked" }
                    or { status = "expired", refund_owed = hold[3] })
            end
        end)
    end

    it("keeps an invoice, and credits its ticket in full", function()
        local h = cinema()
        h:install "lua/plugins/invoices"
        h:grants "set-seller Playhouse 'Quay 1' 20095 Hamburg DE DE123456789 --zone UTC"
        h:grants [[set-price-list film '{"currency":"EUR","prices":{"default":"10"},
            "taxes":[{"text":"VAT","percent":7,"included":true}]}']]
        local order = h:grants "book film-1 ann A1 A2 --method card".order
        local function totals()
            h:advance "1m"
            local list = {}
            for i, one in ipairs(h:grants "list-invoices") do list[i] = one.gross end
            return list
        end
        h:grants "change-hall film-1 two"
        assert.same({ 2000 }, totals())
        h:grants(("cancel %s K1"):format(order))
        assert.same({ 2000, -1000 }, totals())
    end)

    it("can be followed by removing and restoring the date", function()
        local h = cinema()
        local order = h:grants "book film-1 ann A1 A2 --method card".order
        local code = h:grants("tickets " .. order).tickets[2].code
        h:grants "change-hall film-1 two"
        h:grants "remove-event film-1 --cancel-orders"
        h:advance "1m"
        h:grants "restore-event film-1"
        h:advance "1m"
        assert.same({ "K1 K2", "Screen 2" }, { seats_of(h, order), hall_of(h, "film-1") })
        h:grants("ticket " .. code, { seat = "K2", status = "booked" })
        h:grants("order " .. order, { price = 2200, balance = 0 })
    end)

    it("leaves a series its common seats, and a subscriber the right to the old ones", function()
        local h = cinema({ "A: ...." }, { "A: ..", "B: .." })
        h:install "lua/plugins/subscriptions"
        h:grants "add-dates film '2026-03-06 19:00' '2026-09-01 19:00' '2026-09-02 19:00'"
        h:grants "set-series old Spring 10 film-1 film-2 --online"
        h:grants "set-series new Autumn 10 film-3 film-4"
        local order = h:grants "sell-subscription old A3 A4 --method card".order
        h:grants "change-hall film-1 two"
        h:grants("sell-subscription old A1 --method card", { price = 1000 })
        h:refuses("sell-subscription old B1 --method card", { code = "NOTFOUND" })
        h:grants "open-renewal new old 2026-05-01"
        h:advance "1s"
        assert.same({ "A3", "A4" }, h:grants("subscription " .. order).next.seats)
    end)

    it("leaves the bill of a cancelled order, and its refund, although the hall lacks its seat", function()
        local h = cinema()
        local order = h:grants "book film-1 ann A1 --method card".order
        h:grants("cancel " .. order)
        local before = h:grants("bill " .. order).lines
        h:grants "change-hall film-1 two"
        assert.same(assert(before), h:grants("bill " .. order).lines)
        h:grants("order " .. order, { refund_owed = 1100 })
        h:grants("refund " .. order)
        assert(h.store:check())
    end)

    it("keeps a subscriber's date and price", function()
        local h = cinema({ "A: ...." }, { "A: ..", "B: .." })
        h:install "lua/plugins/subscriptions"
        h:grants "add-dates film '2026-03-06 19:00'"
        h:grants "set-series both Both 10 film-1 film-2 --online"
        local order = h:grants "sell-subscription both A3 A4 --method card".order
        h:grants "change-hall film-1 two"
        assert.equal("A3 A4 B1 B2", seats_of(h, order))
        h:grants("order " .. order, { price = 2000 })
    end)

    it("mails each buyer the hall and the new seats, once", function()
        local h = cinema()
        h:install("lua/plugins/mail", { remind = false, venue = "The Lantern" })
        h:grants "sell film-1 ann A1 --method card --email ann@example.org"
        h:grants "reserve film-1 bob B1 --until 2026-01-20T17:00Z --email bob@example.org"
        h:advance "1m"
        h:grants "change-hall film-1 two"
        h:advance "10m"
        local sent = { table.unpack(h:sent_mail(), 3) }
        table.sort(sent, function(a, b) return a.to < b.to end)
        assert.equal(2, #sent)
        assert.equal("New hall: Film", sent[1].subject)
        assert.matches("Screen 2.*Row K, seat 1", sent[1].text)
        assert.matches("reserved for you until.*Screen 2.*Row L, seat 1", sent[2].text)
        assert.matches("Your seats have changed.\n\nBefore the change: Screen 1 · A1\n", sent[1].text, 1, true)
        local files = sent[1].attachments
        assert.matches("LOCATION:Screen 2\\, The Lantern", files[#files].body, 1, true)
    end)

    it("tells a buyer whose labels stay, and the door of one whose labels change", function()
        local h = cinema({ "A: ..", "B: .." }, { "A: ..", "K: .." })
        h:install("lua/plugins/mail", { remind = false })
        local stays = h:grants "sell film-1 ann A1 --method card --email ann@example.org".order
        local moves = book(h, "B1")
        h:advance "1m"
        h:grants "change-hall film-1 two"
        h:advance "10m"
        assert.matches("stay the same.\n\nBefore the change: Screen 1\n", h:sent_mail()[2].text, 1, true)
        local function scan(order)
            local one = h:grants("tickets " .. order).tickets[1]
            return h:grants { "scan", one.code, "--event", one.event }.ticket
        end
        local function sync(step) return h:grants { "sync-door", "film-1", "north", ("s"):rep(16), step } end
        local listed = {}
        sync "join"
        for _, order in ipairs(sync "list".orders) do
            listed[order.tickets[1].seat] = order.tickets[1].old_seat or false
        end
        assert.same({ A1 = false, [seats_of(h, moves)] = "B1" }, listed)
        assert.same({ nil, "B1" }, { scan(stays).old_seat, scan(moves).old_seat })
    end)

    it("moves a sold-out hall of 4,000 in one transaction", function()
        local function rows(prefix, count, length)
            local list = {}
            for i = 1, count do
                list[i] = { row = prefix .. i, seats = length, category = prefix == "K" and "front" or "back" }
            end
            return json.encode(list)
        end
        local h = cinema(rows("A", 100, 40), rows("K", 160, 25))
        h:install("lua/plugins/mail", { remind = false })
        local last
        for row = 1, 100 do
            for seat = 1, 40, 4 do
                local function label(i) return ("A%d-%d"):format(row, seat + i) end
                h:grants(("book film-1 ann %s %s"):format(label(0), label(1)))
                for i = 2, 3 do last = book(h, label(i)) end
            end
        end
        h:grants(("set-contact %s --email ann@example.org"):format(last))
        h:advance "1m"
        local orders = h:grants("change-hall film-1 two", { changed = true }).orders
        assert.equal(3000, #orders)
        for _, row in ipairs(orders) do assert.is_false(row.split) end
        h:advance "40m"
        local sent = h:sent_mail()
        assert.equal("New hall: Film", sent[#sent].subject)
    end)
end)
