-- Labels: slow tools
--- Tests `usher policy debug --dap` with Microsoft's test client, which `./dev slow` installs. The assertions are in
--- spec/support/debug_client.cjs.
local cluster = require "spec.support.cluster"
local debugger = require "spec.support.debugger"
local process = require "spec.support.process"
local uv = require "luv"

describe("the debug adapter", function()
    local c, rejection, adapter

    setup(function()
        c, rejection = debugger.cluster_with_rejection()
        adapter = c.dir .. "/adapter.sh"
        cluster.write(adapter, ("exec %s policy debug --dap --at %s\n"):format(cluster.usher, c:addresses()))
    end)
    teardown(function() c:close() end)

    local function drive(scenario, target, policy)
        local status, out, err = process.run(
            { "node", "spec/support/debug_client.cjs", scenario, adapter, target, uv.fs_realpath(policy) },
            { env = { NODE_PATH = os.getenv "USHER_NODE_MODULES" or "build/clients/node_modules" }, seconds = 120 })
        assert.equal(0, status, out .. err)
    end

    it("stops at a breakpoint, steps forward and back, and reads locals", function()
        drive("steps", rejection, debugger.POLICY)
    end)

    it("sends the stored source if there is no matching local file", function()
        drive("without local files", rejection, debugger.POLICY)
    end)

    it("reports a failed launch, and debugs a failing spec", function()
        local folder = debugger.failing_spec(c.dir)
        drive("failing spec", folder, folder .. "/policy.lua")
    end)

    it("rejects input that is not the protocol", function()
        for _, input in ipairs { "hello\r\n\r\nmore", "Content-Length: 3\r\n\r\n{]}",
            "Content-Length: 99999999\r\n\r\n", "Content-Length: 2\r\n\r\n{}" } do
            local status, out, err = process.run({ "/bin/sh", adapter }, { input = input })
            assert.same({ 2, "", "BADARG" }, { status, out, err:match "^%u+" }, input)
        end
    end)
end)
