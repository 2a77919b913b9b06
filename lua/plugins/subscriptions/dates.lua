-- Lets a subscriber give back or exchange a single date. A ticket that a pass has paid for is given back to the pass.
local cards = require "cards"
local catalogue = require "series"
local money = require "usher.money"
local subscriptions = require "subscriptions"
local texts = require "phrases"
local tickets = require "usher.tickets"
local words = require "words"

local M = {}

local CHOICES_MAX = 200

local function is_in_time(tx, event) return (event.starts_at or 0) - tx.plugin.settings.deadline > tx.now end

--- Returns the dates of a booking that can still be changed, and the places at each of its dates.
local function changeable(tx, order)
    local used, position, places, is_used, events = tickets.used(tx, order), 0, {}, {}, {}
    for _, place in ipairs(order.status == "booked" and order.seats or {}) do
        local id = place.event.id
        if not places[id] then places[id], events[#events + 1] = {}, place.event end
        table.insert(places[id], place)
        for i = position + 1, position + place.count do is_used[id] = is_used[id] or used[i] end
        position = position + place.count
    end
    for i = #events, 1, -1 do
        if is_used[events[i].id] or not is_in_time(tx, events[i]) then table.remove(events, i) end
    end
    return events, places
end

local function need_places(tx, order, date)
    local events, places = changeable(tx, order)
    for _, event in ipairs(events) do
        if event == date then return places[date.id] end
    end
    return texts.reject(order, "DENIED", "too_late")
end

local function choices_of(events)
    local choices = json.list {}
    for i, event in ipairs(events) do choices[i] = { value = event.id, label = texts.event(event) } end
    return choices
end

local function has_returns(tx, subscription)
    return #(subscription.returned or {}) < catalogue.returns(tx, subscription.series)
end

local function can_return(tx, _, order)
    local subscription = subscriptions.of(tx, order)
    local has_right = subscription and has_returns(tx, subscription)
    return (has_right or cards.is_returnable(tx, order)) and changeable(tx, order)[1] ~= nil
end

local function give_back(tx, req)
    local order = req.order
    if not (subscriptions.of(tx, order) or cards.is_returnable(tx, order)) then
        texts.reject(order, "NOTFOUND", "no_subscription")
    end
    local places = need_places(tx, order, req.date)
    subscriptions.check_loss(tx, order, places)
    subscriptions.note_return(tx, order)
    local kept_before = money.kept(order)
    tx:cancel(order, places, { venue = true, owed = true })
    return { message = words.returned, preview = cards.fees_note(money.kept(order) - kept_before, order.currency) }
end

--- Returns a function that tells whether an event can replace one of `dates`.
local function alternatives_to(tx, order, dates)
    local titles, _, places = {}, changeable(tx, order)
    for _, date in ipairs(dates) do titles[date.attributes.title or date] = true end
    return function(event)
        return not places[event.id] and event.status == "open" and is_in_time(tx, event)
            and event.currency == order.currency and titles[event.attributes.title]
    end
end

--- Returns the coming events among which the alternatives to `dates` are, the earliest first.
local function candidates(tx, dates)
    local events, is_read = {}, {}
    for _, date in ipairs(dates) do
        local title = date.attributes.title
        if title and type(title) ~= "table" and not is_read[title] then
            local more = tx:events_by_start { from = tx.now, status = "open", where = { title = title } }
            table.move(more, 1, #more, #events + 1, events)
            is_read[title] = true
        end
    end
    table.sort(events, function(a, b)
        if a.starts_at == b.starts_at then return a.id < b.id end
        return (a.starts_at or math.huge) < (b.starts_at or math.huge)
    end)
    return events
end

local function other_dates(tx, order)
    local dates = changeable(tx, order)
    local fits, found = alternatives_to(tx, order, dates), {}
    for _, event in ipairs(candidates(tx, dates)) do
        if #found < CHOICES_MAX and fits(event) then found[#found + 1] = event end
    end
    return found
end

--- Returns what the price list asks for tickets today, or nil if it does not sell them.
local function list_price(tx, order, seats)
    local ask = { verb = "take", customer = order.customer, seats = seats, rules = false, price = true }
    return (select(3, tx:judge(ask)))
end

--- A rise of both prices since the sale makes no date dearer.
local function is_dearer(tx, order, leaving, arriving)
    local most, price = 0, list_price(tx, order, arriving) or 0
    for _, place in ipairs(leaving) do most = most + place.price end
    return price > most and price > (list_price(tx, order, leaving) or 0)
end

local function seat_count(places)
    local count = 0
    for _, place in ipairs(places) do count = count + (place.seat and 1 or 0) end
    return count
end

--- Standing places move to the same area.
local function exchange(tx, req)
    local order, free, seats, arriving = req.order, { table.unpack(req.seats or {}) }, {}, {}
    if not subscriptions.of(tx, order) then texts.reject(order, "NOTFOUND", "no_subscription") end
    local leaving = need_places(tx, order, req.date)
    if not (tx.plugin.settings.exchange and alternatives_to(tx, order, { req.date })(req.to)) then
        texts.reject(order, "DENIED", "no_alternative")
    end
    local count = seat_count(leaving)
    if #free ~= count then texts.reject(order, "BADARG", "same_category", { count = count }) end
    local function replace(old)
        if old.area then
            local area = req.to:area(old.label)
            if not (area and area.category == old.category) then texts.reject(order, "DENIED", "no_alternative") end
            table.insert(arriving, { area = area, count = old.count, type = old.type, data = old.data })
            return arriving[#arriving]
        end
        for i, new in ipairs(free) do
            if new.seat and new.event == req.to and new.category == old.category then
                table.insert(arriving, { seat = table.remove(free, i).seat, type = old.type, data = old.data })
                return arriving[#arriving]
            end
        end
        return texts.reject(order, "BADARG", "same_category", { count = count })
    end
    for i, place in ipairs(order.seats) do seats[i] = place.event == req.date and replace(place) or place end
    subscriptions.note_exchange(tx, order, req.date, req.to, is_dearer(tx, order, leaving, arriving))
    tx:move(order, seats, { terms = tx:terms(order, leaving), fee = false })
    return { message = words.exchanged }
end

--- The listener for `self-service.offering_date`. It returns true if `exchange-date` gives these seats for nothing.
---@param tx Tx
---@param offer { order: Order, event: Event, seats: string[] }
---@return true|nil
function M.is_exchangeable(tx, offer)
    local order, arriving = offer.order, {}
    local subscription = tx.plugin.settings.exchange and subscriptions.of(tx, order)
    if not (subscription and alternatives_to(tx, order, (changeable(tx, order)))(offer.event)) then return nil end
    for i, label in ipairs(offer.seats) do
        arriving[i] = { seat = offer.event:seat(label), type = order.seats[i].type }
        if not arriving[i].seat then return nil end
    end
    return subscriptions.ticket_count(order) >= (subscription.size or 0)
        or not is_dearer(tx, order, order.seats, arriving) or nil
end

--- The listener for `self-service.offering_return`. It returns the dates whose tickets a subscriber cannot give back
--- one by one, because the returns are used up.
---@param tx Tx
---@param offer { order: Order }
---@return string[]|nil
function M.beyond_limit(tx, offer)
    local order, dates, skips = offer.order, {}, {}
    local subscription = subscriptions.of(tx, order)
    if not subscription or subscriptions.ticket_count(order) < 2 or has_returns(tx, subscription) then return nil end
    for _, id in ipairs(subscription.returned or {}) do skips[id] = true end -- It has been counted already.
    for _, place in ipairs(order.seats) do
        local id = place.event.id
        dates[#dates + 1], skips[id] = not skips[id] and id or nil, true
    end
    return dates
end

local function exchange_details(tx, _, order)
    local events, places = changeable(tx, order)
    local categories, seen, min, max = {}, {}, #order.seats, 0
    for _, event in ipairs(events) do
        local count = seat_count(places[event.id])
        min, max = math.min(min, count), math.max(max, count)
    end
    for _, place in ipairs(order.seats) do
        categories[#categories + 1], seen[place.category] = not seen[place.category] and place.category or nil, true
    end
    return { choices = { date = choices_of(events), to = choices_of(other_dates(tx, order)) },
        maps = { seats = max > 0 and { min = math.max(1, min), max = max, categories = categories } or nil },
        omit = { max == 0 and "seats" or nil } }
end

local ORDER, DATE = { "order", "order", help = "the order's ID" }, { "date", "event", help = "the date to give up" }

M.commands = {
    command {
        name = "return-date", group = "orders", summary = "Give back one date of a subscription, for its share",
        example = "return-date 7H2K 2",
        args = { ORDER, DATE }, run = give_back,
        guest = { args = { "order", "date", "dry-run" }, order = "order", form = { title = words.give_back,
            button = words.give_back, labels = { date = words.date }, show = can_return,
            details = function(tx, _, order) return { choices = { date = choices_of(changeable(tx, order)) } } end } },
    },
    command {
        name = "exchange-date", group = "orders", summary = "Exchange one date of a subscription, free of charge",
        example = "exchange-date 7H2K 1 3 A1",
        args = { ORDER, DATE, { "to", "event", help = "another date with the same title" },
            { "seats", "seat", many = true, optional = true, help = "the numbered seats at that date" } },
        guest = { args = { "order", "date", "to", "seats" }, order = "order", reserves = true, form = {
            title = words.exchange, button = words.exchange, details = exchange_details,
            labels = { date = words.date, to = words.new_date, seats = words.seats },
            show = function(tx, _, order)
                return tx.plugin.settings.exchange and subscriptions.of(tx, order) ~= nil
                    and other_dates(tx, order)[1] ~= nil
            end } },
        run = exchange,
    },
}

return M
