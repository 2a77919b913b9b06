-- Labels: slow
--- Tests scripts in a scratch copy, and the debugger for scripts: in a copy, in specs and from an editor.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"

local FILES = {
    ["seat.lua"] = 'return function(n)\n    return "A" .. n\nend',
    ["sell.lua"] = [[
local seat = require "seat"
sold = 0
for n = 1, tonumber(arg[1]) do
    local order = assert(usher.book("1", "ann", seat(n)))
    sold = sold + 1
    print("sold", order.seats[1].label)
end]],
    ["copy.lua"] = [[
local script = require "usher.script"
local text = script.open(arg[1]):read "a" .. script.stdin:read "a"
script.open(arg[2], "w"):write(text)
print(select(3, usher.call("rollback-policy")))]],
    ["hook.lua"] = [[
on("commit", function(entry)
    for _, change in ipairs(entry.changes) do
        assert(append("sales", change.seat .. " " .. change.to))
    end
end)
on("leader", function(event) assert(event.self, "elsewhere") end)
every("1h", function() log.info "an hour" end)
on_job("night", function(job)
    log.info(job.name)
end, { schedule = "03:00" })
return command { name = "hello", summary = "Greet", run = function() return "good day" end }]],
    ["sell_spec.lua"] = [[
local house
before_each(function() house = require("usher.test").house { rows = { "A: ..." } } end)
it("reports", function() house:script "hook.lua" house:grants "book 1 bob A2" end)
it("sells", function() assert.same({ status = 0 }, house:run_script("sell.lua", 4)) end)]],
}

local function has(text, ...)
    for _, part in ipairs { ... } do
        assert.truthy(text:find(part, 1, true), ("%q is not in:\n%s"):format(part, text))
    end
end

