-- Labels: slow
--- Runs the commands that the guides for HTTP and Redis clients show, in order, and compares their output.
local manual = require "spec.support.manual"

local function follow(page, program) return manual.follow_requests(manual.read(page), program) end

describe("the examples in the manual", function()
    it("print what the HTTP guide shows", function()
        assert.is_true(follow("docs/connect/http.md:http", "curl") >= 10)
    end)

    it("print what the monitoring guide shows", function()
        assert.is_true(follow("docs/operate/monitor.md", "curl") >= 1)
    end)

    it("print what the guide for Redis clients shows", function()
        assert.is_true(follow("docs/connect/redis-clients.md", "redis%-cli") >= 5)
    end)
end)
