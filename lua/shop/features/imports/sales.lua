--- What the kinds of list with tickets share: reading a row's places, price, buyer and times, and judging codes.
local fold = require("base.codecs").fold
local money = require "usher.money"
local places = require "features.imports.places"
local tables = require "usher.tables"
local time = require "usher.time"
local words = require "features.imports.words"

local M = {}

local TICKETS_MAX = 1000
-- A code is guessable if it has fewer bits than `all`, or fewer than `own` beyond what it shares with another code of
-- the list. A program can try codes in the shop, while a person must show each barcode at the door.
local SHOP_BITS, DOOR_BITS = { all = 50, own = 20 }, { all = 30, own = 10 }

--- Returns the codes of a list that are short, or follow one another.
---@param codes string[] The function sorts them.
---@param least? { all: integer, own: integer } The default is for codes that work in the shop.
---@return table<string, true> guessable
---@return integer count
function M.guessable(codes, least)
    least = least or SHOP_BITS
    local found, count = {}, 0
    local function bits(code, text) return #text:gsub("%W", "") * (code:find "%a" and 5 or 3.3) end
    local function judge(code, is_guessable)
        if is_guessable and not found[code] then found[code], count = true, count + 1 end
    end
    table.sort(codes)
    for i, code in ipairs(codes) do
        local before, shared = codes[i - 1], 0
        judge(code, bits(code, code) < least.all)
        if before and before ~= code then
            while code:byte(shared + 1) == before:byte(shared + 1) do shared = shared + 1 end
            local rest = code:sub(shared + 1)
            judge(code, bits(rest, rest) < least.own)
            judge(before, bits(rest, rest) < least.own)
        end
    end
    return found, count
end

--- Converts the value of a date field, or reports a problem. A day means its start, or with `is_end` its end.
---@param job ImportJob
---@param row table
---@param date? string|false
---@param zone? string The zone of a date without one, unless the import has the option `zone`.
---@param is_end? boolean
---@return integer?
function M.time(job, row, date, zone, is_end)
    if not date then return nil end
    local is_day = not date:find ":"
    local has_zone = date:find "[%a%]]$" or date:find ":.*[+-]"
    -- Noon exists in every zone. Seconds are dropped, as a spreadsheet does when it saves the file.
    local text = is_day and date .. (is_end and " 23:59" or " 12:00") or date
    local is_valid, ms = pcall(time.ms, text, not has_zone and (job.set.zone or zone) or nil)
    if is_valid then return ms - ms % 60000 + (is_day and is_end and 60000 or 0) end
    return job.problem(row, words.text("bad_time", { date = date, message = tostring(ms):gsub("^.-time%.ms: ", "") }))
end

--- Converts the value of a money field, or reports a problem.
---@param job ImportJob
---@param row table
---@param text string
---@param currency? string
---@return integer?
function M.amount(job, row, text, currency)
    local amount, message = tables.amount(text, currency)
    if not currency and (row.currency or not amount) then return job.problem(row, words.text "without_currency") end
    if row.currency and row.currency ~= currency then return job.problem(row, words.text("other_currency", row)) end
    if not amount then
        return job.problem(row, words.text("bad_amount", { message = message, text = text, currency = currency or "" }))
    end
    return amount >= 0 and amount or job.problem(row, words.text "negative")
end

