--- Resells the seats of a sold-out event.
---
--- When a seller offers their ticket for resale, the ticket is cancelled. Its code becomes invalid, and the
--- seat becomes available to customers on the waiting list. The venue keeps the seller's money until the offer ends.
--- The seller is then either refunded, or gets the seat back in a new order that is paid with this money.
local change_fees = require "change_fees"
local formats = require "formats"
local sold_terms = require "sold_terms"
local terms = require "terms"
local words = require "words"

local M = {}

local OFFERS_PER_EVENT_MAX, TICKETS_PER_REQUEST_MAX = 500, 20
local CHECK_EVERY_MS, RECHECK_MS = 3600 * 1000, 60 * 1000
local OLD_KEY = "^offer/.*/(%d+)$" -- Version 1.0 stored an offer under this key, which its job still names.

---@class Offer
---@field id string It starts with a serial number, so a seat's oldest offer sorts first.
---@field order string The seller's order.
---@field event string
---@field label string The seat or area.
---@field standing boolean
---@field type? string
---@field amount integer What the seller would have been refunded for cancelling without a fee.
---@field price integer That amount, the non-refundable charges and the change fees. A returned ticket costs this.
---@field terms? Terms The terms on which the ticket was sold.
---@field fees? integer The fees for changing the date that were in the adjustment of the order's last ticket.
---@field deposit? string The name of the offer's deposit. An offer from version 1.0 of the plugin has none.
---@field ends_at integer
---@field buyer? string The order that has booked the ticket and has not paid yet.
---@field former_buyer? string The last such order that has lost the ticket, and may be restored with its event.

---@return Offer[]
local function find(tx, where, limit) return (tx:records "offer":find(where, { limit = limit or 1000 })) end

local function offers_for(tx, place) return find(tx, { event = place.event.id, label = place.label }) end

--- Returns the result of tx:deposit_status for an offer, or nil if it has no deposit.
local function deposit_status(tx, offer) return offer.deposit and tx:deposit_status(offer.order, offer.deposit) end

--- Returns whether an offer can find a buyer. It cannot once its event has been called off.
local function is_on_sale(tx, offer) return (deposit_status(tx, offer) or "kept") == "kept" end

--- Returns whether tickets for an event may be offered for resale. The event must be open and sold out, and have fewer
--- than OFFERS_PER_EVENT_MAX offers. Each offer frees one seat. The event therefore counts as sold out if the number of
--- available tickets does not exceed the number of offers.
local function accepts_offers(event, offered)
    -- `event.counts` covers only numbered seats, so the loop adds the free tickets of the standing areas.
    local free = event.counts.free
    for _, area in ipairs(event:areas()) do free = free + math.max(area.free, 0) end
    return event.status == "open" and free <= offered and offered < OFFERS_PER_EVENT_MAX
end

