--- The payment plugins of the releases run on this version's `usher.payments`.
local releases = require "spec.support.released"
local test = require "usher.test"

local EUR = { currency = "EUR", value = "20.00" }

--- For each provider, its responses to a successful payment and refund, by method and path.
local RESPONSES = {
    stripe = {
        ["POST /v1/checkout/sessions"] = { id = "cs_1", url = "https://provider.example/pay" },
        ["GET /v1/checkout/sessions/cs_1"] = { payment_status = "paid", currency = "eur", amount_total = 2000,
            payment_intent = { id = "pi_1" } },
        ["POST /v1/refunds"] = { id = "re_1", amount = 2000, currency = "eur", status = "succeeded" },
        other = { data = {}, has_more = false },
    },
    mollie = {
        ["GET /v2/methods"] = { _embedded = { methods = { { id = "creditcard" } } } },
        ["POST /v2/payments"] = { id = "tr_1", _links = { checkout = { href = "https://provider.example/pay" } } },
        ["GET /v2/payments/tr_1"] = { status = "paid", amount = EUR },
        ["POST /v2/payments/tr_1/refunds"] = { id = "re_1", amount = EUR, status = "refunded" },
        other = { _embedded = { payments = {}, refunds = {}, chargebacks = {} }, _links = {} },
    },
}

local function pay_and_refund(release, name, responses)
    local house = test.house { rows = { "A: ...." }, events = { play = { currency = "EUR" } },
        policy = "return policy { price = function() return 2000 end }" }
    house:install(release.tree .. "/lua/plugins/" .. name, { api = "https://provider.example" }, { key = "test_1" })
    local refunds = 0
    house:fake_http("https://provider.example", function(request)
        local route = request.method .. " " .. request.url:match "example([^?]*)"
        if route:find "^POST .*refunds" then refunds = refunds + 1 end
        return { status = 200, body = responses[route] or responses.other }
    end)
    local order = house:grants "hold play ann A1".order
    house:grants { "set-contact", order, "--name", "Ann", "--email", "ann@example.org" }
    local started = house:as { guest = "ann" }:request(("POST /x/%s/pay"):format(name),
        { body = { orders = { order }, amount = 2000 } })
    assert.equal(200, started.status, started.error or started.body)
    house:advance "2m"
    house:grants("order " .. order, { status = "booked", paid = 2000 })
    house:grants("cancel " .. order)
    house:advance "2m"
    house:grants("order " .. order, { paid = 0 })
    assert.equal(1, refunds)
end

for _, release in ipairs(releases.since(3)) do
    for name, responses in pairs(release.runs_source and RESPONSES or {}) do
        it(("the plugin %s of version %s takes a payment and refunds it"):format(name, release.version), function()
            pay_and_refund(release, name, responses)
        end)
    end
end
