-- Labels: slow
--- Lists can be trusted and questioned: --sort, --filter and --day, redirections, and the columns of a narrow window.
local cluster = require "spec.support.cluster"
local json = require("usher.house.core").json
local shared = require "spec.functional.console.scratch_setup"
local terminal = require "spec.support.terminal"

local must, has, lacks = shared.must, shared.has, shared.lacks

local REFUNDS = 120 -- A page of `ledger` has 100 entries.

local POLICY = [[return policy { price = function(_, _, at) return 100 * tonumber(at.label:match "%d+" or 1) end,
    commands = {
        command { name = "top", read = "local", options = { { "sort", "string" }, { "limit", "int" } },
            run = function(_, req) return { { got = req.sort, n = req.limit }, { got = "other", n = 0 } } end },
        command { name = "nested", read = "local", run = function() return { rows = { { n = 2 }, { n = 1 } } } end },
        command { name = "undeclared", run = function() return { { n = 1 } } end },
        command { name = "endless", read = "local", options = { { "after", "int" } }, run = function(_, req)
            local n = (req.after or 0) + 1
            return { { n = n }, { more = true, next = "endless --after " .. n } }
        end },
    } }]]

local SALES = [[
for i = 1, %d do
    assert(usher.cancel(assert(usher.call("book", "storm", "c" .. i, "A" .. i, "--method", "cash")).order))
end
for _, seat in ipairs { "A4", "A10", "A2" } do assert(usher.call("book", "play", "u" .. seat, seat, "--unpaid")) end
assert(usher.call("book", "play", "zoe", "A7", "--method", "cash", "--metadata", '{"note":"Müller","name":"Zoe Zola"}'))
assert(usher.book("fair", "max", "FLOOR*9"))]]

