-- The kind `subscribers` of the command `import`. Each subscriber gets one order with their seats on all dates.
local cards = require "cards"
local imports = require "usher.imports"
local roster = require "roster"

local SEATS_MAX = 10

local words = require("usher.words").declare("plugins/subscriptions/import", {
    no_series = "No series with fixed seats has this ID or name. Create it first, or set series=ID.",
    other_series = "The file names another series than is set. Do not set one, or ignore the column.",
    no_id = "A subscriber needs a number, an email address or a name.",
    bad_dates = "The dates that were given back must be IDs of some of the series’ events.",
    subscribers = "Subscribers",
    tickets = "Tickets",
    subscriptions = "Subscriptions",
    price = "Price of the row, for all dates",
    unit_price = "Price of one seat, for all dates",
    series = "Series",
    since = "Subscriber since",
    given_back = "Dates given back",
    zone = "Time zone",
})

--- Returns the series with fixed seats by their IDs and names. Each has its `events` that have not been called off.
local function read_series(job)
    local found = {}
    for series in job.ctx:records "series":each {} do
        series.events = {}
        for _, id in ipairs(series.tickets and {} or series.dates) do
            local event = job.call("usher:event", { id })
            series.events[#series.events + 1] = event and event.attributes.cancelled ~= true and event or nil
        end
        for _, key in ipairs(series.events[1] and { series.id:lower(), series.name:lower() } or {}) do
            found[key] = (found[key] == nil or found[key] == series) and series
        end
    end
    return found
end

local function events_without(series, text)
    local events, is_returned, count = {}, {}, 0
    for id in (text or ""):gmatch "[^%s,;]+" do is_returned[id], count = true, count + 1 end
    for _, event in ipairs(series.events) do events[#events + 1] = not is_returned[event.event] and event or nil end
    return #events + count == #series.events and events[1] and events or nil
end

local function add_row(job, entry, row, series)
    local events = events_without(series, row.returned)
    if not events then return job.problem(row, words.bad_dates) end
    imports.add_tickets(job, entry, row, events)
    local sale = entry.value
    if not sale then return end
    sale.series, sale.reference = series.id, sale.reference or row.number
    local since = imports.time(job, row, row.since, events[1].time_zone)
    sale.since = since and math.min(since, sale.since or since) or sale.since
end

---@param job ImportJob
local function entries_of(rows, job)
    local entries, by_id, all = {}, {}, read_series(job)
    local named = all[((job.set.replaced or {}).series or ""):lower()]
    if named and named ~= all[job.set.series:lower()] then return job.problem(rows[1], words.other_series) or {} end
    for _, row in ipairs(rows) do
        local series = all[row.series:lower()]
        local id = row.number or row.order or row.email and row.email:lower() or row.name
            or row.last_name and (row.first_name or "") .. " " .. row.last_name
        if not (series and id) then
            job.problem(row, series and words.no_id or words.no_series)
        else
            imports.identify(job, row, id)
            local key = series.id .. " " .. id
            if not by_id[key] then
                by_id[key] = { id = id, scope = series.id, line = row.line }
                entries[#entries + 1] = by_id[key]
            end
            if (row.status or "valid") == "valid" then add_row(job, by_id[key], row, series) end
            imports.add_voids(entries, row, series.events)
        end
    end
    return entries
end

local function add(tx, sale)
    local series, labels, is_listed = tx:records "series":get(sale.series), {}, {}
    if not series then return deny { code = "NOTFOUND", message = "the series has been removed" } end
    sale.types, sale.line = {}, { text = series.name, source = "plugin:" .. tx.plugin.name }
    for key in pairs(series.prices) do sale.types[#sale.types + 1] = key:match "/([^/]+)$" end
    local order = tx:import_order(sale)
    local standing_at, standing = {}, 0
    for _, place in ipairs(order.seats) do
        if place.seat then
            labels[#labels + 1], is_listed[place.label] = not is_listed[place.label] and place.label or nil, true
        else
            standing_at[place.event] = (standing_at[place.event] or 0) + place.count
            standing = math.max(standing, standing_at[place.event])
        end
    end
    if #labels + standing > SEATS_MAX then
        deny { code = "BADARG", message = ("a subscription has 1 to %d seats or standing places"):format(SEATS_MAX) }
    end
    table.sort(labels)
    local subscription = { id = order.id, series = series.id, name = series.name, customer = order.customer,
        since = math.min(sale.since or sale.booked_at or tx.now, tx.now), seats = table.concat(labels, " "),
        standing = standing > 0 and standing or nil, size = (#labels + standing) * #series.dates,
        roster = roster.create(tx, order) }
    tx:announce(order, "series_price")
    cards.update(tx, order, subscription)
    tx:records "subscription":put(order.id, subscription)
    return order
end

--- Returns the ticket types for which a series has a price.
local function type_options(job)
    local options, is_listed = {}, {}
    for series in job.ctx:records "series":each {} do
        for key in pairs(series.prices) do
            local kind = key:match "/([^/]+)$"
            if kind and not is_listed[kind] then options[#options + 1], is_listed[kind] = { value = kind }, true end
        end
    end
    table.sort(options, function(a, b) return a.value < b.value end)
    return options
end

return imports.commands {
    name = "subscribers", title = words.subscribers,
    unit = words.tickets, entry_unit = words.subscriptions, entries = entries_of,
    fields = {
        { "series", "text", required = true, names = true, title = words.series,
            headings = "series, subscription, package, abo, abonnement, reihe, serie, abono" },
        { "number" }, { "order", watch = false }, { "name" },
        { "first_name", yields = { "name" } }, { "last_name", yields = { "name" } },
        { "email", lenient = true }, { "phone" },
        { "seats", yields = { "seat" } }, { "section" }, { "row" }, { "seat" }, { "ticket_type" }, { "quantity" },
        { "price", title = words.price }, { "unit_price", title = words.unit_price, yields = { "price" } },
        { "currency" }, { "barcode" }, { "status", subject = "subscription" }, { "booked_at", watch = false },
        { "since", "date", years = true,
            title = words.since,
            headings = "subscriber since, since, first season, abonnent seit, abo seit, seit, depuis, desde" },
        { "returned", "text", headings = "returned, given back",
            title = words.given_back },
        { "zone", "text", column = false, title = words.zone },
    },
    options = function(job)
        local options = {}
        for series in job.ctx:records "series":each {} do
            options[#options + 1] = not series.tickets and { value = series.id, title = series.name } or nil
        end
        return { series = options, ticket_type = type_options(job) }
    end,
    add = add,
}
