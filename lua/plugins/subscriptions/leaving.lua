-- Lets staff take one person out of a subscription, on all of its dates at once.
local price_lists = require "usher.price_lists"
local subscriptions = require "subscriptions"
local tickets = require "usher.tickets"
local words = require "words"

local M = {}

--- Returns the dates that have not begun. Each lists the `word` of each of its places once, such as "A1" or
--- "FIELD=child", with the `kind` of place, and with one unused `ticket` if there is one.
local function dates_of(tx, order)
    local used, position, dates, by_event, by_key = tickets.used(tx, order), 0, {}, {}, {}
    for _, place in ipairs(order.seats) do
        local word, is_unused = place.type and place.label .. "=" .. place.type or place.label, false
        for i = position + 1, position + place.count do is_unused = is_unused or not used[i] end
        position = position + place.count
        local id = place.event.id
        local key = id .. ":" .. word
        if not by_event[id] then
            by_event[id] = {}
            dates[#dates + 1] = (place.event.starts_at or math.huge) > tx.now and by_event[id] or nil
        end
        if not by_key[key] then
            by_key[key] = { word = word, label = place.label,
                kind = (place.area and "area=" or "seat=") .. (place.type or "") }
            table.insert(by_event[id], by_key[key])
        end
        if is_unused then
            by_key[key].ticket = { seat = place.seat, area = place.area, count = place.area and 1, type = place.type }
        end
    end
    return dates
end

--- Returns the persons who lack a place of this kind on a date, and the places of this kind that are nobody's yet.
local function unmatched(persons, by_word, date, kind)
    local is_present, absent, unknown = {}, {}, {}
    for _, place in ipairs(date) do
        local person = by_word[place.word]
        if person then is_present[person] = true elseif place.kind == kind then table.insert(unknown, place) end
    end
    for _, person in ipairs(persons) do
        absent[#absent + 1] = person.kind == kind and not is_present[person] and person or nil
    end
    return absent, unknown
end

--- Returns the persons who have `tickets` to come, one for each date, and the same persons by each of their `words`.
--- Places have other names on a date that has moved to another hall. They are matched in order if there are as many as
--- are missing. Two of the seats that were bought are never the same person's.
local function persons_of(tx, order)
    local persons, by_word, is_bought = {}, {}, {}
    local bought = " " .. assert(subscriptions.of(tx, order)).seats .. " "
    for _, date in ipairs(dates_of(tx, order)) do
        for _, place in ipairs(date) do
            is_bought[place] = bought:find(" " .. place.label .. " ", 1, true) ~= nil
            local person = by_word[place.word]
            if not person then
                local absent, unknown = unmatched(persons, by_word, date, place.kind)
                person = #absent == #unknown and absent[1] or nil
                if not person or is_bought[place] and is_bought[person.first] then
                    person = { first = place, kind = place.kind, words = {}, tickets = {} }
                    table.insert(persons, person)
                end
                by_word[place.word] = person
                table.insert(person.words, place.word)
            end
            if place.ticket and person.date ~= date then
                person.tickets[#person.tickets + 1], person.date = place.ticket, date
            end
        end
    end
    return persons, by_word
end

local function is_party(tx, order)
    local subscription = order.status == "booked" and subscriptions.of(tx, order)
    return subscription and subscription.seats ~= nil
end

--- Takes one person off the advertised prices, if one of them is what the order now costs less.
local function lower_advertised(groups, kind, amount)
    for i, group in ipairs(groups) do
        if group.type == kind and group.price == amount then
            group.count = group.count - 1
            if group.count == 0 then table.remove(groups, i) end
            return
        end
    end
end

local function cancel(tx, req)
    local order = req.order
    if not is_party(tx, order) then deny { code = "NOTFOUND", message = "the order is not a booked subscription" } end
    local person = select(2, persons_of(tx, order))[req.ticket]
    local places = person and person.tickets or {}
    if not places[1] then
        deny { code = "NOTFOUND", message = ("the order has no unused ticket '%s' to come"):format(req.ticket) }
    end
    local total = tx:terms(order).total
    tx:cancel(order, places, { venue = true, owed = true })
    local subscription = subscriptions.of(tx, order)
    if subscription then
        if subscription.standing and places[1].area then
            subscription.standing = subscription.standing > 1 and subscription.standing - 1 or nil
        end
        if order.status == "booked" then
            lower_advertised(subscription.advertised or {}, places[1].type, total - tx:terms(order).total)
        end
        tx:records "subscription":put(order.id, subscription)
    end
    return { message = words.person_cancelled }
end

--- Returns the form for a subscription of several persons, or false.
---@param tx Tx
---@param order Order
---@return table|false
function M.form(tx, order)
    if not is_party(tx, order) then return false end
    local choices, first = {}, nil
    for _, person in ipairs((persons_of(tx, order))) do
        local label = table.concat(person.words, " / "):gsub("=%S* / ", " / "):gsub("=(.*)", function(kind)
            return ", " .. (price_lists.type_name(tx, order.seats[1].event, kind) or kind)
        end)
        if person.tickets[1] then choices[#choices + 1], first = { person.words[1], label = label }, first or person end
    end
    return first ~= nil and #first.tickets < subscriptions.ticket_count(order)
        and { "form", command = "cancel-subscriber", button = words.cancel_person, values = { order = order.id },
            confirm = words.cancel_person_confirm,
            fields = { { "ticket", choices, label = words.person, required = true } } }
end

M.commands = {
    command {
        name = "cancel-subscriber", group = "orders", access = "operator", staff_role = "cashier", run = cancel,
        summary = "Cancel one person of a subscription on all dates to come",
        args = { { "order", "order", help = "the order's ID" },
            { "ticket", "string", means = "seat", help = "the person's place and type, such as A1 or FIELD=child" } },
    },
}

return M
