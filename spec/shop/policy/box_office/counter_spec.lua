--- Tests the box office's commands: counter sales, payments, corrections, exchanges, guest lists and house seats.
local json = require("usher.house.core").json
local test = require "usher.test"

local POLICY = [[return policy {
    price = function(_, _, place) return ({ ["1"] = 1000, ["2"] = 1500, ["3"] = 600 })[place.event.id] end,
    questions = { { "note", "string", per = "order", label = "Note" } },
    hooks = { booked = function(tx, order) tx:set("mailed", order.contact and order.contact.email) end },
}]]

local function house(options)
    local given = { rows = { "A: ......" }, policy = POLICY, now = "2026-05-01 10:00", events = {},
        user = { name = "cara", access = "operator" } }
    for day = 1, 3 do
        given.events[tostring(day)] = { currency = "GBP",
            attributes = { title = "Hamlet", start = ("2026-05-0%dT19:00Z"):format(day) } }
    end
    for key, value in pairs(options or {}) do given[key] = value end
    return test.house(given)
end

--- Returns an order's payments and refunds as text such as "payment cash 1000".
local function money_of(h, order)
    local out = {}
    for _, entry in ipairs(h:grants("ledger " .. order)) do
        if entry.kind == "payment" or entry.kind == "refund" then
            out[#out + 1] = ("%s %s %d"):format(entry.kind, entry.method, entry.amount)
        end
    end
    return out
end

describe("sell", function()
    it("records the method, and has the contact details ready for the hook that mails the tickets", function()
        local h = house()
        h:grants([[sell 1 ann A1 A2 --method card --name "Ann Lee" --email ann@example.org --answers '{"note":"x"}']],
            { status = "booked", balance = 0, contact = { name = "Ann Lee" }, answers = { note = "x" } })
        assert.equal("ann@example.org", h:grants("get mailed").value)
        assert.same({ "payment card 2000" }, money_of(h, "$ann"))
        h:grants("sell 1 bob A3 --waive-price --name Bob", { contact = { name = "Bob" } })
        assert.same({}, money_of(h, "$bob"))
        h:grants("sell 1 cy A4 --unpaid", { status = "booked", balance = 1000 })
    end)

    it("rejects a missing method, a different price and invalid details", function()
        local h = house()
        h:refuses("sell 1 ann A1", { code = "BADARG" })
        h:refuses("sell 1 ann A1 --method cash --price 900", { code = "CONFLICT" })
        for _, detail in ipairs { "--email ann", "--phone call", "--name ' '", [[--answers '{"age":1}']] } do
            h:refuses("sell 1 ann A1 --method cash " .. detail, { code = "BADARG" })
            h:refuses("reserve 1 ann A1 --until 2026-05-01T18:00Z " .. detail, { code = "BADARG" })
        end
    end)

    it("sells a blocked seat before the waiting list can get it", function()
        local h = house()
        h:play "block 1 A1..A6\nwait 1 wendy 1"
        h:refuses("sell 1 ann A1 --method cash", { code = "TAKEN" })
        h:grants("sell 1 ann A1 --method cash --unblock", { seats = "A1" })
        h:grants("reserve 1 bob A2 --until 2026-05-01T18:00Z --unblock", { seats = "A2" })
        assert.equal(1, #h:grants "waits 1")
    end)
end)

describe("a manager's override", function()
    it("skips the rules of a sale, a reservation and a move", function()
        local h = house { policy = [[return policy {
            rules = { rule { name = "never", check = function() deny "no" end } } }]] }
        for _, line in ipairs { "sell 1 ann A1 --method cash --email a@example.org", "move $ann A1 A2",
            "reserve 1 bob A3 --until 2026-05-01T18:00Z" } do
            h:refuses(line, "never")
            h:grants(line .. " --override guest")
        end
    end)
end)

describe("agenda", function()
    local function ids(h, options)
        local page, out = h:grants("agenda " .. options), {}
        for i, event in ipairs(page.events) do out[i] = event.event end
        return table.concat(out, " "), page.after
    end

    it("pages through events by start time, in both directions and with filters", function()
        local h = house()
        h:grants [[add-event 0 '[{"row":"A","seats":1}]' --attributes '{"title":"Lear","start":"2026-05-02T12:00Z"}']]
        assert.same({ "1 0", "0" }, { ids(h, "--limit 2") })
        assert.same({ "2 3" }, { ids(h, "--limit 2 --after 0") })
        assert.same({ "0 1" }, { ids(h, "--from 2026-05-02T19:00Z --backwards") })
        assert.same({ "0" }, { ids(h, "--title EAR") })
        assert.same({ "1 3" }, { ids(h, "--like 2") })
        assert.same({ "3 1" }, { ids(h, "3 gone 1") })
    end)
end)

describe("collect", function()
    it("books a reservation or settles a balance, once, and only for the exact amount", function()
        local h = house()
        h:play "reserve 1 ann A1 --until 2026-05-01T18:00Z\nbook 1 bob A2 A3 --unpaid\npay $bob 500 --method card"
        for order, due in pairs { ["$ann"] = 1000, ["$bob"] = 1500 } do
            h:refuses(("collect %s %d --method cash"):format(order, due - 1), { code = "CONFLICT" })
            h:grants(("collect %s %d --method cash"):format(order, due), { status = "booked", balance = 0 })
            h:refuses(("collect %s %d --method cash"):format(order, due), { code = "CONFLICT" })
            assert.equal("payment cash " .. due, table.remove(money_of(h, order)))
        end
    end)
end)

describe("what staff are told to collect or hand back", function()
    local FEE = [[hooks = { confirm = function(tx, order)
        if order.customer == "fay" then tx:add_line(order, { text = "Late", amount = 50 }) end
    end }, codes = {}, questions]]
    local h

    local function card_left() return h:grants("codes GIFT")[1].left end

    --- Returns the line with the amounts that its dry run has now.
    local function as_quoted(line)
        local quote = { settlement = h:grants(line .. " --dry-run").settlement }
        return ("%s --as-quoted '%s'"):format(line, json.encode(quote))
    end

    before_each(function()
        h = house { policy = POLICY:gsub("hooks = [^\n]*", ""):gsub("questions", FEE) }
        h:play [[set-code GIFT gift-card --amount 5000
            set-item wine '{"name":"Wine","price":600,"currency":"GBP"}']]
    end)

    it("leaves out an item or a higher price that the hold's gift card pays for", function()
        h:play "o = hold 1 ann A1 --code GIFT"
        assert.equal(0, h:grants("add-items $o wine").settlement.collect)
        h:refuses("collect $o 600 --method cash", { code = "CONFLICT", reason = "amount_changed" })
        assert.equal(0, h:grants("set-price $o 1700 --reason box").settlement.collect)
        h:grants("confirm $o", { balance = 0 })
        assert.equal(3300, card_left())
    end)

    for _, line in ipairs { "collect $o 500 --method cash", "confirm $o --method cash --code GIFT",
        "collect $o 300 --of 500 --method cash\ncollect $o 200 --method cash" } do
        it("is not taken from the hold's gift card too: " .. line:match "[^\n]*", function()
            h:play "other = book 2 bob A1..A3 --code GIFT"
            h:play "o = hold 1 ann A1 --code GIFT"
            h:grants("order $o", { balance = 500 })
            h:play("cancel $other\n" .. line)
            h:grants("order $o", { status = "booked", balance = 0 })
            assert.equal(4500, card_left())
        end)
    end

    it("is rejected if booking the hold changes it, and the new amount is accepted", function()
        h:play "o = hold 1 fay A1"
        h:refuses("collect $o 400 --of 1000 --method cash", { reason = "amount_changed" })
        assert.equal(1050, h:refuses("collect $o 1000 --method cash", { reason = "amount_changed" }).values.due)
        h:grants "collect $o 1050 --method cash"
        assert.same({ "payment cash 1050" }, money_of(h, "$o"))
    end)

    it("binds a sale whose gift card has been spent since", function()
        local sale = as_quoted "sell 1 ann A1 --code GIFT --method cash --price 1000"
        h:grants "book 2 bob A1..A3 --code GIFT"
        h:refuses(sale, { code = "CONFLICT", rule = "as_quoted" })
        h:grants(as_quoted "sell 1 ann A1 --code GIFT --method cash" .. " --email ann@example.org")
        assert.same({ "payment gift-card 500", "payment cash 500" }, money_of(h, "$ann"))
    end)

    for _, line in ipairs { "cancel $o", "cancel-items $o wine --method cash", "move $o 1:A1 3:A1 --method cash",
        "goodwill $o 500 --method cash --reason draught", "set-price $o 900 --method cash --reason school" } do
        it(("binds %s, if the order has been paid since"):format(line:match "%S+"), function()
            h:play "o = sell 1 ann A1 --unpaid\nadd-items $o wine"
            local unpaid = as_quoted(line)
            h:grants "pay $o --method card"
            h:refuses(unpaid, { code = "CONFLICT", rule = "as_quoted" })
            h:grants(as_quoted(line))
        end)
    end

    it("is handed back once if two clerks see the same refund", function()
        h:play "o = sell 1 ann A1 A2 --method cash\ncancel $o A2"
        h:grants("refund $o 1000 --of 1000 --reference r1", { balance = 0 })
        h:grants("refund $o 1000 --of 1000 --reference r1", { already = true })
        h:refuses("refund $o 1000 --of 1000", { code = "CONFLICT", reason = "amount_changed" })
    end)
end)

describe("set-contact", function()
    it("corrects one detail everywhere, and keeps the others and the tickets", function()
        local h = house()
        h:grants [[book 1 ann A1 --metadata '{"name":"Ann Lea","email":"ann@example.org","ref":7}']]
        local code = h:grants("tickets $ann").tickets[1].code
        local order = h:grants [[set-contact $ann --name "Ann Lee" --phone 0123456]]
        assert.same({ name = "Ann Lee", email = "ann@example.org", phone = "0123456" }, order.contact)
        assert.same({ name = "Ann Lee", email = "ann@example.org", ref = 7 }, order.metadata)
        order = h:grants [[set-contact $ann --email ""]]
        assert.same({ name = "Ann Lee", phone = "0123456" }, order.contact)
        assert.same({ name = "Ann Lee", ref = 7 }, order.metadata)
        h:grants("scan --event=1 " .. code)
    end)
end)

describe("an exchange to another date", function()
    it("collects or refunds only the difference", function()
        local h = house()
        h:play "sell 1 ann A1 A2 --method card"
        h:refuses("move $ann 1:A1 2:A1 1:A2 2:A2 --method cash --price 2000", { code = "CONFLICT" })
        h:grants("move $ann 1:A1 2:A1 1:A2 2:A2 --method cash --price 3000", { balance = 0 })
        assert.equal(0, h:grants("move $ann 2:A1 3:A1 --method cash", { price = 2100, balance = 0 }).refund_owed)
        assert.same({ "payment card 2000", "payment cash 1000", "refund cash 900" }, money_of(h, "$ann"))
        h:play "sell 1 bob A3 --unpaid"
        h:grants("move $bob 1:A3 2:A3 --method cash", { paid = 500, balance = 1000 })
    end)
end)

describe("the waiting list", function()
    it("keeps a name with a space, and copies it to the offer", function()
        local h = house()
        h:play [[block 1 A1..A6
            wait 1 c1 1 --name "Ann Lee" --phone "020 7946"]]
        assert.same({ name = "Ann Lee", phone = "020 7946" }, h:grants("waits 1")[1].contact)
        h:grants "unblock 1 A1"
        assert.same({ name = "Ann Lee", phone = "020 7946" }, h:grants("orders --customer c1")[1].contact)
    end)
end)

describe("guest-list and event-totals", function()
    it("report one event's share of each order", function()
        local h = house()
        h.accepts_comps = true
        h:play [[sell 1 ann A1 A2 2:A1 --method cash --name Ann
            book 1 bob A3 --unpaid --metadata '{"name":"Bob"}'
            hold 1 cy A4
            sell 1 di A5 --method comp
            admit $ann 1:A1]]
        h:grants("event-totals 1", { bookings = 3, tickets = 4, admitted = 1, paid = 2000 })
        local page = h:grants "guest-list 1 --limit 2"
        assert.same({ "Ann", 2, 1, h.now }, { page[1].name, page[1].places, page[1].admitted, page[1].admitted_at })
        assert.same({ "Bob", 1000 }, { page[2].name, page[2].balance })
        local rest = h:grants(page[3].next)
        assert.same({ 2, "held" }, { #rest, rest[1].status })
        assert.same({ page[2] }, h:grants "guest-list 1 $bob")
    end)

    it("report the answers of an order and of its tickets for that event", function()
        local h = test.house { rows = { "A: ..." }, events = { ["1"] = {}, ["2"] = {} }, policy = [[return policy {
            questions = { { "note", "string", label = "Note" },
                { "meal", "string", label = "Meal", per = "ticket" } } }]] }
        h:grants [[book 1 ann A1 A2 2:A1 --answers '{"note":"late","tickets":[{},{"meal":"fish"},{"meal":"beef"}]}']]
        local first, second = h:grants "guest-list 1"[1], h:grants "guest-list 2"[1]
        assert.same({ note = "late" }, first.answers)
        assert.same({ { seat = "A2", answers = { meal = "fish" } } }, first.answered_tickets)
        assert.same({ { seat = "A1", answers = { meal = "beef" } } }, second.answered_tickets)
    end)
end)

describe("import-booking", function()
    it("forgets a removed event's bookings", function()
        local h = test.house { rows = { "A: .." } }
        local line = "import-booking 1 ann 7 A1 --price 0 --booked-at 2021-03-04T10:00Z"
        assert.is_false(h:grants(line).already)
        assert.is_true(h:grants(line).already)
        h:grants "remove-event 1 --cancel-orders"
        h:grants { "add-event", "1", '[{"row":"A","seats":2}]' }
        assert.is_false(h:grants(line).already)
    end)
end)
