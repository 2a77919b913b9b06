-- Labels: slow
--- Tests where `policy diff`, `policy deploy` and `apply` compare the behaviour of two policies.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local terminal = require "spec.support.terminal"
local uv = require "luv"

local POLICY = [[
local settings = require("usher.settings").declare { fare = { "int", default = 100 } }
return policy { price = function(_, _, place)
    print "what a policy prints must stay out of the output"
    return place.category == "box" and %d * settings.fare or 0
end }
]]
local PLUGIN = [[return plugin { name = "fee", settings = { fee = { "int", default = 1 } },
    price = function(tx, _, _, price) return price + tx.plugin.settings.fee end }]]

describe("the comparison of policies", function()
    local c, old, new
    setup(function()
        c = cluster.new { n = 1 }
        old, new = c.dir .. "/old.lua", c.dir .. "/new.lua"
        files.write(old, POLICY:format(2))
        files.write(new, POLICY:format(3))
        assert.equal(0, (c:run("policy", "deploy", old, "--yes")))
        c:must(1, "set-policy-settings", "fare=500")
        c:must(1, "add-chart", "hall", '[{"row":"A","seats":4,"category":"box"}]')
        c:must(1, "add-event", "gala", "hall")
    end)
    teardown(function() c:close() end)

    local function run(...)
        local status, out, err = c:run(...)
        assert.equal(0, status, err)
        return out, err
    end

    it("leaves piped output as it is", function()
        assert.not_matches("compared", table.concat { run("policy", "diff", new) })
        assert.not_matches("compared", table.concat { run("policy", "deploy", new, "--dry-run") })
    end)

    it("follows the changed lines on request, with the cluster's dates and the values of its settings", function()
        local out = run("policy", "diff", new, "--moves", "1500")
        assert.matches("^%-%-%- policy.lua.*the cluster.*before: price is 1000\n +now: +price is 1500", out)
        local response, notes = run("-w", "json", "policy", "diff", "1", "2", "--moves=500")
        assert.is_string(json.decode(response))
        assert.matches("before: price is 200\n +now: +price is 1000", notes)
    end)

    it("compares two paths without a cluster", function()
        local out = run("--at", "localhost:" .. cluster.free_port(), "policy", "diff", old, new, "--moves", "500")
        assert.matches("^%-%-%- policy.lua.*before: price is 200\n +now: +price is 300", out)
    end)

    it("wraps its sentences between words at a terminal", function()
        local t = terminal.start({ cluster.usher, "policy", "diff", old, new, "--moves", "500" },
            { dir = uv.cwd() .. "/" .. c.dir, width = 60, height = 80 })
        finally(function() t:close() end)
        assert.matches("in the venues of\nthe explorer; they differ", t:wait("Left out", 120))
    end)

    it("names no lines of the default policy", function()
        local out = run("policy", "diff", "0", "1", "--moves", "500"):match "compared: .*"
        assert.matches("before: price is 0\n +now: +price is 200", out)
        assert.not_matches("the old", out)
    end)

    it("shows a deployment's examples in words, and from the cluster's dates", function()
        c:must(1, "book", "gala", "bob", "A4")
        local t = terminal.start({ cluster.usher, "--at", c:addresses(), "policy", "deploy", new, "--dry-run" },
            { dir = uv.cwd() .. "/" .. c.dir, width = 60, height = 80 })
        finally(function() t:close() end)
        local screen = t:wait("Left out", 120)
        assert.matches("would be decided\n +differently;", screen)
        assert.matches("1%. Another amount: `%a+ gala [^\n]*\n +before: price is", screen)
        assert.not_matches("test.house", screen)
    end)

    it("informs a deployment, and does not stop it", function()
        local out, notes = run("-w", "json", "policy", "deploy", new, "--compare")
        assert.matches("now: +price is 1500.*test%.house", notes)
        assert.equal(3, json.decode(out).version)
    end)

    it("is followed at a terminal by a note that the policy is active", function()
        local t = terminal.start({ cluster.usher, "--at", c:addresses(), "policy", "deploy", new, "--no-test" },
            { dir = uv.cwd() .. "/" .. c.dir })
        finally(function() t:close() end)
        t:wait("The policy is active now", 60)
    end)

    it("shows what `apply` changes in a plugin", function()
        assert(os.execute(("mkdir -p '%s/site/fee'"):format(c.dir)))
        files.write(c.dir .. "/site/fee/plugin.lua", PLUGIN)
        files.write(c.dir .. "/site/installation.lua",
            'return { plugins = { fee = { source = "fee", settings = { fee = 7 } } } }')
        local out, notes = run("apply", c.dir .. "/site", "--yes", "--compare")
        assert.matches("now: +price is %d*7\n", notes)
        assert.matches("Applied", out)
    end)
end)
