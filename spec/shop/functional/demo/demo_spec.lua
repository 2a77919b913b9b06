-- Labels: slow
--- Tests the binary as it is right after installation: without a config.lua, a source tree or a running node.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local socket = require "socket"
local uv = require "luv"

local program = cluster.usher:sub(1, 1) == "/" and cluster.usher or uv.cwd() .. "/" .. cluster.usher

describe("the binary in an empty directory", function()
    local dir
    before_each(function() dir = cluster.directory() end)
    after_each(function() os.execute("rm -rf '" .. dir .. "'") end)

    local function usher(words, options)
        options = options or {}
        return process.run({ program, table.unpack(words) },
            { cwd = dir, env = options.env, input = options.input, seconds = options.seconds or 60 })
    end

    it("prints help without a node or a valid config.lua, and suggests a topic for a typo", function()
        local nobody = { env = { USHER_ADDR = "localhost:" .. cluster.free_port() } }
        local status, out, err = usher({ "help", "all" }, nobody)
        assert.same({ 0, "" }, { status, err })
        assert.matches("^Commands of the core:\n.*\norders [^\n]* book .*\nCommands of the shop:\n.* scan ", out)
        for _, words in ipairs { { "help", "hold" }, { "hold", "--help" } } do
            status, out = usher(words, nobody)
            assert.equal(0, status)
            assert.truthy(out:find("^hold EVENT CUSTOMER SEAT%.%.%. .-\nHold seats"), out)
        end
        for topic, word in pairs { node = "--id", bench = "--clients", check = "DATADIR", console = "Ctrl-R",
            lua = "usher.each" } do
            status, out = usher({ "help", topic }, nobody)
            assert.truthy(status == 0 and out:find(word, 1, true), out)
        end
        status, out = usher({ "help", "recover" }, nobody)
        assert.truthy(status == 0 and out:find("^usher recover DATADIR"), out)
        cluster.write(dir .. "/config.lua", "return nonsense")
        status, out = usher { "help", "hold" }
        assert.truthy(status == 0 and out:find("^hold EVENT"), out)
        status, out, err = usher({ "help", "hlod" }, nobody)
        assert.same({ 1, "" }, { status, out })
        assert.equal("NOTFOUND there is no command or group `hlod`; did you mean `hold`?\n", err)
    end)

    it("provides shell completion and prints its man page", function()
        local nobody = { env = { USHER_ADDR = "localhost:" .. cluster.free_port() } }
        local function complete(line)
            local status, out, err = usher({ "--complete", line }, nobody)
            assert.same({ 0, "" }, { status, err })
            return (out:gsub("\t[^\n]*", ""))
        end
        assert.equal("hold\n", complete "hol")
        assert.equal("demo\n", complete "dem")
        assert.equal("--ttl\n", complete "hold 1 ann --t")
        assert.equal("deploy\n", complete "policy dep")
        assert.equal("--id\n", complete "node --i")
        assert.equal("", complete "nosuch a b")
        local status, page = usher({ "--man" }, nobody)
        assert.equal(0, status)
        assert.truthy(page:find("\n.B hold EVENT CUSTOMER SEAT... [\\-\\-ttl DURATION]", 1, true), page:sub(1, 3000))
        cluster.write(dir .. "/usher.1", page)
        local _, _, warnings = process.run { "/bin/sh", "-c",
            "command -v groff >/dev/null && groff -man -Tutf8 -ww '" .. dir .. "/usher.1' >/dev/null" }
        assert.equal("", warnings)
        local _, shown = process.run { "/bin/sh", "-c",
            "command -v groff >/dev/null && groff -man -Tascii -P-cbou '" .. dir .. "/usher.1'" }
        assert.is_nil(shown:match(("[^\n]"):rep(81)))
    end)

    it("defaults to a profile of three nodes on localhost", function()
        local status, out = usher { "config", "show", "-w", "json" }
        assert.equal(0, status)
        assert.truthy(out:find('"nodes":["localhost:6000","localhost:6001","localhost:6002"]', 1, true), out)
        status, out = usher { "config", "check", "staging" }
        assert.equal(1, status, out)
        local err
        status, out, err = usher { "node", "--id", "0", "--shift-ports", "60000" }
        assert.same({ 2, "" }, { status, out })
        assert.truthy(err:find("+ 60000 is more than 65535", 1, true), err)
    end)

    it("finds its bundled scripts, data and policies, and reports missing ones", function()
        local c = cluster.new { n = 1 }
        finally(function() c:close() end)
        local at = { env = { USHER_ADDR = c.nodes[1].address } }
        local status, out, err, _
        status, out, err = usher({ "run", "--yes", "lua/scripts/import-cinema.lua", "@lua/scripts/cinema.json" }, at)
        assert.equal(0, status, err)
        assert.truthy(out:find("8 charts and events added", 1, true), out)
        status, out, err = usher({ "policy", "check", "lua/policy/restaurant" }, at)
        assert.equal(0, status, err)
        assert.truthy(out:find("2 files", 1, true), out)
        status, out, err = usher({ "policy", "deploy", "lua/policy/cinema" }, at)
        assert.equal(0, status, out .. err)
        assert.truthy(c:must(1, "policies")[1].version > 0)
        status, _, err = usher({ "policy", "deploy", "lua/policy/nosuch" }, at)
        assert.truthy(status ~= 0 and err:find("cannot read the policy lua/policy/nosuch", 1, true), err)
        status, _, err = usher({ "run", "lua/scripts/nosuch.lua" }, at)
        assert.truthy(status ~= 0 and err:find("cannot read lua/scripts/nosuch.lua", 1, true), err)
    end)
end)

