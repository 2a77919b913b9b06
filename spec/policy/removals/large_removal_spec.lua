--- Tests `remove-event --cancel-orders` for an event whose orders do not fit into one transaction.
local core = require "usher.house.core"
local test = require "usher.test"

local REMOVE = "remove-event 1 --cancel-orders"
-- Each makes 150 cancellations fit into a transaction, but not 450.
local COSTLY = {
    ["a costly hook"] = "hooks = { cancel = function() for _ = 1, 60000 do end end }",
    ["a costly bill"] = [[hooks = { bill = function(_, order)
        for _ = 1, order.status == "cancelled" and 30000 or 0 do end end }]],
    ["many jobs"] = [[jobs = { tell = function() end }, hooks = { cancel = function(tx)
        if tx:get "veto" then deny { code = "NOTFOUND", message = "no" } end
        for _ = 1, 4 do tx:enqueue("tell", {}) end end }]],
}
local LIGHT_HOOK = "hooks = { cancel = function() for _ = 1, 15000 do end end }"

local function house(orders, cost)
    local h = test.house { rows = { "A: .." }, areas = { FLOOR = 1000 }, events = { ["1"] = { currency = "EUR" } },
        policy = "return policy { price = function() return 1000 end }" }
    h:install(("return plugin { name = 'p', %s }"):format(COSTLY[cost or "many jobs"] or cost))
    for i = 1, orders do h:grants(("book 1 fan%d FLOOR*1 --method card"):format(i)) end
    h:grants "block 1 A1 FLOOR*5"
    return h
end

local function finish(h, line)
    for _ = 1, 30 do
        local response = h:grants(line)
        if not response.next then return response end
    end
    error(line .. " does not end")
end

local function assert_restores(h, before)
    assert.is_true(finish(h, "restore-event 1").restored)
    h:pass "1m"
    local after = h:grants "event 1"
    after.index = before.index
    assert.same(before, after)
end

describe("removing an event with its orders", function()
    for cost in pairs(COSTLY) do
        it("is atomic as long as it fits, and otherwise takes steps, with " .. cost, function()
            house(150, cost):grants(REMOVE, { cancelled = 150 })
            local h = house(450, cost)
            local before = h:grants "event 1"
            h:grants(REMOVE, { removed = false, next = REMOVE })
            local last = finish(h, REMOVE)
            assert.same({ true, 450 }, { last.removed, last.total })
            assert_restores(h, before)
        end)
    end

    it("does not try one transaction if samples of the orders show that they cannot fit", function()
        local h = house(900, LIGHT_HOOK)
        local before = core.work()
        h:grants(REMOVE, { removed = false })
        assert.is_true(core.work() - before < 7000000) -- A failed try takes 10,000,000.
        house(570, LIGHT_HOOK):grants(REMOVE, { cancelled = 570 })
    end)

    it("keeps the event closed meanwhile, and can be undone halfway", function()
        local h = house(450)
        local before = h:grants "event 1"
        h:grants(REMOVE, { removed = false })
        h:refuses("book 1 ann A2", { message = "closed" })
        h:refuses("open-event 1", { code = "CONFLICT" })
        h:refuses("cancel-orders 1", { code = "CONFLICT" })
        assert_restores(h, before)
    end)

    it("is finished by the leader if the client has gone", function()
        local h = house(450)
        local before = h:grants "event 1"
        h:grants(REMOVE, { cancelled = 200 })
        h:pass "9s"
        h:grants(REMOVE, { total = 400 })
        h:pass "9s"
        assert.equal(50, h:grants("event 1").area_counts.booked)
        h:pass "2s"
        h:pass "1s"
        h:refuses("event 1", { code = "NOTFOUND" })
        assert_restores(h, before)
    end)

    it("reports the money of all steps, also of those that the client has not seen", function()
        local h, stepping = house(450), require "node.api.stepping"
        local function run(line, type, meanwhile)
            local first = h:grants(line)
            meanwhile(line)
            return stepping.finish(stepping.of { response = type }, { line }, first, function()
                local response, rejection = h:run(line)
                return response, nil, rejection and rejection.code
            end)
        end
        local function lose_one(line) h:grants(line) end
        local removal, undo = run(REMOVE, "EventRemoved", lose_one), run("restore-event 1", "EventRestored", lose_one)
        assert.same({ 450, 450000 }, { removal.cancelled, removal.settlement.hand_back })
        assert.same({ 450, 450000 }, { undo.orders, undo.settlement.sold })
        removal = run(REMOVE, "EventRemoved", function(line) finish(h, line) end)
        assert.same({ true, true }, { removal.removed, removal.incomplete, removal.settlement })
    end)

    it("stops where a hook rejects a step", function()
        local h = house(450)
        local before = h:grants "event 1"
        h:grants(REMOVE)
        h:grants "plugin-set p veto true"
        h:refuses(REMOVE, { code = "CONFLICT" })
        h:pass "1m"
        assert.equal(250, h:grants("event 1").area_counts.booked)
        assert_restores(h, before)
    end)

    it("counts each order once in the steps of a dry run", function()
        local h, line, refund = house(450, "a costly hook"), REMOVE .. " --dry-run", 0
        while line do
            local step = h:grants(line)
            line, refund = step.next, refund + step.preview.refund
        end
        assert.equal(450000, refund)
        assert.equal("BADARG", select(2, h:run(REMOVE .. " --after $fan1")).code)
    end)
end)

describe("a cancellation whose client has gone", function()
    local function booked_after(h, seconds)
        for _ = 1, seconds do h:pass "1s" end
        return h:grants("event 1").area_counts.booked
    end

    it("is finished by the leader, with its hooks and its wait", function()
        local h = house(450)
        local before = h:grants "event 1"
        h:grants("cancel-orders 1", { done = false })
        assert.equal(250, booked_after(h, 9))
        assert.equal(0, booked_after(h, 3))
        assert.equal(4 * 450, h:grants("jobs")[1].waiting)
        assert_restores(h, before)
    end)

    it("waits while a client cancels other events, and stops at an undo", function()
        local h = house(250)
        h:grants("add-event 2 " .. h:grants("event 1").chart)
        h:grants "cancel-orders 1"
        h:pass "9s"
        h:grants "cancel-orders 2"
        assert.equal(50, booked_after(h, 9))
        finish(h, "restore-event 1")
        assert.equal(250, booked_after(h, 12))
    end)

    for _, line in ipairs { "cancel-orders 1", REMOVE } do
        it("is undone to the end by the leader, after " .. line, function()
            local h = house(450)
            h:grants(line)
            for _ = 1, 14 do h:pass "1s" end
            h:grants("restore-event 1", { restored = false })
            assert.equal(200, booked_after(h, 9))
            assert.equal(450, booked_after(h, 3))
            h:grants("event 1", { status = "open" })
            assert.same({}, h:grants "removed-events")
        end)
    end

    it("is found for its orders among more than 1,000 others", function()
        local h = test.house { rows = { "A: .." }, events = { last = {} }, policy = [[
            local removed_events = require "features.removals.removed_events"
            return policy { commands = {
                command { name = "fill", run = function(tx)
                    for i = 1, 1000 do removed_events.put(tx, { event = "e" .. i, at = tx.now }) end
                    return {}
                end },
                command { name = "awaited", args = { { "order", "order" } }, run = function(tx, req)
                    return removed_events.waiting_for(tx, { req.order.id }) or {}
                end } } }]] }
        local order = h:grants("book last ann A1").order
        h:grants "cancel-orders last"
        h:grants "fill"
        h:grants("awaited " .. order, { event = "last" })
    end)
end)
