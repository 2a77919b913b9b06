--- Tests that a policy that runs for longer than an election timeout fails its request without causing an election.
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

local ELECTION_S = 1 -- A follower waits for up to twice as long.

describe("a policy that loops", function()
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

    it("fails on the leader, which stays the leader", function()
        local leader = c:leader()
        local term = c:must(leader, "status").term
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
        assert.equal(term, c:must(c:leader(), "status").term, c:logs())
    end)
end)
