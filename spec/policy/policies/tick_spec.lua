--- Tests what happens as time passes (the hook `tick` and offers to the waiting list), and the hook `forget`.
local test = require "usher.test"

describe("the hook tick", function()
    it("can cancel overdue orders, whose seats then go to the waiting list", function()
        local h = test.house { rows = { "A: ...." }, now = "2026-05-01 10:00", policy = [[
            local time = require "usher.time"
            return policy { hooks = { tick = function(tx)
                if tx.now < time.ms "2026-05-02 00:00 Europe/Helsinki" then return end
                for order in tx:each_order { status = "booked" } do
                    if order.metadata == '{"renew":true}' then tx:cancel(order) end
                end
            end } }]] }
        h:grants { "book", "1", "ann", "A1", "A2", "--metadata", '{"renew":true}' }
        h:grants "book 1 bob A3 A4"
        h:grants "wait 1 cleo 2"
        h:pass "10h"
        assert.equal("booked", h:status "A1")
        h:pass "1h"
        assert.equal("held", h:status "A1")
        assert.equal("cleo", h:run("my-orders cleo")[1].customer)
        assert.equal("booked", h:status "A3")
    end)

    it("is undone and reported if it fails", function()
        local h = test.house { rows = { "A: ...." }, policy = [[
            return policy { hooks = { tick = function(tx) tx:set("k", 1) error "no" end } }]] }
        assert.has_error(function() h:pass "1m" end)
        assert.equal(0, #h:run "keys")
    end)

    it("is not allowed in a ruleset", function()
        local ok, why = pcall(test.house, { rows = { "A: ...." },
            policy = "return policy { rulesets = { x = { hooks = { tick = function() end } } } }" })
        assert.is_false(ok)
        assert.matches("ruleset x: hooks: tick is allowed only in the policy's own hooks", why)
    end)
end)

describe("the waiting list", function()
    it("is served automatically and in order when a sale window opens", function()
        local h = test.house { rows = { "A: ..", "B: ...." }, events = { "1", "2", "3" }, now = "2026-05-01 10:00",
            policy = [[return policy { rules = {
                require("usher.rules").window { from = "2026-05-01 12:00" } } }]] }
        for _, event in ipairs { "1", "2", "3" } do
            for _, who in ipairs { "ann", "bob", "cleo" } do h:grants(("wait %s %s 2"):format(event, who)) end
        end
        h:pass "1h"
        assert.equal(0, #h:run "orders")
        h:pass "1h"
        for _, event in ipairs { "1", "2", "3" } do
            local served = {}
            for i, order in ipairs(h:run("orders --event " .. event)) do served[i] = order.customer end
            assert.same({ "ann", "bob", "cleo" }, served)
            assert.same({}, h:run("waits " .. event))
        end
    end)
end)

describe("the hook forget", function()
    it("anonymizes the policy's own data about a customer", function()
        local h = test.house { rows = { "A: ...." }, kv = { ["points:ann"] = 7 }, policy = [[
            return policy { hooks = { forget = function(tx, customer, replacement)
                local points = tx:get("points:" .. customer)
                if not points then return false end
                tx:set("points:" .. customer, nil)
                tx:set("points:" .. replacement, points)
                return true
            end } }]] }
        local name = h:grants("forget ann").customer
        assert.same({ "points:" .. name }, h:run "keys points")
        h:refuses("forget bob", { code = "NOTFOUND" })
    end)
end)
