--- Tests units of work, and how long the records of runs last.
local files = require "spec.support.files"
local test = require "usher.test"

local BOOK = [[for seat in script.units("book", { "A1", "A2" }) do assert(usher.book { "1", "ann", seat }) end ]]

describe("a script's run", function()
    local house, path
    local function open() house = test.house { rows = { "A stalls: ......" } } end
    before_each(function()
        path = os.tmpname()
        open()
    end)
    after_each(function() os.remove(path) end)

    local function run(code, ...)
        files.write(path, 'local script = require "usher.script"\n' .. code)
        return house:run_script(path, ...)
    end

    it("stores no personal argument", function()
        local result = run(BOOK, "1", "--name=Ann Lee", "ann@example.org", "2099-01-05", "--to=2099-01-05T20:00Z",
            "2099-01-05-ann")
        assert.same({ status = 0, output = "" }, result)
        local row = house:grants("runs")[1]
        assert.same({ 2, "finished", " 1 --name=? ? 2099-01-05 --to=2099-01-05T20:00Z ?" },
            { row.writes, row.outcome, row.script:match " .*" })
        assert.same({}, house:grants("run-progress 1 note").values)
    end)

    it("fails at a repeated key", function()
        local result = run((BOOK:gsub('"A2"', '"A2", "A1"')))
        assert.same({ 1, "BADARG" }, { result.status, result.code })
        assert.matches("the key A1 occurs twice", result.message)
    end)

    it("keeps the lines of its file when it is resumed, and repeats none", function()
        for _, loop in ipairs { 'seat in script.units("book", SEATS)', "_, seat in ipairs(SEATS)" } do
            open()
            local code = ([[local SEATS, out = { "A1", "A2", "A3", "A4" }, assert(script.open(arg[1], "w"))
                out:write "seat,count\n"
                for %s do assert(usher.book { "1", "ann", seat }) out:write(seat, ","):write "1\n" end
                out:write "end"]]):format(loop)
            local first = run(code, "out.csv", { max_writes = 2, files = { ["out.csv"] = "old\n" } })
            assert.equal("seat,count\nA1,1\nA2,1\n", first.files["out.csv"])
            assert.equal("seat,count\nA1,1\nA2,1\nA3,1\nA4,1\nend",
                run(code, "out.csv", { resume = first.id, files = first.files }).files["out.csv"])
        end
    end)

    it("keeps equal lines of different units, and replaces a file that it has not written", function()
        local code = [[local out = assert(script.open(arg[1], "w"))
            for n in script.units("set", { 1, 2, 3, 4 }) do assert(usher.set { "n", n }) out:write "ok\n" end
            assert(script.open(arg[2], "w")):write "done\n"]]
        local first = run(code, "log", "report", { max_writes = 3 })
        local texts = { log = first.files.log, report = "old\n" }
        assert.same({ log = ("ok\n"):rep(4), report = "done\n" },
            run(code, "log", "report", { resume = first.id, files = texts }).files)
    end)

    it("repeats no output of a finished unit, however the next one stops it", function()
        for _, stop in ipairs { "", "assert(n ~= 3 or late)", "if n == 3 and not late then exit(1) end" } do
            open()
            local code = ([[local out, late = assert(script.open(arg[1], "a")), usher.get "late"
                for n in script.units("set", { 1, 2, 3, 4 }) do
                    %s
                    assert(usher.set { "n", n }) out:write(n, "\n") print(n) script.stderr:write("unit ", n, "\n")
                end]]):format(stop)
            local first = run(code, "log", { max_writes = 2 })
            house:grants "set late 1"
            local second = run(code, "log", { resume = first.id, files = first.files })
            assert.same({ "1\n2\n", "3\n4\n", "1\n2\n3\n4\n" }, { first.output, second.output, second.files.log })
            assert.not_matches("unit 2", second.stderr)
        end
    end)

    it("is not resumed with another script or other input, however it reads that", function()
        local LOOP = 'for row in script.units("set", %s) do assert(usher.set { row, 1 }) end'
        local MONDAY = "a\nb\nc\nd\n"
        for _, rows in ipairs { "script.open(arg[1]):lines()", 'script.stdin:read "a":gmatch "%a"',
            "script.stdin:lines()" } do
            for _, case in ipairs { { "", MONDAY, "" }, { "", "x\ny\nz\n", "input" }, { "", "", "input" },
                { " -- changed", MONDAY, "script's text" } } do
                open()
                local function differences(ending, text, options)
                    options.input, options.files = text, { ["in"] = text }
                    local result = run(LOOP:format(rows) .. ending, "in", options)
                    return result.code == "CONFLICT" and result.message:match "The (.-) differs" or ""
                end
                differences("", MONDAY, { max_writes = 2 })
                assert.equal(case[3], differences(case[1], case[2], { resume = 1, max_writes = 3 }), rows)
                assert.equal(case[3] == "" and 3 or 2, house:grants("runs")[1].writes, rows)
                differences("", MONDAY, { resume = 1 })
                assert.equal("finished", house:grants("runs")[1].outcome, rows)
            end
        end
    end)

    it("does not miss the input that its finished units have read", function()
        local code = [[for name in script.units("set", { arg[1], arg[2] }) do
            assert(usher.set { name, script.open(name):read "a" })
        end]]
        local texts = { a = "1", b = "2" }
        local first = run(code, "a", "b", { max_writes = 1, files = texts })
        assert.not_matches("warning", run(code, "a", "b", { resume = first.id, files = texts }).stderr)
    end)

    it("has the same start in every attempt", function()
        local code = [[print(script.started_at, now() - script.started_at) sleep(60)
            for n in script.units("set", { 1, 2 }) do assert(usher.set { "n", n }) end]]
        local first = run(code, { max_writes = 1 })
        house:pass "1h"
        local second = run(code, { resume = first.id })
        assert.same({ 0, first.output:match "^(%d+)\t0\n" }, { second.status, second.output:match "^(%d+)\t3660000\n" })
    end)

    it("means the same day by `today` and `tomorrow` in every attempt", function()
        house:at "2099-05-01 23:00"
        for day = 1, 3 do
            house:grants { "add-event", "d" .. day, "A 1-2", "--attributes",
                ('{"start":"2099-05-0%dT20:00Z"}'):format(day) }
        end
        local code = [[for event in usher.each("events", { day = "today" }) do print(event.event) end
            print(usher.call("events", "--day=tomorrow")[1].event, #usher.events { where = "title=today" })
            for n in script.units("set", { 1, 2 }) do assert(usher.set { "n", n }) end]]
        local first = run(code, { max_writes = 1 })
        house:pass "2h"
        assert.same({ "d1\nd2\t0\n", "d1\nd2\t0\n" }, { first.output, run(code, { resume = first.id }).output })
    end)

    it("blocks starts while it has failed, unless it is repeatable or set aside", function()
        local code = 'for n in script.units("set", { 1, 2 }) do assert(usher.set { "n", n }) end'
        local function blocks(id) return house:grants("runs " .. id)[1].blocks_starts end
        local function interrupted(text, ...)
            local id = run(text, ...).id
            house:grants [[record-run roll-call '{"token":1}']]
            return id
        end
        local first = interrupted(code, "first", { max_writes = 1 })
        assert.is_true(blocks(first))
        run(code, "second", { again = true })
        assert.is_nil(blocks(first))
        assert.is_nil(blocks(interrupted("script.repeatable() " .. code, "third", { max_writes = 1 })))
    end)

    it("is closed to staff, like every internal command that declares no role", function()
        local manager = house:as { staff_role = "manager" }
        manager:refuses("run-progress 1 note", { code = "NOPERM" })
        manager:refuses("record-run mark", { code = "NOPERM" })
        manager:grants "cancel-orders 1"
    end)

    it("takes no declared option as a value, and no other word after -- as an option", function()
        local code = [[local given = script.arguments { args = { { "text", "string", optional = true } },
                options = { { "reason", "string" }, { "unpaid-only", "bool" } } }
            print(given.text, given.reason, given.unpaid_only)]]
        assert.matches("needs a value, but the option", run(code, "--reason", "--unpaid-only").message)
        assert.equal("nil\t--unpaid-only\tnil\n", run(code, "--reason=--unpaid-only").output)
        assert.equal("-5\t\ttrue\n", run(code, "--reason", "", "--unpaid-only", "-5").output)
        assert.equal("--x\tnil\tnil\n", run(code, "--", "--x").output)
        for word, message in pairs { ["--x"] = "no option", ["--reason"] = "needs a value",
            ["--unpaid-only=1"] = "takes no value" } do
            assert.matches(message, run(code, word).message)
        end
    end)

    it("stops a start with other arguments until it is finished", function()
        local code = 'for n in script.units("set", { 1, 2 }) do assert(usher.set { "n", n }) end'
        local first = run(code, "first.csv", { max_writes = 1 })
        assert.equal("CONFLICT", run(code, "second.csv").code)
        assert.equal(0, run(code, "first.csv", { resume = first.id }).status)
        assert.equal("", run(code, "third.csv").stderr)
    end)

    it("remembers that it has moved money after a thousand other runs", function()
        house = test.house { rows = { "A: .." }, policy = "return policy { price = function() return 900 end }" }
        local order = house:grants("book 1 ann A1").order
        local code = 'assert(usher.goodwill { arg[1], 100, reason = "late" })'
        assert.equal(0, run(code, order).status)
        for _ = 1, 1000 do house:grants [[record-run begin '{"token":1}']] end
        assert.equal("finished", house:grants("runs 1")[1].outcome)
    end)

    it("takes an option that was not given as no filter, but no other nil", function()
        local code = [[local given, other = script.arguments { options = { { "event", "string" } } }, {}
            assert(usher.orders { event = %s })]]
        assert.equal(0, run(code:format "given.event").status)
        for _, value in ipairs { "given.evnt", "other.event" } do
            assert.matches("`event` of orders is nil", run(code:format(value)).message)
        end
    end)

    it("is not recorded if it only reads", function()
        assert.equal(0, run('assert(usher.book { "1", "ann", "A1", dry_run = true })').status)
        assert.same({}, house:grants "runs")
    end)

    it("is kept for a week, and then deleted with all its keys", function()
        run 'for i in script.units("n", { 1 }) do assert(usher.set { "n", i }) exit(1) end'
        run([[local all = {}
            for i = 1, 600 do all[i] = i end
            for i in script.units("n", all) do assert(usher.set { "n", i }) end
            exit(1)]], "many", { again = true })
        house:pass "167h"
        assert.equal(2, #house:grants "runs")
        assert.truthy(next(house:grants("run-progress 1 note").values))
        house:pass "2h"
        house:pass "1s"
        assert.same({ {}, {}, {} }, { house:grants "runs", house:grants("run-progress 1 note").values,
            house:grants("run-progress 2 unit").values })
    end)

    it("outlasts a thousand finished runs if it is unfinished", function()
        run(BOOK .. "exit(1)")
        assert.equal(0, run('assert(usher.set { "n", 1 })', "other", { again = true }).status)
        for _ = 1, 1000 do house:grants [[record-run begin '{"token":1}']] end
        assert.equal("unfinished", house:grants("runs 1")[1].outcome)
        house:refuses("runs 2", { code = "NOTFOUND" })
    end)

    it("stops a batch at its limit", function()
        assert.equal("LIMIT", run([[script.limit { writes = 1 }
            print(#script.batch { { "book", "1", "ann", "A1" }, { "book", "1", "ann", "A2" } })]]).code)
        assert.same({ "booked", "free" }, { house:status "A1", house:status "A2" })
    end)

    it("explains a misuse of units at the script's line", function()
        for code, message in pairs {
            ["for _ in script.units({ 1 }) do end"] = "write script.units",
            ['for _ in script.units("n", { {} }) do end'] = "a unit's key",
            ['for _ in script.units("n", { { id = 1, f = print } }) do end'] = "plain data",
            ['for _ in script.units("a", { 1 }) do for _ in script.units("b", { 1 }) do end end'] = "other units",
            ['script.arguments { args = { { "n", "float" } } }'] = "declare an argument",
            ["script.batch { 1 }"] = "must be a list",
            ["script.limit { write = 1 }"] = "writes",
        } do
            assert.matches(":2: .*" .. message, run(code).message)
        end
    end)
end)
