-- Labels: slow
--- Tries to break sentences of the manual that say "never" or "always", on a real node. Each case names its page.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local shops = require "spec.support.shop"
local terminal = require "spec.support.terminal"
local uv = require "luv"

local POLICY = [[return policy { commands = { command { name = "redeem",
    args = { { "token", "string", secret = true }, { "outcome", "string" } }, run = function(tx, req)
        if req.outcome == "no" then deny "no" end
        tx:set("redeemed", true)
        return {}
    end } } }]]

describe("the manual's guarantee", function()
    local c, dir, shop, port
    local function has_file_with(folder, text) return process.run { "grep", "-rqaF", text, folder } == 0 end

    --- Runs `usher` as the admin, with an empty folder as its home, its temporary folder and its working directory.
    local function run_in(folder, input, ...)
        local path = assert(uv.fs_realpath(dir)) .. "/" .. folder
        assert(os.execute(("mkdir -p '%s'"):format(path)))
        local status, out, err = process.run({ assert(uv.fs_realpath(cluster.usher)), ... }, { cwd = path,
            input = input, env = { USHER_ADDR = c:addresses(), HOME = path, TMPDIR = path, XDG_CACHE_HOME = path,
                XDG_STATE_HOME = path } })
        assert.equal(0, status, out .. err)
        return out, path
    end

    setup(function()
        dir, shop, port = cluster.directory(), shops.start(), cluster.free_port()
        c = cluster.new { n = 1, profile = ('secret = %q, tls = "auto", web = { listen = "localhost:%d" }, %s'):format(
            ("s"):rep(40), port, shops.profile(shop.port, 'events = { "booked" }')) }
        c:must(1, "deploy-policy", POLICY)
        c:must(1, "add-event", "1", '[{"row":"A","seats":9}]')
        c:must(1, "book", "1", "private-person", "A1")
    end)
    teardown(function()
        c:close()
        shop.close()
        os.execute("rm -rf '" .. dir .. "'")
    end)

    it("holds that no file has a secret token (privacy), or an automatic certificate's key (configure)", function()
        c:must(1, "redeem", "accepted-token", "yes", "--request", "r1")
        assert.is_nil(c:call(1, "redeem", "rejected-token", "no", "--request", "r2"))
        c:must(1, "snapshot")
        c:stop(1)
        assert.is_true(has_file_with(c.dir, "private-person"))
        for _, text in ipairs { "accepted-token", "rejected-token", "PRIVATE KEY" } do
            assert.is_false(has_file_with(c.dir, text), text)
        end
        c:start(1)
        c:ready()
    end)

    it("holds that the debugger (test-policy) and a scratch copy (limits) write no state to the disk", function()
        local out, home = run_in("debug", "c\n", "policy", "debug", "book", "1", "bob", "A2")
        assert.matches("accepted", out)
        assert.is_false(has_file_with(home, "private-person"))
        out, home = run_in("scratch", "scratch\norders --event 1\n", "console")
        assert.matches("private%-person", out)
        assert.is_false(has_file_with(home, "private-person"))
    end)

    it("holds that the debugger never pauses a node (test-policy)", function()
        local screen = terminal.start({ cluster.usher, "policy", "debug", "redeem", "t", "yes" },
            { dir = c.dir, env = { USHER_ADDR = c:addresses() }, height = 100 })
        finally(function() screen:close() end)
        assert.matches("step 1 of", screen:wait "(debug)")
        c:must(1, "redeem", "t", "yes")
    end)

    it("holds that `deploy-policy` never rehearses (test-policy)", function()
        local broken = 'return policy { price = function() error "broken" end }'
        assert.is_nil(c:call(1, "policy", "deploy", broken))
        c:must(1, "deploy-policy", broken)
        c:must(1, "deploy-policy", POLICY)
    end)

    it("holds that `install-plugin` never rehearses (rehearsals)", function()
        local broken = json.encode { ["plugin.lua"] = [[return plugin { name = "broken",
            rules = { rule { name = "fails", on = "take", check = function() error "broken" end } } }]] }
        finally(function() c:call(1, "plugin", "remove", "broken") end)
        assert.matches("^DENIED", select(2, c:call(1, "plugin", "install", broken, "--yes")))
        assert.is_nil(c:must(1, "install-plugin", broken, "--yes").warnings)
        assert.matches("^INTERNAL", select(2, c:call(1, "book", "1", "ann", "A8")))
    end)

    it("holds that the node's log has no customer, order or code (overview)", function()
        local order = c:must(1, "hold", "1", "private-person", "A5", "--code", "EARLYBIRD").order
        assert.is_nil(c:call(1, "book", "1", "private-person", "A5", "--code", "EARLYBIRD"))
        assert.is_nil(c:call(1, "confirm", order, "--no-such-option", "private-person"))
        c:must(1, "release", order)
        for _, text in ipairs { "private%-person", order, "EARLYBIRD" } do
            assert.not_matches(text, c.nodes[1].process:output())
        end
    end)

    it("holds that a scratch copy sends no webhook (limits)", function()
        assert.matches("A3", (run_in("scratch", "scratch\nbook 1 imagined A3\n", "console")))
        local real = c:must(1, "book", "1", "ann", "A3").order
        process.wait_for("the real booking", 20, function() return table.remove(shops.booked(shop)) == real end)
        for _, message in ipairs(shops.taken(shop)) do assert.not_equal("imagined", message.data.customer) end
    end)

    it("holds that `watch` shows no customer or order (commands)", function()
        local out = dir .. "/watch.out"
        local watch = process.start({ cluster.usher, "watch" }, { env = { USHER_ADDR = c:addresses() }, out = out })
        finally(function() watch:kill() end)
        local orders = {}
        process.wait_for("a change", 20, function()
            orders[#orders + 1] = c:must(1, "hold", "1", "private-person", "A4").order
            c:must(1, "release", orders[#orders])
            return watch:output():find "A4.*A4"
        end)
        assert.not_matches("private%-person", watch:output())
        for _, order in ipairs(orders) do assert.not_matches(order, watch:output()) end
    end)

    it("holds that the folder .usher is never deployed (write-policy)", function()
        assert(os.execute(("mkdir -p '%s/deploy/mine/.usher'"):format(dir)))
        files.write(dir .. "/deploy/mine/policy.lua", "return policy {} -- in-plain-sight")
        files.write(dir .. "/deploy/mine/.usher/types.lua", "return 'out-of-sight'")
        run_in("deploy", "", "policy", "deploy", "mine", "--yes")
        assert.is_true(has_file_with(c.dir, "in-plain-sight"))
        assert.is_false(has_file_with(c.dir, "out-of-sight"))
    end)

    it("holds that `plugin pack` gives the same bytes for the same files (plugins)", function()
        local function pack(folder, names, time)
            assert(os.execute(("mkdir -p '%s/%s/p'"):format(dir, folder)))
            for _, name in ipairs(names) do
                local path = ("%s/%s/p/%s"):format(dir, folder, name)
                files.write(path, name == "plugin.lua" and 'return plugin { name = "p" }' or "return 1")
                assert(uv.fs_utime(path, time, time))
                assert(uv.fs_chmod(path, tonumber(time == 1 and "600" or "755", 8)))
            end
            local _, path = run_in(folder, "", "plugin", "pack", "p", folder .. ".tar.gz")
            return files.read(("%s/%s.tar.gz"):format(path, folder))
        end
        assert.equal(pack("one", { "plugin.lua", "a.lua", "b.lua" }, 1),
            pack("two", { "b.lua", "a.lua", "plugin.lua" }, 1e9))
    end)

    it("holds that the runs of a plugin's timer never overlap (script-api)", function()
        c:must(1, "install-plugin", json.encode { ["plugin.lua"] = [[local running, runs, most = 0, 0, 0
            return plugin { name = "slow", timers = { tick = { every = "1s", run = function(ctx)
                running = running + 1
                most = math.max(most, running)
                if runs == 0 then sleep "2500ms" end
                running, runs = running - 1, runs + 1
                ctx:set(("run%d/most%d"):format(runs, most), 1)
            end } } }]] }, "--yes")
        local keys = process.wait_for("two runs", 30, function()
            local keys = c:must(1, "plugin-keys", "slow").keys
            return keys[2] and keys
        end)
        assert.same({ "run1/most1", "run2/most1" }, { keys[1], keys[2] })
    end)

    it("holds that a scratch copy runs no job, timer, route or node command of a plugin (limits)", function()
        c:must(1, "install-plugin", json.encode { ["plugin.lua"] = [[return plugin { name = "busy",
            commands = {
                command { name = "arm", run = function(tx) tx:set("armed", 1) tx:enqueue("work", {}) return {} end },
                command { name = "poke", kind = "node", run = function(ctx) ctx:set("ran/command", 1) return {} end } },
            jobs = { work = function(ctx) ctx:set("ran/job", 1) end },
            routes = { { "GET", "/", access = "public", run = function(ctx) ctx:set("ran/route", 1) end } },
            timers = { tick = { every = "1s", run = function(ctx)
                if ctx:get "armed" then ctx:set("ran/timer", 1) end
            end } } }]] }, "--yes")
        finally(function() c:must(1, "plugin", "disable", "busy") end)
        local route, script = ("http://localhost:%d/x/busy/"):format(port), assert(uv.fs_realpath(dir)) .. "/visit.lua"
        files.write(script, ('on("start", function() assert(http { url = %q }) end)'):format(route))
        local lines = "scratch\narm\nprint(pcall(usher.poke))\nload " .. script .. "\npass 1m\nplugin-keys busy\n"
        local out = run_in("scratch", lines, "console")
        assert.matches("armed", out)
        assert.not_matches("ran/", out)
        assert.same({}, c:must(1, "plugin-keys", "busy").keys)
        c:must(1, "arm")
        process.wait_for("the node runs all four", 30, function()
            process.run { "curl", "-s", "--noproxy", "*", route }
            return c:call(1, "poke") and #c:must(1, "plugin-keys", "busy").keys == 5
        end)
    end)

    it("holds that a pattern never matches an event's channel (resp)", function()
        local client = c:connect(1)
        finally(function() client:close() end)
        assert(client:call("PSUBSCRIBE", "*"))
        assert(client:call("SUBSCRIBE", "event:1"))
        c:must(1, "release", c:must(1, "hold", "1", "ann", "A6").order)
        for _ = 1, 2 do assert.equal("message", client:receive(20)[1]) end
        assert.equal("pong", client:call "PING"[1])
    end)

    it("holds that a failing rehearsal never refuses a rollback (rehearsals)", function()
        finally(function() c:must(1, "deploy-policy", POLICY) end)
        local broken = c:must(1, "deploy-policy", 'return policy { price = function() error "broken" end }').version
        c:must(1, "deploy-policy", POLICY)
        local status, out, err = c:run("policy", "rollback", ("%d"):format(broken))
        assert.equal(0, status, err)
        assert.matches("broken", out .. err)
        assert.matches("broken", c:must(1, "policy", "show"))
    end)

    it("holds that the words after `--` are always a debugged script's arguments (commands)", function()
        local path = assert(uv.fs_realpath(dir)) .. "/words.lua"
        files.write(path, 'print(table.concat(arg, "|"))')
        assert.matches("--help|--at|x|-w|--", run_in("debug", "c\n", "script", "debug", path, "--", "--help", "--at",
            "x", "-w", "--"), 1, true)
    end)

    it("holds that a stream's last frame is always `done`, with an integer (resp)", function()
        local client = c:connect(1)
        finally(function() client:close() end)
        assert(client:call("USHER.SESSION", "extended"))
        local ENDLESS = "while true do print(1) sleep '1ms' end"
        for _, line in ipairs { "", "events", "book 1 ann A1", "1 +* 1", "if true then", "error {}", ENDLESS,
            "for _ = 1, 300 do print(('x'):rep(10000)) end error 'late'", "return ('x'):rep(1 << 30)" } do
            local frame = assert(client:call("USHER.LINE", line))
            if line == ENDLESS then client:send "USHER.KILL" end
            while frame[1] ~= "done" do frame = assert(client:receive(20)) end
            assert.is_number(frame[2], line)
            assert.equal("PONG", (client:call "PING"))
        end
    end)

    it("holds that `usher_build_info` is always 1 (metrics)", function()
        local key = c:must(1, "key", "create", "scraper", "--access", "operator").key
        local _, out = process.run { "curl", "-s", "--noproxy", "*", "-H", "Authorization: Bearer " .. key,
            ("http://localhost:%d/metrics"):format(port) }
        assert.matches(('\nusher_build_info{version="%s"} 1\n'):format(c:must(1, "status").version), out, 1, true)
    end)

    it("holds that a run that blocks no start is never a warning (doctor)", function()
        files.write(dir .. "/half.lua", [[require("usher.script").repeatable()
            assert(usher.block { "1", "A9" }) error "stop"]])
        assert.matches("half.lua:2: stop", (select(3, c:run("run", "--yes", dir .. "/half.lua"))))
        local _, out = c:run("doctor", "--no-ping")
        assert.matches("%f[%a]ok ", (assert(out:match "[^\n]*not finished", out)))
    end)

    it("holds that piped output is never shortened (console)", function()
        local out = run_in("piped", "", "console", "-c",
            'local rows = {} for n = 1, 300 do rows[n] = { n = n, text = ("x"):rep(500) .. "!" } end return rows')
        assert.equal(300, select(2, out:gsub(("x"):rep(500) .. "!", "")))
    end)

    it("holds that Alt-Enter and Ctrl-O always start a new line, even after a whole statement (console)", function()
        local screen = terminal.start({ cluster.usher, "console" },
            { dir = c.dir, env = { USHER_ADDR = c:addresses(), XDG_STATE_HOME = uv.fs_realpath(dir) } })
        finally(function() screen:close() end)
        screen:wait "@default>"
        screen:type "return 70000\27\r+ 800\15+ 9\r"
        screen:wait "70809"
    end)

    it("holds that a script never reads a start-up file, even at a terminal (console)", function()
        local folder = assert(uv.fs_realpath(dir))
        assert(os.execute(("mkdir -p '%s/usher'"):format(folder)))
        for _, name in ipairs { "consolerc", "consolerc-default" } do
            files.write(("%s/usher/%s"):format(folder, name), ("set started/%s 1"):format(name))
        end
        files.write(folder .. "/plain.lua", 'print "the script ran"')
        local screens = {}
        finally(function() for _, screen in ipairs(screens) do screen:close() end end)
        local function keys_after(text, ...)
            screens[#screens + 1] = terminal.start({ cluster.usher, ... }, { dir = c.dir,
                env = { USHER_ADDR = c:addresses(), XDG_CONFIG_HOME = folder, XDG_STATE_HOME = folder } })
            screens[#screens]:wait(text)
            return #c:must(1, "keys", "started/")
        end
        assert.equal(0, keys_after("[ended 0]", "run", folder .. "/plain.lua"))
        assert.equal(2, keys_after("@default>", "console"))
    end)

    it("holds that the hashes of settings are never shown, even in a bug report (monitor)", function()
        local vitals = c:must(1, "bug-report").members[1].vitals
        assert.is_nil(vitals.settings)
        for _, name in ipairs { "users_hash", "profile_hash", "limits_hash", "secret_id" } do
            assert.equal("(text)", vitals[name])
        end
    end)

    it("holds that a valid API key is always accepted (http)", function()
        local key = c:must(1, "key", "create", "app", "--access", "client").key
        local function status_with(bearer)
            return select(2, process.run { "curl", "-s", "-o", "/dev/null", "-w", "%{http_code}", "--noproxy", "*",
                "-H", "Authorization: Bearer " .. bearer, ("http://localhost:%d/v1/events"):format(port) })
        end
        for n = 10, 21 do status_with(key:sub(1, -3) .. n) end
        assert.equal("429", status_with(key:sub(1, -4) .. "zzz"))
        assert.equal("200", status_with(key))
    end)

    it("holds that `usher` never repeats a Lua statement (console)", function()
        local out = dir .. "/statement.out"
        local client = process.start({ cluster.usher, "console", "-c",
            'usher.set("once/" .. now(), 1) while true do sleep "50ms" end' },
            { env = { USHER_ADDR = c:addresses() }, out = out })
        finally(function() client:kill() end)
        process.wait_for("the statement runs", 20, function() return c:must(1, "keys", "once/")[1] end)
        c:kill(1)
        c:start(1)
        c:ready()
        assert.not_equal(0, client:wait(60))
        assert.matches("UNKNOWN", client:output())
        assert.equal(1, #c:must(1, "keys", "once/"))
    end)
end)
