-- Labels: slow
--- Tests how `usher.payments` keeps within a provider's rate limit.
local acme = require "spec.shop.support.acme_provider"

local MINUTE = 60000

local iso, install, hold, pay = acme.iso, acme.install, acme.hold, acme.pay
local check_out, notify, buy = acme.check_out, acme.notify, acme.buy

describe("a payment provider", function()
    local house, ann, api, calls, statuses, _

    before_each(function() house, ann, api, _, calls, statuses = acme.start() end)

    describe("with a rate limit", function()
        local function rush(count)
            house:grants { "add-event", "rush", '[{"row":"R","seats":200}]', "--currency", "EUR" }
            local orders = {}
            for i = 1, count do
                orders[i] = house:grants("hold rush ann R" .. i .. " --ttl 10s").order
                house:grants("set-contact --name Ann --email ann@example.org " .. orders[i])
                house:as { name = "plugin:acme", access = "client" }:grants { "start-payment", orders[i],
                    "--provider", "acme", "--checkout", "--ttl", "30m", "--rate", "1" }
            end
            return orders
        end

        before_each(function() install 'checkouts_per_second = 1,' end)

        it("lets a buyer wait for a turn, with the hold, and with the same attempt", function()
            local order = rush(60)[60]
            local response = pay(order)
            assert.same({ 429, "payment_turn" }, { response.status, response.json.reason })
            assert.is_near(60000, response.json.retry_ms, 3000)
            house:pass(response.json.retry_ms .. "ms")
            assert.is_nil(calls.start)
            response = pay(order)
            assert.same({ 200, 1, 1 }, { response.status, calls.start, #house:grants("payments " .. order) })
            assert.is_near(house.now + 30 * MINUTE, response.json.expires_at, 3000)
        end)

        it("gives the turn of a cancelled payment to the next buyer", function()
            local orders = rush(60)
            local function cancel(order)
                ann:request("POST /x/acme/cancel/" .. house:grants("latest-payment " .. order).payment)
            end
            cancel(orders[20])
            cancel(orders[20])
            for i = 31, 60 do cancel(orders[i]) end
            assert.is_near(20000, pay(hold()).json.retry_ms + 2500, 100)
            assert.is_near(31580, pay(hold()).json.retry_ms + 2500, 100)
            assert.is_near(32630, pay(hold()).json.retry_ms + 2500, 100)
            house:pass "40s"
            assert.is_nil(house:grants("payment --checkout " .. pay(hold()).json.payment).checkout.is_busy)
        end)

        it("puts off polls and refunds while buyers wait, but notices a payment whose buyer does not return", function()
            local refunded, refunded_payment = buy()
            local _, silent = check_out()
            local order, payment = check_out()
            rush(150)
            house:grants("cancel " .. refunded)
            payment.status, calls.fetch = "paid", 0
            assert.same({ 200, 0 }, { notify(payment), calls.fetch })
            house:advance "2m"
            house:grants("order " .. order, { status = "booked" })
            assert.same({ 1, 0 }, { calls.fetch, #refunded_payment.refunds })
            silent.status = "paid"
            house:advance "15m"
            assert.equal(1, #refunded_payment.refunds)
            house:grants("payment " .. silent.attempt, { status = "paid" })
        end)

        local function come_back(payment) return house:request("GET /x/acme/return/" .. payment.attempt).status end

        it("spaces out the questions about buyers who return together", function()
            local bought, asked_at, fetch = {}, {}, api.fetch
            for i = 1, 4 do bought[i] = select(2, check_out()) end
            function api.fetch(id)
                asked_at[#asked_at + 1] = house.now
                return fetch(id)
            end
            for i, payment in ipairs(bought) do
                payment.status = "paid"
                assert.equal(303, come_back(payment))
                house:grants("payment " .. payment.attempt, { status = "paid" })
                assert.is_true(i == 1 or asked_at[i] - asked_at[i - 1] >= 1000)
            end
        end)

        it("asks later about a buyer whose return finds no turn, or a provider that fails", function()
            local unlucky, unlucky_payment = check_out()
            local crowded, crowded_payment = check_out()
            rush(60)
            unlucky_payment.status, crowded_payment.status, statuses.fetch = "paid", "paid", { 429 }
            assert.equal(303, come_back(unlucky_payment))
            for _ = 1, 9 do
                house:as { name = "plugin:acme", access = "client" }
                    :grants("set-payment --rate 1 --within 1m " .. crowded_payment.attempt)
            end
            assert.same({ 303, 1 }, { come_back(crowded_payment), calls.fetch })
            house:advance "20s"
            for _, id in ipairs { unlucky, crowded } do house:grants("order " .. id, { status = "booked" }) end
            assert.equal(3, calls.fetch)
            local _, rejection = house:run("set-payment --rate 1 --within 1m " .. crowded_payment.attempt)
            assert.equal("NOPERM", rejection.code)
        end)

        it("keeps a buyer waiting while the provider responds with 429, and counts the extra request", function()
            install [[checkouts_per_second = 1, start = function(ctx)
                local response = require("usher.payments").send(ctx, http, { url = "https://acme.example/open" })
                assert(response.status == 200, "Acme has refused")
                return { reference = "r" .. ctx.now(), url = "https://acme.example/page" }
            end,]]
            local order = hold()
            statuses.open = 429
            house:fake_http("https://acme.example/open", function() return { status = statuses.open } end)
            local response = pay(order)
            assert.same({ 429, "payment_turn" }, { response.status, response.json.reason })
            house:pass(response.json.retry_ms .. "ms")
            statuses.open = 200
            assert.same({ 200, 1 }, { pay(order).status, #house:grants("payments " .. order) })
            local before = house.now
            assert.equal(200, pay(hold()).status)
            assert.is_true(house.now - before >= 1000)
        end)

        it("takes a new turn to repeat a question after a 429", function()
            install [[checkouts_per_second = 1, fetch = function(ctx)
                local response = require("usher.payments").send(ctx, http, { url = "https://acme.example/state" })
                assert(response.status == 200, "Acme has refused")
                return { status = "paid", amount = 2000, currency = "EUR" }
            end,]]
            local asked_at, order, payment = {}, check_out()
            house:fake_http("https://acme.example/state", function()
                asked_at[#asked_at + 1] = house.now
                return { status = #asked_at == 1 and 429 or 200 }
            end)
            assert.equal(303, come_back(payment))
            house:grants("order " .. order, { status = "booked" })
            assert.is_true(asked_at[2] - asked_at[1] >= 1000)
        end)

        it("lets the shop repeat a checkout that a change of leader has interrupted", function()
            house:fake_command("set-payment", function() return nil, "there is no leader", "NOQUORUM" end)
            local response = pay(hold())
            assert.same({ 503, "NOQUORUM" }, { response.status, response.json.code })
        end)

        it("slows down a waiting room", function()
            house:deploy(([[return policy { price = function() return 2000 end, waiting_room = { rate = 6000,
                opens = function(event) return event.id == "hit" and %q or nil end } }]]):format(iso(house.now + 5000)))
            house:grants { "add-event", "hit", '[{"row":"H","seats":900}]' }
            for i = 1, 100 do house:as { guest = "fan" .. i }:grants("join hit fan" .. i) end
            rush(40)
            for _ = 1, 10 do house:pass "1s" end
            local called = house:grants "waiting-room hit".called
            assert.is_true(called > 0 and called < 20, called)
            for _ = 1, 35 do house:pass "1s" end
            house:grants("waiting-room hit", { called = 100 })
        end)
    end)
end)
