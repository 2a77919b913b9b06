--- New sales and customers' partial cancellations cost the same as in version 0.3.0, to the cent. USHER_SALES sets the
--- number of sales, and needs USHER_RELEASES=0.3.0.
---
--- The sales avoid the amounts that were wrong in that version: a discount per ticket that exceeds its ticket, a fee on
--- a ticket that a code makes free, and several promotion codes.
local cluster = require "spec.support.cluster"
local json = require "cjson"
local process = require "spec.support.process"
local recordings = require "spec.support.recordings"
local release = require("spec.support.released")[3]

local SALES = tonumber(os.getenv "USHER_SALES" or 300)
local SALES_PER_ROUND, SEATS = 50, 400
local PLAN = ([[{"rows":[{"row":"A","seats":%d},{"row":"B","seats":%d,"category":"gold"}],
    "areas":[{"name":"FLOOR","capacity":2000}]}]]):format(SEATS, SEATS)

--- The events that belong to no production get a group discount, and the charges in their attributes.
local POLICY = [[return policy {
    price = function(_, ask, place)
        local price = place.event.attributes.price + (place.category == "gold" and 1001 or 0)
        return (place.type == "child" and price // 2 or price) - (ask.size >= 4 and 111 or 0)
    end,
    charges = function(_, ask, event)
        local list = { ask.size >= 3 and { text = "Group", percent = -7.5 } or nil }
        for _, charge in ipairs(event.attributes.charges) do list[#list + 1] = charge end
        return list
    end,
}]]

local random = math.random
local function maybe(value) return random(2) == 1 and value or nil end
local function decimal(least, most) return ("%.2f"):format(random(least, most) / 100) end
local function percent(most) return random(1, most * 10) / 10 end

--- Returns a list of about half of the arguments.
local function some(...)
    local list = {}
    for _, value in ipairs { ... } do list[#list + 1] = maybe(value) end
    return list
end

local function encode(value) return (json.encode(value):gsub("{}", "[]")) end

--- Returns a price list, and whether it adds a tax to the prices.
local function random_price_list(code)
    local taxes = some({ text = "VAT", percent = percent(25), included = random(3) > 1 },
        { text = "Levy", percent = percent(5), included = random(3) > 1 })
    local adds_tax = false
    for _, tax in ipairs(taxes) do adds_tax = adds_tax or not tax.included end
    local codes = { { code = code, percent = random(90) }, { code = code, amount = decimal(1, 499), per = "ticket" },
        { code = code, amount = decimal(1, 490) } }
    return encode { currency = "EUR", prices = { default = decimal(1000, 9999), gold = decimal(1000, 19999) },
        types = { { name = "child", prices = { default = decimal(500, 3000) } } }, taxes = taxes,
        fees = some({ text = "Ticket fee", amount = decimal(1, 300), refundable = random(2) == 1 },
            { text = "Order fee", amount = decimal(1, 500), per = "order", refundable = random(2) == 1 },
            { text = "Service", percent = percent(12), refundable = random(2) == 1 }),
        codes = { codes[random(#codes)] } }, adds_tax
end

local function random_attributes()
    return encode { price = random(1000, 9999), charges = some({ text = "Rebate", price = -random(2000) },
        { text = "Fee", price = random(300), per = "ticket", refundable = random(2) == 1 },
        { text = "Postage", price = random(500) }, { text = "Sales tax", percent = percent(10) },
        { text = "VAT", percent = percent(20), included = true }) }
end

--- Returns the amounts of an order that must agree.
local function amounts_of(order, compares_refunds)
    local amounts = { price = order.price, lines = {}, balance = order.balance }
    for k, line in ipairs(order.lines) do
        amounts.lines[k] = json.encode { line.event or "", line.text or "", line.total, line.included }
    end
    table.sort(amounts.lines) -- The charges of several events follow the order of the remaining tickets.
    local refund = compares_refunds and order.refunds and order.refunds[#order.refunds]
    amounts.refund = refund and { refund.price, refund.kept }
    amounts.paid = compares_refunds and order.paid
    return amounts
end

--- Makes the sales, and returns the amounts after each step, and the commands that led to it.
local function sell(c)
    local client, history, amounts, histories = assert(c:connect(1, 60)), {}, {}, {}
    local function send(...)
        history[#history + 1] = table.concat({ ... }, " ")
        local reply, problem = client:call(...)
        return json.decode((assert(reply, tostring(problem) .. " after " .. history[#history])))
    end
    local function note(order, compares_refunds)
        amounts[#amounts + 1] = amounts_of(order, compares_refunds)
        histories[#amounts] = table.concat(history, "\n")
    end

    process.wait_for("the ledger exists", 30, function() return c:must(1, "status").feature_level >= 3 end)
    send("add-chart", "hall", PLAN)
    send("deploy-policy", POLICY)
    math.randomseed(46)
    for round = 1, SALES // SALES_PER_ROUND do
        local events, adds_tax, code = {}, {}, "CODE" .. round
        history = {}
        for _, name in ipairs { "a" .. round, "b" .. round } do
            local list, adds = random_price_list(code .. name)
            send("set-price-list", name, list)
            send("add-production", name, "--title", name, "--chart", "hall", "--zone", "UTC", "--price-list", name)
            send("add-dates", name, "2099-03-05 19:30", "2099-03-06 19:30")
            send("set-production", name, "--status", "published")
            table.move({ name .. "-1", name .. "-2" }, 1, 2, #events + 1, events)
            adds_tax[name .. "-1"], adds_tax[name .. "-2"] = adds, adds
        end
        events[5] = "own" .. round
        send("add-event", events[5], "hall", "--currency", "EUR", "--attributes", random_attributes())
        local setup, seat = #history, 0
        for _ = 1, SALES_PER_ROUND do
            history = table.move(history, 1, setup, 1, {})
            local tickets, compares_refunds, first = {}, true, events[random(5)]
            local has_several_events = random(3) == 1
            for i = 1, random(7) do
                local event = has_several_events and i > 1 and events[random(5)] or first
                seat = seat + 1
                local place = i == 2 and maybe "FLOOR*2" or ({ "A", "B" })[random(2)] .. seat
                tickets[i] = ("%s:%s%s"):format(event, place, random(3) == 1 and "=child" or "")
                -- Version 0.3.0 refunds the tax that was added to a fee that it keeps.
                compares_refunds = compares_refunds and not adds_tax[event]
            end
            local words = { "book", first, "ann", table.unpack(tickets) }
            if first ~= events[5] and not has_several_events and random(2) == 1 then
                table.move({ "--code", code .. first:match "^[^-]*" }, 1, 2, #words + 1, words)
            end
            local order = send(table.unpack(words))
            note(order, true)
            while #tickets > 1 and random(4) > 1 do
                local ticket = table.remove(tickets, random(#tickets)):gsub("%*2", "*1")
                note(send("cancel", order.order, ticket), compares_refunds)
            end
        end
    end
    client:close()
    return amounts, histories
end

local function sell_on(program)
    local c = cluster.new { n = 1, program = program }
    local amounts, histories = sell(c)
    c:close()
    return amounts, histories
end

it("new sales and partial cancellations cost the same as in version 0.3.0", function()
    local old = os.getenv "USHER_SALES" and sell_on(release.program) or recordings.seen(release, "sales", sell)
    local new, histories = cluster.set_up(sell_on)
    assert.equal(#old, #new)
    for step = 1, #old do assert.same(old[step], new[step], histories[step]) end
end)
