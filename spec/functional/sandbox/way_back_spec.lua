-- Labels: slow
--- Tests on a real node that requests get through whatever hooks and scripts do, and that failures are reported.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"

local WRITE = [[local value = ("x"):rep(60):rep(1000)
local function write(tx, count) for _ = 1, count do tx:set("list", value) end end
]]

local SORTER = [[local list, is_sorting, seen = {}, false, { during = 0, between = 0 }
for i = 1, 20000 do list[i] = i * 7919 % 20011 end
every("10ms", function()
    local name = is_sorting and "during" or "between"
    seen[name] = seen[name] + 1
end)
local bad = command { name = "return-function", kind = "node", run = function() return { f = print } end }
return { bad, command { name = "sort-often", kind = "node", run = function()
    seen.between = 0
    while seen.between < 2 do
        local left = 100000
        table.sort(list, function(a, b)
            left = left - 1
            is_sorting = left > 0
            return a < b
        end)
    end
    return seen
end } }]]

describe("a node", function()
    local c, dir
    setup(function()
        dir = cluster.directory()
        files.write(dir .. "/sorter.lua", SORTER)
        c = cluster.new { n = 1, profile = ("scripts = { %q }"):format(dir .. "/sorter.lua") }
        c:must(1, "add-event", "1", "A 1-20")
    end)
    teardown(function()
        c:close()
        os.execute("rm -rf '" .. dir .. "'")
    end)

    local function deploy(hook)
        c:must(1, "deploy-policy", WRITE .. "return policy { hooks = { expire = " .. hook .. " } }")
    end

    local function wait_for_report(pattern)
        process.wait_for(pattern, 30, function()
            local _, doctor = c:run("doctor")
            return c:logs():find(pattern) and doctor:find(pattern), doctor
        end)
    end

    it("expires a hold whose hook writes too much, and names the line", function()
        deploy "function(tx) write(tx, 600) end"
        c:must(1, "hold", "1", "ann", "A1", "--ttl", "1s")
        wait_for_report "policy%.lua:2"
        assert.not_matches("dry%-run", c:logs())
        c:must(1, "book", "1", "bob", "A1")
    end)

    it("rolls back a policy whose hooks fill every log entry", function()
        deploy [[function(tx, order)
            write(tx, 5)
            tx:set("rounds", (tx:get "rounds" or 0) + 1)
            tx:hold { customer = "ann", seats = { order.seats[1].seat }, ttl = "1ms" }
        end]]
        for seat = 2, 9 do c:must(1, "hold", "1", "ann", "A" .. seat, "--ttl", "1s") end
        process.wait_for("the hooks", 30, function()
            return (c:json(1, "get", "rounds") or { value = 0 }).value > 16
        end)
        c:must(1, "book", "1", "bob", "A10")
        c:must(1, "rollback-policy", "0")
    end)

    it("names the plugin whose timed work is rejected", function()
        local source = 'return plugin { name = "strict",\nhooks = { expire = function() deny "not now" end } }'
        c:must(1, "install-plugin", require "cjson".encode { ["plugin.lua"] = source }, "--yes")
        c:must(1, "hold", "1", "ann", "A11", "--ttl", "1s")
        process.wait_for("the log", 30,
            function() return c:logs():find "plugin strict failed at strict/plugin%.lua:2" end)
        c:must(1, "change-plugin", "strict", "disable")
    end)

    it("logs each failing line once, however soon it follows another", function()
        c:must(1, "deploy-policy", "return policy { rules = { function(_, ask)\n"
            .. "if ask.customer == 'x' then error 'x' end\n\nif ask.customer == 'y' then error 'y' end end } }")
        for _, customer in ipairs { "x", "x", "y" } do assert.is_nil((c:call(1, "book", "1", customer, "A20"))) end
        local version = process.wait_for("the log", 30,
            function() return c:logs():match "policy (%d+) failed at policy%.lua:4" end)
        assert.equal(1, select(2, c:logs():gsub("policy " .. version .. " failed at policy%.lua:2", "")))
        c:must(1, "rollback-policy", "0")
    end)

    it("names the command of a script whose response cannot be encoded", function()
        assert.matches("^BADARG the response of `return%-function`: JSON: a function cannot be encoded at %.f",
            select(2, c:call(1, "return-function")))
    end)

    it("runs a script's other handlers between its sorts, but not during one", function()
        assert.equal(0, c:must(1, "sort-often").during)
    end)
end)
