--- Turns the rows of another system's export into bookings: one for each order number and event.
local fold = require("base.codecs").fold
local sales = require "features.imports.sales"
local scan_forms = require "features.tickets.scan_forms"
local time = require "usher.time"
local words = require "features.imports.words"

local function start_of(event)
    local at = event.starts_at and time.date(event.starts_at, event.time_zone)
    return at and ("%d-%02d-%02d %02d:%02d"):format(at.year, at.month, at.day, at.hour, at.minute) or ""
end

--- Returns the minute of a row's date if it has an offset or a zone, and no other column has the time of day.
local function minute_of(row)
    if row.time or not (row.date or ""):find ":.*[%a+-]" then return nil end
    local is_valid, ms = pcall(time.ms, row.date)
    return is_valid and ms // 60000 or -1
end

local function starts_in(event, minute) return event.starts_at ~= nil and event.starts_at // 60000 == minute end

--- Returns the events that a row's name and date can mean. A name that no event has matches nothing, so that another
--- show on the same day gets no tickets.
local function matches(events, row)
    local found, title, minute = {}, row.event and fold(row.event), minute_of(row)
    local when = row.date and (row.time and row.date:sub(1, 10) .. " " .. row.time:sub(1, 5) or row.date:sub(1, 16))
    for _, event in ipairs(events) do
        if event.event == row.event then return { event } end
        local start, names = start_of(event), event.attributes
        local is_named = not title or title == fold(tostring(names.title or names.name))
            or row.event == names.production
        local is_then = minute and starts_in(event, minute)
            or not minute and (not when or start:sub(1, #when) == when:gsub("T", " "))
        if is_named and is_then then found[#found + 1] = event end
    end
    return found
end

local function event_text(row)
    return table.concat({ row.event or "", row.date or "", row.time or "" }, " "):match "^ *(.-) *$"
end

--- Returns whether the date and the time that a row has are those of an event.
local function is_at(event, row)
    local start, clock = start_of(event), row.time or row.date and row.date:sub(12, 16)
    local minute = minute_of(row)
    if minute and starts_in(event, minute) then return true end
    if minute and clock ~= "00:00" then return false end -- Programs write a day as its midnight.
    return (not row.date or row.date:sub(1, 10) == start:sub(1, 10))
        and (not clock or clock == "" or clock == "00:00" or clock:sub(1, 5) == start:sub(12))
end

--- Returns a function that returns what a row says against the event whose ID it has, or that was set for it.
---@param job ImportJob
local function contradiction_finder(job, events)
    local title, first_dates = (job.set.replaced or {}).event, {}
    local titled = title and matches(events, { event = title }) or {}
    return function(event, row)
        local is_other, when = titled[1] ~= nil, event_text { date = row.date, time = row.time }
        for _, one in ipairs(titled) do is_other = is_other and one ~= event end
        if is_other then return title end
        if when == "" then return nil end
        first_dates[event] = first_dates[event] or when
        if event.starts_at then return not is_at(event, row) and when or nil end
        return first_dates[event] ~= when and when or nil
    end
end

--- Returns a function that finds a row's event, and reports each unknown one once. The second result reports the
--- rows that were left out.
---@param job ImportJob
local function event_finder(job)
    local events, known, skipped = sales.events(job), {}, {}
    local contradiction_of = contradiction_finder(job, events)
    local function report(row, text, objection)
        local has_time = row.time and row.date or (row.date or ""):find ":"
        local rival = has_time and not objection and matches(events, { date = row.date, time = row.time })[1]
        if text == "" then
            job.problem(row, words.text "no_event")
        elseif rival and job.set.others ~= "skip-all" then -- Its seats would be sold again if it is the same show.
            job.problem(row, words.text("same_start", { text = text, event = rival.event }))
        elseif (job.set.others or "stop") ~= "stop" then
            skipped[text] = { row = row, text = objection or text, count = 0 }
            skipped[#skipped + 1] = skipped[text]
        elseif objection then
            job.problem(row, words.text("other_event", { text = objection, event = row.event }))
        else
            job.problem(row, words.text("unknown_event", { text = text }))
        end
    end
    local function find(row)
        local text = event_text(row)
        if known[text] == nil then
            local found = matches(events, row)
            local objection = found[1] and found[1].event == row.event and contradiction_of(found[1], row)
            known[text] = text ~= "" and #found == 1 and not objection and found[1]
            if not known[text] then report(row, text, objection) end
        end
        if skipped[text] then skipped[text].count = skipped[text].count + 1 end
        return known[text]
    end
    return find, function()
        for _, one in ipairs(skipped) do job.note(one.row, words.text("skipped_event", one)) end
    end
end

--- An order has one buyer. Rows that were sold in the same minute are one order, and may name its guests.
---@param job ImportJob
local function check_buyer(job, entry, row)
    local sale = entry.value
    if not sale or job.set.buyers == "first" or not sales.is_other_person(sale, row) then return end
    if row.booked_at and row.booked_at:find ":" and entry.sold == row.booked_at then return end
    job.problem(row, words.text("other_buyer", { line = entry.line }))
end

--- Without an order number or a barcode, equal rows are told apart by their count.
local function id_of(row, counts)
    if row.order or row.barcode then return row.order and "order " .. row.order or "barcode " .. row.barcode:upper() end
    local id = fold(table.concat({ row.customer or row.email or sales.name(row) or "", row.section or "", row.row or "",
        row.seat or row.seats or "" }, "\1"))
    counts[id] = (counts[id] or 0) + 1
    return ("%s\1%d"):format(id, counts[id])
end

--- Shares out the totals that a file has in the first row of an order, or in each.
local function share_totals(job, by_total)
    for _, order in ipairs(by_total) do
        if order.has_ended and order.tickets[1] then job.problem(order.row, words.text "partly_ended") end
        if order.tickets[1] then
            sales.sort(order.tickets)
            sales.share(order.tickets, sales.amount(job, order.row, order.row.order_total, order.currency) or 0)
        end
    end
end

--- Returns what a row still owes. Only a person knows whether that is a part of the price, and of which.
---@param job ImportJob
local function debt_of(job, row, event, entries)
    local owed = row.owed and sales.amount(job, row, row.owed, event.currency) or 0
    if owed > 0 and not job.set.owing and not entries.is_debt_asked then
        entries.is_debt_asked = true
        job.problem(row, words.text("owing", row))
    end
    return job.set.owing and owed or 0
end

--- Adds a row's debt to its order, once the row has its `tickets`.
---@param job ImportJob
local function add_debt(job, entry, row, tickets, owed)
    local sale, price = entry.value, owed
    if job.set.owing == "per-order" and (sale.owed or owed) ~= owed then job.problem(row, words.text "other_debt") end
    sale.owed = job.set.owing == "per-order" and owed or (sale.owed or 0) + owed
    if job.set.owing ~= "on-top" then return end
    if not (row.price or row.unit_price) then return job.problem(row, words.text "no_price") end
    for _, ticket in ipairs(tickets) do price = price + ticket.price end
    sales.share(tickets, price)
end

--- An order is imported for each event apart, so a debt for all of it must be at one event.
---@param job ImportJob
local function check_debts(job, entries)
    local has_debt = {}
    for _, entry in ipairs(entries) do
        local left = (entry.value or {}).owed
        for _, ticket in ipairs(left and entry.value.tickets or {}) do left = left - ticket.price end
        if left and left > 0 then job.problem(entry, words.text "large_debt") end
        if left and has_debt[entry.id] and job.set.owing == "per-order" then
            job.problem(entry, words.text "other_debt")
        end
        if left then has_debt[entry.id] = true end
    end
end

--- Lets the doors of the file's events find a barcode inside what they scan.
---@param job ImportJob
local function add_form(job, entries)
    local form, has_form = job.set.scan, {}
    if not scan_forms.is_valid(form) then return job.problem(nil, words.text("bad_form", { barcode = "{barcode}" })) end
    entries.voids = entries.voids or {}
    for _, entry in ipairs(entries) do
        if not has_form[entry.scope] then table.insert(entries.voids, { key = entry.scope, form = form }) end
        has_form[entry.scope] = true
    end
end

---@param job ImportJob
local function entries_of(rows, job)
    local entries, by_id, counts, by_total, totals = { can_move = true }, {}, {}, {}, {}
    local event_of, report_skipped = event_finder(job)
    for _, row in ipairs(rows) do
        local event = event_of(row)
        local is_valid = event and (row.status or "valid") == "valid" and row.quantity ~= 0
        local owed, tickets = is_valid and debt_of(job, row, event, entries) or 0, nil
        if owed > 0 and job.set.owing == "skip" then is_valid = false end
        if totals[row.order] then row.order_total = row.order_total or totals[row.order].row.order_total end
        if event then
            counts[event] = counts[event] or {}
            local id = id_of(row, counts[event])
            local entry = by_id[event.event .. "\1" .. id]
            if not entry then
                entry = { id = id, scope = event.event, line = row.line, sold = row.booked_at }
                entries[#entries + 1], by_id[event.event .. "\1" .. id] = entry, entry
            end
            if is_valid and row.order then check_buyer(job, entry, row) end
            tickets = is_valid and sales.add_tickets(job, entry, row, { event })
            if tickets and owed > 0 then add_debt(job, entry, row, tickets, owed) end
            if not is_valid then -- This tells whose order has ended.
                entry.ended = { name = sales.name(row), email = row.email or nil,
                    tickets = { { barcode = sales.barcodes(row.barcode)[1] } } }
            end
            sales.add_voids(entries, row, { event })
        end
        if row.order_total and not (row.price or row.unit_price) then
            local key = row.order or row
            local order = totals[key] or { row = row, tickets = {} }
            if not totals[key] then by_total[#by_total + 1], totals[key] = order, order end
            order.has_ended = order.has_ended or not is_valid
            order.currency = order.currency or event and event.currency
            if tickets then table.move(tickets, 1, #tickets, #order.tickets + 1, order.tickets) end
        end
    end
    share_totals(job, by_total)
    check_debts(job, entries)
    if job.set.scan then add_form(job, entries) end
    report_skipped()
    return entries
end

--- A title stands for the event with the date that a row has.
local function event_options(job)
    local titles, ids, is_listed = {}, {}, {}
    for i, event in ipairs(sales.events(job)) do
        local title = event.attributes.title or event.attributes.name
        if type(title) == "string" and not is_listed[title] then
            titles[#titles + 1], is_listed[title] = { value = title }, true
        end
        ids[i] = { value = event.event, title = is_listed[title] and ("%s: %s %s"):format(event.event, title,
            start_of(event)) or nil }
    end
    return table.move(ids, 1, #ids, #titles + 1, titles)
end

local function type_options(job)
    local options, is_listed = {}, {}
    for _, row in ipairs(job.call "usher:price-lists" or {}) do
        local list = row.price_list and job.call("usher:price-list", { row.price_list })
        for _, one in ipairs(list and list.definition.types or {}) do
            local name = type(one.name) == "string" and one.name or one.type
            options[#options + 1], is_listed[name] = not is_listed[name] and { value = name } or nil, true
        end
    end
    return options
end

---@type ImportKind
return {
    name = "bookings", title = words.text "bookings", unit = words.text "tickets", entries = entries_of,
    options = function(job) return { event = event_options(job), ticket_type = type_options(job) } end,
    fields = {
        { "order" }, { "event" }, { "date", watch = false, scheduled = true }, { "time", scheduled = true },
        { "seats", yields = { "seat" } }, { "section" }, { "row" }, { "seat" }, { "ticket_type" }, { "quantity" },
        { "price", unless = "order_total" }, { "unit_price", unless = "order_total", yields = { "price" } },
        { "order_total", "money", title = words.text "order_total", yields = { "price", "unit_price" },
            headings = "order total, order amount, total order, bestellsumme, gesamtbetrag der bestellung, "
                .. "total de la commande, total commande, total del pedido" },
        { "owed", "money", title = words.text "owed",
            headings = [[outstanding, amount owed, owing, balance due, still due, still to pay, left to pay,
                open amount, unpaid amount, offener betrag, noch offen, noch zu zahlen, reste à payer, restant dû,
                importe pendiente, pendiente de pago]] },
        { "currency" }, { "barcode" }, { "status" }, { "scanned" }, { "booked_at" },
        { "customer", yields = { "order", "barcode" } },
        { "name" }, { "first_name", yields = { "name" } }, { "last_name", yields = { "name" } },
        { "email", lenient = true }, { "phone" }, { "reference", yields = { "order" } },
        { "time_zone" }, { "zone", "text", column = false, title = words.text "zone" },
        { "others", "choice", column = false, title = words.text "others_field",
            values = { { "stop", "stop" }, { "skip", "skip" }, { "skip-all" } } },
        { "owing", "choice", column = false, is_rare = true, title = words.text "owing_field",
            values = { { "per-row" }, { "per-order" }, { "on-top" }, { "skip" } } },
        { "elsewhere", "choice", column = false, is_rare = true, title = words.text "elsewhere_field",
            values = { { "keep" }, { "remove" } } },
        { "scan", "text", column = false, title = words.text("scan_field", { barcode = "{barcode}" }) },
        { "buyers", "choice", column = false, title = words.text "buyers_field",
            values = { { "stop", "stop" }, { "first", "first" } } },
    },
}
