-- The engine calls this (hooks_push_built_in() in src/policy/rules/rules.h). Few requests need it.
local function used_value(...) return require("features.items.used_value").begin(...) end

local HOOKS = { reseat = require("features.items.package_prices").follow_move }

---@type PolicyFeature
return { complete = function(validated) validated.used_value = used_value end,
    complete_ruleset = function(set) require("engine.policy").prepend(set, nil, HOOKS) end }
