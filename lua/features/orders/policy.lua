--- Lets a hold's deadline follow a move to another date, whichever command or plugin makes it.
local policy = require "engine.policy"

local HOOKS = { reseat = require("features.orders.deadlines").follow_move }

---@type PolicyFeature
return {
    order = 30,
    complete_ruleset = function(set) policy.prepend(set, nil, HOOKS) end,
}
