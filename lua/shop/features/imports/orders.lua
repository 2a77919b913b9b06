--- Books what another system has sold, and removes such an order without a trace.
local collections = require "base.collections"
local counter = require "engine.counter"
local doors = require "features.tickets.doors"
local fold = require("base.codecs").fold
local groups = require "features.retirement.groups"
local kept_rules = require "engine.kept_rules"
local old_codes = require "features.tickets.old_codes"
local price_lists = require "features.price_data.price_lists"
local reject = require("base.errors").reject
local scans = require "features.tickets.scans"

local M = {}

-- The flags of a charge in `Terms`. An included percentage is a tax.
local INCLUDED, SPLIT_OFF, NAMED, LAPSES, SETS_PRICE, RAISES = 1 << 1, 1 << 5, 1 << 10, 1 << 12, 1 << 13, 1 << 14
local FREE = { text = "Free ticket", source = "staff", price = 0, rate = -100000, flags = NAMED }

--- The events that the running step has opened. It is nil outside a step.
---@type Event[]?
local opened

--- The charges that the running step has looked up, by event, category and type.
---@type table<string, table[]>
local known_charges = {}

--- The ID of the order that `book` has made last.
---@type string?
M.last = nil

--- Rejects an entry. `why` is the key of the translation in words.lua.
---@param code string
---@param why string
---@param message string
function M.refuse(code, why, message) error({ code = code, message = message, import_reason = why }, 0) end

--- Calls `f(tx, ...)`, in which `book` also works at closed events: a venue imports before it opens the sale.
---@param tx Tx
---@param f function
---@return any
function M.importing(tx, f, ...)
    opened, known_charges = {}, {}
    local _ <close> = setmetatable({}, { __close = function() opened = nil end })
    local result = f(tx, ...)
    for _, event in ipairs(opened) do
        if event.status == "open" then tx:event_set(event, { open = false }) end
    end
    return result
end

local function open_event(tx, id)
    local event = tx:event(id) or reject("NOTFOUND", ("there is no event '%s'"):format(id))
    if event.attributes.cancelled == true or event.attributes.removed_until then
        M.refuse("DENIED", "called_off", ("event %s has been called off"):format(id))
    end
    if event.status ~= "open" then
        table.insert(assert(opened), event)
        tx:event_set(event, { open = true })
    end
    return event
end

--- Returns the type of the event's price list that has this ID or name, or else such a one of `others`.
local function type_of(tx, event, text, others)
    local list = text and price_lists.of_event(tx, event)
    for _, one in ipairs(list and list.types or {}) do
        if fold(text) == one.type or type(one.name) == "string" and fold(text) == fold(one.name) then
            return one.type
        end
    end
    for _, kind in ipairs(text and others or {}) do
        if fold(text) == fold(kind) then return kind end
    end
end

--- Returns the charges on an order of one ticket, or nil if it is not for sale.
local function charges_on(tx, place, kind)
    return (select(4, tx:judge { verb = "take", customer = "guest", price = true, rules = false,
        seats = { { seat = place.seat, area = place.area, type = kind } } }))
end

