--- Sales of extras, memberships, subscriptions and passes. buyers.lua describes the form of an action.
local books = require "spec.shop.support.bill_model.books"
local buyers = require "spec.shop.support.bill_model.buyers"
local calendar = require "spec.shop.support.bill_model.calendar"
local cents = require "spec.shop.support.bill_model.cents"
local checks = require "spec.shop.support.bill_model.checks"
local items = require "spec.shop.support.bill_model.items"
local law = require "spec.shop.support.bill_model.law"
local money = require "spec.shop.support.bill_model.money"
local pricing = require "spec.shop.support.bill_model.pricing"
local seats = require "spec.shop.support.bill_model.seats"
local staff = require "spec.shop.support.bill_model.staff"
local terms = require "spec.shop.support.bill_model.terms"
local venue = require "spec.shop.support.bill_model.venue"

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
        law.declare(world, "VAT", item.taxes[1].rate)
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
    books.settle_difference(world, order, price, true)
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

local DISCOUNT = { text = "Member discount", source = "plugin:members", lapses = true }

local function has_item(order, id)
    for _, line in ipairs(books.is_live(order) and order.items or {}) do
        if line.item == id then return true end
    end
    return false
end

local function membership_of(world, customer)
    for _, order in ipairs(world.orders) do
        if order.customer == customer and has_item(order, "membership") then return order end
    end
end

local function discount_of(ticket)
    for _, line in ipairs(ticket.named or {}) do
        if line.text == DISCOUNT.text then return -line.share - (line.unused or 0) end
    end
end

--- Returns how many tickets of each event have used the allowance, and the standing places of `order` among them.
local function count_discounted(world, order, membership)
    local counts, places = {}, {}
    for _, other in ipairs(world.orders) do
        local is_counted = books.is_live(other) and (other.customer == order.customer or other.membership == membership)
        for _, ticket in ipairs(is_counted and other.tickets or {}) do
            if discount_of(ticket) then
                counts[ticket.event] = (counts[ticket.event] or 0) + 1
                if other == order then places[seats.words { ticket }] = true end
            end
        end
    end
    return counts, places
end

