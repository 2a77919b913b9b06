-- Gives the tickets of a subscription their shares of the series' price when staff correct a type or a seat.
local catalogue = require "series"
local prices = require "prices"
local roster = require "roster"
local tickets = require "usher.tickets"

local M = {}

local KEY = "correcting/" -- Such a key exists only within the transaction of a correction.

local function source_of(tx) return "plugin:" .. tx.plugin.name end

--- Returns an order's tickets, and the set of those that belong to the series. Staff may have added single ones. An
--- imported ticket has no line of the series, nor has one that saves nothing.
---@param tx Tx
---@param order Order
---@param subscription Subscription
---@return PricedTicket[]
---@return table<PricedTicket, true>
function M.tickets(tx, order, subscription)
    local list, in_series, standing = tickets.prices(tx, order, source_of(tx)), {}, {}
    for _, id in ipairs((catalogue.get(tx, subscription.series) or {}).dates or {}) do
        standing[id] = subscription.standing or 0
    end
    local function add(ticket)
        local id = ticket.place.event.id
        in_series[ticket] = true
        if ticket.place.area and standing[id] then standing[id] = standing[id] - 1 end
    end
    for _, ticket in ipairs(list) do
        if ticket.line then add(ticket) end
    end
    if subscription.id ~= order.id then return list, in_series end
    local bought = " " .. subscription.seats .. " "
    local persons = subscription.roster and roster.read(tx, order, subscription.roster)
    for position, ticket in ipairs(list) do
        local place = ticket.place
        local left = not ticket.line and (not persons or persons[position]) and standing[place.event.id]
        if left and (place.area and left > 0 or bought:find(" " .. place.label .. " ", 1, true)) then add(ticket) end
    end
    return list, in_series
end

--- Returns what a single ticket like `place` costs on each date of a series. The average stands in for a date that does
--- not sell it.
local function single_prices(tx, order, series, place)
    local singles, sum, count = {}, 0, 0
    for i, id in ipairs(series.dates) do
        local event = tx:event(id)
        local like = event and { seat = event:seat(place.label), area = event:area(place.label), type = place.type }
        if like and (like.seat or like.area) then
            local is_sold, total = tx:judge { verb = "take", customer = order.customer, seats = { like }, rules = false,
                price = true }
            if is_sold and total then singles[i], sum, count = total, sum + total, count + 1 end
        end
    end
    for i = 1, #series.dates do singles[i] = math.max(singles[i] or sum // math.max(count, 1), 1) end
    return singles
end

--- Divides a price in proportion to `weights`, so that the shares add up.
local function share_out(price, weights)
    local shares, sum = {}, 0
    for _, weight in ipairs(weights) do sum = sum + weight end
    for i, weight in ipairs(weights) do
        shares[i] = price * weight // sum
        price, sum = price - shares[i], sum - weight
    end
    return shares
end

--- Returns the position in the series of each of an order's dates. One that was got in exchange stands for a date that
--- the order lacks.
local function date_positions(order, series)
    local positions, has, lacking = {}, {}, {}
    for _, place in ipairs(order.seats) do has[place.event.id] = true end
    for i, id in ipairs(series.dates) do positions[id], lacking[#lacking + 1] = i, not has[id] and i or nil end
    for _, place in ipairs(order.seats) do
        positions[place.event.id] = positions[place.event.id] or table.remove(lacking, 1) or 1
    end
    return positions
end

--- Returns `Subscription.advertised` for the places of the series' tickets, going by one date.
local function advertised(list, places)
    local groups, by_key = {}, {}
    for _, place in ipairs(places) do
        local price = place.event == places[1].event and prices.get(list, place.category, place.type)
        local key = price and price .. " " .. (place.type or "")
        if key then
            groups[#groups + 1] = not by_key[key] and { count = 0, price = price, type = place.type } or nil
            by_key[key] = by_key[key] or groups[#groups]
            by_key[key].count = by_key[key].count + 1
        end
    end
    return groups
end

--- Returns the subscription whose prices an order's tickets have: its own, or the one that they were split off from.
---@return Subscription?
local function subscription_of(tx, order)
    local records, use = tx:records "subscription", tx:records "use":get(order.id)
    local own = records:get(order.id)
    if own or not use then return own end
    local source = records:get(use.pass)
    return source and catalogue.get(tx, source.series) and source or nil
end

--- Follows the notice `correcting`, while the tickets still have their shares.
---@param tx Tx
---@param order Order
---@param notice { origins: (integer|false)[], categories?: (string|false)[] }
function M.begin(tx, order, notice)
    local subscription, before = subscription_of(tx, order), {}
    if not (subscription and subscription.seats) then return end
    local list, in_series = M.tickets(tx, order, subscription)
    for position, origin in ipairs(notice.origins) do
        local old = list[origin]
        local bought = (notice.categories or {})[position] or false -- It differs after a free move.
        before[position] = in_series[old] and { old.price, old.place.category, bought, old.place.type } or false
    end
    tx:set(KEY .. order.id, before)
end

local function share_key(event, category, kind) return ("%s %s/%s"):format(event.id, category, kind or "") end

--- Remembers the share of a ticket that is no longer as `old_key` says. Returns that of one which has been as `new_key`
--- says, so that a change back restores it, whatever the prices are by now.
local function exchange_share(subscription, share, old_key, new_key)
    local former = subscription.former_shares or {}
    subscription.former_shares, former[old_key] = former, former[old_key] or {}
    table.insert(former[old_key], share)
    local restored = former[new_key] and table.remove(former[new_key])
    if restored and not former[new_key][1] then former[new_key] = nil end
    return restored
end

--- The part of the hook `reseat` that ends a correction. A ticket keeps its share unless its category or type is new.
---@param tx Tx
---@param order Order
function M.finish(tx, order)
    local before = tx:get(KEY .. order.id)
    if not before then return end
    tx:set(KEY .. order.id, nil)
    local subscription = assert(subscription_of(tx, order))
    local wanted, places, shares, series, positions = {}, {}, {}, nil, nil
    for position, ticket in ipairs(tickets.prices(tx, order, source_of(tx))) do
        local place, old_price, category, bought, kind = ticket.place, table.unpack(before[position] or {})
        wanted[position], places[#places + 1] = old_price or false, old_price and place
        if old_price and (place.category ~= category or place.type ~= kind) then
            series = series or catalogue.need(tx, subscription.series)
            positions = positions or date_positions(order, series)
            local priced = bought or place.category
            local restored = exchange_share(subscription, old_price, share_key(place.event, bought or category, kind),
                share_key(place.event, priced, place.type))
            local own = place.category == category and subscription.sold_prices or subscription.prices
            local price = own and prices.get(own, priced, place.type) or prices.get(series.prices, priced, place.type)
                or deny { code = "DENIED", seat = place,
                    message = "the series has no price for SEAT" .. (place.type and " with this ticket type" or "") }
            local key = ("%s/%s %d"):format(priced, place.type or "", price)
            shares[key] = shares[key] or share_out(price, single_prices(tx, order, series, place))
            wanted[position] = restored or shares[key][positions[place.event.id]]
        end
    end
    tickets.set_prices(tx, order, { text = subscription.name, source = source_of(tx), lapses = true }, wanted)
    if not series then return end
    if subscription.id == order.id then
        subscription.advertised = advertised(subscription.sold_prices or series.prices, places)
    end
    tx:records "subscription":put(subscription.id, subscription)
end

return M