describe("scripts on a private copy", function()
    local c, dir
    setup(function()
        c = cluster.new { n = 1 }
        dir = assert(require("luv").fs_realpath(c.dir))
        for name, text in pairs(FILES) do files.write(dir .. "/" .. name, text) end
        c:must(1, "add-event", "1", '[{"row":"A","seats":3}]')
    end)
    teardown(function() c:close() end)
    after_each(function() assert.same({}, c:must(1, "orders")) end)

    local function usher(expected, input, ...)
        local status, out, err = process.run({ cluster.usher, ... },
            { cwd = dir, env = { USHER_ADDR = c:addresses() }, input = input })
        assert.equal(expected, status, out .. err)
        return out .. err
    end

    it("run as one step of a scratch copy, with their files", function()
        has(usher(0, [[scratch
            run sell.lua 2
            print("before", #usher.orders {})
            undo
            run sell.lua 3
            print("after", #usher.orders {})
            run copy.lua seat.lua copied]], "console"), "before\t2", "undone: run sell.lua", "after\t3", "CONFLICT")
        assert.equal(FILES["seat.lua"], files.read(dir .. "/copied"))
        has(usher(1, "scratch\nrun sell.lua 4", "console"), "sell.lua:4:")
        has(usher(1, "scratch\nas client\nrun sell.lua 1", "console"), "NOPERM")
    end)

    it("are limited and resumed in a scratch copy", function()
        local t = require("spec.support.terminal").start({ "sh", "-c", 'cd "$1" && exec "$0" console',
            require("luv").fs_realpath(cluster.usher), dir },
            { dir = dir, width = 200, env = { USHER_ADDR = c:addresses(), XDG_STATE_HOME = dir } })
        finally(function() t:close() end)
        for _, step in ipairs { { "", "@default>" }, { "scratch", "private copy" },
            { "run --max-writes 1 sell.lua 3", "the copy has 1 write of run 1" },
            { "run --resume 1 --max-writes 3 sell.lua 3", "run 1 is finished, with 3 writes" } } do
            t:line(step[1])
            t:wait(step[2])
            t:wait_last(function(last) return last:find "@default>$" end)
        end
        has(t:screen(), "LIMIT")
        assert.same({}, c:must(1, "runs"))
    end)

    it("share their modules with the definitions of a scratch copy", function()
        has(usher(0, 'scratch\nlocal seat = require "seat"\n= tx and seat(77)', "console"), "A77")
    end)

    it("follow the commands and the clock of a scratch copy", function()
        has(usher(1, [[scratch
            load hook.lua
            book 1 bob A2
            undo
            hold 1 bob A3
            run sell.lua 1
            hello
            pass 2h
            fire leader {"self":false}]], "console"), "sales A2 booked\nskipped: append sales A3 held\n",
            "sales A1 booked", "sales A3 free", "an hour", "good day", "1 hold expired", "elsewhere")
    end)

    it("are debugged in a scratch copy, which stays as it is", function()
        has(usher(0, [[scratch
            debug run sell.lua 3
            break 6 if n == 3
            continue
            print sold * 111
            quit
            load hook.lua
            debug hooks book 1 bob A2
            step
            print change.customer
            quit
            print("orders", #usher.orders {})]], "console"), "printed: sold\tA2", "333", '"bob"', "orders\t0")
    end)

    it("are debugged from the shell, and write no file", function()
        has(usher(0, "decision\nprint n * 111\nbreak seat.lua:2 if n == 2\nreverse\nstack\nlocals", "script", "debug",
            "sell.lua", "4"), "before the failure is sell.lua:4", "444", "sell.lua:4 in main chunk", "n = 2")
        has(usher(0, "next\nnext\nprint #text\ncontinue", "script", "debug", "--input", "seat.lua", "copy.lua",
            "seat.lua", "never"), "\n" .. 2 * #FILES["seat.lua"] .. "\n", "The script ended with status 0")
        assert.is_nil((io.open(dir .. "/never")))
        has(usher(0, "step\nprint change.seat", "script", "debug", "--on", "hold 1 bob A3", "hook.lua"), '"A3"')
        has(usher(0, "break 9\ncontinue\nprint job.name", "script", "debug", "--on", "pass 2d", "hook.lua"), '"night"')
        has(usher(2, "", "script", "debug", "hook.lua"), "--on")
    end)

    it("are debugged in the failing test of a spec, or in a chosen one", function()
        has(usher(0, "decision\nprint sold * 111", "script", "debug", "."), "Failing test: sells",
            "sell.lua:4 (", "333")
        has(usher(0, "break 3\ncontinue\nprint change.customer\ncontinue", "script", "debug", "sell_spec.lua",
            "--filter", "reports"), '"bob"', "The test passed")
    end)

    it("are debugged from an editor", function()
        for _, launch in ipairs { { script = dir .. "/sell.lua", args = { "2" } }, { script = dir },
            { script = dir:match "[^/]+$" .. "/sell.lua", args = { "2" }, cwd = dir:match "^.*/" } } do
            local input, responses = "", {}
            for seq, request in ipairs { { "initialize" }, { "launch", launch },
                { "setBreakpoints", { source = { path = dir .. "/seat.lua" }, breakpoints = { { line = 2 } } } },
                { "configurationDone" }, { "continue" }, { "stackTrace" }, { "evaluate", { expression = "n" } } } do
                local body = json.encode { seq = seq, command = request[1], arguments = request[2] }
                input = ("%sContent-Length: %d\r\n\r\n%s"):format(input, #body, body)
            end
            local out = usher(0, input, "script", "debug", "--dap")
            for length, at in out:gmatch "Content%-Length: (%d+)\r\n\r\n()" do
                local message = json.decode(out:sub(at, at + length - 1))
                assert.not_equal(false, message.success, message.message)
                responses[message.command or message.event] = message.body
            end
            assert.equal("2", responses.evaluate.result)
            assert.equal(dir .. "/sell.lua", responses.stackTrace.stackFrames[2].source.path)
        end
    end)
end)
