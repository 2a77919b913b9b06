-- Labels: slow
--- Tests refunds and chargebacks in `usher.payments`, with a provider of a user's own.
local acme = require "spec.shop.support.acme_provider"

local install, hold, notify, buy = acme.install, acme.hold, acme.notify, acme.buy
local pass_days, order_of, dead_jobs, reconcile = acme.pass_days, acme.order_of, acme.dead_jobs, acme.reconcile

describe("a payment provider", function()
    local house, ann, payments, calls, statuses, _

    before_each(function() house, ann, _, payments, calls, statuses = acme.start() end)

    describe("with a refund on its way", function()
        local order, payment

        before_each(function()
            install()
            order, payment = buy()
            payment.refund_status = "pending"
        end)

        local function refuses_cash(amount)
            house:refuses(("refund --method cash %s %s"):format(order, amount or ""),
                { code = "CONFLICT", reason = "refund_in_progress" })
        end

        local function assert_paid_back(at_provider)
            house:advance "7h"
            local entries, total = house:grants("ledger " .. order), 0
            for _, one in ipairs(payment.refunds) do total = total + (one.status == "made" and one.amount or 0) end
            assert.same({ 0, 0, at_provider }, { entries[#entries].paid, entries[#entries].refund_owed, total })
            assert.same({}, house:grants "plugin-keys acme refunding/".keys)
        end

        it("lets nobody take the cancellation back", function()
            house:grants("cancel " .. order)
            house:refuses("uncancel " .. order, { reason = "refund_made" })
            house:run_jobs()
            house:refuses("uncancel " .. order, { reason = "refund_made" })
        end)

        it("marks it in the list of owed refunds, unlike one for staff", function()
            local cash = house:grants "book play bob A4 --method cash".id
            house:grants("cancel " .. order)
            house:grants("cancel " .. cash)
            local marked = {}
            for _, row in ipairs(house:grants "ledger --owed") do marked[row.order] = row.automatic or false end
            assert.same({ [order] = true, [cash] = false }, marked)
        end)

        it("lets nobody pay it in cash too, however long it takes", function()
            house:grants("cancel " .. order)
            house:run_jobs()
            refuses_cash()
            house:advance "30h"
            refuses_cash(1)
            payment.refunds[1].status = "made"
            notify(payment)
            assert_paid_back(2000)
        end)

        it("allows cash as soon as it has failed", function()
            house:grants("cancel " .. order)
            house:run_jobs()
            payment.refunds[1].status = "failed"
            notify(payment)
            house:grants("refund --method cash " .. order)
            assert_paid_back(0)
        end)

        it("allows cash if it fails at once", function()
            payment.refund_status = "failed"
            house:grants("cancel " .. order)
            house:run_jobs()
            house:grants("refund --method cash " .. order)
            assert_paid_back(0)
        end)

        it("allows cash once the provider has dropped it, and does not send it again", function()
            house:grants("cancel " .. order)
            house:advance "5m"
            payment.refunds = {}
            house:advance "5m"
            house:grants("refund --method cash " .. order)
            assert_paid_back(0)
            assert.equal(1, calls.refund)
        end)

        it("allows cash until it is sent, and then sends none", function()
            house:grants("cancel " .. order)
            house:grants("refund --method cash " .. order)
            assert_paid_back(0)
            assert.is_nil(calls.refund)
        end)

        it("allows no cash while its outcome is unknown, until a day after its job is dropped", function()
            statuses.refund = 503
            house:grants("cancel " .. order)
            house:run_jobs()
            refuses_cash()
            house:grants "jobs drop acme/refund"
            house:pass "25h"
            house:grants("refund --method cash " .. order)
        end)

        it("allows no cash beside one that staff have started at the provider", function()
            payment.refunds[1] = { reference = "re_by_hand", amount = 2000, status = "pending" }
            house:grants("cancel " .. order)
            house:run_jobs()
            refuses_cash()
            payment.refunds[1].status = "made"
            assert_paid_back(2000)
        end)

        it("allows cash for a further refund, and does not send that too", function()
            house:grants("goodwill --reason draught " .. order .. " 1500")
            house:run_jobs()
            house:grants("cancel " .. order)
            refuses_cash(501)
            house:grants("refund --method cash " .. order .. " 500")
            house:run_jobs()
            for _, refund in ipairs(payment.refunds) do refund.status = "made" end
            assert_paid_back(1500)
        end)
    end)

    describe("with a chargeback", function()
        local function charge_back(payment)
            payment.chargebacks[1] = { reference = "cb_1", amount = 2000, status = "made" }
            return payment.chargebacks[1]
        end

        it("marks it in the ledger, lists it for staff, and notices its reversal without a webhook", function()
            install()
            local order, payment = buy()
            local chargeback = charge_back(payment)
            notify(payment)
            notify(payment)
            local entries = house:grants("ledger " .. order)
            local last = entries[#entries]
            assert.same({ "refund", true, "cb_1" }, { last.kind, last.chargeback, last.reference })
            assert.equal(2000, house:grants "payments --disputed"[1].data.dispute.amount)
            house:grants("set-payment --resolved " .. payment.attempt, { resolved = true })
            pass_days(40)
            assert.is_true(calls.chargebacks < 250)
            chargeback.status = "failed"
            house:advance "7h"
            assert.equal(0, order_of(order).balance)
            assert.same({}, house:grants "payments --disputed")
            assert.same({}, house:jobs())
        end)

        it("lists an inquiry, and again when it takes money and when a second one follows", function()
            install()
            local _, payment = buy()
            local first = { reference = "cb_1", amount = 1000 }
            for _, status in ipairs { "pending", "made", "second" } do
                payment.chargebacks = { first, status == "second" and { reference = "cb_2", amount = 1000 } or nil }
                for _, one in ipairs(payment.chargebacks) do one.status = status == "pending" and status or "made" end
                notify(payment)
                assert.is_falsy(house:grants "payments --disputed"[1].resolved, status)
                house:grants("set-payment --resolved " .. payment.attempt)
                notify(payment)
                assert.is_true(house:grants "payments --disputed"[1].resolved)
            end
        end)

        it("reconciles one that a change of the exchange rate has made larger than the payment", function()
            install()
            local _, payment = buy()
            charge_back(payment).amount = 2130
            notify(payment)
            assert.same({}, reconcile())
        end)

        --- Returns what the ledger says that the provider holds.
        local function at_provider()
            local sum = 0
            for _, entry in ipairs(house:grants "ledger") do
                local sign = entry.method == "acme" and ({ payment = 1, refund = -1 })[entry.kind]
                sum = sum + (sign and sign * entry.amount or 0)
            end
            return sum
        end

        local function money_of(id)
            local order = order_of(id)
            return { order.paid, order.balance, order.refund_owed or 0, at_provider() }
        end

        it("records all of it after a refund in cash, and asks the buyer for both until it is reversed", function()
            install()
            local order, payment = buy()
            house:grants("goodwill --reason draught --method cash " .. order .. " 500")
            local chargeback = charge_back(payment)
            notify(payment)
            notify(payment)
            assert.same({ -500, 2000, 0, 0 }, money_of(order))
            assert.same({}, reconcile())
            house:refuses("refund --method cash " .. order .. " 1", { code = "CONFLICT" })
            chargeback.status = "failed"
            notify(payment)
            assert.same({ 1500, 0, 0, 2000 }, money_of(order))
            house:grants("cancel " .. order)
            house:advance "5m"
            assert.same({ 0, 0, 0, 500 }, money_of(order))
        end)

        it("records all of it for a cancelled order, which the buyer can then pay", function()
            install()
            local order, payment = buy()
            house:grants("cancel " .. order)
            house:grants("refund --method cash " .. order)
            charge_back(payment)
            notify(payment)
            assert.same({ -2000, 2000, 0, 0 }, money_of(order))
            house:grants("pay --method cash " .. order)
            assert.same({ 0, 0, 0, 0 }, money_of(order))
        end)

        describe("of an order that has been deleted", function()
            local order, payment

            local function totals()
                local last = table.remove(house:grants("ledger " .. order))
                return { last.paid, last.refund_owed, at_provider() }
            end

            local function reverse()
                payment.chargebacks[1].status = "failed"
                notify(payment)
                house:advance "5m"
            end

            before_each(function()
                install()
                order, payment = buy()
            end)

            for _, used in ipairs { 0, 2000 } do
                it(("records its reversal, and refunds all but the %d that were used"):format(used), function()
                    if used > 0 then house:grants("admit " .. order .. " A1") end
                    charge_back(payment)
                    notify(payment)
                    house:play(("cancel %s\ndelete %s"):format(order, order))
                    reverse()
                    notify(payment)
                    assert.same({ used, 0, used }, totals())
                    assert.equal(used == 0 and 1 or 0, #payment.refunds)
                    assert.same({ {}, {}, {} }, { reconcile(), house:grants "payments --disputed", house:jobs() })
                end)
            end

            it("leaves its reversal to `reconcile --record` if nothing else has noticed it", function()
                charge_back(payment)
                notify(payment)
                house:play(("cancel %s\ndelete %s"):format(order, order))
                payment.chargebacks[1].status = "failed"
                reconcile(true)
                assert.same({ 0, 2000, 2000 }, totals())
            end)

            it("records one that comes after the refund, and keeps the money of its reversal", function()
                house:grants("cancel " .. order)
                house:advance "5m"
                house:grants("delete " .. order)
                charge_back(payment)
                notify(payment)
                assert.same({ -2000, 0, -2000 }, totals())
                reverse()
                assert.same({ 0, 0, 0 }, totals())
                assert.same({ 1, {} }, { #payment.refunds, reconcile() })
            end)

            it("lets nobody pay in cash what is on its way after the reversal", function()
                charge_back(payment)
                notify(payment)
                house:play(("cancel %s\ndelete %s"):format(order, order))
                payment.refund_status = "pending"
                reverse()
                house:refuses("refund --method cash " .. order, { reason = "refund_in_progress" })
            end)

            it("lets staff record its reversal or the buyer's payment", function()
                house:grants("admit " .. order .. " A1")
                charge_back(payment)
                notify(payment)
                house:play(("cancel %s\ndelete %s"):format(order, order))
                local line = ("pay %s 2500 --method card --reference won"):format(order)
                assert.matches("is 2000,", house:refuses(line, { reason = "amount_changed" }).message)
                house:grants(line .. " --overpay", { paid = 2000, refund_owed = 500 })
                house:grants(line, { paid = 2000, refund_owed = 500, already = true })
                house:refuses("pay --method cash " .. order, { code = "CONFLICT" })
                house:refuses("pay --method cash NONE", { code = "NOTFOUND" })
            end)

            it("owes a refund again that bounces", function()
                house:grants("cancel " .. order)
                house:advance "5m"
                house:grants("delete " .. order)
                payment.refunds[1].status = "failed"
                notify(payment)
                house:advance "5m"
                assert.same({ { 0, 2000, 2000 }, 1 }, { totals(), #dead_jobs() })
            end)

            it("notices a reversal after more than 180 days without a webhook", function()
                charge_back(payment)
                notify(payment)
                house:play(("cancel %s\ndelete %s"):format(order, order))
                house:pass "300d"
                house:advance "7h"
                payment.chargebacks[1].status = "failed"
                house:advance "7h"
                assert.same({ { 0, 0, 0 }, 1 }, { totals(), #payment.refunds })
            end)
        end)

        it("records all of it after a refund at the provider, and a refund there after one in cash", function()
            install()
            local order, payment = buy()
            house:grants("goodwill --reason draught --method cash " .. order .. " 500")
            payment.refunds[1] = { reference = "re_1", amount = 1800, status = "made" }
            notify(payment)
            assert.same({ -300, 1800, 0, 200 }, money_of(order))
            charge_back(payment)
            notify(payment)
            assert.same({ -2300, 3800, 0, -1800 }, money_of(order))
            assert.same({}, reconcile())
        end)

        it("takes the excess from the part of a split order that got the cash", function()
            install()
            local order = hold()
            house:grants(("set-seats %s A1 A2"):format(order))
            local payment = payments["pay_" .. ann:request("POST /x/acme/pay",
                { body = { orders = { order }, amount = 4000 } }).json.payment]
            payment.status = "paid"
            notify(payment)
            house:grants(("split %s A2"):format(order))
            local entries = house:grants "ledger"
            local part = entries[#entries].order
            house:grants("goodwill --reason draught --method cash " .. part .. " 500")
            charge_back(payment).amount = 4000
            notify(payment)
            assert.same({ { 0, 2000, 0, 0 }, { -500, 2000, 0, 0 } }, { money_of(order), money_of(part) })
        end)

        it("does not record it again if staff have already done so by hand", function()
            install()
            local order, payment = buy()
            house:grants("refund " .. order .. " 2000 --reference by-hand")
            charge_back(payment)
            notify(payment)
            assert.same({ 0, 2000, 0, 0 }, money_of(order))
        end)

        it("adds the rest of one that was recorded in part", function()
            install()
            local order, payment = buy()
            house:grants("goodwill --reason draught --method cash " .. order .. " 500")
            house:grants { "refund", order, "1500", "--reference", "cb_1 chargeback" }
            charge_back(payment)
            assert.same({}, reconcile(true))
            notify(payment)
            assert.same({ -500, 2000, 0, 0 }, money_of(order))
        end)

        it("asks again soon, because the reversal's webhook can overtake that of the chargeback", function()
            install()
            house:run_timers()
            local order, payment = buy()
            local chargeback = charge_back(payment)
            notify(payment)
            chargeback.status = "failed"
            house:pass "1m"
            house:run_jobs()
            assert.equal(0, order_of(order).balance)
            assert.same({}, house:grants "payments --disputed")
        end)

        local function buy_and_fail_refund()
            install()
            local order, payment = buy()
            payment.refund_status = "pending"
            house:grants("cancel " .. order)
            house:advance "1m"
            payment.refunds[1].status, payment.refund_status = "failed", nil
            return order, payment
        end

        it("owes nothing if it made a refund fail, and refunds after the dispute is won", function()
            local order, payment = buy_and_fail_refund()
            local chargeback = charge_back(payment)
            house:advance "5m"
            assert.same({}, dead_jobs())
            house:refuses("refund --method cash " .. order, { code = "CONFLICT" })
            chargeback.status = "failed"
            notify(payment)
            house:advance "5m"
            assert.same({ 2, "made" }, { #payment.refunds, payment.refunds[2].status })
            assert.equal(0, order_of(order).refund_owed)
        end)

        it("sends no refund again while an inquiry is open, and refunds after it is closed", function()
            local order, payment = buy_and_fail_refund()
            charge_back(payment).status = "pending"
            house:advance "2h"
            assert.same({ 1, {} }, { #payment.refunds, dead_jobs() })
            payment.chargebacks[1].status = "failed"
            house:advance "2h"
            assert.equal(0, order_of(order).refund_owed)
        end)

        it("owes nothing if a partial refund bounces after the bank has taken the whole amount", function()
            install()
            local order, payment = buy()
            payment.refunds[1] = { reference = "re_1", amount = 700, status = "made" }
            charge_back(payment)
            notify(payment)
            house:grants("cancel " .. order)
            payment.refunds[1].status = "failed"
            notify(payment)
            house:advance "5m"
            assert.same({ 1, 0 }, { #payment.refunds, order_of(order).refund_owed })
            assert.same({}, reconcile())
        end)

        it("refunds an undisputed payment although the key cannot read chargebacks", function()
            install()
            local order, payment = buy()
            local disputed_order, disputed = buy()
            statuses.chargebacks = 403
            charge_back(disputed)
            house:grants("cancel " .. order)
            house:grants("cancel " .. disputed_order)
            house:advance "1m"
            assert.same({ 1, 0 }, { #payment.refunds, #disputed.refunds })
        end)
    end)
end)
