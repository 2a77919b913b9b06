--- A ticket keeps the terms of its sale through a second and a third correction.
local priced = require "spec.shop.support.priced_house"

local WHY = " --reason asked"
local h
before_each(function() h = priced.new() end)

local function costs(change, price) h:grants(change .. WHY, { price = price }) end
local function set_list(...)
    local list = priced.LIST
    for _, pair in ipairs { ... } do list = list:gsub(('"%d"'):format(pair[1]), ('"%d"'):format(pair[2])) end
    h:grants { "set-price-list", "show", list }
end

describe("a manager's price", function()
    it("is the most that its ticket costs after any change that is no upgrade", function()
        h:play("o = sell show-1 ann A1 A2 --method cash --set-price 6000" .. WHY)
        costs("change-type $o A1=child", 3000 + 2420)
        costs("change-type $o A1=student", 6000)
        h:grants("move $o A1 show-2:A1", { price = 6000 })
        h:play "p = split $o show-1:A2"
        costs("change-type $o A1=child", 2420)
        costs("change-type $o A1", 3000)
    end)

    it("rises by what a dearer ticket costs more, until it is changed back", function()
        h:play("o = sell show-1 ann A1=child --method cash --set-price 2000" .. WHY)
        costs("change-type $o A1", 2000 + 2200)
        h:grants("move $o A1 B1", { price = 2000 + 4400 })
        costs("move-free $o B1 B2", 2000 + 4400)
        h:grants("move $o B2 A1", { price = 2000 + 2200 })
        costs("change-type $o A1=child", 2000)
    end)

    it("does not pay for a customer's change to a dearer date", function()
        h:install "usher:self-service"
        h:grants { "set-date-prices", '{"prices":{"default":"120"}}', "show-2" }
        h:play("o = sell show-1 ann A1 --method cash --set-price 4500" .. WHY)
        h:grants "change-date $o show-2"
        h:grants("order $o", { price = 4500 + 8800 })
    end)

    it("counts from the ticket that it was last set for", function()
        h:play("o = sell show-1 ann A1 --method cash --set-price 3000" .. WHY .. "\nmove $o A1 B1")
        costs("set-price $o 3500", 3500)
        h:grants("move $o B1 B2", { price = 3500 })
    end)

    it("stays in a hold that is quoted again after a rise", function()
        h:play("o = hold show-1 ann A1\nset-price $o 3000" .. WHY)
        set_list { 40, 50 }
        h:grants("add-seats $o A2", { price = 3000 + 5720 })
    end)

    it("falls by a waived percentage once after an upgrade", function()
        h:grants { "set-price-list", "show", (priced.LIST:gsub('"amount":"2","per":"ticket"', '"percent":10')) }
        h:play("o = sell show-1 ann A1 --method cash --set-price 3000" .. WHY)
        h:grants("move $o A1 B1", { price = 3000 + 2420 })
        costs("waive-fee $o", 3000 + 2420 - 660)
        h:grants("move $o B1 A1", { price = 3000 - 440 })
    end)

    it("may be above the usual price, until the ticket changes", function()
        h:play("o = sell show-1 ann A1 --method cash --set-price 5000" .. WHY)
        costs("change-type $o A1=child", 2420)
        costs("change-type $o A1", 5000)
    end)

    it("is replaced by a second one, and lowered by goodwill and a waived fee", function()
        h:play("o = sell show-1 ann A1 --method cash --set-price 2000" .. WHY)
        costs("set-price $o 4000", 4000)
        costs("goodwill $o 100", 3900)
        costs("waive-fee $o", 3680)
        costs("change-type $o A1=child", 2100)
        costs("change-type $o A1", 3680)
    end)

    it("is compared with the price of a series", function()
        h:install "usher:subscriptions"
        h:grants "set-series all All 'default=70; default/child=30' show-1 show-2"
        h:play "o = sell-subscription all A1 --method cash"
        costs("set-price $o 5000", 5000)
        costs("change-type $o show-1:A1=child show-2:A1=child", 3000)
        costs("change-type $o show-1:A1 show-2:A1", 5000)
    end)

    it("is taken from the discount that an earlier release has stored", function()
        h:deploy [[return policy { commands = { command { name = "old-price", args = { { "order", "order" } },
            run = function(tx, req)
                return tx:add_line(req.order, { text = "Manager's price", amount = -1620, source = "staff:meg" })
            end } } }]]
        h:play "o = sell show-1 ann A1 --method cash\nold-price $o"
        h:grants("move $o A1 B1", { price = 3000 + 2200 })
        h:grants("move $o B1 A1", { price = 3000 })
        costs("change-type $o A1=child", 2420)
        costs("change-type $o A1", 3000)
    end)
end)

