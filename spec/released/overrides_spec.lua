--- A profile's `lua` folder that was copied from a release keeps working.
local cluster = require "spec.support.cluster"
local releases = require "spec.support.released"

for _, release in ipairs { table.unpack(releases, 2) } do
    describe("a node with the lua folder of version " .. release.version, function()
        it("sells seats, and lets a script keep a command name that a built-in took later", function()
            local script = cluster.directory() .. "/own.lua"
            cluster.write(script, [[return command { name = "admit", summary = "Belongs to the venue",
                run = function() return { theirs = true } end }]])
            local c = cluster.new { n = 1,
                profile = ("lua = %q, scripts = { %q }"):format(release.tree .. "/lua", script) }
            finally(function() c:close() end)
            c:must(1, "add-event", "1", '[{"row":"A","seats":9}]', "--attributes", '{"start":"2031-05-01 20:00"}')
            assert.equal("booked", c:must(1, "book", "1", "ann", "A1").status)
            assert.is_true(c:must(1, "admit").theirs)
        end)
    end)
end
