--- Tests the slips in a node script that show only when it runs, or when the node starts again.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"

describe("a node script", function()
    local c, dir
    setup(function()
        dir = cluster.directory()
        files.write(dir .. "/own.lua", [[
            return command { name = "mine", kind = "node", args = { { "who", "string", optional = true } },
                run = function(_, req) return usher.orders { customer = req.who } end }]])
        c = cluster.new { n = 1, profile = ("scripts = { %q }"):format(dir .. "/own.lua") }
    end)
    teardown(function()
        c:close()
        os.execute("rm -rf '" .. dir .. "'")
    end)

    it("cannot lose a filter to a nil", function()
        assert.same({}, c:must(1, "mine", "ann"))
        assert.matches("`customer` of orders is nil", (select(3, c:run "mine")))
    end)

    it("is reported by doctor once its file has an invalid schedule", function()
        assert.matches("would load again", (select(2, c:run("doctor", "-w", "json"))))
        files.write(dir .. "/own.lua", 'on_job("x", print, { schedule = "03:00 Europe/Berln" })')
        local _, out = c:run("doctor", "-w", "json")
        assert.matches("own.lua:1: .*Berln", out)
        assert.not_matches("would load again", out)
    end)
end)
