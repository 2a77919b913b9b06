-- Labels: slow
--- The lists of a box office at 80 columns, on a machine whose time zone is not the venue's.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local process = require "spec.support.process"
local split = require("base.command_line").split
local terminal = require "spec.support.terminal"
local uv = require "luv"

local NAME = "Wolfeschlegelsteinhausen Featherstonehaugh"

describe("a box office", function()
    local c, dir, t
    setup(function()
        c = cluster.new { n = 1, profile = ('web = { listen = "127.0.0.1:%d", shop = { time_zone = "Asia/Tokyo" } }')
            :format(cluster.free_port()) }
        dir = uv.cwd() .. "/" .. cluster.directory()
        c:must(1, "add-chart", "hall", "A 1-20")
        c:must(1, "set-price-list", "late", '{"currency":"EUR","prices":{"default":"32.50"}}')
        c:must(1, "add-production", "late", "--title", "The Late Night Picture Show", "--chart", "hall")
        c:must(1, "add-dates", "late", "2080-01-06 00:15")
        c:must(1, "set-production", "late", "--status", "published")
        c:must(1, "sell", "late-1", "customer-0001", "A10..A14", "--unpaid", "--name", NAME)
        c:must(1, "sell", "late-1", "bob", "A1", "--method", "cash", "--name", "Jürgen Müller")
    end)
    teardown(function()
        if t then t:close() end
        c:close()
        os.execute("rm -rf '" .. dir .. "'")
    end)

    local function start(line)
        if t then t:close() end
        t = terminal.start({ cluster.usher, table.unpack((split(line))) }, { dir = dir, width = 80, height = 60,
            env = { USHER_ADDR = c:addresses(), XDG_STATE_HOME = dir, XDG_CONFIG_HOME = dir, PAGER = "" } })
    end

    local function screen_of(line)
        start(line)
        t:wait "[ended 0]"
        return t:screen()
    end

    local function typed(line, expected)
        start "console"
        t:wait "@default>"
        t:line(line)
        return t:wait(expected)
    end

    it("sees an event's start with the date that selects it", function()
        for _, line in ipairs { "events --day 2080-01-06", "agenda --day 2080-01-06", "programme", "productions",
            "event late-1", "events --columns event,starts_at", "sales --by event --titles" } do
            local screen = screen_of(line)
            assert.matches("2080%-01%-06T00:15[:0]*%+09:00", screen)
            assert.not_matches("2080-01-05", screen, 1, true)
        end
        assert.matches("2080-01-05T15:15:00Z", select(2, c:run "events"), 1, true)
    end)

    it("has one line for each event of the agenda", function()
        assert.matches("\nlate%-1 +The Late[^\n]* open +14 +0 +6", screen_of "agenda")
    end)

    it("sees on the guest list who must still pay", function()
        assert.matches("Wolfe[^\n]* 0 +162%.50", screen_of "guest-list late-1")
    end)

    it("names a buyer in the same way in every list of orders", function()
        for _, list in ipairs { { "orders" }, { "search", "A1" }, { "guest-list", "late-1" } } do
            local status, out, err = c:run("-w", "csv", list[1], "--filter=name~muller", "--columns=name", list[2])
            assert.same({ 0, "name\nJürgen Müller\n" }, { status, (out:gsub("\r", "")) }, err)
        end
        local status, out = c:run("orders", "--filter", "email~example")
        assert.same({ 0, "(none)\n" }, { status, out })
    end)

    it("is told the rule for IDs when one is refused", function()
        for _, words in ipairs { { "add-event", "a b", "hall" }, { "add-chart", "a:b", "A 1-2" },
            { "book", "late-1", "a b", "A2" }, { "book", "late-1", "ann", "a,b:A2" } } do
            assert.matches("1 to 128 printable bytes without spaces", (select(3, c:run(table.unpack(words)))), 1, true)
        end
    end)

    it("can type -w and `> FILE` after a command that takes any number of words", function()
        typed("guest-list late-1 -w csv --columns name,places", "Jürgen Müller,1")
        typed("search müller -w csv --columns name,status", "Jürgen Müller,booked")
        for _, options in ipairs { "-w csv --columns name >", "--columns status >>" } do
            typed(("search müller %s '%s/fo und.csv'"):format(options, dir), function(screen)
                return screen:find "search.*@default>"
            end)
        end
        assert.equal("name\nJürgen Müller\nstatus\nbooked\n", (files.read(dir .. "/fo und.csv"):gsub("\r", "")))
    end)

    it("is told of the shell's syntax that would become a search word", function()
        typed("search müller | wc -l", "the console has no pipes")
        typed("search müller >found.txt", "`> FILE` must be the last two words")
        typed("search > found.txt müller", "`> FILE` must be the last two words")
    end)

    it("can search for those words in quotes, or in piped lines", function()
        typed("search müller '-w' csv '|' '>' found.txt", "(none)")
        local input = ("search müller -w csv\nsearch müller > %s/found.txt\n"):format(dir)
        local _, out = process.run({ cluster.usher, "console", c:addresses() }, { input = input })
        assert.equal("(none)\n(none)\n", out)
        assert.is_nil((uv.fs_stat(dir .. "/found.txt")))
    end)

    it("is told what a whole number in a filter has meant", function()
        assert.matches("note: --filter price>100 means 1.00 EUR", screen_of "orders --filter price>100", 1, true)
        typed("orders --filter price>100", "note: --filter price>100 means 1.00 EUR")
        assert.not_matches("note:", screen_of "orders --filter price>100.00 --filter balance>0")
        assert.equal("", (select(3, c:run("orders", "--filter", "price>100"))))
    end)

    it("sees the times of a day's list in the zone of that day", function()
        local day = os.date("!%Y-%m-%d", c:must(1, "ledger")[1].at // 1000 + 9 * 3600)
        for _, line in ipairs { "ledger --day %s", "orders --day %s", "ledger --filter at>=%s", "audit --day %s" } do
            assert.matches(day:gsub("%-", "%%-") .. "T[%d:]+%+09:00", screen_of(line:format(day)))
        end
        typed("ledger --day " .. day, "+09:00")
        assert.not_matches("+09:00", (select(2, c:run("ledger", "--day", day))), 1, true)
    end)

    it("sees when and how each payment was made, and its amount", function()
        assert.matches(" payment +%d[^ ]+ +cash +32%.50", screen_of "ledger")
    end)

    it("is not misled by a day without events or takings", function()
        assert.matches("^%(none%)", screen_of "agenda --day 2080-01-01")
        assert.not_matches("begins today", screen_of "takings --day yesterday")
    end)

    it("reads a long explanation of an option in its column", function()
        local first, second = screen_of "help ledger":match "\n(  %-%-day +string +)only this day[^\n]*\n( *)"
        assert.equal(#first, #second)
    end)

    describe("with events of different sizes", function()
        setup(function()
            for _, event in ipairs { { "small", "A 1-3", "A1..A2", "05T00:30" },
                { "big", "A 1-40", "A1..A7", "10T23:30" }, { "later", "A 1-2", "A1..A2", "11T00:30" } } do
                c:must(1, "add-event", event[1], event[2], "--currency", "EUR", "--attributes",
                    ('{"start":"2081-05-%s Asia/Tokyo"}'):format(event[4]))
                c:must(1, "book", event[1], "ann", event[3], "--set-price", "900", "--unpaid")
            end
            c:must(1, "block", "big", "A36..A40")
        end)

        local function example(pattern)
            local line = select(2, c:run("help", "filter")):gsub("%s+", " "):match(pattern)
            return split((line:gsub("2026%-05", "2081-05")))
        end

        local function csv_of(words)
            local status, out, err = c:run("-w", "csv", table.unpack(words))
            assert.equal(0, status, err)
            return (out:gsub("\r", ""))
        end

        it("finds the fullest of a week with the line in `help filter`", function()
            local words = example "`(events [^`]*%-%-limit 10)`"
            table.insert(words, "--columns=event,percent_sold")
            assert.equal("event,percent_sold\nsmall,66.6\nbig,20\n", csv_of(words))
        end)

        it("finds those that sell badly", function()
            assert.matches("\nbig [^\n]* 20\n%(1 row", screen_of "events --filter percent_sold<25")
            assert.matches("is not a number", (select(3, c:run("events", "--filter", "percent_sold<25%"))))
            assert.matches("no row has", (select(3, c:run("orders", "--filter", "percent_sold<25"))))
        end)

        it("finds the unpaid orders of the next days' events with the line in `help filter`", function()
            local words = example "`(sql [^`]*)`"
            words[2] = words[2]:gsub("'now'", "'2081-05-03'")
            assert.matches("^order_id,event,balance\n%w+,small,900\n$", csv_of(words))
        end)
    end)
end)
