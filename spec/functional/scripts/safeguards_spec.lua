--- Tests what protects the bookings from a script that declares and asks for nothing.
local cluster = require "spec.support.cluster"

local CREDIT = [[for order in usher.each("orders", { event = arg[1] }) do
    assert(order.customer == "ann" or usher.get(arg[1]), "down")
    assert(usher.goodwill { order.id, 500, reason = "late" })
end]]

describe("a script without a declaration", function()
    local c, event, path
    local cases = 0
    setup(function() c = cluster.new { n = 1 } end)
    teardown(function() c:close() end)
    before_each(function()
        cases = cases + 1
        event, path = "e" .. cases, ("%s/chore%d.lua"):format(c.dir, cases)
        c:must(1, "add-event", event, "A 1-4", "--currency", "EUR")
        for i, name in ipairs { "ann", "bob" } do c:must(1, "book", event, name, "A" .. i, "--set-price", "4000") end
    end)

    local function save(text) cluster.write(path, ("%s -- %d"):format(text, cases)) end
    local function run(expected, ...)
        local status, _, err = c:run("run", ...)
        assert.equal(expected, status, err)
        return err
    end
    local function field_of_orders(name)
        local values = {}
        for i, order in ipairs(c:must(1, "orders", "--event", event, "--linearizable")) do values[i] = order[name] end
        return values
    end

    it("cancels nothing at other events if its filter is misspelled or missing", function()
        c:must(1, "add-event", "other", "A 1-4")
        for filter, message in pairs { saling = "no global 'saling'", ["arg[2]"] = "`event` of orders is nil",
            ["_ENV[('saling'):lower()]"] = "no global 'saling'" } do
            save(([[local sailing = arg[1]
                for o in usher.each("orders", { event = %s, status = "booked" }) do assert(usher.cancel(o.id)) end]])
                :format(filter))
            assert.matches(message, run(1, "--max-writes=9", path, "other"), 1, true)
            assert.same({ "booked", "booked" }, field_of_orders "status")
        end
    end)

    it("does not credit twice if it is started again after a failure", function()
        save(CREDIT)
        assert.matches("down", run(1, "--max-writes=9", path, event))
        c:must(1, "set", event, "1")
        for _, option in ipairs { "--max-writes=9", "--yes" } do
            assert.matches("^CONFLICT .*was interrupted", run(1, option, path, event))
        end
        assert.same({ 3500, 4000 }, field_of_orders "price")
        run(0, ("--resume=%d"):format(c:must(1, "runs")[1].run), path, event)
        assert.same({ 3500, 3500 }, field_of_orders "price")
    end)

    it("does not write unattended without a limit or --yes", function()
        c:must(1, "set", event, "1")
        save(CREDIT)
        assert.matches("^CONFLICT .*no terminal", run(1, path, event))
        assert.same({ 4000, 4000 }, field_of_orders "price")
        run(0, path, event, "--yes")
        run(0, path, event, "--max-money=1000")
        assert.same({ 3000, 3000 }, field_of_orders "price")
    end)

    it("has the same safeguards with an old declaration, and is refused with a future one", function()
        save('usher "0.4" ' .. CREDIT)
        assert.matches("^CONFLICT .*no terminal", run(1, path, event))
        save('usher "99.0" ' .. CREDIT)
        assert.matches("upgrade it to run this script", run(1, "--yes", path, event))
        assert.same({ 4000, 4000 }, field_of_orders "price")
    end)
end)
