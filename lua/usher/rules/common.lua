--- Helpers for the built-in rules: parameter validation, counting tickets, and parsing times.
local time_zone = require "base.time_zone"
local policy = require "engine.policy"

local M = {}

local DAY_MS <const> = 86400000

-- ---- Parameters -------------------------------------------------------------------

local function misuse(level, text, ...) error(text:format(...), level + 1) end

-- Checks that `list` is a list of non-empty strings, and returns nil if it is. Otherwise returns a text such as
-- "[2] is an empty string", which the caller appends to the parameter's name to form an error message.
local function string_list_error(list)
    local fault = policy.list_fault(list)
    if fault then return fault end
    for i, text in ipairs(list) do
        if type(text) ~= "string" then return ("[%d] is a %s, not a string"):format(i, type(text)) end
        if text == "" then return ("[%d] is an empty string"):format(i) end
    end
end

--- For each kind of parameter: its description for error messages, and a function that parses a value. For an invalid
--- value, the function returns nil and optionally a more specific description of the problem.
local KINDS = {
    count = { "a whole number, 1 or more",
        function(v) return math.type(v) == "integer" and v >= 1 and v or nil end },
    percent = { "a percentage above 0",
        function(v) return type(v) == "number" and v > 0 and v or nil end },
    number = { "a number above 0",
        function(v) return type(v) == "number" and v > 0 and v or nil end },
    boolean = { "true or false", function(v) if type(v) == "boolean" then return v end end },
    text = { "a string", function(v) return type(v) == "string" and v ~= "" and v or nil end },
    texts = { "a list of strings", function(v)
        if type(v) == "string" then v = { v } end
        if type(v) ~= "table" or next(v) == nil then return nil end
        local fault = string_list_error(v)
        if fault then return nil, fault end
        return v
    end },
    duration = { 'a duration such as "15m"', function(v)
        local ms = policy.duration(v)
        return ms and ms > 0 and ms or nil
    end },
    moment = { 'a time that exists, such as "2026-05-01 10:00", or "-48h" before the event\'s start',
        function(v)
            local moment, zone_error = M.moment(v)
            return moment, zone_error and ": " .. zone_error
        end },
    table = { "a table", function(v) return type(v) == "table" and v or nil end },
    ["function"] = { "a function", function(v) return type(v) == "function" and v or nil end },
}
KINDS.roles = { "a list of roles", KINDS.texts[2] }
KINDS.always = { '"always" or left out; only a rule of your own can list the requests that it judges',
    function(v) return v == "always" and v or nil end }

--- The kind of each parameter that all rules accept.
M.COMMON = { exempt = "roles", on = "always", observe = "boolean" }

-- Parses `value` with the parser in KINDS[kind], and returns the result. If the value is invalid, raises an error that
-- names the rule and the parameter. `level` is the stack level that the caller would pass to `error`.
local function parse_parameter(level, rule, name, kind, value)
    local description, parse = KINDS[kind][1], KINDS[kind][2]
    local parsed, error_detail = parse(value)
    if parsed ~= nil then return parsed end
    if error_detail then misuse(level + 1, "%s: %s%s", rule, name, error_detail) end
    misuse(level + 1, "%s: %s must be %s", rule, name, description)
end

