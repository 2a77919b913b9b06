--- Replaces tickets of an order by ones with other seats or types, for staff.
local admissions = require "engine.admissions"
local changes = require "features.bills.staff_changes"
local ticket_answers = require "engine.ticket_answers"
local deny = require("engine.policy").deny
local helpers = require "engine.order_helpers"
local named_tickets = require "engine.named_tickets"
local order_features = require "engine.order_features"
local ticket_origins = require "features.bills.ticket_origins"

local M = {}

--- Identifies the tickets that tx:move treats as the same.
local function key_of(place) return ("%s:%s=%s"):format(place.event.id, place.label, place.type or "") end

local function copy_of(place, count, kind)
    return { seat = place.seat, area = place.area, event = place.event, label = place.label, count = count,
        type = kind, data = place.data }
end

--- Returns one table for each ticket in `places`.
local function tickets_of(places)
    local tickets = {}
    for _, place in ipairs(places) do
        for _ = 1, place.count do tickets[#tickets + 1] = copy_of(place, 1, place.type) end
    end
    return tickets
end

--- Returns tickets in the form that tx:move accepts, with one entry for each area and type.
local function places_of(tickets)
    local places, by_key = {}, {}
    for _, ticket in ipairs(tickets) do
        local same = ticket.area and by_key[key_of(ticket)]
        if same then
            same.count = same.count + 1
        else
            places[#places + 1] = { seat = ticket.seat, area = ticket.area, event = ticket.event, count = 1,
                type = ticket.type, data = ticket.data }
            by_key[key_of(ticket)] = places[#places]
        end
    end
    return places
end

--- A planned change. The tickets of `old`, `from` and `to` have the member `position`, which is that of the ticket or
--- of its predecessor in the order.
---@class TicketChange
---@field order Order
---@field positions table<string, integer> For named_tickets.position.
---@field has_names? boolean Whether the request has named a ticket.
---@field old table[] All tickets of the order.
---@field from table[] The tickets that are replaced.
---@field to table[] Their replacements.

---@param order Order
---@return TicketChange
function M.begin(order)
    helpers.need_live(order)
    local old = tickets_of(order.seats)
    for position, ticket in ipairs(old) do ticket.position = position end
    return { order = order, positions = {}, old = old, from = {}, to = {} }
end

local function add_replacement(change, ticket, target, kind)
    local new = copy_of(target, 1, kind)
    new.data, new.position, ticket.leaves = new.data or ticket.data, ticket.position, true
    table.insert(change.from, ticket)
    table.insert(change.to, new)
end

--- Like `replace`, for a place that names a ticket. Call it first, so that no count takes that ticket.
---@param change TicketChange
---@param place { ticket?: string|integer }
---@param replace fun(ticket: table): table, string?
function M.replace_named(change, place, replace)
    local ticket = change.old[named_tickets.position(change.order, place, change.positions)]
        or deny { code = "NOTFOUND", message = "the order has no such valid ticket" }
    if ticket.leaves then deny { code = "BADARG", message = "a ticket is given twice" } end
    change.has_names = true
    add_replacement(change, ticket, replace(ticket))
end

--- Adds a replacement to the plan. Of equal standing tickets, the last ones leave, as in tx:move.
---@param change TicketChange
---@param place Place The order's seat or standing tickets.
---@param accepts fun(ticket: table): boolean Selects the tickets by their type.
---@param replace fun(ticket: table): Place, string? Returns the new seat or area, and the new type.
function M.replace(change, place, accepts, replace)
    local left = place.count
    for position = #change.old, 1, -1 do
        local ticket = change.old[position]
        if left > 0 and not ticket.leaves and ticket.event == place.event and ticket.label == place.label
            and accepts(ticket) then
            add_replacement(change, ticket, replace(ticket))
            left = left - 1
        end
    end
    if left > 0 then
        deny { code = "NOTFOUND", message = "the order has no such ticket for SEAT, or not that many",
            seat = place.label, hint = "its seats are: " .. helpers.words(change.old) }
    end
end

local function tickets_after(change)
    local tickets = {}
    for _, ticket in ipairs(change.old) do
        if not ticket.leaves then tickets[#tickets + 1] = ticket end
    end
    return table.move(change.to, 1, #change.to, #tickets + 1, tickets)
end

--- Returns the tickets that tx:move regards as new, in its sequence, each as `{ key, position }`. If one ticket takes
--- the seat and type that another gives up, tx:move sees no change there, and the other ticket's replacement gets the
--- position of the first.
local function new_tickets(change)
    local vacated, heir_of, added = {}, {}, {}
    for _, ticket in ipairs(change.from) do
        vacated[key_of(ticket)] = vacated[key_of(ticket)] or {}
        table.insert(vacated[key_of(ticket)], ticket.position)
    end
    for _, ticket in ipairs(change.to) do
        local key = key_of(ticket)
        local taken = table.remove(vacated[key] or {})
        if taken then
            heir_of[taken] = ticket.position
        else
            added[key] = added[key] or {}
            table.insert(added[key], ticket.position)
        end
    end
    local list = {}
    for _, ticket in ipairs(tickets_after(change)) do
        local key = key_of(ticket)
        for _, position in ipairs(added[key] or {}) do
            while heir_of[position] do position = heir_of[position] end
            list[#list + 1] = { key = key, position = position }
        end
        added[key] = nil
    end
    return list
end

--- Returns the tickets after the change, in the sequence that the order will have.
local function in_sequence(change)
    local groups, by_key, tickets = {}, {}, {}
    for _, ticket in ipairs(tickets_after(change)) do
        local key = key_of(ticket)
        if not by_key[key] then
            by_key[key] = {}
            groups[#groups + 1] = by_key[key]
        end
        table.insert(by_key[key], ticket)
    end
    for _, group in ipairs(groups) do table.move(group, 1, #group, #tickets + 1, tickets) end
    return tickets
end

--- Calls tx:move with `options`. Check-ins and answers follow their tickets.
local function move(tx, order, change, options)
    local tickets, from, to = in_sequence(change), {}, {}
    local seats, check_ins, answers = order.seats, admissions.read(tx, order), ticket_answers.read(order)
    if options.origins then
        tx:move(order, places_of(tickets), options)
    elseif change.has_names then
        for _, ticket in ipairs(tickets) do
            local old = change.old[ticket.position]
            if old.leaves then
                from[#from + 1], to[#to + 1] = { seat = old.seat, area = old.area, ticket = old.position }, ticket
            end
        end
        named_tickets.follow(tx, order, from, to, function() tx:move(order, places_of(tickets), options) end)
    else
        tx:move(order, places_of(tickets), options)
        if answers then ticket_answers.follow(tx, order, answers, change.from, change.to) end
    end
    admissions.follow(tx, order, check_ins, seats, change.from, change.to)
end

--- Makes the planned change.
---@param tx Tx
---@param order Order
---@param change TicketChange
---@param reprice? boolean Whether the policy and the plugins price the new tickets. Otherwise these keep their terms.
function M.apply(tx, order, change, reprice)
    local added, origins, options = new_tickets(change), {}, {}
    for position, ticket in ipairs(in_sequence(change)) do origins[position] = ticket.position end
    if change.to[2] and ticket_origins.are_needed(tx, order) then
        added, options.origins = {}, origins
        for _, ticket in ipairs(in_sequence(change)) do
            added[#added + 1] = key_of(ticket) ~= key_of(change.old[ticket.position]) and ticket or nil
        end
    end
    if #added == 0 then deny { code = "CONFLICT", message = "the order already has these tickets" } end
    if not reprice then
        local terms, tickets = tx:terms(order), {}
        for i, ticket in ipairs(added) do tickets[i] = terms.tickets[ticket.position] end
        terms.tickets, options.terms = tickets, terms
    end
    local kept = order_features.keep_terms(tx, order, in_sequence(change), not reprice)
    options.correction = reprice and (kept and kept.prices or true)
    local _ <close> = reprice and ticket_origins.begin_correction(tx, order, origins, kept and kept.categories)
    move(tx, order, change, options)
    if kept then kept.finish() end
end

--- Makes the planned change at new prices, and returns the details for the audit trail.
---@param tx Tx
---@param order Order
---@param change TicketChange
---@return table
function M.correct(tx, order, change)
    local price = order.price
    M.apply(tx, order, change, true)
    return { tickets = { from = M.words(change.from), to = M.words(change.to) }, amount = order.price - price }
end

--- Makes the planned change, and takes back what a hook charges for it.
---@param tx Tx
---@param order Order
---@param change TicketChange
function M.apply_free(tx, order, change)
    local price = order.price
    M.apply(tx, order, change)
    if order.price > price then
        tx:add_line(order, { text = "Free move", amount = price - order.price, source = changes.source(tx) })
    end
end

--- Describes tickets for the audit trail, such as "1:A1=child 1:A2".
---@param tickets table[]
---@return string
function M.words(tickets)
    local words = {}
    for i, ticket in ipairs(tickets) do words[i] = key_of(ticket):gsub("=$", "") end
    return table.concat(words, " ")
end

return M
