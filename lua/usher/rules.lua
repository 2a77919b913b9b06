--- Ready-made rules for policies. docs/reference/lua-api.md describes each of them.
---
---     local rules = require "usher.rules"
---     return policy { rules = { rules.max_per_customer(6), rules.no_orphans { aisles = true } },
---                     price = rules.price_zones { stalls = 6500, circle = 4500 } }
---
--- Each function validates its parameters when the policy is loaded and returns a rule (price_zones and
--- fee_schedule return functions).
--- A rule only reads the state, and runs once for each event that a request affects. The built-in rules use
--- the same API as custom rules, so they are good examples to copy from.
local did_you_mean = require "base.did_you_mean"
local policy = require "engine.policy"

---@class Rules
local M = { time = require("usher.rules.common").time }

for _, part in ipairs { "limits", "hoarding", "neighbours", "places", "window", "prices", "fee_schedule" } do
    for name, make in pairs(require("usher.rules." .. part)) do
        M[name] = make
        policy.makers[make] = "rules." .. name
    end
end

setmetatable(M, { __index = function(_, name)
    error(("there is no rule '%s'%s"):format(tostring(name), did_you_mean.hint(name, M)), 2)
end })

return M
