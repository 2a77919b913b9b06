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
                files.write(path, name == "plugin.lua" and 'return plugin { name = "p", usher = "0.7" }' or "return 1")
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
            return plugin { name = "slow", usher = "0.7", timers = { tick = { every = "1s", run = function(ctx)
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
