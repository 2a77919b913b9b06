-- Labels: slow
--- Usher contains its own Lua, without the bugs of the version in Debian 12.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"

local PROGRAMS = {
    { "a comparison as a table key", "below above", [[
        local names = { [true] = "below", [false] = "above" }
        local function name(n) return names[n < 10] end
        return tostring(name(3)) .. " " .. tostring(name(30))]] },
    { "a __concat metamethod that grows the stack", "joined", [[
        local function descend(n) return n > 0 and 1 + descend(n - 1) or 0 end
        local tail = setmetatable({}, { __concat = function() return descend(4000) and "ined" end })
        local head = "jo"
        return head .. "i" .. tail]] },
    { "an error at the end of a long chain of fields", "false", [[
        local ring = {}
        ring.next = ring
        return (pcall(function() return ring]] .. (".next"):rep(100000) .. [[.missing.field end))]] },
    { "a stray UTF-8 continuation byte", "false", [[return (pcall(function()
        for _ in utf8.codes "x\x80" do end end))]] },
    { "<= through __lt, as Debian's Lua does", "true", [[
        local item = setmetatable({}, { __lt = function() return false end })
        return item <= item]] },
}

describe("the Lua in Usher", function()
    local c
    lazy_setup(function()
        c = cluster.new { n = 1 }
        c:must(1, "add-event", "1", '[{"row":"A","seats":9}]')
    end)
    lazy_teardown(function() c:close() end)

    local function usher(input, ...)
        return process.run({ cluster.usher, "--at", c:addresses(), ... }, { input = input, seconds = 120 })
    end

    for _, program in ipairs(PROGRAMS) do
        local subject, expected, body = table.unpack(program)
        it("handles " .. subject, function()
            local probe = ("local function probe() %s end "):format(body)
            local status, out, err = usher(probe .. "print(probe())", "run", "-")
            assert.same({ 0, expected .. "\n", "" }, { status, out, err })

            cluster.write(c.dir .. "/probe.lua", probe
                .. "return policy { price = function() error('probe: ' .. tostring(probe()) .. '.', 0) end }")
            assert.equal(0, (usher(nil, "policy", "deploy", c.dir .. "/probe.lua", "--no-test", "--force")))
            local _, why = c:call(1, "book", "1", "ann", "A1")
            assert.truthy(why:find("probe: " .. expected .. ".", 1, true), why)
        end)
    end

    it("is named by `version` and by `doctor`", function()
        local _, out = process.run { cluster.usher, "version" }
        local release = assert(out:match "^usher %d+%.%d+%.%d+ .*with (Lua 5%.4%.%d+)\n$", out)
        local named
        for _, row in ipairs(c:must(1, "doctor")) do
            if row.check == "lua" then named = row.text:find(release, 1, true) end
        end
        assert.truthy(named)
    end)
end)

describe("the row `lua` of `doctor`", function()
    it("warns before Lua 5.4.9", function()
        for release, status in pairs { ["5.4.7"] = "warn", ["5.4.9"] = "ok", ["5.4.10"] = "ok" } do
            local view = { node = { lua_release = "Lua " .. release } }
            assert.equal(status, require("features.cluster.node.lua_checks").check(view).status, release)
        end
    end)
end)
