-- Labels: slow tools
--- Checks the fake providers and the plugins against the official SDKs, which `./dev slow` installs.
local payments = require "spec.shop.support.payments"
local process = require "spec.support.process"
local json = require "cjson"

local function sdk(...)
    local status, out, err = process.run({ "node", "spec/shop/support/payments/sdk_calls.cjs", ... },
        { env = { NODE_PATH = os.getenv "USHER_NODE_MODULES" or "build/clients/node_modules" }, seconds = 60 })
    assert.equal(0, status, out .. err)
    return out
end

--- Returns the names and types of all values in a request's fields.
local function shape_of(value)
    if type(value) ~= "table" then return type(value) end
    if value[1] or value["0"] then return { shape_of(value[1] or value["0"]) } end -- A list's length does not matter.
    local shape = {}
    for name, member in pairs(value) do shape[name] = shape_of(member) end
    return shape
end

--- Returns the form of the first request that the fake has received for each route, and clears its log.
local function take_requests(shop)
    local forms = {}
    for _, request in ipairs(shop:fake("get", "requests")) do
        local route = request.method .. " " .. request.path:gsub("%l+_[%w_]+", "ID")
        forms[route] = forms[route] or { fields = shape_of(request.fields), version = request.version,
            type = request.type, expand = request.fields.expand }
    end
    shop:fake "logRequests"
    return forms
end

for _, name in ipairs { "stripe", "mollie" } do
    describe("with the SDK of " .. name .. ",", function()
        local shop, c

        setup(function()
            shop = payments.shop(name, "1h") -- Only webhooks can settle a payment here.
            c = shop.c
        end)
        teardown(function() shop:close() end)

        it("the fake works, and the plugin's requests have the same form", function()
            shop:post(("/x/%s/cancel/%s"):format(name, select(2, shop:check_out(shop:hold()))), {})
            local order = shop:buy()
            c:must(1, "cancel", order)
            shop:wait_until("order", order, { refund_owed = false })
            assert.same({}, c:must(1, "reconcile"))
            local ours = take_requests(shop)
            sdk(name, json.encode { port = shop.port, controlPort = shop.control_port, key = payments.KEY,
                secret = payments.SECRET, webhookUrl = shop.webhook_url })
            assert.same(take_requests(shop), ours)
        end)

        it("forged, stale and replayed webhooks change nothing", function()
            local order = shop:hold()
            local checkout = shop:check_out(order)
            local body = name == "mollie" and "status=paid&id=" .. checkout or json.encode {
                type = "checkout.session.completed",
                data = { object = { object = "checkout.session", id = checkout, payment_status = "paid" } } }
            local function deliver(signature, text)
                return (c.web:get(1, ("/x/%s/webhook"):format(name), "-H", "Stripe-Signature: " .. signature,
                    name == "stripe" and "--json" or "-d", text or body))
            end
            local signature = name == "stripe" and sdk("sign", payments.SECRET, body) or "none"
            assert.equal(200, deliver(signature))
            assert.equal("held", c:must(1, "order", order).status) -- The provider has not confirmed this claim.

            shop:fake("configure", { lostWebhooks = 1 })
            shop:fake("finish", checkout, "paid")
            if name == "stripe" then
                for _, forged in ipairs { "none", "t=1,v1=", sdk("sign", "whsec_other", body),
                    sdk("sign", payments.SECRET, body, tostring(os.time() - 400)), (signature:gsub("v1=", "v0=")) } do
                    assert.equal(400, deliver(forged), forged)
                end
                assert.equal(400, deliver(signature, body .. " "))
                signature = signature:gsub(",", ",v1=00,") -- There are two signatures while a secret is rolled.
            else
                for _, text in ipairs { "id=tr_unknown", "id=", "other=1" } do
                    assert.equal(200, deliver("none", text))
                end
            end
            assert.equal("held", c:must(1, "order", order).status)

            assert.equal(200, deliver(signature))
            local entries = c:must(1, "ledger", order)
            assert.equal("booked", c:must(1, "order", order).status)
            assert.equal(200, deliver(signature))
            assert.same(entries, c:must(1, "ledger", order))
        end)
    end)
end
