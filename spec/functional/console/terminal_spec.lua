-- Labels: slow first
--- Tests the console as a person uses it: the real binary in a real terminal (tmux), driven by keystrokes.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local terminal = require "spec.support.terminal"
local uv = require "luv"

local usher = cluster.usher:sub(1, 1) == "/" and cluster.usher or uv.cwd() .. "/" .. cluster.usher

--- Characters that are two columns wide in a terminal.
local WIDE = "日本"

local function is_continued(line) return line:find "^ *%.%.%.>$" end

describe("the console in a terminal", function()
    local c, t, state
    setup(function()
        c = cluster.new()
        c:must(1, "add-chart", "hall", '[{"row":"A","seats":12},{"row":"Ö","seats":12}]')
        c:must(1, "add-event", "gala", "hall", "--attributes", '{"title":"Gala"}')
        c:must(1, "add-event", "matinee", "hall")
    end)
    teardown(function() c:close() end)
    before_each(function()
        for i = 1, 3 do -- Undo any failure that an earlier test injected.
            if c.nodes[i].paused then c:resume(i) end
            if not c:running(i) then c:start(i) end
        end
        c:ready()
        c:catch_up()
        state = uv.cwd() .. "/" .. cluster.directory()
    end)
    after_each(function()
        if t then t:close() end
        t = nil
        os.execute("rm -rf '" .. state .. "'")
    end)

    local function open(options)
        options = options or {}
        local env = { XDG_STATE_HOME = state, USHER_ADDR = options.addresses or c:addresses() }
        for name, value in pairs(options.env or {}) do env[name] = value end
        t = terminal.start({ usher, "console", table.unpack(options.words or {}) }, { dir = state, env = env,
            width = options.width, height = options.height })
        t:wait(options.prompt or "@default>")
        return t
    end

    --- Waits for a prompt with nothing typed after it.
    local function idle(seconds)
        return t:wait_last(function(line) return line:find("^%S+@default>$") or line == "not connected>" end, seconds)
    end

    local function prompts() return select(2, t:screen(true):gsub("@default>", "")) end

    --- Types a line, waits for the next prompt, and returns the screen including scrollback.
    local function run(line)
        local before = prompts()
        t:line(line)
        local ok = process.poll(20, function() return prompts() > before end)
        if not ok then error(("no other prompt after %s\n%s"):format(line, t:screen(true)), 2) end
        idle()
        return t:screen(true)
    end

    it("shows the node, its role and the profile in the prompt, and runs commands and Lua", function()
        open()
        assert.truthy(t:last():find("^node[012]%([a-z]+%)@default>$"), t:last())
        local screen = run("hold gala ann A1 A2 --ttl 20m")
        assert.truthy(screen:find("status%s+held"), screen)
        run("x = 20")
        assert.truthy(run("x + 22"):find("\n42\n", 1, true))
    end)

    it("dims only its hints, not the output after them", function()
        open { env = { TERM = "xterm-256color" } }
        t:type "hold "
        t:wait "EVENT CUSTOMER"
        t:press "C-c"
        idle()
        run "events"
        local screen = t:screen(true, true)
        local before = screen:match("^(.*)matinee") or error(screen)
        local last
        for code in before:gmatch "\27%[([%d;]*)m" do last = code end
        assert.not_equal("2", last, screen)
    end)

    it("shows a half-typed line again after Ctrl-Z and fg", function()
        t = terminal.start({ "bash", "--norc", "-i" }, { dir = state,
            env = { XDG_STATE_HOME = state, USHER_ADDR = c:addresses() } })
        t:line(usher .. " console")
        t:wait "@default>"
        t:type "= 1 + 4"
        t:wait "@default> = 1 + 4"
        t:press "C-z"
        t:wait "Stopped"
        t:line "fg"
        t:wait_last(function(line) return line:find("@default> = 1 + 4", 1, true) end)
        t:line "2"
        t:wait "43"
    end)

    it("leaves the keyboard to the shell when its node runs in the background", function()
        local port = cluster.free_port()
        cluster.write(state .. "/one.lua", ('return { default = { nodes = { "localhost:%d" } } }'):format(port))
        t = terminal.start({ "bash", "--norc", "-i" }, { dir = state, env = { XDG_STATE_HOME = state } })
        t:line(("%s node --id 0 --file %s/one.lua --data %s/one &"):format(usher, state, state))
        t:wait("serves on localhost:" .. port)
        t:line "echo the shell $((40 + 2)); jobs"
        t:wait "the shell 42"
        t:wait "Running"
        t:line "kill %1; wait; echo over $((1 + 1))"
        t:wait "over 2"
    end)

    it("shows the node's profile in the prompt, not the local default", function()
        local own = cluster.new { n = 1, start = false }
        cluster.write(own.config, ("return { default = { 'localhost:1' }, two = { nodes = { %q }, data = %q } }")
            :format(own.nodes[1].address, own.dir))
        own:start(1, "--config", "two")
        own:ready()
        open { addresses = own.nodes[1].address, prompt = "node0(leader)@two>" }
        own:close()
    end)

    it("continues a multi-line statement at a second prompt, and shows line numbers in errors", function()
        open()
        t:line("function twice(n)")
        t:wait_last(is_continued)
        t:line("return 2 * n")
        t:wait_last(is_continued)
        t:line("end")
        idle()
        assert.truthy(run("= twice(21)"):find("\n42\n", 1, true))
        assert.truthy(run("= twice({})"):find("console:2: attempt to perform arithmetic", 1, true))
        assert.truthy(run("= 1 + + 2"):find("console:1: unexpected symbol near '+'", 1, true))
    end)

    it("does not wait for more lines when a command that reads files rejects its arguments", function()
        open()
        cluster.write(state .. "/mine.lua", "return policy { name = 'mine' }")
        assert.truthy(run("policy diff " .. state .. "/mine.lua | head"):find("BADARG", 1, true))
        assert.truthy(run("= 6 * 7"):find("\n42\n", 1, true), t:screen())
    end)

    it("keeps lines of any length in its history, including those that exactly fill a buffer", function()
        local lines = {}
        for length = 1, 200 do lines[length] = ("x = '%s'\n"):format(("a"):rep(length)) end
        open():paste(table.concat(lines) .. "= #x * 1000\n")
        t:wait("\n200000\n", 120)
        local history <close> = assert(io.open(state .. "/usher/history"))
        for _, line in ipairs(lines) do assert.equal(line, history:read "L") end
    end)

    it("shows help for `COMMAND ?` without prompting or running the command", function()
        open { height = 60 } -- A help text that fills the terminal would open the pager.
        for _, word in ipairs { "hold", "best", "cancel", "drain" } do
            assert.truthy(run(word .. " ?"):find("\nusage: " .. word .. " ", 1, true) or
                t:screen():find(word .. " [^\n]*\n"), t:screen())
            assert.is_nil(t:screen(true):find(" ?: ", 1, true))
        end
        assert.is_nil(t:screen(true):find("canceled; nothing was done", 1, true))
    end)

    it("prompts for the arguments of a command that was deployed during the session", function()
        open()
        local bundle = [[return policy { commands = { command { name = "enter", group = "doors", summary = "Count",
            args = { { "door", "int" }, { "who", "string", help = "whom" } },
            run = function(_, req) return { let_in = req.who } end } } }]]
        c:must(2, "policy", "deploy", bundle)
        t:wait(function()
            t:press("C-u")
            t:type("enter ")
            return process.poll(1, function() return t:last():find("DOOR WHO", 1, true) end)
        end, 20)
        t:type("4")
        t:press("Enter")
        t:wait("who: whom")
        t:line("zoe")
        t:wait(function(screen) return screen:find("let_in%s+zoe") end)
        c:must(2, "policy", "rollback")
    end)

    it("completes commands, events, seats, options, orders, nodes, Lua names and fields with Tab", function()
        open()
        local function tab(typed, expected)
            t:type(typed)
            t:press("Tab")
            t:wait(function() return (t:last() or ""):find("@default> " .. expected, 1, true) end)
            t:press("C-c")
            idle()
        end
        tab("transfer-l", "transfer-leader")
        tab("event ga", "event gala")
        tab("hold gala ann A1", "hold gala ann A1") -- With several matches, only the common prefix is completed.
        tab("hold gala ann Ö12", "hold gala ann Ö12")
        tab("hold gala ann A3 --met", "hold gala ann A3 --metadata")
        tab("transfer-leader localhost:" .. tostring(c.nodes[1].port), "transfer-leader " .. c.nodes[1].address)
        tab("add-event new ha", "add-event new hall")
        c:must(1, "set", "season-2026", "1")
        c:catch_up()
        tab("get sea", "get season-2026")
        tab("add-node localhost:" .. tostring(c.nodes[1].port), "add-node localhost:" .. tostring(c.nodes[1].port))
        tab("set-event gala --chart ha", "set-event gala --chart hall")
        local order = c:must(1, "book", "gala", "zoe", "A9").order
        c:catch_up()
        tab("cancel " .. order:sub(1, 6), "cancel " .. order)
        run("treasure = { chest = { gold = 7 } }")
        tab("= trea", "= treasure")
        tab("= treasure.ch", "= treasure.chest")
        tab("= treasure.chest.go", "= treasure.chest.gold")
        tab("= usher.add_ch", "= usher.add_chart")
        tab("= json.enc", "= json.encode")
        t:type("hold ma")
        t:press("Tab")
        t:type("bob ")
        t:press("Tab", "Tab")
        local screen = t:wait("Ö11", 10)
        assert.truthy(screen:find("A12", 1, true), screen) -- A second Tab lists the free seats.
    end)

    it("completes the arguments of a custom command", function()
        local path = c.dir .. "/own.lua"
        cluster.write(path, [[return command { name = "paint", kind = "node", group = "test", access = "operator",
            summary = "Paints", example = "paint crimson",
            args = { { "colour", "string", complete = function() return { "crimson", "turquoise" } end } },
            run = function(_, req) return req.colour end }]])
        local own = cluster.new { n = 1, profile = ("scripts = { %q }"):format(uv.cwd() .. "/" .. path) }
        open { addresses = own.nodes[1].address }
        t:type("paint tu")
        t:press("Tab")
        t:wait("paint turquoise")
        t:press("Enter")
        t:wait("\nturquoise\n")
        own:close()
    end)

    it("hints at the remaining arguments while a line is typed", function()
        open()
        t:type("hold ")
        t:wait("EVENT CUSTOMER SEAT... [--ttl DURATION]")
        t:type("gala ann ")
        t:wait(function(screen)
            local last = screen:match("([^\n]*)\n$")
            return last:find("SEAT... [--ttl DURATION]", 1, true) and not last:find("CUSTOMER", 1, true)
        end)
        t:press("Enter") -- The hint must disappear.
        t:wait(function(screen) return not screen:find("SEAT...", 1, true) end)
        t:press("C-c")
    end)

    it("prompts for missing arguments, and aborts on an empty line or `cancel`", function()
        open()
        t:line("book")
        t:wait("event: the event's ID")
        t:line("gala")
        t:wait("customer: the customer's ID")
        t:line("O'Hara")
        t:wait("seats, one or more: the seats, such as A1, A1..A8")
        t:line("A5 A6")
        t:wait('book gala "O\'Hara" A5 A6')
        t:wait(function(screen) return screen:find("customer%s+O'Hara\nseats%s+A5 A6") end)
        for _, leave in ipairs { "cancel", "" } do
            t:line("cancel")
            t:wait_last(function(line) return line:find("^order") end)
            t:line(leave)
            t:wait("canceled; nothing was done")
            run("= 1")
        end
    end)

    it("suggests a correction for a misspelled command or option", function()
        open()
        assert.truthy(run("hodl gala ann A7"):find("there is no command `hodl`; did you mean `hold`?", 1, true))
        assert.truthy(run("evnts"):find("did you mean `events`?", 1, true))
        assert.truthy(run("hold gala ann A7 --tll 5m"):find("--ttl", 1, true))
        assert.truthy(run("help hodl"):find("did you mean `hold`?", 1, true))
        t:resize(50, 30)
        local screen = run("order 7H2K extra") -- The message wraps between words.
        assert.truthy(screen:find("\nBADARG unexpected extra argument 'extra'; usage:\norder ORDER\n", 1, true), screen)
    end)

    it("keeps a searchable history across sessions, with multi-line entries and no secrets", function()
        open()
        t:line("for i = 1, 2 do")
        t:wait_last(is_continued)
        t:line("answer = 40 + i end")
        idle()
        run("hold gala kim A8 --code SESAME")
        run("= 'needle'")
        run("= 'last'")
        t:press("C-d")
        t:wait("[ended 0]")
        local path = state .. "/usher/history"
        local file = assert(io.open(path))
        local text = file:read("a")
        file:close()
        assert.is_nil(text:find("SESAME", 1, true))
        assert.equal(384, uv.fs_stat(path).mode % 512) -- Mode 0600.
        t:close()
        open()
        t:press("Up")
        t:wait("> = 'last'")
        t:press("Up", "Up")
        t:wait("answer = 40 + i end")
        t:press("Enter")
        idle()
        assert.truthy(run("= answer"):find("\n42\n", 1, true))
        t:press("C-r")
        t:type("needle")
        t:wait("= 'needle'")
        t:press("Enter")
        t:wait("\nneedle\n")
        assert.truthy(run("history 3"):find("= answer", 1, true))
    end)

    it("clears the line on Ctrl-C and exits on Ctrl-D, while the node keeps running", function()
        open()
        t:type("hold gala ann A1")
        t:press("C-c")
        idle()
        assert.truthy(run("= 6 * 7"):find("\n42\n", 1, true))
        t:line("if true then")
        t:wait_last(is_continued)
        t:press("C-c")
        idle()
        t:press("C-d")
        t:wait("[ended 0]")
        assert.truthy(c:must(1, "status").role)
    end)

    it("interrupts only the running statement on Ctrl-C: an endless loop, a sleep or a watch", function()
        local function runs(name) return c:tasks(1, name)[1] or c:tasks(2, name)[1] or c:tasks(3, name)[1] end
        open()
        run("kept = 'kept'")
        for _, endless in ipairs { "while true do end", "sleep '1h'", "watch gala", "monitor", "log --follow",
            "while true do pcall(sleep, 1) end" } do
            local before = prompts()
            t:line(endless)
            process.wait_for(endless .. " is running", 10, function()
                return runs "console" or runs(endless:match "%a+")
            end)
            t:press("C-c")
            process.wait_for("another prompt after " .. endless, 20, function() return prompts() > before end)
            idle()
            assert.truthy(t:screen():find("interrupted", 1, true), t:screen())
        end
        assert.truthy(run("= kept"):find("\nkept\n", 1, true))
        process.wait_for("no task is left", 30, function() return not runs "" end)
    end)

    it("with a stuck node, explains the wait on a second Ctrl-C and gives up on a third", function()
        local leader = c:leader()
        local stuck = leader % 3 + 1
        open { addresses = c.nodes[stuck].address .. "," .. c.nodes[leader].address }
        run("= 0") -- Ensures that the session is open and the console's initial queries are done.
        c:pause(stuck)
        t:line_taken("= 1")
        t:press("C-c")
        t:interrupt("waiting for " .. c.nodes[stuck].address .. " to stop `= 1`")
        t:interrupt("stopped waiting")
        c:resume(stuck)
        t:line("= 6 * 7") -- run() cannot count prompts here, because the prompt switches to another node.
        t:wait("\n42\n")
        idle()
    end)

    it("updates the role, shows when it is disconnected, and reconnects automatically", function()
        local leader = c:leader()
        open { addresses = c.nodes[leader].address .. "," .. c.nodes[leader % 3 + 1].address }
        t:wait(("node%d(leader)@default>"):format(leader - 1))
        c:must(leader, "transfer-leader")
        t:wait(("node%d(follower)@default>"):format(leader - 1))
        c:kill(leader)
        t:wait(function(screen)
            local last = screen:match("([^\n]*)\n$")
            return last:find(("^node%d%%("):format(leader % 3))
        end)
        assert.truthy(run("= 6 * 7"):find("\n42\n", 1, true))
        c:start(leader)
        c:ready()
        t:close()
        local alone = cluster.new { n = 1 }
        open { addresses = alone.nodes[1].address }
        alone:kill(1)
        t:wait_last("not connected>")
        t:line("= 1")
        t:wait("cannot reach")
        alone:start(1)
        t:wait_last("node0(leader)@default>")
        alone:close()
    end)

    it("runs a paste of 1,000 lines completely and in order", function()
        open { height = 50 }
        local lines = { "seen = {}" }
        for i = 1, 999 do lines[#lines + 1] = ("seen[#seen + 1] = %d"):format(i) end
        t:paste(table.concat(lines, "\n") .. "\n")
        t:wait("seen[#seen + 1] = 999", 120)
        idle(60)
        run("local s = 0 for i, v in ipairs(seen) do assert(v == i) s = s + v end print('sum', s)")
        assert.truthy(t:screen():find("\nsum%s+499500\n"), t:screen())
    end)

    it("handles a bracketed paste: `local` spans lines, tabs are spaces, commands run too", function()
        open()
        t:paste("a = 20\nlocal b = a + 1\nlocal c = b * 2\nc\nhold matinee\tpia\tA9\nprint('all', a)\n", true)
        t:press "Enter"
        local screen = t:wait(function(now) return now:find "\nall%s+20\n" end, nil, true)
        idle()
        assert.truthy(screen:find("...> print('all', a)\n42\n", 1, true), screen)
        assert.truthy(screen:find("customer%s+pia"), screen)
        assert.is_nil(screen:find("NOTFOUND", 1, true), screen)
        t:press "C-u"
        t:paste("= 'one\ttab' ..", true)
        t:type " '!'"
        t:press "Enter"
        t:wait(function(now) return now:find "\none%s+tab!\n" or now:find "\none%?tab!\n" end)
        run "local gone = 1"
        assert.truthy(t:screen():find("`gone` is local to that line", 1, true), t:screen())
    end)

    it("moves by word, to either end and through history, and ignores unknown keys", function()
        open()
        run "= 'first'"
        run "= 'other'"
        t:type "xx two"
        t:press("C-Left", "C-Left", "C-Right", "F5", "S-F2", "C-Up")
        t:type "1 "
        t:press "Home"
        t:type "= '"
        t:press "End"
        t:type "3 x"
        t:press("C-w")
        t:type "'"
        t:wait_last(function(line) return line:find("> = 'xx1  two3 '", 1, true) end)
        t:press "C-u"
        t:type "first"
        t:press "PageUp"
        t:wait_last(function(line) return line:find("> = 'first'$") end)
    end)

    it("reads an @FILE argument as the command line does", function()
        open()
        cluster.write(state .. "/hall.txt", "A 1-4\nB 1-4\n")
        assert.truthy(run("add-chart of-file @" .. state .. "/hall.txt"):find "seats%s+8")
        assert.truthy(run("add-chart no-file @" .. state .. "/none.txt"):find("write @@ for a literal @", 1, true))
        assert.truthy(run("hold gala @handle A11"):find "customer%s+@handle") -- No such file exists, so it is an ID.
        assert.truthy(run("hold gala @@other A12"):find "customer%s+@other")
    end)

    it("edits and shows names in any alphabet, and keeps columns aligned", function()
        open { width = 200 }
        local before = prompts()
        t:type("hold gala zoé" .. WIDE .. "x Ö3")
        t:press("Left", "Left", "Left", "BSpace") -- Moves left past the space and deletes the x.
        t:wait("zoé" .. WIDE .. " Ö3")
        t:press("Enter")
        process.wait_for("the response", 20, function() return prompts() > before end)
        assert.truthy(t:screen():find("customer%s+zoé" .. WIDE), t:screen())
        c:must(1, "hold", "gala", "bob", "Ö4")
        c:catch_up()
        local screen = run("orders --event gala --status held")
        local wide = screen:match("\n(%w+ +gala +held +zoé" .. WIDE .. "[^\n]*)")
        local narrow = screen:match("\n(%w+ +gala +held +bob[^\n]*)")
        assert.truthy(wide and narrow, screen)
        local function column(line) return utf8.len((line:match("^(.-)Ö[34]"):gsub(WIDE, "1234"))) end
        assert.equal(column(wide), column(narrow), screen)
    end)

    it("fits a terminal of 20 columns, with and without colors", function()
        c:must(1, "add-event", "small", "hall")
        c:catch_up()
        open { width = 20, height = 60, env = { NO_COLOR = "1" }, prompt = "t>" }
        t:line("seats small --full")
        t:wait("# blocked")
        local screen = t:screen()
        for line in screen:gmatch("[^\n]+") do assert.is_true(utf8.len(line) <= 20, line) end
        assert.truthy(screen:find("\nÖ ............\n", 1, true), screen)
        assert.is_nil(t:screen(false, true):find("\27%[3[123]m"))
        t:resize(60, 60)
        t:line("seats small --full")
        t:wait("A  . . . . . . . . . . . .", 10)
        t:line("help cluster")
        t:wait("status of this node or of all") -- The text wraps between words.
        t:close()
        open { width = 60, height = 40 }
        t:line("seats small --full")
        t:wait("# blocked")
        assert.truthy(t:screen(false, true):find("\27%[32m"), "a terminal has colours")
    end)

    it("pages a long response, and q quits the pager", function()
        local rows = {}
        for i = 1, 60 do rows[i] = ('{"row":"R%d","seats":4}'):format(i) end
        c:must(1, "add-event", "long", "[" .. table.concat(rows, ",") .. "]")
        c:catch_up()
        open { height = 20 }
        t:line("seats long --full")
        t:wait("R10")
        assert.is_nil(t:screen():find("R30", 1, true))
        t:press("Space")
        t:wait("R30")
        t:press("q")
        idle()
        assert.is_nil(t:screen():find("R60", 1, true))
    end)

    it("quits the command line's pager on Ctrl-C and restores the terminal", function()
        t = terminal.start({ "/bin/sh", "-c", "trap : INT; " .. usher .. " commands -w lua; stty" },
            { dir = state, env = { USHER_ADDR = c:addresses() } })
        t:wait(function(screen) return screen:find "\n:%s*$" or screen:find "%-%-More%-%-" end)
        t:press("C-c")
        t:wait("[ended 0]")
        assert.is_nil(t:screen():find("-icanon", 1, true), t:screen())
        assert.is_nil(t:screen():find("-echo ", 1, true), t:screen())
    end)

    it("asks for confirmation of a dangerous command, unless --yes is given", function()
        c:must(1, "add-event", "doomed", "hall")
        c:must(1, "book", "doomed", "ann", "A1")
        open()
        t:line("remove-event doomed --cancel-orders")
        t:wait("This will cancel every order of event doomed and remove it. Continue? [y/N]")
        t:line("n")
        t:wait("canceled; nothing was done")
        assert.truthy(c:must(1, "event", "doomed", "--linearizable"))
        local screen = run("remove-event doomed --cancel-orders --yes")
        assert.truthy(screen:find("removed%s+true"), screen)
    end)

    it("shows the orders, the sum and a date that is over before it calls off an event", function()
        c:must(1, "add-event", "past", "hall", "--currency", "EUR", "--attributes", '{"start":"2020-04-01T19:30Z"}')
        c:must(1, "book", "past", "ann", "A1", "--set-price", "3500", "--method", "cash")
        open()
        t:line("cancel-event past")
        t:wait("past (2020-04-01T19:30Z): 1 order, with refunds of 35.00 EUR")
        t:wait("This date is over.")
        t:wait("This will call off event past and refund its buyers. Continue? [y/N]")
        assert.equal(1, c:must(1, "event", "past", "--linearizable").counts.booked)
        t:line("y")
        t:wait("uncancel-event past")
        assert.truthy(run("uncancel-event past"):find("orders%s+1"))
    end)

    it("also asks before a command with the prefix usher:", function()
        c:must(1, "add-event", "prefixed", "hall")
        open()
        t:line("usher:cancel-event prefixed")
        t:wait("This will call off event prefixed and refund its buyers. Continue? [y/N]")
    end)

    it("redraws a watched seat map in place, and stops on Ctrl-C", function()
        open { width = 60, height = 40 }
        t:line("watch matinee")
        t:wait("watching; press Ctrl-C to stop")
        local order = c:must(2, "book", "matinee", "ann", "A1", "A2").order
        t:wait("A  X X")
        t:wait("booked 2")
        c:must(3, "cancel", order)
        t:wait("A  . .")
        assert.equal(1, select(2, t:screen(true):gsub("event matinee", "")), "the map is redrawn in place")
        t:press("C-c")
        idle()
    end)

    it("changes the output format for the session", function()
        open()
        t:type("set ou")
        t:press("Tab")
        t:wait_last(function(line) return line:find("> set output +table|json|lua|csv$") end)
        t:line("json")
        t:wait("the output format is now json")
        idle()
        assert.truthy(run("= { a = 1 }"):find('\n{"a":1}\n', 1, true))
        run("set output table")
        assert.truthy(run("= { a = 1 }"):find("\na  1\n", 1, true), t:screen())
        assert.truthy(run("set output xml"):find("set output needs table, json, lua or csv", 1, true))
    end)
end)

describe("the terminal of a node", function()
    it("keeps running when its console is interrupted or closed, and says how to stop it after Ctrl-D", function()
        local dir = uv.cwd() .. "/" .. cluster.directory()
        local port = cluster.free_port()
        cluster.write(dir .. "/config.lua", ('return { default = { nodes = { "localhost:%d" }, data = %q } }'):format(
            port, dir .. "/data"))
        local t = terminal.start({ usher, "node", "--id", "0", "--file", dir .. "/config.lua" },
            { dir = dir, env = { XDG_STATE_HOME = dir } })
        local ok, err = pcall(function()
            t:wait("node0(leader)@default>")
            t:line_taken("while true do end")
            t:press("C-z")
            t:press("C-\\")
            t:interrupt("interrupted")
            t:line("= 6 * 7")
            t:wait("\n42\n")
            t:type("= 6 *")
            local status = process.run({ usher, "run", "--at", "localhost:" .. port, "-" },
                { input = "log.info('said aloud')" })
            assert.equal(0, status)
            t:wait_last("node0(leader)@default> = 6 *") -- The prompt is redrawn below the log line.
            assert.truthy(t:screen():find("said aloud\nnode0(leader)@default> = 6 *", 1, true), t:screen())
            assert.is_nil(t:screen():find("> = 6 *2", 1, true), t:screen())
            t:line(" 8")
            t:wait("\n48\n")
            t:press("C-d")
            t:wait("Ctrl-C to stop it")
            local reply = process.wait_for("the node responds", 30, function()
                local client = require "spec.support.resp".connect(port)
                return client and client:call("ping")
            end)
            assert.equal("PONG", reply)
            t:press("C-c")
            t:wait("[ended 0]")
        end)
        t:close()
        os.execute("rm -rf '" .. dir .. "'")
        if not ok then error(err, 0) end
    end)

    it("starts without the word `node`, and stops at the second Ctrl-C in a row at an empty prompt", function()
        local dir = uv.cwd() .. "/" .. cluster.directory()
        cluster.write(dir .. "/config.lua", ('return { solo = { nodes = { "localhost:%d" }, data = %q } }'):format(
            cluster.free_port(), dir .. "/data"))
        local t = terminal.start({ usher, "--config", "solo", "--id", "0", "--file", dir .. "/config.lua" },
            { dir = dir, env = { XDG_STATE_HOME = dir } })
        finally(function()
            t:close()
            os.execute("rm -rf '" .. dir .. "'")
        end)
        local function count(text) return select(2, t:screen(true):gsub(text, "")) end
        local function interrupt()
            local before = count "%^C"
            t:press "C-c"
            t:wait(function() return count "%^C" > before and t:last():find "@solo>$" end)
            return count "again to stop the node"
        end
        t:wait "node0(leader)@solo>"
        assert.equal(1, interrupt())
        t:type "= 6 *"
        t:wait_last "node0(leader)@solo> = 6 *"
        assert.equal(1, interrupt())
        assert.equal(2, interrupt())
        t:press "C-c"
        t:wait "[ended 0]"
    end)

    it("needs --user for a console if the profile has users", function()
        local dir = uv.cwd() .. "/" .. cluster.directory()
        cluster.write(dir .. "/config.lua", ([[return { default = { nodes = { "localhost:%d" }, data = %q,
            users = { boss = { password = "boss-secret", access = "admin" } } } }]]):format(
            cluster.free_port(), dir .. "/data"))
        local argv = { usher, "node", "--id", "0", "--file", dir .. "/config.lua" }
        local screen = terminal.start(argv, { dir = dir, env = { XDG_STATE_HOME = dir } })
        local ok, err = pcall(function()
            screen:wait("no console in this terminal, because the profile has users")
            screen:wait("the profile has no secret, so only")
            assert.is_nil(screen:screen():find("admin access", 1, true))
            screen:press("C-c")
            screen:wait("[ended 0]")
            screen:close()
            table.insert(argv, "--user")
            table.insert(argv, "boss")
            screen = terminal.start(argv, { dir = dir, env = { XDG_STATE_HOME = dir } })
            screen:wait("password for boss:")
            screen:line("boss-secret")
            screen:wait("node0(leader)@default>")
            screen:line("whoami")
            screen:wait(function(text) return text:find("name +boss\naccess +admin") end)
            assert.is_nil(screen:screen(true):find("boss-secret", 1, true))
            screen:press("C-c")
            screen:press("C-d")
            screen:wait("Ctrl-C to stop it")
            screen:press("C-c")
            screen:wait("[ended 0]")
        end)
        screen:close()
        os.execute("rm -rf '" .. dir .. "'")
        if not ok then error(err, 0) end
    end)
end)
