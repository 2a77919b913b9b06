-- Labels: slow
-- Long form: USHER_FULL_RUSH=1
--- Tests on a real node that a rush and an idle shop both stay within a provider's limits.
local json = require "cjson"
local payments = require "spec.shop.support.payments"
local process = require "spec.support.process"

-- USHER_FULL_RUSH=1 uses the limit of Mollie's example, which takes half a minute.
local BUYERS, PER_SECOND = 200, 50
if os.getenv "USHER_FULL_RUSH" then BUYERS, PER_SECOND = 600, 20 end

local function requests_to(shop, path)
    local count = 0
    for _, request in ipairs(shop:fake("get", "requests")) do
        if request.path:find(path, 1, true) then count = count + 1 end
    end
    return count
end

it("every buyer of a rush gets a checkout at Mollie, which has announced no limit before", function()
    local shop = payments.shop("mollie", "1h", { web = 'proxies = { "127.0.0.1" }' })
    finally(function() shop:close() end)
    local c = shop.c
    c:must(1, "add-event", "rush", "A 1-" .. BUYERS, "--currency", "EUR")
    shop:fake("configure", { perSecond = PER_SECOND, burst = 60, latencyMs = 300 })
    local status, out, err = process.run({ "node", "spec/shop/support/payments/rush.mjs", shop.web_port, "mollie",
        tostring(BUYERS) }, { seconds = 240 })
    assert.equal(0, status, err)
    assert.same({ ["200"] = BUYERS }, json.decode(out))
    assert.equal(BUYERS, #shop:fake("get", "payments"))
    local refused, listed = shop:fake("get", "counts")["429"] or 0, requests_to(shop, "/v2/methods")
    assert.is_true(refused < BUYERS / 2 and listed < 10, ("%d refused, %d lists"):format(refused, listed))
    assert.same({}, c:must(1, "jobs", "list", "mollie/outage"))
end)

it("an idle shop asks Stripe a few times an hour, although a monitor runs `doctor` every minute", function()
    local shop = payments.shop("stripe", "1h", { profile = 'alarms = { to = { "it@example.org" } }' })
    finally(function() shop:close() end)
    local c = shop.c
    for minute = 1, 20 do
        local last = c:must(1, "alarms").checked_at
        c:faults(1, ("clock %d wall"):format(61 * minute))
        c:must(1, "doctor", "--sales")
        if minute % 5 == 0 then
            process.wait_for("a check", 30, function() return c:must(1, "alarms").checked_at ~= last end)
        end
    end
    local count = requests_to(shop, "/v1/charges")
    assert.is_true(count >= 1 and count <= 5, count)
end)
