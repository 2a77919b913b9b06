---@meta
--- LuaCATS annotations for the globals of policies.
--- Editors read them, and docs/reference/lua-api.md is generated from them.

---@type Json
json = nil

--- Creates a policy. The file `policy.lua` must return the result.
---@param spec PolicySpec The policy's settings.
---@return table policy The validated policy.
function policy(spec) end

--- Creates a rule for a policy's `rules`.
---@param spec RuleSpec|function The rule's definition. A plain function is used as its `check`.
---@return Rule rule The validated rule.
function rule(spec) end

--- Rejects the current request and undoes its effects. This function never returns.
---@param denial Denial|string The rejection, or only its message.
function deny(denial) end

--- Creates a command for a policy's `commands`.
---@param spec CommandSpec The command's definition.
---@return table command The command.
function command(spec) end
