--- Tests the limits on what a guest can store: the size of each value, and the changes of one order.
local test = require "usher.test"

local POLICY = [[
local function mail(tx) tx:enqueue("mail") end
local function on_order(name, run)
    return command { name = name, args = { { "order", "order" } }, guest = { args = { "order" }, order = "order" },
        run = function(tx, req) return run(tx, req.order) or true end }
end
return policy {
    codes = { GIFTCARD01 = { kind = "gift-card", amount = 100000 } },
    price = function() return 1000 end,
    commands = {
        command { name = "remark", args = { { "text", "string", many = true } }, options = { { "answers", "json" } },
            guest = { args = { "text", "answers" } },
            run = function(tx, req) tx:set("remark", req.text) return true end },
        on_order("remind", mail),
        on_order("look", function(tx) tx:set("seen", tx.index) end),
        on_order("drop-one", function(tx, order)
            mail(tx)
            tx:cancel(order, #order.seats > 1 and { order.seats[1] } or nil)
        end),
    },
}]]
local CHANGES_MAX = 25

describe("a guest's values", function()
    local house, ann
    before_each(function()
        house = test.house { policy = POLICY, rows = { "A: ........" } }
        ann = house:as { guest = "ann" }
    end)

    local function seat(bytes) return ('\'{"seat":"A1","data":{"x":"%s"}}\''):format(("x"):rep(bytes)) end
    local function codes(count, bytes)
        local words = {}
        for i = 1, count do words[i] = (" --code %02d%s"):format(i, ("X"):rep(bytes - 2)) end
        return table.concat(words)
    end

    it("are limited in every command", function()
        local order = ann:grants("hold 1 ann A8").order
        for _, line in ipairs {
            "hold 1 ann A1" .. codes(1, 513),
            "hold 1 ann A1" .. codes(13, 40),
            "hold 1 ann " .. seat(500),
            ("set-seats %s %s"):format(order, seat(500)),
            "confirm " .. order .. codes(1, 513),
            "best 1 ann 1" .. codes(1, 513),
            "wait 1 ann 1" .. codes(1, 513),
            "wait 1 ann 2" .. (" 1=child"):rep(1200),
            ([[hold 1 ann A1 --answers '{"tickets":[%s{}]}']]):format(("{},"):rep(8200)),
            "join 1 ann" .. codes(1, 513),
            "remark " .. ("x"):rep(8193),
            "remark" .. (" xxxxxxxx"):rep(1025),
            ([[remark x --answers '{"x":"%s"}']]):format(("x"):rep(8192)),
        } do
            ann:refuses(line, { code = "TOOBIG" })
        end
    end)

    it("may have ordinary sizes, and staff have no such limits", function()
        ann:grants("release " .. ann:grants("hold 1 ann " .. seat(400) .. codes(12, 40)).order)
        ann:grants("remark " .. ("é"):rep(2000))
        house:grants("hold 1 bob " .. seat(5000) .. codes(1, 5000))
    end)
end)

describe("a guest's changes to one order", function()
    local house, ann
    before_each(function()
        house = test.house { policy = POLICY, rows = { "A: " .. ("."):rep(40) } }
        ann = house:as { guest = "ann" }
    end)

    local function use_up(line)
        for _ = 1, CHANGES_MAX do ann:grants(line) end
        ann:refuses(line, { code = "LIMIT", rule = "guest_changes" })
    end

    it("are limited if they add jobs, such as mails", function()
        local order, other = house:grants("book 1 ann A1").order, house:grants("book 1 ann A2").order
        use_up("remind " .. order)
        ann:grants("look " .. order)
        ann:grants("remind " .. other)
        house:grants("remind " .. order)
        house:advance "2h"
        ann:refuses("remind " .. order, { code = "LIMIT" })
    end)

    it("are limited if they add ledger entries, but the guest can still complete the purchase", function()
        local order = ann:grants("hold 1 ann A1 --code GIFTCARD01").order
        for i = 1, CHANGES_MAX do ann:grants(("set-seats %s A1 %s"):format(order, i % 2 == 1 and "A2" or "")) end
        local entries = #house:grants("ledger " .. order)
        ann:refuses(("set-seats %s A1"):format(order), { code = "LIMIT" })
        assert.equal(entries, #house:grants("ledger " .. order))
        assert.equal("booked", ann:grants("confirm " .. order).status)
    end)

    it("cannot be avoided by putting a gift card on ever new holds", function()
        local line = "hold 1 ann A1 --code GIFTCARD01"
        for _ = 1, 200 do ann:grants("release " .. ann:grants(line).order) end
        ann:refuses(line, { code = "LIMIT", rule = "guest_changes" })
        house:grants("release " .. house:grants(line).order)
        house:pass "1d"
        ann:grants(line, { balance = 0 })
    end)

    it("do not count if they add neither", function()
        local order = ann:grants("hold 1 ann A1").order
        for i = 1, 2 * CHANGES_MAX do ann:grants(("set-seats %s A%d"):format(order, 2 + i % 2)) end
    end)

    it("can always give up tickets", function()
        local order = house:grants("book 1 ann A1..A30").order
        use_up("remind " .. order)
        for _ = 1, 30 do ann:grants("drop-one " .. order) end
        assert.equal("cancelled", house:grants("order " .. order).status)
    end)
end)

describe("a guest's numbers", function()
    local function donate(bounds)
        return ([[commands = { command { name = "donate", args = { { "amount", "money" } },
            run = function() return {} end,
            options = { ["lot-ids"] = { "int", many = true }, step = { "int", default = -1 }, note = "string" },
            guest = { args = { "amount", "lot-ids", "step", "note" }, %s } } }]]):format(bounds or "")
    end
    local function open(bounds)
        return test.house { policy = ('return policy { %s }'):format(donate(bounds)), rows = { "A: ." } }
    end

    it("cannot be negative in a policy or a plugin, unlike those of staff", function()
        local with_plugin = test.house { policy = "return policy {}", rows = { "A: ." } }
        with_plugin:install(('return plugin { name = "aid", %s }'):format(donate()))
        for _, house in ipairs { open(), with_plugin } do
            local ann = house:as { guest = "ann" }
            ann:refuses("donate -1", { code = "BADARG", message = "amount must be at least 0" })
            ann:refuses("donate 1 --step -2", { code = "BADARG" })
            ann:refuses("donate 1 --lot-ids 1 --lot-ids -1", { code = "BADARG" })
            ann:grants "donate 0 --lot-ids 1"
            house:grants "donate -1 --step -2"
        end
    end)

    it("stay within the declared bounds", function()
        local ann = open "bounds = { amount = { min = -5, max = 5 }, step = { max = 3 } }":as { guest = "ann" }
        ann:grants "donate -5"
        ann:grants "donate 5 --step 3"
        ann:refuses("donate -6", { code = "BADARG" })
        ann:refuses("donate 6", { code = "BADARG", message = "amount must be at most 5" })
        ann:refuses("donate 1 --step -2", { code = "BADARG" })
    end)

    it("need bounds that make sense", function()
        for _, bounds in ipairs { "5", "{ 1 }", "{ amont = {} }", "{ note = {} }", "{ amount = 5 }",
            "{ amount = { min = 0.5 } }", "{ amount = { mim = 1 } }", "{ amount = { max = -1 } }" } do
            local _, problem = pcall(open, "bounds = " .. bounds)
            assert.matches("guest.bounds", problem.message or problem, 1, true)
        end
    end)
end)
