--- Resells the seats of a sold-out event.
---
--- An offered ticket is cancelled, which voids its code and lets the waiting list have the seat. The venue keeps the
--- seller's money until the offer ends in one of two ways: either the seller is refunded, or the seller gets the seat
--- back in a new order that is paid with this money. Each offer is stored under the key offer/EVENT/LABEL/NUMBER, so a
--- seat's oldest offer sorts first.
local change_fees = require "change_fees"
local formats = require "formats"
local terms = require "terms"
local url = require "usher.url"
local words = require "words"

local M = {}

local OFFERS_PER_EVENT_MAX, TICKETS_PER_REQUEST_MAX = 500, 20
local CHECK_EVERY_MS, RECHECK_MS = 3600 * 1000, 60 * 1000

---@class Offer
---@field order string The seller's order.
---@field event string
---@field label string The seat or area.
---@field standing boolean
---@field type? string
---@field amount integer What the seller would have been refunded for cancelling without a fee.
---@field price integer That amount and the non-refundable charges. A returned ticket costs this.
---@field ends_at integer
---@field buyer? string The order that has booked the ticket and has not paid yet.

local function event_prefix(event) return ("offer/%s/"):format(url.encode(event.id)) end
local function place_prefix(event, label) return ("%s%s/"):format(event_prefix(event), url.encode(label)) end

--- Returns true if an event is open, has no free places other than those offered for resale, and has fewer than
--- OFFERS_PER_EVENT_MAX offers.
local function is_event_sold_out(tx, event)
    local free, offered = event.counts.free, #tx:keys(event_prefix(event))
    for _, area in ipairs(event:areas()) do free = free + math.max(area.free, 0) end
    return event.status == "open" and free <= offered and offered < OFFERS_PER_EVENT_MAX
end

--- Returns whether one of the order's events is sold out, apart from places that are on offer for resale.
---@param tx Tx
---@param order Order
---@return boolean
function M.is_sold_out(tx, order)
    local previous
    for _, place in ipairs(order.seats) do
        if place.event and place.event ~= previous and is_event_sold_out(tx, place.event) then return true end
        previous = place.event
    end
    return false
end

--- Returns whether some tickets of this order are on offer for resale.
---@param tx Tx
---@param order Order
---@return boolean
function M.has_offers(tx, order) return tx:get("seller/" .. order.id) ~= nil end

--- Adds `change` to the stored number of an order's open resale offers.
local function count_offers(tx, order_id, change)
    local count = (tx:get("seller/" .. order_id) or 0) + change
    tx:set("seller/" .. order_id, count > 0 and count or nil)
end

--- Deletes a resale offer, and lowers its order's count of offers.
local function delete_offer(tx, key, offer)
    tx:set(key, nil)
    count_offers(tx, offer.order, -1)
end

-- ---- Making an offer ----

