--- What buyers do. Each action runs commands and updates the books, or returns false if it is not possible now.
--- `weight` says how often it is chosen, and `on` lists the statuses of the order that it needs. That order has
--- tickets, unless `any` is set. An action with `needs_clock` cannot run on a real node.
local books = require "spec.shop.support.bill_model.books"
local money = require "spec.shop.support.bill_model.money"
local pricing = require "spec.shop.support.bill_model.pricing"
local seats = require "spec.shop.support.bill_model.seats"
local terms = require "spec.shop.support.bill_model.terms"
local venue = require "spec.shop.support.bill_model.venue"

local M = {}
local run = venue.run

local function some_code(world, rng, tickets)
    local code = rng:pick { "", "", "", "SAVE", "SAVE", "PROMO", "CARD" }
    for _, ticket in ipairs(code == "PROMO" and tickets or {}) do
        if world.events[ticket.event].tariff ~= "play" then code = "SAVE" end
    end
    local voucher = world.vouchers[code]
    if voucher and voucher.amount and not voucher.each and seats.is_mixed(world, tickets) then code = "" end
    if code == "" or code == "CARD" and world.card == 0 then return nil, "" end
    return code, " --code " .. code
end

local function some_method(rng)
    local method = rng:pick { "cash", "cash", "card", "card", "elsewhere", "unpaid" }
    return method, ({ elsewhere = "", unpaid = " --unpaid" })[method] or " --method " .. method
end

local function charge_card(world, order)
    if order.has_card then money.pay(world, order, "gift-card", math.min(world.card, books.balance(order))) end
end

local function book(world, order, method)
    order.status, order.is_elsewhere = "booked", method == "elsewhere"
    if method ~= "unpaid" then money.pay(world, order, method, books.balance(order)) end
end

local function take(world, rng, verb, options)
    local tickets = seats.some_free(world, rng, seats.some_events(rng), rng:int(1, 4))
    if not tickets[1] then return nil end
    local customer, code, code_option = "c" .. world.step.number, some_code(world, rng, tickets)
    local response = run(world, ("%s %s %s %s%s%s"):format(verb, tickets[1].event, customer, seats.words(tickets),
        code_option, options))
    local order = books.open(world, response.order, "held", customer)
    order.voucher, order.has_card = world.vouchers[code], code == "CARD"
    order.tickets = pricing.quote(world, seats.arranged(tickets, response.seats), order.voucher)
    if not (response.codes_applied or {})[1] then -- A code that has no effect is not stored.
        order.voucher, order.has_card = nil, false
        assert(not code or terms.total(pricing.quote(world, order.tickets)) == books.price(order), "a code was ignored")
        if code then order.tickets = pricing.quote(world, order.tickets) end
    end
    order.was_sold_with_card = order.has_card -- Unlike `has_card`, this also applies to a part that is split off.
    charge_card(world, order)
    return order
end

M.book = { weight = 14, run = function(world, rng)
    local method, option = some_method(rng)
    local order = take(world, rng, "book", option)
    if not order then return false end
    book(world, order, method)
end }

M.hold = { weight = 7, run = function(world, rng) return take(world, rng, "hold", "") ~= nil end }

M.confirm = { weight = 3, on = "held", run = function(world, rng, order)
    local method, option = some_method(rng)
    run(world, "confirm " .. order.id .. option)
    charge_card(world, order)
    book(world, order, method)
end }

M.cancel = { weight = 3, on = "held booked", any = true, run = function(world, _, order)
    run(world, "cancel " .. order.id)
    local before = books.snapshot(order)
    order.status = "cancelled"
    books.keep(world, order, before)
    books.settle(world, order)
end }

M["cancel some"] = { weight = 9, on = "held booked", run = function(world, rng, order)
    local staying, leaving = seats.some_of(rng, order)
    if not (staying[1] or order.items[1]) then return false end
    local response = run(world, ("cancel %s %s"):format(order.id, seats.words(leaving)))
    local before = books.snapshot(order)
    pricing.shrink(world, order, seats.arranged(staying, response.seats))
    books.keep(world, order, before)
    books.settle(world, order)
end }

