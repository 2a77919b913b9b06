-- Labels: slow
--- Tests a machine whose resolver does not know `localhost`, such as a chroot or a container without /etc/hosts.
local shim = require "spec.support.shim"
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"

describe("with a resolver that does not know localhost", function()
    local c
    setup(function()
        c = shim.new { start = false }
        for i = 1, 3 do
            c:faults(i, "resolve NONE localhost\n")
            c:start(i)
        end
    end)
    teardown(function() shim.close(c) end)

    it("three nodes on localhost bootstrap a cluster and serve the command line", function()
        c:ready()
        local function usher(...)
            local env = c.env(1)
            env.USHER_ADDR = c:addresses()
            return process.run({ cluster.usher, ... }, { env = env, seconds = 30 })
        end
        local status, _, err = usher("add-event", "1", '[{"row":"A","seats":4}]')
        assert.equal(0, status, err)
        status, _, err = usher("book", "1", "ann", "A1")
        assert.equal(0, status, err)
        status, _, err = usher("bench", "--seconds", "1", "--requests", "200", "--clients", "2", "-w", "json")
        assert.equal(0, status, err)
        assert.same({ A1 = "booked" }, c:must(3, "seats", "1", "--linearizable").taken)
    end)

    it("a node whose host name resolves to loopback also listens on other addresses", function()
        local port = cluster.free_port()
        local own = shim.new { n = 1, start = false }
        own:faults(1, "resolve 127.0.1.1 box.invalid\n")
        cluster.write(own.config, ([[return { default = { nodes = { "box.invalid:%d" }, data = %q, tls = false,
            secret = "a secret of the test", users = { ops = { password = "a word", access = "admin" } } } }]])
            :format(port, own.dir))
        own.nodes[1].port = port
        own:start(1)
        process.wait_for("the node responds on another local address", 30, function()
            return own:call(1, "PING") == "PONG"
        end)
        assert.truthy(own.nodes[1].process:output():find("box.invalid resolves to a loopback address", 1, true))
        shim.close(own)
    end)

    it("a host name that does not resolve is still an error", function()
        local config = c.dir .. "/nowhere.lua"
        cluster.write(config, 'return { default = { "no.such.invalid:7000" } }')
        local status, _, err = process.run({ cluster.usher, "node", "--id", "0", "--file", config, "--data",
            c.dir .. "/nowhere" }, { seconds = 30 })
        assert.equal(1, status)
        assert.truthy(err:find("cannot listen on no.such.invalid:7000", 1, true), err)
    end)
end)
