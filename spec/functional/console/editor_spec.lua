-- Labels: slow
--- Edits blocks at the console in a real terminal, and compares its whole screen.
local cluster = require "spec.support.cluster"
local terminal = require "spec.support.terminal"
local uv = require "luv"

local PROMPT = "node0(leader)@default> "

describe("the console's editor", function()
    local c, t, dir
    setup(function() c = cluster.new { n = 1 } end)
    teardown(function() c:close() end)
    before_each(function() dir = uv.fs_realpath(cluster.directory()) end)
    after_each(function()
        t:close()
        os.execute("rm -rf '" .. dir .. "'")
    end)

    --- In `screen`, a line starts with "> " for the prompt, and with ". " for a continuation.
    local function shows(screen)
        local more = (t.width < 80 and "" or (" "):rep(#PROMPT - 5)) .. "...> "
        screen = ("\n" .. screen .. "\n"):gsub("\n> ", "\n" .. PROMPT):gsub("\n%. ", "\n" .. more):gsub(" +\n", "\n")
        t:wait(function(seen) return "\n" .. seen == screen end)
    end

    local function open(width, env, height)
        env = env or {}
        env.XDG_STATE_HOME, env.USHER_ADDR = dir, c:addresses()
        t = terminal.start({ uv.fs_realpath(cluster.usher), "console" },
            { dir = dir, env = env, width = width, height = height })
        t:wait_last(PROMPT:sub(1, -2))
        if env.TERM then return end
        t:press "C-l"
        shows "> "
    end

    for _, width in ipairs { 44, 80, 200 } do
        it(("indents a block, corrects an earlier line and recalls it whole, at %d columns"):format(width), function()
            open(width)
            t:type "function f(n)\rif n > 9 then\rreturn 'big'\relse\rreturn 'small'\rend\rend"
            local block = "> function f(n)\n.     if n > 9 then\n.         return 'big'\n.     else\n"
                .. ".         return 'small'\n.     end\n. end"
            shows(block)
            t:press("Up", "Up", "Up", "Up", "Up", "End", "C-Left", "Left", "BSpace", "3", "Enter")
            block = block:gsub("9", "3")
            t:line "f(5)"
            shows(block .. "\n> f(5)\nbig\n> ")
            t:press("C-l", "Up", "Up")
            shows(block)
            t:press("C-n", "C-n", "C-r", "s", "m")
            t:wait "search `sm`> function f(n)"
            t:press "End"
            shows(block .. "  Ctrl-O adds a line")
            assert.matches("\27%[32m'small'", t:screen(false, true))
        end)
    end

    it("waits with a paste for Enter, and keeps its locals", function()
        open(80)
        t:line "route = 'south'"
        shows "> route = 'south'\n> "
        t:paste("local route = 'north'\nroute\nfor _ = 1, 1 do\n  print(route)\nend", true)
        local screen = "> route = 'south'\n> local route = 'north'\n. route\n. for _ = 1, 1 do\n.   print(route)\n. end"
        shows(screen)
        t:press "Enter"
        shows(screen .. "\nnorth\nnorth\n> ")
        t:paste("local route = 'north'\nset way $route", true)
        t:press "Enter"
        t:wait "line 2 uses the local `route`"
    end)

    it("runs nothing of a block with a syntax error", function()
        open(80)
        t:paste("set half 1\n\nprint(1 +* 2)", true)
        t:press "Enter"
        t:wait "console:3: unexpected symbol"
        assert.is_nil((c:call(1, "get", "half")))
    end)

    it("asks no question about a write that a read-only session refuses", function()
        open(80)
        t:type "read-only\rset mode\r"
        t:wait "NOPERM"
    end)

    it("wraps wide characters, and follows the window's size", function()
        open(44)
        t:type("io = 1\rx='" .. ("日"):rep(9))
        t:wait(function() return table.concat({ t:cursor() }, " ") == "0 2" end)
        t:type "本e\u{301}'"
        t:press("Left", "BSpace", "Home", "y")
        local narrow = "> yx='" .. ("日"):rep(8) .. "\n日本'"
        shows("> io = 1\n" .. narrow)
        t:press "End"
        t:wait(function() return t:cursor() == 5 end)
        t:resize(80)
        t:type "!"
        t:wait(function(screen) return screen:find("> io = 1\n" .. PROMPT .. "yx='日日日日日日日日日本'!\n", 1, true) end)
    end)

    it("scrolls a block that is higher than the window", function()
        open(80, nil, 4)
        t:paste("x = {\n1,\n2,\n3,\n4,\n5 }", true)
        shows ". 2,\n. 3,\n. 4,\n. 5 }"
        t:press("Up", "Up", "Up", "Up", "Up")
        shows "> x = {\n. 1,\n. 2,\n. 3,  Ctrl-O adds a line"
        t:press "Enter"
        shows ". 3,\n. 4,\n. 5 }\n> "
    end)

    it("sends a dumb terminal no escape sequence", function()
        open(44, { TERM = "dumb" })
        t:record(dir .. "/output")
        t:type "if true then\rprint(6 * 88"
        t:wait "88"
        t:type "\127\1277)\rend\r"
        t:wait(PROMPT .. "if true then\n...>     print(6 * 7)\n...> end\n42\n")
        t:type "do\r"
        t:wait_last "...>"
        t:press "C-c"
        t:wait("\n42\n" .. PROMPT .. "do\n...>     ^C\n" .. PROMPT:sub(1, -2))
        t:line "evnts"
        local function output() return select(2, pcall(require("spec.support.files").read, dir .. "/output")) end
        t:wait(function() return output():find "NOTFOUND" end)
        assert.not_matches("\27", output())
    end)

    it("opens a typed function with `edit NAME`", function()
        open(80, { VISUAL = "sed -i s/2/3/" })
        t:type "function times(n)\rreturn 2 * n\rend\rtimes(2)\redit times\r"
        t:wait "...>     return 3 * n\n"
        t:press "Enter"
        t:line "times(14)"
        t:wait "\n42\n"
        t:line "edit tims"
        t:wait "NOTFOUND"
    end)

    it("repeats no write of the block in which an edited function was pasted", function()
        open(80, { VISUAL = "sed -i s/old/new/" })
        t:paste("local key = 'runs'\nfunction age() return key .. ' old' end\n\z
            usher.set(key, (usher.get(key) or { value = 0 }).value + 1)", true)
        t:press "Enter"
        t:line "edit age"
        t:wait "...> -- usher.set("
        t:press "Enter"
        t:line "age()"
        t:wait "\nruns new\n"
        assert.equal(1, c:must(1, "get", "runs").value)
    end)

    it("runs an edited statement only after Enter", function()
        open(80, { VISUAL = "sed -i s/first/second/" })
        t:line "local o = usher.set('first', 1) function mine() return o end"
        for _, line in ipairs { "edit mine", "edit" } do
            t:press "C-l"
            t:line(line)
            t:wait(PROMPT .. "local o = usher.set('second'")
            t:press "C-c"
            t:wait "^C"
        end
        assert.is_nil((c:call(1, "get", "second")))
    end)

    it("shows no cleared prompt again when the window grows", function()
        open(44)
        t:type("do\rx = '" .. ("a"):rep(50) .. "'\r")
        t:wait_last "...>"
        t:resize(120)
        t:type "y"
        local screen = t:wait "                  ...>     y"
        assert.equal(1, select(2, screen:gsub("@default>", "")), screen)
    end)

    it("edits while the node is frozen, and keeps the session", function()
        open(80)
        t:type "kept = 40\r"
        shows "> kept = 40\n> "
        c:pause(1)
        finally(function() if c.nodes[1].paused then c:resume(1) end end)
        t:type "do\r"
        t:wait "not responding" -- From here on, a request for the status is certainly open.
        t:type "print(kept + 2)\rend"
        t:wait "...> end"
        c:resume(1)
        t:press "Enter"
        t:wait "\n42\n"
    end)
end)
