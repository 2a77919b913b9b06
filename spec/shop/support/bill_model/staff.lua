--- What staff do. buyers.lua describes the form of an action.
local books = require "spec.shop.support.bill_model.books"
local json = require("usher.house.core").json
local money = require "spec.shop.support.bill_model.money"
local pricing = require "spec.shop.support.bill_model.pricing"
local seats = require "spec.shop.support.bill_model.seats"
local tariffs = require "spec.shop.support.bill_model.tariffs"
local terms = require "spec.shop.support.bill_model.terms"
local venue = require "spec.shop.support.bill_model.venue"

local M = {}
local run = venue.run

M["edit prices"] = { weight = 5, run = function(world, rng)
    venue.edit_tariff(world, rng, rng:pick { "policy", "policy", "play", "play", "gala" })
end }

M["change rates"] = { weight = 3, run = function(world, rng)
    local name = rng:pick { "policy", "play", "gala" }
    venue.edit_tariff(world, rng, name, tariffs.with_new_rates(rng, world.tariffs[name]))
end }

M["edit code"] = { weight = 1, run = venue.edit_voucher }

M.refund = { weight = 3, on = "booked cancelled expired", any = true, run = function(world, _, order)
    if money.owed(order) == 0 then return false end
    run(world, "refund " .. order.id)
    money.pay_out(order)
end }

M.forget = { weight = 1, on = "booked cancelled", any = true, run = function(world, _, order)
    local customer = order.customer
    if not customer then return false end
    run(world, "forget " .. customer)
    for _, one in ipairs(world.orders) do
        if one.customer == customer then one.customer, world.touched[one] = nil, true end
    end
end }

local function add_named(world, order, tickets, line, amount)
    local price = books.price(order)
    terms.add_named(order, tickets, line, amount)
    books.settle_difference(world, order, price)
end

--- Returns how much a named discount can take off these tickets.
local function discountable(order, tickets) return math.min(books.price(order), terms.total(tickets)) end

M.amend = { weight = 2, on = "booked", run = function(world, rng, order)
    if order.items[1] then return false end
    local price = rng:pick { 0, rng:int(0, books.price(order)), books.price(order) + rng:int(1, 999) }
    run(world, ("amend %s %d"):format(order.id, price))
    local old_price = books.price(order)
    order.adjustment = price - terms.total(order.tickets)
    books.settle_difference(world, order, old_price)
end }

M["add line"] = { weight = 2, on = "booked", run = function(world, rng, order)
    local text = rng:pick { "Cover", "Wrapping", "Rebate" }
    local amount = text == "Rebate" and -rng:int(0, discountable(order, order.tickets)) or rng:int(1, 999)
    if amount == 0 then return false end
    run(world, ("add-line %s %s ' %d'"):format(order.id, text, amount))
    add_named(world, order, order.tickets, { text = text, source = "policy", kept = text == "Cover" }, amount)
end }

M["move free"] = { weight = 3, on = "booked", run = function(world, rng, order)
    local old = seats.one_to_move(rng, order)
    local place = seats.some_free(world, rng, seats.some_events(rng, old.event), 1)[1]
    if not place or place.seat == old.seat and place.event == old.event then return false end
    if world.events[place.event].tariff ~= world.events[old.event].tariff then return false end
    local new = terms.copy(old)
    new.event, new.seat, new.category = place.event, place.seat, place.category
    new.is_corrected = true
    local response = run(world, ("move-free %s %s %s --reason view"):format(order.id, seats.words { old },
        seats.words { new }))
    pricing.move_free(order, seats.replaced(order, old, new, response.seats), old, new)
end }

--- Returns a ticket's share of a package, without the lines of staff, or nil.
local function package_share(ticket)
    local share, is_packaged = terms.total { ticket }, false
    for _, line in ipairs(ticket.named or {}) do
        if line.source == "price-list" then is_packaged = true else share = share - line.share end
    end
    return is_packaged and share or nil
end

