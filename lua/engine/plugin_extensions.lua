--- Joins what the features add to the plugin host, which each declares in its file plugin.lua. Every VM that loads a
--- plugin reads those files, so they require what they need only inside their functions.
local M = { sections = {}, grants = {}, permits = {}, libraries = {}, checks = {} }

--- The plugin for which the methods of `tx` are made.
---@class MethodCaller
---@field name string
---@field tx Tx The real `tx`.
---@field permitted table<string, true> The methods of `needs.tx` that it may use.
---@field native fun(method: string): function Returns a method as C implements it for plugins.

--- What a venue may lack for a plugin to work. `doctor` and each change of the plugin or the policy warn about it.
---@class PluginRequirement
---@field lack fun(tx: Tx, manifest: PluginManifest, policy?: table): string? The default is the active policy.
---@field advice string
---@field note string What `plugin check` says instead, because it does not know the venue.

---@class PluginExtension
---@field sections? table<string, fun(section: table): table> Validates a copy of a section of `plugin{...}`.
---@field grants? table<string, fun(f: function): function> Wraps a function of `grants`, to check its result.
---@field define? fun(definition: table, commands: table[]) Checks or completes a definition, or raises an error.
---@field complete? fun(definition: table, files: table<string, string>) Likewise, with the plugin's files.
---@field install? fun(definition: table) Changes the definition of an installed plugin, but not its manifest.
---@field prepare? fun(prepared: table, definition: table, guard: fun(what: string, f: function): function) Adds to what
--- features/plugins/runner.lua activates.
---@field methods? fun(caller: MethodCaller): table<string, function> features/plugins/methods.lua says who gets each.
---@field permits? table<string, true> The kinds of permission whose methods those are.
---@field libraries? table<string, fun(real: Tx): table> See features/plugins/libraries.lua.
---@field checks? table<string, PluginRequirement> By the name of the row of `doctor`.
--- Adds the hooks that must run in place of disabled plugins, once the enabled ones are active.
---@field replace_disabled? fun(disabled: table<string, { record: table }>, add_hook: fun(name: string, f: function))
---@field add_losses? fun(warnings: string[], tx: Tx, record: table) Warns about a plugin that is disabled or removed.
---@field check_policy? fun(manifest: PluginManifest, policy: table) Rejects if the two must not run together.
---@field can_be_booked? fun(tx: Tx, order: Order): boolean Whether an expired hold may still become a booking.

---@type PluginExtension[]
local all = require("base.feature_files").load "plugin"
for key, joined in pairs(M) do
    for _, extension in ipairs(all) do
        for name, value in pairs(extension[key] or {}) do joined[name] = value end
    end
end

--- Adds the features' methods for one plugin to `methods`, and returns that.
---@param methods table<string, function>
---@param caller MethodCaller
---@return table<string, function>
function M.add_methods(methods, caller)
    for _, extension in ipairs(all) do
        for name, method in pairs(extension.methods and extension.methods(caller) or {}) do methods[name] = method end
    end
    return methods
end

--- Calls each feature's function of one name, until one returns a true value.
---@param step "define"|"complete"|"install"|"prepare"|"replace_disabled"|"add_losses"|"check_policy"|"can_be_booked"
---@return boolean
function M.run(step, ...)
    for _, extension in ipairs(all) do
        if extension[step] and extension[step](...) then return true end
    end
    return false
end

--- Raises the error for a part of a manifest that no feature implements.
---@param what string
function M.refuse(what)
    error(what .. " needs the shop, which this program lacks; remove it, or run the full program, `usher`", 0)
end

return M
