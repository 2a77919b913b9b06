-- Labels: slow
--- Tests what keeps a large state manageable: the index of `forget`, the warnings of `doctor`, and SQL in scripts.
local cluster = require "spec.support.cluster"
local files = require "spec.support.files"
local json = require "cjson"
local process = require "spec.support.process"
local shim = require "spec.support.shim"

local POLICY = [[return policy { commands = {
    command { name = "contact", args = { { "order", "order" }, { "email", "string" } },
        run = function(tx, req) return tx:set_contact(req.order, { name = "Öla", email = req.email }) end },
    command { name = "put", kind = "transaction", access = "operator", summary = "Store data of a plugin and a ticket",
        args = { { "order", "order" }, { "text", "string" } }, run = function(tx, req)
            tx:set("\1plugin-data/notes/1", { req.text })
            tx:set_order_field(req.order, "ticket_answers", { { answers = { friend = req.text } } })
            return {}
        end } } }]]

describe("a node with many orders", function()
    local c
    local function script(text, ...)
        cluster.write(c.dir .. "/script.lua", 'local script = require "usher.script"\n' .. text)
        local _, out, err = c:run("run", "--yes", c.dir .. "/script.lua", ...)
        return out .. err
    end

    setup(function()
        c = shim.new { n = 1 }
        process.wait_for("all features are on", 30, function() return c:must(1, "status").feature_level >= 4 end)
        c:must(1, "deploy-policy", POLICY)
        c:must(1, "add-event", "1", '[{"row":"A","seats":20}]')
        assert.equal("", script [[local commands = {}
            for i = 0, 1999 do
                if i % 100 == 0 then assert(usher.add_event { "e" .. i // 100, '[{"row":"A","seats":100}]' }) end
                commands[i + 1] = { "book", "e" .. i // 100, "c" .. i, "A" .. i % 100 + 1, "--metadata",
                    { email = i .. "@example.org" } }
            end
            assert(#script.batch(commands) == 0)]])
    end)
    teardown(function() shim.close(c) end)

    it("erases an address without a scan of the orders", function()
        assert.equal(1, c:must(1, "forget", "--email", "777@example.org").orders)
        local _, log = c:run "log"
        assert.equal(1, select(2, log:gsub("erase%-step %-%-order", "")))
        assert.not_matches("%-%-after [123]:", log)
    end)

    it("finds every mention and spelling of an address", function()
        local function book(customer, seat, ...) return c:must(1, "book", "1", customer, seat, ...).order end
        book("Öla@bücher.example", "A1")
        book("b", "A2", "--metadata", [[{"notes":[{"text":"ask\n\u00d6LA\u0040xn--bcher-kva.example."}]}]])
        book("c", "A3", "--metadata", '{"öla@bücher。example":1}')
        c:must(1, "contact", book("d", "A4"), "o\u{308}la@BÜCHER.example")
        c:must(1, "put", book("e", "A5"), "<öla@bücher.example>")
        book("not-öla@bücher.example", "A6")
        c:must(1, "set", "list/öla@bücher.example", "1")
        c:must(1, "set", "other", '"öla@bücher.example"')
        assert.same({ orders = 5, values = 3, jobs = 0, waiting = 0 },
            c:must(1, "forget", "--email", "öla@bücher.example"))
        c:must(1, "set", "list/a!b@example.org", '{"customer":"a!b@example.org"}')
        assert.equal(1, c:must(1, "forget", "--email", "a!b@example.org").values)
        assert.matches("^BADARG", select(2, c:call(1, "erase-step", "[]", "--key", "016b65793a")))
    end)

    it("wants disk space for its state, and knows its memory", function()
        local function wait_for_check(name, status)
            process.wait_for(name .. " is " .. status, 60, function()
                for _, row in ipairs(c:must(1, "doctor")) do
                    if row.check == name then return row.status == status, json.encode(row) end
                end
            end)
        end
        c:faults(1, ("space %d /\n"):format(1e9 + c:must(1, "snapshot").counts.bytes))
        finally(function() c:faults(1) end)
        wait_for_check("disk", "warn")
        wait_for_check("memory", "ok")
        for _, case in ipairs { { 2e9, 0, "ok" }, { 2.1e9, 0, "warn" }, { 3.1e9, 0, "error" }, { 1.5e9, 0.25, "ok" },
            { 1.5e9, 1, "warn", "30" } } do
            local members, state, share, status, days = {}, table.unpack(case)
            for i, bytes in ipairs { 0, 6e9, 64e9 } do
                members[i] = { address = "node" .. i, vitals = { memory_bytes = bytes, free_bytes = 1e11 } }
            end
            local row = require("features.cluster.node.space_checks").memory { fresh = members,
                node = { counts = function() return { bytes = state } end,
                    recent_share = function() return share end } }
            assert.same({ status, "node2", days }, { row.status, row.text:match "node%d", row.text:match "(%d+) days" })
        end
    end)

    it("refuses a dry run and a deployment whose copy would not fit into memory", function()
        local pid = tostring(c.nodes[1].process.pid)
        local function limit(bytes)
            assert.equal(0, (process.run { "prlimit", "--pid", pid, "--data=" .. bytes .. ":" }))
        end
        local used = files.read("/proc/" .. pid .. "/status"):match "VmData:%s*(%d+)" * 1024
        limit(used + 40000000)
        finally(function() limit "unlimited" end)
        cluster.write(c.dir .. "/dry.lua", 'assert(usher.call("set", "tried", "1"))')
        cluster.write(c.dir .. "/policy.lua", POLICY .. "\n")
        local function errors_of(...) return (select(3, c:run(...))) end
        assert.matches("LIMIT .*needs %d+ MB of memory", errors_of("run", "--dry-run", c.dir .. "/dry.lua"))
        assert.matches("LIMIT nothing was deployed.*memory", errors_of("policy", "deploy", c.dir .. "/policy.lua"))
        assert.matches("^LIMIT nothing was deployed", select(2, c:call(1, "policy", "deploy", POLICY .. "\n")))
        assert.equal(0, (c:run("policy", "deploy", c.dir .. "/policy.lua", "--force", "--expect", "1")))
        limit "unlimited"
        assert.equal(0, (c:run("run", "--dry-run", c.dir .. "/dry.lua")))
    end)

    it("copies its store directly for a dry run if the log is long, unless memory is short", function()
        local pid = tostring(c.nodes[1].process.pid)
        local function limit(bytes)
            assert.equal(0, (process.run { "prlimit", "--pid", pid, "--data=" .. bytes .. ":" }))
        end
        for i = 1, 60 do c:must(1, "set", "long", json.encode(("x"):rep(30000) .. i)) end
        c:must(1, "set", "long", "60")
        cluster.write(c.dir .. "/dry.lua", 'assert(json.encode(assert(usher.call("get", "long"))):find "60")')
        limit(files.read("/proc/" .. pid .. "/status"):match "VmData:%s*(%d+)" * 1024 + 40000000)
        finally(function() limit "unlimited" end)
        assert.matches("LIMIT .*needs %d+ MB of memory", (select(3, c:run("run", "--dry-run", c.dir .. "/dry.lua"))))
        limit "unlimited"
        assert.equal(0, (c:run("run", "--dry-run", c.dir .. "/dry.lua")))
    end)

    it("gives a script each order once", function()
        assert.equal("2000\t1150\n", script [[local function count(limit)
                local seen, n = {}, 0
                for order in usher.each("orders", { limit = limit }) do
                    assert(not seen[order.id])
                    seen[order.id], n = true, n + (order.seats[1].event:find "^e" and 1 or 0)
                end
                return n
            end
            print(count(), count(1150))]])
    end)

    it("keeps a console's copy for SQL until a line writes, or asks for a new one", function()
        local query, words = [[sql "SELECT 'n=' || count(*) AS n FROM events WHERE event = 'new'"]], {}
        for _, line in ipairs { query, "event 1", query, 'add-event new "A 1-2"', query, query .. " --fresh", query } do
            table.move({ "-c", line }, 1, 2, #words + 1, words)
        end
        local status, out, notes = c:run("console", table.unpack(words))
        assert.equal(0, status, notes)
        assert.matches("n=0.*n=0.*n=1.*n=1.*n=1", out)
        assert.equal(2, select(2, notes:gsub("made %d+ %a+ ago", "")))
    end)

    it("answers a script's queries, also in a dry run and in the console", function()
        assert.equal("12@example.org\ttext\tnil\n", script [[local row = script.sql { "-- Who?\n"
            .. "SELECT ? || '@example.org' AS a, typeof(?) AS b, NULL AS c FROM contacts WHERE customer = ?",
            12, "7", "c12", contacts = true }[1]
            print(row.a, row.b, row.c)]])
        assert.matches("12@example", (select(2, c:run("run", "--dry-run", c.dir .. "/script.lua"))))
        assert.matches("12@example", (select(2, process.run({ cluster.usher, "console", "--at", c:addresses() },
            { input = ("run %s/script.lua\n"):format(c.dir) }))))
        -- Together, these answers exceed what a connection may have pending.
        assert.equal("", script [[for _ = 1, 12 do script.sql "SELECT hex(zeroblob(250000))" end]])
    end)

    it("lets a script query only the files that it was given", function()
        local file, text = c.dir .. "/sales.db", [[for _, query in ipairs {
                { "SELECT count(*) AS n FROM tickets WHERE event = 'e1'", from = %q }, "ATTACH ':memory:' AS other",
                "SELECT nothing", { "SELECT ?", true }, { "SELECT 1", form = "" }, "SELECT hex(zeroblob(4300000))" } do
            local ok, result = pcall(script.sql, query)
            print(ok and result[1].n or result.code)
        end]]
        assert.equal(0, (c:run("export", file)))
        assert.equal("100\n" .. ("BADARG\n"):rep(4) .. "TOOBIG\n", script(text:format(file), file))
        assert.matches("^NOPERM", script(text:format(file)))
    end)
end)
