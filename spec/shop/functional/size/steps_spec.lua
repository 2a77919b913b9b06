-- Labels: slow
--- Work that takes several requests is one command for the user, also across a failover.
local cluster = require "spec.support.cluster"
local json = require "cjson"

local ORDERS, SEATS, PRICE = 600, 10, 100
-- The hook makes the orders too costly for one transaction.
local POLICY = [[return policy { price = function() return 100 end,
    hooks = { cancel = function() for _ = 1, 20000 do end end } }]]

describe("a large event", function()
    local c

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
    end)
    teardown(function() c:close() end)

    it("has a journal whose parts make the same file as one response", function()
        local whole = c:must(1, "journal", "--csv")
        assert.equal(whole, (output("journal", "--csv")))
        assert.equal(whole, response("journal", "--csv"))
        local first = c:must(1, "journal-csv")
        assert.equal(ORDERS * (SEATS + 1), first.total)
        c:must(1, "add-event", "later", "final")
        c:must(1, "book", "later", "ann", "R1X1")
        assert.equal(whole, first.text .. c:must(2, "journal-csv", "--after", first.after).text)
        for _, cursor in ipairs { "", "x", "1.2", "1.0.1.99999999.1.0.1" } do
            assert.matches("^BADARG", select(2, c:call(1, "journal-csv", "--after", cursor)))
        end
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
            local removal = run("remove-event", "final", "--cancel-orders")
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
        c:kill(c:leader())
        c:leader()
        output(table.unpack(words))
        assert.matches("^NOTFOUND", select(2, c:call(c:leader(), "event", "final")))
        assert.equal(ORDERS, response("restore-event", "final").orders)
        output(table.unpack(words))
        assert.equal(ORDERS * SEATS, booked())
    end)
end)
