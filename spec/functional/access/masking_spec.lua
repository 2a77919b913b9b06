--- Tests that nothing which shows past requests shows their secret arguments.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"

local POLICY = [[return policy { commands = { command { name = "visa", summary = "Record a visa",
    args = { { "customer", "customer" }, { "passport", "string", secret = true } },
    options = { { "pin", "int", secret = true } },
    run = function(tx, req) %s tx:set(req.customer, 1) return true end } } }]]
local PLUGIN = [[return plugin { name = "locker", commands = { command { name = "locker", summary = "Rent a locker",
    args = { { "combination", "string", secret = true } }, run = function(tx) tx:set("n", 1) return true end } } }]]
local SEAT_PLUGIN = [[return plugin { name = "pointer", commands = { command { name = "point-at", summary = "Point",
    args = { { "place", "string", means = "seat" } }, run = function(tx, req) tx:set("n", #req.place) return true end,
} } }]]

describe("secret arguments", function()
    local c, order, visa_index

    --- Runs the program, and checks that its output has the texts in `shown` but no secret.
    local function assert_masked(words, shown, input)
        local _, out, err = process.run({ cluster.usher, table.unpack(words) },
            { env = { USHER_ADDR = c:addresses() }, input = input })
        for _, text in ipairs(shown) do assert.truthy((out .. err):find(text, 1, true), text .. "\n" .. out .. err) end
        assert.is_nil((out .. err):lower():find("sesame"), out .. err)
    end

    setup(function()
        c = cluster.new { n = 1 }
        c:must(1, "policy", "deploy", POLICY:format "")
        c:must(1, "add-event", "1", '[{"row":"A","seats":9}]')
        process.wait_for("the cluster accepts plugins", 30, function()
            return c:call(1, "install-plugin", json.encode { ["plugin.lua"] = PLUGIN }, "--yes")
        end)
        order = c:must(1, "hold", "1", "ann", "A1", "--code", "SESAME-1").order
        c:must(1, "set-order", order, "--merge", '{"diet":"no sesame"}')
        c:must(1, "visa", "ann", "sesame-2")
        visa_index = c:must(1, "status").commit
        c:must(1, "locker", "sesame-3")
        c:must(1, "plugin", "disable", "locker")
    end)
    teardown(function() c:close() end)

    it("are masked by `policy requests`, which still finds a request by one", function()
        assert_masked({ "policy", "requests" }, { "hold 1 ann A1 --code ***", "visa ann ***", "locker ***" })
        assert_masked({ "policy", "requests", "sesame-2", "-w", "json" }, { "visa ann ***" })
    end)

    it("are masked where the debugger names a request", function()
        assert_masked({ "policy", "debug", ("%d"):format(visa_index) }, { "visa ann ***" }, "quit\n")
    end)

    it("are masked by `log`, even if their command is gone", function()
        assert_masked({ "log", "-w", "json" }, { "visa ann ***", "locker ***", "--merge ***" })
    end)

    it("include a ticket's code or barcode in place of a seat, however it is typed", function()
        c:must(1, "install-plugin", json.encode { ["plugin.lua"] = SEAT_PLUGIN }, "--yes")
        for _, place in ipairs { "sesam-e1234-56789-abcde=child", "1:9821337790411", "A1..A9" } do
            c:must(1, "point-at", place)
        end
        local _, out = c:run("log", "-w", "json")
        assert.same({ 2, 1 }, { select(2, out:gsub("point%-at %*%*%*", "")), select(2, out:gsub("point%-at A1", "")) })
    end)

    it("are masked in a rehearsal's requests and messages", function()
        local candidate = POLICY:format 'deny("the passport " .. req.passport:upper() .. " has expired")'
        assert_masked({ "usher:policy", "rehearse", json.encode { ["policy.lua"] = candidate }, "-w", "json" },
            { "visa ann ***", "the passport *** has expired" })
    end)

    it("are not repeated by the error about an invalid value", function()
        assert_masked({ "visa", "ann", "x", "--pin", "sesame" }, { "--pin: '***' is not an integer" })
    end)

    it("are masked by `monitor` in mistyped requests and in lines to complete", function()
        local monitor = process.start({ cluster.usher, "monitor" },
            { env = { USHER_ADDR = c:addresses() }, out = c.dir .. "/monitor.out" })
        finally(function() monitor:kill() end)
        process.wait_for("the requests are shown", 30, function()
            c:call(1, "hold", "1", "bob", "A2", "--cod", "sesame")
            c:call(1, "vsia", "bob", "sesame")
            c:call(1, "visa", "bob", "open", "sesame")
            c:call(1, "complete", "visa bob sesame")
            c:call(1, "get", "last")
            return monitor:output():find "hold 1 bob.*get last"
        end)
        assert.is_nil(monitor:output():find "sesame", monitor:output())
    end)
end)
