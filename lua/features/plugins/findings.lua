--- Applies the upgrade check to the plugins that an earlier release has stored.
local capabilities = require "engine.capabilities"
local check = require "engine.upgrade_check"
local mistakes = require "features.plugins.mistakes"
local runner = require "features.plugins.runner"
local shipped = require "features.plugins.shipped"
local stored = require "features.plugins.stored"

local M = {}

--- Returns whether a plugin or a revision dates from before the last upgrade was final.
---@param record { level?: integer }
---@return boolean
function M.is_older(record) return not capabilities.has({ feature_level = record.level or 0 }, "new_code") end

local function of_own_files(tx, name, manifest, files)
    local definition = manifest.price and select(3, pcall(runner.inspect, files)) or {}
    local rows = check.of_code(tx, { name = name, files = files, declared = manifest.usher,
        prices = { definition.price }, describe = runner.native.describe })
    local undeclared = {}
    mistakes.add_undeclared(undeclared, manifest, files)
    for _, message in ipairs(undeclared) do rows[#rows + 1] = check.row("finding", name, message) end
    return rows
end

--- Examines a revision, as if an earlier release had stored it.
local function of_revision(tx, revision, files)
    local manifest = revision.manifest
    local name = "plugin " .. manifest.name
    if not shipped.is_copy(revision) then return of_own_files(tx, name, manifest, files) end
    if shipped.is_supported(tx, revision) then return {} end
    local row = check.row("finding", name, ("this copy is older than the previous release's; run `plugin update` on "
        .. "that release, or `plugin install usher:%s`"):format(manifest.name))
    return { row }
end

local function of_record(tx, record)
    if not M.is_older(record) then return {} end
    local rows = of_revision(tx, record, tx:plugin_files(record.name, record.revision))
    local failure = not check.findings(rows)[1] and runner.failures[record.name] -- A finding may be its cause.
    rows[#rows + 1] = failure and check.row("finding", "plugin " .. record.name, failure) or nil
    return rows
end

--- Returns the rows of all installed plugins. A disabled one has only notices.
---@param tx any
---@return UpgradeRow[]
function M.of_installed(tx)
    local rows = {}
    for _, key in ipairs(tx:keys(stored.plugin.prefix)) do
        local record = tx:get(key)
        for _, row in ipairs(of_record(tx, record)) do
            row.kind = record.enabled and row.kind or "notice"
            rows[#rows + 1] = row
        end
    end
    return rows
end

--- Rejects an installation that must not happen. Files that replace a finding must have none.
---@param tx any
---@param old? table The record of the installed plugin.
---@param new { manifest: PluginManifest, sha256: string }
---@param files table<string, string>
function M.admit_installation(tx, old, new, files)
    if old and check.findings(of_record(tx, old))[1] then return check.reject(of_revision(tx, new, files)) end
    capabilities.need(tx, "new_code", "installing a plugin")
end

--- Rejects the request if a stored revision has a finding, because it would then stop all sales.
---@param tx any
---@param revision table A revision, or the record of the installed plugin.
function M.admit_stored(tx, revision)
    if not M.is_older(revision) then return end
    check.reject(of_revision(tx, revision, tx:plugin_files(revision.manifest.name, revision.revision)))
end

return M
