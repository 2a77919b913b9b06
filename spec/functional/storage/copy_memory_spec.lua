-- Labels: slow
--- Tests that a node returns the memory of a copy of its state to the kernel.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"

local VALUES, VALUE_BYTES = 1500, 60000

describe("the memory of a copy of the state", function()
    if cluster.is_sanitized then return pending "AddressSanitizer keeps freed memory" end
    local c, most_bytes

    local function status_bytes(name)
        return files.read(("/proc/%d/status"):format(c.nodes[1].process.pid)):match(name .. ":%s*(%d+)") * 1024
    end

    local function reset_peak() files.write(("/proc/%d/clear_refs"):format(c.nodes[1].process.pid), "5") end

    local function assert_returned_after(...)
        reset_peak()
        local status, out, err = c:run(...)
        assert.equal(0, status, out .. err)
        assert.is_true(status_bytes "VmHWM" > most_bytes, "the node has made no copy")
        process.wait_for("the node has returned the copy's memory", 30, function()
            return status_bytes "VmRSS" < most_bytes, status_bytes "VmRSS" - most_bytes .. " bytes too many"
        end)
    end

    setup(function()
        c = cluster.new { n = 1 }
        c:must(1, "deploy-policy", "return policy {}")
        c:must(1, "add-event", "1", '[{"row":"A","seats":20}]')
        local value = json.encode(("x"):rep(VALUE_BYTES))
        for i = 1, VALUES do c:must(1, "set", "key" .. i, value) end
        c:must(1, "snapshot")
        c:must(1, "book", "1", "ann", "A1")
        most_bytes = status_bytes "VmRSS" + VALUES * VALUE_BYTES // 2
    end)
    teardown(function() c:close() end)

    it("is not needed for a snapshot", function()
        reset_peak()
        c:must(1, "snapshot")
        assert.is_true(status_bytes "VmHWM" < most_bytes)
    end)

    it("goes back after a dry run", function()
        cluster.write(c.dir .. "/dry.lua", 'assert(usher.call("set", "tried", "1"))')
        assert_returned_after("run", "--dry-run", c.dir .. "/dry.lua")
    end)

    it("goes back after a rehearsal", function()
        cluster.write(c.dir .. "/policy.lua", 'return policy { name = "next" }')
        assert_returned_after("policy", "deploy", c.dir .. "/policy.lua", "--yes")
    end)
end)