describe("a list", function()
    local c, dir, t
    setup(function()
        dir, c = shared.open()
        shared.deploy(POLICY)
        must("add-event", "storm", "A 1-" .. REFUNDS, "--currency", "EUR")
        must("add-event", "play", "hall", "--currency", "EUR", "--attributes", '{"start":"2080-06-21T19:30Z"}')
        must("add-event", "fair", '{"areas":[{"name":"FLOOR","capacity":50}]}', "--attributes",
            '{"start":"2080-06-22T00:00Z","genre":"folk"}')
        cluster.write(dir .. "/sales.lua", SALES:format(REFUNDS))
        must("run", "--yes", "sales.lua")
    end)
    teardown(shared.close)
    after_each(function() t = t and t:close() end)

    local function words_of(line)
        local words = {}
        for word in line:gmatch "%S+" do table.insert(words, word) end
        return words
    end

    --- Returns one column of a list, which must be the same in the shell and the console.
    local function column(name, line)
        line = ("%s --columns %s -w csv"):format(line, name)
        local out = must(table.unpack(words_of(line)))
        assert.equal(out, must("console", "-c", line))
        return (out:match "\n(.*)":gsub("\n$", ""):gsub("\n", " "))
    end

    local function refusal(line)
        local out, err, status = shared.run(words_of(line))
        assert.same({ "", 2 }, { out, status }, err)
        return err
    end

    local function open_console()
        t = terminal.start({ shared.usher, "console" }, { dir = dir, width = 80, height = 60,
            env = { USHER_ADDR = c:addresses(), XDG_STATE_HOME = dir, PAGER = "" } })
        t:wait "@default>"
    end

    it("is sorted by numbers, texts and counts, with empty cells last", function()
        assert.equal("uA2 uA4 zoe uA10", column("customer", "orders --event play --sort price"))
        assert.equal("A10 A7 A4 A2", column("seats", "orders --event play --sort -seats"))
        assert.equal("fair play gala storm", column("event", "events --sort -booked"))
        assert.equal("play fair gala storm", column("event", "events --sort starts_at"))
        assert.equal("fair play gala storm", column("event", "events --sort=-starts_at"))
    end)

    it("is filtered by each comparison", function()
        for filter, customers in pairs { ["balance>0"] = "uA4 uA10 uA2", ["price=4.00"] = "uA4", ["price=400"] = "uA4",
            ["price!=4.00"] = "uA10 uA2 zoe", ["price<4.00"] = "uA2", ["price<=4.00"] = "uA4 uA2",
            ["price>=7.00"] = "uA10 zoe", ["metadata.note~mul"] = "zoe", ["metadata="] = "uA4 uA10 uA2",
            ["name~zola"] = "zoe", ["name="] = "uA4 uA10 uA2",
            ["metadata!="] = "zoe", ["seats=A10"] = "uA10", ["seats=A1"] = "", ["customer>uA4"] = "uA10 zoe",
            ["balance>0 --filter price<10.00"] = "uA4 uA2", ["refund_owed>0"] = "" } do
            assert.equal(customers, column("customer", "orders --event play --filter " .. filter), filter)
        end
    end)

    it("is filtered by days and times", function()
        for filter, events in pairs { ["=2080-06-21"] = "play", ["<=2080-06-21"] = "play", [">2080-06-21"] = "fair",
            ["=2080-06-21T21:30+02:00"] = "play", [">tomorrow"] = "play fair", ["<2080-06-21"] = "" } do
            assert.equal(events, column("event", "events --sort starts_at --filter starts_at" .. filter), filter)
        end
        local day = os.date("!%F", c:must(1, "orders", "--customer", "zoe")[1].booked_at // 1000)
        assert.equal("zoe", column("customer", "orders --customer zoe --day " .. day))
        assert.equal("", column("customer", "orders --customer zoe --day 2080-01-01"))
    end)

    it("applies --limit last, over all pages, and says what that leaves out", function()
        assert.equal("12000 11900 11800", column("refund_owed", "ledger --owed --sort -refund_owed --limit 3"))
        assert.equal("11000 11100", column("refund_owed", "ledger --owed --filter refund_owed>=110.00 --limit 2"))
        has(select(2, shared.run(words_of "ledger --owed --sort entry --limit 3")), "kept 3 of 120 rows")
        has(select(2, shared.run(words_of "ledger --owed --filter entry>0 --limit 3")), "kept 3 of at least 100 rows")
        assert.equal("", select(2, shared.run(words_of "events --sort event --limit 4")))
    end)

    it("lets `log` read as many entries as its own --limit says", function()
        assert.matches("^%d+$", column("index", "log --limit 500 --filter what~maria.lopez"))
    end)

    it("keeps the JSON of its rows", function()
        assert.equal(must("orders", "-w", "json"), must("orders", "--filter", "order!=", "-w", "json"))
    end)

    it("refuses a condition that would look like an answer", function()
        assert.matches("no row has `balanse`.* balance ", refusal "orders --filter balanse>0")
        assert.matches("no row has `gnre`.* genre ", refusal "events --sort gnre --limit 1")
        has(refusal "orders --filter status=boked", "held, booked")
        has(refusal "orders --filter balance", "quotes")
        has(refusal "orders --event play --filter price>5.0", "5.00")
        for _, options in ipairs { "--filter price=>5", "--filter price>x", "--filter booked_at>soon",
            "--filter price<", "--sort a,b", "--sort a --sort b", "--sort", "--sort price --limit 0",
            "--day monday" } do
            refusal("orders " .. options)
        end
    end)

    it("leaves no new file behind if its comparison is taken for a redirection", function()
        assert.not_equal(0, select(3, shared.run { "console", "-c", "orders --filter balance > 0" }))
        assert.is_nil(io.open(dir .. "/0"))
    end)

    it("is named by a saved script that lacks its rows", function()
        local _, err = shared.run { "console", "-c", "events --columns event > /dev/null",
            "-c", "orders --filter balance>0", "-c", "print(#_)", "-c", "save due.lua" }
        has(err, "leaves out `--columns` and `> FILE` of `events`", "until you replace `left_out`")
        has(select(2, shared.run { "run", "due.lua" }), "needs the rows of `orders --filter balance>0`")
    end)

    it("is the only thing that takes these options, so that none seems to narrow a write", function()
        has(refusal "book gala ann A1 --filter price>0", "nothing was run")
        has(refusal "jobs drop x --filter queue=x", "nothing was run")
        refusal "log --follow --sort index"
        assert.same({}, c:must(1, "orders", "--customer", "ann"))
    end)

    it("says what a user's command must declare to take them", function()
        has(refusal "undeclared --sort n", 'a transaction command with `read = "local"`')
        lacks(refusal "book gala ann A1 --sort price", "transaction command")
    end)

    it("takes them for every built-in command that has main columns, or pages of rows", function()
        package.path = "lua/?.lua;" .. package.path
        local declared, query = require "base.console_declarations", require "console.lists.query"
        local refused = {}
        for _, definition in ipairs(c:must(1, "commands")) do
            local has_pages = (definition.response or ""):find "%(%u%w+|More%)"
            if has_pages or declared.command(definition.name).columns then
                refused[definition.name] = not pcall(query.of, definition, { definition.name, "--sort", "x" }) or nil
            end
        end
        assert.same({}, refused)
    end)

    it("leaves an option to a command that has it, and finds the rows of a user's command", function()
        assert.equal("got,n\nmine,7\n", must(table.unpack(words_of "top --sort mine --filter n>0 --limit 7 -w csv")))
        has(must("nested", "--sort", "n", "-w", "json"), '"rows":[{"n":1},{"n":2}]')
    end)

    it("is in `_` as it is shown, also in a scratch copy", function()
        local lines = "ledger --owed --sort -refund_owed --limit 2 > /dev/null\norders --sort -balance --limit 1\n"
            .. "print(#_, _[1].customer, _[1].id == _[1].order, _2[1].refund_owed)\n"
        for _, start in ipairs { "", "scratch\n" } do
            has(shared.run({ "console" }, start .. lines), "\n1\tuA10\ttrue\t12000\n")
        end
    end)

    it("is not saved as a script that would go on with all rows", function()
        local _, err = shared.run({ "console" }, "orders --filter balance>0\nprint(#_)\nsave sorted.lua\n")
        has(err, "--filter")
        assert.equal(1, select(3, shared.run { "run", "sorted.lua" }))
    end)

    it("is complete in a file, unless it has a limit", function()
        must("console", "-c", "ledger --owed > a", "-c", "ledger --owed -w csv > b", "-c", "> c ledger --owed -w json",
            "-c", "ledger --owed --limit 5 -w json > d")
        assert.equal(must("ledger", "--owed"), shared.read(dir .. "/a"))
        assert.equal(must("ledger", "--owed", "-w", "csv"), shared.read(dir .. "/b"))
        assert.equal(REFUNDS, #json.decode(shared.read(dir .. "/c")))
        assert.is_true(json.decode(shared.read(dir .. "/d"))[6].more)
    end)

    it("shows its progress, and ends at Ctrl-C without ending the session", function()
        t = terminal.start({ shared.usher, "endless", "--sort", "-n", "--limit", "1" },
            { dir = dir, env = { USHER_ADDR = c:addresses() } })
        t:wait "reading rows: "
        t:press "C-c"
        assert.matches("^%u+ interrupted\n%[ended 1]\n$", t:wait "[ended")
        t:close()
        open_console()
        t:line "kept = 41"
        t:line "endless --filter n<0"
        t:wait "reading rows: "
        t:interrupt "interrupted"
        t:line "kept + 1"
        t:wait "\n42\n"
    end)

    it("stops reading at its limit if it is only filtered", function()
        assert.equal("4 5", column("n", "endless --filter n>3 --limit 2"))
    end)

    it("keeps its deciding column at 80 columns, and names those that it lacks", function()
        local order = c:must(1, "orders", "--customer", "zoe")[1].order
        must("goodwill", order, "200", "--reason", "late")
        must("goodwill", order, "100", "--reason", "late")
        open_console()
        t:line "ledger --owed --filter event=play"
        assert.matches(order .. " +3.00 +EUR", t:wait "(1 row")
        t:line "orders --event play --sort -booked_at"
        assert.matches("balance +booked_at\n.*without [%a, ]*currency;", t:wait "(4 rows")
        t:line "events --filter genre=folk"
        t:wait " folk\n"
        t:type "orders --fil\tbala\t>0 --filter metadata.city=Ann --so\t-pri\t\r"
        t:wait "no row has `metadata.city`"
        t:line "exit"
        t:wait "[ended"
        local history = shared.read(dir .. "/usher/history")
        has(history, "orders --filter balance>0 --filter *** --sort -price")
        lacks(history, "Ann")
    end)
end)
