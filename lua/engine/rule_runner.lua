--- Runs the rules of the policy and of plugins on a request, which is called an `ask` (engine/asks.lua).
---
--- The C engine builds the ask, calls `judge`, and rejects the request if that returns a rejection. This code must not
--- change the state, and all of it counts toward the transaction's budget.
local any_next = require("base.codecs").any_next
local asks = require "engine.asks"
local charges = require "engine.charges"
local plugins = require "engine.active_plugins"
local policy = require "engine.policy"
local retyped = require "engine.retyped"
local stages = require "engine.stages"
local suggestions = require "engine.suggestions"

local M = { complete = asks.complete, ask_for_place = asks.for_place,
    ticket_ask = asks.for_ticket }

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

--- Tells the author of a likely mistake, in specs, dry runs and rehearsals. The VM sets this field.
---@type fun(text: string)
M.warn = nil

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
--- With `if_any`, it returns nil instead of making the table.
---@type fun(if_any?: true): { command: string, changes?: Changes, observed?: Observed[] }
M.notes = nil

--- Calls a function on the state as it was before the request. The VM sets this field.
---@type fun(f: function)
M.as_before = nil

--- Calls a function that does not see a customer's holds at an event. The VM sets this field.
---@type fun(customer: string, event: Event, f: function, ...: any): any
M.without_holds = nil

--- Calls a function that cannot change the state, as if a live order had been cancelled. The VM sets this field.
---@type fun(order: Order, f: fun(trace?: table[]): any): any
M.without_order = nil

--- Like `pcall`, but the call also fails once the request has used a percentage of its budget, and has its own
--- `tx.user`. The VM sets this field.
---@type fun(percent: integer, f: function, ...: any): boolean, any
M.limited_call = nil

--- Works like `pcall`. The VM replaces it with a version that also records the traceback of an error.
M.protected_call = pcall

local CHECK_ADVICE = "end it with `return true`, or reject with `return nil, { message = ... }` or deny{}"

-- Names one of a rule's functions, and where it is defined. `member` is the function's name, "check" or "seat".
local function named(rule, member)
    local where = rule.plugin and rule.where[member] or M.where(rule[member])
    return ("the %s of the rule '%s' (%s) "):format(member, rule.name, where)
end

-- It is no error, because a deployed rule may rely on it.
local function warn_of_zero(rule, member)
    M.warn(named(rule, member) .. "returned 0, which is true in Lua and allows the request: return true or false")
end

-- Raises an error about a bug in one of a rule's functions.
local function raise_rule_error(rule, member, text, ...)
    local message = named(rule, member) .. text:format(...)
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
    if result == 0 then warn_of_zero(rule, "check") end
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
            if result == 0 then warn_of_zero(rule, "seat") end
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
    ask = stages.for_rules(tx, M.complete(tx, ask))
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
---@param is_view? boolean Whether `ask` comes from engine/retyped.lua.
---@param seen? Ask The result of stages.for_rules, if the caller has it.
local function evaluate(tx, ask, rule, is_view, seen)
    seen = seen or stages.for_rules(tx, ask)
    M.begin_rule(rule.name)
    return rule.seat and judge_seats(tx, seen, rule)
        or rule.check and check_result(rule, M.protected_call(rule.check, tx, seen))
        or ask.verb == "reseat" and not is_view and retyped.rejection(tx, ask, rule, evaluate) or nil
end

-- The percentage of a request's budget that one call of an observing rule may use, and at which all of them end.
local OBSERVER_PERCENT, OBSERVERS_END_PERCENT = 5, 50

--- Like `evaluate`, but an error or an endless loop is a result too, and the rule gets a copy of the request, because
--- an observing rule must neither stop nor change a sale.
local function evaluate_safely(tx, ask, rule)
    local ok, result = M.limited_call(math.min(tx:used() + OBSERVER_PERCENT, OBSERVERS_END_PERCENT), evaluate, tx,
        asks.copy(ask), rule)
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

