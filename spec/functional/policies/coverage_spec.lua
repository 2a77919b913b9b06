--- `test --coverage` and `--lcov` report what the specs of a policy, a plugin or a script never reached.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"

local POLICY = [[
local limits = require "limits"
return policy {
    rules = { rule { name = "big-party", check = function(_, ask)
        if ask.size > limits.most() then
            deny "too many"
        end
        return true
    end }, rule { name = "not-zoe", check = function(_, ask) return ask.customer ~= "zoe" end } },
    rulesets = { gala = { rules = { require("usher.rules").max_per_customer(1) } } },
}
]]
local LIMITS = "return { most = function() return 2 end,\nunused = function()\nreturn 0\nend }\n"
local HOUSE = 'local test = require "usher.test"\nlocal function house(policy)\n'
    .. 'return test.house { policy = policy, rows = { "A: ......" } } end\n'

describe("the coverage of specs", function()
    local dir

    local function write(texts)
        for name, text in pairs(texts) do cluster.write(dir .. "/" .. name, text) end
    end

    local function report(kind, wanted_status, ...)
        local status, out, err = process.run { cluster.usher, kind, "test", dir, "--coverage", ... }
        assert.equal(wanted_status, status, out .. err)
        return (err:gsub(dir:gsub("%p", "%%%0") .. "/", ""))
    end

    before_each(function() dir = cluster.directory() end)
    after_each(function() os.execute("rm -rf '" .. dir .. "'") end)

    it("lists a policy's lines and rules, and counts nothing that another policy has run", function()
        write { ["policy.lua"] = POLICY, ["limits.lua"] = LIMITS, ["a_spec.lua"] = HOUSE .. [[
            it("sells", function()
                house():grants "book 1 ann A1"
                house():refuses("book 1 zoe A1", "not-zoe")
                house "\n\n\n\nreturn policy {}":grants "book 1 ann A1..A4"
            end)]] }
        assert.equal("The specs ran 8 of 10 lines.\nNever ran: limits.lua:3\nNever ran: policy.lua:5\n"
            .. "Rules that never rejected: big-party, max_per_customer\n",
            report("policy", 0, "--lcov", dir .. "/lcov.info"))
        local lcov = files.read(dir .. "/lcov.info")
        assert.truthy(lcov:find("TN:\nSF:" .. dir .. "/policy.lua\nDA:1,1\n", 1, true), lcov)
        assert.matches("DA:4,1\nDA:5,0\n.*LF:8\nLH:7\nend_of_record\n$", lcov)
    end)

    it("is also reported if a test fails", function()
        write { ["policy.lua"] = POLICY, ["limits.lua"] = LIMITS,
            ["a_spec.lua"] = HOUSE .. 'it("sells", function() house():grants "book 1 ann A1..A3" end)' }
        assert.matches("never rejected: max_per_customer, not%-zoe\n", report("policy", 1))
    end)

    it("covers both halves of a plugin", function()
        write { ["plugin.lua"] = [[return plugin { name = "club",
            rules = { rule { name = "open", check = function() return true end } },
            hooks = { booked = function(tx)
                tx:enqueue "greet"
            end, cancel = function(tx)
                tx:enqueue "part"
            end },
            jobs = { greet = function()
                log "hello"
            end, part = function()
                log "goodbye"
            end } }]], ["a_spec.lua"] = HOUSE .. [[it("greets", function()
                local one = house()
                one:install "."
                one:grants "book 1 ann A1"
                one:run_jobs()
            end)]] }
        assert.matches("\nNever ran: plugin.lua:6,11\nRules that never rejected: club/open\n$", report("plugin", 0))
    end)

    it("covers a script", function()
        write { ["script.lua"] = 'if #usher.events {} > 1 then\nprint "many"\nend\nprint "done"\n',
            ["a_spec.lua"] = HOUSE .. 'it("runs", function() house():run_script "script.lua" end)' }
        assert.equal("The specs ran 2 of 3 lines.\nNever ran: script.lua:2\n", report("script", 0))
    end)

    it("runs no spec if the LCOV file cannot be written", function()
        write { ["policy.lua"] = "return policy {}", ["a_spec.lua"] = 'it("passes", function() end)' }
        local status, out, err = process.run { cluster.usher, "policy", "test", dir, "--lcov", dir .. "/no/lcov.info" }
        assert.same({ true, "" }, { status ~= 0, out })
        assert.matches("%-%-lcov: cannot write .*no/lcov.info", err)
    end)
end)
