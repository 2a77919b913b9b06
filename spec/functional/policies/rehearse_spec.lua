-- Labels: slow
-- Tests `policy rehearse`, which replays real requests under a candidate policy. Accepted requests come from the log,
-- and rejected ones from a file on each node. Each request is replayed against the state that it originally saw. A
-- request whose state cannot be rebuilt is counted, not guessed.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"

local function policy(most, price)
    return ([[local rules = require "usher.rules"
        return policy { rules = { rules.max_per_customer(%d) }, price = rules.price_zones { default = %d } }]])
        :format(most, price)
end

describe("policy rehearse", function()
    local c, first, second

    setup(function()
        c = cluster.new()
        c:must(1, "policy", "deploy", policy(2, 500))
        c:must(1, "add-event", "1", '[{"row":"A","seats":10},{"row":"B","seats":10}]')
    end)
    teardown(function() c:close() end)

    local function rehearse(i, ...)
        c:catch_up() -- A node replays only the entries that it knows to be committed.
        return c:must(i, "policy", "rehearse", ...)
    end

    -- Sends a request that the leader rejects, and returns the leader's number. The request has no ID, so it is
    -- recorded only in that node's file.
    local function refused(...)
        local leader = c:leader()
        local reply, why = c:call(leader, ...)
        assert.is_nil(reply)
        assert.truthy(why:find("^LIMIT"), why)
        return leader
    end

    it("reports what would now be accepted, rejected or priced differently", function()
        c:must(1, "book", "1", "ann", "A1", "A2")
        first = refused("book", "1", "bob", "A3", "A4", "A5")
        c:must(1, "book", "1", "cid", "B1")
        local report = rehearse(2, policy(3, 700))
        assert.same({ count = 1, seats = 3, money = 2100 }, report.granted_now)
        assert.same({ count = 2, seats = 3, money = 600 }, report.other_price)
        assert.same({ count = 0, seats = 0, money = 0 }, report.refused_now)
        report = rehearse(3, policy(1, 500))
        assert.same({ count = 1, seats = 2, money = 1000 }, report.refused_now)
        assert.same({ count = 0, seats = 0, money = 0 }, report.granted_now)
        assert.equal("max_per_customer", report.rules[1].rule)
        assert.equal(0, report.not_rebuilt)
        local cheaper = [[hooks = { take = function(tx, order) tx:amend(order, { price = order.price - 100 }) end } }]]
        report = rehearse(2, (policy(2, 500):gsub("}%s*$", ", " .. cheaper)))
        assert.same({ count = 2, seats = 3, money = -200 }, report.other_price)
        local none, why = c:call(1, "policy", "rehearse", "1", "--last", "0")
        assert.is_nil(none)
        assert.truthy(why:find("^BADARG"), why)
        for _, since in ipairs { "5m", "1h", "2026-01-01", "2026-01-01T10:00", "2026-01-01 10:00:30Z", "1000" } do
            assert.equal(report.requests, rehearse(1, policy(2, 500), "--since", since).requests, since)
        end
        process.wait_for("a second passes without requests", 30, function()
            return rehearse(1, policy(2, 500), "--since", "1s").requests == 0
        end)
        assert.equal(0, rehearse(1, policy(2, 500), "--since", "2096-02-29").requests)
        for _, since in ipairs { "5x", "2026-13-01", "2026-02-30", "2026-01-01T25:00", "soon", "-5m", "" } do
            none, why = c:call(1, "policy", "rehearse", "1", "--since", since)
            assert.is_nil(none)
            assert.truthy(why:find("^BADARG %-%-since"), why)
        end
        local _, out = c:run("policy", "rehearse", "1")
        assert.truthy(out:find("from_time%s+%d%d%d%d%-%d%d%-%d%dT%d%d:%d%d"), out)
        local same = rehearse(1, "1") -- Version 1 is the active one.
        assert.equal(same.requests, same.same)
    end)

    it("replays each request against the state it originally saw, not the current one", function()
        -- Cid has one seat and requests two more. The replay must count three seats, even though the first booking is
        -- later cancelled.
        refused("book", "1", "cid", "B2", "B3")
        local order = c:must(1, "orders", "--customer", "cid", "--linearizable")[1].order
        c:must(1, "cancel", order)
        local report = rehearse(1, policy(2, 500), "--last", "2")
        assert.same({ 1, 1, 1 }, { report.requests, report.same, report.unaffected })
        assert.equal(1, rehearse(1, policy(3, 500), "--last", "2").granted_now.count)
    end)

    it("collects rejected requests from all nodes, and reports a node that does not respond", function()
        second = first % 3 + 1
        c:must(1, "transfer-leader", c.nodes[second].address)
        c:ready()
        process.wait_for("leadership is transferred", 20, function() return c:leader() == second end)
        assert.equal(second, refused("book", "1", "dan", "B5", "B6", "B7"))
        local asked = second % 3 + 1
        local report = rehearse(asked, policy(3, 500))
        assert.same({ 3, 0 }, { report.granted_now.count, report.nodes_missing })
        c:kill(first)
        report = process.wait_for("the remaining nodes respond", 30, function()
            return c:json(asked, "policy", "rehearse", policy(3, 500))
        end)
        assert.same({ 1, 1 }, { report.granted_now.count, report.nodes_missing })
        c:start(first)
        c:ready()
    end)

    it("still covers the same requests after backups", function()
        local before = process.wait_for("all nodes respond", 30, function()
            local one = rehearse(1, policy(3, 500)) -- The restarted node may not be reachable yet.
            return one.nodes_missing == 0 and one
        end)
        c:must(1, "backup", "first")
        c:must(1, "book", "1", "eve", "B9")
        c:must(1, "backup", "second")
        local report = rehearse(1, policy(3, 500))
        assert.same({ before.requests + 1, before.from_index, 0 },
            { report.requests, report.from_index, report.not_rebuilt })
    end)

    it("counts a request as rejected if the candidate policy lacks its command", function()
        local gift = [[return policy { commands = { command { name = "gift",
            args = { { "event", "event" }, { "seats", "seat", many = true } },
            run = function(tx, req) return tx:book { customer = "gift", seats = req.seats } end } } }]]
        c:must(1, "policy", "deploy", gift, "--force")
        process.wait_for("the command is available", 30, function() return c:json(1, "gift", "1", "A8", "A9") end)
        local report = rehearse(1, policy(3, 500), "--last", "1")
        assert.same({ count = 1, seats = 2, money = 0 }, report.refused_now)
        assert.same({ "NOTFOUND", 1, 0 }, { report.rules[1].rule, report.requests, report.same })
        assert.equal(1, rehearse(1, gift, "--last", "1").same) -- A command's help group does not affect its outcome.
    end)

    it("counts only the added seats for a move, and the whole order for a confirm", function()
        local prices = [[local rules = require "usher.rules"
            return policy { price = rules.price_zones { default = %d, gold = 3000 }, rules = {
                rule { name = "no", on = { %s }, check = function() return false end } } }]]
        c:must(1, "policy", "deploy", prices:format(1000, '"extend"'))
        c:must(1, "add-event", "2", '[{"row":"A","seats":9},{"row":"B","seats":3,"category":"gold"}]')
        local ann = c:must(1, "book", "2", "ann", "A1..A4").order
        local bob = c:must(1, "hold", "2", "bob", "B1", "B2").order
        c:must(1, "confirm", bob)
        c:must(1, "move", ann, "A1", "A5")
        c:must(1, "swap", ann, "A5", bob, "B1")
        local function counted(default, verb) return rehearse(1, prices:format(default, verb), "--last", "3") end
        assert.same({ count = 1, seats = 2, money = 6000 }, counted(1000, '"confirm"').refused_now)
        assert.same({ count = 2, seats = 0, money = 0 }, counted(1000, '"reseat"').refused_now)
        c:must(1, "move", bob, "B2", "A6") -- A move to an equal seat would keep its price.
        assert.same({ count = 1, seats = 0, money = 100 }, counted(1100, '"extend"').other_price)
    end)

    it("reports latency before and during the rehearsal, and writes no log entry", function()
        local index = c:must(1, "status").last
        local serving = rehearse(1, policy(3, 500)).serving
        assert.truthy(serving.before.probes > 0 and serving.during.probes > 0)
        assert.truthy(serving.during.p99_us >= serving.during.p50_us)
        assert.equal(index, c:must(1, "status").last)
    end)
end)
