-- No new payment has the method `comp`.
local test = require "usher.test"

local POLICY = [[return policy { price = function() return 1000 end, commands = {
    command { name = "gift", args = { { "order", "order" } }, options = { { "undoes", "int" } },
        run = function(tx, req) return (tx:pay(req.order, { method = "comp", undoes = req.undoes })) end },
    command { name = "relabel", args = { { "order", "order" } }, run = function(tx, req)
        tx:correct_method(req.order, tx:ledger(req.order)[1].entry, 1000, "comp")
        return {}
    end } } }]]
local REFUSED = { code = "BADARG", message = "--waive-price" }

describe("the method comp", function()
    local house
    before_each(function()
        house = test.house { policy = POLICY, rows = { "A: ........" } }
        house:play "book 1 ann A1 --method cash\nhold 1 bob A2\nbook 1 cy A3 --unpaid"
    end)

    it("is refused by every command, in any spelling", function()
        for _, line in ipairs { "book 1 dan A4", "best 1 dan 1 --book", "confirm $bob", "pay $cy",
            "add-seats $ann A5" } do
            house:refuses(line .. " --method comp", REFUSED)
            house:refuses(line .. " --method Comp", REFUSED)
        end
    end)

    it("is refused for a policy's code, also as the undoing of another kind of entry", function()
        house:refuses("gift $cy", REFUSED)
        house:refuses("relabel $ann", REFUSED)
        house:grants "refund $ann 1000 --method card --reference re_1"
        local ledger = house:grants "ledger $ann"
        house:refuses("gift $ann --undoes " .. ledger[#ledger].entry, REFUSED)
    end)

    it("is still refunded if an order has it", function()
        house.accepts_comps = true
        house:grants "book 1 dan A4 A5 --method comp"
        house.accepts_comps = false
        house:grants("cancel $dan A4", { paid = 1000, balance = 0, refund_owed = 0 })
        house:grants("refund $dan 1000 --method comp", { balance = 1000 })
    end)
end)
