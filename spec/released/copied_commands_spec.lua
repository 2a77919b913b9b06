--- The copies of built-in commands that `policy show 0` prints also load on nodes that are not upgraded yet.
local cluster = require "spec.support.cluster"
local json = require "cjson"

describe("a policy with copies of this version's commands", function()
    local bundle
    setup(function()
        local c = cluster.new { n = 1 }
        local files, modules = c:must(1, "policies", "0").files, {}
        c:close()
        files["policies.lua"], files["policy.lua"] = nil, nil -- A bundle cannot replace the policy commands.
        files["charts.lua"] = nil -- Its plan argument accepts text, which version 0.1.0 does not support.
        for name in pairs(files) do modules[#modules + 1] = ("(require %q)"):format(name:match "^(.*)%.lua$") end
        files["policy.lua"] = ("return policy { commands = { %s } }"):format(table.concat(modules, ", "))
        bundle = json.encode(files)
    end)

    for _, release in ipairs(require "spec.support.released") do
        it("loads on version " .. release.version, function()
            local c = cluster.new { n = 1, program = release.program }
            finally(function() c:close() end)
            c:must(1, "add-event", "1", '[{"row":"A","seats":2}]')
            c:must(1, "deploy-policy", bundle)
            assert.equal("booked", c:must(1, "book", "1", "ann", "A1").status)
            assert.matches("^TAKEN .*A2", select(2, c:call(1, "book", "1", "bob", "A1")))
            if release.version ~= "0.1.0" then assert.equal("1", c:must(1, "prices", "1").event) end
        end)
    end
end)
