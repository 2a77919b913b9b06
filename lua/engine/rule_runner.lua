--- Runs the rules of the policy and of plugins on a request, which is called an `ask`
--- (docs/reference/lua-api.md).
---
--- The C engine builds the ask, calls `judge`, and rejects the request if that returns a rejection. This code must not
--- change the state, and all of it counts toward the transaction's budget.
local any_next = require("base.codecs").any_next
local alternatives = require "engine.alternatives"
local answers = require "engine.answers"
local charges = require "engine.charges"
local did_you_mean = require "base.did_you_mean"
local grants = require "engine.plugin_grants"
local plugins = require "engine.active_plugins"
local policy = require "engine.policy"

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
--- price function, it is nil for an order with several events, unless the policy or plugin has `usher = "0.4"`.
---@field seats Place[] All seats and standing tickets that the order will have at this event.
---@field size integer The number of tickets in `seats`. For `wait`, the number that the customer waits for.
---@field all Place[] All seats and standing tickets that the order will have, at all events.
---@field gains Place[] The entries of `seats` that are new. For `take`, that is all of them.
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
    answers_by_place = answers.by_place,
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
    return self.answers_by_place[answers.key_of(place)] or { {} }
end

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

-- Returns a copy of the booking request `ask` that is restricted to one of its events. `ask.gains` lists the
-- tickets that the request adds, and `ask.leaves` lists the tickets that it releases.
local function ask_for_event(ask, event)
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

local priced_ask, restricted_ask -- The last argument and result below, because an event's tickets are priced in a row.

--- Returns the request as a price function for Usher 0.4 sees it: restricted to the event of `place`, as for a rule.
function M.ask_for_place(ask, place)
    if not rawget(ask, "events") then return ask end
    if ask ~= priced_ask or place.event ~= restricted_ask.event then
        priced_ask, restricted_ask = ask, ask_for_event(ask, place.event)
    end
    return restricted_ask
end

--- Returns the request for the policy's price function. An older policy's prices may depend on `ask.event` being nil.
function M.price_ask(tx, ask, place) return tx:settings().usher and M.ask_for_place(ask, place) or ask end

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

