--- Fixtures for the debugger's specs.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"

local M = { POLICY = "spec/data/debugger/policy.lua" }

--- Returns the decoded rows of `usher policy requests` with these arguments.
function M.requests(c, ...)
    local status, out, err = c:run("policy", "requests", "-w", "json", ...)
    assert(status == 0, out .. err)
    return json.decode(out)
end

--- Starts a single node with the sample policy, and lets it reject bob's request for three seats. Returns the cluster
--- and the ID of that request.
function M.cluster_with_rejection()
    local c = cluster.new { n = 1 }
    c:must(1, "policy", "deploy", files.read(M.POLICY))
    c:must(1, "add-event", "1", '[{"row":"A","seats":10}]')
    assert(not c:call(1, "book", "1", "bob", "A1", "A2", "A3"))
    return c, M.requests(c, "--rejected")[1].request
end

--- Creates a folder in `parent` with the sample policy and a spec whose second test fails, and returns its path.
function M.failing_spec(parent)
    local folder = parent .. "/mine"
    assert(require("luv").fs_mkdir(folder, tonumber("755", 8)))
    files.write(folder .. "/policy.lua", files.read(M.POLICY))
    files.write(folder .. "/policy_spec.lua", [[
        local test = require "usher.test"
        it("sells a pair", function() test.house { rows = { "A stalls: ......" } }:grants "book 1 ann A1 A2" end)
        it("sells to a family", function()
            local house = test.house { rows = { "A stalls: ......" } }
            house:grants "book 1 cid A6"
            house:grants "book 1 dan A1 A2 A3"
        end)]])
    return folder
end

return M
