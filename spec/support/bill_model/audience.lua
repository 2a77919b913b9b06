--- Sales of extras, memberships, subscriptions and passes. buyers.lua describes the form of an action.
local books = require "bill_model.books"
local buyers = require "bill_model.buyers"
local calendar = require "bill_model.calendar"
local cents = require "bill_model.cents"
local checks = require "bill_model.checks"
local money = require "bill_model.money"
local pricing = require "bill_model.pricing"
local seats = require "bill_model.seats"
local staff = require "bill_model.staff"
local terms = require "bill_model.terms"
local venue = require "bill_model.venue"

local M = {}
local run = venue.run

local EXTRAS, DISCOUNTED_PER_EVENT = { "goods", "dated", "donation", "gift" }, 2

local function customer_of(world) return "c" .. world.step.number end

local function pay(world, order)
    run(world, ("confirm %s --method card"):format(order.id))
    order.status = "booked"
    money.pay(world, order, "card", books.balance(order))
    checks.touched(world)
end

local function edit_membership(world, rng)
    world.membership = { id = "membership", text = "Friend", source = "plugin:members", taxes = {},
        price = rng:pick { 999, 5000 }, percent = rng:pick { 0, 10, 15, 33 } }
    run(world, ("set-membership Friend %d EUR --percent %d"):format(world.membership.price, world.membership.percent))
end
M["edit membership"] = { weight = 2, run = edit_membership }

--- Pays a hold at once, or after it has expired and all prices have changed.
local function pay_sometime(world, rng, order)
    if rng:chance(70) or books.balance(order) == 0 then return pay(world, order) end
    calendar["abandon payment"].run(world, rng, order)
    calendar.wait.run(world)
    edit_membership(world, rng)
    for _, name in ipairs { "policy", "play" } do venue.edit_tariff(world, rng, name) end
    calendar["pay late"].run(world, rng, order)
end

local function open_with(world, id, line, role)
    local order = books.open(world, id, "held", customer_of(world), role)
    order.items[1] = line
    return order
end

-- ---- Extras ----

--- Gives an extra a new price and tax. Returns the line of a sale and the words that ask for it, or nil.
local function some_extra(world, rng, choices)
    local kind, count, event = EXTRAS[rng:int(1, choices)], rng:int(1, 3), rng:pick { "a", "b", "play-1" }
    local item = { id = kind, text = kind, source = "plugin:extras", price = rng:pick { 1, 450, 999 }, taxes = {},
        is_kept = kind == "donation", gift_card = kind == "gift" or nil }
    local words, options = ("%s --count %d --amount %d"):format(kind, count, item.price), ""
    if kind == "dated" then
        if world.events[event].status ~= "open" then return nil end
        item.id, item.event, words = "dated." .. event, event, words .. " --event " .. event
    end
    if kind == "goods" or kind == "dated" then
        item.taxes[1] = { name = "VAT", rate = rng:pick { 550, 1900 }, included = rng:chance(70) }
        options = (" --tax %g%s"):format(item.taxes[1].rate / 100, item.taxes[1].included and "" or " --tax-added")
    end
    run(world, ("set-extra %s %s %d EUR --extra %s%s"):format(kind, kind, item.price, kind,
        item.is_kept and " --no-refund" or options))
    return terms.item_line(item, count), words
end

