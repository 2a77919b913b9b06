--- What the shipped rules share: checked parameters, places of an ask, moments in time.
local time_zone = require "engine.time_zone"
local policy = require "engine.policy"

local M = {}

-- ---- Parameters -------------------------------------------------------------------

local function misuse(level, text, ...) error(text:format(...), level + 1) end

-- Why this is no list of texts, as the end of an error behind its name.
local function texts_fault(list)
    local fault = policy.list_fault(list)
    if fault then return fault end
    for i, text in ipairs(list) do
        if type(text) ~= "string" then return ("[%d] is a %s, not a text"):format(i, type(text)) end
        if text == "" then return ("[%d] is an empty text"):format(i) end
    end
end

--- Each kind of parameter: its name in an error, and a function that reads a value. That gives nil for a
--- wrong one, and the fault within it where there is one to tell.
local KINDS = {
    count = { "a whole number, 1 or more",
        function(v) return math.type(v) == "integer" and v >= 1 and v or nil end },
    percent = { "a percentage above 0",
        function(v) return type(v) == "number" and v > 0 and v or nil end },
    number = { "a number above 0",
        function(v) return type(v) == "number" and v > 0 and v or nil end },
    boolean = { "true or false", function(v) if type(v) == "boolean" then return v end end },
    text = { "a text", function(v) return type(v) == "string" and v ~= "" and v or nil end },
    texts = { "a list of texts", function(v)
        if type(v) == "string" then v = { v } end
        if type(v) ~= "table" or next(v) == nil then return nil end
        local fault = texts_fault(v)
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
}
KINDS.roles = { "a list of roles", KINDS.texts[2] }

-- The value as one of that kind, or an error at `level`, as of `error`.
local function checked(level, rule, name, kind, value)
    local out, fault = KINDS[kind][2](value)
    if out ~= nil then return out end
    if fault then misuse(level + 1, "%s: %s%s", rule, name, fault) end
    misuse(level + 1, "%s: %s must be %s", rule, name, KINDS[kind][1])
end

local function sorted(keys)
    local out = {}
    for key in pairs(keys) do out[#out + 1] = tostring(key) end
    table.sort(out)
    return table.concat(out, ", ")
end

--- Reads a rule's parameters. `kinds` names the kind of each; each also takes `exempt`,
--- a list of roles (such as "box-office") that it does not concern.
---@param rule string its name, for errors
---@param spec table|nil
---@param kinds table<string, string>
---@param level? integer where the mistake is, as of `error`; 3 when not given: the line that made the rule
---@return table values checked: durations in ms, moments as functions
function M.read(rule, spec, kinds, level)
    level = level or 3
    local out = {}
    if spec == nil then return out end
    if type(spec) ~= "table" then misuse(level, "%s: a table of parameters is expected", rule) end
    for key, value in pairs(spec) do
        local kind = key == "exempt" and "roles" or kinds[key]
        if not kind then
            local others = sorted(kinds)
            misuse(level, "%s: there is no parameter '%s'; it takes %s%sexempt", rule, tostring(key), others,
                others ~= "" and ", " or "")
        end
        out[key] = checked(level, rule, key, kind, value)
    end
    return out
end

--- One value that a rule cannot do without.
function M.need(rule, name, kind, value)
    local read = checked(3, rule, name, kind, value) -- no tail call: the levels are counted
    return read
end

M.misuse = misuse

--- The verbs of rules about the make-up of a party. They judge the `confirm` as well, because a hold may
--- have given seats back since it was taken, and giving back is never judged.
M.PARTY = { "take", "reseat", "confirm" }

--- The verbs of limits for a customer: whoever is given an order has it from then on.
M.GETS = { "take", "reseat", "give" }

--- Has the customer that order already, so that its places are among what the customer has?
---@param ask Ask
---@return boolean
function M.has_order(ask) return ask.order ~= nil and ask.verb ~= "take" and ask.verb ~= "give" end

--- The hint for a party that breaks such a rule. A hold cannot take more seats, so at a `confirm` it has to
--- be released first.
---@param ask Ask
---@param text string for a take or a move
---@return string
function M.party_hint(ask, text)
    return ask.verb == "confirm" and "release the hold, then " .. text or text
end

-- ---- Places -----------------------------------------------------------------------

--- Places of the asked event, areas counted by heads.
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

--- Does a move leave the order no more places of the event than it had? A customer may have more than a
--- limit, from an exempt role or an earlier policy, and still wish to sit elsewhere.
---@param ask Ask
---@param count? fun(places: Place[], event: Event): integer how the limit counts, else by heads
---@return boolean
function M.adds_nothing(ask, count)
    count = count or M.heads
    return ask.verb == "reseat" and count(ask.gains, ask.event) <= count(ask.leaves, ask.event)
end

--- Does a move leave the order as many places of the event as it had?
---@param ask Ask
---@return boolean
function M.keeps_size(ask)
    return ask.verb == "reseat" and M.heads(ask.gains, ask.event) == M.heads(ask.leaves, ask.event)
end

--- The numbered seats among the places.
---@param places Place[]
---@return Seat[]
function M.seats(places)
    local out = {}
    for _, place in ipairs(places) do
        if place.seat then out[#out + 1] = place.seat end
    end
    return out
end

--- The seats' labels, as a list for an answer.
function M.labels(seats)
    local out = json and json.list {} or {}
    for i, seat in ipairs(seats) do out[i] = type(seat) == "string" and seat or seat.label end
    return out
end

--- A list of names as a set.
function M.set(list)
    local out = {}
    for _, name in ipairs(list or {}) do out[name] = true end
    return out
end

-- ---- Time ---------------------------------------------------------------------------

--- A time in ms: an integer (ms since 1970), or text such as "2026-05-01 10:00" in UTC, with an offset or with the
--- name of a zone behind it.
---@param value integer|string
---@return integer|nil ms
function M.time(value)
    if type(value) == "number" then return math.tointeger(value) end
    if type(value) ~= "string" then return nil end
    local seconds, ms = time_zone.parse(value)
    return seconds and seconds * 1000 + (ms or 0) or nil
end

--- Rejects the request because a time zone cannot be loaded. Using UTC instead would move the sale by hours.
local function deny_zone(event, message)
    policy.deny { code = "CONFLICT", message = ("event %s: %s"):format(event.id, message) }
end

--- Returns when the event starts, from its attribute `start`. A local time is in the zone that the attribute `zone`
--- names, or in UTC if the event has no such attribute or there is no such zone.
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
    start = M.time(start)
    if not start then
        policy.deny { code = "CONFLICT", message = ("event %s does not say when it starts"):format(event.id),
            hint = [[set-event EVENT --merge '{"start":"2026-05-01 20:00 Europe/Berlin"}']] }
    end
    return start
end

--- Returns the same time of day as the event's start, a number of calendar days later in the event's zone.
local function days_from_start(event, days)
    local start, zone = M.start_of(event), event.time_zone
    if not zone then
        local named = event.attributes.zone
        local _, message, code = time_zone.check(type(named) == "string" and named or time_zone.venue() or "UTC")
        if code == "INTERNAL" then deny_zone(event, message) end
    end
    return time_zone.add_days(zone or "UTC", start, days)
end

--- Reads a moment: a time, or a signed duration from the event's start. Days ("-30d") are calendar days in the
--- event's zone, and all other units ("-48h") are elapsed time.
---@param value integer|string
---@return nil|fun(event: Event): integer
---@return string? zone_error if the time names a zone that cannot be loaded
function M.moment(value)
    local at = M.time(value)
    if at then return function() return at end end
    local sign, text = tostring(value):match("^([+-])(.+)$")
    local ms = sign and policy.duration(text)
    if not ms then
        local _, message, code = time_zone.resolve(tostring(value))
        return nil, code ~= "BADARG" and message or nil
    end
    if sign == "-" then ms = -ms end
    if text:sub(-1) == "d" then return function(event) return days_from_start(event, ms // 86400000) end end
    return function(event) return M.start_of(event) + ms end
end

return M
