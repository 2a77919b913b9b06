--- The lists of tickets that devices take offline.
---
--- Strict mode rests on one rule: the transaction that lists a ticket for its gate's device also binds the ticket to
--- that gate, and while the gate has a device, nobody else checks a bound ticket in. The binding is by code, so it
--- survives moves and splits. The order is bound too, for the codes that replace its present ones.
local admissions = require "engine.admissions"
local budget = require "engine.budget"
local deny = require("engine.policy").deny
local doors = require "features.tickets.doors"
local grants = require "engine.plugin_grants"
local invoicing = require "engine.invoicing"
local old_codes = require "features.tickets.old_codes"
local old_seats = require "features.tickets.old_seats"
local scans = require "features.tickets.scans"
local sealed_codes = require "features.tickets.sealed_codes"
local seat_name = require "features.charts.seat_name"

local M = {}

local PAGE_SIZE = 500 -- Orders and tickets together.
local PURPOSE = "usher:door-list:"

--- A ticket as it was when it was first listed, under the key "ticket:HASH".
---@class ListedRecord
---@field sealed string The encrypted code.
---@field order string
---@field seat string
---@field position integer
---@field size integer The number of the order's tickets.
---@field gate? string
---@field round? integer
---@field device? string The device that last checked it in.

local function ticket_key(plan, hash) return doors.key(plan.event, "ticket:" .. hash) end
local function order_key(plan, order) return doors.key(plan.event, "order:" .. order.id) end
local function bound_gate(plan, record) return record and record.round == plan.round and record.gate or nil end

--- Returns the record and the code of a ticket that was listed.
---@param plan DoorPlan
---@param hash string
---@return ListedRecord? record
---@return string? code
function M.find(tx, plan, hash)
    local record = tx:get(ticket_key(plan, hash))
    return record, record and sealed_codes.open(tx, PURPOSE .. hash, record.sealed)
end

---@param plan DoorPlan
---@param hash string
---@param record ListedRecord
function M.save(tx, plan, hash, record) tx:set(ticket_key(plan, hash), record) end

-- Returns the order's tickets for the event, or only the one at the position `only`.
local function tickets_of(tx, plan, order, only)
    local out, places = {}, scans.places(order)
    for position, ticket in ipairs(order.tickets) do
        if ticket.event == plan.event and position == (only or position) then
            local code = ticket.code:gsub("-", "")
            local hash = doors.hash(code)
            out[#out + 1] = { code = code, hash = hash, position = position, size = #places, place = places[position],
                record = tx:get(ticket_key(plan, hash)) }
        end
    end
    return out
end

---@return ListedRecord
local function record_of(tx, order, ticket)
    return ticket.record or { sealed = sealed_codes.seal(tx, PURPOSE .. ticket.hash, ticket.code), order = order.id,
        seat = ticket.place.label, position = ticket.position, size = ticket.size }
end

--- Returns the code that a plugin lets stand for an order's tickets, or nil. A plugin that fails has none, because
--- the door must still get the tickets.
local function card_of(tx, order)
    for _, f in ipairs(grants.functions.card) do
        local ok, code = pcall(f, tx, order)
        if ok and code then return code end
    end
end

--- A device has no seating chart, and the label of a seat at a table does not say what it means.
local function name_at_table(seat)
    if not (seat and seat.table) then return nil end
    ---@class NameAtTable: SeatName
    local name = seat_name(seat)
    name.seat = seat.label
    return name
end

local function list_tickets(tx, plan, order, door)
    local entry, tickets = { key = doors.hash(order.id), tickets = json.list {} }, tickets_of(tx, plan, order)
    if #tickets == 0 then return entry end
    if order.balance > 0 and not invoicing.is_on_account(tx, order) then
        entry.balance, entry.currency = order.balance, order.currency
    end
    local order_gate = plan.strict and bound_gate(plan, tx:get(order_key(plan, order))) or nil
    if plan.strict and not order_gate then
        order_gate = bound_gate(plan, tickets[1].record) or doors.choose_gate(plan, order, tickets[1].place)
        if order_gate == door then tx:set(order_key(plan, order), { gate = door, round = plan.round }) end
    end
    local uses = scans.entries(tx, order, admissions.read(tx, order))
    for i, ticket in ipairs(tickets) do
        local bound, use = bound_gate(plan, ticket.record), uses[ticket.position]
        local is_recorded = bound or not plan.strict and ticket.record
        if door and not is_recorded and door == (order_gate or door) then
            local record = record_of(tx, order, ticket)
            record.gate, record.round = order_gate, plan.round
            M.save(tx, plan, ticket.hash, record)
        end
        entry.tickets[i] = { hash = ticket.hash, seat = ticket.place.label, type = ticket.place.type,
            old_seat = old_seats.of_place(tx, order, ticket.place), at_table = name_at_table(ticket.place.seat),
            gate = bound or order_gate, pending = not door and not is_recorded or nil,
            at = use and use.at, door = use and use.door, by_name = use and not use.scanned or nil,
            old = old_codes.of_ticket(tx, plan.event, ticket.hash) }
    end
    return entry
end

--- Returns an order's DoorOrder.
---@param plan DoorPlan
---@param order Order
---@param door? string The door whose device takes the tickets offline. Without it, nothing is written.
---@return table
function M.entry(tx, plan, order, door)
    local entry = list_tickets(tx, plan, order, door)
    local card = entry.tickets[1] and card_of(tx, order)
    -- A device reads every code as it reads a ticket's.
    entry.card = card and doors.hash((card:upper():gsub("[- OIL]", { ["-"] = "", [" "] = "", O = 0, I = 1, L = 1 })))
    return entry
