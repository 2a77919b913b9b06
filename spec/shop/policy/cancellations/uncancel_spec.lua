--- `uncancel` takes back the cancellation of a whole booking.
local priced = require "spec.shop.support.priced_house"

local h
before_each(function()
    h = priced.new()
    h.accepts_comps = true
end)

--- Returns all that a cancellation and its undo must leave as it was.
local function standing()
    local order, lines, codes = h:grants "order $o", {}, {}
    for _, line in ipairs(h:grants "bill $o".lines) do
        local key = ("%s %s %s %s"):format(line.kind, line.text, line.seat, line.kept)
        lines[key] = (lines[key] or 0) + line.gross
        if lines[key] == 0 then lines[key] = nil end
    end
    for _, code in ipairs(h:grants "codes") do codes[code.code] = code end
    return { order.status, order.price, order.paid, order.balance, order.refund_owed or 0, order.refunds, order.lines,
        lines, codes, order.seats[1] and h:grants "tickets $o".tickets }
end

local function comes_back(cancellation)
    local before = standing()
    h:grants(cancellation or "cancel $o")
    h:grants("order $o", { status = "cancelled" })
    h:grants "uncancel $o"
    assert.same(before, standing())
end

describe("a booking comes back as it was", function()
    for name, sale in pairs {
        ["paid by card"] = "o = sell show-1 ann A1 A2=child FLOOR*2 --method card",
        ["unpaid"] = "o = sell show-1 ann A1 --unpaid",
        ["paid outside Usher"] = "o = book show-1 ann A1 show-2:A1",
        ["given away"] = "o = sell show-1 ann A1 --method comp",
        ["with a voucher"] = "set-code X voucher --amount 500\no = sell show-1 ann A1 --code X --method cash",
        ["with a pass"] = "set-code X pass --uses 2\no = sell show-1 ann A1 A2 --code X --method cash",
        ["with a gift card"] = "set-code X gift-card --amount 900\no = sell show-1 ann A1 --code X --method cash",
        ["after a partial refund"] = "o = sell show-1 ann A1 A2 --method card\ncancel $o A2\nrefund $o",
        ["with only items"] = [[set-item tea '{"name":"Tea","price":300,"currency":"EUR"}']]
            .. "\no = sell-items ann tea --method cash",
    } do
        it(name .. ", also twice", function()
            h:play(sale)
            comes_back()
            comes_back()
        end)
    end

    it("after a cancellation by self-service, without its fee", function()
        h:install("usher:self-service", { cancel_fee = 200 })
        h:play "o = sell show-1 ann A1 A2 --method card"
        comes_back "cancel-tickets $o all"
    end)

    it("as a subscription", function()
        h:install "usher:subscriptions"
        h:play "set-series all All default=70 show-1 show-2\no = sell-subscription all A1 --method card"
        local card = h:grants "subscription $o".card
        comes_back()
        assert.same(card, h:grants "subscription $o".card)
    end)

    for _, payment in ipairs { "--method card", "--unpaid", "" } do
        it("without the terms' fee for cancelling, but with that for a change: " .. payment, function()
            h:deploy [[return policy { return_fee = function(_, ask) return ask.verb == "move" and 100 or 1500 end }]]
            h:play(("o = book show-1 ann A1 A2 %s\nmove $o A1 A3"):format(payment))
            comes_back()
        end)
    end

    it("without a wrapper's fee", function()
        h:deploy [[return policy { wrappers = { cancel = function(tx, req, proceed)
            tx:add_line(req.order, { text = "Handling", amount = 500, refundable = false })
            return proceed(req)
        end } }]]
        h:play "o = sell show-1 ann A1 --method card"
        comes_back()
    end)
end)

