-- Labels: slow sanitized
--- Tests a node's life cycle as its operator sees it: failed starts, restarts, signals and diagnostics.
local cluster = require "spec.support.cluster"
local members = require "spec.support.members"
local process = require "spec.support.process"
local socket = require "socket"

--- Returns a cluster that is not started yet (one node, or `options.n`) whose profile has a script with this text.
local function with_script(text, options)
    local c = cluster.new { n = options and options.n or 1, start = false }
    cluster.write(c.dir .. "/own.lua", text)
    local file = assert(io.open(c.config))
    local profile = file:read("a"):gsub("data =", ("scripts = { %q }, data ="):format(c.dir .. "/own.lua"), 1)
    file:close()
    cluster.write(c.config, profile)
    return c
end

describe("a node", function()
    it("reports a port in use and exits, even if a script has timers", function()
        local c = with_script 'every("1h", function() end) every("20ms", function() end)'
        local other = assert(socket.bind("127.0.0.1", c.nodes[1].port))
        c:start(1)
        assert.equal(1, c.nodes[1].process:wait(10))
        assert.truthy(c.nodes[1].process:output():find("is in use; is this node already running?", 1, true), c:logs())
        other:close()
        c:close()
    end)

    it("reports a membership change once, not again after a restart", function()
        local c = with_script('on("member", function(m) log.info("heard of " .. m.address) end)', { n = 2 })
        c.extra = ("scripts = { %q }"):format(c.dir .. "/own.lua")
        members.profile(c, { 1 })
        c:start(1)
        process.wait_for("the node leads", 30, function() return (c:json(1, "status") or {}).role == "leader" end)
        members.profile(c, { 1, 2 })
        c:start(2)
        members.must(c, 1, "add-node", c.nodes[2].address)
        local function count(text) return select(2, c.nodes[1].process:output():gsub(text, "")) end
        process.wait_for("the member hook runs", 30, function()
            return count "heard of" > 0 and count "is a voter" == 1
        end)
        assert.equal(0, c:stop(1))
        local told = count "heard of"
        c:start(1)
        c:ready()
        assert.equal(1, count "is a voter", c:logs())
        assert.equal(told, count "heard of", c:logs())
        c:close()
    end)

    it("is checked by `doctor`, which exits with 1 when it finds an error", function()
        local c = with_script('every("20ms", function() error "no luck" end)', { n = 2 })
        local function doctor()
            local rows = {}
            -- The node's own row comes before those about the other node.
            for _, row in ipairs(c:must(1, "doctor")) do rows[row.check] = rows[row.check] or row end
            return rows
        end
        c:start(1)
        c:start(2)
        c:ready()
        process.wait_for("the timer has failed", 30, function()
            local row = doctor().scripts
            return row.status == "warn" and row.text:find("no luck", 1, true), row.text
        end)
        process.wait_for("warnings alone give status 0", 30, function()
            c:call(1, "health") -- A slow disk write counts as an error until later writes lower the average.
            return c:run "doctor" == 0
        end)
        local drained = c:follower()
        members.must(c, drained, "drain", "on")
        process.wait_for("doctor reports the drain", 30, function() return doctor().drain end)
        assert.equal("warn", doctor().backup.status)
        members.must(c, drained, "drain", "off")
        c:stop(1)
        cluster.write(c.dir .. "/own.lua", "this is no Lua")
        c:start(1)
        c:ready()
        assert.equal("error", doctor().scripts.status)
        assert.equal(1, (c:run "doctor"))
        c:close()
    end)

    it("that is waiting for its cluster tells the client which node is missing", function()
        local c = cluster.new { start = false }
        c:start(1)
        process.wait_for("the node listens", 30, function() return c:call(1, "PING") end)
        local asking = process.start({ cluster.usher, "events", "--at", c.nodes[1].address },
            { out = c.dir .. "/asking" })
        process.wait_for("the client prints the missing node", 30, function()
            return asking:output():find("waiting for " .. c.nodes[2].address, 1, true)
        end)
        assert.is_nil(asking:ended())
        c:start(2)
        c:start(3)
        assert.equal(0, asking:wait(30)) -- The command completes once the cluster is up.
        c:close()
    end)

    it("exits cleanly on a second signal while a worker hashes a password", function()
        local hash = "pbkdf2-sha256$2000000$00ff$" .. ("0"):rep(64)
        local c = cluster.new { n = 1, start = false, profile = ("users = { app = { password = %q } }"):format(hash),
            env = function() return { ASAN_OPTIONS = "detect_leaks=0" } end } -- Such a stop frees nothing.
        c:start(1)
        local node = c.nodes[1].process
        process.wait_for("the node serves", 60, function() return node:output():find " serves on " end)
        local app, other = assert(c:connect(1, 60)), assert(c:connect(1, 60))
        app:send("AUTH", "app", "wrong")
        other:call "PING" -- The node has now read the login too.
        node:signal "sigterm"
        node:signal "sigint"
        assert.equal(0, node:wait(60), c:logs())
        c:close()
    end)

    it("keeps only the newest backups of a series with --keep", function()
        local c = cluster.new { n = 1 }
        for _, name in ipairs { "monday", "2026-05-01", "2026-05-02", "2026-05-03" } do
            c:must(1, "backup", name .. ".usher", "--keep", "2")
        end
        local dir = ("%s/default/%s/backups"):format(c.dir, c.nodes[1].address)
        local _, list = process.run({ "ls", dir }, {})
        assert.equal("2026-05-02.usher\n2026-05-03.usher\nmonday.usher\n", list)
        c:close()
    end)

    it("reloads its scripts on SIGHUP and keeps running", function()
        local c = with_script 'log.info("first edition")'
        c:start(1)
        c:ready()
        cluster.write(c.dir .. "/own.lua", 'log.info("second edition")')
        c.nodes[1].process:signal "sighup"
        process.wait_for("the scripts are reloaded", 30, function()
            return c.nodes[1].process:output():find("SIGHUP: reloaded all scripts", 1, true)
        end)
        assert.truthy(c.nodes[1].process:output():find("second edition", 1, true), c:logs())
        cluster.write(c.dir .. "/own.lua", "this is no Lua")
        c.nodes[1].process:signal "sighup"
        process.wait_for("the error is logged", 30, function()
            return c.nodes[1].process:output():find("the scripts keep running unchanged", 1, true)
        end)
        assert.equal("leader", c:must(1, "status").role)
        assert.equal(0, c:stop(1))
        c:close()
    end)
end)