end

--- Returns the gates of an order's tickets for events in strict mode, by position.
---@param order Order
---@return table<integer, string>
function M.gates(tx, order)
    local gates, seen = {}, {}
    if order.status ~= "booked" then return gates end -- The events of an ended order may have been removed.
    for _, place in ipairs(order.seats) do
        local event = place.event
        local plan = event and not seen[event] and tx:get(doors.key(event.id, ""))
        if plan and plan.strict then
            local listed = list_tickets(tx, plan, order).tickets
            for i, ticket in ipairs(tickets_of(tx, plan, order)) do gates[ticket.position] = listed[i].gate end
        end
        if event then seen[event] = true end
    end
    return gates
end

--- Puts an order into the devices' next lists after a change that leaves `changed_at` alone, such as a check-in.
---@param order Order
function M.touch(tx, order)
    local events = {}
    for _, place in ipairs(order.seats) do events[place.event.id] = true end
    for event in pairs(events) do
        if doors.load(tx, event).saved_at then
            tx:set(doors.key(event, ("touched:%015d%s"):format(tx.now, order.id)), order.id)
        end
    end
end

-- Each source calls `add` with orders and their cursors until that returns true, which it does within PAGE_SIZE calls.
-- It may pass a finished entry instead of an order.
local function changed_orders(tx, req, after, add)
    local status = not req.since and "booked" or nil
    for order in tx:each_order { event = req.event, status = status, since = req.since, after = after } do
        if add(order, order.id) then return end
    end
end

local FULL_SOURCES = {
    changed_orders,
    function(tx, req, after, add) -- A device refuses a card without tickets as void.
        old_codes.each(tx, req.event.id, after, PAGE_SIZE, function(hash, cursor)
            return add(nil, cursor, hash and { key = hash, card = hash, tickets = json.list {} })
        end)
    end,
}

local CHANGE_SOURCES = {
    changed_orders,
    function(tx, req, after, add)
        local prefix = doors.key(req.event.id, "touched:")
        for _, key in ipairs(tx:keys(prefix, prefix .. (after or ("%015d"):format(req.since)), PAGE_SIZE)) do
            if add(tx:order(tx:get(key)), key:sub(#prefix + 1)) then return end
        end
    end,
    function(tx, req, after, add) -- Payments change the balance.
        for _, entry in ipairs((tx:ledger_page { from = req.since, after = tonumber(after), limit = PAGE_SIZE })) do
            local order, is_here = tx:order(entry.order), false
            -- An order that has ended is among the changed ones, and its events may have been removed.
            local places = order and (order.status == "booked" or order.status == "held") and order.seats or {}
            for _, place in ipairs(places) do is_here = is_here or place.event == req.event end
            if add(is_here and order, entry.entry) then return end
        end
    end,
}

--- Returns a page of the orders that have changed since `req.since`, and the cursor of the next page, if any.
---@param plan DoorPlan
---@param req { event: Event, door: string, since?: integer, after?: string }
---@return table[] entries
---@return string? after
function M.page(tx, plan, req)
    local first, after = (req.after or "1:"):match "^([123]):(.*)"
    if not first then deny { code = "BADARG", message = "--after must be the `after` of the previous page" } end
    local entries, seen, size, next_page = json.list {}, {}, 0, nil
    local sources = req.since and CHANGE_SOURCES or FULL_SOURCES
    for source = tonumber(first) or 1, #sources do
        sources[source](tx, req, after ~= "" and after or nil, function(order, cursor, entry)
            if entry then entries[#entries + 1] = entry end
            if order and not seen[order.id] then
                entries[#entries + 1], seen[order.id] = M.entry(tx, plan, order, req.door), true
                size = size + #entries[#entries].tickets
            end
            size = size + 1
            if size >= PAGE_SIZE or budget.is_spent(tx, "step") then next_page = source .. ":" .. cursor end
            return next_page ~= nil
        end)
        if next_page then break end
        after = ""
    end
    return entries, next_page
end

--- Notes which device makes an online check-in. Rejects the request if another device may admit a ticket offline.
---@param check_in CheckIn
---@param secret? string The device's secret.
function M.claim(tx, check_in, secret)
    local plan, order = doors.load(tx, check_in.event.id), check_in.order
    if not plan.saved_at then return end
    local device, wanted = secret and doors.hash(secret), {}
    local order_gate = bound_gate(plan, tx:get(order_key(plan, order)))
    for _, place in ipairs(check_in.places) do wanted[admissions.key(place)] = true end
    for _, ticket in ipairs(tickets_of(tx, plan, order, check_in.ticket)) do
        if wanted[admissions.key(ticket.place)] then
            local gate = doors.find(plan, bound_gate(plan, ticket.record) or order_gate)
            if gate and gate.device and gate.device ~= device then
                deny { code = "CONFLICT", seat = ticket.place.label,
                    reason = "wrong_gate", values = { gate = gate.name },
                    message = ("SEAT is admitted only by the device at the gate '%s'"):format(gate.name),
                    hint = "send the holder there" }
            end
            local record = record_of(tx, order, ticket)
            record.device = device
            M.save(tx, plan, ticket.hash, record)
        end
    end
end

return M
