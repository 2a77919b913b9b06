--- Named fees and discounts from the hooks and commands of policies and plugins.
local test = require "usher.test"
local shared = require "spec.policy.bills.named_lines_setup"

local PRICED, COVER = shared.PRICED, shared.COVER
local new_house, install, extras, with_cover = shared.new_house, shared.install, shared.extras, shared.with_cover

local BUG = { code = "INTERNAL" }

--- Installs a plugin whose command, which has the plugin's name, runs `body` for an order.
local function install_command(house, name, needs, body)
    return install(house, needs, ([[commands = { command { name = %q, args = { { "order", "order" } },
        run = function(tx, req) local order = req.order return %s end } }]]):format(name, body), name)
end

describe("the option terms in a plugin", function()
    local FREE = "{ tickets = { { price = 0, shares = {} } }, charges = {}, rest = 0 }"
    for method, call in pairs { book = "tx:book { customer = 'x', event = '1', seats = { 'A2' }, terms = %s }",
        move = "tx:move(order, { 'A2' }, { terms = %s })" } do
        it("needs its own permission in tx:" .. method, function()
            local house = new_house()
            house:play "o = book 1 ann A1"
            install_command(house, "p", ("%q"):format(method), call:format(FREE))
            assert.matches("tx:terms is not permitted", house:refuses("p $o", BUG).message)
            assert.equal("free", house:status "A2")
            local response = install_command(house, "q", ("%q, 'terms'"):format(method), call:format(FREE))
            assert.matches("change the price of any order: tx:terms", table.concat(response.permissions, "\n"))
            house:grants("q $o", { price = 0 })
        end)
    end
end)

describe("a plugin", function()
    local ADD = "tx:add_line(order, { text = 'Cover', amount = 500, source = 'staff:eve' })"

    it("adds a line only with permission, and under its own name", function()
        local house = new_house()
        house:play "o = book 1 ann A1 --method card"
        install_command(house, "p", "", ADD)
        assert.matches("tx:add_line is not permitted", house:refuses("p $o", BUG).message)
        local response = install_command(house, "q", "'add_line'", ADD)
        assert.matches("add fees, discounts or items", table.concat(response.permissions, "\n"))
        house:grants("q $o", { price = 4500, balance = 500 })
        assert.same({ ["Cover plugin:q"] = 500 }, extras(house))
        house:grants("bill $o", { tax = 900 })
    end)

    it("removes and replaces only its own lines", function()
        local house = new_house [[price = function() return 4000 end, charges = { { text = "Cover", price = 100 } }]]
        house:play "o = book 1 ann A1"
        install_command(house, "p", "'add_line'", ADD)
        install_command(house, "q", "'add_line'", "tx:add_line(order, { text = 'Cover', amount = 7, replace = true })")
        install_command(house, "r", "'remove_line'", "tx:remove_line(order, { text = 'Cover' })")
        install_command(house, "s", "'add_line', 'remove_line'", "tx:remove_line(" .. ADD .. ", { text = 'Cover' })")
        for name in ("pqqs"):gmatch "." do house:grants(name .. " $o") end
        house:refuses("r $o", { code = "NOTFOUND" })
        assert.same({ ["Cover policy"] = 100, ["Cover plugin:p"] = 500, ["Cover plugin:q"] = 7 }, extras(house))
    end)
end)

describe("a plugin's item", function()
    local ITEM = "{ item = 'map', text = 'Map', price = 300, source = 'policy'%s }"

    it("needs the permission add_item, also in tx:book, and cannot be a gift card", function()
        local house = new_house()
        house:play "o = book 1 ann A1 --method card"
        install_command(house, "p", "'book'", "tx:book { customer = 'x', items = { " .. ITEM:format "" .. " } }")
        assert.matches("tx:add_item is not permitted", house:refuses("p $o", BUG).message)
        install_command(house, "q", "'add_item'", "tx:add_item(order, " .. ITEM:format ", gift_card = true" .. ")")
        assert.matches("gift card", select(2, house:run "q $o").message)
    end)

    it("has the plugin's name, and no other plugin can remove it", function()
        local house = new_house()
        local add, remove = "tx:add_item(order, " .. ITEM:format "" .. ")", "tx:remove_item(%s, { item = 'map' })"
        house:play "o = book 1 ann A1 --method card"
        install_command(house, "p", "'add_item'", add)
        install_command(house, "q", "'add_item', 'remove_item'", remove:format(add))
        install_command(house, "r", "'remove_item'", remove:format "order")
        house:grants("p $o", { price = 4300 })
        house:grants("q $o", { price = 4300 })
        house:refuses("r $o", { code = "NOTFOUND" })
        assert.same({ ["Map plugin:p"] = 300 }, extras(house))
    end)

    it("from the hook take is there once after an expired hold is confirmed", function()
        local house = new_house(PRICED .. ", late_confirm = true")
        install(house, "'add_item'", "hooks = { take = function(tx, order) tx:add_item(order, " .. ITEM:format ""
            .. ") end }")
        house:play "o = hold 1 ann A1"
        house:pass "11m"
        house:grants("confirm $o", { price = 4300 })
    end)
end)