--- Returns what an old price contains of today's charges on such a ticket: the percentage taxes as included ones, and
--- each fee per order at 0, so that no move charges it. If the ticket is not for sale, a standard ticket or one of
--- another category decides.
local function charges_of(tx, place)
    local own = place.seat or place.area
    local key = ("%s\1%s\1%s"):format(own.event.id, own.category, place.type or "")
    if known_charges[key] then return known_charges[key] end
    local list = charges_on(tx, place, place.type) or place.type and charges_on(tx, place)
    for _, sample in ipairs(list and {} or own.event:samples()) do list = list or charges_on(tx, sample) end
    local charges = {}
    for _, charge in ipairs(list or {}) do
        if charge.rate > 0 and (charge.tax or charge.tax == nil and charge.included) then
            charges[#charges + 1] = { text = charge.text, source = "", price = 0, rate = charge.rate, flags = INCLUDED }
        elseif charge.price > 0 and not (charge.per_ticket or charge.included or charge.tax) then
            charges[#charges + 1] = { text = charge.text, source = "", price = 0, rate = 0, flags = SPLIT_OFF }
        end
    end
    known_charges[key] = charges
    return charges
end

--- Returns today's price of such a ticket before its charges, or nil if it is not for sale.
local function list_price_of(tx, place)
    local is_sold, _, price = tx:judge { verb = "take", customer = "guest", price = true, rules = false,
        seats = { { seat = place.seat, area = place.area, type = place.type } } }
    return is_sold and price or nil
end

--- Gives a ticket the line that a sale would have: that of a free ticket, or of the series `line`.
local function add_line(tx, terms, ticket, place, line)
    local paid = ticket.price
    local usual = (line or paid == 0) and list_price_of(tx, place)
    if not usual or usual == 0 then return end
    local charge = FREE
    if line and paid > 0 then
        charge = { text = line.text, source = line.source, price = paid > usual and usual or 0, rate = 0,
            flags = NAMED | LAPSES | SETS_PRICE | (paid > usual and RAISES or 0) }
        ticket.price, ticket.set_prices = usual, {}
        for k = 1, #ticket.shares // 2 do ticket.set_prices[k] = 0 end
        table.insert(ticket.set_prices, paid)
    end
    table.insert(terms.charges, charge)
    ticket.shares = collections.append({ table.unpack(ticket.shares) }, { #terms.charges, 0 })
end

--- An old price includes its event's taxes. The reports leave the import out, but a later credit takes these taxes
--- back, so that a change is taxed only on its difference.
local function terms_of(tx, places, tickets, line)
    local terms = { tickets = {}, charges = {}, total = 0, rest = 0, recompute = true }
    local position_of = {}
    for _, place in ipairs(places) do
        local shares = {}
        for _, charge in ipairs(charges_of(tx, place)) do
            if not position_of[charge] then terms.charges[#terms.charges + 1] = charge end
            position_of[charge] = position_of[charge] or #terms.charges
            shares[#shares + 1], shares[#shares + 2] = position_of[charge], 0
        end
        for i = #terms.tickets + 1, #terms.tickets + (place.count or 1) do
            terms.tickets[i] = { price = tickets[i].price, shares = shares }
            add_line(tx, terms, terms.tickets[i], place, line)
        end
    end
    return terms
end

--- Returns the terms of a single imported booking, whose tickets have cost `price` in equal parts.
---@param tx Tx
---@param places table[]
---@param price integer
---@return Terms
function M.terms_for(tx, places, price)
    local count, tickets = 0, {}
    for _, place in ipairs(places) do count = count + (place.count or 1) end
    for i = 1, count do tickets[i] = { price = price // count + (i > count - price % count and 1 or 0) } end
    known_charges = {}
    return terms_of(tx, places, tickets)
end

--- An order lists the tickets of one area and type together, so the tickets are grouped likewise.
local function places_of(tx, tickets, types)
    local places, at, events = {}, {}, {}
    for _, ticket in ipairs(tickets) do
        local event = events[ticket.event] or open_event(tx, ticket.event)
        local seat, kind = event:seat(ticket.place), type_of(tx, event, ticket.type, types)
        local area = not seat and (event:area(ticket.place)
            or reject("NOTFOUND", ("event %s has no seat or area '%s'"):format(event.id, ticket.place)))
        local key = area and ("%s\1%s\1%s"):format(event.id, ticket.place, kind or "") or ticket
        if not at[key] then
            at[key] = { tickets = {}, seat = seat, area = area or nil, type = kind }
            places[#places + 1] = at[key]
        end
        events[ticket.event] = event
        table.insert(at[key].tickets, ticket)
    end
    local sorted = {}
    for _, place in ipairs(places) do
        table.move(place.tickets, 1, #place.tickets, #sorted + 1, sorted)
        place.count, place.tickets = place.area and #place.tickets, nil
    end
    return places, sorted
end

---@param tx Tx
---@param sale ImportedSale
---@return Order
function M.book(tx, sale)
    if not opened then error("tx:import_order works only in the function `add` of an import", 0) end
    local places, tickets = places_of(tx, sale.tickets, sale.types)
    local terms, barcodes, entries = terms_of(tx, places, tickets, sale.line), {}, {}
    for i, ticket in ipairs(tickets) do
        barcodes[i], entries[i] = ticket.barcode, ticket.scanned and { at = tx.now } or nil
    end
    -- Hooks take a time in the past as the sign of an import, and add no lines to an order with terms.
    local order = tx:book { customer = "guest-" .. select(2, tx:new_secret()):sub(1, 32), seats = places, terms = terms,
        rules = false, imported = true, booked_at = math.min(sale.booked_at or tx.now, tx.now - 1), method = "imported",
        reference = sale.reference, owed = sale.owed }
    kept_rules.waive(tx, order.id)
    M.last = order.id
    -- The details are added after the hooks have run, so that no plugin can write to the buyer.
    local contact = counter.contact_of { name = sale.name, email = sale.email }
    local has_phone, with_phone = pcall(counter.contact_of, { phone = sale.phone }, contact)
    if contact or has_phone and with_phone then tx:set_contact(order, has_phone and with_phone or contact) end
    old_codes.add(tx, order, barcodes)
    scans.write(tx, order, entries)
    return order
end

--- Returns a value that differs after any change of the order or its money.
---@param tx Tx
---@param id string
---@return table?
function M.state(tx, id) return tx:order(id) and { tx:order_copy(id), #tx:ledger(id) } end

--- Cancels an order that is as it was imported, so that the hooks see its end, and deletes it with its ledger entries.
---@param tx Tx
---@param order Order
---@param voids? boolean Whether its barcodes become void instead of unknown.
function M.remove(tx, order, voids)
    for _, event in ipairs(kept_rules.events_of(order)) do
        for _, door in ipairs(doors.load(tx, event.id).doors) do
            if door.device then
                M.refuse("CONFLICT", "at_door",
                    ("the door '%s' may have admitted it offline; end the check-in there"):format(door.name))
            end
        end
    end
    local id = order.id
    old_codes.remove(tx, order, voids)
    tx:set_contact(order, nil)
    kept_rules.waive(tx, id)
    tx:cancel(order, nil, { force = true, keep = order.price }) -- No refund becomes owed.
    groups.drop(tx, { { id = id, items = {}, entries = {}, data = {}, tests = {} } })
end

return M