describe("a demo", function()
    local dir, port
    before_each(function()
        dir, port = cluster.directory(), cluster.free_port(20)
        cluster.write(dir .. "/config.lua", ([[return {
            default = { nodes = { "localhost:%d", "localhost:%d" } },
            small = { "localhost:%d" },
            broken = { nodes = { "localhost:%d" }, policy = "nosuch.lua" },
        }]]):format(port, port + 1, port + 2, port + 3))
    end)
    after_each(function() os.execute("rm -rf '" .. dir .. "'") end)

    local function demo(input, ...)
        return process.run({ program, "demo", ... }, { cwd = dir, input = input, seconds = 90 })
    end

    it("uses other ports if its own are in use, and finds its data again on the next run", function()
        local stranger = assert(socket.bind("127.0.0.1", port + 1))
        for round = 1, 2 do
            local status, out, err = demo(("hold 1 ann C%d\nseats 1\n"):format(round))
            assert.equal(0, status, out .. err)
            local words = ("Two nodes are running on localhost:%d, localhost:%d."):format(port + 10, port + 11)
            assert.truthy(err:find(words, 1, true), err)
            assert.truthy(out:find("held %s*" .. round), out)
        end
        stranger:close()
    end)

    it("runs alongside another demo started at the same time in the same directory", function()
        local list = {}
        for i = 1, 2 do
            cluster.write(dir .. "/input", "hold 1 ann C1\n")
            list[i] = process.start({ program, "demo" },
                { cwd = dir, stdin = dir .. "/input", out = dir .. "/out" .. i })
        end
        local ports = {}
        for i = 1, 2 do
            assert.equal(0, list[i]:wait(90), list[i]:output())
            ports[i] = list[i]:output():match("Two nodes are running on localhost:(%d+)")
            assert.truthy(list[i]:output():find("status +held"), list[i]:output())
        end
        table.sort(ports)
        assert.same({ tostring(port), tostring(port + 10) }, ports)
    end)

    it("runs any profile, and reports a node's startup error instead of the greeting", function()
        local status, out, err, _
        status, out, err = demo("whoami\n", "--config", "small")
        assert.equal(0, status, out .. err)
        assert.truthy(err:find(("One node is running on localhost:%d."):format(port + 2), 1, true), err)
        status, _, err = demo("", "--config=broken")
        assert.equal(1, status)
        assert.truthy(err:find("node 0 exited: .*nosuch%.lua"), err)
        assert.is_nil(err:find("serve", 1, true))
        status, _, err = demo("", "--config", "nosuch")
        assert.equal(1, status)
        assert.truthy(err:find("there is no profile `nosuch`", 1, true), err)
    end)
end)
