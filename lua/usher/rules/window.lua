--- The rule `window`, which limits when seats are on sale, and the wrapper `online`, which exempts the box office from
--- a rule.
local common = require "usher.rules.common"
local grants = require "engine.plugin_grants"
local policy = require "engine.policy"
local named_places = require "engine.named_places"
local sale_periods = require "engine.sale_periods"
local typed_codes = require "engine.typed_codes"
local rule = policy.rule

---@class (partial) Rules
local M = {}

-- Parses the parameter `codes`, and returns a table that is keyed by code. If `codes` is a list such as { "FAN" }, each
-- value in the result is true. If `codes` maps codes to start times, each value in the result is a function. That
-- function returns the code's start time for a given event.
local function parse_codes(codes)
    if codes == nil then return nil end
    local out = {}
    local is_valid = false -- Ends up true if `codes` is a non-empty table whose entries all have a valid form.
    local list = {} -- The entries with integer keys, which are checked for gaps below.
    if type(codes) == "table" then
        for key, value in pairs(codes) do
            is_valid = true
            if math.type(key) == "integer" and type(value) == "string" then
                out[value], list[key] = true, value
            elseif type(key) == "string" then
                local moment, zone_error = common.moment(value)
                out[key] = moment or common.misuse(3, "window: the time of code '%s' is not valid%s", key,
                    zone_error and ": " .. zone_error or "")
            else
                is_valid = false
                break
            end
        end
    end
    local fault = policy.list_fault(list)
    if fault then common.misuse(3, "window: codes%s", fault) end
    if not is_valid then common.misuse(3, "window: codes must be a list of strings, or a table of code = time") end
    return out
end

--- Returns whether the request `ask` has one of the parsed `codes` that is valid for the event at the time `now`.
local function has_code(codes, ask, event, now)
    for code, from in pairs(codes) do
        -- `from` is true for a code without its own start time, and otherwise a function that returns that time.
        if typed_codes.has(ask, code) and (from == true or now >= from(event)) then return true end
    end
    return false
end

--- Computes the sale dates that a `window` rule sets for an event: the start of the presale, and the start and end of
--- the general sale. `given` (with `from` and `to`) and `codes` are the rule's parsed parameters.
---@return SalePeriod
local function period_of(given, codes, event)
    local from, to = given.from and given.from(event), given.to and given.to(event)
    if not codes then return { opens_at = from, closes_at = to } end
    -- The rule has presale codes. The presale starts at `from`, or later if no code is valid yet at that time.
    local earliest_code_start = math.maxinteger
    for _, valid_from in pairs(codes) do
        -- `valid_from` is `true` instead of a function if the code has no start time of its own.
        earliest_code_start = math.min(earliest_code_start, valid_from == true and 0 or valid_from(event))
    end
    -- The general sale starts at `to`. If `to` is not given, it never starts.
    return { opens_at = to or math.maxinteger, presale_at = math.max(from or 0, earliest_code_start),
        accepts = function(ask, now) return has_code(codes, ask, event, now) end }
end

--- The parameters of `rules.window`. At least one of `from`, `to` and `codes` is required.
---@class WindowSpec
---@field from? integer|string The time when the sale starts.
---@field to? integer|string The time when the sale ends. With `codes`, it is the time when the general sale starts.
---@field codes? string[]|table<string, integer|string> The presale codes. A table such as
--- `{ GOLD = time, FAN = time }` gives each code its own start time.
---@field exempt? string[] Roles that the rule does not apply to.

--- Limits when seats are sold, for example with a cutoff that closes sales before the start. Without `codes`, seats are
--- on sale from `from` until `to`. With `codes`, the period from `from` to `to` is a presale that requires one of the
--- codes. After the presale, everyone can buy. A buyer who has held seats in time can still pay for them.
---
---     rules = { rules.window { from = "-60d", to = "-30m" } }
---@param spec WindowSpec The rule's parameters.
---@return Rule rule A rule that rejects with `DENIED`.
function M.window(spec)
    local codes, spec_without_codes = parse_codes(spec and spec.codes), {}
    for key, value in pairs(spec or {}) do
        if key ~= "codes" then spec_without_codes[key] = value end
    end
    local given = common.read("window", spec_without_codes, { from = "moment", to = "moment" })
    if not (given.from or given.to or codes) then common.misuse(2, "window: from, to or codes is required") end
    -- Only absolute times can be compared now. common.time returns nil for a time that is relative to the event.
    local fixed_from, fixed_to = common.time(spec_without_codes.from), common.time(spec_without_codes.to)
    if fixed_from and fixed_to and fixed_to <= fixed_from then common.misuse(2, "window: it ends before it begins") end

    local window = common.rule_of_moment(given, {
        name = "window",
        check = function(tx, ask)
            local to = given.to and given.to(ask.event)
            local from = given.from and given.from(ask.event)
            local function is_open_early() return grants.is_open_early(tx, ask, not codes and from or to) end
            if from and tx.now < from and not is_open_early() then
                return nil, { reason = "sale_not_begun", message = "the sale has not begun",
                    hint = "it begins on " .. sale_periods.local_time(ask.event, from) }
            end
            if not codes then
                if to and tx.now >= to then return nil, { reason = "sale_ended", message = "the sale has ended" } end
                return true
            end
            -- The rule has presale codes. A buyer needs one until the time `to`, and after that everyone may buy.
            if (to and tx.now >= to) or has_code(codes, ask, ask.event, tx.now) or is_open_early() then return true end
            return nil, { reason = "presale", message = "this is a presale, which requires a code",
                hint = "enter it with --code" }
        end,
    })
    -- Register the rule's sale dates, so that the engine can report when an event is on sale.
    sale_periods.periods[window.check] = function(event) return period_of(given, codes, event) end
    return window
end

--- Makes a rule apply only to online sales. Users with the access level `operator` or higher, such as cashiers, are
--- exempt from the rule.
---
---     rules = { rules.online(rules.max_per_customer(6)) }
---@param inner Rule|function The rule, such as `rules.window { to = "-30m" }`.
---@return Rule rule The rule with the same name.
function M.online(inner)
    local online = rule(inner)
    if online.overbook then common.misuse(2, "online: a rule that limits overbooking must apply to everyone") end
    -- A rule can have two callbacks: `check` for the whole request, and `seat` for each seat. Wrap both.
    for _, callback_name in ipairs { "check", "seat" } do
        local evaluate = online[callback_name]
        if evaluate then
            online[callback_name] = function(tx, ask, ...)
                if sale_periods.is_box_office(ask.user) then return true end
                return evaluate(tx, ask, ...)
            end
            -- `sale_periods.periods` maps a rule's callback to its sale dates. Give the new callback the same dates.
            sale_periods.periods[online[callback_name]] = sale_periods.periods[evaluate]
            named_places.inherit(online[callback_name], evaluate)
        end
    end
    return online
end

return M