M["buy extra"] = { weight = 4, run = function(world, rng)
    local line, words = some_extra(world, rng, #EXTRAS)
    if not line then return false end
    local response = run(world, ("hold-extra %s %s"):format(customer_of(world), words))
    pay_sometime(world, rng, open_with(world, response.order, line))
end }

M["add extra"] = { weight = 6, on = "booked", run = function(world, rng, order)
    local price, line, words = books.price(order), some_extra(world, rng, #EXTRAS - 1)
    if not line or order.adjustment ~= 0 then return false end
    run(world, ("add-extra %s %s"):format(order.id, words))
    table.insert(order.items, line)
    books.settle_difference(world, order, price)
end }

--- Once all tickets are for one date, the dated extras of the dates that they have left follow them.
local function follow_tickets(world, order, old_tickets)
    local event, was_left = order.tickets[1].event, {}
    for _, ticket in ipairs(order.tickets) do
        if ticket.event ~= event then return end
    end
    for _, ticket in ipairs(old_tickets) do was_left[ticket.event] = ticket.event ~= event end
    local position = 1
    for _ = 1, #order.items do
        local line, price = order.items[position], books.price(order)
        if line.text == "dated" and was_left[line.event] then
            local item = terms.copy(line.sold_as)
            item.id, item.event = "dated." .. event, event
            table.insert(order.items, terms.item_line(item, line.count))
            books.settle_difference(world, order, price)
            table.remove(order.items, position)
            books.settle(world, order)
        else
            position = position + 1
        end
    end
end

for name, action in pairs { move = buyers.move, swap = buyers.swap, ["move free"] = staff["move free"] } do
    M[name] = terms.copy(action)
    M[name].run = function(world, rng, order, other)
        local old = { order.tickets, other and other.tickets }
        if action.run(world, rng, order, other) == false then return false end
        for i, one in ipairs { order, other } do follow_tickets(world, one, old[i]) end
    end
end

-- ---- Members ----

local function add_discount(world, order)
    local dearest, counts, chosen, prices, cost, gross = {}, {}, {}, 0, 0, 0
    for _, ticket in ipairs(order.tickets) do
        for _, line in ipairs(terms.lines_of(ticket)) do
            if line.kind == "discount" then return end
            gross = gross + (line.kind == "ticket" and line.gross or 0)
        end
        local position = #dearest + 1
        while position > 1 and dearest[position - 1].price < ticket.price do position = position - 1 end
        table.insert(dearest, position, ticket)
    end
    for _, ticket in ipairs(dearest) do
        counts[ticket.event], prices = (counts[ticket.event] or 0) + 1, prices + ticket.price
        if counts[ticket.event] <= DISCOUNTED_PER_EVENT then chosen[#chosen + 1], cost = ticket, cost + ticket.price end
    end
    local amount = cents.scale(gross, cost, prices) * world.membership.percent // 100
    if amount <= 0 then return end
    terms.add_named(order, chosen, { text = "Member discount", source = "plugin:members" }, -amount)
end

local function join(world, rng)
    edit_membership(world, rng)
    local id = run(world, "hold-membership " .. customer_of(world)).order
    pay(world, open_with(world, id, terms.item_line(world.membership, 1), "member"))
end

M["buy as member"] = { weight = 8, run = function(world, rng)
    local tickets, is_member = seats.some_free(world, rng, seats.some_events(rng), rng:int(1, 4)), rng:chance(50)
    if not tickets[1] then return false end
    if is_member then join(world, rng) else edit_membership(world, rng) end
    local response = run(world, ("hold %s %s %s"):format(tickets[1].event, customer_of(world), seats.words(tickets)))
    if not is_member then run(world, "add-membership " .. response.order) end
    local order = open_with(world, response.order, not is_member and terms.item_line(world.membership, 1) or nil)
    order.tickets = pricing.quote(world, seats.arranged(tickets, response.seats))
    add_discount(world, order)
    pay_sometime(world, rng, order)
end }

-- ---- Subscriptions ----

--- Returns the price of a new series of the play's two dates, or nil if one of them is not on sale.
local function set_series(world, rng, id, options)
    if world.events["play-1"].status ~= "open" or world.events["play-2"].status ~= "open" then return nil end
    local price = rng:int(1, 9000)
    run(world, ("set-series %s Winter %d.%02d play-1 play-2 %s"):format(id, price // 100, price % 100, options))
    return price
end

M.subscribe = { weight = 8, run = function(world, rng)
    local tickets, label, is_member = {}, "A" .. rng:int(1, 10), rng:chance(30)
    for i = 1, 2 do
        tickets[i] = { event = "play-" .. i, seat = label, category = "stalls" }
        if not seats.is_free(world, tickets[i]) then return false end
    end
    local price = set_series(world, rng, "winter", "")
    if not price then return false end
    if is_member then join(world, rng) end
    local response = run(world, ("hold-subscription winter %s play-1 %s"):format(customer_of(world), label))
    local order = open_with(world, response.checkout)
    order.tickets, order.is_subscription = pricing.quote(world, tickets), true
    if is_member then add_discount(world, order) end
    terms.add_named(order, order.tickets, { text = "Winter", source = "plugin:subscriptions", has_seats = true },
        price - books.price(order))
    pay_sometime(world, rng, order)
end }

M["return date"] = { weight = 25, on = "booked", run = function(world, rng, order)
    local event, before = rng:pick(order.tickets).event, books.snapshot(order)
    local staying = seats.divide(order, function(ticket) return ticket.event == event end)
    if not (order.is_subscription and staying[1]) or order.adjustment ~= 0 then return false end
    run(world, ("return-date %s %s"):format(order.id, event))
    pricing.withdraw(order, staying)
    books.keep(world, order, before)
    books.settle(world, order)
end }

M["buy pass"] = { weight = 2, run = function(world, rng)
    local item = { id = "pass-flex", text = "Winter", source = "plugin:subscriptions",
        price = set_series(world, rng, "flex", "--uses 4 --tax 7"),
        taxes = { { name = "VAT", rate = 700, included = true } } }
    if not item.price then return false end
    local response = run(world, "hold-pass flex " .. customer_of(world))
    pay_sometime(world, rng, open_with(world, response.checkout, terms.item_line(item, 1)))
end }

return M
