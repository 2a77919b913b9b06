--- Takes back the cancellation of a whole booking, or of all tickets of one that keeps items. Every such cancellation
--- by a customer, whichever command or plugin makes it, notes in the order's field `cancellation` what event_orders.lua
--- needs to restore the order.
local cancelled_tickets = require "features.cancellations.cancelled_tickets"
local collections = require "base.collections"
local deny = require("engine.policy").deny
local deposits = require "features.payments.deposits"
local event_features = require "engine.event_features"
local event_orders = require "features.cancellations.event_orders"
local kept_money = require "features.payments.kept_money"
local parties = require "features.purchases.parties"
local payment_methods = require "base.payment_methods"
local plugins = require "engine.active_plugins"

local M = {}

local FIELD = "cancellation"

---@class (partial) RemovalPart
---@field tickets? integer How many tickets a cancelled booking had.
---@field deposits? integer The sum of its deposits before the cancellation.
---@field changed_party? boolean Whether the other parts of a split booking have got other prices.
---@field refunds? integer How many entries the cancellation has added to the order's `refunds`.
---@field began_after? integer The last ledger entry before the request, which may have charged fees first.

local function ticket_count(order)
    local count = 0
    for _, place in ipairs(order.seats) do count = count + place.count end
    return count
end

local function price_of_others(tx, order)
    local sum = 0
    for _, other in ipairs(parties.bookings(tx, order)) do
        if other ~= order then sum = sum + other.price end
    end
    return sum
end

