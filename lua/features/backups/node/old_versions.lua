--- Deletes what a versioned bucket has kept of expired files. It walks through the bucket's versions once an hour, a
--- few requests at a time. The versions of other files stay, because they undo a mistaken deletion.
-- luacheck: read globals now
local offsite_files = require "features.backups.offsite_files"

local M = {}

local PAUSE_MS = 3600000

---@class VersionSweep
---@field doomed { key: string, version: string }[] What is left to delete of the current page.
---@field cursor? table The next page.
---@field is_due? boolean Whether a file has expired since this walk began.
---@field began_ms? integer
---@field failure? string Why the last walk has ended early.

local function advance(sweep, store, is_expired, requests)
    if not sweep.doomed[1] then
        if not sweep.cursor then sweep.began_ms, sweep.is_due = now(), nil end
        local versions
        versions, sweep.cursor = store:versions(sweep.cursor)
        for _, version in ipairs(versions) do
            local file, path = offsite_files.parse(version.key)
            if file and is_expired(file, path) then table.insert(sweep.doomed, version) end
        end
        -- A store may reject a cursor whose version is gone, so the walk skips to the next key, and is repeated.
        if sweep.cursor and sweep.doomed[1] and sweep.doomed[#sweep.doomed] == versions[#versions] then
            sweep.cursor["version-id-marker"], sweep.is_due = nil, true
        end
    end
    for _ = 1, math.min(requests, #sweep.doomed) do
        local version = table.remove(sweep.doomed) -- The oldest goes first, so that none becomes current again.
        store:expire(version.key, version.version)
    end
    if not sweep.doomed[1] and not sweep.cursor then sweep.failure = nil end
end

--- Continues the walk, or starts one if that is due. A failure is only recorded, because the backups are not at risk.
---@param sweep VersionSweep
---@param store GuardedStore
---@param is_expired fun(file: OffsiteFile, path: string): boolean
---@param requests integer How many versions it may delete.
function M.step(sweep, store, is_expired, requests)
    local is_resting = sweep.began_ms and math.abs(now() - sweep.began_ms) < PAUSE_MS and not sweep.is_due
    if not store:is_versioned() or is_resting and not sweep.cursor and not sweep.doomed[1] then return end
    local ok, problem = pcall(advance, sweep, store, is_expired, requests)
    if ok then return end
    sweep.doomed, sweep.cursor, sweep.is_due = {}, nil, nil
    sweep.failure = type(problem) == "table" and problem.message or tostring(problem)
end

return M
