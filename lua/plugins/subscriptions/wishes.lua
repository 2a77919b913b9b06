-- A subscriber's side of a renewal: the wishes, and what the order's page says about it.
local cards = require "cards"
local catalogue = require "series"
local party = require "party"
local prices = require "prices"
local qr = require "usher.qr"
local subscriptions = require "subscriptions"
local texts = require "phrases"
local words = require "words"

local M = {}

M.RANKS = { "first", "second", "third" }

--- Returns the claim of an order while the user may change its wishes. Staff still may after the deadline.
---@param tx Tx
---@param order Order
---@return RenewalClaim|nil claim
---@return Renewal? renewal
function M.open_claim(tx, order)
    local claim = order.status == "booked" and tx:records "claim":get(order.id)
    local renewal = claim and not claim.order and tx:records "renewal":get(claim.series)
    if claim and renewal and (renewal.stage == "wishes" or renewal.stage == "opening")
        and (tx.now <= renewal.wishes_until or not tx.user.guest)
        and catalogue.events(tx, catalogue.need(tx, claim.series))[1] then
        return claim, renewal
    end
end

local function count_accessible(event, labels)
    local count = 0
    for _, label in ipairs(labels) do
        local seat = event:seat(label)
        if seat and (seat.accessible or seat.companion) then count = count + 1 end
    end
    return count
end

local function read_wish(tx, order, claim, labels)
    local series, own = catalogue.need(tx, claim.series), texts.split(claim.seats)
    local event = catalogue.events(tx, series)[1]
    local seats = subscriptions.seats({ event }, labels)
    table.sort(seats, function(a, b) return a.position < b.position end)
    for i, seat in ipairs(seats) do
        if #seats ~= #own or i > 1 and seats[i - 1]:next(1) ~= seat then
            texts.reject(order, "BADARG", "together", { count = #own })
        elseif not prices.get(series.prices, seat.category) then
            texts.reject(order, "BADARG", "not_offered", { seats = texts.places(seat.label) })
        end
        labels[i] = seat.label
    end
    table.sort(labels)
    local wish = table.concat(labels, " ")
    if count_accessible(event, labels) > count_accessible(event, own) and tx.user.guest then
        texts.reject(order, "BADARG", "not_offered", { seats = wish })
    end
    return wish
end

local function set_wishes(tx, req)
    local claim = M.open_claim(tx, req.order) or texts.reject(req.order, "DENIED", "wishes_closed")
    local seen = { [claim.seats] = true }
    claim.wishes, claim.declined = {}, req.decline or nil
    for _, rank in ipairs(M.RANKS) do
        local labels = texts.split(req[rank])
        if labels[1] then
            local wish = read_wish(tx, req.order, claim, labels)
            if seen[wish] then texts.reject(req.order, "BADARG", "repeated", { seats = wish }) end
            claim.wishes[#claim.wishes + 1], seen[wish] = wish, true
        end
    end
    tx:records "claim":put(claim.id, claim)
    return { message = claim.declined and words.declined or words.wishes_saved }
end

--- Returns what a party pays for some seats and its standing places in the new series, or nil if one is not offered.
---@param series Series
---@param event Event
---@param claim RenewalClaim
---@param seats string
---@return integer|nil
function M.price_of(series, event, claim, seats) return (select(2, party.places(series, event, claim, seats))) end

--- Returns the new series with the subscriber's part in its renewal, or nil if there is none. The `stage` is "wishes",
--- "planning", "offer", "renewed" or "ended".
local function next_season(tx, order, claim, renewed)
    local series = claim and order.status == "booked" and catalogue.get(tx, claim.series)
    local renewal, events = series and tx:records "renewal":get(series.id), series and catalogue.events(tx, series)
    if not (series and renewal and events and events[1]) then return nil end
    local out = catalogue.describe(tx, series, events)
    local seats = renewed and claim.granted or claim.seats
    out.seats, out.standing = json.list(texts.split(seats)), claim.standing and party.standing_names(claim)
    out.price, out.declined = M.price_of(series, events[1], claim, seats), claim.declined
    if renewed and renewed.status == "booked" then
        out.stage, out.order = "renewed", renewed.id
    elseif renewed and renewed.status == "held" then
        out.stage, out.order, out.deadline = "offer", renewed.id, renewed.expires_at
    elseif M.open_claim(tx, order) then
        out.stage, out.deadline, out.wishes = "wishes", renewal.wishes_until, json.list {}
        out.wish_prices = json.list {}
        for i, wish in ipairs(claim.wishes) do
            out.wishes[i], out.wish_prices[i] = texts.split(wish), M.price_of(series, events[1], claim, wish) or false
        end
    else
        out.stage = (claim.order or claim.declined or renewal.stage == "done") and "ended" or "planning"
    end
    return out
end

--- Returns the dates that were called off, and for which the order no longer has its tickets.
local function called_off(tx, order)
    if order.status ~= "booked" or not order.seats[1] then return nil end
    local dates, seen = json.list {}, {}
    for _, place in ipairs(order.seats) do seen[place.event.id] = true end
    for _, line in ipairs(tx:bill(order)) do
        local event = line.kind == "ticket" and line.event and not seen[line.event] and tx:event(line.event)
        if event then seen[event.id] = true end
        if event and event.attributes.cancelled == true then dates[#dates + 1] = texts.event(event) end
    end
    return dates[1] and dates or nil
end

local function describe(tx, req)
    local order = req.order
    local card, claim = cards.describe(tx, order), tx:records "claim":get(order.id)
    local renewed = claim and claim.order and tx:order(claim.order)
    if renewed and renewed.customer ~= order.customer then renewed = nil end
    return { card = card, svg = card and req.svg and qr.svg(card.code) or nil, advertised = cards.advertised(tx, order),
        fees_note = cards.hidden_fees_note(tx, order),
        called_off = called_off(tx, order), next = next_season(tx, order, claim, renewed),
        renewal = renewed and renewed.status == "held" and { order = renewed.id, text = words.renew_now } or nil }
end

local ORDER = { "order", "order", help = "the ID of the subscription's order" }

local function wish_option(rank)
    return { rank, "string", means = "seat", many = true, meta = "SEAT", help = "adjacent seats" }
end

M.commands = {
    command {
        name = "wish-seats", group = "orders", summary = "Replace a subscriber's wishes for the next season",
        example = "wish-seats 7H2K --first A3,A4",
        args = { ORDER }, run = set_wishes,
        options = { wish_option "first", wish_option "second", wish_option "third",
            { "decline", "bool", help = "give up the seats" } },
        guest = { args = { "order", "first", "second", "third", "decline" }, order = "order" },
    },
    command {
        name = "subscription", group = "orders", read = "linearizable", staff_role = "cashier", run = describe,
        summary = "Show the card of a subscription, and its renewal",
        args = { ORDER }, options = { { "svg", "bool", help = "add the card's QR code" } },
        guest = { args = { "order", "svg" }, order = "order" },
    },
}

return M