describe("the tickets of an order with an extra come back as they were", function()
    before_each(function()
        h:install "usher:extras"
        h:play [[set-extra dated Supper 2800 EUR
            set-item tea '{"name":"Tea","price":300,"currency":"EUR"}']]
    end)

    local function tickets_come_back(cancellation)
        local before, items = standing(), h:grants "order $o".items
        h:grants(cancellation)
        assert.same({}, h:grants "order $o".seats)
        h:grants "uncancel $o"
        assert.same(before, standing())
        assert.same(items, h:grants "order $o".items)
    end

    for name, sale in pairs {
        ["paid by card"] = "o = sell show-1 ann A1 FLOOR*2=child --method card\nadd-items $o tea --method card",
        ["unpaid"] = "o = hold show-1 ann A1 FLOOR*2=child\nadd-items $o tea\nconfirm $o --unpaid",
        ["paid outside Usher"] = "o = hold show-1 ann A1 FLOOR*2=child\nadd-items $o tea\nconfirm $o",
        ["given away"] = "o = sell show-1 ann A1 FLOOR*2=child --method comp\nadd-items $o tea --method cash",
        ["with a voucher"] = "set-code X voucher --amount 500\n"
            .. "o = sell show-1 ann A1 FLOOR*2=child --code X --method cash\nadd-items $o tea --method cash",
        ["with a pass"] = "set-code X pass --uses 3\n"
            .. "o = sell show-1 ann A1 FLOOR*2=child --code X --method cash\nadd-items $o tea --method cash",
        ["with a gift card"] = "set-code X gift-card --amount 900\n"
            .. "o = sell show-1 ann A1 FLOOR*2=child --code X --method cash\nadd-items $o tea --method cash",
    } do
        it(name .. ", also twice", function()
            h:play(sale)
            tickets_come_back "cancel $o A1 FLOOR*2=child"
            tickets_come_back "cancel $o A1 FLOOR*2=child"
        end)
    end

    it("with a mail, after one that has said what stays", function()
        h:install "usher:mail"
        h:play("o = sell show-1 guest-" .. ("a"):rep(32) .. " A1 --method card --email ann@example.org")
        local texts = {}
        for i, line in ipairs { "add-items $o tea --method card", "cancel $o A1", "uncancel $o" } do
            h:grants(line)
            h:advance "20m"
            texts[i] = table.remove(h:sent_mail()).text
        end
        assert.matches("no longer valid.*rest of your order remains valid:%s+1 × Tea.*/orders/", texts[2])
        assert.matches(h:grants "tickets $o".tickets[1].code:sub(1, 5), texts[3], 1, true)
    end)

    it("at two events", function()
        h:play "o = sell show-1 ann A1 show-2:A1 A2 --method card\nadd-items $o tea --method card"
        tickets_come_back "cancel $o show-1:A1 show-2:A1 show-1:A2"
    end)

    it("without the fees of the terms or of self-service", function()
        h:install("usher:self-service", { cancel_fee = 200 })
        h:play "o = sell show-1 ann A1 A2 --method card\nadd-items $o tea --method card"
        tickets_come_back "cancel-tickets $o all"
        h:deploy "return policy { return_fee = function() return 1500 end }"
        h:play "o = sell show-2 ann A1 A2 --method card\nadd-items $o tea --method card"
        tickets_come_back "cancel $o A1 A2"
    end)

    it("with a member's discount", function()
        h:install "usher:members"
        h:play [[set-item membership '{"name":"Friend","price":5000,"currency":"EUR"}'
            o = hold show-1 ann A1 A2 A3
            add-membership $o
            confirm $o --method card]]
        tickets_come_back "cancel $o A1 A2 A3"
    end)

    for name, other in pairs { ["and the order with it"] = "order $o", ["beside one that has stayed"] =
        "add-items $o tea --method card" } do
        it("with an extra that has ended with them, " .. name, function()
            h:play "set-extra dated Pizza 900 EUR --shop tickets\no = hold show-1 ann A1 A2"
            h:play("add-extra $o pizza --event show-1\nconfirm $o --method card\n" .. other)
            local before = standing()
            h:play "cancel $o A1 A2"
            assert.not_matches("Pizza", require("usher.test").json.encode(
                h:grants "order $o".status == "booked" and h:grants "order $o".items or {}))
            h:play "uncancel $o"
            local after = standing()
            for _, one in ipairs { before, after } do
                table.sort(one[7], function(a, b) return (a.text or "") < (b.text or "") end)
            end
            assert.same(before, after)
        end)
    end

    for name, case in pairs {
        ["a seat is taken"] = { "hold show-1 bob A2", code = "TAKEN" },
        ["the refund is paid"] = { "refund $o", reason = "refund_made" },
        ["the order has another extra"] = { "add-items $o tea", reason = "changed_since" },
        ["the event is removed"] = { "remove-event show-1", reason = "event_gone" },
    } do
        it("unless " .. name, function()
            h:play "o = sell show-1 ann A1 A2 --method card\nadd-items $o tea --method card\ncancel $o A1 A2"
            h:grants(case[1])
            h:refuses("uncancel $o", { code = case.code, reason = case.reason })
        end)
    end
end)