M.move = { weight = 8, on = "held booked", run = function(world, rng, order)
    local old, price = seats.one_to_move(rng, order), books.price(order)
    -- Such an order cannot be told from one of version 0.1.0, which has only a total.
    if order.adjustment > 0 and terms.total(order.tickets) == 0 then return false end
    local new = seats.some_free(world, rng, seats.some_events(rng, old.event), 1)[1]
    if not new or new.seat == old.seat and new.event == old.event then return false end
    if order.voucher and world.events[new.event].tariff ~= world.events[old.event].tariff then return false end
    -- The model has no books for the correction of a subscription, which kept_terms_spec.lua tests.
    if order.is_subscription and new.event == old.event and new.category == old.category then return false end
    new.type, new.named = old.type, old.named
    local response = run(world, ("move %s %s %s"):format(order.id, seats.words { old }, seats.words { new }))
    local wanted = seats.replaced(order, old, new, response.seats)
    if order.status == "booked" and new.event == old.event and new.category == old.category then
        pricing.move_equally(order, wanted, old, new)
    elseif order.status == "booked" then
        pricing.move(world, order, wanted, old, new)
        if world.follow_move then world.follow_move(world, order) end
    else
        pricing.requote(world, order, wanted)
        charge_card(world, order)
    end
    books.settle_difference(world, order, price)
end }

M.swap = { weight = 4, on = "booked", other = "booked", run = function(world, rng, order, other)
    local mine, theirs = seats.one_of(rng, order), seats.one_of(rng, other)
    if order == other or mine.seat == "FLOOR" or theirs.seat == "FLOOR"
        or order.adjustment < 0 or other.adjustment < 0 -- A swap is rejected if a price would be negative.
        or world.events[mine.event].tariff ~= world.events[theirs.event].tariff then
        return false
    end
    local response = run(world, ("swap %s %s:%s %s %s:%s"):format(order.id, mine.event, mine.seat, other.id,
        theirs.event, theirs.seat))
    for i, side in ipairs { { order, mine, theirs }, { other, theirs, mine } } do
        local owner, old, place = table.unpack(side)
        local new = { event = place.event, seat = place.seat, category = place.category, type = old.type,
            named = old.named }
        local price = books.price(owner)
        pricing.swap(world, owner, seats.replaced(owner, old, new, response.orders[i].seats), old, new)
        if world.follow_move then world.follow_move(world, owner) end
        books.settle_difference(world, owner, price)
    end
end }

M.split = { weight = 6, on = "held booked", run = function(world, rng, order)
    local staying, leaving = seats.some_of(rng, order)
    if not staying[1] or order.items[1] and order.tickets[1].named then return false end
    local first, second = table.unpack(run(world, ("split %s %s"):format(order.id, seats.words(leaving))).orders)
    local other = books.open(world, second.order, order.status, order.customer)
    other.voucher, other.is_elsewhere, other.is_subscription = order.voucher, order.is_elsewhere, order.is_subscription
    other.was_sold_with_card, other.membership = order.was_sold_with_card, order.membership
    other.percent, other.former = order.percent, order.former and terms.copy(order.former)
    local price = books.price(order)
    staying, leaving = seats.arranged(staying, first.seats), seats.arranged(leaving, second.seats)
    if order.status == "held" then
        pricing.split_hold(world, order, other, staying, leaving)
    else
        pricing.split(order, other, staying, leaving)
    end
    money.transfer(order, other, math.min(-books.balance(order), books.price(other)))
    books.settle(world, order)
    books.settle(world, other)
    assert(order.status == "held" or price == first.price + second.price, "a split has changed the total")
end }

M["set seats"] = { weight = 2, on = "held", run = function(world, rng, order)
    local tickets = seats.some_free(world, rng, { order.tickets[1].event }, rng:int(1, 2))
    if not tickets[1] or #order.tickets > 4 then return false end
    local response = run(world, ("set-seats %s %s --add"):format(order.id, seats.words(tickets)))
    table.move(order.tickets, 1, #order.tickets, #tickets + 1, tickets)
    pricing.requote(world, order, seats.arranged(tickets, response.seats))
    charge_card(world, order)
    books.settle(world, order)
end }

M.give = { weight = 1, on = "booked", run = function(world, _, order)
    order.customer, order.given_at = "c" .. world.step.number, world.step.number
    run(world, ("give %s %s"):format(order.id, order.customer))
end }

M.pay = { weight = 4, on = "held booked", any = true, run = function(world, rng, order)
    local amount = rng:pick { rng:int(1, 300), rng:int(1, 5000), math.max(1, books.balance(order)) }
    order.is_elsewhere = false -- Usher now handles its money.
    run(world, ("pay %s %d --method transfer --overpay"):format(order.id, amount))
    money.pay(world, order, "transfer", amount)
    books.settle(world, order)
end }

return M
