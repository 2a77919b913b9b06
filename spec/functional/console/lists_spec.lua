-- Labels: slow
--- Lists in a real terminal and in a pipe: their main columns, --columns, `expand` and the pager.
local cluster = require "spec.support.cluster"
local shared = require "spec.functional.console.scratch_setup"
local terminal = require "spec.support.terminal"

local must = shared.must

local TITLE = "真夏の夜の夢: A Midsummer Night's Dream"
local SCREENS = {
    [44] = [[
event  title               starts_at
gala
dream  真夏の夜の夢: A M…  2080-06-21T19:30Z
]],
    [80] = [[
event  title              starts_at          status  free  held  booked  blocked
gala                                         open    33    0     3       0
dream  真夏の夜の夢: A …  2080-06-21T19:30Z  open    36    0     0       0
]],
    [200] = [[
event  title                                    starts_at          status  free  held  booked  blocked  chart
gala                                                               open    33    0     3       0        hall
dream  真夏の夜の夢: A Midsummer Night's Dream  2080-06-21T19:30Z  open    36    0     0       0        hall
]],
}
local FOOTERS = {
    [44] = "(2 rows, without status, free, held, booked,\nblocked, chart; `--columns all` shows all\nfields)",
    [80] = "(2 rows, without chart; `--columns all` shows all fields)",
    [200] = "(2 rows; `--columns all` shows all fields)",
}

