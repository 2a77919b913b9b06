--- Connects the features to the engine, which requires none of them.
local feature_files = require "base.feature_files"
local kept_rules = require "engine.kept_rules"
local policy = require "engine.policy"
local rule_runner = require "engine.rule_runner"

local M = {}

--- What a feature adds to every policy, and to the VM that runs it. The feature's file policy.lua returns it.
---@class PolicyFeature
---@field order? number The sequence of the calls. What a later feature adds with policy.prepend runs earlier.
---@field keys? string[] Its keys of `policy{...}`, which `complete` or one of its `rulesets` validates.
---@field settings? table<string, fun(value: any): any> Its keys of policies and rulesets. Each function returns the
--- validated value, or raises an error whose message starts with the key and a colon.
---@field rulesets? table<string, BuiltInRuleset> The rulesets that it adds, by name, unless the policy has that name.
---@field complete? fun(policy: table, spec: table): string? Changes the validated policy. Returns an error message if
--- `spec` is invalid. It may add the members of BuiltInHooks.
---@field complete_ruleset? fun(set: Settings) Runs after `complete`, for the policy and for each of its rulesets.
---@field deployment_error? fun(tx: Tx, candidate: table): string? Returns the certain harm of deploying a policy.
---@field skips? function Replaces the field of this name in engine/rule_runner.lua.
---@field record? function Replaces the field of this name in engine/kept_rules.lua.

--- The functions of a validated policy that C calls (hooks_push_built_in() in src/policy/rules/rules.h).
---@class BuiltInHooks
---@field check_method? fun(tx: Tx, first: integer, count: integer) Checks the entries of a --method without money.
---@field refund_without_order? fun(tx: Tx, id: string, entry: table) Stands for the `refund` hooks of a deleted order.
---@field refund_to_card? fun(tx: Tx, order: Order, entry: table) Runs once, before the `refund` hooks.
---@field pay_with_cards? fun(tx: Tx, order: Order) Runs when the price of a hold has risen.
---@field free_codes? fun(tx: Tx, order: Order) Runs when an order has lost tickets, before a hook that may fail.
--- Whether a moved or added ticket goes without a code's line.
---@field withholds_discount? fun(tx: Tx, order: Order, text: string, place: Place, was_entitled: boolean): boolean
---@field used_value? fun(tx: Tx, order: Order): function Runs before an order with a balance is cancelled.
---@field return_fees? function Exists if some ruleset has a `return_fee`.

---@class PolicyFeatures
---@field [integer] PolicyFeature
---@field complete fun(validated: table, spec: table): string? Runs their `complete` and `complete_ruleset`.

---@class BuiltInRuleset
---@field key string The key of `policy{...}` that has its settings.
---@field inherit fun(defaults: table) Changes what it inherits from the policy.
---@field complete fun(set: Settings)

--- Adds the features' rules and hooks to a validated policy. Returns an error message if `spec` is invalid.
local function complete(validated, spec)
    for _, feature in ipairs(policy.features) do
        local problem = feature.complete and feature.complete(validated, spec)
        if problem then return problem end
        if feature.complete_ruleset then
            feature.complete_ruleset(validated)
            for _, set in pairs(validated.rulesets) do feature.complete_ruleset(set) end
        end
    end
end

--- The policy VM calls this once, before it loads commands or a policy (src/policy/engine/loading/builtins.c).
function M.run()
    policy.features.complete = complete
    local declared = feature_files.in_order(feature_files.load "policy") ---@type PolicyFeature[]
    table.move(declared, 1, #declared, 1, policy.features)
    require("engine.charges").order_total = rule_runner.order_total
    for _, feature in ipairs(declared) do
        rule_runner.skips, kept_rules.record = feature.skips or rule_runner.skips, feature.record or kept_rules.record
    end
end

return M