--- Returns whether at least one of the order's events is sold out and is below its limit on resale offers.
---@param tx Tx
---@param order Order
---@return boolean
function M.is_sold_out(tx, order)
    local checked_event -- Avoids checking the same event again for consecutive seats.
    for _, place in ipairs(order.seats) do
        if place.event and place.event ~= checked_event
            and accepts_offers(place.event, #find(tx, { event = place.event.id })) then return true end
        checked_event = place.event
    end
    return false
end

--- Returns whether some tickets of this order are on offer for resale.
---@param tx Tx
---@param order Order
---@return boolean
function M.has_offers(tx, order) return find(tx, { order = order.id }, 1)[1] ~= nil end

--- Returns the title and text for the page of an order that has open offers, or nil.
---@param tx Tx
---@param event Event
---@param order Order
---@return { title: Label, text: Label }?
function M.describe_offers(tx, event, order)
    local ends_at
    for _, offer in ipairs(find(tx, { order = order.id })) do
        if offer.event == event.id and is_on_sale(tx, offer) then ends_at = math.max(ends_at or 0, offer.ends_at) end
    end
    return ends_at and { title = words.label "resale_open",
        text = words.label({ "resale_done", "resale_outcome" }, { deadline = formats.time(ends_at, event) }) }
end

--- Deletes a resale offer. `heir` is the order in which the ticket returns.
local function delete_offer(tx, offer, heir)
    if deposit_status(tx, offer) then tx:end_deposit(offer.order, offer.deposit, heir) end
    tx:records "offer":delete(offer.id)
end

--- Books an unsold resale ticket for its seller again. The venue has kept the seller's original payment, and that money
--- pays for the new order. Raises an error if the seat is not free.
---@return Order
local function return_ticket(tx, offer, event)
    local seller_order = assert(tx:order(offer.order))
    local place = { event = event, type = offer.type, count = 1,
        area = offer.standing and event:area(offer.label) or nil,
        seat = not offer.standing and event:seat(offer.label) or nil }
    -- `rules = false` bypasses the venue's booking rules.
    local order = tx:hold { customer = seller_order.customer, seats = { place }, rules = false,
        metadata = seller_order.metadata, terms = offer.terms }
    tx:set_contact(order, seller_order.contact)
    tx:set_answers(order, seller_order.answers)
    tx:set("returning", order.id) -- Tells the `booked` hook that this order is not a resale purchase.
    -- The price differs if the offer has no terms, or if the seller's order had an adjustment.
    if order.price ~= offer.price then tx:amend(order, { price = offer.price }) end
    tx:confirm(order, { rules = false, unpaid = true })
    tx:set("returning", nil)
    delete_offer(tx, offer, order)
    -- The venue still has the seller's payment for this ticket. Move that money from `seller_order` to `order`.
    tx:waive(seller_order, offer.price, order, nil, offer.event)
    tx:announce(order, "resale_returned", { from = seller_order.id })
    return order
end

-- ---- Making an offer ----

--- Rejects the request if a rule would be broken once `offers` have come back, each in an order of its own.
---@param offers Offer[]
---@param tolerated table<string, string> The rules that the seller's order broke before.
local function check_return(tx, offers, tolerated)
    local broken = {}
    local _, problem = tx:attempt(function()
        local orders = { tx:order(offers[1].order) }
        for _, offer in ipairs(offers) do orders[#orders + 1] = return_ticket(tx, offer, tx:event(offer.event)) end
        for _, order in ipairs(orders) do
            for name, message in pairs(tx:broken_rules(order)) do
                if not tolerated[name] then broken[#broken + 1] = { rule = name, message = message } end
            end
        end
        deny "undone"
    end)
    if type(problem) ~= "table" then error(problem, 0) end -- After a rejection, the seller is refunded instead.
    table.sort(broken, function(a, b) return a.rule < b.rule end)
    if broken[1] then deny(broken[1]) end
end

--- Cancels one ticket so that it can be resold, and fills in the amounts of its offer. The seller gets no refund at
--- this point.
---@param offer Offer
---@param paid_terms Terms The order's terms when it last had no balance.
local function cancel_and_keep(tx, order, ticket, offer, event, paid_terms)
    -- For the order's last ticket, `seats` is nil, so that `tx:cancel` cancels the whole order.
    local seats = (#order.seats > 1 or order.seats[1].count > 1) and { ticket } or nil
    local fees, unnamed_fees = change_fees.of(tx, order, seats)
    if terms.has_items(order) then seats = { ticket } end
    -- The order has a balance if the ticket before this one took a group discount with it.
    local price_before = order.price - math.max(order.balance, 0) - unnamed_fees
    local paid_before, refund, remaining_price = order.paid, 0, 0
    -- Run a trial cancellation to find the refund after all charges and discounts. `deny` raises an error, which makes
    -- `tx:attempt` roll the cancellation back.
    tx:attempt(function()
        refund = paid_before - tx:cancel(order, seats, { keep = fees, fee = false }).paid
        remaining_price = seats and order.price or 0
        deny "undone"
    end)
    offer.amount, offer.price, offer.fees = refund, math.max(refund, price_before - remaining_price), unnamed_fees
    offer.terms = tx:terms(order, { ticket })
    tx:deposit(order, assert(offer.deposit), event, offer.price + unnamed_fees)
    -- Cancel the ticket. The venue keeps the amount `keep`, so the seller gets no refund yet.
    local entries_before = #tx:ledger(order)
    local ledger = tx:ledger(tx:cancel(order, seats, { keep = refund + fees, owed = true, fee = false }))
    for i = entries_before + 1, #ledger do -- The money has paid for a discount that tickets in other orders have lost.
        if ledger[i].kind == "transfer_out" then words.reject(order, "DENIED", "only_together") end
    end
    if offer.terms then
        sold_terms.set_to_difference(offer.terms, paid_terms, order.balance > 0 and paid_terms
            or seats and tx:terms(order) or nil)
    end
end

--- Implements the command `offer-tickets`, which cancels the selected tickets and creates a resale offer for each.
---@param tx Tx
function M.offer(tx, req)
    local order = req.order
    local places, count = terms.select(tx, order, "resale", req.tickets)
    if count > TICKETS_PER_REQUEST_MAX then words.reject(order, "LIMIT", "too_many") end
    -- The key "number" stores the serial number of the latest offer.
    local number, ends_at = tx:get "number" or 0, nil
    local refund, paid_terms, counts = 0, tx:terms(order), {}
    local offers, tolerated = {}, tx:broken_rules(order)
    ---@cast places Place[]
    for _, place in ipairs(places) do
        local event, label = place.event, (place.seat or place.area).label
        local offered = counts[event.id] or #find(tx, { event = event.id })
        if not accepts_offers(event, offered) then words.reject(order, "DENIED", "not_sold_out") end
        counts[event.id] = offered + place.count
        ends_at = math.min(tx.now + tx.plugin.settings.resale_for, terms.deadline(tx, event))
        for _ = 1, place.count do
            number = number + 1
            local offer = { id = ("%012d/%s"):format(number, order.id), order = order.id, event = event.id,
                label = label, standing = place.area ~= nil, type = place.type, amount = 0, price = 0,
                ends_at = ends_at, deposit = tostring(number) }
            if order.balance <= 0 then paid_terms = tx:terms(order) end
            cancel_and_keep(tx, order, place.ticket and place or terms.part_of(place, 1), offer, event, paid_terms)
            refund = refund + offer.amount
            tx:records "offer":put(offer.id, offer)
            offers[#offers + 1] = offer
            tx:enqueue("check-offer", { offer = offer.id, order = order.id },
                { at = math.min(ends_at, tx.now + CHECK_EVERY_MS) })
        end
    end
    -- The remaining tickets can lose a discount when some tickets are removed. Reject the request if the seller would
    -- then owe money. The seller must offer such tickets together.
    if order.balance > 0 then words.reject(order, "DENIED", "only_together") end
    -- Any of the tickets may stay unsold: one alone, or all.
    for _, offer in ipairs(offers) do check_return(tx, { offer }, tolerated) end
    if offers[2] then check_return(tx, offers, tolerated) end
    tx:set("number", number)
    tx:announce(order, "resale_offered", { ends_at = ends_at })
    return { ends_at = ends_at,
        preview = words.label("resale_preview", { amount = formats.amount(refund, order.currency) }),
        message = words.label("resale_done", { deadline = formats.time(ends_at, places[#places].event) }) }
end

-- ---- Following the next buyer ----

--- Ends a resale offer by refunding `amount` to the ticket's seller, unless `cancel-event` has refunded the seller.
---@param notice "resale_sold"|"resale_ended"
local function refund_seller(tx, offer, amount, notice)
    local is_refunded = deposit_status(tx, offer) == "refunded"
    delete_offer(tx, offer)
    if is_refunded then return end
    local order = tx:order(offer.order)
    if order then
        tx:waive(order, amount, nil, nil, offer.event) -- The venue now owes this amount to the seller as a refund.
        tx:announce(order, notice, { event = offer.event, label = offer.label, standing = offer.standing })
    elseif amount > 0 then
        -- The seller's order has been deleted, but `tx.refund` also accepts the ID of a deleted order. The call fails
        -- if staff have already refunded the money. `tx:attempt` catches that error, and the error is ignored.
        tx:attempt(tx.refund, tx, offer.order, { amount = amount, owed = true })
    end
end

--- Calls `visit(offer, place)` for the resale offers that were bought by the order `buyer_order_id`. If that is
--- nil, visits the unsold offers instead. Only offers for the seats and standing areas in `places` are considered.
local function each_offer(tx, places, buyer_order_id, visit)
    for _, place in ipairs(places) do
        local left = place.count -- A standing area can have many offers. Visit at most one for each ticket.
        for _, found in ipairs(place.event and offers_for(tx, place) or {}) do
            if left == 0 then break end
            local offer = tx:records "offer":get(found.id) -- An earlier visit may have changed it.
            if offer and offer.buyer == buyer_order_id and (buyer_order_id or is_on_sale(tx, offer)) then
                left = left - 1
                visit(offer, place)
            end
        end
    end
end

--- The hook `pay`. Once a booking of resold seats is fully paid, it refunds the sellers of those seats.
---@param tx Tx
---@param order Order
function M.paid(tx, order)
    if order.status ~= "booked" or order.balance > 0 or not find(tx, {}, 1)[1] then return end
    each_offer(tx, order.seats, order.id, function(offer)
        -- While the event is being restored, the seller's refund may not have been taken back yet. `check` then pays.
        if deposit_status(tx, offer) ~= "suspended" then refund_seller(tx, offer, offer.amount, "resale_sold") end
    end)
end

--- Returns whether a standing area has too little room left to take back all tickets that are on offer.
---@param place Place
local function lacks_room(tx, place)
    local unsold = 0
    for _, offer in ipairs(offers_for(tx, place)) do
        if not offer.buyer and is_on_sale(tx, offer) then unsold = unsold + 1 end
    end
    return unsold > place.area.free + place.area.held
end

--- Records a booking as the buyer of the oldest unsold offer for each of its tickets, and refunds the sellers if it is
--- paid. Unless `is_new` is true, the order may have had its standing tickets before they were offered. It then buys
--- only those offers for which the area has no room left.
local function buy_offers(tx, order, is_new)
    if order.status ~= "booked" or not find(tx, {}, 1)[1] then return end
    each_offer(tx, order.seats, nil, function(offer, place) -- nil selects the offers that have no buyer.
        -- `restore-event` books its orders again while the event is closed.
        if not offer.standing or is_new and place.event.status == "open" or lacks_room(tx, place) then
            offer.buyer = order.id
            tx:records "offer":put(offer.id, offer)
        end
    end)
    M.paid(tx, order)
end

--- The hook `booked`.
---@param tx Tx
---@param order Order
function M.booked(tx, order)
    -- A booking that returns an unsold ticket to its seller buys nothing.
    if tx:get "returning" ~= order.id then buy_offers(tx, order, true) end
end

--- The hook `notice`. A restored booking is a buyer again, although nothing is on sale until its event is back.
---@param tx Tx
---@param order Order
---@param notice Notice
function M.restored(tx, order, notice)
    if notice.name ~= "restored" or notice.source or order.status ~= "booked" or not find(tx, {}, 1)[1] then return end
    for _, place in ipairs(order.seats) do
        local left = place.count
        for _, offer in ipairs(offers_for(tx, place)) do
            local is_own = not offer.buyer and (not offer.standing or offer.former_buyer == order.id)
            if left > 0 and is_own and deposit_status(tx, offer) == "suspended" then
                left, offer.buyer = left - 1, order.id
                tx:records "offer":put(offer.id, offer)
            end
        end
    end
end

local function has_place(order, wanted)
    for _, place in ipairs(order.seats) do
        if place.event == wanted.event and place.label == wanted.label then return true end
    end
end

--- The hook `reseat`. A booking that moves to a ticket on offer, even from another date, becomes its buyer.
---@param tx Tx
---@param order Order
---@param gone Place[]
function M.moved(tx, order, gone)
    M.lost_seats(tx, order, gone)
    for _, place in ipairs(find(tx, {}, 1)[1] and order.seats or {}) do -- In a swap, the other hook may come later.
        for _, offer in ipairs(offers_for(tx, place)) do
            local buyer = offer.buyer and tx:order(offer.buyer)
            if buyer and not has_place(buyer, place) then M.lost_seats(tx, buyer, { place }) end
        end
    end
    buy_offers(tx, order, false)
end

--- Handles the hooks `cancel` and `reseat`. `gone` lists the seats that were removed from `order`. If the order was
--- buying such a seat through resale and had not paid yet, the seat is offered for resale again.
---@param tx Tx
---@param order Order
---@param gone Place[]
function M.lost_seats(tx, order, gone)
    each_offer(tx, gone, order.id, function(offer)
        offer.buyer, offer.former_buyer = nil, order.id
        tx:records "offer":put(offer.id, offer)
    end)
end

-- ---- Ending an offer that found no buyer ----

--- Returns whether a sale of the offered ticket is in progress. That is the case if another customer has a temporary
--- hold on the seat, or has booked the seat and not paid yet. For a standing ticket, any hold in its area counts.
local function is_undecided(offer, event)
    if offer.buyer then return true end -- Another customer has booked the ticket, but has not paid yet.
    if offer.standing then return event:area(offer.label) ~= nil and event:area(offer.label).held > 0 end
    return event:seat(offer.label) ~= nil and event:seat(offer.label).status == "held"
end

--- Implements the command `check-offer`, which ends an expired resale offer. The seller gets the ticket back or, if
--- that is impossible, a refund. The offer stays open if it has not expired, or if another buyer may still pay. If the
--- offer stays open, `wait_ms` in the response says when to check again.
---@param tx Tx
---@return { open: boolean, wait_ms?: integer }
function M.check(tx, req)
    local offer = tx:records "offer":get(req.offer:match(OLD_KEY) or req.offer)
    if not offer then return { open = false } end
    local event, status = tx:event(offer.event), deposit_status(tx, offer)
    -- The event has been called off or removed, but may come back.
    if status == "suspended" then return { open = true, wait_ms = event and RECHECK_MS or CHECK_EVERY_MS } end
    local is_called_off = status == "refunded" or event and event.attributes.cancelled == true
    local buyer = not is_called_off and offer.buyer and tx:order(offer.buyer)
    if buyer and buyer.status == "booked" and buyer.balance <= 0 then
        refund_seller(tx, offer, offer.amount, "resale_sold")
        return { open = false }
    end
    -- The offer can stay open only if the event exists, is not cancelled and has not started. Otherwise the seller is
    -- refunded below.
    if event and not is_called_off and (event.starts_at or 0) > tx.now then
        local ends_at = math.min(offer.ends_at, terms.deadline(tx, event))
        if ends_at > tx.now then return { open = true, wait_ms = math.min(ends_at - tx.now, CHECK_EVERY_MS) } end
        -- The offer has expired. Try to return the ticket to the seller, which fails if the seat is taken.
        if not offer.buyer and tx:attempt(return_ticket, tx, offer, event) then return { open = false } end
        if is_undecided(offer, event) then
            -- If the offer has no buyer yet, a customer has the seat on hold. Holds are short, so check again sooner.
            return { open = true, wait_ms = offer.buyer and CHECK_EVERY_MS or RECHECK_MS }
        end
    end
    refund_seller(tx, offer, is_called_off and offer.price + (offer.fees or 0) or offer.amount, "resale_ended")
    return { open = false }
end

--- Moves an offer of version 1.0 into a record.
---@param tx Tx
---@param key string
function M.migrate_key(tx, key, value)
    local id = key:match(OLD_KEY)
    if id then tx:records "offer":put(id, value) end
    if id or key:find "^seller/" then tx:set(key, nil) end
end

return M