--- Gives tickets their old `shares` of a package again. The taxes of equal tickets are rounded together.
local function keep_package(order, shares)
    local groups = {}
    for _, ticket in ipairs(order.tickets) do
        local total = terms.total { terms.usual(ticket) }
        local amount = shares[ticket] and math.max(shares[ticket] - package_share(ticket), -total) or 0
        local key = amount .. " " .. total
        if not groups[key] then
            groups[key] = { amount = amount }
            groups[#groups + 1] = amount ~= 0 and groups[key] or nil
        end
        table.insert(groups[key], ticket)
    end
    for _, group in ipairs(groups) do
        terms.add_named(order, group, { text = "Both", source = "price-list", has_seats = true }, group.amount * #group)
    end
end

--- A ticket gets the prices of the last list before its booking that has its own. The model does not know which that is
--- if a swap has made the price, or if a later list, which a hold or a split may have missed, has it too. Nor does it
--- know the terms that a first correction stores under a price function, which kept_terms_spec.lua tests.
local function is_in_doubt(world, ticket)
    local own, kind, name = ticket.sold_at, ticket.type or "full", world.events[ticket.event].tariff
    if not own or ticket.is_swapped then return name ~= "policy" or ticket.source ~= "policy" or ticket.is_corrected end
    for _, tariff in ipairs(world.all_tariffs) do
        local other = tariff.prices[own.category]
        if tariff.number > own.number and other[kind] == own[kind] then return true end
    end
    return false
end

M["change type"] = { weight = 3, on = "booked", run = function(world, rng, order)
    local ticket, price = seats.one_of(rng, order), books.price(order)
    if ticket.seat == "FLOOR" then return false end
    if order.adjustment > 0 and terms.total(order.tickets) == 0 then return false end -- As for a move.
    if is_in_doubt(world, ticket) or order.is_subscription then return false end -- The latter as for a move.
    ticket.is_corrected = true
    local _, before = pricing.quote(world, order.tickets, order.voucher)
    local shares = {}
    for _, one in ipairs(order.tickets) do shares[one] = package_share(one) end
    local retyped = { ticket = ticket, price = ticket.price, amount = world.discount_of and world.discount_of(ticket) }
    ticket.type = not ticket.type and "child" or nil
    local response = run(world, ("change-type %s %s --reason age"):format(order.id, seats.words { ticket }))
    order.tickets = seats.arranged(order.tickets, response.seats)
    pricing.correct(world, order, ticket, before)
    keep_package(order, shares)
    if world.follow_move then world.follow_move(world, order, retyped) end
    books.settle_difference(world, order, price)
end }

M["set price"] = { weight = 2, on = "booked", run = function(world, rng, order)
    local ticket = rng:chance(50) and seats.one_of(rng, order)
    local tickets = ticket and { ticket } or order.tickets
    local old, new = ticket and terms.total(tickets) or books.price(order), rng:pick { 0, rng:int(1, 6000) }
    if new == old or old - new > discountable(order, tickets) then return false end
    run(world, ("set-price %s %d %s --reason friend"):format(order.id, new, ticket and seats.words(tickets) or ""))
    local price = books.price(order)
    terms.set_price(order, tickets, { text = "Manager's price", source = world.staff }, new - old)
    books.settle_difference(world, order, price)
end }

M.goodwill = { weight = 2, on = "booked cancelled", run = function(world, rng, order)
    local price = books.ticket_price(order)
    local amount = not order.items[1] and rng:chance(30) and price + books.kept(order) or rng:int(0, price)
    if amount == 0 or order.loss or math.min(amount, price) > terms.total(order.tickets) then return false end
    run(world, ("goodwill %s %d --reason draught"):format(order.id, amount))
    if amount > price then order.kept = {} end
    add_named(world, order, order.tickets, { text = "Goodwill", source = world.staff }, -math.min(amount, price))
end }

M["waive fee"] = { weight = 3, on = "booked cancelled", run = function(world, rng, order)
    local text, kept, is_kept, is_live = rng:pick { "Service", "Ticket fee", "Order fee", "Cover" }, {}, false, false
    for _, line in ipairs(books.statement(order)) do
        is_kept = is_kept or line.text == text and line.kept
        is_live = is_live or line.text == text and not line.kept and line.gross > 0
    end
    if not (is_kept or is_live) or order.loss then return false end
    run(world, ("waive-fee %s '%s' --reason regular"):format(order.id, text))
    for _, line in ipairs(order.kept) do kept[#kept + 1] = line.text ~= text and line or nil end
    order.kept = kept
    local price = books.price(order)
    if is_live then terms.remove(order.tickets, text) end
    assert(books.price(order) <= price, "a waived fee has raised the price")
    books.settle(world, order)
end }

M["waive refund"] = { weight = 2, on = "booked cancelled", run = function(world, rng, order)
    local amount = rng:int(0, money.owed(order))
    if amount == 0 then return false end
    run(world, ("waive-refund %s %d --reason gift"):format(order.id, amount))
    local waived = amount
    amount = amount - (order.status == "booked" and math.max(math.min(books.balance(order), amount), 0) or 0)
    money.withdraw_refunds(order, waived)
    if amount == 0 then return end
    table.insert(order.kept, { kind = "fee", text = "Waived refund", source = world.staff, refundable = true,
        event = order.tickets[1].event, kept = true, is_gift = true, step = world.step.number, net = amount,
        gross = amount, taxes = {} })
end }

M["sell package"] = { weight = 2, run = function(world, rng)
    local dates, price = rng:pick { { "play-1", "play-2" }, { "a", "b" } }, rng:int(1, 9000)
    local tickets = seats.some_free(world, rng, { dates[1] }, 1)
    tickets[2] = tickets[1] and terms.copy(tickets[1])
    if not tickets[2] then return false end
    tickets[2].event = dates[2]
    if world.events[dates[2]].status ~= "open" or not seats.is_free(world, tickets[2]) then return false end
    run(world, { "set-package", "both", json.encode { name = "Both", dates = dates, price = price } })
    local customer = "c" .. world.step.number
    local response = run(world, ("sell-package both %s %s --method card"):format(customer, seats.words(tickets)))
    local order = books.open(world, response.order, "booked", customer)
    order.tickets = pricing.quote(world, tickets)
    add_named(world, order, order.tickets, { text = "Both", source = "price-list", has_seats = true },
        price - books.price(order))
    money.pay(world, order, "card", price)
end }

return M
