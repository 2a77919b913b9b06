-- Labels: slow
--- Tests `print`, tracebacks and the costs of rules on a running node, and `policy profile`.
local cluster = require "spec.support.cluster"
local curl = require "spec.support.curl"
local json = require "cjson"

local POLICY = [[
local function count_to(n)
    local sum = 0
    for i = 1, n do sum = sum + i end
    return sum
end
local function limit_of(limits)
    return limits.seats
end
return policy { rules = {
    rule { name = "slow", check = function() return count_to(2000) > 0 end },
    rule { name = 'say "hi"', check = function(_, ask)
        print("customer", ask.customer, { 1, a = 2 })
        if ask.customer == "broken" then return ask.size < limit_of(nil) end
        return ask.customer ~= "eve"
    end },
} }]]

describe("looking inside a policy on a node", function()
    local c, file, web
    setup(function()
        local port = cluster.free_port()
        web = curl.new(port)
        c = cluster.new { n = 1, profile = ('web = { listen = "localhost:%d" }'):format(port) }
        file = c.dir .. "/inspected.lua"
        cluster.write(file, POLICY)
        assert.equal(0, (c:run("policy", "deploy", file, "--yes")))
        c:must(1, "add-chart", "hall", '[{"row":"A","seats":12}]')
        c:must(1, "add-event", "gala", "hall")
    end)
    teardown(function() c:close() end)

    local function response(...)
        local status, out, err = c:run("-w", "json", ...)
        assert.equal(0, status, err)
        return json.decode(out)
    end

    it("returns printed lines and costs only from a dry run", function()
        local dry, real = response("hold", "gala", "ann", "A1", "--dry-run"), response("hold", "gala", "ann", "A1")
        assert.same({ "customer\tann\t{ 1, a = 2 }" }, dry.printed)
        assert.equal("slow", dry.costs[1].rule)
        assert.near(4050, dry.costs[1].instructions, 50)
        assert.same({}, { real.printed, real.costs })
    end)

    it("shows printed lines and the traceback in the error of a dry run", function()
        assert.matches("printed: customer eve", (select(3, c:run("hold", "gala", "eve", "A2", "--dry-run"))))
        assert.matches("traceback: policy.lua:7 | policy.lua:13",
            (select(3, c:run("hold", "gala", "broken", "A2", "--dry-run"))), 1, true)
        assert.not_matches("traceback", (select(3, c:run("hold", "gala", "broken", "A2"))))
    end)

    it("profiles the deployed policy and local files by line", function()
        response("book", "gala", "bob", "A5")
        for _, report in ipairs { response("policy", "profile", "--last", "1"),
            response("policy", "profile", file, "--last", "1") } do
            local first = report.profile[1]
            assert.same({ 1, "policy.lua:3", "for i = 1, n do sum = sum + i end" },
                { report.requests, first.line, first.source })
            assert.near(4000, first.instructions, 10)
        end
        assert.equal(1, (c:run("policy", "profile", "99")))
    end)

    it("exports the cost of each rule from a sample of the requests", function()
        assert.equal(0, (c:run("console", "-c", 'for _ = 1, 1024 do local _ = usher.hold("gala", "eve", "A9") end')))
        local _, metrics = web:get(1, "/metrics")
        assert.matches('\nusher_rule_samples_total{rule="slow"} 1\n', metrics, 1, true)
        assert.matches('\nusher_rule_instructions_total{rule="slow"} 40%d%d\n', metrics)
        assert.matches('usher_rule_samples_total{rule="say \\"hi\\""} 1', metrics, 1, true)
    end)
end)