describe("a line from the hook take", function()
    it("is part of what a booking pays, also in a dry run", function()
        local house = with_cover()
        house:grants("book 1 ann A1 --method cash --dry-run", { price = 4600, paid = 4600 })
        house:grants("book 1 ann A1 --method cash", { price = 4600, paid = 4600, balance = 0 })
        house:grants("book 1 bob A2", { price = 4600, paid = 4600, balance = 0 })
    end)

    for policy, price in pairs { [PRICED] = 4000, [""] = 0 } do
        it("stays once while a hold changes its seats, at a ticket price of " .. price, function()
            local house = with_cover(policy)
            house:play "o = hold 1 ann A1"
            house:grants("set-seats $o A2 A3", { price = 2 * price + 600 })
            house:grants("set-seats $o A3", { price = price + 600 })
            house:grants("move $o A3 A1", { price = price + 600 })
            house:grants "set-seats $o A1 A2 FLOOR*2"
            house:grants("release $o A1", { price = 3 * price + 600 })
            house:grants("release $o FLOOR*1", { price = 2 * price + 600 })
            house:grants("set-seats $o A1", { price = price + 600 })
            house:grants("confirm $o --method cash", { paid = price + 600 })
            house:grants("move $o A1 A2", { price = price + 600 })
            assert.same(COVER, extras(house))
        end)
    end

    it("leaves a hold with its tickets if it is a discount or for particular seats", function()
        local house = new_house(PRICED .. [[, hooks = { take = function(tx, order)
            tx:add_line(order, { text = "Group", amount = -800 })
            tx:add_line(order, { text = "Cushion", amount = 100, seats = { "A1" } })
        end }]])
        house:play "o = hold 1 ann A1 A2"
        house:grants("set-seats $o A2", { price = 3600 })
    end)

    it("is there once after an expired hold is confirmed", function()
        local house = with_cover(PRICED .. ", late_confirm = true")
        house:play "o = hold 1 ann A1"
        house:pass "11m"
        house:grants("confirm $o", { price = 4600 })
        assert.same(COVER, extras(house))
    end)

    it("is there once after its event is restored", function()
        local house = with_cover()
        house:play "o = book 1 ann A1 --method card"
        house:grants "remove-event 1 --cancel-orders"
        house:grants "restore-event 1"
        house:grants("order $o", { status = "booked", price = 4600, balance = 0 })
        assert.same(COVER, extras(house))
    end)
end)