--- After a change of type, the percentage is that of the sale, and a ticket that is changed back has its former amount.
---@param retyped? { ticket: table, price: integer, amount?: integer } The ticket, and its former price and discount.
local function add_discount(world, order, retyped)
    local membership, dearest, chosen, prices, cost, gross = membership_of(world, order.customer), {}, {}, 0, 0, 0
    if not membership or order.is_subscription then return end
    order.former = order.former or {}
    if retyped and retyped.amount then
        local key = retyped.ticket.event .. " " .. retyped.price
        order.former[key] = { retyped.amount, order.former[key] }
    end
    local counts, discounted = count_discounted(world, order, membership)
    for _, line in ipairs(books.statement(order)) do
        if line.kind == "discount" and line.source ~= DISCOUNT.source and not line.source:find "^staff" then return end
        gross = gross + (line.kind == "ticket" and line.gross or 0)
    end
    for _, ticket in ipairs(order.tickets) do
        local position = #dearest + 1
        while position > 1 and dearest[position - 1].price < ticket.price do position = position - 1 end
        table.insert(dearest, position, ticket)
        prices = prices + ticket.price
    end
    local percent, kept = retyped and order.percent or world.membership.percent, {}
    for _, ticket in ipairs(order.tickets) do kept[#kept + 1] = discount_of(ticket) and ticket or nil end
    for _, ticket in ipairs(dearest) do
        if not discounted[seats.words { ticket }] and (counts[ticket.event] or 0) < DISCOUNTED_PER_EVENT then
            counts[ticket.event] = (counts[ticket.event] or 0) + 1
            local key = ticket.event .. " " .. ticket.price
            local former = retyped and order.former[key]
            if former then
                order.former[key], kept[#kept + 1] = former[2], ticket
                terms.add_named(order, { ticket }, DISCOUNT, -former[1])
            else
                chosen[#chosen + 1], cost = ticket, cost + ticket.price
            end
        end
    end
    local amount = cost > 0 and cents.scale(gross, cost, prices) * percent // 100 or 0
    if retyped and cost > 0 then -- It is rounded together with the others.
        local given = 0
        for _, ticket in ipairs(kept) do cost, given = cost + ticket.price, given + discount_of(ticket) end
        local rest = cents.scale(gross, cost, prices) * percent // 100 - given
        amount = math.abs(rest - amount) <= #kept and rest or amount
    end
    if amount <= 0 then return end
    if not (retyped or kept[1]) then order.percent, order.former = percent, {} end
    local weights, alike, sum = {}, {}, 0
    for i, ticket in ipairs(chosen) do weights[i] = ticket.price end
    for i, share in ipairs(cents.allot(amount, weights)) do -- By price, and among equal prices by total.
        alike[#alike + 1], sum = chosen[i], sum + share
        if weights[i] ~= weights[i + 1] then
            if sum > 0 then terms.add_named(order, alike, DISCOUNT, -sum) end
            alike, sum = {}, 0
        end
    end
    order.membership = membership
end

for name, action in pairs { cancel = buyers.cancel, ["cancel item"] = items["cancel item"] } do
    M[name] = terms.copy(action)
    M[name].run = function(world, rng, order)
        local had_membership = has_item(order, "membership")
        if action.run(world, rng, order) == false then return false end
        for _, other in ipairs(had_membership and not has_item(order, "membership") and world.orders or {}) do
            if other.membership == order and books.is_live(other) and other.tickets[1] then
                local price = books.price(other)
                terms.remove(other.tickets, DISCOUNT.text)
                books.settle_difference(world, other, price)
                world.touched[other] = true
            end
        end
    end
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
    world.follow_move, world.discount_of = add_discount, discount_of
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
    local line = { text = "Winter", source = "plugin:subscriptions", has_seats = true, lapses = true }
    terms.add_named(order, order.tickets, line, price - books.price(order))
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
    law.declare(world, "VAT", 700)
    local response = run(world, "hold-pass flex " .. customer_of(world))
    pay_sometime(world, rng, open_with(world, response.checkout, terms.item_line(item, 1)))
end }

-- ---- Chargebacks ----

--- For each item that grants something, a function that returns whether that works.
local WORKS = {
    gift = function(world, order) return venue.read(world, "gift-cards", order.id)[1].status == "active" end,
    ["pass-flex"] = function(world, order) return venue.read(world, "subscription", order.id).card ~= nil end,
    membership = function(world, order)
        return venue.read(world, "member-account", order.customer).member_until ~= nil
    end,
}

for id, works in pairs(WORKS) do
    M["charge back " .. id] = { weight = 4, run = function(world, rng)
        local order
        for _, one in ipairs(world.orders) do
            local is_paid = one.status == "booked" and books.balance(one) == 0 and money.owed(one) == 0
            local payment = one.payments[#one.payments]
            local is_granted = has_item(one, id) and (one.customer or id ~= "membership") -- An erasure ends that.
            if is_paid and is_granted and payment.method == "card" and payment.left > 0 then order = one end
        end
        if not order then return false end
        local amount = rng:pick { 1, order.payments[#order.payments].left }
        assert(works(world, order), "it does not work before the chargeback")
        run(world, ("refund %s %d --reference 'c%d chargeback'"):format(order.id, amount, world.step.number))
        money.charge_back(order, amount)
        world.touched[order] = true
        checks.touched(world)
        assert(not works(world, order), "it works after the chargeback")
        if rng:chance(30) then return M.cancel.run(world, rng, order) end
        run(world, ("pay %s %d --method card"):format(order.id, amount))
        money.pay(world, order, "card", amount)
        assert(works(world, order), "it does not work although it is paid again")
    end }
end

return M
