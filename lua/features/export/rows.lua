--- Turns the contents of a backup into the rows of an export, and leaves out what is secret or personal. The trailing
--- arguments of each visitor function are the remaining columns of its table in schema.lua.
local features = require "features.export.features"
local json = require("base.host").json
local native = require "console.native"
local stored_data = require "engine.stored_data"

local M = {}

--- Exports the keys whose declaration has `export = "own"`. Returns a function that gets each of them in order, without
--- its prefix, and its value as JSON. `aliases` replaces the order IDs that must not be exported.
---@alias KeyExporter fun(insert: table<string, TableWriter>, aliases: table, fields: FieldChooser): function

---@type DetailReader
local NO_DETAILS = { add_event = function() end, of = function() end }

local NOWHERE = { run = function() end }

--- The part of the state that the file of a season has.
---@class ExportSelection
---@field orders table<string, true> Their IDs will admit nobody any more.
---@field events table<string, true>
---@field entries table<integer, true>
---@field period JournalPeriod

---@class ExportOptions
---@field fields FieldChooser
---@field with_contacts? boolean
---@field only? ExportSelection
---@field progress ProgressLine

local function as_text(value) return type(value) == "string" and value or nil end

--- Adds the scans of `count` tickets from position `first` to what `admit` has recorded for their seat or area, as
--- the door counts them. Returns the number of people, and the latest check-in.
local function admitted(check_in, scans, first, count)
    local scanned, latest = 0, nil
    for position = first, scans and first + count - 1 or 0 do
        local scan = scans[position]
        if scan then scanned, latest = scanned + 1, latest and latest.at > scan.at and latest or scan end
    end
    local others = math.min(check_in and check_in.count or 0, count - scanned)
    return scanned + others, others > 0 and (not latest or check_in.at > latest.at) and check_in or latest
end

local function visit_orders(visit, insert, aliases, options, details)
    local booked, position = nil, 1 -- The current order's ID if it is booked, and the position of its next ticket.
    local buyers, buyer_count, order, check_ins, scans = {}, 0, nil, nil, nil
    local chosen = options.only and options.only.orders
    local wants_tickets = insert.tickets ~= NOWHERE or insert.check_ins ~= NOWHERE
    function visit.order(id, customer, name, email, phone, language, status, ...)
        local person = email and email:lower() or customer
        if not buyers[person] then buyers[person], buyer_count = buyer_count + 1, buyer_count + 1 end
        if chosen and not chosen[id] then return false end
        order, check_ins, scans, booked, position = aliases[id] or id, nil, nil, status == "booked" and id or nil, 1
        insert.orders:run(order, buyers[person], status, ...)
        if options.with_contacts then insert.contacts:run(order, customer, name, email, phone, language) end
        return wants_tickets
    end
    function visit.check_in(place, at, count, door)
        check_ins = check_ins or {}
        check_ins[place] = { at = at, count = count or 1, door = door }
    end
    function visit.scanned(ticket, at, door)
        scans = scans or {}
        scans[ticket] = { at = at, door = door }
    end
    function visit.ticket(_, event, seat, category, kind, standing, count, price)
        insert.tickets:run(order, event, seat, category, kind, standing, count, price,
            details.of(booked, event, position))
        position = position + count
        if not (check_ins or scans) then return end
        -- As at the door, only the check-ins of the order's current tickets count.
        local found = check_ins and check_ins[(standing == 1 and "%s:%s=%s" or "%s:%s"):format(event, seat, kind or "")]
        local people, latest = admitted(found, scans, position - count, count)
        if latest then insert.check_ins:run(order, event, seat, kind, people, latest.at, latest.door) end
    end
end

--- Returns the prefixes of the exported keys.
local function visit_keys(visit, insert, aliases, fields)
    local exporters, prefixes = {}, {}
    for i, data in ipairs(stored_data.with "export") do
        exporters[data] = stored_data.own(data, "export")[data.name](insert, aliases, fields)
        prefixes[i] = data.prefix or data.key
    end
    function visit.value(key, value)
        local data, rest = stored_data.find(key)
        if exporters[data] then exporters[data](rest, value) end
    end
    return table.unpack(prefixes)
end

--- Returns the replacements for the order IDs that are valid at the door, as those of old bookings are. The scan fills
--- that table.
local function visit_secret_ids(visit, only)
    local aliases, count = {}, 0
    function visit.secret_id(id)
        if only and only.orders[id] then return end
        count = count + 1
        aliases[id], visit.aliases = "#" .. count, aliases
    end
    return aliases
end

--- Returns a writer of `records` that leaves out those of other orders and events.
local function selecting(records, only)
    return { run = function(_, plugin, kind, id, data, order, event)
        if only.orders[order] or only.events[event] then records:run(plugin, kind, id, data, order, event) end
    end }
end

---@param backup LoadedBackup
---@param writers table<string, TableWriter> A table without a writer is skipped.
---@param options ExportOptions
---@return integer last_entry
function M.copy(backup, writers, options)
    local insert, only = setmetatable({}, { __index = function() return NOWHERE end }), options.only
    for name, writer in pairs(writers) do insert[name] = writer end
    if only then insert.records = selecting(insert.records, only) end
    ---@type StateVisitor
    local visit = { ledger = writers.ledger, ticket_sales = writers.ticket_sales, lines = writers.lines,
        taxes = writers.taxes, journal = writers.journal, entries = only and only.entries,
        period = only and only.period, plain_ticket = writers.tickets }
    local aliases = visit_secret_ids(visit, only)
    local details = writers.tickets and features.first("ticket_reader", backup) or NO_DETAILS
    function visit.progress(done, total)
        options.progress.total = total
        options.progress:update(done)
    end
    function visit.state(...) insert.export:run(native.version, ...) end
    function visit.event(id, attributes, ...)
        local given = writers.events and attributes and json.decode(attributes) or {}
        if details.add_event(id) then visit.plain_ticket = nil end
        insert.events:run(id, as_text(given.title), as_text(given.production), ...)
    end
    if writers.orders or writers.contacts or writers.tickets or writers.check_ins then
        visit_orders(visit, insert, aliases, options, details)
    end
    return backup:scan(visit, visit_keys(visit, insert, aliases, options.fields))
end

return M