--- Returns all events, as the command `events` lists them.
---@param job { call: function }
---@return table[]
function M.events(job)
    local events = {}
    repeat
        local page, has_more = assert(job.call("usher:events", { after = (events[#events] or {}).event })), false
        for _, row in ipairs(page) do events[#events + 1], has_more = row.event and row or nil, row.more end
    until not has_more
    return events
end

--- Returns a row's name, from one column or from two.
---@param row table
---@return string?
function M.name(row)
    local name = row.name or row.first_name and row.last_name and row.first_name .. " " .. row.last_name
        or row.first_name or row.last_name
    return name and (name:gsub("\u{a0}", " "):gsub("[%c ]+", " "))
end

--- Returns whether a row has another name or address than a person has. What one of them lacks does not count.
---@param person { name: string?, email: string? }
---@param row table
---@return boolean
function M.is_other_person(person, row)
    local function differ(a, b) return a and b and a ~= b and fold(a) ~= fold(b) or false end
    return differ(person.name, M.name(row)) or differ(person.email, row.email)
end

---@type table<ImportJob, table<string, table>>
local people = setmetatable({}, { __mode = "k" })

--- lua/shop/usher/imports.lua describes this function.
---@param job ImportJob
---@param row table
---@param id string
function M.identify(job, row, id)
    people[job] = people[job] or {}
    local person = people[job][id] or { line = row.line }
    if M.is_other_person(person, row) then
        job.problem(row, words.text("other_person", { line = person.line, id = id }))
    end
    people[job][id], person.name, person.email = person, person.name or M.name(row), person.email or row.email
end

local function read_buyer(job, row, sale, zone)
    if row.email == false then job.note(row, words.text "bad_email") end
    sale.name, sale.email = sale.name or M.name(row), sale.email or row.email or nil
    sale.phone = sale.phone or row.phone
    sale.booked_at = sale.booked_at or M.time(job, row, row.booked_at, zone)
    if (sale.booked_at or 0) > job.now + 86400000 then job.problem(row, words.text "future") end
end

--- Gives tickets equal shares of an amount.
---@param tickets ImportedTicket[]
---@param amount integer
function M.share(tickets, amount)
    local weights = {}
    for i = 1, #tickets do weights[i] = 1 end
    for i, price in ipairs(tickets[2] and money.divide(amount, weights) or { amount }) do tickets[i].price = price end
end

--- What the rows of a file have claimed so far.
---@class ImportSeating
---@field indexes table<string, PlaceIndex> By chart.
---@field lines table<string, integer> The line that has each seat and each barcode.
---@field owners table<string, ImportEntry> The entry that has each barcode.
---@field barcodes string[]
---@field without integer How many tickets have no barcode.
---@field entries ImportEntry[]

---@type table<ImportJob, ImportSeating>
local seatings = setmetatable({}, { __mode = "k" })

local function labels_of(job, row, event)
    local indexes, chart = seatings[job].indexes, event.chart or event.event
    local index = indexes[chart] or places.index(job.call, event.event)
    local labels, text = places.find(index, row)
    indexes[chart] = index
    if not labels then
        local key = text == "" and "no_place" or "unknown_place"
        return job.problem(row, words.text(key, { event = event.event, text = text }))
    end
    local quantity = row.quantity or #labels
    if #labels == 1 and index.is_area[labels[1]] and quantity <= TICKETS_MAX then
        for i = 2, quantity do labels[i] = labels[1] end
    end
    if quantity ~= #labels then return job.problem(row, words.text("quantity", row)) end
    return labels, index.is_area
end

--- The marks between barcodes, with those last that a barcode itself is most likely to have.
local BARCODE_PATTERNS = { "[^,;\r\n]+", "[^,;\r\n|]+", "[^%s,;|]+", "[^,;\r\n|/+&]+" }

--- Returns the barcodes in a cell. Spaces and slashes separate them only if that gives one for each ticket.
---@param cell? string
---@param count? integer The number of tickets, if it is known.
---@return string[]
function M.barcodes(cell, count)
    local listed = cell and cell:match "^%s*[%[{](.*)[%]}]%s*$" or cell and cell:match "^%s*%(([^()]*)%)%s*$"
    if listed then -- A list, as programs write it.
        cell, count = listed:gsub("[%]}]%s*[%[{]", ","):gsub("[%[%]{}\"']", ""), count ~= 1 and count or nil
        if not cell:find "%S" then return {} end
    end
    if not cell or count == 1 then return { cell } end
    local readings = {}
    for i, pattern in ipairs(BARCODE_PATTERNS) do
        local codes, is_even = {}, true
        for part in cell:gmatch(pattern) do
            codes[#codes + 1] = part:find "%S" and part:match "^%s*(.-)%s*$"
            is_even = is_even and #(codes[#codes] or "") == #(codes[1] or "")
        end
        -- Parts of unequal length, as in 2027/000123, are the fields of one barcode.
        if #codes == count and (is_even or i < #BARCODE_PATTERNS) then return codes end
        readings[i] = (is_even or not count) and codes[1] and codes
    end
    return readings[2] or { cell }
end

--- Appends the tickets of a row at one event. Returns whether there was no problem.
local function add_at_event(job, entry, row, event, tickets)
    local seating, id = seatings[job], event.event
    local labels, is_area = labels_of(job, row, event)
    if not (labels and is_area) then return false end
    local barcodes = M.barcodes(row.barcode, #labels)
    if barcodes[2] and #barcodes ~= #labels then
        return job.problem(row, words.text("barcode_count", { count = #barcodes, tickets = #labels }))
    end
    for i, label in ipairs(labels) do
        local barcode, seat_key = barcodes[#barcodes == #labels and i or 1], id .. "\1" .. label
        if seating.lines[seat_key] then
            return job.problem(row, words.text("seat_twice", { line = seating.lines[seat_key], seat = label }))
        end
        seating.lines[seat_key] = not is_area[label] and row.line or nil
        if barcode then
            local key = id .. "\2" .. barcode:upper()
            if (seating.owners[key] or entry) ~= entry then
                return job.problem(row, words.text("barcode_twice", { line = seating.lines[key] }))
            end
            seating.owners[key], seating.lines[key] = entry, row.line
            table.insert(seating.barcodes, barcode)
        end
        seating.without = seating.without + (barcode and 0 or 1)
        tickets[#tickets + 1] = { event = id, place = label, price = 0, type = row.ticket_type, barcode = barcode,
            scanned = row.scanned or nil }
    end
    return true
end

--- lua/shop/usher/imports.lua describes this function. It returns the row's tickets, or nothing after a problem.
---@param job ImportJob
---@param entry ImportEntry
---@param row table
---@param events table[]
---@return ImportedTicket[]?
function M.add_tickets(job, entry, row, events)
    seatings[job] = seatings[job] or { indexes = {}, lines = {}, owners = {}, barcodes = {}, without = 0, entries = {} }
    local tickets, text = {}, row.price or row.unit_price
    for _, event in ipairs(events) do
        if not add_at_event(job, entry, row, event, tickets) then return nil end
    end
    if text then
        M.share(tickets, (M.amount(job, row, text, events[1].currency) or 0) * (row.price and 1 or #tickets // #events))
    elseif not row.order_total then
        job.problem(row, words.text "no_price")
    end
    if not entry.value then table.insert(seatings[job].entries, entry) end
    local sale = entry.value or { tickets = {}, reference = row.order or row.reference }
    entry.value, entry.currency = sale, events[1].currency
    read_buyer(job, row, sale, events[1].time_zone)
    table.move(tickets, 1, #tickets, #sale.tickets + 1, sale.tickets)
    return tickets
end

--- lua/shop/usher/imports.lua describes this function. It adds to the member `voids` of `entries`.
---@param entries table
---@param row table
---@param events table[]
function M.add_voids(entries, row, events)
    if row.status ~= "ended" then return end
    local barcodes = M.barcodes(row.barcode)
    barcodes[#barcodes + 1] = barcodes[2] and row.barcode -- The marks may be a part of one barcode.
    for _, barcode in ipairs(barcodes) do
        entries.voids = entries.voids or {}
        for _, event in ipairs(events) do table.insert(entries.voids, { key = event.event, barcode = barcode }) end
    end
end

--- Puts tickets into an order that does not depend on the order of the file's rows.
---@param tickets ImportedTicket[]
function M.sort(tickets)
    local keys = {}
    for _, ticket in ipairs(tickets[2] and tickets or {}) do
        keys[ticket] = ("%s\1%3d%s\1%s\1%s\1%d"):format(ticket.event, #ticket.place, ticket.place, ticket.type or "",
            ticket.barcode or "", ticket.price)
    end
    table.sort(tickets, function(a, b) return keys[a] < keys[b] end)
end

--- Adds up the entries that have got tickets, and warns of missing and guessable barcodes.
---@param job ImportJob
function M.finish(job)
    local seating = seatings[job]
    seatings[job], people[job] = nil, nil
    if not seating then return end
    for _, entry in ipairs(seating.entries) do
        M.sort(entry.value.tickets)
        entry.count, entry.amount = #entry.value.tickets, 0
        for _, ticket in ipairs(entry.value.tickets) do entry.amount = entry.amount + ticket.price end
    end
    local count = select(2, M.guessable(seating.barcodes, DOOR_BITS))
    if count > 0 then job.note(nil, words.text("guessable_barcodes", { count = count })) end
    if seating.without > 0 then job.note(nil, words.text("no_barcodes", { count = seating.without })) end
end

return M
