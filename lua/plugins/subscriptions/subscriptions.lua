-- A `subscription` is stored under the ID of its order, and these hooks make it follow that order.
local called_off = require "called_off"
local cards = require "cards"
local catalogue = require "series"
local prices = require "prices"
local roster = require "roster"
local shares = require "shares"
local texts = require "phrases"
local tickets = require "usher.tickets"

local M = {}

local ENDED_MS = 100 * 86400000 -- A late payment or a restored event can bring an order back for this long.

---@class Subscription
---@field id string
---@field series string
---@field name string The name of the series when it was sold.
---@field customer string
---@field since? integer The seniority. Erasure removes it, and with it the right to renew.
---@field status? "cancelled" Staff have cancelled every person, so it is not renewed. It may have used tickets left.
---@field card? string The code for the door. A part that was split off is on its source's card until it is passed on.
---@field seats? string The labels of the numbered seats, with spaces between them. A pass has none.
---@field roster? Roster Whose ticket is whose.
---@field changed_at? integer When staff last changed a person. A renewal goes by the dates after that.
---@field used_dates? table<string, true> The dates that had been used by then, whatever their start.
---@field standing? integer How many standing places it has on each date.
---@field prices? SeriesPrices Those of the series, until it is booked or staff change its seats.
---@field sold_prices? SeriesPrices Those of the series at the sale, for corrections. Older records have none.
---@field former_shares? table<string, integer[]> What corrected tickets have cost, by their date, category and type.
---@field former_prices? SeriesPrices What `prices` was before a hold lost tickets, for an undo.
---@field advertised? { count: integer, price: integer, type?: string }[] The persons at each price of the series.
---@field size? integer How many tickets were sold.
---@field returned? string[] The events for which the buyer has given back tickets.
---@field upgraded? table<string, true> The events that the buyer has got in exchange for cheaper ones.
---@field upgrade_left? true Whether such a ticket has left the order without being given back, so it may still be used.
---@field returned_in? integer The last transaction in which tickets were exchanged, or given back after an upgrade.
---@field pass? CodeSpec
---@field expires_at? integer

---@param tx Tx
---@param order? Order
---@return Subscription|nil
function M.of(tx, order) return order and tx:records "subscription":get(order.id) end

local function save(tx, subscription) tx:records "subscription":put(subscription.id, subscription) end

---@param order Order
---@return integer
function M.ticket_count(order)
    local count = 0
    for _, place in ipairs(order.seats) do count = count + place.count end
    return count
end

--- Returns whether an order has the same places and ticket types on each of its dates.
local function is_same_party(order)
    local parties, first = {}, order.seats[1].event
    for _, place in ipairs(order.seats) do
        parties[place.event] = parties[place.event] or {}
        table.insert(parties[place.event], ("%s*%d=%s"):format(place.label, place.count, place.type or ""))
    end
    for event, words in pairs(parties) do
        table.sort(words)
        parties[event] = table.concat(words, " ")
    end
    for _, party in pairs(parties) do
        if party ~= parties[first] then return false end
    end
    return true
end