--- Returns a table's keys, sorted and separated by commas.
local function key_names(keys)
    local out = {}
    for key in pairs(keys) do out[#out + 1] = tostring(key) end
    table.sort(out)
    return table.concat(out, ", ")
end

--- Validates and parses a rule's table of parameters. Those of M.COMMON are always accepted.
---@param rule string The rule's name, for error messages.
---@param spec table|nil
---@param kinds table<string, string> For each parameter, its key in KINDS.
---@param level? integer The stack level for errors. The default is 3, which is the line that creates the rule.
---@return table values The parsed values. Durations are in milliseconds, and times are functions of the event.
function M.read(rule, spec, kinds, level)
    level = level or 3
    local out = {}
    if spec == nil then return out end
    if type(spec) ~= "table" then misuse(level, "%s: a table of parameters is expected", rule) end
    for key, value in pairs(spec) do
        local kind = M.COMMON[key] or kinds[key]
        if not kind then
            local others = key_names(kinds)
            misuse(level, "%s: unknown parameter '%s'; expected one of %s%sexempt", rule, tostring(key), others,
                others ~= "" and ", " or "")
        end
        out[key] = parse_parameter(level, rule, key, kind, value)
    end
    return out
end

--- Validates and parses `value`, a required parameter of a rule. `kind` is a key of KINDS. `rule` and `name` are the
--- names of the rule and the parameter, for error messages.
---@return any
function M.need(rule, name, kind, value)
    local error_level = 3 -- The line of the policy that creates the rule.
    -- Avoid a tail call. It would drop this stack frame, and `error_level` would then refer to the wrong line.
    local parsed = parse_parameter(error_level, rule, name, kind, value)
    return parsed
end

M.misuse = misuse

--- Makes a rule about the moment of a request, such as a sale's dates, with the common parameters in `given`.
---@param given table The result of M.read.
---@param spec RuleSpec
---@return Rule
function M.rule_of_moment(given, spec)
    if given.on then
        misuse(2, '%s: on = "always" has no meaning here, because the rule judges the moment of a request and not '
            .. "what a customer keeps; remove it", spec.name)
    end
    spec.exempt, spec.observe = given.exempt, given.observe
    return policy.rule(spec)
end

--- Makes a rule about what a customer has, which can therefore hold always.
---@param given table The result of M.read.
---@param spec RuleSpec
---@return Rule
function M.rule(given, spec)
    if given.on then spec.on = { given.on, table.unpack(spec.on --[[@as string[] ]] or {}) } end
    spec.exempt, spec.observe = given.exempt, given.observe
    return policy.rule(spec)
end

--- Rules about a party's size or makeup apply to these kinds of request (`ask.verb`): new orders, moves and
--- confirmations. Confirmations are included because the customer may have released some of the held seats, and rules
--- do not run on a release.
M.PARTY = { "take", "reseat", "confirm" }

--- Per-customer limits apply to these kinds of request (`ask.verb`): new orders, moves and transfers. Transfers
--- (`give`) are included because the order then counts for its new customer.
M.GETS = { "take", "reseat", "give" }

--- Returns whether the request `ask` changes an order that the customer already owns. If so, the customer's seat counts
--- already include that order.
---@param ask Ask
---@return boolean
function M.has_order(ask) return ask.order ~= nil and ask.verb ~= "take" and ask.verb ~= "give" end

--- Returns the hint to show when a rule about a party's size or makeup rejects the request `ask`. The hint is `text`,
--- with "release the hold, then" in front if the request is a `confirm`.
---@param ask Ask
---@param text string The hint for a new order or a move.
---@return string
function M.party_hint(ask, text)
    return ask.verb == "confirm" and "release the hold, then " .. text or text
end

-- ---- Places -----------------------------------------------------------------------

--- Counts the seats and standing tickets in `places` that belong to `event`, one for each person.
---@param places Place[]
---@param event Event
---@return integer
function M.heads(places, event)
    local n = 0
    for i = 1, #places do
        local place = places[i]
        if place.event == event then n = n + place.count end
    end
    return n
end

--- Returns whether the request `ask` is a move that does not increase the order's number of tickets for the event. Such
--- a move is allowed even if the customer is over a limit, which can happen through an exempt role or an earlier
--- policy. `ask.gains` lists the tickets that the order gets, and `ask.leaves` those that it gives up.
---@param ask Ask
---@param count? fun(places: Place[], event: Event): integer Counts tickets for the limit. The default is M.heads.
---@return boolean
function M.adds_nothing(ask, count)
    count = count or M.heads
    return ask.verb == "reseat" and count(ask.gains, ask.event) <= count(ask.leaves, ask.event)
end

--- Returns whether the request `ask` is a move that keeps the order's number of tickets for the event.
---@param ask Ask
---@return boolean
function M.keeps_size(ask)
    return ask.verb == "reseat" and M.heads(ask.gains, ask.event) == M.heads(ask.leaves, ask.event)
end

--- Returns the numbered seats in the list `places`, without the standing tickets.
---@param places Place[]
---@return Seat[]
function M.seats(places)
    local out = {}
    for _, place in ipairs(places) do
        if place.seat then out[#out + 1] = place.seat end
    end
    return out
end

--- Returns the seats' labels as a JSON list. Each item of `seats` is a seat, or a string that is already a label.
function M.labels(seats)
    -- The global `json` exists only when Usher runs this code. In plain Lua, use an ordinary table.
    local out = json and json.list {} or {}
    for i, seat in ipairs(seats) do out[i] = type(seat) == "string" and seat or seat.label end
    return out
end

M.set = require("base.collections").set_of

-- ---- Time ---------------------------------------------------------------------------

--- Parses a time. It is either milliseconds since 1970, or text such as "2026-05-01 10:00", which is in UTC unless it
--- ends with an offset or a zone name.
---@param value integer|string
---@return integer|nil ms
function M.time(value)
    if type(value) == "number" then return math.tointeger(value) end
    if type(value) ~= "string" then return nil end
    local seconds, ms = time_zone.parse(value)
    return seconds and seconds * 1000 + (ms or 0) or nil
end

--- Rejects the request because the event's time zone cannot be loaded. Falling back to UTC would shift the sale's start
--- or end by hours.
local function deny_zone(event, message)
    policy.deny { code = "CONFLICT", message = ("event %s: %s"):format(event.id, message) }
end

--- Returns when the event starts, from its attribute `start`. A local time is read in the time zone that the attribute
--- `zone` names. UTC is used if `zone` is missing or names an unknown zone. Rejects the request if the event has no
--- valid start time, or if this node fails to load the zone.
---@param event Event
---@return integer ms
function M.start_of(event)
    local attributes = event.attributes
    local start, zone = attributes.start, attributes.zone
    if type(start) == "string" and type(zone) == "string" then
        local parsed, message, code = time_zone.resolve(start, zone)
        if parsed then return parsed.ms end
        if code == "INTERNAL" then deny_zone(event, message) end
    end
    local start_ms = M.time(start)
    if not start_ms then
        policy.deny { code = "CONFLICT",
            message = ("event %s has no attribute that says when it starts"):format(event.id),
            hint = [[set-event EVENT --merge '{"start":"2026-05-01 20:00 Europe/Berlin"}']] }
    end
    return start_ms
end

--- Returns the time zone in which an event's days are counted.
local function zone_of(event)
    local zone = event.time_zone
    if not zone then
        -- Either no such zone exists, or this node failed to load it (INTERNAL). Fall back to UTC in the first case,
        -- and reject the request in the second.
        local zone_name = event.attributes.zone
        if type(zone_name) ~= "string" then zone_name = time_zone.venue() or "UTC" end
        local _, message, code = time_zone.check(zone_name)
        if code == "INTERNAL" then deny_zone(event, message) end
    end
    return zone or "UTC"
end

--- Returns the time that is `days` calendar days after the event's start, at the same local time of day.
local function days_from_start(event, days)
    local start = M.start_of(event)
    return time_zone.add_days(zone_of(event), start, days)
end

--- Returns when the calendar day begins that is `days` after the day of the event's start.
---@param event Event
---@param days integer
---@return integer ms
function M.midnight(event, days)
    local start, zone = M.start_of(event) // 1000, zone_of(event)
    local day = ((start + time_zone.offset(zone, start)) // 86400 + days) * 86400
    -- Where the clocks skip midnight, the day begins when the day before ends.
    return (time_zone.utc(zone, day) or day - time_zone.offset(zone, day - 86400)) * 1000
end

--- Parses a time parameter of a rule, and returns a function that computes the time for a given event. The value is an
--- absolute time, or an offset from the event's start. An offset in days ("-30d") counts calendar days in the event's
--- zone, and any other ("-48h") counts elapsed time.
---@param value integer|string
---@return nil|fun(event: Event): integer
---@return string? zone_error The error message if the time names a zone that cannot be loaded.
function M.moment(value)
    local at = M.time(value)
    if at then return function() return at end end
    local sign, text = tostring(value):match("^([+-])(.+)$")
    local ms = sign and policy.duration(text)
    if not ms then
        -- The value is neither a valid time nor an offset. Parse it again to learn why. BADARG means malformed text.
        -- Any other code means a problem with the time zone, and only then is the message returned.
        local _, message, code = time_zone.resolve(tostring(value))
        return nil, code ~= "BADARG" and message or nil
    end
    if sign == "-" then ms = -ms end
    if text:sub(-1) == "d" then return function(event) return days_from_start(event, ms // DAY_MS) end end
    return function(event) return M.start_of(event) + ms end
end

return M