--- Returns those of `items` that a booking no longer has.
---@param items OrderItem[]
---@return OrderItem[]
local function lost_items(order, items)
    local function key(item) return item.item .. " " .. item.price end
    local left, lost = {}, {}
    for _, item in ipairs(order.status == "booked" and order.items or {}) do
        left[key(item)] = (left[key(item)] or 0) + item.count
    end
    for _, item in ipairs(items) do
        local staying = math.min(item.count, left[key(item)] or 0)
        left[key(item)], item.count = (left[key(item)] or 0) - staying, item.count - staying
        if item.count > 0 then lost[#lost + 1] = item end
    end
    return lost
end

--- Reads the tickets and items of an order that has both. If the tickets leave it, the result notes them in `part`,
--- with the items that a hook has ended with them. It returns whether the cancellation can be taken back.
---@param part RemovalPart
---@return fun(): boolean
local function watch_tickets(tx, order, part)
    local price, items, places = order.price, {}, {}
    for i, item in ipairs(order.items) do items[i] = collections.copy(item) end
    for position, place in ipairs(order.seats) do
        places[position] = event_orders.saved_place(place, position)
        places[position].event = place.event.id
    end
    local save_tickets, terms = cancelled_tickets.read(tx, order), tx:terms(order)
    return function()
        if order.seats[1] then return order.status == "cancelled" end -- An order that ends as a whole keeps them.
        local lost = lost_items(order, items)
        part.places, part.terms = places, terms
        part.items, part.reduction = lost, price - (order.status == "booked" and order.price or 0)
        for _, item in ipairs(lost) do
            if item.gift_card then return false end -- Adding it again would issue a new card.
        end
        save_tickets()
        return true
    end
end

--- Prepares the cancellation of all of a booking's tickets. tx_order.c calls it, and calls the result afterwards,
--- each time with the number of the order's newest ledger entry.
---@param tx Tx
---@param order Order
---@param began_after integer The number of the last ledger entry before the request.
---@param newest integer
---@return fun(newest: integer)?
function M.watch(tx, order, began_after, newest)
    local part = { at = tx.now, after = newest, began_after = began_after,
        waived = kept_money.waived_refunds(tx, order), tickets = ticket_count(order),
        deposits = deposits.sum(tx, order) }
    local kept, others, refunds = kept_money.total(order), price_of_others(tx, order), #(order.refunds or {})
    local can_return = function() return order.status == "cancelled" end
    if order.items[1] and order.seats[1] then can_return = watch_tickets(tx, order, part) end
    local after_cancelling = event_features.each("cancelling_order", tx, order, part,
        { is_undoable = true, loses_all_tickets = true })
    return function(last)
        after_cancelling()
        if not can_return() then return end
        part.kept, part.last = kept_money.total(order) - kept, last
        part.refunds = #(order.refunds or {}) > refunds and #order.refunds - refunds or nil
        part.changed_party = price_of_others(tx, order) ~= others or nil
        -- An order whose fields are full can still be cancelled.
        tx:attempt(tx.set_order_field, tx, order, FIELD, { part = part })
    end
end

---@param why { reason: string, message: string, hint?: string }
local function refuse(why)
    deny { code = "CONFLICT", reason = why.reason, message = why.message,
        hint = why.hint or "sell the seats again as a new order" }
end

--- Rejects the request unless the order's money is still as the cancellation has left it.
---@param part RemovalPart
local function check_money(tx, order, part)
    local newest
    for _, entry in ipairs(tx:ledger(order)) do
        local method = payment_methods.of(entry.method)
        local is_paid_out = entry.kind == "refund" and method.moves_money and not method.is_external
        if is_paid_out and entry.entry > (part.after or 0) then
            refuse { reason = "refund_made", message = "the refund has already been paid" }
        end
        newest = entry
    end
    if newest and (newest.entry ~= part.last or newest.recorded_at ~= part.at) then
        refuse { reason = "changed_since",
            message = "the order's bill or payments have changed since the cancellation" }
    end
    if deposits.sum(tx, order) ~= part.deposits then
        refuse { reason = "changed_since", message = "tickets of the order are or were on offer for resale" }
    end
    if order.refund_owed > 0 and kept_money.is_refund_under_way(tx, order) then
        refuse { reason = "refund_made", message = "the refund is already on its way to the payment provider" }
    end
end

---@param part RemovalPart
local function check_events(tx, order, part)
    -- Reading the event of a place raises an error if the event has been removed.
    local events = {}
    local exist = pcall(function()
        for i, place in ipairs(order.seats) do events[i] = place.event end
    end)
    for _, list in ipairs { order.items, part.items or {}, part.places or {} } do
        for _, one in ipairs(list) do
            if one.event then events[#events + 1] = tx:event(one.event) or false end
        end
    end
    for _, event in ipairs(events) do exist = exist and event and not event.attributes.cancelled end
    if not exist or tx:order_field(order, "removed_places") then
        refuse { reason = "event_gone", message = "an event of the order has been called off or removed",
            hint = "restore the event first" }
    end
    if not part.places and ticket_count(order) ~= part.tickets then
        refuse { reason = "changed_since", message = "the event has a new chart, which lacks seats of the order" }
    end
end

--- Returns the lines of the fees that the cancelling request has added through a wrapper or a plugin. Those of the
--- terms are not part of a cancelled order.
---@param part RemovalPart
local function fees_for_cancelling(tx, order, part)
    local lines, fees, sale = tx:bill(order), {}, nil -- The request may also have sold tickets, with their own fees.
    for _, line in ipairs(lines) do
        if line.entry > part.began_after and not line.kept and not line.opening then
            if line.kind == "ticket" and line.count > 0 then fees, sale = {}, line.entry end
            local is_kept_fee = line.kind == "fee" and line.gross > 0 and not line.refundable and line.source ~= "terms"
            if is_kept_fee and line.entry ~= sale then fees[#fees + 1] = line end
        end
    end
    return fees
end

local function total_of(order, text)
    local sum = 0
    for _, line in ipairs(order.lines) do
        if line.text == text and not line.item then sum = sum + line.total end
    end
    return sum
end

--- Takes those fees off the order. What it had of the same name before, such as a fee for a change, stays.
---@param fees BillLine[]
local function remove_fees(tx, order, fees)
    local texts, by_text = {}, {}
    for _, fee in ipairs(fees) do
        if not by_text[fee.text] then
            texts[#texts + 1], by_text[fee.text] = fee.text, { amount = 0, source = fee.source }
        end
        by_text[fee.text].amount = by_text[fee.text].amount + fee.gross
    end
    for _, text in ipairs(texts) do
        local before = order.price
        if total_of(order, text) > 0 then tx:remove_line(order, { text = text }) end
        local earlier = before - order.price - by_text[text].amount
        if earlier > 0 then
            tx:add_line(order, { text = text, amount = earlier, refundable = false, source = by_text[text].source })
        end
    end
end

--- Implements `uncancel`.
---@param tx Tx
---@param order Order
---@return Order
function M.take_back(tx, order)
    local part = (tx:order_field(order, FIELD) or {}).part
    local lacks_tickets = part and part.places and not order.seats[1]
    if order.status == "booked" and not lacks_tickets then
        refuse { reason = "already_booked", message = "the order is already booked",
            hint = "if some of its tickets were cancelled, sell them again with add-seats" }
    end
    if not part then
        deny { code = "CONFLICT", reason = "not_undoable",
            message = "only the cancellation of a whole booking can be taken back, and not one by the venue",
            hint = "use uncancel-event for an event that was called off, or sell the seats again as a new order" }
    end
    if part.changed_party then
        refuse { reason = "changed_since",
            message = "the cancellation has changed the prices of other parts of a split booking" }
    end
    check_events(tx, order, part)
    check_money(tx, order, part)
    local fees = fees_for_cancelling(tx, order, part)
    tx:set_order_field(order, FIELD, nil)
    event_orders.reinstate_booking(tx, order, part, function() remove_fees(tx, order, fees) end)
    plugins.announce_restored(tx, order)
    return order
end

return M
