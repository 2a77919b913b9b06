-- Labels: slow
--- Tests `usher apply` with one repository, a staging node and a production cluster. The cases build on each other.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"

local LIBRARIES = 'return { { folder = "%scommon" } }'
local POLICY = [[
local money = require "money"
local settings = require("usher.settings").declare { fare = { "int", default = 1 } }
return policy {
    price = function() return money.cents(settings.fare) end,
}
]]
local PLUGIN = [[
local money = require "money"
return plugin { name = "%s", settings = { fee = { "int" } }, %s
    price = function(tx, _, _, price) return price + money.cents(tx.plugin.settings.fee) end }
]]
local FILE = [[
return {
    policy = { source = "policy", settings = { fare = $0 } },
    plugins = {
        bags = { source = "plugins/bags", settings = { fee = $ } },
        tolls = { source = "plugins/tolls", settings = { fee = $00 } },
    },
    charts = { coach = "coach.txt", van = { source = "van.txt", levels = { { "main" } } } },
    settings = { ["plugins.tolls.secrets.key"] = env "TOLL_KEY" },
    profiles = { production = {}, staging = { policy = { settings = { fare = 0 } } } },
}
]]
local OLD_PRICE, NEW_PRICE = 11100, 22200

describe("usher apply", function()
    local clusters, folder, script, config
    local key, seat = "first-s3cret", 0

    local function write(path, text)
        assert(os.execute(("mkdir -p \"$(dirname '%s/%s')\""):format(folder, path)))
        files.write(folder .. "/" .. path, text)
    end

    local function edit(path, old, new) write(path, (files.read(folder .. "/" .. path):gsub(old, new, 1))) end

    local function git(...)
        local status, out, err = process.run { "git", "-C", folder, "-c", "user.name=Ann", "-c",
            "user.email=ann@example.org", ... }
        assert.equal(0, status, err)
        return (out:gsub("\n", ""))
    end

    local function command_line(profile, name, ...)
        return { cluster.usher, name, "--file", config, "--config", profile, ... }
    end

    local function run(expected, ...)
        local status, out, err = process.run(command_line(...), { env = { TOLL_KEY = key }, seconds = 120 })
        assert.equal(expected, status, out .. err)
        assert.not_matches("s3cret", out .. err)
        return out .. err
    end

    local function stage(expected, ...) return run(expected, "staging", "apply", folder, ...) end

    local function price(profile)
        local c = clusters[profile]
        seat = seat + 1
        return c:must(c:leader(), "book", "trip", "ann", "A" .. seat).price
    end

    setup(function()
        folder, script = cluster.directory(), cluster.directory() .. "/watch.lua"
        files.write(script, "-- Version 1\n")
        local profile = ("master_key = %q, scripts = { %q }"):format(("5e"):rep(32), script)
        clusters = { staging = cluster.new { n = 1, profile = profile },
            production = cluster.new { profile = profile } }
        local function nodes(name) return (clusters[name]:addresses():gsub("[^,]+", '"%0"')) end
        config = require("luv").fs_realpath(cluster.directory()) .. "/config.lua"
        files.write(config, ("local s = { nodes = { %s } } return { default = s, staging = s, production = %s }")
            :format(nodes "staging", "{ nodes = { " .. nodes "production" .. " } }"))
        write("common/money.lua", "return { cents = function(units) return units * 100 end }")
        write("policy/policy.lua", POLICY)
        write("policy/usher.libraries.lua", LIBRARIES:format "../")
        for name, more in pairs { bags = 'depends = { "tolls" },', tolls = 'secrets = { "key" },' } do
            write(("plugins/%s/plugin.lua"):format(name), PLUGIN:format(name, more))
            write(("plugins/%s/usher.libraries.lua"):format(name), LIBRARIES:format "../../")
        end
        write("coach.txt", "A 1-200\n")
        git "init"
        for version = 1, 2 do
            write("installation.lua", (FILE:gsub("%$", version)))
            write("van.txt", ("A 1-%d\n"):format(6 + version))
            git("add", ".")
            git("commit", "-m", "Fares")
            git("tag", "v" .. version)
        end
    end)
    teardown(function()
        for _, c in pairs(clusters) do c:close() end
    end)
    after_each(function()
        git("checkout", ".")
        git("clean", "-fd")
    end)

    it("ships a commit with each profile's values, and changes nothing the second time", function()
        assert.matches("not confirmed", stage(1))
        assert.same({}, clusters.staging:must(1, "charts"))
        for profile, expected in pairs { staging = 10100, production = OLD_PRICE } do
            assert.matches("new permission", run(0, profile, "apply", folder .. "#v1", "--yes", "--author", "ann"))
            clusters[profile]:must(1, "add-event", "trip", "coach")
            assert.equal(expected, price(profile))
        end
        local applied = clusters.staging:must(1, "applied")
        assert.same({ "ann", git("rev-parse", "v1") }, { applied.author, applied.commit })
        assert.matches("What the file mentions is the same", run(0, "staging", "apply", folder .. "#v1"))
        assert.same(applied, clusters.staging:must(1, "applied"))
    end)

    it("rehearses the policy and the plugins together", function()
        assert.matches("22200 instead of 11100", run(0, "production", "apply", folder, "--dry-run"))
        edit("plugins/bags/plugin.lua", "return price", "assert(price < 22000) return price")
        assert.matches("INTERNAL", run(1, "production", "apply", folder, "--yes"))
        assert.equal(OLD_PRICE, price "production")
    end)

    it("stops at a failing spec", function()
        write("plugins/bags/bags_spec.lua", 'it("fails", function() error "no" end)')
        assert.matches("the specs of plugins/bags failed", stage(1, "--yes"))
    end)

    it("stops if the cluster changes during its checks", function()
        local line = table.concat(command_line("staging", "change-plugin", "bags", "set", "--set", "fee=7"), " ")
        write("policy/policy_spec.lua", ('it("waits", function() assert(os.execute(%q)) end)'):format(line))
        assert.matches("changed meanwhile .*a plugin or its settings", stage(1, "--yes"))
        assert.equal(10700, price "staging")
    end)

    it("gives every booking the old or the new price although the leader dies, and goes back", function()
        local c, log = clusters.production, cluster.directory() .. "/log"
        local leader, sent, is_killed = c:leader(), 0, false
        local follower = leader % 3 + 1
        c:must(leader, "add-event", "load", "coach")
        local child = process.start(command_line("production", "apply", folder, "--yes", "--no-test"),
            { env = { TOLL_KEY = key }, out = log })
        process.wait_for("apply ends", 120, function()
            local order = c:json(follower, "book", "load", "bob", "A" .. sent % 200 + 1)
            sent = sent + 1
            if order then
                assert(order.price == OLD_PRICE or order.price == NEW_PRICE, order.price)
                c:call(follower, "cancel", order.order)
            end
            if not is_killed and child:output():find "chart van" then
                is_killed = true
                c:kill(leader)
            end
            return child:ended(), child:output()
        end)
        assert(is_killed, child:output())
        c:start(leader)
        c:ready()
        run(0, "production", "apply", folder, "--yes")
        assert.equal(NEW_PRICE, price "production")
        run(0, "production", "apply", folder .. "#v1", "--yes")
        assert.equal(OLD_PRICE, price "production")
    end)

    it("reports a changed secret", function()
        stage(0, "--yes")
        key = "second-s3cret"
        assert.matches("secrets.key: a new value", stage(3, "--dry-run", "--exit-code"))
        key = "first-s3cret"
    end)

    it("lists a value that was set by hand, which a pulled folder watches", function()
        local c, pulled = clusters.staging, cluster.directory() .. "/site"
        edit("policy/policy.lua", "fare =", 'limit = { "int", default = 9 }, fare =')
        stage(0, "--yes", "--no-test")
        run(0, "staging", "apply", "pull", pulled)
        c:must(1, "set-policy-settings", "limit=1")
        assert.matches("left alone:%s+the setting limit of the policy: 1\n.*the cluster has more", stage(0, "--yes"))
        assert.matches("limit: 1 -> default", run(3, "staging", "apply", pulled, "--dry-run", "--exit-code"), 1, true)
        edit("policy/policy.lua", "limit =", "most =")
        assert.not_matches("set%-policy%-settings", stage(0, "--yes", "--no-test"))
    end)

    it("takes back the settings and the plugins that only an earlier file had", function()
        local c = clusters.staging
        write("extra/plugin.lua", 'return plugin { name = "extra" }')
        edit("plugins/bags/plugin.lua", "fee =", 'a = { "int", default = 1 }, b = "int", fee =')
        edit("installation.lua", "fee = 2 } },", 'fee = 2, a = 5, b = 6 } }, extra = "extra",')
        stage(0, "--yes", "--no-test")
        c:must(1, "plugin-set", "extra", "kept", "1")
        git("checkout", "installation.lua")
        edit("plugins/bags/plugin.lua", 'b = "int",', "")
        edit("installation.lua", "fare = 20", "")
        edit("installation.lua", "fare = 0", "")
        assert.matches("fare %(not in the file%): 0 .* a %(not in the file%): 5 .*extra%s+becomes disabled",
            stage(0, "--yes"))
        assert.equal(20300, price "staging")
        assert.equal(1, c:must(1, "plugin-get", "extra", "kept").value)
        assert.matches("left alone:%s+the plugin extra, which is disabled", stage(0, "--dry-run", "--exit-code"))
        c:must(1, "change-plugin", "extra", "enable")
        run(0, "staging", "apply", folder .. "#v2", "--yes", "--no-test")
        assert.is_true(c:must(1, "plugins", "extra").enabled)
    end)

    it("refuses another profile's cluster", function()
        local function apply(expected, ...)
            local status, out, err = clusters.production:run("apply", folder, "--dry-run", "--exit-code", ...)
            assert.equal(expected, status, out .. err)
            return err
        end
        local at = clusters.production:addresses()
        write("installation.lua", "return { profiles = { default = {}, staging = {}, other = {} } }")
        assert.matches("not in the cluster of the profile `default`.*USHER_ADDR", apply(1, "--file", config))
        assert.matches("not in the cluster.*%-%-at", apply(1, "--file", config, "--config", "staging", "--at", at))
        assert.matches("values of the profile `production`", apply(1, "--config", "other", "--at", at))
        local alias = at:gsub("[^,]+:", { ["localhost:"] = "127.0.0.1:", ["127.0.0.1:"] = "localhost:" })
        apply(3, "--file", clusters.production.config, "--at", alias)
    end)

    it("shows other line endings as one change", function()
        write("policy/policy.lua", (POLICY:gsub("\n", "\r\n")))
        edit("policy/policy.lua", "$", "-- More.\r\n")
        assert.matches("policy.lua%s+its line endings become CRLF\n", stage(3, "--dry-run", "--exit-code"))
    end)

    it("compares the node scripts of every machine", function()
        edit("installation.lua", "charts =", 'scripts = { "watch.lua" }, charts =')
        write("watch.lua", files.read(script))
        stage(0, "--dry-run", "--exit-code")
        write("watch.lua", "-- Version 2\n")
        assert.matches("does not run this version", stage(3, "--dry-run", "--exit-code"))
        assert.matches("does not run this version", stage(3, "--yes"))
        files.write(script, "-- Version 2\n")
        local c = clusters.production
        c:must(1, "scripts", "reload")
        assert.matches("runs other scripts", run(3, "production", "apply", folder, "--dry-run", "--exit-code"))
        for node = 2, 3 do c:must(node, "scripts", "reload") end
        assert.same({}, c:must(1, "applied").other_scripts)
    end)

    it("names the line of a mistake, with a suggestion", function()
        for _, case in ipairs {
            { "charts", "chrats", ":7: .*did you mean `charts`" },
            { "fee = 200", "fea = 200", ":5: .*did you mean 'fee'" },
            { "fare = 20", "faer = 20", ":2: .*did you mean `fare`" },
            { "fare = 0", 'fare = "low"', ":9: .*must be an integer" },
            { "coach.txt", "caoch.txt", ":7: .*did you mean `coach.txt`" },
            { "env", "evn", ":8: .*did you mean `env`" },
            { "TOLL_KEY", "NO_TOLL_KEY", ":8: .*NO_TOLL_KEY is not set" },
            { "fee = 200", 'fee = env "NO_FEE" and 1 or 2', ':5: .*a condition depends on env "NO_FEE"' },
            { '"coach.txt"', 'file "gone" and %0', ':7: .*a condition depends on file "gone"' },
            { 'env "TOLL_KEY"', '"s3cret"', ":8: .*does not belong" },
            { "staging = {", "staging = { policy = {},\n", ":10: the key 'policy' replaces the one in line 9" },
            { "fee = 200", "fee = 200, fee = 1", ":5: the key 'fee' replaces" },
            { '%["plugins.-KEY"', "%0, %0", ":8: the key 'plugins.tolls.secrets.key' replaces" },
            { "fee = 200", 'fee = env "TOLL_KEY"', ":5: .*cannot be a secret.*plugins.tolls.secrets.NAME" },
            { 'env "TOLL_KEY"', "tostring(%0)", ":8: .*cannot be part of a text" },
            { "fare = 0", 'fare = file "van.txt"', ":9: .*cannot be a secret" },
            { "secrets.key", "outgoing", ":8: .*cannot be a secret" },
            { "secrets.key", "secrets.keys", ":8: .*declares no secret.*did you mean `key`" },
            { "tolls.secrets", "tols.secrets", ":8: .*did you mean `tolls`" },
            { "staging", "stagign", ":9: .*no profile `staging`" },
        } do
            write("installation.lua", (FILE:gsub("%$", 2):gsub(case[1], case[2], 1)))
            assert.matches("installation.lua" .. case[3], stage(2, "--yes"))
        end
    end)

    it("works on the folder in a scratch copy, and saves without its libraries", function()
        edit("common/money.lua", "100", "1000")
        local out = run(0, "staging", "console", "-c", "scratch " .. folder, "-c",
            "rules.max_per_customer(9)", "-c", "apply", "-c", "scratch", "-c", "book trip cy A199", "-c", "save")
        assert.matches("202000", (out:gsub("[.,]", "")))
        assert.equal(" M common/money.lua M policy/policy.lua?? policy/policy_spec.lua", git("status", "--porcelain"))
        assert.matches("%+.*max_per_customer%(9%)", stage(0, "--dry-run"))
        assert.equal(20200, price "staging")
    end)

    it("saves a spec with the values of the copy's settings", function()
        local site = cluster.directory()
        files.write(site .. "/policy.lua", (POLICY:gsub('require "money"', "{ cents = math.abs }")))
        files.write(site .. "/installation.lua",
            'return { policy = { source = "policy.lua", settings = { fare = 77 } } }')
        run(0, "staging", "console", "-c", "scratch " .. site, "-c", "book trip cy A199",
            "-c", "save")
        assert.matches("fare = 77.*price = 77", files.read(site .. "/policy_spec.lua"))
        run(0, "staging", "apply", site, "--dry-run")
        files.write(site .. "/policy_spec.lua", (files.read(site .. "/policy_spec.lua"):gsub("fare", "faer")))
        assert.matches("unknown setting", run(1, "staging", "apply", site, "--dry-run"))
    end)

    it("announces a migration, and undoes it on the way back", function()
        local c = clusters.staging
        c:must(1, "plugin-set", "tolls", "rate", "1")
        edit("plugins/tolls/plugin.lua", "settings =",
            "data_version = 2, migrations = { [2] = { keys = function(tx, k) tx:set(k, 2) end } }, settings =")
        assert.matches("migrates its data", stage(0, "--yes"))
        process.wait_for("the migration", 30, function() return c:must(1, "plugins", "tolls").data_version == 2 end)
        assert.matches("undoes the migration", run(0, "staging", "apply", folder .. "#v2", "--yes"))
        assert.equal(1, c:must(1, "plugin-get", "tolls", "rate").value)
    end)

    it("disables a plugin, and resets a setting", function()
        edit("installation.lua", "bags = {", "bags = { enabled = false,")
        edit("installation.lua", "fare = 0", "fare = default")
        assert.matches("20100 instead of 20200", stage(0, "--yes"))
        assert.equal(20100, price "staging")
    end)

    it("yields to a user's command of its name", function()
        clusters.staging:must(1, "deploy-policy", [[return policy { commands = { command { name = "apply",
            summary = "Apply", options = { { "author", "string" } },
            run = function(_, req) return req.author end } } }]])
        assert.matches("ann", run(0, "staging", "apply", "--author", "ann"))
        run(3, "staging", "usher:apply", folder, "--dry-run", "--exit-code")
    end)
end)
