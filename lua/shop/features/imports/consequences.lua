--- Says in words what imported orders and gift cards would do.
local consequences = require "base.tables.consequences"
local money = require "usher.money"

local M = {}

local PLACES_MAX, EVENTS_MAX = 6, 4

local text = require("base.labels").catalog("imports/consequences", {
    order = "This order{buyer} is fully paid, with {amount}.",
    owing = "This order{buyer} costs {amount}, of which {owed} is still owed.",
    free = "This order{buyer} is free.",
    admits = "It admits {count} to {event}: {places}.",
    dated = "{title} on {start}",
    further = "Further dates: {count}.",
    barcode = "The door accepts the barcode {barcode}.",
    no_barcode = "No old barcode admits.",
    scanned = "Already checked in: {count}.",
    card = "The card {code} pays {amount}.",
    expires = "It expires on {time}.",
    lasts = "It never expires.",
    counter = "It works only at the counter.",
    anywhere = "Anyone who has the code can spend it in the shop.",
    left_out = "This entry is left out, because it has ended or is unpaid or empty.",
})

local function event_name(job, id)
    local event = job.call("usher:event", { id }) or { attributes = {} }
    local title = event.attributes.title or event.attributes.name
    title = type(title) == "string" and title or id
    return event.starts_at and text("dated", { title = title,
        start = consequences.time(event.starts_at, event.time_zone) }) or title
end

local function describe_sale(entry, job)
    local sale, events, barcode, scanned = entry.value, {}, nil, 0
    for _, ticket in ipairs(sale.tickets) do
        local own = events[ticket.event] or { id = ticket.event, count = 0 }
        if own.count == 0 then events[ticket.event], events[#events + 1] = own, own end
        own.count, barcode, scanned = own.count + 1, barcode or ticket.barcode, scanned + (ticket.scanned and 1 or 0)
        own[#own + 1] = own.count <= PLACES_MAX and ("%s%s (%s)"):format(ticket.place,
            ticket.type and " " .. ticket.type or "", money.decimal(ticket.price, entry.currency))
            or own.count == PLACES_MAX + 1 and "…" or nil
    end
    local names = { sale.reference }
    names[#names + 1] = sale.name or sale.email
    local message = text(sale.owed and "owing" or entry.amount == 0 and "free" or "order", {
        owed = sale.owed and consequences.money(sale.owed, entry.currency),
        buyer = names[1] and (" (%s)"):format(table.concat(names, ", ")) or "",
        amount = consequences.money(entry.amount or 0, entry.currency) })
    for i = 1, math.min(#events, EVENTS_MAX) do
        message = consequences.sentences(message, text("admits", { count = events[i].count,
            event = event_name(job, events[i].id), places = table.concat(events[i], ", ") }))
    end
    return consequences.sentences(message, #events > EVENTS_MAX and text("further", { count = #events - EVENTS_MAX }),
        text(barcode and "barcode" or "no_barcode", { barcode = barcode }),
        scanned > 0 and text("scanned", { count = scanned }))
end

--- Describes the entry of a gift card.
---@param entry ImportEntry
---@param zone? string
---@return table label
function M.card(entry, zone)
    local card = entry.value
    return consequences.sentences(
        text("card", { code = card.code, amount = consequences.money(card.amount, card.currency) }),
        card.to and text("expires", { time = consequences.time(card.to, zone) }) or text "lasts",
        text(card.counter_only and "counter" or "anywhere"))
end

local function tickets_of(entry)
    local tickets = type(entry.value) == "table" and entry.value.tickets
    return type(tickets) == "table" and type(tickets[1]) == "table" and tickets[1].place and tickets or nil
end

--- Returns the buyer, the first places and the amount of an entry, as far as it has them.
---@param entry { value: any, amount?: integer, currency?: string }
---@return string?
function M.name(entry)
    local tickets = tickets_of(entry)
    local parts = { tickets and entry.value.name }
    for i, ticket in ipairs(tickets or {}) do
        parts[#parts + 1] = i <= PLACES_MAX and (i == 1 and ticket.event .. " " or "") .. ticket.place or nil
    end
    parts[#parts + 1] = entry.amount and money.format(entry.amount, entry.currency)
    return parts[1] and table.concat(parts, ", ")
end

--- Entries are of one sort if their values have the same members.
local function measure(entry)
    local names, ticket = {}, (tickets_of(entry) or {})[1] or {}
    for name in pairs(type(entry.value) == "table" and entry.value or {}) do names[#names + 1] = tostring(name) end
    table.sort(names)
    return entry.value ~= nil and entry.amount or nil, ("%s %s %s %s"):format(table.concat(names, " "),
        entry.amount == 0, ticket.scanned, ticket.barcode == nil)
end

--- Returns the consequences of some entries.
---@param kind ImportKind
---@param entries ImportEntry[]
---@param job ImportJob
---@return table[]
function M.of(kind, entries, job)
    return consequences.of(entries, measure, function(entry)
        if entry.value == nil then return text "left_out" end
        if kind.describe then return kind.describe(entry, job) end
        return tickets_of(entry) and describe_sale(entry, job)
    end)
end

return M
