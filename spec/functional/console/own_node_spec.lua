-- Labels: slow
--- Tests that a command about one node reaches only the node of the machine on which it is typed.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local shim = require "spec.support.shim"
local uv = require "luv"

describe("a command about one node", function()
    local c, first, own, joined, laptop

    --- Returns a function that runs `usher` on a machine with the cluster's profile and the data of these nodes.
    local function machine(name, env, ...)
        local folder = ("%s/%s"):format(c.dir, name)
        assert(os.execute(("mkdir -p '%s/default'"):format(folder)))
        for _, address in ipairs { ... } do assert(uv.fs_mkdir(("%s/default/%s"):format(folder, address), 448)) end
        files.write(folder .. "/config.lua", (files.read(c.config):gsub('data = "[^"]*"', 'data = "%%s"'))
            :format(folder))
        return function(...)
            local words = { cluster.usher, ... }
            table.move({ "--file", folder .. "/config.lua" }, 1, 2, #words + 1, words)
            local status, out, err = process.run(words, { env = env })
            return out .. err, status
        end
    end

    local function is_drained(i) return c:must(i, "status").draining == true end

    setup(function()
        c = cluster.new { n = 3 }
        first, own = c.nodes[1].address, c.nodes[3].address
        joined = machine("joined", nil, own)
        files.write(c.dir .. "/faults", "bind FOREIGN any")
        laptop = machine("laptop", shim.env(uv.fs_realpath(c.dir .. "/faults")))
    end)
    teardown(function() c:close() end)

    it("reaches the machine's node, and names it", function()
        finally(function() c:must(3, "drain", "off") end)
        for _, line in ipairs { "drain --yes", "reload", "snapshot", "doctor", "alarms-check", "kill 999999",
            "scripts reload" } do
            local words = {}
            for word in line:gmatch "%S+" do words[#words + 1] = word end
            assert.matches(own, joined(table.unpack(words)), 1, true)
        end
        assert.matches("this report is from " .. own, joined "doctor", 1, true)
        assert.same({ false, true }, { is_drained(1), is_drained(3) })
    end)

    it("does so from a console, and with the list in USHER_ADDR, but not with --at", function()
        local function address(text) return json.decode(text).address end
        assert.equal(own, address(joined("console", "-w", "json", "-c", "status")))
        assert.equal(own, address(machine("listed", { USHER_ADDR = c:addresses() }, own)("status", "-w", "json")))
        assert.equal(first, address(joined("status", "-w", "json", "--at", c:addresses())))
    end)

    it("changes no node from a machine that has none, and says which node reports", function()
        assert.matches("^BADARG .*this machine has none.*%-%-at", (laptop "drain"))
        assert.is_false(is_drained(1))
        assert.matches(first .. " responds", laptop "ps", 1, true)
        assert.same({ "true\n", 0 }, { (laptop("console", "-c", "true")), select(2, laptop "events") })
    end)

    it("says so in its declaration if its summary does", function()
        for _, definition in ipairs(c:must(1, "commands")) do
            if definition.summary:find "this node" then assert.truthy(definition.about_node, definition.name) end
        end
    end)

    it("fails while the machine's node is down, unlike the other commands", function()
        c:lead(1)
        c:stop(3)
        local tried = {}
        for _, definition in ipairs(c:must(1, "commands")) do
            if definition.about_node then
                local text, status = joined("usher:" .. definition.name)
                assert.matches("^NOTREADY .*about one node.*" .. own .. ".*%-%-at", text)
                assert.not_equal(0, status)
                tried[definition.name] = true
            end
        end
        assert.is_true(tried.drain and tried.reload and tried.doctor and tried["backup-verify"])
        assert.matches("^NOTREADY .*about one node", (joined("console", "-c", "drain --yes")))
        assert.is_false(is_drained(1))
        assert.equal(0, select(2, joined("set", "greeting", "hello")))
        assert.equal(0, select(2, joined("status", "--cluster")))
        files.write(c.dir .. "/empty.lua", "")
        assert.matches("the script runs on " .. first, joined("run", c.dir .. "/empty.lua"), 1, true)
    end)
end)
