--- A list of secrets and `reload` in a cluster that still has a node of version 0.2.0.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"

describe("a node with two secrets", function()
    it("works with an older node, and keeps its first secret until that node is upgraded", function()
        local c = cluster.new { n = 2, start = false, profile = 'secret = "old"' }
        finally(function() c:close() end)
        local profile = files.read(c.config)
        local function set_secret(text) files.write(c.config, (profile:gsub('"old"', text))) end
        c.nodes[1].program = require("spec.support.released")[2].program
        c:start(1)
        process.wait_for("the older node has read its profile", 30, function() return c:call(1, "PING") end)
        set_secret '{ "old", "new" }'
        c:start(2)
        c:ready()
        local rows = process.wait_for("the older node has reported", 30, function()
            local rows = {}
            for _, row in ipairs(c:must(2, "doctor")) do rows[row.check] = row end
            return rows.binary.status == "warn" and rows
        end)
        assert.equal("ok", rows.profile.status)
        assert.matches("only 1 of 2", rows.secret.text)
        set_secret '{ "new", "old" }'
        assert.matches("^CONFLICT .*older version", select(2, c:call(2, "reload")))
        set_secret '"old"'
        assert.same({ "secret" }, c:must(2, "reload").reloaded)
        c:ready()
    end)
end)
