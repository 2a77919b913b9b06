--- Tests orders while a cluster is being upgraded from the first release. Old nodes must ignore the extra data that new
--- nodes store with an order, and new nodes must not write anything that old nodes cannot read.
local cluster = require "spec.support.cluster"
local process = require "spec.support.process"

local RELEASED = require("spec.support.released")[1].program

describe("orders in a cluster of two versions", function()
    local c, bought
    setup(function()
        c = cluster.new { program = RELEASED }
        c:must(1, "add-event", "1", '[{"row":"A","seats":20},{"row":"B","seats":20}]')
        c:must(1, "deploy-policy", [[return policy {
            rules = { require("usher.rules").max_per_customer(6) },
            price = require("usher.rules").price_zones { default = 1000 } }]])
        process.wait_for("the policy is active", 10, function()
            return c:must(1, "book", "1", "zoe", "B20").price == 1000
        end)
        bought = c:must(1, "book", "1", "ann", "A1", "A2", "A3").order
    end)
    teardown(function() c:close() end)

    local function upgrade(i)
        assert.equal(0, c:stop(i))
        c.nodes[i].program = nil
        c:start(i)
        c:ready()
    end

    it("can be changed on new nodes and read on old ones", function()
        upgrade(2)
        upgrade(3)
        c:lead(2) -- An old node has to apply the log entries of a new one.
        assert.equal(1, c:must(2, "status").feature_level)
        assert.equal(1000, c:must(2, "cancel", bought, "A2").refunds[1].price)
        local old = c:must(1, "order", bought)
        assert.same({ 2, 2000 }, { #old.seats, old.price })
        local basket = c:must(2, "confirm", c:must(2, "hold", "1", "bob", "A5").order,
            c:must(3, "hold", "1", "bob", "A6").order)
        assert.equal(2000, basket.price)
        local reply, why = c:call(2, "give", bought, "bob")
        assert.is_nil(reply)
        assert.matches("^CONFLICT an order cannot be transferred while a node runs an older version", why)
    end)

    it("can be transferred once all nodes are upgraded, and all nodes have the same state", function()
        upgrade(1)
        process.wait_for("the feature level rises", 20, function() return c:must(1, "status").feature_level > 1 end)
        assert.equal("bob", c:must(1, "give", bought, "bob").customer)
        assert.equal(1000, c:must(3, "order", bought).refunds[1].price)
        process.wait_for("all digests match", 20, function()
            local a, b, d = c:json(1, "status"), c:json(2, "status"), c:json(3, "status")
            return a.applied == b.applied and b.applied == d.applied and a.digest == b.digest and b.digest == d.digest
        end)
    end)
end)
