--- Keeps from a cluster the policies and plugins that its members of earlier releases could not load or run.
local capabilities = require "engine.capabilities"

local M = {}

local function older_plugins() return require "engine.releases.older_plugins" end

--- The releases that a member may run, newest first. The cluster has no such member once it has the capability.
local RELEASES = {
    { capability = "bundles_of_0_9", check = function() return require "engine.releases.check_0_8" end },
    { capability = "bundles_of_0_8", check = function() return require "engine.releases.check_0_7" end },
    { capability = "bundles_of_0_7", check = function() return require "engine.releases.check_0_6" end },
    { capability = "bundles_of_0_6", check = function() return require "engine.releases.check_0_5" end },
}

--- What is too new in a bundle, as a phrase for each capability that it needs.
---@alias TooNew table<string, string>

---@class LoadedPlugin
---@field files table<string, string>
---@field spec table The argument of `plugin{...}`.
---@field definition table The result of features.plugins.loader's `define`.
---@field declared table<string, true> The result of features.plugins.manifest's `declared`.
---@field required table<string, true> The built-in modules that the plugin required while it loaded.
---@field is_builtin fun(name: string): boolean Whether a built-in command has this name.

--- Returns what one of the checks finds for each release.
---@param name "in_files"|"in_policy"|"in_plugin"
---@return TooNew
local function find(name, ...)
    local found = {}
    for _, release in ipairs(RELEASES) do found[release.capability] = release.check()[name](...) end
    return found
end

--- Rejects the request if a member may still run a release for which something is too new.
---@param tx Tx
---@param found? TooNew|string|false Copies of the commands of version 0.4.0 pass a phrase for what is new in it.
function M.refuse(tx, found)
    local phrases = type(found) == "table" and found or {}
    for _, release in ipairs(RELEASES) do capabilities.need(tx, release.capability, phrases[release.capability]) end
end

--- Returns what is too new in the source code of a policy.
---@param files table<string, string>
---@return TooNew
function M.too_new_in_files(files) return find("in_files", files) end

--- Returns what is too new in the declaration of a loaded policy.
---@param policy table
---@param files? table<string, string>
---@return TooNew
function M.too_new_in_policy(policy, files)
    return find("in_policy", require("engine.policy").specs[policy] or {}, files or {})
end

--- Returns what is too new in the declaration of a loaded plugin.
---@param plugin LoadedPlugin
---@return TooNew
function M.too_new_in_plugin(plugin) return find("in_plugin", plugin) end

--- Like `refuse`, but also searches the source code, which takes long, for the releases that a member may run.
local function check_bundle(tx, files, is_plugin, declared)
    for _, release in ipairs(RELEASES) do
        local needed = release.capability
        if capabilities.has(tx, needed) then return end
        capabilities.need(tx, needed, release.check().in_files(files, is_plugin) or declared[needed])
    end
end

--- Rejects the request if a member may be unable to load or run a policy.
---@param tx Tx
---@param policy table
---@param files table<string, string>
function M.check_policy(tx, policy, files)
    if capabilities.has(tx, RELEASES[1].capability) then return end
    check_bundle(tx, files, false, M.too_new_in_policy(policy, files))
end

--- Rejects the request if a member may be unable to load or run a plugin.
---@param tx Tx
---@param files table<string, string>
---@param declared TooNew The result of `too_new_in_plugin`.
function M.check_plugin(tx, files, declared) check_bundle(tx, files, true, declared) end

--- Returns whether version 0.3.0 shipped this plugin. It did not mark its copies in their manifests.
---@param name string
---@param sha256 string
---@return boolean
function M.is_unmarked_copy(name, sha256) return older_plugins()["0.3.0"][name] == sha256 end

--- Returns whether a release shipped this plugin.
---@param name string
---@param sha256 string
---@return boolean
function M.is_released_copy(name, sha256)
    for _, shipped in pairs(older_plugins()) do
        if shipped[name] == sha256 then return true end
    end
    for _, release in ipairs(RELEASES) do
        if release.check().SHIPPED[name] == sha256 then return true end
    end
    return false
end

--- Returns the capability that a shipped plugin needs, or nil if those releases have the same files. A changed
--- plugin may rely on anything in this version, not only on what the checks above can see.
---@param name string
---@param sha256 string
---@return string?
function M.capability_of_shipped(name, sha256)
    for _, release in ipairs(RELEASES) do
        if release.check().SHIPPED[name] ~= sha256 then return release.capability end
    end
end

return M
