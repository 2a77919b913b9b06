-- Labels: slow
-- Tests the life cycle of a plugin on a cluster: installing, upgrading and rolling back under load, faulty hooks, and
-- how plugins reach snapshots, backups and new nodes.
local cluster = require "spec.support.cluster"
local members = require "spec.support.members"
local process = require "spec.support.process"
local json = require "cjson"

-- Counts the bookings that each version sees.
local COUNTER = [[
local VERSION = %q
return plugin {
    name = "counter", version = VERSION, %s
    settings = { label = { "string", help = "the name of the count" } },
    hooks = { booked = function(tx) tx:set(VERSION, (tx:get(VERSION) or 0) + 1) end },
    commands = { command { name = "counted", summary = "Show the counts", read = "local", run = function(tx)
        return { version = VERSION, label = tx.plugin.settings.label, one = tx:get "1" or 0, two = tx:get "2" or 0 }
    end } },
}]]

local function has(text, part) assert.truthy(text:find(part, 1, true), ("%q is not in:\n%s"):format(part, text)) end

describe("a plugin on a cluster", function()
    local c, web_port
    setup(function()
        web_port = cluster.free_port(4)
        -- Every node compiles each plugin at once, which on a loaded machine can outlast the usual election timeout.
        local profile = ('election_timeout_ms = 3000, web = { listen = "localhost:%d" }'):format(web_port)
        c = cluster.new { profile = profile }
        c.extra = profile
        c:must(1, "add-event", "1", '[{"row":"A","seats":10}]', "--attributes", "{}")
        c:must(1, "add-event", "load", json.encode { rows = { { row = "A", seats = 10 } },
            areas = { { name = "FLOOR", capacity = 1000000 } } })
        process.wait_for("feature level 3", 20, function() return c:must(1, "status").feature_level >= 3 end)
    end)
    teardown(function() c:close() end)

    local function folder(name, text)
        local dir = c.dir .. "/" .. name
        os.execute(("mkdir -p '%s'"):format(dir))
        cluster.write(dir .. "/plugin.lua", text)
        return dir
    end

    local function run(...)
        local status, out, err = c:run(...)
        assert.equal(0, status, err)
        return out, err
    end

    it("has its name and its settings completed", function()
        run("plugin", "install", folder("tabs", [[return plugin { name = "tabs",
            settings = { size = { { "small", "large" }, default = "small" } } }]]), "--yes")
        for line, expected in pairs { ["plugin disable ta"] = "tabs", ["plugin set tabs s"] = "size=",
            ["plugin set tabs size=l"] = "size=large", ["plugin set tabs --unset s"] = "size" } do
            assert.equal(expected, c:must(c:leader(), "complete", line).items[1].text)
        end
        run("plugin", "remove", "tabs")
    end)

    local function wait_version(on, i, version)
        return process.wait_for(("node %d runs version %s"):format(i, version), 20, function()
            local counts, why = on:json(i, "counted", "--local")
            return counts and counts.version == version and counts, why
        end)
    end

    it("is checked without a cluster, and shows what it asks for", function()
        local status, out = process.run { cluster.usher, "plugin", "check", folder("one", COUNTER:format("1", "")) }
        assert.equal(0, status)
        has(out, "reject the change that caused them: booked")
        local failed, _, err = process.run { cluster.usher, "plugin", "check", folder("bad", "\nreturn plugin {") }
        assert.equal(1, failed)
        has(err, "plugin.lua:2")
    end)

    it("shows the warnings of `plugin check` before it is installed", function()
        local dir = folder("clock", 'return plugin { name = "clock", hooks = { take = function() os.time() end } }')
        has(select(2, run("plugin", "install", dir, "--no-test", "--force", "--dry-run")),
            "plugin.lua:1: there is no global 'os'")
    end)

    it("shows each permission once when it is installed", function()
        local dir = folder("fees", 'return plugin { name = "fees", needs = { tx = { "add_line" } } }')
        local status, out, err = c:run("plugin", "install", dir, "--yes")
        c:must(1, "plugin", "remove", "fees", "--purge")
        assert.equal(0, status, err)
        assert.matches("^name +fees\n", out)
        assert.equal(1, select(2, (out .. err):gsub("add fees, discounts", "")), out .. err)
    end)

    it("is not installed without its settings, without --yes, or under an ambiguous name", function()
        has(select(3, c:run("plugin", "install", c.dir .. "/one", "--yes")), "--set label=")
        local status, _, err = c:run("plugin", "install", c.dir .. "/one", "--set", "label=x")
        assert.equal(1, status)
        has(err, "reject the change that caused them: booked")
        folder("blocklist", "return plugin { name = 'mine' }")
        status, _, err = process.run({ require("luv").fs_realpath(cluster.usher), "plugin", "install", "blocklist",
            "--yes" }, { cwd = c.dir, env = { USHER_ADDR = c:addresses() } })
        assert.equal(2, status)
        has(err, "usher:blocklist")
        assert.same({}, c:must(1, "plugins"))
    end)

    it("is installed, upgraded and rolled back under load without a failed booking", function()
        local clients, booked, in_flight = {}, 0, 8
        for i = 1, 3 do clients[i] = assert(c:connect(i, 30)) end
        local function book_on_all_nodes()
            for _, client in ipairs(clients) do
                for _ = 1, in_flight do client:send("book", "load", "c" .. booked, "FLOOR*1") end
            end
            for _, client in ipairs(clients) do
                for _ = 1, in_flight do
                    assert(client:receive(30))
                    booked = booked + 1
                end
            end
        end
        -- Books without a pause until the command has finished, and then once more.
        local function under_load(...)
            local change = process.start({ cluster.usher, "plugin", ... },
                { env = { USHER_ADDR = c:addresses() }, out = c.dir .. "/change.log" })
            process.wait_for("the change ends", 60, function()
                book_on_all_nodes()
                return change:ended()
            end)
            assert.equal(0, change:ended(), change:output())
            book_on_all_nodes()
            return c:must(c:leader(), "counted", "--linearizable"), change:output()
        end
        local first = under_load("install", c.dir .. "/one", "--set", "label=first", "--yes")
        local before = booked
        local second, output = under_load("install", folder("two", COUNTER:format("2", "needs = { http = true },")),
            "--yes")
        has(output, "the upgrade adds:\n  - send HTTP requests")
        local third = under_load("rollback", "counter")
        assert.same({ "1", "2", "1", "first" }, { first.version, second.version, third.version, third.label })
        assert.is_true(second.two > 0 and third.one > second.one)
        -- Exactly one version has seen each booking since the installation.
        assert.equal(booked - before, third.one + third.two - first.one)
        for _, client in ipairs(clients) do client:close() end
    end)

    it("is managed from the console and over HTTP", function()
        run("console", "-c", "plugin install usher:blocklist --yes")
        run("console", "-c", "plugin set counter label=console")
        assert.equal("console", c:must(c:leader(), "counted", "--linearizable").label)
        local function post(body)
            local status, out = process.run { "/usr/bin/env", "curl", "-sS", "--fail-with-body", "--json",
                json.encode(body), ("http://localhost:%d/v1/plugin"):format(web_port) }
            assert.equal(0, status, out)
            return json.decode(out)
        end
        post { verb = "set", words = { "counter", "label=http" } }
        assert.equal("http", post({ verb = "show", words = { "counter" } }).settings[1].value)
        assert.is_false(post({ verb = "remove", words = { "blocklist" }, purge = true }).data_left)
        assert.equal(1, #c:must(2, "plugin", "list"))
    end)

    it("takes part in rehearsals, and survives a policy's deployment and rollback", function()
        c:must(1, "plugin", "install", "blocklist", "--yes")
        c:must(c:leader(), "blocklist", "add", "eve")
        for i = 1, 3 do c:must(i, "snapshot") end
        assert.matches("^DENIED", select(2, c:call(c:leader(), "book", "1", "eve", "A1")))
        local report = c:must(c:leader(), "policy", "rehearse", "return policy {}", "--last", "1")
        assert.same({ 1, 1 }, { report.requests, report.same })
        c:must(1, "deploy-policy", "return policy { name = 'other' }")
        assert.matches("^DENIED", select(2, c:call(1, "book", "1", "eve", "A1")))
        c:must(1, "rollback-policy")
        assert.matches("^DENIED", select(2, c:call(1, "book", "1", "eve", "A1")))
    end)

    it("appears in doctor if its hook fails, and sales resume once it is disabled", function()
        local function reported()
            for _, row in ipairs(c:must(c:follower(), "doctor")) do
                if json.encode(row):find("plugin disable faulty", 1, true) then return true end
            end
            return false
        end
        run("plugin", "install", folder("faulty",
            "return plugin { name = 'faulty', hooks = { booked = function() while true do end end } }"), "--yes",
            "--no-test", "--force")
        assert.matches("^INTERNAL .*plugin faulty", select(2, c:call(2, "book", "1", "ann", "A1")))
        process.wait_for("doctor names the plugin", 20, reported)
        run("plugin", "disable", "faulty")
        c:must(2, "book", "1", "ann", "A1")
        process.wait_for("doctor no longer names it", 20, function() return not reported() end)
    end)

    it("is restored from a backup", function()
        run("backup", c.dir .. "/all.usher")
        local restored = cluster.new { n = 1, start = false }
        finally(function() restored:close() end)
        run("restore", c.dir .. "/all.usher", "--file", restored.config, "--data",
            restored.dir .. "/default/" .. restored.nodes[1].address)
        restored:start(1)
        restored:ready()
        assert.same(c:must(1, "plugins"), restored:must(1, "plugins"))
        local before = wait_version(restored, 1, "1").one
        restored:must(1, "book", "1", "bob", "A2")
        assert.equal(before + 1, restored:must(1, "counted").one)
    end)

    it("is loaded from a snapshot after a restart, and reaches a new node", function()
        for i = 1, 3 do c:must(i, "snapshot") end
        local follower = c:follower()
        c:stop(follower)
        c:start(follower)
        wait_version(c, follower, "1")
        local new = members.another(c)
        c:start(new)
        members.must(c, c:leader(), "add-node", c.nodes[new].address)
        assert.equal("http", wait_version(c, new, "1").label)
        assert.equal(2, c:must(new, "plugin", "rollback", "counter", "2").revision)
        wait_version(c, new, "2")
    end)
end)