describe("a line from the hook reseat", function()
    it("is settled together with the move, and leaves the adjustment", function()
        local house = new_house(PRICED .. [[, hooks = { reseat = function(tx, order)
            tx:add_line(order, { text = "Move", amount = 300 })
            tx:add_line(order, { text = "Post", amount = 100 })
        end }]])
        install_command(house, "p", "'amend'", "tx:amend(order, { price = 4050 })")
        house:play "o = book 1 ann A1 --unpaid\np $o\npay $o --method card"
        house:grants("move $o A1 A4", { price = 2450, balance = 0, refund_owed = 1600 })
        assert.same({ ["Move policy"] = 300, ["Post policy"] = 100, ["adjustment policy"] = 50 }, extras(house))
    end)

    it("follows the seats of a hold with replace", function()
        local house = new_house()
        install(house, "'add_line'", [[hooks = (function()
            local function cover(tx, order)
                tx:add_line(order, { text = "Cover", amount = (#order.seats - 1) * 100, replace = true })
            end
            return { take = cover, reseat = cover } end)()]])
        house:play "o = hold 1 ann A1 A2"
        house:grants("set-seats $o A1 A2 A3", { price = 12200 })
        house:grants("set-seats $o A1", { price = 4000 })
        assert.same({}, extras(house))
    end)
end)

describe("the tax in a named line", function()
    local VAT = "{ text = 'VAT', percent = 7, included = true }"
    local function party(charges, sale)
        local house = test.house { rows = { "A: " .. ("."):rep(48) }, events = { ["1"] = { currency = "EUR" } },
            policy = ("return policy { price = function() return 2500 end, charges = { %s } }"):format(charges or VAT) }
        local seats = {}
        for i = 1, 46 do seats[i] = "A" .. i end
        house:play((sale or "o = book 1 ann %s --method card"):format(table.concat(seats, " ")))
        return house
    end

    local function discounted(charges)
        local house = party(charges)
        house:grants "set-price $o 92000 --reason group"
        return house
    end

    --- Returns the taxes of the orders, summed by seat and by name.
    local function taxes(house, ...)
        local sums = {}
        for _, order in ipairs { ... } do
            for _, line in ipairs(house:grants("bill " .. order).lines) do
                for _, tax in ipairs(line.taxes) do
                    for _, key in ipairs { line.seat, tax.name } do sums[key] = (sums[key] or 0) + tax.amount end
                end
            end
        end
        return sums
    end

    it("is rounded once for the order, whenever a line is added or changed", function()
        local house = discounted()
        house:grants("bill $o", { tax = 6019 })
        house:grants "goodwill $o 1234 --reason draught"
        house:grants("bill $o", { tax = 5938 })
        for _, price in ipairs { 80000, 79990, 200000, 300, 0, 92000 } do
            house:grants(("set-price $o %d --reason group"):format(price))
            house:grants("bill $o", { tax = math.floor(price * 7 / 107 + 0.5) })
        end
    end)

    it("is rounded once for each tax", function()
        local sums = taxes(discounted(VAT .. ", { text = 'City', percent = 5, tax = true }"), "$o")
        assert.same({ 5732, 4381 }, { sums.VAT, sums.City })
    end)

    it("is rounded again when a hold's fee moves, and when an earlier line is removed", function()
        local house = party(VAT, "o = hold 1 ann %s")
        install_command(house, "p", "'add_line'", "tx:add_line(order, { text = 'Cover', amount = 23000 })")
        house:play "p $o\nrelease $o A46\nconfirm $o --method card"
        house:grants("bill $o", { tax = 8864 }) -- Of 1,355.00
        house:play "goodwill $o 20500 --reason draught\nwaive-fee $o Cover --reason regular"
        house:grants("bill $o", { tax = 6019 })
    end)

    it("leaves none on a free ticket, and the other tickets alone", function()
        local house = discounted()
        local expected = taxes(house, "$o")
        house:grants "set-price $o 0 A30 --reason friend"
        expected.A30, expected.VAT = 0, 6019 - expected.A30
        assert.same(expected, taxes(house, "$o"))
    end)

    it("stays with its ticket through a restored event, moves, a gift, a cancellation and a split", function()
        local house = discounted()
        local expected = taxes(house, "$o")
        house:play "remove-event 1 --cancel-orders\nrestore-event 1"
        assert.same(expected, taxes(house, "$o"))
        house:play "move $o A31 A47\nmove-free $o A47 A48 --reason view\ngive $o bob"
        expected.A31, expected.A47, expected.A48 = 0, 0, expected.A31
        assert.same(expected, taxes(house, "$o"))
        house:grants "cancel $o A45"
        expected.A45, expected.VAT = 0, 6019 - expected.A45
        assert.same(expected, taxes(house, "$o"))
        local part = house:grants "split $o A1 A30 A44".orders[2].order
        assert.same(expected, taxes(house, "$o", part))
    end)
end)

describe("an order that a discount has made free stays free", function()
    for name, change in pairs { cancellation = { "book", "cancel $o A1" }, release = { "hold", "release $o A1" },
        split = { "book", "split $o A1" } } do
        it("after a partial " .. name, function()
            local house = new_house [[price = function() return 1200 end,
                charges = { { text = "Order fee", price = 250 }, { text = "VAT", percent = 7, included = true } },
                hooks = { take = function(tx, order)
                    tx:add_line(order, { text = "Gift", amount = -order.price })
                end }]]
            local order = house:grants(change[1] .. " 1 ann A1 A2 A3", { price = 0 }).order
            house:grants((change[2]:gsub("%$o", order)))
            house:grants("order " .. order, { price = 0, balance = 0 })
            house:grants((change[2]:gsub("%$o A1", order .. " A2")))
            house:grants("order " .. order, { price = 0, balance = 0 })
        end)
    end
end)