describe("what a booking has bought comes back as it was", function()
    before_each(function()
        h:play [[set-item card '{"name":"Gift card","price":5000,"currency":"EUR","gift_card":true}']]
    end)

    local function card() return h:grants "gift-cards $o"[1] end
    local function spend(code, seats) h:play(("p = sell show-1 bob %s --method cash --code %s"):format(seats, code)) end

    for name, use in pairs {
        ["an unspent gift card"] = function() end,
        ["a partly spent gift card"] = function(code) spend(code, "A1=child") end,
        ["a spent gift card"] = function(code) spend(code, "A1 A2 A3") end,
        ["a gift card that a manager has topped up"] = function(code)
            h:grants(("set-code %s gift-card --amount 9000 --currency EUR"):format(code))
            spend(code, "A1")
        end,
        ["a gift card that has paid for its own order"] = function(code)
            h:grants("add-seats $o show-1:A1=child --code " .. code)
        end,
    } do
        it(name .. ", also twice", function()
            h:play "o = sell show-2 ann A1 --method cash\nadd-items $o card*2 --method cash"
            use(card().code)
            local cards = h:grants "gift-cards $o"
            comes_back()
            comes_back()
            assert.same(cards, h:grants "gift-cards $o")
        end)
    end

    it("a gift card, with the refund that it has got meanwhile", function()
        h:play "o = sell-items ann card --method cash"
        local code = card().code
        spend(code, "A1=child")
        h:play "cancel $o\ncancel-orders show-1\nuncancel $o"
        assert.same({ code, 5000 - h:grants "order $p".paid }, { card().code, card().left })
    end)

    it("a gift card that a manager has given, also for a cashier", function()
        h:play "o = sell-items ann card --method comp\ncancel $o"
        h:as { staff_role = "cashier" }:grants("uncancel " .. h:grants "order $o".id)
        assert.equal(5000, card().left)
    end)

    for name, sale in pairs {
        ["an unused pass"] = function() h:play "o = sell-subscription ten --method cash" end,
        ["a pass whose card was replaced"] = function()
            h:play "o = sell-subscription ten --method cash\nreissue $o"
        end,
        ["a pass that was used before its payment was taken back"] = function()
            h:play "o = sell-subscription ten --method cash"
            spend(h:grants "codes"[1].code, "A1")
            h:play "refund $o 9000 --method card --reference re_1"
        end,
    } do
        it(name .. ", also twice", function()
            h:install "usher:subscriptions"
            h:play "set-series ten Ten 90 show-1 show-2 --uses 3 --tax 0"
            sale()
            local pass = h:grants "subscription $o".card
            comes_back()
            comes_back()
            assert.same(pass, h:grants "subscription $o".card)
        end)
    end

    it("a membership, which ends no later", function()
        h:install "usher:members"
        h:play [[set-item membership '{"name":"Friend","price":5000,"currency":"EUR"}']]
        h:play "o = sell-items ann membership --method cash"
        local before = h:records("members", "membership")
        h:advance "1d"
        comes_back()
        assert.same(before, h:records("members", "membership"))
    end)
end)

describe("uncancel", function()
    before_each(function()
        h:play "set-code X voucher --amount 500\no = sell show-1 ann A1 A2 --code X --method card\ncancel $o"
    end)

    it("refuses a booking that has lost only some tickets", function()
        h:play "uncancel $o\ncancel $o A2"
        h:refuses("uncancel $o", { reason = "already_booked" })
    end)

    for name, case in pairs {
        ["a seat is taken"] = { "hold show-1 bob A2", code = "TAKEN" },
        ["a seat is blocked"] = { "block show-1 A2", code = "TAKEN" },
        ["the refund is paid"] = { "refund $o", reason = "refund_made" },
        ["a kept fee is waived"] = { "waive-fee $o --reason kind", reason = "changed_since" },
        ["the voucher is used up"] = { "book show-1 bob A5 --code X", reason = "code_used_up" },
        ["the event is called off"] = { "cancel-orders show-1", code = "CONFLICT" },
        ["the event is removed"] = { "remove-event show-1", reason = "event_gone" },
    } do
        it("refuses when " .. name, function()
            h:grants(case[1])
            h:refuses("uncancel $o", { code = case.code, reason = case.reason })
        end)
    end

    it("refuses a hold, and a booking that the venue has cancelled", function()
        h:play "p = hold show-2 bob A1\ncancel $p\nq = book show-2 bob A2\ncancel-orders show-2"
        h:refuses("uncancel $p", { reason = "not_undoable" })
        h:refuses("uncancel $q", { reason = "not_undoable" })
    end)
end)