-- Returns the events whose rules must run for a request. If the request moves an order to other seats ("reseat"), the
-- events at which nothing changes are left out. Their rules could wrongly reject the move, for example because the
-- first leg of a journey has already started. If nothing changes at any event, all events are returned.
local function events_to_evaluate(ask, events)
    if ask.verb ~= "reseat" or not ask.order then return events end
    local changed = {}
    for _, event in ipairs(events) do
        if changes_event(ask, event) then changed[#changed + 1] = event end
    end
    return changed[1] and changed or events
end

--- Returns true if the user of the request `ask` has a role that the rule exempts.
local function is_exempt(rule, ask)
    local roles = ask.user.roles
    for role in next, rule.exempt do
        if roles[role] then return true end
    end
    return false
end

-- Returns the user's role that exempts the request from the rule. If several roles do, returns the first in
-- alphabetical order.
local function exempting_role(rule, ask)
    local first
    for role in next, rule.exempt do
        if ask.user.roles[role] and (not first or role < first) then first = role end
    end
    return first
end

-- Returns the label of a seat object. A string or nil is returned unchanged.
local function label_of(seat)
    if type(seat) == "string" or seat == nil then return seat end
    return seat.label
end

--- Returns where a function is defined, such as "policy.lua:5". The VM sets this field.
---@type fun(f: function): string
M.where = nil

--- Tells the VM which rule runs next, so that the Lua instructions are counted for that rule. The VM sets this field.
---@type fun(name: string)
M.begin_rule = nil

--- Returns whether the request ignores a rejection by this rule. features/assembly/start.lua sets this field.
---@type fun(tx: Tx, rule: Rule): boolean
M.skips = nil

--- The C function that computes an order's total from its ticket prices and charges. The VM sets this field.
---@type fun(charges: table[], prices: integer[]): integer, integer[]
M.order_total = nil

--- Calls a function that runs rules, and keeps it from changing the state. The VM sets this field.
---@type fun(f: function, ...: any): any, any
M.as_rule = nil

--- Returns a table that lasts for the current request, with the name of its `command`. The VM sets this field.
---@type fun(): { command: string, changes?: Changes, observed?: Observed[] }
M.notes = nil

--- Calls a function on the state as it was before the request. The VM sets this field.
---@type fun(f: function)
M.as_before = nil

--- Works like `pcall`. The VM replaces it with a version that also records the traceback of an error.
M.protected_call = pcall

local CHECK_ADVICE = "end it with `return true`, or reject with `return nil, { message = ... }` or deny{}"

-- Raises an error about a bug in one of a rule's functions. `member` is the function's name, "check" or "seat". The
-- message says where that function is defined, and ends with text:format(...).
local function raise_rule_error(rule, member, text, ...)
    local where = rule.plugin and rule.where[member] or M.where(rule[member])
    local message = ("the %s of the rule '%s' (%s) "):format(member, rule.name, where) .. text:format(...)
    if rule.plugin then rule.fail(message) end -- Raises the error on behalf of the plugin.
    error(message, 0)
end

-- Handles `value`, which a rule's function has raised as an error. Returns `value` if it is a valid rejection.
-- Otherwise the rule has a bug, and this function raises an error. `member` is the name of the rule's function, "check"
-- or "seat".
local function raised_denial(rule, member, value)
    if type(value) ~= "table" then error(value, 0) end
    if value.code == nil and value.message == nil then
        raise_rule_error(rule, member, "raised a table without a message: use deny{} to reject a request")
    end
    local wrong = policy.wrong_members(value)
    if wrong then raise_rule_error(rule, member, "raised: %s", wrong) end
    return value
end

-- Extracts the rejection from the results of a rule's `check` function. Call it after `check` has rejected a request.
-- `count` is the number of results, and `granted` and `denial` are the first two. Raises an error if the results are
-- not a valid rejection.
local function returned_denial(rule, count, granted, denial)
    if count == 0 then raise_rule_error(rule, "check", "returned nothing: %s", CHECK_ADVICE) end
    -- The caller has already handled the results that allow the request. If `granted` is truthy here, it is a table or
    -- a string, which the rule's author probably meant as a rejection.
    if granted then raise_rule_error(rule, "check", "returned a %s: %s", type(granted), CHECK_ADVICE) end
    if denial == nil then return { message = rule.message } end
    if type(denial) == "string" then return { message = denial } end
    if type(denial) ~= "table" then
        raise_rule_error(rule, "check", "returned a %s as its rejection: %s", type(denial), CHECK_ADVICE)
    end
    local wrong = policy.wrong_denial(denial)
    if wrong then raise_rule_error(rule, "check", "returned an invalid rejection: %s", wrong) end
    return denial
end

-- Converts the results of pcall(rule.check) to a rejection, or to nil if the request is allowed. A rule rejects the
-- request by returning nil or false, or by raising a rejection. A table or a string is invalid as the first result.
-- Any other first result allows the request.
local function check_result(rule, ok, ...)
    local result = ... -- The function's first result, or the error if it failed.
    if not ok then return raised_denial(rule, "check", result) end
    if result == true then return nil end -- A shortcut for the usual case, to avoid the type() calls below.
    if result and type(result) ~= "table" and type(result) ~= "string" then return nil end
    -- returned_denial() builds the rejection for nil or false, and raises an error for a table or a string.
    return returned_denial(rule, select("#", ...), ...)
end

-- These kinds of request add no seats, so a rule's `seat` function evaluates the seats that the order already has.
local ADDS_NO_PLACES = { confirm = true, extend = true, split = true }

-- Returns the rejection with its `seat` set to the given seat, unless it already names one.
local function with_seat(seat, denial)
    if denial.seat ~= nil then return denial end
    local out = { seat = seat }
    for key, value in any_next, denial do out[key] = value end
    return out
end

--- Calls a rule's `seat` function for each seat that the booking request `ask` adds (`ask.gains`). A confirmation,
--- extension or split adds no seats, so the order's existing seats are checked instead. Returns the first rejection, or
--- nil.
local function judge_seats(tx, ask, rule)
    local places = ADDS_NO_PLACES[ask.verb] and ask.seats or ask.gains
    for i = 1, #places do
        local place = places[i]
        local seat = place.seat
        if seat then
            local ok, result = M.protected_call(rule.seat, tx, ask, seat, place) -- On failure, `result` is the error.
            if not ok then return with_seat(seat, raised_denial(rule, "seat", result)) end
            if not result then return { seat = seat, message = rule.message } end
        end
    end
end

-- Returns a copy of the rejection, with missing fields filled in from the rule. The copy names its seat by label. It
-- also has the policy's version, unless the rule belongs to a plugin.
local function with_defaults(tx, rule, denial)
    local out = {}
    for key, value in any_next, denial do out[key] = value end
    out.code = denial.code or rule.code
    out.message = denial.message or rule.message or ("the rule " .. rule.name .. " rejects this request")
    if out.message == rule.message then out.reason = denial.reason or rule.reason end
    out.hint = denial.hint or rule.hint
    out.rule = denial.rule or rule.name
    out.policy = not rule.plugin and tx.policy.version or nil
    out.seat = label_of(denial.seat)
    return out
end

--- Returns a rejection's message, with the label in `denial.seat` in place of the word SEAT.
local function message_of(denial)
    return (tostring(denial.message):gsub("%f[%w_]SEAT%f[^%w_]", { SEAT = denial.seat or "a seat" }))
end

--- Appends a rule's outcome to a dry run's `trace`. `denial` is the rule's rejection, or nil if the rule passed. If the
--- rule was skipped because the user has an exempt role, `exempt` is that role.
local function add_trace(trace, rule, event, denial, exempt)
    trace[#trace + 1] = { rule = rule.name, event = event.id, ok = denial == nil,
        code = denial and denial.code, message = denial and message_of(denial), exempt = exempt }
end

--- Returns the rules of the policy and the plugins for one kind of request at an event.
---@param tx Tx
---@param event Event
---@param verb string
---@return Rule[]
function M.rules_for(tx, event, verb)
    local rules = tx:settings(event).judges[verb]
    return plugins.rules and plugins.add_rules(rules, verb) or rules
end

--- Returns whether at least one rule allows a request that is otherwise refused. If none does, it also returns the
--- first message that a rule gave. A rule allows nothing for a user whom it exempts.
---@param tx Tx
---@param ask table A request with `event`.
---@return boolean allowed
---@return string? message
function M.any_allows(tx, ask)
    local message
    M.complete(tx, ask)
    for _, rule in ipairs(M.rules_for(tx, ask.event, ask.verb)) do
        if not rule.exempts or not is_exempt(rule, ask) then
            M.begin_rule(rule.name)
            local denial = check_result(rule, M.protected_call(rule.check, tx, ask))
            if not denial then return true end
            message = message or denial.message or rule.message
        end
    end
    return false, message and tostring(message)
end

--- Returns the observing rules of the policy and the plugins for one kind of request at an event.
local function observers_for(tx, event, verb)
    local rules = tx:settings(event).observing[verb]
    return plugins.rules and plugins.add_rules(rules, "observe " .. verb) or rules
end

--- Returns a rule's rejection of the request, or nil.
local function evaluate(tx, ask, rule)
    M.begin_rule(rule.name)
    return rule.seat and judge_seats(tx, ask, rule)
        or rule.check and check_result(rule, M.protected_call(rule.check, tx, ask)) or nil
end

--- Like `evaluate`, but an error is a result too, because an observing rule must stop no sale.
local function evaluate_observer(tx, ask, rule)
    local ok, result = pcall(evaluate, tx, ask, rule)
    if ok then return result end
    return { code = "INTERNAL", message = tostring(type(result) == "table" and result.message or result) }
end

--- What an observing rule would have rejected. A request has at most one for each rule.
---@class Observed
---@field rule string
---@field event string
---@field order? string
---@field code string
---@field message string

---@return Observed
local function observe(tx, rule, denial, event_id, order_id)
    local notes, full = M.notes(), with_defaults(tx, rule, denial)
    local one = { rule = rule.name, event = event_id, order = order_id, code = full.code, message = message_of(full) }
    notes.observed = notes.observed or {}
    for _, earlier in ipairs(notes.observed) do
        if earlier.rule == rule.name then return one end
    end
    table.insert(notes.observed, one)
    return one
end

local function run_observers(tx, ask, event, trace)
    for _, rule in ipairs(observers_for(tx, event, ask.verb)) do
        local denial = not (rule.exempts and is_exempt(rule, ask)) and evaluate_observer(tx, ask, rule)
        local one = denial and observe(tx, rule, denial, event.id, ask.order and ask.order.id)
        if trace then
            trace[#trace + 1] = { rule = rule.name, event = event.id, ok = true, observed = one and one.message or nil }
        end
    end
end

-- Runs the rules for one event and returns the first rejection, or nil. If the list `trace` is given, the function
-- continues after a rejection and adds each rule's result to the list.
local function judge_at(tx, ask, event, trace, is_real)
    local first, settings = nil, tx:settings(event)
    local rules = settings.judges[ask.verb] -- The policy's rules for this kind of request.
    if plugins.rules then rules = plugins.add_rules(rules, ask.verb) end
    for i = 1, #rules do
        local rule = rules[i]
        if not rule.exempts or not is_exempt(rule, ask) then
            ---@type table|false|nil
            local denial = evaluate(tx, ask, rule)
            -- Drop the rejection if a manager has overridden this rule with --override. Otherwise fill in its defaults.
            if denial then denial = not M.skips(tx, rule) and with_defaults(tx, rule, denial) end
            if trace then
                add_trace(trace, rule, event, denial or nil)
            elseif denial then
                return denial
            end
            first = first or denial or nil -- Remember the first rejection. `or nil` turns false into nil.
        elseif trace then
            add_trace(trace, rule, event, nil, exempting_role(rule, ask))
        end
    end
    if is_real and (plugins.rules or settings.observers[1]) then run_observers(tx, ask, event, trace) end
    return first
end

--- Runs the rules on a booking request, once for each event that the request affects. In a dry run, `trace` is a list
--- that receives the result of every rule.
---@param tx Tx
---@param ask table The request to evaluate, as the engine built it. It has `event`, or `events` if there are several.
---@param trace? table[]
---@param is_real? boolean False for a candidate of a search, which observing rules do not see.
---@return table|nil denial The first rejection, or nil if the request is allowed.
function M.judge(tx, ask, trace, is_real)
    M.complete(tx, ask) -- Adds the request's methods and computed fields.
    local events = rawget(ask, "events")
    if not events then return judge_at(tx, ask, ask.event, trace, is_real) end
    local first -- The first rejection. A dry run continues after it, to evaluate the remaining events.
    for _, event in ipairs(events_to_evaluate(ask, events)) do
        local denial = judge_at(tx, ask_for_event(ask, event), event, trace, is_real)
        if denial and not trace then return denial end
        first = first or denial
    end
    return first
end

--- A rule that a booking breaks.
---@class Broken
---@field rule Rule
---@field denial table The rejection as the rule gave it.
---@field message string

--- Returns all rules that reject `ask`, which has one event, including those that observe.
---@param tx Tx
---@param ask table
---@return Broken[]
function M.broken(tx, ask)
    local list = {}
    M.complete(tx, ask)
    for _, rules in ipairs { M.rules_for(tx, ask.event, ask.verb), observers_for(tx, ask.event, ask.verb) } do
        for _, rule in ipairs(rules) do
            local denial = not (rule.exempts and is_exempt(rule, ask))
                and (rule.observe and evaluate_observer or evaluate)(tx, ask, rule)
            if denial then
                local message = message_of(with_defaults(tx, rule, denial))
                list[#list + 1] = { rule = rule, denial = denial, message = message }
            end
        end
    end
    return list
end

--- Returns the rejection for a broken rule, or nil if the rule only observes or a manager has overridden it.
---@param tx Tx
---@param broken Broken
---@param event_id string
---@param order_id string
---@return table?
function M.conclude(tx, broken, event_id, order_id)
    if broken.rule.observe then
        observe(tx, broken.rule, broken.denial, event_id, order_id)
    elseif not M.skips(tx, broken.rule) then
        return with_defaults(tx, broken.rule, broken.denial)
    end
end

--- Calls `f`, a policy's `charges` function, and returns its fees and taxes in the form that the C engine reads.
---@param f fun(tx: Tx, ask: Ask, event: Event): Charge[]|nil
---@param price integer The total price of the tickets.
---@return table[]
function M.charges(tx, ask, f, event, price)
    M.complete(tx, ask) -- Adds the methods and computed fields to the booking request `ask`.
    ask.price = price
    local list, wrong = charges.read((f(tx, ask, event)))
    return list or error(("the charges function (%s) returned invalid charges: %s"):format(M.where(f), wrong), 0)
end

-- ---- Suggesting the nearest alternative that all rules allow ------------------------

local TRIES = 8

-- Returns the ticket type for seats[i], where `seats` are suggested instead of the requested seats (`ask.gains`). If
-- both lists have the same length, seats[i] gets the type of the i-th requested seat. Otherwise it gets the type of the
-- first requested seat.
local function type_of(ask, seats, i)
    local gained = ask.gains[#seats == #ask.gains and i or 1]
    return gained and gained.type
end

-- Formats the suggested `seats` as command arguments of the form [EVENT:]LABEL[=TYPE]. The ticket types come from the
-- parameter `ask`, which is the booking request that was rejected.
local function seat_arguments(ask, seats)
    local out, has_several_events = json.list {}, rawget(ask, "events") ~= nil
    for i, seat in ipairs(seats) do
        local ticket_type = type_of(ask, seats, i)
        local label = has_several_events and seat.event.id .. ":" .. seat.label or seat.label
        out[i] = ticket_type and label .. "=" .. ticket_type or label
    end
    return out
end

-- Returns an object that acts like `seat` and has the ticket type `kind`. Returns the seat itself if `kind` is nil.
local function place_of(seat, kind)
    if not kind then return seat end
    return setmetatable({ seat = seat, type = kind }, { __index = function(_, key) return seat[key] end })
end

--- Returns true if `seats` are exactly the seats of `places`, in any order.
local function same_seats(seats, places)
    local set = {}
    for _, place in ipairs(places) do set[place.seat] = true end
    for _, seat in ipairs(seats) do
        if not set[seat] then return false end
    end
    return #seats == #places
end

-- Copies the booking request `ask`, and replaces the requested seats with `seats`. In a request, the field `gains`
-- lists the requested seats. The field `seats` also includes the seats that the order already has and keeps.
local function ask_with_seats(ask, seats)
    local copy, replaced = {}, {}
    for key, value in any_next, ask do copy[key] = value end
    copy.plan, copy.all, copy.answers_by_place = nil, nil, nil -- These cached fields depend on the seats.
    copy.seats, copy.gains = {}, {}
    for i, seat in ipairs(seats) do copy.gains[i] = place_of(seat, type_of(ask, seats, i)) end
    for _, place in ipairs(ask.gains) do replaced[place.seat] = true end
    for _, place in ipairs(ask.seats) do
        if not replaced[place.seat] then copy.seats[#copy.seats + 1] = place end
    end
    for _, place in ipairs(copy.gains) do copy.seats[#copy.seats + 1] = place end
    local size = rawget(ask, "size") -- The number of tickets. It is nil if the request spans several events.
    copy.size = size and size - #ask.gains + #seats
    return copy
end

-- Converts the labels in a rule's list of suggested seats to Seat objects. Other entries are returned unchanged.
local function resolve_seats(ask, list)
    local out = {}
    for i, seat in ipairs(list) do out[i] = type(seat) == "string" and ask.event:seat(seat) or seat end
    return out
end

-- Returns whether the list `seats` replaces each requested wheelchair space with a wheelchair space. `ask.gains` lists
-- the requested seats. `seats` comes from a policy rule, so its entries might not be Seat objects (userdata).
local function keeps_access(ask, seats)
    for i, place in ipairs(ask.gains) do
        if place.seat.accessible and not (type(seats[i]) == "userdata" and seats[i].accessible) then return false end
    end
    return true
end

-- Returns a list of alternatives to the requested seats (`ask.gains`), which a rule has rejected with `denial`. Each
-- alternative is a list of seats.
local function candidates(tx, ask, denial)
    -- `singles` restricts alternatives that would isolate a free seat. `leaves` lists the seats that the order frees.
    local options = { most = TRIES, singles = denial.singles, leaves = ask.leaves }
    local rejected_seat = denial.rule == "accessible" and denial.seat and ask.event:seat(denial.seat)
    -- If the rule "accessible" has denied the buyer a wheelchair space, look for ordinary seats.
    if rejected_seat and rejected_seat.accessible then return tx:near(ask.gains[1].seat, #ask.gains, options) end
    -- Otherwise find nearby seats with as many wheelchair spaces as requested. The rule's own suggestion goes first.
    local list = alternatives.near(tx, ask.gains, options)
    local suggested = type(denial.alternative) == "table" and resolve_seats(ask, denial.alternative)
    if suggested and keeps_access(ask, suggested) then table.insert(list, 1, suggested) end
    return list
end

-- Returns whether the price function, if there is one, returns a valid price for every entry of `ask.seats`.
local function has_price(tx, ask)
    for _, place in ipairs(ask.seats) do
        local price = tx:settings(place.event).price
        if price then
            if grants.has_type(place.type) then place = place.seat or place end -- Priced as a standard ticket.
            local ok, result = pcall(price, tx, M.price_ask(tx, ask, place), place)
            -- An error value that is a table is a rejection of the request. Any other error is a bug, so rethrow it.
            if not ok and type(result) ~= "table" then error(result, 0) end
            local amount = ok and math.tointeger(result)
            if not amount or amount < 0 then return false end
        end
    end
    return true
end

-- Returns whether `seats` are a valid alternative for the booking request `ask`. The seats must be free, differ from
-- the requested seats, pass all rules, and have a price.
local function allowed(tx, ask, seats)
    for _, seat in ipairs(seats) do
        -- A rule's suggestion may contain values other than Seat objects, which are userdata.
        if type(seat) ~= "userdata" or seat --[[@as Seat]].status ~= "free" then return false end
    end
    if #seats == 0 or same_seats(seats, ask.gains) then return false end
    local alternative_ask = ask_with_seats(ask, seats)
    return M.judge(tx, alternative_ask) == nil and has_price(tx, alternative_ask)
end

--- Adds a suggestion of other seats to a rejection, and appends it to the rejection's hint. `words` lists the seats in
--- the form of command arguments.
local function propose(denial, words)
    denial.alternative = words
    local own_hint = denial.hint
    denial.hint = (own_hint and own_hint .. "; " or "") .. "possible: " .. table.concat(words, " ")
    -- src/policy/response/rejection.c builds the response field `possible` from `offered`. That code compares
    -- `offered.hint` with the final hint to detect a later change. `own_hint` is the hint without the suggestion.
    denial.offered = { possible = words, hint = denial.hint, own_hint = own_hint }
end

-- Returns the duration of a new hold in milliseconds, or nil if the request does not create a hold.
local function hold_duration(tx, ask)
    -- The verb "take" creates an order. `ask.after` is the order's status after the request.
    local expires_at = ask.verb == "take" and ask.after == "held" and ask.expires_at
    return expires_at and expires_at - tx.now or nil
end

-- Searches the whole venue for an alternative to the requested seats (`ask.gains`). Returns the seats found, or nil.
local function search_venue(tx, ask)
    return alternatives.find(tx, ask.gains, { customer = ask.customer, hold = hold_duration(tx, ask), order = ask.order,
        leaves = ask.leaves })
end

-- Suggests another standing area for the booking request `ask`, which was rejected because of the area `label`. Returns
-- the suggestion as command arguments, or nil.
local function other_area(tx, ask, label)
    -- `home` is the request's own event. The suggestion omits the "EVENT:" prefix for that event.
    return alternatives.area(tx, { verb = ask.verb, customer = ask.customer, seats = ask.seats, gains = ask.gains,
        leaves = ask.leaves, order = ask.order, hold = hold_duration(tx, ask), metadata = ask.metadata,
        home = rawget(ask, "event") }, label)
end

--- Adds a suggestion for other seats or another standing area to `denial`, the rejection of the booking request `ask`.
--- It picks the nearest alternative that all rules allow and that has a price, if there is one. `ask.gains` lists what
--- the buyer requested, and `ask.exchange` is true for a swap.
---@param tx Tx
---@param ask table The rejected booking request.
---@param denial table On entry, `denial.alternative` is the rule's own suggestion, if it made one.
function M.alternative(tx, ask, denial)
    -- If the rejection is not about particular seats, there is nothing to suggest. `denial.otherwise` is the rule's
    -- fallback hint for when nothing is suggested.
    if not denial.seat and not denial.alternative then
        denial.hint = denial.hint or denial.otherwise
        return
    end
    local tries = {} -- The blocks of seats to try.
    local numbered = false -- Whether all requested tickets are for numbered seats.
    if ask.verb ~= "confirm" and not ask.exchange and #ask.gains > 0 then
        local one_type = true
        numbered = true
        for _, place in ipairs(ask.gains) do
            numbered = numbered and place.seat ~= nil
            one_type = one_type and place.type == ask.gains[1].type
        end
        -- If the request mixes ticket types, drop a rule's suggestion that has more or fewer seats than were requested,
        -- because it would be unclear which seat gets which type.
        if not one_type and type(denial.alternative) == "table" and #denial.alternative ~= #ask.gains then
            denial.alternative = nil
        end
        -- `ask.events` is set only if the request spans several events.
        if numbered and not rawget(ask, "events") then tries = candidates(tx, ask, denial) end
    end
    denial.alternative = nil -- propose() sets this field again once a suggestion has passed the checks.
    -- Try the rule's own suggestion and the nearby blocks first. The whole venue is searched only if they all fail.
    for _, seats in ipairs(tries) do
        if allowed(tx, ask, seats) then return propose(denial, seat_arguments(ask, seats)) end
    end
    denial.hint = denial.hint or denial.otherwise
    -- Do not search for other seats if the request:
    -- - adds no seats (`ask.gains` is empty),
    -- - swaps seats between two orders (`ask.exchange`), or
    -- - confirms an expired hold ("take" with an existing order). Such a hold can only get its original seats back.
    if #ask.gains == 0 or ask.exchange or ask.verb == "take" and ask.order then return end
    if numbered then
        local seats = search_venue(tx, ask)
        if seats and allowed(tx, ask, seats) then propose(denial, seat_arguments(ask, seats)) end
    elseif denial.seat then
        local words = other_area(tx, ask, denial.seat)
        if words then propose(denial, words) end
    end
end

--- Returns true if tx:best may offer the seat. Otherwise returns false and the name of the rule that rejects the seat.
--- Only the rules' `seat` functions are called.
---@param tx Tx
---@param ask table The request to evaluate, as the engine built it. It has no seats.
---@param seat Seat
---@return boolean, string?
function M.filter(tx, ask, seat)
    local event = seat.event
    if rawget(ask, "event") ~= event then
        -- Switch the request to this seat's event, and clear `ask.plan`, which is a cache of seat statuses.
        ask.event, ask.plan = event, nil
        M.complete(tx, ask)
    end
    local rules = tx:settings(event).judges[ask.verb] -- The event's rules for this kind of request.
    if plugins.rules then rules = plugins.add_rules(rules, ask.verb) end
    for _, rule in ipairs(rules) do
        if rule.seat and not (rule.exempts and is_exempt(rule, ask)) then
            M.begin_rule(rule.name)
            local ok, result = M.protected_call(rule.seat, tx, ask, seat)
            if not ok then raised_denial(rule, "seat", result) end -- Raises an error unless `result` is a rejection.
            if not ok or not result then return false, rule.name end
        end
    end
    return true
end

--- Returns whether the event's ruleset or a plugin has a rule for this kind of request.
---@param tx Tx
---@param event Event
---@param verb string
---@return boolean
function M.has_rules(tx, event, verb)
    return (M.rules_for(tx, event, verb)[1] or observers_for(tx, event, verb)[1]) ~= nil
end

return M
