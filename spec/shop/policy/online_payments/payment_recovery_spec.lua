--- Tests what `usher.payments` does about money that it has lost sight of, after a change of the key or a restore.
local acme = require "spec.shop.support.acme_provider"

local install, check_out = acme.install, acme.check_out

local house, api, payments, calls, _

before_each(function() house, _, api, payments, calls = acme.start() end)

describe("a checkout that the provider does not know", function()
    local fetch
    before_each(function() fetch = api.fetch end)

    local function change_account(key, status)
        api.fetch = status and function() return { status = status } end or fetch
        install(nil, key)
    end

    it("is listed until the former key is back, which books or refunds what was paid", function()
        install()
        local booked, first = check_out()
        local _, second = check_out()
        local _, unpaid = check_out()
        first.status, second.status, unpaid.status = "paid", "paid", "expired"
        change_account("live_2", "missing")
        house:advance "2h"
        assert.equal(3, #house:grants "payments --missing")
        local asked = calls.fetch
        house:advance "2h"
        assert.equal(asked, calls.fetch)
        house:grants "book play bob A2"
        change_account "live_1"
        house:advance "11m"
        assert.same({}, house:grants "payments --missing")
        assert.same({ "booked", 2000 }, { acme.order_of(booked).status, second.refunds[1].amount })
    end)

    it("is kept until staff resolve it", function()
        install()
        local _, payment = check_out()
        change_account("live_2", "missing")
        house:advance "1h"
        for _ = 1, 3 do house:pass "50d" end
        assert.equal(payment.attempt, house:grants "payments --missing"[1].payment)
        house:grants("set-payment --resolved " .. payment.attempt)
        assert.same({}, house:grants "payments --missing")
    end)

    it("is no longer listed after the change from a test key to a live one", function()
        install(nil, "test_1")
        check_out()
        change_account("test_2", "missing")
        house:advance "1h"
        assert.equal(1, #house:grants "payments --missing")
        change_account("live_1", "missing")
        house:advance "11m"
        assert.same({}, house:grants "payments --missing")
    end)
end)

describe("after a restore,", function()
    local function reconcile(options)
        options.from, options.to = 0, house.now + 1
        return assert(house:node_command("acme-reconcile", options))
    end

    --- Adds a payment whose attempt this installation has started and lost.
    local function lose(id, own)
        payments[id] = { id = id, status = "paid", amount = 2000, refunds = {}, chargebacks = {},
            attempt = own.attempt:sub(1, -5) .. id:upper():sub(1, 4) }
        return payments[id]
    end

    before_each(function() install() end)

    it("a payment is recorded whose attempt has lost its checkout", function()
        local order = acme.hold()
        local attempt = house:grants("start-payment --provider acme " .. order).payment
        payments.late = { status = "paid", amount = 2000, attempt = attempt, refunds = {}, chargebacks = {} }
        local result = reconcile { record = true }
        assert.same({ {}, order }, { result.differences, result.recorded[1].order })
        assert.equal("booked", acme.order_of(order).status)
    end)

    it("only this installation's lost payments are refunded, each once and without what has gone back", function()
        local _, own = acme.buy()
        local whole, partly, disputed = lose("aaaa", own), lose("bbbb", own), lose("cccc", own)
        local foreign, old = lose("dddd", own), lose("eeee", own)
        foreign.attempt, old.attempt = "P" .. ("Z"):rep(25), "P" .. ("0"):rep(21)
        partly.refunds[1] = { reference = "re_staff", amount = 500, status = "made" }
        disputed.chargebacks[1] = { reference = "dp", amount = 2000, status = "pending" }
        whole.refund_status = "pending"
        for _ = 1, 2 do reconcile { refund = true } end
        assert.same({ 1, 1500, 2 }, { #whole.refunds, partly.refunds[2].amount, calls.refund })
        assert.same({ {}, {}, {}, {} }, { own.refunds, foreign.refunds, old.refunds, disputed.refunds })
    end)

    it("a lost payment for an existing booking is not refunded", function()
        local _, own = acme.buy()
        local order, payment, list = house:grants "book play bob A8 --unpaid".order, lose("aaaa", own), api.list
        function api.list()
            local listed = list()
            for _, one in ipairs(listed) do one.description = one.reference == "aaaa" and "Tickets " .. order or nil end
            return listed
        end
        house:grants((reconcile { refund = true }.differences[1].what_to_do:match "`(.*)`"))
        assert.same({ {}, {}, 0 }, { payment.refunds, acme.reconcile(), acme.order_of(order).balance })
    end)

    it("a job reports a lost checkout that is paid after `reconcile --refund`", function()
        local _, own = acme.buy()
        reconcile { refund = true }
        lose("aaaa", own)
        house:advance "61m"
        assert.matches("aaaa has no order", house:grants "jobs list acme/poll"[1].error)
        reconcile { refund = true }
        house:advance "11m"
        assert.same({}, house:jobs())
    end)

    it("a booking is listed while its lost refund is pending, and cancelling it refunds nothing twice", function()
        local order, payment = acme.buy()
        payment.refunds[1] = { reference = "re_lost", amount = 2000, status = "pending",
            key = ("%s-%d7"):format(order, house.now - 1) }
        local row = acme.reconcile()[1]
        assert.same({ "refunded but booked", order }, { row.difference, row.order })
        house:grants("cancel " .. order)
        house:advance "5m"
        payment.refunds[1].status = "made"
        house:advance "10m"
        assert.same({ 1, 0, {} }, { #payment.refunds, acme.order_of(order).refund_owed or 0, acme.reconcile() })
    end)

    it("a booking is not listed for a refund that the ledger has asked for", function()
        local order, payment = acme.buy()
        house:grants(("refund %s 700 --owed --reference re_136"):format(order))
        house:run_jobs()
        assert.same({ 1, 700, {} }, { #payment.refunds, acme.order_of(order).balance, acme.reconcile() })
    end)
end)
