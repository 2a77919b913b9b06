--- Implements `policy{...}`, `rule{...}` and `deny{...}`, which are globals in every policy
--- (docs/reference/lua-api.md).
---
--- They validate their arguments when the policy is loaded, so that a misspelled key fails the deployment rather than a
--- sale. They also normalize the values into the form that the policy VM reads.
local charges = require "engine.charges"
local did_you_mean = require "base.did_you_mean"
local hook_list = require "engine.hook_list"
local shapes = require "base.shapes"
local wrappers = require "engine.wrappers"

---@class (partial) Rule
---@field overbook? boolean Whether the rule lets an area exceed its capacity.
---@field exempts? boolean Whether `exempt` has any role.

---@class (partial) Settings
---@field judges table<string, Rule[]> The rules for each kind of request, such as "take".
---@field observers Rule[] The rules that only observe. `rules` and `judges` have the others.
---@field observing table<string, Rule[]> Like `judges`, for `observers`.
---@field questions? table[] The validated questions.
---@field charges? table[]|function The validated charges, or the function that returns them.
---@field rulesets table<string, Settings>

local M = {}

--- A rejection. A rule or a command passes this table to `deny`, or returns `nil` followed by this table.
---@class Denial
---@field code? string An [error code](errors.md). The default is `"DENIED"`.
---@field message string What went wrong, for people. The word `SEAT` is replaced by the label of `seat`.
---@field reason? string A [name for the cause](errors.md#reasons), for programs, in lowercase letters and `_`.
---@field values? table<string, string|number|boolean> The values that the message contains. They need a `reason`.
---@field hint? string Advice on what to do next.
---@field otherwise? string The hint to use if `hint` is nil and Usher finds no nearby seats to suggest.
---@field seat? Seat|Area|Place|string The seat or area that caused the rejection, or its label.
---@field alternative? (Seat|string)[] Seats to suggest instead. They are suggested only if all rules allow them.
---@field rule? string The name of the rule that rejected the request. Usher sets it.

--- A validated rule. The function `rule` and the functions of `usher.rules` return values of this type.
---@class Rule
---@field name string The rule's name.
---@field code string The error code of its rejections.
---@field message? string The default message of its rejections.
---@field reason? string The reason that goes with the default message.
---@field hint? string The default hint of its rejections.
---@field exempt table<string, true> The roles that the rule does not apply to.
---@field on table<string, true> The verbs that the rule evaluates.
---@field observe? boolean Whether the rule only counts what it would reject.
---@field seat? fun(tx: Tx, ask: Ask, seat: Seat): boolean Evaluates one numbered seat.
---@field check? fun(tx: Tx, ask: Ask): true|nil, Denial? Evaluates the whole request.

--- Converts a number of seconds, or text such as "90", "15m" or "2h", to milliseconds.
---@param value integer|string
---@return integer|nil ms Nil if the value is not a duration. Text without a unit is read as seconds.
function M.duration(value)
    if math.type(value) ~= "integer" and type(value) ~= "string" then return nil end
    return (require("base.codecs").duration(tostring(value)))
end

local function raise(level, text, ...) error(text:format(...), level + 1) end

--- Raises an error if `t` has a key that is not in `known`. A misspelled key is the most common mistake in a policy.
--- `what` names the table in the message, and `level` is the stack level to blame, as for `error`.
local function check_keys(what, t, known, level)
    local problem = shapes.unknown_key(t, known)
    if problem then raise(level + 1, "%s: %s", what, problem) end
end

--- Raises an error about `what`, at the caller's stack `level`, unless `value` is nil or has the wanted type.
local function check_type(what, value, wanted, level)
    if value ~= nil and type(value) ~= wanted then
        raise(level + 1, "%s is a %s, not a %s", what, type(value), wanted)
    end
end

M.list_fault = shapes.list_fault

--- Raises an error if `list` has gaps or named keys. `what` names the list in the message. `level` is the stack level
--- that the caller would pass to error().
local function check_list(what, list, level)
    local fault = M.list_fault(list)
    if fault then raise(level + 1, "%s%s", what, fault) end
end

--- Maps each function of usher.rules to its name. An error message needs the name if a policy's list of rules contains
--- such a function instead of the rule that the function returns.
---@type table<function, string>
M.makers = {}

--- Maps a price function to the ticket types that it supports. usher.rules.price_zones registers its functions here.
---@type table<function, string[]>
M.ticket_types = setmetatable({}, { __mode = "k" })

--- The declarations of all features, in their order. features/assembly/start.lua fills this table.
---@type PolicyFeatures
M.features = { complete = function() end }

--- Maps each validated policy to the argument of its `policy{...}`.
---@type table<table, table>
M.specs = setmetatable({}, { __mode = "k" })

--- Raises an error if `value` is a function of usher.rules that the policy forgot to call, such as `rules.window`
--- instead of `rules.window(...)`.
local function check_called(what, value, level)
    local name = type(value) == "function" and M.makers[value]
    if name then raise(level + 1, "%s is the function %s: call it", what, name) end
end

--- Returns true if a table has a numeric key.
local function has_number(t)
    for key in pairs(t) do
        if type(key) == "number" then return true end
    end
    return false
end

-- Converts a name or a list of names to a set. It also accepts a set, because a validated rule may be validated again.
local function name_set(list, what, level)
    local set = {}
    if type(list) == "string" then list = { list } end
    check_type(what, list, "table", level + 1)
    local is_list = list and has_number(list) -- A list has numeric keys, and a set does not.
    if is_list then check_list(what, list, level + 1) end
    for key, value in pairs(list or {}) do
        local name = is_list and value or key
        if type(name) ~= "string" then raise(level + 1, "%s: a list of names is expected", what) end
        if not is_list and value ~= true then
            raise(level + 1, "%s.%s is a %s, not true", what, name, type(value))
        end
        set[name] = true
    end
    return set
end

local CODES = {}
for code in ([[BADARG NOTFOUND TAKEN LIMIT DENIED EXPIRED CONFLICT NOQUORUM NOTREADY UNKNOWN NOAUTH NOPERM
    BUSY TOOBIG NOSPACE INTERNAL]]):gmatch("%u+") do
    CODES[code] = true
end

-- The keys that a rejection may have. Those marked false are allowed too, but error messages do not suggest them.
-- `rule` and `policy` occur when a caught rejection is raised again. A built-in rule sets `singles`, an option for the
-- search for alternative seats.
local DENIAL = { code = true, message = true, hint = true, otherwise = true, seat = true, alternative = true,
    reason = true, values = true, rule = false, policy = false, singles = false }

--- Returns an error message if `code` is given but is not one of the error codes that a rejection may have.
local function code_error(code)
    if code == nil or CODES[code] then return nil end
    return ("there is no code '%s'%s"):format(tostring(code), did_you_mean.hint(code, CODES))
end

--- Returns an error message if a reason or its values are given but invalid.
local function reason_error(reason, values)
    if reason ~= nil and (type(reason) ~= "string" or not reason:find "^[a-z_]+$") then
        return "reason is not a name in lowercase letters and _, such as too_young; put a sentence in message"
    end
    if values == nil then return nil end
    if type(values) ~= "table" then return ("values is a %s, not a table"):format(type(values)) end
    if reason == nil then return "values needs a reason" end
    for name, value in pairs(values) do
        local kind = type(value)
        if type(name) ~= "string" then return "values is a list, but each value needs a name" end
        if kind ~= "string" and kind ~= "number" and kind ~= "boolean" then
            return ("values.%s is a %s, not a string, number or boolean"):format(name, kind)
        end
    end
end

local TEXTS = { "message", "hint", "otherwise" }

--- Returns an error message if a field of the rejection has an invalid value, and nil otherwise. Ignores unknown keys.
---@param denial table
---@return string|nil
function M.wrong_members(denial)
    for _, key in ipairs(TEXTS) do
        local kind = type(denial[key])
        if kind ~= "string" and kind ~= "number" and kind ~= "nil" then
            return ("%s is a %s, not a string"):format(key, kind)
        end
    end
    local seat_type, alternative_type = type(denial.seat), type(denial.alternative)
    if seat_type == "number" or seat_type == "boolean" or seat_type == "function" then
        return ("seat is a %s, not a seat or its label"):format(seat_type)
    end
    if alternative_type ~= "table" and alternative_type ~= "nil" then
        return ("alternative is a %s, not a list of seats"):format(alternative_type)
    end
    return code_error(denial.code)
end

--- Returns an error message if the rejection has an unknown key or an invalid value, and nil otherwise.
---@param denial table
---@return string|nil
function M.wrong_denial(denial)
    for key in pairs(denial) do
        if DENIAL[key] == nil then
            return ("unknown key '%s'%s"):format(tostring(key), did_you_mean.hint(key, DENIAL))
        end
    end
    return M.wrong_members(denial) or reason_error(denial.reason, denial.values)
end

--- Rejects the current request by raising the rejection as an error. Never returns.
---@param denial Denial|string
function M.deny(denial)
    if type(denial) == "string" then denial = { message = denial } end
    if type(denial) ~= "table" then error("deny: a table or a string is expected", 2) end
    local problem = M.wrong_denial(denial)
    if problem then error("deny: " .. problem, 2) end
    local out = {}
    for key, value in pairs(denial) do out[key] = value end
    out.code = out.code or "DENIED"
    error(out, 0)
end

local RULE_KEYS = { name = true, code = true, message = true, reason = true, hint = true, exempt = true,
    on = true, observe = true, seat = true, check = true, overbook = false,
    exempts = false }
local VERBS = { take = true, reseat = true, confirm = true, extend = true, wait = true, split = true,
    give = true, join = true, scan = true, reenter = true, always = true, keep = false }
-- `keep` is the check at the end of a request (engine/kept_rules.lua). `always` extends it to the customer's other
-- bookings.
local ALWAYS = { "take", "reseat", "confirm", "keep" }

-- Rules and hooks are named after the change, whereas authors think of the command.
local CHANGES = { hold = "take", book = "take", best = "take", sell = "take", move = "reseat", swap = "reseat" }

local function verb_hint(name, known)
    local change = CHANGES[name] and ("; the command %s counts as '%s'"):format(name, CHANGES[name])
    return did_you_mean.hint(name, known) .. (change or "")
end

--- Validates and normalizes a rule. A plain function is used as its `check`.
---@param spec table|function
---@return Rule
function M.rule(spec)
    if type(spec) == "function" then spec = { check = spec } end
    -- The number 2 in the calls below is a stack level. It makes errors point at the line that defines the rule.
    if type(spec) ~= "table" then error("rule: a table or a function is expected", 2) end
    check_keys("rule", spec, RULE_KEYS, 2)
    check_type("rule: seat", spec.seat, "function", 2)
    check_type("rule: check", spec.check, "function", 2)
    for _, key in ipairs { "name", "code", "message", "hint" } do
        check_type("rule: " .. key, spec[key], "string", 2)
    end
    local problem = code_error(spec.code) or reason_error(spec.reason)
    if problem then error("rule: " .. problem, 2) end
    if not spec.seat and not spec.check then
        error("rule: `seat` or `check` is required", 2)
    end
    local what = spec.name and "rule " .. spec.name or "rule"
    local on = name_set(spec.on or { "take", "reseat" }, what .. ": on", 2)
    if next(on) == nil then raise(2, "%s: on is empty, so the rule would never run", what) end
    for verb in pairs(on) do
        if VERBS[verb] == nil then
            raise(2, "%s: on: unknown verb '%s'%s", what, verb, verb_hint(verb, VERBS))
        end
    end
    for _, verb in ipairs(on.always and ALWAYS or {}) do on[verb] = true end
    check_type(what .. ": observe", spec.observe, "boolean", 2)
    if spec.observe and (on.reenter or spec.overbook) then
        raise(2, "%s: it allows more instead of rejecting, so it has nothing to observe", what)
    end
    if (on.wait or on.join) and not spec.check then
        raise(2, '%s: on: "%s" requires `check`, because a waiting customer has no seats yet', what,
            on.wait and "wait" or "join")
    end
    if (on.scan or on.reenter) and spec.seat then
        raise(2, "%s: a rule for the door has only `check`, which finds the tickets in ask.seats", what)
    end
    if on.reenter and next(on, (next(on))) then
        raise(2, '%s: on: "reenter" must be alone, because such a rule admits every used ticket that it allows', what)
    end
    local out = {}
    for key, value in pairs(spec) do out[key] = value end
    out.code = spec.code or "DENIED"
    out.exempt = name_set(spec.exempt, what .. ": exempt", 2)
    out.exempts = next(out.exempt) ~= nil or nil -- A quick test for whether any role is exempt.
    out.on = on
    return out
end

--- Validates a list of rules, and returns normalized copies that all have a name. Errors are raised at stack `level`.
local function rule_list(list, what, level)
    if type(list) == "function" or type(list) == "table" and (list.check or list.seat) then
        raise(level + 1, "%s is a rule, not a list of rules", what)
    end
    check_type(what, list, "table", level + 1)
    check_list(what, list, level + 1)
    local out = {}
    for i, entry in ipairs(list) do
        if type(entry) ~= "table" and type(entry) ~= "function" then
            raise(level + 1, "%s[%d] is a %s, not a rule", what, i, type(entry))
        end
        check_called(("%s[%d]"):format(what, i), entry, level + 1)
        local one = M.rule(entry) -- This is a copy, because the same rule may be in several lists.
        one.name = one.name or ("rule " .. i)
        out[i] = one
    end
    return out
end

-- Validates a list of commands. An element may itself be a list, because a module can return several commands.
local function check_commands(list, what, level)
    if type(list) == "table" and list.name ~= nil then
        raise(level + 1, "%s is a command, not a list of commands", what)
    end
    check_type(what, list, "table", level + 1)
    check_list(what, list, level + 1)
    for i, entry in ipairs(list) do
        if type(entry) == "table" and entry.name == nil then
            check_commands(entry, ("%s[%d]"):format(what, i), level + 1)
        end
    end
    return list
end

-- Returns a map from each kind of request, such as "take", to the list of rules that evaluate it.
local function rules_by_verb(rules)
    local out = {}
    for verb in pairs(VERBS) do
        out[verb] = {}
        for _, one in ipairs(rules) do
            if one.on[verb] then table.insert(out[verb], one) end
        end
    end
    return out
end

local HOOKS = hook_list.with_scope("ruleset", "policy")
M.HOOKS = HOOKS

--- Validates a table of hooks and returns it, or an empty table for nil. Errors are raised at stack `level`.
local function hook_table(hooks, what, level)
    check_type(what, hooks, "table", level + 1)
    for name, hook in pairs(hooks or {}) do
        if not HOOKS[name] then
            raise(level + 1, "%s: unknown hook '%s'%s", what, tostring(name), verb_hint(name, HOOKS))
        end
        check_type(what .. "." .. name, hook, "function", level + 1)
        if hook_list.SCOPES[name] == "policy" and what ~= "policy: hooks" then
            raise(level + 1, "%s: %s is allowed only in the policy's own hooks", what, name)
        end
    end
    return hooks or {}
end

--- Returns spec[key] in milliseconds, or `default` if it is absent. An invalid duration raises an error at stack
--- `level`.
---@return integer ms
local function duration_of(spec, key, default, what, level)
    if spec[key] == nil then return default end
    if type(spec[key]) == "number" then
        raise(level + 1, '%s: %s = %s needs a unit: write "%ss"', what, key, spec[key], spec[key])
    end
    local ms = M.duration(spec[key])
    if not ms or ms == 0 then
        raise(level + 1, "%s: %s is not a duration such as \"15m\"", what, key)
    end
    return ms
end

local BEST = { score = true, orphans = true }

-- Validates the policy's `best`, which holds the default options for choosing seats.
local function best_settings(best, what, level)
    check_type(what, best, "table", level + 1)
    check_keys(what, best, BEST, level + 1)
    if best.score ~= nil and type(best.score) ~= "function" and type(best.score) ~= "table" then
        raise(level + 1, "%s: score must be a function or a value from usher.scores", what)
    end
    return best
end

local SETTINGS = { types = true, hold_ttl = true, hold_max = true, wait_ttl = true, late_confirm = true, best = true,
    rules = true, price = true, charges = true, questions = true, hooks = true, settings = true }
local POLICY = { name = true, usher = true, rulesets = true, commands = true, wrappers = true }
-- The manual has these keys. In a program without their features, they are no misspellings.
local OPTIONAL_KEYS = { codes = true, productions = true, waiting_room = true }

--- Returns the sets of the keys that a ruleset and that a policy may have.
local function known_keys()
    local of_ruleset, of_policy = {}, {}
    for key in pairs(SETTINGS) do of_ruleset[key], of_policy[key] = true, true end
    for key in pairs(POLICY) do of_policy[key] = true end
    for _, feature in ipairs(M.features) do
        for key in pairs(feature.settings or {}) do of_ruleset[key], of_policy[key] = true, true end
        for _, key in ipairs(feature.keys or {}) do of_policy[key] = true end
    end
    return of_ruleset, of_policy
end

--- Raises an error if `spec` has a key whose feature this program lacks.
local function check_features(what, spec, policy_keys, level)
    for key in pairs(OPTIONAL_KEYS) do
        if spec[key] ~= nil and not policy_keys[key] then
            raise(level + 1, "%s: the key '%s' needs the shop, which this program lacks; remove the key, or run the "
                .. "complete usher", what, key)
        end
    end
end

-- Validates and converts a list of charges. A function is returned unchanged, and its result is validated at each call.
local function charge_list(list, what, level)
    if type(list) == "function" then return list end
    local out, problem = charges.read(list)
    -- If `problem` starts with an index such as "[2]", append it without a colon, to get "charges[2]: ...".
    if problem then raise(level + 1, "%s: charges%s%s", what, problem:find "^%[" and "" or ": ", problem) end
    return out
end

--- Validates the settings that policies and rulesets share. Settings that `spec` omits come from `base`. Returns
--- the combined settings. Error messages start with `what`, and are raised at the stack level `level`.
local function settings(spec, base, what, level)
    local out = {}
    for key, value in pairs(base) do out[key] = value end
    for key, value in pairs(spec) do out[key] = value end
    out.hold_ttl = duration_of(spec, "hold_ttl", base.hold_ttl, what, level + 1)
    out.hold_max = duration_of(spec, "hold_max", base.hold_max, what, level + 1)
    -- hold_max must be at least hold_ttl. A shorter value is an error if `spec` sets it, and is increased if inherited.
    if out.hold_max < out.hold_ttl then
        if spec.hold_max then raise(level + 1, "%s: hold_max is shorter than hold_ttl", what) end
        out.hold_max = out.hold_ttl
    end
    -- Limit wait_ttl to hold_max. A larger value is not an error, because a deployed policy may have such a value and
    -- must still load.
    out.wait_ttl = math.min(duration_of(spec, "wait_ttl", base.wait_ttl, what, level + 1), out.hold_max)
    out.wait_ttl_is_set = spec.wait_ttl ~= nil or base.wait_ttl_is_set == true
    check_type(what .. ": price", spec.price, "function", level + 1)
    check_called(what .. ": price", spec.price, level + 1)
    out.charges = spec.charges ~= nil and charge_list(spec.charges, what, level + 1) or base.charges
    out.declared_charges = out.charges -- A feature may wrap `charges` in a function.
    if spec.questions ~= nil then
        local problem
        out.questions, problem = require("engine.questions").read(spec.questions)
        if problem then raise(level + 1, "%s: %s", what, problem) end
    end
    for _, feature in ipairs(M.features) do
        for key, read in pairs(feature.settings or {}) do
            if spec[key] then
                local is_valid, result = pcall(read, spec[key])
                -- On failure, `result` is the error message. Remove the "FILE:LINE:" prefix from the message.
                if not is_valid then
                    raise(level + 1, "%s: %s", what, tostring(result):match(key .. ":.*") or result)
                end
                out[key] = result
            end
        end
    end
    check_type(what .. ": types", spec.types, "table", level + 1)
    check_type(what .. ": late_confirm", spec.late_confirm, "boolean", level + 1)
    out.best = spec.best and best_settings(spec.best, what .. ": best", level + 1) or base.best
    if spec.rules ~= nil then
        out.rules, out.observers = {}, {}
        for _, one in ipairs(rule_list(spec.rules, what .. ": rules", level + 1)) do
            table.insert(one.observe and out.observers or out.rules, one)
        end
    end
    out.judges, out.observing = rules_by_verb(out.rules), rules_by_verb(out.observers)
    out.hooks = spec.hooks ~= nil and hook_table(spec.hooks, what .. ": hooks", level + 1) or base.hooks
    return out
end

--- Adds a built-in feature's rule and hooks to the validated settings of a policy or a ruleset. The added rule and
--- hooks run before the existing ones. `set.rules` and `set.hooks` are replaced by new tables, because other rulesets
--- may share the old ones.
---@param set Settings
---@param rule? Rule
---@param hooks? table<string, function>
function M.prepend(set, rule, hooks)
    if rule then
        set.rules = table.move(set.rules, 1, #set.rules, 2, { rule })
        set.judges = rules_by_verb(set.rules)
    end
    local combined = {}
    for name, hook in pairs(set.hooks) do combined[name] = hook end
    for name, built_in in pairs(hooks or {}) do
        local own = combined[name]
        if own then
            combined[name] = function(...)
                built_in(...)
                return own(...)
            end
        else
            combined[name] = built_in
        end
    end
    set.hooks = combined
end

local DEFAULTS = { hold_ttl = 600000, hold_max = 1800000, wait_ttl = 900000, rules = {}, observers = {},
    hooks = {} }

--- Returns a feature's ruleset, which inherits from `base`. `level` is the call stack level for error messages.
---@param declared BuiltInRuleset
local function built_in_ruleset(declared, spec, base, level)
    local what = "policy: " .. declared.key
    check_type(what, spec, "table", level + 1)
    check_keys(what, spec or {}, known_keys(), level + 1)
    local defaults = {}
    for key, value in pairs(base) do defaults[key] = value end
    declared.inherit(defaults)
    local set = settings(spec or {}, defaults, what, level + 1)
    declared.complete(set)
    return set
end

--- Validates and normalizes the policy that policy.lua returns. By default there are no rules, and a hold lasts 10
--- minutes and can be extended to 30 minutes. If a ruleset omits a setting, it inherits the policy's value.
---@param spec table
---@return table
function M.policy(spec)
    -- The number 2 in the calls below is a stack level. It makes errors point at the line in the user's policy.lua.
    if type(spec) ~= "table" then error("policy: a table is expected", 2) end
    local version_error = spec.usher ~= nil and require("base.release").problem(spec.usher, "policy")
    if version_error then raise(2, "policy: usher = %s", version_error) end
    local ruleset_keys, policy_keys = known_keys()
    check_features("policy", spec, policy_keys, 2)
    check_keys("policy", spec, policy_keys, 2)
    check_type("policy: name", spec.name, "string", 2)
    check_type("policy: rulesets", spec.rulesets, "table", 2)
    local out = settings(spec, DEFAULTS, "policy", 2)
    M.specs[out] = spec
    out.name = spec.name or "policy"
    out.commands = spec.commands ~= nil and check_commands(spec.commands, "policy: commands", 2) or {}
    check_type("policy: wrappers", spec.wrappers, "table", 2)
    out.wrappers = wrappers.read(spec.wrappers or {})
    wrappers.check(out.wrappers, out)
    out.rulesets = {}
    local base = {} -- The settings that rulesets inherit.
    for key in pairs(ruleset_keys) do base[key] = out[key] end
    base.observers = out.observers
    -- out.wait_ttl is capped at the policy's hold_max. Rulesets inherit the uncapped value, because they can set a
    -- longer hold_max.
    base.wait_ttl = duration_of(spec, "wait_ttl", DEFAULTS.wait_ttl, "policy", 2)
    base.wait_ttl_is_set = out.wait_ttl_is_set
    for name, set in pairs(spec.rulesets or {}) do
        if type(name) ~= "string" or type(set) ~= "table" then
            error("policy: rulesets must map names to tables", 2)
        end
        check_features("ruleset " .. name, set, policy_keys, 2)
        check_keys("ruleset " .. name, set, ruleset_keys, 2)
        out.rulesets[name] = settings(set, base, "ruleset " .. name, 2)
    end
    for _, feature in ipairs(M.features) do
        for name, declared in pairs(feature.rulesets or {}) do
            out.rulesets[name] = out.rulesets[name] or built_in_ruleset(declared, spec[declared.key], base, 2)
        end
    end
    local problem = M.features.complete(out, spec)
    if problem then error("policy: " .. problem, 2) end
    return out
end

return M
