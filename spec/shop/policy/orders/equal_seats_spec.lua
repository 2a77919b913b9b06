--- What a move leaves as it was is not sold again.
local priced = require "spec.shop.support.priced_house"

local h
before_each(function() h = priced.new() end)

local function set_list(pattern, replacement)
    local list, count = priced.LIST:gsub(pattern, replacement)
    assert(count > 0)
    h:grants { "set-price-list", "show", list }
end

describe("a ticket that moves to an equal seat", function()
    for change, edit in pairs { ["a price cut"] = { '"40"', '"25"' }, ["a price rise"] = { '"40"', '"55"' },
        ["a higher fee"] = { '"amount":"2"', '"amount":"5"' }, ["another tax"] = { '"Tax"', '"Levy"' },
        ["another tax rate"] = { '"percent":10', '"percent":20' } } do
        it("keeps its terms after " .. change, function()
            h:play "o = sell show-1 ann A1 A2=child --method cash"
            set_list(edit[1], edit[2])
            local unchanged = { price = 4620 + 2420, balance = 0 }
            h:grants("move $o A1 A5", unchanged)
            h:grants("move $o A5 A2 A2 A3", unchanged) -- The adult takes the child's seat.
            h:grants("move $o A2 B2", { balance = h:grants "book show-2 bob B2".price - 4620 })
        end)
    end

    it("keeps the cent that a split has left it", function()
        set_list('"40"', '"40.05"')
        h:play "o = sell show-1 ann A1 A2 --method cash\np = split $o A2"
        h:grants("move $o A1 A5", { price = 4626 })
        h:grants("move $p A2 A6", { price = 4625 })
    end)

    it("costs the difference between today's prices of the two seats", function()
        local policy = [[return policy { price = function(_, _, place) return %d + place.position * %d end }]]
        h:deploy(policy:format(4000, 100))
        h:play "add-event film big --currency EUR\no = sell film ann A1 --method cash"
        h:deploy(policy:format(2000, 300))
        h:grants("move $o A1 A3", { price = 4100 + 600 })
        h:grants("move $o A3 A1", { price = 4100 })
    end)

    it("gets no discount of a membership that began after its sale", function()
        h:install "usher:members"
        h:play "set-membership Friend 5000 EUR\no = sell show-1 ann A1 --method cash"
        h:play "sell-items ann membership --method cash"
        h:grants("move $o A1 A2", { price = 4620 })
        assert.is_true(h:grants "move $o A2 show-2:A2".price < 4620)
    end)
end)

describe("a ticket whose type has left the price list", function()
    before_each(function()
        h:play "o = sell show-1 ann A1 A2=student --method cash\np = sell show-1 bob B8 --method cash"
        set_list('"type":"student"', '"type":"concession"')
    end)

    it("stops no change of its order", function()
        h:grants("move $o A1 A3", { price = 4620 + 3520 })
        h:grants("move $o A2 A4", { price = 4620 + 3520 })
        h:grants("add-seats $o A5", { price = 2 * 4620 + 3520 })
        h:grants("move $o A4 show-2:A4", { price = 2 * 4620 + 3520 })
    end)

    it("pays what a standard ticket costs more at its new place", function()
        h:grants("move $o A2 B2", { price = 4620 + 3520 + 2200 })
        h:grants("move $o B2 A2", { price = 4620 + 3520 })
        assert.equal(4620 + 3520 + 2200, h:grants "swap $o A2 $p B8".orders[1].price)
    end)

    it("lets no further ticket get that type", function()
        h:refuses("add-seats $o A5=student", { reason = "unknown_ticket_type" })
        h:refuses("move $o A1 A5=student", { reason = "unknown_ticket_type" })
    end)
end)

it("a type that is still sold cannot go where it is not", function()
    set_list('"name":"Child"', '"name":"Child","except":["best"]')
    h:play "o = sell show-1 ann A1=child --method cash\np = sell show-1 bob B1 --method cash"
    h:refuses("move $o A1 B2", { reason = "unknown_ticket_type" })
    h:refuses("swap $o A1 $p B1", { reason = "unknown_ticket_type" })
end)

it("a ticket keeps a type that the policy no longer declares", function()
    local policy = [[return policy { types = { "%s" },
        price = function(_, _, place) return place.type and 1000 or 3000 end }]]
    h:deploy(policy:format "student")
    h:play "add-event film big --currency EUR\no = sell film ann A1=student --method cash"
    h:deploy(policy:format "concession")
    h:grants("move $o A1 A2", { price = 1000 })
    h:refuses("add-seats $o A3=student", { reason = "unknown_ticket_type" })
end)

describe("a voucher", function()
    before_each(function() priced.add_production(h, "gala", priced.LIST, 1) end)

    for _, terms in ipairs { "--percent 25", "--amount 1000 --per ticket" } do
        it("of " .. terms .. " stays only with the tickets that it covers", function()
            h:play("set-code TEN voucher --event show-1 --uses 5 " .. terms)
            h:play "o = sell show-1 ann A1 A2 --code TEN --method cash"
            local used = h:grants "codes TEN"[1].used
            h:grants("move $o A1 show-2:A1", { price = 4620 + 3520 })
            assert.equal(1, h:grants "codes TEN"[1].used)
            h:grants("move $o show-1:A2 gala-1:A2", { price = 2 * 4620 })
            h:grants("move $o gala-1:A2 show-1:A2", { price = 4620 + 3520 })
            h:grants("move $o show-2:A1 show-1:A1", { price = 2 * 3520 })
            assert.equal(used, h:grants "codes TEN"[1].used)
        end)
    end

    it("for the order stays with the ticket that it covers", function()
        h:play "set-code TEN voucher --event show-1 --amount 1000\no = sell show-1 ann A1 A2 --code TEN --method cash"
        h:grants("move $o A1 gala-1:A1", { price = 4620 + 3520 })
        h:grants("move $o show-1:A2 show-1:A3", { price = 4620 + 3520 })
        h:grants("cancel $o show-1:A3 --dry-run", { price = 4620 })
        h:grants("move $o show-1:A3 gala-1:A2", { price = 2 * 4620 })
    end)
end)

for kind, price in pairs { ["voucher --percent 25"] = 3520, ["pass --uses 2"] = 220, access = 4620 } do
    it("a code that no longer covers a booking does not stop a move to an equal seat: " .. kind, function()
        h:play(("set-code X %s --event show-1\no = sell show-1 ann A1 --code X --method cash"):format(kind))
        h:play(("set-code X %s --event show-2"):format(kind))
        h:grants("move $o A1 A2", { price = price })
    end)
end

it("a pass pays for no date that it does not cover", function()
    h:play "set-code X pass --uses 2 --event show-1\no = sell show-1 ann A1 --code X --method cash"
    h:refuses("move $o A1 show-2:A1", { reason = "code_not_for_event" })
    h:play "p = sell show-2 bob A1 --method cash"
    h:refuses("swap $o show-1:A1 $p show-2:A1", { reason = "code_not_for_event" })
end)

it("an extra follows a change of date without the fees that were kept", function()
    h:install "usher:extras"
    h:play "set-extra dated Pizza 900 EUR --shop tickets"
    h:play [[o = sell show-1 ann A1 A2 --method card --goods '[{"good":"extras.pizza","count":1}]']]
    h:play "cancel $o A2\nrefund $o"
    local paid = h:grants "order $o".paid
    local order = h:grants("move $o A1 show-2:A1", { paid = paid, balance = 0 })
    assert.same({ "show-2", 0 }, { order.items[1].event, order.refund_owed or 0 })
end)