describe("a waived fee", function()
    it("stays off a ticket that moves, but an added ticket pays it", function()
        h:play("o = sell show-1 ann A1 --method cash\nwaive-fee $o" .. WHY)
        h:grants("move $o A1 A2", { price = 4400 })
        h:grants("add-seats $o A3", { price = 4400 + 4620 })
        h:grants("move $o A2 show-2:A2 A3 show-2:A3", { price = 4400 + 4620 })
    end)
end)

describe("a voucher", function()
    it("keeps its unused part through a split", function()
        h:play "set-code FIFTY voucher --amount 5000 --currency EUR"
        h:play "o = sell show-1 ann A1 A2 --code FIFTY --method cash"
        local price = h:grants "order $o".price
        h:grants("change-type $o A1=child A2=child" .. WHY)
        local part = h:grants "split $o A2".orders[2].order
        costs("change-type $o A1", price // 2)
        costs(("change-type %s A2"):format(part), price // 2)
    end)

    it("keeps its unused part through a free move", function()
        h:play "set-code FIFTY voucher --amount 5000 --currency EUR"
        h:play "o = sell show-1 ann A1 A2 --code FIFTY --method cash"
        local price = h:grants "order $o".price
        h:grants("change-type $o A1=child A2=child" .. WHY)
        h:grants("move-free $o A2 A3" .. WHY)
        costs("change-type $o A1 A3", price)
    end)
end)

describe("a change of type", function()
    it("uses the price list of the sale", function()
        h:play "o = sell show-1 ann A1 --method cash"
        set_list { 20, 25 }
        h:grants "add-seats $o A2"
        set_list({ 20, 28 }, { 40, 50 })
        costs("change-type $o A1=child", 2420 + 4620)
        costs("change-type $o A2=child", 2420 + 2970)
        costs("change-type $o A1 A2", 2 * 4620)
    end)

    it("uses the prices of a reservation, and of the sale before a split", function()
        h:play "o = reserve show-1 ann A1 A2 --until 2027-02-01"
        set_list({ 20, 28 }, { 40, 50 })
        h:play "collect $o 9240 --method cash\nsplit $o A2"
        costs("change-type $o A1=child", 2420)
    end)

    it("uses the category that was bought, until the customer moves the ticket to another date", function()
        h:grants { "set-price-list", "show", (priced.LIST:gsub('{"default":"20"}', '{"default":"20","best":"35"}')) }
        h:play("o = sell show-1 ann A1 --method cash\nmove-free $o A1 B1" .. WHY)
        costs("change-type $o B1=child", 2420)
        costs("change-type $o B1", 4620)
        h:grants("move $o B1 B2", { price = 4620 })
        costs("change-type $o B2=child", 2420)
        costs("change-type $o B2", 4620)
        h:grants("move $o B2 show-2:B2", { price = 6820 })
        costs("change-type $o B2=child", 4070)
    end)

    it("asks for a code if a count could mean tickets with different prices", function()
        h:play "o = sell show-1 ann FLOOR*2 --method cash\nadd-seats $o FLOOR*1 --waive-price"
        h:refuses("change-type $o FLOOR*1=child" .. WHY, { code = "BADARG", reason = "tickets_differ" })
        costs("change-type $o FLOOR*3=child", 2 * 2420)
    end)
end)

describe("under a policy's price function", function()
    local POLICY = [[return policy { price = require("usher.rules").price_zones {
        default = { %d, child = 2000 }, best = { 6000, child = 3500 } } }]]
    before_each(function()
        h:deploy(POLICY:format(4000))
        h:play "add-event film big --currency EUR\no = sell film ann A1 A2 --method cash"
    end)

    it("a change and its opposite keep the price after a rise", function()
        h:deploy(POLICY:format(5000))
        costs("change-type $o A1=child", 6000)
        costs("change-type $o A2=child", 4000)
        costs("change-type $o A1", 6000)
        costs("change-type $o A2", 8000)
    end)

    it("a free upgrade stays free", function()
        h:play("move-free $o A1 B1" .. WHY)
        costs("change-type $o B1=child", 6000)
        costs("change-type $o B1", 8000)
    end)
end)

describe("a new charge", function()
    it("first withdraws a refund that staff have not paid yet", function()
        h:play("o = sell show-1 ann A1 --method card\nchange-type $o A1=child" .. WHY)
        local order = h:grants("change-type $o A1=student --method cash" .. WHY, { refund_owed = 1100, balance = 0 })
        assert.same({ 0, 0 }, { order.settlement.collect, order.settlement.hand_back })
        order = h:grants("add-seats $o A2", { paid = 4620, balance = 3520 })
        assert.equal(3520, order.settlement.collect)
    end)

    it("takes back from a gift card what has returned to it, if the request names the card", function()
        h:play "set-code CARD-0001 gift-card --amount 9000\no = sell show-1 ann A1 --code CARD-0001 --method cash"
        costs("change-type $o A1=child", 2420)
        h:grants("change-type $o A1 --code CARD-0001" .. WHY, { price = 4620, balance = 0 })
    end)

    it("leaves a refund that a program may be paying, unless the customer gives that up", function()
        h:play("o = sell show-1 ann A1 --method acme --reference pay_1\nchange-type $o A1=child" .. WHY)
        h:grants("change-type $o A1" .. WHY, { refund_owed = 2200, balance = 2200 })
        h:grants("waive-refund $o" .. WHY, { balance = 0, paid = 4620 })
    end)
end)

describe("a pass", function()
    local function left() return h:grants("codes PASS")[1].left end
    before_each(function()
        h:play "set-code PASS pass --uses 2\no = sell show-1 ann A1 A2 --code PASS --method cash"
    end)

    it("pays for no ticket that staff give away, also if it is used up", function()
        h:play "add-seats $o A3 --waive-price\nmove $o A3 A4"
        assert.equal(0, left())
        h:refuses("set-price $o 100 A4" .. WHY, { reason = "code_used_up" })
        h:grants("waive-price $o A1" .. WHY)
        assert.equal(1, left())
        h:grants "cancel $o A4"
        assert.equal(1, left())
    end)
end)

describe("a subscriber", function()
    before_each(function()
        h:install "usher:subscriptions"
        priced.add_production(h, "cup", priced.LIST, 28)
        h:grants "set-series all All 'default=120; default/child=48' cup-1 cup-2 cup-3 cup-4"
        h:play "o = sell-subscription all A1 A2 --method card"
    end)

    local function renewed_seats()
        h:play "set-series next Next default=60 cup-27 cup-28\nopen-renewal next all 2027-03-25"
        h:advance "1m"
        local seats = {}
        for label in pairs(h:grants "seats cup-27".taken or {}) do seats[#seats + 1] = label end
        table.sort(seats)
        return table.concat(seats, " ")
    end

    it("keeps the series' price on an equal seat after the list's has risen", function()
        h:grants { "set-price-list", "cup", (priced.LIST:gsub('"40"', '"50"')) }
        h:grants("move $o cup-1:A1 cup-1:A5", { price = 24000 })
    end)

    it("is corrected at the prices of the sale", function()
        h:grants "set-series all All 'default=160; default/child=60' cup-1 cup-2 cup-3 cup-4"
        costs("change-type $o cup-1:A1=child", 24000 - 3000 + 1200)
        costs("change-type $o cup-1:A1", 24000)
    end)

    it("is corrected in the category that was bought", function()
        h:grants "set-series two Two 'default=60; default/child=24; best=90; best/child=40' cup-5 cup-6"
        h:play("o = sell-subscription two A1 --method card\nmove-free $o cup-5:A1 cup-5:B1" .. WHY)
        costs("change-type $o cup-5:B1=child", 4200)
        costs("change-type $o cup-5:B1", 6000)
    end)

    it("keeps the series' price for a single date that is split off, also twice", function()
        local part = h:grants "split $o cup-1:A1 cup-1:A2".orders[2].order
        for _, id in ipairs { h:grants(("split %s A2"):format(part)).orders[2].order, part } do
            local seat = id == part and "A1" or "A2"
            costs(("change-type %s %s=child"):format(id, seat), 1200)
            costs(("change-type %s %s"):format(id, seat), 3000)
        end
    end)

    it("pays the single price for a seat that was given back and bought again", function()
        h:play "cancel $o cup-1:A1\nadd-seats $o cup-1:A1=child"
        costs("change-type $o cup-1:A1", 24000 - 3000 + 4620)
    end)

    it("who is split off keeps the series' price and the renewal", function()
        local part = h:grants "split $o cup-1:A2 cup-2:A2 cup-3:A2 cup-4:A2".orders[2].order
        h:grants(("change-subscriber %s A2 --type child"):format(part) .. WHY)
        h:grants("order " .. part, { price = 4800 })
        h:grants "cancel-subscriber $o A1"
        assert.equal("A2", renewed_seats())
    end)

    it("is not renewed if the other dates were used before their start", function()
        for date = 1, 3 do h:grants("admit $o --event cup-" .. date) end
        h:grants "cancel-subscriber $o A2"
        assert.equal("A1", renewed_seats())
    end)

    for leaver, seats in pairs { A2 = "A1", ["'*'"] = "" } do
        it("is not renewed after cancel-subscriber " .. leaver .. " late in the season", function()
            h:pass((59 + 3) * 24 .. "h")
            h:grants("cancel-subscriber $o " .. leaver)
            assert.equal(seats, renewed_seats())
        end)
    end
end)

describe("a guest list", function()
    it("touches only its own free tickets", function()
        local id = h:grants { "add-guests", "show-1", "Dan Hill +1" }.guests[1].order
        h:play(("add-seats %s B7\nadd-seats %s B8 --waive-price"):format(id, id))
        assert.equal("repeated", h:grants { "add-guests", "show-1", "Dan Hill +1" }.guests[1].already)
        h:grants { "add-guests", "show-1", "Dan Hill", "--earlier", "replace" }
        local order = h:grants("order " .. id, { price = 6820 })
        assert.same({ 3, "B7", "B8" }, { #order.seats, order.seats[2].seat, order.seats[3].seat })
    end)

    it("says that it has a name twice", function()
        local added = h:grants { "add-guests", "show-1", "Dan Hill\nEva Lang\nHILL Dan" }
        assert.equal(1, added.guests[3].same_as_line)
        assert.same({ "HILL Dan is listed twice, on lines 1 and 3" }, added.notes)
    end)
end)

describe("a change", function()
    it("names the tickets that were used", function()
        h:play "o = sell show-1 ann A1 A2 --method cash"
        h:grants { "scan", "--event=show-1", h:grants "tickets $o".tickets[1].code }
        assert.equal("A1", h:grants("change-type $o A1=child A2=child --dry-run" .. WHY).used_tickets[1].seat)
        assert.is_nil(h:grants("change-type $o A2=child --dry-run" .. WHY).used_tickets)
    end)
end)

describe("a cent of rounding", function()
    before_each(function() -- A ticket costs 49.385, or 19.635 for a child.
        h:grants { "set-price-list", "show", [[{"currency":"EUR","prices":{"default":"41.50"},
            "types":[{"type":"child","name":"Child","prices":{"default":"16.50"}}],
            "taxes":[{"text":"VAT","percent":19,"included":false}]}]] }
    end)

    it("stays where a split has left it", function()
        h:play "o = sell show-1 ann A1 A2 --method cash\np = split $o A2"
        costs("change-type $p A2=child", 1963)
        costs("change-type $p A2", 4938)
        h:grants("add-seats $p A3 --waive-price", { price = 4938 })
        h:grants "cancel $p A3"
        h:grants("order $p", { price = 4938, balance = 0 })
    end)

    it("does not pass to or from a ticket with a manager's price", function()
        for _, sale in ipairs { { "A1", "A2" }, { "A4", "A3" } } do
            h:play(("o = sell show-1 ann %s %s --method cash"):format(table.unpack(sale)))
            costs("set-price $o 3000 " .. sale[2], 4939 + 3000)
            h:grants(("change-type $o %s=child"):format(sale[1]) .. WHY)
            costs("change-type $o " .. sale[1], 4939 + 3000)
        end
    end)
end)

it("a policy's discount does not count as one of staff because its source begins with that word", function()
    h = priced.new { policy = [[return policy { hooks = { take = function(tx, order)
        if order.seats[1] then tx:add_line(order, { text = "Crew", amount = -620, source = "staffing" }) end
    end } }]] }
    h:install "usher:members"
    h:play "set-membership Friend 5000 EUR\nsell-items ann membership --method cash"
    h:play "o = sell show-1 bob A1 --unpaid\ngive $o ann"
    h:grants("add-seats $o A2", { price = 4000 + 4620 })
end)
