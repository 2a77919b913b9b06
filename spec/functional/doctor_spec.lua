--- Tests the findings of `doctor` and `health` that normally take days or a wrong clock to appear.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local shim = require "spec.support.shim"

local function finding(c, check)
    for _, row in ipairs(c:must(1, "doctor")) do
        if row.check == check then return row.status .. ": " .. row.text end
    end
end

describe("doctor", function()
    it("reports an old backup, and clocks that were all set back", function()
        local c = shim.new { n = 1 }
        finally(function() shim.close(c) end)
        c:must(1, "set", "greeting", "hello")
        assert.equal("warn: this cluster has never been backed up", finding(c, "backup"))
        c:must(1, "backup", "monday.usher")
        assert.matches("^ok: 0.0 days ago", finding(c, "backup"))
        assert.matches("^ok", finding(c, "clock"))
        c:faults(1, "clock -3600 wall")
        assert.matches("^error: .*the clocks were set back", finding(c, "clock"))
        c:faults(1, ("clock %d wall"):format(8 * 86400))
        assert.equal("warn: none for 8 days", finding(c, "backup"))
    end)

    it("ignores the order of users when it compares profiles, but notices a different user", function()
        local c = cluster.new { n = 2, start = false, profile = "users = { USERS }" }
        finally(function() c:close() end)
        local profile = require("spec.support.files").read(c.config)
        local function start(i, names)
            local users = names:gsub("%a", '%0 = { password = "pw", access = "admin" },')
            cluster.write(c.config, (profile:gsub("USERS", users)))
            c:start(i)
            process.wait_for("the node listens", 20, function() return c:connect(i) end):close()
        end
        local function wait_for_doctor(pattern)
            process.wait_for(pattern, 30, function()
                local _, out = process.run({ cluster.usher, "doctor", "--at", c:addresses(), "--user", "a" },
                    { env = { USHER_PASSWORD = "pw" } })
                return out:find(pattern), out
            end)
        end
        start(1, "abcdefgh")
        start(2, "hgfedcba")
        wait_for_doctor "loaded on all 2.*the same profiles everywhere"
        c:kill(2)
        start(2, "abcdefgx")
        wait_for_doctor "run different profiles"
    end)
end)

describe("health", function()
    it("reports why the cluster is degraded", function()
        local c = cluster.new()
        finally(function() c:close() end)
        local gone = c:follower()
        c:kill(gone)
        local health = process.wait_for("the cluster is degraded", 20, function()
            local told = c:json(c:leader(), "health")
            return told and told.status == "degraded" and told
        end)
        assert.matches("^" .. c.nodes[gone].address .. ": %a", health.why)
    end)
end)
