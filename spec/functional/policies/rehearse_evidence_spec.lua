-- Labels: slow
--- What a rehearsal compares besides seats and prices, which requests it counts, and how a rejection is found.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local debugger = require "spec.support.debugger"
local json = require "cjson"
local process = require "spec.support.process"
local terminal = require "spec.support.terminal"
local uv = require "luv"

local POLICY = [[return policy { price = function() return %s end, hooks = { cancel = function(tx, order)
    %s
end }, rules = { %s } }]]
local HOOK = 'tx:set("points/" .. order.customer, 0) tx:set(order.id, tx:random(1000000)) tx:enqueue("sync", order.id) '
    .. 'tx:emit("gone", 1)'

local function policy(changes)
    return POLICY:format(changes.price or 3000, changes.hook or HOOK, changes.rules or "")
end

describe("the evidence of a rehearsal", function()
    local c, web

    local function rehearse(source, ...) return c:must(1, "policy", "rehearse", source, "--quick", ...) end

    local function deploy(source, ...)
        cluster.write(c.dir .. "/mine.lua", source)
        local status, _, err = c:run("policy", "deploy", c.dir .. "/mine.lua", "--yes", ...)
        return err, status
    end

    setup(function()
        local port = cluster.free_port()
        web = curl.new(port)
        c = cluster.new { n = 1, profile = ('web = { listen = "localhost:%d" }'):format(port) }
        c:must(1, "add-event", "e", '[{"row":"A","seats":30}]', "--currency", "EUR")
        c:must(1, "deploy-policy", policy {})
        for i = 1, 3 do
            local order = c:must(1, "hold", "e", "fan" .. i, "A" .. i).order
            c:must(1, "confirm", order, "--method", "card")
            c:must(1, "cancel", order)
        end
    end)
    teardown(function() c:close() end)

    it("finds no difference in a rewrite, although values are random and writes are in another sequence", function()
        local report = rehearse(policy { hook = 'tx:set("x", 1) tx:set("x") tx:emit("gone", 1) '
            .. HOOK:gsub(' tx:emit.*', "") })
        assert.same({ 9, 9, 3, 0 }, { report.requests, report.same, report.sales, report.not_rebuilt })
        assert.equal(1, report.unaffected)
        assert.same({ "policy.lua:1", "policy.lua:2" }, { report.lines_run[1], report.lines_run[2] })
    end)

    for kind, case in pairs {
        other_data = { (HOOK:gsub("customer, 0", "customer, 10")), "the key points/fan1 has 10 instead of 0" },
        other_jobs = { (HOOK:gsub('"sync", order.id', '%0, { delay = "1h" }')), "a job policy/sync is different" },
        other_messages = { (HOOK:gsub(' tx:emit.*', "")), "a message gone is gone" },
        other_ledger = { HOOK .. ' tx:refund(order, { amount = 100 })', "the ledger has refund 100 instead of 0" },
    } do
        it("reports " .. kind, function()
            local report = rehearse(policy { hook = case[1] })
            assert.same({ 3, 6 }, { report[kind].count, report.same }, json.encode(report))
            assert.same({ kind, case[2] }, { report.examples[1].kind, report.examples[1].change })
        end)
    end

    it("counts a hold and its confirmation as one purchase", function()
        for _, verb in ipairs { "take", "confirm" } do
            local rules = ('rule { name = "no", on = %q, check = function() return false end }'):format(verb)
            assert.matches("would have rejected 3 of the last 3 sales",
                (deploy(policy { rules = rules }, "--dry-run")))
        end
    end)

    it("refuses a hook that calls tx wrongly, and warns of a rule that returns 0", function()
        local said, status = deploy(policy { hook = 'tx:add_line(order, { text = "Fee", amount = 100 })' })
        assert.equal(1, status)
        assert.matches("3 requests would fail with CONFLICT, first `cancel %w+`: policy.lua:2: ", said)
        assert.matches("warning: the seat of the rule 'odd' %(policy.lua:3%) returned 0",
            (deploy(policy { rules = 'rule { name = "odd", seat = function() return 0 end }' }, "--dry-run")))
    end)

    it("keeps the sales after an import, and has an example of each kind", function()
        for i = 4, 28 do c:must(1, "book", "e", "fan" .. i, "A" .. i) end
        c:must(1, "cancel", c:must(1, "book", "e", "last", "A29").order)
        local client = assert(c:connect(1))
        for i = 1, 1001 do assert(client:call("set", "imported/" .. i, "1")) end
        client:close()
        local report = rehearse(policy { price = 300 })
        assert.same({ 29, 33 }, { report.sales - report.sales_refused, report.requests - 3 })
        assert.matches("\n  for example `hold e fan1 A1`: 300 instead of 3000\n.*`cancel %w+`: the key points/fan1 ",
            (deploy(policy { price = 300, hook = "" }, "--dry-run")))
    end)

    it("says in sentences at a terminal that it has replayed no sale", function()
        c:must(1, "cancel", c:must(1, "orders", "--customer", "fan4")[1].order)
        local t = terminal.start({ cluster.usher, "--at", c:addresses(), "policy", "rehearse", "1", "--last", "1" },
            { dir = uv.cwd() .. "/" .. c.dir, width = 150 })
        finally(function() t:close() end)
        local text = t:wait "full report"
        assert.matches("no difference was found in the last 1 request; none of them was a sale", text)
        assert.not_matches("refused_now", text)
    end)

    it("finds a rejection by its request ID, names its rule, and counts it", function()
        c:must(1, "deploy-policy", policy { rules = '\nrule { name = "shut", check = function()\ndeny "no"\nend }' })
        assert.is_nil(c:call(1, "book", "e", "marta", "A30", "--request", "web-7f3a91"))
        assert.is_nil(c:call(1, "book", "e", "nora", "A30"))
        assert.is_nil(c:call(1, "book", "e", "olga", "A30", "--dry-run"))
        local rows = debugger.requests(c, "web-7f3a91")
        assert.same({ 1, "shut", "web-7f3a91" }, { #rows, rows[1].rule, rows[1].request_id })
        assert.equal(2, #debugger.requests(c, "shut", "--rejected"))
        local _, out = process.run({ cluster.usher, "--at", c:addresses(), "policy", "debug", "web-7f3a91" },
            { input = "decision\n" })
        assert.matches('book e marta A30.*=>%s+5%s+deny "no"', out)
        assert.matches('\nusher_rule_rejections_total{rule="shut"} 2\n', (select(2, web:get(1, "/metrics"))))
    end)

    it("logs the text of an error that no response has, without the customer", function()
        c:must(1, "deploy-policy", 'return policy { hooks = { expire = function(_, order)\n'
            .. 'error("no account for " .. order.customer .. " in " .. order.id) end } }')
        c:must(1, "hold", "e", "ann.lee", "A30", "--ttl", "1s")
        process.wait_for("the hook has failed", 30, function()
            return c:logs():find("policy.lua:2: no account for *** in ***;", 1, true)
        end)
    end)

    it("compares a plugin's records", function()
        local function plugin(points)
            return json.encode { ["plugin.lua"] = ([[return plugin { name = "club",
                records = { account = {} },
                hooks = { booked = function(tx, order) tx:records "account":put(order.customer, { n = %d }) end } }]])
                :format(points) }
        end
        c:must(1, "install-plugin", plugin(1), "--yes")
        finally(function() c:must(1, "plugin", "remove", "club", "--purge") end)
        process.wait_for("the plugin runs", 30, function()
            c:must(1, "cancel", c:must(1, "book", "e", "uma", "A1").order)
            return c:must(1, "plugin-records", "club", "account").records[1]
        end)
        local report = c:must(1, "plugin", "rehearse", plugin(2), "--quick", "--last", "2")
        assert.equal(1, report.other_data.count)
        assert.equal("the data of the plugin club is different", report.examples[1].change)
    end)

    it("does not blame a plugin for the leak of an earlier policy", function()
        c:must(1, "deploy-policy", [[local kept = {}
            return policy { price = function() for _ = 1, 30 do kept[#kept + 1] = ("x"):rep(1000):rep(1000) end
                return 1 end }]])
        for _ = 1, 12 do
            local response = c:json(1, "hold", "e", "kim", "A29")
            if response then c:must(1, "release", response.order) end
        end
        c:must(1, "deploy-policy", policy {})
        local plugin = json.encode { ["plugin.lua"] = 'return plugin { name = "quiet", hooks = { take = print } }' }
        local report = c:must(1, "plugin", "rehearse", plugin, "--quick")
        assert.equal(0, report.new_failures, json.encode(report.first_failure))
    end)
end)
