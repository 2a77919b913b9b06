-- Labels: slow
--- Tests the runs of client scripts: their records, resuming them, reviews and limits.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"
local terminal = require "spec.support.terminal"
local uv = require "luv"

local USERS = 'users = { ann = { password = "secret", access = "admin" }, '
    .. 'bob = { password = "secret", access = "operator" } }'

--- It fails between the two writes of the order whose customer is stored under "stop".
local CREDIT = [[
    local stop = (usher.get "stop" or {}).value
    for order in script.units("credit", usher.each("orders", { event = arg[1], status = "booked" })) do
        local price = assert(usher.order(order.id)).price
        local credited = assert(usher.goodwill { order.id, order.price // 10, reason = "storm" })
        if order.customer == stop then error "interrupted" end
        assert(usher.goodwill { order.id, (order.price + price + credited.price) // 100, reason = "storm" })
    end]]
local CREDITED = 1000 - 100 - 29

describe("a script's run", function()
    local c, path, event
    local events = 0

    local function state() return ("%s/%s/state"):format(uv.cwd(), c.dir) end
    local function env() return { USHER_ADDR = c:addresses(), USHER_PASSWORD = "secret", XDG_STATE_HOME = state() } end
    local function as(user, ...) return process.run({ cluster.usher, "--user", user, ... }, { env = env() }) end
    local function must(...)
        local status, out, err = as("ann", "-w", "json", ...)
        assert(status == 0, err)
        return json.decode(out)
    end
    --- An interrupted run stops every script with the same text, so each case has its own.
    local function save(text)
        cluster.write(path, ('local script = require "usher.script" -- %d\n%s'):format(events, text))
    end
    local function command_line(user, ...)
        local words = { cluster.usher, "run", "--user", user, ... }
        return table.move({ path, event }, 1, 2, #words + 1, words)
    end
    local function run(expected, ...)
        local status, out, err = process.run(command_line("ann", "--yes", ...), { env = env() })
        assert(status == expected, err)
        return err, out
    end
    local function newest() return must("runs")[1] end
    local function id() return ("%d"):format(newest().run) end
    local function resume(expected, ...)
        local status, out, err = process.run(command_line("bob", "--yes", "--resume", id(), ...), { env = env() })
        assert(status == expected, err)
        return err, out
    end
    local function stop_at(number) must("set", "stop", ("%s-%d"):format(event, number)) end
    local function book(number, price)
        local customer = ("%s-%d"):format(event, number)
        return must("book", event, customer, "A" .. number, "--set-price", price or "1000", "--method", "cash",
            "--metadata", ('{"name":"Name %s","email":"%s@example.org"}'):format(customer, customer))
    end
    local function prices()
        local list = {}
        for i, order in ipairs(must("orders", "--event", event)) do list[i] = order.price end
        return list
    end
    local function at_terminal(...)
        return terminal.start(command_line("ann", ...),
            { dir = uv.cwd() .. "/" .. c.dir, env = env(), width = 150 })
    end

    setup(function()
        local commands = ("%s/%s/commands.lua"):format(uv.cwd(), cluster.directory())
        cluster.write(commands, [[return command { name = "credit-twice", kind = "node", access = "operator",
            summary = "Credit an order", args = { { "order", "string" } }, run = function(_, req)
                assert(usher.goodwill { req.order, 1, reason = "storm" })
                return usher.goodwill { req.order, 1, reason = "storm" }
            end }]])
        c = cluster.new { n = 1, start = false, profile = ("%s, scripts = { %q }"):format(USERS, commands) }
        c:start(1)
        process.wait_for("the node", 30, function() return as("ann", "record-run", "mark") == 0 end)
    end)
    teardown(function() c:close() end)
    before_each(function()
        events = events + 1
        -- The name must not occur by chance in a hash or an ID.
        event, path = "show" .. events, ("%s/%s/chore%d.lua"):format(uv.cwd(), c.dir, events)
        must("add-event", event, '[{"row":"A","seats":9}]', "--currency", "EUR")
        for i = 1, 3 do book(i) end
    end)

    it("is finished by a colleague, with what the half-done unit had seen", function()
        save(CREDIT)
        stop_at(2)
        local err = run(1)
        assert.matches(("with your --user: usher run --resume %s --yes %s %s\n"):format(id(), path, event), err,
            1, true)
        local row = newest()
        assert.same({ "ann", ("chore%d.lua %s"):format(events, event), 3, "failed" },
            { row.user, row.script, row.writes, row.outcome })
        stop_at(0)
        assert.matches("warn +run " .. id() .. " of [^\n]* not finished", (select(2, as("ann", "doctor", "--no-ping"))))
        assert.matches("^CONFLICT .*%-%-resume[^\n]*\n$", (run(1)))
        assert.equal(3, select(2, select(2, resume(0, "--dry-run")):gsub("goodwill", "")))
        assert.matches("another script or other arguments", (select(3, as("bob", "run", "--resume", id(), path, "x"))))
        assert.same({ CREDITED, 900, 1000 }, prices())
        assert.matches("skipping 1 finished unit,", (resume(0)))
        assert.matches("already finished", (resume(0)))
        assert.same({ CREDITED, CREDITED, CREDITED }, prices())
        row = newest()
        assert.same({ 6, "finished", "bob" }, { row.writes, row.outcome, row.resumed_by })
        assert.equal(row.run, must("audit")[1].run)
        local logged = 0
        for _, entry in ipairs(must("log", "--limit", "40")) do
            if entry.run == row.run and entry.what:find "^goodwill" then logged = logged + 1 end
        end
        assert.equal(6, logged)
    end)

    it("completes a unit that is no longer listed, and sends nothing again for finished ones", function()
        local text = [[
            for order in script.units("move", usher.each("orders", { event = arg[1], status = "booked" })) do
                if order.price > 0 then
                    assert(#script.batch { { "cancel", order.id } } == 0)
                    %s
                    assert(usher.book { arg[1], order.customer, order.seats[1].label })
                end
            end
            for name in script.units("tell", { "a", "b" }) do assert(append("told", name)) print(name) end
            exit(3)]]
        save(text:format 'assert(order.seats[1].label ~= "A2")')
        run(1)
        save(text:format "")
        assert.equal("a\nb\n", select(2, resume(3)))
        assert.equal("", select(2, resume(3)))
        assert.same({ 1000, 1000, 1000, 0, 0, 0 }, prices())
    end)

    it("repeats no write outside units, and stops if one has changed", function()
        local text = [[
            local orders = assert(usher.orders { event = arg[1] })
            print(assert(usher.goodwill { orders[1].id, %s, reason = "storm" }).id)
            local credit = { "goodwill", orders[2].id, 10, "--reason", "storm" }
            assert(#script.batch { credit, credit } == 0)
            assert(usher.goodwill { orders[3].id, %d, reason = "storm", request = "storm:%d" })]]
        save(text:format("orders[1].price // 10", 5000, 1))
        local _, out = run(1)
        assert.matches("already made this `goodwill` with other arguments", (resume(1)))
        save(text:format("100", 50, 2))
        assert.equal(out, select(2, resume(0)))
        assert.same({ 900, 980, 950 }, prices())
    end)

    local ORDERS = 'usher.each("orders", { event = arg[1] })'
    local UNITS = 'script.units("a", ' .. ORDERS .. ")"
    for change, loops in pairs { ["gains units"] = { ORDERS, UNITS }, ["loses its units"] = { UNITS, ORDERS },
        ["renames its loop"] = { UNITS, (UNITS:gsub('"a"', '"b"')) },
        ["changes its key"] = { UNITS, (UNITS:gsub("%)$", ', "customer")')) } } do
        it("repeats no write if its script " .. change, function()
            local text = 'for o in %s do assert(usher.goodwill { o.id, o.price // 10, reason = "storm" }) end'
            save(text:format(loops[1]))
            run(1, "--max-writes", "2")
            save(text:format(loops[2]))
            assert.matches("before the script was changed", (resume(1, "--max-writes", "9")))
            assert.same({ 900, 900, 1000 }, prices())
        end)
    end

    it("is known under another name, and also after it is finished", function()
        save(CREDIT)
        run(1, "--max-writes", "1")
        path = path:gsub("%.lua$", "-copy.lua")
        save(CREDIT)
        assert.matches("^CONFLICT .*was interrupted", (run(1)))
        assert.matches("^warning: .*has not finished", (run(0, "--dry-run")))
        resume(0, "--max-writes", "6")
        local t = at_terminal()
        finally(function() t:close() end)
        t:wait "[y/N]"
        t:line "n"
        t:wait "[ended 1]"
        assert.same({ CREDITED, CREDITED, CREDITED }, prices())
        assert.matches("^warning: .*is already finished", (run(0, "--dry-run")))
    end)

    it("stops in its first client when it is resumed, even if the script catches errors", function()
        save [[
            local is_first = not (usher.get(arg[1]) or {}).value
            for order in script.units("credit", usher.each("orders", { event = arg[1] })) do
                pcall(usher.goodwill, { order.id, 100, reason = "storm" })
                print "credited"
                while is_first and (usher.get(arg[1]) or {}).value ~= "go" do sleep(0.02) end
            end]]
        local first = process.start(command_line("ann", "--yes"), { env = env(), out = c.dir .. "/first.log" })
        process.wait_for("a write", 30, function() return first:output():find "credited\n" or first:ended() end)
        must("set", event, "wait")
        resume(1, "--max-writes", "2")
        must("set", event, "go")
        assert.equal(1, first:wait(30))
        assert.matches("resumed elsewhere", first:output())
        assert.same({ 900, 900, 1000 }, prices())
    end)

    it("starts again with --again, or after a question", function()
        local text = 'assert(usher.goodwill { usher.orders { event = arg[1] }[1].id, 1, reason = "storm" }) exit(3)'
        save(text)
        run(3)
        run(3, "--again")
        local t = at_terminal()
        finally(function() t:close() end)
        t:wait "[y/N]"
        t:line "y"
        t:wait "[ended 3]"
        assert.same({ 997, "replaced" }, { prices()[1], must("runs")[2].outcome })
    end)

    it("gives a colleague one true advice about a hidden argument", function()
        save("script.limit { writes = 9 } " .. CREDIT)
        stop_at(2)
        assert.equal(1, (as("ann", "run", path, event, "Late start")))
        stop_at(0)
        local function as_colleague(...)
            local elsewhere = env()
            elsewhere.XDG_STATE_HOME = state() .. "-bob"
            local _, out, err = process.run({ cluster.usher, "--user", "bob", ... }, { env = elsewhere })
            return out .. err
        end
        local failed = id()
        local advice = ("`usher run --resume %s` finishes it on the machine where ann started it; elsewhere, add "
            .. "the script and its arguments, and ask for each `?`"):format(failed)
        local refusal = as_colleague("run", path, event, "Late start")
        local doctor = as_colleague("-w", "json", "doctor", "--no-ping")
        for _, text in ipairs { refusal, doctor, as_colleague("run", "--resume", failed),
            as_colleague("run", "--resume", failed, path, event, "guess") } do
            assert.matches(advice, text, 1, true)
        end
        assert.matches("%-%-again [^;]*may repeat its 3 writes", refusal)
        assert.matches("%-%-again [^;]*may repeat its 3 writes", doctor)
        assert.matches(("^warning: %%-%%-again [^\n]*may repeat the 3 writes of run %s by ann"):format(failed),
            as_colleague("run", "--again", path, event, "Late start"))
        assert.equal("", as_colleague("run", "--again", path, event, "Late start"))
    end)

    it("counts the writes of a node command, and does not repeat it", function()
        -- Only the real run fails, because a node command does not see the preview's writes.
        save [[assert(usher.book { arg[1], arg[1] .. "-late", "A9" })
            print(json.encode(assert(usher.cancel_event { arg[1] })))
            exit(usher.timeline { "customer", arg[1] .. "-late" } and 3 or 0)]]
        run(3, "--review")
        assert.is_true(newest().writes > 1)
        assert.equal('{"already":true}\n', select(2, resume(3)))
    end)

    it("limits the writes of a user's node command, and does not repeat an interrupted one", function()
        save [[for order in script.units("credit", usher.each("orders", { event = arg[1] })) do
            assert(usher.credit_twice { order.id })
        end]]
        assert.matches("untried +credit%-twice +3 calls\nLIMIT", (run(1, "--review", "--max-writes", "3")))
        assert.matches("interrupted after it had written", (resume(1, "--max-writes", "9")))
        assert.same({ 998, 999, 1000 }, prices())
    end)

    for _, by in ipairs { "%s-2", "--email=%s-2@example.org" } do
        it("keeps nothing about a person after forget " .. by:format "ann", function()
            save(CREDIT)
            stop_at(2)
            run(1)
            must("forget", event .. "-1", "--yes")
            assert.matches("Name " .. event, json.encode(must("run-progress", id(), "note")))
            must("forget", by:format(event), "--yes")
            assert.not_matches(event, json.encode(must("run-progress", id(), "note")))
            assert.matches("check order " .. must("orders", "--event", event)[2].order, (resume(0)))
            assert.same({ CREDITED, 900, CREDITED }, prices())
        end)
    end

    it("sums up a dry run", function()
        save(CREDIT)
        assert.matches("goodwill +6 writes\n +event +show%d+ +6 changes\n +money +credited +3.87 EUR",
            (run(0, "--dry-run")))
    end)

    it("stops before it moves more money than was approved", function()
        save [[for order in script.units("credit", usher.each("orders", { event = arg[1] })) do
            assert(usher.goodwill { order.id, usher.get(arg[1]).value, reason = "storm" })
        end]]
        must("set", event, "100")
        local t = at_terminal "--review"
        finally(function() t:close() end)
        t:wait "[y/N]"
        must("set", event, "150")
        t:line "y"
        t:wait "[ended 1]"
        assert.matches('LIMIT .*"credited EUR"', t:screen())
        assert.matches("no terminal", (select(3, as("bob", "run", "--resume", id(), path, event))))
        assert.same({ 900, 850, 1000 }, prices())
        assert.matches("goodwill +1 write", (resume(0, "--review")))
        assert.same({ 900, 850, 850 }, prices())
    end)

    it("gives the real run the input that the review has read", function()
        save 'for seat in script.stdin:lines() do assert(usher.book { arg[1], "cat", seat }) end'
        assert.equal(0, (process.run(command_line("ann", "--review", "--yes"), { env = env(), input = "A7\nA8\n" })))
        assert.equal(5, #prices())
    end)

    it("keeps the limits of its command line and its script", function()
        save("script.limit { writes = 5 }" .. CREDIT)
        assert.matches("^LIMIT .* for money", (run(1, "--max-money", "229")))
        assert.same({ CREDITED, 900, 1000 }, prices())
        assert.matches("\nLIMIT .* for writes", (resume(1, "--max-money", "1000", "--max-writes", "9")))
        assert.same({ CREDITED, CREDITED, 900 }, prices())
        assert.matches("minor units", (run(2, "--max-money", "2.50")))
    end)

    it("shows rejected writes", function()
        save 'for i = 2, 4 do local _ = usher.book { arg[1], "crew", "A" .. i } end'
        assert.matches("\nreject +book show%d+ crew A2 +TAKEN", (select(2, run(0, "--dry-run"))))
        assert.matches("2 writes were rejected, the first `book`: TAKEN", (run(0)))
        assert.equal(2, newest().rejected)
    end)

    it("takes its options anywhere, and only those that the script declares", function()
        local text = 'local _ = "--loud" assert(usher.book { arg[1], "crew", "A9" })'
        save(text)
        for option, message in pairs { ["--dry-run"] = "nothing was changed", ["--review"] = "no terminal",
            ["--max-writes=0"] = "^LIMIT", ["--loud"] = "not declare the option", ["--resume"] = "needs the ID" } do
            assert.matches(message, (select(3, as("ann", "run", path, event, option))))
        end
        assert.equal(3, #prices())
        save('script.arguments { args = { { "e", "string" } }, options = { { "loud", "bool" } } } ' .. text)
        assert.same({ 0, "", "" }, { as("ann", "run", path, "--max-writes", "1", event, "--loud", "--yes") })
        assert.equal(4, #prices())
    end)

    it("needs only its ID to be resumed on the machine that started it", function()
        local function resume_elsewhere(input, ...)
            local status, _, err = process.run({ cluster.usher, "run", "--resume", id(), ... },
                { cwd = "/", input = input, env = { USHER_PASSWORD = "secret", XDG_STATE_HOME = state() } })
            return status, err
        end
        local function kept()
            return process.run { "sh", "-c", ("ls %s/usher/runs/%s-*"):format(state(), id()) } == 0
        end
        save([[local out, reason = assert(script.open(arg[2], "a")), script.stdin:read() .. arg[3]
            for order in script.units("credit", usher.each("orders", { event = arg[1] })) do
                assert(usher.goodwill { order.id, 100, reason = reason })
                out:write(reason, "\n")
            end]])
        assert.equal(1, (process.run({ cluster.usher, "run", "--user", "ann", "--max-writes=1", path:match "[^/]*$",
            event, "bank.csv", "--", "--Ann Lee" }, { cwd = c.dir, input = "for\n", env = env() })))
        assert.is_true(kept())
        assert.equal(tonumber("700", 8), uv.fs_stat(state() .. "/usher/runs").mode & 511)
        assert.matches("has read standard input", select(2, resume_elsewhere("", "--max-writes=3")), 1, true)
        assert.matches("usher run %-%-resume %d+ %-%-at %S+ %-%-review\n",
            (select(2, resume_elsewhere("for\n", "--max-writes=2"))))
        assert.equal(0, resume_elsewhere("for\n", "--max-writes=3"))
        assert.same({ 900, 900, 900 }, prices())
        assert.equal(("for--Ann Lee\n"):rep(3), require("spec.support.files").read(c.dir .. "/bank.csv"))
        assert.is_false(kept())
        assert.matches("^NOTFOUND .*it is already finished", (select(3, as("ann", "run", "--resume", id()))))
    end)

    it("is resumed by its ID in a console of its folder", function()
        local function console(cwd)
            return process.run({ cluster.usher, "console", "--user", "ann" },
                { cwd = cwd, input = "run --yes --resume " .. id() .. "\n", env = env() })
        end
        save(CREDIT)
        stop_at(2)
        run(1)
        stop_at(0)
        assert.matches("resume it in the shell", (select(3, console "/")))
        assert.equal(0, (console()))
        assert.same({ CREDITED, CREDITED, CREDITED }, prices())
    end)

    it("is forgotten by its machine after a week", function()
        save(CREDIT)
        stop_at(2)
        run(1)
        stop_at(0)
        assert.equal(0, (process.run { "sh", "-c", ("touch -d '8 days ago' %s/usher/runs/*"):format(state()) }))
        assert.matches("^NOTFOUND", (select(3, as("ann", "run", "--resume", id()))))
        assert.is_nil(uv.fs_scandir_next(uv.fs_scandir(state() .. "/usher/runs")))
    end)

    it("passes a word after -- to script.arguments as an argument, unless that declares it", function()
        save([[local given = script.arguments { args = { { "text", "string" } }, options = { { "review", "bool" } } }
            print(given.text, given.review)]])
        assert.same({ 0, "--x\ttrue\n", "" }, { as("ann", "run", path, "--", "--x", "--review") })
    end)

    it("rejects in a dry run what the user may not run", function()
        save 'print(select(3, usher.snapshot())) print(select(3, usher.deploy_policy "return policy {}"))'
        local _, out = as("bob", "run", "--dry-run", path)
        assert.equal(2, select(2, ("\n" .. out):gsub("\nNOPERM", "")), out)
        assert.not_matches("NOPERM", (select(2, as("ann", "run", "--dry-run", path))))
    end)

    it("keeps the lines of its output file when it is resumed", function()
        save [[local out = assert(script.open(arg[2], "w")):write "price\n"
            for order in script.units("credit", usher.each("orders", { event = arg[1] })) do
                out:write(assert(usher.goodwill { order.id, 100, reason = "storm" }).price, "\n")
            end]]
        assert.equal(1, (as("ann", "run", "--max-writes=2", path, event, path .. ".csv")))
        assert.equal(0, (as("ann", "run", "--max-writes=3", "--resume", id(), path, event, path .. ".csv")))
        assert.equal("price\n900\n900\n900\n", require("spec.support.files").read(path .. ".csv"))
    end)

    it("warns if it is resumed where its output file is missing", function()
        save [[local out = assert(script.open(arg[2], "w")):write "price\n"
            for order in script.units("credit", usher.each("orders", { event = arg[1] })) do
                out:write(assert(usher.goodwill { order.id, 100, reason = "storm" }).price, "\n")
            end]]
        assert.equal(1, (as("ann", "run", "--max-writes=2", path, event, path .. ".csv")))
        assert(os.remove(path .. ".csv"))
        local status, _, err = as("bob", "run", "--max-writes=3", "--resume", id(), path, event, path .. ".csv")
        assert.equal(0, status, err)
        assert.matches("warning: [^\n]*%.csv is not here, so it gets only the remaining lines", err)
    end)

    it("stops other starts of its script after it has failed, whatever their arguments", function()
        local text = 'assert(usher.set { arg[1], 1 }) assert(arg[2] or usher.get(arg[1] .. "/ready"))'
        save(text)
        run(1)
        local failed, first_path = id(), path
        save(text .. " -- corrected")
        assert.matches("^CONFLICT run " .. failed .. ".*repeatable", (select(3, as("ann", "run", path, event, "x"))))
        path = path:gsub("%.lua$", "-copy.lua")
        save(text)
        assert.matches("^CONFLICT run " .. failed, (select(3, as("ann", "run", path, event, "y"))))
        must("set", event .. "/ready", "1")
        assert.equal(0, (as("ann", "run", "--resume", failed, first_path, event, "--yes")))
        assert.same({ 0, "", "" }, { as("ann", "run", path, event, "y", "--yes") })
    end)

    it("prints a command that finishes it in the same way", function()
        -- A node command does not see the preview's writes.
        save('assert(usher.book { arg[1], "late", "A9" }) assert(not usher.timeline { "customer", "late" })')
        assert.matches("%-%-resume %d+ .*%-%-review %-%-yes [^\n]* %-%- %-%-again\n",
            (select(3, as("ann", "run", path, event, "--review", "--yes", "--", "--again"))))
    end)

    it("does not write with an option that its script lacks", function()
        local text = 'assert(usher.set { arg[1], #arg })'
        save(text)
        for _, option in ipairs { "--dryrun", "-n", "--confg=staging" } do
            assert.matches("^BADARG .*not declare the option",
                (select(3, as("ann", "run", "--yes", path, event, option))))
        end
        assert.not_matches(event, json.encode(must "runs"))
        assert.same({ 0, "", "" }, { as("ann", "run", "--yes", path, event, "-5", "--", "-n", "--dry-run") })
        assert.equal(4, must("get", event).value)
        save('script.arguments { args = { { "e", "string" } }, options = { { "all-rows", "bool" } } } ' .. text)
        assert.same({ 0, "", "" }, { as("ann", "run", "--yes", path, event, "--all-rows") })
    end)

    describe("with corrected input", function()
        local SEAT = [[local rows = {}
            for id, seat in (%s):gmatch "(%%a)=(%%w+)" do
                rows[#rows + 1] = { id = id, seat = seat, free = %s }
            end
            for row in script.units("seat", %s) do
                assert(usher.set { arg[1] .. row.id, 1 })
                assert(usher.book { arg[1], row.id, row.seat })
            end]]
        local READ = 'assert(script.open(arg[2])):read "a"'

        local function with_rows(expected, rows, prefix, ...)
            cluster.write(path .. ".csv", rows .. "\n")
            local words = command_line("ann", "--yes", ...)
            table.insert(words, prefix .. path .. ".csv")
            local status, _, err = process.run(words, { env = env(), input = rows })
            assert(status == expected, err)
            return err
        end
        local function seats()
            local list = {}
            for i, order in ipairs(must("orders", "--event", event)) do list[i] = order.seats[1].seat end
            return table.concat(list, " ", 4)
        end

        for _, case in ipairs { { READ, "" }, { "arg[2]", "@" }, { 'script.stdin:read "a"', "" } } do
            it("from " .. case[1] .. " lets the user choose, and names the units that have written", function()
                save(SEAT:format(case[1], "0", "rows"))
                with_rows(1, "a=A4 b=A5 c=A1 d=A7", case[2])
                local rows = "a=A9 b=A5 c=A6 d=A8"
                assert.matches("changed for the interrupted unit c", with_rows(1, rows, case[2], "--resume", id()))
                assert.matches("A1", with_rows(1, rows, case[2], "--resume", id(), "--element=old"))
                assert.matches("unit a has changed.*unit c has changed.*CONFLICT 2 of its units[^\n]*\n$",
                    with_rows(1, rows, case[2], "--resume", id(), "--element=new"))
                assert.same({ "A4 A5 A6 A8", "finished", 8 }, { seats(), newest().outcome, newest().writes })
            end)
        end

        it("drops the rest of a unit that an iterator no longer gives", function()
            save(SEAT:format(READ, "0", "function() return table.remove(rows, 1) end"))
            with_rows(1, "a=A1 b=A5", "")
            assert.matches("unit a goes on with its old", with_rows(1, "b=A5", "", "--resume", id()))
            assert.matches("unit a is no longer listed", with_rows(1, "b=A5", "", "--resume", id(), "--element=new"))
            assert.same({ "A5", "finished" }, { seats(), newest().outcome })
        end)

        for what, case in pairs { ["a later row"] = { "0", "A7" },
            ["the cluster's data"] = { "assert(usher.event(arg[1])).counts.free", "A6" } } do
            it("succeeds if only " .. what .. " has changed", function()
                save(SEAT:format(READ, case[1], "rows"))
                with_rows(1, "a=A4 b=A5 c=A6", "", "--max-writes=3")
                with_rows(0, "a=A4 b=A5 c=" .. case[2], "", "--resume", id(), "--max-writes=9")
                assert.equal("A4 A5 " .. case[2], seats())
            end)
        end
    end)

    it("takes options in a console, and does not include its later lines", function()
        save(CREDIT)
        process.run({ cluster.usher, "console", "--user", "ann" }, { env = env(),
            input = ("run --max-writes 6 %s %s\nusher.book(%q, 'cat', 'A9')\n"):format(path, event, event) })
        assert.same({ { CREDITED, CREDITED, CREDITED, 0 }, 6 }, { prices(), newest().writes })
    end)
end)