--- Adds the lines that make up the difference between the tickets' usual total and the price of the series.
local function add_price_lines(tx, order, subscription)
    local groups, by_key, first = {}, {}, order.seats[1].event
    tx:announce(order, "series_price") -- Other plugins then take their discounts off.
    for _, place in ipairs(order.seats) do
        local price = prices.get(subscription.prices, place.category, place.type)
            or deny { code = "DENIED", seat = place,
                message = "the series has no price for SEAT" .. (place.type and " with this ticket type" or "") }
        local key = price .. " " .. (place.type or "")
        if not by_key[key] then
            by_key[key] = { price = price, type = place.type, count = 0, places = {} }
            groups[#groups + 1] = by_key[key]
        end
        local group = by_key[key]
        group.count = group.count + (place.event == first and place.count or 0)
        table.insert(group.places, place)
    end
    subscription.advertised = {}
    for i, group in ipairs(groups) do
        subscription.advertised[i] = { count = group.count, price = group.price, type = group.type }
        local amount = group.count * group.price - tx:terms(order, group.places).total
        if amount ~= 0 then
            tx:add_line(order, { text = subscription.name, amount = amount, seats = group.places, lapses = true })
        end
    end
end

--- Returns the seats with these labels at all of the events.
---@param events Event[]
---@param labels string[]
---@return Seat[]
function M.seats(events, labels)
    local seats = {}
    for _, event in ipairs(events) do
        for _, label in ipairs(labels) do
            seats[#seats + 1] = event:seat(label)
                or deny { code = "NOTFOUND", message = ("event %s has no seat '%s'"):format(event.id, label) }
        end
    end
    return seats
end

--- Records that staff have changed or removed a person, which has left the tickets of past and used dates as they were.
---@param tx Tx
---@param order Order
---@param subscription Subscription The caller stores it.
function M.note_change(tx, order, subscription)
    local used, dates, position = tickets.used(tx, order), {}, 0
    for _, place in ipairs(order.seats) do
        for i = position + 1, position + place.count do
            if used[i] then dates[place.event.id] = true end
        end
        position = position + place.count
    end
    subscription.changed_at, subscription.used_dates = tx.now, next(dates) and dates or nil
end

--- Returns whether the tickets for an event show the party as it has been since staff last changed it.
---@param subscription Subscription
---@param event Event
---@return boolean
function M.is_current(subscription, event)
    if (subscription.used_dates or {})[event.id] then return false end
    return (event.starts_at or math.huge) > (subscription.changed_at or 0)
end

--- Returns the seats that an order has at each current event, in the form of `Subscription.seats`.
local function seats_by_event(order, subscription)
    local labels, out = {}, {}
    for _, place in ipairs(order.seats) do
        if place.seat and M.is_current(subscription, place.event) then
            local id = place.event.id
            labels[id] = labels[id] or {}
            table.insert(labels[id], place.label)
        end
    end
    for id, list in pairs(labels) do
        table.sort(list)
        out[id] = table.concat(list, " ")
    end
    return out
end

--- Returns the seats that a subscriber has on most dates of the series, because staff may have moved the party.
---@param order Order
---@param subscription Subscription
---@param series Series
---@return string
function M.usual_seats(order, subscription, series)
    local best, by_event = assert(subscription.seats), seats_by_event(order, subscription)
    local counts = { [best] = 0.5 } -- The seats that were bought win a tie.
    for _, id in ipairs(series.dates) do
        local seats = by_event[id] or assert(subscription.seats)
        counts[seats] = (counts[seats] or 0) + 1
        if counts[seats] > counts[best] then best = seats end
    end
    return best
end

--- Makes a new hold a subscription.
---@param tx Tx
---@param order Order
---@param series Series
---@param since? integer
function M.begin(tx, order, series, since)
    local subscription = { id = order.id, series = series.id, name = series.name, customer = order.customer,
        since = since or tx.now }
    if series.tickets then
        subscription.pass = catalogue.pass_code(series)
    else
        local first, standing = order.seats[1].event, 0
        for _, place in ipairs(order.seats) do
            standing = standing + (place.area and place.event == first and place.count or 0)
        end
        subscription.seats = seats_by_event(order, subscription)[first.id] or ""
        subscription.size = M.ticket_count(order)
        subscription.standing = standing > 0 and standing or nil
        subscription.prices, subscription.sold_prices = series.prices, series.prices
        add_price_lines(tx, order, subscription)
    end
    save(tx, subscription)
end

local function reject_vouchers(tx, order)
    for _, line in ipairs(next(tx:codes(order)) and tx:bill(order, { summed = true }) or {}) do
        if line.source == "code" then texts.reject(order, "DENIED", "no_vouchers") end
    end
end

--- The price is for all dates, so only staff can change the seats of a hold. Its tickets then keep their shares.
local function change_hold(tx, order, subscription)
    if tx.user.guest then texts.reject(order, "DENIED", "whole_only") end
    subscription.prices = nil
    save(tx, subscription)
end

--- A hold that an undo has made whole again has the price of its series again.
local function restore_prices(tx, order)
    local subscription = order.status == "held" and M.of(tx, order)
    if not (subscription and subscription.former_prices) then return end
    if M.ticket_count(order) ~= subscription.size or not is_same_party(order) then return end
    subscription.prices, subscription.former_prices = subscription.former_prices, nil
    save(tx, subscription)
end

--- A dearer date is free only in a whole subscription. Otherwise it would be had for the share of a cheap one.
---@param tx Tx
---@param order Order
---@param from Event
---@param to Event
---@param is_dearer boolean
function M.note_exchange(tx, order, from, to, is_dearer)
    local subscription = assert(M.of(tx, order))
    local upgraded = subscription.upgraded or {}
    if is_dearer and M.ticket_count(order) < subscription.size then texts.reject(order, "DENIED", "dearer") end
    upgraded[to.id], upgraded[from.id] = is_dearer or upgraded[from.id], nil
    subscription.returned_in = tx.index
    subscription.upgraded = next(upgraded) and upgraded or nil
    save(tx, subscription)
end

--- Notes that the tickets which leave the order in this transaction go back to the venue for good. Any other
--- cancellation may be an offer for resale, from which the ticket can return.
---@param tx Tx
---@param order Order
function M.note_return(tx, order)
    local subscription = M.of(tx, order)
    if not (subscription and subscription.upgraded) then return end
    subscription.returned_in = tx.index
    save(tx, subscription)
end

--- Returns whether some of the places are at a date that was got in exchange for a cheaper one, and whether some are
--- at another.
local function kinds_among(subscription, places)
    local has = {}
    for _, place in ipairs(places) do has[(subscription.upgraded or {})[place.event.id] or false] = true end
    return has[true], has[false]
end

local function note_leaving(tx, subscription, gone)
    if subscription.returned_in == tx.index or not kinds_among(subscription, gone) then return end
    subscription.upgrade_left = true
    save(tx, subscription)
end

--- Rejects giving up other dates while anyone has a ticket that the order has got in exchange for a cheaper one.
---@param tx Tx
---@param order Order
---@param gone Place[]
function M.check_loss(tx, order, gone)
    local subscription = M.of(tx, order) or {}
    local _, has_other = kinds_among(subscription, gone)
    local keeps_upgrade = order.status == "booked" and kinds_among(subscription, order.seats)
    if has_other and (keeps_upgrade or subscription.upgrade_left) then texts.reject(order, "DENIED", "dearer_kept") end
end

--- A change to a cheaper date refunds the difference, so it counts as giving up the old one.
local function check_move(tx, order, gone)
    local subscription, has_date, left = M.of(tx, order), {}, {}
    if not (subscription and subscription.upgrade_left and tx.user.guest) then return end
    if subscription.returned_in == tx.index then return end
    for _, place in ipairs(order.seats) do has_date[place.event.id] = true end
    for _, place in ipairs(gone) do left[#left + 1] = not has_date[place.event.id] and place or nil end
    M.check_loss(tx, order, left)
end

local function count_returns(tx, order, subscription, gone)
    local returned, is_counted = subscription.returned or {}, {}
    for _, id in ipairs(returned) do is_counted[id] = true end
    for _, place in ipairs(gone) do
        local id = place.event.id
        returned[#returned + 1], is_counted[id] = not is_counted[id] and id or nil, true
    end
    local most = catalogue.returns(tx, subscription.series)
    if #returned > most then texts.reject(order, "DENIED", "returns_used", { count = most }) end
    subscription.returned = returned
    save(tx, subscription)
end

local function lose_seats(tx, order, gone, remaining)
    if not remaining and order.status == "released" then tx:records "use":delete(order.id) end
    local subscription = M.of(tx, remaining or order)
    if not subscription then return end
    if (subscription.upgraded or subscription.upgrade_left) and tx.user.guest then
        if remaining then note_leaving(tx, subscription, gone) end
        M.check_loss(tx, remaining or order, remaining and gone or order.seats)
    end
    if not remaining then
        subscription.expires_at = tx.now + ENDED_MS
        cards.update(tx, order, subscription)
        if order.status == "released" then return tx:records "subscription":delete(order.id) end
        save(tx, subscription)
    elseif subscription.seats and gone[1] then
        if remaining.status == "held" then
            subscription.former_prices = subscription.prices or subscription.former_prices
            return change_hold(tx, remaining, subscription)
        end
        if tx.user.guest and remaining.seats[1] then count_returns(tx, remaining, subscription, gone) end
        roster.follow(tx, remaining)
    end
end

--- Records that the person with the usual place `place` has left a subscription.
---@param tx Tx
---@param order Order
---@param subscription Subscription The caller stores it.
---@param place Place
function M.remove_person(tx, order, subscription, place)
    local labels, standing = {}, (subscription.standing or 0) - (place.area and 1 or 0)
    for label in assert(subscription.seats):gmatch "%S+" do
        labels[#labels + 1] = label ~= place.label and label or nil
    end
    subscription.seats, subscription.standing = table.concat(labels, " "), standing > 0 and standing or nil
    M.note_change(tx, order, subscription)
    subscription.status = not (labels[1] or subscription.standing) and "cancelled" or nil
end

--- Returns the places of each person in an order. Without a roster, a numbered seat stands for a person.
local function places_by_person(tx, order, subscription)
    local persons, by_person, list, position = roster.read(tx, order, subscription.roster), {}, {}, 0
    for _, place in ipairs(order.seats) do
        for _ = 1, place.count do
            position = position + 1
            local key = persons[position] or not subscription.roster and place.seat and place.label
            if key and not by_person[key] then by_person[key], list[#list + 1] = {}, key end
            if key then table.insert(by_person[key], place) end
        end
    end
    return by_person, list
end

local function count_upcoming(tx, places)
    local count = 0
    for _, place in ipairs(places) do count = count + ((place.event.starts_at or math.huge) > tx.now and 1 or 0) end
    return count
end

--- Returns the one of a person's places that is on record, or else the last.
local function recorded_place(subscription, places)
    for _, place in ipairs(places) do
        if (" " .. subscription.seats .. " "):find(" " .. place.label .. " ", 1, true) then return place end
    end
    return places[#places]
end

--- Gives `part` a subscription of its own if staff have split whole persons off. A single date leaves the person
--- behind, even if it is the last.
local function split_persons(tx, order, subscription, part)
    local staying = places_by_person(tx, order, subscription)
    local leaving, keys = places_by_person(tx, part, subscription)
    local new, labels = assert(M.of(tx, order)), {}
    new.id, new.card, new.advertised, new.standing, new.size = part.id, nil, nil, nil, M.ticket_count(part)
    for _, key in ipairs(keys) do
        local places = leaving[key]
        local has_all_to_come = count_upcoming(tx, staying[key] or {}) == 0 and count_upcoming(tx, places) > 1
        if not staying[key] and places[2] or has_all_to_come then
            local place = recorded_place(subscription, places)
            if place.area then new.standing = (new.standing or 0) + 1 else labels[#labels + 1] = place.label end
            M.remove_person(tx, order, subscription, place)
        end
    end
    if not (labels[1] or new.standing) then return end
    table.sort(labels)
    new.seats, subscription.size = table.concat(labels, " "), subscription.size - new.size
    save(tx, subscription)
    save(tx, new)
    roster.follow(tx, part)
end

local function update_card(tx, order)
    local subscription = M.of(tx, order)
    if subscription and subscription.pass and cards.update(tx, order, subscription) then save(tx, subscription) end
end

--- Gives a subscription to its order's owner, with a new card.
local function replace_card(tx, order)
    local subscription = M.of(tx, order)
    if not subscription then return end
    if subscription.customer ~= order.customer then
        subscription.customer, subscription.since = order.customer, tx.now
        if subscription.pass then cards.forget_uses(tx, subscription) end
    end
    subscription.roster = roster.renumbered(tx, order, subscription.roster)
    cards.replace(tx, order, subscription)
    save(tx, subscription)
end

---@type Hooks
M.hooks = {
    release = lose_seats, cancel = lose_seats, expire = lose_seats,
    pay = update_card, give = replace_card, call_off = called_off.hook, restore_event = called_off.undo,
    notice = function(tx, order, notice)
        if notice.name == "correcting" and not notice.source then shares.begin(tx, order, notice.data) end
        if notice.name == "reissued" then replace_card(tx, order) end
        if notice.name == "cancelling" then M.note_return(tx, order) end
        if notice.name == "restored" then
            restore_prices(tx, order)
            roster.follow(tx, order)
        end
        if notice.name == "items_removed" then update_card(tx, order) end
        local from = notice.name == "resale_returned" and notice.data.from
        if from then cards.follow(tx, order, from) end
    end,
    split = function(tx, order, gone, part)
        cards.follow(tx, part, order.id, true)
        cards.note_use(tx, part)
        local subscription = M.of(tx, order)
        if subscription and order.seats[1] then
            note_leaving(tx, subscription, gone)
            if tx.user.guest then M.check_loss(tx, order, gone) end
        end
        if subscription and order.status == "held" then change_hold(tx, order, subscription) end
        local is_by_staff = order.status == "booked" and order.seats[1] and not tx.user.guest
        if subscription and subscription.seats and is_by_staff then split_persons(tx, order, subscription, part) end
        if subscription and subscription.seats and not order.seats[1] then -- Only items have stayed behind.
            tx:records "subscription":delete(order.id)
            tx:records "subscription":put(part.id, subscription)
            cards.rename(tx, order.id, part.id)
        end
        if subscription then roster.follow(tx, order.seats[1] and order or part) end
    end,
    -- An expired hold that is booked after all may have been priced again.
    take = function(tx, order)
        local subscription = order.status == "booked" and M.of(tx, order)
        if subscription and subscription.prices then add_price_lines(tx, order, subscription) end
    end,
    booked = function(tx, order)
        cards.note_use(tx, order)
        local subscription = M.of(tx, order)
        if not subscription then return end
        if subscription.prices then reject_vouchers(tx, order) end
        subscription.expires_at, subscription.prices, subscription.former_prices = nil, nil, nil
        -- An undo books an order again.
        local is_new_party = subscription.seats and not subscription.card and not subscription.roster
        if is_new_party then subscription.roster = roster.create(tx, order) end
        cards.update(tx, order, subscription)
        save(tx, subscription)
    end,
    -- Usher prices a hold again when it gets a code or an answer.
    reseat = function(tx, order, gone)
        shares.finish(tx, order)
        roster.follow(tx, order)
        if order.status == "booked" and next(tx:codes()) then cards.note_use(tx, order) end
        if order.status == "booked" then return check_move(tx, order, gone) end
        local subscription = order.status == "held" and M.of(tx, order)
        if not (subscription and subscription.prices) then return end
        if gone[1] or M.ticket_count(order) ~= subscription.size or not is_same_party(order) then
            return change_hold(tx, order, subscription)
        end
        reject_vouchers(tx, order)
        tx:add_line(order, { text = subscription.name, amount = 0, replace = true })
        add_price_lines(tx, order, subscription)
    end,
}

return M
