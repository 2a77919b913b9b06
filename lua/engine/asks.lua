--- Completes the `ask` that the C engine builds for rules and price functions, and restricts it to one event.
local any_next = require("base.codecs").any_next
local answers = require "engine.answers"
local did_you_mean = require "base.did_you_mean"
local stages = require "engine.stages"

local M = {}

--- The request that a rule or a price function evaluates. An `Ask` describes the order as it will be if the request is
--- allowed.
---@class Ask
---@field verb "take"|"confirm"|"reseat"|"extend"|"wait"|"split"|"give"|"join"|"scan"|"reenter"|"keep" The kind of
--- request. `keep` is the check of a booking at the end of a request, for a rule with `on = "always"`.
--- `take` creates an order, and `reseat` is a move or a swap. `wait` joins the waiting list, and `join` enters the
--- waiting room; they have no seats. For `scan` and `reenter`, `seats` has only the tickets that are checked in.
---@field command string The name of the command that made the request.
---@field event Event The event being evaluated. Rules run once for each event that the request affects. In a
--- price function, it is the ticket's event.
---@field seats Place[] All seats and standing tickets that the order will have at this event. In a `charges` function,
--- they can be at several events, so take the event from that function's third parameter.
---@field size integer The number of tickets in `seats`. For `wait`, the number that the customer waits for.
---@field all Place[] All seats and standing tickets that the order will have, at all events.
---@field gains Place[] The entries of `seats` that are new. For `take`, that is all of them. If a move changes a
--- ticket's type or data on the same seat, a rule that allows it runs again, with that ticket in `gains` and `leaves`.
---@field leaves Place[] The seats and standing tickets at this event that a move or a swap gives up.
---@field order? Order The existing order that the request changes.
---@field customer string The customer who will own the order. For `give`, `order.customer` is the previous owner.
---@field user User The user who sent the request. Waiting list requests and waiting list offers have an anonymous
--- user, who has no roles and is not marked as a guest.
---@field codes table<string, true> The codes given with `--code`, either now or when the order was created.
---@field answers table<string, any> The answers to the order's questions, with the defaults for those not answered.
---@field metadata? string The request's metadata, as JSON text.
---@field after "held"|"booked" The status that the seats will have.
---@field expires_at? integer For a new or extended hold, the time when it will expire.
---@field count? integer The party's size, while `tx:best` is calling a rule's `seat` function.
---@field exchange? boolean True for a swap. A swap is evaluated after it has been applied.
---@field waiting? integer For a request or an offer of the waiting list, the time when the customer joined it.
---@field price? integer In a `charges` function, the total price of the tickets.
---@field door? string For a check-in, the name of the entrance.
---@field ticket? integer For a scanned code, the ticket's position in `order.tickets`.
---@field entered? { at: integer, door?: string } For a used ticket, its last check-in.
local Ask = {}

local TURN = {} -- The key under which a result of M.for_ticket names its ticket.

