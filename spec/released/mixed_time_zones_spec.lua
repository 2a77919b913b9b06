--- Time zones while a cluster is upgraded from a released version.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"

local PLAN = '[{"row":"A","seats":4}]'

describe("a node that is upgraded before the others", function()
    it("reads the events that they stored, and doctor accepts that they report no tzdata", function()
        local c = cluster.new { program = require("spec.support.released")[1].program }
        finally(function() c:close() end)
        c:must(1, "add-event", "local", PLAN, "--attributes", '{"start":"2027-07-01 20:00","zone":"Asia/Tokyo"}')
        c:must(1, "add-event", "typo", PLAN, "--attributes", '{"start":"2027-07-01 20:00","zone":"Asia/Tokio"}')
        assert.equal(0, c:stop(2))
        c.nodes[2].program = nil
        c:start(2)
        c:ready()
        c:must(2, "book", "typo", "ann", "A1")
        c:catch_up()
        assert.equal(1814472000000, c:must(2, "event", "typo").starts_at)
        assert.equal(1814472000000 - 9 * 3600000, c:must(2, "event", "local").starts_at)
        local rows = process.wait_for("the older nodes have reported", 20, function()
            local rows = {}
            for _, row in ipairs(c:must(2, "doctor")) do rows[row.check] = row end
            return rows.binary.status == "warn" and rows
        end)
        assert.equal("ok", rows.tzdata.status)
        assert.matches("on 1 of 3 nodes", rows.tzdata.text)
    end)
end)
