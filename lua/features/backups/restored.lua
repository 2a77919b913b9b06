--- What a restored cluster still has to do. `usher restore` writes the first two keys
--- (src/cluster/recovery/restore_marks.c).
---
---   \1restore                the RestoreSource, if the archive may have later changes
---   \1restore-closed:EVENT   exists for each event that `restore --closed` has closed
---   \1restore-done:SUBJECT   what `carry-over` has done with an order or other subject
---   \1restore-rolled-back    what node/rollback.lua has found, if the data was put back from an image
---   \1restore-twice:NUMBER   names something that `carry-over` has found in use in both histories
local stored = require "features.backups.stored"

local M = {}

local SOURCE, DONE = stored.source.key, stored.done.prefix
M.CLOSED, M.ROLLED_BACK, M.TWICE = stored.closed.prefix, stored.rolled_back.key, stored.twice.prefix

---@class RestoreSource
---@field cluster string The old cluster's ID, in hexadecimal.
---@field restored_index integer The last entry that was restored.
---@field restored_at integer
---@field archive string A folder, or the URL of the store that has the changes of a copy that was put back.
---@field backup? string
---@field digest? string That of the restored state. Versions before 0.7.0 store neither this nor `folders`.
---@field folders? string The `folders` of the History that was restored.
---@field expected? string In the same form, the folders that may have another history.
---@field conflicts? integer How many the last complete run of `carry-over` has left.

---@alias CarryOutcome "carried"|"left"|"kept"

---@param tx Tx
---@return RestoreSource|nil
function M.source(tx) return tx:get(SOURCE) end

--- Makes `carry-over` read what is set aside in a store.
---@param tx Tx
---@param cluster string
---@param url string
function M.set_store_source(tx, cluster, url)
    tx:set(SOURCE, { cluster = tostring(cluster), restored_index = 0, restored_at = tx.now, archive = tostring(url) })
end

---@param source RestoreSource
---@return boolean
function M.is_put_back(source) return source.archive:find "^https?://" ~= nil end

---@param tx Tx
---@param conflicts? integer Nil while a run is in progress.
function M.set_conflicts(tx, conflicts)
    local source = assert(M.source(tx))
    source.conflicts = conflicts
    tx:set(SOURCE, source)
end

--- `version` identifies the archive's version of the subject, so that a longer archive or another restore starts anew.
---@param tx Tx
---@param subject string
---@param version string
---@return CarryOutcome|nil
function M.outcome(tx, subject, version)
    local done = tx:get(DONE .. subject)
    if done and done.version == version then return done.outcome end
    return done and done.others and done.others[version]
end

---@param tx Tx
---@param subject string
---@param version string
---@param outcome CarryOutcome
function M.set_outcome(tx, subject, version, outcome)
    local done = tx:get(DONE .. subject) or { version = version }
    if done.version ~= version then -- Each history has its own version.
        done.others = done.others or {}
        done.others[done.version], done.others[version] = done.outcome, nil
    end
    done.version, done.outcome = version, outcome
    tx:set(DONE .. subject, done)
end

return M
