-- Labels: live
--- During an upgrade, a script without a declaration keeps its bounds, whichever of client and node is the newer.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"
local previous = require("spec.support.released").previous

local CREDIT = [[#!/usr/bin/env usher
for order in usher.each("orders", { event = "1" }) do
    assert(order.customer == "ann" or usher.get "ready", "down")
    assert(usher.goodwill { order.id, 500, reason = "late" })
end]]

describe("a script without a declaration", function()
    local c, path
    local function start(program)
        c = cluster.new { n = 1, program = program }
        path = c.dir .. "/credit.lua"
        cluster.write(path, CREDIT)
        c:must(1, "add-event", "1", "A 1-4", "--currency", "EUR")
        for i, name in ipairs { "ann", "bob" } do c:must(1, "book", "1", name, "A" .. i, "--set-price", "4000") end
    end
    after_each(function() c:close() end)

    local function run(client, expected, ...)
        local status, _, err = process.run({ client, "run", ... }, { env = { USHER_ADDR = c:addresses() } })
        assert.equal(expected, status, err)
        return err
    end
    local function prices()
        local orders = c:must(1, "orders", "--event", "1", "--linearizable")
        return { orders[1].price, orders[2].price }
    end

    it("is bounded on a node of the previous release", function()
        start(previous.program)
        assert.matches("no terminal", run(cluster.usher, 1, path))
        assert.matches("no terminal", run(cluster.usher, 1, "--review", "--max-writes=9", path))
        assert.matches("not declare the option", run(cluster.usher, 1, "--yes", path, "--dryrun"))
        assert.same({ 4000, 4000 }, prices())
        assert.matches("credit.lua:3: down", run(cluster.usher, 1, "--yes", path))
        assert.same({ 3500, 4000 }, prices())
    end)

    it("does not write with a late or unknown option from a client of the previous release", function()
        start()
        for _, option in ipairs { "--dry-run", "--dryrun" } do
            assert.matches("nothing was done", run(previous.program, 1, "--max-writes=9", path, option))
        end
        assert.same({ 4000, 4000 }, prices())
        c:must(1, "set", "ready", "1")
        run(previous.program, 0, "--max-writes=9", path)
        assert.same({ 3500, 3500 }, prices())
    end)

    it("finishes a run that the previous release has left", function()
        start(previous.program)
        run(previous.program, 1, path)
        c:stop(1)
        c.nodes[1].program = nil
        c:start(1)
        c:ready()
        c:must(1, "set", "ready", "1")
        assert.matches("was interrupted", run(cluster.usher, 1, "--yes", path))
        run(cluster.usher, 0, "--yes", "--resume=1", path)
        assert.same({ 3500, 3500 }, prices())
    end)
end)
