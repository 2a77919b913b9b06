-- Labels: slow
--- Work that takes several requests is one command for the user, also across a failover.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"

local ORDERS, SEATS, PRICE = 600, 10, 100
local DATES, EVENTS = 20, 20000
-- The hooks make the orders too costly for one transaction.
local POLICY = [[return policy { price = function() return 100 end,
    hooks = { cancel = function() for _ = 1, 20000 do end end,
        reseat = function(tx) for _ = 1, tx:get "slow" and 500000 or 0 do end end },
    commands = { command { name = "add-closed", args = { { "from", "int" } }, run = function(tx, req)
        for i = req.from, req.from + 999 do -- As `restore --closed` leaves them.
            tx:event_put { id = "e" .. i, chart = "tiny", open = false }
            tx:set(require("features.backups.restored").CLOSED .. "e" .. i, true)
        end
        return {}
    end } } }]]

describe("a large event", function()
    local c, killed

    local function output(...)
        local status, out, err = c:run(...)
        assert.equal(0, status, err)
        return out, err
    end
    local function response(...) return json.decode((output("-w", "json", ...))) end
    local function booked() return c:must(c:leader(), "event", "final").counts.booked end

    setup(function()
        c = cluster.new()
        local rows, client = {}, c:connect(c:leader())
        for i = 1, ORDERS do rows[i] = { row = "R" .. i .. "X", seats = SEATS } end
        c:must(1, "deploy-policy", POLICY)
        c:must(1, "add-event", "final", json.encode(rows), "--currency", "EUR")
        for i = 1, ORDERS do client:send("book", "final", "fan", ("R%dX1..R%dX10"):format(i, i), "--method", "card") end
        for _ = 1, ORDERS do assert(client:receive()) end
        c:catch_up()
    end)
    teardown(function() c:close() end)

    it("has a journal whose parts make the same file as one response", function()
        local whole = c:must(1, "journal", "--csv")
        assert.equal(whole, (output("journal", "--csv")))
        assert.equal(whole, response("journal", "--csv"))
        assert.equal(whole, table.concat(response "journal-csv".lines))
        local first = c:must(1, "journal-csv")
        assert.equal(ORDERS * (SEATS + 1), first.total)
        c:must(1, "add-event", "later", "final")
        c:must(1, "book", "later", "ann", "R1X1")
        local second = c:must(2, "journal-csv", "--after", first.after)
        assert.equal(whole, table.concat(first.lines) .. table.concat(second.lines))
        local from_newer_node = first.after:gsub("^(%d+%.%d+%.%d+%.)", "%19")
        assert.matches("^NOTREADY", select(2, c:call(2, "journal-csv", "--after", from_newer_node)))
        for _, cursor in ipairs { "", "x", "1.2", "1.1.99999999.1.0.1" } do
            assert.matches("^BADARG", select(2, c:call(1, "journal-csv", "--after", cursor)))
        end
    end)

    it("shows the newest orders of its buyer", function()
        local newest = c:must(1, "book", "later", "fan", "R1X2").order
        local person = c:must(1, "customer", newest)
        assert.same({ newest, 200, true }, { person.orders[1].order, #person.orders, person.more })
    end)

    it("has one preview of its removal", function()
        local preview = response("remove-event", "final", "--cancel-orders", "--dry-run")
        assert.same({ ORDERS, ORDERS * SEATS * PRICE }, { preview.cancelled, preview.preview.refund })
        assert.equal(ORDERS * SEATS, booked())
    end)

    for way, run in pairs {
        ["a shell"] = response,
        ["the console"] = function(...) return response("console", "-c", table.concat({ ... }, " ")) end,
        ["Lua"] = function(name, id, option)
            return response("console", "-c", ("usher[%q] { %q, %s }"):format(name, id,
                option and "cancel_orders = true" or ""))
        end,
    } do
        it("is removed and restored with one command each in " .. way, function()
            local removal = run("remove-event", "final", "--cancel-orders", "--yes")
            assert.same({ true, ORDERS, -ORDERS * SEATS * PRICE },
                { removal.removed, removal.cancelled, removal.settlement.sold, removal.next })
            local undo = run("restore-event", "final")
            assert.same({ true, ORDERS, {} }, { undo.restored, undo.orders, undo.failed, undo.next })
            assert.equal(ORDERS * SEATS, booked())
        end)
    end

    it("is removed by a new leader if the response to a step was lost, and only once", function()
        local words = { "remove-event", "final", "--cancel-orders", "--request", "first" }
        assert.is_false(c:must(1, table.unpack(words)).removed)
        killed = c:leader()
        c:kill(killed)
        c:leader()
        output(table.unpack(words))
        assert.matches("^NOTFOUND", select(2, c:call(c:leader(), "event", "final")))
        assert.equal(ORDERS, response("restore-event", "final").orders)
        output(table.unpack(words))
        assert.equal(ORDERS * SEATS, booked())
    end)

    it("is called off by the new leader if the node that began it dies", function()
        c:start(killed)
        assert.is_false(c:must(c:leader(), "cancel-orders", "final").done)
        c:kill(c:leader())
        process.wait_for("all orders are cancelled", 60, function() return booked() == 0 end)
        assert.equal(ORDERS, response("uncancel-event", "final").orders)
    end)

    it("loses a broken seat at all dates of its run with one command", function()
        local leader, days = c:leader(), {}
        for i = 1, DATES do days[i] = ("2099-03-%02dT19:30"):format(i) end
        c:must(leader, "add-chart", "studio", "A 1-4")
        c:must(leader, "set-price-list", "run", '{"currency":"EUR","prices":{"default":"9"}}')
        c:must(leader, "add-production", "run", "--title", "Run", "--chart", "studio", "--zone", "UTC")
        c:must(leader, "add-dates", "run", table.unpack(days))
        c:must(leader, "set-production", "run", "--status", "published")
        for i = 1, DATES do c:must(leader, "book", "run-" .. i, "ann", "A1", "--method", "card") end
        c:must(leader, "set", "slow", "1")
        assert.truthy(c:must(leader, "withdraw-seat", "run-1", "A1", "--dry-run").after)
        local whole = response("withdraw-seat", "run-1", "A1")
        assert.same({ DATES, DATES }, { whole.dates, #whole.holders, whole.after })
        for i = 1, DATES do assert.equal("blocked", c:must(leader, "seats", "run-" .. i).taken.A1) end
    end)

    it("is reopened with thousands of others by one command", function()
        local leader = c:leader()
        c:must(leader, "add-chart", "tiny", "A 1-2")
        for from = 1, EVENTS, 1000 do c:must(leader, "add-closed", tostring(from)) end
        assert.truthy(c:must(leader, "reopen-sales", "--dry-run").next)
        local whole = response "reopen-sales"
        assert.same({ EVENTS }, { whole.opened, whole.next })
        assert.equal("open", c:must(leader, "event", "e9999").status)
    end)

    it("is found among them at the console, although the first pages are empty", function()
        assert.same({}, c:must(c:leader(), "agenda", "--title", "e1500").events)
        assert.equal("e1500", response("console", "-c", "agenda --title e1500").events[1].event)
    end)
end)
