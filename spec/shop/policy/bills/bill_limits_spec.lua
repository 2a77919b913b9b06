-- Labels: slow
--- Bills at their limits: the largest orders, long histories, changed price lists, and careless policies.
local json = require "cjson"
local test = require "usher.test"

local FEES = { { text = "Booking fee", amount = "1.50", refundable = false },
    { text = "Service", amount = "2", per = "order" } }

local function set_list(h, id, definition)
    definition.currency = "EUR"
    h:grants { "set-price-list", id, json.encode(definition) }
end

--- Publishes a production with the single date ID-1.
local function publish(h, id, list)
    h:grants(("add-production %s --title %s --chart %s --zone UTC --price-list %s --currency EUR")
        :format(id, id, h:grants "event 1".chart, list))
    h:grants(("add-dates %s '2026-03-05 19:30'"):format(id))
    h:grants(("set-production %s --status published"):format(id))
end

local function house(options)
    options.rows, options.policy = options.rows or { "A: ......" }, options.policy or "return policy {}"
    options.events = { ["1"] = { currency = "EUR" }, ["2"] = { currency = "EUR" } }
    return test.house(options)
end

--- Asserts that the order's bill adds up to its price and the `kept` fees, and needs no adjustment. Returns the bill.
local function check_bill(h, id, kept)
    local order, bill, adjustment = h:grants("order " .. id), h:grants("bill " .. id), 0
    local page = bill
    while page do
        for _, line in ipairs(page.lines) do
            adjustment = adjustment + (line.text == "adjustment" and line.gross or 0)
        end
        page = page.after and h:grants(("bill %s --after %d"):format(id, page.after))
    end
    assert.same({ gross = order.price + kept, adjustment = 0 }, { gross = bill.gross, adjustment = adjustment })
    return bill
end

