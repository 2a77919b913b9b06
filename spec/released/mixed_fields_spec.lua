-- Labels: live
--- HTTP statuses and fields stay the same while a cluster has both released and current nodes.
local fields = require "spec.shop.support.response_fields"
local releases = require "spec.support.released"
local release = releases.previous

describe("statuses and fields in a cluster with version " .. release.version, function()
    local c, web
    setup(function()
        c, web = fields.start(release.program)
        assert.equal(0, c:stop(2))
        c.nodes[2].program = nil
        c:start(2)
        c:ready()
    end)
    teardown(function() c:close() end)

    local function check(leader, follower)
        c:lead(leader)
        local event = "mixed" .. leader
        c:must(follower, "add-event", event, '[{"row":"A","seats":2}]')
        c:must(follower, "book", event, "ann", "A1", "--request", event)
        assert.matches("^TAKEN .*; free nearby: A2$", select(2, c:call(follower, "book", event, "bob", "A1")))
        assert.matches("^CONFLICT ", select(2, c:call(follower, "book", event, "ann", "A2", "--request", event)))
        for _, name in ipairs(fields.CHECKS) do fields[name](c, web, follower) end
    end

    it("reach a current follower from a released leader", function() check(1, 2) end)
    it("reach a released follower from a current leader", function() check(2, 1) end)
end)