local function run_observers(tx, ask, event, trace, rules)
    for _, rule in ipairs(rules or observers_for(tx, event, ask.verb)) do
        local denial = not (rule.exempts and is_exempt(rule, ask)) and evaluate_safely(tx, ask, rule)
        local one = denial and observe(tx, rule, denial, event.id, ask.order and ask.order.id)
        if trace then
            trace[#trace + 1] = { rule = rule.name, event = event.id, ok = true, observed = one and one.message or nil }
        end
    end
end

--- Adds the result of a rule that the real request would not reach. The rule may rely on those before it, so it is left
--- out if it fails.
local function trace_unreached(tx, ask, event, trace, rule)
    local ok, denial = M.limited_call(OBSERVERS_END_PERCENT, evaluate, tx, ask, rule)
    if not ok then return end
    add_trace(trace, rule, event, denial and not M.skips(tx, rule) and with_defaults(tx, rule, denial) or nil)
end

-- Runs the rules for one event and returns the first rejection, or nil. If the list `trace` is given, the function
-- continues after a rejection and adds each rule's result to the list. `only` replaces the event's rules.
-- `first` is the rejection at an earlier event.
local function judge_at(tx, ask, event, trace, is_real, only, first)
    local settings = tx:settings(event)
    local rules = only or settings.judges[ask.verb] -- The policy's rules for this kind of request.
    if plugins.rules and not only then rules = plugins.add_rules(rules, ask.verb) end
    local seen = settings.stages_of and stages.for_rules(tx, ask) or ask
    for i = 1, #rules do
        local rule = rules[i]
        if rule.exempts and is_exempt(rule, ask) then
            if trace then add_trace(trace, rule, event, nil, exempting_role(rule, ask)) end
        elseif first then
            trace_unreached(tx, ask, event, trace, rule)
        else
            local denial = evaluate(tx, ask, rule, false, seen)
            -- Drop the rejection if a manager has overridden this rule with --override. Otherwise fill in its defaults.
            if denial and not M.skips(tx, rule) then
                first = with_defaults(tx, rule, denial)
                if not trace then return first end
            end
            if trace then add_trace(trace, rule, event, first) end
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
    local events = ask.events
    M.complete(tx, ask) -- Adds the request's methods and computed fields.
    if not events then
        local own = ask.verb == "reseat" and asks.spans_events(ask) and asks.for_event(ask, ask.event) or ask
        return judge_at(tx, own, ask.event, trace, is_real)
    end
    local first -- The first rejection. A dry run continues after it, to evaluate the remaining events.
    for _, event in ipairs(asks.events_to_evaluate(ask, events)) do
        first = judge_at(tx, asks.for_event(ask, event), event, trace, is_real, nil, first)
        if first and not trace then return first end
    end
    return first
end

local function blind_to_moves(rules)
    local list = {}
    for _, rule in ipairs(rules) do list[#list + 1] = not rule.on.reseat and rule or nil end
    return list
end

--- Rejects an order that has just gained tickets, if a rule that judges new orders but no moves would not sell it now.
--- Such a rule expects no existing order, so it sees all tickets as new and their seats as free.
---@param tx Tx
---@param order Order
---@param events Event[] Where the order has gained tickets.
function M.enforce_as_new(tx, order, events)
    local sales = {}
    for _, event in ipairs(events) do
        local rules = blind_to_moves(M.rules_for(tx, event, "take"))
        local observers = blind_to_moves(observers_for(tx, event, "take"))
        if rules[1] or observers[1] then sales[#sales + 1] = { event = event, rules = rules, observers = observers } end
    end
    if not sales[1] then return end
    local seats = order.seats
    local stored = M.complete(tx, { order = order, seats = seats })
    local whole = { verb = "take", command = M.notes().command, customer = order.customer, metadata = order.metadata,
        after = order.status, expires_at = order.expires_at, seats = seats, gains = seats, leaves = {},
        codes = stored.codes, answers = stored.answers, answers_by_place = stored.answers_by_place }
    local denial = M.without_order(order, function(trace)
        for _, sale in ipairs(sales) do
            local ask = asks.for_event(whole, sale.event)
            local first = M.as_rule(judge_at, tx, ask, sale.event, trace, false, sale.rules)
            if first then return first end
            M.as_rule(run_observers, tx, ask, sale.event, trace, sale.observers)
        end
    end)
    if denial then
        denial.alternative, denial.otherwise = nil, nil -- A rule's suggestion is for a new order.
        error(denial, 0)
    end
end

--- A rule that a booking breaks.
---@class Broken
---@field rule Rule
---@field denial table The rejection as the rule gave it.
---@field message string

--- Returns all rules that reject `ask`, which has one event, including those that observe.
---@param tx Tx
---@param ask table
---@param is_report? boolean Whether an error in any rule is a rejection with the code INTERNAL.
---@return Broken[]
function M.broken(tx, ask, is_report)
    local list = {}
    M.complete(tx, ask)
    for _, rules in ipairs { M.rules_for(tx, ask.event, ask.verb), observers_for(tx, ask.event, ask.verb) } do
        for _, rule in ipairs(rules) do
            local denial = not (rule.exempts and is_exempt(rule, ask))
                and ((rule.observe or is_report) and evaluate_safely or evaluate)(tx, ask, rule)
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
---@param place_prices? integer[] The price of each entry of `ask.seats`, if several events share the charges.
---@return table[]
function M.charges(tx, ask, f, event, price, place_prices)
    M.complete(tx, ask) -- Adds the methods and computed fields to the booking request `ask`.
    ask.price, ask.place_prices = price, place_prices
    local list, wrong = charges.read((f(tx, ask, event)))
    if list then return list end
    error(("the charges function (%s) returned invalid charges: %s"):format(M.where(charges.origin(f)), wrong), 0)
end

--- Adds a suggestion for other seats to `denial`, the rejection of `ask`.
function M.alternative(tx, ask, denial) suggestions.add(tx, ask, denial, M.judge) end

--- Returns true if tx:best may offer the seat. Otherwise returns false and the name of the rule that rejects the seat.
--- Only the rules' `seat` functions are called, and without a `place`. One that fails for lack of it allows the seat
--- here, because the search judges each block that it has chosen as a whole request.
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
            local ok, result = pcall(rule.seat, tx, ask, seat)
            if not ok and type(result) == "table" then
                raised_denial(rule, "seat", result) -- Raises an error unless `result` is a rejection.
                return false, rule.name
            end
            if ok and not result then return false, rule.name end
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
