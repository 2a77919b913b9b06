-- Labels: slow
--- Tests when a script may write, and the preview with which `run` asks.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local terminal = require "spec.support.terminal"
local uv = require "luv"

local CREDIT = [[for order in script.units("credit", usher.each("orders", { event = arg[1] })) do
    assert(usher.goodwill { order.id, 100, reason = "storm" })
    if arg[2] == "wait" then print "waiting" sleep(600) end
end ]]
local UNTOUCHED, CREDITED = { 1000, 1000, 1000 }, { 900, 900, 900 }

describe("a client script", function()
    local c, path, event, t
    local events = 0

    local function address(node) return ({ c:addresses():match "(.*),(.*),(.*)" })[node] end
    local function env(node) return { USHER_ADDR = address(node or 1), XDG_STATE_HOME = uv.cwd() .. "/" .. c.dir } end
    local function save(text) files.write(path, 'local script = require "usher.script"\n' .. text) end
    local function words(...) return { cluster.usher, "run", path, event, ... } end
    local function run(expected, ...)
        local status, _, err = process.run(words(...), { env = env() })
        assert(status == expected, err)
        return err
    end
    local function book(n) c:must(1, "book", event, "c" .. n, "A" .. n, "--set-price", "1000", "--method", "cash") end
    local function prices()
        local list = {}
        for i, order in ipairs(c:must(1, "orders", "--event", event, "--linearizable")) do list[i] = order.price end
        return list
    end
    local function id() return ("%d"):format(c:must(1, "runs")[1].run) end
    local function asked(command)
        if t then t:close() end
        t = terminal.start(command, { dir = uv.cwd() .. "/" .. c.dir, env = env(), width = 170, height = 50 })
        process.wait_for("the question", 120, function() return t:screen():find "%[y/N%]", t:screen() end)
        return t:screen()
    end
    local function answer(text, status)
        t:line(text)
        t:wait(("[ended %d]"):format(status))
        return t:screen()
    end
    local function waiting_on(node)
        local client = process.start(words("wait", "--yes"), { env = env(node), out = path .. ".log" })
        process.wait_for("a write", 60, function() return client:output():find "waiting\n", client:output() end)
        return client
    end

    setup(function()
        c = cluster.new { n = 3 }
    end)
    teardown(function() c:close() end)
    before_each(function()
        events = events + 1
        event, path = "e" .. events, ("%s/%s/chore%d.lua"):format(uv.cwd(), c.dir, events)
        c:must(1, "add-event", event, '[{"row":"A","seats":9}]', "--currency", "EUR",
            "--attributes", '{"title":"Lear"}')
        for i = 1, 3 do book(i) end
        save(CREDIT .. "-- " .. event)
    end)
    after_each(function() t = t and t:close() and nil end)

    it("needs a limit or --yes without a terminal", function()
        assert.matches("^CONFLICT .*%-%-max%-writes[^\n]*\n$", run(1))
        run(1, "--review", "--max-writes=9")
        assert.same(UNTOUCHED, prices())
        assert.equal("", run(0, "--yes") .. run(0, "--max-money=300"))
        save("script.limit { writes = 3 } " .. CREDIT)
        run(0)
        for _, text in ipairs { "script.limit {} " .. CREDIT, 'assert(append("x", "y"))', "assert(usher.snapshot())",
            ('local _ = http { url = "http://%s/", body = "" }'):format(address(1)),
            'for _ = 1, 2 do pcall(script.batch, { { "set", "n", 1 } }) end' } do
            save(text)
            assert.matches("no terminal", run(1))
        end
        assert.same({ 700, 700, 700 }, prices())
    end)

    it("asks nothing if it only reports", function()
        save(([[local _ = http { url = "http://%s/" }
            assert(usher.jobs { "list", state = "dead" } and usher.scripts() and usher.plugin "list")
            assert(script.open(arg[2], "w")):write "one\n":close()
            local text = assert(script.open(arg[2])):read "a"
            assert(script.open(arg[2], "a")):write(text)]]):format(address(1)))
        run(0, path .. ".csv")
        assert.equal("one\none\n", files.read(path .. ".csv"))
    end)

    it("starts once, shows its changes, and leaves the files alone after a no", function()
        save([[local old = assert(script.open(arg[2])):read "a"
            local out = assert(script.open(arg[2], "w")):write "new\n"
            assert(script.open(arg[3], "a")):write "begun\n"
            print "started"
            if old == "old\n" and not script.dry_run then assert(usher.set_event { arg[1], attributes = { a = 1 } }) end
            ]] .. CREDIT .. [[out:write "done\n"]])
        local command = words(path .. ".csv", path .. ".txt")
        files.write(path .. ".csv", "old\n")
        assert.matches('title deleted, was "Lear".*of c1 %(booked e%d:A1%): price changed from 10.00.* 3.00 EUR',
            asked(command))
        answer("n", 1)
        assert.same({ "old\n", UNTOUCHED }, { files.read(path .. ".csv"), prices(), (uv.fs_stat(path .. ".txt")) })
        asked(command)
        assert.equal(1, select(2, answer("y", 0):gsub("started", "")))
        assert.same({ "new\ndone\n", "begun\n", CREDITED },
            { files.read(path .. ".csv"), files.read(path .. ".txt"), prices() })
        assert.matches("Run " .. id() .. ", `chore%d.lua e%d chore%d.lua.csv .* has already moved money",
            asked(command))
    end)

    it("asks in spite of a limit before it moves the same money again", function()
        local function unasked(...)
            t = terminal.start(words("--max-money=300", ...), { dir = uv.cwd() .. "/" .. c.dir, env = env() })
            t:wait "[ended 0]"
            t = t:close() and nil
        end
        unasked()
        assert.matches("Run " .. id() .. ", .* has already moved money.*may repeat writes",
            asked(words "--max-money=300"))
        answer("n", 1)
        t = t:close() and nil
        assert.same(CREDITED, prices())
        unasked "--again"
        unasked "other"
        assert.same({ 700, 700, 700 }, prices())
    end)

    it("stops at what was approved, and needs new bounds for the rest", function()
        save('assert(usher.set { "n", 1 }) ' .. CREDIT)
        asked(words())
        for n = 4, 6 do book(n) end
        assert.matches("LIMIT.*%-%-resume %d+ %-%-review", answer("y", 1))
        assert.matches("no terminal[^\n]*\n$", run(1, "--resume", id()))
        run(1, "--resume", id(), "--max-writes=5")
        assert.matches("LIMIT", run(1, "--resume", id()))
        assert.matches("goodwill +2 writes.*2 changes  Lear", asked(words("--resume", id(), "--review")))
        answer("y", 0)
        assert.same({ 900, 900, 900, 900, 900, 900 }, prices())
    end)

    it("stops at an order that somebody else has changed before the answer", function()
        c:lead(2)
        c:must(1, "policy", "deploy", [[return policy { commands = { command { name = "keep", summary = "Keep",
            args = { { "order", "order" } }, run = function(tx, req)
                tx:set_order_field(req.order, "contact", { name = "Keep" })
                return {}
            end } } }]])
        finally(function() c:must(1, "policy", "deploy", "return policy {}") end)
        for _, change in ipairs { { "pay", "400", "--method", "cash" },
            { "set-order", "--metadata", '{"keep":true}' }, { "keep" } } do
            local ids = {}
            for i = 1, 3 do
                ids[i] = c:must(1, "book", event, "late", "A" .. 3 + i, "--set-price", "1000", "--unpaid").order
            end
            c:must(1, "pay", ids[3], "500", "--method", "cash")
            save(([[local booked = usher.each("orders", { event = arg[1], status = "booked" })
            for order in script.units("cancel", booked) do
                local is_kept = order.paid == 400 or (order.metadata or {}).keep or order.contact
                if order.balance > 0 and not is_kept then assert(usher.cancel { order.id }) end
            end -- %s]]):format(event))
            asked(words())
            c:must(2, change[1], ids[2], table.unpack(change, 2))
            assert.matches("CONFLICT.*changed order " .. ids[2] .. ".*%-%-resume", answer("y", 1))
            asked(words("--resume", id()))
            answer("y", 0)
            for i, status in ipairs { "cancelled", "booked", "cancelled" } do
                assert.equal(status, c:must(1, "order", ids[i], "--linearizable").status)
            end
            c:must(1, "cancel", ids[2])
        end
    end)

    it("goes on after changes to other orders, and after its own", function()
        save [[local id = usher.orders { event = arg[1] }[1].id
            for _ = 1, 2 do assert(usher.goodwill { id, 100, reason = "storm" }) end]]
        asked(words())
        book(4)
        c:must(1, "goodwill", c:must(1, "orders", "--event", event)[2].order, "100", "--reason", "noise")
        answer("y", 0)
        assert.same({ 800, 900, 1000, 1000 }, prices())
    end)

    it("sums up the event that an order leaves, and new debts", function()
        c:must(1, "add-event", event .. "b", '[{"row":"A","seats":9}]', "--currency", "EUR")
        save [[local orders = usher.orders { event = arg[1] }
            assert(usher.move_free { orders[1].id, "A1", arg[1] .. "b:A1", reason = "pit" })
            assert(usher.refund { orders[2].id, 150, method = "card", reference = "r2" })
            assert(#script.batch { { "refund", orders[3].id, 150, "--method=card", "--reference=r3" } } == 0)]]
        assert.matches(("event +%s +3 changes.*event +%sb +1 change.*to pay +3.00 EUR"):format(event, event),
            run(0, "--review", "--yes"):match "The preview gives.*")
    end)

    it("lists in a dry run what its preview would show", function()
        save('assert(usher.set_event { arg[1], attributes = { a = 1 } }) ' .. CREDIT)
        local status, out, err = process.run(words "--dry-run", { env = env() })
        assert.equal(0, status, err)
        assert.matches('title deleted, was "Lear".*of c3: price changed from 10.00', out)
        assert.matches("The dry run gives:.*goodwill +3 writes.*credited +3.00 EUR", err)
    end)

    it("lists every write of a dry run at a terminal in the layout of a preview", function()
        save('script.stdout:write "open" local _ = usher.book { arg[1], "x", "A1" } _ = usher.snapshot() '
            .. CREDIT)
        t = terminal.start(words "--dry-run", { dir = uv.cwd() .. "/" .. c.dir, env = env(), width = 80, height = 50 })
        local screen = t:wait("[ended 0]", 120)
        assert.matches("open\nThe changes:\n  book [^\n]*\n +rejected: TAKEN[^\n]*\n  snapshot\n +not tried", screen)
        assert.equal(3, select(2, screen:gsub("\n  goodwill [^\n]*\n      order %w+ of c%d %(booked", "")))
        assert.matches("\nThe dry run gives:.*nothing was changed", screen)
        assert.same(UNTOUCHED, prices())
    end)

    it("shows times in the event's zone", function()
        c:must(1, "set-event", event, "--attributes", '{"start":"2099-01-01T20:00Z","zone":"Asia/Tokyo"}')
        local day = os.date("!%Y-%m-%d", os.time() + 30 * 86400)
        save(('assert(usher.extend { "%s", ["until"] = time "%s 10:00" })')
            :format(c:must(1, "hold", event, "dan", "A9").order, day))
        local text = run(0, "--review", "--yes")
        assert.matches(("--until %sT19:00:00+09:00"):format(day), text, 1, true)
        assert.matches(("held until %sT19:00:00+09:00"):format(day), text, 1, true)
        assert.not_matches(":%d%dZ", text)
    end)

    it("says how to get past a limit without a terminal", function()
        local function shell(printed) return { "sh", "-c", cluster.usher .. assert(printed) } end
        asked(shell(run(1, "--max-writes=1"):match "at a terminal: usher( [^\n]*)"))
        answer("y", 0)
        assert.same(CREDITED, prices())
        save("script.limit { writes = 1 } " .. CREDIT)
        local printed = run(1):match "first raise it.*repeating a write: usher( [^\n]*)"
        save("script.limit { writes = 3 } " .. CREDIT)
        assert.equal(0, (process.run(shell(printed), { env = env() })))
        assert.same({ 800, 800, 800 }, prices())
    end)

    it("advises no higher limit after another lack of room", function()
        save(CREDIT .. 'local all = {} while true do all[#all + 1] = ("x"):rep(1 << 20) end')
        local err = run(1, "--max-writes=9")
        assert.matches("^LIMIT .*to finish the run", err)
        assert.not_matches("max%-writes", err)
    end)

    it("lists the first of many events, with their titles", function()
        for i = 1, 25 do c:must(1, "add-event", event .. "-" .. i, "A 1-9") end
        save [[local commands = {}
            for i = 1, 2005 do -- The preview does not describe the last five.
                local n = i <= 2000 and 6 + i % 20 or i - 2000
                commands[i] = { "set-event", arg[1] .. "-" .. n, "--attributes", { title = "Trip " .. n, turn = i } }
            end
            assert(#script.batch(commands) == 0)]]
        local summary = run(0, "--review", "--yes"):match "The preview gives.*"
        assert.equal(20, select(2, summary:gsub("event +e%d+%-(%d+) +100 changes  Trip %1\n", "")), summary)
        assert.matches("and 5 more", summary)
    end)

    it("does not ask if its preview fails without a write", function()
        save 'assert(usher.book { "nowhere", "ann", "A1" })'
        t = terminal.start(words(), { dir = uv.cwd() .. "/" .. c.dir, env = env(), width = 170, height = 50 })
        process.wait_for("the end", 120, function() return t:screen():find "%[[ye]", t:screen() end)
        assert.not_matches("y/N", t:screen())
        assert.matches("no event 'nowhere'.*nothing was changed", t:screen())
    end)

    it("shares piped input with its preview, and says if that is unfinished", function()
        save 'for seat in script.stdin:lines() do assert(usher.book { arg[1], "cat", seat }) end'
        local feed = ("(echo A7; until [ -e %s.go ]; do sleep 0.1; done; echo A8) | "):format(path)
        assert.matches("A7.*incomplete: standard input", asked { "sh", "-c", feed .. table.concat(words(), " ") })
        files.write(path .. ".go", "")
        answer("y", 0)
        assert.equal(5, #prices())
    end)

    it("shares its files, its start and new random numbers with its preview", function()
        local text = [[local crypto = require "usher.crypto"
            assert(#script.batch { { "set", "n", 1 } } == 0)
            assert(usher.set { arg[1], table.concat({ script.started_at, math.random(1 << 40),
                crypto.hex(crypto.random(4)), assert(script.open(arg[2])):read "l" }, "/") })]]
        local drawn = {}
        save(text)
        for i = 1, 2 do
            files.write(path .. ".txt", "old\n")
            local screen = asked { cluster.usher, "run", "--review", path, event, path .. ".txt" }
            files.write(path .. ".txt", "new\n")
            answer("y", 0)
            local value = c:must(1, "get", event, "--linearizable").value
            drawn[i] = assert(value:match "^%d+/(.*)/old$", value)
            assert.matches(value, screen, 1, true)
        end
        assert.not_equal(drawn[1], drawn[2])
    end)

    it("asks in spite of a limit before a resumed run acts on a new draw", function()
        save [[local orders = usher.orders { event = arg[1] }
            local winners = { table.remove(orders, math.random(3)), table.remove(orders, math.random(2)) }
            for order in script.units("prize", winners) do assert(usher.goodwill { order.id, 100, reason = "won" }) end
        ]]
        run(1, "--max-writes", "1")
        local before = prices()
        assert.matches("other random numbers", asked(words("--resume", id(), "--max-writes", "9")))
        answer("n", 1)
        assert.same(before, prices())
        assert.matches("warning: .*other random numbers", run(0, "--resume", id(), "--max-writes", "9"))
    end)

    it("asks in spite of a limit before it is resumed with another script or other input", function()
        local text = [[for id in script.units("credit", arg[2]:gmatch "%%w+") do
            assert(usher.goodwill { id, %d, reason = "storm" }) print(id)
        end]]
        local orders, list = c:must(1, "orders", "--event", event, "--linearizable"), path .. ".csv"
        local monday = ("%s\n%s\n%s\n"):format(orders[1].order, orders[2].order, orders[3].order)
        local function resuming() return words("@" .. list, "--resume", id(), "--max-writes=9") end
        save(text:format(100))
        files.write(list, monday)
        run(1, "@" .. list, "--max-writes=1")
        files.write(list, "\n")
        assert.matches("input differs.*as finished%?", asked(resuming()))
        answer("n", 1)
        files.write(list, monday)
        save(text:format(300))
        assert.matches("6.00 EUR.*script's text differs", asked(resuming()))
        assert.equal(1, select(2, answer("y", 0):gsub("differs", "")))
        assert.same({ 900, 700, 700 }, prices())
        assert.matches("has already moved money.*may repeat writes", asked(words("@" .. list)))
        answer("n", 1)
        files.write(list, orders[1].order .. "\n")
        assert.matches("It had other input.*Run it, and", asked(words("@" .. list)))
        answer("n", 1)
    end)

    it("needs --yes to be resumed with another text", function()
        save(CREDIT)
        run(1, "--max-writes=1")
        save(CREDIT .. "-- corrected")
        assert.matches("text differs.*add %-%-yes", run(1, "--resume", id(), "--max-writes=9"))
        assert.matches("warning: .*text differs", run(0, "--resume", id(), "--max-writes=9", "--yes"))
        assert.same(CREDITED, prices())
    end)

    it("resumes in silence if it draws only in units, or has stored its draw", function()
        save [[local key = "draw-" .. arg[1]
            if not usher.get { key } then assert(usher.set { key, math.random(9) }) end
            for order in script.units("prize", usher.orders { event = arg[1] }) do
                assert(usher.goodwill { order.id, math.random(100, 100), reason = "won" })
            end]]
        run(1, "--max-writes", "2")
        assert.not_matches("random", run(0, "--resume", id(), "--max-writes", "9"))
        assert.same(CREDITED, prices())
    end)

    it("says at a terminal that it has made no write, unless it is a report", function()
        local function screen_of(text)
            save(text)
            if t then t:close() end
            t = terminal.start(words(), { dir = uv.cwd() .. "/" .. c.dir, env = env() })
            t:wait "[ended 0]"
            return t:screen()
        end
        assert.matches("made no write", screen_of 'print "start" if arg[2] then assert(usher.set { "n", 1 }) end')
        assert.not_matches("write", screen_of "print(#usher.events())")
    end)

    it("shows a new debt, a repeated change, and an event's local start", function()
        c:must(1, "set-event", event, "--attributes", '{"start":"2099-01-01T20:00Z","zone":"Europe/Berlin"}')
        save [[local id = usher.orders { event = arg[1] }[1].id
            for i = 1, 9 do assert(usher.refund { id, 100, method = "card", reference = "r" .. i }) end]]
        assert.matches("has to pay 3.00 EUR\n  %.%.%.\n.* 9 times.*T21:00", run(0, "--review", "--yes"))
    end)

    it("shows the same of a batch as of single writes", function()
        c:must(1, "add-event", event .. "b", '[{"row":"A","seats":40}]', "--currency", "EUR")
        for i = 1, 40 do
            c:must(1, "book", event .. "b", "c" .. i, "A" .. i, "--set-price", "1000",
                table.unpack(i == 30 and {} or { "--method", "cash" }))
        end
        local function preview_of(sending)
            save([[local orders, commands = usher.orders { event = arg[1] .. "b" }, {}
                for i, order in ipairs(orders) do
                    commands[i] = { "goodwill", order.id, i == 15 and 50 or i == 20 and 900 or 100, "--reason", "x" }
                end
                table.insert(commands, 25, commands[12]) ]] .. sending)
            local screen = asked(words())
            answer("n", 1)
            return screen:match "Some of the changes.*%[y/N%]"
        end
        local of_batch = preview_of "print(#script.batch(commands))"
        assert.equal(preview_of "for _, one in ipairs(commands) do print(usher.call(table.unpack(one))) end", of_batch)
        assert.matches("of c15 .*of c20 .*of c30 .*of c40 .*of c12 2 times.*41 writes.*48.50 EUR", of_batch)
    end)

    it("says that its preview fails, or lacks an HTTP response", function()
        save(CREDIT .. 'error "late"')
        assert.matches("3 writes.*Then the script fails: .*late", run(1, "--review", "--yes"))
        save(('local got = http { url = "http://%s/" } print(got and got.body) '):format(address(1)) .. CREDIT)
        assert.matches("incomplete: the script uses the response", asked(words()))
        answer("y", 0)
        assert.same(CREDITED, prices())
    end)

    it("tells a run that is going on another node from one whose client was killed", function()
        local client = waiting_on(2)
        local first = id()
        save((CREDIT:gsub("600", "0")) .. "-- " .. event)
        assert.matches("Run " .. first .. ", .* is still going.*may repeat writes",
            asked(words("wait", "--max-writes=9")))
        answer("n", 1)
        assert.matches("CONFLICT run " .. first .. ", .* is still going.*%-%-again", run(1, "wait", "--yes"))
        run(0, "wait", "--yes", "--again")
        client:kill()
        process.wait_for("the script's end", 60, function() return not c:tasks(2, "chore")[1] end)
        assert.matches("^CONFLICT run " .. first, run(1, "third", "--yes"))
        assert.same({ 800, 900, 900 }, prices())
        run(0, "wait", "--yes", "--resume", first)
        assert.same({ 800, 800, 800 }, prices())
    end)

    it("makes a failed run part of its one question, until --again sets that aside", function()
        run(1, "--max-writes=1")
        assert.matches("3 writes.*usher%srun%s%-%-resume%s" .. id(), asked(words("other", "--max-writes=9")))
        answer("y", 0)
        run(1, "third", "--yes")
        run(0, "third", "--yes", "--again")
        run(0, "fourth", "--yes")
        run(1, "--yes")
    end)

    it("prints a command that finishes it without its dead node", function()
        c:lead(1)
        local client = waiting_on(3)
        c:kill(3)
        client:wait(60)
        save((CREDIT:gsub("600", "0")))
        local printed = assert(client:output():match "repeating a write: usher( [^\n]*)", client:output())
        assert.equal(0, (process.run({ "sh", "-c", cluster.usher .. printed }, { env = env(3) })))
        assert.same(CREDITED, prices())
    end)
end)