describe("an order of 1,000 tickets", function()
    local function sell(code)
        local rows = {}
        for i, name in ipairs { "A", "B", "C", "D", "E", "F" } do rows[i] = name .. ": " .. ("."):rep(200) end
        local h = house { rows = rows }
        set_list(h, "list", { prices = { default = "33.33" }, fees = FEES,
            codes = { code or { code = "club", percent = 15 } },
            taxes = { { text = "VAT", percent = "7", included = false } } })
        for _, id in ipairs { "p", "q" } do publish(h, id, "list") end
        return h, h:grants "book p-1 ann A1..A200 B1..B200 C1..C200 D1..D200 E1..E199 q-1:F9 --code CLUB --method cash"
    end

    it("is sold, moved, partly cancelled, called off and restored", function()
        local h, order = sell()
        local id = order.order
        h:grants("move " .. id .. " p-1:A1 p-1:F1", { price = order.price })
        local price = h:grants("cancel " .. id .. " B1..B100").price
        local kept = h:grants("order " .. id).refunds[1].kept
        local before = check_bill(h, id, kept)
        set_list(h, "list", { prices = { default = "50" },
            taxes = { { text = "VAT", percent = "19", included = false } } })
        h:grants "cancel-orders p-1"
        check_bill(h, id, 0)
        h:grants "restore-event p-1"
        h:grants("order " .. id, { price = price, balance = 0 })
        assert.same(before.taxes, check_bill(h, id, kept).taxes)
        assert.same({}, h:grants "removed-events")
    end)

    it("has a bill in pages if cancellations keep moving a voucher", function()
        local h, order = sell { code = "club", amount = "5000", per = "order" }
        for i = 1, 5 do h:grants(("cancel %s A%d"):format(order.order, i)) end
        local first = h:grants("bill " .. order.order)
        local page, gross, tax = first, 0, 0
        assert.is_number(first.after)
        while page do
            assert.same({ first.gross, first.taxes }, { page.gross, page.taxes })
            for _, line in ipairs(page.lines) do gross, tax = gross + line.gross, tax + line.gross - line.net end
            page = page.after and h:grants(("bill %s --after %d"):format(order.order, page.after))
        end
        assert.same({ first.gross, first.tax }, { gross, tax })
    end)

    it("gets few lines for each ticket that is cancelled", function()
        local h, order = sell()
        local count = #h:grants("bill " .. order.order).lines
        for i = 1, 30 do h:grants(("cancel %s A%d"):format(order.order, i)) end
        assert.is_true(#h:grants("bill " .. order.order).lines - count < 30 * 20)
    end)
end)

describe("an order of 50 dates from different price lists", function()
    it("is sold, moved, partly cancelled, called off and restored", function()
        local h, seats = house { rows = { "A: ....." } }, {}
        for i = 1, 50 do
            set_list(h, "list" .. i, { prices = { default = tostring(20 + i) }, fees = FEES,
                taxes = { { text = "VAT", percent = tostring(i), included = false },
                    { text = "Levy", percent = "2", included = true } } })
            publish(h, "p" .. i, "list" .. i)
            seats[i] = ("p%d-1:A1..A4"):format(i)
        end
        local order = h:grants("book p1-1 ann " .. table.concat(seats, " ") .. " --method cash")
        local id = order.order
        h:grants("move " .. id .. " p7-1:A1 p7-1:A5", { price = order.price })
        local price = order.price - (4 * 3050 + 200) * 109 // 100
        h:grants("cancel " .. id .. " p9-1:A1..A4", { price = price })
        local kept = h:grants("order " .. id).refunds[1].kept
        local before = check_bill(h, id, kept)
        h:grants "cancel-orders p10-1"
        h:grants("order " .. id, { price = price - (4 * 3150 + 200) * 110 // 100 })
        h:grants "restore-event p10-1"
        h:grants("order " .. id, { price = price, balance = 0 })
        assert.same(before.taxes, check_bill(h, id, kept).taxes)
    end)
end)

describe("a partial cancellation", function()
    local function two_productions(second_list)
        local h = house {}
        for _, id in ipairs { "one", "two" } do
            set_list(h, id, { prices = { default = "40" },
                fees = { { text = "Service", amount = "2", per = "order" } } })
        end
        publish(h, "p", "one")
        publish(h, "q", second_list)
        return h, h:grants "book p-1 ann A1 A2 q-1:A1"
    end

    it("charges an order fee once after the dates have got separate price lists", function()
        local h, order = two_productions "one"
        h:grants "set-production q --price-list two"
        h:grants("cancel " .. order.order .. " A2", { price = order.price - 4000 })
    end)

    it("keeps both order fees after the dates have got the same price list", function()
        local h, order = two_productions "two"
        h:grants "set-production q --price-list one"
        h:grants("cancel " .. order.order .. " A2", { price = order.price - 4000 })
    end)

    it("keeps a small fee whose share of a tax was rounded below 0", function()
        local h = house { policy = [[return policy { price = function() return 100 end, charges = {
            { text = "A", per = "ticket", price = 100 }, { text = "B", per = "ticket", price = 100 },
            { text = "Kept", per = "ticket", price = 101, refundable = false },
            { text = "Levy", percent = 0.5, tax = true } } }]] }
        local id = h:grants "book 1 ann A1".order
        h:grants("cancel " .. id)
        assert.is_true(h:grants("bill " .. id).tax >= 0)
    end)
end)

describe("standing tickets that were sold at different prices", function()
    it("keep their own prices", function()
        local h = house { areas = { FLOOR = 10 }, kv = { price = 4000 }, policy = [[return policy {
            price = function(tx) return tx:get "price" end,
            charges = { { text = "VAT", percent = 10, tax = true } },
            commands = { command { name = "grow", args = { { "order", "order" } }, run = function(tx, req)
                tx:set("price", 8000)
                return tx:move(req.order, { "FLOOR*3" })
            end } } }]] }
        local id = h:grants "book 1 ann FLOOR*2".order
        h:grants("grow " .. id, { price = 17600 })
        h:grants("cancel " .. id .. " FLOOR*1", { price = 13200 })
    end)
end)

describe("a policy that recurses without end through a metamethod", function()
    for name, call in pairs { total = "require('engine.charges').total({ endless }, { 1 })",
        terms = "tx:terms(order, { endless })", move = "tx:move(order.id, { endless })",
        add_line = "tx:add_line(order, endless)",
        book = "tx:book { customer = 'b', seats = { endless } }",
        swap = "tx:swap(order, {}, order, {}, endless)",
    } do
        it("gets an error from " .. name, function()
            local h = house { policy = ([[return policy { commands = { command { name = "loop",
                args = { { "order", "order" } }, run = function(tx, req)
                    local order, endless = req.order, {}
                    local function call() return %s end
                    setmetatable(endless, { __index = call })
                    return call()
                end } } }]]):format(call) }
            h:refuses("loop " .. h:grants "book 1 ann A1".order, { code = "INTERNAL" })
        end)
    end
end)

describe("an order that a policy has written itself", function()
    --- Books four tickets, and returns the house and the order's ID. The command `edit` runs `code` for the order.
    local function booking(code)
        local h = house { policy = ([[return policy {
            price = function() return 4000 end, charges = { { text = "VAT", percent = 10, tax = true } },
            commands = { command { name = "edit", args = { { "order", "order" } }, run = function(tx, req)
                local order, charges = req.order, tx:order_field(req.order, "charges")
                %s
                return order
            end } } }]]):format(code) }
        return h, h:grants "book 1 ann A1 A2 A3 2:A4".order
    end

    it("loses only the price of the cancelled tickets if another one has a negative price", function()
        local h, id = booking [[local copy = tx:order_copy(order.id)
            copy.places[1].price, copy.fields.shares = -500, nil
            tx:order_put(order.id, copy)]]
        h:grants("edit " .. id, { price = 17600 })
        h:grants("cancel " .. id .. " A2", { price = 13200 })
        h:grants "cancel-orders 2"
        h:grants("order " .. id, { price = 8800 })
    end)

    it("can be cancelled whatever the numbers in its charges are", function()
        for _, change in ipairs { "rate = 150000", "rate = -5", "price, charges[1].rate = math.mininteger, 0" } do
            local h, id = booking(([[charges[1].%s
                tx:set_order_field(order, "charges", charges)
                local copy = tx:order_copy(order.id)
                copy.fields.shares = nil -- As in an order of version 0.3.0.
                tx:order_put(order.id, copy)]]):format(change))
            h:grants("edit " .. id)
            h:grants("cancel " .. id)
            h:grants("bill " .. id, { gross = 0, tax = 0 })
        end
    end)

    it("cannot be sold on terms with a metamethod", function()
        local h, id = booking [[local terms = setmetatable({}, { __index = tx:terms(order, { "1:A1" }) })
            tx:book { customer = "bob", seats = { "1:A6" }, terms = terms }]]
        h:refuses("edit " .. id, { code = "BADARG" })
    end)
end)
