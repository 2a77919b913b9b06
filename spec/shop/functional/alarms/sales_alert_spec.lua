-- Labels: slow
--- Tests when `doctor` and the metric usher_sales_blocked report that nothing can be sold, and when they must not.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local process = require "spec.support.process"
local shim = require "spec.support.shim"

local PRICE = "price = function() return 2500 end"

-- The guest of the trial sale has an ID of zeros.
local FAILS_REAL_GUESTS = [[rules = { rule { name = "oops",
    check = function(tx, ask) return not ask.customer:find "^guest%-0*[^0]" or tx.a.b end } }]]

-- A payment provider whose behavior is a setting.
local PROVIDER = [[
return plugin(require("usher.payments").definition {
    name = "acme", label = "Card",
    settings = { mood = { "string", default = "fine", help = "how the provider behaves" } },
    ttl = function(ctx) return assert(ctx.settings.mood ~= "buggy", "oops") and "10m" end,
    ping = function(ctx) assert(ctx.settings.mood ~= "down" and ctx.settings.mood ~= "deaf", "no route to host") end,
    start = function(ctx, attempt)
        ctx.sleep = function() end -- The retries need not wait for this provider.
        assert(ctx.settings.mood ~= "down", "no route to host")
        local status = ({ forbidding = 403, stumbling = 500 })[ctx.settings.mood] or 200
        local response = require("usher.payments").send(ctx, function() return { status = status } end, {})
        assert(response.status == 200, "no checkout")
        if ctx.settings.mood == "refusing" then return nil, "ask us", "bob@example.org pays too little" end
        return { reference = "c" .. attempt.payment, url = "https://pay.example/" }
    end,
    fetch = function(ctx) return { status = ctx.settings.mood == "declining" and "failed" or "open" } end,
})]]

