--- Dry runs, modules, declared arguments, batches, and the shipped scripts that read CSV files.
local cluster = require "spec.support.cluster"
local shared = require "spec.functional.scripts.admin_scripts_setup"

local file, succeeds, dry_run = shared.file, shared.succeeds, shared.dry_run

describe("an admin script", function()
    local c

    setup(function() c = shared.open() end)
    teardown(shared.close)

    local function fails_with(text, ...)
        local status, out, err = c:run("run", "--yes", ...)
        assert.not_equal(0, status, out)
        assert.truthy((out .. err):find(text, 1, true), out .. err)
    end

    local function booked(event) return c:json(1, "event", event).counts.booked end

    it("lists in a dry run exactly the 1,000 cancellations that it then makes", function()
        c:must(1, "add-event", "full", "hall")
        local fill = file("fill.lua", [[local commands = {}
            for i = 1, 500 do commands[i] = { "book", "full", arg[1] .. i, arg[1] .. i } end
            assert(#require("usher.script").batch(commands) == 0)]])
        succeeds(fill, "A")
        c:must(1, "snapshot") -- The copy must combine the snapshot with the log.
        succeeds(fill, "B")
        local cancel = file("cancel.lua", [[local commands = {}
            for order in usher.each("orders", { event = "full", status = "booked" }) do
                commands[#commands + 1] = { "cancel", order.order }
            end
            assert(#require("usher.script").batch(commands) == 0)
            assert(usher.event("full").counts.booked == 0)]])
        local before = c:must(1, "orders", "--event", "full", "--limit", "1000")
        local listed = dry_run(cancel)
        assert.same(before, c:must(1, "orders", "--event", "full", "--limit", "1000"))
        assert.equal(1000, booked "full")

        succeeds(cancel)
        local done = {}
        for _, order in ipairs(c:json(1, "orders", "--event", "full", "--status", "cancelled", "--limit", "1000")) do
            done[#done + 1] = order.order and { action = "write", command = "cancel " .. order.order,
                changes = ("full:%s booked -> free"):format(order.seats[1].seat) }
        end
        assert.equal(1000, #done)
        assert.same(done, listed)
    end)

    it("tries the writes of a batch together, and lists each with its own jobs", function()
        c:must(1, "add-event", "tried", "hall")
        c:must(1, "enqueue", "old")
        local rows = dry_run(file("tried.lua", [[local booked = {}
            local failures = require("usher.script").batch({ { "book", "tried", "ann", "A1" },
                { "book", "tried", "bob", "A2" }, { "book", "tried", "cy", "A1" }, { "enqueue", "old" },
                { "enqueue", "new" }, { "set", "k", 1 } }, function(position)
                    booked[position] = usher.event("tried").counts.booked
                end)
            assert(#failures == 1 and failures[1].position == 3 and failures[1].code == "TAKEN")
            assert(booked[1] == 2)]]))
        local texts = {}
        for i, row in ipairs(rows) do texts[i] = ("%s %s: %s"):format(row.action, row.command, row.jobs) end
        assert.same({ "write book tried ann A1: nil", "write book tried bob A2: nil", "reject book tried cy A1: nil",
            "write enqueue old: 1 policy/old", "write enqueue new: 1 policy/new", "write set k 1: nil" }, texts)
    end)

    it("ends the dry run of a batch at its limit", function()
        local status, out, err = c:run("run", "--dry-run", file("limited.lua", [[local script = require "usher.script"
            script.limit { writes = 1 }
            assert(#script.batch { { "set", "first", 1 }, { "set", "second", 1 }, { "cancel", "none" } } == 0)]]))
        assert.not_equal(0, status)
        assert.matches("LIMIT it would stop: the next `set`", err)
        assert.same({ "set first" }, { out:match "set first", out:match "second", out:match "cancel" })
    end)

    it("skips http, mail, append and node commands in a dry run", function()
        local url = "http://localhost:" .. cluster.free_port() .. "/sales"
        local rows = dry_run(file("effects.lua", [[assert(require("usher.script").dry_run)
            assert(http { url = arg[1], body = "x" }.status == 200)
            assert(mail { to = "ann@example.org", subject = "Hi", text = "Hi" })
            assert(append("out.txt", "two words"))
            assert(usher.snapshot().dry_run and usher.call("usher:drain").dry_run)
            assert(not usher.status().dry_run)]]), url)
        local commands = {}
        for i, row in ipairs(rows) do commands[i] = row.action .. " " .. row.command end
        assert.same({ "skip http POST " .. url, "skip mail ann@example.org", "skip append out.txt 'two words'",
            "skip snapshot", "skip usher:drain" }, commands)
    end)

    it("gets the rejections and the repeated results of a real run in a dry run", function()
        c:must(1, "add-event", "again", "hall")
        local script = file("again.lua", [[local first = assert(usher.call("best", "again", "ann", 2, "--request", "x"))
            assert(usher.call("best", "again", "ann", 2, "--request", "x").order == first.order)
            assert(select(3, usher.book("again", "bob", first.seats[1].seat)) == "TAKEN")]])
        local rows = dry_run(script)
        assert.same({ 2, "write", "reject" }, { #rows, rows[1].action, rows[2].action })
        succeeds(script)
    end)

    it("is blamed by its own line for an error in a library", function()
        fails_with("misuse.lua:2: ", file("misuse.lua", 'print()\nusher.hold { ttl = { print } }'))
    end)

    it("requires its neighbors, and has no new globals", function()
        file("first.lua", 'loads = loads + 1 return require "second" + #usher.charts()')
        file("second.lua", "return 41")
        file("broken.lua", "\nerror 'on purpose'")
        assert.truthy(succeeds(file("main.lua", [[for name in ("script progress batch"):gmatch "%a+" do
                assert(not pcall(function() return _ENV[name] end))
            end
            loads = 0
            print(require "first" > 41, require "first" > 41, loads)]])):find "^true\ttrue\t1\n$")
        fails_with("broken.lua:2: on purpose", file("uses.lua", 'require "broken"'))
        fails_with("lacks.lua:1:", file("lacks.lua", 'local x = require "absent"'))
    end)

    it("declares its arguments", function()
        local script = file("args.lua", [[local request = require("usher.script").arguments { summary = "Counts.",
            args = { { "event", "string" } },
            options = { { "max-rows", "int", default = 3, help = "the limit" }, { "all", "bool" } } }
            print(request.event, request.max_rows, request.all)]])
        assert.equal("1\t3\tnil\n", (succeeds(script, "1")))
        assert.equal("1\t7\ttrue\n", (succeeds(script, "--max-rows=7", "1", "--all")))
        assert.truthy(succeeds(script, "--help"):find "EVENT %[%-%-max%-rows MAX%-ROWS%] %[%-%-all%]\nCounts")
        fails_with("EVENT is missing", script)
        fails_with("whole number", script, "1", "--max-rows", "x")
        fails_with("too many", script, "1", "2")
        fails_with("no option", script, "1", "--dryrun")
    end)

    it("runs a batch in order, reports its failures and shows progress", function()
        c:must(1, "add-event", "batch", "hall")
        local out, err = succeeds(file("batch.lua", [[local script = require "usher.script"
            local failures = script.batch({ { "book", "batch", "ann", "A1" }, { "book", "batch", "bob", "A1" },
                { "event", "batch" }, { "book", "batch", "bob", "A2" } }, function(position, response)
                    if position == 3 then print(response.counts.booked) end
                    script.progress(position, 4, "steps")
                end)
            print(#failures, failures[1].position, failures[1].code)]]))
        assert.equal("1\n1\t2\tTAKEN\n", out)
        assert.truthy(err:find "%[#+%] 4/4 steps\n1 write was rejected", err)
    end)

    it("reads dates as spreadsheets write them, and never guesses the order of day and month", function()
        local function create(rows, ...)
            return "lua/scripts/create-season.lua", "@" .. file("dates.csv", rows), "--chart=hall", ...
        end
        local rows = "event,start\nd1,2087/5/1 9:05\nd2,5.1.2087 19:30\0\nd3,5/1/2087 7:30 PM\nd4,5/1/2087 12:10 AM\n"
        fails_with("data row 3", create(rows))
        fails_with("header row", create "")
        succeeds(create(rows, "--date-order=mdy"))
        succeeds(create "event,start\nd5,1.5.2087 8:00\n")
        for event, start in pairs { d1 = "09:05", d2 = "19:30", d3 = "19:30", d4 = "00:10", d5 = "08:00" } do
            assert.equal("2087-05-01 " .. start, c:json(1, "event", event).attributes.start)
        end
    end)

    it("creates a season", function()
        local season = "@" .. file("season.csv", "Spring season\n\nEvent;Title;Start\ns1;Tosca;2087-05-01 19:30\n;;\n")
        local function create(csv) return "lua/scripts/create-season.lua", csv, "--chart=hall", "--currency=EUR" end
        fails_with("data row 2", create("@" .. file("bad.csv", "event,start\ns1,2087-05-01 19:30\ns2,soon\n")))
        assert.equal("events created: 1, already there: 0\n", (succeeds(create(season))))
        assert.equal("events created: 0, already there: 1\n", (succeeds(create(season))))
        assert.equal("Tosca", c:json(1, "event", "s1").attributes.title)
    end)
end)
