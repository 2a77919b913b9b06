-- Generates the C constants of the hooks that lua/engine/hook_list.lua declares.
package.path = "lua/?.lua;" .. package.path
local hook_list = require "engine.hook_list"
local sorted_keys = require("base.collections").sorted_keys

local HEADER = [[
/* Generated from lua/engine/hook_list.lua by ./dev docs. Do not edit. */
#ifndef USHER_POLICY_HOOK_LIST_H
#define USHER_POLICY_HOOK_LIST_H
/* clang-format off */

/* The hooks that C runs. The first RULESET_HOOKS of them concern an order. */
enum hook {
    HOOK_%s,
    HOOKS
};
#define RULESET_HOOKS %d
#define HOOK_NAMES "%s"

#endif
]]

return {
    page = "src/policy/vm/hook_list.h",
    text = function()
        local names = sorted_keys(hook_list.with_scope "ruleset")
        local of_rulesets = #names
        for _, name in ipairs(sorted_keys(hook_list.with_scope "policy")) do names[#names + 1] = name end
        return HEADER:format(table.concat(names, ",\n    HOOK_"):upper(), of_rulesets, table.concat(names, '", "'))
    end,
}
