--- Stores price lists, and uses them to price the events of productions (docs/sell/season.md). A production is a
--- show with several dates, each of which is an event.
---
--- A list is stored under the key \1price-list:ID. The commands `get`, `set` and `keys` cannot access such keys. The
--- events of productions use the ruleset M.RULESET, which features/programme/policy.lua adds to every policy. Other
--- events never run this code.
local charges = require "engine.charges"
local date_prices = require "features.price_data.date_prices"
local deny = require("engine.policy").deny
local former_prices = require "features.price_data.former_prices"
local productions = require "features.productions.productions"
local sale_periods = require "engine.sale_periods"
local shared_values = require "engine.shared_values"
local stored = require "features.price_data.stored"

local M = {}

M.PREFIX = stored.price_list.prefix
M.RULESET = "usher.productions"
M.SOURCE = "price-list"
local RULE_NAME, SOURCE = "price_list", M.SOURCE
--- The channel for each `source` that a fee of one channel has.
local CHANNELS = { [SOURCE .. ":online"] = "online", [SOURCE .. ":counter"] = "counter" }
M.CHANNELS = CHANNELS
local NONE = {}

--- Returns the stored price list with this ID, or nil. A valid ID has at most 128 bytes, so a longer one is not looked
--- up.
---@param tx Tx
---@param id string
---@return StoredPriceList|nil
function M.get(tx, id) return #id <= 128 and tx:get(M.PREFIX .. id) or nil end

--- Returns what `ticket_price` reads of a list.
local function ticket_prices_of(list)
    local types = json.list {}
    for i, one in ipairs(list.types) do types[i] = { type = one.type, prices = one.prices, except = one.except } end
    return { prices = list.prices, types = types }
end

--- Stores or deletes a list, and remembers its former prices.
---@param tx Tx
---@param id string
---@param list? StoredPriceList
function M.set(tx, id, list)
    local old = M.get(tx, id)
    if old then former_prices.note(tx, "list:" .. id, ticket_prices_of(old), list and ticket_prices_of(list)) end
    tx:set(M.PREFIX .. id, list)
end

--- Returns the ID of the price list of an event's production, or nil if the event has no production.
---@param tx Tx
---@param event Event
---@return string|nil
function M.id_of_event(tx, event)
    local production = event.ruleset == M.RULESET and productions.shared_of_event(tx, event)
    return production and production.price_list or nil
end

--- Returns the price list of the production (the show) that an event belongs to, or nil.
---@param tx Tx
---@param event Event
---@return StoredPriceList|nil
function M.of_event(tx, event)
    local id = M.id_of_event(tx, event)
    return id and M.get(tx, id)
end

--- Like `of_event`, but the caller must not change the result.
---@param tx Tx
---@param event Event
---@return StoredPriceList|nil
function M.shared_of_event(tx, event)
    local id = M.id_of_event(tx, event)
    return id and shared_values.get(tx, M.PREFIX .. id)
end

-- ---- What a list charges ----------------------------------------------------------

--- Returns a price list's entry for a ticket type, or nil.
---@param list StoredPriceList
---@param kind? string
---@return table|nil
function M.find_type(list, kind)
    for _, one in ipairs(list.types) do
        if one.type == kind then return one end
    end
end

--- Returns the price of one ticket of the given seat category and ticket type. A category without its own price gets
--- the type's `default` price. Returns nil if the list has no such type, has neither price, or excepts the category.
---@param list StoredPriceList
---@param category string
---@param kind? string The ticket type, or nil for the standard ticket.
---@return integer|nil
function M.ticket_price(list, category, kind)
    -- The prices of standard tickets are in `list.prices`. Each other ticket type has its own entry with `prices`.
    local entry = kind == nil and list or M.find_type(list, kind)
    if not entry then return nil end
    if entry.except then
        for _, excluded in ipairs(entry.except) do
            if excluded == category then return nil end
        end
    end
    return entry.prices[category] or entry.prices.default
