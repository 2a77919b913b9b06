--- Lines of `usher plugin` that version 0.7.0 left to the node's parser.
local cluster = require "spec.support.cluster"

describe("usher plugin", function()
    it("accepts the node's notations for flags and numbers", function()
        local c = cluster.new { n = 1 }
        finally(function() c:close() end)
        for _, line in ipairs { "check blocklist --yes --request r1",
            "install blocklist --no-test --check=1 --yes=true --expect 0.0", "--yes=1 --force=1 install blocklist" } do
            local words = { "plugin" }
            for word in line:gmatch "%S+" do words[#words + 1] = word end
            local status, _, err = c:run(table.unpack(words))
            assert.equal(0, status, err)
        end
        assert.matches("^1.*DENIED", table.concat { c:run("plugin", "install", "members", "--no-test", "--yes=0") })
    end)
end)
