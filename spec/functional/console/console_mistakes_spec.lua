-- Labels: slow
--- Tests what the console does after a failed line or a misspelled name, in a pipe and at a terminal.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local terminal = require "spec.support.terminal"
local uv = require "luv"

describe("after a mistake, the console", function()
    local c, t
    local count = 0
    setup(function() c = cluster.new { n = 1 } end)
    teardown(function() c:close() end)
    before_each(function()
        count = count + 1
        c:must(1, "add-event", "e" .. count, "A 1-9")
    end)
    after_each(function()
        if t then t:close() end
        t = nil
    end)

    local function with_event(text) return (text:gsub("EVENT", "e" .. count)) end

    local function booked()
        local names = {}
        for i, order in ipairs(c:must(1, "orders", "--event", "e" .. count, "--status", "booked")) do
            names[i] = order.customer
        end
        return table.concat(names, " ")
    end

    local function pipe(text, ...)
        return process.run({ cluster.usher, "console", c:addresses(), ... }, { input = with_event(text) })
    end

    local function idle() t:wait_last(function(line) return line:find "@default>$" end) end

    local function open()
        t = terminal.start({ cluster.usher, "console", c:addresses() },
            { dir = c.dir, width = 160, height = 100, env = { XDG_STATE_HOME = c.dir } })
        idle()
    end

    local function answer(line, reply)
        if line then t:line(with_event(line)) end
        t:wait_last(function(last) return last:find "%[y/N%]$" end)
        t:line(reply)
        idle()
    end

    it("asks before a write with an earlier `_`", function()
        open()
        t:line(with_event "book EVENT ann A1")
        t:line(with_event "hold EVENT bo A1")
        t:wait "TAKEN"
        for _, line in ipairs { "cancel $_", "cancel $(_1.id)", "usher.cancel(_.id)" } do answer(line, "n") end
        t:line(with_event "for _, seat in ipairs { 'A2' } do usher.book('EVENT', 'cy', seat) end")
        process.wait_for("the loop's booking", 20, function() return booked() == "ann cy" end)
    end)

    it("keeps `_` after a failed line that used it, and trusts a new result", function()
        open()
        for _, line in ipairs { "order none", "hold EVENT ann A1", "confirm $_ --no-such", "confirm $_" } do
            t:line(with_event(line))
            idle()
        end
        process.wait_for("the confirmation", 20, function() return booked() == "ann" end)
    end)

    it("stops a pipe at an unknown command or a failed `scratch`", function()
        for _, line in ipairs { "scrach", "bok 1 a", "qqzz 1 2", "usher scratch", "bok 'x'", "scratch x\nleave" } do
            local status, _, err = pipe(line .. "\nbook EVENT ann A1\n")
            assert.same({ 1, "" }, { status, booked() }, line)
            assert.matches("stopped at line 1", err)
        end
    end)

    it("stops a pipe at a line that cannot be parsed", function()
        for _, line in ipairs { "x = = 1", "= 1 1", "get 'k", "events; x", "\u{201C}scratch\u{201D}", "scrach;",
            "scrach --at 2h", "scratch; -- try it" } do
            local status, _, err = pipe(line .. "\nbook EVENT ann A1\n")
            assert.same({ 1, "" }, { status, booked() }, line)
            assert.matches("stopped at line 1", err)
        end
    end)

    it("understands `scratch` with a semicolon or a byte order mark", function()
        for _, line in ipairs { "scratch;", "\u{FEFF}scratch" } do
            assert.same({ 0, "" }, { pipe(line .. "\nbook EVENT ann A1\n"), booked() }, line)
        end
    end)

    it("refuses a typed word that ends with a semicolon, unless it is quoted", function()
        local first = c:must(1, "book", "e" .. count, "ann", "A1").order
        local second = c:must(1, "book", "e" .. count, "bo", "A2").order
        open()
        t:line(("give %s pim; "):format(first))
        t:wait "`pim;` ends with a semicolon"
        idle()
        t:line(("give %s 'kim;'"):format(second))
        process.wait_for("the quoted name", 20, function() return booked() == "ann kim;" end)
        assert.equal(0, (pipe(("give %s pim;\n"):format(first))))
        assert.equal("pim; kim;", booked())
    end)

    it("refuses in a pipe what a terminal would ask about", function()
        c:must(1, "book", "e" .. count, "ann", "A1")
        for _, line in ipairs { "cancel-event EVENT", "remove-event EVENT --cancel-orders", "book EVENT $who A2" } do
            local status, _, err = pipe(line .. "\nbook EVENT bo A3\n")
            assert.same({ 1, "ann" }, { status, booked() }, line)
            assert.matches("^CONFLICT", err)
        end
        assert.equal(0, (pipe 'cancel-event EVENT --dry-run\nset k 1\nset k --yes\n'))
        assert.is_nil((c:json(1, "get", "k")))
        assert.equal(0, (pipe 'set k "a --yes b" --yes\n'))
        assert.equal("a --yes b", c:must(1, "get", "k").value)
    end)

    local function restart()
        c:kill(1)
        c:start(1)
        c:ready()
    end

    it("stops a pipe that has lost its Lua state, but not one of commands", function()
        c:must(1, "book", "e" .. count, "ann", "A1")
        local loop = "for o in usher.each('orders', { event = chosen, customer = 'ann' }) do usher.cancel(o.id) end\n"
        local pipes = { { "chosen = 'none'\n", loop, 1 },
            { "x = 1\n", "policy check lua/policy/cinema\n", 1 },
            { "events\n", "= _\nbook EVENT di A4\n", 1 },
            { "-- Commands only.\nevents --limit 1\n", "book EVENT cy A3\n", 0 } }
        for i, one in ipairs(pipes) do
            local ends = assert(uv.pipe())
            one.input = ends.write
            one.console = process.start({ cluster.usher, "console", c:addresses() }, { stdin = ends.read })
            uv.fs_write(one.input, ("%sset begun%d 1\n"):format(one[1], i))
            process.wait_for("the first lines have run", 20, function() return c:json(1, "get", "begun" .. i) end)
        end
        restart()
        for _, one in ipairs(pipes) do
            uv.fs_write(one.input, with_event(one[2]))
            uv.fs_close(one.input)
            assert.equal(one[3], one.console:wait(30), one[1])
        end
        assert.equal("ann cy", booked())
    end)

    it("tells a terminal of a new session first", function()
        open()
        t:line 'kept = 6; print(kept * 7)'
        t:wait "\n42\n"
        restart()
        idle()
        t:line "print(kept)"
        t:wait(function(screen) return screen:find "variables were lost\n[^\n]*BADARG[^\n]*kept" end)
    end)

    it("stops a pipe at a rejected command, and at any other error", function()
        local old = c:must(1, "book", "e" .. count, "ann", "A1").order
        for _, line in ipairs { "book EVENT bo A1", "order none", "error 'x'", "help qqzz", "x = undefined",
            "usher.book('EVENT', 'bo', 'A1')" } do
            local status, _, err = pipe(("%s\ncancel %s\n"):format(line, old))
            assert.same({ 1, "ann" }, { status, booked() }, line)
            assert.matches("stopped at line 1", err)
        end
    end)

    it("stops a line whose work cannot pause", function()
        for _, line in ipairs { 'print((("a,"):rep(400)):match "(.*),(.*),(.*),(.*);")',
            "print(setmetatable({}, { __tostring = function() while true do end end }))" } do
            local status, _, err = pipe(line .. "\n")
            assert.equal(1, status)
            assert.matches("^LIMIT .* took more than 40 ms", err)
        end
    end)

    it("saves a script that behaves as typed", function()
        for i, lines in ipairs { "set k 5\nhold EVENT ann A1\nrelease $_", 'usher.set("k", 5)' } do
            local path = ("%s/saved%d.lua"):format(c.dir, i)
            assert.equal(0, (pipe(("%s\nsave %s\nset k --yes\n"):format(lines, path))))
            local status, _, err = c:run("run", path, "--yes")
            assert.equal(0, status, err)
            assert.equal(5, c:must(1, "get", "k").value)
        end
    end)

    it("stops at an undefined name in Lua, and asks about one in a command", function()
        open()
        t:line(with_event "for i = 1, 2 do pcall(usher.book, 'EVENT', nme or 'ann', 'A' .. i) end")
        t:wait "there is no global 'nme'"
        answer("book EVENT $nme A1", "")
        assert.equal("", booked())
        answer("book EVENT $nme A1", "y")
        assert.equal("$nme", booked())
    end)

    it("stops at a filter that is nil", function()
        local loop = "e = {}; for o in usher.each('orders', { event = 'EVENT', customer = e.who }) do \z
            usher.cancel(o.id) end"
        assert.matches("`customer = VALUE or false`", (select(3, pipe("book EVENT ann A1\n" .. loop))))
        open()
        t:line(with_event(loop))
        t:wait "`customer = VALUE or false`"
        assert.equal("ann", booked())
    end)

    it("follows a doubt through variables", function()
        open()
        t:line(with_event "o = usher.book('EVENT', 'ann', 'A1'); l = usher.orders { event = 'EVENT' }")
        t:line "l = usher.orders { customer = nme }"
        t:wait "there is no global 'nme'"
        t:line "ids = {}"
        t:line "table.insert(ids, l[1].id)"
        answer("usher.cancel(ids[1])", "n")
        t:line "o = usher.bok()"
        t:wait "did you mean"
        answer("cancel $o", "n")
        t:wait "to set `o` has failed"
        assert.equal("ann", booked())
    end)

    it("does not take a piped variable for text", function()
        local _, _, err = pipe 'who = "max"\nbook EVENT "$who" A1\nbook EVENT $who A3\n'
        assert.matches("only a terminal evaluates `$who`", err, 1, true)
        assert.equal("$who", booked())
    end)

    it("stops a pipe before the next write if the code does not look at a rejection", function()
        c:must(1, "book", "e" .. count, "ann", "A1")
        local BOOK, NEXT = "usher.book { 'EVENT', 'bo', 'A1' }", "assert(usher.book { 'EVENT', 'cy', 'A2' })"
        for _, lines in ipairs { "x = %s", "x = %s\nbook EVENT cy A2", "x = %s\n" .. NEXT, "x = %s; " .. NEXT,
            "%s; " .. NEXT, "for _ = 1, 2 do local x = %s end\n" .. NEXT } do
            local status, _, err = pipe(lines:format(BOOK))
            assert.same({ 1, "ann" }, { status, booked() }, lines)
            assert.matches("`book` was rejected: TAKEN.*does not look", err)
        end
        for _, lines in ipairs { "x = %s\nif not x then\nassert(usher.set { 'k', 1 })\nend\nset k 2",
            "if not %s then assert(usher.set { 'k', 1 }) end", "do local _ = %s end\nset k 2" } do
            local status, _, err = pipe(lines:format(BOOK))
            assert.equal(0, status, err)
        end
    end)

    it("reports a rejected write once, even if the statement drops it", function()
        local _, _, err = pipe "book EVENT ann A1\nx = usher.book('EVENT', 'bo', 'A1')\nusher.book('EVENT', 'b', 'A1')"
        assert.equal(2, select(2, err:gsub("TAKEN", "")), err)
    end)

    it("says what to type for a line of the shell or of a scratch copy", function()
        for line, advice in pairs { ["usher events --limit 1"] = "type `events --limit 1`",
            ["usher bench"] = "run this in the shell", ["debug run x.lua"] = "type `scratch` first",
            undo = "type `scratch` first", ['policy deploy "no such.lua"'] = "no such.lua" } do
            local status, _, err = pipe(line .. "\n")
            assert.equal(1, status)
            assert.matches(advice, err, 1, true)
            assert.not_matches("syntax error", err)
        end
    end)

    it("appends with `>>`, and finds the home folder", function()
        cluster.write(c.dir .. "/value.txt", "filed")
        cluster.write(c.dir .. "/home.lua", "print(arg[1], arg[2])")
        local status, out, err = process.run({ cluster.usher, "console", c:addresses(), "-w", "json" }, {
            env = { HOME = c.dir }, input = "> ~/out.txt = 1\n>> ~/out.txt = 4 >> 1\nset k @~/value.txt\n\z
                get k >> ~/out.txt\nscript check ~/home.lua\nrun ~/home.lua @~/value.txt '~/text'\n" })
        assert.equal(0, status, err)
        assert.matches("filed\t~/text\n$", out)
        local file <close> = assert(io.open(c.dir .. "/out.txt"))
        assert.matches('^1\n2\n{[^\n]*"filed"', file:read "a")
    end)

    it("suggests its own words", function()
        assert.matches("did you mean `scratch`", (select(3, pipe "scrach\n")))
    end)

    it("stops an unmarked paste that has arrived during a statement", function()
        open()
        t:line "print(6 * 7) while not usher.get 'pasted' do sleep '20ms' end"
        t:wait "\n42"
        t:paste(with_event "book EVENT ann A1\nscrach\nbook EVENT bo A2\n", false)
        c:must(1, "set", "pasted", "1")
        t:wait "was discarded"
        assert.equal("ann", booked())
    end)

    it("takes Ctrl-C at the question for a no, and keeps the session", function()
        open()
        t:line "kept = 40; who = 'ann'"
        t:line "who = nme"
        t:wait "there is no global 'nme'"
        t:line(with_event "usher.book('EVENT', who, 'A1')")
        t:wait "[y/N]"
        t:press "C-c"
        t:wait "DENIED canceled"
        t:line "= kept + 2"
        t:wait "\n42\n"
        assert.equal("", booked())
    end)

    it("asks before a write with an earlier `_`", function()
        open()
        t:line(with_event "book EVENT ann A1")
        t:line(with_event "hold EVENT bo A1")
        t:wait "TAKEN"
        answer("cancel $_", "n")
        answer("usher.cancel(_.id)", "n")
        assert.equal("ann", booked())
        answer("cancel $_", "y")
        assert.equal("", booked())
    end)

    for _, is_marked in ipairs { true, false } do
        it(("stops %s paste"):format(is_marked and "a marked" or "an unmarked"), function()
            open()
            t:type "book "
            t:wait "CUSTOMER" -- The hint shows that the console is waiting.
            t:paste(with_event "EVENT ann A1\nscrach\nbook EVENT bo A2\n", is_marked)
            if is_marked then t:press "Enter" end
            t:wait(is_marked and "stopped at line 2" or "was discarded")
            idle()
            assert.equal("ann", booked())
        end)
    end

    it("takes no pasted line for an answer", function()
        open()
        t:paste(with_event "book EVENT $nme A1\ny\n", true)
        t:press "Enter"
        answer(nil, "n")
        assert.equal("", booked())
    end)

    it("asks before `set` deletes a key, and understands `set timing on`", function()
        c:must(1, "set", "mode", "strict")
        open()
        answer("set mode", "n")
        assert.equal("strict", c:must(1, "get", "mode").value)
        t:line "set timing on"
        t:line "get timing"
        t:wait(function(screen) return screen:find "NOTFOUND.*time: " end)
        assert.equal(0, (pipe "set timing on\nget timing\n"))
    end)

    it("lists, shows and removes the price in a scratch copy", function()
        local _, out, err = pipe "scratch\npolicy { price = function() return 777 end }\ndefinitions\n\z
            definitions price\nundefine price\ndefinitions price\n"
        assert.matches("field +price +policy.*return 777.*removed the field price", out)
        assert.matches("NOTFOUND", err)
    end)
end)
