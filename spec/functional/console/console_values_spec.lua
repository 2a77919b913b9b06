--- Tests how the console prints Lua values and errors, highlights its input, and completes live values.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local terminal = require "spec.support.terminal"
local uv = require "luv"

describe("the console's values", function()
    local c
    setup(function()
        c = cluster.new { n = 1 }
        c:must(1, "add-chart", "hall", '[{"row":"A","seats":12}]')
        c:must(1, "add-event", "gala", "hall")
        c:must(1, "book", "gala", "ann", "A1")
    end)
    teardown(function() c:close() end)

    local function printed(line, ...)
        local status, out, err = c:run("console", "-c", line, ...)
        assert.equal(0, status, err)
        return out
    end

    local function failure(line)
        local status, _, err = c:run("console", "-c", line)
        assert.equal(1, status)
        return err
    end

    it("prints nested values in Lua's syntax", function()
        for _, text in ipairs { "{ 3, { a = 1, b = { c = 2 } } }", "{ { a = 1 }, 3 }", "{ a = { b = { 1, 2 } } }",
            "{ { { 1 } } }", "{ a = { b = { c = 0.30000000000000004 } } }" } do
            assert.equal(text .. "\n", printed("= " .. text))
        end
    end)

    it("prints a json.list like any other list, and JSON for whatever has that form", function()
        for _, format in ipairs { "table", "json", "csv" } do
            assert.equal(printed("= { { a = 1 }, { a = 2 } }", "-w", format),
                printed("= json.list { { a = 1 }, { a = 2 } }", "-w", format))
        end
        assert.equal('{"a":1}\n', printed("= setmetatable({ a = 1 }, { __pairs = ipairs })", "-w", "json"))
    end)

    it("prints read-only libraries and objects", function()
        assert.matches("floor = <function>.*pi = 3.14159", printed "= math")
        assert.matches("floor = <function>", printed "= { lib = math }")
        assert.equal("<mine>\n", printed '= setmetatable({}, { __tostring = function() return "mine" end })')
    end)

    it("prints all of a large value, and counts what it leaves out of one that is not JSON", function()
        local build = "t = {} for i = 1, 10500 do t[i] = i end"
        assert.matches("10500%s+}%s+}%s+}\n$", printed(build, "-c", "= { a = { b = t } }"):sub(-50))
        assert.matches("%.%.%. 501 more\n}\n$", printed(build, "-c", "t[1] = print", "-c", "= t"):sub(-50))
    end)

    it("keeps the layout of responses, flat data and other formats", function()
        assert.equal(printed "orders", printed "= usher.orders()")
        assert.equal(printed "orders", printed "= { usher.orders()[1] }")
        assert.equal(printed "orders",
            printed("row = usher.orders()[1] for _ = 1, 40 do usher.orders() end", "-c", "= { row }"))
        assert.equal(printed("event gala"), printed("event gala > /dev/null", "-c", "= _"))
        assert.equal("a  b\n1  2\n", printed '= { { a = 1, b = "2" } }')
        assert.equal("a  b=c=1\n", printed "show { a = { b = { c = 1 } } }")
        assert.equal('[3,{"a":{"b":1}}]\n', printed("= { 3, { a = { b = 1 } } }", "-w", "json"))
    end)

    it("prints a table that is raised as an error", function()
        assert.equal("BADARG { a = 1 }\n", failure "error { a = 1 }")
    end)

    it("names the code of a rejection that `assert` raises", function()
        assert.matches("^BADARG [^\n]*is booked[^\n]*TAKEN", failure 'assert(usher.book("gala", "bob", "A1"))')
        assert.not_matches("TAKEN", failure 'usher.book("gala", "bob", "A1") error "other"')
    end)

    it("suggests a misspelled argument, and shows only the user's frames", function()
        assert.equal("BADARG console:1: hold takes no argument `evnt`; did you mean `event`?\n"
            .. "stack traceback:\n\tconsole:1: in main chunk\n", failure "usher.hold { evnt = 1 }")
    end)

    it("says that a stored rejection is old", function()
        local order = c:must(1, "book", "gala", "cy", "A5").order
        local line = 'print((select(2, usher.book { "gala", "di", "A5", request = "r1" })))'
        assert.matches("is booked", printed(line))
        c:must(1, "cancel", order)
        assert.matches("^an earlier request with this ID was rejected", printed(line))
    end)

    it("warns that `command` adds no command", function()
        local status, _, err = c:run("console", "-c", 'x = command { name = "hi", summary = "Hi", run = print }')
        assert.equal(0, status)
        assert.matches("^warning: this does not add the command", err)
    end)

    it("points to a scratch copy for what only a policy has", function()
        for _, line in ipairs { 'rule { name = "x" }', "rules.party {}", 'tx:get "k"', 'policy { hold_ttl = "5m" }' } do
            assert.matches("type `scratch`", failure(line))
        end
        assert.not_matches("scratch", failure "rul {}")
    end)

    it("points to each nested key of a profile by its path", function()
        cluster.write(c.dir .. "/users.lua", 'return { default = { nodes = { "localhost:1" }, '
            .. 'users = { boss = { password = "boss-secret", access = "admin" } } } }')
        local _, out = process.run { cluster.usher, "config", "show", "--file", c.dir .. "/users.lua" }
        assert.matches("\nusers%.boss +access=admin", out)
        assert.not_matches("=%a+=", out)
    end)

    it("gives events and charts an `id`", function()
        assert.equal("gala\tgala\thall\n",
            printed 'print(usher.event("gala").id, usher.events()[1].id, usher.charts()[1].id)')
    end)

    describe("in a terminal", function()
        local t
        setup(function()
            local dir = uv.cwd() .. "/" .. c.dir
            t = terminal.start({ cluster.usher, "console" }, { dir = dir, width = 60,
                env = { XDG_STATE_HOME = dir, USHER_ADDR = c:addresses() } })
            t:wait "@default>"
        end)
        teardown(function() t:close() end)
        after_each(function() t:press("End", "C-u") end)

        local function shows_colored(pattern)
            t:wait(function() return t:screen(false, true):find(pattern) end)
        end

        it("shows what rows and columns would blur", function()
            t:line 'x = { a = "", b = "1", c = {}, d = "\\27" }'
            t:line "x"
            t:wait '\n{ a = "", b = "1", c = {}, d = "\\x1B" }\n'
            t:line '= { order = "x", price = 0 }, { at = 1800000000000 }, math.pi'
            t:wait '\n{ order = "x", price = 0 }\n{ at = 1800000000000 }\n3.141592653589793\n'
        end)

        it("highlights Lua and commands, also when a line wraps and is edited", function()
            local line = 'for i = 1, 20 do print("a long text that wraps around") end'
            t:type(line)
            shows_colored '\27%[35mfor.*\27%[36m20.*\27%[32m"a long.*\27%[35mend'
            t:press "Home"
            t:type "--"
            shows_colored "\27%[90m%-%-for i = 1"
            t:wait(function(screen) return screen:gsub("\n", ""):find("@default> --" .. line, 1, true) end)
            t:press("End", "C-u")
            t:type "hold gala --ttl"
            shows_colored "\27%[1mhold.*\27%[36m%-%-ttl"
        end)

        it("highlights the console's own commands, and those of a scratch copy", function()
            t:type "timing on"
            shows_colored "\27%[1mtiming"
            t:press("End", "C-u")
            t:type "scratch"
            shows_colored "\27%[1mscratch"
            t:press "Enter"
            t:wait_last "scratch(admin)@default>"
            t:type "explore --depth 2"
            shows_colored "\27%[1mexplore.*\27%[36m%-%-depth"
            t:press("End", "C-u")
            t:line "leave"
            t:wait_last "node0(leader)@default>"
        end)

        it("completes variables and their fields, also after $", function()
            t:line 'ordered = usher.orders()[1]; by = { ["a b"] = setmetatable({}, { __index = { inherited = 1 } }) }'
            for start, completed in pairs { ["cancel $ord"] = "cancel $ordered", ["cancel $ordered.i"] = "$ordered.id",
                ["get $(1 .. ordered.cus"] = "ordered.customer", ["= ordered.seats[1].la"] = "[1].label",
                ['= by["a b"].in'] = "].inherited", ["= 1 ..ordered.stat"] = "ordered.status" } do
                t:type(start)
                t:press "Tab"
                t:wait_last(function(last) return last:find(completed, 1, true) end)
                t:press("End", "C-u")
            end
        end)
    end)
end)
