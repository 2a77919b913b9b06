-- Labels: slow sanitized
--- Tests that Lua code that blocks a node for longer than an election timeout causes no election.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local shim = require "spec.support.shim"

local POLICY = [[
return policy {
    name = "spinning",
    rules = {},
    commands = { command { name = "spin", kind = "transaction", access = "client", group = "orders",
        summary = "Compute without an end", example = "spin 1", args = { { "event", "event" } },
        run = function() while true do local _ = { {} } end end } },
}
]]

-- Both of a node's VMs run this file. The loop checks the budget, and so reads the CPU clock, 50 to 200
-- times in each. That must take less than the 10 s after which a link counts as dead.
local PLUGIN = [[
for _ = 1, 50000 do end
return plugin { name = "slow", version = "1.0", summary = "Takes long to load",
    routes = { { "GET", "/", access = "public", run = function() return { body = "loaded" } end } } }
]]

local ELECTION_S = 1 -- A follower waits for up to twice as long.

describe("slow Lua code", function()
    local c
    setup(function()
        c = shim.new { start = false, profile = ("election_timeout_ms = %d"):format(ELECTION_S * 1000) }
        cluster.write(c.dir .. "/spin.lua", POLICY)
        local file = assert(io.open(c.config))
        local text = file:read("a"):gsub("data =", ("policy = %q, data ="):format(c.dir .. "/spin.lua"), 1)
        file:close()
        cluster.write(c.config, text)
        for i = 1, 3 do c:start(i) end
        c:ready()
        c:must(1, "add-event", "1", '[{"row":"A","seats":2}]')
    end)
    teardown(function() shim.close(c) end)

    it("fails its request if it loops, and the leader stays the leader", function()
        local leader = c:leader()
        local assert_no_election = c:watch_elections()
        local function spin(node)
            local client = assert(c:connect(node, 60))
            local _, why = client:call("spin", "1")
            client:close()
            -- On a busy machine, the budget can last longer than a follower waits for the leader's response.
            local code = tostring(why):match "^%u+"
            if node ~= leader and (code == "UNKNOWN" or code == "NOQUORUM") then return false, why end
            assert.matches("^INTERNAL .*budget", why)
            return true
        end
        c:faults(leader, "clock 25 cpu")
        local began = process.now()
        spin(leader)
        assert.is_true(process.now() - began > 2 * ELECTION_S, "the policy did not outlast the election timeout")
        c:faults(leader)
        for node = 1, 3 do process.wait_for("the policy's error", 120, function() return spin(node) end) end
        assert_no_election()
    end)

    it("causes no election while the followers load it as a plugin", function()
        local leader = c:leader()
        local assert_no_election = c:watch_elections()
        assert(process.run { "mkdir", c.dir .. "/slow" } == 0)
        cluster.write(c.dir .. "/slow/plugin.lua", PLUGIN)
        for node = 1, 3 do c:faults(node, node ~= leader and "clock 25 cpu" or nil) end
        local began = process.now()
        local status, out, err = process.run({ cluster.usher, "plugin", "install", c.dir .. "/slow", "--yes",
            "--no-test", "--force", "--at", c.nodes[leader].address }, { seconds = 120 })
        for node = 1, 3 do
            process.wait_for("the plugin runs", 120, function()
                return c.nodes[node].process:output():find "slow is running", out .. err .. c:logs()
            end)
            c:faults(node)
        end
        assert.is_true(process.now() - began > 4 * ELECTION_S, "the loads did not outlast the election timeout")
        assert.equal(0, status, out .. err)
        c:ready()
        assert_no_election()
    end)
end)
