--- Keeps from a cluster the policies and plugins that its members of earlier releases could not load or run. The
--- cluster may have such members until it has the capabilities `bundles_of_0_4` and `bundles_of_0_5`.
local capabilities = require "engine.capabilities"

local M = {}

local function check_0_3() return require "engine.releases.check_0_3" end
local function check_0_4() return require "engine.releases.check_0_4" end

--- What is too new in a bundle, as a phrase for each of the two capabilities that it needs.
---@class TooNew
---@field bundles_of_0_4? string
---@field bundles_of_0_5? string

---@class LoadedPlugin
---@field files table<string, string>
---@field spec table The argument of `plugin{...}`.
---@field definition table The result of features.plugins.loader's `define`.
---@field declared table<string, true> The result of features.plugins.manifest's `declared`.
---@field required table<string, true> The built-in modules that the plugin required while it loaded.
---@field is_builtin fun(name: string): boolean Whether a built-in command has this name.

--- Rejects the request if a member may still run a release for which something is too new.
---@param tx Tx
---@param found? TooNew|string|false Copies of the commands of version 0.4.0 pass a phrase for what is new in it.
function M.refuse(tx, found)
    local phrases = type(found) == "table" and found or { bundles_of_0_4 = found or nil }
    capabilities.need(tx, "bundles_of_0_5", phrases.bundles_of_0_5)
    capabilities.need(tx, "bundles_of_0_4", phrases.bundles_of_0_4 --[[@as string?]])
end

--- Returns what is too new in the source code of a policy.
---@param files table<string, string>
---@return TooNew
function M.too_new_in_files(files)
    return { bundles_of_0_4 = check_0_3().in_files(files), bundles_of_0_5 = check_0_4().in_files(files) }
end

--- Returns what is too new in the declaration of a loaded policy.
---@param policy table
---@param files? table<string, string>
---@return TooNew
function M.too_new_in_policy(policy, files)
    local spec = require("engine.policy").specs[policy] or {}
    return { bundles_of_0_4 = check_0_3().in_policy(policy, spec),
        bundles_of_0_5 = check_0_4().in_policy(spec, files or {}) }
end

--- Rejects the request if a member may be unable to load or run a policy.
---@param tx Tx
---@param policy table
---@param files table<string, string>
function M.check_policy(tx, policy, files)
    if capabilities.has(tx, "bundles_of_0_5") then return end
    M.refuse(tx, M.too_new_in_files(files))
    M.refuse(tx, M.too_new_in_policy(policy, files))
end

---@param plugin LoadedPlugin
---@return TooNew
function M.too_new_in_plugin(plugin)
    return { bundles_of_0_4 = check_0_3().in_files(plugin.files) or check_0_3().in_plugin(plugin),
        bundles_of_0_5 = check_0_4().in_files(plugin.files, true) or check_0_4().in_plugin(plugin) }
end

--- Returns whether version 0.3.0 shipped this plugin. It did not mark its copies in their manifests.
---@param name string
---@param sha256 string
---@return boolean
function M.is_unmarked_copy(name, sha256) return check_0_3().SHIPPED[name] == sha256 end

--- Returns whether version 0.4.0 shipped this plugin.
---@param name string
---@param sha256 string
---@return boolean
function M.is_released_copy(name, sha256) return check_0_4().SHIPPED[name] == sha256 end

--- Returns the capability that a shipped plugin needs, or nil if all releases have shipped the same files. A changed
--- plugin may rely on anything in this version, not only on what the checks above can see.
---@param name string
---@param sha256 string
---@return string?
function M.capability_of_shipped(name, sha256)
    if check_0_4().SHIPPED[name] ~= sha256 then return "bundles_of_0_5" end
    return check_0_3().SHIPPED[name] ~= sha256 and "bundles_of_0_4" or nil
end

return M
