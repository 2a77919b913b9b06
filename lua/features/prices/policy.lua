--- Adds what a policy's `charges` and `types` need.
local charges_by_event = require "engine.charges_by_event"
local declared_types = require "features.prices.declared_types"
local policy = require "engine.policy"

---@class (partial) Settings
---@field built_in_charges? function If `charges` is this function, it handles orders with several events itself.
---@field inherits_charges? boolean The events of all rulesets with this flag have their charges together.
---@field standard_name_of? fun(tx: Tx, event: Event): string? Returns the name of a ticket without a type.
---@field types_of? fun(tx: Tx, event: Event): table[]? Returns an event's ticket types, if the ruleset has no `types`.
---@field stages_of? fun(tx: Tx, event: Event): table<string, string>? See engine/stages.lua.

---@param base? table For a ruleset, the policy.
local function complete_prices(set, base)
    local own = set.charges ---@type any
    if type(own) == "table" then own = charges_by_event.function_of(own) end
    if own and own ~= set.built_in_charges then set.charges = charges_by_event.wrap(own) end
    -- A ruleset's own price list replaces the types that it inherits.
    local has_own_list = base and set.types == base.types and set.price ~= base.price
        and policy.ticket_types[set.price or false]
    if set.types and not has_own_list then policy.prepend(set, declared_types.rule) end
end

local function mark_inherited_charges(validated, spec)
    validated.inherits_charges = true
    for name, own in pairs(spec.rulesets or {}) do
        validated.rulesets[name].inherits_charges = own.charges == nil or own.charges == spec.charges
    end
end

local function complete(validated, spec)
    mark_inherited_charges(validated, spec)
    complete_prices(validated)
    for _, set in pairs(validated.rulesets) do complete_prices(set, validated) end
end

---@type PolicyFeature
return { order = 10, complete = complete }
