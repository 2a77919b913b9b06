-- Tests the helpers in spec/support.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"

describe("spec.support.cluster", function()
    it("never returns the same free port twice", function()
        local seen = {}
        for _ = 1, 2000 do
            local port = cluster.free_port()
            assert.is_nil(seen[port])
            seen[port] = true
        end
    end)
end)

describe("spec.support.process", function()
    it("waits for the whole line with which a server says that it is ready", function()
        local out = os.tmpname()
        finally(function() os.remove(out) end)
        local server = process.start({ "sh", "-c", "printf ready; sleep 0.2; echo" }, { out = out })
        server:await_ready()
        assert.equal("ready\n", server:output())
        assert.equal(0, server:wait(10))
    end)
end)
