--- The rule `window`, which limits when seats are on sale, and the wrapper `online`, which exempts the box office from
--- a rule.
local code_data = require "engine.code_data"
local common = require "usher.rules.common"
local policy = require "engine.policy"
local sale_dates = require "engine.sale_dates"
local rule = policy.rule

---@class (partial) Rules
local M = {}

-- Parses the parameter `codes` into a map. A list such as { "FAN", "CLUB" } maps each code to true. A table of start
-- times maps each code to a function, which returns the time from which the code is valid for an event.
local function parse_codes(codes)
    if codes == nil then return nil end
    local out, is_valid, list = {}, false, {}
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
        if code_data.has(ask, code) and (from == true or now >= from(event)) then return true end
    end
    return false
end

--- Returns when the general sale and the presale of a `window` rule start and end for an event. `given` and `codes` are
--- the rule's parsed parameters.
---@return SalePeriod
local function period_of(given, codes, event)
    local from, to = given.from and given.from(event), given.to and given.to(event)
    if not codes then return { opens_at = from, closes_at = to } end
    -- With codes, `from` to `to` is the presale, and the general sale starts at `to`. The presale cannot start before
    -- the first code is valid. `true` means that a code has no start time of its own.
    local first_code = math.maxinteger
    for _, valid_from in pairs(codes) do
        first_code = math.min(first_code, valid_from == true and 0 or valid_from(event))
    end
    return { opens_at = to or math.maxinteger, presale_at = math.max(from or 0, first_code),
        accepts = function(ask, now) return has_code(codes, ask, event, now) end }
end

--- The parameters of `rules.window`. At least one of `from`, `to` and `codes` is required.
---@class WindowSpec
---@field from? integer|string The time when the sale starts.
---@field to? integer|string The time when the sale ends. With `codes`, it is the time when the general sale starts.
---@field codes? string[]|table<string, integer|string> The presale codes. A table such as
--- `{ GOLD = time, FAN = time }` gives each code its own start time.
---@field exempt? string[] Roles that the rule does not apply to.

--- Limits when seats are sold. Without `codes`, seats are on sale from `from` until `to`. With `codes`, the period from
--- `from` to `to` is a presale that requires one of the codes. After the presale, everyone can buy.
---@param spec WindowSpec The rule's parameters.
---@return Rule rule A rule that rejects with `DENIED`.
function M.window(spec)
    local codes, copy = parse_codes(spec and spec.codes), {}
    for key, value in pairs(spec or {}) do
        if key ~= "codes" then copy[key] = value end
    end
    local given = common.read("window", copy, { from = "moment", to = "moment" })
    if not (given.from or given.to or codes) then common.misuse(2, "window: from, to or codes is required") end
    local fixed_from, fixed_to = common.time(copy.from), common.time(copy.to)
    if fixed_from and fixed_to and fixed_to <= fixed_from then common.misuse(2, "window: it ends before it begins") end

    local window = rule {
        name = "window", exempt = given.exempt,
        check = function(tx, ask)
            local to = given.to and given.to(ask.event)
            if given.from and tx.now < given.from(ask.event) then
                return nil, { message = "the sale has not begun",
                    hint = "it begins on " .. sale_dates.local_time(ask.event, given.from(ask.event)) }
            end
            if not codes then
                if to and tx.now >= to then return nil, { message = "the sale has ended" } end
                return true
            end
            -- With codes, `to` ends the presale, and everyone may buy after it.
            if (to and tx.now >= to) or has_code(codes, ask, ask.event, tx.now) then return true end
            return nil, { message = "this is a presale, which requires a code",
                hint = "enter it with --code" }
        end,
    }
    sale_dates.periods[window.check] = function(event) return period_of(given, codes, event) end
    return window
end

--- Makes a rule apply only to online sales. Users with the access level `operator` or higher, such as cashiers, are
--- exempt from the rule.
---@param inner Rule|function The rule, such as `rules.window { to = "-30m" }`.
---@return Rule rule The rule with the same name.
function M.online(inner)
    local online = rule(inner)
    if online.overbook then common.misuse(2, "online: a rule that limits overbooking must apply to everyone") end
    for _, member in ipairs { "check", "seat" } do
        local evaluate = online[member]
        if evaluate then
            online[member] = function(tx, ask, ...)
                if sale_dates.is_box_office(ask.user) then return true end
                return evaluate(tx, ask, ...)
            end
            -- If the inner rule defines when the sale is open, the shop must find those times under the wrapper too.
            sale_dates.periods[online[member]] = sale_dates.periods[evaluate]
        end
    end
    return online
end

return M
