-- Labels: slow
--- Tests `usher policy debug` and `usher policy requests` on the command line.
local cluster = require "spec.support.cluster"
local debugger = require "spec.support.debugger"
local plugin_cluster = require "spec.support.plugin_cluster"
local process = require "spec.support.process"
local terminal = require "spec.support.terminal"

local function assert_has(text, ...)
    for _, part in ipairs { ... } do assert(text:find(part, 1, true), ("no '%s' in:\n%s"):format(part, text)) end
end

describe("the debugger", function()
    local c, rejection, order

    --- Runs the debugger with these commands as its input. Returns its output and its exit status.
    local function debug(input, ...)
        local status, out, err = process.run({ cluster.usher, "policy", "debug", ... },
            { env = { USHER_ADDR = c:addresses() }, input = input })
        return out .. err, status
    end

    setup(function()
        c, rejection = debugger.cluster_with_rejection()
        -- The state and the policy then differ from those that the rejected request saw.
        order = c:must(1, "book", "1", "ann", "A2", "A3=child")
        c:must(1, "set-order", order.order, "--metadata", "{}")
        c:must(1, "policy", "deploy", [[return policy { rules = { rule { name = "lottery", check = function(tx, ask)
            if ask.customer == "loop" then while true do end end
            if ask.customer == "bug" then return ask.order.id end
            return ask.customer ~= "lucky" or tx:random(2) == 1
        end } } }]], "--force")
        c:must(1, "backup", "tonight")
    end)
    teardown(function() c:close() end)

    it("steps through a past rejection in a terminal", function()
        local screen = terminal.start({ cluster.usher, "policy", "debug", rejection },
            { dir = c.dir, env = { USHER_ADDR = c:addresses() }, height = 100 })
        finally(function() screen:close() end)
        --- Types a command, and waits until the output after it has these texts.
        local function expect(command, ...)
            local wanted, before = { ... }, screen:wait(function(text) return text:find "%(debug%)%s*$" end)
            local from = #before:gsub("%s+$", "")
            screen:line(command)
            screen:wait(function(text) return pcall(assert_has, text:sub(from), table.unpack(wanted)) end)
        end
        assert_has(screen:wait "(debug)", "book 1 bob A1 A2 A3", "Policy: version 1", "rejected by the rule party",
            "reproduces the recorded decision", "policy.lua:15 (step 1 of")
        expect("break 7 if place.label == 'A3'", "Breakpoint 1 at policy.lua:7")
        expect("continue", "policy.lua:7 (step 8 of")
        expect("locals", "adults = 2", "place = <place A3>")
        expect("print place.status", '"free"')
        expect("stack", "policy.lua:7 in count_adults", "policy.lua:15")
        expect("frame 2", "local adults = count_adults")
        expect("p ask.customer", '"bob"')
        expect("finish", "policy.lua:16")
        expect("next", "printed: adults", "policy.lua:17")
        expect("", "policy.lua:18")
        expect("locals", "allowed = false", "PARTY_MAX = 2  (upvalue)")
        expect("delete", "(debug)")
        expect("back", "policy.lua:17")
        expect("p allowed", "there is no variable 'allowed'")
        expect("reverse", "first step", "policy.lua:15")
        expect("step", "policy.lua:5")
        expect("decision", "policy.lua:19")
        expect("list", "=>   19", "return true")
        expect("nxet", "did you mean 'next'")
        expect("c", "The request was rejected")
        screen:press("Up")
        screen:wait_last "(debug) c"
        screen:press("BSpace", "C-d")
        screen:wait "[ended 0]"
    end)

    it("finds the request of an order or a log index, and gives the order its original ID", function()
        for _, target in ipairs { order.order, ("%d"):format(order.index) } do
            assert_has(debug("break 29\nc\nc\np price\n", target), "book 1 ann A2 A3=child", "reproduces the recorded",
                '"order":"' .. order.order, "\n500\n")
        end
        assert_has(debug("", order.order), "Other requests for this order", "(set-order)")
    end)

    it("runs a command line on a copy, where expressions cannot affect later steps", function()
        local before = c:must(1, "status").digest
        local out = debug("p rawset(ask, 'customer', 'loop') and tx:set('x', 1)\nn\np ask.customer, tx:get 'x'\nc\n",
            "book", "1", "eve", "A9", "--metadata", "{}")
        assert_has(out, "Policy: version 2", "eve\tnil", "The request was accepted")
        assert.equal(before, c:must(1, "status").digest)
        assert_has(debug("", "book 2 eve A2"), "rejected: NOTFOUND", "ran no line")
        assert.is_nil(debug("", "book 1 eve A2"):find "last line before the rejection")
        assert_has(debug(("s\n"):rep(30) .. "stack\n", "--builtins", "cancel", order.order), "commands/")
        assert_has(debug("", "--command", "events"), "Result: accepted")
    end)

    it("survives errors and endless loops in the policy and in expressions", function()
        assert_has(debug("decision\np (function() while true do end end)()\np 1 +\np 1 + 1\n", "book 1 bug A9"),
            "attempt to index a nil value", "policy.lua:3 (step 2 of 2)", "too much time", "near <eof>", "\n2\n")
        assert_has(debug("s\np ask.customer\n", "book 1 loop A9"), "over its budget", "Only the first 200000", '"loop"')
    end)

    it("says so when it cannot reproduce a decision", function()
        for _ = 1, 40 do -- The replays draw other numbers, so some decisions differ.
            local held = c:json(1, "hold", "1", "lucky", "A10")
            if held then c:must(1, "release", held.order) end
        end
        local status, out = c:run("policy", "requests", "hold", "lucky", "--replay", "-w", "json")
        assert.equal(1, status)
        -- Each session draws the same first number, so one of the two recorded decisions cannot be reproduced.
        local by_result, outputs = {}, {}
        for _, row in ipairs(require("cjson").decode(out)) do by_result[row.result] = row.request end
        for _, request in pairs(by_result) do outputs[#outputs + 1] = debug("", request) end
        assert_has(table.concat(outputs), "NOT REPRODUCED", "random numbers", "reproduces the recorded")
    end)

    it("lists the requests that match a text, a time and a result", function()
        local rows = debugger.requests(c, "BOB", "--rejected", "--since", "1h", "--until", "2096-02-29")
        assert.same({ 1, rejection, "DENIED", "book 1 bob A1 A2 A3" },
            { #rows, rows[1].request, rows[1].result, rows[1].command })
        assert.equal(2, #debugger.requests(c, order.order))
        assert.equal("set-order", debugger.requests(c, order.order, "--last", "1")[1].command:match "%S+")
        assert.same({}, debugger.requests(c, "--until", "1h"))
        assert.same({}, debugger.requests(c, "ann", "--rejected"))
    end)

    it("debugs the last request of a failing spec, or another one", function()
        local folder = debugger.failing_spec(c.dir)
        local out = debug("decision\np adults\n", folder)
        assert.matches("^Failing test: sells to a family", out)
        assert_has(out, "=>   4  book 1 dan A1 A2 A3\n", "policy.lua:19", "\n3\n")
        assert_has(debug("p ask.customer\n", folder .. "/policy_spec.lua", "--number", "3"), '"cid"')
        assert.same({ "NOTFOUND no test fails, so there is nothing to debug\n", 1 },
            { debug("", folder, "--filter", "pair") })
    end)

    it("points at the line that rejected a request, and at none if Usher's own code did", function()
        local folder = c.dir .. "/built-in"
        assert(os.execute("mkdir " .. folder))
        cluster.write(folder .. "/policy.lua", [[return policy {
            rules = { function() return true end, require("usher.rules").max_per_customer(2) },
            price = function() return 100 end,
            hooks = { take = function(_, order) if order.customer == "eve" then deny "no" end end },
            commands = { command { name = "go", run = function(tx)
                local order = tx:book { customer = "cy", event = tx:event "1", seats = "A1" }
                return order end } } }]])
        cluster.write(folder .. "/policy_spec.lua", [[for name, line in pairs { library = "book 1 bob A2 A3 A4",
            hook = "book 1 eve A2", closed = "book 2 bob A2", taken = "book 1 bob A1", own = "go" } do
            it(name, function()
                local house = require("usher.test").house { rows = { "A: ...." },
                    events = { ["1"] = {}, ["2"] = {} } }
                house:grants "book 1 ann A1"
                house:grants "close-event 2"
                house:grants(line)
            end)
        end]])
        for name, text in pairs { library = "rejection is usher/rules/limits.lua", hook = "rejection is policy.lua:4.",
            own = "rejection is policy.lua:6.", closed = "No line of a policy", taken = "No line of a policy" } do
            assert_has(debug("", folder, "--filter", name), text)
        end
    end)

    it("rejects unknown requests and bad options", function()
        for expected, cases in pairs {
            NOTFOUND = { { "debug", "99999" }, { "debug", "3.9" }, { "debug", "NOSUCHORDER" },
                { "debug", "no/spec.lua" }, { "debug", "--as", "nobody", "book", "1", "eve", "A9" },
                { "debug", debugger.POLICY } },
            BADARG = { { "debug", "--number", "0", "x" }, { "debug", "5", "--filter", "x" }, { "debug", "--nothing" },
                { "requests", "--since", "soon" }, { "requests", "--last" }, { "requests", "-w", "yaml" },
                { "download", "log", "x", "1" } },
        } do
            for _, case in ipairs(cases) do
                local status, _, err = c:run("policy", table.unpack(case))
                assert.same({ true, expected }, { status > 0, err:match "^%u+" }, table.concat(case, " ") .. err)
            end
        end
    end)

    it("needs admin access, and replays a request with its user's roles", function()
        local own = cluster.new { n = 1, start = false, profile = [[users = { boss = { password = "boss-secret",
            access = "admin" }, desk = { password = "desk-secret", access = "operator", roles = { "usher" } } }]] }
        finally(function() own:close() end)
        own:start(1)
        local boss = plugin_cluster.log_in(own, "boss", "boss-secret")
        boss("policy", "deploy", [[return policy { rules = { rule { name = "ushers",
            check = function(_, ask) return ask.user.roles.usher == true end } } }]])
        boss("add-event", "1", '[{"row":"A","seats":10}]')
        local booked = plugin_cluster.log_in(own, "desk", "desk-secret")("book", "1", "ann", "A1")
        local function run_as(user, ...)
            local _, out, err = process.run({ cluster.usher, "policy", ... },
                { env = { USHER_ADDR = own:addresses(), USHER_PASSWORD = user .. "-secret" } })
            return out .. err
        end
        assert.matches("^NOPERM", run_as("desk", "debug", booked.order, "--user", "desk"))
        assert.matches("^NOPERM", run_as("desk", "requests", "--user", "desk"))
        assert_has(run_as("boss", "debug", booked.order, "--user", "boss"), "sent by desk", "reproduces the recorded")
        assert_has(run_as("boss", "debug", "book 1 bob A2", "--user", "boss"), "rejected by the rule ushers")
        assert_has(run_as("boss", "debug", "--as", "desk", "book 1 bob A2", "--user", "boss"), "Result: accepted")
        boss("key", "create", "shop")
        assert_has(run_as("boss", "debug", "--as", "key:shop", "close-event 1", "--user", "boss"), "rejected: NOPERM")
    end)
end)
