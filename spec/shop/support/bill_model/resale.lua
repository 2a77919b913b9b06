--- Resale through the plugin self-service, at an event with two seats. buyers.lua describes the form of an action.
local books = require "spec.shop.support.bill_model.books"
local calendar = require "spec.shop.support.bill_model.calendar"
local checks = require "spec.shop.support.bill_model.checks"
local money = require "spec.shop.support.bill_model.money"
local pricing = require "spec.shop.support.bill_model.pricing"
local seats = require "spec.shop.support.bill_model.seats"
local terms = require "spec.shop.support.bill_model.terms"
local venue = require "spec.shop.support.bill_model.venue"

local M = {}
local run = venue.run

local function seat(label) return { event = "duo-1", seat = label, category = "stalls" } end

local function buy(world, tickets, role, code)
    local customer = "c" .. world.step.number .. role
    local response = run(world, ("book duo-1 %s %s --method card%s"):format(customer, seats.words(tickets),
        code and " --code " .. code or ""))
    local order = books.open(world, response.order, "booked", customer, role)
    order.tickets = pricing.quote(world, tickets, world.vouchers[code])
    order.voucher = code and response.codes_applied[1] and world.vouchers[code] or nil
    money.pay(world, order, "card", books.price(order))
    return order
end

--- Offers an order's first ticket. The venue keeps what a cancellation would refund, as the last of `order.kept`.
--- Returns the ticket with the part of each charge that has left the order.
local function offer(world, order)
    local before, ticket = books.snapshot(order), terms.copy(order.tickets[1])
    ticket.shares = {}
    for _, charge in ipairs(terms.charges_of(order.tickets)) do
        ticket.shares[charge] = terms.total_of(order.tickets, charge)
    end
    local unused = order.tickets[2] and {} or terms.unused_of(order.tickets)
    run(world, ("offer-tickets %s %s"):format(order.id, seats.words { ticket }))
    if order.tickets[2] then pricing.shrink(world, order, { order.tickets[2] }) else order.status = "cancelled" end
    for _, left in ipairs(order.status == "booked" and terms.charges_of(order.tickets) or {}) do
        for charge, total in pairs(ticket.shares) do
            if charge.serial == left.serial then ticket.shares[charge] = total - terms.total_of(order.tickets, left) end
        end
    end
    terms.detach { ticket }
    terms.add_unused({ ticket }, unused)
    books.keep(world, order, before, books.price(order) + money.paid(order))
    checks.touched(world)
    return ticket
end

local function come_back(world, seller, ticket)
    table.insert(world.history, "pass 2m")
    world.house:advance "2m"
    local id = assert(world.house:seat("A1", "duo-1").order, "the seat has not come back")
    local order, price = books.open(world, id, "booked", seller.customer, "back"), books.kept(seller)
    order.voucher = seller.voucher
    order.tickets, order.adjustment, seller.kept = { ticket }, price - terms.total { ticket }, {}
    money.transfer(seller, order, price)
end

M.resell = { weight = 2, needs_clock = true, run = function(world, rng)
    if not (seats.is_free(world, seat "A1") and seats.is_free(world, seat "A2")) then return false end
    if not world.has_resale then world.house:install("lua/plugins/self-service", { resale_for = "1m" }) end
    world.has_resale = true
    calendar.wait.run(world)
    local is_pair, code = rng:chance(50), rng:chance(50) and "SAVE" or nil
    local seller = buy(world, { seat "A1", is_pair and seat "A2" or nil }, "", code)
    if not is_pair then buy(world, { seat "A2" }, "neighbor") end
    checks.touched(world)
    local ticket = offer(world, seller)
    if rng:chance(50) then venue.edit_tariff(world, rng, "play") end
    if rng:chance(50) then return come_back(world, seller, ticket) end
    buy(world, { seat "A1" }, "buyer")
    if (seller.kept[#seller.kept] or {}).text == "retained" then table.remove(seller.kept) end
    books.settle(world, seller)
end }

return M
