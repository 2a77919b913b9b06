-- Lets staff change or cancel one person of a subscription, on all of its dates at once.
local catalogue = require "series"
local price_lists = require "usher.price_lists"
local prices = require "prices"
local shares = require "shares"
local subscriptions = require "subscriptions"
local texts = require "phrases"
local tickets = require "usher.tickets"
local words = require "words"

local M = {}

local EVERYONE, STANDARD = "*", "-"
local LISTED_MAX = 200 -- A menu has a limit. Further persons appear when their tickets are scanned.

local function word_of(place) return place.type and place.label .. "=" .. place.type or place.label end

local function is_to_come(tx, event) return (event.starts_at or math.huge) > tx.now end

--- Returns the dates that have not begun, or `all`. Each lists the `word` of each of its places once, such as "A1" or
--- "FIELD=child", with the `kind` of place and its unused `tickets`, or `all`. Those of the series come first.
--- `ranked` has one ticket for each person, used or not, so that a check-in does not change whose ticket is whose.
local function dates_of(tx, order, all)
    local list, in_series = shares.tickets(tx, order, assert(subscriptions.of(tx, order)))
    local used, dates, by_event, by_key = tickets.used(tx, order), {}, {}, {}
    for position, ticket in ipairs(list) do
        local place = ticket.place
        local id = place.event.id
        local key = id .. ":" .. word_of(place)
        if not by_event[id] then
            by_event[id] = {}
            dates[#dates + 1] = (all or is_to_come(tx, place.event)) and by_event[id] or nil
        end
        if not by_key[key] then
            by_key[key] = { word = word_of(place), label = place.label, tickets = {}, ranked = {}, in_series = 0,
                is_open = {}, kind = (place.area and "area=" or "seat=") .. (place.type or "") }
            table.insert(by_event[id], by_key[key])
        end
        local entry = by_key[key]
        if in_series[ticket] and not in_series[entry.ranked[1]] then entry.ranked = {} end
        if in_series[ticket] or not entry.ranked[1] then table.insert(entry.ranked, ticket) end
        if all or not used[position] then
            entry.is_open[ticket] = true
            entry.in_series = entry.in_series + (in_series[ticket] and 1 or 0)
            table.insert(entry.tickets, in_series[ticket] and entry.in_series or #entry.tickets + 1, ticket)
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
--- are missing. Two of the seats that were bought are never the same person's. Of equal standing tickets, a person
--- has the one with the number `rank`, or without it the first unused one.
local function persons_of(tx, order, dates, rank)
    local persons, by_word, is_bought = {}, {}, {}
    local bought = " " .. assert(subscriptions.of(tx, order)).seats .. " "
    for _, date in ipairs(dates) do
        for _, place in ipairs(date) do
            is_bought[place] = bought:find(" " .. place.label .. " ", 1, true) ~= nil
            local person = by_word[place.word]
            if not person then
                local absent, unknown = unmatched(persons, by_word, date, place.kind)
                person = #absent == #unknown and absent[1] or nil
                if not person or is_bought[place] and is_bought[person.first] then
                    person = { first = place, kind = place.kind, words = {}, places = {}, tickets = {} }
                    table.insert(persons, person)
                end
                by_word[place.word] = person
                table.insert(person.words, place.word)
            end
            local ticket = (rank and place.ranked or place.tickets)[rank or 1]
            if place.is_open[ticket] and person.date ~= date then
                person.tickets[#person.tickets + 1], person.date = ticket, date
                table.insert(person.places, place)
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

--- Returns the word and the rank of the person who has the ticket at `position`.
local function person_at(dates, position)
    for _, date in ipairs(dates) do
        for _, place in ipairs(date) do
            for rank, ticket in ipairs(place.ranked) do
                if ticket.only.ticket == position then return place.word, rank end
            end
        end
    end
end

--- Returns the tickets of the person whom a request names, by a place or by the code of one of them.
local function tickets_of(tx, req)
    local order, word, rank = req.order, req.ticket, nil
    if not is_party(tx, order) then deny { code = "NOTFOUND", message = "the order is not a booked subscription" } end
    local holder, position = tx:ticket(word)
    if holder == order then word, rank = person_at(dates_of(tx, order, true), position) end
    local person = select(2, persons_of(tx, order, dates_of(tx, order, req.all_dates), rank))[word]
    return person and person.tickets[1] and person.tickets
        or deny { code = "NOTFOUND", message = "the subscription has no such unused ticket to come",
            hint = "name a place and its type, as in A1=child; --all-dates includes past dates and used tickets" }
end

local function count_standing(subscription, difference)
    local count = (subscription.standing or 0) + difference
    subscription.standing = count > 0 and count or nil
end

--- Returns the tickets of all persons.
local function tickets_of_all(tx, req)
    local list = {}
    for _, date in ipairs(is_party(tx, req.order) and dates_of(tx, req.order, req.all_dates) or {}) do
        for _, place in ipairs(date) do table.move(place.tickets, 1, #place.tickets, #list + 1, list) end
    end
    return list[1] and list
        or deny { code = "NOTFOUND", message = "the order is not a booked subscription with unused tickets to come" }
end

local function cancel(tx, req)
    local order, places, is_everyone = req.order, {}, req.ticket == EVERYONE
    for i, ticket in ipairs((is_everyone and tickets_of_all or tickets_of)(tx, req)) do places[i] = ticket.only end
    local total = tx:terms(order).total
    tx:cancel(order, places, { venue = true, owed = true })
    local subscription = not is_everyone and subscriptions.of(tx, order)
    if subscription then
        if places[1].area then count_standing(subscription, -1) end
        if order.status == "booked" then
            lower_advertised(subscription.advertised or {}, places[1].type, total - tx:terms(order).total)
        end
        tx:records "subscription":put(order.id, subscription)
    end
    return { message = is_everyone and words.all_cancelled or words.person_cancelled }
end

--- Records that a person has left the place `old` for the entry `new` of tx:correct_tickets.
local function note_move(subscription, old, new)
    local labels = { new.seat and new.seat.label }
    for label in subscription.seats:gmatch "%S+" do labels[#labels + 1] = label ~= old.label and label or nil end
    table.sort(labels)
    subscription.seats = table.concat(labels, " ")
    count_standing(subscription, (new.area and 1 or 0) - (old.area and 1 or 0))
end

local function need_free(seat)
    if seat.status == "free" then return end
    local event = seat.event
    local date = tostring(event.attributes.title or event.id)
        .. (event.starts_at and ", " .. texts.time(event.starts_at, event) or "")
    deny { code = "TAKEN", reason = "seat_taken_on", values = { seat = seat.label, date = date },
        message = ("%s is not available for %s"):format(seat.label, date) }
end

local function change(tx, req)
    local label, changes, moved = (req.seat or {})[1] or req.area, {}, nil
    if not (label or req.type) or #(req.seat or {}) + (req.area and 1 or 0) > 1 then
        deny { code = "BADARG", message = "give a new ticket type, one new seat or area, or both" }
    end
    local own = tickets_of(tx, req)
    local bought = " " .. assert(subscriptions.of(tx, req.order)).seats .. " "
    for _, ticket in ipairs(own) do
        local old, new, event = ticket.place, ticket.only, ticket.place.event
        if req.type then new.type = req.type ~= STANDARD and req.type or nil end
        local moves = label and label ~= old.label
        if moves then
            new.seat, new.area = event:seat(label), event:area(label)
            -- Single dates may have other seats than those that were bought.
            if not moved or bought:find(" " .. old.label .. " ", 1, true) then moved = ticket end
            if not (new.seat or new.area) then
                deny { code = "NOTFOUND", message = ("event %s has no seat '%s'"):format(event.id, label) }
            end
            if new.seat then need_free(new.seat) end
        end
        changes[#changes + 1] = (moves or new.type ~= old.type) and new or nil
    end
    tx:correct_tickets(req.order, changes, req.reason)
    local subscription = assert(subscriptions.of(tx, req.order))
    if moved then note_move(subscription, moved.place, moved.only) end
    subscription.changed_at = tx.now
    tx:records "subscription":put(req.order.id, subscription)
    return { message = words.person_changed }
end

--- Returns the fields for a person's new type and place. They offer what the series has a price for.
local function change_fields(tx, series, dates)
    local types, areas, fields, ids, event = {}, {}, {}, {}, dates[1]
    for i, date in ipairs(dates) do ids[i] = date.id end
    for kind in pairs(prices.types(tx, series, { event }) or {}) do
        types[#types + 1] = { kind, label = price_lists.type_name(tx, event, kind) or kind }
    end
    table.sort(types, function(a, b) return a[1] < b[1] end)
    table.insert(types, 1, { STANDARD, label = words.standard_type })
    for _, area in ipairs(event:areas()) do
        areas[#areas + 1] = prices.get(series.prices, area.category) and area.label or nil
    end
    fields[1] = types[2] and { "type", types, label = words.new_type }
    fields[#fields + 1] = event:rows()[1]
        and { "seat", "seats", label = words.new_seat, event = event.id, free_at = ids, max = 1 }
    fields[#fields + 1] = areas[1] and { "area", areas, label = words.new_area }
    return fields
end

--- Returns the code of each selected ticket, or true for a seat's label, by person and rank.
local function selection_of(tx, order, by_word, selected)
    local dates, found = dates_of(tx, order, true), {}
    for _, name in ipairs(selected) do
        local holder, position = tx:ticket(name)
        local word, rank = name, 1
        if holder == order then word, rank = person_at(dates, position) end
        local person = by_word[word]
        if person then
            found[person] = found[person] or {}
            found[person][rank] = holder ~= order or name
        end
    end
    return found
end

--- Returns the code of the next unused ticket for each rank, and the number of ranks.
local function codes_of(person, order_tickets)
    local codes, count = {}, 0
    for _, place in ipairs(person.places) do
        count = math.max(count, #place.ranked)
        for rank, ticket in ipairs(place.ranked) do
            codes[rank] = codes[rank] or place.is_open[ticket] and order_tickets[ticket.only.ticket].code
        end
    end
    return codes, count
end

--- Returns a choice for each person, the value to start with, and that person or the first one. Persons with equal
--- standing tickets differ only by their codes.
local function choices_of(tx, order, selected)
    local persons, by_word = persons_of(tx, order, dates_of(tx, order))
    local selection, order_tickets = selection_of(tx, order, by_word, selected), order.tickets
    local choices, default, first = {}, nil, nil
    for _, person in ipairs(persons) do
        local label = table.concat(person.words, " / "):gsub("=%S* / ", " / "):gsub("=(.*)", function(kind)
            return ", " .. (price_lists.type_name(tx, order.seats[1].event, kind) or kind)
        end)
        local codes, count = codes_of(person, order_tickets)
        for rank = 1, count do
            local picked = (selection[person] or {})[rank]
            local is_default, code = picked and not selected[2], picked ~= true and picked or codes[rank]
            if codes[rank] and (is_default or #choices < LISTED_MAX) then
                local choice = count > 1 and { code, label = label .. " · " .. code }
                    or { person.words[1], label = label }
                choices[#choices + 1], first = choice, first or person
                if is_default then default, first = choice[1], person end
            end
        end
    end
    return choices, default or #choices == 1 and not selected[1] and choices[1][1] or nil, first
end

--- Returns the forms that cancel and change a person. Either can be false.
---@param tx Tx
---@param order Order
---@param selected string[] The tickets that staff have picked, as codes or as seats such as "A1=child".
---@return table|false cancel
---@return table|false change
function M.forms(tx, order, selected)
    if not is_party(tx, order) then return false, false end
    local choices, default, first = choices_of(tx, order, selected)
    if not first then return false, false end
    local has_begun = #dates_of(tx, order) < #dates_of(tx, order, true) or next(tickets.used(tx, order))
    local all_dates = has_begun and { "all_dates", "bool", label = words.all_dates } or nil
    local function person(list, label)
        return { "ticket", list, label = label, required = true, default = default }
    end
    local series, leavers = catalogue.get(tx, assert(subscriptions.of(tx, order)).series), { table.unpack(choices) }
    if choices[2] or first.first.tickets[2] then table.insert(leavers, { EVERYONE, label = words.everyone }) end
    local dates = {}
    for i, ticket in ipairs(first.tickets) do dates[i] = ticket.place.event end
    local fields = series and change_fields(tx, series, dates) or {}
    table.insert(fields, 1, person(choices, words.person_to_change))
    table.insert(fields, { "reason", "string", label = words.reason, required = true, max = 200 })
    fields[#fields + 1] = all_dates
    return { "form", command = "cancel-subscriber", button = words.cancel_person, values = { order = order.id },
            confirm = words.cancel_person_confirm, quote = true,
            fields = { person(leavers, words.person), all_dates } },
        series ~= nil and { "form", command = "change-subscriber", button = words.change_person,
            values = { order = order.id }, confirm = words.change_person_confirm, quote = true, fields = fields }
end

local ORDER = { "order", "order", help = "the order's ID" }
local PERSON = "the person's place and type, such as A1 or FIELD=child, or the code of one of their tickets"
local ALL_DATES = { "all-dates", "bool", help = "also the dates that have begun, and tickets that were used" }

M.commands = {
    command {
        name = "cancel-subscriber", group = "orders", access = "operator", staff_role = "cashier", run = cancel,
        summary = "Cancel one person of a subscription on all dates to come",
        args = { ORDER, { "ticket", "string", means = "seat", help = PERSON .. "; * means everyone" } },
        options = { ALL_DATES },
    },
    command {
        name = "change-subscriber", group = "orders", access = "operator", staff_role = "cashier", run = change,
        summary = "Give one person of a subscription another ticket type or place on all dates to come",
        args = { ORDER, { "ticket", "string", means = "seat", help = PERSON } },
        options = { { "type", "string", means = "ticket_type", help = "the new type, or - for the standard ticket" },
            { "seat", "string", means = "seat", many = true, help = "the new seat" },
            { "area", "string", means = "seat", help = "the new standing area" }, ALL_DATES,
            { "reason", "string", means = "text", help = "why the change is made, for the audit trail; required" } },
    },
}

return M
