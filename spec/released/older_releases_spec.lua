--- A cluster of a version before 0.9.0 is upgraded by stopping all of its nodes.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local releases = require "spec.support.released"

local OLDEST_PEER = releases[9]
local ADVICE = "stop all nodes, upgrade them and start them again"

local function sell(c, i, seat)
    process.wait_for("node " .. i .. " sells", 30, function()
        return c:call(i, "book", "1", "ann", seat, "--request", seat)
    end)
end

local function open_sales(c)
    c:must(1, "add-event", "1", '[{"row":"A","seats":9}]')
    sell(c, 1, "A1")
    c:catch_up()
    c:must(1, "snapshot") -- The other nodes have only their logs.
    sell(c, 1, "A2")
end

local function check_refusal(c)
    open_sales(c)
    assert.equal(0, c:stop(3))
    c.nodes[3].program = nil
    c:start(3)
    process.wait_for("doctor explains the refusal", 30, function()
        for _, row in ipairs(c:json(3, "doctor") or {}) do
            if row.check == "reach" and row.text:find(ADVICE, 1, true) then return true end
        end
    end)
    for i = 1, 3 do
        process.wait_for("node " .. i .. " logs the refusal", 30, function()
            return c.nodes[i].process:output():find(ADVICE, 1, true)
        end)
    end
    sell(c, 1, "A3")
    assert.matches("^NOTREADY ", select(2, c:call(3, "seats", "1")))
end

--- Upgrades the stopped nodes, of which the third lacks the last sale.
local function check_upgrade(c)
    c:start(1)
    c:start(3)
    sell(c, 3, "A4")
    assert.equal(releases.current_level, c:must(c:leader(), "status").feature_level)
    local order = c:must(3, "book", "1", "bob", "A5").order
    assert.is_string(c:must(3, "tickets", order).tickets[1].code)
    c:start(2)
    recordings.wait_for_level(c, releases.current_level)
    for i = 1, 3 do
        assert.same({ A1 = "booked", A2 = "booked", A3 = "booked", A4 = "booked", A5 = "booked" },
            c:must(i, "seats", "1", "--linearizable").taken)
    end
    process.wait_for("all nodes have the same digest", 30, function()
        local a, b, d = c:must(1, "status"), c:must(2, "status"), c:must(3, "status")
        return a.digest == b.digest and b.digest == d.digest
    end)
end

for _, release in ipairs { table.unpack(releases, 1, OLDEST_PEER.feature_level - 1) } do
    describe("a cluster of version " .. release.version, function()
        if release.is_live then
            it("is refused by an upgraded node, which says what to do", function()
                local c = cluster.new { program = release.program }
                finally(function() c:close() end)
                recordings.wait_for_level(c, release.feature_level)
                check_refusal(c)
                for i = 1, 3 do
                    assert.equal(0, c:stop(i))
                    c.nodes[i].program = nil
                end
                check_upgrade(c)
            end)
        end
        if release.feature_level > 4 then return end -- The later ones have no recording of three nodes.

        it("sells as soon as a majority is upgraded, and reaches the current level with the last node", function()
            local c = recordings.upgraded(release, "three-nodes", { n = 3, start = false }, function(old)
                open_sales(old)
                assert.equal(0, old:stop(3))
                sell(old, 1, "A3")
            end)
            finally(function() c:close() end)
            check_upgrade(c)
        end)
    end)
end
