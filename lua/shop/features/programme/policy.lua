--- Adds the ruleset of productions, and its key `productions`. `tx:rulesets` does not list that ruleset.
local companions = require "features.price_lists.companions"
local limit_rule = require "features.price_lists.limit_rule"
local policy = require "engine.policy"
local price_lists = require "features.price_data.price_lists"
local sale_dates = require "features.productions.sale_dates"
local ticket_limits = require "features.price_data.ticket_limits"
local waiting_room = require "features.waiting_room.install"

--- By default, the prices and charges of productions come from price lists.
local function inherit(defaults)
    defaults.price, defaults.charges, defaults.types = price_lists.price, price_lists.charges, nil
    defaults.built_in_charges = price_lists.charges
end

--- The built-in rule `sale_dates` is put first, unless the ruleset already has a rule with that name.
local function complete(set)
    set.shares_charges = price_lists.shares_charges -- charges_find() in src/policy/rules/party_charges.c calls this.
    if set.waiting_room == nil then set.waiting_room = waiting_room.of_staff() end
    policy.prepend(set, limit_rule)
    policy.prepend(set, companions.rule)
    for _, one in ipairs(set.rules) do
        if one.name == sale_dates.rule.name then return end
    end
    policy.prepend(set, sale_dates.rule)
end

---@type PolicyFeature
return {
    keys = { "productions" },
    rulesets = { [price_lists.RULESET] = { key = "productions", inherit = inherit, complete = complete } },
    -- A policy's own ruleset of this name gets the types too.
    complete = function(validated)
        local set = validated.rulesets[price_lists.RULESET]
        set.types_of, set.stages_of = ticket_limits.offers, ticket_limits.stages
        set.standard_name_of = function(tx, event)
            return (price_lists.shared_of_event(tx, event) or {}).full_price_name
        end
    end,
}
