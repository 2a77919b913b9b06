-- Labels: slow
--- `policy deploy` and `plugin install` refuse code that would stop sales.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"

local GOOD = "return policy { price = function() return 5000 end }"
local BROKEN = "return policy { price = function() return 1999 * 0.9 end }"
local PRICED = "return policy { price = function() return 5000 end, "
local CONFIRM_FAILS = PRICED .. "hooks = { confirm = function() error 'no confirmation' end } }"
local FOR_GUESTS = [[return policy { price = function() return 5000 end, %s
    rules = { function(tx) if tx.user.guest then %s end return true end } }]]
local POINTS = [[return plugin { name = "points", usher = "0.4", records = { account = {} }, %s
    hooks = { booked = function(tx, order) tx:records "account":put(order.customer, { points = %s }) end } }]]

describe("the rehearsal before a deployment", function()
    local c

    local function deploy(source, ...)
        cluster.write(c.dir .. "/mine.lua", source)
        local status, _, err = c:run("policy", "deploy", c.dir .. "/mine.lua", "--yes", ...)
        return status, err
    end

    local function install(sections, points, ...)
        cluster.write(c.dir .. "/points/plugin.lua", POINTS:format(sections, points))
        local status, _, err = c:run("plugin", "install", c.dir .. "/points", "--yes", ...)
        return status, err
    end

    local function expect(wanted, pattern, status, err)
        assert.equal(wanted, status, err)
        assert.matches(pattern, err)
        return err
    end

    local function migration(body)
        return ("data_version = 2, migrations = { [2] = { records = { account = function(a) %s end } } },"):format(body)
    end

    setup(function()
        c = cluster.new { n = 1 }
        os.execute("mkdir " .. c.dir .. "/points")
        process.wait_for("feature level 4", 30, function() return c:must(1, "status").feature_level >= 4 end)
    end)
    teardown(function() c:close() end)

    it("refuses a failing sample purchase, unless its event is made up", function()
        expect(0, "warning: a sample purchase fails: INTERNAL .*a made%-up one", deploy(BROKEN))
        expect(0, "warning: a sample purchase fails: DENIED .*a made%-up one",
            deploy "return policy { rules = { function() return false end } }")
        assert.not_matches("warning", expect(0, "no recorded requests", deploy(GOOD)))
        assert.same({}, c:must(1, "events"))
        c:must(1, "add-event", "floor", '{"areas":[{"name":"Floor","capacity":50,"category":"floor"}]}')
        local standing = "return policy { price = function(_, _, place) return #place.area.name end }"
        assert.not_matches("warning", expect(0, "no recorded requests", deploy(standing)))
        expect(0, "no recorded requests", deploy(GOOD))
        c:must(1, "remove-event", "floor")
        c:must(1, "add-event", "e", '[{"row":"A","seats":9}]', "--currency", "EUR")
        expect(1, "DENIED nothing was deployed, because a sample purchase fails: INTERNAL.*%-%-force", deploy(BROKEN))
        expect(1, "a sample purchase fails", deploy(BROKEN, "--no-test"))
        expect(1, "a sample purchase fails", install("", "order.x.y", "--no-test"))
        expect(1, "fails for a guest: INTERNAL .*no confirmation", deploy(CONFIRM_FAILS))
        expect(1, "nothing was installed, because a sample purchase fails.*plugin.lua:2", install("", "order.x.y"))
        assert.not_matches("warning", expect(0, "rehearsed", install("", "50")))
    end)

    it("refuses a misspelled category only if a category gets the default price", function()
        local ZONES = 'return policy { price = require("usher.rules").price_zones { default = 5000, %s } }'
        c:must(1, "add-event", "zoned", '[{"row":"A","seats":2,"category":"stalls"}]')
        finally(function() c:must(1, "remove-event", "zoned") end)
        expect(1, "nothing was deployed, because .*stals.*default price: stalls", deploy(ZONES:format "stals = 1"))
        assert.matches("^DENIED .*stals", select(2, c:call(1, "policy", "deploy", ZONES:format "stals = 1")))
        cluster.write(c.dir .. "/installation.lua", 'return { policy = { source = "mine.lua" } }')
        local status, _, err = c:run("apply", c.dir, "--yes", "--no-test")
        expect(1, "nothing was deployed, because .*stals", status, err)
        expect(0, "stals", deploy(ZONES:format "stals = 1", "--force"))
        expect(0, "", deploy(ZONES:format "stalls = 1, balkony = 2"))
        assert.equal(0, (c:run("policy", "rollback")))
    end)

    it("refuses a policy without a price while tickets on sale have one", function()
        c:must(1, "add-event", "priced", '[{"row":"A","seats":2}]')
        finally(function() c:must(1, "remove-event", "priced") end)
        expect(0, "", deploy(GOOD))
        expect(1, "nothing was deployed, because the policy lacks `price`.*cost nothing", deploy "return policy {}")
        expect(0, "", deploy "return policy { price = function() return 0 end }")
        expect(0, "", deploy "return policy {}")
    end)

    it("refuses a policy without codes while a code is valid", function()
        expect(0, "", deploy "return policy { codes = {} }")
        c:must(1, "set-code", "CARD-7K2M9QX4", "gift-card", "--amount", "5000", "--currency", "EUR")
        expect(1, "nothing was deployed, because the policy lacks `codes = {}`", deploy(GOOD))
        c:must(1, "remove-code", "CARD-7K2M9QX4")
        c:must(1, "set-code", "OLD-7K2M9QX4", "voucher", "--percent", "10", "--to", "2020-01-01T00:00:00Z")
        expect(0, "", deploy(GOOD))
    end)

    it("refuses if only a ticket type or an order without tickets fails", function()
        local SEATED = PRICED .. "hooks = { booked = function(tx, o) tx:set(o.id, o.seats[1].label) end } }"
        expect(1, "fails for some ticket types or categories: INTERNAL a price function", deploy [[return policy {
            types = { "child" }, price = function(_, _, place) return place.type and 1999 * 0.5 or 1999 end }]])
        assert.not_matches("warning", expect(0, "", deploy(SEATED)))
        process.wait_for("items", 30, function()
            return c:call(1, "set-item", "book", '{"name":"Book","price":5,"currency":"EUR"}')
        end)
        expect(0, "", deploy(GOOD))
        expect(1, "fails for an order without tickets.*INTERNAL", deploy(SEATED))
        assert.not_matches("warning", expect(0, "", deploy(GOOD)))
    end)

    it("refuses if only standing tickets or one ruleset fail", function()
        local GALA = PRICED .. "rulesets = { gala = { %s } }, %s }"
        expect(0, "", deploy(GALA:format("", "")))
        c:must(1, "add-event", "gig", '{"rows":[{"row":"A","seats":2}],"areas":[{"name":"FLOOR","capacity":5}]}')
        c:must(1, "add-event", "gala", '[{"row":"A","seats":2}]', "--rules", "gala")
        finally(function()
            for _, event in ipairs { "gig", "gala" } do c:must(1, "remove-event", event) end
            deploy(GOOD)
        end)
        expect(1, "fails for standing tickets: INTERNAL .*'row'", deploy(GALA:format("",
            "rules = { function(_, ask) return ask.seats[1].row.name ~= 'Z' end }"), "--dry-run"))
        expect(1, "a sample purchase fails: INTERNAL .*no gala",
            deploy(GALA:format("rules = { function() error 'no gala' end }", ""), "--dry-run"))
    end)

    it("refuses a policy with new errors, unless it is forced or restored", function()
        c:must(1, "book", "e", "ann", "A1")
        local before = c:must(1, "policies")[1].version
        expect(1, "DENIED nothing was deployed, because 1 request would fail with INTERNAL, first `book e ann A1`: "
            .. ".*1799.1.*policy debug.*%-%-force", deploy(BROKEN))
        assert.equal(before, c:must(1, "policies")[1].version)
        expect(0, "warning: 1 request would fail", deploy(BROKEN, "--force"))
        assert.matches("^INTERNAL", select(2, c:call(1, "book", "e", "bob", "A2")))
        expect(1, "because a sample purchase fails", deploy(BROKEN .. " -- Its errors are not new."))
        expect(0, "rehearsed", deploy(GOOD))
        expect(1, "2 requests would fail", deploy(BROKEN))
        assert.equal(0, (c:run("policy", "rollback")))
        expect(0, "rehearsed", deploy(GOOD))
    end)

    it("counts writing too much as an error, but not a rejection with the same code", function()
        local HOOK = PRICED .. "hooks = { booked = function(tx) %s end } }"
        local WRITER = HOOK:format 'local text = ("x"):rep(60000) for _ = 1, 600 do tx:set("list", text) end'
        -- The sanitizers make the writes five times as slow, so the limit on CPU time can come first.
        local function assert_too_big(code, message)
            if cluster.is_sanitized and message:find "ms of CPU time" then return end
            assert.equal("TOOBIG", code, message)
        end
        -- Slow page faults can do that to a single attempt too.
        local function unhurried(attempt)
            return process.wait_for("an attempt within its CPU time", 30, function()
                local result, text = attempt()
                return (cluster.is_sanitized or not text:find "ms of CPU time") and result, text
            end)
        end
        local refusal = unhurried(function()
            local text = expect(1, "nothing was deployed, because %d requests? would fail with %u", deploy(WRITER))
            return text, text
        end)
        assert_too_big(refusal:match "would fail with (%u+)", refusal)
        local report = unhurried(function()
            local response = c:must(1, "policy", "rehearse", WRITER, "--quick")
            return response, response.sample.message
        end)
        assert_too_big(report.sample.code, report.sample.message)
        assert.is_true(report.sample.failed)
        assert.equal(report.new_failures, report.policy_failed)
        expect(0, "would have rejected", deploy(HOOK:format 'deny { code = "TOOBIG", message = "no" }', "--dry-run"))
    end)

    it("warns about a policy that rejects all sales, and shows what prices become", function()
        expect(0, "cost 50 instead of 5000 in total.*for example `book e ann A1`: 50 instead of 5000",
            deploy("return policy { price = function() return 50 end }", "--dry-run"))
        expect(0, "warning: this policy would have rejected 1 of the last 1 sale",
            deploy(PRICED .. "rules = { function() return false end } }", "--dry-run"))
        expect(0, "warning: this policy would have rejected 1 of the last 1 sale",
            deploy(PRICED .. "rules = { function(_, ask) return ask.customer ~= 'ann' end } }", "--dry-run"))
    end)

    it("refuses a plugin with new errors or a failing migration, and mentions a migration", function()
        local before = c:must(1, "plugins", "points").revision
        expect(1, "nothing was installed, because 1 request would fail.*plugin.lua:2", install("", "order.x.y"))
        expect(1, "nothing was installed, because the migration fails", install(migration "return a.x.y", "50"))
        assert.equal(before, c:must(1, "plugins", "points").revision)
        expect(0, "warning: 1 request would fail", install("", "order.x.y", "--force"))
        expect(0, "migrates its data from version 1", install(migration "return { points = a.points }", "50"))
    end)

    it("refuses the same when a program sends the command to the node", function()
        local bundle = json.encode { ["plugin.lua"] = POINTS:format(migration "return a", "order.x.y") }
        local policy, plugin = c:must(1, "policies")[1].version, c:must(1, "plugins", "points").revision
        assert.matches("^DENIED nothing was deployed, because .*1799.1",
            select(2, c:call(1, "policy", "deploy", BROKEN)))
        assert.matches("^DENIED nothing was installed, because .*plugin.lua:2",
            select(2, c:call(1, "plugin", "install", bundle, "--yes")))
        assert.equal(policy + 1, c:must(1, "policy", "deploy", BROKEN, "--force").version)
        assert.equal(policy + 2, c:must(1, "policy", "deploy", GOOD).version)
        assert.equal(plugin, c:must(1, "plugins", "points").revision)
    end)

    it("refuses errors on paths that no recent request took, but not rejections there", function()
        local broken = FOR_GUESTS:format("", "error 'no guests'")
        expect(1, "for a guest: .*no guests", deploy(broken, "--dry-run"))
        assert.not_matches("warning",
            expect(0, "rehearsed", deploy(FOR_GUESTS:format("", "return false"), "--dry-run")))
        expect(1, "sample purchase fails: .*no confirmation", deploy(FOR_GUESTS:format(
            "hooks = { confirm = function() error 'no confirmation' end },", "return false"), "--dry-run"))
        assert.matches("^DENIED .*no guests", select(2, c:call(1, "policy", "deploy", broken)))
    end)

    it("refuses a plugin that fails only for a customer who has one of its earlier records", function()
        local source = [[return plugin { name = "club", usher = "0.5", records = { member = {} },
            commands = { command { name = "enrol", run = function(tx) tx:records "member":put("kim", { n = 1 }) end } },
            hooks = { booked = function(tx, order)
                local member = tx:records "member":get(order.customer)
                if member then tx:set("last", member.%s + 1) end
            end } }]]
        local function upgrade(field)
            return c:call(1, "plugin", "install", json.encode { ["plugin.lua"] = source:format(field) }, "--yes")
        end
        finally(function() c:must(1, "plugin", "remove", "club", "--purge") end)
        assert(upgrade "n")
        process.wait_for("its command is known", 30, function() return c:call(1, "enrol") end)
        assert.matches("fails for a customer who is already known: INTERNAL .*'visits'", select(2, upgrade "visits"))
    end)

    it("refuses a plugin's setting that makes a sample purchase fail", function()
        c:must(1, "add-event", "open", '[{"row":"A","seats":4}]')
        finally(function() c:must(1, "remove-event", "open") end)
        c:must(1, "plugin", "install", json.encode { ["plugin.lua"] = [[return plugin { name = "fee",
            settings = { per = { "int", default = 2 } },
            hooks = { take = function(tx) tx:set("x", 100 // tx.plugin.settings.per) end } }]] }, "--yes")
        local status, _, err = c:run("plugin", "set", "fee", "per=0", "--yes")
        expect(1, "nothing was changed, because .*plugin.lua:3", status, err)
        c:must(1, "book", "open", "dan", "A1", "--dry-run")
        assert.equal(0, (c:run("plugin", "set", "fee", "per=0", "--force")))
        assert.matches("^INTERNAL", select(2, c:call(1, "book", "open", "dan", "A1", "--dry-run")))
        assert.is_nil(c:must(1, "plugin", "set", "fee", "--unset", "per").warnings)
    end)

    it("refuses a plugin's setting that breaks only sales outside the shop", function()
        c:must(1, "plugin", "install", json.encode { ["plugin.lua"] = [[return plugin { name = "direct",
            settings = { per = { "int", default = 2 } }, rules = { function(tx, ask)
                return ask.after == "held" or ask.command == "sell" or 100 // tx.plugin.settings.per > 0
            end } }]] }, "--yes")
        finally(function() c:must(1, "plugin", "remove", "direct") end)
        assert.matches("^DENIED .*plugin.lua:3", select(2, c:call(1, "plugin", "set", "direct", "per=0")))
    end)

    it("stops after a few errors, because each may be an endless loop", function()
        for i = 3, 9 do c:must(1, "book", "e", "cid", "A" .. i) end
        expect(1, "at least 5 requests would fail", deploy(BROKEN))
    end)
end)
