--- The hook `bill`.
local test = require "usher.test"

-- Numbers each call, and stores its lines as "KIND GROSS" under that number.
local INVOICES = [[return plugin { name = "invoices", jobs = { send = function() end },
    hooks = { bill = function(tx, order, lines, id)
        local number, texts = (tx:get "last" or 0) + 1, {}
        for i, line in ipairs(lines) do texts[i] = line.kind .. " " .. line.gross end
        tx:set("last", number)
        tx:set(tostring(number), { order = id, price = order and order.price, lines = table.concat(texts, ", "),
            user = tx.user.name })
        tx:enqueue("send", { number = number })
    end } }]]

local function new_house(more)
    return test.house { rows = { "A: ...." }, events = { "1", "2" },
        user = { name = "eve", access = "admin" },
        policy = ([[return policy { price = function() return 4000 end, %s }]]):format(more or "") }
end

local function with_invoices(more)
    local house = new_house(more)
    house:install(INVOICES)
    return house
end

--- Returns one field of all invoices, by default their lines.
local function invoices(house, field)
    local out = {}
    for i = 1, house:plugin_data("invoices", "last") or 0 do
        out[i] = house:plugin_data("invoices", tostring(i))[field or "lines"]
    end
    return out
end

local function install_hook(house, body, needs)
    house:install(([[return plugin { name = "a", needs = { tx = { %s } },
        hooks = { bill = function(tx, order) %s end } }]]):format(needs or "", body))
end

describe("the hook bill", function()
    it("runs once for each order whose bill has changed, and not for holds or payments", function()
        local house = with_invoices()
        house:play "o = hold 1 ann A1 A2"
        assert.same({}, invoices(house))
        house:play "confirm $o --unpaid\npay $o --method cash\nsplit $o A2\nbook 1 bob A3\ncancel $o"
        assert.same({ "ticket 4000, ticket 4000", "ticket -4000", "ticket 4000", "ticket 4000", "ticket -4000" },
            invoices(house))
        assert.same({ "eve", "eve", "eve", "eve", "eve" }, invoices(house, "user"))
    end)

    it("runs after the hooks of all plugins, and sees their tx:amend", function()
        local house = with_invoices()
        house:install [[return plugin { name = "loyalty", needs = { tx = { "amend" } },
            hooks = { booked = function(tx, order) tx:amend(order, { price = order.price - 500 }) end } }]]
        house:grants("book 1 ann A1 --unpaid", { price = 3500 })
        assert.same({ "ticket 4000, discount -500" }, invoices(house))
        assert.same({ 3500 }, invoices(house, "price"))
    end)

    it("runs in a policy, before the plugins, and each gets its own lines", function()
        local house = with_invoices [[hooks = { bill = function(tx, _, lines)
            tx:set("gross", lines[1].gross)
            lines[1].gross = 0
        end }]]
        house:grants "book 1 ann A1"
        assert.equal(4000, house:get "gross")
        assert.same({ "ticket 4000" }, invoices(house))
    end)

    it("cannot be in a ruleset", function()
        assert.error_matches(function() new_house "rulesets = { x = { hooks = { bill = print } } }" end,
            "only in the policy's own hooks")
    end)

    it("sees nothing of a dry run or of changes that were undone", function()
        local house = with_invoices [[commands = { command { name = "try", run = function(tx)
            tx:attempt(function() tx:book { customer = "ann", event = "1", seats = { "A1" } } deny "no" end)
            return tx:book { customer = "bob", event = "1", seats = { "A2", "A3" } }
        end } }]]
        house:play "book 1 ann A1 --dry-run\ntry"
        assert.same({ "ticket 4000, ticket 4000" }, invoices(house))
    end)

    it("gets the ID of an order that the transaction has deleted", function()
        local house = with_invoices [[commands = { command { name = "drop", args = { { "order", "order" } },
            run = function(tx, req) tx:order_drop(tx:cancel(req.order).id) return {} end } }]]
        local id = house:grants "book 1 ann A1".order
        house:grants("drop " .. id)
        assert.same({ order = id, lines = "ticket -4000", user = "eve" }, house:plugin_data("invoices", "2"))
    end)

    for name, hook in pairs {
        expire = "expire = function(tx) tx:book { customer = 'bob', event = '2', seats = { 'A1' } } end",
        tick = [[tick = function(tx) if tx:event "2":seat "A1".status == "free" then
            tx:book { customer = 'bob', event = '2', seats = { 'A1' } } end end]],
    } do
        it("runs for a change by the hook " .. name, function()
            local house = with_invoices(("hooks = { %s }"):format(hook))
            house:grants "hold 1 ann A1"
            house:pass "11m"
            assert.same({ "ticket 4000" }, invoices(house))
        end)
    end

    it("runs for a booking that the waiting list causes, but cannot reject the release for it", function()
        local house = with_invoices [[hooks = { take = function(tx, order)
            if order.customer == "bob" then tx:confirm(order, { unpaid = true }) end
        end }]]
        install_hook(house, "error 'broken'")
        house:play "o = hold 1 ann A1 A2 A3 A4\nwait 1 bob 1\nrelease $o"
        assert.error_matches(function() house:pass "1m" end, "the hook `bill`: ") -- A node logs this.
        assert.same({ "ticket 4000" }, invoices(house))
    end)

    for body, code in pairs { ["deny 'no'"] = "DENIED", ["error 'broken'"] = "INTERNAL",
        ["while true do end"] = "INTERNAL", ["tx:amend(order, { price = 1 })"] = "INTERNAL" } do
        it("rejects a request with " .. body .. ", but does not stop cancel-orders", function()
            local house = with_invoices()
            house:play "book 1 ann A1\nbook 1 bob A2"
            install_hook(house, "tx:set('ran', true) " .. body, "'amend'")
            house:refuses("book 1 cy A3 --dry-run", { code = code })
            house:refuses("book 1 cy A3", { code = code })
            assert.equal("free", house:status "A3")
            house:grants("cancel-orders 1", { cancelled = 2, done = true, failed = {} })
            assert.same({ "ticket 4000", "ticket 4000", "ticket -4000", "ticket -4000" }, invoices(house))
            assert.is_nil(house:plugin_data("a", "ran"))
            assert.error_matches(function() house:pass "1m" end, "the hook `bill`: ") -- A node logs this.
        end)
    end

    it("has its jobs held while the removal of an event can be undone", function()
        local house = with_invoices()
        house:grants "book 1 ann A1"
        assert.equal(1, #house:advance "1s")
        house:grants "remove-event 1 --cancel-orders"
        assert.equal(0, #house:advance "1s")
        assert.equal(1, #house:advance "1d")
    end)
end)

it("the hook `bill` has the budget for every line when an event with large orders is called off", function()
    local house = new_house [[hooks = { bill = function(tx, _, lines)
        for _ = 1, 3000 * #lines do end
        tx:set("calls", (tx:get "calls" or 0) + 1)
    end }]]
    house:grants [=[add-event big '[{"row":"A","seats":4000}]']=]
    for last = 100, 4000, 100 do house:grants(("book big ann A%d..A%d"):format(last - 99, last)) end
    repeat until house:grants "cancel-orders big".done
    assert.equal(80, house:get "calls")
end)
