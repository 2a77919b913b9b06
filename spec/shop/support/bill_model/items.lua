--- Sales and cancellations of items. buyers.lua describes the form of an action.
local books = require "spec.shop.support.bill_model.books"
local json = require("usher.house.core").json
local law = require "spec.shop.support.bill_model.law"
local money = require "spec.shop.support.bill_model.money"
local terms = require "spec.shop.support.bill_model.terms"
local venue = require "spec.shop.support.bill_model.venue"

local M = {}
local run = venue.run

local ITEMS = { { id = "book" }, { id = "wine", event = "a" }, { id = "gift", is_kept = true },
    { id = "card", gift_card = true } }

--- Gives an item a new price and new taxes, and returns the line of a sale, or nil if the item is not on sale.
local function some_line(world, rng, choices)
    local item, taxes = terms.copy(ITEMS[rng:int(1, choices)]), {}
    if item.event and world.events[item.event].status ~= "open" then return nil end
    item.price, item.taxes = rng:pick { 1, 450, 999, 2500 }, {}
    for _, name in ipairs((item.is_kept or item.gift_card) and {} or { "VAT", "Levy", "State tax" }) do
        local tax = { name = name, rate = rng:pick { 550, 700, 1900 }, included = name ~= "State tax" }
        if rng:chance(50) then
            law.declare(world, name, tax.rate)
            table.insert(item.taxes, tax)
            table.insert(taxes, { name = name, percent = tax.rate / 100, included = tax.included })
        end
    end
    run(world, { "set-item", item.id, json.encode { name = item.id, price = item.price, currency = "EUR",
        taxes = taxes[1] and taxes, event = item.event, refundable = not item.is_kept, gift_card = item.gift_card } })
    return terms.item_line(item, rng:int(1, 3))
end

M["sell items"] = { weight = 2, run = function(world, rng)
    local line, customer = some_line(world, rng, #ITEMS), "c" .. world.step.number
    if not line then return false end
    local response = run(world, ("sell-items %s %s*%d --method cash"):format(customer, line.item, line.count))
    local order = books.open(world, response.order, "booked", customer)
    order.items[1] = line
    money.pay(world, order, "cash", line.gross)
end }

M["add items"] = { weight = 3, on = "booked", any = true, run = function(world, rng, order)
    local price, first = books.price(order), order.items[1]
    local line = order.adjustment == 0 and not (first and first.liability) and some_line(world, rng, #ITEMS - 1)
    if not line then return false end
    run(world, ("add-items %s %s*%d"):format(order.id, line.item, line.count))
    table.insert(order.items, line)
    books.settle_difference(world, order, price)
end }

M["cancel item"] = { weight = 8, on = "booked", any = true, run = function(world, _, order)
    local before, line = books.snapshot(order), table.remove(order.items)
    if not line then return false end
    run(world, ("cancel-items %s %s*1"):format(order.id, line.item))
    if line.count > 1 then table.insert(order.items, terms.item_line(line.sold_as, line.count - 1)) end
    if not (order.items[1] or order.tickets[1]) then order.status = "cancelled" end
    books.keep(world, order, before)
    books.settle(world, order)
end }

return M