local function answers_by_place(tx, ask)
    local turn = rawget(ask, TURN)
    if not turn then return answers.by_place(tx, ask) end
    local by_place = {}
    for key, list in any_next, turn.ask.answers_by_place do by_place[key] = list end
    local list, skipped = by_place[turn.key], turn.skipped
    if list and list[skipped + 1] then
        local rotated = table.move(list, skipped + 1, #list, 1, {})
        by_place[turn.key] = table.move(list, 1, skipped, #rotated + 1, rotated)
    end
    turn.was_read = true
    return by_place
end

-- Fields of the booking request (`ask`) that few rules read. Each is computed on first access.
local LAZY = {
    user = function(tx) return tx.user end,
    codes = function(tx, ask)
        -- The codes are those of the request, plus those stored in a held or booked order. The codes stored in an
        -- expired order are ignored, because confirming that order is a new sale.
        local status = ask.order and ask.order.status
        return tx:codes((status == "held" or status == "booked") and ask.order or nil)
    end,
    answers = answers.of_order,
    answers_by_place = answers_by_place,
    seats = function() return {} end,
    gains = function() return {} end,
    leaves = function() return {} end,
    all = function(_, ask) return ask.seats end,
}
-- The fields of a booking request that may be nil. Reading any other missing field raises an error, so that a
-- misspelled name is detected.
local OPTIONAL = { order = true, metadata = true, expires_at = true, count = true, exchange = true, waiting = true,
    event = true, size = true, events = true, plan = true, price = true, given_answers = true,
    door = true, ticket = true, entered = true }
local ALWAYS = { verb = true, command = true, customer = true, after = true }

--- Raises the error for a rule that reads an unknown field of its request, and suggests a similar name. Error level 3
--- skips this function and the request's __index, so that the error points to the rule's line.
local function raise_unknown_field(key)
    local names = {}
    for _, set in ipairs { LAZY, Ask, OPTIONAL, ALWAYS } do
        for name in next, set do names[name] = true end
    end
    local name = type(key) == "string" and did_you_mean.nearest(key, names)
    error(("ask has no field '%s'%s"):format(tostring(key),
        name and ("; did you mean '%s'?"):format(name) or ""), 3)
end

local current_tx -- The transaction object, of which each VM has only one.

local ask_meta = { __index = function(ask, key)
    local make = LAZY[key]
    if not make then
        local method = Ask[key]
        if method == nil and not OPTIONAL[key] then raise_unknown_field(key) end
        return method
    end
    local value = make(current_tx, ask)
    rawset(ask, key, value)
    return value
end }

-- Returns a map from each seat that the booking request `ask` affects to its status after the request. The map is built
-- on first use and cached in `ask.plan`.
local function planned_statuses(ask)
    local plan = rawget(ask, "plan")
    if plan then return plan end
    plan = {}
    -- The seats that the order gives up (`ask.leaves`) become free. The exception is a swap (`ask.exchange`), in which
    -- they go to the other order.
    for _, place in ipairs(ask.exchange and {} or ask.leaves) do
        if place.seat then plan[place.seat] = "free" end
    end
    local new_status = ask.verb == "confirm" and "booked" or ask.after
    for _, place in ipairs(ask.seats) do
        if place.seat then plan[place.seat] = new_status end
    end
    rawset(ask, "plan", plan)
    return plan
end

--- Returns the status that a seat will have if the request is allowed.
---@param seat Seat|Place The seat.
---@return "free"|"held"|"booked"|"blocked" status The seat's status after the request.
function Ask:status(seat)
    -- `seat.seat` is the Seat object, whether the argument is a Place or already a Seat.
    return planned_statuses(self)[seat.seat] or seat.status
end

---@class (partial) Ask
---@field answers_by_place table<string, table[]>
---@field events? Event[] All events that the request affects.
---@field given_answers? string

--- Returns the buyer's answers to the event's questions, once per ticket of `place`. A seat has one ticket, and a
--- standing area can have several. Unanswered questions have their defaults.
---@param place Place One of the request's seats or standing areas.
---@return table[] answers One table for a seat, and one for each ticket of a standing area.
function Ask:ticket_answers(place)
    return self:as_sold().answers_by_place[answers.key_of(stages.sold[place] or place)] or { {} }
end

--- Returns the request with the ticket types that it names. In a rule's own `ask`, a type that a price list offers
--- `instead_of` another, such as an early-bird ticket for a child, has that other type. `ask.order` never does.
---@return Ask ask The same request, if it has no such ticket.
function Ask:as_sold() return stages.as_sold(self) end

--- Returns the seats and standing areas in `places` that belong to `event`, and their total number of tickets.
local function at_event(places, event)
    local out, size = {}, 0
    for _, place in ipairs(places) do
        if place.event == event then
            out[#out + 1] = place
            size = size + place.count
        end
    end
    return out, size
end

--- Completes the request table `ask` that C has built. It sets the field `after`, the status that the seats will have,
--- and adds the methods and the lazily computed fields.
function M.complete(tx, ask)
    current_tx = tx
    if not ask.after then
        local is_booked = ask.order and ask.order.status == "booked"
        ask.after = is_booked and "booked" or "held"
    end
    return setmetatable(ask, ask_meta)
end

--- Returns a copy of the booking request `ask` that is restricted to one of its events.
function M.for_event(ask, event)
    local copy = {}
    for key, value in any_next, ask do copy[key] = value end
    copy.event = event
    copy.plan = nil -- Clear the cached seat statuses.
    copy.all = ask.seats -- The seats and standing tickets at all of the request's events.
    copy.seats, copy.size = at_event(ask.seats, event)
    copy.gains = at_event(ask.gains, event)
    copy.leaves = at_event(ask.leaves, event)
    return setmetatable(copy, ask_meta)
end

--- Copies a table and the plain tables in it. Objects, such as places and events, keep their identity.
local function copy_data(data, copies)
    local copy = {}
    copies[data] = copy
    for key, value in any_next, data do
        local is_plain = type(value) == "table" and not getmetatable(value)
        copy[key] = copies[value] or is_plain and copy_data(value, copies) or value
    end
    return copy
end

--- Returns a copy of a request, whose data a rule can change without affecting the original.
---@param ask Ask
---@return Ask
function M.copy(ask) return setmetatable(copy_data(ask, {}), ask_meta) end

--- Returns whether a request has places at several events. One whose seats are all at `ask.event` may still give up
--- seats at another.
function M.spans_events(ask)
    if rawget(ask, "events") then return true end
    local leaves = rawget(ask, "leaves")
    for i = 1, leaves and #leaves or 0 do
        if leaves[i].event ~= ask.event then return true end
    end
    return false
end

local priced_ask, restricted_ask -- The last argument and result below, because an event's tickets are priced in a row.

--- Returns the request as a price function sees it: restricted to the event of `place`, as for a rule.
function M.for_place(ask, place)
    if not M.spans_events(ask) then return ask end
    if ask ~= priced_ask or place.event ~= restricted_ask.event then
        priced_ask, restricted_ask = ask, M.for_event(ask, place.event)
    end
    return restricted_ask
end

--- Returns the request with which one standing ticket is priced. In it, that ticket's answers are the first of its
--- place. The second result learns whether they are read, and is nil if no ticket has answers.
---@param place Place
---@param skipped integer How many tickets of this area and type precede the ticket.
---@return Ask
---@return { was_read?: boolean }?
function M.for_ticket(ask, place, skipped)
    local is_alone = skipped == 0 and place.count == 1
    if is_alone or not (ask.given_answers or ask.order and ask.order.ticket_answers) then return ask end
    local copy = {}
    for key, value in any_next, ask do copy[key] = value end
    copy.answers_by_place, copy[TURN] = nil, { ask = ask, key = answers.key_of(place), skipped = skipped }
    return setmetatable(copy, ask_meta), copy[TURN]
end

--- Returns true if any seat or standing ticket in the list `places` belongs to `event`.
local function any_at(places, event)
    for i = 1, #places do
        if places[i].event == event then return true end
    end
    return false
end

-- Returns whether two lists have the same seats and standing areas, ticket types and counts, in the same order. An
-- entry's custom `data` is compared too, unless the entry in `after` has no `data`.
local function same_places(before, after)
    if #before ~= #after then return false end
    for i, place in ipairs(after) do
        local was = before[i]
        if place.label ~= was.label or place.type ~= was.type or place.count ~= was.count then return false end
        local data = place.data
        if data ~= nil and (was.data == nil or json.encode(data) ~= json.encode(was.data)) then return false end
    end
    return true
end

--- Returns true if the booking request `ask` adds, releases or alters any of the order's tickets at `event`.
--- `ask.gains` lists the added tickets, and `ask.leaves` the released ones.
local function changes_event(ask, event)
    if any_at(ask.gains, event) or any_at(ask.leaves, event) then return true end
    local before, after = at_event(ask.order.seats, event), at_event(ask.seats, event)
    return not same_places(before, after)
end

--- Returns the events whose rules must run for a request. If the request moves an order to other seats ("reseat"), the
--- events at which nothing changes are left out. Their rules could wrongly reject the move, for example because the
--- first leg of a journey has already started. If nothing changes at any event, all events are returned.
function M.events_to_evaluate(ask, events)
    if ask.verb ~= "reseat" or not ask.order then return events end
    local changed = {}
    for _, event in ipairs(events) do
        if changes_event(ask, event) then changed[#changed + 1] = event end
    end
    return changed[1] and changed or events
end

return M
