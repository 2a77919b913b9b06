--- What happens to events, and what time does to holds and payments. buyers.lua describes the form of an action.
local books = require "spec.shop.support.bill_model.books"
local money = require "spec.shop.support.bill_model.money"
local pricing = require "spec.shop.support.bill_model.pricing"
local seats = require "spec.shop.support.bill_model.seats"
local terms = require "spec.shop.support.bill_model.terms"
local venue = require "spec.shop.support.bill_model.venue"

local M = {}
local run = venue.run

local function some_event(world, rng, statuses)
    local event = world.events[rng:pick { "a", "b", "play-1", "play-2", "gala-1" }]
    return statuses:find(event.status, 1, true) and event
end

--- Takes an event's tickets out of an order, and returns what a restoration needs.
local function withdraw(world, order, event, refunds_fees)
    local staying, leaving = seats.divide(order, function(ticket) return ticket.event == event.id end)
    local items, lost_items = {}, {}
    for _, item in ipairs(order.items) do table.insert(item.event == event.id and lost_items or items, item) end
    if not (leaving[1] or lost_items[1]) then return nil end
    local is_whole = not (staying[1] or items[1])
    local loss = { order = order, tickets = leaving, items = lost_items, is_whole = is_whole,
        kept = { table.unpack(order.kept) }, status = order.status, balance = books.balance(order),
        price = books.ticket_price(order), event = event, at = world.step.number }
    for _, payment in ipairs(order.payments) do
        loss.has_card = loss.has_card or payment.method == "gift-card" and payment.left > 0
    end
    local before = books.snapshot(order)
    if refunds_fees then
        order.kept = {}
        for _, line in ipairs(loss.kept) do
            if line.is_gift or (line.event or event.id) ~= event.id then table.insert(order.kept, line) end
        end
    end
    if is_whole then
        order.status = "cancelled"
    elseif leaving[1] then
        if order.adjustment > 0 and terms.total(order.tickets) == 0 then -- The order has only a total.
            local all = #order.tickets
            order.adjustment = order.adjustment - (2 * order.adjustment * #leaving + all) // (2 * all)
        end
        terms.detach(leaving)
        pricing.withdraw(order, staying)
    end
    order.items = items
    if not refunds_fees then books.keep(world, order, before) end
    loss.kept_after = { table.unpack(order.kept) }
    loss.price = loss.price - books.ticket_price(order)
    loss.refunds = books.settle(world, order, refunds_fees)
    world.touched[order], order.loss = true, loss.is_whole and loss or nil
    return loss
end

--- Only an event with a booking can be restored after its removal.
local function has_booking(world, event)
    for _, order in ipairs(world.orders) do
        for _, ticket in ipairs(order.status == "booked" and order.tickets or {}) do
            if ticket.event == event.id then return true end
        end
    end
end

local function end_event(status, command)
    return function(world, rng)
        local event = some_event(world, rng, "open")
        if not event or status == "removed" and not has_booking(world, event) then return false end
        local response = run(world, command:format(event.id))
        while not (response.done or response.removed) do
            response = run(world, command:format(event.id) .. (response.after and " --after " .. response.after or ""))
        end
        event.status, event.losses = status, {}
        for _, order in ipairs(world.orders) do
            local loss = books.is_live(order) and withdraw(world, order, event, status == "called off")
            if loss and (loss.status == "booked" or status == "called off") then table.insert(event.losses, loss) end
            for _, ticket in ipairs(status == "removed" and order.status == "expired" and order.tickets or {}) do
                ticket.is_gone = ticket.is_gone or ticket.event == event.id -- Only bookings are restored.
            end
        end
    end
end
M["cancel event"] = { weight = 2, run = end_event("called off", "cancel-orders %s") }
M["remove event"] = { weight = 1, run = end_event("removed", "remove-event %s --cancel-orders") }

local function has(list, wanted)
    for _, one in ipairs(list) do
        if one == wanted then return true end
    end
end

--- Takes back refunds that the customer has given up since `loss`, as far as the order needs the money.
local function revive_gifts(order, loss)
    for i, line in ipairs(order.kept) do
        local part = line.is_gift and line.step > loss.at and math.min(line.gross, books.balance(order)) or 0
        if part > 0 then order.kept[i] = terms.part_of(line, line.gross - part) end
    end
end

local function restore(world, loss)
    local order, kept = loss.order, {}
    local staying = books.is_live(order) and order.tickets or {}
    local tickets = table.move(loss.tickets, 1, #loss.tickets, #staying + 1, { table.unpack(staying) })
    for _, line in ipairs(order.kept) do
        if has(loss.kept, line) or not has(loss.kept_after, line) then kept[#kept + 1] = line end
    end
    for _, line in ipairs(loss.kept) do
        if not (has(loss.kept_after, line) or line.is_undone) then kept[#kept + 1] = line end
    end
    for _, line in ipairs(loss.kept_after) do line.is_undone = line.is_undone or not has(loss.kept, line) end
    local price = books.ticket_price(order) + loss.price
    table.move(loss.items, 1, #loss.items, #order.items + 1, order.items)
    if not books.is_live(order) then order.status = loss.status end
    order.kept = kept
    order.tickets = (seats.sorted(tickets, venue.read(world, "order", order.id).seats))
    if staying[1] and loss.tickets[1] then terms.rejoin(staying, loss.tickets) end
    order.adjustment = price - terms.total(order.tickets)
    money.withdraw_refunds(order, books.balance(order), loss.at, loss.at)
    money.pay_again(world, order, loss.refunds, books.balance(order))
    revive_gifts(order, loss)
    money.withdraw_refunds(order, books.balance(order), loss.at + 1, math.huge)
    local new_debt = order.is_elsewhere and books.price(order) or math.max(books.balance(order) - loss.balance, 0)
    books.settle_difference(world, order, books.price(order) - (loss.has_card and 0 or new_debt))
    if (order.returned_at or 0) > loss.at and order.status == "held" and books.balance(order) == 0 then
        order.status = "booked"
    end
    order.loss, loss.is_undone = nil, true
    world.touched[order] = true
end

M["restore event"] = { weight = 9, run = function(world, rng)
    local event = some_event(world, rng, "called off, removed")
    if not event then return false end
    local response = run(world, "restore-event " .. event.id)
    local failed = 0
    event.status = "open"
    table.sort(event.losses, function(a, b) return a.order.id < b.order.id end) -- The gift card may not cover all.
    for _, loss in ipairs(event.losses) do
        local order, later = loss.order, loss.order.loss
        if (order.given_at or 0) > loss.at and not loss.is_undone then -- They must not go to the new holder.
            failed = failed + 1
        elseif loss.is_whole or books.is_live(order) then
            if not loss.is_undone then restore(world, loss) end
        elseif order.status == "cancelled" and not order.tickets[1] and loss.tickets[1] and loss.status == "booked"
            and not later then -- It has given up only items, which stay cancelled.
            order.items = {}
            restore(world, loss)
        elseif later and later.event.status == "called off" then -- That date took the last tickets, and keeps them.
            restore(world, later)
            restore(world, loss)
            table.insert(later.event.losses, withdraw(world, order, later.event, true))
        else
            failed = failed + 1
        end
    end
    assert(response.restored and #response.failed == failed,
        "the wrong bookings were restored: " .. (response.failed[1] or { message = "none failed" }).message)
end }

M.wait = { weight = 2, needs_clock = true, run = function(world)
    table.insert(world.history, "pass 11m")
    world.house:pass "11m"
    world.house:run_jobs()
    for _, order in ipairs(world.orders) do
        if order.status == "held" then
            order.status, world.touched[order] = "expired", true
            books.settle(world, order)
        end
    end
    for _, id in ipairs { "a", "b", "play-1", "play-2", "gala-1" } do
        if world.events[id].status == "called off" then
            run(world, "open-event " .. id)
            world.events[id].status = "open"
            for _, loss in ipairs(world.events[id].losses) do
                if loss.order.loss == loss then loss.order.loss = nil end
            end
        end
    end
end }

M["abandon payment"] = { weight = 6, on = "held booked", run = function(world, _, order)
    if books.balance(order) == 0 or #order.attempts >= 10 then return false end
    local attempt = run(world, ("start-payment %s --provider bank --ttl 5m"):format(order.id))
    assert(attempt.amount == books.balance(order), "the attempt is not for the balance")
    run(world, "expire-payment " .. attempt.payment)
    table.insert(order.attempts, attempt)
end }

local function can_return(world, order)
    for _, ticket in ipairs(order.tickets) do
        local is_on_sale = world.events[ticket.event].status == "open" and not ticket.is_gone
        if not (is_on_sale and seats.is_free(world, ticket)) then return false end
    end
    return true
end

M["pay late"] = { weight = 10, on = "held booked expired cancelled", run = function(world, _, order)
    local attempt = table.remove(order.attempts)
    if not attempt then return false end
    -- An expired hold charges its gift card again. The manual is silent on a card that no longer has that amount.
    local from_card = order.status == "expired" and order.was_sold_with_card
        and terms.total(order.tickets) + order.adjustment - attempt.amount
    if from_card and (from_card > world.card or from_card < 0 or world.card == 0) then return false end
    local status = run(world, ("settle %s %d EUR"):format(attempt.payment, attempt.amount)).status
    local was = order.status
    if was == "held" or was == "expired" and can_return(world, order) then order.status = "booked" end
    if from_card and order.status == "booked" then money.pay(world, order, "gift-card", from_card) end
    local is_paid = order.status == "booked" and books.balance(order) == attempt.amount
    assert(status == (is_paid and "paid" or "returned"), "the payment is " .. status)
    money.pay(world, order, "bank", attempt.amount)
    order.is_elsewhere = false
    if is_paid then return end
    order.status = was
    order.returned_at = world.step.number
    money.give_back(world, order, attempt.amount)
end }

return M
