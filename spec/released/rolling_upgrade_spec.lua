--- A cluster of a release keeps selling while its nodes are upgraded one at a time. In CI, only this spec runs a
--- release's program.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"

local PROFILE = [[secret = "4f1c9a40b7e2d6538a90c1d7", snapshot_bytes = 70000, outgoing = { "http://localhost:9" }]]

local function describe_upgrade(release)
    local c, seat, booked
    setup(function()
        seat, booked = 0, {}
        c = cluster.new { program = release.program, profile = PROFILE }
        c:must(1, "add-event", "1", '[{"row":"A","seats":99}]')
        recordings.wait_for_level(c, release.feature_level)
    end)
    teardown(function() c:close() end)

    local function sell_through_each_node()
        for i = 1, 3 do
            seat = seat + 1
            process.wait_for("node " .. i .. " sells", 20, function()
                return c:call(i, "book", "1", "ann", "A" .. seat, "--request", "r" .. seat)
            end)
            booked["A" .. seat] = "booked"
        end
    end

    local function restart(i, program)
        assert.equal(0, c:stop(i))
        c.nodes[i].program = program
        c:start(i)
    end

    local function doctor_verdict(i, name)
        for _, row in ipairs(c:json(i, "doctor") or {}) do
            if row.check == name then return row.status end
        end
    end

    it("keeps selling during the upgrade, and old and new nodes agree on the profile", function()
        sell_through_each_node()
        for i = 1, 3 do
            assert.equal(release.feature_level, c:must(i, "status").feature_level)
            restart(i, nil)
            c:ready()
            sell_through_each_node()
            if i < 3 then
                process.wait_for("an old node reports to the upgraded one", 20, function()
                    return doctor_verdict(i, "binary") == "warn"
                end)
                assert.equal("ok", doctor_verdict(i, "profile"))
            end
        end
        recordings.wait_for_level(c, releases.current_level)
        sell_through_each_node()
        assert.same(booked, c:must(2, "seats", "1", "--linearizable").taken)
    end)

    it("does not let a node go back to that version once the feature level has risen", function()
        restart(3, release.program)
        process.wait_for("the old node logs why it cannot join", 20, function()
            return c.nodes[3].process:output():find("upgrade this node to the version", 1, true)
        end)
        assert.is_nil((c:call(3, "book", "1", "ann", "A99")))
        c:kill(3)
        c.nodes[3].program = nil
        c:start(3)
        c:ready()
        sell_through_each_node()
    end)
end

for _, release in ipairs(releases.since(5)) do
    if release.is_live or release == releases.previous then
        describe("a cluster of version " .. release.version, function() describe_upgrade(release) end)
    end
end
