--- Recognizes installed copies of the plugins that are shipped with Usher. The name alone does not tell, because a
--- user's own plugin may have it too.
local capabilities = require "engine.capabilities"
local previous_release = require "engine.previous_release"

local M = {}

--- Returns the hash of the shipped plugin's files, or nil if no plugin with this name is shipped.
---@param tx any
---@param name string
---@return string?
function M.hash(tx, name)
    local files = tx:plugin_files(name)
    return files and select(2, tx:plugin_bundle(files))
end

--- Returns whether every node can run the shipped plugin with this name and hash.
---@param tx Tx
---@param name string
---@param sha256 string
---@return boolean
function M.suits_all_nodes(tx, name, sha256)
    local needed = previous_release.capability_of_shipped(name, sha256)
    return not needed or capabilities.has(tx, needed)
end

--- Returns whether an installed plugin is a copy of a shipped one, and can be updated to other files.
---@param tx Tx
---@param record { name: string, sha256: string, manifest: PluginManifest }
---@return boolean
function M.is_outdated(tx, record)
    local is_copy = record.manifest.shipped or previous_release.is_unmarked_copy(record.name, record.sha256)
    local current = is_copy and M.hash(tx, record.name)
    if not current or current == record.sha256 then return false end
    return M.suits_all_nodes(tx, record.name, current)
end

return M
