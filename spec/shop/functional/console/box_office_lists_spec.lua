-- Labels: slow
--- The lists of a box office at 80 columns, on a machine whose time zone is not the venue's.
local cluster = require "spec.support.cluster"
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

    local function screen_of(line)
        local argv = { cluster.usher }
        for word in line:gmatch "%S+" do table.insert(argv, word) end
        if t then t:close() end
        t = terminal.start(argv, { dir = dir, width = 80, height = 60,
            env = { USHER_ADDR = c:addresses(), XDG_STATE_HOME = dir, PAGER = "" } })
        t:wait "[ended 0]"
        return t:screen()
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
            { "book", "late-1", "a b", "A2" } } do
            assert.matches("1 to 128 printable bytes without spaces", (select(3, c:run(table.unpack(words)))), 1, true)
        end
    end)
end)
