-- Labels: slow
--- Tests the console's tools for Lua in a real terminal: showing values, `$` arguments, `> FILE`, `edit`, timing,
--- earlier results, completion and help.
local cluster = require "spec.support.cluster"
local terminal = require "spec.support.terminal"
local uv = require "luv"

local usher = cluster.usher:sub(1, 1) == "/" and cluster.usher or uv.cwd() .. "/" .. cluster.usher

describe("the console's Lua tools", function()
    local c, t, dir
    setup(function()
        c = cluster.new { n = 1 }
        assert.equal(0, (c:run("policy", "deploy", "lua/policy/cinema", "--yes")))
        c:must(1, "add-chart", "hall", '[{"row":"A","seats":12},{"row":"B","seats":12}]')
        c:must(1, "add-event", "gala", "hall")
        dir = uv.cwd() .. "/" .. cluster.directory()
        cluster.write(dir .. "/editor.sh",
            'echo "$1" > path; cp "$1" opened; if [ -f next ]; then cat next > "$1"; rm next; fi\n')
        t = terminal.start({ "sh", "-c", 'cd "$1" && exec "$2" console', "sh", dir, usher }, { dir = dir, width = 160,
            height = 60,
            env = { XDG_STATE_HOME = dir, USHER_ADDR = c:addresses(), VISUAL = "sh editor.sh", TMPDIR = "" } })
        t:wait "@default>"
    end)
    teardown(function()
        if t then t:close() end
        c:close()
        os.execute("rm -rf '" .. dir .. "'")
    end)

    local marks = 0

    --- Types a line and returns what the console prints in response. A comment marks where that starts on the screen.
    local function run(line)
        marks = marks + 1
        local mark, output = ("-- line %d."):format(marks), nil
        t:line(mark)
        t:line(line)
        -- An error discards the lines that were waiting with its own.
        t:wait(function(screen) return screen:find(("line %d%%.\n.-@default> +%%S"):format(marks)) end, 20, true)
        t:line("-- done")
        t:wait(function(screen)
            local at = screen:find(mark, 1, true)
            output = at and screen:match("@default> [^\n]*\n(.-)\n?%S+@default> %-%- done\n.-@default>%s*$", at)
            return output
        end, 20, true)
        return output
    end

    local function read(name)
        local file <close> = assert(io.open(dir .. "/" .. name))
        return file:read "a"
    end

    --- Types the start of a line, presses Tab, waits for the completed text, and erases the line.
    local function completes(start, completed)
        t:type(start)
        t:press "Tab"
        t:wait_last(function(line) return line:find("> " .. completed, 1, true) end)
        t:press "C-u"
    end

    it("shows lists with holes in every format", function()
        assert.matches("2 +200\n12 +900", run "show{[1]=100,[2]=200,[12]=900}")
        assert.matches("1 nil 3", run "= { a = { 1, nil, 3 } }")
        assert.matches("5 +x", run '= { [5] = "x" }')
        assert.equal("[1,null,3]", run "json.encode { 1, nil, 3 }")
        run "set output lua"
        assert.matches("%[2%] = 200,%s+%[12%] = 900", run "show{[1]=100,[2]=200,[12]=900}")
        run "set output csv"
        assert.matches("12,900", run "show{[1]=100,[2]=200,[12]=900}")
        run "set output table"
    end)

    it("shows mixed keys, functions, cycles and binary text", function()
        run 'loop = { 1, f = print, [true] = "\\255\\n", [1000] = 2, inner = {} }; loop.inner.up = loop'
        local expected = '{ 1, [1000] = 2, f = <function>, inner = { up = <cycle: value> }, [true] = "\\xFF\\n" }'
        assert.equal(expected:gsub("%s", ""), (run "loop":gsub("%s", "")))
        assert.equal("{ 1, a = 2 }", run "show { 1, a = 2 }")
    end)

    it("passes Lua values to commands", function()
        run 'wanted = { "A1", "A2" }'
        assert.matches("BADARG `%$wanted.ordr` is nil", run "cancel $wanted.ordr")
        assert.matches("customer +guest%-7\nseats +A1 A2", run 'hold gala $("guest-" .. 7) $wanted')
        assert.matches("status +booked", run "confirm $_.order")
        assert.matches("BADARG .*no field 'ordr'", run "cancel $_.ordr")
        assert.matches("status +cancelled", run "cancel $_")
        run "set list $wanted"
        assert.matches("value +A1 A2", run "get list")
    end)

    it("keeps $ and > as data", function()
        run "x = 1"
        for _, text in ipairs { "$5", "'$x'", "a$x", "$x+" } do
            run("set key " .. text)
            assert.truthy(run "get key":find(text:gsub("'", ""), 1, true), text)
        end
        t:line "set key $unknown"
        t:wait "[y/N]"
        t:line "y"
        assert.matches("%$unknown", run "get key")
        run "set '>' arrow"
        assert.matches("arrow", run "get '>'")
        assert.matches("piped", (select(2, c:run("console", "-c", "set > piped", "-c", "get >"))))
        assert.equal("true", run "2 > x")
        assert.is_nil(uv.fs_stat(dir .. "/arrow"))
    end)

    it("replaces only arguments that cannot be text in the lines of a program", function()
        local status, out = c:run("console", "-c", "x = 1", "-c", "set key '$x'", "-c", "get key",
            "-c", "hold gala ann B1 B2", "-c", "release $_.order")
        assert.equal(0, status)
        assert.matches("%$x.*released", out)
    end)

    it("writes output to a file", function()
        cluster.write(dir .. "/out", ("old\n"):rep(500))
        assert.equal("", run "events > out")
        assert.matches("gala", read "out")
        assert.not_matches("old", read "out")
        assert.matches("NOTFOUND", run "event missing > out")
        assert.matches("gala", read "out")
        assert.equal("", run "> 'two words' for i = 1, 2 do print(i) end")
        assert.equal("1\n2\n", read "two words")
        assert.matches("cannot write no/out", run "hold gala bob B5 B6 > no/out")
        assert.equal("0", run '#usher.orders { customer = "bob" }')
    end)

    it("asks before a dangerous command whose output goes to a file", function()
        t:line "> out remove-event gala --cancel-orders"
        t:wait "cancel every order of event gala"
        t:line "n"
        t:wait "canceled; nothing was done"
    end)

    it("edits the last statement or a file, and runs only what was saved", function()
        cluster.write(dir .. "/next", "local n = 6\nedited = n * 7\n")
        t:line "edited = 1"
        t:line "edit"
        t:wait "edited = n * 7"
        t:press "Enter"
        assert.equal("edited = 1\n", read "opened")
        assert.matches("^/tmp/usher%-", read "path") -- An empty TMPDIR counts as unset.
        assert.equal("42", run "edited")
        assert.matches("not saved", run "edit")
        cluster.write(dir .. "/next", "set first 11\nset second 22\n")
        t:line "edit lines.txt"
        t:wait "value  22"
        assert.matches("11", run "get first")
    end)

    it("keeps the functions of an edited Lua file in the session, and previews one that does more", function()
        cluster.write(dir .. "/next", "-- Helpers.\nlocal factor = 3\nfunction triple(n)\n    return n * factor\nend\n")
        run "edit helpers.lua"
        assert.equal("42", run "triple(14)")
        cluster.write(dir .. "/next", 'assert(usher.set("chore", 1))\n')
        t:line "edit chore.lua"
        t:wait_last(function(last) return last:find "%[y/N%]$" end)
        t:line "n"
    end)

    it("prefers the user's variable named edit", function()
        run 'edit = "mine"'
        assert.equal("mine", run "edit")
        run "edit = nil"
    end)

    it("times lines", function()
        run "timing on"
        assert.matches("^2\ntime: [%d.]+ ms", run "1 + 1")
        run "timing off"
        assert.equal("2", run "1 + 1")
    end)

    it("keeps earlier results without overwriting the user's variables", function()
        for i = 1, 3 do run(i .. "0") end
        assert.equal("30\t20\t10", (run "print(_, _2, _3)":gsub("%s+", "\t")))
        run "_2 = 5"
        run "40"
        assert.equal("5", run "_2")
    end)

    it("completes paths, rulesets and ticket types", function()
        uv.fs_mkdir(dir .. "/my scripts", 448)
        cluster.write(dir .. "/my scripts/report.lua", "")
        completes("run my", "run my\\ scripts/")
        completes("run my\\ scripts/r", "run my\\ scripts/report.lua")
        completes("add-chart c @edito", "add-chart c @editor.sh")
        completes("set-event gala --rules m", "set-event gala --rules matinee")
        completes("hold gala ann A5=c", "hold gala ann A5=child")
        completes("best gala ann 1 1=c", "best gala ann 1 1=child")
    end)

    it("prints tables and loads usher.time", function()
        assert.equal("{ 1, 2 }", run "print {1, 2}")
        assert.equal("60000", run 'require("usher.time").ms "1970-01-01 00:01"')
    end)

    it("has help for Lua names", function()
        assert.matches("^show%(value, options%)\nDisplays", run "help show")
        assert.matches("Iterates", run "help usher.each")
        assert.matches("Books available seats", run "help tx:book")
        assert.matches("^ctx:enqueue%(name, data, options%)", run "help ctx:enqueue")
        assert.matches("^usher.time\nThe module.*\nSee also: time.ms, time.date", run "help usher.time")
        assert.matches("^money.format%(", run "help money.format")
        assert.matches("add%-chart", run "help usher.add_chart")
        assert.matches("NOTFOUND", run "help no.such")
    end)

    it("reports a Lua syntax error as one", function()
        for _, line in ipairs { "for i = 1, 3 print(i) end", "show 1", "sets x = 1", "local 1" } do
            assert.matches("^BADARG console:1: .*Lua syntax error", run(line))
        end
        assert.matches("there is no command `hodl`", run "hodl gala ann A7")
    end)

    it("prefers the user's commands named edit and timing", function()
        cluster.write(dir .. "/policy.lua", [[
            local function named(name)
                return command { name = name, summary = "Mine", args = { { "word", "string" } },
                    run = function(_, req) return { mine = req.word } end }
            end
            return policy { commands = { named "edit", named "timing" }, rulesets = { matinee = {} } }]])
        assert.equal(0, (c:run("policy", "deploy", dir .. "/policy.lua", "--force")))
        assert.matches("mine +on", run "timing on")
        assert.matches("mine +file", run "edit file")
    end)
end)
