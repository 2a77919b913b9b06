--- Tests that a policy that runs for longer than an election timeout fails its request without causing an election.
local cluster = require "spec.support.cluster"
local socket = require "socket"

local POLICY = [[
return policy {
    name = "spinning",
    rules = {},
    commands = { command { name = "spin", kind = "transaction", access = "client", group = "orders",
        summary = "Compute without an end", example = "spin 1", args = { { "event", "event" } },
        run = function() while true do local _ = { {} } end end } },
}
]]

describe("a policy that loops", function()
    local c
    setup(function()
        c = cluster.new { start = false, profile = "election_timeout_ms = 100" }
        cluster.write(c.dir .. "/spin.lua", POLICY)
        local file = assert(io.open(c.config))
        local text = file:read("a"):gsub("data =", ("policy = %q, data ="):format(c.dir .. "/spin.lua"), 1)
        file:close()
        cluster.write(c.config, text)
        for i = 1, 3 do c:start(i) end
        c:ready()
        c:must(1, "add-event", "1", '[{"row":"A","seats":2}]')
    end)
    teardown(function() c:close() end)

    it("fails on the leader, which stays the leader", function()
        local leader = c:leader()
        local term = c:must(leader, "status").term
        for i = 1, 40 do
            socket.sleep(math.random() * 0.012) -- Vary when the requests arrive relative to the leader's heartbeats.
            local reply, why = c:call(i % 3 + 1, "spin", "1")
            assert.is_nil(reply)
            assert.truthy(why:find("^INTERNAL") and why:find("budget", 1, true), why)
        end
        assert.equal(term, c:must(leader, "status").term, c:logs())
    end)
end)
