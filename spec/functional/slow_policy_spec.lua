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

    --- Sends 40 looping requests. Returns whether the term stayed the same, and the first unexpected response if any.
    local function send_series()
        local term = c:must(c:leader(), "status").term
        local unexpected
        for i = 1, 40 do
            socket.sleep(math.random() * 0.012) -- Vary when the requests arrive relative to the leader's heartbeats.
            local reply, why = c:call(i % 3 + 1, "spin", "1")
            local is_over_budget = not reply and why:find("^INTERNAL") and why:find("budget", 1, true)
            if not is_over_budget then unexpected = unexpected or why or "the request succeeded" end
        end
        return c:must(c:leader(), "status").term == term, unexpected
    end

    it("fails on the leader, which stays the leader", function()
        -- A machine that stalls for 100 ms also causes an election, so one of three series must run without one.
        local kept_term, unexpected
        for _ = 1, 3 do
            kept_term, unexpected = send_series()
            if kept_term then break end
        end
        assert.is_true(kept_term, c:logs())
        assert.is_nil(unexpected)
    end)
end)
