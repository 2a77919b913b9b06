--- The hooks that policies and plugins can define, each with its scope. The class Hooks in usher/types/definitions.lua
--- describes them for users. After a change, `./dev docs` writes their constants for C (src/policy/vm/hook_list.h).
local M = {}

--- Says who may define a hook, and who runs it:
---
--- - "ruleset": a ruleset, a policy or a plugin. C runs it for an order.
--- - "policy": a policy or a plugin, because it is not tied to an event. C runs it too.
--- - "plugin": only a plugin. engine/active_plugins.lua runs it.
---@alias HookScope "ruleset"|"policy"|"plugin"

---@type table<string, HookScope>
M.SCOPES = {
    take = "ruleset", confirm = "ruleset", booked = "ruleset", reseat = "ruleset", release = "ruleset",
    cancel = "ruleset", expire = "ruleset", split = "ruleset", give = "ruleset", pay = "ruleset", refund = "ruleset",
    tick = "policy", forget = "policy", bill = "policy",
    notice = "plugin", reschedule = "plugin", unwait = "plugin", call_off = "plugin", restore_event = "plugin",
}

--- Returns the set of the hooks that have one of these scopes.
---@param ... HookScope
---@return table<string, true>
function M.with_scope(...)
    local names = {}
    for _, wanted in ipairs { ... } do
        for name, scope in pairs(M.SCOPES) do
            if scope == wanted then names[name] = true end
        end
    end
    return names
end

return M
