--- Tests a policy that an older version deployed and that no longer loads. Selling without its rules would be unsafe,
--- so nothing is sold until a working policy is deployed.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"

describe("a policy that no longer loads", function()
    local c
    setup(function()
        c = cluster.new { n = 1, start = false }
        -- An older version made this backup. Its policy has `rules` keyed by name, which that version treated as no
        -- rules.
        local data = c.dir .. "/default/" .. c.nodes[1].address
        local status, _, err = c:run("restore", "spec/data/lax-policy.backup", "--file", c.config, "--data", data)
        assert.equal(0, status, err)
        c:start(1)
        c:ready()
    end)
    teardown(function() c:close() end)

    it("sells nothing, and logs why", function()
        for _, line in ipairs { "book 1 bob A3", "hold 1 bob A3", "best 1 bob 1" } do
            local reply, why = c:call(1, line:match("(%S+) (%S+) (%S+) (%S+)"))
            assert.is_nil(reply)
            assert.matches("^NOTREADY nothing is sold until this is corrected: policy 1: policy.lua:1: ", why)
        end
        assert.matches("nothing is sold until this is corrected: policy 1: policy.lua:1: ", c.nodes[1].process:output())
        assert.equal(0, c:must(1, "seats", "1").counts.booked)
    end)

    local function doctor()
        for _, row in ipairs(c:must(1, "doctor")) do
            if row.check == "policy" then return row end
        end
    end

    it("is reported by doctor as an error, with the line and advice", function()
        local row = process.wait_for("doctor reports the error", 30, function()
            local found = doctor()
            return found.status == "error" and found
        end)
        assert.equal(c.nodes[1].address
            .. ": policy 1 does not load (policy.lua:1): it sells nothing while it is the leader", row.text)
        assert.matches("`usher upgrade check`", row.advice)
    end)

    it("is fixed by deploying a new policy", function()
        c:must(1, "policy", "deploy", "return policy { name = 'mended' }")
        process.wait_for("it is active", 30, function() return (c:call(1, "book", "1", "bob", "A3")) end)
        process.wait_for("the hold has expired", 30, function()
            return c:must(1, "seats", "1").counts.held == 0
        end)
        process.wait_for("doctor reports no error", 30, function()
            local row = doctor()
            return row.status == "ok" and row.text == "mended, version 2, loaded on all 1", row.text
        end)
    end)
end)
