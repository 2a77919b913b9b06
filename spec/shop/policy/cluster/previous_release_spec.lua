--- A cluster at a lower feature level may have members of an earlier release, so it refuses what those lack.
local test = require "usher.test"

local function house_at(level) return test.house { rows = { "A: .." }, feature_level = level } end

describe("a cluster that may have members of version 0.8.0", function()
    it("installs exactly those shipped plugins that have not changed since", function()
        local house, released = house_at(8), require("engine.releases.names_0_8").shipped
        for name, sha256 in pairs(released) do
            local has_changed = house:grants { "install-plugin", name, "--check" }.sha256 ~= sha256
            local _, failure = house:run { "install-plugin", name, "--yes", "--dry-run" }
            assert.equal(has_changed, (failure and failure.message)
                == ("the shipped plugin %s needs version 0.9.0 on every node"):format(name), name)
        end
        assert.equal("bundles_of_0_9", require("engine.previous_release").capability_of_shipped("mail", "changed"))
    end)
end)

it("refuses a name for the full price, which an older leader would drop", function()
    local line = { "set-price-list", "p", '{"currency":"EUR","prices":{"default":"9"},"full_price_name":"Adult"}' }
    house_at(7):refuses(line, { code = "CONFLICT" })
    house_at(8):grants(line)
end)
