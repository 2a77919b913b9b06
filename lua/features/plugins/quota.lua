--- How much data a plugin may store. src/policy/rules/plugin_quota.c counts the bytes and enforces the quota.
local audit = require "features.access.audit"
local capabilities = require "engine.capabilities"
local stored = require "features.plugins.stored"

local M = {}

local USAGE, QUOTA = stored.usage.prefix, stored.quota.prefix
local MIB, DEFAULT_MIB, MIB_MAX = 1 << 20, 256, 16384 -- The default is PLUGIN_DATA_BYTES_MAX in src/base/limits.h.

---@param tx Tx
---@param name string
---@return integer used_bytes, integer quota_bytes
function M.of(tx, name) return tx:get(USAGE .. name) or 0, tx:get(QUOTA .. name) or DEFAULT_MIB * MIB end

--- Sets a plugin's quota, which outlasts the plugin as its data does. Returns whether it has changed.
---@param tx Tx
---@param name string
---@param mib integer
---@return boolean
function M.set(tx, name, mib)
    capabilities.need(tx, "plugin_quotas", "--quota")
    local used, old = M.of(tx, name)
    if mib <= used // MIB or mib > MIB_MAX then
        deny { code = "BADARG", message = ("--quota must be %d to %d MiB"):format(used // MIB + 1, MIB_MAX) }
    end
    if mib * MIB == old then return false end
    tx:set(QUOTA .. name, mib ~= DEFAULT_MIB and mib * MIB or nil)
    audit.record(tx, "plugin", "changed", name, { quota = { from = old // MIB, to = mib } })
    return true
end

return M
