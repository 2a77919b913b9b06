-- Labels: slow first
--- Tests the client programs against a running node: `console -c`, a piped console, `run` and `demo`.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local silent = require "spec.support.silent"

describe("the console and `usher run`", function()
    local c
    setup(function()
        c = cluster.new()
        c:must(1, "add-event", "1", '[{"row":"A","seats":10}]')
    end)
    teardown(function() c:close() end)

    local function usher(words, input)
        return process.run({ cluster.usher, table.unpack(words) },
            { env = { USHER_ADDR = c:addresses() }, input = input })
    end

    local function script(text)
        local path = c.dir .. "/script.lua"
        cluster.write(path, text)
        return path
    end

    it("ends quietly when the reader of a long output leaves", function()
        local _, out, err = process.run({ "/bin/sh", "-c", '"$0" run "$1" | head -n 1', cluster.usher,
            script 'print(("line\\n"):rep(100000))' }, { env = { USHER_ADDR = c:addresses() } })
        assert.same({ "line\n", "" }, { out, err })
    end)

    it("completes a line that has an option without a name", function()
        assert.equal("--ttl", c:must(1, "complete", "hold 1 ann --=x --tt").items[1].text)
    end)

    it("completes an argument with the values of its kind", function()
        local function texts(line)
            local list = {}
            for i, item in ipairs(c:must(1, "complete", line).items) do list[i] = item.text end
            return table.concat(list, " ")
        end
        local order = c:must(1, "book", "1", "zoe", "A9").order
        for line, expected in pairs { ["refund "] = order, ["confirm "] = "", ["cancel-event "] = "1",
            ["pay X 5 --method ca"] = "cash card", ["cancel-seat 1 "] = "A9", ["hold 1 z"] = "zoe",
            ["hold 1 ann A7..A9"] = "A7..A9", ["hold 1 ann A9"] = "", ["hold 2 ann 1:A1"] = "1:A1 1:A10",
            ["cancel " .. order .. " "] = "A9", ["remove-node "] = c:addresses():gsub(",", " "),
            ["remove-language d"] = "de", ["webhooks --test "] = "" } do
            assert.equal(expected, texts(line), line)
        end
        c:must(1, "cancel", order)
    end)

    it("rejects a line with a zero byte, which would truncate an argument", function()
        local status, _, err = usher({ "console" }, 'set zero "a\0b"\n')
        assert.equal(1, status)
        assert.equal("BADARG the line contains a zero byte; remove it; arguments cannot contain zero bytes\n"
            .. "stopped at line 1; no later line was run\n", err)
        status, _, err = usher { "get", "zero" }
        assert.equal(1, status, err)
    end)

    it("runs commands and Lua given with -c, in order, and stops at the first failure", function()
        local status, out, err = usher { "console", "-w", "json", "-c", "hold 1 ann A1", "-c", "= 6 * 7", "-c",
            "hold 1 bob A1", "-c", "= 'never'" }
        assert.equal(1, status)
        assert.truthy(out:find('"customer":"ann"', 1, true), out)
        assert.truthy(out:find("\n42\n", 1, true), out)
        assert.is_nil(out:find("never", 1, true))
        assert.truthy(err:find("^TAKEN seat A1 of event 1 is held"), err)
    end)

    it("treats `COMMAND --help` as `help COMMAND`", function()
        local _, wanted = usher { "help", "hold" }
        for _, word in ipairs { "--help", "-h" } do
            local status, out = usher { "hold", word }
            assert.same({ 0, wanted }, { status, out })
        end
        assert.truthy(wanted:find("Hold seats for a customer", 1, true), wanted)
    end)

    it("shows common options, the access level and allowed values in a command's help", function()
        local _, hold = usher { "help", "hold" }
        assert.truthy(hold:find("\nEvery write also accepts %-%-request ID .*%-%-dry%-run"), hold)
        assert.truthy(hold:find("\naccess: client\n", 1, true), hold)
        local _, seats = usher { "help", "seats" }
        assert.truthy(seats:find("\nEvery read also accepts --linearizable, --min-index N", 1, true), seats)
        assert.truthy(seats:find("\naccess: public\n", 1, true), seats)
        local _, orders = usher { "help", "orders" }
        assert.truthy(orders:find("%-%-status +one_of +live, held, booked,"), orders)
        local _, status = usher { "help", "status" }
        assert.is_nil(status:find("also accepts", 1, true), status)
    end)

    it("keeps globals for the session, joins the lines of a statement, and reads its own writes", function()
        local status, out, err = usher({ "console", "-w", "json" }, table.concat({
            "x = 1", "for i = 1, 3 do", "x = x + i", "end", "= x", "book 1 eve A5", "orders --customer eve",
            "_[1].status",
        }, "\n") .. "\n")
        assert.equal(0, status, err)
        assert.truthy(out:find("^7\n"), out)
        assert.truthy(out:find('"booked"\n$'), out)
    end)

    it("exits with the status given to exit(n) and runs nothing after it", function()
        for _, n in ipairs { 0, 2, 3 } do
            local line = ("exit(%d)"):format(n)
            local status, out, err = usher { "console", "-c", "= 1", "-c", line, "-c", "= 2" }
            assert.same({ n, "1\n", "" }, { status, out, err })
            status, out = usher({ "console" }, "= 1\n" .. line .. "\n= 2\n")
            assert.same({ n, "1\n" }, { status, out })
        end
        assert.equal(1, (usher({ "console" }, "error('x')\nexit")))
    end)

    it("prints the value of an expression, even nil, and nothing for a statement", function()
        local _, out = usher({ "console" }, "= nil\nx = 1\n= x, nil\nprint('p')\njson.decode('null')\n")
        assert.equal("nil\n1\np\nnil\n", out)
    end)

    it("explains how to call a command from Lua, and shows only the user's stack frames", function()
        local _, _, err = usher { "console", "-c", "hold(1)" }
        assert.truthy(err:find("it is a command: write usher.hold{...} in Lua, or `hold ...`", 1, true), err)
        assert.truthy(err:find("\n\tconsole:1: in main chunk\n$"), err)
        _, _, err = usher { "console", "-c", "function f() is_leader() end", "-c", "f()" }
        assert.truthy(err:find("usher.is_leader{...} in Lua, or `is-leader ...`", 1, true), err)
        assert.truthy(err:find("\n\tconsole:1: in global 'f'\n\tconsole:1: in main chunk\n$"), err)
    end)

    it("reports the user's line when a built-in function rejects its arguments", function()
        for _, line in ipairs { "usher.boook{}", "usher.hold{ evnt = 1 }", "sleep 'x'", "return date '%F'",
            "every('1s', print)", "on('commit', print)", "check('x', print)" } do
            assert.matches("^BADARG console:1: ", (select(3, usher { "console", "-c", line })))
        end
        assert.matches("^error: stdin:2: ", (select(3, usher({ "run", "-" }, "\nreturn usher.boook{}"))))
    end)

    it("prints a table that is not JSON, and explains that `run` needs a script", function()
        assert.matches("^{ f = <function> }", (select(2, usher { "console", "-c", "= { f = print }" })))
        assert.matches("usage: run %[SCRIPT", (select(3, usher { "console", "-c", "run" })))
    end)

    it("prints a chart that add-chart accepts, and shows how to continue a limited list", function()
        c:must(1, "add-event", "pit", "A 1-3")
        local file = c.dir .. "/pit.json"
        cluster.write(file, (select(2, usher { "chart", "pit" })))
        local _, out, err = usher { "add-chart", "pit2", "@" .. file }
        assert.matches("seats +3", out .. err)
        for i = 1, 2 do c:must(1, "book", "pit", "pia", "A" .. i) end
        _, out = usher { "orders", "--event", "pit", "--limit", "1" }
        assert.matches("A1[^\n]*\nmore: orders %-%-event pit %-%-limit 1 %-%-after %w+\n$", out)
    end)

    it("reports input that ends inside a statement", function()
        local status, _, err = usher({ "console" }, "for i = 1, 3 do\n")
        assert.equal(1, status)
        assert.truthy(err:find("ends inside a statement", 1, true), err)
    end)

    it("points to the shell for a line that is a shell command", function()
        assert.matches("in the shell: usher plan", (select(3, usher({ "console" }, "plan check hall.csv\n"))))
        assert.matches("usher console %-%-user NAME", (select(3, usher({ "console" }, "AUTH ops pw\n"))))
        assert.not_matches("shell", (select(3, usher({ "console" }, "plan = = 1\n"))))
    end)

    it("passes arguments and @file contents to a script, and returns its exit status", function()
        local data = c.dir .. "/data.txt"
        cluster.write(data, "from a file")
        local status, out = usher { "run", script('print(arg[1], arg[2]) exit(7)'), "one", "@" .. data }
        assert.equal(7, status)
        assert.equal("one\tfrom a file\n", out)
    end)

    it("runs a script from standard input and exits when it finishes", function()
        local status, out = usher({ "run", "-" }, "print(usher.event('1').counts.free >= 0)")
        assert.equal(0, status)
        assert.equal("true\n", out)
    end)

    it("shows the script's own file and line when it fails", function()
        local path = script("local a = 1\nlocal b = nil\nprint(b.c)\n")
        local status, _, err = usher { "run", path }
        assert.equal(1, status)
        assert.truthy(err:find("script.lua:3:", 1, true), err)
    end)

    it("returns a rejection to a script as nil, message, code", function()
        c:must(1, "book", "1", "ann", "A9")
        local _, out = usher { "run", "--yes", script('print(usher.book{"1", "bob", "A9"})') }
        assert.truthy(out:find("^nil\tseat A9 of event 1 is booked.*\tTAKEN"), out)
        c:must(1, "add-chart", "hall", '[{"row":"A","seats":4}]')
        local again = script('print(usher.call("add-chart", "hall", json.encode { { row = "A", seats = 4 } }))')
        _, out = usher { "run", "--yes", again }
        assert.truthy(out:find("^nil\tchart 'hall' already exists.*\tCONFLICT\n$"), out) -- This rejection has no hint.
    end)

    it("serves other clients while a script loops forever, and stops it with `kill`", function()
        local path = script("while true do end")
        local loop = process.start({ cluster.usher, "run", path }, { env = { USHER_ADDR = c.nodes[1].address } })
        local id = process.wait_for("the script is running", 30, function()
            for _, task in ipairs(c:must(1, "ps")) do
                if task.name:find("script.lua", 1, true) then return math.tointeger(task.id) end
            end
        end)
        for _ = 1, 20 do c:must(1, "seats", "1") end
        c:must(1, "kill", tostring(id))
        assert.equal(1, loop:wait(10))
    end)

    it("limits a script's memory and blocks unsafe functions", function()
        local status, _, err = usher { "run", script('local t = "x" while true do t = t .. t end') }
        assert.equal(1, status)
        assert.truthy(err:find("memory", 1, true) or err:find("too long", 1, true) or err:find("LIMIT", 1, true), err)
        for _, text in ipairs { "os.exit(0)", "io.open('/etc/passwd')", "require 'os'", "load('x')()",
            "debug.getinfo(1)" } do
            assert.equal(1, (usher { "run", script(text) }), text)
        end
        assert.equal(0, (usher { "status" }))
    end)

    it("passes every word of a long `policy` line on", function()
        local line = "policy check lua/policy/cinema" .. (" -w json"):rep(40)
        assert.equal(0, (usher { "console", "-c", line }))
        assert.equal(1, (usher { "console", "-c", line .. " --no-such-option" }))
    end)

    it("takes a local path with spaces, in quotes or as Tab completes it", function()
        local folder = c.dir .. "/Zoe's rules"
        local function succeeds(line, text)
            local status, out, err = usher { "console", "-c", line }
            assert.same({ 0, true }, { status, (out .. err):find(text, 1, true) ~= nil }, line .. "\n" .. out .. err)
        end
        succeeds(('apply new "%s"'):format(folder), "Created")
        cluster.write(folder .. "/own.lua", 'return policy { name = "spaced" }')
        cluster.write(folder .. "/hello.lua", "print(1)")
        local function quoted(name) return ('"%s/%s"'):format(folder, name) end
        local function escaped(name) return ((folder .. "/" .. name):gsub("[ ']", "\\%0")) end
        for i, path in ipairs { quoted, escaped } do
            succeeds("policy diff " .. path "own.lua", '+ return policy { name = "spaced" }')
            succeeds("script check " .. path "hello.lua", "is valid")
            succeeds("plugin new " .. path("extra" .. i), "Created")
            succeeds("plugin check " .. path("extra" .. i), "extra" .. i)
            succeeds("apply " .. path "" .. " --dry-run --no-test", "policy")
            succeeds("backup " .. path(i .. ".usher"), folder .. "/" .. i .. ".usher")
        end
        local status, out = usher({ "console" }, "function apply(path) print(#path) end\napply " .. quoted "" .. "\n")
        assert.same({ 0, #folder + 1 .. "\n" }, { status, out })
    end)

    it("passes the brackets and other backslashes of a word on to a subcommand", function()
        for _, word in ipairs { "a\\b", "a\\\\b", "[a-z]+b", "[a" } do
            local _, _, err = usher { "console", "-c", "script check " .. word }
            assert.truthy(err:find(word, 1, true), err)
        end
    end)

    it("reports UNKNOWN and how to retry when the outcome of a command is not known", function()
        local lone = cluster.new { n = 1 }
        local taken = 0
        local peer = silent.listen(function(bytes, link)
            taken = taken + 1
            if bytes:find "snapshot" then link:write '*2\r\n$4\r\nnode\r\n$0\r\n\r\n' end -- Announces a node command.
        end)
        finally(function()
            peer.close()
            lone:close()
        end)
        lone:must(1, "add-event", "1", '[{"row":"A","seats":4}]')
        local function book(seat, ...)
            local out = ("%s/book-%s"):format(lone.dir, seat)
            return process.start({ cluster.usher, "book", "1", "ann", seat, ... },
                { out = out, env = { USHER_ADDR = peer.address } })
        end
        local named, unnamed = book("A1", "--request", "mine"), book("A2")
        local node_command = process.start({ cluster.usher, "snapshot" },
            { out = lone.dir .. "/snapshot.out", env = { USHER_ADDR = peer.address } })
        process.wait_for("all requests arrive", 20, function() return taken == 3 end)
        peer.close()
        for _, one in ipairs { named, unnamed, node_command } do
            assert.equal(1, one:wait(50))
            assert.truthy(("\n" .. one:output()):find("\nUNKNOWN the outcome of the request is unknown: "),
            one:output())
        end
        assert.matches("check whether it took effect", node_command:output())
        assert.truthy(named:output():find("retry with --request mine", 1, true), named:output())
        local id = unnamed:output():match("retry with %-%-request (%x+)")
        local again = { lone:run("book", "1", "ann", "A2", "--request", id) }
        assert.equal(0, again[1], again[3])
    end)

    it("reports UNKNOWN if an attempt may have run and the retries are rejected", function()
        local first_replies = { lost = "", unknown = "-UNKNOWN the leader changed\r\n", never = "-BUSY try later\r\n",
            line = "" }
        local seen, runs = {}, {}
        local peer = silent.listen(function(bytes, link)
            local id = bytes:match "%-%-request=(%a+)"
            if bytes:find "commands" then return link:write "$2\r\n[]\r\n" end
            if not id then return link:write "+OK\r\n" end -- The console opens a session.
            local reply = seen[id] and "-NOQUORUM there is no leader\r\n" or first_replies[id]
            seen[id] = true
            if reply == "" then link:shutdown() else link:write(reply) end
        end)
        finally(peer.close)
        for id in pairs(first_replies) do
            local argv = id == "line" and { cluster.usher, "console", "-c", "book 1 ann A1 --request=line" }
                or { cluster.usher, "book", "1", "ann", "A1", "--request=" .. id }
            runs[id] = process.start(argv, { out = c.dir .. "/" .. id, env = { USHER_ADDR = peer.address } })
        end
        for _, run in pairs(runs) do assert.equal(1, run:wait(50)) end
        for _, id in ipairs { "lost", "unknown" } do
            assert.matches("\nUNKNOWN [^\n]*no leader; retry with %-%-request=" .. id, "\n" .. runs[id]:output())
        end
        assert.matches("\nUNKNOWN [^\n]*no leader; check whether", "\n" .. runs.line:output())
        assert.matches("\nNOQUORUM ", "\n" .. runs.never:output())
    end)

    it("prints the same response as JSON, Lua, CSV and a table", function()
        local _, json = usher { "events", "-w", "json" }
        assert.truthy(json:find('^%[{"event":"1"'), json)
        local _, lua = usher { "events", "-w", "lua" }
        assert.equal("1", load("return " .. lua)()[1].event)
        local _, csv = usher { "events", "-w", "csv" }
        assert.truthy(csv:find("^event,"), csv)
        local _, plain = usher { "events" }
        assert.is_nil(plain:find("\27", 1, true))
        local status, _, err = usher { "events", "-w", "xml" }
        assert.equal(2, status)
        assert.truthy(err:find("xml", 1, true))
    end)
end)
