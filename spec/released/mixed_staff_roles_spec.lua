--- A staff role grants nothing on a leader that does not know roles.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"

local OLD, NEW = 1, 2
local ROOT = 'root = { password = "r", access = "admin" },'
local MANAGER = 'max = { password = "m", staff_role = "manager" },'

describe("staff roles in a cluster of two versions", function()
    it("are rejected with one clear error, and no key with a role can be created", function()
        local c = cluster.new { n = 2, start = false, program = require("spec.support.released")[2].program,
            profile = ("users = { %s }"):format(ROOT) }
        finally(function() c:close() end)
        local function call(i, user, ...)
            local client = c:connect(i)
            if not client then return nil end
            client:call("AUTH", user, user:sub(1, 1))
            local reply, why = client:call(...)
            client:close()
            return reply, why
        end
        function c.call(_, i, ...) return call(i, "root", ...) end
        c:start(OLD)
        c:start(NEW)
        c:lead(OLD)
        assert(call(OLD, "root", "add-event", "1", '[{"row":"A","seats":2}]'))
        assert.equal(0, c:stop(NEW))
        files.write(c.config, (files.read(c.config):gsub("users = {", "%0 " .. MANAGER)))
        c.nodes[NEW].program = nil
        c:start(NEW)

        c:lead(OLD)
        assert.matches("^NOTREADY", select(2, call(NEW, "max", "book", "1", "ann", "A1")))
        assert(call(NEW, "max", "events", "--linearizable"))
        c:lead(NEW)
        assert.matches("^CONFLICT", select(2, call(NEW, "root", "key", "create", "gate", "--staff-role", "door")))
        assert.matches("^NOPERM", select(2, call(NEW, "max", "key", "create", "gate", "--access", "admin")))
    end)
end)
