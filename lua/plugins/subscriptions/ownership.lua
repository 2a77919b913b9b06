-- Divides a subscription's tickets among its persons. The roster lacks those that were sold before version 0.7.0 or
-- added later. They are grouped by their places, and a request is rejected if that leaves a doubt.
local catalogue = require "series"
local roster = require "roster"
local shares = require "shares"
local tickets = require "usher.tickets"

local M = {}

--- Tickets that are one person's. Without a roster, a person can have several of these.
---@class Subscriber
---@field tickets PricedTicket[]
---@field open PricedTicket[] Those to which the request applies.
---@field dates table<string, true>
---@field is_recorded? boolean Whether the roster has this person.
---@field in_series? boolean False for single tickets.
---@field has_bought_seat? boolean

---@class Subscribers
---@field list Subscriber[]
---@field at Subscriber[] By the position of a ticket.
---@field subscription Subscription

--- Returns a word such as "A1" or "FIELD=child".
---@param place Place
---@return string
function M.word_of(place) return place.type and place.label .. "=" .. place.type or place.label end

local function append(lists, key, value)
    lists[key] = lists[key] or {}
    table.insert(lists[key], value)
end

--- Gives the tickets without a key one for their numbered seat. That is the recorded person's, if only one has the seat
--- on other dates, and has no ticket for this one.
local function match_seats(list, keys)
    local sitters, has_date = {}, {}
    for position, person in pairs(keys) do
        local place = list[position].place
        sitters[place.label] = (sitters[place.label] == nil or sitters[place.label] == person) and person
        has_date[person .. " " .. place.event.id] = true
    end
    for position, ticket in ipairs(list) do
        local place = ticket.place
        if place.seat and not keys[position] then
            local person = sitters[place.label]
            keys[position] = person and not has_date[person .. " " .. place.event.id] and person or place.label
        end
    end
end

--- Gives equal standing tickets keys in the sequence of their sale, on the dates on which none of them is missing.
local function match_standing(list, keys, serials, in_series, standing)
    local equals, counts, has_full_date = {}, {}, false
    for position, ticket in ipairs(list) do
        local id, word = ticket.place.event.id, M.word_of(ticket.place) .. (in_series[ticket] and " series" or "")
        counts[id] = (counts[id] or 0) + (ticket.place.area and 1 or 0)
        has_full_date = has_full_date or counts[id] >= standing
        if not keys[position] then
            equals[word] = equals[word] or {}
            append(equals[word], id, position)
        end
    end
    for word, by_date in pairs(has_full_date and equals or {}) do
        local most = 0
        for _, positions in pairs(by_date) do most = math.max(most, #positions) end
        for _, positions in pairs(by_date) do
            table.sort(positions, function(a, b) return serials[a] < serials[b] end)
            for rank, position in ipairs(#positions == most and positions or {}) do
                keys[position] = word .. " " .. rank
            end
        end
    end
end

---@param tx Tx
---@param order Order
---@param subscription Subscription
---@param all? boolean Whether used tickets, and those for dates that have begun, are open too.
---@return Subscribers
function M.read(tx, order, subscription, all)
    local list, in_series = shares.tickets(tx, order, subscription)
    local keys, serials = roster.read(tx, order, subscription.roster)
    match_seats(list, keys)
    match_standing(list, keys, serials, in_series, subscription.standing or 0)
    local party, by_key = { list = {}, at = {}, subscription = subscription }, {}
    local used, bought = tickets.used(tx, order), " " .. subscription.seats .. " "
    for position, ticket in ipairs(list) do
        local key, place = keys[position] or ticket, ticket.place
        if not by_key[key] then
            by_key[key] = { tickets = {}, open = {}, dates = {}, is_recorded = type(key) == "number",
                has_bought_seat = bought:find(" " .. place.label .. " ", 1, true) ~= nil }
            table.insert(party.list, by_key[key])
        end
        local person = by_key[key]
        party.at[position], person.dates[place.event.id] = person, true
        person.in_series = person.in_series or person.is_recorded or in_series[ticket] == true
        table.insert(person.tickets, ticket)
        local is_to_come = not used[position] and (place.event.starts_at or math.huge) > tx.now
        if all or is_to_come then table.insert(person.open, ticket) end
    end
    return party
end

--- Returns the place that most of the tickets have, and how many have each word.
---@param list PricedTicket[]
---@return Place
---@return table<string, integer>
function M.usual_place(list)
    local counts, most, usual = {}, 0, list[1].place
    for _, ticket in ipairs(list) do
        local word = M.word_of(ticket.place)
        counts[word] = (counts[word] or 0) + 1
        if counts[word] > most then most, usual = counts[word], ticket.place end
    end
    return usual, counts
end

--- Returns those whom a word such as "A1=child" fits best: subscribers before holders of single tickets, and those who
--- usually have that place before those who have it on some dates.
---@param party Subscribers
---@param word string
---@return Subscriber[]
function M.named(party, word)
    local by_fit = {}
    for _, person in ipairs(party.list) do
        if person.open[1] then
            local usual, counts = M.usual_place(person.open)
            local is_usual = counts[word] == counts[M.word_of(usual)]
            if counts[word] then append(by_fit, not person.in_series and 3 or is_usual and 1 or 2, person) end
        end
    end
    return by_fit[1] or by_fit[2] or by_fit[3] or {}
end

local function may_be_one(party, a, b, date_count)
    if a.is_recorded and b.is_recorded or #a.tickets + #b.tickets > date_count then return false end
    if party.subscription.roster and not (a.in_series and b.in_series) then return false end
    if a.has_bought_seat and b.has_bought_seat then return false end
    for id in pairs(a.dates) do
        if b.dates[id] then return false end
    end
    return true
end

--- Returns whether these groups of tickets can only be one person's: all are of the series, they fit each other and no
--- other group, and enough groups remain for the other persons.
local function are_one(party, groups, date_count)
    local is_member, remaining = {}, 1 - #groups
    for _, group in ipairs(groups) do is_member[group] = true end
    for _, group in ipairs(groups) do
        if not group.in_series then return false end
        for _, other in ipairs(party.list) do
            local fits = other == group or may_be_one(party, group, other, date_count)
            if fits ~= (is_member[other] == true) then return false end
        end
    end
    for _, group in ipairs(party.list) do remaining = remaining + (group.in_series and 1 or 0) end
    local _, seated = (party.subscription.seats or ""):gsub("%S+", "")
    return remaining >= seated + (party.subscription.standing or 0)
end

--- Returns all open tickets of a person, or rejects the request if it is unknown which those are.
---@param tx Tx
---@param party Subscribers
---@param person Subscriber
---@return PricedTicket[]
function M.open_tickets(tx, party, person)
    local series, groups, open = catalogue.get(tx, party.subscription.series), {}, {}
    local date_count = series and #series.dates or math.huge
    for _, other in ipairs(party.list) do
        if other == person or may_be_one(party, person, other, date_count) then
            table.insert(groups, other)
            table.move(other.open, 1, #other.open, #open + 1, open)
        end
    end
    if #open > #person.open and not are_one(party, groups, date_count) then
        deny { code = "CONFLICT", reason = "unknown_person",
            message = "single dates have changed, and the order does not record which tickets are this person's",
            hint = "name each ticket by its code in cancel, change-type or move" }
    end
    return open
end

return M
