--- The Lua side of src/policy/rules/shortcuts.c, which saves work in every booking.
---
--- Built-in rules and price functions describe their usual case as data, so that C can handle it without running Lua.
--- The functions still define the behavior, and run in every other case.
local price_warnings = require "engine.price_warnings"

local M = {}

--- Conditions under which a rule certainly allows a new order at one event. An omitted field sets no limit.
---@class Bounds
---@field size_min? integer The fewest places in the order.
---@field size_max? integer The maximum number of places in the order.
---@field customer_max? integer The maximum number of places that the customer has at the event, including the order's.
---@field held_max? integer The maximum number of places that the customer holds, including the order's. It applies
--- only to holds.
---@field untyped? true No place has a ticket type.

---@type table<function, Bounds>
local bounds_of = setmetatable({}, { __mode = "k" })

--- Declares that a rule's `check` function returns true, and has no side effects, for new orders within `bounds`.
--- The declaration belongs to the function, so it does not apply if a policy wraps or replaces `check`.
---@param bounds Bounds|nil
---@param rule Rule
---@return Rule rule The same rule.
function M.allows(bounds, rule)
    bounds_of[rule.check] = bounds
    return rule
end

--- Returns, for each of a ruleset's first rules, the conditions (Bounds) under which the rule certainly allows a new
--- order. The list ends before the first rule that declares no such conditions, because that rule could change the
--- request that later rules see.
---@param set Settings
---@return Bounds[] bounds
---@return boolean complete Whether all of the ruleset's rules for new orders have bounds.
---@return table|nil zones The price list, if `price_zones` created the ruleset's price function.
function M.of_ruleset(set)
    local list, rules = {}, set.judges and set.judges.take -- The rules for new orders.
    for i, rule in ipairs(rules or {}) do
        list[i] = not rule.seat and bounds_of[rule.check] or nil
        if not list[i] then break end
    end
    return list, rules ~= nil and #list == #rules, price_warnings.zones[set.price]
end

--- Works like `tx:get`, but the caller must not change the result. The VM replaces this function with one that decodes
--- each JSON text only once, and returns the same table to all callers.
---@param tx Tx
---@param key string
---@return any
function M.get(tx, key) return tx:get(key) end

--- Returns `event.attributes`, which the caller must not change. The VM replaces this function with a C function that
--- caches the decoded attributes.
---@param event Event
---@return table
function M.attributes(event) return event.attributes end

return M