--- Cancels one ticket for resale without refunding it. Returns two amounts: what an ordinary cancellation would have
--- refunded, and the ticket's price including non-refundable charges. Neither includes the fees for changing the date.
local function cancel_and_keep(tx, order, ticket)
    -- `seats` is nil for the order's last ticket, which cancels the whole order. Only then do the change fees count.
    local seats = (#order.seats > 1 or order.seats[1].count > 1) and { ticket } or nil
    local fees = seats and 0 or change_fees.of(tx, order)
    local paid, price, amount = order.paid, order.price - fees, 0
    -- Cancel the ticket and undo that again, to find out what the refund would be after all charges and discounts.
    tx:attempt(function()
        amount = paid - tx:finish(order, "cancelled", seats, { keep = fees }).paid
        deny "undone"
    end)
    tx:finish(order, "cancelled", seats, { keep = amount + fees, owed = true })
    local remaining_price = seats and order.price or 0
    return amount, math.max(amount, price - remaining_price)
end

--- Implements the command `offer-tickets`, which cancels the selected tickets and creates a resale offer for each.
---@param tx Tx
function M.offer(tx, req)
    local order = req.order
    local places, count = terms.select(tx, order, "resale", req.tickets)
    if count > TICKETS_PER_REQUEST_MAX then words.reject(order, "LIMIT", "too_many") end
    local number, ends_at = tx:get "number" or 0, nil
    ---@cast places Place[]
    for _, place in ipairs(places) do
        local event, label = place.event, (place.seat or place.area).label
        if not is_event_sold_out(tx, event) then words.reject(order, "DENIED", "not_sold_out") end
        ends_at = math.min(tx.now + tx.plugin.settings.resale_for, terms.deadline(tx, event))
        for _ = 1, place.count do
            number = number + 1
            local key = ("%s%012d"):format(place_prefix(event, label), number)
            local amount, price = cancel_and_keep(tx, order, terms.part_of(place, 1))
            tx:set(key, { order = order.id, event = event.id, label = label, standing = place.area ~= nil,
                type = place.type, amount = amount, price = price, ends_at = ends_at })
            tx:enqueue("check-offer", { offer = key }, { at = math.min(ends_at, tx.now + CHECK_EVERY_MS) })
        end
    end
    -- If the buyer now owes money, the remaining tickets have lost a discount, so the tickets cannot be separated.
    if order.balance > 0 then words.reject(order, "DENIED", "only_together") end
    tx:set("number", number)
    count_offers(tx, order.id, count)
    return { ends_at = ends_at,
        message = words.label("resale_done", { deadline = formats.time(ends_at, places[#places].event) }) }
end

-- ---- Following the next buyer ----

--- Ends a resale offer by refunding the ticket's seller.
local function refund_seller(tx, key, offer)
    delete_offer(tx, key, offer)
    local order = tx:order(offer.order)
    if order then
        tx:waive(order, offer.amount)
    elseif offer.amount > 0 then -- The seller's order was deleted. This refund fails if staff already made it.
        tx:attempt(tx.refund, tx, offer.order, { amount = offer.amount, owed = true })
    end
end

--- Calls `visit(key, offer)` for the resale offers of the seats or areas in `places`, at most once per ticket. It
--- visits only offers whose buyer is the order ID `buyer`, or offers without a buyer if `buyer` is nil.
local function each_offer(tx, places, buyer, visit)
    for _, place in ipairs(places) do
        local left = place.count
        for _, key in ipairs(place.event and tx:keys(place_prefix(place.event, place.label)) or {}) do
            if left == 0 then break end
            local offer = tx:get(key)
            if offer and offer.buyer == buyer then
                left = left - 1
                visit(key, offer)
            end
        end
    end
end

--- The hook `pay`. Once a booking of resold seats is fully paid, it refunds the sellers of those seats.
---@param tx Tx
---@param order Order
function M.paid(tx, order)
    if order.status ~= "booked" or order.balance > 0 then return end
    each_offer(tx, order.seats, order.id, function(key, offer) refund_seller(tx, key, offer) end)
end

--- The hook `booked`. If the order's seats are on offer for resale, it records the order as the buyer of the oldest
--- offer for each ticket.
---@param tx Tx
---@param order Order
function M.booked(tx, order)
    -- Skip this if nothing is on offer, or if this booking returns an unsold ticket to its seller.
    if not tx:keys("offer/", nil, 1)[1] or tx:get "returning" == order.id then return end
    each_offer(tx, order.seats, nil, function(key, offer)
        offer.buyer = order.id
        tx:set(key, offer)
    end)
    M.paid(tx, order)
end

--- The hooks `cancel` and `reseat`. If a buyer gives up resold seats before paying, it puts those seats on offer again.
---@param tx Tx
---@param order Order
---@param gone Place[]
function M.lost_seats(tx, order, gone)
    each_offer(tx, gone, order.id, function(key, offer)
        offer.buyer = nil
        tx:set(key, offer)
    end)
end

-- ---- Ending an offer that found no buyer ----

--- Gives the seller back a ticket that was offered for resale but not sold. The new booking is paid with the seller's
--- original payment, which the venue has kept. Raises an error if the seat is not free.
local function return_ticket(tx, key, offer, event)
    local seller = assert(tx:order(offer.order))
    local place = { event = event, type = offer.type, count = 1,
        area = offer.standing and event:area(offer.label) or nil,
        seat = not offer.standing and event:seat(offer.label) or nil }
    delete_offer(tx, key, offer)
    local order = tx:take { customer = seller.customer, seats = { place }, hold = true, rules = false,
        metadata = seller.metadata }
    tx:set_contact(order, seller.contact)
    tx:set_answers(order, seller.answers)
    tx:set("returning", order.id) -- Tells the `booked` hook that this order is not a resale purchase.
    tx:amend(order, { price = offer.price })
    tx:confirm(order, { rules = false, unpaid = true })
    tx:set("returning", nil)
    tx:waive(seller, offer.price, order) -- Move the money from the seller's old order to the new one.
end

--- Returns whether another customer holds the offered ticket or has booked it without paying, so that the sale may
--- still complete or fall through.
local function is_undecided(offer, event)
    if offer.buyer then return true end
    if offer.standing then return event:area(offer.label) ~= nil and event:area(offer.label).held > 0 end
    return event:seat(offer.label) ~= nil and event:seat(offer.label).status == "held"
end

--- Implements the command `check-offer`, which ends a resale offer whose time is up. The seller gets the ticket back
--- or, if that is impossible, a refund. The offer stays open if its time is not up or another buyer may still pay. In
--- that case, `wait_ms` in the response says when to check again.
---@param tx Tx
---@return { open: boolean, wait_ms?: integer }
function M.check(tx, req)
    local key = req.offer
    local offer = key:find "^offer/" and tx:get(key)
    if not offer then return { open = false } end
    local event = tx:event(offer.event)
    -- If the event was removed or cancelled, or has started, the seller is refunded at once.
    if event and event.attributes.cancelled ~= true and (event.starts_at or 0) > tx.now then
        local ends_at = math.min(offer.ends_at, terms.deadline(tx, event))
        if ends_at > tx.now then return { open = true, wait_ms = math.min(ends_at - tx.now, CHECK_EVERY_MS) } end
        if not offer.buyer and tx:attempt(return_ticket, tx, key, offer, event) then return { open = false } end
        if is_undecided(offer, event) then
            return { open = true, wait_ms = offer.buyer and CHECK_EVERY_MS or RECHECK_MS }
        end
    end
    refund_seller(tx, key, offer)
    return { open = false }
end

return M