describe("a list", function()
    local c, dir, t
    setup(function()
        dir, c = shared.open()
        must("add-event", "dream", "hall", "--attributes",
            ('{"title":"%s","start":"2080-06-21T19:30Z","genre":"comedy"}'):format(TITLE))
    end)
    teardown(shared.close)
    after_each(function() t = t and t:close() end)

    local function open(word, width, pager, path)
        t = terminal.start({ shared.usher, word }, { dir = dir, width = width,
            env = { USHER_ADDR = c:addresses(), XDG_STATE_HOME = dir, PAGER = pager, PATH = path } })
        return t:wait(word == "console" and "@default>" or "[ended")
    end

    for width, screen in pairs(SCREENS) do
        it(("has one line for each row at %d columns"):format(width), function()
            assert.equal(screen .. FOOTERS[width] .. "\n[ended 0]\n", open("events", width))
        end)
    end

    it("expands a row, and completes and remembers --columns in the console", function()
        open("console", 200)
        t:line "events"
        t:wait(SCREENS[200] .. "(2 rows; `expand` shows all fields; in Lua: counts.free, attributes.title)")
        t:line "expand dream"
        shared.has(t:wait "counts ", "expand dream\nevent       dream\n", "genre=comedy")
        t:type "events --col\tev\t,gen\t\r"
        t:wait "\nevent  genre\ngala\ndream  comedy\n"
        t:line("save " .. dir .. "/saved.lua")
        t:line "exit"
        t:wait "[ended 0]"
        shared.has(shared.read(dir .. "/usher/history"), "events --columns event,genre")
        must("run", "saved.lua")
    end)

    it("is whole in a pipe, and has the chosen columns in every format", function()
        shared.has(must "events", "attributes", "title=" .. TITLE)
        assert.equal("genre,free\n,33\ncomedy,36\n", must("events", "--columns", "genre,free", "-w", "csv"))
        assert.equal('{"counts.booked":3,"event":"gala"}\n',
            must("console", "-w", "json", "-c", "event --columns=counts.booked,event gala"))
        assert.matches("no row has `gnre`.* genre ", (select(2, shared.run { "events", "--columns", "event,gnre" })))
        assert.equal(2, select(3, shared.run { "book", "gala", "ann", "A1", "--columns" }))
    end)

    it("takes the format for one line of the console", function()
        assert.equal("id\ngala\ndream\nseats[1].seat\nC1\nC3\n", must("console", "-c", "events --columns id",
            "-c", "events -w csv --columns id,free > f", "-c", "orders --columns seats[1].seat"))
        assert.equal("id,free\ngala,33\ndream,36\n", shared.read(dir .. "/f"))
        assert.matches("status +open", must("console", "-c", "events -w csv", "-c", "event gala"))
    end)

    it("leaves --columns to a command that has it", function()
        shared.deploy [[return policy { commands = { command { name = "layout", read = "local",
            options = { { "columns", "string" } }, run = function(_, req) return { got = req.columns } end } } }]]
        assert.matches("got +a,b", must("layout", "--columns", "a,b"))
        assert.matches("got +a,b", must("console", "-c", "layout --columns a,b"))
    end)

    it("goes to $PAGER only if it is long, and survives a pager that stops reading", function()
        open("console", 80, "sed s/^/paged:/\\;q")
        t:line "('line\\n'):rep(40000)"
        t:wait "\npaged:line\n"
        t:line "events"
        t:wait("\n" .. SCREENS[80])
    end)

    it("goes to `less` without a usable $PAGER, or else to `more`, or else to the screen", function()
        local bin = dir .. "/bin"
        assert(os.execute(("mkdir '%s' && ln -s \"$(command -v cat)\" '%s'"):format(bin, bin)))
        local function shows(expected, pager)
            open("console", 80, pager, bin)
            t:line "('line\\n'):rep(99) .. 'last'"
            t:wait(expected)
            t = t:close()
        end
        shows "\nlast\n"
        for _, name in ipairs { "more", "less" } do
            cluster.write(bin .. "/" .. name, "#!/bin/sh\necho this is " .. name)
            assert(os.execute(("chmod +x '%s/%s'"):format(bin, name)))
            shows("this is " .. name)
        end
        shows("this is less", "no-such-pager")
    end)

    it("tells `less` that the text is UTF-8, and has colors if NO_COLOR is empty", function()
        t = terminal.start({ shared.usher, "console" }, { dir = dir, env = { USHER_ADDR = c:addresses(),
            XDG_STATE_HOME = dir, NO_COLOR = "", LESSCHARSET = "", PAGER = "echo in $LESSCHARSET" } })
        t:wait "@default>"
        t:line "events"
        t:wait "shows all fields"
        shared.has(t:screen(false, true), "\27[2m(")
        t:line "('line\\n'):rep(99)"
        t:wait "in utf-8"
    end)

    it("keeps every column that a query or --columns names", function()
        open("console", 44)
        t:line "sql \"select order_id, '2080-06-21 19:30:00' as at, status, null as nix, 7 as due from orders limit 1\""
        shared.has(t:wait("\ndue       7\n", 60), "\nat        2080-06-21 19:30:00\n", "\nnix\n")
        t:line "orders --columns customer,expires_at"
        t:wait "\ncustomer     expires_at\n"
    end)

    it("names the nodes as the prompt does, only at a terminal", function()
        assert.matches("  node0  voter", open("nodes", 80))
        t:close()
        open("console", 80)
        t:line "nodes"
        t:wait "  node0  voter"
        for _, format in ipairs { "table", "json", "csv" } do shared.lacks(must("nodes", "-w", format), "name") end
    end)

    it("explains the question marks in a run's arguments", function()
        cluster.write(dir .. "/note.lua", "assert(usher.set('note', arg[1]))")
        must("run", "--yes", "note.lua", "maria")
        shared.has(open("runs", 80), "note.lua ?", "left out for privacy")
        shared.lacks(must "runs", "privacy")
    end)

    it("has decimal amounts at a terminal, and minor units in a pipe", function()
        shared.deploy [[return policy { price = function() return 60000 end }]]
        must("add-event", "dear", "hall", "--currency", "EUR")
        must("book", "dear", "zoe", "A1")
        assert.matches("zoe +A1 +600.00 +EUR\n", open("orders", 200))
        t:close()
        open("console", 200)
        t:line "hold dear max A2"
        shared.lacks(t:wait "\nprice       600.00\n", "60000", "paid")
        t:line "orders --customer zoe --columns price,paid"
        t:wait "\n600.00  600.00\n"
        shared.has(must "orders", "60000")
    end)
end)
