-- Labels: slow
-- Long form: USHER_PURCHASES=2500
--- Buys tickets at faulty payment providers while leaders are killed, and checks that money and seats agree.
--- spec/shop/support/payments/purchases.mjs makes the purchases and the checks. The environment variables
--- USHER_PURCHASES and USHER_SEED set their number and the seed.
local cluster = require "spec.support.cluster"
local payments = require "spec.shop.support.payments"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local json = require "cjson"

local PURCHASES = tonumber(os.getenv "USHER_PURCHASES" or 400)
local SEED = tonumber(os.getenv "USHER_SEED" or 1)

describe("online payments", function()
    it("end as seats or as exactly one refund, although providers fail and leaders are killed", function()
        math.randomseed(SEED)
        local stripe_port, mollie_port = cluster.free_port(), cluster.free_port()
        local c = plugin_cluster.new { web = 'proxies = { "127.0.0.1" }',
            -- Stripe has a live key, and Mollie has a test key.
            profile = (payments.profile(stripe_port, mollie_port):gsub("(mollie.-)" .. payments.KEY,
                "%1" .. payments.TEST_KEY)) }
        local driver
        finally(function()
            if driver then driver:kill() end
            c:close()
        end)
        c:must(1, "deploy-policy", "return policy { price = function() return 1999 end }")
        -- Requests take turns at Stripe, but not at its real pace, for which refunds and polls would wait for seconds.
        payments.install(c, "stripe", stripe_port, "1s", { slow = true, per_second = 500 })
        payments.install(c, "mollie", mollie_port, "1s", { slow = true })
        local staff_key = c:must(1, "key", "create", "staff", "--access", "operator").key
        c:ready()
        driver = process.start({ "node", "spec/shop/support/payments/purchases.mjs",
            json.encode { purchases = PURCHASES,
            seed = SEED, key = payments.KEY, secret = payments.SECRET, staffKey = staff_key, stripePort = stripe_port,
            molliePort = mollie_port, webPorts = { c.port, c.port + 1, c.port + 2 } } },
            { out = c.dir .. "/driver.log" })

        local function has_bought() return driver:ended() or driver:output():find "bought" end
        process.wait_for("the first purchase", 60, function() return driver:ended() or c:call(1, "chart", "box") end)
        local kills = 0
        -- The pauses grow with the run, because a node that restarts has more and more to load.
        while not process.poll(math.random() * (0.5 + kills), has_bought) do
            local leader = c:leader(60)
            c:kill(leader)
            c:start(leader)
            c:ready(120)
            kills = kills + 1
        end
        local status = driver:wait(600 + PURCHASES // 50)
        local report = ("seed %d, %d leaders killed\n%s"):format(SEED, kills, driver:output())
        assert.equal(0, status, report .. c:logs())
        assert.is_true(kills > 0)
        print(report)
    end)
end)
