-- Labels: slow
--- An undo that has begun holds the jobs of the cancellation, however long it takes.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local shim = require "spec.support.shim"

local ORDERS = 450 -- An undo takes three steps.
local FLOOR = '{"areas":[{"name":"FLOOR","capacity":999}]}'

describe("an undo that an outage pushes past its deadline", function()
    it("lets no job of the cancellation run, and holds no other job", function()
        local dir = cluster.directory()
        files.write(dir .. "/notice.lua",
            [[on_job("notice", function(job) assert(usher.set("told/" .. job.data, 1)) end)]])
        assert(os.execute("mkdir " .. dir .. "/policy"))
        files.write(dir .. "/policy/policy.lua",
            [[return policy { hooks = { cancel = function(tx, order) tx:enqueue("notice", order.customer) end } }]])
        local c = shim.new { n = 1, profile = ("scripts = { %q }, policy = %q"):format(dir .. "/notice.lua",
            dir .. "/policy") }
        finally(function()
            shim.close(c)
            os.execute("rm -rf '" .. dir .. "'")
        end)
        process.wait_for("the policy", 20, function() return c:must(1, "status").policy.version > 0 end)
        for _, id in ipairs { "1", "2" } do c:must(1, "add-event", id, FLOOR) end
        local client = c:connect(1, 60)
        for n = 1, ORDERS do client:send("book", "1", "fan" .. n, "FLOOR*1") end
        for _ = 1, ORDERS do assert(client:receive()) end
        client:close()
        c:must(1, "book", "2", "other", "FLOOR*1")
        for _, id in ipairs { "1", "2" } do c:must(1, "cancel-event", id) end
        assert.is_false(c:must(1, "restore-event", "1").restored)
        c:kill(1)
        c:faults(1, "clock 660 wall")
        c:start(1)
        c:ready()
        process.wait_for("the undo ends", 60, function() return c:must(1, "event", "1").status == "open" end)
        process.wait_for("no job is left", 30, function() return #c:must(1, "jobs") == 0 end)
        assert.same({ "told/other" }, c:must(1, "keys", "told/"))
        assert.equal(ORDERS, c:must(1, "seats", "1").areas[1].booked)
    end)
end)