describe("the check that tickets can be sold", function()
    local c, web, seat

    --- Returns the causes that `doctor --sales` reports on node i, separated by spaces, and their texts.
    local function causes(i)
        local names, texts = {}, {}
        for _, row in ipairs(c:must(i or 1, "doctor", "--sales")) do
            if row.status ~= "ok" then names[#names + 1], texts[#texts + 1] = row.check, row.text end
        end
        return table.concat(names, " "), table.concat(texts, "\n")
    end

    local skipped_s = 0

    --- Lets the single node's clock pass the pause before a provider is tried again.
    local function skip_pause()
        skipped_s = skipped_s + 15
        c:faults(1, ("clock %d wall"):format(skipped_s))
    end

    local function await(expected, i)
        process.wait_for(("the causes are '%s'"):format(expected), 30, function()
            local found, texts = causes(i)
            return found == expected, texts
        end)
    end

    local function await_readiness(i, expected)
        return process.wait_for("/readyz responds with " .. expected, 30, function()
            local status, body = web:get(i, "/readyz")
            return status == expected and body
        end)
    end

    local function assert_quiet() assert.same({ "", "" }, { causes() }) end

    local function deploy(fields)
        c:must(1, "deploy-policy", ("return policy { %s, %s }"):format(PRICE, fields or ""))
    end

    local function install(name, source)
        local path = ("%s/%s"):format(c.dir, name)
        assert(os.execute(("mkdir '%s'"):format(path)))
        cluster.write(path .. "/plugin.lua", source)
        local status, out, err = c:run("plugin", "install", path, "--yes", "--no-test", "--force")
        assert.equal(0, status, out .. err)
    end

    local function post(guest, path, fields)
        local jar = ("%s/cookies-%s"):format(c.dir, guest)
        return web:post(1, path, fields, "-b", jar, "-c", jar)
    end

    local function hold(guest, code)
        seat = seat + 1
        return post(guest, "/shop/hold", { event = "1", seats = { "A" .. seat }, code = code })
    end

    local function start(n)
        local port = cluster.free_port(n)
        c = shim.new { n = n, profile = ('web = { listen = "localhost:%d" }'):format(port) }
        web, seat = curl.new(port), 0
        process.wait_for("feature level 4", 30, function() return c:must(1, "status").feature_level >= 4 end)
        deploy()
        c:must(1, "add-event", "1", "A 1-90", "--currency", "EUR")
    end

    describe("on one node", function()
        setup(function() start(1) end)
        teardown(function() shim.close(c) end)
        before_each(function()
            deploy()
            await ""
        end)

        it("finds a policy that fails every sale before a buyer does, and exports that", function()
            local function await_metric(value)
                process.wait_for("the metric is " .. value, 60, function()
                    return select(2, web:get(1, "/metrics")):find('\nusher_sales_blocked{cause="policy"} ' .. value)
                end)
            end
            deploy 'rules = { rule { name = "oops", seat = function(_, _, seat) return seat.nothing.here end } }'
            await "policy"
            assert.matches("nothing", select(2, causes()))
            await_metric(1)
            local status, out = c:run "doctor"
            assert.equal(1, status)
            assert.matches("\nsales +error +nothing can be sold", out)
            deploy()
            c:faults(1, "clock 10 timers") -- The metric is renewed this often.
            await_metric(0)
            assert.matches("\nsales +ok", select(2, c:run "doctor"))
            assert.same({}, c:must(1, "orders", "--customer", "usher-trial"))
            assert.falsy(select(2, web:get(1, "/metrics")):find('command="hold"', 1, true))
        end)

        it("finds a plugin that fails every booking", function()
            install("crm", 'return plugin { name = "crm", hooks = { booked = function() error "oops" end } }')
            await "policy"
            c:must(1, "plugin", "disable", "crm")
            await ""
        end)

        it("gives a plugin the contact details that a buyer in the shop would", function()
            install("letters", [[return plugin { name = "letters",
                hooks = { booked = function(_, order) assert(order.contact.email, "no address") end } }]])
            finally(function() c:must(1, "plugin", "disable", "letters") end)
            assert_quiet()
        end)

        it("finds a policy that fails only for real guests once two buyers have failed", function()
            deploy(FAILS_REAL_GUESTS)
            for _ = 1, 3 do assert.equal(500, (hold "ann")) end
            assert_quiet()
            assert.equal(500, (hold "bob"))
            c:must(1, "book", "1", "counter", "A90")
            await "policy"
        end)

        it("counts real buyers who meet a plugin's quota", function()
            install("hoard", [[return plugin { name = "hoard", hooks = { booked = function(tx, order)
                for i = 1, order.customer:find "^guest%-0*[^0]" and 40 or 0 do tx:set("k" .. i, ("x"):rep(30000)) end
            end } }]])
            finally(function() c:must(1, "plugin", "disable", "hoard") end)
            c:must(1, "plugin", "set", "hoard", "--quota", "1")
            for _, guest in ipairs { "ann", "bob" } do
                assert_quiet()
                assert.equal(422, (post(guest, "/shop/confirm", { order = select(2, hold(guest)).order,
                    contact = { name = guest, email = guest .. "@example.org", consent = true } })))
            end
            await "policy"
        end)

        it("ignores errors for bad input between sales", function()
            deploy 'rules = { rule { name = "oops", check = function(tx, ask) return not ask.codes.X or tx.a.b end } }'
            assert.equal(500, (hold("ann", "X")))
            assert.truthy(select(2, hold "cat").order)
            assert.equal(500, (hold("bob", "X")))
            assert_quiet()
        end)

        it("trusts a real sale more than its own trial", function()
            deploy [[rules = { rule { name = "members",
                check = function(_, ask) return ({ ann = {} })[ask.customer].banned == nil end } }]]
            await "policy"
            c:must(1, "book", "1", "ann", "A89")
            await ""
        end)

        it("ignores rejections and taken seats", function()
            deploy 'rules = { rule { name = "closed", check = function() return false end } }'
            for _, guest in ipairs { "ann", "bob", "cat" } do assert.equal(422, (hold(guest))) end
            assert_quiet()
            deploy()
            c:must(1, "add-event", "full", '[{"row":"A","seats":1}]')
            c:must(1, "book", "full", "ann", "A1")
            for _, name in ipairs { "bob", "cat" } do
                assert.matches("^TAKEN", select(2, c:call(1, "book", "full", name, "A1")))
            end
            assert_quiet()
        end)

        it("finds a price list that prices no seat", function()
            local function set_prices(prices)
                c:must(1, "set-price-list", "all", ('{"currency":"EUR","prices":{%s}}'):format(prices))
            end
            local function sales() return (select(2, c:run "doctor"):match "\nsales +([^\n]*)") end
            c:must(1, "add-chart", "hall",
                '[{"row":"A","seats":9,"category":"stalls"},{"row":"B","seats":9,"category":"circle"}]')
            set_prices '"default":"25"'
            c:must(1, "add-production", "show", "--title", "Show", "--chart", "hall", "--zone", "UTC",
                "--price-list", "all")
            local day = os.date("!%Y-%m-%d", os.time() + 3 * 86400)
            c:must(1, "add-dates", "show", "--from", day, "--to", day, "--times", "19:30")
            c:must(1, "set-production", "show", "--status", "published")
            c:must(1, "close-event", "1")
            finally(function()
                c:must(1, "open-event", "1")
                c:must(1, "close-event", "show-1")
            end)
            assert.matches("^ok .*show%-1", sales())
            set_prices '"stals":"25"'
            assert.matches("^error +nothing can be sold.*show%-1.*has no price.*set%-price%-list", sales())
            assert.equal("policy", (causes()))
            set_prices '"circle":"25"'
            assert.matches("^ok .*show%-1", sales())
            c:must(1, "book", "show-1", "ann", "B1", "B2", "B3", "B4", "B5", "B6", "B7", "B8", "B9")
            assert.matches("^warn +some tickets cannot be sold.*has no price", sales())
        end)

        it("finds a full disk, with which the node is not ready", function()
            c:faults(1, "space 1000 /")
            finally(function() c:faults(1, nil) end)
            await "disk"
            assert.matches("disk is full", await_readiness(1, 503).reasons[1])
            c:faults(1, nil)
            await ""
            await_readiness(1, 200)
        end)

        it("finds a full job queue", function()
            deploy [[commands = { command { name = "fill", run = function(tx)
                for _ = 1, 8 do tx:enqueue("big", ("x"):rep(32000)) end
                return {}
            end } }]]
            local client = assert(c:connect(1))
            finally(function() client:close() end)
            local reply, why
            repeat reply, why = client:call "fill" until not reply
            assert.matches("^LIMIT", why)
            await "jobs"
            c:must(1, "jobs", "drop", "policy/big")
            await ""
        end)

        it("finds a payment provider without its secret before a buyer does", function()
            install("keyless", (PROVIDER:gsub('"acme",', '"keyless", secrets = { "key" },')))
            finally(function() c:must(1, "plugin", "disable", "keyless") end)
            await "payment"
            assert.matches("keyless.*key", select(2, causes()))
        end)

        describe("with a payment provider", function()
            local function pay(guest)
                local order = select(2, hold(guest)).order
                post(guest, "/shop/contact",
                    { order = order, contact = { name = guest, email = guest .. "@example.org", consent = true } })
                return post(guest, "/x/acme/pay", { orders = { order }, amount = 2500 })
            end

            --- Changes how the provider behaves, and waits until paying gives this status.
            local function pay_in_mood(mood, guest, expected)
                c:must(1, "change-plugin", "acme", "set", "--set", "mood=" .. mood) -- `plugin set` would rehearse.
                skip_pause()
                return process.wait_for(mood, 30, function()
                    local status, body = pay(guest)
                    return status == expected and body, status
                end)
            end

            setup(function() install("acme", PROVIDER) end)
            after_each(function()
                c:must(1, "plugin", "enable", "acme")
                pay_in_mood("fine", "zoe", 200)
                await ""
            end)

            it("finds that it refuses every payment, but ignores one buyer's refusals", function()
                pay_in_mood("refusing", "ann", 403)
                assert.equal(403, (pay "ann"))
                assert_quiet()
                assert.equal(403, (pay "bob"))
                await "payment"
                assert.matches("^acme .*: %[address%] pays too little$", select(2, causes()))
            end)

            it("finds a key that may only read after one buyer, but ignores one buyer's other error", function()
                pay_in_mood("stumbling", "max", 503)
                skip_pause()
                await ""
                pay_in_mood("forbidding", "max", 503)
                process.wait_for("doctor names the key", 30, function()
                    pay "max" -- The first attempt may have met the previous mood.
                    return select(2, causes()):find "acme does not allow this key to create a checkout.*: no checkout"
                end)
            end)

            it("hides the error of another plugin's hook from the guest, and logs it", function()
                install("news", [[return plugin { name = "news",
                    hooks = { booked = function() error "the list is gone" end } }]])
                finally(function() c:must(1, "plugin", "disable", "news") end)
                local _, body = pay "lea"
                assert.same({ code = "INTERNAL", detail = "the request failed" }, body)
                process.wait_for("the log has it", 10, function()
                    return c:logs():find "a request has failed: [^\n]*the list is gone"
                end)
            end)

            it("ignores declined cards", function()
                for _, guest in ipairs { "dan", "eve", "fay" } do
                    local attempt = pay_in_mood("declining", guest, 200).payment
                    process.wait_for("the card is declined", 30, function()
                        web:get(1, "/x/acme/return/" .. attempt)
                        return c:must(1, "payment", attempt).status == "failed"
                    end)
                end
                assert_quiet()
            end)

            it("finds that its plugin fails for every buyer", function()
                pay_in_mood("buggy", "gil", 500)
                assert_quiet()
                assert.equal(500, (pay "hal"))
                await "payment"
            end)

            it("ends the report of an outage with the first checkout, even before a ping succeeds", function()
                pay_in_mood("down", "jo", 503)
                await "payment"
                pay_in_mood("deaf", "kim", 200)
                await ""
            end)

            it("finds that it is down after one buyer, until its plugin is disabled", function()
                pay_in_mood("down", "ida", 503)
                await "payment"
                c:must(1, "plugin", "disable", "acme")
                await ""
            end)

            it("does not blame it for a test payment on a copy, which reaches no provider", function()
                c:stop(1)
                c:start(1, "--copy")
                c:ready()
                pay_in_mood("forbidding", "ole", 503)
                assert.equal(503, (pay "pia"))
                assert_quiet()
            end)
        end)
    end)

    describe("in a cluster", function()
        setup(function() start(3) end)
        teardown(function() shim.close(c) end)

        it("reports on a follower what the leader has seen, full disks only of a majority, and no leader", function()
            c:lead(2)
            deploy(FAILS_REAL_GUESTS)
            c:catch_up()
            hold "ann"
            hold "bob"
            await("policy", 3)
            deploy()
            await("", 3)
            c:faults(1, "space 1000 /")
            process.wait_for("one disk is full", 30, function() return (c:json(3, "health") or {}).why end)
            assert.equal("", (causes(3)))
            await_readiness(3, 200)
            c:faults(3, "space 1000 /")
            await("disk", 2)
            await_readiness(2, 503)
            c:kill(1)
            c:kill(3)
            await("leader", 2)
        end)
    end)
end)
