-- Labels: slow
--- Tests the console's start-up files and its read-only sessions.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local terminal = require "spec.support.terminal"
local uv = require "luv"

describe("the console", function()
    local c, dir, t
    setup(function()
        c = cluster.new { n = 1 }
        c:must(1, "add-event", "gala", "A 1-9")
        dir = uv.fs_realpath(c.dir)
        assert(uv.fs_mkdir(dir .. "/usher", tonumber("700", 8)))
        cluster.write(dir .. "/usher/consolerc", "local factor = 6\nfunction times(n)\n    return n * factor\nend\n\z
            set output json\nbok\nskipped = true")
        cluster.write(dir .. "/usher/consolerc-default", "read-only")
    end)
    teardown(function() c:close() end)
    after_each(function()
        if t then t:close() end
        t = nil
    end)

    local function pipe(text, ...)
        return process.run({ cluster.usher, "console", c:addresses(), ... },
            { input = text, env = { XDG_CONFIG_HOME = dir } })
    end

    local function restart()
        c:kill(1)
        c:start(1)
        c:ready()
    end

    it("runs the start-up files at a terminal, and again in a new session", function()
        t = terminal.start({ cluster.usher, "console", c:addresses() },
            { dir = c.dir, width = 200, env = { XDG_STATE_HOME = dir, XDG_CONFIG_HOME = dir } })
        t:wait "consolerc stopped at line 6"
        t:wait_last "node0(leader, read-only)@default>"
        t:line '= { times(7), rawget(_ENV, "skipped") }'
        t:wait "\n[42]\n"
        restart()
        t:wait_last "node0(leader, read-only)@default>"
        t:line "= times(8)"
        t:wait "\n48\n"
        t:line "book gala ann A1"
        t:wait "NOPERM this session is read-only"
    end)

    it("is read-only after an error in a start-up file", function()
        assert(os.execute(("mkdir -p '%s/broken/usher'"):format(dir)))
        cluster.write(dir .. "/broken/usher/consolerc-default", "timing onn\nread-only")
        t = terminal.start({ cluster.usher, "console", c:addresses() },
            { dir = c.dir, width = 200, env = { XDG_STATE_HOME = dir, XDG_CONFIG_HOME = dir .. "/broken" } })
        t:wait "stopped at line 1"
        t:line "hold gala zed A1"
        t:wait "NOPERM this session is read-only"
        t:line "read-only off"
        t:wait_last "node0(leader)@default>"
    end)

    it("names the line of an error in a pipe", function()
        local function errors(lines) return (select(3, pipe(lines))) end
        assert.matches("^NOTFOUND [^\n]*\nstopped at line 1;", errors "event nil\n")
        assert.matches("^BADARG stdin:2: two\n.*stopped at line 2;", errors "x = 1\nerror 'two'\n")
        assert.matches("console:2: own\n.*stdin:5: in main chunk\nstopped at line 6;",
            errors "function f()\n  error 'own'\nend\ndo\n  f()\nend\n")
    end)

    it("reads no start-up file for a pipe or -c", function()
        assert.same({ 0, "nil\n", "" }, { pipe '= rawget(_ENV, "times")\n' })
        assert.same({ 0, "nil\n", "" }, { pipe("", "-c", '= rawget(_ENV, "times")') })
    end)

    it("refuses every write of a read-only session", function()
        cluster.write(dir .. "/write.lua", "assert(usher.set('k', 1))")
        local lines = { "book gala ann A1", "usher.book('gala', 'ann', 'A1')", "usher:set k 1", "snapshot",
            "usher.call('book', 'gala', '--', '--dry-run', 'A1')", "cancel-event gala", "policy rollback",
            "policy deploy lua/policy/cinema --yes", "apply " .. dir, "run " .. dir .. "/write.lua",
            "run " .. dir .. "/write.lua -- --dry-run", "run --review --yes " .. dir .. "/write.lua",
            "backup-verify --repair", "backup-offsite",
            "jobs pause", "people remove ann", "key create k", "webhooks --test w", "settings-set a=--check",
            "apply " .. dir .. " --author --dry-run", "policy rollback -- --check",
            "append('notes', 'x')", "read-only off", "set k 1" }
        for _, line in ipairs(lines) do
            local status, _, err = pipe(line, "--read-only")
            assert.same({ 1, "NOPERM" }, { status, err:match "NOPERM" }, line .. ": " .. err)
            assert.not_matches("read%-only off", err)
        end
        assert.same({}, c:must(1, "orders"))
        assert.is_nil((c:json(1, "get", "k")))
    end)

    it("allows reads, dry runs and scratch copies there, and writes after `read-only off`", function()
        local status, _, err = pipe("read-only\nevents\n= #usher.orders()\nnodes\npolicy list\nplugin list\n\z
            feature-level\ncomplete ev\nhelp book\nbook gala ann A1 --dry-run\ncancel-event gala --dry-run\n\z
            scratch\nbook gala ann A1\nleave\nread-only off\nset allowed 1\n")
        assert.equal(0, status, err)
        assert.equal(1, c:must(1, "get", "allowed").value)
        for _, line in ipairs { "set k 1", "apply " .. dir } do
            assert.matches("`read%-only off`", (select(3, pipe("read-only\n" .. line))))
        end
    end)

    it("allows the dry run of a script", function()
        cluster.write(dir .. "/new.lua", "assert(usher.set('tried', 1))")
        for _, line in ipairs { "run --dry-run DIR/new.lua", "run DIR/new.lua --dry-run" } do
            local status, out, err = pipe(line:gsub("DIR", dir), "--read-only")
            assert.equal(0, status, err)
            assert.matches("write +set tried 1", out)
        end
        assert.is_nil((c:json(1, "get", "tried")))
    end)

    it("allows every form of a command that only reads", function()
        for _, line in ipairs { "doctor", "jobs", "jobs --state dead", "people", "key list", "webhooks", "checklist",
            "cpu-profile 10ms", "wrong-taxes x", "settings-set a=1 --check", "encrypt-again --check", "policy",
            "policy rollback --check", "plugin rollback x --check", "rehearse-policy-settings a=1", "backup-verify",
            "apply pull " .. dir .. "/pulled", "apply " .. dir .. "/missing --dry-run" } do
            assert.not_matches("NOPERM", (select(3, pipe(line, "--read-only"))), line)
        end
    end)

    it("lists the verbs after a mistyped one, and advises `scratch` only for a transaction", function()
        assert.matches("^BADARG verb must be one of list, show", (select(3, pipe("policy history", "--read-only"))))
        assert.matches("scratch", (select(3, pipe("set k 1", "--read-only"))))
        assert.not_matches("scratch", (select(3, pipe("snapshot", "--read-only"))))
    end)

    it("has help on columns, the pager, the start-up file and the shell's Tab", function()
        for line, expected in pairs { ["--help"] = "--columns", ["events --help"] = "--columns",
            ["nodes --help"] = "--columns", ["help console"] = "--columns", ["help columns"] = "--columns all",
            ["help pager"] = "$PAGER", ["help consolerc"] = "consolerc-PROFILE", ["help completion"] = "usher.bash" } do
            local words = {}
            for word in line:gmatch "%S+" do words[#words + 1] = word end
            assert.truthy(select(2, c:run(table.unpack(words))):find(expected, 1, true), line)
        end
    end)

    it("stays read-only in a new session", function()
        local ends, out = assert(uv.pipe()), dir .. "/piped.txt"
        local console = process.start({ cluster.usher, "console", c:addresses(), "--read-only" },
            { stdin = ends.read, out = out })
        uv.fs_write(ends.write, "events\n")
        process.wait_for("the first response", 20, function() return console:output():find "gala" end)
        restart()
        uv.fs_write(ends.write, "set k 1\n")
        uv.fs_close(ends.write)
        assert.equal(1, console:wait(30))
        assert.matches("new session.*NOPERM", console:output())
    end)
end)
