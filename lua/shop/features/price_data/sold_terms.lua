--- Gives a ticket that gets another type the price which that type had at the ticket's sale, for the date and the
--- category that were bought. Staff's first change of a ticket stores these in the order field `sold_as`.
local date_prices = require "features.price_data.date_prices"
local former_prices = require "features.price_data.former_prices"
local price_lists = require "features.price_data.price_lists"

local M = {}

local FIELD = "sold_as"
local VERSIONS_TRIED_MAX = 20

---@class SoldAs
---@field event string
---@field category string
---@field type? string
---@field price integer
---@field entry integer The ledger entry of its booking. A hold or a split order has got its price earlier.
---@field now? string The ticket after staff's last change. A move or a swap gives it new terms, and so ends these.

local function category_of(place) return (place.seat or place.area).category end

--- Returns whether a price list alone prices an event. Otherwise a function of the policy may.
local function is_listed(tx, event)
    return tx:settings(event).price == price_lists.price and price_lists.id_of_event(tx, event) ~= nil
end

--- A function's price may depend on the size of the party, so another size ends the terms.
local function describe(tx, place, price, size)
    return ("%s %s %s %d %s"):format(place.event.id, category_of(place), place.type or "", price,
        is_listed(tx, place.event) and "" or size)
end

local function tickets_of(order)
    local tickets = {}
    for _, place in ipairs(order.seats) do
        for _ = 1, place.count do tickets[#tickets + 1] = place end
    end
    return tickets
end

--- Returns the ledger entry in which the order was last charged for each place and type.
local function entries_of(tx, order)
    local entries = {}
    for _, line in ipairs((tx:bill(order))) do
        if line.kind == "ticket" and line.count > 0 then
            entries[("%s %s %s"):format(line.event, line.seat, line.type)] = line.entry
        end
    end
    return entries
end

--- Returns a function that gives the prices of a date just before a moment, and since when they had applied.
local function prices_before(tx, event, moment)
    local id, chosen = former_prices.before(tx, "production:" .. event.attributes.production, moment,
        price_lists.id_of_event(tx, event))
    local list, listed = former_prices.before(tx, "list:" .. id, moment, price_lists.get(tx, id))
    local own, dated = former_prices.before(tx, "date:" .. event.id, moment, date_prices.get(tx, event))
    local since = chosen > listed and chosen or listed
    return function(category, kind)
        local usual = list and price_lists.ticket_price(list, category, kind)
        return usual and date_prices.price(own, category, kind) or usual
    end, since > dated and since or dated
end

--- Returns what the policy's function asks today for these places of an order, before charges, or nil.
local function quote(tx, order, places)
    local is_sold, _, price = tx:judge { verb = "reseat", order = order, customer = order.customer, seats = places,
        price = true, rules = false }
    return is_sold and price or nil
end

--- Returns whether an order's tickets cost what the policy's function asks today. It then needs no stored terms.
local function has_todays_prices(tx, order, terms)
    local sum = 0
    for _, ticket in ipairs(terms.tickets) do sum = sum + ticket.price end
    return quote(tx, order, order.seats) == sum
end

--- A function cannot be asked for the past. Returns today's price of `ticket` at the date and in the category that were
--- bought, or nil if its present place costs the same.
local function price_by_function(tx, order, event, category, ticket)
    for _, place in ipairs(event:samples()) do
        if place.category == category then
            local bought = quote(tx, order, { { [place.seat and "seat" or "area"] = place, type = ticket.type } })
            local present = quote(tx, order, { { seat = ticket.seat, area = ticket.area, type = ticket.type } })
            return bought ~= present and bought or nil
        end
    end
end

--- Returns what the type of `ticket` cost in the last prices before the booking that have its own. An imported
--- ticket may have none, and then gets those at its import.
---@param sold SoldAs
local function price_of(tx, order, sold, ticket)
    local kind = ticket.type
    if kind == sold.type then return sold.price end
    local event, moment = tx:event(sold.event), former_prices.moment(sold.entry)
    if not event then return nil end
    if not is_listed(tx, event) then
        if event == ticket.event and sold.category == category_of(ticket) then return nil end
        return price_by_function(tx, order, event, sold.category, ticket)
    end
    for _ = 1, VERSIONS_TRIED_MAX do
        local price, since = prices_before(tx, event, moment)
        local found = price(sold.category, sold.type) == sold.price and price(sold.category, kind)
        if found then return found end
        if since == "" then break end
        moment = since
    end
    return prices_before(tx, event, former_prices.moment(sold.entry))(sold.category, kind)
        or prices_before(tx, event, former_prices.moment(tx:ledger_count() + 1))(sold.category, kind)
end

--- See OrderFeature.keep_terms.
---@param tx Tx
---@param order Order
---@param tickets table[]
---@param is_free boolean
---@return KeptTerms?
function M.keep(tx, order, tickets, is_free)
    local before, terms, stored = tickets_of(order), tx:terms(order), tx:order_field(order, FIELD) or {}
    local rows, prices, categories, known, entries = {}, {}, {}, {}, nil
    local is_usual
    local function needs_terms(event)
        if not tx:settings(event).price then return false end
        if is_free or is_listed(tx, event) then return true end
        if is_usual == nil then is_usual = has_todays_prices(tx, order, terms) end
        return not is_usual
    end
    for position, new in ipairs(tickets) do
        local old, price, sold = before[new.position], terms.tickets[new.position].price, stored[new.position]
        local is_alike = new.event == old.event and category_of(new) == category_of(old)
        local is_retyped = not is_free and is_alike and new.type ~= old.type
        if sold and sold.now ~= describe(tx, old, price, #before) then sold = nil end
        local is_moved_free = is_free and (new.label ~= old.label or new.event ~= old.event)
        if not sold and (is_retyped or is_moved_free) and needs_terms(old.event) then
            entries = entries or entries_of(tx, order)
            sold = { event = old.event.id, category = category_of(old), type = old.type, price = price,
                entry = entries[("%s %s %s"):format(old.event.id, old.label, old.type)] or tx:ledger_count() + 1 }
        end
        if sold and is_retyped then
            local key = ("%s %s %s %d %d %s"):format(sold.event, sold.category, sold.type, sold.price, sold.entry,
                new.type)
            known[key] = known[key] or price_of(tx, order, sold, new)
            prices[position] = known[key]
        elseif is_alike and not is_free then
            prices[position] = is_listed(tx, old.event) and new.type == old.type and price or nil
        end
        rows[position] = (is_free or is_alike) and sold or false
        categories[position] = is_alike and sold and sold.category or false
    end
    return { prices = prices, categories = categories, finish = function()
        local after, has_any = tx:terms(order), false
        for position, place in ipairs(tickets_of(order)) do
            local row = rows[position]
            if row then row.now, has_any = describe(tx, place, after.tickets[position].price, #tickets), true end
        end
        if has_any or stored[1] ~= nil then tx:set_order_field(order, FIELD, has_any and rows or nil) end
    end }
end

return M
