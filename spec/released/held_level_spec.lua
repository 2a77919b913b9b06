-- Labels: live
--- A held feature level keeps the way back to the previous release open.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"

local release = releases.previous

describe("a cluster of version " .. release.version .. " with a held feature level", function()
    it("can be upgraded, go back with its sales, and make the upgrade final", function()
        local c, sold = cluster.new { program = release.program }, 0
        finally(function() c:close() end)
        local function restart(i, program)
            assert.equal(0, c:stop(i))
            c.nodes[i].program = program
            c:start(i)
            c:ready()
            sold = sold + 1
            c:must(i, "book", "1", "ann", "A" .. sold)
        end
        local function doctor(check)
            for _, row in ipairs(c:must(1, "doctor")) do
                if row.check == check then return row.status end
            end
        end
        c:must(1, "add-event", "1", "A 1-20")
        recordings.wait_for_level(c, release.feature_level)
        assert.is_true(c:must(1, "feature-level", "hold").held)
        for i = 1, 3 do restart(i) end
        c:lead(1)
        local held = { level = release.feature_level, supported = release.feature_level + 1, held = true }
        assert.same(held, c:must(1, "feature-level"))
        assert.equal("warn", doctor "upgrade")

        restart(3, release.program)
        c:lead(3)
        process.wait_for("the old node reports", 30, function() return doctor "binary" == "warn" end)
        assert.equal(sold, c:must(3, "seats", "1", "--linearizable").counts.booked)
        assert.matches("^CONFLICT " .. c.nodes[3].address, select(2, c:call(1, "feature-level", "raise")))
        local _, _, refusal = process.run { cluster.usher, "--at", c.nodes[3].address, "feature-level", "raise" }
        assert.matches("CONFLICT .*runs an older version", refusal)
        assert.same(held, c:must(1, "feature-level"))

        restart(3)
        local raised = process.wait_for("the raise", 30, function() return c:json(1, "feature-level", "raise") end)
        assert.same({ level = held.supported, supported = held.supported, held = false }, raised)
        assert.is_true(c:must(1, "feature-level", "hold").held)
        assert.is_nil(doctor "upgrade")
    end)
end)
