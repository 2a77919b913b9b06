-- Labels: slow
--- Tests that a block is one unit, and what becomes of text that was pasted from elsewhere.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local terminal = require "spec.support.terminal"
local uv = require "luv"

local usher = assert(uv.fs_realpath(cluster.usher))

describe("the console", function()
    local c, t, dir
    setup(function()
        c = cluster.new { n = 1 }
        dir = assert(uv.fs_realpath(c.dir))
    end)
    teardown(function() c:close() end)
    before_each(function()
        for _, key in ipairs { "a", "b" } do c:call(1, "set", key) end
    end)
    after_each(function() t = t and t:close() end)

    local function value(key) return (c:json(1, "get", key) or {}).value end
    local function idle() t:wait_last(function(line) return line:find "@default>$" end) end

    local function start(argv, env)
        env = env or {}
        env.XDG_STATE_HOME, env.XDG_CONFIG_HOME, env.USHER_ADDR = dir, dir, c:addresses()
        t = terminal.start(argv, { dir = dir, width = 160, height = 60, env = env })
        idle()
    end

    local function open() start { "sh", "-c", 'cd "$0" && exec "$1" console', dir, usher } end

    local function paste(text, expected)
        t:paste(text, true)
        t:press "Enter"
        t:wait(expected)
        idle()
    end

    local function pipe(text) return process.run({ usher, "console", c:addresses() }, { input = text }) end

    it("ends a block at a `return` that is reached, also in a scratch copy", function()
        open()
        paste("if false then return end\nset a 1\nlocal n = 2\nif n then return n * 21 end\nset b 1",
            "42\nreturned at line 3; no later line was run")
        paste("function f() return 1 end\nf()\nreturn\nset b 1", "1\nreturned at line 3")
        assert.same({ 1 }, { value "a", value "b" })
        paste("scratch", "private copy")
        paste("\n\n\nif tx:get 'a' then return end\nset b 1", "returned at line 4")
        assert.not_matches("usher:returned", t:screen())
    end)

    it("ends piped lines only at a `return` inside a statement", function()
        local status, out, err = pipe "return 7\nlocal n = 8; return n\nset a 1\nif true then\nreturn 9\nend\nset b 1\n"
        assert.same({ 0, 1 }, { status, value "a", value "b" })
        assert.matches("^7\n8\n.*9\n$", out)
        assert.matches("returned at line 4", err)
        assert.equal(0, (c:run("console", "-c", "if true then return end", "-c", "set b 1")))
        assert.is_nil(value "b")
    end)

    it("runs nothing of a block with a mistake that it can see", function()
        open()
        paste("set a 1\nevnet gala", "line 2: there is no command `evnet`; did you mean `event`?")
        paste("set a 1\n\nset b 'it", "line 3: a quote or bracket is not closed")
        paste("set a 1\nlocal n = 1\nevents\nprint(n)", "uses the local `n`")
        assert.is_nil(value "a")
    end)

    it("does not take the shell's syntax for arguments", function()
        cluster.write(dir .. "/count.lua", 'print(#arg .. " arguments")\n')
        open()
        paste("set b 1\nset a \\\n  --dry-run", "line 2: `\\` does not continue a command")
        paste("set b 1\nusher events", "line 2: commands have no leading `usher`")
        paste("run count.lua | wc -l", "the console has no pipes")
        paste("run count.lua '|' '>' x", "3 arguments")
        assert.same({}, { value "a", value "b" })
    end)

    it("redirects the output of the client's own commands", function()
        local files = require "spec.support.files"
        cluster.write(dir .. "/echo.lua", "print(table.concat(arg, '+'))\n")
        cluster.write(dir .. "/p.lua", "return policy {}\n")
        cluster.write(dir .. "/checked.txt", ("old\n"):rep(500))
        open()
        paste("run echo.lua 'a  b' c > 'o ut.txt'\nrun echo.lua d >> 'o ut.txt'\npolicy check p.lua > checked.txt\n"
            .. "sql 'SELECT 7 AS n' -w csv > n.csv\nprint(6 * 7)", "\n42\n")
        assert.equal("a  b+c\nd\n", files.read(dir .. "/o ut.txt"))
        assert.matches("^n%s+7%s+$", files.read(dir .. "/n.csv"))
        assert.matches("^[^\n]*p%.lua[^\n]*\n$", files.read(dir .. "/checked.txt"))
        assert.equal(">+x\n", (select(2, pipe(("run %s/echo.lua > x\n"):format(dir)))))
    end)

    it("offers only the rest of a block after a failure", function()
        open()
        paste("n, ready = 0, false; print(7 * 7)", "\n49\n")
        paste("n = n + 1\nx = 1\nassert(ready)\nset b $n", "lines 1 to 2 have run")
        paste("ready = true; print(6 * 7)", "\n42\n")
        t:press("C-p", "C-p", "Enter")
        assert.equal(1, process.wait_for("the rest runs", 20, function() return value "b" end))
    end)

    it("refuses an option with a long dash wherever it reads words", function()
        cluster.write(dir .. "/w.lua", 'require("usher.script").limit { writes = 1 }\nusher.set("a", 1)\n')
        for _, dash in ipairs { "\u{2014}dry-run", "\u{2013}dry-run", "-\u{2013}dry-run", "--dry\u{2011}run" } do
            local status, _, err = c:run("run", dir .. "/w.lua", "x", dash)
            assert.same({ 2, true }, { status, err:find "long dash" ~= nil }, err)
        end
        assert.equal(2, (c:run("set", "a", "\u{2014}dry-run")))
        for _, line in ipairs { "set a", ("run %s/w.lua"):format(dir) } do
            assert.matches("long dash", (select(3, pipe(line .. " \u{2014}dry-run\n"))))
        end
        assert.is_nil(value "a")
        assert.matches("\u{2014}dry%-run", (select(2, pipe "= usher.call('help', 'set') and '\u{2014}dry-run'\n")))
        assert.equal(0, (c:run("add-event", "--", "\u{2014}dry-run", "A 1-2")))
    end)

    it("takes CRLF for one line ending", function()
        open()
        t:type "\27[200~usher.set('a', [[x\r\ny]])\27[201~\r"
        assert.equal("x\ny", process.wait_for("the value", 20, function() return value "a" end))
    end)

    it("runs nothing when a search has no match", function()
        open()
        paste("n = (rawget(_ENV, 'n') or 0) + 1; print(n + 40)", "\n41\n")
        t:press "C-r"
        t:type "n + 4zz"
        t:wait "no match"
        t:press "Enter"
        paste("n + 100", "\n101\n")
    end)

    it("understands `set read-only on`", function()
        open()
        paste("set read-only on", "read-only)")
        paste("set a 1", "NOPERM")
        assert.same({}, { value "a", value "read-only" })
    end)

    it("says that the history file leaves out a line", function()
        open()
        paste("token = 'abc123'", "the history file leaves it out")
        local file <close> = io.open(dir .. "/usher/history")
        assert.not_matches("abc123", file and file:read "a" or "")
    end)

    it("has the start-up file's helpers in a scratch copy", function()
        uv.fs_mkdir(dir .. "/usher", tonumber("700", 8))
        cluster.write(dir .. "/usher/consolerc", "timing off\nlocal base = 40\nfunction more(n) return base + n end\n")
        finally(function() os.remove(dir .. "/usher/consolerc") end)
        open()
        paste("scratch\nmore(2)", "\n42\n")
    end)

    it("does not repeat the input in a terminal that shows it itself", function()
        start({ "sh", "-c", "stty -echo; exec " .. usher .. " console" }, { TERM = "dumb" })
        t:line "= 6 * 7"
        assert.not_matches("6 %* 7", t:wait "@default> 42\n")
    end)

    it("gives its pager no connection", function()
        start({ usher, "console" }, { PAGER = "ls -l /proc/self/fd; echo paged" })
        paste("commands", "paged")
        assert.not_matches("socket:", t:screen())
    end)
end)

describe("a node in a terminal", function()
    local c, t
    setup(function()
        c = cluster.new { n = 1, start = false }
        cluster.write(c.dir .. "/editor.sh", "kill -STOP 0; echo 'edited = 42' > \"$1\"\n") -- As nano does at Ctrl-Z.
        t = terminal.start({ usher, "node", "--id", "0", "--file", c.config }, { dir = c.dir, height = 20,
            env = { XDG_STATE_HOME = uv.fs_realpath(c.dir), VISUAL = ("sh %s/editor.sh"):format(c.dir),
                PAGER = "stty -a < /dev/tty | grep -o ' susp = [^;]*'" } })
        t:wait("(leader)", 60)
    end)
    teardown(function()
        t:close()
        c:close()
    end)

    it("keeps working while Ctrl-S holds its log", function()
        t:press "C-s"
        assert.equal(0, (c:run "reload"))
        assert.equal(0, (c:run("set", "k", "1")))
        t:press "C-q"
        assert.equal(0, (c:run "reload"))
        t:wait "were dropped"
    end)

    it("is stopped neither by its editor nor by its pager", function()
        t:line "edit"
        t:wait "> edited = 42"
        t:line ""
        t:line "help all"
        t:wait "susp = <undef>"
    end)
end)
