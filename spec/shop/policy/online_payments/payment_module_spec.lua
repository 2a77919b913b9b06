-- Labels: slow
--- Tests `usher.payments` with a provider of a user's own.
--- spec/shop/functional/online_payments/payment_providers_spec.lua tests the plugins stripe and mollie.
local acme = require "spec.shop.support.acme_provider"

local MINUTE, HOUR, DAY = 60000, 3600000, 86400000

local start_play_in, install, hold, pay = acme.start_play_in, acme.install, acme.hold, acme.pay
local check_out, notify, buy, pass_days = acme.check_out, acme.notify, acme.buy, acme.pass_days
local attempt_of, order_of, dead_jobs, shop_method = acme.attempt_of, acme.order_of, acme.dead_jobs, acme.shop_method
local reconcile = acme.reconcile

describe("a payment provider", function()
    local house, ann, api, payments, calls, statuses

    before_each(function() house, ann, api, payments, calls, statuses = acme.start() end)

    it("reports a payment that has another amount or currency at the provider, or is missing there", function()
        install()
        local _, payment = buy()
        local listed = api.list()[1]
        local function difference(list)
            api.list = function() return list end
            local rows = reconcile()
            assert.same({ 1, payment.attempt }, { #rows, rows[1].payment })
            return { rows[1].difference, rows[1].at_provider, rows[1].in_ledger }
        end
        listed.amount = 1500
        assert.same({ "different amount", 1500, 2000 }, difference { listed })
        listed.currency = "CHF"
        assert.same({ "different currency", 1500, 2000 }, difference { listed })
        assert.same({ "not at the provider", 0, 2000 }, difference {})
    end)

    it("records a chargeback within a day although no webhook arrives", function()
        install()
        house:run_timers()
        local order, payment = buy()
        payment.chargebacks[1] = { reference = "cb_1", amount = 2000, status = "made" }
        pass_days(1.25)
        assert.equal(2000, order_of(order).balance)
    end)

    it("makes a refund whose ledger entry has the number of one from before a restore", function()
        install()
        local order, payment = buy()
        house:grants(("refund %s 500 --reference re_old"):format(order))
        house:grants(("refund %s 700 --owed --reference re_48"):format(order))
        local entries = house:grants("ledger " .. order)
        payment.refunds[1] = { reference = "re_old", amount = 500, status = "made",
            key = ("%s-%d"):format(order, entries[#entries].entry) }
        house:run_jobs()
        assert.same({ 2, 0 }, { #payment.refunds, order_of(order).refund_owed or 0 })
    end)

    it("gives a paid attempt the address of its order in the shop, in place of the checkout's", function()
        install()
        local order, payment = buy()
        local site = payment.checkout.return_url:match "^https?://[^/]+"
        local expected = { url = ("%s/?payment=%s&provider=acme"):format(site, payment.attempt), test = false }
        assert.same(expected, attempt_of(payment).data)
        assert.same(expected, house:grants("payments " .. order)[1].data)
        assert.same(expected, house:grants("set-payment " .. payment.attempt).data)
        house:grants { "set-payment", payment.attempt, "--data", '{"_site":null}' } -- As version 0.4.0 stored it.
        assert.equal(expected.url, site .. attempt_of(payment).data.url)
    end)

    describe("with a slow method", function()
        it("holds the seats no longer than until the event starts, also after the event has moved", function()
            install()
            local start = start_play_in(2 * DAY)
            local order, payment = check_out()
            payment.expires_at = house.now + 14 * DAY
            notify(payment)
            assert.equal(start, order_of(order).expires_at)
            start = start_play_in(DAY)
            assert.equal(start, order_of(order).expires_at)
            start = start_play_in(3 * DAY)
            assert.equal(start, order_of(order).expires_at)
            start_play_in(-DAY)
            assert.equal(house.now + 30 * MINUTE, order_of(order).expires_at)
            house:pass "31m"
            assert.equal("expired", order_of(order).status)
        end)

        it("does not keep money for an event that has been removed", function()
            install()
            local _, payment = check_out()
            house:pass "1h"
            house:grants "remove-event play"
            payment.status = "paid"
            assert.equal(200, notify(payment))
            assert.not_equal("paid", attempt_of(payment).status)
            assert.truthy(attempt_of(payment).received)
        end)

        it("gives a buyer at the last minute time to pay, but not beyond the event's end", function()
            install 'ttl = function() return "1d" end'
            local start = start_play_in(5 * MINUTE)
            local expires_at = order_of((check_out())).expires_at
            assert.is_true(expires_at >= house.now + 30 * MINUTE and expires_at <= start + 90 * MINUTE)
            house:at(start + 70 * MINUTE)
            assert.equal(start + 90 * MINUTE, order_of((check_out())).expires_at)
        end)

        it("keeps the seats while a debit is processed, and returns money that arrives after the event", function()
            install()
            start_play_in(2 * DAY)
            local order, payment = check_out()
            payment.processing = true
            pass_days(1)
            assert.equal("held", order_of(order).status)
            local seen = ann:request("GET /x/acme/status/" .. payment.attempt).json
            assert.same({ true }, { seen.processing, seen.url })
            assert.equal(order_of(order).expires_at, seen.held_until)
            pass_days(2)
            assert.equal(0, ann:request("GET /x/acme/status/" .. payment.attempt).json.held_until)
            payment.status = "paid"
            house:advance "7h"
            assert.equal("returned", attempt_of(payment).status)
            assert.equal(2000, payment.refunds[1].amount)
        end)

        it("starts no payment for a hold whose event is over, but takes the balance of a booking", function()
            local held, booked = hold(), house:grants "book play bob A8 --unpaid".order
            start_play_in(-DAY)
            house:refuses("start-payment --provider bank " .. held, { code = "EXPIRED" })
            local attempt = house:grants("start-payment --provider bank " .. booked).payment
            house:grants("settle " .. attempt .. " 2000 EUR", { status = "paid" })
        end)

        it("allows it only if the venue does and there is time", function()
            install 'slow_for = "14d"'
            local order, payment = check_out()
            assert.is_false(payment.checkout.allow_slow)
            payment.expires_at = house.now + 14 * DAY
            notify(payment)
            assert.equal(house.now + HOUR, order_of(order).expires_at)
            install('slow_for = "14d"', nil, { slow_methods = true })
            assert.is_true(select(2, check_out()).checkout.allow_slow)
            start_play_in(13 * DAY)
            assert.is_false(select(2, check_out()).checkout.allow_slow)
        end)

        it("takes no duration without a unit", function()
            assert.error_matches(function() install "slow_for = 1000" end, "slow_for must be a duration")
            install "ttl = function() return 1000 end"
            assert.matches("the result of ttl must be a duration", pay(hold()).error)
        end)

        it("starts no attempt at a provider that is always slow if the event is too near", function()
            install 'slow = true, ttl = function() return "7d" end'
            assert.equal(7 * DAY, shop_method().lead_ms)
            check_out()
            start_play_in(6 * DAY)
            local order = hold()
            assert.equal("DENIED", pay(order).json.code)
            assert.same({}, house:grants("payments " .. order))
        end)
    end)

    describe("in test mode", function()
        it("is shown in the shop from the start, and marks its payments, until the key changes", function()
            install(nil, "sk_test_1")
            house:run_timers()
            assert.is_true(shop_method().test)
            local _, trial = buy()
            install(nil, "sk_live_test_1")
            house:run_timers()
            assert.is_nil(shop_method().test)
            buy()
            local listed = house:grants "payments --test"
            assert.same({ 1, trial.attempt }, { #listed, listed[1].payment })
        end)

        it("is also known from the provider's response", function()
            install()
            local start = api.start
            api.start = function(given) return { reference = start(given).reference, test = true } end
            buy()
            house:advance "1h"
            assert.is_true(shop_method().test)
        end)

        it("leaves no attempt, refund or difference behind after the change to a live key", function()
            install(nil, "test_1")
            local order = buy()
            local _, open = check_out()
            install(nil, "live_1")
            for id in pairs(payments) do payments[id] = nil end
            acme.fail_with { fetch = 404, refunds = 404, refund = 404, chargebacks = 404 }
            house:grants("cancel " .. order)
            house:advance "2m"
            assert.equal("expired", attempt_of(open).status)
            assert.equal(0, order_of(order).refund_owed)
            assert.same({}, house:jobs())
            assert.same({}, reconcile())
        end)

        it("ends an attempt that a working provider cannot find, but not during an outage", function()
            install()
            local _, payment = check_out()
            acme.fail_with { fetch = 503, ping = 503 }
            house:advance "2h"
            assert.equal("open", attempt_of(payment).status)
            acme.fail_with { fetch = 404 }
            house:advance "11m"
            assert.equal("expired", attempt_of(payment).status)
        end)

        it("keeps a live attempt that a test key cannot find", function()
            install()
            local order, payment = check_out()
            install(nil, "test_1")
            payment.status = "missing"
            house:advance "2h"
            install()
            payment.status = "paid"
            house:advance "11m"
            assert.equal("booked", order_of(order).status)
        end)
    end)

    describe("that is asked again", function()
        it("is asked less often about an old checkout, and in the end no more", function()
            install()
            local _, payment = check_out()
            pass_days(40)
            assert.is_true(calls.fetch < 250, calls.fetch)
            pass_days(61)
            assert.equal("expired", attempt_of(payment).status)
            assert.same({}, house:jobs())
        end)

        it("is asked just before the hold ends", function()
            install()
            local order, payment = check_out()
            house:advance "28m"
            payment.status = "paid"
            house:advance "90s"
            assert.equal("booked", order_of(order).status)
        end)

        it("is asked less often about an old refund, whose webhook records it at once", function()
            install()
            local order, payment = buy()
            payment.refund_status = "pending"
            house:grants("cancel " .. order)
            pass_days(5)
            assert.is_true(calls.refunds < 70, calls.refunds)
            payment.refunds[1].status = "made"
            notify(payment)
            assert.equal(0, order_of(order).refund_owed)
            house:advance "7h"
            assert.same({ 1, 0 }, { #payment.refunds, #house:jobs() })
        end)

        it("starts a checkout after a 429, but is not asked twice for each buyer during an outage", function()
            install()
            statuses.start = { 429 }
            check_out()
            statuses.start = 503
            assert.equal(503, pay(hold()).status)
            calls.start = 0
            assert.same({ 503, 1 }, { pay(hold()).status, calls.start })
        end)

        it("is not asked again about a refund that it refuses", function()
            install()
            local order = buy()
            api.refund = function() return nil, "this method has no refunds" end
            house:grants("cancel " .. order)
            house:advance "1h"
            assert.same({ 1, 2000 }, { calls.refund, order_of(order).refund_owed })
            assert.matches("this method has no refunds", dead_jobs()[1].error)
        end)

        it("is asked for hours about a refund that raises errors, and for days during an outage", function()
            install()
            house:grants("cancel " .. buy())
            acme.fail_with { refund = 503, refunds = 503 }
            pass_days(2)
            assert.same({}, dead_jobs())
            acme.fail_with {}
            house:advance "11m"
            house:grants("cancel " .. buy())
            acme.fail_with { refund = 422 }
            house:advance "12h"
            assert.same({ 1, 1 }, { #dead_jobs(), #house:jobs() })
        end)
    end)

    it("reports a payment that this installation has lost, but not that of another installation", function()
        install()
        local _, own = buy()
        local function add(id, attempt)
            payments[id] = { status = "paid", amount = 2000, attempt = attempt, refunds = {}, chargebacks = {} }
        end
        add("lost", own.attempt:sub(1, -5) .. "0000")
        add("old", "P" .. ("0"):rep(21))
        add("other", "P" .. ("Z"):rep(#own.attempt - 1))
        local rows = reconcile(true)
        assert.same({ 2, "lost", "old" }, { #rows, rows[1].reference, rows[2].reference })
    end)

    it("does not report a payment whose order is retired", function()
        install()
        local _, own = buy()
        payments.retired = { status = "paid", amount = 2000, attempt = own.attempt:sub(1, -5) .. "0000", refunds = {},
            chargebacks = {} }
        assert.equal(1, #reconcile())
        house:pass "1m"
        local plan = house:grants { "retire-plan", os.date("!%Y-%m-%dT%H:%M:%SZ", house.now // 1000) }
        plan.file, plan.last_entry = "past.db", 0
        house:grants { "retire-step", require("usher.house.core").json.encode(plan), "--finish" }
        assert.same({}, reconcile())
    end)

    describe("with a capture step", function()
        before_each(function() install 'capture = by_reference "capture"' end)

        it("captures and books", function()
            local order, payment = check_out()
            payment.status = "authorized"
            assert.equal(200, notify(payment))
            assert.same({ "paid", "booked" }, { payment.status, order_of(order).status })
        end)

        it("charges no buyer who has cancelled", function()
            for _, is_authorized_first in ipairs { true, false } do
                local _, payment = check_out()
                if is_authorized_first then payment.status = "authorized" end
                assert.equal("failed", ann:request("POST /x/acme/cancel/" .. payment.attempt).json.status)
                payment.status, payment.cancelled = "authorized", nil
                house:advance "5m"
                assert.same({ true }, { payment.cancelled, calls.capture })
            end
        end)

        it("charges no buyer whose seats are gone, or whose amount is wrong", function()
            local _, late = check_out()
            house:pass "1h"
            house:grants "book play bob A1"
            local _, short = check_out()
            late.status, short.status, short.amount = "authorized", "authorized", 1999
            house:advance "2m"
            assert.same({ true, true }, { late.cancelled, short.cancelled, calls.capture })
            assert.equal("failed", attempt_of(late).status)
        end)
    end)
end)
