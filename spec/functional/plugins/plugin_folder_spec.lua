-- Labels: slow
-- Tests `usher plugin new` and `usher plugin test`, and that `plugin install` runs the specs first.
local cluster = require "spec.support.cluster"

describe("a plugin's folder", function()
    local c
    setup(function()
        c = cluster.new { n = 1 }
    end)
    teardown(function() c:close() end)

    local function run(want, ...)
        local status, out, err = c:run("plugin", ...)
        assert.equal(want, status, out .. err)
        return out .. err
    end

    it("is created with specs that pass, and is installed only while they do", function()
        local dir = c.dir .. "/thanks"
        run(0, "new", dir)
        assert.matches("3 successes", run(0, "test", dir))
        cluster.write(dir .. "/more_spec.lua", 'it("fails", function() error "on purpose" end)')
        assert.matches("on purpose", run(1, "test", dir))
        assert.matches("DENIED", run(1, "install", dir, "--yes"))
        assert.same({}, c:must(1, "plugins"))
        run(0, "install", dir, "--yes", "--no-test")
        assert.equal("thanks", c:must(1, "plugins")[1].name)
    end)

    it("is never overwritten, and is not created for a bad request", function()
        run(2, "new", c.dir)
        run(2, "new")
        for _, name in ipairs { "Bad Name", "policy" } do
            run(2, "new", c.dir .. "/" .. name)
            assert.is_nil(io.open(c.dir .. "/" .. name))
        end
        assert.matches("NOTFOUND", run(1, "new", c.dir .. "/copy", "--from", "nothing"))
        assert.is_nil(io.open(c.dir .. "/copy"))
    end)

    it("may have no specs", function()
        assert.matches("no specs", run(0, "test", "spec/data/plugins/crm"))
    end)
end)
