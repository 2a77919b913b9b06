-- Labels: slow
--- Tests client scripts (`usher run`) and the bundled scripts, with real processes.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local json = require "cjson"

describe("scripts", function()
    local c
    setup(function()
        c = cluster.new { profile = 'scripts = { "lua/hooks/mirror.lua", "lua/hooks/nightly-report.lua" }, ' ..
            'policy = "lua/policy/upgrade", script_memory_bytes = 8 << 20, script_instructions = 100000000' }
        c:must(1, "add-event", "1", '[{"row":"A","seats":40},{"row":"B","seats":10,"aisles":[4]}]')
    end)
    teardown(function() c:close() end)

    local function usher(words, input, seconds)
        return process.run({ cluster.usher, table.unpack(words) },
            { env = { USHER_ADDR = c:addresses() }, input = input, seconds = seconds })
    end

    local function script(text)
        local path = c.dir .. "/script.lua"
        cluster.write(path, text)
        return path
    end

    local function run(text, ...) return usher { "run", "--yes", script(text), ... } end

    local function task(name)
        return process.wait_for(name .. " is running", 30, function()
            for _, row in ipairs(c:must(1, "ps")) do
                if row.name:find(name, 1, true) then return row end
            end
        end)
    end

    describe("run by a client", function()
        it("raise an error with the line and the closest name for an unknown command", function()
            local status, out, err = usher({ "run", "-" },
                "local name = ('boook'):lower()\nassert(usher[name] {})\nprint 'not reached'")
            assert.equal(1, status, out)
            assert.truthy(err:find("stdin:2: unknown command 'boook'; did you mean 'book'?", 1, true), err)
            assert.falsy(out:find("not reached", 1, true))
            status, out, err = usher({ "run", "-" }, "print(select(3, usher.call(('boook'):lower())))")
            assert.equal(0, status, err)
            assert.truthy(out:find("NOTFOUND", 1, true), out)
        end)

        it("raise an error with the line for HTTP headers without names", function()
            local _, _, err = usher({ "run", "-" }, "\nhttp { url = 'unused', headers = { 'X-Shop: 7' } }")
            assert.matches("stdin:2: http: headers need names", err, 1, true)
        end)

        it("run from the console as they do from a shell", function()
            local path = script("print('hello', arg[1], #arg) return 42")
            local status, out, err = usher { "console", "-c", "run " .. path .. " 'two words' x" }
            assert.equal(0, status, err)
            assert.truthy(out:find("hello\ttwo words\t2\n42", 1, true), out)
            status, out, err = usher { "console", "-c", "run no-such-file.lua" }
            assert.equal(1, status, out)
            assert.truthy(err:find("no-such-file.lua", 1, true), err)
        end)

        it("receive empty arguments from the console", function()
            local path = script "print(#arg, table.concat(arg, '|'))"
            local _, out = usher { "console", "-c", "run " .. path .. " '' x ''" }
            assert.equal("3\t|x|\n", out)
            assert.equal(1, (usher { "console", "-c", 'run "" ""' }))
        end)

        it("print their return values, and exit with 1 if they return an error", function()
            local status, out = run("return 6 * 7")
            assert.equal(0, status)
            assert.equal("42\n", out)
            status, out = usher({ "run", "-w", "json", "-" }, "return { a = 1 }, 'two'")
            assert.equal(0, status)
            assert.equal('{"a":1}\n"two"\n', out)
            status, out = run("return")
            assert.equal(0, status)
            assert.equal("", out)
            local code, _, err = run("return usher.event('nowhere')")
            assert.equal(1, code)
            assert.truthy(err:find("^NOTFOUND"), err)
        end)

        it("receive every argument after --, and any that is not an usher option", function()
            local path = script("print(table.concat(arg, ' '))")
            local at = c.nodes[2].address
            for words, want in pairs {
                [{ path, "a", "--all", "--at", at, "-w", "json" }] = "a --all",
                [{ path, "a", "--at=" .. at, "--", "--file", "out.csv", "--", "--at", "x:1" }] =
                    "a --file out.csv -- --at x:1",
                [{ "-w", "json", path, "--", "-w", "csv" }] = "-w csv",
                [{ "--at", at, "--", path, "--file=x" }] = "--file=x",
            } do
                local status, out, err = usher { "run", table.unpack(words) }
                assert.equal(0, status, err)
                assert.equal(want .. "\n", out)
            end
            local status, _, err = usher { "run", "--fil", path }
            assert.equal(2, status)
            assert.truthy(err:find("run has no option --fil", 1, true), err)
        end)

        it("pass a value that looks like an option as a plain value", function()
            local status, _, err = run("return usher.set { key = 'zz', value = '--dry-run' }")
            assert.equal(0, status, err)
            assert.equal("--dry-run", c:must(1, "get", "zz", "--linearizable").value)
            for _, value in ipairs { "--", "--request", "--request=x" } do
                assert.equal(0, (run("return usher.set { 'zz', arg[1] }", "--", value)))
                assert.equal(value, c:must(1, "get", "zz", "--linearizable").value)
            end
            status, _, err = run(
                "return usher.hold { '1', 'ann', 'A30', ttl = '1m', request = 'dashes', dry_run = true }")
            assert.equal(0, status, err)
            assert.same({}, c:must(1, "orders", "--customer", "ann"))
        end)

        it("accept --request=ID as one argument", function()
            for _ = 1, 2 do
                local status, _, err = run("return usher.call('hold', '1', 'zed', 'A31', '--request=one-word')")
                assert.equal(0, status, err)
                status, _, err = usher { "hold", "1", "zed", "A32", "--request=other-word" }
                assert.equal(0, status, err)
                status, _, err = usher { "console", "-c", "hold 1 zed A33 --request=third-word" }
                assert.equal(0, status, err)
            end
            assert.equal(3, #c:must(1, "orders", "--customer", "zed", "--linearizable"))
        end)

        it("show a failure with its file, line and traceback", function()
            local status, _, err = run("local function inner() error('oh no') end\n" ..
                "local function outer()\n  inner()\nend\nouter()\n")
            assert.equal(1, status)
            assert.truthy(err:find("script.lua:1: oh no", 1, true), err)
            assert.truthy(err:find("script.lua:3:", 1, true), err)
            assert.truthy(err:find("script.lua:5:", 1, true), err)
            status, _, err = run("x = = 1")
            assert.equal(1, status)
            assert.truthy(err:find("script.lua:1:", 1, true), err)
        end)

        it("are limited in memory and instructions", function()
            local status, _, err = run("local t = {} for i = 1, 1e9 do t[i] = ('x'):rep(1000) .. i end")
            assert.equal(1, status)
            assert.truthy(err:find("LIMIT", 1, true) or err:find("memory", 1, true), err)
            local used
            status, used = run("local t = {} for i = 1, 1000 do t[i] = ('x'):rep(1000) .. i end return #t")
            assert.equal(0, status) -- The previous script's memory was freed.
            assert.equal("1000\n", used)
            status, _, err = run("while true do pcall(function() while true do end end) end")
            assert.equal(1, status)
            assert.truthy(err:find("budget", 1, true), err)
        end)

        it("block when their client reads slowly, instead of filling the node's memory", function()
            local before = c:must(1, "scripts")
            assert.truthy(#before > 0)
            local client = c:connect(1)
            assert(client:call("USHER.SESSION"))
            assert(client:send("USHER.RUN", "flood", "local line = ('x'):rep(1000) while true do print(line) end"))
            local row = process.wait_for("the script blocks on its client", 30, function()
                for _, found in ipairs(c:must(1, "ps")) do
                    if found.name == "flood" and found.state == "blocked" then return found end
                end
            end)
            assert.truthy(row.memory < 8 << 20)
            client:close()
            process.wait_for("the script stops after its client disconnects", 30, function()
                for _, found in ipairs(c:must(1, "ps")) do
                    if found.name == "flood" then return nil end
                end
                return true
            end)
        end)

        it("can be killed from another connection, even inside a pcall loop", function()
            local path = script("while true do pcall(function() sleep(0) end) end")
            local loop = process.start({ cluster.usher, "run", path }, { env = { USHER_ADDR = c.nodes[1].address } })
            local row = task("script.lua")
            assert.truthy(row.age_ms >= 0 and row.memory > 0)
            c:must(1, "kill", tostring(math.tointeger(row.id)))
            assert.equal(1, loop:wait(10))
            local _, why = c:json(1, "kill", tostring(math.tointeger(row.id)))
            assert.truthy(why:find("^NOTFOUND"), why)
        end)

        it("do not hang the node by calling sleep(0) in a loop", function()
            local status, _, err = run("for _ = 1, 200 do sleep(0) end")
            assert.equal(0, status, err)
        end)

        it("exit with status 1 when their node is killed", function()
            local at = c:follower()
            local path = script("print('begun') sleep('60s')")
            local out = c.dir .. "/out.txt"
            local waiting = process.start({ cluster.usher, "run", path },
                { env = { USHER_ADDR = c.nodes[at].address }, out = out })
            process.wait_for("the script starts", 30, function() return waiting:output():find("begun", 1, true) end)
            c:kill(at)
            assert.equal(1, waiting:wait(15))
            c:start(at)
            c:ready()
        end)
    end)

    it("do not stall writes, even in an endless loop", function()
        local client = c:connect(1)
        local path, loop, writes = script("while true do end"), nil, 0
        local function looping()
            for _, row in ipairs(c:must(1, "ps")) do
                if row.name:find("script.lua", 1, true) then return row end
            end
        end
        process.wait_for("20 writes complete while the loop keeps running", 60, function()
            if not loop or loop:ended() then -- The loop may use up its instruction budget before it is seen.
                loop = process.start({ cluster.usher, "run", path }, { env = { USHER_ADDR = c.nodes[1].address } })
            end
            local before = looping()
            assert(client:call("set", "beside", "1"))
            local after = before and looping()
            if after and after.id == before.id and after.instructions > before.instructions then writes = writes + 1 end
            return writes == 20
        end)
        loop:kill()
        loop:wait(10)
        client:close()
    end)

    it("get the actual outcome of a command when the leader is killed", function()
        local at = c:follower()
        local leader = c:leader()
        local path = script([[
            for i = 1, 400 do
                local order, message, code = usher.call("set", "k" .. i, tostring(i))
                if not order then print(i, code, message) exit(3) end
                if i == 20 then print("going") end
            end
            print("all done")]])
        local out = c.dir .. "/failover.txt"
        local running = process.start({ cluster.usher, "run", "--yes", path },
            { env = { USHER_ADDR = c.nodes[at].address }, out = out })
        process.wait_for("the script is running", 30, function() return running:output():find("going", 1, true) end)
        c:kill(leader)
        local status = running:wait(40)
        assert.equal(0, status, running:output())
        assert.truthy(running:output():find("all done", 1, true))
        c:start(leader)
        c:ready()
        assert.equal(400, #c:must(at, "keys", "k", "--linearizable"))
    end)

    describe("iterate over lists with usher.each", function()
        setup(function()
            local status, out, err = run([[
                for i = 1, 1040 do assert(usher.set { ("each %04d"):format(i), i }) end
                for i = 20, 24 do assert(usher.book { "1", "walker", "A" .. i }) end]])
            assert.equal(0, status, out .. err)
            c:catch_up()
        end)

        local function prints(want, text)
            local status, out, err = run(text)
            assert.equal(0, status, err)
            assert.equal(want .. "\n", out)
        end

        it("page by page, without the trailing cursor row", function()
            prints("1040 each 0001 each 1040", [[
                local keys = {}
                for key in usher.each("keys", { "each " }) do keys[#keys + 1] = key end
                print(#keys .. " " .. keys[1] .. " " .. keys[#keys])]])
        end)

        it("up to a limit, even one that is larger than a page", function()
            prints("1030 7 3", [[
                local function count(name, arguments)
                    local n = 0
                    for row in usher.each(name, arguments) do n = n + 1 end
                    return n
                end
                print(count("keys", { "each ", limit = 1030 }) .. " " .. count("keys", { "each ", limit = 7 }) .. " " ..
                    count("orders", { customer = "walker", limit = 3 }))]])
        end)

        it("for every list command, following the cursor in each response", function()
            prints("true", [[
                local first, last = usher.call("log", "--limit", 1)[1].index - 1030, nil
                for row in usher.each("log", { ("%d..%d"):format(first, first + 1020) }) do
                    assert(row.index and (not last or row.index - last <= 1), json.encode(row))
                    last = row.index
                end
                for _, name in ipairs { "orders", "events", "charts", "nodes", "policies", "commands" } do
                    local rows = {}
                    for row in usher.each(name) do rows[#rows + 1] = row end
                    assert(#rows == #usher.call(name), name)
                end
                for _ in usher.each("waits", { "1" }) do error "nobody waits" end
                print(last == first + 1020)]])
        end)

        it("or get a whole list from usher.NAME or the command line, unless a limit is set", function()
            prints("1040 each 0001 each 1040 40 1000 true", [[
                local keys, limited = usher.keys { "each " }, usher.call("keys", "each ")
                local log = usher.log { "1..1100", limit = 1000 }
                print(#keys .. " " .. keys[1] .. " " .. keys[#keys] .. " " ..
                    #usher.keys("each ", "--after", "each 1000") .. " " .. #limited - 1 .. " " ..
                    tostring(limited[1001].more and log[#log].more))]])
            local status, out, err = usher { "keys", "each ", "-w", "json" }
            assert.equal(0, status, err)
            local keys = json.decode(out)
            assert.equal(1040, #keys)
            assert.equal("each 1040", keys[1040])
            status, out, err = usher { "keys", "--after", "each 0030", "-w", "csv", "each " }
            assert.equal(0, status, err)
            assert.equal(1010, select(2, out:gsub("\n", "")))
            assert.equal("each 0031", out:match "^[^\n]*")
            status, out = usher { "log", "1..1100", "-w", "csv" }
            assert.equal(0, status)
            assert.truthy(select(2, out:gsub("\n", "")) > 1001)
            assert.is_nil(out:find "more")
        end)

        it("and raise an error if the command is rejected", function()
            for text, want in pairs {
                ["for _ in usher.each('orders', { event = 'nowhere' }) do end"] = "^NOTFOUND",
                ["for _ in usher.each(arg[1], { '1' }) do end"] = "^BADARG event does not return a list",
                ["for _ in usher.each('orders', { [arg[2]] = 1 }) do end"] = ":1: orders takes no argument",
                ["for _ in usher.each(json.decode '[1]') do end"] = "script.lua:1: usher.each takes a command",
            } do
                local status, _, err = run(text, "event", "evnt") -- The check cannot know these.
                assert.equal(1, status)
                assert.truthy(err:find(want), err)
            end
        end)
    end)

    it("convert between timestamps and local dates in a time zone", function()
        local status, out, err = run([[
            local zone = "Europe/Helsinki"
            local ms = time("2026-10-25 12:30", zone)
            local there = date(ms, zone)
            print(there.date, there.time, there.weekday, date(ms).hour)
            print(time(there, zone) == ms, date().year >= 2026)
            there.day = there.day + 7 -- the same hour a week later
            print(date(time(there, zone), zone).date)
            print(date(time { year = 2025, month = 14, day = 0 }).date, date(-1).time)
            print(pcall(time, "2026-03-29 03:30", zone))
            print(pcall(time, "2026-03-29T03:30Z", zone))
            print(pcall(date, "now"))
            print(pcall(date, 0, "Europe/Nowhere"))]])
        assert.equal(0, status, err)
        assert.equal([[
2026-10-25 12:30:00 7 10
true true
2026-11-01
2026-01-31 23:59:59
false 2026-03-29 03:30 does not exist in Europe/Helsinki: the clocks go forward then
false time takes "2026-05-01 10:00" (seconds may follow) or { year =, month =, day = }, and a zone: "Europe/Helsinki"
false date expects milliseconds since 1970 and an optional zone
false there is no time zone `Europe/Nowhere`
]], (out:gsub("\t", " ")))
    end)

    describe("bundled with Usher", function()
        local function shipped(name, ...)
            local status, out, err = usher({ "run", "--yes", "lua/scripts/" .. name, ... }, nil, 60)
            return status, out .. err
        end

        it("import a pretix plan and create an event from it", function()
            local seats = {}
            for i = 1, 6 do
                seats[i] = { seat_guid = "g" .. i, seat_number = tostring(i), category = i > 4 and "gold" or "blue",
                    position = { x = i * 20, y = 0 } }
            end
            cluster.write(c.dir .. "/plan.json", json.encode { name = "Hall", zones = { { name = "Ground", position =
                { x = 0, y = 0 }, rows = { { row_number = "A", position = { x = 0, y = 0 }, seats = seats } } } } })
            local plan = "@" .. c.dir .. "/plan.json"
            local status, out = shipped("import-pretix.lua", "hall", plan, "concert", "--currency", "EUR")
            assert.equal(0, status, out)
            assert.truthy(out:find("chart hall added: 6 seats in 1 zones", 1, true), out)
            assert.truthy(out:find("gold +2"), out)
            assert.equal(6, c:must(1, "event", "concert", "--linearizable").counts.free)
            status, out = shipped("import-pretix.lua", "hall", plan, "concert")
            assert.equal(1, status)
            assert.truthy(out:find("CONFLICT", 1, true), out)
            status, out = shipped("import-pretix.lua", "x", "[]")
            assert.equal(1, status)
            assert.truthy(out:find("no `zones`", 1, true), out)
        end)

        it("load-test an event and leave it unchanged", function()
            local before = c:must(1, "event", "1", "--linearizable").counts
            local status, out, err = usher({ "run", "--yes", "-w", "json", "lua/scripts/load-test.lua", "1", "15",
                "2" }, nil, 60)
            assert.equal(0, status, out .. err)
            local figures = json.decode(out)
            assert.equal(15, figures.bookings)
            assert.equal(30, figures.seats)
            assert.truthy(figures.p99_ms >= figures.p50_ms and figures.per_second > 0)
            assert.same(before, c:must(1, "event", "1", "--linearizable").counts)
        end)

        it("move a party together", function()
            local order = c:must(1, "book", "1", "dora", "A1", "A2", "A3").order
            c:must(1, "book", "1", "eve", "B6")
            local status, out = shipped("move-party.lua", order, "B")
            assert.equal(0, status, out)
            local seats = {}
            for i, seat in ipairs(c:must(1, "order", order).seats) do seats[i] = seat.seat end
            table.sort(seats)
            assert.same({ "B2", "B3", "B4" }, seats) -- Closest to the middle without crossing the aisle after B4.
            status, out = shipped("move-party.lua", order, "B3", "B4", "B5") -- Old and new seats overlap.
            assert.equal(0, status, out)
            status, out = shipped("move-party.lua", order, "B1", "B6", "B7")
            assert.equal(1, status)
            assert.truthy(out:find("^TAKEN"), out)
            status = shipped("move-party.lua", order, "A11", "A12", "A13")
            assert.equal(0, status)
            status, out = shipped("move-party.lua", "NOSUCHORDER00", "A")
            assert.equal(1, status)
            assert.truthy(out:find("NOTFOUND", 1, true), out)
            c:must(1, "cancel", order)
        end)

        it("draw the seats as text", function()
            c:must(1, "add-event", "map", '[{"row":"A","seats":6,"aisles":[3],"accessible":[6]},{"row":"B","seats":2}]')
            c:must(1, "book", "map", "ann", "A1")
            c:must(1, "hold", "map", "bob", "A2")
            c:must(1, "block", "map", "B2")
            c:catch_up()
            local status, out = shipped("seat-map.lua", "map")
            assert.equal(0, status)
            assert.truthy(out:find("A  X h .   . . w\n", 1, true), out)
            assert.truthy(out:find("B       . #\n", 1, true), out)
            assert.truthy(out:find("free 5, held 1, booked 1, blocked 1", 1, true), out)
        end)

        it("write a sales report as CSV into the node's files", function()
            c:must(1, "add-event", "r", '[{"row":"A","seats":6,"category":"stalls"}]', "--currency", "EUR")
            c:must(1, "book", "r", "ann", "A1", "A2")
            local rows = c:must(2, "report", "--write")
            local row
            for _, found in ipairs(rows) do if found.event == "r" then row = found end end
            assert.equal(13000, row.revenue)
            assert.equal(1, row.orders)
            local pipe = io.popen(("cat '%s'/default/'%s'/files/report-*.csv"):format(c.dir, c.nodes[2].address))
            local text = pipe:read("a")
            pipe:close()
            assert.truthy(text:find("^event,status,free,held,booked,blocked,orders,revenue,currency,revenue_decimal\n"),
                text)
            assert.truthy(text:find("\nr,open,4,0,2,0,1,13000,EUR,130.00\n", 1, true), text)
            c:must(1, "add-event", "today", "A 1-2", "--attributes", os.date '!{"start":"%Y-%m-%dT%H:%MZ"}')
            c:must(2, "set", "report/days", "7")
            rows = c:must(2, "report")
            assert.same({ 1, "today" }, { #rows, rows[1].event })
        end)

        it("mirror every change into a file on each node", function()
            local order = c:must(1, "book", "1", "ann", "A30")
            for i = 1, 3 do
                local path = ("%s/default/%s/files/changes.jsonl"):format(c.dir, c.nodes[i].address)
                local line = process.wait_for("node " .. i .. " has mirrored it", 20, function()
                    local file = io.open(path)
                    local text = file and file:read("a") or ""
                    if file then file:close() end
                    return text:match('[^\n]*"order":"' .. order.order .. '"[^\n]*')
                end)
                local change = json.decode(line)
                assert.equal(order.index, change.index)
                assert.equal("A30", change.seat)
                assert.equal("booked", change.to)
                assert.is_nil(change.customer)
            end
        end)

        it("mirror the changes of one entry with numbers, and the removal of an event", function()
            c:must(1, "add-event", "brief", '[{"row":"A","seats":2}]')
            local index = c:must(1, "block", "brief", "A1", "A2").index
            c:must(1, "remove-event", "brief")
            local path = ("%s/default/%s/files/changes.jsonl"):format(c.dir, c.nodes[1].address)
            local lines = process.wait_for("the removal is mirrored", 20, function()
                local found = {}
                for line in io.lines(path) do
                    if line:find '"event":"brief".*}$' then found[#found + 1] = json.decode(line) end
                end
                return found[3] and found
            end)
            assert.same({ index, 1, index, 2 }, { lines[1].index, lines[1].number, lines[2].index, lines[2].number })
            assert.is_true(lines[3].removed)
        end)

        it("upgrade a booking with a policy's custom command", function()
            c:must(1, "add-event", "u", '[{"row":"S","seats":4,"category":"stalls"},' ..
                '{"row":"C","seats":4,"category":"circle"}]')
            local order = c:must(2, "book", "u", "ann", "C1", "C2")
            assert.equal(9000, order.price)
            local better = c:must(2, "upgrade", order.order, "stalls", "--note", "birthday")
            assert.equal(13000, better.price)
            assert.truthy(better.seats[1].seat:find("^S"))
            local _, why = c:json(2, "upgrade", order.order, "circle")
            assert.truthy(why:find("^DENIED circle costs less"), why)
            c:must(2, "book", "u", "bob", "C1") -- Ann's old seats are free.
        end)
    end)
end)