end

--- Returns a price list's fees and taxes as a list of charges. Percentage fees come first, and each is computed from
--- the ticket prices alone. Fixed fees come next. Taxes come last, and each is computed from the ticket prices plus
--- the fees. A tax is never charged on another tax.
---@param list StoredPriceList
---@param channel? "online"|"counter" The default is "online".
---@return Charge[]
function M.charges_of(list, channel)
    channel = channel or "online"
    local out, fees, taxes = {}, list.fees, list.taxes
    -- Appends the percentage fees to `out` if `percentages` is true, and the fixed fees otherwise. A fee with
    -- `same_base` is computed from the same amount as the previous fee. A fee with `skip_free` skips free tickets.
    local function add_fees(percentages)
        for i = 1, #fees do
            local fee = fees[i]
            if (fee.percent ~= nil) == percentages and (fee.channel or channel) == channel then
                out[#out + 1] = { text = fee.text, price = fee.amount, per = fee.per, percent = fee.percent,
                    refundable = fee.refundable, skip_free = fee.amount ~= nil or nil,
                    same_base = percentages and #out > 0 or nil, tax = false,
                    source = fee.channel and SOURCE .. ":" .. fee.channel or SOURCE }
            end
        end
    end
    -- Appends one kind of taxes to `out`. If `added` is true, it appends the taxes that are charged on top of the
    -- prices. Otherwise it appends the taxes that the prices already include.
    local function add_taxes(added)
        local count_before = #out
        for i = 1, #taxes do
            local tax = taxes[i]
            if (not tax.included) == added then
                out[#out + 1] = { text = tax.text, percent = tax.percent, included = tax.included,
                    same_base = added and #out > count_before or nil, tax = true, source = SOURCE }
            end
        end
    end
    add_fees(true) -- Percentages.
    add_fees(false) -- Fixed amounts.
    add_taxes(false) -- Taxes that are already included in the prices.
    add_taxes(true) -- Taxes that are added on top of the prices.
    return out
end

-- ---- The price and charges functions of the ruleset ------------------------------------

-- Caches the price list that was used last, with the booking request (`ask`) and the event that it was read for. The
-- cache cannot become stale, because the state does not change while a request is evaluated.
-- It is a table, because whatever is assigned to an upvalue survives until the next full garbage collection.
local last = {}

--- Returns an event's price list, which the caller must not change. Rejects the request if the event has no price list,
--- so that tickets are never free by mistake. It also rejects the request if the list's currency is not the event's.
local function list_for_sale(tx, ask, event)
    if ask == last.ask and event == last.event then return last.list end
    local production = event.ruleset == M.RULESET and productions.of_sale(tx, ask, event)
    local list = production and shared_values.get(tx, M.PREFIX .. production.price_list)
    if not list then
        deny { rule = RULE_NAME, reason = "no_prices", values = { event = event.id },
            message = ("event %s has no prices yet"):format(event.id),
            hint = "give its production a price list" }
    elseif list.currency ~= event.currency then
        deny { rule = RULE_NAME,
            message = ("event %s is not sold in %s, the currency of its price list"):format(event.id, list.currency) }
    end
    last.ask, last.event, last.list, last.date_prices = ask, event, list, nil
    return list
end

M.is_staff = require("features.prices.event_prices").is_staff

--- Returns the number of tickets of the type `kind` in a list of seats and standing areas.
local function count_of_type(places, kind)
    local count = 0
    for _, place in ipairs(places) do count = count + (place.type == kind and place.count or 0) end
    return count
end

--- Returns whether the booking request `ask` is allowed to use the staff-only ticket type `kind`. Staff can add tickets
--- of this type, except through a waiting list. Other users can only keep the tickets that the order already has.
local function may_use_staff_type(ask, kind)
    if not ask.waiting and M.is_staff(ask.user) then return true end
    -- The order must not end up with more tickets of this type than it has now.
    return ask.order ~= nil and count_of_type(ask.all, kind) <= count_of_type(ask.order.seats, kind)
end

--- Returns the price of one seat or standing ticket, or rejects the request if the list has no such price. If the buyer
--- may not use a staff-only ticket type, the rejection is the same as for a type that does not exist.
---@param tx Tx
---@param ask Ask
---@param place Place
---@return integer
function M.price(tx, ask, place)
    local list, kind = list_for_sale(tx, ask, place.event), place.type
    local price = M.ticket_price(list, place.category, kind)
    -- The engine replaces the word SEAT in the two messages below with the seat's label.
    if kind and (not price or M.find_type(list, kind).staff_only and not may_use_staff_type(ask, kind)) then
        deny { code = "BADARG", rule = RULE_NAME, seat = place,
            reason = "unknown_ticket_type", values = { type = kind },
            message = ("there is no ticket type '%s' for SEAT"):format(kind) }
    elseif not price then
        deny { rule = RULE_NAME, seat = place, reason = "seat_without_price",
            message = "SEAT has no price: its category is not in the price list" }
    end
    if last.date_prices == nil then last.date_prices = date_prices.get(tx, place.event) or false end
    return last.date_prices and date_prices.price(last.date_prices, place.category, kind) or price
end

local function has_channels(list)
    for _, fee in ipairs(list.fees) do
        if fee.channel then return true end
    end
    return false
end

--- Returns the channel in which an order was sold, or nil if its fees do not tell. They stay with its tickets through
--- splits, restores and changes of owner. A fee that got its channel after the sale is known only by its text.
--- An order with fees of both channels counts as online, in whatever order an undo has left them.
local function channel_of_order(tx, order)
    local has_text, lacks, seen, channel = {}, {}, {}, nil
    for _, charge in ipairs(tx:order_field(order, "charges") or NONE) do
        channel = channel == "online" and channel or CHANNELS[charge.source] or channel
        has_text[charge.text] = true
    end
    if channel then return channel end
    for _, place in ipairs(order.seats) do
        local list = not seen[place.event] and M.shared_of_event(tx, place.event)
        seen[place.event] = true
        for _, fee in ipairs(list and list.fees or NONE) do
            if fee.channel and has_text[fee.text] then return fee.channel end
            if fee.channel then lacks[fee.channel] = true end
        end
    end
    if lacks.online == lacks.counter then return nil end
    return lacks.online and "counter" or "online"
end

--- Returns the channel whose fees a request pays. An order keeps its channel, whoever changes it.
local function channel_of(tx, ask)
    local order = ask.order
    local is_live = order and (order.status == "held" or order.status == "booked")
    return is_live and channel_of_order(tx, order) or sale_periods.is_box_office(ask.user) and "counter" or "online"
end

-- A list's prepared charges: `all` if they are the same in both channels, and otherwise `online` and `counter`.
local charges_by_list = setmetatable({}, { __mode = "k" })

local function prepare_charges(list)
    local online = charges.prepare(M.charges_of(list))
    charges_by_list[list] = not has_channels(list) and { all = online }
        or { online = online, counter = charges.prepare(M.charges_of(list, "counter")) }
    return charges_by_list[list]
end

--- Returns the fees and taxes of an event, which the caller must not change.
---@param tx Tx
---@param ask Ask
---@param event Event
---@return Charge[]
function M.charges(tx, ask, event)
    local list = list_for_sale(tx, ask, event)
    local prepared = charges_by_list[list] or prepare_charges(list)
    return prepared.all or prepared[channel_of(tx, ask)]
end

--- Like `charges`, but returns a new list.
---@return Charge[]
function M.new_charges(tx, ask, event)
    local list = list_for_sale(tx, ask, event)
    return M.charges_of(list, has_channels(list) and channel_of(tx, ask) or nil)
end

--- Returns whether all events of the booking request `ask` have the same price list. If they do not, fees and taxes are
--- computed for each event as if it were a separate order.
---@param tx Tx
---@param ask Ask
---@return boolean
function M.shares_charges(tx, ask)
    local events = ask.events or {}
    for i = 2, #events do
        if M.id_of_event(tx, events[i]) ~= M.id_of_event(tx, events[1]) then return false end
    end
    return true
end

-- ---- Comparing a list with a chart ----------------------------------------------------

--- Returns the sorted categories of a chart that have no standard price in the price list `list`.
---@param tx Tx
---@param list StoredPriceList
---@param chart_id string
---@return string[]
function M.unpriced_categories(tx, list, chart_id)
    local out = {}
    for _, category in ipairs(tx:chart(chart_id).categories) do
        if not M.ticket_price(list, category) then out[#out + 1] = category end
    end
    table.sort(out)
    return out
end

local function has_own_prices(tx) return tx:settings().rulesets[M.RULESET].price ~= M.price end

--- Returns the sorted keys of `prices` that are a category of no chart at all, because a list may serve several halls.
local function unknown_categories(tx, prices, chart_id)
    local names, page = {}, { chart_id }
    for name in pairs(prices) do names[name] = name ~= "default" or nil end
    local after
    while page[1] and next(names) do
        for _, id in ipairs(page) do
            for _, category in ipairs(tx:chart(id).categories) do names[category] = nil end
            if not next(names) then return {} end
        end
        page = tx:charts(after)
        after = page[#page]
    end
    local out = {}
    for name in pairs(names) do out[#out + 1] = name end
    table.sort(out)
    return out
end

--- Returns an error message if a price matches no category, while a category of the chart gets the `default` price of
--- the same ticket type.
---@param tx Tx
---@param id string The price list's ID.
---@param list StoredPriceList
---@param chart_id string
---@return string|nil
function M.misspelling(tx, id, list, chart_id)
    if has_own_prices(tx) then return nil end
    for i, entry in ipairs { list, table.unpack(list.types) } do
        local ticket_type, defaulted = i > 1 and list.types[i - 1].type or nil, {}
        for _, category in ipairs(tx:chart(chart_id).categories) do
            if not entry.prices[category] and M.ticket_price(list, category, ticket_type) then
                defaulted[#defaulted + 1] = category
            end
        end
        local unknown = defaulted[1] and unknown_categories(tx, entry.prices, chart_id) or NONE
        if unknown[1] then
            table.sort(defaulted)
            return ("these prices of the price list '%s' match no category: %s, while these categories of chart '%s' "
                .. "get the default price: %s")
                :format(id, table.concat(unknown, ", "), chart_id, table.concat(defaulted, ", "))
        end
    end
end

--- Checks that a price list exists, is in `currency` (if given), has a price for every category of the chart, and has
--- no `misspelling`. Returns an error message if not, and nil otherwise. The check is skipped if the policy has its own
--- price function for productions.
---@param tx Tx
---@param id string The price list's ID.
---@param chart_id string
---@param currency? string
---@return string|nil message
---@return table cause With a message, its `reason` and `values`.
function M.problem(tx, id, chart_id, currency)
    if has_own_prices(tx) then return nil, {} end
    local list = M.get(tx, id)
    if not list then
        return ("there is no price list '%s'"):format(id),
            { reason = "unknown_price_list", values = { price_list = id } }
    end
    if currency and list.currency ~= currency then
        return ("the price list '%s' is in %s instead of %s"):format(id, list.currency, currency), {}
    end
    local unpriced = M.unpriced_categories(tx, list, chart_id)
    if #unpriced > 0 then
        local categories = table.concat(unpriced, ", ")
        return ("the price list '%s' has no price for these categories: %s"):format(id, categories),
            { reason = "categories_without_price", values = { price_list = id, categories = categories } }
    end
    return M.misspelling(tx, id, list, chart_id), {}
end

return M
