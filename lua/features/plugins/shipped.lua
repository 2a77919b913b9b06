--- Recognizes installed copies of the plugins that are shipped with Usher. The name alone does not tell, because a
--- user's own plugin may have it too.
local capabilities = require "engine.capabilities"
local set_of = require("base.collections").set_of

local M = {}

-- Each is the start of the SHA-256 of a plugin's files. Version 0.3.0 did not mark its copies in their manifests.
local UNMARKED = set_of [[f74e7b91cf598a2c d0eb989baa6fa375 4c7ad95cdbf382ea 5536d3c157ba3f79 86bdcab28225a5b2
    753fcbf0c99edb0d dcd52861a30e7290 128441b792daa4a1 514c66b7caae4b57 997f6224a3f11aac 979a192b94b405e2]]
local OF_PREVIOUS_RELEASE = set_of [[8fd2a415d9cb4baa a77b4f545afcd355 c50b57dadc21ae37 b3b88eceae1787e5
    c19209991b6a6b56 a79579396d0a5ee2 5f1a789af7d3065b 97b99abe1e178367 9f6c8cc765a31aac ed5cbbcc0e5013d9
    3113420f667af8fc 6317960996411022 9f4e8f4d52c5cdab 14a8964265bd120f 4deaea3152eed0e2 8b9c5a0bcb0aaaa5]]

---@alias StoredRevision { sha256: string, manifest: PluginManifest }

--- Returns the hash of the shipped plugin's files, or nil if no plugin with this name is shipped.
---@param tx any
---@param name string
---@return string?
function M.hash(tx, name)
    local files = tx:plugin_files(name)
    return files and select(2, tx:plugin_bundle(files))
end

--- Returns whether some release has shipped exactly these files.
---@param revision StoredRevision
---@return boolean
function M.is_copy(revision) return revision.manifest.shipped or UNMARKED[revision.sha256:sub(1, 16)] or false end

--- Returns whether a copy runs on this release, as its own and the previous release's do.
---@param tx any
---@param revision StoredRevision
---@return boolean
function M.is_supported(tx, revision)
    return OF_PREVIOUS_RELEASE[revision.sha256:sub(1, 16)] or revision.sha256 == M.hash(tx, revision.manifest.name)
end

--- Returns whether an installed plugin is a copy of a shipped one, and can be updated to other files.
---@param tx Tx
---@param record StoredRevision
---@return boolean
function M.is_outdated(tx, record)
    local current = M.is_copy(record) and capabilities.has(tx, "new_code") and M.hash(tx, record.manifest.name)
    return current and current ~= record.sha256 or false
end

return M
