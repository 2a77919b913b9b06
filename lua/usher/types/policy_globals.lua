---@meta
--- LuaCATS annotations for the globals of policies.
--- Editors read them, and docs/reference/lua-api.md is generated from them.

---@type Json
json = nil

--- Creates a policy. The file `policy.lua` must return the result.
---
---     return policy { hold_ttl = "15m", price = function() return 2500 end }
---@param spec PolicySpec The policy's settings.
---@return table policy The validated policy.
function policy(spec) end

--- Creates a rule for a policy's `rules`.
---
---     rules = { rule { name = "pairs", check = function(_, ask) return ask.size == 2 or deny "take two" end } }
---@param spec RuleSpec|function The rule's definition. A plain function is used as its `check`.
---@return Rule rule The validated rule.
function rule(spec) end

--- Rejects the current request and undoes its effects. This function never returns.
---
---     rules = { function(_, ask) return ask.size <= 4 or deny { code = "LIMIT", message = "at most four" } end }
---@param denial Denial|string The rejection, or only its message.
function deny(denial) end

--- Creates a command for a policy's `commands`.
---@param spec CommandSpec The command's definition.
---@return table command The command.
function command(spec) end
